/* compression.c -- LZ4 shrinks Kubernetes' objects 2 to 5 times. zstd would gain a quarter more,
 * but expanding with it would double the time of a listing. */
#include "wire/compression.h"

#include <lz4.h>
#include <sys/param.h>

#include "base/check.h"

static_assert(ENTRY_PAYLOAD_MAX <= LZ4_MAX_INPUT_SIZE, "every value fits in one block");

static uint8_t *refill(struct bytes *buffer, size_t size)
{
    bytes_reset(buffer);
    uint8_t *space = bytes_reserve(buffer, size);

    CHECK(space != NULL);
    return space;
}

void compression_compress(struct record *r, struct bytes *buffer)
{
    if (r->value.size < COMPRESSION_VALUE_MIN || r->is_lease || record_is_compressed(r))
        return;
    CHECK(r->value.size <= ENTRY_PAYLOAD_MAX);
    const size_t size_max = r->value.size - r->value.size / COMPRESSION_SAVED_PART;
    char *space = (char *)refill(buffer, size_max);
    const int size = LZ4_compress_default((const char *)r->value.data, space, (int)r->value.size, (int)size_max);

    if (size == 0) /* it does not fit */
        return;
    buffer->size = (size_t)size;
    r->plain_size = (uint32_t)r->value.size;
    r->value = bytes_view(buffer);
}

void compression_expand(struct record *r, struct bytes *buffer)
{
    if (!record_is_compressed(r))
        return;
    char *space = (char *)refill(buffer, r->plain_size);
    const int size = LZ4_decompress_safe((const char *)r->value.data, space, (int)r->value.size, (int)r->plain_size);

    CHECK(size == (int)r->plain_size);
    buffer->size = r->plain_size;
    r->plain_size = 0;
    r->value = bytes_view(buffer);
}

void compression_expand_to(const struct record *r, uint8_t *out, size_t size)
{
    CHECK(record_is_compressed(r));
    CHECK(size <= r->plain_size);
    const int expanded =
        LZ4_decompress_safe_partial((const char *)r->value.data, (char *)out, (int)r->value.size, (int)size, (int)size);

    CHECK(expanded == (int)size);
}

/* ---- validation. The library cannot do it: it accepts a match at the distance 0, whose bytes then
 * depend on the buffer and on the function that expands it. The names are from its block format
 * ---- */

enum { LENGTH_BITS = 4, LENGTH_CONTINUES = 15, MATCH_MIN = 4, LAST_LITERALS_MIN = 5, LAST_MATCH_MARGIN = 12 };

static size_t take_length(struct codec *c, size_t in_token)
{
    size_t length = in_token;
    uint8_t more = in_token == LENGTH_CONTINUES ? UINT8_MAX : 0;

    while (more == UINT8_MAX) {
        codec_u8(c, &more);
        length += more;
    }
    return length;
}

bool compression_is_valid(const struct record *r)
{
    struct codec c = codec_decoder(r->value);
    size_t expanded = 0;

    if (!record_is_compressed(r))
        return true;
    /* So a limit on the plain size bounds both forms. */
    codec_require(&c, r->value.size < r->plain_size);
    while (c.err == 0) {
        uint8_t token = 0;
        uint16_t distance = 0;

        codec_u8(&c, &token);
        expanded += codec_read(&c, take_length(&c, token >> LENGTH_BITS)).size;
        if (c.in.size == 0)
            break;
        codec_u16(&c, &distance);
        codec_require(&c, distance != 0 && distance <= expanded);
        codec_require(&c, expanded + LAST_MATCH_MARGIN <= r->plain_size);
        expanded += MATCH_MIN + take_length(&c, token & LENGTH_CONTINUES);
        codec_require(&c, expanded + LAST_LITERALS_MIN <= r->plain_size);
    }
    return c.err == 0 && expanded == r->plain_size;
}

/* ---- comparisons ---- */

int compression_compare(const struct record *r, struct view other)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};

    if (!record_is_compressed(r))
        return view_compare(r->value, other);
    /* One more byte shows that the record's value is the longer one. */
    const size_t size = MIN(r->plain_size, other.size + 1);
    uint8_t *beginning = refill(&buffer, size);

    compression_expand_to(r, beginning, size);
    return view_compare(view_of(beginning, size), other);
}

bool compression_values_equal(const struct record *a, const struct record *b)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct record plain = *b;

    if (record_plain_size(a) != record_plain_size(b))
        return false;
    if (a->plain_size == b->plain_size && view_equal(a->value, b->value))
        return true;
    compression_expand(&plain, &buffer);
    return compression_compare(a, plain.value) == 0;
}
