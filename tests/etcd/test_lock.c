/* The services Lock and Election (raftd-etcd(7), Locks and elections). A call that waits is the
 * stream of gRPC; all else goes through the gateway. */
#include <string.h>

#include "../suite.h"
#include "base/clock.h"
#include "etcd_test.h"

#define LOCK     "/v3lockpb.Lock/Lock"
#define CAMPAIGN "/v3electionpb.Election/Campaign"
#define OBSERVE  "/v3electionpb.Election/Observe"

#define expect_unknown(text) expect("{'code':%d, 'message':'%s'}", UNKNOWN, text)

/* With the leases 10 to 12, whose keys end in a, b and c. */
static void start_with_leases(void)
{
    start_member();
    for (int id = 10; id <= 12; id++) {
        post("lease/grant", "{'ID':%d, 'TTL':1000}", id);
        expect("{'ID':%d, 'TTL':1000}", id);
    }
}

/* The version 0: there is no such key. */
static void await_version(const char *key, long version)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    post("kv/range", "{'key':<%s>}", key);
    while (number_at("kvs.0.version") != version) {
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(5);
        post("kv/range", "{'key':<%s>}", key);
    }
}

/* n/a holds the lock, and the stream waits for it with n/b. */
static void start_with_waiter(void)
{
    start_with_leases();
    post("lock/lock", "{'name':<n>, 'lease':10}");
    expect("{'key':<n/a>}");
    open_stream(LOCK);
    send_message("{'name':<n>, 'lease':11}");
    await_watches(2);
}

/* ---- Lock ---- */

