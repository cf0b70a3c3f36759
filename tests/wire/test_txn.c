/* test_txn.c -- the bytes of steps and of the numbers in commands, as raftd-protocol(7) gives them;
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

START_TEST(only_the_first_comparisons_are_told)
{
    struct command_failures failed = {{0}};

    command_failures_add(&failed, COMMAND_COMPARES_TOLD);
    ck_assert(!command_failures_any(&failed));
    command_failures_add(&failed, COMMAND_COMPARES_TOLD - 1);
    ck_assert(command_failures_any(&failed));
    for (unsigned i = 0; i <= COMMAND_COMPARES_TOLD; i++)
        ck_assert(command_failures_has(&failed, i) == (i == COMMAND_COMPARES_TOLD - 1));
}
END_TEST

TEST_MAIN("txn", each_kind_of_step_has_its_own_fields_in_the_same_places,
          the_limit_of_a_read_is_at_most_nine_million_million, each_command_has_its_own_numbers_in_the_same_places,
          an_output_gives_its_items_back_in_order, only_the_first_comparisons_are_told)
