/* client.c -- clients that write unique values to a few keys, read them from any member, time out,
 * and try another member. They use the same functions as src/server/service/service.c:
 * request_begin_batched_write, request_begin_read, and kv_store_get or a read transaction. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sim.h"

#define TOKEN_SHIFT 8

struct view key_name(unsigned key)
{
    static const char names[SIM_KEYS_MAX][3] = {"j0", "j1", "k2", "k3", "l4", "l5"};

    return view_of(names[key], 2);
}

unsigned key_number(struct view key)
{
    if (key.size != 2 || key.data[1] < '0' || key.data[1] >= '0' + SIM_KEYS_MAX)
        return SIM_KEYS_MAX;
    return (unsigned)(key.data[1] - '0');
}

static void schedule(struct world *w, struct client *c, uint64_t delay)
{
    c->token = (c->token + 1) & 0xffffff;
    sim_push(w, delay, EVENT_CLIENT, 0, 0, c->number | c->token << TOKEN_SHIFT);
}

/* Each write has a unique value. */
struct op *op_new(struct world *w, const struct client *c, enum op_kind kind, unsigned key)
{
    struct op *op = NULL;

    if (w->op_count == w->op_capacity) {
        w->op_capacity = 2 * w->op_capacity + 1024;
        w->ops = xrealloc(w->ops, w->op_capacity * sizeof *w->ops);
    }
    op = &w->ops[w->op_count++];
    memset(op, 0, sizeof *op);
    op->kind = kind;
    op->client = c->number;
    op->key = key;
    op->invoked = w->now;
    op->returned = SIM_NEVER;
    op->compact_revision = w->checker.keys[key].compact_revision;
    if (kind == OP_SET || kind == OP_SET_IF || kind == OP_PUT)
        op->value = w->next_value++;
    return op;
}

uint64_t ttl_draw(const struct machine *leader)
{
    struct world *w = leader->world;

    if (!sim_random_event(w, w->config.ttls))
        return 0;
    return 1 + sim_below(w, w->config.ttl_max_ms);
}

static void op_returns(struct world *w, struct client *c, struct op *op, enum op_outcome outcome)
{
    op->outcome = outcome;
    op->returned = w->now;
    trace(w, TRACE_RETURN, &w->machines[c->machine], c->number, outcome, op->value, op->index);
}

/* ---- beginning ---- */

static struct entry *write_entry(struct machine *m, struct client *c, struct op *op, uint64_t ttl_ms)
{
    struct world *w = m->world;
    struct command command = {.key = key_name(op->key), .ttl_ms = ttl_ms};

    command.op = op->kind == OP_DELETE ? COMMAND_DELETE : ttl_ms != 0 ? COMMAND_SET_TTL : COMMAND_SET;
    if (op->kind != OP_DELETE)
        command.value = value_bytes(w, op->value);
    if (op->kind == OP_SET_IF) {
        op->expected = c->known[op->key].revision;
        op->expected_value = c->known[op->key].value;
        command.condition = op->expected == 0 ? COMMAND_IF_ABSENT : COMMAND_IF_REVISION;
        command.expected = op->expected;
    }
    return envelopes_entry(&m->shared.envelopes, &command);
}

void client_overwrite(struct world *w, struct machine *leader, unsigned key)
{
    struct client *c = &w->clients[0];
    struct entry *e = write_entry(leader, c, op_new(w, c, OP_SET, key), 0);

    if (shared_propose(&leader->shared, machine_ms(leader), e, NULL) == 0)
        entry_unref(e);
    machine_touched(leader);
}

static bool begin_write(struct world *w, struct client *c, struct machine *m, struct pending *p, unsigned key)
{
    enum op_kind kind = sim_random_event(w, w->config.deletes) ? OP_DELETE : OP_SET;

    if (raft_status(m->shared.raft).role != RAFT_LEADER)
        return false;
    if (!c->unsure && sim_random_event(w, w->config.many))
        return many_begin(w, c, m, p);
    if (!c->unsure && sim_random_event(w, w->config.txns))
        return txn_begin(w, c, m, p);
    /* After a write with an unknown outcome the client repeats it, on the condition that the first
     * one had no effect. */
    if (c->unsure && key == c->again) {
        kind = OP_SET_IF;
        c->unsure = false;
    } else if (sim_random_event(w, w->config.conditions))
        kind = OP_SET_IF;
    p->ops = 1;
    request_begin_batched_write(&m->shared, &p->request, write_entry(m, c, op_new(w, c, kind, key), ttl_draw(m)));
    return true;
}