START_TEST(a_lock_is_the_key_of_its_name_and_lease)
{
    long created = 0;

    start_with_leases();
    post("lock/lock", "{'name':<n>, 'lease':10}");
    expect("{'key':<n/a>}");
    created = number_at("header.revision");
    post("lock/lock", "{'name':<n>, 'lease':10}"); /* its holder gets it again */
    expect("{'key':<n/a>}");
    post("kv/range", "{'key':<n/a>}");
    expect("{'kvs':[{'key':<n/a>, 'lease':10, 'create_revision':%ld}], 'count':1}", created);

    post("lock/lock", "{'name':<n0>, 'lease':11}");
    expect("{'key':<n0/b>}");
    post("lease/grant", "{'ID':-27, 'TTL':1000}");
    post("lock/lock", "{'lease':-27}");
    expect("{'key':</-1b>}");

    for (int again = 0; again < 2; again++) {
        post("lock/unlock", "{'key':<n/a>}");
        expect("{}");
    }
    post("kv/range", "{'key':<n/a>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(a_lock_without_a_lease_gets_one_of_a_minute)
{
    long lease = 0;

    start_member();
    post("lock/lock", "{'name':<n>}");
    post("kv/range", "{'key':<n/>, 'range_end':<n0>}");
    lease = number_at("kvs.0.lease");
    expect("{'kvs':[{'key':<n/%lx>, 'lease':%ld}], 'count':1}", (unsigned long)lease, lease);
    post("lease/timetolive", "{'ID':'%ld'}", lease);
    ck_assert_int_eq(number_at("grantedTTL"), 60);
    stop_member();
}
END_TEST

START_TEST(a_bad_request_leaves_no_key)
{
    start_with_leases();
    post("lock/lock", "{'name':<n>, 'lease':9}");
    expect_error(UNKNOWN, "requested lease not found");
    post("lock/unlock", "{}");
    expect_error(UNKNOWN, "key is not provided");
    post("lock/lock", "{'name':<%s>, 'lease':10}", letters(100000));
    expect_error(INVALID_ARGUMENT, "raftd supports keys of at most 4096 bytes");
    post("lock/lock", "{'name':<%s>, 'lease':10}", letters(4095));
    expect_error(UNKNOWN, "raftd supports keys of at most 4096 bytes");
    post("election/campaign", "{'name':<n>, 'lease':10, 'value':<%s>}", letters(VALUE_MAX + 1));
    expect_error(UNKNOWN, "request is too large");
    post("kv/range", "{'key':" ZERO_BYTE ", 'range_end':" ZERO_BYTE "}");
    expect("{}");
    post("lock/lock", "{'name':<%s>, 'lease':10}", letters(4094));
    ck_assert_ptr_nonnull(field_at("key"));
    stop_member();
}
END_TEST

/* The response's revision shows that it was not given before the last of them had gone. */
START_TEST(a_waiter_wins_when_all_earlier_keys_are_gone)
{
    long freed = 0;

    start_with_leases();
    put("n/z", "as a library would");
    put("n/y", "");
    open_stream(LOCK);
    send_message("{'name':<n>, 'lease':11}");
    await_version("n/b", 1);
    put("n/0", "later");
    put("n/y", "changed");
    erase("n/y");
    sleep_ms(100);
    freed = erase("n/z");
    expect_message("{'header':{'revision':%ld}, 'key':<n/b>}", freed);
    stop_member();
}
END_TEST

START_TEST(a_waiter_fails_as_soon_as_its_lease_ends)
{
    start_with_waiter();
    post("lease/revoke", "{'ID':11}");
    receive_message();
    expect_unknown("mutex: session is expired");

    open_stream(CAMPAIGN);
    send_message("{'name':<n>, 'lease':12}");
    await_version("n/c", 1);
    post("kv/deleterange", "{'key':<n/>, 'range_end':<n0>}"); /* with the holder's, too */
    receive_message();
    expect_unknown("election: session is expired");
    stop_member();
}
END_TEST

START_TEST(the_key_of_a_waiter_that_leaves_is_withdrawn)
{
    start_with_waiter();
    close_stream();
    await_version("n/b", 0);
    await_version("n/a", 1);
    stop_member();
}
END_TEST

/* The put stands for the later call, which may have gone to another member. */
START_TEST(a_waiter_that_leaves_does_not_withdraw_the_key_of_a_later_call)
{
    start_with_waiter();
    post("kv/put", "{'key':<n/b>, 'lease':11}");
    close_stream();
    sleep_ms(300);
    post("kv/range", "{'key':<n/b>}");
    ck_assert_int_eq(number_at("kvs.0.version"), 2);

    open_stream(LOCK); /* such a call does put the key, and then has to withdraw it itself */
    send_message("{'name':<n>, 'lease':11}");
    await_version("n/b", 3);
    await_watches(2); /* it has seen the key wait */
    close_stream();
    await_version("n/b", 0);
    stop_member();
}
END_TEST

START_TEST(a_holder_that_asks_again_and_leaves_keeps_its_lock)
{
    start_with_leases();
    post("lock/lock", "{'name':<n>, 'lease':10}");
    for (int i = 0; i < 20; i++) {
        open_stream(LOCK);
        send_message("{'name':<n>, 'lease':10}");
        close_stream();
    }
    sleep_ms(300);
    post("kv/range", "{'key':<n/a>}");
    ck_assert_int_eq(number_at("count"), 1);
    stop_member();
}
END_TEST

/* ---- Election ---- */

START_TEST(only_the_key_that_has_won_proclaims_and_resigns)
{
    long rev = 0;

    start_with_leases();
    post("election/leader", "{'name':<e>}");
    expect_unknown("election: no leader");
    post("election/campaign", "{'name':<e>, 'lease':10, 'value':<1>}");
    rev = number_at("header.revision");
    expect("{'leader':{'name':<e>, 'key':<e/a>, 'rev':%ld, 'lease':10}}", rev);
    put("e/0", "later");

    post("election/proclaim", "{'leader':{'key':<e/a>, 'rev':%ld, 'lease':10}, 'value':<2>}", rev - 1);
    expect_unknown("election: not leader");
    post("election/proclaim", "{'leader':{'key':<e/b>, 'lease':11}, 'value':<2>}");
    expect_unknown("election: not leader");
    post("election/resign", "{'leader':{'key':<e/a>, 'rev':%ld}}", rev - 1);
    expect("{}");
    post("election/leader", "{'name':<e>}");
    expect("{'kv':{'key':<e/a>, 'value':<1>, 'lease':10}}");

    post("election/proclaim", "{'leader':{'key':<e/a>, 'rev':%ld}, 'value':<2>}", rev);
    expect("{}");
    post("election/leader", "{'name':<e>}");
    expect("{'kv':{'key':<e/a>, 'value':<2>, 'lease':10, 'create_revision':%ld}}", rev);
    post("election/resign", "{'leader':{'key':<e/a>, 'rev':%ld}}", rev);
    expect("{}");
    post("election/leader", "{'name':<e>}");
    expect("{'kv':{'key':<e/0>, 'value':<later>}}");

    post("election/resign", "{}");
    expect_unknown("\\\"leader\\\" field must be provided");
    stop_member();
}
END_TEST

START_TEST(an_observer_gets_each_leader_and_each_of_its_values)
{
    start_member();
    open_stream(OBSERVE);
    send_message("{'name':<e>}");
    put("e0", "of another name");
    put("e/z", "1");
    expect_message("{'kv':{'key':<e/z>, 'value':<1>}}");
    put("e/y", "waits");
    put("e/z", "2");
    put("e/z", "3");
    put("e/y", "4");
    erase("e/z");
    expect_message("{'kv':{'key':<e/z>, 'value':<2>}}");
    expect_message("{'kv':{'key':<e/z>, 'value':<3>}}");
    expect_message("{'kv':{'key':<e/y>, 'value':<4>}}");
    erase("e/y");
    sleep_ms(100); /* so that it mostly finds no candidate */
    post("kv/txn", "{'success':[{'request_put':{'key':<e/a>, 'value':<5>}}]}");
    put("e/b", "waits");
    expect_message("{'kv':{'key':<e/a>, 'value':<5>}}");
    put("e/a", "6");
    expect_message("{'kv':{'key':<e/a>, 'value':<6>}}");

    post("election/observe", "{'name':<e>}");
    expect("{'kv':{'key':<e/a>, 'value':<6>}}");
    stop_member();
}
END_TEST

START_TEST(an_observer_that_reads_slowly_misses_no_value)
{
    enum { VALUES = 20, SIZE = 100000 };
    long revisions[VALUES];

    start_member();
    put("e/a", "first");
    open_stream(OBSERVE);
    send_message("{'name':<e>}");
    expect_message("{'kv':{'key':<e/a>, 'value':<first>}}");
    for (int i = 0; i < VALUES; i++)
        revisions[i] = put("e/a", letters(SIZE));
    for (int i = 0; i < VALUES; i++) {
        receive_message();
        ck_assert_int_eq(number_at("kv.mod_revision"), revisions[i]);
    }
    stop_member();
}
END_TEST

TEST_MAIN("etcd locks", a_lock_is_the_key_of_its_name_and_lease, a_lock_without_a_lease_gets_one_of_a_minute,
          a_bad_request_leaves_no_key, a_waiter_wins_when_all_earlier_keys_are_gone,
          a_waiter_fails_as_soon_as_its_lease_ends, the_key_of_a_waiter_that_leaves_is_withdrawn,
          a_waiter_that_leaves_does_not_withdraw_the_key_of_a_later_call,
          a_holder_that_asks_again_and_leaves_keeps_its_lock, only_the_key_that_has_won_proclaims_and_resigns,
          an_observer_gets_each_leader_and_each_of_its_values, an_observer_that_reads_slowly_misses_no_value)
