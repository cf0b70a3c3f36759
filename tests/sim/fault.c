/* fault.c -- draws the configuration of a run from its seed, and begins and ends its faults. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "sim.h"

#define BIT(f) (1u << (f))

static const char *const names[FAULT_COUNT] = {
    [FAULT_CRASH] = "crash",
    [FAULT_POWER] = "power-cut",
    [FAULT_KILL_ALL] = "kill-all",
    [FAULT_PAUSE] = "pause",
    [FAULT_PARTITION] = "halves",
    [FAULT_ONE_WAY] = "one-way",
    [FAULT_RING] = "ring",
    [FAULT_BRIDGE] = "bridge",
    [FAULT_ISOLATE] = "isolate-leader",
    [FAULT_FLAP] = "flap",
    [FAULT_CLOG] = "clog",
    [FAULT_SLOW_DISK] = "slow-disk",
    [FAULT_HUNG_DISK] = "hung-disk",
    [FAULT_NO_SPACE] = "no-space",
    [FAULT_IO_ERROR] = "io-error",
    [FAULT_CLOCK] = "clock",
    [FAULT_MEMBERS] = "members",
    [FAULT_TRANSFER] = "transfer",
    [FAULT_MOVE] = "move",
    [FAULT_CORRUPT] = "corrupt",
    [FAULT_CHUNKS] = "chunks",
    [FAULT_DIVERGE] = "diverge",
    [FAULT_KILL_AT_CALL] = "kill-at-call",
    [FAULT_LOSE_DISK] = "lost-disk",
};

const char *fault_name(enum sim_fault f)
{
    return f < FAULT_COUNT ? names[f] : "?";
}

/* ---- the kind of run: a swarm, each seed has its own mixture [Groce and others 2012] ---- */

static void draw_network(struct sim_config *c, struct world *r)
{
    static const uint64_t slowest[] = {300, 1000, 5000, 20000};

    c->delay_min = 30;
    c->delay_max = slowest[sim_below(r, 4)];
    c->stream = sim_random_event(r, 600);
    if (sim_random_event(r, 500))
        c->loss = (unsigned)sim_below(r, sim_random_event(r, 200) ? 300 : 40);
    if (sim_random_event(r, 500))
        c->duplicate = (unsigned)sim_below(r, sim_random_event(r, 200) ? 500 : 50);
    if (sim_random_event(r, 500))
        c->straggle = (unsigned)sim_below(r, 30);
}

static void draw_disk(struct sim_config *c, struct world *r)
{
    static const uint64_t slowest[] = {300, 2000, 10000, 50000};

    c->sync_min = 50;
    c->sync_max = slowest[sim_below(r, 4)];
    if ((c->faults & BIT(FAULT_SLOW_DISK)) != 0)
        c->slow_sync = (unsigned)sim_below(r, 100);
    c->wakeup_max = sim_random_event(r, 500) ? 50 : 1000;
    if (sim_random_event(r, 400))
        c->slow_wakeup = (unsigned)sim_below(r, 20);
    c->instant = sim_random_event(r, 500) ? 900 : 300;
}

static void draw_clients(struct sim_config *c, struct world *r)
{
    c->clients = (unsigned)sim_between(r, 1, SIM_CLIENTS_MAX);
    c->keys = (unsigned)sim_between(r, 1, SIM_KEYS_MAX);
    c->think_max = sim_random_event(r, 500) ? 5000 : 100000;
    c->client_timeout = c->election_ms * 1000 * sim_between(r, 1, 10);
    c->batch = sim_random_event(r, 300) ? CLIENT_BATCH : 1;
    c->reads = (unsigned)sim_between(r, 100, 700);
    c->deletes = (unsigned)sim_below(r, 200);
    c->conditions = (unsigned)sim_below(r, 300);
}

