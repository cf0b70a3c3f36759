/* Compressed values: which values shrink, what readers see, and what a member accepts. */
#include "wire/compression.h"

#include "../filler.h"
#include "../suite.h"
#include "wire/command_compression.h"
#include "wire/content.h"
#include "wire/dump.h"
#include "wire/reader.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

static uint8_t text[4000], noise[4000];
static struct bytes stored = {.limit = BYTES_NO_LIMIT};

static struct record plain_record(const uint8_t *value, size_t size)
{
    fill_compressible(text, sizeof text, 1);
    fill_incompressible(noise, sizeof noise, 2);
    return (struct record){.key = view_of_text("k"), .value = view_of(value, size), .revision = 1};
}

static struct record compressed_text(void)
{
    struct record r = plain_record(text, sizeof text);

    compression_compress(&r, &stored);
    ck_assert(record_is_compressed(&r));
    return r;
}

START_TEST(only_values_that_are_long_and_shrink_enough_are_compressed)
{
    static const struct {
        size_t random, repeated;
        bool is_lease, is_compressed;
    } cases[] = {{0, 0, false, false},    {0, 999, false, false},    {0, 1000, false, true},  {0, 4000, true, false},
                 {4000, 0, false, false}, {3600, 400, false, false}, {3200, 800, false, true}};

    for (size_t i = 0; i < countof(cases); i++) {
        bytes_auto_t expanded = {.limit = BYTES_NO_LIMIT};
        uint8_t value[4000] = {};
        const struct view plain = view_of(value, cases[i].random + cases[i].repeated);
        struct record r = {.value = plain, .is_lease = cases[i].is_lease};

        fill_incompressible(value, cases[i].random, i);
        compression_compress(&r, &stored);
        ck_assert_msg(record_is_compressed(&r) == cases[i].is_compressed, "case %zu", i);
        ck_assert_uint_eq(record_plain_size(&r), plain.size);
        compression_expand(&r, &expanded);
        ck_assert(view_equal(r.value, plain));
    }
}
END_TEST

START_TEST(comparisons_see_the_plain_value)
{
    const struct record r = compressed_text(), plain = plain_record(text, sizeof text);
    uint8_t other[sizeof text + 1] = {};

    memcpy(other, text, sizeof text);
    for (size_t size = 0; size < sizeof text; size++)
        ck_assert_int_gt(compression_compare(&r, view_of(other, size)), 0);
    ck_assert_int_eq(compression_compare(&r, view_of(other, sizeof text)), 0);
    ck_assert_int_lt(compression_compare(&r, view_of(other, sizeof other)), 0);
    ck_assert(compression_values_equal(&r, &plain));
    ck_assert(compression_values_equal(&plain, &r));
    other[sizeof text - 1]++;
    ck_assert_int_lt(compression_compare(&r, view_of(other, sizeof text)), 0);
    ck_assert(!compression_values_equal(&r, &(struct record){.value = view_of(other, sizeof text)}));
    /* The compressed bytes, written as a value of their own, are another value. */
    ck_assert(!compression_values_equal(&r, &(struct record){.value = r.value}));
    ck_assert_uint_ne(content_record_hash(&r),
                      content_record_hash(&(struct record){.key = r.key, .value = r.value, .revision = 1}));
}
END_TEST

START_TEST(the_output_of_a_transaction_counts_plain_bytes)
{
    const struct record r = compressed_text();
    bytes_auto_t output = {.limit = 2 * sizeof text};
    struct txn_item item;

    txn_output_add_record(&output, &r);
    struct view rest = bytes_view(&output);
    ck_assert(txn_output_take(&rest, &item));
    ck_assert(view_equal(item.record.value, view_of(text, sizeof text)));
    txn_output_add_record(&output, &r);
    ck_assert(output.overflow);
}
END_TEST

static uint32_t next_random(uint32_t below)
{
    static uint64_t state = 1;

    state = state * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(state >> 33) % below;
}

