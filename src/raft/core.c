/* core.c -- the code that all roles share: startup, the election timer, terms, the commit index,
 * and the dispatch of ticks and messages. */
#include <stdlib.h>
#include <string.h>

#include "raft/core.h"

/* ---- random numbers: PCG32 (O'Neill, 2014), seeded by the caller for replays ---- */

static uint32_t rng_next(struct raft *r)
{
    uint64_t old = r->rng_state;
    uint32_t shifted = (uint32_t)(((old >> 18) ^ old) >> 27);
    uint32_t rot = (uint32_t)(old >> 59);

    r->rng_state = old * UINT64_C(6364136223846793005) + r->rng_stream;
    return (shifted >> rot) | (shifted << ((32 - rot) & 31));
}

static void rng_seed(struct raft *r, uint64_t seed)
{
    r->rng_state = 0;
    r->rng_stream = r->self << 1 | 1; /* members with the same seed still differ */
    rng_next(r);
    r->rng_state += seed;
    rng_next(r);
}

/* ---- the election timer ---- */

void timer_reset(struct raft *r)
{
    r->election_at = r->now + r->election_ms + rng_next(r) % r->election_ms; /* [paper 5.2] */
}

/* Returns whether `m` starts an election before this member does. Voters take turns in ID order,
 * except for the lost leader and for `loser`, which has had its turn. */
static bool has_earlier_turn(const struct raft *r, const struct raft_member *m, raft_id loser)
{
    if (m->role != RAFT_VOTER || m->id == r->leader || m->id == loser)
        return false;
    return m->id < r->self;
}

/* The voters start elections one after another, so that they do not split the votes. */
void timer_stagger(struct raft *r, raft_time first, raft_id loser)
{
    const struct raft_config *c = config_in_force(r);
    raft_time at = first;

    for (unsigned i = 0; i < c->count; i++)
        if (has_earlier_turn(r, &c->members[i], loser))
            at += 1 + r->election_ms / RAFT_STAGGER_PART;
    r->election_at = min(r->election_at, at);
}

/* ---- start ---- */

struct raft *raft_new(raft_id self, uint64_t seed, raft_time election_ms, raft_time heartbeat_ms)
{
    struct raft *r = calloc(1, sizeof *r);

    assert(self != 0);
    assert(heartbeat_ms > 0);
    assert(heartbeat_ms < election_ms);
    if (r == NULL)
        return NULL;
    r->self = self;
    r->election_ms = election_ms;
    r->heartbeat_ms = heartbeat_ms;
    r->role = RAFT_FOLLOWER;
    r->seen = &r->seen_before;
    rng_seed(r, seed);
    /* Read tickets start at a random number, so that a late response to a read from before a
     * restart does not match a read from after it. */
    r->ticket = (uint64_t)rng_next(r) << 20 | 1;
    reads_lose(r);
    return r;
}

void raft_free(struct raft *r)
{
    if (r != NULL)
        free(r->terms.heap);
    free(r);
}

void raft_recover(struct raft *r, struct raft_hard_state hard, struct raft_pos base, const struct raft_config *c,
                  raft_index config_index)
{
    r->term = hard.term;
    r->vote = MUTANT(FORGET_VOTE) ? 0 : hard.vote;
    r->saved = hard;
    terms_reset(&r->terms, base);
    r->keep = base;
    r->kept = base.index;
    r->committed = (struct indexed_config){.config = *c, .index = config_index};
    r->latest = r->committed;
}

bool raft_recover_run(struct raft *r, struct raft_pos first)
{
    assert(first.index > r->terms.last);
    assert(first.index == r->terms.base.index + 1 || r->terms.count > 0);
    if (!terms_reserve(&r->terms, first.term))
        return false;
    r->terms.last = first.index - 1;
    terms_append(&r->terms, first.term);
    return true;
}

void raft_recover_config(struct raft *r, raft_index index, const struct raft_config *c)
{
    if (index <= r->latest.index)
        return; /* the store already has this configuration or a later one */
    r->committed = r->latest;
    r->latest = (struct indexed_config){.config = *c, .index = index};
}

