/* chunks.h -- decodes an HTTP body in chunks [RFC 9112 7.1] as it comes. Extensions and trailers
 * are ignored. */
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
        CHUNKS_TRAILER_START, /* of a line after the last chunk */
        CHUNKS_TRAILER,
        CHUNKS_TRAILER_END,
        CHUNKS_LAST_LF, /* of the empty line that ends the body */
        CHUNKS_DONE,
        CHUNKS_MALFORMED
    } state;
    unsigned digits; /* of the size */
    unsigned extra;  /* bytes of extensions and trailers */
    uint64_t left;   /* of this chunk */
};

/* Decodes `size` bytes in place: the result is how many bytes of the body stand at `data`. *used:
 * all bytes that were read; fewer than `size` only if the body has ended or is malformed. */
size_t chunks_decode(struct chunks *c, uint8_t *data, size_t size, size_t *used);

#endif
