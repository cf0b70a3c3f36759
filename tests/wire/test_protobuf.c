#include "wire/protobuf.h"

#include <stdcountof.h>
#include <string.h>

#include "../suite.h"

#define B(literal) view_of(literal, sizeof(literal) - 1)

struct sample {
    int64_t number;
    struct view text, inner, list;
    int64_t set, far;
};

static const struct pb_field sample[] = {{1, PB_INT, .name = "number"},
                                         {2, PB_BYTES, .name = "text"},
                                         {3, PB_MESSAGE, .name = "inner", .fields = sample},
                                         {4, PB_BYTES, .name = "list", .repeated = true},
                                         {5, PB_ENUMS, .name = "set"},
                                         {64, PB_BOOL, .name = "far"},
                                         {}};

static struct sample decoded(struct view in)
{
    struct sample m;

    memset(&m, 0xff, sizeof m);
    ck_assert(pb_decode(sample, in, &m));
    return m;
}

static void expect_encoding(struct sample m, struct view expected)
{
    struct bytes out = {.limit = 100};
    struct sample back = decoded(expected);

    pb_encode(&out, sample, &m);
    ck_assert(view_equal(bytes_view(&out), expected));
    ck_assert(back.number == m.number && back.far == m.far && view_equal(back.text, m.text));
    bytes_clear(&out);
}

START_TEST(fields_have_the_bytes_of_proto3)
{
    expect_encoding((struct sample){.text = B("")}, B(""));
    expect_encoding((struct sample){.number = 127}, B("\x08\x7f"));
    expect_encoding((struct sample){.number = 128}, B("\x08\x80\x01"));
    expect_encoding((struct sample){.number = -1}, B("\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"));
    expect_encoding((struct sample){.number = INT64_MIN}, B("\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01"));
    expect_encoding((struct sample){.number = 150, .text = B("x\0y"), .far = 1},
                    B("\x08\x96\x01\x12\x03x\0y\x80\x04\x01"));
}
END_TEST

START_TEST(an_empty_message_differs_from_none)
{
    ck_assert_ptr_null(decoded(view_of(NULL, 0)).inner.data);
    ck_assert_ptr_nonnull(decoded(B("\x1a\x00")).inner.data);
}
END_TEST

START_TEST(unknown_fields_are_skipped_and_the_last_of_two_counts)
{
    ck_assert_int_eq(decoded(B("\x30\x81\x01\x31ssssssss\x32\x02ss\x35ssss\x08\x07")).number, 7);
    ck_assert_int_eq(decoded(B("\x88\x80\x80\x80\x80\x01\x07")).number, 0); /* field 2^32 + 1 */
    ck_assert_int_eq(decoded(B("\x08\x07\x08\x00")).number, 0);
    ck_assert(view_equal(decoded(B("\x12\x01x\x12\x01y")).text, B("y")));
}
END_TEST

START_TEST(malformed_messages_are_refused)
{
    const struct view cases[] = {
        B("\x88"),                                             /* ends in the tag */
        B("\x08\x80"),                                         /* in the number */
        B("\x12\x02x"),                                        /* in the bytes */
        B("\x31sssssss"),                                      /* in 64 bits */
        B("\x35sss"),                                          /* in 32 bits */
        B("\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01"), /* a number of eleven bytes */
        B("\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01x"),    /* a length that wraps around */
        B("\x00\x01"),                                         /* field 0 */
        B("\x33\x34"),                                         /* a group */
        B("\x0a\x00"),                                         /* bytes for a number */
        B("\x10\x01"),                                         /* a number for bytes */
        B("\x22\x00\x20\x01"),                                 /* the same in a list */
    };
    struct sample m;

    for (size_t i = 0; i < countof(cases); i++)
        ck_assert_msg(!pb_decode(sample, cases[i], &m), "case %zu", i);
}
END_TEST

START_TEST(a_list_has_its_items_in_order_and_no_other_field)
{
    struct view list = decoded(B("\x08\x01\x22\x01x\x12\x01n\x22\x00\x22\x01z\x12\x01n")).list, item;

    ck_assert(pb_take(&list, &item) && view_equal(item, B("x")));
    ck_assert(pb_take(&list, &item) && view_equal(item, B("")));
    ck_assert(pb_take(&list, &item) && view_equal(item, B("z")));
    ck_assert(!pb_take(&list, &item));
}
END_TEST

START_TEST(repeated_enums_come_packed_or_not)
{
    ck_assert_int_eq(decoded(B("\x28\x00\x28\x02")).set, 5);
    ck_assert_int_eq(decoded(B("\x2a\x02\x00\x02\x28\x01")).set, 7);
    ck_assert_int_eq(decoded(B("\x2a\x00\x28\x40")).set, 0);
}
END_TEST

/* Around each size at which a length takes one more byte. */
START_TEST(nested_messages_get_their_length_afterwards)
{
    static uint8_t text[1u << 21];
    struct bytes out = {.limit = 2 * sizeof text};

    for (size_t i = 0; i < sizeof text; i++)
        text[i] = (uint8_t)(i % 251);
    for (size_t limit = 128; limit <= sizeof text; limit *= 128) {
        for (size_t size = limit - 10; size <= limit; size++) {
            size_t opened = pb_open(&out, pb_field(sample, "inner"));
            struct sample m;

            pb_nest(&out, pb_field(sample, "inner"), &(struct sample){.text = view_of(text, size)});
            pb_close(&out, opened);
            pb_put_number(&out, 1, 7);
            m = decoded(bytes_view(&out));
            ck_assert_int_eq(m.number, 7);
            ck_assert(view_equal(decoded(decoded(m.inner).inner).text, view_of(text, size)));
            bytes_clear(&out);
        }
    }
}
END_TEST

TEST_MAIN("protobuf", fields_have_the_bytes_of_proto3, an_empty_message_differs_from_none,
          unknown_fields_are_skipped_and_the_last_of_two_counts, malformed_messages_are_refused,
          a_list_has_its_items_in_order_and_no_other_field, repeated_enums_come_packed_or_not,
          nested_messages_get_their_length_afterwards)