/* Times are far shorter than raftd allows, because a run lasts a few seconds. */
static void draw_features(struct sim_config *c, struct world *r)
{
    uint64_t longest_ms = c->election_ms < 250 ? 4 * c->election_ms : 1000;

    c->commit_max = sim_random_event(r, 500) ? sim_below(r, 50000) : 0;
    if (sim_random_event(r, 400))
        c->formats_behind = sim_random_event(r, 700) ? 1 : sim_between(r, 2, KV_STORE_FORMAT - FORMAT_OLDEST);
    if (c->formats_behind == 1 && sim_random_event(r, 850)) {
        c->format_upgrade_ms = sim_between(r, 1, longest_ms / 2);
        c->older = sim_below(r, 500);
    }
    if (sim_random_event(r, 550)) {
        c->ttls = sim_between(r, 100, 900);
        c->ttl_max_ms = sim_between(r, 1, longest_ms);
        c->short_ttl_ms = sim_random_event(r, 700) ? 10 + sim_below(r, c->ttl_max_ms / 2) : 0;
    }
    if (sim_random_event(r, 500))
        c->txns = sim_below(r, 400);
    if (sim_random_event(r, 400))
        c->watchers = sim_between(r, 1, SIM_WATCHERS_MAX);
    if (sim_random_event(r, 500))
        c->history_uses = sim_below(r, 300);
    if (sim_mix(c->seed, SIM_USERS) % 5 == 0) /* no draw, so the other seeds keep their runs */
        c->user_changes = 100;
    if (sim_mix(c->seed, SIM_MACHINES) % 8 == 2) /* as above; this spares those in tests/SEEDS */
        c->places = 3;
    if (sim_mix(c->seed, 4) % 4 == 3) /* as above */
        c->medium = 1 + sim_mix(c->seed, SIM_VALUE_MAX) % 1000;
}

void config_draw(struct sim_config *c, uint64_t seed)
{
    static const raft_time timeouts[] = {50, 100, 150, 300, 1000};
    static const unsigned sizes[] = {1, 2, 3, 3, 3, 3, 4, 5, 5, 7};
    static struct world random_state; /* used for its random numbers only */
    struct world *r = &random_state;

    r->rng = sim_mix(seed, 0);
    memset(c, 0, sizeof *c);
    c->seed = seed;
    c->voters = sizes[sim_below(r, countof(sizes))];
    c->learners = sim_random_event(r, 200) ? 1 : 0;
    c->election_ms = timeouts[sim_below(r, countof(timeouts))];
    c->heartbeat_ms = c->election_ms / sim_between(r, 3, 10);
    for (unsigned f = 0; f < FAULT_COUNT; f++)
        if (sim_random_event(r, 350))
            c->faults |= BIT(f);
    c->fault_every = c->election_ms * 1000 * sim_between(r, 1, 12) / 4 + 1;
    draw_network(c, r);
    draw_disk(c, r);
    draw_clients(c, r);
    c->events = 5000;
    if (sim_random_event(r, 80)) {
        c->large = (unsigned)sim_below(r, 200);
        c->value_max = SIM_VALUE_MAX >> sim_between(r, 3, 9);
    } else if (sim_random_event(r, 10))
        c->events = 50000;
    c->whole_history = sim_random_event(r, 100);
    c->log_max = sim_random_event(r, 700) ? sim_between(r, 2, 150) : 1000000;
    c->chunk = (uint32_t)sim_between(r, 20, 500);
    if (!c->stream) /* a history in small chunks that arrive out of order would take too long */
        c->chunk = 400 + 3 * c->chunk;
    if (sim_random_event(r, 400))
        c->many = (unsigned)sim_below(r, 300);
    if (sim_random_event(r, 250))
        c->restores = (unsigned)sim_below(r, 60);
    c->log_bytes = sim_random_event(r, 600) ? c->log_max * SIM_ENTRY_COST : SIM_LOG_BYTES;
    draw_features(c, r);
    if (c->restores != 0 && sim_random_event(r, 500))
        c->bumps = sim_between(r, 1, 3);
    if (sim_random_event(r, 100))
        c->repeats = sim_between(r, 1, 100);
    if (c->large != 0 && sim_random_event(r, 500))
        c->bandwidth = sim_between(r, 125, 1000);
}

/* ---- one fault ---- */

void fault_choices_begin(struct world *w, enum sim_fault f)
{
    struct scripted_fault *o = &w->choosing;

    o->fault = f;
    o->at = w->now - WORLD_BEGINS;
    if (w->script == NULL)
        memset(o->choices, 0, sizeof o->choices);
    o->count = 0;
    w->chooses = true;
}

void fault_choices_end(struct world *w)
{
    w->chooses = false;
    if (w->record != NULL)
        script_add(w->record, &w->choosing);
}

