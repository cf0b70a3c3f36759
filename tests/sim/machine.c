/* machine.c -- one machine: its process with shared state and tasks, its clock, its start and
 * stop. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "server/incoming.h"
#include "server/start.h"
#include "sim.h"

#define TASK_TIMER       0
#define TASK_WRITER      1
#define TASK_APPLIER     2
#define TASK_SNAPSHOTTER 3
#define TASK_SCRUBBER    4
#define TASK_DECIDER     5
#define TASK_EXPIRER     6
#define TASK_RETAINER    7
#define TASK_SENDER      8

/* Each machine has another -history-size, from 4 KiB to 128 KiB. */
#define HISTORY_LEAST     UINT64_C(4096)
#define HISTORY_DOUBLINGS 6

const struct core_watch *core_watch;

struct machine *machine_add(struct world *w)
{
    struct machine *m = NULL;

    if (w->machine_count == SIM_MACHINES)
        return NULL;
    m = &w->machines[w->machine_count];
    m->world = w;
    m->slot = w->machine_count++;
    m->id = m->slot + 1;
    m->port = 7001 + m->slot;
    snprintf(m->name, sizeof m->name, "m%u", m->slot + 1);
    snprintf(m->client, sizeof m->client, "sim:%u", m->port - 3000);
    snprintf(m->peer, sizeof m->peer, "sim:%u", m->port);
    m->log.machine = m;
    m->kv.machine = m;
    m->kv.recent = kv_recent_new(0);
    m->clock_us = w->now;
    m->clock_ms = 1 + sim_mix(w->config.seed, m->slot) % 100000000;
    m->clock_rate = 1000;
    return m;
}

void machine_describe(const struct machine *m, struct member *out)
{
    memset(out, 0, sizeof *out);
    out->id = m->id;
    out->role = RAFT_LEARNER;
    memcpy(out->name, m->name, sizeof out->name);
    memcpy(out->client, m->client, sizeof out->client);
    memcpy(out->peer, m->peer, sizeof out->peer);
}

struct machine *machine_by_id(struct world *w, raft_id id)
{
    return id >= 1 && id <= w->machine_count ? &w->machines[id - 1] : NULL;
}

bool machine_serves_keys(const struct machine *m)
{
    return m->shared.store.published_format >= FORMAT_WINDOW_MIN;
}

struct machine *machine_leader(struct world *w)
{
    struct machine *best = NULL;

    for (unsigned i = 0; i < w->machine_count; i++) {
        struct machine *m = &w->machines[i];

        if (m->up && m->seen.role == RAFT_LEADER && (best == NULL || m->seen.term > best->seen.term))
            best = m;
    }
    return best;
}

/* ---- its clock ---- */

raft_time machine_ms(const struct machine *m)
{
    return m->clock_ms + (m->world->now - m->clock_us) * m->clock_rate / 1000000;
}

uint64_t machine_moment(const struct machine *m, raft_time ms)
{
    if (ms <= machine_ms(m))
        return m->world->now;
    return m->clock_us + ((ms - m->clock_ms) * 1000000 + m->clock_rate - 1) / m->clock_rate;
}

uint64_t fastest_clock(const struct world *w)
{
    return w->fastest.shown + (w->now - w->fastest.since) * w->fastest.rate;
}

void machine_clock(struct machine *m, unsigned rate)
{
    struct world *w = m->world;

    m->clock_ms = machine_ms(m);
    m->clock_us = w->now;
    m->clock_rate = rate;
    w->fastest.shown = fastest_clock(w);
    w->fastest.since = w->now;
    w->fastest.rate = 1000;
    for (unsigned i = 0; i < w->machine_count; i++)
        if (w->machines[i].clock_rate > w->fastest.rate)
            w->fastest.rate = w->machines[i].clock_rate;
}

/* ---- its tasks ---- */