/* Some matches have the distance 0, or lie too far back or too near the end. */
static struct record random_block(struct bytes *block)
{
    uint32_t plain_size = 0;

    bytes_reset(block);
    for (unsigned matches = 1 + next_random(4); true; matches--) {
        const uint8_t literals = (uint8_t)next_random(15), match = (uint8_t)next_random(16);
        const uint8_t more = (uint8_t)next_random(255);

        bytes_append_char(block, (char)(literals << 4 | match));
        bytes_append(block, noise + more, literals);
        plain_size += literals;
        if (matches == 0)
            return (struct record){.value = bytes_view(block), .plain_size = plain_size};
        codec_u16(&(struct codec){.out = block}, &(uint16_t){(uint16_t)next_random(plain_size + 2)});
        bytes_append(block, &more, match == 15);
        plain_size += 4u + match + (match == 15 ? more : 0);
    }
}

START_TEST(a_valid_block_has_one_meaning_however_it_is_expanded)
{
    bytes_auto_t block = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t whole = {.limit = BYTES_NO_LIMIT};
    unsigned valid = 0;

    fill_incompressible(noise, sizeof noise, 2);
    for (unsigned i = 0; i < 50000; i++) {
        const struct record r = random_block(&block);
        struct record plain = r;
        uint8_t part[2000];

        if (!compression_is_valid(&r))
            continue;
        valid++;
        compression_expand(&plain, &whole);
        const size_t size = 1 + next_random(r.plain_size);
        memset(part, '!', size);
        compression_expand_to(&r, part, size);
        CHECK(view_starts_with(plain.value, view_of(part, size)));
    }
    ck_assert_uint_gt(valid, 5000);
}
END_TEST

START_TEST(whatever_the_compressor_writes_is_valid)
{
    for (unsigned i = 0; i < 5000; i++) {
        struct record r = {.value = view_of(text, COMPRESSION_VALUE_MIN + next_random(3000))};

        memset(text, 'x', sizeof text);
        for (unsigned n = next_random(40); n > 0; n--)
            fill_incompressible(text + next_random((uint32_t)r.value.size - 19), 1 + next_random(20), next_random(4));
        compression_compress(&r, &stored);
        CHECK(record_is_compressed(&r));
        CHECK(compression_is_valid(&r));
    }
}
END_TEST

/* ---- entries ---- */

static enum err accept(struct command c, unsigned *format)
{
    c.has_envelope = true;
    struct entry *e = command_entry(&c);
    const enum err err = command_accept(e);

    *format = command_format(e);
    entry_unref(e);
    return err;
}

static struct command command_with(enum command_op op, const struct record *records, size_t count, struct bytes *items)
{
    if (op == COMMAND_SET)
        return (struct command){.op = op, .key = records->key, .value = records->value};
    for (size_t i = 0; i < count; i++) {
        const struct record *r = &records[i];

        if (op == COMMAND_TXN)
            txn_append(items, &(struct txn_step){.kind = TXN_PUT, .key = r->key, .value = r->value});
        else
            command_part_append(items, r);
    }
    return (struct command){.op = op, .value = bytes_view(items)};
}

static struct record take_record(const struct command *c, struct view *rest)
{
    struct record r = command_record_of(c);
    struct txn_step step;

    if (c->op == COMMAND_TXN) {
        ck_assert(txn_take(rest, &step));
        r = txn_record_of(&step);
    } else if (c->op != COMMAND_SET) {
        ck_assert_int_eq(command_part_take(rest, &r), 0);
    }
    return r;
}

