#include "server/state/clocks.h"

#include <stdlib.h>
#include <sys/param.h>

#include "server/state/limits.h"
#include "server/state/shared.h"

/* The bound keeps all sums of times within 63 bits, whatever a peer reports. */
static int64_t offset_of(uint64_t wall_ms, raft_time now)
{
    return (int64_t)MIN(wall_ms, INT64_MAX / 4) - (int64_t)now;
}

static int compare_offsets(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

static void find_majority(struct shared *s)
{
    const struct members *all = &s->membership.latest;
    const unsigned majority = member_voters(all) / 2 + 1;
    struct clocks *c = &s->clocks;
    int64_t offsets[RAFT_MEMBERS_MAX];
    unsigned count = 0;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct peer *p = peer_find(s, m->id);

        if (m->role == RAFT_VOTER && p != NULL && p->clock.is_known)
            offsets[count++] = p->clock.offset_ms;
    }
    c->has_majority = count >= majority;
    if (!c->has_majority)
        return;
    qsort(offsets, count, sizeof offsets[0], compare_offsets);
    c->latest_offset_ms = offsets[majority - 1];
    c->earliest_offset_ms = offsets[count - majority];
}

void clocks_reported(struct shared *s, raft_time now, struct peer *p, uint64_t wall_ms)
{
    p->clock = (struct peer_clock){
        .is_known = wall_ms != 0, .offset_ms = offset_of(wall_ms, now), .term = raft_current_term(s->raft)};
    find_majority(s);
}

uint64_t clocks_time(const struct clocks *c, raft_time now, uint64_t own_ms)
{
    const int64_t own = offset_of(own_ms, now);

    if (c->has_majority && own > c->latest_offset_ms + CLOCKS_TOLERANCE_MS)
        return (uint64_t)MAX((int64_t)now + c->latest_offset_ms, 1);
    if (c->has_majority && own < c->earliest_offset_ms - CLOCKS_TOLERANCE_MS)
        return (uint64_t)MAX((int64_t)now + c->earliest_offset_ms, 1);
    return own_ms;
}

uint64_t clocks_time_of_leader(const struct shared *s, raft_time now, uint64_t own_ms)
{
    if (raft_is_leader(s->raft))
        return clocks_time(&s->clocks, now, own_ms);
    if (raft_leader(s->raft) == 0)
        return 0;

    const struct peer *leader = peer_find(s, raft_leader(s->raft));
    if (leader == NULL)
        return 0;
    if (leader->clock.term != raft_current_term(s->raft)) /* it reported as a follower */
        return 0;
    return leader->space.theirs.wall_ms;
}

static bool agree(int64_t a_ms, int64_t b_ms)
{
    return llabs(a_ms - b_ms) <= CLOCKS_TOLERANCE_MS;
}

static bool is_confirmed_by_peer(const struct shared *s, int64_t offset_ms)
{
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (p->id != 0 && p->clock.is_known && agree(p->clock.offset_ms, offset_ms))
            return true;
    }
    return false;
}

uint64_t clocks_settled_time(struct shared *s, raft_time now, uint64_t own_ms)
{
    struct clocks *c = &s->clocks;
    const bool leads = raft_is_leader(s->raft);
    const uint64_t reported_ms = clocks_time_of_leader(s, now, own_ms);

    if (reported_ms == 0) {
        c->settling_since = 0;
        return 0;
    }

    const int64_t offset = leads ? offset_of(reported_ms, now) : peer_find(s, raft_leader(s->raft))->clock.offset_ms;
    const uint64_t time_ms = (uint64_t)MAX((int64_t)now + offset, 1);

    if (c->settling_since == 0 || !agree(offset, c->settling_offset_ms))
        c->settling_since = now;
    c->settling_offset_ms = offset;
    if (now >= c->settling_since + CLOCKS_SETTLING_REPORTS * s->report_ms)
        return time_ms;
    if (!leads)
        return agree(offset, offset_of(own_ms, now)) ? time_ms : 0;
    return !shared_has_other_voter(s) || is_confirmed_by_peer(s, offset) ? time_ms : 0;
}

raft_time clocks_steady_ms(struct clocks *c, raft_time now, uint64_t time_ms)
{
    const int64_t offset = offset_of(time_ms, now);

    if (c->steady_since == 0 || llabs(offset - c->watched_offset_ms) > CLOCKS_STEP_MS)
        c->steady_since = now;
    c->watched_offset_ms = offset;
    return now - c->steady_since;
}

int64_t clocks_lead_ms(const struct shared *s, raft_time now, uint64_t own_ms, raft_id id)
{
    const int64_t of_cluster = offset_of(clocks_time(&s->clocks, now, own_ms), now);
    const struct peer *p = peer_find(s, id);

    if (id == s->self.id)
        return offset_of(own_ms, now) - of_cluster;
    if (p == NULL || !p->clock.is_known || now >= p->space.counts_until)
        return 0;
    return p->clock.offset_ms - of_cluster;
}