static void begin(struct world *w, enum sim_fault f, unsigned a, unsigned b, uint64_t duration)
{
    uint32_t number = w->next_fault++ % countof(w->active_faults);

    fault_choices_end(w);
    w->active_faults[number] = (struct active_fault){f, a, b, w->partition};
    trace(w, TRACE_FAULT, NULL, f, a, b, duration);
    if (duration != 0)
        sim_push(w, duration, EVENT_FAULT_END, 0, 0, number);
}

/* Between a moment and several election timeouts. */
static uint64_t some_time(struct world *w)
{
    uint64_t election = w->config.election_ms * 1000;

    return sim_random_event(w, 300) ? sim_below(w, election) + 1 : sim_below(w, 8 * election) + 1;
}

static struct machine *some_machine(struct world *w)
{
    struct machine *leader = machine_leader(w);
    struct machine *m = &w->machines[sim_below(w, w->machine_count)];

    return leader != NULL && sim_random_event(w, 350) ? leader : m;
}

static void stop_for(struct machine *m, unsigned lost, uint64_t time)
{
    machine_stop(m, lost);
    sim_push(m->world, time, EVENT_START, m->slot, m->generation, 0);
}

static void fault_stop(struct world *w, enum sim_fault f)
{
    struct machine *m = some_machine(w);
    unsigned lost = f == FAULT_POWER ? (unsigned)sim_below(w, STORE_UNDO + 1) : 0;
    uint64_t time = some_time(w);

    if (!m->up)
        return;
    begin(w, f, m->slot + 1, lost, 0);
    stop_for(m, lost, time);
}

static void fault_kill_all(struct world *w)
{
    bool power = sim_random_event(w, 500);

    begin(w, FAULT_KILL_ALL, power, 0, 0);
    for (unsigned i = 0; i < w->machine_count; i++) {
        unsigned lost = power ? (unsigned)sim_below(w, STORE_UNDO + 1) : 0;

        if (w->machines[i].up)
            stop_for(&w->machines[i], lost, some_time(w));
    }
}

void fault_partition(struct world *w, uint32_t side)
{
    for (unsigned i = 0; i < SIM_MACHINES; i++)
        for (unsigned j = 0; j < SIM_MACHINES; j++)
            w->cut[i][j] = (side >> i & 1) != (side >> j & 1);
}

static void fault_cuts(struct world *w, enum sim_fault f)
{
    unsigned n = w->machine_count;
    const struct machine *leader = machine_leader(w);
    unsigned middle = (unsigned)sim_below(w, n);
    uint32_t side = (uint32_t)sim_below(w, 1u << SIM_MACHINES);

    net_heal(w); /* a new partition replaces the old one */
    if (f == FAULT_ISOLATE)
        side = 1u << (leader != NULL ? leader->slot : middle);
    fault_partition(w, side);
    for (unsigned i = 0; i < n; i++)
        for (unsigned j = 0; j < n; j++) {
            unsigned distance = i > j ? i - j : j - i;

            if (f == FAULT_BRIDGE && (i == middle || j == middle))
                w->cut[i][j] = false;
            if (f == FAULT_RING)
                w->cut[i][j] = i != j && distance != 1 && distance != n - 1;
            if (f == FAULT_ISOLATE && w->cut[i][j] && (side & 1u << i) != 0)
                w->cut[i][j] = middle % 3 != 0; /* sometimes it can send, but not receive */
        }
    begin(w, f, side & ((1u << n) - 1), middle, some_time(w));
}

static void fault_link(struct world *w, enum sim_fault f)
{
    unsigned from = (unsigned)sim_below(w, w->machine_count);
    unsigned to = (unsigned)sim_below(w, w->machine_count);

    if (from == to)
        return;
    if (f == FAULT_CLOG)
        w->clog[from][to] = sim_below(w, 5000000);
    else
        w->cut[from][to] = true;
    begin(w, f, from, to, f == FAULT_FLAP ? sim_below(w, 100000) + 1 : some_time(w));
    if (f == FAULT_FLAP) {
        machine_links_lost(&w->machines[from]); /* the link worked before */
        w->cut[to][from] = true;
    }
}

