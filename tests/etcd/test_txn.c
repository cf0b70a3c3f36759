/* The method Txn of the service KV. */
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>

#include "../suite.h"
#include "etcd_test.h"

#define PUT(key)         "{'request_put':{'key':<" key ">, 'value':<new>}}"
#define GET(key)         "{'request_range':{'key':<" key ">}}"
#define DELETE(key, end) "{'request_delete_range':{'key':<" key ">, 'range_end':<" end ">}}"
#define IS_ABSENT(key)   "{'key':<" key ">, 'target':'CREATE', 'create_revision':0}"
#define TOO_MANY         "too many operations in txn request"
#define DUPLICATE        "duplicate key given in txn request"

static bool has_succeeded(void)
{
    ck_assert_ptr_nonnull(field_at("header"));
    return json_is_true(field_at("succeeded"));
}

/* Whether a Txn succeeds whose one comparison has these fields. */
[[gnu::format(printf, 1, 2)]]
static bool holds(const char *format, ...)
{
    char fields[200];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(fields, sizeof fields, format, arguments);
    va_end(arguments);
    post("kv/txn", "{'compare':[{%s}]}", fields);
    return has_succeeded();
}

/* A list of JSON with so many copies of `item`, for the caller to free. */
static char *list_of(int count, const char *item)
{
    struct bytes list = {.limit = 1u << 20};

    for (int i = 0; i < count; i++)
        bytes_printf(&list, "%s%s", i == 0 ? "[" : ",", item);
    bytes_append(&list, "]", sizeof "]");
    return (char *)list.data;
}

START_TEST(the_comparisons_choose_the_branch)
{
    char txn[500];

    snprintf(txn, sizeof txn, "{'compare':[%s, %s], 'success':[%s], 'failure':[%s]}", IS_ABSENT("a"), IS_ABSENT("b"),
             PUT("b"), GET("b"));
    start_member();
    post("kv/txn", "%s", txn);
    expect("{'succeeded':true, 'responses':[{'response_put':{}}]}");
    post("kv/txn", "%s", txn);
    expect("{'responses':[{'response_range':{'kvs':[{'key':<b>, 'value':<new>}], 'count':1}}]}");
    erase("b");
    put("a", "");
    post("kv/txn", "%s", txn);
    expect("{'responses':[{'response_range':{}}]}");
    post("kv/txn", "{}");
    expect("{'succeeded':true}");
    stop_member();
}
END_TEST

START_TEST(each_target_of_a_comparison_takes_its_own_field)
{
    long created = 0, changed = 0;

    start_member();
    post("lease/grant", "{'ID':77, 'TTL':600}");
    created = put("a", "1");
    post("kv/put", "{'key':<a>, 'value':<m>, 'lease':77}");
    changed = number_at("header.revision");
    ck_assert(holds("'key':<a>, 'target':'VERSION', 'version':2"));
    ck_assert(holds("'key':<a>, 'target':'CREATE', 'create_revision':%ld", created));
    ck_assert(holds("'key':<a>, 'target':'MOD', 'mod_revision':%ld", changed));
    ck_assert(holds("'key':<a>, 'target':'VALUE', 'value':<m>"));
    ck_assert(holds("'key':<a>, 'target':'LEASE', 'lease':77"));
    ck_assert(!holds("'key':<a>, 'target':'MOD', 'create_revision':%ld", changed));
    stop_member();
}
END_TEST

START_TEST(a_comparison_has_the_key_on_its_left)
{
    start_member();
    put("a", "m");
    ck_assert(holds("'key':<a>, 'target':'VALUE', 'result':'GREATER', 'value':<l>"));
    ck_assert(!holds("'key':<a>, 'target':'VALUE', 'result':'GREATER', 'value':<n>"));
    ck_assert(holds("'key':<a>, 'target':'VALUE', 'result':'LESS', 'value':<n>"));
    ck_assert(!holds("'key':<a>, 'target':'VALUE', 'result':'LESS', 'value':<l>"));
    ck_assert(holds("'key':<a>, 'target':'VALUE', 'result':'NOT_EQUAL', 'value':<n>"));
    ck_assert(!holds("'key':<a>, 'target':'VALUE', 'result':'NOT_EQUAL', 'value':<m>"));
    ck_assert(!holds("'key':<missing>, 'target':'VALUE', 'result':'NOT_EQUAL', 'value':<m>"));
    stop_member();
}
END_TEST

START_TEST(a_comparison_must_hold_for_each_key_of_its_range)
{
    start_member();
    put("a", "1");
    put("b", "2");
    ck_assert(holds("'key':<a>, 'range_end':<z>, 'target':'VERSION', 'version':1"));
    ck_assert(!holds("'key':<a>, 'range_end':<z>, 'target':'VALUE', 'value':<1>"));
    stop_member();
}
END_TEST

