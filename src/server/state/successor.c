#include "server/state/successor.h"

#include <limits.h>
#include <sys/param.h>

#include "base/err.h"
#include "server/state/integrity.h"
#include "server/state/limits.h"
#include "server/state/peers.h"
#include "server/state/shared.h"
#include "wire/members.h"

static bool is_being_replaced(const struct shared *s, raft_id id)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++)
        if (s->membership.latest.list[i].replaces == id)
            return true; /* at once, or when the other one has caught up */
    return false;
}

/* A leader whose store is quarantined needs a successor whose store is not. Any other leader passes
 * over members that are about to be replaced, which would only hand over again. */
static bool may_succeed(const struct shared *s, const struct member *m)
{
    if (m->id == s->self.id || m->role != RAFT_VOTER)
        return false;
    if (integrity_is_quarantined(s))
        return !integrity_needs_snapshot(s, peer_find(s, m->id));
    return !is_being_replaced(s, m->id);
}

/* Returns a number that grows with the peer's priority, or 0 if the peer is a last resort. */
static unsigned rank_of(const struct shared *s, raft_time now, const struct peer *p)
{
    if (p->transfer_term == raft_current_term(s->raft)) /* that transfer has failed */
        return 0;
    if (priority_is_suspended(s, now, p))
        return 0;
    if (voter_links_discount(s, now, &s->membership.latest, p->id))
        return 0;
    return 1u + p->about.leader_priority;
}

struct successor {
    raft_id id; /* 0: none */
    bool is_full;
    unsigned rank;
    raft_time asked_at;
    raft_index match;
};

/* A member with a full disk would hand over again. Of the others with the highest rank, the one
 * that was asked longest ago is next, and then the one with the longest log. */
static bool is_better(struct successor a, struct successor b)
{
    if (b.id == 0)
        return true;
    if (a.is_full != b.is_full)
        return b.is_full;
    if (a.rank != b.rank)
        return a.rank > b.rank;
    if (a.asked_at != b.asked_at)
        return a.asked_at < b.asked_at;
    return a.match > b.match;
}

raft_id successor_best(const struct shared *s, raft_time now)
{
    struct successor best = {};

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        const struct peer *p = peer_find(s, m->id);
        struct raft_progress progress;
        struct successor next;

        if (!raft_progress(s->raft, now, m->id, &progress) || !progress.active)
            continue;
        if (p == NULL || !may_succeed(s, m))
            continue;
        next = (struct successor){.id = m->id,
                                  .is_full = progress.full,
                                  .rank = rank_of(s, now, p),
                                  .asked_at = p->transfer_began_at,
                                  .match = progress.match};
        if (is_better(next, best))
            best = next;
    }
    return best.id;
}

bool successor_is_sound(const struct shared *s, raft_time now, const struct peer *p)
{
    const struct member *m = membership_find(&s->membership, p->id);
    struct raft_progress progress;

    if (m == NULL || !may_succeed(s, m))
        return false;
    if (!raft_progress(s->raft, now, p->id, &progress) || !progress.active)
        return false;
    if (progress.full || progress.forgot)
        return false;
    if (progress.match < s->priority.required_match)
        return false;
    return !integrity_needs_snapshot(s, p);
}

/* Returns the sound voter (successor.h) with the highest rank. Returns 0 if there is none, or if
 * all sound voters have the same rank; the Raft core then chooses. */
static raft_id preferred_successor(const struct shared *s, raft_time now)
{
    raft_id best = 0;
    unsigned highest = 0, lowest = UINT_MAX;

    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (!successor_is_sound(s, now, p))
            continue;
        const unsigned rank = rank_of(s, now, p);
        if (rank > highest)
            best = p->id;
        highest = MAX(highest, rank);
        lowest = MIN(lowest, rank);
    }
    return highest > lowest ? best : 0;
}

/* The free disk space that the member's last report implies, without its reserves. */
static uint64_t free_bytes(const struct peer *p)
{
    return MIN(p->space.theirs.growth, UINT64_MAX / 8) * SPACE_PAGE_OVERHEAD * 2;
}

/* A report does not show a disk quota, so the member may fail too and transfer leadership back. */
static bool was_asked_recently(const struct peer *p, raft_time now)
{
    return p->transfer_began_at != 0 && now < p->transfer_began_at + SNAPSHOT_RETRY_MAX_MS;
}

raft_id successor_for_snapshot(const struct shared *s)
{
    const struct members *all = &s->membership.latest;
    const raft_time now = s->requests.clock.now_us / 1000;
    const struct peer *best = NULL;

    if (s->snapshot.dump.failure != ERR_NO_SPACE || snapshot_blocked_member(s) == NULL)
        return 0;
    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct peer *p = peer_find(s, m->id);
        struct raft_progress progress;

        if (p == NULL || !may_succeed(s, m) || snapshot_is_needed(s, now, m->id))
            continue;
        if (!raft_progress(s->raft, now, m->id, &progress) || !progress.active || progress.full)
            continue;
        if (free_bytes(p) < s->snapshot.dump.required || was_asked_recently(p, now))
            continue;
        if (best == NULL || free_bytes(p) > free_bytes(best))
            best = p;
    }
    return best != NULL ? best->id : 0;
}

void successor_transfer(struct shared *s, raft_time now, raft_id voter, enum timeline_cause cause)
{
    struct peer *asked;

    if (raft_is_transferring(s->raft))
        return;
    raft_transfer(s->raft, now, voter);
    if (!raft_is_transferring(s->raft))
        return;
    timeline_record_transfer(s, now, cause);
    priority_record_transfer(s, cause);
    s->leader.transfer_term = raft_current_term(s->raft);
    s->leader.transfer_cause = cause;
    asked = peer_slot(s, raft_transfer_target(s->raft));
    if (asked == NULL)
        return;
    asked->transfer_began_at = now;
    asked->transfer_term = raft_current_term(s->raft);
}

void successor_transfer_any(struct shared *s, raft_time now, enum timeline_cause cause)
{
    /* A transfer that succeeds ends the term. */
    const bool has_asked_in_vain = s->leader.transfer_term == raft_current_term(s->raft);

    successor_transfer(s, now, has_asked_in_vain ? successor_best(s, now) : preferred_successor(s, now), cause);
}
