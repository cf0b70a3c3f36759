/* Whole nodes: one and three members, loss of the leader and of the quorum, drains and stops. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../filler.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "base/clock.h"
#include "net/tls.h"
#include "node_test.h"
#include "server/service/service_history.h"
#include "server/state/shared.h"

START_TEST(one_server_serves_and_recovers)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_IF_ABSENT, .key = view_of_text("k")};
    struct server *s = &servers[0];
    char value[64];
    struct why error = {};
    uint64_t revision = 0;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(s, "k", "v");
    ck_assert(result.created);
    revision = result.revision;
    ck_assert_uint_eq(result.stamp.index, revision);
    ck_assert_str_eq(result.stamp.node, "s0");
    ck_assert_str_eq(result.stamp.leader, "s0");
    service_write(s->node, &w, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_CONDITION_FAILED);
    ck_assert_uint_eq(result.revision, revision);
    w = (struct service_write){.op = SERVICE_DELETE, .key = view_of_text("other")};
    service_write(s->node, &w, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
    ck_assert_value(s, "k", "v");
    ck_assert_uint_eq(result.revision, revision);
    ck_assert_int_eq(get(s, "other", SERVICE_STALE, value, sizeof value), SERVICE_NOT_FOUND);
    ck_assert(node_await_published(s->node, revision, clock_now_ms() + TIMEOUT_MS));
    ck_assert(service_allows(s->node, USE_READYZ, NULL));
    close_server(s);

    ck_assert_int_eq(datadir_open(temp_path("s0"), "test", &s->datadir, &error), 0);
    ck_assert_uint_ne(datadir_identity(s->datadir)->cluster, 0);
    open_node(s);
    ck_assert_value(s, "k", "v");
    ck_assert_uint_eq(result.revision, revision);
    close_server(s);
    end_test();
}
END_TEST

static struct service_range *open_range(struct server *s, struct key_span keys)
{
    const struct service_range_query query = {.keys = keys};
    struct service_range *range = service_range_open(s->node, SERVICE_LINEARIZABLE, &query, &result);

    ck_assert_int_eq(result.code, SERVICE_OK);
    return range;
}

START_TEST(a_listing_is_a_snapshot)
{
    struct service_status status;
    struct server *s = &servers[0];
    struct service_range *range = NULL;
    struct record r;
    char name[8];

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(s, "a1", "x");
    for (unsigned i = 2; i < 6; i++) {
        snprintf(name, sizeof name, "a%u", i);
        ck_assert_int_eq(set(s, name, "x"), SERVICE_OK);
    }
    ck_assert_int_eq(set(s, "b", "x"), SERVICE_OK);
    range = open_range(s, (struct key_span){view_of_text("a3"), view_of_text("b")});
    ck_assert_int_eq(set(s, "a33", "later"), SERVICE_OK);
    service_status(s->node, &status);
    /* G3: the oldest reader, which prevents the reuse of pages, is known */
    ck_assert_uint_eq(status.scans, 1);
    for (unsigned i = 3; i < 6; i++) {
        snprintf(name, sizeof name, "a%u", i);
        ck_assert(service_range_next(range, &r, &result));
        ck_assert(view_equal(r.key, view_of_text(name)));
    }
    ck_assert(!service_range_next(range, &r, &result));
    ck_assert(!service_range_next(range, &r, &result));
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
    service_range_close(range);
    service_status(s->node, &status);
    ck_assert_uint_eq(status.scans, 0);
    close_server(s);
    end_test();
}
END_TEST

START_TEST(a_range_seeks_past_keys)
{
    static const char *const keys[] = {"a/2", "a/3", "a0", "\xffx", "\xffy"};
    struct server *s = &servers[0];
    struct service_range *range = NULL;
    struct record r;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(s, "a/1", "x");
    for (size_t i = 0; i < countof(keys); i++)
        set_until_accepted(s, keys[i], "x");
    range = open_range(s, KEY_SPAN_ALL);
    ck_assert(service_range_next(range, &r, &result));
    service_range_seek(range, view_of_text("a0"));
    ck_assert(service_range_next(range, &r, &result));
    ck_assert(view_equal(r.key, view_of_text("a0")));
    ck_assert(service_range_next(range, &r, &result));
    service_range_seek(range, view_of_text("\xffz"));
    ck_assert(!service_range_next(range, &r, &result));
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
    service_range_close(range);
    close_server(s);
    end_test();
}
END_TEST

