/* recording.h -- the format of recordings: a member's inputs in blocks, which follow each other in
 * a file (server/tasks/recorder.h).
 *
 * A block can be decoded alone, but a replay needs the state before its first input: some blocks
 * begin with that state (see struct recording_head), the others continue the one before them.
 *
 * Block (little-endian):
 *      0  u32  magic, "RFB1"
 *      4  u32  size of the payload
 *      8  u64  checksum of the payload, seeded with bytes 0..7
 *     16  payload: the head (codec.h), the numbers of the state (raft/input.h), the inputs
 *
 * An input is its verb (u8), raft_digest before it (u32) and its numbers. Each number is stored as
 * the difference to the same number of the previous input of that kind in the block, as a varint: 7
 * bits a byte, low bits first, the sign in the lowest bit. */
#ifndef WIRE_RECORDING_H
#define WIRE_RECORDING_H

#include "base/bytes.h"
#include "raft/input.h"

#define RECORDING_MAGIC       UINT32_C(0x31424652) /* "RFB1" */
#define RECORDING_OLDER       ".1"                 /* added to the name of a file that is full */
#define RECORDING_HEADER_SIZE 16
#define RECORDING_PLACES      16 /* numbers of an input with a difference of their own */
#define RECORDING_KINDS       (RAFT_VERB_END + 2 * (RAFT_TIMEOUT_NOW + 1))

struct recording_head {
    uint64_t run; /* random number of the process that wrote it */
    /* Inputs of that process before this block, also those that were not recorded. */
    uint64_t first;
    uint64_t wall_ns;    /* ns since 1970 at time 0 of the inputs */
    uint64_t hash;       /* recording_hash of the state before the first input */
    char version[32];    /* of raftd */
    struct view members; /* members_encode; empty: as in the block before */
    /* How many numbers of the state follow; 0: the block continues the one before. */
    uint32_t numbers;
};

uint64_t recording_hash(const uint64_t *state, size_t count);

/* ---- writing: into an existing buffer, because the caller holds a lock ---- */

struct recording_block {
    uint8_t *data; /* RECORDING_BLOCK_MAX bytes */
    size_t size;
    uint64_t inputs;
    bool has_state;
    uint64_t before[RECORDING_KINDS][RECORDING_PLACES];
};
/* Writes the head and `head.numbers` numbers of `state`. */
void recording_begin(struct recording_block *b, const struct recording_head *head, const uint64_t *state);
bool recording_has_room(const struct recording_block *b); /* for the largest input */
void recording_input(struct recording_block *b, uint32_t digest, const struct raft_input *in);
struct view recording_end(struct recording_block *b); /* the finished block */

/* ---- reading ---- */

/* The first whole block in `in`; *skipped: invalid bytes before it. ERR_NOT_FOUND: none. */
int recording_find(struct view in, size_t *skipped, struct view *block);

/* An input with the memory for its pointers: some 150 KB. */
struct recording_input {
    struct raft_input input;
    uint32_t digest;
    struct raft_config config;
    struct raft_message message;
    struct raft_write write;
    struct raft_head heads[RAFT_APPEND_MAX];
    struct raft_config configs[RAFT_APPEND_MAX];
};

struct recording_reader {
    struct view left;
    uint64_t before[RECORDING_KINDS][RECORDING_PLACES];
};
/* Fills *head, whose `members` points into the block, and state[RAFT_STATE_MAX]. ERR_MALFORMED. */
int recording_open(struct recording_reader *r, struct view block, struct recording_head *head, uint64_t *state);
/* The next input. ERR_NOT_FOUND: there are no more; ERR_MALFORMED. */
int recording_next(struct recording_reader *r, struct recording_input *out);

#endif
