/* reads.c -- linearizable reads without log entries (ReadIndex) [thesis 6.4]. The state is a few
 * integers, however many reads are waiting.
 *
 * Every read gets a ticket, which is an increasing number. A leader sends its newest ticket in
 * each append as `round`, and the peer returns it in its response. Once a quorum has returned
 * ticket t, no later leader can have been elected before t was issued, so the current commit index
 * covers every entry that was committed by then. Every read with a ticket up to t may therefore be
 * served at the current commit index. A follower sends one ReadIndex request for all its tickets,
 * and the response for the newest ticket confirms them all.
 *
 * A ticket is lost (its read has failed), ready (confirmed at an index), or waiting:
 *
 *     .... lost .... | ready at 90 | ready at 97 | .... waiting .... ticket
 *
 * Batches of ready tickets keep their own indexes until those are applied: if each later round
 * raised the index that a waiting read needs, the store would never reach it under load.
 *
 * Appends that are due anyway carry the newest ticket. A message just for reads is sent at once if
 * none is in flight, and otherwise READ_OVERLAP_MS after the last. Waiting for the response instead
 * would cost a read half a round trip on average. */
#include "raft/core.h"
#include "raft/limits.h"

static uint64_t ready_until(const struct raft *r)
{
    return r->ready_count == 0 ? 0 : r->ready[r->ready_count - 1].until;
}

/* Returns the newest ticket that is ready or lost. */
static uint64_t resolved_until(const struct raft *r)
{
    return max(ready_until(r), r->lost);
}

static bool waiting(const struct raft *r)
{
    return r->ticket > resolved_until(r);
}

/* Marks the waiting tickets as lost, because the leader has changed. Ready tickets stay ready,
 * because their indexes remain valid. */
void reads_lose(struct raft *r)
{
    r->lost = r->ticket;
    r->round = r->ticket;
    r->confirmed = r->ticket;
    r->requested = 0;
}

/* Merges the oldest batches that the store has already applied: their reads can be served at
 * once. */
static void merge_applied(struct raft *r)
{
    unsigned joined = 0;

    while (joined + 1 < r->ready_count && r->ready[joined + 1].index <= r->applied) {
        if (r->ready[joined].until == r->ready[joined + 1].after)
            r->ready[joined + 1].after = r->ready[joined].after;
        joined++;
    }
    r->ready_count -= joined;
    for (unsigned i = 0; joined > 0 && i < r->ready_count; i++)
        r->ready[i] = r->ready[i + joined];
}

static bool continues(const struct ready *batch, const struct ready *previous)
{
    return batch->index == previous->index && batch->after == previous->until;
}

/* Marks the waiting tickets up to `until` as ready: their reads may be served once `index` is
 * applied. */
static void ready(struct raft *r, uint64_t until, raft_index index)
{
    struct ready batch = {.after = resolved_until(r), .until = until, .index = index};

    if (until <= batch.after)
        return;
    merge_applied(r);
    if (r->ready_count > 0) {
        struct ready *newest = &r->ready[r->ready_count - 1];

        batch.index = max(index, newest->index);
        if (r->ready_count == RAFT_READY_MAX || continues(&batch, newest)) {
            newest->until = until;
            newest->index = batch.index;
            return;
        }
    }
    r->ready[r->ready_count++] = batch;
}

uint64_t reads_new_ticket(struct raft *r)
{
    if (r->leader == 0)
        return 0;
    if (r->expire_ticket <= resolved_until(r)) {
        r->expire_ticket = r->ticket + 1;
        r->expire_at = r->now + r->election_ms;
    }
    r->ticket++;
    if (r->role == RAFT_LEADER)
        reads_confirm(r);
    return r->ticket;
}

uint64_t raft_read(struct raft *r, raft_time now)
{
    INPUT(r, .verb = RAFT_DO_READ, .now = now);
    return reads_new_ticket(r);
}

enum raft_read_state raft_read_poll(const struct raft *r, uint64_t ticket, raft_index *index)
{
    for (unsigned i = 0; i < r->ready_count; i++)
        if (ticket > r->ready[i].after && ticket <= r->ready[i].until) {
            *index = r->ready[i].index;
            return RAFT_READ_READY;
        }
    if (ticket > resolved_until(r) && ticket <= r->ticket)
        return RAFT_READ_WAIT;
    return RAFT_READ_LOST;
}