START_TEST(an_operation_sees_those_before_it)
{
    long before = 0, after = 0;

    start_member();
    before = put("a", "old");
    post("kv/txn", "{'success':[%s, %s, %s, %s]}", GET("a"),
         "{'request_put':{'key':<a>, 'value':<new>, 'prev_kv':true}}", GET("a"), DELETE("b", "c"));
    after = number_at("header.revision");
    ck_assert_int_gt(after, before);
    expect("{'succeeded':true, 'responses':["
           " {'response_range':{'header':{'revision':%ld}, 'kvs':[{'key':<a>, 'value':<old>}], 'count':1}},"
           " {'response_put':{'header':{'revision':%ld}, 'prev_kv':{'key':<a>, 'value':<old>}}},"
           " {'response_range':{'header':{'revision':%ld}, 'kvs':[{'key':<a>, 'value':<new>}], 'count':1}},"
           " {'response_delete_range':{}}]}",
           before, after, after);
    stop_member();
}
END_TEST

START_TEST(a_nested_txn_has_its_own_branches)
{
    char inner[500];

    snprintf(inner, sizeof inner, "{'request_txn':{'compare':[%s], 'success':[%s], 'failure':[%s]}}", IS_ABSENT("a"),
             PUT("a"), DELETE("a", "b"));
    start_member();
    post("kv/txn", "{'success':[%s, " GET("a") "], 'failure':[" PUT("never") "]}", inner);
    expect("{'succeeded':true, 'responses':[{'response_txn':{'succeeded':true, 'responses':[{'response_put':{}}]}},"
           " {'response_range':{'kvs':[{'key':<a>, 'value':<new>}], 'count':1}}]}");
    post("kv/txn", "{'compare':[" IS_ABSENT("a") "], 'success':[" PUT("never") "], 'failure':[%s]}", inner);
    expect("{'responses':[{'response_txn':{'responses':[{'response_delete_range':{'deleted':1}}]}}]}");
    post("kv/range", "{'key':<never>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(writes_that_can_run_together_must_not_share_a_key)
{
    start_member();
    post("kv/txn", "{'success':[%s, %s]}", PUT("b"), PUT("b"));
    expect_error(INVALID_ARGUMENT, DUPLICATE);
    post("kv/txn", "{'failure':[%s, %s]}", PUT("b"), DELETE("a", "c"));
    expect_error(INVALID_ARGUMENT, DUPLICATE);
    post("kv/txn", "{'success':[%s, %s]}", DELETE("a", "c"), PUT("b"));
    expect_error(INVALID_ARGUMENT, DUPLICATE);
    post("kv/txn", "{'success':[{'request_txn':{'success':[%s]}}, %s]}", PUT("b"), PUT("b"));
    expect_error(INVALID_ARGUMENT, DUPLICATE);
    post("kv/txn", "{'success':[%s, {'request_txn':{'failure':[%s]}}]}", PUT("b"), PUT("b"));
    expect_error(INVALID_ARGUMENT, DUPLICATE);

    post("kv/txn", "{'success':[%s], 'failure':[%s]}", PUT("b"), PUT("b"));
    ck_assert(has_succeeded());
    post("kv/txn", "{'success':[%s, %s, %s]}", DELETE("a", "c"), DELETE("b", "c"), PUT("c"));
    ck_assert(has_succeeded());
    stop_member();
}
END_TEST

START_TEST(a_list_has_at_most_128_items_with_those_nested_in_it)
{
    static const char *const lists[][2] = {{"compare", IS_ABSENT("a")}, {"success", GET("a")}, {"failure", GET("a")}};

    start_member();
    for (size_t i = 0; i < countof(lists); i++) {
        char *most = list_of(128, lists[i][1]), *more = list_of(129, lists[i][1]);

        post("kv/txn", "{'%s':%s}", lists[i][0], most);
        ck_assert(has_succeeded());
        post("kv/txn", "{'%s':%s}", lists[i][0], more);
        expect_error(INVALID_ARGUMENT, TOO_MANY);
        post("kv/txn", "{'success':[{'request_txn':{'%s':%s}}]}", lists[i][0], most);
        expect_error(INVALID_ARGUMENT, TOO_MANY);
        free(most);
        free(more);
    }
    stop_member();
}
END_TEST

START_TEST(the_option_raises_the_limit_of_a_list_but_not_the_depth)
{
    char *most = list_of(1500, GET("a")), *more = list_of(1501, GET("a"));
    struct bytes nested = {.limit = BYTES_NO_LIMIT};

    start_member();
    member->options.max_txn_ops = 1500;
    restart_member();
    post("kv/txn", "{'success':%s, 'failure':%s}", most, most);
    ck_assert_uint_eq(json_array_size(field_at("responses")), 1500);
    post("kv/txn", "{'success':%s}", more);
    expect_error(INVALID_ARGUMENT, TOO_MANY);
    for (int i = 0; i < 129; i++)
        bytes_append_text(&nested, "'success':[{'request_txn':{");
    for (int i = 0; i < 129; i++)
        bytes_append_text(&nested, "}}]");
    post("kv/txn", "{%.*s}", (int)nested.size, nested.data);
    expect_error(INVALID_ARGUMENT, TOO_MANY);
    bytes_clear(&nested);
    free(most);
    free(more);
    stop_member();
}
END_TEST

START_TEST(the_option_raises_the_limit_of_values_in_json)
{
    char *gets = list_of(20000, GET("a"));

    start_member();
    post("kv/txn", "{'failure':%s}", gets);
    expect_error(INVALID_ARGUMENT,
                 "the body must be one JSON object in UTF-8: it has too many values, or is nested too deeply");
    member->options.max_txn_ops = 20000;
    restart_member();
    post("kv/txn", "{'success':[%s], 'failure':%s}", GET("a"), gets);
    ck_assert_uint_eq(json_array_size(field_at("responses")), 1);
    free(gets);
    stop_member();
}
END_TEST

/* Each list is within its limit, but together they have 60 times 60 operations. */
START_TEST(all_nested_txns_together_have_a_limit)
{
    char *gets = list_of(60, GET("a")), *inner = NULL, *outer = NULL;

    start_member();
    ck_assert_int_gt(asprintf(&inner, "{'request_txn':{'success':%s}}", gets), 0);
    outer = list_of(60, inner);
    post("kv/txn", "{'success':%s}", outer);
    expect_error(INVALID_ARGUMENT, TOO_MANY);
    free(gets);
    free(inner);
    free(outer);
    stop_member();
}
END_TEST

START_TEST(both_branches_are_checked_before_one_runs)
{
    start_member();
    post("kv/txn", "{'success':[%s], 'failure':[{}]}", PUT("a"));
    expect_error(INVALID_ARGUMENT, "key not found");
    post("kv/txn", "{'success':[%s], 'failure':[{'request_put':{}}]}", PUT("a"));
    expect_error(INVALID_ARGUMENT, "key is not provided");
    post("kv/txn", "{'compare':[{}]}");
    expect_error(INVALID_ARGUMENT, "key is not provided");
    post("kv/txn", "{'compare':[{'key':<a>, 'target':5}]}");
    expect_error(INVALID_ARGUMENT, "unknown target or result of a comparison");
    post("kv/txn", "{'compare':[{'key':<a>, 'result':4}]}");
    expect_error(INVALID_ARGUMENT, "unknown target or result of a comparison");
    post("kv/range", "{'key':<a>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(only_the_branch_that_runs_needs_its_leases)
{
    static const char leased[] = "{'request_put':{'key':<b>, 'lease':7}}";

    start_member();
    post("kv/txn", "{'success':[%s, %s]}", PUT("a"), leased);
    expect_error(NOT_FOUND, "requested lease not found");
    post("kv/txn", "{'compare':[%s], 'failure':[%s]}", IS_ABSENT("a"), leased);
    expect("{'succeeded':true}");
    stop_member();
}
END_TEST

/* The innermost message of each is a tag without its number. */
START_TEST(a_malformed_message_inside_a_txn_is_refused)
{
    static const uint8_t in_compare[] = {0x0a, 1, 0x08}, in_op[] = {0x12, 1, 0x08};
    static const uint8_t in_range[] = {0x12, 3, 0x0a, 1, 0x18};

    start_member();
    open_stream("/etcdserverpb.KV/Txn");
    send_protobuf(view_of(in_compare, sizeof in_compare));
    receive_message();
    expect_error(INTERNAL, "the request is not valid protobuf");

    open_stream("/etcdserverpb.KV/Txn");
    send_protobuf(view_of(in_op, sizeof in_op));
    receive_message();
    expect_error(INVALID_ARGUMENT, "key not found");

    open_stream("/etcdserverpb.KV/Txn");
    send_protobuf(view_of(in_range, sizeof in_range));
    receive_message();
    expect_error(INTERNAL, "the request is not valid protobuf");
    stop_member();
}
END_TEST

TEST_MAIN("etcd txn", the_comparisons_choose_the_branch, each_target_of_a_comparison_takes_its_own_field,
          a_comparison_has_the_key_on_its_left, a_comparison_must_hold_for_each_key_of_its_range,
          an_operation_sees_those_before_it, a_nested_txn_has_its_own_branches,
          writes_that_can_run_together_must_not_share_a_key, a_list_has_at_most_128_items_with_those_nested_in_it,
          the_option_raises_the_limit_of_values_in_json, the_option_raises_the_limit_of_a_list_but_not_the_depth,
          all_nested_txns_together_have_a_limit, both_branches_are_checked_before_one_runs,
          only_the_branch_that_runs_needs_its_leases, a_malformed_message_inside_a_txn_is_refused)
