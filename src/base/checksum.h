/* checksum.h -- the checksum of files and frames: XXH3, 64 bits (libxxhash).
 *
 * It detects accidents (torn writes, flipped bits), not forgeries. */
#ifndef BASE_CHECKSUM_H
#define BASE_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

uint64_t checksum(const void *data, size_t size, uint64_t seed);

/* An incremental checksum. Its value equals checksum() of all added bytes, with the same seed. */
struct checksum_stream;
/* Returns a new incremental checksum, which the caller frees with checksum_stream_free. */
struct checksum_stream *checksum_stream_new(uint64_t seed);
/* Restarts the checksum with a new seed. */
void checksum_stream_reset(struct checksum_stream *s, uint64_t seed);
void checksum_stream_add(struct checksum_stream *s, const void *data, size_t size);
uint64_t checksum_stream_value(const struct checksum_stream *s);
void checksum_stream_free(struct checksum_stream *s);

#endif
