/* The rules that both kinds of streams with many requests share: watches and renewals. */
#include "../store/store_test.h"
#include "../suite.h"
#include "base/clock.h"
#include "etcd_test.h"

#define WATCH      "/etcdserverpb.Watch/Watch"
#define KEEP_ALIVE "/etcdserverpb.Lease/LeaseKeepAlive"

/* ---- without a leader ---- */

static void lose_leader(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    close_server(leader);
    while (leader_of(member) != 0 && clock_now_ms() < until)
        sleep_ms(5);
    ck_assert_uint_eq(leader_of(member), 0);
}

START_TEST(a_stream_that_begins_during_an_election_outlasts_it)
{
    struct why why = {};

    start_follower();
    lose_leader();
    require_leader();
    open_stream("/etcdserverpb.KV/Txn"); /* a single request is refused at once, as in etcd */
    receive_message();
    expect_error(UNAVAILABLE, "no leader");
    post("auth/authenticate", "{'name':'root', 'password':'pw'}");
    expect_error(FAILED_PRECONDITION, "authentication is not enabled");
    open_stream(WATCH);
    send_message("{'create_request':{'key':<a>}}");
    expect_message("{'created':true}");

    ck_assert_int_eq(datadir_open(temp_path(leader->name), "test", &leader->datadir, &why), 0);
    open_node(leader);
    set_until_accepted(find_leader(), "a", "1");
    expect_message("{'events':[{'kv':{'key':<a>, 'value':<1>}}]}");
    stop_member();
}
END_TEST

/* The Go client retries only if the message is none of etcd's. */
START_TEST(a_login_during_a_stop_can_be_retried)
{
    start_member();
    reject_new_requests();
    post("auth/authenticate", "{'name':'root', 'password':'pw'}");
    expect_error(UNAVAILABLE, "server stopped; log in again");
    stop_member();
}
END_TEST

START_TEST(a_stream_without_watches_ends_without_a_leader)
{
    allow_leaderless_ms(100);
    start_follower();
    require_leader();
    open_stream(KEEP_ALIVE);
    lose_leader();
    receive_message();
    expect_error(UNAVAILABLE, "no leader");

    /* The time is that of the member, so a client that comes again does not wait again. */
    open_stream(WATCH);
    send_message("{'create_request':{'key':<a>}}");
    receive_message();
    expect_error(UNAVAILABLE, "no leader");
    stop_member();
}
END_TEST

TEST_MAIN("etcd streams", a_stream_that_begins_during_an_election_outlasts_it, a_login_during_a_stop_can_be_retried,
          a_stream_without_watches_ends_without_a_leader)
