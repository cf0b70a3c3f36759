/* snapshot_transfer.h -- the frames of a snapshot transfer: a leader sends its store as a dump
 * (dump.h) in chunks.
 *
 * The receiver responds to each chunk with the number of bytes that it has. The leader sends an
 * empty chunk to announce a dump, or to query that number. */
#ifndef WIRE_SNAPSHOT_TRANSFER_H
#define WIRE_SNAPSHOT_TRANSFER_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"

/* Identifies a dump: equal ids mean equal bytes. */
struct dump_id {
    struct raft_pos pos; /* the last applied entry */
    uint64_t size;       /* in bytes */
    uint64_t checksum;   /* the last eight bytes of the dump */
};
bool dump_id_equal(const struct dump_id *a, const struct dump_id *b);

struct chunk {
    raft_id from, to;
    raft_term term; /* the term of the sending leader */
    struct dump_id dump;
    uint64_t offset;
    struct view bytes; /* at most SNAPSHOT_CHUNK_BYTES_MAX, within the size of the dump */
};
/* Encodes a chunk without its `bytes`, which follow unchanged in the frame. */
void chunk_encode(const struct chunk *in, struct bytes *out);
/* Decodes a chunk. out->bytes points into the payload. Returns 0 or ERR_MALFORMED. */
enum err chunk_decode(struct view payload, struct chunk *out);

struct chunk_taken {
    raft_id from, to;
    struct dump_id dump;
    uint64_t offset; /* the receiver has all bytes before this offset */
};
void chunk_taken_encode(const struct chunk_taken *in, struct bytes *out);
enum err chunk_taken_decode(struct view in, struct chunk_taken *t);

#endif
