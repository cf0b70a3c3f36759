#include "server_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../store/store_test.h"
#include "server/start.h"
#include "wire/message.h"

void make_members(struct members *m, unsigned count, uint16_t port)
{
    memset(m, 0, sizeof *m);
    m->count = count;
    for (unsigned i = 0; i < count; i++) {
        m->list[i].id = i + 1;
        m->list[i].role = RAFT_VOTER;
        snprintf(m->list[i].name, sizeof m->list[i].name, "n%u", i + 1);
        snprintf(m->list[i].client, sizeof m->list[i].client, "127.0.0.1:%u", 1001 + i);
        snprintf(m->list[i].peer, sizeof m->list[i].peer, "127.0.0.1:%u", (unsigned)port);
    }
}

struct entry *members_entry_at(raft_index index, raft_term term, const struct members *m)
{
    struct entry *e = members_entry(m, FORMAT_OLDEST);

    entry_stamp(e, (struct raft_pos){index, term});
    return e;
}

/* ---- birth ---- */

static void open_stores(struct test_member *m)
{
    struct why why = {};

    ck_assert_int_eq(log_store_open(temp_path("log"), m->log_max, &m->log, &why), 0);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), m->kv_max, 8, &m->kv, &why), 0);
}

static uint64_t read_wall_ms(const void *member)
{
    return ((const struct test_member *)member)->now;
}

static void open_shared(struct test_member *m)
{
    struct identity self = {.id = m->self, .name = "n", .cluster = CLUSTER, .joined = 1};
    struct options options = {.client = "127.0.0.1:1001",
                              .peer = "127.0.0.1:1",
                              .election_ms = ELECTION_MS,
                              .heartbeat_ms = HEARTBEAT_MS,
                              .log_max_entries = UINT64_MAX,
                              .log_max_size = UINT64_MAX};
    static const atomic_bool never;
    struct task_context context = {.log = m->log,
                                   .cancel = &never,
                                   .kv = m->kv,
                                   .envelopes = &m->s.envelopes,
                                   .election_ms = ELECTION_MS,
                                   .dump_path = m->dump,
                                   .dump_fresh_path = m->dump_fresh,
                                   .incoming_path = m->incoming};
    struct why why = {};

    ck_assert_int_eq(shared_recover(&m->s, &options, &self, m->self, m->log, m->kv, m->now, &why), 0);
    m->s.deferral_ms = 0; /* run_all would otherwise advance the clock by that much */
    m->s.envelopes.wall_ms = read_wall_ms;
    m->s.envelopes.clock = m;
    m->s.format_upgrade.hash_key = (struct hash_key){3, 4};
    m->s.format_upgrade.poll_at = RAFT_NEVER; /* the test says which entries the log has */
    m->timer = task_job_new(&timer_ops, &context);
    m->writer = task_job_new(&writer_ops, &context);
    m->applier = task_job_new(&applier_ops, &context);
    m->snapshotter = task_job_new(&snapshotter_ops, &context);
    m->checkpointer = task_job_new(&checkpointer_ops, &context);
    m->scrubber = task_job_new(&scrubber_ops, &context);
    for (context.which = 0; context.which < RAFT_MEMBERS_MAX; context.which++)
        m->senders[context.which] = task_job_new(&sender_ops, &context);
}

static void write_first_entry(struct test_member *m, unsigned count, uint16_t port)
{
    struct members members;
    struct entry *first = NULL;

    make_members(&members, count, port);
    /* The timer would propose a new configuration if a member's own address differed. */
    snprintf(members.list[m->self - 1].client, ADDRESS_MAX, "127.0.0.1:1001");
    snprintf(members.list[m->self - 1].peer, ADDRESS_MAX, "127.0.0.1:1");
    first = members_entry_at(1, 1, &members);
    ck_assert_int_eq(
        log_store_write(m->log, &(struct log_write){.hard = {.term = 1}, .first = 1, .last = 1, .entries = &first}), 0);
    entry_unref(first);
}

