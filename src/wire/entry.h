/* entry.h -- a log entry: an immutable, reference-counted piece of memory, encoded once.
 *
 * The same bytes go to disk, to every peer and to the applier without being copied or encoded
 * again. An entry is built before the mutex is taken (entry_new: allocation, payload, payload
 * checksum) and gets its position under the mutex (entry_stamp: a few stores and a hash of 24
 * bytes). Then only its reference count changes, atomically.
 *
 * Format (little-endian), the same on disk and on the wire:
 *      0  u64  checksum of bytes 8..31, seeded with the checksum of the payload
 *      8  u64  index
 *     16  u64  term
 *     24  u32  payload size
 *     28  u8   type (enum raft_entry_type)
 *     29  u8   0, 0, 0
 *     32  payload: a command (command.h), a configuration (members.h), or empty for a no-op */
#ifndef WIRE_ENTRY_H
#define WIRE_ENTRY_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/codec.h"
#include "base/err.h"
#include "raft/raft.h"
#include "wire/cost.h"

#define ENTRY_HEADER_SIZE 32
/* Offsets of the header fields. */
enum {
    ENTRY_AT_CHECKSUM = 0,
    ENTRY_AT_INDEX = 8,
    ENTRY_AT_TERM = 16,
    ENTRY_AT_SIZE = 24,
    ENTRY_AT_TYPE = 28,
    ENTRY_AT_RESERVED = 29
};

/* Encodes or decodes an index or term. Decoding rejects values from ENTRY_POSITION_LIMIT on, so
 * that additions cannot overflow. */
void entry_position_walk(struct codec *c, uint64_t *index_or_term);

struct entry {
    atomic_uint refs;
    uint32_t size;             /* the size of `bytes`: header and payload */
    uint64_t payload_checksum; /* the payload's checksum; valid only until entry_stamp */
    /* The disk space that the entry needs (cost.h). It does not change once the entry is proposed.
     * In an entry that was read from the log, only cost.logged is set. */
    struct cost cost;
    uint8_t bytes[];
};

/* Returns a new entry, never NULL, with one reference and no position. The caller fills the
 * `payload_size` bytes at entry_payload_buffer(), and then calls entry_finish. */
struct entry *entry_new(enum raft_entry_type type, uint32_t payload_size);
uint8_t *entry_payload_buffer(struct entry *e); /* the payload, to be filled before entry_finish */
void entry_finish(struct entry *e);             /* computes the payload's checksum */
void entry_stamp(struct entry *e, struct raft_pos pos);

struct entry *entry_ref(struct entry *e); /* returns e */
/* Releases a reference, and frees the entry with the last one. `e` may be NULL. */
void entry_unref(struct entry *e);

static inline struct raft_pos entry_pos(const struct entry *e)
{
    return (struct raft_pos){.index = codec_get_u64(e->bytes + ENTRY_AT_INDEX),
                             .term = codec_get_u64(e->bytes + ENTRY_AT_TERM)};
}

static inline enum raft_entry_type entry_type(const struct entry *e)
{
    return (enum raft_entry_type)e->bytes[ENTRY_AT_TYPE];
}

static inline struct view entry_payload(const struct entry *e)
{
    return view_of(e->bytes + ENTRY_HEADER_SIZE, e->size - ENTRY_HEADER_SIZE);
}

/* Decodes the entry at the front of *in, verifies its checksum, type and size, and advances *in.
 * *out is a copy with one reference. Returns ERR_MALFORMED if the input is truncated or has an
 * invalid header, and ERR_CORRUPT for a wrong checksum. */
enum err entry_decode(struct view *in, struct entry **out);

#endif