static void fault_disk(struct world *w, enum sim_fault f)
{
    struct machine *m = some_machine(w);

    if (!m->up)
        return;
    if (f == FAULT_HUNG_DISK) {
        uint64_t *const delays[] = {&m->disk_hangs, &m->disk_hangs, &m->store_hangs, &m->long_entry};
        const uint64_t time = sim_between(w, 1000000, 60000000);

        *delays[time % countof(delays)] = time;
        begin(w, f, m->slot, 0, 0);
    } else if (f == FAULT_IO_ERROR) {
        m->disk_fails_in = (unsigned)sim_between(w, 1, 20);
        begin(w, f, m->slot, 0, 0);
    } else if (f == FAULT_KILL_AT_CALL) {
        m->killed_in = (unsigned)sim_between(w, 1, 20);
        begin(w, f, m->slot, 0, 0);
    } else {
        m->disk_full = true;
        begin(w, f, m->slot, 0, some_time(w));
    }
}

static void fault_clock(struct world *w)
{
    struct machine *m = &w->machines[sim_below(w, w->machine_count)];
    unsigned rate = (unsigned)sim_between(w, 500, 2000);

    if (!m->up || m->paused)
        return;
    begin(w, FAULT_CLOCK, m->slot, rate, some_time(w));
    machine_clock(m, rate);
    machine_touched(m);
}

static void fault_pause(struct world *w)
{
    struct machine *m = some_machine(w);
    uint64_t time = some_time(w);

    if (!m->up || m->paused)
        return;
    begin(w, FAULT_PAUSE, m->slot, 0, 0);
    machine_pause(m, time);
}

static void fault_transfer(struct world *w)
{
    struct machine *m = machine_leader(w);
    raft_id to = sim_random_event(w, 500) ? 0 : 1 + sim_below(w, w->machine_count);

    if (m == NULL || m->paused)
        return;
    begin(w, FAULT_TRANSFER, m->slot, (unsigned)to, 0);
    raft_transfer(m->shared.raft, machine_ms(m), to);
    machine_touched(m);
}

/* Whether the newest configuration that this member knows is on its disk, and so survives a crash.
 * The disk may still hold another entry at that index, which was truncated but not yet
 * overwritten. */
static bool keeps_what_it_knows(const struct machine *m)
{
    raft_index index = m->shared.membership.latest_index;
    raft_term term = disk_term_at(&m->log, index);

    return m->kv.committed.config_index >= index || (term != 0 && term == raft_term_at(m->shared.raft, index));
}

/* Whether this member knows the addresses of all others, also after a crash. */
static bool knows_all(const struct machine *m, const struct machine *leader)
{
    raft_index index = leader->seen.config_index;
    raft_term term = disk_term_at(&m->log, index);

    if (!m->up || m->shared.membership.latest_index != index || !keeps_what_it_knows(m))
        return false;
    /* Entries that were deleted from the logs have only one version. */
    return term == 0 || term == raft_term_at(leader->shared.raft, index);
}

/* Whether it knows the current address of another member of that leader's cluster, also after a
 * crash. */
static bool knows_one(const struct machine *m, const struct machine *leader)
{
    if (!keeps_what_it_knows(m))
        return false;
    for (unsigned i = 0; i < leader->shared.membership.latest.count; i++) {
        const struct member *member = &leader->shared.membership.latest.list[i];
        const struct member *known = membership_find(&m->shared.membership, member->id);

        if (member->id != m->id && known != NULL && strcmp(known->peer, member->peer) == 0)
            return true;
    }
    return false;
}

/* One member at a time restarts at another address, and only while all others know the addresses of
 * all members. The one that moves may have been stopped for long, but must know the address of one
 * other. */
static void fault_move(struct world *w)
{
    struct machine *leader = machine_leader(w);
    struct machine *newest = &w->machines[w->machine_count - 1];
    struct machine *m = sim_random_event(w, 200) ? newest : some_machine(w);
    uint64_t time = some_time(w);

    if (leader == NULL || !m->up || !knows_one(m, leader) ||
        leader->seen.config_committed_index != leader->seen.config_index)
        return;
    for (unsigned i = 0; i < leader->shared.membership.latest.count; i++) {
        const struct member *member = &leader->shared.membership.latest.list[i];
        const struct machine *other = machine_by_id(w, member->id);

        /* The member that will be replaced may be the only one that m knows, and be removed before
         * m is back. */
        if (strcmp(other->peer, member->peer) != 0 || (other != m && !knows_all(other, leader)) ||
            member->replaces != 0)
            return;
    }
    m->port += 100;
    snprintf(m->client, sizeof m->client, "sim:%u", m->port - 3000);
    snprintf(m->peer, sizeof m->peer, "sim:%u", m->port);
    begin(w, FAULT_MOVE, m->slot, m->port, 0);
    stop_for(m, 0, time);
}

