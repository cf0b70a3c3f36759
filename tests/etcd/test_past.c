/* Range and HashKV at a revision, and Compact (raftd-etcd(7), "The past"). */
#include "../suite.h"
#include "base/clock.h"
#include "etcd_test.h"

#define A_TO_Z "'key':<a>, 'range_end':<z>"

/* ---- Range ---- */

START_TEST(a_range_has_the_keys_as_they_were)
{
    long first = 0, old = 0, present = 0;

    start_member();
    first = put("changed", "0");
    put("deleted", "1");
    put("kept", "1");
    old = put("changed", "1");
    put("changed", "2");
    erase("deleted");
    present = put("created", "1");
    restart_member();

    post("kv/range", "{" A_TO_Z ", 'revision':%ld}", old);
    expect("{'header':{'revision':%ld}, 'count':3, 'kvs':["
           " {'key':<changed>, 'value':<1>, 'create_revision':%ld, 'mod_revision':%ld, 'version':2},"
           " {'key':<deleted>, 'value':<1>}, {'key':<kept>, 'value':<1>}]}",
           present, first, old);
    post("kv/range", "{" A_TO_Z ", 'revision':%ld, 'limit':1, 'keys_only':true, 'sort_order':'DESCEND'}", old);
    expect("{'count':3, 'more':true, 'kvs':[{'key':<kept>}]}");
    post("kv/range", "{" A_TO_Z ", 'revision':%ld, 'count_only':true}", first);
    expect("{'count':1}");
    post("kv/range", "{" A_TO_Z ", 'revision':%ld}", present + 1);
    expect_error(OUT_OF_RANGE, FUTURE);
    stop_member();
}
END_TEST

START_TEST(a_single_key_is_as_it_was)
{
    long old = 0, present = 0;

    start_member();
    put("changed", "1");
    put("deleted", "1");
    old = put("kept", "1");
    put("changed", "2");
    erase("deleted");
    present = put("created", "1");

    for (const char *const *key = (const char *const[]){"changed", "deleted", "kept", NULL}; *key != NULL; key++) {
        post("kv/range", "{'key':<%s>, 'revision':%ld}", *key, old);
        expect("{'header':{'revision':%ld}, 'kvs':[{'key':<%s>, 'value':<1>}], 'count':1}", present, *key);
    }
    post("kv/range", "{'key':<created>, 'revision':%ld}", old);
    expect("{}");
    post("kv/range", "{'key':<kept>, 'revision':%ld}", present + 1);
    expect_error(OUT_OF_RANGE, FUTURE);
    stop_member();
}
END_TEST

START_TEST(a_revision_in_a_gap_means_the_last_one_before_it)
{
    long old = 0, present = 0;

    start_member();
    old = put("a", "1");
    post("lease/grant", "{'TTL':600}");
    ck_assert(node_await_published(member->node, (raft_index)old + 1, clock_now_ms() + TIMEOUT_MS));
    present = put("a", "2");
    ck_assert_int_gt(present, old + 1);
    post("kv/range", "{" A_TO_Z ", 'revision':%ld}", old + 1);
    expect("{'header':{'revision':%ld}, 'kvs':[{'key':<a>, 'value':<1>}], 'count':1}", present);
    stop_member();
}
END_TEST

/* The index up to which the applier has been asked to commit. */
static raft_index wanted_commit(void)
{
    struct shared *s = node_lock(member->node);
    const raft_index wanted = s->store.wanted;

    node_unlock(member->node, &s);
    return wanted;
}

START_TEST(a_read_of_a_published_revision_asks_for_no_commit)
{
    long old = 0, present = 0;

    start_member();
    old = put("a", "1");
    ck_assert(node_await_published(member->node, (raft_index)old, clock_now_ms() + TIMEOUT_MS));
    present = put("a", "2");

    post("kv/range", "{" A_TO_Z ", 'revision':%ld}", old);
    expect("{'header':{'revision':%ld}, 'kvs':[{'key':<a>, 'value':<1>}], 'count':1}", present);
    post("kv/txn", "{'success':[{'request_range':{'key':<a>, 'revision':%ld}}]}", old);
    expect("{'header':{'revision':%ld}, 'succeeded':true, 'responses':[{'response_range':"
           " {'header':{'revision':%ld}, 'kvs':[{'key':<a>, 'value':<1>}], 'count':1}}]}",
           present, present);
    ck_assert_int_lt((long)wanted_commit(), present);
    stop_member();
}
END_TEST