static void init_member(struct test_member *m, raft_id self, unsigned count, uint16_t port)
{
    m->self = self;
    m->now = 1000;
    logger_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "test");
    snprintf(m->root, sizeof m->root, "%s", temp_make());
    snprintf(m->dump, sizeof m->dump, "%s", temp_path("dump"));
    snprintf(m->dump_fresh, sizeof m->dump_fresh, "%s", temp_path("dump.new"));
    snprintf(m->incoming, sizeof m->incoming, "%s", temp_path("incoming"));
    open_stores(m);
    if (count > 0)
        write_first_entry(m, count, port);
    open_shared(m);
}

void member_open(struct test_member *m, raft_id self, unsigned count, uint16_t port)
{
    *m = (struct test_member){.log_max = (uint64_t)64 << 20, .kv_max = (uint64_t)64 << 20};
    init_member(m, self, count, port);
}

void member_open_small(struct test_member *m, uint64_t log_max, uint64_t kv_max)
{
    *m = (struct test_member){.log_max = log_max, .kv_max = kv_max};
    init_member(m, 1, 1, CLOSED_PORT);
}

void member_close(struct test_member *m)
{
    task_job_free(&timer_ops, m->timer);
    task_job_free(&writer_ops, m->writer);
    if (m->s.store.applied != m->s.store.published)
        ck_assert_int_eq(kv_store_commit(m->kv), 0);
    task_job_free(&applier_ops, m->applier);
    task_job_free(&snapshotter_ops, m->snapshotter);
    task_job_free(&checkpointer_ops, m->checkpointer);
    task_job_free(&scrubber_ops, m->scrubber);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        task_job_free(&sender_ops, m->senders[i]);
    shared_close(&m->s);
    kv_store_close(m->kv);
    log_store_close(m->log);
}

void member_reopen(struct test_member *m)
{
    member_close(m);
    open_stores(m);
    open_shared(m);
}

void member_destroy(struct test_member *m)
{
    member_close(m);
    temp_remove(temp_path(""));
}

/* ---- tasks ---- */

bool run_task(struct test_member *m, const struct task_ops *ops, unsigned which, void *job)
{
    if (ops->due(&m->s, which) > m->now)
        return false;
    ops->take(&m->s, m->now, job);
    ops->work(job);
    ops->done(&m->s, m->now, job);
    raft_check(m->s.raft);
    return true;
}

void run_all(struct test_member *m)
{
    bool any = true;

    for (unsigned rounds = 0; any; rounds++) {
        ck_assert_uint_lt(rounds, 1000);
        any = run_task(m, &timer_ops, 0, m->timer);
        any = run_task(m, &writer_ops, 0, m->writer) || any;
        any = run_task(m, &applier_ops, 0, m->applier) || any;
        requests_advance(&m->s, 1000 * m->now);
        if (!any && m->s.store.applied != m->s.store.published) {
            m->now = applier_ops.due(&m->s, 0); /* a few milliseconds later it commits */
            any = true;
        }
    }
}

unsigned slot_of(const struct test_member *m, raft_id id)
{
    unsigned slot = 0;

    while (slot < RAFT_MEMBERS_MAX && m->s.peers[slot].id != id)
        slot++;
    return slot;
}

/* ---- messages ---- */

struct hello hello_from(raft_id from, raft_index config_index)
{
    struct hello h = {.version_min = PROTOCOL_VERSION_MIN,
                      .version_max = PROTOCOL_VERSION_MAX,
                      .cluster = CLUSTER,
                      .from = from,
                      .to = 1,
                      .config_index = config_index};

    snprintf(h.name, sizeof h.name, "n%u", (unsigned)from);
    snprintf(h.client, sizeof h.client, "127.0.0.1:%u", 1000 + (unsigned)from);
    snprintf(h.peer, sizeof h.peer, "127.0.0.1:1");
    return h;
}

/* The member's address in the configuration: it has not moved. */
static struct hello hello_of(const struct test_member *m, raft_id from)
{
    struct hello h = hello_from(from, 1);
    const struct member *member = membership_find(&m->s.membership, from);

    if (member != NULL)
        memcpy(h.peer, member->peer, sizeof h.peer);
    return h;
}

enum err deliver(struct test_member *m, const struct hello *h, const struct raft_message *message,
                 struct entry *const *entries, unsigned count)
{
    struct incoming *in = incoming_new();
    struct refusal refusal = {};
    struct bytes out;
    enum err err = 0;

