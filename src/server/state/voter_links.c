#include "server/state/voter_links.h"

#include <string.h>

#include "base/logger.h"
#include "server/state/conditions.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static bool is_voting_follower(const struct shared *s, raft_id id)
{
    const struct member *m = membership_find(&s->membership, id);

    if (m == NULL || m->role != RAFT_VOTER)
        return false;
    return id != raft_leader(s->raft);
}

/* ---- on a follower ---- */

static bool keeps_link(const struct shared *s, const struct peer *p)
{
    return is_voting_follower(s, s->self.id) && is_voting_follower(s, p->id);
}

static void probe(struct shared *s, raft_time now)
{
    s->voter_links.probe_at = now + LINK_PROBE_MS;
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (keeps_link(s, p))
            p->announcement_owed = true;
}

void voter_links_record_about(const struct shared *s, struct peer *p)
{
    if (p->links.is_unreachable && keeps_link(s, p))
        p->announcement_owed = true;
}

static void list_unreachable(struct shared *s)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        struct peer *p = &s->peers[i];

        if (!keeps_link(s, p))
            p->links.is_unreachable = false;
        s->self.about.unreachable[i] = p->links.is_unreachable ? p->id : 0;
    }
}

/* ---- on the leader ---- */

static bool is_responding_voter(const struct shared *s, raft_time now, const struct peer *p)
{
    struct raft_progress progress;

    if (!is_voting_follower(s, p->id))
        return false;
    return raft_progress(s->raft, now, p->id, &progress) && progress.active;
}

static bool lists(const struct about *about, raft_id id)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (about->unreachable[i] == id)
            return true;
    return false;
}

static void review_links_from(const struct shared *s, raft_time now, struct peer *from)
{
    raft_time *since = from->links.failing_since;

    if (!is_responding_voter(s, now, from)) {
        memset(since, 0, sizeof from->links.failing_since);
        return;
    }
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct peer *to = &s->peers[i];
        const bool is_failing = is_responding_voter(s, now, to) && lists(&from->about, to->id);

        if (!is_failing)
            since[i] = 0;
        else if (since[i] == 0)
            since[i] = now;
    }
}

/* ---- results ---- */

static raft_time failing_since(const struct shared *s, const struct peer *from, const struct peer *to)
{
    return from->links.failing_since[to - s->peers];
}

bool voter_links_are_failing(const struct shared *s, const struct peer *p)
{
    for (const struct peer *other = s->peers; other < s->peers + RAFT_MEMBERS_MAX; other++)
        if (failing_since(s, p, other) != 0 || failing_since(s, other, p) != 0)
            return true;
    return false;
}

static bool is_broken(const struct shared *s, raft_time now, const struct peer *from, const struct peer *to)
{
    const raft_time since = failing_since(s, from, to);

    if (since == 0 || now < since + s->voter_links.broken_after_ms)
        return false;
    /* The members or the leader may have changed since the review. */
    return is_responding_voter(s, now, from) && is_responding_voter(s, now, to);
}

static unsigned count_broken(const struct shared *s, raft_time now, const struct peer *p)
{
    unsigned count = 0;

    for (const struct peer *other = s->peers; other < s->peers + RAFT_MEMBERS_MAX; other++) {
        count += is_broken(s, now, p, other);
        count += is_broken(s, now, other, p);
    }
    return count;
}

/* Returns the end of a broken link that is its likelier cause, the same for both directions. */
static const struct peer *suspect_of(const struct shared *s, raft_time now, const struct peer *from,
                                     const struct peer *to)
{
    const unsigned at_source = count_broken(s, now, from);
    const unsigned at_target = count_broken(s, now, to);

    if (at_source != at_target)
        return at_source > at_target ? from : to;
    if (!is_broken(s, now, to, from))
        return to;
    return from->id > to->id ? from : to;
}

bool voter_links_discount(const struct shared *s, raft_time now, const struct members *config, raft_id voter)
{
    const struct peer *p = peer_find(s, voter);

    if (p == NULL)
        return false;
    for (const struct peer *other = s->peers; other < s->peers + RAFT_MEMBERS_MAX; other++) {
        const struct member *m = member_find(config, other->id);

        if (m == NULL || m->role != RAFT_VOTER)
            continue;
        if (is_broken(s, now, p, other) && suspect_of(s, now, p, other) == p)
            return true;
        if (is_broken(s, now, other, p) && suspect_of(s, now, other, p) == p)
            return true;
    }
    return false;
}

/* ---- reporting ---- */

struct broken_link {
    const struct member *from, *to;
};

/* Of several broken links, the first is named. */
static bool find_broken(const struct shared *s, raft_time now, struct broken_link *out)
{
    for (const struct peer *from = s->peers; from < s->peers + RAFT_MEMBERS_MAX; from++) {
        for (const struct peer *to = s->peers; to < s->peers + RAFT_MEMBERS_MAX; to++) {
            if (!is_broken(s, now, from, to))
                continue;
            out->from = membership_find(&s->membership, from->id);
            out->to = membership_find(&s->membership, to->id);
            return true;
        }
    }
    return false;
}

void voter_links_add_condition(const struct shared *s, raft_time now, struct conditions *out)
{
    struct broken_link link;

    if (!find_broken(s, now, &link))
        return;
    conditions_raise(out, CONDITION_LINK_BROKEN,
                     "%s cannot reach %s at its peer address %s, so an election may fail when this leader stops; "
                     "check firewalls, routes, DNS and peer credentials between them",
                     link.from->name, link.to->name, link.to->peer);
}

/* The condition ends with this leader, so the log must explain a failover that then fails. */
static void warn_once(struct shared *s, raft_time now)
{
    struct broken_link link;
    const bool is_any_broken = find_broken(s, now, &link);

    if (is_any_broken && !s->voter_links.has_warned)
        log_warn("a link between voters is broken: from=%s to=%s address=%s", link.from->name, link.to->name,
                 link.to->peer);
    s->voter_links.has_warned = is_any_broken;
}

void voter_links_review(struct shared *s, raft_time now)
{
    if (s->voter_links.probe_at <= now)
        probe(s, now);
    list_unreachable(s);
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        review_links_from(s, now, p);
    warn_once(s, now);
}
