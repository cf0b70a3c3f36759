#include "base/chunks.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"

/* Counts a byte that is ignored, and returns `next` unless there are too many of them. */
static enum chunks_state skip(struct chunks *c, uint8_t byte, enum chunks_state next)
{
    if (byte < ' ' && byte != '\t')
        return CHUNKS_MALFORMED;
    c->extra++;
    return c->extra <= CHUNKS_EXTRA_MAX ? next : CHUNKS_MALFORMED;
}

static enum chunks_state after_size(struct chunks *c, uint8_t byte)
{
    if (byte == ' ' || byte == '\t')
        return skip(c, byte, CHUNKS_SIZE_BLANKS);
    if (byte == '\r')
        return CHUNKS_SIZE_END;
    if (byte == ';')
        return CHUNKS_EXTENSION;
    return CHUNKS_MALFORMED;
}

static enum chunks_state in_size(struct chunks *c, uint8_t byte)
{
    const int digit = text_hex_value(byte);

    if (digit >= 0 && c->digits < CHUNKS_SIZE_DIGITS_MAX) {
        c->left = 16 * c->left + (uint64_t)digit;
        c->digits++;
        return CHUNKS_SIZE;
    }
    if (c->digits == 0)
        return CHUNKS_MALFORMED;
    c->digits = 0;
    return after_size(c, byte);
}

static enum chunks_state expect(uint8_t byte, uint8_t expected, enum chunks_state next)
{
    return byte == expected ? next : CHUNKS_MALFORMED;
}

/* The state after one byte that is not of the body. */
static enum chunks_state next_state(struct chunks *c, uint8_t byte)
{
    switch (c->state) {
    case CHUNKS_SIZE:
        return in_size(c, byte);
    case CHUNKS_SIZE_BLANKS:
        return after_size(c, byte);
    case CHUNKS_EXTENSION:
        return byte == '\r' ? CHUNKS_SIZE_END : skip(c, byte, CHUNKS_EXTENSION);
    case CHUNKS_SIZE_END:
        return expect(byte, '\n', c->left > 0 ? CHUNKS_DATA : CHUNKS_TRAILER_START);
    case CHUNKS_DATA_CR:
        return expect(byte, '\r', CHUNKS_DATA_LF);
    case CHUNKS_DATA_LF:
        return expect(byte, '\n', CHUNKS_SIZE);
    case CHUNKS_TRAILER_START:
        return byte == '\r' ? CHUNKS_LAST_LF : skip(c, byte, CHUNKS_TRAILER);
    case CHUNKS_TRAILER:
        return byte == '\r' ? CHUNKS_TRAILER_END : skip(c, byte, CHUNKS_TRAILER);
    case CHUNKS_TRAILER_END:
        return expect(byte, '\n', CHUNKS_TRAILER_START);
    case CHUNKS_LAST_LF:
        return expect(byte, '\n', CHUNKS_DONE);
    case CHUNKS_DATA:
    case CHUNKS_DONE:
    case CHUNKS_MALFORMED:
        break;
    }
    return CHUNKS_MALFORMED;
}

size_t chunks_decode(struct chunks *c, uint8_t *data, size_t size, size_t *used)
{
    size_t body = 0, at = 0;

    while (at < size && c->state != CHUNKS_DONE && c->state != CHUNKS_MALFORMED) {
        size_t piece = size - at < c->left ? size - at : (size_t)c->left;

        if (c->state != CHUNKS_DATA) {
            c->state = next_state(c, data[at++]);
            continue;
        }
        memmove(data + body, data + at, piece);
        body += piece;
        at += piece;
        c->left -= piece;
        if (c->left == 0)
            c->state = CHUNKS_DATA_CR;
    }
    *used = at;
    return body;
}
