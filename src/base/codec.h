/* codec.h -- a bounds-checked cursor over bytes, which encodes and decodes.
 *
 * One function for each structure serves both directions, so that they cannot differ:
 *     codec_u64(c, &m->term);     writes m->term when encoding, fills it when decoding
 *
 * The first error is sticky, and later calls do nothing (decoding then yields zeros): check once,
 * with codec_finish. All integers are little-endian and of fixed width. */
#ifndef BASE_CODEC_H
#define BASE_CODEC_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"

struct codec {
    bool decoding;
    int err;           /* 0 or the first error */
    struct view in;    /* decoding: what is left */
    struct bytes *out; /* encoding: where it goes */
};

struct codec codec_decoder(struct view in);
struct codec codec_encoder(struct bytes *out); /* appends; a full `out` is ERR_TOO_LONG */

void codec_u8(struct codec *c, uint8_t *v);
void codec_u16(struct codec *c, uint16_t *v);
void codec_u32(struct codec *c, uint32_t *v);
void codec_u64(struct codec *c, uint64_t *v);
void codec_bool(struct codec *c, bool *v); /* one byte; anything but 0 and 1 is malformed */

/* `size` bytes without a length. When decoding, *v points into the input. */
void codec_bytes(struct codec *c, struct view *v, size_t size);
/* A length (u32) and that many bytes, at most `max`. */
void codec_view(struct codec *c, struct view *v, size_t max);
/* The same for a NUL-terminated text in a buffer of `size` bytes; malformed if it contains a NUL or
 * does not fit. */
void codec_text(struct codec *c, char *text, size_t size);
/* Checks the range of a value. Decoding fails unless `ok`; encoding asserts it. */
void codec_require(struct codec *c, bool ok);

/* 0, or the first error; when decoding also ERR_MALFORMED if bytes are left over. */
int codec_finish(const struct codec *c);
/* The same; if it is 0, copies the decoded structure to *out, which is else unchanged. */
int codec_finish_to(const struct codec *c, void *out, const void *decoded, size_t size);

/* These define NAME_encode(const struct TAG *, struct bytes *) and NAME_decode(struct view, struct
 * NAME *) from the walk function of a structure. */
#define CODEC_DEFINE_ENCODE(name, tag, walk)                                                                           \
    void name##_encode(const struct tag *in, struct bytes *out)                                                        \
    {                                                                                                                  \
        struct codec c = codec_encoder(out);                                                                           \
        struct tag copy = *in;                                                                                         \
        (walk)(&c, &copy);                                                                                             \
    }
#define CODEC_DEFINE_DECODE(name, walk)                                                                                \
    int name##_decode(struct view in, struct name *out)                                                                \
    {                                                                                                                  \
        struct codec c = codec_decoder(in);                                                                            \
        struct name decoded = {0};                                                                                     \
        (walk)(&c, &decoded);                                                                                          \
        return codec_finish_to(&c, out, &decoded, sizeof decoded);                                                     \
    }
#define CODEC_DEFINE(name, walk) CODEC_DEFINE_ENCODE(name, name, walk) CODEC_DEFINE_DECODE(name, walk)

/* Single integers of up to 8 bytes, without a cursor. */
static inline uint64_t codec_get(const void *p, size_t size)
{
    uint64_t v = 0;

    memcpy(&v, p, size);
    return le64toh(v);
}

static inline void codec_put(void *p, uint64_t v, size_t size)
{
    v = htole64(v);
    memcpy(p, &v, size);
}

#define codec_get_u16(p)    ((uint16_t)codec_get(p, 2))
#define codec_get_u32(p)    ((uint32_t)codec_get(p, 4))
#define codec_get_u64(p)    codec_get(p, 8)
#define codec_put_u16(p, v) codec_put(p, (uint16_t){v}, 2)
#define codec_put_u32(p, v) codec_put(p, (uint32_t){v}, 4)
#define codec_put_u64(p, v) codec_put(p, v, 8)

/* Varints: seven bits in a byte, the lowest first. */
#define VARINT_MAX 10 /* bytes */

/* Returns the number of bytes written. */
static inline size_t codec_put_varint(uint8_t *out, uint64_t value)
{
    size_t size = 0;

    for (; value >= 0x80; value >>= 7)
        out[size++] = (uint8_t)(value | 0x80);
    out[size] = (uint8_t)value;
    return size + 1;
}

/* False: it does not end within *rest, or within VARINT_MAX bytes. */
static inline bool codec_take_varint(struct view *rest, uint64_t *out)
{
    *out = 0;
    for (unsigned i = 0; i < VARINT_MAX && rest->size > 0; i++) {
        *out |= (uint64_t)(*rest->data & 0x7f) << 7 * i;
        rest->size--;
        if (*rest->data++ < 0x80)
            return true;
    }
    return false;
}

#endif
