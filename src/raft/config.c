/* config.c -- configurations, quorums, and the peer table that is derived from them.
 *
 * A configuration takes effect as soon as its entry is in the log [thesis 4.1]. The core keeps two
 * configurations: `latest`, which is in effect, and `committed`, which is either the previous one
 * or equal to `latest`. A third is never needed. A leader appends a configuration only after the
 * previous one is committed, so when a member receives a second one, the first is committed. */
#include <string.h>

#include "raft/core.h"
#include "raft/limits.h"

const struct raft_member *config_find(const struct raft_config *c, raft_id id)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].id == id)
            return &c->members[i];
    return NULL;
}

bool config_has_voter(const struct raft_config *c, raft_id id)
{
    const struct raft_member *m = config_find(c, id);

    return m != NULL && m->role == RAFT_VOTER;
}

static unsigned config_voters(const struct raft_config *c)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].role == RAFT_VOTER)
            voters++;
    return voters;
}

unsigned config_quorum(const struct raft_config *c)
{
    return config_voters(c) / 2 + 1;
}

bool config_valid(const struct raft_config *c)
{
    if (c == NULL || c->count == 0 || c->count > RAFT_MEMBERS_MAX)
        return false;
    for (unsigned i = 0; i < c->count; i++) {
        const struct raft_member *m = &c->members[i];

        if (m->id == 0 || config_find(c, m->id) != m)
            return false;
        if (m->role != RAFT_VOTER && m->role != RAFT_LEARNER)
            return false;
    }
    return config_voters(c) > 0;
}

const struct raft_config *config_in_force(const struct raft *r)
{
    return MUTANT(CONFIG_LATE) ? &r->committed.config : &r->latest.config;
}

bool is_voter(const struct raft *r)
{
    return config_has_voter(config_in_force(r), r->self);
}

bool peer_is_voter(const struct raft *r, const struct progress *p)
{
    return config_has_voter(config_in_force(r), p->id);
}

bool config_is_committed(const struct raft *r)
{
    return r->latest.index <= r->commit;
}

/* A removed member may still have to become leader until its removal is committed: it may be the
 * only member with that entry, and the others cannot win an election against its longer log. Such a
 * member does not count its own vote [thesis 4.2.2]. */
bool may_lead(const struct raft *r)
{
    if (is_voter(r))
        return true;
    return !config_is_committed(r) && config_has_voter(&r->committed.config, r->self);
}

bool has_other_voters(const struct raft *r)
{
    return config_voters(config_in_force(r)) > (is_voter(r) ? 1U : 0U);
}

/* ---- quorums ---- */

uint64_t quorum_value(unsigned count, uint64_t *values)
{
    if (count == 0)
        return 0;
    /* Sort in descending order. Insertion sort suffices, because there are at most sixteen
     * values. */
    for (unsigned i = 1; i < count; i++) {
        uint64_t v = values[i];
        unsigned at = i;

        while (at > 0 && values[at - 1] < v) {
            values[at] = values[at - 1];
            at--;
        }
        values[at] = v;
    }
    /* Of n voters, n / 2 + 1 have at least the value at [n / 2]. */
    return values[count / 2];
}

uint64_t quorum_of(const struct raft *r, uint64_t own, uint64_t (*value)(const struct progress *p))
{
    const struct raft_config *c = config_in_force(r);
    uint64_t values[RAFT_MEMBERS_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < c->count; i++) {
        const struct raft_member *m = &c->members[i];
        const struct progress *p = progress_find_const(r, m->id);

        if (m->role != RAFT_VOTER && !MUTANT(LEARNER_COUNTS))
            continue;
        if (m->id == r->self)
            values[count++] = own;
        else
            values[count++] = p == NULL ? 0 : value(p);
    }
    return quorum_value(count, values);
}

/* ---- peers ---- */

const struct progress *progress_find_const(const struct raft *r, raft_id id)
{
    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].id == id)
            return &r->peers[i];
    return NULL;
}

struct progress *progress_find(struct raft *r, raft_id id)
{
    /* The slot is a part of r, which the caller may write, so the cast may drop the const. */
    return (struct progress *)(uintptr_t)progress_find_const(r, id);
}

/* Returns the least recently used slot of a non-member. There is always such a slot, because a full
 * table has at least RAFT_PEERS_MAX - RAFT_MEMBERS_MAX non-members. */
static struct progress *peer_to_forget(struct raft *r)
{
    struct progress *oldest = NULL;

    for (unsigned i = 0; i < r->peer_count; i++) {
        struct progress *p = &r->peers[i];

        if (!p->member && (oldest == NULL || p->used < oldest->used))
            oldest = p;
    }
    assert(oldest != NULL);
    return oldest;
}

