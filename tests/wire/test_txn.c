/* test_txn.c -- the bytes of steps and of the numbers in commands, as the releases encode them;
 * and the output of a transaction. Members of different releases must read these bytes alike. */
#include "wire/txn.h"

#include "../suite.h"
#include "wire/command.h"
#include "wire/txn_output.h"

#define B(literal) view_of(literal, sizeof(literal) - 1)
#define U64(byte)  byte "\0\0\0\0\0\0\0"
#define NONE       "\0\0\0\0"
#define KEY_K      "\1\0\0\0k"

/* The step has these bytes, and is encoded in the same way after it was decoded from them. */
static struct txn_step expect_step(struct txn_step step, struct view expected)
{
    struct bytes encoded = {.limit = 100};
    struct view rest = expected;

    txn_append(&encoded, &step);
    ck_assert(view_equal(bytes_view(&encoded), expected));
    ck_assert(txn_take(&rest, &step));
    ck_assert_uint_eq(rest.size, 0);
    bytes_reset(&encoded);
    txn_append(&encoded, &step);
    ck_assert(view_equal(bytes_view(&encoded), expected));
    bytes_clear(&encoded);
    return step;
}

START_TEST(each_kind_of_step_has_its_own_fields_in_the_same_places)
{
    struct txn_step s = {.target = TXN_VERSION, .relation = TXN_GREATER, .skip = 3, .operand = 7, .key = B("k")};

    s = expect_step(s, B("\0\2\1\0\0\3\0" U64("\7") U64("\0") KEY_K NONE NONE));
    ck_assert_uint_eq(s.operand, 7);

    s = (struct txn_step){.kind = TXN_SKIP, .skip = 3, .branch = 7};
    s = expect_step(s, B("\1\0\0\0\0\3\0" U64("\7") U64("\0") NONE NONE NONE));
    ck_assert_uint_eq(s.branch, 7);

    s = (struct txn_step){.kind = TXN_PUT, .key = B("k"), .lease = 7, .keeps_value = true};
    s = expect_step(s, B("\2\0\0\1\0\0\0" U64("\7") U64("\0") KEY_K NONE NONE));
    ck_assert(s.lease == 7 && s.keeps_value && !s.with_values);

    s = (struct txn_step){.kind = TXN_PUT, .key = B("k"), .ttl_ms = 5, .keeps_lease = true};
    s = expect_step(s, B("\2\0\0\0\1\0\0" U64("\0") U64("\5") KEY_K NONE NONE));
    ck_assert(s.ttl_ms == 5 && s.limit == 0);

    s = (struct txn_step){.kind = TXN_READ, .key = B("k"), .store_revision = 7, .limit = 5, .with_values = true};
    s = expect_step(s, B("\4\0\0\1\0\0\0" U64("\7") U64("\5") KEY_K NONE NONE));
    ck_assert(s.store_revision == 7 && s.limit == 5 && s.with_values);
    ck_assert(s.lease == 0 && s.ttl_ms == 0 && !s.keeps_value);
}
END_TEST

/* Members of the release 0.2.0 refuse an entry with a greater limit. */
START_TEST(the_limit_of_a_read_is_at_most_nine_million_million)
{
    ck_assert_uint_eq(TXN_NO_LIMIT, 0x82f79cd9000);
    ck_assert(txn_is_valid(B("\4\0\0\0\0\0\0" U64("\0") "\x00\x90\xcd\x79\x2f\x08\0\0" KEY_K NONE NONE)));
    ck_assert(!txn_is_valid(B("\4\0\0\0\0\0\0" U64("\0") "\x01\x90\xcd\x79\x2f\x08\0\0" KEY_K NONE NONE)));
}
END_TEST

static void expect_command(struct command c, struct view expected)
{
    struct entry *e = command_entry(&c);

    ck_assert(view_equal(entry_payload(e), expected));
    entry_unref(e);
}

START_TEST(each_command_has_its_own_numbers_in_the_same_places)
{
    const struct command set = {
        .op = COMMAND_SET_TTL, .condition = COMMAND_IF_REVISION, .expected = 7, .ttl_ms = 5, .key = B("k")};

    expect_command(set, B("\x09\2" U64("\7") U64("\5") KEY_K NONE));
    expect_command((struct command){.op = COMMAND_FORMAT, .format = 4}, B("\x08\0" U64("\4") NONE NONE));
    expect_command((struct command){.op = COMMAND_RESTORE_END, .restore_begin = 7, .records = 5},
                   B("\5\0" U64("\7") U64("\5") NONE NONE));
    expect_command((struct command){.op = COMMAND_RESTORE_ABANDON, .restore_begin = 7}, B("\6\0" U64("\7") NONE NONE));
}
END_TEST