/* Whether two members remember different hashes for that index. */
static bool hashes_differ_at(const struct world *w, raft_index index)
{
    const struct hash_at *other = NULL;

    for (unsigned i = 0; i < w->machine_count; i++) {
        const struct hash_at *own = &w->machines[i].shared.integrity.recent[index % INTEGRITY_RECENT];

        if (!w->machines[i].up || index == 0 || own->index != index)
            continue;
        if (other != NULL && other->hash != own->hash)
            return true;
        other = own;
    }
    return false;
}

/* Two corrupt stores at the same time would leave no majority with a correct one. A quarantined
 * member counts as corrupt until it has a new snapshot. So does one that later writes have
 * repaired, while a lagging member is still compared with its earlier state. */
static bool stores_are_intact(struct world *w)
{
    for (unsigned i = 0; i < w->machine_count; i++)
        if (!disk_store_is_intact(&w->machines[i].kv) || hashes_differ_at(w, w->machines[i].kv.now.applied.index) ||
            (w->machines[i].up && w->machines[i].shared.integrity.quarantined))
            return false;
    return true;
}

/* The store of a member may be lost only if its log has what the store acknowledged: after a
 * snapshot was installed, the store alone has it. As logs are compacted, the store is also the only
 * place with the members' addresses: a member that lost them and moves finds nobody. */
static bool may_lose_store(const struct world *w, const struct machine *m)
{
    raft_index index = m->kv.committed.applied.index;

    return (w->config.faults & BIT(FAULT_MOVE)) == 0 && index >= m->log.base.index &&
           disk_term_at(&m->log, index) == m->kv.committed.applied.term;
}

static bool may_corrupt(struct world *w, const struct machine *m)
{
    return w->config.voters >= 3 && (w->config.faults & BIT(FAULT_MEMBERS)) == 0 && m->up && stores_are_intact(w);
}

static void fault_corrupt(struct world *w)
{
    struct machine *m = some_machine(w);
    unsigned key = (unsigned)sim_below(w, w->config.keys);
    unsigned kind = (unsigned)sim_below(w, 3);

    if (!may_corrupt(w, m))
        return;
    if (kind < 2 && !disk_store_corrupt(&m->kv, key, kind == 1))
        return;
    if (kind == 2 && !may_lose_store(w, m))
        return;
    w->corrupted++;
    begin(w, FAULT_CORRUPT, m->slot, key, 0);
    trace(w, TRACE_CORRUPT, m, key, kind, 0, 0);
    if (kind == 2) {
        stop_for(m, 0, some_time(w));
        disk_store_lose(&m->kv);
    }
}

bool fault_corrupt_for_good(struct world *w)
{
    struct machine *m = some_machine(w);
    unsigned key = (unsigned)sim_below(w, w->config.keys);

    /* Entries applied later reveal the corruption: there must be another key to write. */
    if ((w->config.faults & BIT(FAULT_CORRUPT)) == 0 || w->config.keys < 2 || !may_corrupt(w, m) ||
        !disk_store_corrupt(&m->kv, key, true))
        return false;
    w->quiet = key + 1;
    w->corrupted++;
    trace(w, TRACE_CORRUPT, m, key, 1, 0, 0);
    return true;
}

static void fault_chunks(struct world *w)
{
    struct machine *m = &w->machines[sim_below(w, w->machine_count)];

    m->loses_chunks = true;
    begin(w, FAULT_CHUNKS, m->slot, 0, some_time(w));
}

/* If the other members compact their logs meanwhile, this leader's log reaches beyond the snapshot
 * that it will be sent, and contradicts it [hashicorp/raft#697]. */
static void fault_diverge(struct world *w)
{
    struct machine *m = machine_leader(w);
    uint64_t count = sim_between(w, 40, 300);
    uint64_t duration = sim_between(w, 4, 24) * w->config.election_ms * 1000;

    if (m == NULL || m->paused || revision_bump_is_pending(&m->shared))
        return;
    net_heal(w);
    fault_partition(w, 1u << m->slot);
    begin(w, FAULT_DIVERGE, m->slot, (unsigned)count, duration);
    for (uint64_t i = 0; i < count; i++) {
        struct entry *e = entry_new(RAFT_NOOP, 0);

        entry_finish(e);
        if (shared_propose(&m->shared, machine_ms(m), e, NULL) == 0)
            entry_unref(e);
    }
    machine_touched(m);
}