static void tasks_init(struct machine *m)
{
    struct task_context context = {.log = &m->log,
                                   .kv = &m->kv,
                                   .envelopes = &m->shared.envelopes,
                                   .election_ms = m->world->config.election_ms,
                                   .dump_path = SIM_DUMP,
                                   .dump_fresh_path = SIM_DUMP,
                                   .incoming_path = SIM_INCOMING};

    m->world->current = m;
    for (unsigned i = 0; i < SIM_TASKS; i++) {
        struct sim_task *r = &m->tasks[i];

        r->ops = i == TASK_TIMER         ? &timer_ops
                 : i == TASK_WRITER      ? &writer_ops
                 : i == TASK_APPLIER     ? &applier_ops
                 : i == TASK_SNAPSHOTTER ? &snapshotter_ops
                 : i == TASK_SCRUBBER    ? &scrubber_ops
                 : i == TASK_DECIDER     ? &decider_ops
                 : i == TASK_EXPIRER     ? &expirer_ops
                 : i == TASK_RETAINER    ? &retainer_ops
                                         : &sender_ops;
        r->which = i >= TASK_SENDER ? i - TASK_SENDER : 0;
        context.which = r->which;
        r->job = task_job_new(r->ops, &context);
        r->busy = false;
        r->run_at = SIM_NEVER;
        r->base = 0;
    }
}

/* A thread may get the processor or the lock very late. */
static uint64_t late(struct world *w)
{
    uint64_t max = w->config.election_ms * 1000;

    if (!sim_random_event(w, w->config.slow_wakeup))
        return 0;
    return sim_below(w, sim_random_event(w, 200) ? 8 * max : max);
}

/* From the moment when a task is due until its thread has the lock. */
static uint64_t wakeup_delay(struct world *w)
{
    uint64_t delay = sim_below(w, w->config.wakeup_max + 1);

    return delay + late(w);
}

static void schedule_task(struct machine *m, struct sim_task *r)
{
    raft_time due = r->ops->due(&m->shared, r->which);
    uint64_t at = due == RAFT_NEVER ? SIM_NEVER : machine_moment(m, due);

    if (at == SIM_NEVER) {
        r->run_at = SIM_NEVER;
        return;
    }
    /* It is scheduled already for this moment, or for one that has passed. */
    if (r->run_at != SIM_NEVER && (r->base == at || (r->base <= m->world->now && at <= m->world->now)))
        return;
    r->base = at;
    r->run_at = at + wakeup_delay(m->world);
}

static void schedule(struct machine *m)
{
    m->next_at = SIM_NEVER;
    for (unsigned i = 0; i < SIM_TASKS; i++) {
        struct sim_task *r = &m->tasks[i];

        if (r->busy)
            continue;
        schedule_task(m, r);
        if (r->run_at < m->next_at)
            m->next_at = r->run_at;
    }
}

static uint64_t sync_time(struct machine *m)
{
    struct world *w = m->world;
    uint64_t time = sim_between(w, w->config.sync_min, w->config.sync_max);

    if (m->disk_hangs != 0) {
        time = m->disk_hangs;
        m->disk_hangs = 0;
        if (w->now + time > m->hangs_until)
            m->hangs_until = w->now + time;
    } else if (sim_random_event(w, w->config.slow_sync))
        time = sim_below(w, 1000000);
    return time;
}

/* The time that a fault adds to the applier's job. */
static uint64_t store_delay(struct machine *m)
{
    const uint64_t time = m->store_hangs + m->long_entry;

    m->hung_store.until = m->long_entry == 0 ? m->world->now + m->store_hangs : 0;
    m->hung_store.looks = 0;
    if (time != 0)
        m->long_entry_until = m->world->now + m->long_entry;
    if (time != 0 && m->world->now + time > m->hangs_until)
        m->hangs_until = m->world->now + time;
    m->store_hangs = 0;
    m->long_entry = 0;
    return time;
}