START_TEST(an_output_gives_its_items_back_in_order)
{
    struct bytes output = {.limit = 1000};
    struct txn_item item;
    struct view rest;

    txn_output_add(&output, &(struct txn_item){.kind = TXN_ITEM_BRANCH, .branch = 2});
    txn_output_add_record(&output, &(struct record){.key = B("k"), .value = B("v"), .revision = 7});
    txn_output_add(&output, &(struct txn_item){.kind = TXN_ITEM_RANGE_END, .count = 3, .store_revision = 9});
    rest = bytes_view(&output);
    ck_assert(txn_output_take(&rest, &item));
    ck_assert(item.kind == TXN_ITEM_BRANCH && item.branch == 2);
    ck_assert(txn_output_take(&rest, &item));
    ck_assert(item.kind == TXN_ITEM_RECORD && item.record.revision == 7);
    ck_assert(view_equal(item.record.key, B("k")) && view_equal(item.record.value, B("v")));
    ck_assert(txn_output_take(&rest, &item));
    ck_assert(item.kind == TXN_ITEM_RANGE_END && item.count == 3 && item.store_revision == 9);
    ck_assert(!txn_output_take(&rest, &item));
    bytes_clear(&output);
}
END_TEST

START_TEST(only_the_first_block_of_comparisons_with_a_failure_is_told)
{
    const unsigned first = 2 * COMMAND_COMPARES_REPORTED + 5, last = 3 * COMMAND_COMPARES_REPORTED - 1;
    struct command_failures failed = {};

    ck_assert(!command_failures_any(&failed));
    command_failures_add(&failed, first);
    ck_assert(command_failures_any(&failed));
    command_failures_add(&failed, last);
    command_failures_add(&failed, last + 1);
    for (unsigned i = 0; i <= 4 * COMMAND_COMPARES_REPORTED; i++)
        ck_assert(command_failures_has(&failed, i) == (i == first || i == last));
}
END_TEST

static void expect_skip(uint32_t skip, struct view expected)
{
    ck_assert_uint_eq(expect_step((struct txn_step){.kind = TXN_SKIP, .skip = skip}, expected).skip, skip);
}

#define AFTER_SKIP U64("\0") U64("\0") NONE NONE NONE

/* Release 0.3.0 writes 16384 for all steps that follow. */
START_TEST(a_skip_is_long_only_if_16_bits_cannot_say_it)
{
    expect_skip(TXN_SKIP_REST, B("\1\0\0\0\0\0\x40" AFTER_SKIP));
    expect_skip(65535, B("\1\0\0\0\0\xff\xff" AFTER_SKIP));
    expect_skip(16384, B("\x21\0\0\0\0\0\x40\0\0" AFTER_SKIP));
    expect_skip(65536, B("\x21\0\0\0\0\0\0\1\0" AFTER_SKIP));
    ck_assert(!txn_is_valid(B("\x21\0\0\0\0\3\0\0\0" AFTER_SKIP)));
    ck_assert_uint_eq(B("\1\0\0\0\0\0\0" AFTER_SKIP).size, TXN_STEP_BYTES);
}
END_TEST

static unsigned format_of_steps(struct txn_step step, unsigned count)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < count; i++)
        txn_append(&steps, &step);
    struct entry *e =
        command_entry(&(struct command){.op = COMMAND_TXN, .value = bytes_view(&steps), .has_envelope = true});
    const unsigned format = command_format(e);

    ck_assert_int_eq(command_verify(entry_payload(e)), 0);
    entry_unref(e);
    bytes_clear(&steps);
    return format;
}

START_TEST(steps_that_release_0_3_0_cannot_read_need_the_newer_format)
{
    const struct txn_step compare = {.kind = TXN_COMPARE, .key = B("k"), .skip = TXN_SKIP_REST};

    ck_assert_uint_eq(format_of_steps(compare, 16384), FORMAT_HISTORY);
    ck_assert_uint_eq(format_of_steps(compare, 16385), FORMAT_USERS);
    ck_assert_uint_eq(format_of_steps((struct txn_step){.kind = TXN_SKIP, .skip = 65536}, 1), FORMAT_USERS);
    ck_assert_uint_eq(format_of_steps((struct txn_step){.key = B("k"), .target = TXN_LASTING_REVISION}, 1),
                      FORMAT_USERS);
}
END_TEST

START_TEST(a_key_with_a_time_has_no_lasting_revision)
{
    const struct txn_step is_below_7 = {.target = TXN_LASTING_REVISION, .relation = TXN_LESS, .operand = 7};

    ck_assert(txn_holds(&is_below_7, &(struct record){.revision = 6}));
    ck_assert(!txn_holds(&is_below_7, &(struct record){.revision = 7}));
    ck_assert(txn_holds(&is_below_7, &(struct record){.revision = 7, .ttl_ms = 1000}));
    ck_assert(txn_holds(&is_below_7, &(struct record){.revision = 7, .lease = 1}));
}
END_TEST

TEST_MAIN("txn", each_kind_of_step_has_its_own_fields_in_the_same_places,
          the_limit_of_a_read_is_at_most_nine_million_million, each_command_has_its_own_numbers_in_the_same_places,
          an_output_gives_its_items_back_in_order, only_the_first_block_of_comparisons_with_a_failure_is_told,
          a_skip_is_long_only_if_16_bits_cannot_say_it, steps_that_release_0_3_0_cannot_read_need_the_newer_format,
          a_key_with_a_time_has_no_lasting_revision)