void raft_start(struct raft *r, raft_time now, raft_index last, raft_index applied)
{
    r->now = now;
    assert(last >= r->terms.last);
    assert(last == r->terms.base.index || r->terms.count > 0);
    r->terms.last = last;
    assert(applied >= r->terms.base.index);
    assert(applied <= last);
    terms_trim(&r->terms, applied, terms_last(&r->terms).term);
    if (terms_last(&r->terms).term > r->term)
        /* The member crashed after installing a snapshot, before it saved the snapshot's term. */
        term_raise(r, terms_last(&r->terms).term);
    r->durable = last;
    r->writing = last;
    r->commit = applied;
    r->applied = applied;
    r->applying = applied;
    r->store_durable = r->terms.base.index;
    peers_sync(r);
    config_committed(r);
    timer_reset(r);
    if (is_voter(r) && !has_other_voters(r))
        election_timeout(r); /* no other member can become leader, so do not wait */
}

/* ---- events ---- */

/* Queues an event. If the ring buffer is full, the oldest event is dropped. */
static void push_event(struct raft *r, struct raft_event e)
{
    r->events[(r->event_head + r->event_count) % RAFT_EVENTS_MAX] = e;
    if (r->event_count == RAFT_EVENTS_MAX)
        r->event_head = (r->event_head + 1) % RAFT_EVENTS_MAX;
    else
        r->event_count++;
}

void raft_queue_event(struct raft *r, enum raft_event_type type, raft_id peer, raft_index index)
{
    push_event(r, (struct raft_event){.type = type, .term = r->term, .peer = peer, .index = index});
}

void raft_queue_vote_event(struct raft *r, enum raft_event_type type, raft_id peer, unsigned votes)
{
    push_event(r, (struct raft_event){.type = type, .term = r->term, .peer = peer, .votes = votes});
}

bool raft_next_event(struct raft *r, struct raft_event *e)
{
    if (r->event_count == 0)
        return false;
    *e = r->events[r->event_head];
    r->event_head = (r->event_head + 1) % RAFT_EVENTS_MAX;
    r->event_count--;
    return true;
}

/* ---- terms [paper 5.1] ---- */

bool term_jumps_too_far(const struct raft *r, raft_term term)
{
    return term > r->term && term - r->term > RAFT_TERM_JUMP_MAX;
}

/* Drops the unsent responses and TimeoutNow requests, which belong to the old term. */
static void drop_pending_responses(struct raft *r)
{
    for (unsigned i = 0; i < r->peer_count; i++) {
        struct progress *p = &r->peers[i];

        memset(&p->voted, 0, sizeof p->voted);
        memset(&p->ack, 0, sizeof p->ack);
        p->timeout_now = false;
    }
}

void term_raise(struct raft *r, raft_term term)
{
    assert(term > r->term);
    if (r->role == RAFT_LEADER)
        leader_end(r);
    r->role = RAFT_FOLLOWER;
    r->term = term;
    r->vote = 0;
    r->leader = 0;
    r->matched = 0; /* the log of the new leader may differ from the old one's */
    drop_pending_responses(r);
    reads_lose(r);
}

void become_follower(struct raft *r, raft_term term, raft_id leader)
{
    bool changes = term > r->term || r->role != RAFT_FOLLOWER || r->leader != leader;

    if (term > r->term)
        term_raise(r, term);
    if (r->role == RAFT_LEADER)
        leader_end(r);
    if (r->leader != leader)
        reads_lose(r);
    r->role = RAFT_FOLLOWER;
    r->leader = leader;
    if (leader != 0)
        r->tries = 0;
    if (changes)
        raft_queue_event(r, RAFT_EVENT_FOLLOWER, leader, 0);
}

/* ---- inputs ---- */

raft_time raft_tick_due(const struct raft *r)
{
    raft_time due = reads_tick_due(r);

    if (r->role == RAFT_LEADER)
        return min(due, leader_due(r));
    /* A member that may not become leader needs its election timer only to notice that the current
     * leader has gone silent. */
    if (may_lead(r) || r->leader != 0)
        due = min(due, r->election_at);
    return due;
}

void raft_tick(struct raft *r, raft_time now)
{
    INPUT(r, .verb = RAFT_DO_TICK, .now = now);
    reads_tick(r);
    if (r->role == RAFT_LEADER)
        leader_tick(r);
    else if (r->now >= r->election_at)
        election_timeout(r);
}