/* How long the work of a task takes, apart from delays by others. */
static uint64_t work_time(struct machine *m, unsigned task)
{
    struct world *w = m->world;
    /* one random number in an expression: compilers differ in their order */
    uint64_t time = late(w);

    if (task == TASK_WRITER)
        return time + sync_time(m);
    if (task == TASK_APPLIER)
        time += store_delay(m);
    if (task == TASK_APPLIER && m->shared.store.may_decide)
        time += sim_below(w, w->config.commit_max);
    /* In a large store, searching it and freeing its countdowns take long. */
    if (task == TASK_EXPIRER && !w->healed && sim_random_event(w, 200))
        time += sim_below(w, 3000 * w->config.election_ms);
    if (sim_random_event(w, w->config.instant))
        return time;
    if (task == TASK_APPLIER || task == TASK_SNAPSHOTTER)
        return time + sim_below(w, w->config.sync_max);
    return time + sim_below(w, sim_random_event(w, 900) ? 100 : 5000);
}

bool disk_fails(struct machine *m)
{
    if (m->killed_in != 0 && --m->killed_in == 0)
        m->killed = true;
    return m->killed || (m->disk_fails_in != 0 && --m->disk_fails_in == 0);
}

/* False: the process was killed meanwhile. */
static bool do_work(struct machine *m, struct sim_task *r)
{
    struct world *w = m->world;

    w->current = m;
    w->work_extra = 0;
    if (r->ops->work_now == NULL || !r->ops->work_now(r->job))
        r->ops->work(r->job);
    if (!m->killed)
        return true;
    machine_stop(m, 0);
    sim_push(w, sim_between(w, 1000, w->healed ? 100000 : 1000000), EVENT_START, m->slot, m->generation, 0);
    return false;
}

static void do_done(struct machine *m, struct sim_task *r)
{
    const struct change_lists *h = &m->shared.change_lists;
    raft_index before = h->last;

    trace(m->world, TRACE_DONE, m, (uint64_t)(r - m->tasks), 0, 0, 0);
    m->world->current = m;
    r->busy = false;
    r->run_at = SIM_NEVER;
    r->ops->done(&m->shared, machine_ms(m), r->job);
    if (r->ops == &decider_ops && h->last > before) {
        m->world->tally.decided += h->last - before;
        check_decided(m, h->lists[h->end - 1]);
    }
    machine_touched(m);
}

/* The work takes effect at a random moment within its duration, so a crash meanwhile finds it done
 * or not. */
static void take_task(struct machine *m, struct sim_task *r)
{
    struct world *w = m->world;
    unsigned number = (unsigned)(r - m->tasks);
    uint64_t time = 0;
    uint64_t before = 0;

    r->busy = true;
    w->current = m;
    r->ops->take(&m->shared, machine_ms(m), r->job);
    time = work_time(m, number);
    before = sim_random_event(w, 300) ? 0 : sim_below(w, time + 1);
    trace(w, TRACE_TAKE, m, number, time, before, 0);
    if (before > 0)
        sim_push(w, before, EVENT_WORK, m->slot, m->generation, number);
    else if (!do_work(m, r))
        return;
    if (before > 0) {
        r->base = time - before; /* the time left after the work */
        machine_touched(m);
    } else if (time + w->work_extra > 0) {
        sim_push(w, time + w->work_extra, EVENT_DONE, m->slot, m->generation, number);
        machine_touched(m);
    } else
        do_done(m, r);
}

void machine_finish_task(struct machine *m, struct sim_task *r, enum sim_event_type what)
{
    struct world *w = m->world;

    if (what == EVENT_WORK) {
        trace(w, TRACE_WORK, m, (uint64_t)(r - m->tasks), 0, 0, 0);
        if (!do_work(m, r))
            return;
        if (r->base + w->work_extra > 0) {
            sim_push(w, r->base + w->work_extra, EVENT_DONE, m->slot, m->generation, (uint32_t)(r - m->tasks));
            return;
        }
    }
    do_done(m, r);
}

void machine_run_task(struct machine *m)
{
    struct sim_task *next = NULL;

    for (unsigned i = 0; i < SIM_TASKS; i++) {
        struct sim_task *r = &m->tasks[i];

        if (!r->busy && r->run_at <= m->world->now && (next == NULL || r->run_at < next->run_at))
            next = r;
    }
    CHECK(next != NULL);
    next->run_at = SIM_NEVER;
    /* A task that was due when it was scheduled may not be due any more. */
    if (next->ops->due(&m->shared, next->which) > machine_ms(m)) {
        schedule(m);
        return;
    }
    if (next->ops == &sender_ops) {
        const struct peer *p = &m->shared.peers[next->which];
        struct raft_message message;

        if (!p->stale_link && p->id != 0) {
            raft_next_message(m->shared.raft, machine_ms(m), p->id, &message);
            check_message(m, &message);
        }
    }
    take_task(m, next);
}

