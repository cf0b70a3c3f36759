/* values.c -- the bytes of the clients' values. They follow from a value's number and kind, so
 * stores and the model keep only those, and each value that raftd returns can be verified in full.
 *
 * A value begins with its number (u64). Unless it is small, a tag (u8) and further bytes follow. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/codec.h"
#include "sim.h"
#include "wire/compression.h"

#define NUMBER_BYTES 8u
#define HEAD_BYTES   (NUMBER_BYTES + 1)
#define LARGE_TAG    0xffu /* the other tags are those of enum value_kind */
/* The masked bytes differ from each other, so LZ4 finds no match in a number. A wrong value
 * (disk_store_corrupt) then has the same compressed size as the true one. */
#define NUMBER_MASK UINT64_C(0x1817161514131211)

static_assert(SIM_KEPT_MAX > COMPRESSION_VALUE_MIN, "the leader tries to compress each medium value");

/* Returns SIM_VALUE_MAX incompressible bytes, which are the same in each run. Large values are made
 * in place, so the first HEAD_BYTES vary. */
static uint8_t *noise(void)
{
    static uint8_t bytes[SIM_VALUE_MAX];
    static bool is_filled;

    for (size_t at = 0; !is_filled && at < sizeof bytes; at += sizeof(uint64_t))
        codec_put_u64(bytes + at, sim_mix(at, 0));
    is_filled = true;
    return bytes;
}

static struct view make_plain(uint64_t number, enum value_kind kind, uint8_t out[SIM_KEPT_MAX])
{
    const uint32_t variant = (uint32_t)number; /* the same for a wrong value */
    const size_t size = COMPRESSION_VALUE_MIN + variant % (SIM_KEPT_MAX - COMPRESSION_VALUE_MIN + 1);

    codec_put_u64(out, number ^ NUMBER_MASK);
    if (kind == VALUE_SMALL)
        return view_of(out, NUMBER_BYTES);
    out[NUMBER_BYTES] = (uint8_t)kind;
    if (kind == VALUE_COMPRESSIBLE) {
        memset(out + HEAD_BYTES, 'a' + (int)(variant % 26), size - HEAD_BYTES);
        codec_put_u32(out + size - sizeof variant, variant);
    } else {
        memcpy(out + HEAD_BYTES, noise() + HEAD_BYTES + variant % (SIM_VALUE_MAX / 2), size - HEAD_BYTES);
    }
    return view_of(out, size);
}

static struct view make_large(uint64_t number, size_t size)
{
    uint8_t *bytes = noise();

    codec_put_u64(bytes, number ^ NUMBER_MASK);
    bytes[NUMBER_BYTES] = LARGE_TAG;
    return view_of(bytes, MAX(size, HEAD_BYTES));
}

/* It draws no random number, so that runs without medium values do not depend on it. */
static enum value_kind kind_of(const struct world *w, uint64_t number)
{
    const uint64_t hash = sim_mix(w->config.seed, number);

    if (hash % 1000 >= w->config.medium)
        return VALUE_SMALL;
    return hash / 1000 % 4 == 0 ? VALUE_INCOMPRESSIBLE : VALUE_COMPRESSIBLE;
}

struct view value_bytes(struct world *w, uint64_t value)
{
    static uint8_t bytes[SIM_KEPT_MAX];

    if (sim_random_event(w, w->config.large))
        return make_large(value, w->config.value_max);
    return make_plain(value, kind_of(w, value), bytes);
}

void value_show(const struct store_record *slot, uint8_t buffer[SIM_KEPT_MAX], struct record *r)
{
    static struct bytes compressed = {.limit = BYTES_NO_LIMIT};

    r->value = make_plain(slot->value, slot->form.kind, buffer);
    r->plain_size = 0;
    if (!slot->form.is_compressed)
        return;
    compression_compress(r, &compressed);
    CHECK(record_is_compressed(r));
    r->value.data = memcpy(buffer, r->value.data, r->value.size);
}

/* Returns false if no client writes these bytes. */
static bool recognize(struct view plain, struct store_record *slot)
{
    uint8_t right[SIM_KEPT_MAX];

    if (plain.size < NUMBER_BYTES)
        return false;
    const unsigned tag = plain.size > NUMBER_BYTES ? plain.data[NUMBER_BYTES] : VALUE_SMALL;

    slot->value = codec_get_u64(plain.data) ^ NUMBER_MASK;
    slot->form.kind = VALUE_SMALL;
    if (tag == LARGE_TAG && plain.size <= SIM_VALUE_MAX)
        return memcmp(plain.data + HEAD_BYTES, noise() + HEAD_BYTES, plain.size - HEAD_BYTES) == 0;
    if (tag > VALUE_INCOMPRESSIBLE)
        return false;
    slot->form.kind = tag;
    return view_equal(plain, make_plain(slot->value, tag, right));
}

void value_take(const struct record *r, struct store_record *slot)
{
    static struct bytes expanded = {.limit = BYTES_NO_LIMIT};
    struct record plain = *r;

    slot->form.is_compressed = record_is_compressed(r);
    CHECK(compression_is_valid(r));
    compression_expand(&plain, &expanded);
    if (recognize(plain.value, slot))
        return;
    sim_fail(sim_world(), "value", "k%u has a value of %zu bytes that no client has written", key_number(r->key),
             record_plain_size(r));
    slot->value = 0;
    slot->form = (struct value_form){};
}

void check_plain(struct world *w, const struct record *r)
{
    if (record_is_compressed(r))
        sim_fail(w, "value", "a client gets revision %" PRIu64 " of k%u compressed", r->revision, key_number(r->key));
}