static void begun(struct world *w, const struct client *c, const struct machine *m, struct pending *p)
{
    p->active = true;
    for (size_t i = p->op; i < p->op + p->ops; i++)
        trace(w, TRACE_INVOKE, m, c->number, w->ops[i].kind, w->ops[i].key, w->ops[i].value);
}

/* Clients renew a key in some periods and not in others, so that it can expire. */
static bool is_renewed(const struct world *w, unsigned key)
{
    const struct store_record *r = &w->checker.model.records[key];

    return r->ttl_ms != 0 && sim_mix(r->revision, w->now / 1000 / r->ttl_ms) % 3 == 0;
}

static void begin_renewal(struct machine *m, struct pending *p, unsigned key)
{
    struct record counted;

    p->renewal = (struct renewal){.name.key = key_name(key), .command.op = COMMAND_SET};
    countdowns_renewal_begins(&m->shared, &p->renewal);
    if (countdowns_recall(&m->shared, 0, p->renewal.name.key, &counted))
        p->keeps = counted.revision;
}

static void check_waiting_renewal(struct world *w, const struct pending *p)
{
    if (p->keeps != 0)
        check_kept(w, w->ops[p->op].key, p->keeps, p->request.term);
}

static bool begin_one(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    bool again = c->unsure && c->again + 1 != w->quiet;
    unsigned key = again ? c->again : (unsigned)sim_below(w, w->config.keys);
    bool reads = sim_random_event(w, w->config.reads);

    memset(p, 0, sizeof *p);
    p->op = w->op_count;
    /* A key that is written all the time would never expire. */
    if (!reads && !again && w->checker.model.records[key].ttl_ms != 0 && sim_random_event(w, 900))
        key = 0;
    if (reads || key + 1 == w->quiet) {
        op_new(w, c, OP_READ, key);
        p->ops = 1;
        p->quarantined = integrity_is_quarantined(&m->shared);
        p->sent = fastest_clock(w);
        p->request.renews = raft_is_leader(m->shared.raft) && is_renewed(w, key);
        p->request.term = raft_current_term(m->shared.raft);
        p->request.of_key = p->request.renews || w->op_count % 4 != 0;
        p->is_serializable = !p->request.renews && !p->quarantined && w->op_count % 8 == 1;
        p->must_see = m->responded;
        if (p->is_serializable) {
            request_begin_local_read(&m->shared, &p->request);
        } else if (!request_begin_read(&m->shared, &p->request)) {
            w->op_count--;
            return false;
        }
        if (p->request.renews)
            begin_renewal(m, p, key);
    } else if (!begin_write(w, c, m, p, key))
        return false;
    begun(w, c, m, p);
    return true;
}

/* A client that restores a backup does nothing else meanwhile. */
static bool begin_restore(struct world *w, struct client *c, struct machine *m)
{
    struct pending *p = &c->pending[0];

    memset(p, 0, sizeof *p);
    if (!sim_random_event(w, w->config.restores) || !restore_begin(w, c, m, p))
        return false;
    begun(w, c, m, p);
    return true;
}

/* The next machine to try: usually the leader that the last one named, sometimes a random one. */
static void guess(struct world *w, struct client *c, const struct machine *m)
{
    const struct machine *leader = m->up ? machine_by_id(w, m->seen.leader) : NULL;

    if (leader != NULL && leader != m && sim_random_event(w, 800))
        c->guess = leader->slot;
    else
        c->guess = (unsigned)sim_below(w, w->machine_count);
}

static void client_waits(struct world *w, struct client *c, struct machine *m)
{
    c->state = CLIENT_WAITS;
    schedule(w, c, w->config.client_timeout);
    machine_touched(m);
    for (unsigned i = 0; i < c->count; i++) {
        const struct request *q = &c->pending[i].request;

        if (q->poll_at != 0)
            sim_push(w, machine_moment(m, q->poll_at / 1000 + 1) - w->now, EVENT_BATCH_DUE, m->slot, m->generation, 0);
    }
}

static void client_begin(struct world *w, struct client *c)
{
    struct machine *m = &w->machines[c->guess];
    unsigned wanted = (unsigned)sim_between(w, 1, w->config.batch);

    c->count = 0;
    if (w->silent)
        return;
    if (m->up && m->paused && m->resume_at < w->now + w->config.client_timeout && sim_random_event(w, 500)) {
        /* the request lies in a socket buffer until then */
        schedule(w, c, m->resume_at > w->now ? m->resume_at - w->now : 0);
        return;
    }
    if (m->up && !m->paused && m->shared.lifecycle.phase == PHASE_SERVING && machine_serves_keys(m)) {
        w->current = m;
        if (w->config.history_uses > 0 && sim_random_event(w, w->config.history_uses))
            history_use(m);
        if (w->config.user_changes > 0 && sim_random_event(w, w->config.user_changes))
            users_change(m);
        if (begin_restore(w, c, m))
            c->count = wanted = 1;
        while (c->count < wanted && begin_one(w, c, m, &c->pending[c->count]))
            c->count++;
    }
    if (c->count < wanted || sim_random_event(w, 100))
        guess(w, c, m);
    if (c->count == 0) {
        schedule(w, c, sim_below(w, 10000) + 1);
        return;
    }
    c->machine = m->slot;
    c->generation = m->generation;
    m->clients |= 1u << c->number;
    client_waits(w, c, m);
}

