/* Asynchronous writes and reads of keys (service_calls.c), on whole nodes. */
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>

#include "../filler.h"
#include "../suite.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/notifier.h"
#include "node_test.h"
#include "server/service/service_auth.h"
#include "server/service/service_range.h"
#include "store/log/log_store.h"

#define CALLS 64u

static struct service_call *calls[CALLS];
static enum service_code codes[CALLS];
static char values[CALLS][32];

static void write_to(unsigned i, const char *key, const char *value)
{
    calls[i] = service_call_new(&calls[i]);
    service_call_write(
        servers[0].node, calls[i],
        &(struct service_write){.op = SERVICE_SET, .key = view_of_text(key), .value = view_of_text(value)});
}

static void read_from(unsigned i, const char *key)
{
    calls[i] = service_call_new(&calls[i]);
    service_call_get(calls[i], view_of_text(key), SERVICE_LINEARIZABLE);
}

static void note(const struct service_call *c, const struct bytes *value)
{
    struct service_call **place = service_call_owner(c);
    unsigned i = (unsigned)(place - calls);

    codes[i] = result.code;
    snprintf(values[i], sizeof values[i], "%.*s", (int)value->size, (const char *)value->data);
    service_call_free(calls[i]);
    calls[i] = NULL;
}

/* Looks at those whose time has come; returns when the next one is due. */
static uint64_t look_at_due(struct node *n, unsigned count)
{
    uint64_t due = UINT64_MAX, now = clock_now_us();

    for (unsigned i = 0; i < count; i++) {
        if (calls[i] != NULL && service_call_due(calls[i]) <= now)
            service_call_poll(n, calls[i]);
        if (calls[i] != NULL && service_call_due(calls[i]) < due)
            due = service_call_due(calls[i]);
    }
    return due;
}

/* As the event loop does it, with nothing else to wait for. */
static void await_open(struct node *n, unsigned count)
{
    struct notifier *notifier = service_notifier(n);
    struct service_call *c = NULL;
    struct bytes value;

    bytes_init(&value, 1 << 20);
    for (unsigned left = count; left > 0;) {
        unsigned notified = notifier_read(notifier);
        uint64_t due = 0, now = clock_now_us();

        while ((c = service_calls_take(n)) != NULL) {
            if (!service_call_ended(n, c, &value, &result))
                continue;
            note(c, &value);
            left--;
        }
        due = look_at_due(n, count);
        if (left > 0 && notifier_arm(notifier, notified)) {
            struct pollfd p = {.fd = notifier->descriptor, .events = POLLIN};
            eventfd_t ignored;

            if (poll(&p, 1, due > now ? (int)((due - now) / 1000) : 0) == 1)
                eventfd_read(notifier->descriptor, &ignored);
        }
    }
    bytes_clear(&value);
}

static void await_all(struct node *n, unsigned count)
{
    service_calls_begin(n, calls, count, &result.stamp);
    await_open(n, count);
}

