/* pieces.h -- a reader that gets its input a few bytes at a time, and does not know its size. */
#ifndef TESTS_PIECES_H
#define TESTS_PIECES_H

#include <string.h>
#include <sys/param.h>

#include "wire/reader.h"

struct pieces {
    struct view all;
    size_t size; /* of a piece */
};

static inline size_t next_piece(struct reader *r, void *out, size_t size)
{
    const struct pieces *p = r->context;

    size = MIN(MIN(size, p->size), p->all.size - (size_t)r->received);
    if (size > 0)
        memcpy(out, p->all.data + r->received, size);
    return size;
}

static inline struct reader *reader_of_pieces(struct pieces *p)
{
    return reader_new(next_piece, p, 0);
}

#endif