    bytes_init(&out, 1 << 26);
    message_encode(message, &out);
    for (unsigned i = 0; i < count; i++)
        bytes_append(&out, entries[i]->bytes, entries[i]->size);
    ck_assert_int_eq(message_decode(bytes_view(&out), in), 0);
    err = deliver_message(&m->s, m->now, h, in, &refusal);
    raft_check(m->s.raft);
    incoming_free(in);
    bytes_clear(&out);
    return err;
}

void deliver_append(struct test_member *m, raft_id from, raft_term term, struct raft_pos prev, raft_index commit,
                    struct entry *const *entries, unsigned count)
{
    struct hello h = hello_of(m, from);
    struct raft_message append = {.type = RAFT_APPEND_ENTRIES, .from = from, .to = m->self, .term = term};

    append.append.prev = prev;
    append.append.commit = commit;
    append.append.count = count;
    h.to = m->self;
    ck_assert_int_eq(deliver(m, &h, &append, entries, count), 0);
}

void deliver_ack(struct test_member *m, raft_id from, raft_index index)
{
    struct hello h = hello_of(m, from);
    struct raft_message ack = {
        .type = RAFT_APPEND_ENTRIES_RESPONSE, .from = from, .to = m->self, .term = status_of(m).term};

    ack.append_response.ok = true;
    ack.append_response.index = index;
    ack.append_response.round = (uint64_t)1 << 60; /* of the newest read round */
    h.to = m->self;
    ck_assert_int_eq(deliver(m, &h, &ack, NULL, 0), 0);
}

static void deliver_vote(struct test_member *m, raft_id from, bool pre)
{
    struct hello h = hello_of(m, from);
    raft_term term = status_of(m).term + (pre ? 1 : 0);
    struct raft_message voted = {.type = RAFT_REQUEST_VOTE_RESPONSE, .from = from, .to = m->self, .term = term};

    voted.vote_response.pre = pre;
    voted.vote_response.granted = true;
    h.to = m->self;
    ck_assert_int_eq(deliver(m, &h, &voted, NULL, 0), 0);
}

void make_leader(struct test_member *m)
{
    unsigned others = m->s.membership.latest.count;

    for (unsigned rounds = 0; status_of(m).role != RAFT_LEADER; rounds++) {
        ck_assert_uint_lt(rounds, 100);
        m->now += 2 * ELECTION_MS;
        run_all(m);
        for (raft_id id = 1; id <= others; id++) {
            if (id != m->self && status_of(m).role == RAFT_PRECANDIDATE)
                deliver_vote(m, id, true);
            run_all(m);
            if (id != m->self && status_of(m).role == RAFT_CANDIDATE)
                deliver_vote(m, id, false);
        }
    }
    run_all(m);
}

void lead_with_entries(struct test_member *m, unsigned count)
{
    char key[16];

    member_open(m, 1, 3, CLOSED_PORT);
    make_leader(m);
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "k%03u", i % 1000);
        ck_assert_uint_ne(propose_set(m, key, "v"), 0);
    }
    run_all(m);
    deliver_ack(m, 2, status_of(m).last);
    run_all(m);
    ck_assert_uint_eq(status_of(m).applied, status_of(m).last);
}

void deliver_append_refusal(struct test_member *m, raft_id from, raft_index index)
{
    struct hello h = hello_of(m, from);
    struct raft_message refused = {
        .type = RAFT_APPEND_ENTRIES_RESPONSE, .from = from, .to = m->self, .term = status_of(m).term};

    refused.append_response.index = index;
    refused.append_response.hint = 1;
    h.to = m->self;
    ck_assert_int_eq(deliver(m, &h, &refused, NULL, 0), 0);
}

struct raft_status status_of(const struct test_member *m)
{
    struct raft_status status = raft_status(m->s.raft);

    return status;
}

raft_index propose_set(struct test_member *m, const char *key, const char *value)
{
    struct command c = {.op = COMMAND_SET, .key = view_of_text(key), .value = view_of_text(value)};
    struct entry *e = command_entry(&c);
    raft_index index = shared_propose(&m->s, m->now, e, NULL);

    if (index == 0)
        entry_unref(e);
    return index;
}