START_TEST(many_calls_run_at_once)
{
    char key[16], value[16];

    start_three();
    set_until_accepted(&servers[0], "k", "v");
    for (unsigned round = 0; round < 20; round++) {
        for (unsigned i = 0; i < CALLS; i++) {
            snprintf(key, sizeof key, "k%u", i);
            snprintf(value, sizeof value, "%u.%u", i, round);
            write_to(i, key, value);
        }
        await_all(servers[0].node, CALLS);
        for (unsigned i = 0; i < CALLS; i++)
            ck_assert_int_eq(codes[i], SERVICE_OK);
        for (unsigned i = 0; i < CALLS; i++) {
            snprintf(key, sizeof key, "k%u", i);
            read_from(i, key);
        }
        await_all(servers[round % 3].node, CALLS); /* linearizable on any member */
        for (unsigned i = 0; i < CALLS; i++) {
            snprintf(value, sizeof value, "%u.%u", i, round);
            ck_assert_int_eq(codes[i], SERVICE_OK);
            ck_assert_str_eq(values[i], value);
        }
    }
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* A barrier reads no key. The steps that follow it must see each write that was answered before. */
START_TEST(a_barrier_gives_the_revision_and_the_index_for_further_reads)
{
    struct node *follower = NULL;
    uint64_t revision = 0, hash = 0, hash_of_leader = 0;
    struct budget budget;

    start_three();
    follower = servers[1].node;
    set_until_accepted(&servers[0], "k", "v");
    revision = result.revision;
    calls[0] = service_call_new(&calls[0]);
    service_call_barrier(calls[0], SERVICE_LINEARIZABLE);
    result = (struct service_result){.found.revision = 1};
    await_all(follower, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_uint_eq(result.store_revision, revision);
    ck_assert_uint_ge(result.stamp.index, revision);
    ck_assert(!record_exists(&result.found));

    result.store_revision = 0;
    budget = budget_unlimited();
    service_read_hash(follower, result.stamp.index, &budget, &hash, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    ck_assert_uint_eq(result.store_revision, revision);
    service_read_hash(servers[0].node, revision, &budget, &hash_of_leader, &result);
    ck_assert_uint_ne(hash, 0);
    ck_assert_uint_eq(hash, hash_of_leader);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* The event loop takes the renewal's result only after the key's time is over. */
START_TEST(a_renewal_keeps_its_key_until_its_call_ends)
{
    const struct service_write set = {.op = SERVICE_SET, .key = view_of_text("k"), .ttl_ms = 500};
    struct node *n = NULL;
    bool came_in_time = false;

    begin_test();
    bootstrap(new_server(0));
    n = servers[0].node;
    set_until_accepted(&servers[0], "other", "v");
    for (unsigned tries = 0; !came_in_time; tries++) {
        const raft_time began = clock_now_ms();

        ck_assert_uint_lt(tries, 100);
        service_write(n, &set, TIMEOUT_MS, &result);
        ck_assert_int_eq(result.code, SERVICE_OK);
        calls[0] = service_call_new(&calls[0]);
        service_call_write(n, calls[0], &(struct service_write){.op = SERVICE_RENEW, .key = set.key});
        service_calls_begin(n, calls, 1, &result.stamp);
        came_in_time = clock_now_ms() < began + set.ttl_ms;
        sleep_ms(2 * (unsigned)set.ttl_ms);
        await_open(n, 1);
    }
    ck_assert_int_eq(codes[0], SERVICE_OK);
    close_server(&servers[0]);
    end_test();
}
END_TEST

static void renew_key(struct node *n, unsigned i, const char *key)
{
    calls[i] = service_call_new(&calls[i]);
    service_call_write(n, calls[i], &(struct service_write){.op = SERVICE_RENEW, .key = view_of_text(key)});
}

static void set_for_an_hour(struct node *n, const char *key, struct view value)
{
    const struct service_write w = {.op = SERVICE_SET, .key = view_of_text(key), .value = value, .ttl_ms = 3600000};

    service_write(n, &w, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
}

START_TEST(renewals_of_a_long_time_share_writes_of_the_log)
{
    struct service_status before, after;
    struct node *n = NULL;
    uint64_t revision = 0;

    begin_test();
    bootstrap(new_server(0));
    n = servers[0].node;
    set_until_accepted(&servers[0], "other", "v");
    set_for_an_hour(n, "k", view_of_text("v"));
    revision = result.revision;
    service_status(n, &before);
    for (unsigned round = 0; round < 20; round++) {
        for (unsigned i = 0; i < CALLS; i++)
            renew_key(n, i, "k");
        await_all(n, CALLS);
        for (unsigned i = 0; i < CALLS; i++)
            ck_assert_int_eq(codes[i], SERVICE_OK);
    }
    ck_assert_uint_eq(result.revision, revision);
    ck_assert_uint_eq(result.store_revision, revision);
    ck_assert_uint_eq(result.found.ttl_ms, 3600000);
    service_status(n, &after);
    ck_assert_uint_ge(after.commit, before.commit + 20 * CALLS);
    ck_assert_uint_lt(after.counters.writes_to_disk, before.counters.writes_to_disk + 10 * CALLS);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The deletion is proposed after the renewal's read is confirmed, and before its entry. */
START_TEST(a_renewal_that_loses_against_a_deletion_says_so)
{
    struct node *n = NULL;

    begin_test();
    bootstrap(new_server(0));
    n = servers[0].node;
    set_until_accepted(&servers[0], "other", "v");
    for (unsigned round = 0; round < 20; round++) {
        set_for_an_hour(n, "k", view_of_text("v"));
        renew_key(n, 0, "k");
        calls[1] = service_call_new(&calls[1]);
        service_call_write(n, calls[1], &(struct service_write){.op = SERVICE_DELETE, .key = view_of_text("k")});
        await_all(n, 2);
        ck_assert_int_eq(codes[0], SERVICE_NOT_FOUND);
        ck_assert_int_eq(codes[1], SERVICE_OK);
    }
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_full_store_renews_all_but_large_values)
{
    static uint8_t large[100000];
    struct service_write fill = {.op = SERVICE_SET, .value = {large, 3000}};
    struct node *n = NULL;
    char key[16];

    fill_incompressible(large, sizeof large, 1);
    begin_test();
    new_server(0)->options.max_db_size = 2u << 20;
    bootstrap(&servers[0]);
    n = servers[0].node;
    set_until_accepted(&servers[0], "other", "v");
    set_for_an_hour(n, "small", view_of(large, 64u << 10));
    set_for_an_hour(n, "large", view_of(large, sizeof large));
    for (unsigned i = 0; result.code == SERVICE_OK; i++) {
        ck_assert_uint_lt(i, 10000);
        snprintf(key, sizeof key, "%u", i);
        fill.key = view_of_text(key);
        service_write(n, &fill, TIMEOUT_MS, &result);
    }
    ck_assert_int_eq(result.code, SERVICE_NO_SPACE);
    for (unsigned round = 0; round < 5; round++) {
        renew_key(n, 0, "small");
        renew_key(n, 1, "large");
        await_all(n, 2);
        ck_assert_int_eq(codes[0], SERVICE_OK);
        ck_assert_int_eq(codes[1], SERVICE_NO_SPACE);
    }
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* Reads of one key see a bulk write only when the store has committed it. */
START_TEST(a_serializable_read_sees_a_bulk_write)
{
    char value[16], found[16];

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    for (unsigned round = 0; round < 10; round++) {
        struct service_bulk *bulk = NULL;
        uint64_t written = 0;

        snprintf(value, sizeof value, "%u", round);
        service_bulk_open(servers[0].node, (struct origin){}, TIMEOUT_MS, &bulk, &result);
        ck_assert(service_bulk_set(bulk, &(struct record){.key = view_of_text("k"), .value = view_of_text(value)}, 1));
        service_bulk_close(bulk, &written, &result);
        ck_assert_int_eq(result.code, SERVICE_OK);
        ck_assert_int_eq(get(&servers[0], "k", SERVICE_SERIALIZABLE, found, sizeof found), SERVICE_OK);
        ck_assert_str_eq(found, value);
    }
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* As at a follower whose disk hangs: it has passed on the response to a write that it lacks. */
START_TEST(a_serializable_read_waits_for_a_write_that_was_passed_on)
{
    struct node *n = NULL;
    char found[16];

    begin_test();
    bootstrap(new_server(0));
    n = servers[0].node;
    set_until_accepted(&servers[0], "k", "old");
    service_record_response(n, result.stamp.index + 1);
    ck_assert_int_eq(get(&servers[0], "k", SERVICE_STALE, found, sizeof found), SERVICE_OK);
    calls[0] = service_call_new(&calls[0]);
    service_call_get(calls[0], view_of_text("k"), SERVICE_SERIALIZABLE);
    service_calls_begin(n, calls, 1, &result.stamp);
    ck_assert_ptr_null(service_calls_take(n));
    set_until_accepted(&servers[0], "k", "new");
    await_open(n, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_str_eq(values[0], "new");
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_follower_refuses_calls_at_once)
{
    start_three();
    set_until_accepted(&servers[0], "k", "v");
    write_to(0, "k", "w");
    read_from(1, "none");
    await_all(servers[1].node, 2);
    ck_assert_int_eq(codes[0], SERVICE_NOT_LEADER);
    ck_assert_int_eq(codes[1], SERVICE_NOT_FOUND);
    ck_assert_str_eq(result.stamp.leader, "s0");
    write_to(0, "k", "w");
    memset(&result, 0, sizeof result);
    await_all(servers[2].node, 1);
    ck_assert_str_eq(result.stamp.leader_client, servers[0].options.client);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* Server 1 refuses a write as a follower, but the event loop has not taken that result yet. */
static void begin_write_on_follower(void)
{
    start_three();
    set_until_accepted(&servers[0], "k", "v");
    write_to(0, "k", "w");
    service_calls_begin(servers[1].node, calls, 1, &result.stamp);
    ck_assert_str_eq(result.stamp.leader, "s0");
}

START_TEST(a_refused_write_waits_if_the_leader_has_gone_meanwhile)
{
    begin_write_on_follower();
    close_server(&servers[2]);
    close_server(&servers[0]);
    for (unsigned waited = 0; leader_of(&servers[1]) != 0; waited++) {
        ck_assert_uint_lt(waited, TIMEOUT_MS);
        sleep_ms(1);
    }
    await_open(servers[1].node, 1);
    ck_assert_int_eq(codes[0], SERVICE_NO_LEADER);
    close_server(&servers[1]);
    end_test();
}
END_TEST

START_TEST(a_refused_write_succeeds_if_its_member_has_become_the_leader)
{
    begin_write_on_follower();
    ck_assert_int_eq(remove_member(&servers[0], "s2"), SERVICE_OK);
    ck_assert(node_transfer_leadership(servers[0].node, TIMEOUT_MS));
    await_open(servers[1].node, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* No quorum answers: a write ends as refused or with an unknown outcome, a read without a
 * quorum. */
START_TEST(calls_without_a_quorum_end)
{
    start_three();
    set_until_accepted(&servers[0], "k", "v");
    close_server(&servers[1]);
    close_server(&servers[2]);
    write_to(0, "k", "w");
    read_from(1, "k");
    service_calls_begin(servers[0].node, calls, 2, &result.stamp);
    /* The calls are due by their deadline, however late this thread looks at them. */
    for (unsigned i = 0; i < 2; i++)
        ck_assert_uint_le(service_call_due(calls[i]), clock_now_us() + UINT64_C(1000) * SERVICE_DEADLINE_MS);
    await_open(servers[0].node, 2);
    ck_assert(codes[0] == SERVICE_UNKNOWN || codes[0] == SERVICE_NO_LEADER || codes[0] == SERVICE_LOST);
    ck_assert_int_eq(codes[1], SERVICE_NO_QUORUM);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The member has just started, and leads only after a while. */
START_TEST(calls_wait_for_a_leader)
{
    begin_test();
    bootstrap(new_server(0));
    write_to(0, "k", "v");
    read_from(1, "k");
    await_all(servers[0].node, 2);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert(codes[1] == SERVICE_OK || codes[1] == SERVICE_NOT_FOUND);
    ck_assert_str_eq(result.stamp.leader, "s0"); /* not as of the first try */
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The next commit of the store notes its true format again. */
static void pretend_format(struct node *n, unsigned format)
{
    struct shared *s = node_lock(n);

    s->store.published_format = format;
    node_unlock(n, &s);
}

/* Returns a leader that is alone, idle, and seems to have a store of format 4. */
static struct node *start_with_old_store(void)
{
    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    ck_assert(node_await_published(servers[0].node, result.stamp.index, clock_now_ms() + TIMEOUT_MS));
    pretend_format(servers[0].node, 4);
    return servers[0].node;
}

/* The reads that an API can make without a barrier. */
static void check_that_scans_return(struct node *n, enum service_code code)
{
    const struct service_range_query query = {.keys = KEY_SPAN_ALL};
    struct budget budget = budget_unlimited();
    struct service_keys_hash keys = {};
    struct bytes output = {.limit = 100};

    ck_assert_ptr_null(service_range_open_after(n, 0, &query, &budget, &result));
    ck_assert_int_eq(result.code, code);
    service_read_txn(n, 0, view_of(NULL, 0), &budget, &output, &result);
    ck_assert_int_eq(result.code, code);
    service_read_leased(n, 0, 1, &budget, &output, &result);
    ck_assert_int_eq(result.code, code);
    service_walk_leased(n, 0, &(struct service_lease_walk){.lease = 1}, &budget, &result);
    ck_assert_int_eq(result.code, code);
    service_read_hash(n, 0, &budget, &keys.hash, &result);
    ck_assert_int_eq(result.code, code);
    service_read_keys_hash(n, 0, &budget, &keys, &result);
    ck_assert_int_eq(result.code, code);
}

START_TEST(no_key_is_served_on_an_old_store)
{
    static const enum service_consistency all[] = {SERVICE_LINEARIZABLE, SERVICE_SERIALIZABLE, SERVICE_STALE};
    const struct service_write w = {.op = SERVICE_DELETE, .key = view_of_text("k")};
    const unsigned deadline_ms = 30;
    struct node *n = start_with_old_store();
    struct bytes value = {.limit = 100};
    struct service_bulk *bulk = NULL;
    struct why why;

    service_write(n, &w, deadline_ms, &result);
    ck_assert_int_eq(result.code, SERVICE_NO_LEADER);
    service_bulk_open(n, (struct origin){}, deadline_ms, &bulk, &result);
    ck_assert_int_eq(result.code, SERVICE_NO_LEADER);
    service_scan_barrier(n, SERVICE_STALE, deadline_ms, &result);
    ck_assert_int_eq(result.code, SERVICE_NOT_READY);
    for (size_t i = 0; i < countof(all); i++) {
        service_get(n, w.key, all[i], deadline_ms, &value, &result);
        ck_assert_int_eq(result.code, SERVICE_NOT_READY);
        ck_assert_ptr_nonnull(strstr(result.text, "the store has format 4"));
    }
    check_that_scans_return(n, SERVICE_NOT_READY);
    ck_assert(!service_allows(n, USE_READYZ, &why));
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* It applies the log from its beginning, when the authentication setting for users may have been
 * off. */
START_TEST(no_key_is_served_from_before_a_member_has_joined)
{
    struct bytes value = {.limit = 100};
    struct shared *s = NULL;
    struct node *n = NULL;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    n = servers[0].node;
    ck_assert(service_auth_is_known(n));
    ck_assert(!service_auth_may_lag(n));
    s = node_lock(n);
    s->self.joined = result.stamp.index + 1000;
    node_unlock(n, &s);

    service_get(n, view_of_text("k"), SERVICE_STALE, 30, &value, &result);
    ck_assert_int_eq(result.code, SERVICE_NOT_READY);
    check_that_scans_return(n, SERVICE_NOT_READY);
    ck_assert(!service_auth_is_known(n));
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(an_empty_store_is_not_read)
{
    char value[16];

    begin_test();
    open_node(new_server(0));
    ck_assert_int_eq(get(&servers[0], "k", SERVICE_STALE, value, sizeof value), SERVICE_NOT_READY);
    ck_assert_str_eq(result.text, "this member is not ready: not yet a member of a cluster");
    check_that_scans_return(servers[0].node, SERVICE_NOT_READY);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The client port opens when the member leads, which is before it has applied its first entries. */
START_TEST(the_first_member_answers_a_stale_read_as_soon_as_it_leads)
{
    char value[16];

    begin_test();
    bootstrap(new_server(0));
    node_await_own_leadership(servers[0].node, TIMEOUT_MS);
    ck_assert_int_eq(get(&servers[0], "k", SERVICE_STALE, value, sizeof value), SERVICE_NOT_FOUND);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The write gets a new entry for its second try, which must have the same origin. */
START_TEST(calls_wait_for_the_format_upgrade)
{
    const struct service_write w = {.op = SERVICE_SET,
                                    .key = view_of_text("other"),
                                    .origin = {.user = view_of_text("ann"), .client = view_of_text("10.1.2.3")}};
    const uint64_t began_ms = clock_wall_ms();
    struct node *n = start_with_old_store();
    struct entry *e = NULL;
    struct command written;
    unsigned count = 0;

    calls[0] = service_call_new(&calls[0]);
    service_call_write(n, calls[0], &w);
    read_from(1, "k");
    service_calls_begin(n, calls, 2, &result.stamp);
    pretend_format(n, FORMAT_WINDOW_MIN);
    await_open(n, 2);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_int_eq(codes[1], SERVICE_OK);

    ck_assert_value(&servers[0], "other", "");
    ck_assert_int_eq(log_store_read(n->log, result.revision, result.revision, UINT64_MAX, 1, &e, &count), 0);
    ck_assert_int_eq(command_decode(entry_payload(e), &written), 0);
    ck_assert(view_equal(written.envelope.origin.user, w.origin.user));
    ck_assert(view_equal(written.envelope.origin.client, w.origin.client));
    ck_assert_uint_ge(written.envelope.origin.time_ms, began_ms);
    entry_unref(e);
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_call_says_why_the_store_is_not_read)
{
    struct shared *s = NULL;

    start_three();
    close_server(&servers[0]); /* no other member sends a snapshot */
    close_server(&servers[2]);
    s = node_lock(servers[1].node);
    integrity_quarantine(s, "a test says so");
    node_unlock(servers[1].node, &s);
    calls[0] = service_call_new(&calls[0]);
    service_call_get(calls[0], view_of_text("first"), SERVICE_STALE);
    await_all(servers[1].node, 1);
    ck_assert_int_eq(codes[0], SERVICE_QUARANTINED);
    ck_assert_ptr_nonnull(strstr(result.text, "a test says so"));
    close_server(&servers[1]);
    end_test();
}
END_TEST

START_TEST(a_limit_shortens_the_deadline_of_a_call)
{
    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
    read_from(0, "k");
    service_call_limit(calls[0], 100);
    service_calls_begin(servers[0].node, calls, 1, &result.stamp);
    const uint64_t due_ms = service_call_due(calls[0]) / 1000;
    ck_assert_uint_le(due_ms, clock_now_ms() + 100);
    await_open(servers[0].node, 1);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* Its client is gone, but not its effect, and the call can be used again. */
START_TEST(an_abandoned_write_goes_on)
{
    struct node *n = NULL;
    char value[64];

    start_three();
    n = servers[0].node;
    write_to(0, "k", "v");
    service_calls_begin(n, calls, 1, &result.stamp);
    service_call_abandon(n, calls[0]);
    while (get(&servers[0], "k", SERVICE_LINEARIZABLE, value, sizeof value) != SERVICE_OK)
        sleep_ms(1);
    service_call_get(calls[0], view_of_text("k"), SERVICE_STALE);
    await_all(n, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_str_eq(values[0], "v");
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* ---- waits for a change ---- */

#define WAIT_MS TIMEOUT_MS

static void wait_for(unsigned i, const char *key, uint64_t revision, unsigned ms)
{
    calls[i] = service_call_new(&calls[i]);
    service_call_wait(calls[i], view_of_text(key), revision, ms);
}

/* Begins a wait, and returns when it sleeps. False: its time was over before that. */
static bool falls_asleep(struct node *n, const char *key, uint64_t revision, unsigned ms)
{
    uint64_t until_us = 1000 * (clock_now_ms() + ms);
    struct service_call *c = NULL;
    struct bytes value;
    bool ended;

    bytes_init(&value, 100);
    wait_for(0, key, revision, ms);
    service_calls_begin(n, calls, 1, &result.stamp);
    do {
        while ((c = service_calls_take(n)) == NULL) {
            look_at_due(n, 1);
            sleep_ms(1);
        }
        ended = service_call_ended(n, c, &value, &result);
    } while (!ended && service_call_due(c) < until_us); /* without a leader it reads again */
    if (ended)
        note(c, &value);
    bytes_clear(&value);
    return !ended;
}

static void sleep_until_changed(struct node *n, const char *key, uint64_t revision)
{
    ck_assert(falls_asleep(n, key, revision, WAIT_MS));
    ck_assert_ptr_null(service_calls_take(n));
}

static void start_one(void)
{
    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");
}

START_TEST(a_wait_ends_when_its_key_changes)
{
    struct service_write w = {.op = SERVICE_DELETE, .key = view_of_text("k")};
    struct node *n = NULL;
    uint64_t revision = 0;

    start_one();
    n = servers[0].node;
    sleep_until_changed(n, "k", result.revision);
    set_until_accepted(&servers[0], "k", "w");
    revision = result.revision;
    await_open(n, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_str_eq(values[0], "w");
    ck_assert_uint_eq(result.revision, revision);

    sleep_until_changed(n, "k", revision);
    service_write(n, &w, TIMEOUT_MS, &result);
    await_open(n, 1);
    ck_assert_int_eq(codes[0], SERVICE_NOT_FOUND);

    sleep_until_changed(n, "k", 0);
    set_until_accepted(&servers[0], "k", "x");
    await_open(n, 1);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_str_eq(values[0], "x");
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* The client does not know the last change, or the time is over. */
START_TEST(a_wait_ends_like_a_read)
{
    uint64_t revision = 0, began = clock_now_ms();

    start_one();
    revision = result.revision;
    wait_for(0, "k", revision - 1, WAIT_MS);
    wait_for(1, "none", 1, WAIT_MS);
    wait_for(2, "k", revision, 50);
    await_all(servers[0].node, 3);
    ck_assert_int_eq(codes[0], SERVICE_OK);
    ck_assert_int_eq(codes[1], SERVICE_NOT_FOUND);
    ck_assert_int_eq(codes[2], SERVICE_OK);
    ck_assert_str_eq(values[2], "v");
    ck_assert_uint_eq(result.revision, revision); /* the last one to end */
    ck_assert_uint_ge(clock_now_ms() - began, 50);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* It keeps waits open, and begins none. */
START_TEST(a_member_without_a_quorum_ends_waits_when_their_time_is_over)
{
    uint64_t until = 0;
    bool lost;

    start_three();
    do
        until = clock_now_ms() + 2000;
    while (!falls_asleep(servers[0].node, "none", 0, 2000));
    close_server(&servers[1]);
    close_server(&servers[2]);
    while (leader_of(&servers[0]) != 0)
        sleep_ms(1);
    lost = clock_now_ms() < until; /* before the time was over, unless the machine is very busy */
    await_open(servers[0].node, 1);
    ck_assert_uint_ge(clock_now_ms(), until);
    ck_assert(codes[0] == SERVICE_NO_QUORUM || !lost);
    wait_for(0, "none", 0, WAIT_MS);
    await_all(servers[0].node, 1);
    ck_assert_int_eq(codes[0], SERVICE_NO_QUORUM);
    close_server(&servers[0]);
    end_test();
}
END_TEST

START_TEST(a_stop_ends_waits)
{
    start_one();
    sleep_until_changed(servers[0].node, "none", 0);
    node_drain(servers[0].node, TIMEOUT_MS);
    await_open(servers[0].node, 1);
    ck_assert_int_eq(codes[0], SERVICE_STOPPING);
    close_server(&servers[0]);
    end_test();
}
END_TEST

#define WAITS 10000u

/* None of them is touched. */
START_TEST(waits_cost_nothing_while_other_keys_change)
{
    struct service_call **waits = xcalloc(WAITS, sizeof *waits), *c = NULL;
    struct node *n = NULL;
    struct bytes value;
    char key[16];

    start_one();
    n = servers[0].node;
    bytes_init(&value, 100);
    for (unsigned i = 0; i < WAITS; i++) {
        snprintf(key, sizeof key, "w%u", i);
        waits[i] = service_call_new(&waits[i]);
        service_call_wait(waits[i], view_of_text(key), 0, 600000);
    }
    service_calls_begin(n, waits, WAITS, &result.stamp);
    for (unsigned asleep = 0; asleep < WAITS;)
        while ((c = service_calls_take(n)) != NULL) {
            ck_assert(!service_call_ended(n, c, &value, &result));
            asleep++;
        }
    for (unsigned i = 0; i < 100; i++) {
        set_until_accepted(&servers[0], "k", "w");
        ck_assert_ptr_null(service_calls_take(n));
    }
    set_until_accepted(&servers[0], "w77", "v");
    while ((c = service_calls_take(n)) == NULL)
        sleep_ms(1);
    ck_assert_ptr_eq(c, waits[77]);
    for (unsigned i = 0; i < WAITS; i++) {
        service_call_abandon(n, waits[i]);
        service_call_free(waits[i]);
    }
    set_until_accepted(&servers[0], "w78", "v");
    ck_assert_ptr_null(service_calls_take(n));
    free(waits);
    bytes_clear(&value);
    close_server(&servers[0]);
    end_test();
}
END_TEST

TEST_MAIN("calls", many_calls_run_at_once, a_barrier_gives_the_revision_and_the_index_for_further_reads,
          a_renewal_keeps_its_key_until_its_call_ends, renewals_of_a_long_time_share_writes_of_the_log,
          a_renewal_that_loses_against_a_deletion_says_so, a_full_store_renews_all_but_large_values,
          a_serializable_read_sees_a_bulk_write, a_serializable_read_waits_for_a_write_that_was_passed_on,
          a_follower_refuses_calls_at_once, a_refused_write_waits_if_the_leader_has_gone_meanwhile,
          a_refused_write_succeeds_if_its_member_has_become_the_leader, calls_without_a_quorum_end,
          calls_wait_for_a_leader, no_key_is_served_on_an_old_store, no_key_is_served_from_before_a_member_has_joined,
          an_empty_store_is_not_read, the_first_member_answers_a_stale_read_as_soon_as_it_leads,
          calls_wait_for_the_format_upgrade, a_call_says_why_the_store_is_not_read,
          a_limit_shortens_the_deadline_of_a_call, an_abandoned_write_goes_on, a_wait_ends_when_its_key_changes,
          a_wait_ends_like_a_read, a_member_without_a_quorum_ends_waits_when_their_time_is_over, a_stop_ends_waits,
          waits_cost_nothing_while_other_keys_change)