/* ---- Txn ---- */

START_TEST(a_txn_compares_the_present_and_reads_the_past)
{
    long old = 0;

    start_member();
    old = put("a", "1");
    ck_assert(node_await_published(member->node, (raft_index)old, clock_now_ms() + TIMEOUT_MS));
    put("a", "2");
    post("kv/txn",
         "{'compare':[{'key':<a>, 'target':'VALUE', 'value':<2>}],"
         " 'success':[{'request_range':{'key':<a>, 'revision':%ld}}]}",
         old);
    expect("{'succeeded':true, 'responses':[{'response_range':{'kvs':[{'key':<a>, 'value':<1>}], 'count':1}}]}");
    put("a", "3");
    post("kv/txn", "{'success':[{'request_range':{'key':<a>, 'revision':%ld}}, {'request_range':{'key':<a>}}]}", old);
    expect("{'succeeded':true, 'responses':[{'response_range':{'kvs':[{'key':<a>, 'value':<1>}], 'count':1}},"
           " {'response_range':{'kvs':[{'key':<a>, 'value':<3>}], 'count':1}}]}");
    stop_member();
}
END_TEST

START_TEST(a_read_of_the_past_does_not_see_the_writes_of_its_txn)
{
    long revisions[2];

    start_member();
    revisions[0] = put("a", "1");
    revisions[1] = put("z", "1");
    for (int i = 1; i >= 0; i--) {
        post("kv/txn",
             "{'success':[{'request_put':{'key':<a>, 'value':<2>}}, {'request_put':{'key':<b>}},"
             " {'request_range':{" A_TO_Z ", 'revision':%ld}}]}",
             revisions[i]);
        expect("{'succeeded':true, 'responses':[{'response_put':{}}, {'response_put':{}},"
               " {'response_range':{'kvs':[{'key':<a>, 'value':<1>}], 'count':1}}]}");
    }
    stop_member();
}
END_TEST

START_TEST(only_the_branch_that_runs_needs_its_revisions)
{
    static const char txn[] = "{'%s':[{'request_put':{'key':<b>}}, {'request_range':{'key':<a>, 'revision':%ld}}]}";
    long old = 0, present = 0;

    start_member();
    old = put("a", "1");
    present = put("a", "2");
    post("kv/compaction", "{'revision':%ld}", present);
    post("kv/txn", txn, "success", old);
    expect_error(OUT_OF_RANGE, COMPACTED);
    post("kv/txn", txn, "success", present + 1000);
    expect_error(OUT_OF_RANGE, FUTURE);
    post("kv/txn", txn, "failure", old);
    expect("{'succeeded':true}");
    post("kv/txn", "{'failure':[{'request_range':{'key':<a>, 'revision':%ld}}]}", old);
    expect("{'succeeded':true}");
    post("kv/range", "{'key':<b>}");
    expect("{}");
    stop_member();
}
END_TEST

/* ---- Compact ---- */

START_TEST(compact_keeps_its_own_revision_and_none_before)
{
    long old = 0, compact_revision = 0, present = 0;

    start_member();
    old = put("kept", "1");
    compact_revision = put("a", "1");
    present = put("a", "2");
    post("kv/range", "{" A_TO_Z "}"); /* the published store has the old compact revision */
    post("kv/compaction", "{'revision':%ld}", compact_revision);
    expect("{'header':{'revision':%ld}}", present);

    for (int start = 0; start < 2; start++) {
        post("kv/txn", "{'success':[{'request_range':{'key':<a>, 'revision':%ld}}]}", old);
        expect_error(OUT_OF_RANGE, COMPACTED);
        post("kv/range", "{" A_TO_Z ", 'revision':%ld}", old);
        expect_error(OUT_OF_RANGE, COMPACTED);
        post("kv/range", "{'key':<kept>, 'revision':%ld}", old);
        expect_error(OUT_OF_RANGE, COMPACTED);
        post("kv/range", "{'key':<a>, 'revision':%ld}", compact_revision);
        expect("{'kvs':[{'key':<a>, 'value':<1>}], 'count':1}");
        restart_member();
    }
    stop_member();
}
END_TEST

