/* The service Auth, and the permissions that each method needs with -users (raftd-etcd(7), TLS AND
 * USERS). A process cannot forget its users, so these tests have a program of their own. */
#include <openssl/evp.h>
#include <pthread.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "auth/users.h"
#include "base/clock.h"
#include "base/text.h"
#include "etcd_test.h"

#define DENIED "permission denied"

/* The token of each user is its name. */
static void write_user(FILE *file, const char *name, const char *permissions)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    char hex[2 * USERS_HASH_SIZE + 1];

    ck_assert_int_eq(EVP_Digest(name, strlen(name), hash, NULL, EVP_sha256(), NULL), 1);
    text_hex(hex, hash, USERS_HASH_SIZE);
    fprintf(file, "%s %s sha256:%s\n", name, permissions, hex);
}

static void load_users(const char *permissions_of_web)
{
    FILE *file = fopen(temp_path("users"), "we");
    uint8_t hash[USERS_HASH_SIZE];
    struct why why = {};

    ck_assert_ptr_nonnull(file);
    write_user(file, "writer", "write");
    write_user(file, "reader", "read");
    write_user(file, "monitor", "-");
    write_user(file, "job", "write:w/job/,write:job/");
    write_user(file, "web", permissions_of_web);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_msg(users_load(member_users(), temp_path("users"), hash, &why) == 0, "%s", why.text);
}

static void start_as(const char *user)
{
    start_member();
    struct shared *s = node_lock(member->node);
    s->self.has_users_file = true;
    node_unlock(member->node, &s);
    load_users("read:r/,write:w/");
    use_token(user);
}

START_TEST(the_password_of_a_user_is_its_token)
{
    static const char failed[] = "authentication failed, invalid user ID or password";

    start_as(NULL);
    post("auth/authenticate", "{'name':'web', 'password':'web'}");
    expect("{'token':'web'}");
    post("auth/authenticate", "{'name':'writer', 'password':'web'}");
    expect_error(INVALID_ARGUMENT, failed);
    post("auth/authenticate", "{'name':'web', 'password':'wrong'}");
    expect_error(INVALID_ARGUMENT, failed);
    post("auth/authenticate", "{}");
    expect_error(INVALID_ARGUMENT, failed);
    stop_member();
}
END_TEST

START_TEST(only_the_list_of_members_and_the_health_need_no_token)
{
    start_as(NULL);
    post("cluster/member/list", "{}");
    ck_assert_ptr_nonnull(field_at("members"));
    post("health", "{}");
    expect("{'status':'SERVING'}");
    post("maintenance/status", "{}");
    expect_error(INVALID_ARGUMENT, "user name is empty");

    use_token("unknown");
    post("lease/grant", "{'TTL':600}");
    expect_error(UNAUTHENTICATED, "invalid auth token");
    use_token("monitor");
    post("maintenance/status", "{}");
    ck_assert_int_eq(number_at("leader"), 101);
    stop_member();
}
END_TEST

