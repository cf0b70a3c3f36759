/* core.c -- start, terms, and what the tasks for log and store have to do. */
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

void timer_reset(struct raft *r)
{
    r->election_at = r->now + r->election_ms + rng_next(r) % r->election_ms; /* [paper 5.2] */
}

/* The voters start elections one after another, so that they do not split the votes. */
void timer_in_turn(struct raft *r, raft_time first, raft_id loser)
{
    const struct raft_config *c = config_in_force(r);
    raft_time at = first;

    for (const struct raft_member *m = c->members; m < c->members + c->count; m++) {
        if (m->role == RAFT_VOTER && m->id < r->self && m->id != r->leader && m->id != loser)
            at += 1 + r->election_ms / TURN_PART;
    }
    r->election_at = least(r->election_at, at);
}

/* ---- start ---- */

struct raft *raft_new(raft_id self, uint64_t seed, raft_time election_ms, raft_time heartbeat_ms)
{
    struct raft *r = calloc(1, sizeof *r);

    assert(r != NULL);
    assert(self != 0);
    assert(heartbeat_ms > 0);
    assert(heartbeat_ms < election_ms);
    r->self = self;
    r->election_ms = election_ms;
    r->heartbeat_ms = heartbeat_ms;
    r->role = RAFT_FOLLOWER;
    r->seen = &r->seen_before;
    r->rng_stream = self << 1 | 1; /* members with the same seed still differ */
    r->rng_state = r->rng_stream + seed;
    rng_next(r);
    /* Tickets differ from those before a restart: a late response to a read from before the crash
     * must not match a read of this run. */
    r->ticket = (uint64_t)rng_next(r) << 20 | 1;
    reads_lose(r);
    return r;
}

void raft_free(struct raft *r)
{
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
    r->committed = (struct placed_config){*c, config_index};
    r->latest = r->committed;
}

void raft_recover_run(struct raft *r, struct raft_pos first)
{
    assert(first.index > r->terms.last);
    assert(first.index == r->terms.base.index + 1 || r->terms.count > 0);
    r->terms.last = first.index - 1;
    if (terms_full(&r->terms, first.term))
        terms_forget_run(&r->terms);
    terms_append(&r->terms, first.term);
}

void raft_recover_config(struct raft *r, raft_index index, const struct raft_config *c)
{
    if (index <= r->latest.index)
        return; /* the store has it already */
    r->committed = r->latest;
    r->latest = (struct placed_config){*c, index};
}

void raft_start(struct raft *r, raft_time now, raft_index last, raft_index applied)
{
    r->now = now;
    assert(last >= r->terms.last);
    assert(last == r->terms.base.index || r->terms.count > 0);
    r->terms.last = last;
    assert(applied >= r->terms.base.index);
    assert(applied <= last);
    if (terms_last(&r->terms).term > r->term)
        /* A crash came between an installed snapshot and its term. */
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
        election_timeout(r); /* no other member can lead: do not wait */
}

/* ---- terms [paper 5.1] ---- */

void raft_note(struct raft *r, enum raft_event_type type, raft_id peer, raft_index index)
{
    struct raft_event *e = &r->events[(r->event_head + r->event_count) % EVENTS_MAX];

    if (r->event_count == EVENTS_MAX)
        r->event_head = (r->event_head + 1) % EVENTS_MAX;
    else
        r->event_count++;
    *e = (struct raft_event){.type = type, .term = r->term, .peer = peer, .index = index};
}

bool raft_next_event(struct raft *r, struct raft_event *e)
{
    if (r->event_count == 0)
        return false;
    *e = r->events[r->event_head];
    r->event_head = (r->event_head + 1) % EVENTS_MAX;
    r->event_count--;
    return true;
}

bool hard_state_saved(const struct raft *r)
{
    return r->saved.term == r->term && r->saved.vote == r->vote;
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
    /* Pending responses belong to the old term. */
    for (struct progress *p = r->peers; p < r->peers + r->peer_count; p++) {
        memset(&p->voted, 0, sizeof p->voted);
        memset(&p->ack, 0, sizeof p->ack);
        p->timeout_now = false;
    }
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
    r->tries = leader != 0 ? 0 : r->tries;
    if (changes)
        raft_note(r, RAFT_EVENT_FOLLOWER, leader, 0);
}

/* ---- inputs ---- */