/* ---- what follows each event, as node_unlock does it in a server ---- */

static void report_events(struct machine *m)
{
    struct raft_event e;

    while (raft_next_event(m->shared.raft, &e)) {
        m->world->handed_over += e.type == RAFT_EVENT_TRANSFER;
        trace(m->world, TRACE_CORE, m, e.type, e.term, e.peer, e.index);
        if (e.type == RAFT_EVENT_REFUSED && e.peer == m->world->asks_again)
            sim_fail(m->world, "vote", "m%u refuses %llu the vote that it has", m->slot + 1,
                     (unsigned long long)e.peer);
        if (e.type == RAFT_EVENT_FORGOT && !machine_by_id(m->world, e.peer)->is_old_copy)
            sim_fail(m->world, "old copy", "m%u takes m%llu for an old copy, but that has lost nothing", m->slot + 1,
                     (unsigned long long)e.peer);
        if (m->world->transcript != NULL)
            transcript_add(m->world, m, &e);
    }
}

void machine_touched(struct machine *m)
{
    struct world *w = m->world;

    requests_advance(&m->shared, 1000 * machine_ms(m));
    if ((m->shared.requests.finished & 1u << REQUEST_NOTIFIER) != 0)
        watchers_notify(m);
    m->shared.requests.finished = 0; /* no thread sleeps here */
    report_events(m);
    raft_check(m->shared.raft);
    check_machine(m);
    check_format_upgrade(m);
    check_places(m);
    check_bounds(m);
    check_stall(m);
    check_users(m, m->tasks[TASK_APPLIER].busy);
    if (m->clients != 0)
        clients_poll(w, m);
    operator_poll(w, m);
    check_times(m);
    if (m->shared.lifecycle.is_old_copy) {
        machine_stop(m, 0);
        m->gone = true;
        return;
    }
    if (m->shared.lifecycle.failure != 0) {
        machine_stop(m, 0);
        /* Work that began before the healing may still fail; then an operator restarts the member
         * soon. */
        sim_push(w, sim_between(w, 10000, w->healed ? 100000 : 3000000), EVENT_START, m->slot, m->generation, 0);
        return;
    }
    /* A removed member stops in an orderly way, and has time to send its last messages. */
    if (m->shared.lifecycle.removed && !m->leaves) {
        m->leaves = true;
        sim_push(w, sim_below(w, w->config.wakeup_max * 20) + 20000, EVENT_LEAVE, m->slot, m->generation, 0);
    }
    schedule(m);
}

/* ---- starts and stops ---- */

/* A member that is not upgraded yet, or has gone back, differs only in the format that it tells.
 * None goes back behind a format upgrade that was proposed. */
static void choose_format(struct machine *m)
{
    struct world *w = m->world;
    const bool may_be_older = w->config.formats_behind == 1 && w->checker.format_proposed == 0;

    m->shared.format_upgrade.hash_key = (struct hash_key){m->slot + 1, m->generation};
    if (w->config.format_upgrade_ms != 0)
        m->shared.format_upgrade.wait_ms = w->config.format_upgrade_ms;
    if (may_be_older && !w->healed && sim_random_event(w, w->config.older)) {
        w->tally.older_starts++;
        m->shared.self.about.store_format = KV_STORE_FORMAT - 1;
        sim_push(w, sim_below(w, 5000 * w->config.election_ms), EVENT_UPGRADE, m->slot, m->generation, 0);
    }
    m->formats = (struct formats_seen){.format_upgrade = m->shared.format_upgrade};
    m->formats.told[m->slot] = m->shared.self.about.store_format;
}

/* The wall clocks of machines differ, as their monotonic clocks do. */
static uint64_t read_wall_ms(const void *machine)
{
    return machine_ms(machine);
}

