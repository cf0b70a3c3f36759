/* check_time.c -- a long time goes on under the next leader (server/state/elapsed.h).
 *
 * A key has served the time between two commands of one leader if both are committed, and its
 * countdown ran at both. No leader may give it more than the rest, and a leader is due to propose
 * a command at least once in a period. Together the two rules bound what a change of leader costs,
 * however late threads and disks are.
 *
 * check_keys.c objects when a key ends early. Few keys live to their end, so countdowns and the
 * counter are checked here before it comes to that. */
#include <inttypes.h>
#include <sys/param.h>

#include "base/check.h"
#include "sim.h"

#define NS_PER_MS 1000000u

bool time_is_long(const struct world *w, uint64_t ttl_ms)
{
    return ttl_ms > (w->config.short_ttl_ms != 0 ? w->config.short_ttl_ms : COUNTDOWNS_SHORT_MS);
}

static struct version *newest(const struct world *w, unsigned key)
{
    return model_version(&w->checker.keys[key], UINT64_MAX);
}

/* The rest of the leader's countdown for the newest version of a key; 0: it has none. */
static uint64_t left_ms(struct machine *m, unsigned key)
{
    const struct version *v = newest(m->world, key);
    const struct countdowns *c = &m->shared.countdowns;
    uint8_t value[SIM_KEPT_MAX];
    struct record r;

    if (v == NULL || v->record.ttl_ms == 0 || v->since > m->seen.applied)
        return 0;
    if (c->term != m->seen.term || c->search_at != 0)
        return 0;
    r = store_record_show(key, &v->record, value);
    return countdowns_left_ms(&m->shared, machine_ms(m), &r);
}

/* ---- after each event at a leader ---- */

static void note_proposals(struct machine *m, uint32_t counting)
{
    struct checker *c = &m->world->checker;
    const raft_index last = raft_status(m->shared.raft).last;

    m->times.last = MAX(m->times.last, m->seen.base.index); /* a revision bump proposes nothing */
    for (; m->times.last < last; m->times.last++) {
        if (c->proposal_count == c->proposal_capacity) {
            c->proposal_capacity = 2 * c->proposal_capacity + 256;
            c->proposals = xrealloc(c->proposals, c->proposal_capacity * sizeof *c->proposals);
        }
        c->proposals[c->proposal_count++] = (struct proposal){.pos = {m->times.last + 1, m->seen.term},
                                                              .at = machine_ms(m),
                                                              .sent = fastest_clock(m->world),
                                                              .applied = m->seen.applied,
                                                              .counting = counting};
        m->times.quiet_since = machine_ms(m);
    }
}

/* `begin` is by fastest_clock. A countdown ends only after its last millisecond. */
static void check_enough_left(struct machine *m, unsigned key, uint64_t left, uint64_t begin)
{
    const uint64_t ttl_ms = newest(m->world, key)->record.ttl_ms;
    const uint64_t passed = fastest_clock(m->world) - begin;

    if (passed + (left + 1) * NS_PER_MS < ttl_ms * NS_PER_MS)
        sim_fail(m->world, "never early", "m%u leaves k%u %" PRIu64 " of %" PRIu64 " ms after %" PRIu64 " ms",
                 m->slot + 1, key, left, ttl_ms, passed / NS_PER_MS);
}

static void check_long_time(struct machine *m, unsigned key, uint64_t left)
{
    const struct version *v = newest(m->world, key);

    /* A leader that is deposed without knowing it has not seen what its successor has. */
    if (m->seen.term < m->world->checker.last_command.pos.term)
        return;
    check_enough_left(m, key, left, v->sent);
    if ((m->times.renewed & 1u << key) == 0 && (int64_t)left + v->served_ms > (int64_t)v->record.ttl_ms)
        sim_fail(m->world, "not late",
                 "m%u gives k%u another %" PRIu64 " ms, though it has served %" PRId64 " of %" PRIu64 " ms",
                 m->slot + 1, key, left, v->served_ms, v->record.ttl_ms);
}