/* ---- ending ---- */

static void give_up_renewals(struct world *w, struct client *c, struct machine *m)
{
    if (!m->up || m->generation != c->generation)
        return;
    for (unsigned i = 0; i < c->count; i++) {
        if (!c->pending[i].renewal.waits)
            continue;
        check_waiting_renewal(w, &c->pending[i]);
        countdowns_renewal_fails(&m->shared, machine_ms(m), &c->pending[i].renewal);
    }
}

static void client_idles(struct world *w, struct client *c)
{
    give_up_renewals(w, c, &w->machines[c->machine]);
    c->state = CLIENT_IDLE;
    c->count = 0;
    w->machines[c->machine].clients &= ~(1u << c->number);
    schedule(w, c, sim_below(w, w->config.think_max) + 1);
}

static void outcome_unknown(struct world *w, struct client *c, const struct machine *m, const struct op *op)
{
    c->unsure = true;
    c->again = op->key;
    trace(w, TRACE_RETURN, m, c->number, OP_PENDING, op->value, op->index);
}

static void give_up(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    p->active = false;
    if (m->up && m->generation == c->generation)
        request_abandon(&m->shared, &p->request);
    if (c->restore.goes_on)
        restore_given_up(c, m, p);
    if (p->renewal_step != RENEWAL_READS)
        return; /* its read has returned */
    for (struct op *op = &w->ops[p->op]; op < &w->ops[p->op + p->ops]; op++) {
        op->index = p->request.index;
        if (op->kind == OP_READ || p->request.state == REQUEST_LOST)
            op->outcome = OP_NEVER;
        else
            outcome_unknown(w, c, m, op);
    }
}

static void client_gives_up(struct world *w, struct client *c, struct machine *m)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->pending[i].active)
            give_up(w, c, m, &c->pending[i]);
    guess(w, c, m);
    client_idles(w, c);
}

static void op_done(struct world *w, struct client *c, const struct request *q, struct op *op)
{
    const struct command_result *r = &q->result;

    op->index = q->index;
    if (q->state == REQUEST_UNKNOWN) {
        outcome_unknown(w, c, &w->machines[c->machine], op);
        return;
    }
    if (q->state == REQUEST_LOST || q->state == REQUEST_BUSY) {
        op_returns(w, c, op, OP_NEVER);
        return;
    }
    c->successes++;
    if (op->branch != 0 && op->branch != r->outcome) {
        op_returns(w, c, op, OP_NEVER);
        return;
    }
    op_returns(w, c, op, op->branch == 0 && r->outcome == COMMAND_FAILED_CONDITION ? OP_FAILED : OP_OK);
    op->existed = r->outcome == COMMAND_REPLACED || r->outcome == COMMAND_DELETED;
    /* The response to a bulk write or restore does not have the index of each record. */
    if (op->outcome == OP_OK && op->kind != OP_PUT && op->kind != OP_DROP)
        c->known[op->key] =
            (struct store_record){.revision = op->kind == OP_DELETE ? 0 : op->index, .value = op->value};
    check_write(w, op, r);
}

static void write_done(struct world *w, struct client *c, struct pending *p)
{
    p->active = false;
    for (size_t i = p->op; i < p->op + p->ops; i++)
        op_done(w, c, &p->request, &w->ops[i]);
    if (p->request.state != REQUEST_DONE)
        return;
    check_result(w, p->request.index, &p->request.result);
    if (p->request.index > w->machines[c->machine].responded)
        w->machines[c->machine].responded = p->request.index;
}

static enum err read_key(struct machine *m, struct view key, struct store_record *found, raft_index *applied)
{
    struct bytes value;
    struct kv_as_of as_of = {};
    struct record r;
    enum err err = 0;

    bytes_init(&value, SIM_VALUE_MAX);
    err = kv_store_get(&m->kv, key, &value, &r, &as_of);
    *applied = as_of.applied;
    if (err == 0) {
        check_plain(m->world, &r);
        *found = store_record_of(&r);
    }
    bytes_clear(&value);
    return err;
}

