/* recording.h -- the file format of a recording (-record): all inputs to a member's Raft core, from
 * which raftd replay can repeat the core's behaviour. server/tasks/recorder.h writes the file, as a
 * sequence of blocks.
 *
 * Each block can be decoded alone, but replaying its inputs needs the core's state before the first
 * of them. Some blocks begin with that state, encoded as an array of numbers. The other blocks
 * continue from the end of the preceding block.
 *
 * Block (little-endian):
 *      0  u32  magic, "RFB1"
 *      4  u32  size of the payload
 *      8  u64  checksum of the payload, seeded with bytes 0..7
 *     16  payload: struct recording_head, the state if any (raft/input.h), the inputs
 *
 * An input is one call of the core (struct raft_input). It is stored as the function that was
 * called (enum raft_verb, u8), a short hash of the core's state before the call (raft_digest, u32),
 * and the arguments as a sequence of numbers.
 *
 * Each number is stored as a difference from the corresponding number in the block's previous input
 * of the same kind. For example, the indexes 1000 and 1003 in two successive inputs are stored as
 * 1000 and 3. A difference is a varint: 7 bits in each byte, low bits first, with the sign in the
 * lowest bit. */
#ifndef WIRE_RECORDING_H
#define WIRE_RECORDING_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/input.h"

#define RECORDING_MAGIC UINT32_C(0x31424652) /* "RFB1" */
/* The suffix that a full recording file gets when a new file is begun. */
#define RECORDING_OLDER       ".1"
#define RECORDING_HEADER_SIZE 16
/* The number of previous values that the delta encoding remembers for each kind of input. An
 * input's Nth argument is encoded as the difference from slot N, and is then saved in that slot.
 * Any arguments beyond the last slot share that slot. */
#define RECORDING_DELTA_SLOTS 16
/* The number of kinds of input. Differences are computed only between inputs of the same kind.
 * There is one kind for each function of the core, and two for each message type (with and without
 * entry headers). */
#define RECORDING_KINDS (RAFT_VERB_END + 2 * (RAFT_TIMEOUT_NOW + 1))

/* The beginning of a block's payload. */
struct recording_head {
    uint64_t run; /* a random number that identifies the writing process */
    /* The number of inputs that the core had received in this process before this block, including
     * inputs that were not recorded. */
    uint64_t first;
    uint64_t wall_ns; /* the Unix time, in ns, at which the core's clock was 0 */
    uint64_t hash;    /* the hash of the core's state before the block's first input */
    char version[32]; /* the version of raftd */
    /* The configuration (members_encode); empty if it is as in the previous block. */
    struct view members;
    /* The number of elements in the core's saved state, an array that follows this head in the
     * file. It is 0 if the block has no state and continues the previous block. */
    uint32_t numbers;
};

uint64_t recording_hash(const uint64_t *state, size_t count);

/* ---- writing. The caller holds the member's mutex, so these functions only fill a preallocated
 * buffer ---- */

struct recording_block {
    uint8_t *data; /* RECORDING_BLOCK_MAX bytes */
    size_t size;
    uint64_t inputs;
    bool has_state;
    uint64_t before[RECORDING_KINDS][RECORDING_DELTA_SLOTS];
};
/* Starts a block. Writes *head, and the first head->numbers elements of `state`. */
void recording_begin(struct recording_block *b, const struct recording_head *head, const uint64_t *state);
/* Returns whether the block has space for the largest possible input. */
bool recording_has_space(const struct recording_block *b);
void recording_input(struct recording_block *b, uint32_t digest, const struct raft_input *in);
/* Finishes the block, and returns its bytes. */
struct view recording_end(struct recording_block *b);

/* ---- reading ---- */

/* Finds the first complete block in `in`, and sets *skipped to the number of invalid bytes before
 * it. Returns ERR_NOT_FOUND if there is none. */
enum err recording_find(struct view in, size_t *skipped, struct view *block);

/* A decoded input, together with the memory that its pointers refer to. It occupies about 150
 * KB. */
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
enum err recording_open(struct recording_reader *r, struct view block, struct recording_head *head, uint64_t *state);
/* Decodes the next input. Returns 0, ERR_NOT_FOUND at the end of the block, or ERR_MALFORMED. */
enum err recording_next(struct recording_reader *r, struct recording_input *out);

#endif