START_TEST(a_request_needs_the_permission_to_all_of_its_range)
{
    start_as("web");
    put("w/a", "");
    post("kv/put", "{'key':<r/a>}");
    expect_error(PERMISSION_DENIED, DENIED);

    post("kv/range", "{'key':<r/>, 'range_end':<r0>}");
    expect("{}");
    post("kv/range", "{'key':<r/>, 'range_end':<r1>}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("kv/range", "{'key':<other>}");
    expect_error(PERMISSION_DENIED, DENIED);

    post("kv/deleterange", "{'key':<w/>, 'range_end':" ZERO_BYTE "}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("kv/deleterange", "{'key':<r/a>}");
    expect_error(PERMISSION_DENIED, DENIED);
    erase("w/a");
    stop_member();
}
END_TEST

START_TEST(only_a_user_who_may_write_all_keys_compacts)
{
    long old = 0, present = 0;

    start_as("web");
    old = put("w/a", "1");
    present = put("w/a", "2");
    post("kv/compaction", "{'revision':%ld}", present);
    expect("{}");
    post("kv/range", "{'key':<w/a>, 'revision':%ld}", old);
    expect("{'kvs':[{'key':<w/a>, 'value':<1>}], 'count':1}");

    use_token("writer");
    post("kv/compaction", "{'revision':%ld}", present);
    expect("{}");
    post("kv/range", "{'key':<w/a>, 'revision':%ld}", old);
    expect_error(OUT_OF_RANGE, COMPACTED);

    use_token("reader");
    post("kv/compaction", "{'revision':%ld}", old);
    expect("{}");
    post("kv/compaction", "{'revision':%ld}", present + 1);
    expect_error(OUT_OF_RANGE, FUTURE);
    stop_member();
}
END_TEST

START_TEST(a_txn_needs_the_permissions_of_its_comparisons_and_of_both_branches)
{
    start_as("web");
    post("kv/txn", "{'compare':[{'key':<r/a>}], 'failure':[{'request_put':{'key':<w/a>}}]}");
    expect("{'succeeded':true}");
    post("kv/txn", "{'compare':[{'key':<other>}]}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("kv/txn", "{'failure':[{'request_txn':{'failure':[{'request_put':{'key':<r/a>}}]}}]}");
    expect_error(PERMISSION_DENIED, DENIED);
    stop_member();
}
END_TEST

START_TEST(a_lease_is_revoked_by_its_owner_or_by_a_writer_of_all_keys)
{
    start_as("web");
    post("lease/grant", "{'ID':7, 'TTL':600}");
    post("lease/grant", "{'ID':8, 'TTL':600}");

    use_token("reader");
    post("lease/revoke", "{'ID':7}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lease/revoke", "{'ID':9}");
    expect_error(NOT_FOUND, "requested lease not found");

    use_token("web");
    post("lease/revoke", "{'ID':7}");
    expect("{}");
    use_token("writer");
    post("lease/revoke", "{'ID':8}");
    expect("{}");
    post("lease/leases", "{}");
    expect("{}");
    stop_member();
}
END_TEST

/* Lease 1 has no key, lease 2 only keys that job may write, and lease 3 one more. */
static void start_with_leases_of_web(void)
{
    start_as("web");
    for (int id = 1; id <= 3; id++)
        post("lease/grant", "{'ID':%d, 'TTL':600}", id);
    post("kv/put", "{'key':<w/job/a>, 'lease':2}");
    expect("{}");
    post("kv/put", "{'key':<w/job/b>, 'lease':3}");
    post("kv/put", "{'key':<w/lock>, 'lease':3}");
}

static const struct {
    const char *user;
    bool may_use[3]; /* each of those leases */
    const char *listed;
} lease_users[] = {
    {"monitor", {false, false, false}, "{}"},
    {"reader", {false, false, false}, "{}"},
    {"job", {false, true, false}, "{'leases':[{'ID':2}]}"},
    {"web", {true, true, true}, "{'leases':[{'ID':1}, {'ID':2}, {'ID':3}]}"},
    {"writer", {true, true, true}, "{'leases':[{'ID':1}, {'ID':2}, {'ID':3}]}"},
};

START_TEST(a_lease_is_renewed_and_listed_by_its_owner_and_by_writers_of_its_keys)
{
    start_with_leases_of_web();
    for (size_t i = 0; i < countof(lease_users); i++) {
        use_token(lease_users[i].user);
        post("lease/leases", "{}");
        expect("%s", lease_users[i].listed);
        for (int id = 1; id <= 3; id++) {
            open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
            send_message("{'ID':9}");
            expect_message("{'ID':9}"); /* no such lease */
            send_message("{'ID':%d}", id);
            receive_message();
            if (lease_users[i].may_use[id - 1])
                expect("{'ID':%d, 'TTL':600}", id);
            else
                expect_error(PERMISSION_DENIED, DENIED);
            close_stream();
        }
    }
    stop_member();
}
END_TEST

/* The applier waits for the decider, so this holds it up as a long entry would. */
static void hold_applier(bool holds)
{
    struct shared *s = node_lock(member->node);

    s->store.deciding = holds;
    node_unlock(member->node, &s);
}

static void await_state(bool (*has_come)(const struct shared *s))
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct shared *s = node_lock(member->node);

    while (!has_come(s) && clock_now_ms() < until)
        node_pause(member->node, s, clock_now_ms() + 1);
    ck_assert(has_come(s));
    node_unlock(member->node, &s);
}

static bool all_is_published_or_deferred(const struct shared *s)
{
    return s->store.deferred == raft_last_index(s->raft);
}

static bool an_entry_awaits_the_applier(const struct shared *s)
{
    return raft_status(s->raft).commit > s->store.applied;
}

static bool a_renewal_keeps_its_lease(const struct shared *s)
{
    return !LIST_EMPTY(&s->countdowns.renewals);
}

/* It returns only when the applier goes on. */
static void *write_other_key(void *unused)
{
    const struct service_write other = {.op = SERVICE_SET, .key = view_of_text("other")};
    struct service_result written;

    service_write(member->node, &other, TIMEOUT_MS, &written);
    return unused;
}

static void renew_while_the_applier_is_busy(const char *user)
{
    pthread_t writer;

    start_with_leases_of_web();
    await_state(all_is_published_or_deferred);
    hold_applier(true);
    ck_assert_int_eq(pthread_create(&writer, NULL, write_other_key, NULL), 0);
    await_state(an_entry_awaits_the_applier);
    use_token(user);
    open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
    send_message("{'ID':2}");
    await_state(a_renewal_keeps_its_lease);
    hold_applier(false);
    ck_assert_int_eq(pthread_join(writer, NULL), 0);
    expect_message("{'ID':2, 'TTL':600}");
    stop_member();
}

START_TEST(the_renewal_of_a_writer_keeps_the_lease_while_the_applier_is_busy)
{
    renew_while_the_applier_is_busy("job");
}
END_TEST

START_TEST(the_renewal_of_the_owner_keeps_the_lease_while_the_applier_is_busy)
{
    renew_while_the_applier_is_busy("web");
}
END_TEST

static bool may_renew(int id)
{
    bool is_renewed = false;

    await_state(all_is_published_or_deferred);
    open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
    send_message("{'ID':%d}", id);
    receive_message();
    is_renewed = number_at("TTL") > 0;
    if (!is_renewed)
        expect_error(PERMISSION_DENIED, DENIED);
    close_stream();
    return is_renewed;
}

START_TEST(an_owner_of_the_file_needs_a_write_permission_to_renew_or_revoke)
{
    start_with_leases_of_web();
    load_users("write:w/job/");
    ck_assert(may_renew(2));
    ck_assert(may_renew(3));

    load_users("read");
    ck_assert(may_renew(1));
    ck_assert(!may_renew(2));
    post("lease/revoke", "{'ID':2}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lease/revoke", "{'ID':1}");
    expect("{}");
    post("kv/range", "{'key':<w/>, 'range_end':<w0>, 'count_only':true}");
    expect("{'count':3}");
    stop_member();
}
END_TEST

START_TEST(an_owner_of_the_file_keeps_a_lease_with_keys_of_others)
{
    start_with_leases_of_web();
    use_token("job");
    post("kv/put", "{'key':<job/a>, 'lease':2}");
    expect("{}");
    use_token("web");
    ck_assert(may_renew(2));
    post("lease/revoke", "{'ID':2}");
    expect("{}");

    use_token("writer");
    post("kv/put", "{'key':<only/foreign>, 'lease':1}");
    expect("{}");
    use_token("web");
    ck_assert(may_renew(1));
    post("lease/revoke", "{'ID':1}");
    expect("{}");
    stop_member();
}
END_TEST

#define RANGES 40 /* more than the event loop checks */

static void permit_ranges_except(int missing)
{
    char permissions[RANGES * sizeof ",write:w/00/"] = "read";

    for (int i = 0; i < RANGES; i++)
        if (i != missing)
            snprintf(permissions + strlen(permissions), sizeof permissions - strlen(permissions), ",write:w/%02d/", i);
    load_users(permissions);
}

START_TEST(skipping_permitted_ranges_misses_no_key_of_a_lease)
{
    start_as("writer");
    post("lease/grant", "{'ID':1, 'TTL':600}");
    for (int i = 0; i < 2 * RANGES; i++)
        post("kv/put", "{'key':<w/%02d/%d>, 'lease':1}", i / 2, i);
    use_token("web");
    for (int missing = 0; missing <= RANGES; missing++) {
        permit_ranges_except(missing);
        ck_assert_int_eq(may_renew(1), missing == RANGES);
    }
    use_token("writer");
    post("kv/put", "{'key':<w/200>, 'lease':1}"); /* the very end of a range */
    use_token("web");
    ck_assert(!may_renew(1));
    stop_member();
}
END_TEST

#define PUT_C_WITH_4 "{'request_put':{'key':<w/job/c>, 'lease':4}}"

START_TEST(a_key_is_attached_only_to_a_lease_that_its_user_may_renew)
{
    start_with_leases_of_web();
    use_token("job");
    post("lease/grant", "{'ID':4, 'TTL':600}");
    for (int id = 1; id <= 3; id += 2) {
        post("kv/put", "{'key':<w/job/c>, 'lease':%d}", id);
        expect_error(PERMISSION_DENIED, DENIED);
        post("kv/txn",
             "{'success':[" PUT_C_WITH_4 ", {'request_put':{'key':<w/job/d>, 'lease':2}}],"
             " 'failure':[{'request_txn':{'failure':[{'request_put':{'key':<w/job/d>, 'lease':%d}}]}}]}",
             id);
        expect_error(PERMISSION_DENIED, DENIED);
    }
    post("kv/range", "{'key':<w/job/c>}");
    expect("{}");

    post("kv/put", "{'key':<w/job/c>, 'lease':9}");
    expect_error(NOT_FOUND, "requested lease not found");
    post("kv/put", "{'key':<w/job/a>, 'lease':2, 'prev_kv':true}");
    expect("{'prev_kv':{'key':<w/job/a>, 'lease':2}}");
    post("kv/put", "{'key':<w/job/b>, 'ignore_lease':true}"); /* it attaches nothing */
    expect("{}");
    post("kv/txn", "{'success':[" PUT_C_WITH_4 ", {'request_put':{'key':<w/job/d>, 'lease':2}}],"
                   " 'failure':[{'request_put':{'key':<w/job/d>, 'lease':9}}]}");
    ck_assert_ptr_nonnull(field_at("succeeded"));
    stop_member();
}
END_TEST

START_TEST(the_keys_of_a_lease_are_told_to_a_user_who_may_read_them_all)
{
    start_as("writer");
    post("lease/grant", "{'ID':7, 'TTL':600}");
    post("kv/put", "{'key':<r/a>, 'lease':7}");
    use_token("web");
    post("lease/timetolive", "{'ID':7, 'keys':true}");
    expect("{'ID':7, 'TTL':%ld, 'grantedTTL':600, 'keys':[<r/a>]}", number_at("TTL"));

    use_token("writer");
    post("kv/put", "{'key':<secret>, 'lease':7}");
    use_token("web");
    post("lease/timetolive", "{'ID':7, 'keys':true}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lease/timetolive", "{'ID':7}");
    ck_assert_int_eq(number_at("grantedTTL"), 600);
    stop_member();
}
END_TEST

START_TEST(a_watch_needs_the_permission_to_read_as_long_as_it_lasts)
{
    start_as("web");
    open_stream("/etcdserverpb.Watch/Watch");
    send_message("{'create_request':{'key':<r/>, 'range_end':<r1>}}");
    expect_message("{'watch_id':-1, 'created':true, 'canceled':true, 'cancel_reason':'etcdserver: " DENIED "'}");
    send_message("{'create_request':{'key':<r/>, 'range_end':<r0>}}");
    expect_message("{'created':true}");

    load_users("write:w/");
    expect_message("{'canceled':true, 'cancel_reason':'etcdserver: " DENIED "'}");
    stop_member();
}
END_TEST

START_TEST(a_backup_needs_the_permission_to_read_all_keys)
{
    start_as("web");
    post("maintenance/snapshot", "{}");
    expect_error(PERMISSION_DENIED, DENIED);
    use_token("reader");
    post("maintenance/snapshot", "{}");
    ck_assert_ptr_nonnull(field_at("blob"));
    stop_member();
}
END_TEST

START_TEST(a_lock_needs_the_permission_to_write_its_keys_and_to_use_its_lease)
{
    start_as("writer");
    post("lease/grant", "{'ID':10, 'TTL':1000}");
    post("election/campaign", "{'name':<r/e>, 'lease':10}");
    use_token("web");
    post("lease/grant", "{'ID':11, 'TTL':1000}");
    post("lock/lock", "{'name':<r/e>, 'lease':11}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lock/lock", "{'name':<w/n>, 'lease':10}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lock/unlock", "{'key':<r/e/a>}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("election/resign", "{'leader':{'key':<r/e/a>}}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("election/proclaim", "{'leader':{'key':<r/e/a>}}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("election/leader", "{'name':<r/e>}");
    expect("{'kv':{'key':<r/e/a>, 'lease':10}}");
    post("election/observe", "{'name':<e>}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("lock/lock", "{'name':<w>, 'lease':11}");
    expect("{'key':<w/b>}");
    stop_member();
}
END_TEST

START_TEST(a_waiter_and_an_observer_need_their_permissions_as_long_as_they_wait)
{
    start_as("web");
    put("w/n/first", "");
    open_stream("/v3lockpb.Lock/Lock");
    send_message("{'name':<w/n>}");
    post("election/observe", "{'name':<w/n>}");
    expect("{'kv':{'key':<w/n/first>}}");
    await_watches(3);
    load_users("read:r/");
    ck_assert(receive_line());
    expect_error(PERMISSION_DENIED, DENIED);
    receive_message();
    expect_error(PERMISSION_DENIED, DENIED);
    stop_member();
}
END_TEST

#define LOG_IN_AGAIN "the credentials of this stream are no longer valid: log in and watch again"

static void start_with_root(void)
{
    start_member();
    post("auth/user/add", "{'name':'root', 'password':'pw'}");
    post("auth/user/grant", "{'user':'root', 'role':'root'}");
    expect("{}");
}

static void enable_and_log_in(void)
{
    static char token[TIMED_TOKEN_SIZE];

    post("auth/enable", "{}");
    expect("{}");
    post("auth/authenticate", "{'name':'root', 'password':'pw'}");
    snprintf(token, sizeof token, "%s", json_string_value(field_at("token")));
    use_token(token);
}

START_TEST(a_watch_stream_ends_for_a_new_login_when_its_credentials_become_invalid)
{
    start_with_root();
    open_stream("/etcdserverpb.Watch/Watch");
    send_message("{'create_request':{'key':<a>}}");
    expect_message("{'created':true}");
    enable_and_log_in();
    put("a", "");
    receive_message();
    expect_error(UNAVAILABLE, LOG_IN_AGAIN);
    close_stream();

    /* A client may keep its stream between two watches. */
    open_stream("/etcdserverpb.Watch/Watch");
    send_message("{'create_request':{'key':<a>}}");
    expect_message("{'created':true}");
    send_message("{'cancel_request':{}}");
    expect_message("{'canceled':true}");
    post("auth/user/changepw", "{'name':'root', 'password':'pw'}");
    send_message("{'create_request':{'key':<a>}}");
    receive_message();
    expect_error(UNAVAILABLE, LOG_IN_AGAIN);
    stop_member();
}
END_TEST

START_TEST(a_waiter_that_has_to_log_in_keeps_its_place)
{
    long created = 0;

    start_member();
    put("n/first", "");
    post("lease/grant", "{'ID':7, 'TTL':600}");
    open_stream("/v3lockpb.Lock/Lock");
    send_message("{'name':<n>, 'lease':7}");
    await_watches(2);
    post("kv/range", "{'key':<n/7>}");
    created = number_at("kvs.0.create_revision");
    load_users("-");
    use_token("writer");
    erase("n/first");
    receive_message();
    expect_error(INVALID_ARGUMENT, "user name is empty");
    post("lock/lock", "{'name':<n>, 'lease':7}");
    expect("{'key':<n/7>}");
    post("kv/range", "{'key':<n/7>}");
    ck_assert_int_eq(number_at("kvs.0.create_revision"), created);
    stop_member();
}
END_TEST

START_TEST(only_an_admin_changes_members_or_the_leader)
{
    static const char *const paths[] = {"cluster/member/remove", "cluster/member/promote",
                                        "maintenance/transfer-leadership"};

    start_as("writer");
    for (size_t i = 0; i < countof(paths); i++) {
        post(paths[i], "{'ID':101, 'targetID':101}");
        expect_error(PERMISSION_DENIED, DENIED);
    }
    load_users("admin");
    use_token("web");
    post("maintenance/transfer-leadership", "{'targetID':101}");
    expect("{}");
    stop_member();
}
END_TEST

TEST_MAIN("etcd permissions", the_password_of_a_user_is_its_token,
          only_the_list_of_members_and_the_health_need_no_token, a_request_needs_the_permission_to_all_of_its_range,
          only_a_user_who_may_write_all_keys_compacts,
          a_txn_needs_the_permissions_of_its_comparisons_and_of_both_branches,
          a_lease_is_revoked_by_its_owner_or_by_a_writer_of_all_keys,
          a_lease_is_renewed_and_listed_by_its_owner_and_by_writers_of_its_keys,
          the_renewal_of_a_writer_keeps_the_lease_while_the_applier_is_busy,
          the_renewal_of_the_owner_keeps_the_lease_while_the_applier_is_busy,
          an_owner_of_the_file_needs_a_write_permission_to_renew_or_revoke,
          an_owner_of_the_file_keeps_a_lease_with_keys_of_others, skipping_permitted_ranges_misses_no_key_of_a_lease,
          a_key_is_attached_only_to_a_lease_that_its_user_may_renew,
          the_keys_of_a_lease_are_told_to_a_user_who_may_read_them_all,
          a_watch_needs_the_permission_to_read_as_long_as_it_lasts,
          a_lock_needs_the_permission_to_write_its_keys_and_to_use_its_lease,
          a_waiter_and_an_observer_need_their_permissions_as_long_as_they_wait,
          only_an_admin_changes_members_or_the_leader,
          a_watch_stream_ends_for_a_new_login_when_its_credentials_become_invalid,
          a_waiter_that_has_to_log_in_keeps_its_place, a_backup_needs_the_permission_to_read_all_keys)