void machine_start(struct machine *m)
{
    struct world *w = m->world;
    struct why why = {};
    struct identity self = {.id = m->id, .cluster = SIM_CLUSTER, .joined = m->joined};
    struct options options = {.election_ms = w->config.election_ms,
                              .heartbeat_ms = w->config.heartbeat_ms,
                              .leader_priority = m->leader_priority,
                              .log_max_entries = w->config.log_max != 0 ? w->config.log_max : UINT64_MAX,
                              .log_max_size = w->config.log_bytes,
                              .history_size = HISTORY_LEAST << sim_mix(w->config.seed, m->slot) % HISTORY_DOUBLINGS};
    /* independent of the order of events, so that transcripts stay the same */
    uint64_t seed = sim_mix(w->config.seed, m->generation * 64 + m->slot);
    enum err err = 0;

    m->killed = false;
    disk_files_start(m);
    memcpy(self.name, m->name, sizeof self.name);
    memcpy(options.client, m->client, sizeof options.client);
    memcpy(options.peer, m->peer, sizeof options.peer);
    err = shared_recover(&m->shared, &options, &self, seed, &m->log, &m->kv, machine_ms(m), &why);
    if (err == 0)
        incoming_recover(&m->shared, SIM_INCOMING);
    /* the disk failed during the start: the process ends with status 1, and is started again */
    if (err == ERR_IO) {
        sim_push(w, sim_between(w, 1000, 1000000), EVENT_START, m->slot, m->generation, 0);
        return;
    }
    if (err != 0) {
        sim_fail(w, "start", "m%u does not start: %s", m->slot + 1, why.text);
        return;
    }
    if (core_watch != NULL)
        core_watch->begins(m);
    users_follow(m);
    m->shared.envelopes.wall_ms = read_wall_ms;
    m->shared.envelopes.clock = m;
    m->shared.snapshot.chunk_size = w->config.chunk;
    m->shared.report_ms = w->config.election_ms;
    m->shared.deferral_ms = 3 * w->config.election_ms;
    m->shared.scrub_ms = w->config.election_ms / 20;
    if (w->config.short_ttl_ms != 0) {
        m->shared.short_ttl_ms = w->config.short_ttl_ms;
        m->shared.elapsed_period_ms = (w->config.short_ttl_ms + 1) / 2;
    }
    m->up = true;
    m->paused = false;
    m->leaves = false;
    m->responded = 0;
    m->hung_store.until = 0;
    m->generation++;
    choose_format(m);
    tasks_init(m);
    trace(w, TRACE_START, m, m->log.hard.term, m->log.last, m->kv.committed.applied.index, 0);
    check_started(m);
    machine_touched(m);
}

/* A process that ends closes its connections. A member that is cut off does not notice, nor does
 * any if the power failed. */
void machine_links_lost(struct machine *m)
{
    struct world *w = m->world;

    for (unsigned i = 0; i < w->machine_count; i++)
        if (i != m->slot && w->machines[i].up && !w->cut[m->slot][i])
            sim_push(w, sim_below(w, 1000) + 1, EVENT_LOST, i, w->machines[i].generation, m->slot);
}

void machine_stop(struct machine *m, unsigned lost_transactions)
{
    m->up = false;
    m->paused = false;
    m->generation++;
    clients_stopped(m->world, m);
    watchers_stopped(m);
    trace(m->world, TRACE_STOP, m, lost_transactions, (uint64_t)-m->shared.lifecycle.failure,
          m->shared.lifecycle.removed, 0);
    for (unsigned i = 0; i < SIM_TASKS; i++)
        task_job_free(m->tasks[i].ops, m->tasks[i].job);
    if (core_watch != NULL)
        core_watch->ends(m);
    shared_close(&m->shared);
    disk_store_crash(&m->kv, lost_transactions);
}

void machine_pause(struct machine *m, uint64_t duration)
{
    m->paused = true;
    m->resume_at = m->world->now + duration;
    trace(m->world, TRACE_PAUSE, m, duration, 0, 0, 0);
    sim_push(m->world, duration, EVENT_RESUME, m->slot, m->generation, 0);
}