raft_time reads_overlap_at(const struct raft *r, raft_time repeat_at)
{
    const raft_time sent_at = repeat_at - min(r->heartbeat_ms, repeat_at);

    return sent_at + READ_OVERLAP_MS;
}

/* ---- a leader ---- */

static uint64_t responded_round(const struct progress *p)
{
    return p->round;
}

/* Returns whether this leader and `p` together form a quorum. A ReadIndex request from `p` then
 * serves as a read round by itself. The peer was in this term when it sent the request, and the
 * leader still is, so no later leader had been elected by then. Every entry that was committed when
 * the peer sent the request is therefore committed on this leader by now. */
static bool is_quorum_with(const struct raft *r, const struct progress *p)
{
    const struct raft_config *c = config_in_force(r);

    return config_has_voter(c, r->self) && config_has_voter(c, p->id) && config_quorum(c) <= 2;
}

/* A leader does not know the commit index of its predecessors until an entry of its own term is
 * committed. */
static bool knows_commit(const struct raft *r)
{
    return committed_in_this_term(r) || MUTANT(READ_BEFORE_COMMIT);
}

void reads_confirm(struct raft *r)
{
    uint64_t responded = MUTANT(READ_WITHOUT_ROUND) ? r->ticket : quorum_of(r, r->ticket, responded_round);

    r->confirmed = max(r->confirmed, responded);
    if (r->confirmed >= r->round && r->ticket > r->confirmed)
        r->round = r->ticket; /* no round is in flight, so start one for all waiting reads */
    if (knows_commit(r))
        ready(r, r->confirmed, r->commit);
}

enum raft_read_state reads_request_state(const struct raft *r, const struct progress *p, raft_index *index)
{
    if (p->read_index == 0)
        return raft_read_poll(r, p->own_ticket, index);
    *index = p->read_index;
    return RAFT_READ_READY;
}

/* The leader handles one ReadIndex request per peer at a time. If the peer repeats its request
 * meanwhile, it receives the response to the first one, unless that needed no read round. */
void reads_handle_request(struct raft *r, struct progress *p, uint64_t ticket)
{
    raft_index index;

    if (!p->member || p->forgot || ticket == 0)
        return;
    const bool supersedes = p->read_index != 0 && ticket > p->read_ticket;
    const bool has_earlier_request = p->read_ticket != 0 && !supersedes;
    if (has_earlier_request && reads_request_state(r, p, &index) != RAFT_READ_LOST)
        return;
    p->read_ticket = ticket;
    p->read_index = 0;
    p->own_ticket = 0;
    if (is_quorum_with(r, p) && knows_commit(r))
        p->read_index = r->commit;
    if (p->read_index == 0)
        p->own_ticket = reads_new_ticket(r); /* the leader reads on behalf of the peer */
}

raft_time reads_response_due(const struct raft *r, const struct progress *p)
{
    raft_index index;

    if (r->role != RAFT_LEADER || p->read_ticket == 0)
        return RAFT_NEVER;
    return reads_request_state(r, p, &index) == RAFT_READ_READY ? 0 : RAFT_NEVER;
}

/* ---- a follower ---- */

raft_time reads_request_due(const struct raft *r, const struct progress *p)
{
    if (r->role == RAFT_LEADER || p->id != r->leader || !waiting(r))
        return RAFT_NEVER;
    if (r->requested <= resolved_until(r))
        return 0;
    return r->requested < r->ticket ? reads_overlap_at(r, r->request_at) : r->request_at;
}

void reads_handle_response(struct raft *r, const struct raft_message *m)
{
    if (r->role == RAFT_LEADER || m->from != r->leader || m->read.ticket > r->ticket)
        return;
    /* The leader may have ignored a later request while it handled this one. */
    if (m->read.ticket > resolved_until(r) && m->read.ticket < r->requested)
        r->requested = 0;
    ready(r, MUTANT(READ_OLD_RESPONSE) ? r->ticket : m->read.ticket, m->read.index);
}

/* ---- time ---- */

/* A ticket waits for one to two election timeouts. Once per election timeout, the tickets that were
 * already waiting at the previous check (up to expire_ticket) are marked as lost. */
void reads_tick(struct raft *r)
{
    if (!waiting(r) || r->now < r->expire_at)
        return;
    if (r->expire_ticket > resolved_until(r))
        r->lost = r->expire_ticket;
    r->expire_ticket = r->ticket;
    r->expire_at = r->now + r->election_ms;
}

raft_time reads_tick_due(const struct raft *r)
{
    return waiting(r) ? r->expire_at : RAFT_NEVER;
}
