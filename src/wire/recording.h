/* recording.h -- the format of recordings: a file of consecutive blocks that hold the inputs of a
 * member's Raft core (server/tasks/recorder.h).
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
#define RECORDING_OLDER       ".1"                 /* the suffix for the name of a full file */
#define RECORDING_HEADER_SIZE 16
/* RECORDING_DELTA_SLOTS is how many of an input's numbers have a previous value of their own for
 * the difference encoding. Any further numbers share the last one. */
#define RECORDING_DELTA_SLOTS 16
#define RECORDING_KINDS       (RAFT_VERB_END + 2 * (RAFT_TIMEOUT_NOW + 1))

struct recording_head {
    uint64_t run; /* a random number that identifies the writing process */
    /* The number of that process's inputs before this block, including unrecorded ones. */
    uint64_t first;
    uint64_t wall_ns;    /* ns since 1970 at time 0 of the inputs */
    uint64_t hash;       /* recording_hash of the state before the first input */
    char version[32];    /* the version of raftd */
    struct view members; /* from members_encode; empty: as in the previous block */
    /* The number of state values that follow, or 0 if the block continues the previous one. */
    uint32_t numbers;
};

uint64_t recording_hash(const uint64_t *state, size_t count);

/* ---- writing, into a preallocated buffer, because the caller holds a lock ---- */

struct recording_block {
    uint8_t *data; /* RECORDING_BLOCK_MAX bytes */
    size_t size;
    uint64_t inputs;
    bool has_state;
    uint64_t before[RECORDING_KINDS][RECORDING_DELTA_SLOTS];
};
/* Writes the head and `head.numbers` numbers of `state`. */
void recording_begin(struct recording_block *b, const struct recording_head *head, const uint64_t *state);
/* Returns whether the block has space for the largest possible input. */
bool recording_has_space(const struct recording_block *b);
void recording_input(struct recording_block *b, uint32_t digest, const struct raft_input *in);
struct view recording_end(struct recording_block *b); /* the finished block */

/* ---- reading ---- */

/* Finds the first complete block in `in`, and sets *skipped to the number of invalid bytes before
 * it. Returns ERR_NOT_FOUND if there is none. */
int recording_find(struct view in, size_t *skipped, struct view *block);

/* An input, together with the memory that its pointers refer to. It occupies about 150 KB. */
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
    uint64_t before[RECORDING_KINDS][RECORDING_DELTA_SLOTS];
};
/* Starts reading a block. Fills *head, whose `members` points into the block, and `state`, an array
 * of RAFT_STATE_MAX numbers. Returns 0 or ERR_MALFORMED. */
int recording_open(struct recording_reader *r, struct view block, struct recording_head *head, uint64_t *state);
/* Decodes the next input. Returns 0, ERR_NOT_FOUND at the end of the block, or ERR_MALFORMED. */
int recording_next(struct recording_reader *r, struct recording_input *out);

#endif