static void fault_begin(struct world *w, enum sim_fault f)
{
    if (f != FAULT_MEMBERS)
        fault_choices_begin(w, f);
    switch (f) {
    case FAULT_CRASH:
    case FAULT_POWER:
        fault_stop(w, f);
        break;
    case FAULT_KILL_ALL:
        if (sim_random_event(w, 300))
            fault_kill_all(w);
        break;
    case FAULT_PAUSE:
        fault_pause(w);
        break;
    case FAULT_PARTITION:
    case FAULT_RING:
    case FAULT_BRIDGE:
    case FAULT_ISOLATE:
        fault_cuts(w, f);
        break;
    case FAULT_ONE_WAY:
    case FAULT_FLAP:
    case FAULT_CLOG:
        fault_link(w, f);
        break;
    case FAULT_HUNG_DISK:
    case FAULT_NO_SPACE:
    case FAULT_IO_ERROR:
    case FAULT_KILL_AT_CALL:
        fault_disk(w, f);
        break;
    case FAULT_LOSE_DISK:
        operator_lose_disk(w, some_machine(w));
        break;
    case FAULT_CLOCK:
        fault_clock(w);
        break;
    case FAULT_MEMBERS:
        operator_step(w);
        break;
    case FAULT_TRANSFER:
        fault_transfer(w);
        break;
    case FAULT_MOVE:
        fault_move(w);
        break;
    case FAULT_CORRUPT:
        fault_corrupt(w);
        break;
    case FAULT_CHUNKS:
        fault_chunks(w);
        break;
    case FAULT_DIVERGE:
        fault_diverge(w);
        break;
    case FAULT_SLOW_DISK: /* during the whole run, by slow_sync */
    case FAULT_COUNT:
        break;
    }
}

/* One of those that are enabled in this run. */
static enum sim_fault any_fault(struct world *w)
{
    unsigned chosen = (unsigned)sim_fault_below(w, FAULT_COUNT);

    while ((w->config.faults & BIT(chosen)) == 0)
        chosen = (chosen + 1) % FAULT_COUNT;
    return (enum sim_fault)chosen;
}

void fault_next(struct world *w, uint32_t order)
{
    if (w->healed)
        return;
    if (order > 0) {
        w->choosing = w->script->faults[order - 1];
        fault_begin(w, w->choosing.fault);
    } else {
        fault_begin(w, any_fault(w));
        sim_push(w, sim_fault_below(w, 2 * w->config.fault_every) + 1, EVENT_FAULT, 0, 0, 0);
    }
    w->chooses = false; /* if the fault could not begin */
}

void fault_end(struct world *w, uint32_t number)
{
    const struct active_fault *d = &w->active_faults[number];

    trace(w, TRACE_FAULT_END, NULL, d->fault, d->a, d->b, 0);
    switch (d->fault) {
    case FAULT_PARTITION:
    case FAULT_RING:
    case FAULT_BRIDGE:
    case FAULT_ISOLATE:
    case FAULT_DIVERGE:
        if (d->generation == w->partition)
            net_heal(w);
        break;
    case FAULT_ONE_WAY:
        w->cut[d->a][d->b] = false;
        break;
    case FAULT_FLAP:
        w->cut[d->a][d->b] = w->cut[d->b][d->a] = false;
        break;
    case FAULT_CLOG:
        w->clog[d->a][d->b] = 0;
        break;
    case FAULT_NO_SPACE:
        w->machines[d->a].disk_full = false;
        break;
    case FAULT_CHUNKS:
        w->machines[d->a].loses_chunks = false;
        break;
    case FAULT_CLOCK:
        machine_clock(&w->machines[d->a], 1000);
        if (w->machines[d->a].up && !w->machines[d->a].paused)
            machine_touched(&w->machines[d->a]);
        break;
    case FAULT_CRASH:
    case FAULT_POWER:
    case FAULT_KILL_ALL:
    case FAULT_PAUSE:
    case FAULT_SLOW_DISK:
    case FAULT_HUNG_DISK:
    case FAULT_IO_ERROR:
    case FAULT_MEMBERS:
    case FAULT_TRANSFER:
    case FAULT_MOVE:
    case FAULT_CORRUPT:
    case FAULT_KILL_AT_CALL:
    case FAULT_LOSE_DISK:
    case FAULT_COUNT:
        break;
    }
}