raft_time raft_tick_due(const struct raft *r)
{
    raft_time due = reads_tick_due(r);

    if (r->role == RAFT_LEADER)
        return least(due, leader_due(r));
    /* A member that may not lead only notices that its leader is silent. */
    if (may_lead(r) || r->leader != 0)
        due = least(due, r->election_at);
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

/* True if the message is of the current term, which it may have raised. */
static bool of_our_term(struct raft *r, const struct raft_message *m)
{
    bool from_leader = m->type == RAFT_APPEND || m->type == RAFT_SNAPSHOT;

    if (m->type == RAFT_VOTED && m->voted.pre && (m->voted.granted || m->term < r->term))
        /* A grant has the term that was asked for; a refusal may come from an older one. */
        return true;
    if (m->term > r->term) {
        /* Responses of non-members are ignored, and so is their term. */
        const struct progress *p = progress_look(r, m->from);

        if (!from_leader && (p == NULL || (!p->member && p->removed_at == 0)))
            return false;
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
    *taken = (struct raft_taken){.first = 0};
    if (m->to != r->self || m->from == 0 || m->from == r->self || m->term == 0)
        return;
    if (m->term > r->term && m->term - r->term > RAFT_TERM_JUMP_MAX)
        return;
    if (m->type != RAFT_VOTE && !of_our_term(r, m)) /* a vote has its own rules for terms */
        return;
    switch (m->type) {
    case RAFT_VOTE:
        election_asked(r, m);
        break;
    case RAFT_VOTED:
        election_answered(r, m);
        break;
    case RAFT_APPEND:
        follower_append(r, m, taken);
        break;
    case RAFT_APPENDED:
        leader_answered(r, m);
        break;
    case RAFT_SNAPSHOT:
        follower_offered(r, m->from, m->term, m->snapshot.pos);
        break;
    case RAFT_READ_INDEX:
        if (r->role == RAFT_LEADER && progress_look(r, m->from) != NULL)
            reads_asked(r, progress_find(r, m->from), m->read.ticket);
        break;
    case RAFT_READ_INDEX_RESPONSE:
        reads_answered(r, m);
        break;
    case RAFT_TIMEOUT_NOW:
        follower_timeout_now(r, m);
        break;
    }
}

/* ---- the log and the commit index ---- */

bool log_room_for_term(struct raft *r, raft_term term)
{
    if (!terms_full(&r->terms, term))
        return true;
    /* The oldest run may be deleted once the store has it. A peer that needs those entries then
     * gets a snapshot. */
    if (r->terms.runs[(r->terms.head + 1) % TERMS_MAX].index - 1 > r->applied)
        return false;
    terms_forget_run(&r->terms);
    progress_compacted(r);
    return true;
}

void log_truncate(struct raft *r, raft_index first, raft_id leader)
{
    assert(first > r->commit);
    assert(r->role != RAFT_LEADER);
    terms_truncate(&r->terms, first);
    r->matched = least(r->matched, first - 1);
    if (!MUTANT(DURABLE_STAYS))
        r->durable = least(r->durable, first - 1);
    if (!MUTANT(LATE_WRITE_VOUCHES))
        r->writing = least(r->writing, first - 1);
    config_truncated(r, first);
    raft_note(r, RAFT_EVENT_TRUNCATED, leader, first);
}

void commit_to(struct raft *r, raft_index index)
{
    if (index <= r->commit)
        return;
    assert(index <= r->terms.last);
    r->commit = index;
    config_committed(r);
}

/* ---- the disk ---- */

bool disk_hangs(const struct raft *r)
{
    return r->write_in_flight && r->now >= r->write_since + HANG_TIMEOUTS * r->election_ms;
}

bool raft_is_saved(const struct raft *r)
{
    return hard_state_saved(r) && r->durable == r->terms.last && !r->reset;
}

raft_time raft_write_due(const struct raft *r)
{
    if (r->write_in_flight)
        return RAFT_NEVER;
    return raft_is_saved(r) && r->kept == r->keep.index ? RAFT_NEVER : 0;
}

bool raft_saves_alone(const struct raft *r)
{
    return r->write_failed && !r->reset && !hard_state_saved(r);
}

void raft_next_write(struct raft *r, raft_time now, struct raft_write *w)
{
    INPUT(r, .verb = RAFT_DO_NEXT_WRITE, .now = now);
    assert(!r->write_in_flight);
    r->write_in_flight = true;
    r->write_since = r->now;
    r->writing = r->terms.last;
    if (raft_saves_alone(r))
        r->writing = r->durable;
    *w = (struct raft_write){
        .hard = {.term = r->term, .vote = r->vote},
        .reset = r->reset,
        .base = r->reset_base,
        .first = r->durable + 1,
        .last = r->writing,
        .keep_from = r->keep.index + 1,
    };
}

void raft_wrote(struct raft *r, raft_time now, const struct raft_write *w)
{
    INPUT(r, .verb = RAFT_DO_WROTE, .now = now, .write = w);
    assert(r->write_in_flight);
    assert(r->writing >= r->durable);
    r->write_in_flight = false;
    r->write_failed = false;
    r->saved = w->hard;
    r->kept = w->keep_from - 1;
    if (w->reset && w->base.index == r->reset_base.index)
        r->reset = false; /* unless another snapshot was installed meanwhile */
    r->durable =
        MUTANT(LATE_WRITE_VOUCHES) ? least(w->last, r->terms.last) : most(r->durable, least(w->last, r->writing));
    election_count(r);
    if (r->role == RAFT_LEADER) {
        leader_advance(r);
        thrifty_wrote(r);
    } else {
        follower_wrote(r);
    }
}

void raft_write_failed(struct raft *r, raft_time now)
{
    INPUT(r, .verb = RAFT_DO_WRITE_FAILED, .now = now);
    assert(r->write_in_flight);
    r->write_in_flight = false;
    r->write_failed = true;
    r->writing = r->durable;
}

void raft_set_full(struct raft *r, bool full)
{
    INPUT(r, .verb = RAFT_DO_SET_FULL, .amount = full);
    r->full = full;
}

/* ---- the store ---- */

static raft_index apply_limit(const struct raft *r)
{
    if (MUTANT(APPLY_UNCOMMITTED))
        return r->durable;
    return MUTANT(APPLY_BEYOND_DURABLE) ? r->commit : least(r->commit, r->durable); /* D3 */
}

raft_time raft_apply_due(const struct raft *r)
{
    return !r->apply_in_flight && apply_limit(r) > r->applied ? 0 : RAFT_NEVER;
}

void raft_next_apply(struct raft *r, raft_index *first, raft_index *last)
{
    INPUT(r, .verb = RAFT_DO_NEXT_APPLY);
    assert(!r->apply_in_flight);
    *first = r->applied + 1;
    *last = most(apply_limit(r), r->applied);
    r->apply_in_flight = *first <= *last;
    r->applying = *last;
}

void raft_applied(struct raft *r, raft_time now, raft_index index)
{
    INPUT(r, .verb = RAFT_DO_APPLIED, .now = now, .index = index);
    assert(index <= r->applying);
    r->apply_in_flight = false;
    r->applied = most(r->applied, index);
}

/* The log on disk does not contain the snapshot's position, so the next entries cannot follow it
 * there. The write in flight makes nothing durable: the reset deletes its entries, too. */
static void reset_disk_log(struct raft *r, struct raft_pos pos)
{
    r->durable = pos.index;
    r->writing = pos.index;
    if (MUTANT(INSTALL_KEEPS_DISK))
        return;
    r->reset = true;
    r->reset_base = pos;
}

void raft_installed(struct raft *r, raft_time now, struct raft_pos pos, const struct raft_config *c,
                    raft_index config_index)
{
    INPUT(r, .verb = RAFT_DO_INSTALLED, .now = now, .pos = pos, .config = c, .index = config_index);
    r->apply_in_flight = false;
    if (pos.index == r->applied && config_index > r->committed.index)
        config_installed(r, c, config_index); /* known only to a lost store */
    if (pos.index <= r->applied)
        return;
    if ((terms_match(&r->terms, pos) && !MUTANT(INSTALL_DROPS_NEWER)) ||
        (MUTANT(INSTALL_KEEPS_LOG) && pos.index <= r->terms.last)) {
        terms_forget(&r->terms, pos.index); /* later entries match, as far as is known */
        /* A member with a quarantined store may have become leader meanwhile. */
        progress_compacted(r);
        if (r->durable < pos.index)
            reset_disk_log(r, pos);
    } else {
        assert(r->role != RAFT_LEADER); /* a leader's log has all committed entries */
        assert(r->commit <= pos.index);
        terms_reset(&r->terms, pos);
        /* Acknowledged to a leader whose log conflicts with a committed snapshot. */
        r->matched = 0;
        for (unsigned i = 0; i < r->peer_count; i++)
            /* Such acknowledgements are void. */
            r->peers[i].ack.acked = least(r->peers[i].ack.acked, pos.index);
        reset_disk_log(r, pos);
    }
    r->keep = pos;
    r->applied = pos.index;
    r->applying = pos.index;
    r->store_durable = pos.index;
    /* A snapshot is committed, so every later leader has it. */
    r->matched = most(r->matched, pos.index);
    r->commit = most(r->commit, pos.index);
    if (!MUTANT(INSTALL_OLD_CONFIG))
        config_installed(r, c, config_index);
    raft_note(r, RAFT_EVENT_INSTALLED, r->leader, pos.index);
    follower_wrote(r);
}

/* How many entries are kept for a peer. A snapshot can take half an hour to arrive, and the peer
 * needs all entries after it; if they were deleted first, it would need a second snapshot, and a
 * third. A receiver that restarts continues its transfer, so it may be silent for a while. */
static uint64_t entries_kept_for(const struct raft *r, const struct progress *p, uint64_t keep_max)
{
    if (p->snapshot.index != 0 || p->recovering)
        return r->now - most(p->heard, p->since) < SNAPSHOT_TIMEOUTS * r->election_ms ? keep_max : 0;
    if (p->state == RAFT_NEEDS_SNAPSHOT || !leader_heard(r, p))
        return 0;
    return least(keep_max, KEEP_BEHIND_MAX);
}

/* The first entry to keep: after what the store has on disk, but early enough that a peer which is
 * slightly behind or receives a snapshot needs no other one. */
static raft_index log_begin(const struct raft *r, uint64_t keep_max)
{
    const uint64_t tail = least(KEEP_TAIL, keep_max);
    raft_index from = r->store_durable + 1 > tail ? r->store_durable + 1 - tail : 1;

    for (unsigned i = 0; r->role == RAFT_LEADER && i < r->peer_count; i++) {
        const struct progress *p = &r->peers[i];
        raft_index needs = most(p->match, p->snapshot.index) + 1;

        if (p->member && r->store_durable - least(r->store_durable, needs) < entries_kept_for(r, p, keep_max))
            from = least(from, needs);
    }
    return from;
}

void raft_compact(struct raft *r, raft_index index, uint64_t keep_max)
{
    raft_index before;

    INPUT(r, .verb = RAFT_DO_COMPACT, .index = index, .amount = keep_max);
    assert(index <= r->applied);
    r->store_durable = most(r->store_durable, index);
    before = log_begin(r, keep_max) - 1;
    if (before <= r->keep.index || before < r->terms.base.index)
        return; /* its term is not known, and the log on disk needs the term of its base */
    r->keep = (struct raft_pos){.index = before, .term = terms_at(&r->terms, before)};
    terms_forget(&r->terms, before);
    progress_compacted(r);
}

/* ---- status ---- */

struct raft_status raft_status(const struct raft *r)
{
    return (struct raft_status){
        .role = r->role,
        .self = r->self,
        .leader = r->leader,
        .term = r->term,
        .first = r->terms.base.index + 1,
        .last = r->terms.last,
        .durable = r->durable,
        .commit = r->commit,
        .applied = r->applied,
        .applying = r->apply_in_flight ? r->applying : r->applied,
        .base = r->terms.base,
        .config_index = r->latest.index,
        .config_committed_index = r->committed.index,
        .transferring = r->transfer_to != 0,
    };
}

bool raft_is_leader(const struct raft *r)
{
    return r->role == RAFT_LEADER;
}

bool raft_is_transferring(const struct raft *r)
{
    return r->transfer_to != 0;
}

raft_id raft_leader(const struct raft *r)
{
    return r->leader;
}

raft_term raft_current_term(const struct raft *r)
{
    return r->term;
}

raft_index raft_last_index(const struct raft *r)
{
    return r->terms.last;
}

raft_index raft_durable_index(const struct raft *r)
{
    return r->durable;
}

raft_index raft_applied_index(const struct raft *r)
{
    return r->applied;
}

raft_term raft_term_at(const struct raft *r, raft_index index)
{
    return index == r->keep.index ? r->keep.term : terms_at(&r->terms, index);
}
