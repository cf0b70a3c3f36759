/* chunks.h -- an incremental decoder for HTTP's chunked transfer coding [RFC 9112 7.1]. Extensions
 * and trailers are ignored. */
#ifndef BASE_CHUNKS_H
#define BASE_CHUNKS_H

#include <stddef.h>
#include <stdint.h>

struct chunks {
    enum chunks_state {
        CHUNKS_SIZE, /* the initial state */
        CHUNKS_SIZE_BLANKS,
        CHUNKS_EXTENSION,
        CHUNKS_SIZE_END,
        CHUNKS_DATA,
        CHUNKS_DATA_CR,
        CHUNKS_DATA_LF,
        CHUNKS_TRAILER_START, /* at the start of a line after the last chunk */
        CHUNKS_TRAILER,
        CHUNKS_TRAILER_END,
        CHUNKS_LAST_LF, /* expects the LF of the empty line that ends the body */
        CHUNKS_DONE,
        CHUNKS_MALFORMED
    } state;
    unsigned digits; /* digits of the chunk size read so far */
    unsigned extra;  /* bytes of extensions and trailers */
    uint64_t left;   /* bytes that remain in the current chunk */
};

/* Decodes `size` bytes in place, and returns the number of body bytes that are now at `data`. Sets
 * *used to the number of input bytes consumed, which is less than `size` only if the body has ended
 * or is malformed. */
size_t chunks_decode(struct chunks *c, uint8_t *data, size_t size, size_t *used);

#endif
