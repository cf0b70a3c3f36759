#include "sim.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define LOG_TAIL 33u /* entries that compaction leaves in the log (raft/core.h: RAFT_KEEP_TAIL) */

static struct world *the_world;

struct world *sim_world(void)
{
    return the_world;
}

/* ---- chance: splitmix64 ---- */

static uint64_t scramble(uint64_t z)
{
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

uint64_t sim_random(struct world *w)
{
    w->rng += UINT64_C(0x9e3779b97f4a7c15);
    return scramble(w->rng);
}

uint64_t sim_fault_below(struct world *w, uint64_t n)
{
    w->fault_rng += UINT64_C(0x9e3779b97f4a7c15);
    return n == 0 ? 0 : scramble(w->fault_rng) % n;
}

/* The next choice of a fault, read from the script or drawn, and recorded. */
static uint64_t choose(struct world *w, uint64_t n)
{
    struct scripted_fault *o = &w->choosing;
    uint64_t choice = 0;

    if (w->script != NULL)
        return o->count < FAULT_CHOICES ? o->choices[o->count++] % n : 0;
    choice = sim_fault_below(w, n);
    if (o->count < FAULT_CHOICES)
        o->choices[o->count++] = choice;
    return choice;
}

uint64_t sim_below(struct world *w, uint64_t n)
{
    if (n == 0)
        return 0;
    return w->chooses ? choose(w, n) : sim_random(w) % n;
}

uint64_t sim_between(struct world *w, uint64_t low, uint64_t high)
{
    return low + sim_below(w, high - low + 1);
}

bool sim_random_event(struct world *w, uint64_t per_mille)
{
    return per_mille != 0 && sim_below(w, 1000) >= 1000 - per_mille;
}

uint64_t sim_mix(uint64_t a, uint64_t b)
{
    return scramble(a + UINT64_C(0x9e3779b97f4a7c15) + scramble(b));
}

/* ---- the heap: by time, then by order ---- */

static bool earlier(const struct sim_event *a, const struct sim_event *b)
{
    return a->at != b->at ? a->at < b->at : a->order < b->order;
}

static void heap_put(struct world *w, struct sim_event e)
{
    unsigned i = w->heap_count++;

    if (i == w->heap_capacity) {
        w->heap_capacity *= 2;
        w->heap = xrealloc(w->heap, w->heap_capacity * sizeof *w->heap);
    }
    while (i > 0 && earlier(&e, &w->heap[(i - 1) / 2])) {
        w->heap[i] = w->heap[(i - 1) / 2];
        i = (i - 1) / 2;
    }
    w->heap[i] = e;
}

static struct sim_event heap_take(struct world *w)
{
    struct sim_event first = w->heap[0];
    struct sim_event last = w->heap[--w->heap_count];
    unsigned i = 0;

    for (;;) {
        unsigned child = 2 * i + 1;

        if (child >= w->heap_count)
            break;
        if (child + 1 < w->heap_count && earlier(&w->heap[child + 1], &w->heap[child]))
            child++;
        if (!earlier(&w->heap[child], &last))
            break;
        w->heap[i] = w->heap[child];
        i = child;
    }
    w->heap[i] = last;
    return first;
}

void sim_push(struct world *w, uint64_t delay, enum sim_event_type type, unsigned machine, unsigned generation,
              uint32_t argument)
{
    heap_put(w, (struct sim_event){w->now + delay, ++w->order, type, machine, generation, argument});
}

/* ---- birth and end ---- */

static void form_cluster(struct world *w)
{
    struct members first = {};

    for (unsigned i = 0; i < w->config.voters + w->config.learners; i++) {
        struct machine *m = machine_add(w);

        machine_describe(m, &first.list[first.count]);
        first.list[first.count].role = i < w->config.voters ? RAFT_VOTER : RAFT_LEARNER;
        first.count++;
        m->known = true;
        m->joined = 1;
    }
    for (unsigned i = 0; i < w->machine_count; i++) {
        disk_log_form(&w->machines[i].log, &first);
        machine_start(&w->machines[i]);
    }
}

struct world *world_new(const struct sim_config *config)
{
    struct world *w = xcalloc(1, sizeof *w);

    the_world = w;
    w->config = *config;
    w->rng = sim_mix(config->seed, 1);
    w->fault_rng = sim_mix(config->seed, 2);
    w->now = WORLD_BEGINS;
    w->fastest.rate = 1000;
    w->heap_capacity = 1024;
    w->heap = xcalloc(w->heap_capacity, sizeof *w->heap);
    w->incoming = incoming_new();
    w->next_value = 1;
    w->trace_hash = config->seed;
    return w;
}

/* Separate from world_new, so that a caller can get a transcript from the first event on. */
static void world_begin(struct world *w)
{
    form_cluster(w);
    for (unsigned i = 0; i < w->config.clients; i++) {
        w->clients[i].number = i;
        sim_push(w, sim_below(w, 300000), EVENT_CLIENT, 0, 0, i); /* token 0 */
    }
    for (unsigned i = 0; i < w->config.watchers; i++)
        sim_push(w, sim_below(w, 300000), EVENT_WATCHER, 0, 0, i);
    if (w->config.places != 0)
        sim_push(w, 0, EVENT_INSTALLER, 0, 0, 0);
    if (w->script != NULL) {
        for (unsigned i = 0; i < w->script->count; i++)
            sim_push(w, w->script->faults[i].at, EVENT_FAULT, 0, 0, i + 1);
        return;
    }
    if ((w->config.faults & 1u << FAULT_MEMBERS) != 0)
        sim_push(w, 1000 * w->config.election_ms, EVENT_OPERATOR, 0, 0, 0);
    if (w->config.faults != 0)
        sim_push(w, sim_fault_below(w, 2 * w->config.fault_every), EVENT_FAULT, 0, 0, 0);
}

void world_free(struct world *w)
{
    if (w == NULL)
        return;
    for (unsigned i = 0; i < w->machine_count; i++) {
        struct machine *m = &w->machines[i];

        if (m->up)
            machine_stop(m, 0);
        disk_log_clear(&m->log);
        disk_store_clear(&m->kv);
        kv_recent_free(m->kv.recent);
        free(m->kv.rows);
        disk_files_clear(m);
        free(m->log.entries);
        free(m->log.runs);
        free(m->log.configs);
    }
    while (w->heap_count > 0) {
        struct sim_event e = heap_take(w);

        if (e.type == EVENT_PACKET || e.type == EVENT_BYTES)
            net_drop_packet(w, e.argument);
    }
    for (uint32_t i = 0; i < w->packet_count; i++)
        free(w->packets[i].data);
    free(w->packets);
    while (w->conn_free != NULL) {
        struct conn *c = w->conn_free;

        w->conn_free = c->next;
        free(c);
    }
    free(w->heap);
    free(w->ops);
    incoming_free(w->incoming);
    checker_clear(&w->checker);
    free(w);
    the_world = NULL;
}

/* ---- the loop ---- */

static void handle(struct world *w, const struct sim_event *e)
{
    struct machine *m = &w->machines[e->machine];

    switch (e->type) {
    case EVENT_WORK:
    case EVENT_DONE:
        if (m->generation == e->generation)
            machine_finish_task(m, &m->tasks[e->argument], e->type);
        break;
    case EVENT_PACKET:
        net_arrive(w, e->argument, e->generation);
        break;
    case EVENT_BYTES:
        net_arrive_in_part(w, e->argument, e->generation);
        break;
    case EVENT_LOST:
        if (m->generation == e->generation && m->up) {
            raft_link_lost(m->shared.raft, machine_ms(m), w->machines[e->argument].id);
            machine_touched(m);
        }
        break;
    case EVENT_CLIENT:
        client_step(w, e->argument);
        break;
    case EVENT_BATCH_DUE:
        if (m->generation == e->generation)
            machine_touched(m);
        break;
    case EVENT_WATCHER:
        watcher_step(w, e->argument);
        break;
    case EVENT_FEED:
        if (m->generation == e->generation)
            watchers_serve(m);
        break;
    case EVENT_UPGRADE:
        if (m->generation == e->generation) {
            machine_stop(m, 0);
            machine_start(m);
        }
        break;
    case EVENT_FAULT:
        fault_next(w, e->argument);
        break;
    case EVENT_START:
        if (m->generation == e->generation && !m->up && !m->gone)
            machine_start(m);
        break;
    case EVENT_LEAVE:
        if (m->generation == e->generation) {
            machine_stop(m, 0);
            m->gone = true;
        }
        break;
    case EVENT_RESUME:
        if (m->generation == e->generation && m->paused) {
            m->paused = false;
            trace(w, TRACE_RESUME, m, 0, 0, 0, 0);
            machine_touched(m);
        }
        break;
    case EVENT_FAULT_END:
        fault_end(w, e->argument);
        break;
    case EVENT_INSTALLER:
        places_step(w);
        break;
    case EVENT_OPERATOR:
        operator_step(w);
        w->chooses = false;
        if (e->argument == 0 && !w->healed)
            sim_push(w, sim_fault_below(w, 4000 * w->config.election_ms), EVENT_OPERATOR, 0, 0, 0);
        break;
    }
}

/* A paused process does nothing: its events wait until it continues. */
static bool waits_for_pause(struct world *w, const struct sim_event *e)
{
    const struct machine *m = &w->machines[e->machine];
    struct sim_event later = *e;

    if (e->type != EVENT_WORK && e->type != EVENT_DONE && e->type != EVENT_PACKET && e->type != EVENT_LOST &&
        e->type != EVENT_BATCH_DUE && e->type != EVENT_FEED)
        return false;
    if (!m->up || !m->paused)
        return false;
    later.at = m->resume_at;
    later.order = ++w->order;
    heap_put(w, later);
    return true;
}

bool world_step(struct world *w)
{
    struct machine *next = NULL;

    if (w->machine_count == 0)
        world_begin(w);
    for (unsigned i = 0; i < w->machine_count; i++) {
        struct machine *m = &w->machines[i];

        if (m->up && !m->paused && m->next_at != SIM_NEVER && (next == NULL || m->next_at < next->next_at))
            next = m;
    }
    if (next == NULL && w->heap_count == 0)
        return false;
    w->steps++;
    /* An event delayed by a pause need not be the first one: an event that arrived meanwhile may be
     * handled before it. */
    if (w->heap_count > 0 && (next == NULL || w->heap[0].at <= next->next_at || w->heap[0].at <= w->now)) {
        struct sim_event e = heap_take(w);

        w->now = e.at;
        if (!waits_for_pause(w, &e))
            handle(w, &e);
    } else {
        if (next->next_at > w->now) /* a pause may have delayed it */
            w->now = next->next_at;
        machine_run_task(next);
    }
    return !w->failed;
}

void world_run_for(struct world *w, uint64_t duration)
{
    uint64_t end = w->now + duration;

    while (w->now < end && world_step(w))
        ;
}

/* ---- healing ---- */

static unsigned voters_of(const struct members *m)
{
    unsigned count = 0;

    for (unsigned i = 0; i < m->count; i++)
        count += m->list[i].role == RAFT_VOTER;
    return count;
}

/* Leaves a minority of the voters stopped for good, unless a membership change makes it unclear how
 * many are a minority. */
static void leave_minority_stopped(struct world *w)
{
    const struct machine *leader = machine_leader(w);
    const struct members *latest = NULL;
    unsigned to_stop = 0;

    if (leader == NULL)
        return;
    /* If stores differ, all members are needed for a majority. */
    for (unsigned i = 0; i < w->machine_count; i++)
        if (!disk_store_is_intact(&w->machines[i].kv))
            return;
    latest = &leader->shared.membership.latest;
    for (unsigned i = 0; i < w->machine_count; i++) {
        const struct machine *m = &w->machines[i];

        if (m->up && m->shared.membership.latest_index != leader->shared.membership.latest_index)
            return;
    }
    /* One that is removed or lost already counts as stopped. */
    for (unsigned i = 0; i < latest->count; i++)
        if (machine_by_id(w, latest->list[i].id)->gone)
            return;
    /* The leader would soon promote a learner, or remove a replaced member, while it still counts
     * the stopped members as reachable. */
    for (const struct member *m = latest->list; m < latest->list + latest->count; m++)
        if (member_find(latest, m->replaces) != NULL ||
            (m->role == RAFT_LEARNER && !m->stays_learner && !member_is_expected(m)))
            return;
    to_stop = (unsigned)sim_below(w, (voters_of(latest) + 1) / 2);
    for (unsigned i = 0; i < latest->count && to_stop > 0; i++) {
        struct machine *m = machine_by_id(w, latest->list[i].id);

        if (latest->list[i].role == RAFT_VOTER && m->up && sim_random_event(w, 500)) {
            machine_stop(m, 0);
            to_stop--;
        }
    }
}

/* A hung process is restarted at once, and its work is lost. So is one of an older format. */
static void wake_machine(struct world *w, struct machine *m)
{
    m->disk_full = false;
    m->loses_chunks = false;
    m->disk_fails_in = 0;
    m->killed_in = 0;
    m->disk_hangs = 0;
    m->store_hangs = 0;
    m->long_entry = 0;
    machine_clock(m, 1000);
    if (!m->known || m->gone)
        return;
    if (m->up && (w->now < m->hangs_until || m->shared.self.about.store_format < KV_STORE_FORMAT))
        machine_stop(m, 0);
    if (m->up && m->paused) {
        m->resume_at = w->now;
        sim_push(w, 0, EVENT_RESUME, m->slot, m->generation, 0);
    }
    if (!m->up)
        machine_start(m);
    else if (!m->paused)
        machine_touched(m);
}

void world_heal(struct world *w)
{
    w->healed = true;
    w->healed_at = w->now;
    trace(w, TRACE_HEAL, NULL, 0, 0, 0, 0);
    net_heal(w);
    w->config.loss = w->config.duplicate = w->config.straggle = 0;
    w->config.bandwidth = 0;
    w->config.slow_sync = w->config.slow_wakeup = 0;
    w->config.sync_max = w->config.sync_max < 3000 ? w->config.sync_max : 3000;
    w->config.sync_min = w->config.sync_min < 1000 ? w->config.sync_min : 1000;
    w->config.commit_max = w->config.commit_max < 10000 ? w->config.commit_max : 10000;
    w->config.delay_max = w->config.delay_max < 3000 ? w->config.delay_max : 3000;
    w->config.delay_min = w->config.delay_min < 1000 ? w->config.delay_min : 1000;
    w->config.wakeup_max = w->config.wakeup_max < 500 ? w->config.wakeup_max : 500;
    w->config.think_max = w->config.think_max < 20000 ? 20000 : w->config.think_max;
    for (unsigned i = 0; i < w->machine_count; i++) {
        w->machines[i].snapshots_begun = 0;
        wake_machine(w, &w->machines[i]);
    }
    for (unsigned i = 0; i < w->config.clients; i++)
        w->clients[i].successes = 0;
    if (!fault_corrupt_for_good(w) && sim_random_event(w, 300))
        leave_minority_stopped(w);
}

static const char *member_unconverged(const struct machine *leader, const struct members *latest)
{
    struct world *w = leader->world;

    for (unsigned i = 0; i < latest->count; i++) {
        const struct machine *m = machine_by_id(w, latest->list[i].id);

        if (m == NULL || !m->up)
            continue;
        if (m->seen.leader != leader->id)
            return "a member does not follow the leader";
        if (!disk_store_is_correct(&m->kv) || m->shared.integrity.quarantined)
            return "a member's store is corrupt or quarantined";
        if (m->seen.applied < leader->seen.config_index || m->seen.applied + 200 < leader->seen.applied)
            return "a member lags behind";
    }
    return NULL;
}

const char *world_unconverged(struct world *w)
{
    const struct machine *leader = machine_leader(w);

    if (leader == NULL)
        return "nobody leads";
    if (leader->seen.config_committed_index != leader->seen.config_index)
        return "a configuration is not committed";
    for (unsigned i = 0; i < w->config.clients; i++)
        if (w->clients[i].successes == 0)
            return "a client had no success";
    if (leader->shared.store.restoring != 0 && !leader->shared.store.client_restores)
        return "a restore without a client was not abandoned";
    return member_unconverged(leader, &leader->shared.membership.latest);
}

/* A leader hands over only for a reason, and without a gap: it lost its vote, is quarantined, or
 * had no space when it last looked. Each of these ends at some time. */
void check_convergence(struct world *w)
{
    uint64_t won = w->checker.leaders - w->leaders_at_heal;
    uint64_t bumps = w->tally.bumps - w->bumps_at_heal;

    if (won > 3 + w->handed_over || w->handed_over > 5)
        sim_fail(w, "liveness", "%llu elections after the healing, %llu leadership transfers", (unsigned long long)won,
                 (unsigned long long)w->handed_over);
    /* A member that fell behind gets at most one snapshot from each leader, which keeps the
     * following entries in its log while there is space for them, and until it jumps. */
    for (unsigned i = 0; i < w->machine_count && w->config.log_bytes == SIM_LOG_BYTES; i++)
        if (w->machines[i].snapshots_begun > 1 + won + bumps)
            sim_fail(w, "liveness", "m%u was sent %u snapshots after the healing, by %llu leaders", i + 1,
                     w->machines[i].snapshots_begun, (unsigned long long)won + 1);
}

/* If all members run: a file or log that a member keeps without need. */
static const char *member_keeps_too_much(const struct machine *m)
{
    uint64_t limit = m->shared.log.max_entries;
    uint64_t kept = m->log.last - m->log.base.index;

    if (kept > limit && kept > limit / 2 + LOG_TAIL)
        return "a log is longer than it may be";
    if (m->shared.snapshot.dump.ready || m->shared.snapshot.incoming.state != SNAPSHOT_IDLE)
        return "a snapshot is kept that no member needs";
    return NULL;
}

/* NULL if nothing is left to do after the last client has stopped; else what is. */
static const char *world_not_idle(struct world *w)
{
    struct machine *leader = machine_leader(w);
    const struct members *latest = NULL;
    const char *why = world_unconverged(w);
    const bool must_upgrade_format = w->config.format_upgrade_ms != 0 || w->config.formats_behind > 1;
    bool complete = true;

    if (why != NULL)
        return why;
    latest = &leader->shared.membership.latest;
    for (unsigned i = 0; i < latest->count; i++)
        complete = complete && (member_is_expected(&latest->list[i]) || machine_by_id(w, latest->list[i].id)->up);
    for (unsigned i = 0; i < latest->count && why == NULL; i++) {
        const struct machine *m = machine_by_id(w, latest->list[i].id);

        if (!m->up)
            continue;
        if (m->kv.committed.applied.index != leader->seen.last)
            why = "a member has not applied all";
        else if (m->shared.requests.waiting > w->operator_.waits)
            why = "a request is forgotten";
        else if (watchers_lag(m))
            why = "a watch lacks a change";
        else if (complete && must_upgrade_format && m->shared.store.metadata.format < KV_STORE_FORMAT)
            why = "the format upgrade has not come";
        else if (complete)
            why = member_keeps_too_much(m);
    }
    return why != NULL ? why : keys_unexpired(w);
}

/* If no majority has the same store, the leader logs that, and an operator overwrites the keys that
 * differ (raftd-recovery(7), DATA CORRUPTION). */
static void resolve_dispute(struct world *w)
{
    struct machine *leader = machine_leader(w);
    uint32_t differ = 0;

    if (leader == NULL || w->now < w->overwrite_at || !integrity_is_disputed(&leader->shared))
        return;
    w->quiet = 0;
    w->overwrite_at = w->now + 1000 * w->config.election_ms;
    for (unsigned i = 0; i < w->machine_count; i++)
        differ |= w->machines[i].kv.now.wrong | w->machines[i].kv.now.corrupt;
    for (unsigned key = 0; key < w->config.keys; key++)
        if ((differ & 1u << key) != 0)
            client_overwrite(w, leader, key);
}

/* Twenty election timeouts are enough for each phase. */
static void run_until_none(struct world *w, const char *(*missing)(struct world *w), const char *since)
{
    uint64_t begin = w->now;
    uint64_t limit = 20 * 1000 * w->config.election_ms;
    const char *why = NULL;

    if (limit < 3000000)
        limit = 3000000;
    while ((why = missing(w)) != NULL && w->now < begin + limit) {
        if (w->now > begin + limit / 2)
            resolve_dispute(w);
        if (!world_step(w))
            return;
    }
    if (why != NULL)
        sim_fail(w, "liveness", "%s, %llu ms after %s", why, (unsigned long long)((w->now - begin) / 1000), since);
}

/* After the healing all clients must succeed, without many elections. When they stop, the cluster
 * must become idle. */
static void run_until_idle(struct world *w)
{
    w->leaders_at_heal = w->checker.leaders;
    w->bumps_at_heal = w->tally.bumps;
    w->handed_over = 0;
    run_until_none(w, world_unconverged, "the healing");
    if (!w->failed)
        check_convergence(w);
    if (w->failed)
        return;
    w->silent = true;
    run_until_none(w, world_not_idle, "the last client stopped");
}

void world_run(struct world *w)
{
    uint64_t until = w->config.until_ms == 0 ? SIM_NEVER : w->now + 1000 * w->config.until_ms;

    while (w->steps < w->config.events && w->now < until && world_step(w))
        ;
    if (w->failed)
        return;
    world_heal(w);
    run_until_idle(w);
    if (!w->failed)
        check_end(w);
}