struct progress *progress_slot(struct raft *r, raft_id id)
{
    struct progress *p = progress_find(r, id);

    assert(id != 0);
    assert(id != r->self);
    if (p == NULL) {
        if (r->peer_count < RAFT_PEERS_MAX)
            p = &r->peers[r->peer_count++];
        else
            p = peer_to_forget(r);
        memset(p, 0, sizeof *p);
        p->id = id;
    }
    p->used = r->now;
    return p;
}

/* A removed peer still gets appends for a while, so that it learns of its removal and stops,
 * instead of asking for votes [thesis 4.2.3]. */
static void peer_leaves(struct raft *r, struct progress *p)
{
    p->member = false;
    if (r->role != RAFT_LEADER)
        return;
    p->removed_at = r->latest.index;
    p->removed_until = r->now + RAFT_REMOVED_TIMEOUTS * r->election_ms;
    p->read_ticket = 0;
    if (r->transfer_to == p->id)
        r->transfer_to = 0;
}

void peers_sync(struct raft *r)
{
    const struct raft_config *c = config_in_force(r);

    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].member && config_find(c, r->peers[i].id) == NULL)
            peer_leaves(r, &r->peers[i]);
    for (unsigned i = 0; i < c->count; i++) {
        struct progress *p;

        if (c->members[i].id == r->self)
            continue;
        p = progress_slot(r, c->members[i].id);
        if (p->member)
            continue;
        p->member = true;
        if (r->role == RAFT_LEADER)
            progress_begin(r, p);
    }
}

/* ---- which configuration is in force ---- */

static void put_in_force(struct raft *r)
{
    peers_sync(r);
    raft_queue_event(r, RAFT_EVENT_CONFIG, 0, r->latest.index);
}

void config_adopt(struct raft *r, raft_index index, const struct raft_config *c)
{
    assert(index > r->latest.index);
    /* The previous configuration is committed, or the leader would not have proposed another. */
    r->committed = r->latest;
    r->latest = (struct indexed_config){.config = *c, .index = index};
    put_in_force(r);
}

void config_committed(struct raft *r)
{
    if (!config_is_committed(r) || r->committed.index == r->latest.index)
        return;
    r->committed = r->latest;
    if (MUTANT(CONFIG_LATE))
        put_in_force(r);
}

void config_truncated(struct raft *r, raft_index first)
{
    if (r->latest.index < first || MUTANT(CONFIG_STAYS))
        return;
    assert(r->committed.index < first);
    r->latest = r->committed;
    put_in_force(r);
}

void config_installed(struct raft *r, const struct raft_config *c, raft_index index)
{
    bool log_is_gone = r->terms.last == r->terms.base.index;

    /* If the log was reset, the snapshot's configuration is the only valid one, because the
     * configurations held before came from a leader whose log conflicts with the snapshot. */
    if (log_is_gone || index >= r->committed.index)
        r->committed = (struct indexed_config){.config = *c, .index = index};
    if (log_is_gone || r->latest.index < r->committed.index)
        r->latest = r->committed;
    put_in_force(r);
}

/* ---- which reconfiguration is allowed ---- */

static unsigned voters_missing(const struct raft_config *of, const struct raft_config *in)
{
    unsigned missing = 0;

    for (unsigned i = 0; i < of->count; i++)
        if (of->members[i].role == RAFT_VOTER && !config_has_voter(in, of->members[i].id))
            missing++;
    return missing;
}

/* Majorities of two configurations overlap if these differ by one voter at most [thesis 4.1]. */
static bool majorities_overlap(const struct raft_config *a, const struct raft_config *b)
{
    return voters_missing(a, b) + voters_missing(b, a) <= 1;
}

enum raft_reconfig raft_may_reconfigure(const struct raft *r, const struct raft_config *next)
{
    if (!leader_takes_entries(r))
        return RAFT_RECONFIG_NOT_LEADER;
    /* A leader must commit an entry of its own term first. Otherwise it could use a majority of a
     * configuration that its predecessor has replaced. Ongaro reported this bug, and this rule
     * against it, on raft-dev in July 2015. */
    if (!committed_in_this_term(r) && !MUTANT(CHANGE_TOO_EARLY))
        return RAFT_RECONFIG_TOO_EARLY;
    if (!config_is_committed(r) && !MUTANT(TWO_CHANGES))
        return RAFT_RECONFIG_IN_FLIGHT;
    if (!config_valid(next) || !majorities_overlap(&r->latest.config, next))
        return RAFT_RECONFIG_TOO_FAR;
    return RAFT_RECONFIG_OK;
}

const struct raft_config *raft_config_latest(const struct raft *r)
{
    return &r->latest.config;
}

const struct raft_config *raft_config_committed(const struct raft *r)
{
    return &r->committed.config;
}