/* Returns whether `id` is a member, or was removed recently and still receives appends. */
static bool is_known_peer(const struct raft *r, raft_id id)
{
    const struct progress *p = progress_find_const(r, id);

    return p != NULL && (p->member || p->removed_at != 0);
}

/* Applies the term rules to a message: adopts a higher term, and rejects a leader of an older term.
 * Returns true if the message must be handled, because it has the current term or is exempt from
 * these rules. */
static bool of_our_term(struct raft *r, const struct raft_message *m)
{
    const bool from_leader = m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_SNAPSHOT;
    const bool responds_to_prevote = m->type == RAFT_REQUEST_VOTE_RESPONSE && m->vote_response.pre;

    if (m->type == RAFT_REQUEST_VOTE)
        return true; /* election_handle_request has its own rules for terms */
    if (responds_to_prevote && m->vote_response.granted)
        return true; /* a granted pre-vote carries the term that was requested */
    if (responds_to_prevote && m->term < r->term)
        return true; /* a denied pre-vote may come from an older term */
    if (m->term > r->term) {
        if (!from_leader && !is_known_peer(r, m->from))
            return false; /* ignore a non-member's response, including its term */
        if (MUTANT(KEEP_TERM) && !from_leader)
            return false;
        become_follower(r, m->term, 0);
    }
    if (m->term < r->term && from_leader && m->from != r->leader)
        follower_refuse_term(r, m->from);
    return m->term == r->term;
}

void raft_receive(struct raft *r, raft_time now, const struct raft_message *m, struct raft_taken *taken)
{
    INPUT(r, .verb = RAFT_DO_RECEIVE, .now = now, .message = m);
    *taken = (struct raft_taken){};
    if (m->to != r->self || m->from == 0 || m->from == r->self)
        return;
    if (m->term == 0 || term_jumps_too_far(r, m->term))
        return;
    if (!of_our_term(r, m))
        return;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        election_handle_request(r, m);
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        election_handle_response(r, m);
        break;
    case RAFT_APPEND_ENTRIES:
        follower_append(r, m, taken);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        leader_handle_response(r, m);
        break;
    case RAFT_SNAPSHOT:
        follower_offered(r, m->from, m->term, m->snapshot.pos);
        break;
    case RAFT_READ_INDEX:
        if (r->role == RAFT_LEADER && progress_find_const(r, m->from) != NULL)
            reads_handle_request(r, progress_find(r, m->from), m->read.ticket);
        break;
    case RAFT_READ_INDEX_RESPONSE:
        reads_handle_response(r, m);
        break;
    case RAFT_TIMEOUT_NOW:
        follower_timeout_now(r, m);
        break;
    }
}

void raft_contact(struct raft *r, raft_time now, raft_id peer)
{
    INPUT(r, .verb = RAFT_DO_CONTACT, .now = now, .peer = peer);
    if (r->role == RAFT_LEADER)
        leader_contact(r, peer);
    else
        follower_contact(r, peer);
}

/* ---- the log and the commit index ---- */

bool log_reserve_term(struct raft *r, raft_term term)
{
    if (terms_trim(&r->terms, r->applied, term))
        progress_compacted(r); /* a peer that needs those entries gets a snapshot */
    return terms_reserve(&r->terms, term);
}

void log_truncate(struct raft *r, raft_index first, raft_id leader)
{
    assert(first > r->commit);
    assert(r->role != RAFT_LEADER);
    terms_truncate(&r->terms, first);
    r->matched = min(r->matched, first - 1);
    if (!MUTANT(DURABLE_STAYS))
        r->durable = min(r->durable, first - 1);
    if (!MUTANT(LATE_WRITE_VOUCHES))
        r->writing = min(r->writing, first - 1);
    config_truncated(r, first);
    raft_queue_event(r, RAFT_EVENT_TRUNCATED, leader, first);
}

bool committed_in_this_term(const struct raft *r)
{
    return terms_at(&r->terms, r->commit) == r->term;
}

void commit_to(struct raft *r, raft_index index)
{
    if (index <= r->commit)
        return;
    assert(index <= r->terms.last);
    r->commit = index;
    config_committed(r);
}
