/* codec.h -- a bounds-checked cursor over bytes, which encodes and decodes.
 *
 * One function both encodes and decodes a structure, so the two formats cannot differ:
 *     codec_u64(c, &m->term);     writes m->term when encoding, fills it when decoding
 *
 * The first error is sticky, and later calls do nothing (decoding then yields zeros): check once,
 * with codec_finish. All integers are little-endian and of fixed width. */
#ifndef BASE_CODEC_H
#define BASE_CODEC_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"

struct codec {
    bool decoding;
    enum err err;      /* 0 or the first error */
    struct view in;    /* when decoding: the remaining input */
    struct bytes *out; /* when encoding: the output buffer */
};

/* These functions read and write a single integer of up to 8 bytes, without a cursor. */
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

/* ---- internal to the cursor ---- */

static inline void codec_fail(struct codec *c, enum err err)
{
    if (c->err == 0)
        c->err = err;
}

/* Consumes and returns the next `size` bytes of the input. Returns an empty view after an error. */
static inline struct view codec_read(struct codec *c, size_t size)
{
    const uint8_t *p = c->in.data;

    if (size > c->in.size)
        codec_fail(c, ERR_MALFORMED);
    if (c->err != 0)
        return view_of(NULL, 0);
    c->in = view_of(size == 0 ? p : p + size, c->in.size - size);
    return view_of(p, size);
}

static inline uint64_t codec_read_integer(struct codec *c, size_t size)
{
    const struct view v = codec_read(c, size);

    return v.size > 0 ? codec_get(v.data, size) : 0;
}

static inline void codec_write(struct codec *c, const void *data, size_t size)
{
    if (c->err != 0)
        return;
    bytes_append(c->out, data, size);
    if (c->out->overflow)
        codec_fail(c, ERR_TOO_LONG);
}

static inline void codec_write_integer(struct codec *c, uint64_t v, size_t size)
{
    uint8_t *space = c->err == 0 ? bytes_reserve(c->out, size) : NULL;

    if (space == NULL) {
        codec_fail(c, ERR_TOO_LONG);
        return;
    }
    c->out->size += size;
    codec_put(space, v, size);
}

/* ---- the cursor; inline, because a call costs more than decoding a field ---- */

static inline struct codec codec_decoder(struct view in)
{
    return (struct codec){.decoding = true, .in = in};
}

/* Returns an encoder that appends to `out`. If `out` overflows, the error is ERR_TOO_LONG. */
static inline struct codec codec_encoder(struct bytes *out)
{
    return (struct codec){.out = out};
}

/* Checks the range of a value. Decoding fails unless `ok`; encoding asserts it. */
static inline void codec_require(struct codec *c, bool ok)
{
    if (ok)
        return;
    CHECK(c->decoding);
    codec_fail(c, ERR_MALFORMED);
}

static inline void codec_u8(struct codec *c, uint8_t *v)
{
    if (c->decoding)
        *v = (uint8_t)codec_read_integer(c, sizeof *v);
    else
        codec_write_integer(c, *v, sizeof *v);
}

static inline void codec_u16(struct codec *c, uint16_t *v)
{
    if (c->decoding)
        *v = (uint16_t)codec_read_integer(c, sizeof *v);
    else
        codec_write_integer(c, *v, sizeof *v);
}

static inline void codec_u32(struct codec *c, uint32_t *v)
{
    if (c->decoding)
        *v = (uint32_t)codec_read_integer(c, sizeof *v);
    else
        codec_write_integer(c, *v, sizeof *v);
}

static inline void codec_u64(struct codec *c, uint64_t *v)
{
    if (c->decoding)
        *v = codec_read_integer(c, sizeof *v);
    else
        codec_write_integer(c, *v, sizeof *v);
}

/* Encodes or decodes a boolean as one byte. Any value other than 0 and 1 is malformed. */
static inline void codec_bool(struct codec *c, bool *v)
{
    uint8_t byte = !c->decoding && *v;

    codec_u8(c, &byte);
    codec_require(c, byte <= 1);
    *v = byte == 1;
}

/* Encodes or decodes `size` bytes without a length. After decoding, *v points into the input. */
static inline void codec_bytes(struct codec *c, struct view *v, size_t size)
{
    if (c->decoding)
        *v = codec_read(c, size);
    else
        codec_write(c, v->data, size);
}

/* Encodes or decodes a length (u32), which is at most `max`, followed by that many bytes. */
static inline void codec_view(struct codec *c, struct view *v, size_t max)
{
    uint32_t size = c->decoding ? 0 : (uint32_t)v->size;

    if (!c->decoding && (v->size > max || v->size > UINT32_MAX))
        codec_fail(c, ERR_TOO_LONG);
    codec_u32(c, &size);
    codec_require(c, !c->decoding || size <= max);
    codec_bytes(c, v, size);
}

/* Encodes or decodes a C string in a buffer of `size` bytes, in the format of codec_view. The input
 * is malformed if the string contains a NUL or does not fit. */
void codec_text(struct codec *c, char *text, size_t size);

/* Returns 0 or the first error. When decoding, it returns ERR_MALFORMED if input is left over. */
static inline enum err codec_finish(const struct codec *c)
{
    if (c->err == 0 && c->decoding && c->in.size > 0)
        return ERR_MALFORMED;
    return c->err;
}

/* Returns the result of codec_finish, and copies `decoded` to *out only if that result is 0. */
static inline enum err codec_finish_to(const struct codec *c, void *out, const void *decoded, size_t size)
{
    enum err err = codec_finish(c);

    if (err == 0)
        memcpy(out, decoded, size);
    return err;
}

/* These macros define the functions NAME_encode(const struct TAG *, struct bytes *) and
 * NAME_decode(struct view, struct NAME *), where NAME and TAG are the arguments `name` and `tag`.
 * `walk` is a function that passes each field of the struct to the codec. */
#define CODEC_DEFINE_ENCODE(name, tag, walk)                                                                           \
    void name##_encode(const struct tag *in, struct bytes *out)                                                        \
    {                                                                                                                  \
        struct codec c = codec_encoder(out);                                                                           \
        struct tag copy = *in;                                                                                         \
        (walk)(&c, &copy);                                                                                             \
    }
#define CODEC_DEFINE_DECODE(name, walk)                                                                                \
    enum err name##_decode(struct view in, struct name *out)                                                           \
    {                                                                                                                  \
        struct codec c = codec_decoder(in);                                                                            \
        struct name decoded = {};                                                                                      \
        (walk)(&c, &decoded);                                                                                          \
        return codec_finish_to(&c, out, &decoded, sizeof decoded);                                                     \
    }
#define CODEC_DEFINE(name, walk) CODEC_DEFINE_ENCODE(name, name, walk) CODEC_DEFINE_DECODE(name, walk)

/* A varint stores seven bits in each byte, starting with the lowest bits. */
#define VARINT_MAX 10 /* the maximum size of a varint, in bytes */

/* Writes `value` to `out` as a varint, and returns the number of bytes written. */
static inline size_t codec_put_varint(uint8_t *out, uint64_t value)
{
    size_t size = 0;

    for (; value >= 0x80; value >>= 7)
        out[size++] = (uint8_t)(value | 0x80);
    out[size] = (uint8_t)value;
    return size + 1;
}

/* Decodes a varint and advances *rest. Returns false if the varint does not end within *rest, or
 * within VARINT_MAX bytes. */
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
