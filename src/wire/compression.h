/* compression.h -- compresses and expands the values of records.
 *
 * From FORMAT_COMPRESSED on, the leader compresses a value before it proposes the entry. That
 * "stored form" is replicated: the log, the store, snapshots and all hashes have it, so no result
 * depends on the version of the library. A value is expanded only for a reader or a comparison.
 *
 * compression_is_valid checks each compressed value that arrives in an entry or a dump, and its
 * record's hash protects it afterwards. Expanding a verified record therefore cannot fail. */
#ifndef WIRE_COMPRESSION_H
#define WIRE_COMPRESSION_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "wire/limits.h"
#include "wire/record.h"

/* Compresses the record's value into *buffer, unless it is too small or shrinks too little. These
 * two functions replace the content of *buffer, which must not have the value itself. */
void compression_compress(struct record *r, struct bytes *buffer);
/* Expands the value of a verified record into *buffer, if it is compressed. */
void compression_expand(struct record *r, struct bytes *buffer);
/* Writes the first `size` plain bytes of a verified record's compressed value to `out`. */
void compression_expand_to(const struct record *r, uint8_t *out, size_t size);
/* Returns whether a value from anywhere can be expanded to its plain size. */
bool compression_is_valid(const struct record *r);

/* Compares the plain value of a verified record with `other`, like view_compare. It expands no more
 * than other.size bytes. */
int compression_compare(const struct record *r, struct view other);
/* Returns whether two verified records have the same plain value. */
bool compression_values_equal(const struct record *a, const struct record *b);

/* A flag in the encoded size (u32) of a value: it is compressed, and its plain size (u32) follows.
 * The value itself is then an LZ4 block. */
#define COMPRESSION_FLAG       (UINT32_C(1) << 31)
#define COMPRESSION_SIZE_BYTES 4u

/* Encodes or decodes the size of a value, and its plain size, which is 0 unless it is
 * compressed. */
static inline void compression_walk_sizes(struct codec *c, uint32_t *size, uint32_t *plain_size)
{
    uint32_t flagged = *size | (*plain_size != 0 ? COMPRESSION_FLAG : 0);

    codec_u32(c, &flagged);
    *size = flagged & ~COMPRESSION_FLAG;
    if ((flagged & COMPRESSION_FLAG) == 0) {
        *plain_size = 0;
        return;
    }
    codec_u32(c, plain_size);
    codec_require(c, *plain_size != 0 && *plain_size <= ENTRY_PAYLOAD_MAX);
}

/* Works like codec_view, for a value that may be compressed. */
static inline void compression_walk_value(struct codec *c, struct view *value, uint32_t *plain_size, size_t max)
{
    uint32_t size = (uint32_t)value->size;

    if (!c->decoding && value->size > max)
        codec_fail(c, ERR_TOO_LONG);
    compression_walk_sizes(c, &size, plain_size);
    codec_require(c, !c->decoding || size <= max);
    codec_bytes(c, value, size);
}

#endif
