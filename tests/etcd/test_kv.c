/* The service KV without Txn: Range, Put and DeleteRange in the present. */
#include <stdio.h>

#include "../suite.h"
#include "etcd_test.h"

#define A_TO_Z "'key':<a>, 'range_end':<z>"

/* ---- Put ---- */

START_TEST(a_key_has_its_revisions_and_version)
{
    long created = 0, changed = 0;

    start_member();
    created = put("a", "1");
    changed = put("a", "2");
    ck_assert_int_gt(changed, created);
    post("kv/range", "{'key':<a>}");
    expect("{'header':{'member_id':101, 'revision':%ld}, 'count':1,"
           " 'kvs':[{'key':<a>, 'value':<2>, 'create_revision':%ld, 'mod_revision':%ld, 'version':2}]}",
           changed, created, changed);
    stop_member();
}
END_TEST

START_TEST(a_put_returns_the_previous_record_if_asked)
{
    start_member();
    post("kv/put", "{'key':<a>, 'value':<1>, 'prev_kv':true}");
    expect("{}");
    post("kv/put", "{'key':<a>, 'value':<2>, 'prev_kv':true}");
    expect("{'prev_kv':{'key':<a>, 'value':<1>, 'version':1}}");
    stop_member();
}
END_TEST

START_TEST(a_put_can_keep_the_value_or_the_lease)
{
    start_member();
    post("lease/grant", "{'ID':7, 'TTL':600}");
    put("a", "1");
    post("kv/put", "{'key':<a>, 'lease':7, 'ignore_value':true}");
    post("kv/range", "{'key':<a>}");
    expect("{'kvs':[{'key':<a>, 'value':<1>, 'lease':7}], 'count':1}");

    post("kv/put", "{'key':<a>, 'value':<2>, 'ignore_lease':true}");
    post("kv/range", "{'key':<a>}");
    expect("{'kvs':[{'key':<a>, 'value':<2>, 'lease':7}], 'count':1}");

    put("a", "3");
    post("kv/range", "{'key':<a>}");
    expect("{'kvs':[{'key':<a>, 'value':<3>}], 'count':1}");
    stop_member();
}
END_TEST