static enum err read_committed(struct machine *m, struct view key, struct store_record *found, raft_index *applied)
{
    struct kv_read_txn *v = NULL;
    struct record r;
    enum err err = 0;

    CHECK(kv_read_txn_open(&m->kv, &v) == 0);
    err = kv_read_txn_get(v, key, &r);
    if (err == 0)
        *found = store_record_of(&r);
    *applied = kv_read_txn_applied(v);
    kv_read_txn_close(v);
    return err;
}

/* A renewal takes the key from its countdown if it can: that must say what the store says. */
static void check_recall(struct world *w, struct machine *m, const struct pending *p, raft_index applied,
                         struct store_record found)
{
    struct record recalled;

    if (applied == raft_applied_index(m->shared.raft) &&
        countdowns_recall(&m->shared, p->request.index, key_name(w->ops[p->op].key), &recalled) &&
        (recalled.revision != found.revision || recalled.ttl_ms != found.ttl_ms))
        sim_fail(w, "renewal", "m%u would renew a key by a countdown of revision %llu, but its store has %llu",
                 m->slot + 1, (unsigned long long)recalled.revision, (unsigned long long)found.revision);
}

static void read_store(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    struct op *op = &w->ops[p->op];
    struct store_record found = {};
    raft_index applied = 0;
    enum err err = (p->request.of_key ? read_key : read_committed)(m, key_name(op->key), &found, &applied);

    p->active = false;
    /* A read that began before the member was quarantined may still return a wrong value; later
     * reads must be refused. */
    if (p->quarantined)
        sim_fail(w, "integrity", "m%u is quarantined, but serves a read", m->slot + 1);
    if (err == ERR_CORRUPT || ((m->kv.now.wrong | m->kv.committed.wrong) & 1u << op->key) != 0) {
        if (err == ERR_CORRUPT)
            integrity_quarantine(&m->shared, "a record is corrupt that was read");
        op->outcome = OP_NEVER;
        return;
    }
    if (p->is_serializable) {
        if (applied < p->must_see)
            sim_fail(w, "serializable", "m%u serves a read without a write that it has answered", m->slot + 1);
        op->outcome = OP_NEVER; /* it is no part of the linearizable history */
        return;
    }
    op->value = found.value;
    op_returns(w, c, op, OP_OK);
    c->known[op->key] = found;
    c->successes++;
    check_read(w, op, applied, found);
    if (p->request.renews)
        check_recall(w, m, p, applied, found);
    if (p->request.renews && found.ttl_ms != 0) {
        p->renews = found;
        p->renews_as_of = applied;
        p->active = true;
    }
}

static void renewal_ends(struct world *w, const struct client *c, struct machine *m, struct pending *p, bool renewed)
{
    const unsigned key = w->ops[p->op].key;

    p->active = false;
    check_waiting_renewal(w, p);
    countdowns_renewal_ends(&m->shared, &p->renewal);
    trace(w, TRACE_RENEW, m, c->number, key, p->renews.revision, renewed);
    w->tally.renewals += renewed;
    w->tally.renewals_refused += !renewed;
    if (renewed)
        check_renewal(w, key, p->renews.revision, p->sent);
}

/* As call_result.c: the thread has read the key without the lock, and takes that afterwards. */
static void renew(struct world *w, const struct client *c, struct machine *m, struct pending *p)
{
    unsigned key = w->ops[p->op].key;
    uint8_t value[SIM_KEPT_MAX];
    struct record found = store_record_show(key, &p->renews, value);
    bool renewed = countdowns_renew(&m->shared, machine_ms(m), p->request.term, &found, p->renews_as_of);

    if (renewed)
        check_renewer(w, p->request.term, p->sent);
    if (renewed && countdowns_renewal_needs_entry(&m->shared, &found))
        p->renewal_step = RENEWAL_MAKES_ENTRY;
    else
        renewal_ends(w, c, m, p, renewed);
}

/* Likewise the thread has made the entry without the lock. */
static void begin_renewal_entry(struct world *w, struct machine *m, struct pending *p)
{
    uint8_t value[SIM_KEPT_MAX];
    const struct record found = store_record_show(w->ops[p->op].key, &p->renews, value);
    const struct command command = countdowns_renewal_command(&found);

    /* At the worst the thread gets the lock only when its member leads again. */
    if (!w->healed && m->shared.countdowns.term == 0 && sim_random_event(w, 998))
        return;
    if (!countdowns_may_log_renewal(&m->shared, p->request.term)) {
        p->active = false;
        return;
    }
    check_waiting_renewal(w, p);
    p->keeps = 0; /* the request is about to get the term of its entry */
    p->renewed_in = p->request.term;
    p->renewal_step = RENEWAL_AWAITS_ENTRY;
    p->ready = false;
    p->request.renews = false;
    request_begin_batched_write(&m->shared, &p->request, envelopes_entry(&m->shared.envelopes, &command));
}

