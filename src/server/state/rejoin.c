#include "server/state/rejoin.h"

#include <sys/param.h>

#include "base/check.h"
#include "server/state/peers.h"

static struct raft_progress progress_of(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress = {};

    CHECK(raft_progress(s->raft, now, id, &progress));
    return progress;
}

/* A member that cannot hear the leader answers nothing, but still asks it for votes. */
static raft_time heard_at(const struct shared *s, raft_time now, raft_id id)
{
    const struct peer *p = peer_find(s, id);

    if (id == s->self.id)
        return now;
    CHECK(p != NULL);
    return MAX(progress_of(s, now, id).heard, p->heard_at);
}

/* Followers send each other nothing, so a new leader counts the silence from its election. */
static bool is_lost(const struct shared *s, raft_time now, raft_id id)
{
    if (reconfig_is_active(s, now, id))
        return false;
    if (peer_is_old_copy(s, id))
        return true;
    return now >= MAX(heard_at(s, now, id), progress_of(s, now, id).since) + s->rejoin_after_ms;
}

/* A learner that is on its way to a vote; NULL: none. One that is lost itself delays nobody. */
static const struct member *catching_up(const struct shared *s, raft_time now)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (m->role == RAFT_LEARNER && !m->stays_learner && !is_lost(s, now, m->id))
            return m;
    return NULL;
}

static enum service_code judge_place(const struct shared *s, raft_time now, struct reconfig *c,
                                     const struct member *old)
{
    const struct member *other = catching_up(s, now);

    /* Messages of a process that has ended may arrive for a moment after the request. */
    if (reconfig_is_active(s, now, old->id) && heard_at(s, now, old->id) < c->patience)
        return SERVICE_BUSY;
    if (reconfig_is_active(s, now, old->id))
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "member %s is running, at %s: give this server another -name, or stop that member",
                               old->name, old->client);
    if (!is_lost(s, now, old->id))
        return reconfig_refuse(
            c->r, SERVICE_NOT_FOUND,
            "member %s will be replaced once it has been unreachable from the leader for %llu ms (-rejoin-after)",
            old->name, (unsigned long long)s->rejoin_after_ms);
    if (other != NULL)
        return reconfig_refuse(c->r, SERVICE_NOT_FOUND,
                               "member %s will be replaced when %s has caught up: members are replaced one at a time",
                               old->name, other->name);
    return SERVICE_OK;
}

enum service_code rejoin_judge(const struct shared *s, raft_time now, struct reconfig *c)
{
    const struct service_reconfig *asked = c->request;
    const struct member *same = members_by_id(&c->next, asked->id);
    const struct member *old = members_by_name(&c->next, asked->name);

    if (!shared_authenticates_peers(s))
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "-rejoin needs a cluster whose members have -secret or -peer-cert");
    /* A server asks only until it has saved the response, and it gets its vote after that. */
    if (same != NULL && same->role == RAFT_VOTER)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "this DATADIR is a copy from before member %s joined: move it away, or use another",
                               same->name);
    if (same != NULL)
        return SERVICE_OK; /* the response to an earlier request was lost */
    if (members_find_removed(&c->next, "", asked->id) != NULL)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "the member of this DATADIR was removed or replaced: move it away, or use another");
    if (old == NULL && members_find_removed(&c->next, asked->name, 0) != NULL)
        return reconfig_refuse(
            c->r, SERVICE_CONFLICT,
            "member %s was removed explicitly, and cannot rejoin: to add it again, start it once without -rejoin",
            asked->name);
    if (old == NULL || member_is_expected(old))
        return SERVICE_OK;
    return judge_place(s, now, c, old);
}