START_TEST(a_wrong_put_is_refused_and_changes_nothing)
{
    start_member();
    post("kv/put", "{'value':<1>}");
    expect_error(INVALID_ARGUMENT, "key is not provided");
    post("kv/put", "{'key':<a>, 'value':<1>, 'ignore_value':true}");
    expect_error(INVALID_ARGUMENT, "value is provided");
    post("kv/put", "{'key':<a>, 'lease':7, 'ignore_lease':true}");
    expect_error(INVALID_ARGUMENT, "lease is provided");
    post("kv/put", "{'key':<a>, 'ignore_value':true}");
    expect_error(INVALID_ARGUMENT, "key not found");
    post("kv/put", "{'key':<a>, 'ignore_lease':true}");
    expect_error(INVALID_ARGUMENT, "key not found");
    post("kv/put", "{'key':<a>, 'lease':7}");
    expect_error(NOT_FOUND, "requested lease not found");
    post("kv/range", "{'key':<a>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(keys_and_values_have_limits)
{
    start_member();
    put(letters(4096), "1");
    post("kv/put", "{'key':<%s>}", letters(4097));
    expect_error(INVALID_ARGUMENT, "raftd supports keys of at most 4096 bytes");
    post("kv/range", "{'key':<%s>}", letters(4097));
    expect_error(INVALID_ARGUMENT, "raftd supports keys of at most 4096 bytes");

    put("a", letters(VALUE_MAX));
    post("kv/put", "{'key':<a>, 'value':<%s>}", letters(VALUE_MAX + 1));
    expect_error(INVALID_ARGUMENT, "request is too large");
    stop_member();
}
END_TEST

/* ---- Range ---- */

START_TEST(a_range_excludes_its_end)
{
    start_member();
    put("a", "");
    put("b", "");
    put("c", "");
    post("kv/range", "{'key':<a>, 'range_end':<c>}");
    expect("{'kvs':[{'key':<a>}, {'key':<b>}], 'count':2}");
    post("kv/range", "{'key':<b>, 'range_end':" ZERO_BYTE ", 'serializable':true}");
    expect("{'kvs':[{'key':<b>}, {'key':<c>}], 'count':2}");
    post("kv/range", "{'key':<c>, 'range_end':<a>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(the_bounds_of_a_range_may_be_longer_than_any_key)
{
    start_member();
    put(letters(4096), "");
    post("kv/range", "{'key':<a>, 'range_end':<%s>, 'count_only':true}", letters(5000));
    expect("{'count':1}");
    post("kv/range", "{'key':<%s>, 'range_end':<z>, 'count_only':true}", letters(5000));
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(a_range_counts_all_its_keys_whatever_its_limit)
{
    start_member();
    put("a", "1");
    put("b", "2");
    post("kv/range", "{" A_TO_Z ", 'limit':1}");
    expect("{'kvs':[{'key':<a>, 'value':<1>}], 'more':true, 'count':2}");
    post("kv/range", "{" A_TO_Z ", 'limit':2, 'keys_only':true}");
    expect("{'kvs':[{'key':<a>}, {'key':<b>}], 'count':2}");
    post("kv/range", "{" A_TO_Z ", 'limit':'9223372036854775807', 'keys_only':true}");
    expect("{'kvs':[{'key':<a>}, {'key':<b>}], 'count':2}");
    post("kv/range", "{" A_TO_Z ", 'limit':1, 'count_only':true}");
    expect("{'count':2}");
    stop_member();
}
END_TEST

/* The event loop reads a single key itself, so that is another path than that of a range. */
START_TEST(the_options_of_a_range_hold_for_a_single_key)
{
    long revision = 0;

    start_member();
    revision = put("a", "1");
    post("kv/range", "{'key':<a>, 'keys_only':true}");
    expect("{'kvs':[{'key':<a>}], 'count':1}");
    post("kv/range", "{'key':<a>, 'count_only':true}");
    expect("{'count':1}");
    post("kv/range", "{'key':<a>, 'min_mod_revision':%ld}", revision + 1);
    expect("{'count':1}");
    post("kv/range", "{'key':<b>}");
    expect("{'header':{'revision':%ld}}", revision);
    stop_member();
}
END_TEST

#define expect_order(options, first, second, third)                                                                    \
    do {                                                                                                               \
        post("kv/range", "{" A_TO_Z ", 'keys_only':true, " options "}");                                               \
        expect("{'kvs':[{'key':<" first ">}, {'key':<" second ">}, {'key':<" third ">}], 'count':3}");                 \
    } while (0)

START_TEST(a_range_is_sorted_before_its_limit_applies)
{
    start_member();
    put("c", "0");
    put("a", "3");
    put("b", "1");
    put("c", "2");
    expect_order("'sort_order':'DESCEND'", "c", "b", "a");
    expect_order("'sort_target':'CREATE'", "c", "a", "b");
    expect_order("'sort_target':'MOD', 'sort_order':'DESCEND'", "c", "b", "a");
    expect_order("'sort_target':'VALUE', 'sort_order':'ASCEND'", "b", "c", "a");
    expect_order("'sort_target':'VERSION'", "a", "b", "c"); /* equal ones by their keys */
    post("kv/range", "{" A_TO_Z ", 'sort_target':'CREATE', 'limit':1}");
    expect("{'kvs':[{'key':<c>, 'value':<2>}], 'more':true, 'count':3}");
    stop_member();
}
END_TEST

START_TEST(a_range_is_filtered_before_its_limit_applies)
{
    long b = 0, c = 0;

    start_member();
    put("a", "");
    b = put("b", "");
    c = put("c", "");
    put("a", "");
    post("kv/range", "{" A_TO_Z ", 'min_create_revision':%ld, 'limit':1}", c);
    expect("{'kvs':[{'key':<c>}], 'count':3}");
    post("kv/range", "{" A_TO_Z ", 'max_create_revision':%ld}", b);
    expect("{'kvs':[{'key':<a>}, {'key':<b>}], 'count':3}");
    post("kv/range", "{" A_TO_Z ", 'min_mod_revision':%ld}", c);
    expect("{'kvs':[{'key':<a>}, {'key':<c>}], 'count':3}");
    post("kv/range", "{" A_TO_Z ", 'max_mod_revision':%ld, 'limit':1}", c);
    expect("{'kvs':[{'key':<b>}], 'more':true, 'count':3}");
    stop_member();
}
END_TEST

START_TEST(a_wrong_range_is_refused)
{
    start_member();
    post("kv/range", "{'range_end':<z>}");
    expect_error(INVALID_ARGUMENT, "key is not provided");
    post("kv/range", "{'key':<a>, 'sort_order':3}");
    expect_error(INVALID_ARGUMENT, "invalid sort option");
    post("kv/range", "{'key':<a>, 'sort_order':-1}");
    expect_error(INVALID_ARGUMENT, "invalid sort option");
    post("kv/range", "{'key':<a>, 'sort_target':5}");
    expect_error(INVALID_ARGUMENT, "invalid sort option");
    post("kv/range", "{'key':<a>, 'sort_target':-1}");
    expect_error(INVALID_ARGUMENT, "invalid sort option");
    stop_member();
}
END_TEST

START_TEST(a_time_to_live_of_the_http_api_shows_as_a_lease)
{
    long revision = 0;

    start_member();
    revision = put_with_ttl("a", "1", 600000);
    post("kv/range", "{'key':<a>}");
    expect("{'kvs':[{'key':<a>, 'value':<1>, 'lease':%ld}], 'count':1}", revision);
    stop_member();
}
END_TEST

/* ---- DeleteRange ---- */

START_TEST(a_delete_counts_its_keys_and_returns_them_if_asked)
{
    long revision = 0;

    start_member();
    put("a", "1");
    put("b", "2");
    put("c", "3");
    revision = put("d", "4");
    post("kv/deleterange", "{'key':<missing>, 'prev_kv':true}");
    expect("{'header':{'revision':%ld}}", revision);
    post("kv/deleterange", "{'key':<a>, 'range_end':<c>, 'prev_kv':true}");
    expect("{'deleted':2, 'prev_kvs':[{'key':<a>, 'value':<1>}, {'key':<b>, 'value':<2>}]}");
    post("kv/deleterange", "{'key':" ZERO_BYTE ", 'range_end':" ZERO_BYTE "}");
    expect("{'deleted':2}");
    post("kv/deleterange", "{}");
    expect_error(INVALID_ARGUMENT, "key is not provided");
    stop_member();
}
END_TEST

/* Reads of one key see so many changes only when the store has committed them. */
START_TEST(a_serializable_read_sees_a_long_deletion)
{
    enum { KEYS = 1152 };
    struct service_bulk *bulk = NULL;
    uint64_t written = 0;
    char key[16];

    start_member();
    service_bulk_open(member->node, (struct origin){}, TIMEOUT_MS, &bulk, &result);
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(key, sizeof key, "k%u", i);
        ck_assert(service_bulk_set(bulk, &(struct record){.key = view_of_text(key), .value = view_of_text("v")}, i));
    }
    service_bulk_close(bulk, &written, &result);
    post("kv/range", "{'key':<k>, 'range_end':<l>, 'count_only':true, 'serializable':true}");
    expect("{'count':%d}", KEYS);
    post("kv/deleterange", "{'key':<k>, 'range_end':<l>}");
    post("kv/range", "{'key':<k7>, 'serializable':true}");
    expect("{}");
    stop_member();
}
END_TEST

/* The event loop leaves such a response to a thread of the pool. */
START_TEST(a_write_may_have_a_large_response)
{
    start_member();
    put("a", letters(100000));
    post("kv/deleterange", "{'key':<a>, 'prev_kv':true}");
    expect("{'deleted':1, 'prev_kvs':[{'key':<a>, 'value':<%s>}]}", letters(100000));
    stop_member();
}
END_TEST

/* Each copy of such a response discards its source, and the gateway converts it in parts. */
START_TEST(a_long_response_comes_whole)
{
    struct bytes value = {.limit = BYTES_NO_LIMIT};

    start_member();
    put("a", letters(VALUE_MAX));
    put("b", letters(VALUE_MAX));
    post("kv/range", "{'key':<a>}");
    bytes_append_text(&value, json_string_value(field_at("kvs.0.value")));
    post("kv/txn", "{'success':[{'request_range':{'key':<a>, 'range_end':<c>, 'sort_order':'DESCEND'}},"
                   "{'request_range':{'key':<a>, 'range_end':<c>}},"
                   "{'request_delete_range':{'key':<a>, 'range_end':<c>, 'prev_kv':true}}]}");
    for (int i = 0; i < 6; i++) {
        char path[80];

        snprintf(path, sizeof path, "responses.%d.%s.%d.value", i / 2,
                 i < 4 ? "response_range.kvs" : "response_delete_range.prev_kvs", i % 2);
        ck_assert(view_equal(view_of_text(json_string_value(field_at(path))), bytes_view(&value)));
    }
    ck_assert_str_eq(json_string_value(field_at("responses.0.response_range.kvs.0.key")), "Yg==");
    ck_assert_int_eq(number_at("responses.2.response_delete_range.deleted"), 2);
    bytes_clear(&value);
    stop_member();
}
END_TEST

/* raftd-etcd(7), LIMITS: 64 MiB. Each Range of this Txn reads the same value. */
START_TEST(a_write_whose_response_is_too_large_is_applied)
{
    struct bytes ranges = {.limit = 10000};

    start_member();
    put("large", letters(VALUE_MAX));
    for (int i = 0; i < 65; i++)
        bytes_append_text(&ranges, "{'request_range':{'key':<large>}},");
    post("kv/txn", "{'success':[%.*s {'request_put':{'key':<a>}}]}", (int)ranges.size, ranges.data);
    expect_error(INTERNAL, "raftd has applied this request, but its response is too large");
    post("kv/range", "{'key':<a>}");
    expect("{'kvs':[{'key':<a>}], 'count':1}");
    bytes_clear(&ranges);
    stop_member();
}
END_TEST

TEST_MAIN("etcd kv", a_key_has_its_revisions_and_version, a_put_returns_the_previous_record_if_asked,
          a_put_can_keep_the_value_or_the_lease, a_wrong_put_is_refused_and_changes_nothing,
          keys_and_values_have_limits, a_range_excludes_its_end, the_bounds_of_a_range_may_be_longer_than_any_key,
          a_range_counts_all_its_keys_whatever_its_limit, the_options_of_a_range_hold_for_a_single_key,
          a_range_is_sorted_before_its_limit_applies, a_range_is_filtered_before_its_limit_applies,
          a_wrong_range_is_refused, a_time_to_live_of_the_http_api_shows_as_a_lease,
          a_delete_counts_its_keys_and_returns_them_if_asked, a_serializable_read_sees_a_long_deletion,
          a_write_may_have_a_large_response, a_long_response_comes_whole,
          a_write_whose_response_is_too_large_is_applied)