static void renewal_entry_done(struct world *w, const struct client *c, struct pending *p)
{
    const bool is_applied = p->request.state == REQUEST_DONE;

    if (is_applied)
        check_result(w, p->request.index, &p->request.result);
    /* The countdown of a later term may have come from the record as it was before the entry. */
    if (is_applied && p->request.term != p->renewed_in)
        sim_fail(w, "renewal", "entry %llu renews for a countdown of an earlier term",
                 (unsigned long long)p->request.index);
    renewal_ends(w, c, &w->machines[c->machine], p, is_applied && p->request.result.outcome == COMMAND_DONE);
}

static void client_reads(struct world *w, struct client *c, struct machine *m)
{
    bool renews = false, waits = false, is_slow = false;

    if (m->up && m->generation == c->generation && m->paused) {
        schedule(w, c, m->resume_at > w->now ? m->resume_at - w->now : 1);
        return;
    }
    for (unsigned i = 0; i < c->count; i++) {
        struct pending *p = &c->pending[i];

        if (!p->active)
            continue;
        if (!m->up || m->generation != c->generation) {
            p->active = false;
            w->ops[p->op].outcome = OP_NEVER;
        } else if (p->renewal_step == RENEWAL_MAKES_ENTRY) {
            begin_renewal_entry(w, m, p);
        } else if (p->renews.revision != 0) {
            renew(w, c, m, p);
            is_slow = is_slow || (p->active && !w->healed && sim_random_event(w, 50));
        } else {
            read_store(w, c, m, p);
        }
        renews = renews || p->active;
        waits = waits || (p->active && p->renewal_step == RENEWAL_AWAITS_ENTRY);
    }
    is_slow = is_slow || (renews && sim_random_event(w, w->config.slow_wakeup));
    if (waits)
        client_waits(w, c, m);
    else if (renews)
        schedule(w, c, sim_below(w, is_slow ? 4000 * w->config.election_ms : 2000));
    else
        client_idles(w, c);
}

static void client_poll(struct world *w, struct client *c)
{
    struct pending *first = &c->pending[0];
    unsigned waiting = 0;

    if (c->restore.goes_on && first->request.state != REQUEST_WAITING &&
        restore_goes_on(c, &w->machines[c->machine], first)) {
        schedule(w, c, w->config.client_timeout);
        return;
    }
    for (unsigned i = 0; i < c->count; i++) {
        struct pending *p = &c->pending[i];

        if (!p->active || p->ready)
            continue;
        if (p->request.state == REQUEST_WAITING) {
            waiting++;
            continue;
        }
        if (p->renewal_step == RENEWAL_AWAITS_ENTRY)
            renewal_entry_done(w, c, p);
        else if (w->ops[p->op].kind != OP_READ)
            write_done(w, c, p);
        else if (p->request.state != REQUEST_DONE) {
            p->active = false;
            w->ops[p->op].outcome = OP_NEVER;
        } else
            p->ready = true;
    }
    if (waiting > 0)
        return;
    c->state = CLIENT_READS; /* the handler's thread wakes up, and reads the store a little later */
    schedule(w, c, sim_random_event(w, 500) ? 0 : sim_below(w, 2000));
}

void clients_poll(struct world *w, struct machine *m)
{
    for (unsigned i = 0; i < w->config.clients; i++)
        if ((m->clients & 1u << i) != 0 && w->clients[i].state == CLIENT_WAITS)
            client_poll(w, &w->clients[i]);
}

void clients_stopped(struct world *w, struct machine *m)
{
    for (unsigned i = 0; i < w->config.clients; i++)
        if ((m->clients & 1u << i) != 0)
            client_gives_up(w, &w->clients[i], m);
    m->clients = 0;
}

void client_step(struct world *w, uint32_t argument)
{
    struct client *c = &w->clients[argument & ((1u << TOKEN_SHIFT) - 1)];
    struct machine *m = &w->machines[c->machine];

    if (argument >> TOKEN_SHIFT != c->token)
        return;
    switch (c->state) {
    case CLIENT_IDLE:
        client_begin(w, c);
        break;
    case CLIENT_WAITS:
        client_gives_up(w, c, m);
        break;
    case CLIENT_READS:
        client_reads(w, c, m);
        break;
    }
}
