#include "base/codec.h"

#include <endian.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"

struct codec codec_decoder(struct view in)
{
    return (struct codec){.decoding = true, .in = in};
}

struct codec codec_encoder(struct bytes *out)
{
    return (struct codec){.out = out};
}

static void fail(struct codec *c, int err)
{
    if (c->err == 0)
        c->err = err;
}

/* The next `size` bytes of the input, or NULL. */
static const uint8_t *take(struct codec *c, size_t size)
{
    const uint8_t *p = c->in.data;

    if (c->err == 0 && size > c->in.size)
        fail(c, ERR_MALFORMED);
    if (c->err != 0)
        return NULL;
    c->in = view_of(size == 0 ? p : p + size, c->in.size - size);
    return p;
}

static void put(struct codec *c, const void *data, size_t size)
{
    if (c->err != 0)
        return;
    bytes_append(c->out, data, size);
    if (c->out->overflow)
        fail(c, ERR_TOO_LONG);
}

/* An integer of `size` bytes. Inline, so that the size is a constant. */
static inline uint64_t integer(struct codec *c, uint64_t v, size_t size)
{
    uint64_t little = htole64(v);

    if (c->decoding) {
        const uint8_t *p = take(c, size);

        return p != NULL ? codec_get(p, size) : 0;
    }
    put(c, &little, size);
    return v;
}

void codec_u8(struct codec *c, uint8_t *v)
{
    *v = (uint8_t)integer(c, *v, sizeof *v);
}

void codec_u16(struct codec *c, uint16_t *v)
{
    *v = (uint16_t)integer(c, *v, sizeof *v);
}

void codec_u32(struct codec *c, uint32_t *v)
{
    *v = (uint32_t)integer(c, *v, sizeof *v);
}

void codec_u64(struct codec *c, uint64_t *v)
{
    *v = integer(c, *v, sizeof *v);
}

void codec_bool(struct codec *c, bool *v)
{
    uint8_t byte = !c->decoding && *v;

    codec_u8(c, &byte);
    codec_require(c, byte <= 1);
    *v = byte == 1;
}

void codec_bytes(struct codec *c, struct view *v, size_t size)
{
    if (c->decoding) {
        const uint8_t *p = take(c, size);

        *v = view_of(p, c->err == 0 ? size : 0);
    } else {
        put(c, v->data, size);
    }
}

void codec_view(struct codec *c, struct view *v, size_t max)
{
    uint32_t size = c->decoding ? 0 : (uint32_t)v->size;

    if (!c->decoding && (v->size > max || v->size > UINT32_MAX))
        fail(c, ERR_TOO_LONG);
    codec_u32(c, &size);
    codec_require(c, !c->decoding || size <= max);
    codec_bytes(c, v, size);
}

void codec_text(struct codec *c, char *text, size_t size)
{
    struct view v = view_of(text, c->decoding ? 0 : strnlen(text, size));

    CHECK(v.size < size);
    codec_view(c, &v, size - 1);
    if (c->decoding && text_copy(text, size, v) != 0) {
        fail(c, ERR_MALFORMED);
        text[0] = '\0';
    }
}

void codec_require(struct codec *c, bool ok)
{
    if (c->decoding && !ok)
        fail(c, ERR_MALFORMED);
    CHECK(c->decoding || ok);
}

int codec_finish(const struct codec *c)
{
    if (c->err == 0 && c->decoding && c->in.size > 0)
        return ERR_MALFORMED;
    return c->err;
}

int codec_finish_to(const struct codec *c, void *out, const void *decoded, size_t size)
{
    int err = codec_finish(c);

    if (err == 0)
        memcpy(out, decoded, size);
    return err;
}