static struct service_undo_plan plan_undo(struct server *s, const struct service_undo *undo)
{
    struct service_undo_plan plan;

    service_undo_plan(s->node, undo, NULL, NULL, &plan, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    return plan;
}

static enum service_code follow_plan(struct server *s, struct service_undo_plan *plan)
{
    service_undo(s->node, plan, &(struct origin){}, &result);
    service_undo_plan_clear(plan);
    return result.code;
}

/* Other writes may come between the leader's check and the entry. */
START_TEST(an_undo_stays_within_what_was_checked)
{
    static char long_value[1200000];
    struct server *s = &servers[0];
    struct service_undo undo = {.scope = UNDO_PREFIX, .prefix = view_of_text("p/"), .to.kind = AS_OF_REVISION};
    struct service_undo_plan plan;

    begin_test();
    bootstrap(new_server(0));
    fill_incompressible(long_value, sizeof long_value - 1, 1);
    set_until_accepted(s, "p/long", long_value);
    set_until_accepted(s, "p/a", "old");
    set_until_accepted(s, "p/b", "old");
    undo.to.revision = result.revision;
    set_until_accepted(s, "p/a", "new");

    plan = plan_undo(s, &undo);
    set_until_accepted(s, "p/long", "short");
    ck_assert_int_eq(follow_plan(s, &plan), SERVICE_CONDITION_FAILED);
    ck_assert_value(s, "p/a", "new");

    plan = plan_undo(s, &undo);
    set_until_accepted(s, "p/b", "new"); /* this is within the margin */
    ck_assert_int_eq(follow_plan(s, &plan), SERVICE_OK);
    ck_assert_uint_eq(result.applied.restored, 3);

    plan = plan_undo(s, &(struct service_undo){.scope = UNDO_REVISION, .revision = result.store_revision});
    set_until_accepted(s, "p/b", "newer");
    ck_assert_int_eq(follow_plan(s, &plan), SERVICE_CONDITION_FAILED);
    ck_assert_value(s, "p/a", "old");
    close_server(s);
    end_test();
}
END_TEST

START_TEST(an_undo_that_does_not_fit_is_refused)
{
    struct server *s = &servers[0];
    struct service_undo_plan plan;
    uint64_t revision = 0;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(s, "k", "old");
    set_until_accepted(s, "k", "new");
    revision = result.revision;
    plan = plan_undo(s, &(struct service_undo){.scope = UNDO_REVISION, .revision = revision});

    plan.effect.bytes += s->options.max_db_size;
    ck_assert_int_eq(service_undo_space(s->node, &plan), UNDO_MAY_FILL);
    plan.effect.min_bytes += s->options.max_db_size;
    ck_assert_int_eq(service_undo_space(s->node, &plan), UNDO_LACKS_SPACE);
    ck_assert_int_eq(follow_plan(s, &plan), SERVICE_NO_SPACE);

    plan = plan_undo(s, &(struct service_undo){.scope = UNDO_REVISION, .revision = revision});
    ck_assert_int_eq(service_undo_space(s->node, &plan), UNDO_FITS);
    ck_assert_int_eq(follow_plan(s, &plan), SERVICE_OK);
    close_server(s);
    end_test();
}
END_TEST

START_TEST(three_members_serve_the_same_data)
{
    struct server *follower = &servers[1];
    char value[64];

    start_three();
    set_until_accepted(&servers[0], "k", "v1");
    ck_assert_value(follower, "k", "v1"); /* linearizable on any member */
    ck_assert_value(&servers[2], "k", "v1");
    ck_assert_int_eq(set(follower, "k", "v2"), SERVICE_NOT_LEADER);
    ck_assert_str_eq(result.stamp.leader, "s0");
    ck_assert_str_eq(result.stamp.leader_client, servers[0].options.client);
    ck_assert_int_eq(set(&servers[0], "k", "v3"), SERVICE_OK);
    ck_assert_value(follower, "k", "v3");
    ck_assert_int_eq(get(follower, "k", SERVICE_STALE, value, sizeof value), SERVICE_OK);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(two_members_go_on_without_the_leader)
{
    struct server *leader = NULL;

    start_three();
    set_until_accepted(&servers[0], "k", "v1");
    close_server(&servers[0]); /* without a message */
    leader = find_leader();
    set_until_accepted(leader, "k", "v2");
    ck_assert_value(&servers[1], "k", "v2");
    ck_assert_value(&servers[2], "k", "v2");

    ck_assert_int_eq(datadir_open(temp_path("s0"), "test", &servers[0].datadir, NULL), 0);
    open_node(&servers[0]);
    ck_assert_value(&servers[0], "k", "v2");
    ck_assert_ptr_eq(find_leader(), leader); /* a member that returns does not depose the leader */
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* Thesis 3.10: a leader that stops transfers its leadership, so no client waits for an election
 * timeout. */
START_TEST(a_leader_that_drains_hands_over)
{
    start_three();
    set_until_accepted(&servers[0], "k", "v");

    node_drain(servers[0].node, 1000);

    ck_assert_int_eq(set(&servers[0], "k", "w"), SERVICE_STOPPING);
    ck_assert_uint_ne(leader_of(&servers[0]), 101);
    close_server(&servers[0]);
    set_until_accepted(find_leader(), "k", "w");
    for (unsigned i = 1; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* A member whose disk failed stops (main.c). Until then it refuses requests like one that stops:
 * nothing was applied, and the client can try another member. */
START_TEST(a_member_that_failed_refuses)
{
    struct shared *s = NULL;
    char value[64];

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "k", "v");

    s = node_lock(servers[0].node);
    shared_fail(s, ERR_IO, "the log cannot be written");
    node_unlock(servers[0].node, &s);

    ck_assert_int_eq(set(&servers[0], "k", "w"), SERVICE_STOPPING);
    ck_assert_int_eq(get(&servers[0], "k", SERVICE_LINEARIZABLE, value, sizeof value), SERVICE_STOPPING);
    close_server(&servers[0]);
    end_test();
}
END_TEST

/* 504 and 503: without a quorum the outcome of a write in progress is unknown, a read fails, and a
 * stop waits for neither. */
START_TEST(without_a_quorum_every_request_ends)
{
    struct service_write w = {.op = SERVICE_SET, .key = view_of_text("k"), .value = view_of_text("v")};
    uint64_t began = 0;
    char value[64];

    start_three();
    close_server(&servers[1]);
    close_server(&servers[2]);
    began = clock_now_ms();
    service_write(servers[0].node, &w, 100, &result);
    /* on a very busy machine it may have stepped down before the request */
    if (result.code != SERVICE_NO_LEADER) {
        ck_assert_int_eq(result.code, SERVICE_UNKNOWN);
        ck_assert_uint_ge(clock_now_ms() - began, 100);
    }
    ck_assert_uint_lt(clock_now_ms() - began, TIMEOUT_MS);
    ck_assert_int_eq(get(&servers[0], "k", SERVICE_LINEARIZABLE, value, sizeof value), SERVICE_NO_QUORUM);
    ck_assert_int_eq(get(&servers[0], "first", SERVICE_STALE, value, sizeof value), SERVICE_OK);
    /* it has stepped down meanwhile */
    ck_assert_int_eq(set(&servers[0], "k", "w"), SERVICE_NO_LEADER);
    ck_assert(!service_allows(servers[0].node, USE_READYZ, NULL));
    began = clock_now_ms();
    node_drain(servers[0].node, 300);
    close_server(&servers[0]);
    ck_assert_uint_lt(clock_now_ms() - began, TIMEOUT_MS);
    end_test();
}
END_TEST

struct patient {
    struct server *server;
    enum service_code code;
    uint64_t took;
    atomic_bool ended;
};

static void *wait_for_a_write(void *arg)
{
    struct patient *p = arg;
    struct service_write w = {.op = SERVICE_SET, .key = view_of_text("k"), .value = view_of_text("v")};
    struct service_result r;
    uint64_t began = clock_now_ms();

    service_write(p->server->node, &w, 2 * TIMEOUT_MS, &r);
    p->code = r.code;
    p->took = clock_now_ms() - began;
    atomic_store(&p->ended, true);
    return NULL;
}

static bool a_request_waits(const struct server *s)
{
    struct service_status status;

    service_status(s->node, &status);
    return status.requests_waiting > 0;
}

START_TEST(a_write_that_waits_at_a_stop_has_an_unknown_outcome)
{
    struct patient p = {.server = &servers[0]};
    pthread_t thread;

    start_three();
    close_server(&servers[1]);
    close_server(&servers[2]);
    pthread_create(&thread, NULL, wait_for_a_write, &p);
    while (!a_request_waits(&servers[0]) && !atomic_load(&p.ended))
        sleep_ms(1);
    node_drain(servers[0].node, 200);
    pthread_join(thread, NULL);

    /* On a very busy machine the leader may have stepped down before the write, which is refused
     * then. */
    ck_assert(p.code == SERVICE_UNKNOWN || p.code == SERVICE_NO_LEADER);
    ck_assert_uint_lt(p.took, TIMEOUT_MS);
    close_server(&servers[0]);
    end_test();
}
END_TEST

#define CLIENTS 8
#define WRITES  20

static void *write_many(void *arg)
{
    struct patient *p = arg;
    char key[32];

    for (unsigned i = 0; i < WRITES; i++) {
        struct service_write w = {.op = SERVICE_SET, .value = view_of_text("v")};
        struct service_result r;
        struct bytes value;

        snprintf(key, sizeof key, "k%p-%u", arg, i);
        w.key = view_of_text(key);
        service_write(p->server->node, &w, TIMEOUT_MS, &r);
        p->code = r.code;
        if (r.code != SERVICE_OK)
            return NULL;
        bytes_init(&value, 100);
        service_get(servers[i % 3].node, w.key, SERVICE_LINEARIZABLE, TIMEOUT_MS, &value, &r);
        p->code = r.code;
        bytes_clear(&value);
        if (r.code != SERVICE_OK)
            return NULL;
    }
    return NULL;
}

/* A read on any member sees each write that was acknowledged before it. */
START_TEST(many_clients_at_once)
{
    struct patient p[CLIENTS];
    pthread_t threads[CLIENTS];
    struct service_status status;

    start_three();
    for (unsigned i = 0; i < CLIENTS; i++) {
        p[i] = (struct patient){.server = &servers[0], .code = SERVICE_FAILED};
        pthread_create(&threads[i], NULL, write_many, &p[i]);
    }
    for (unsigned i = 0; i < CLIENTS; i++) {
        pthread_join(threads[i], NULL);
        ck_assert_int_eq(p[i].code, SERVICE_OK);
    }
    /* The keys that a range sees are committed, and counted. */
    service_range_close(open_range(&servers[0], KEY_SPAN_ALL));
    service_status(servers[0].node, &status);
    ck_assert_uint_eq(status.keys, CLIENTS * WRITES + 1);
    ck_assert_uint_eq(status.requests_waiting, 0);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

START_TEST(hostile_connections_delay_no_member)
{
    struct address at = {.host = "127.0.0.1"};
    struct iovec part;
    int fds[30];

    start_three();
    at.port = servers[0].options.peer_port;
    for (unsigned i = 0; i < 30; i++) {
        char noise[] = "no frame at all, and not HTTP";

        ck_assert_int_eq(socket_connect(&at, socket_wait_for(500, -1), &fds[i]), 0);
        part = (struct iovec){noise, i % 3 == 0 ? 0 : sizeof noise};
        if (i % 3 != 0)
            (void)tls_write_all(NULL, fds[i], &part, 1, socket_wait_for(100, -1));
    }
    set_until_accepted(&servers[0], "k", "v");
    ck_assert_value(&servers[1], "k", "v");
    for (unsigned i = 0; i < 30; i++)
        socket_close(fds[i]);
    for (unsigned i = 0; i < 3; i++)
        close_server(&servers[i]);
    end_test();
}
END_TEST

/* ---- a task that others help ---- */

/* The arguments of the task below. The node's lock guards `due` and the counts; the rest belongs to
 * the round in progress. */
static struct {
    struct node *node;
    raft_time due;
    unsigned taken, done;
    bool suffices;    /* whether it can be done without blocking */
    bool interrupted; /* by its own thread, which wakes up meanwhile, and by more work */
    unsigned worked;
    pthread_t helper, worker;
} helped;

static raft_time helped_due(const struct shared *, unsigned)
{
    return helped.due;
}

static void helped_take(struct shared *, raft_time, void *)
{
    ck_assert_uint_eq(helped.taken, helped.done);
    helped.taken++;
    helped.due = RAFT_NEVER;
}

static void make_helped_due(void)
{
    struct shared *s = node_lock(helped.node);

    helped.due = 0;
    node_unlock(helped.node, &s);
}

static bool helped_work_now(void *)
{
    helped.helper = pthread_self();
    if (helped.interrupted) {
        sleep_ms(20);
        make_helped_due();
    }
    return helped.suffices;
}

static void helped_work(void *)
{
    helped.worker = pthread_self();
    helped.worked++;
}

static void helped_done(struct shared *, raft_time, void *)
{
    helped.done++;
}

static const struct task_ops helped_ops = {
    .name = "helped",
    .due = helped_due,
    .take = helped_take,
    .work = helped_work,
    .work_now = helped_work_now,
    .done = helped_done,
};

static struct task *add_helped_task(struct node *n)
{
    struct shared *s = node_lock(n);
    struct task *r = &n->tasks[n->task_count];

    memset(&helped, 0, sizeof helped);
    helped.node = n;
    helped.due = RAFT_NEVER;
    *r = (struct task){.node = n, .ops = &helped_ops, .state = TASK_NEW};
    sem_init(&r->wake, 0, 0);
    ck_assert_int_eq(task_start(r), 0);
    n->task_count++;
    node_unlock(n, &s);
    return r;
}

/* Takes the lock when the task's thread sleeps and `rounds` rounds are done. */
static struct shared *lock_asleep(struct task *r, unsigned done)
{
    for (unsigned i = 0; i < TIMEOUT_MS; i++) {
        struct shared *s = node_lock(r->node);

        if (r->state == TASK_ASLEEP && helped.done == done)
            return s;
        node_unlock(r->node, &s);
        sleep_ms(1);
    }
    ck_abort_msg("it does not come to rest after %u rounds", done);
    return NULL;
}

START_TEST(a_thread_that_makes_a_sleeping_task_due_runs_it)
{
    struct server *server = &servers[0];
    struct shared *s = NULL;
    struct task *r = NULL;

    begin_test();
    bootstrap(new_server(0));
    r = add_helped_task(server->node);

    s = lock_asleep(r, 0);
    helped.suffices = true;
    helped.due = 0;
    node_unlock(server->node, &s);
    s = lock_asleep(r, 1);
    ck_assert(pthread_equal(helped.helper, pthread_self()));
    ck_assert_uint_eq(helped.worked, 0);

    helped.suffices = false; /* the rest is left to the task's own thread */
    helped.due = 0;
    node_unlock(server->node, &s);
    s = lock_asleep(r, 2);
    ck_assert_uint_eq(helped.worked, 1);
    ck_assert(pthread_equal(helped.worker, r->thread));

    /* No other thread touches the job in progress; work that came meanwhile is left to the task's
     * own thread. */
    helped.suffices = helped.interrupted = true;
    helped.due = 0;
    sem_post(&r->wake);
    node_unlock(server->node, &s);
    s = lock_asleep(r, 4);
    ck_assert_uint_eq(helped.worked, 2);
    node_unlock(server->node, &s);
    close_server(server);
    end_test();
}
END_TEST

START_TEST(a_taken_port_is_refused)
{
    struct server *s = NULL;
    struct why why = {};
    int fd = -1;

    begin_test();
    s = new_server(0);
    ck_assert_int_eq(node_bootstrap(&s->options, "", s->datadir, &why), 0);
    ck_assert_int_eq(socket_listen("127.0.0.1", s->options.peer_port, &fd, &why), 0);
    ck_assert_int_eq(node_open(&s->options, s->datadir, &(struct node_setup){.secret = s->secret}, &s->node, &why),
                     ERR_IN_USE);
    ck_assert_ptr_null(s->node);
    socket_close(fd);
    open_node(s);
    close_server(s);
    end_test();
}
END_TEST

TEST_MAIN("node", one_server_serves_and_recovers, a_listing_is_a_snapshot, a_range_seeks_past_keys,
          an_undo_stays_within_what_was_checked, an_undo_that_does_not_fit_is_refused,
          three_members_serve_the_same_data, two_members_go_on_without_the_leader, a_leader_that_drains_hands_over,
          without_a_quorum_every_request_ends, a_write_that_waits_at_a_stop_has_an_unknown_outcome,
          a_member_that_failed_refuses, many_clients_at_once, hostile_connections_delay_no_member,
          a_thread_that_makes_a_sleeping_task_due_runs_it, a_taken_port_is_refused)