START_TEST(each_command_that_sets_keys_is_compressed_once_and_checked_on_arrival)
{
    static const enum command_op ops[] = {COMMAND_SET, COMMAND_TXN, COMMAND_SET_MANY, COMMAND_RESTORE_PART};
    const struct record records[] = {plain_record(text, sizeof text), plain_record(noise, sizeof noise),
                                     plain_record(text, sizeof text), plain_record(text, 10)};

    for (size_t i = 0; i < countof(ops); i++) {
        bytes_auto_t items = {.limit = BYTES_NO_LIMIT};
        bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
        bytes_auto_t again = {.limit = BYTES_NO_LIMIT};
        const size_t count = ops[i] == COMMAND_SET ? 1 : countof(records);
        struct command c = command_with(ops[i], records, count, &items);
        unsigned format = 0;

        ck_assert_int_eq(accept(c, &format), 0);
        ck_assert_uint_lt(format, FORMAT_COMPRESSED);
        command_compress(&c, &buffer);
        command_compress(&c, &again);
        ck_assert_uint_eq(again.size, 0);
        ck_assert_uint_eq(c.plain_size, (count + 1) / 2 * sizeof text);
        ck_assert_int_eq(accept(c, &format), 0);
        ck_assert_uint_eq(format, FORMAT_COMPRESSED);

        struct view rest = c.value;
        for (size_t k = 0; k < count; k++) {
            const struct record r = take_record(&c, &rest);

            ck_assert(record_is_compressed(&r) == (k % 2 == 0));
            ck_assert(compression_values_equal(&r, &records[k]));
        }

        c.plain_size++;
        ck_assert_int_eq(accept(c, &format), ERR_MALFORMED);
        c.plain_size -= 2;
        ck_assert_int_eq(accept(c, &format), ERR_MALFORMED);
        c.plain_size++;
        memset(buffer.data + 100, 0xff, 2000); /* literals, and then the first match */
        memset(buffer.data + 2000, 0xff, 20);
        ck_assert_int_eq(accept(c, &format), ERR_MALFORMED);
    }
}
END_TEST

/* ---- snapshots ---- */

static struct reader *read_snapshot_of(const struct record *r, struct bytes *file)
{
    struct dump_header header = {.position = {1, 1}, .metadata.format = FORMAT_COMPRESSED};

    metadata_restart(&header.metadata, 1, 0);
    bytes_reset(file);
    struct dump_encoder e = dump_encode_header(&header, file);
    dump_encode_record(&e, r);
    dump_encode_end(&e);

    struct reader *in = reader_of_view(bytes_view(file));
    ck_assert(dump_read_header(in));
    return in;
}

START_TEST(a_snapshot_keeps_the_stored_form_and_its_readers_get_plain_values)
{
    bytes_auto_t file = {.limit = BYTES_NO_LIMIT};
    struct record r = compressed_text(), found;
    struct reader *in = read_snapshot_of(&r, &file);

    ck_assert_uint_lt(file.size, sizeof text);
    ck_assert(reader_next_stored(in, &found));
    ck_assert_uint_eq(content_record_hash(&found), content_record_hash(&r));
    reader_free(in);

    in = read_snapshot_of(&r, &file);
    ck_assert(reader_next(in, &found));
    ck_assert(!record_is_compressed(&found));
    ck_assert(view_equal(found.value, view_of(text, sizeof text)));
    ck_assert(!reader_next(in, &found));
    ck_assert_int_eq(in->err, 0);
    reader_free(in);

    r.plain_size++;
    in = read_snapshot_of(&r, &file);
    ck_assert(!reader_next_stored(in, &found));
    ck_assert_int_eq(in->err, ERR_CORRUPT);
    reader_free(in);
}
END_TEST

TEST_MAIN("compression", only_values_that_are_long_and_shrink_enough_are_compressed, comparisons_see_the_plain_value,
          a_valid_block_has_one_meaning_however_it_is_expanded, whatever_the_compressor_writes_is_valid,
          the_output_of_a_transaction_counts_plain_bytes,
          each_command_that_sets_keys_is_compressed_once_and_checked_on_arrival,
          a_snapshot_keeps_the_stored_form_and_its_readers_get_plain_values)