static void check_period(struct machine *m)
{
    const struct shared *s = &m->shared;
    const raft_time latest = MAX(m->times.quiet_since + 1 + s->elapsed_period_ms, s->countdowns.elapsed.retry_at);

    if (shared_is_ending(s) || integrity_is_quarantined(s))
        return;
    if (elapsed_due(s) > latest || expirer_ops.due(s, 0) > latest)
        sim_fail(m->world, "not late", "m%u is not due to log its time within a period", m->slot + 1);
}

static bool goes_on(const struct machine *m, unsigned key)
{
    const uint64_t ttl_ms = newest(m->world, key)->record.ttl_ms;

    return time_is_long(m->world, ttl_ms);
}

void check_times(struct machine *m)
{
    const struct renewal_list *waiting = &m->shared.countdowns.renewals;
    uint32_t counting = 0;

    if (m->seen.role != RAFT_LEADER)
        return;
    if (m->times.term != m->seen.term)
        m->times = (struct times_seen){.term = m->seen.term, .last = m->seen.last};
    for (const struct renewal *r = LIST_FIRST(waiting); r != NULL; r = LIST_NEXT(r, link))
        m->times.renewed |= 1u << key_number(r->name.key);
    for (unsigned key = 0; key < m->world->config.keys; key++) {
        const uint64_t left = left_ms(m, key);

        if (left == 0)
            continue;
        if (!goes_on(m, key)) {
            check_enough_left(m, key, left, m->world->checker.terms[m->seen.term].elected);
            continue;
        }
        counting |= 1u << key;
        check_long_time(m, key, left);
    }
    if ((counting & ~m->times.counting) != 0)
        m->times.quiet_since = machine_ms(m);
    m->times.counting = counting;
    note_proposals(m, counting);
    if (counting != 0)
        check_period(m);
}

/* ---- for each committed command ---- */

struct proposal time_of_proposal(const struct world *w, struct raft_pos pos)
{
    for (uint64_t i = w->checker.proposal_count; i > 0; i--) {
        const struct proposal *p = &w->checker.proposals[i - 1];

        if (p->pos.index == pos.index && p->pos.term == pos.term)
            return *p;
    }
    return (struct proposal){.pos = pos, .sent = fastest_clock(w)}; /* the log began with it */
}

/* Each stretch of served time may lose a millisecond at its beginning. */
static void serve(struct world *w, const struct proposal *from, const struct proposal *to)
{
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++) {
        struct version *v = newest(w, key);

        if ((from->counting & to->counting & 1u << key) == 0 || v->since > from->applied)
            continue;
        v->served_ms += (int64_t)(to->at - from->at) - (v->served_until != from->pos.index);
        v->served_until = to->pos.index;
    }
}

/* Since any earlier command it has gained no more than the fastest clock, but for rounding. */
static void check_counter(struct world *w, const struct proposal *p, const struct command *c)
{
    const uint64_t counter_ms = MAX(w->checker.model.metadata.elapsed_ms, c->envelope.elapsed_ms);
    const int64_t uncounted = (int64_t)p->sent - (int64_t)(counter_ms * NS_PER_MS);

    if (uncounted + NS_PER_MS < w->checker.uncounted)
        sim_fail(w, "never early", "the counter of entry %" PRIu64 " is %" PRId64 " ms ahead of all clocks",
                 p->pos.index, (w->checker.uncounted - uncounted) / NS_PER_MS);
    if (p->at != 0)
        w->checker.uncounted = MAX(w->checker.uncounted, uncounted);
}

void check_elapsed(struct world *w, const struct proposal *p, const struct command *c)
{
    struct checker *checker = &w->checker;

    check_counter(w, p, c);
    if (c->has_envelope && p->pos.term == checker->last_command.pos.term)
        serve(w, &checker->last_command, p);
    checker->last_command = *p;
    if (w->tally.long_sets == 0 && (c->envelope.elapsed_ms != 0 || c->op == COMMAND_ELAPSED))
        sim_fail(w, "elapsed", "entry %" PRIu64 " logs the time, though no key has had a long one", p->pos.index);
}
