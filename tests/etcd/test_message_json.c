/* The JSON that the gateway takes: that of protobuf's mapping, and what etcd takes besides. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "etcd/limits.h"
#include "etcd/message/message_json.h"
#include "etcd/message/messages.h"

#define REFUSED   "refused"
#define TEXT_SIZE 200

struct example {
    const char *sent, *read;
};

/* The request as the gateway would write it. Valid until the next call. */
static const char *normal_form(const struct pb_field *fields, const char *json)
{
    static char text[TEXT_SIZE];
    struct bytes message = {.limit = BYTES_NO_LIMIT}, again = {.limit = BYTES_NO_LIMIT};
    struct why why;

    if (message_from_json(fields, view_of_text(json), GATEWAY_VALUES_MIN, &message, &why) == 0)
        message_to_json(fields, bytes_view(&message), &again);
    else
        bytes_append_text(&again, REFUSED);
    snprintf(text, sizeof text, "%.*s", (int)again.size, again.data);
    bytes_clear(&message);
    bytes_clear(&again);
    return text;
}

/* `value` is JSON. `read` is the content of the string that it stands for; NULL: it is refused. */
static void check_field(const char *name, const char *value, const char *read)
{
    char json[TEXT_SIZE], expected[TEXT_SIZE] = REFUSED;
    const char *got;

    snprintf(json, sizeof json, "{\"%s\":%s}", name, value);
    if (read != NULL)
        snprintf(expected, sizeof expected, "{\"%s\":\"%s\"}", name, read);
    got = normal_form(etcd_range_request, json);
    ck_assert_msg(strcmp(got, expected) == 0, "%s gives %s", json, got);
}

START_TEST(an_integer_is_read_exactly_in_any_notation)
{
    static const struct example numbers[] = {
        {"60", "60"},
        {"60.0", "60"},
        {"6e1", "60"},
        {"0.06E+3", "60"},
        {"6000e-2", "60"},
        {"-1.50e1", "-15"},
        {"-0.0", "0"},
        {"0e99999999999999999999", "0"},
        {"9007199254740993.0", "9007199254740993"}, /* no double has this value */
        {"9.223372036854775807e18", "9223372036854775807"},
        {"-9223372036854775808", "-9223372036854775808"},
        {"9223372036854775808", NULL},
        {"-9223372036854775809", NULL},
        {"1e19", NULL},
        {"1e99999999999999999999", NULL},
        {"1.5", NULL},
        {"1e-1", NULL},
        {"1.0000000000000000000001", NULL},
        {"1.", NULL},
        {"1e", NULL},
        {"1-1", NULL},
        {"0x1", NULL},
        {"", NULL},
    };

    for (size_t i = 0; i < countof(numbers); i++) {
        char quoted[TEXT_SIZE / 2];

        snprintf(quoted, sizeof quoted, "\"%s\"", numbers[i].sent);
        check_field("limit", numbers[i].sent, numbers[i].read);
        check_field("limit", quoted, numbers[i].read);
    }
    check_field("limit", "010", NULL);
    check_field("limit", "\" +010 \"", "10");
    check_field("limit", "\"null\"", "0");
    check_field("limit", "\"1\\u0000\"", NULL);
    check_field("sort_order", "2.0", "DESCEND");
}
END_TEST

START_TEST(bytes_are_any_base64_or_an_array)
{
    static const struct example keys[] = {
        {"\"+/8=\"", "+/8="},
        {"\"-_8=\"", "+/8="},
        {"\"-_8\"", "+/8="},
        {"\"YQ\"", "YQ=="},
        {"\"YR==\"", "YQ=="},
        {"\"1e10\"", "1e10"},
        {"\"Y\\rQ=\\n=\"", "YQ=="},
        {"\"AZaz09-_YQ\"", "AZaz09+/YQ=="},
        {"[97,255]", "Yf8="},
        {"\"Y\"", NULL},
        {"\"YQ=\"", NULL},
        {"\"YQ=== \"", NULL},
        {"\"    YWJj\"", NULL},
        {"\"YWJjZ\"", NULL},
        {"\"YW.j\"", NULL},
        {"\"YQ==YQ==\"", NULL},
        {"\"YWJj=\"", NULL},
        {"\"Y Q==\"", NULL},
        {"\"YQ\\u0000\"", NULL},
        {"[256]", NULL},
        {"[-1]", NULL},
        {"[\"YQ==\"]", NULL},
        {"1234", NULL},
    };

    for (size_t i = 0; i < countof(keys); i++)
        check_field("key", keys[i].sent, keys[i].read);
}
END_TEST

START_TEST(a_field_that_raftd_does_not_read_may_have_any_value)
{
    ck_assert_str_eq(normal_form(etcd_range_request, "{\"x\":[1e999, 99999999999999999999, \"\\u0000\"]}"), "{}");
    ck_assert_str_eq(normal_form(etcd_alarm_request, "{\"memberID\":18446744073709551615}"), "{}");
}
END_TEST

START_TEST(numbers_within_a_text_stay_as_they_are)
{
    const char *json = "{\"name\":\"\\\"1.0\\\\\",\"password\":\"1e3\"}";

    ck_assert_str_eq(normal_form(etcd_authenticate_request, json), json);
}
END_TEST

START_TEST(only_a_list_has_several_objects)
{
    const char *json = "{\"ID\":1}{\"ID\":2.0}\n null {\"ID\":\"3\"}\n";
    static const int64_t ids[] = {1, 2, 0, 3};
    struct bytes list = {.limit = BYTES_NO_LIMIT};
    struct view rest, message;
    struct why why;

    ck_assert_str_eq(normal_form(etcd_lease_request, json), REFUSED);
    ck_assert_int_eq(message_list_from_json(etcd_lease_request, view_of_text(json), GATEWAY_VALUES_MIN, &list, &why),
                     0);
    rest = bytes_view(&list);
    for (size_t i = 0; i < countof(ids); i++) {
        struct etcd_lease_request q;

        ck_assert(pb_take(&rest, &message));
        ck_assert(pb_decode(etcd_lease_request, message, &q));
        ck_assert_int_eq(q.ID, ids[i]);
    }
    ck_assert(!pb_take(&rest, &message));
    ck_assert_int_eq(message_list_from_json(etcd_lease_request, view_of_text("{} x"), GATEWAY_VALUES_MIN, &list, &why),
                     ERR_MALFORMED);
    bytes_clear(&list);
}
END_TEST

TEST_MAIN("etcd JSON", an_integer_is_read_exactly_in_any_notation, bytes_are_any_base64_or_an_array,
          a_field_that_raftd_does_not_read_may_have_any_value, numbers_within_a_text_stay_as_they_are,
          only_a_list_has_several_objects)
