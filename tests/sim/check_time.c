/* check_time.c -- a long time goes on under the next leader (server/state/elapsed.h).
 *
 * A key has served the time between two commands of one leader if both are committed, and its
 * countdown ran at both. No leader may give it more than the rest, and a leader is due to propose
 * a command at least once in a period. Together the two rules bound what a change of leader costs,
 * however late threads and disks are. check_keys.c has the rule that no key ends early. */
#include <inttypes.h>
#include <sys/param.h>

#include "base/check.h"
#include "sim.h"

bool time_is_long(const struct world *w, uint64_t ttl_ms)
{
    return ttl_ms > (w->config.short_ttl_ms != 0 ? w->config.short_ttl_ms : COUNTDOWNS_SHORT_MS);
}

static struct version *newest(const struct world *w, unsigned key)
{
    return model_version(&w->checker.keys[key], UINT64_MAX);
}

/* The rest of the leader's countdown for a key with a long time; 0: it has no such countdown. */
static uint64_t left_ms(struct machine *m, unsigned key)
{
    const struct version *v = newest(m->world, key);
    const struct countdowns *c = &m->shared.countdowns;
    uint8_t value[8];
    struct record r;

    if (v == NULL || !time_is_long(m->world, v->record.ttl_ms) || v->since > m->seen.applied)
        return 0;
    if (c->term != m->seen.term || c->search_at != 0 || m->shared.changeover.format < FORMAT_HISTORY)
        return 0;
    r = store_record_show(key, &v->record, value);
    return countdowns_left_ms(&m->shared, machine_ms(m), &r);
}

/* ---- after each event at a leader ---- */

static void note_proposals(struct machine *m, uint32_t counting)
{
    struct checker *c = &m->world->checker;
    const raft_index last = raft_status(m->shared.raft).last;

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

static void check_left(struct machine *m, unsigned key, uint64_t left)
{
    const struct version *v = newest(m->world, key);

    /* A leader that is deposed without knowing it has not counted what its successor has. */
    if (m->seen.term < m->world->checker.last_command.pos.term)
        return;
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
        counting |= 1u << key;
        check_left(m, key, left);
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

void check_elapsed(struct world *w, const struct proposal *p, const struct command *c)
{
    struct checker *checker = &w->checker;

    if (c->has_envelope && p->pos.term == checker->last_command.pos.term)
        serve(w, &checker->last_command, p);
    checker->last_command = *p;
    if (w->tally.long_sets == 0 && (c->envelope.elapsed_ms != 0 || c->op == COMMAND_ELAPSED))
        sim_fail(w, "elapsed", "entry %" PRIu64 " logs the time, though no key has had a long one", p->pos.index);
}