START_TEST(compact_fails_up_to_an_earlier_one_and_above_the_present)
{
    long old = 0, present = 0;

    start_member();
    old = put("a", "1");
    present = put("a", "2");
    post("kv/compaction", "{}");
    expect("{}");
    post("kv/compaction", "{'revision':%ld}", present + 1);
    expect_error(OUT_OF_RANGE, FUTURE);
    post("kv/compaction", "{'revision':%ld, 'physical':true}", present);
    expect("{}");

    post("kv/compaction", "{'revision':%ld}", present);
    expect_error(OUT_OF_RANGE, COMPACTED);
    post("kv/compaction", "{'revision':%ld}", old);
    expect_error(OUT_OF_RANGE, COMPACTED);
    stop_member();
}
END_TEST

/* ---- HashKV ---- */

static long hash_at(long revision)
{
    post("maintenance/hashkv", "{'revision':%ld}", revision);
    ck_assert_ptr_nonnull(field_at("hash"));
    return number_at("hash");
}

START_TEST(the_hash_of_a_revision_stays_the_same)
{
    long old = 0, present = 0, hash = 0;

    start_member();
    put("a", "1");
    old = put("b", "1");
    hash = hash_at(0);
    post("lease/grant", "{'TTL':600}");
    ck_assert_int_eq(hash_at(0), hash);
    put("a", "2");
    present = erase("b");
    ck_assert_int_ne(hash_at(0), hash);
    post("maintenance/hashkv", "{'revision':%ld}", old);
    expect("{'header':{'revision':%ld}, 'hash':%ld, 'compact_revision':-1}", present, hash);

    post("kv/compaction", "{'revision':%ld}", old);
    post("maintenance/hashkv", "{'revision':%ld}", old);
    expect("{'hash':%ld, 'compact_revision':%ld}", hash, old);
    post("maintenance/hashkv", "{'revision':%ld}", old - 1);
    expect_error(OUT_OF_RANGE, COMPACTED);
    post("maintenance/hashkv", "{'revision':%ld}", present + 1000);
    expect_error(OUT_OF_RANGE, FUTURE);
    stop_member();
}
END_TEST

static long hash_of_store(void)
{
    post("maintenance/hash", "{}");
    return number_at("hash");
}

START_TEST(a_renewal_leaves_the_hash_of_its_revision)
{
    const struct service_write renewal = {.op = SERVICE_RENEW, .key = view_of_text("a")};
    struct service_result renewed;
    long revision = 0, hash = 0, store_before = 0;

    start_member();
    revision = put_with_ttl("a", "1", 600000);
    hash = hash_at(revision);
    store_before = hash_of_store();
    /* The record changes once the leader's counter of time has moved. */
    for (int tries = 0; hash_of_store() == store_before && tries < TIMEOUT_MS; tries++)
        service_write(member->node, &renewal, TIMEOUT_MS, &renewed);
    ck_assert_int_ne(hash_of_store(), store_before);
    ck_assert_int_eq(hash_at(revision), hash);
    stop_member();
}
END_TEST

TEST_MAIN("etcd past", a_range_has_the_keys_as_they_were, a_single_key_is_as_it_was,
          a_revision_in_a_gap_means_the_last_one_before_it, a_read_of_a_published_revision_asks_for_no_commit,
          a_txn_compares_the_present_and_reads_the_past, a_read_of_the_past_does_not_see_the_writes_of_its_txn,
          only_the_branch_that_runs_needs_its_revisions, compact_keeps_its_own_revision_and_none_before,
          compact_fails_up_to_an_earlier_one_and_above_the_present, the_hash_of_a_revision_stays_the_same,
          a_renewal_leaves_the_hash_of_its_revision)
