#include "server/state/reconfig.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/advice.h"
#include "base/text.h"
#include "server/state/rejoin.h"

enum service_code reconfig_refuse(struct service_result *r, enum service_code code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(r->text, sizeof r->text, advice(format), args);
    va_end(args);
    return code;
}

/* ---- configuration checks ---- */

static bool is_gone(const struct members *m, const char *name_or_id)
{
    uint64_t id = 0;

    (void)text_u64(name_or_id, UINT64_MAX, &id);
    return members_find_removed(m, name_or_id, id) != NULL;
}

/* Host names are not case-sensitive. */
static bool is_same_address(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0;
}

static struct member *member_at(struct members *all, const char *peer)
{
    for (struct member *m = all->list; m < all->list + all->count; m++)
        if (is_same_address(m->peer, peer))
            return m;
    return NULL;
}

bool reconfig_is_active(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    return id == s->self.id || (raft_progress(s->raft, now, id, &progress) && progress.active);
}

/* Returns whether the member has not responded to this leader yet. It may still be running. */
static bool is_unheard(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (id == s->self.id)
        return false;
    if (!raft_progress(s->raft, now, id, &progress))
        return false;
    return progress.heard == 0;
}

static enum service_code check_unused(const struct shared *s, const struct member *wants, const struct member *other,
                                      struct service_result *r)
{
    const bool same_peer = is_same_address(other->peer, wants->peer);
    /* etcd's members may share a client URL, such as that of a load balancer. */
    const bool same_client = !s->self.etcd.uses_only_peer_urls && is_same_address(other->client, wants->client);

    if (!same_peer && (!same_client || member_is_expected(wants)))
        return SERVICE_OK;
    r->conflict = SERVICE_CONFLICT_ADDRESS_TAKEN;
    return reconfig_refuse(
        r, SERVICE_CONFLICT,
        "the address %s belongs to member %s (id %llu); if that member or its DATADIR is permanently lost: curl -L -X "
        "DELETE http%s://%s/cluster/members/%s, and start this server again",
        same_client ? wants->client : wants->peer, other->name, (unsigned long long)other->id,
        s->self.about.tls ? "s" : "", s->self.client, other->name);
}

/* Either all members have loopback addresses or none does, because such an address works only on
 * one machine. etcd's members may still advertise one to clients. */
static enum service_code check_reachable(const struct shared *s, const struct member *wants, const struct member *other,
                                         struct service_result *r)
{
    const char *wanted = wants->peer;

    if (!s->self.etcd.uses_only_peer_urls && member_is_local(wants->client))
        wanted = wants->client;
    if (member_is_local(wanted) && !member_is_local(other->peer))
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "%s is an address that only its own machine can reach, and member %s is elsewhere (%s): "
                               "start the server with -host naming an address by which others reach it",
                               wanted, other->name, other->peer);
    if (!member_is_local(wants->peer) && member_is_local(other->peer))
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "member %s has the address %s, which a server elsewhere (%s) cannot reach: restart that "
                               "member with -host naming an address by which others reach it",
                               other->name, other->peer, wants->peer);
    return SERVICE_OK;
}

/* Rejects an address that is in use, unless it belongs to the member that is being replaced. */
static enum service_code check_addresses(const struct shared *s, const struct members *m, const struct member *wants,
                                         struct service_result *r)
{
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *other = &m->list[i];
        enum service_code code = SERVICE_OK;

        if (other == wants || other->id == wants->replaces)
            continue;
        code = check_unused(s, wants, other, r);
        if (code == SERVICE_OK)
            code = check_reachable(s, wants, other, r);
        if (code != SERVICE_OK)
            return code;
    }
    return SERVICE_OK;
}

/* ---- add ---- */

static enum service_code refuse_name(const struct member *m, struct service_result *r)
{
    if (member_is_expected(m))
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "the name %s belongs to member %llu, which has not joined yet; choose another -name",
                               m->name, (unsigned long long)m->id);
    return reconfig_refuse(r, SERVICE_CONFLICT,
                           "the name %s belongs to member %llu; if that member or its DATADIR is permanently lost: "
                           "raftctl members replace %s %s, and start this server again; otherwise choose another -name",
                           m->name, (unsigned long long)m->id, m->name, m->client);
}

/* Returns the member with the joining server's name, or else an unstarted member with its peer
 * address, because a generated name is lost with the disk. Returns NULL if there is neither. */
static struct member *place_for(struct members *next, const struct service_reconfig *c)
{
    struct member *namesake = members_by_name(next, c->name);
    struct member *place = member_at(next, c->peer);

    if (namesake != NULL)
        return namesake;
    if (c->kind != RECONFIG_ADD || c->waits)
        return NULL;
    if (place == NULL || !member_is_expected(place))
        return NULL;
    return place;
}

/* Returns whether `old` has stopped: it is inactive, or the new server has its peer address. */
static bool has_made_way(const struct shared *s, raft_time now, const struct member *old, const char *new_peer)
{
    if (old->id == s->self.id)
        return false;
    return is_same_address(old->peer, new_peer) || !reconfig_is_active(s, now, old->id);
}

/* Names are unique, so the old member cannot stay until its replacement becomes a voter. One
 * configuration change therefore removes the old member and adds the new one. */
static enum service_code take_place(const struct shared *s, raft_time now, struct reconfig *c, struct member *place)
{
    const bool is_replaced = place == members_by_name_or_id(&c->next, c->request->replaces);
    const bool is_rejoined = c->request->rejoins && !member_is_expected(place);

    if (is_rejoined || (is_replaced && has_made_way(s, now, place, c->request->peer)))
        members_vacate(&c->next, place, c->random_id, c->wall_ns);
    if (!member_is_expected(place))
        return refuse_name(place, c->r);
    members_set_id(&c->next, place, c->request->id); /* safe, because it is a learner */
    return SERVICE_OK;
}

/* A server that never received the response to its claim may join later with its provisional ID.
 * The older encoding would then read the claim as a request to replace that server. */
static void forget_claim(struct members *all, raft_id provisional)
{
    for (struct member *m = all->list; m < all->list + all->count; m++)
        if (m->claimed_by == provisional)
            m->claimed_by = 0;
}

static enum service_code append_learner(struct reconfig *c, raft_id id)
{
    if (c->next.count == RAFT_MEMBERS_MAX)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "the cluster has %u members, which is the limit: remove one first", RAFT_MEMBERS_MAX);
    c->next.list[c->next.count++] = (struct member){
        .id = id,
        .role = RAFT_LEARNER, /* promoted when it has caught up [thesis 4.2.1] */
        .stays_learner = c->request->role == SERVICE_ROLE_LEARNER,
        .created_ns = c->wall_ns,
    };
    return SERVICE_OK;
}

/* Adds the server to the planned configuration under its own ID, if it may join. */
static enum service_code admit(const struct shared *s, raft_time now, struct reconfig *c)
{
    const struct service_reconfig *asked = c->request;
    struct member *place = place_for(&c->next, asked);

    if (asked->id != 0 && members_find_removed(&c->next, "", asked->id) != NULL)
        return reconfig_refuse(c->r, SERVICE_CONFLICT, "member %llu was removed, and ids are never reused",
                               (unsigned long long)asked->id);
    forget_claim(&c->next, asked->id);
    if (place != NULL)
        return take_place(s, now, c, place);
    if (asked->waits)
        return reconfig_refuse(c->r, SERVICE_NOT_FOUND, "member %s has not been added to this cluster yet",
                               asked->name);
    return append_learner(c, asked->id);
}

/* Validates the member to replace. `m` is the new member, or NULL if it has not been added yet. */
static enum service_code check_replaced(struct reconfig *c, const struct member *m, const struct member *old)
{
    /* An earlier request has added the new member, and the old one is removed already. */
    const bool is_repeated = m != NULL && is_gone(&c->next, c->request->replaces);

    if (old != NULL && old == m)
        return reconfig_refuse(c->r, SERVICE_INVALID, "a member cannot replace itself");
    if (old != NULL && old->role == RAFT_VOTER && c->request->role == SERVICE_ROLE_LEARNER)
        return reconfig_refuse(c->r, SERVICE_INVALID, "a learner cannot replace %s, which is a voter", old->name);
    if (old == NULL && c->request->replaces[0] != '\0' && !is_repeated)
        return reconfig_refuse(c->r, SERVICE_NOT_FOUND, "the member to replace was not found by name or id");
    return SERVICE_OK;
}

static void describe(struct member *m, const struct service_reconfig *asked)
{
    memcpy(m->name, asked->name, sizeof m->name);
    m->is_unnamed = asked->is_unnamed;
    memcpy(m->client, asked->client, sizeof m->client);
    memcpy(m->peer, asked->peer[0] != '\0' ? asked->peer : asked->client, sizeof m->peer);
    m->profile = asked->profile;
}

static enum service_code plan_add(const struct shared *s, raft_time now, struct reconfig *c)
{
    const struct service_reconfig *asked = c->request;
    struct member *m = members_by_id(&c->next, asked->id);
    const struct member *namesake = members_by_name(&c->next, asked->name);
    const struct member *old = members_by_name_or_id(&c->next, asked->replaces);
    enum service_code code = check_replaced(c, m, old);

    if (code == SERVICE_OK && asked->rejoins)
        code = rejoin_judge(s, now, c);
    if (code == SERVICE_OK && m == NULL)
        code = admit(s, now, c);
    if (code != SERVICE_OK)
        return code;
    if (m != NULL && namesake != NULL && namesake != m)
        return refuse_name(namesake, c->r);
    c->r->created = m == NULL;
    m = members_by_id(&c->next, asked->id);
    if (old != NULL && old != m) {
        m->replaces = old->id;
        m->claimed_by = 0;
        m->stays_learner = old->role == RAFT_LEARNER && old->stays_learner;
    }
    describe(m, asked);
    return check_addresses(s, &c->next, m, c->r);
}

/* Adds an unstarted member with the requested name. The request may be repeated. */
static enum service_code plan_expect(const struct shared *s, raft_time now, struct reconfig *c)
{
    struct member *m = members_by_name(&c->next, c->request->name);

    if (m == NULL)
        return plan_add(s, now, c);
    if (!member_is_expected(m) && !is_same_address(m->peer, c->request->peer))
        return reconfig_refuse(c->r, SERVICE_CONFLICT, "member %s already exists, at %s; remove it first", m->name,
                               m->peer);
    memcpy(m->peer, c->request->peer, sizeof m->peer);
    return check_addresses(s, &c->next, m, c->r);
}

static enum service_code plan_vacate(const struct shared *s, raft_time now, struct reconfig *c)
{
    struct member *old = members_by_name_or_id(&c->next, c->request->replaces);

    if (old == NULL)
        return reconfig_refuse(c->r, SERVICE_NOT_FOUND, "the member to replace was not found by name or id");
    if (member_is_expected(old))
        return SERVICE_OK; /* a repeated request */
    const bool is_active = reconfig_is_active(s, now, old->id);
    const bool may_be_running = is_active || is_unheard(s, now, old->id);
    if (may_be_running && now < c->patience)
        return SERVICE_BUSY;
    if (is_active)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "member %s is running: stop it first, or name the address of another server", old->name);
    members_vacate(&c->next, old, c->request->id, c->wall_ns);
    c->r->created = true;
    return SERVICE_OK;
}

/* ---- claim ---- */

/* A server retries only until it has saved the response, and it can become a voter only later. */
static bool is_repeated_claim(const struct member *place, const struct service_reconfig *asked)
{
    return place->role == RAFT_LEARNER && place->claimed_by == asked->id;
}

static bool is_claim(struct reconfig *c)
{
    const struct member *place = member_at(&c->next, c->request->peer);

    if (c->request->claims)
        return true;
    if (!c->request->takes_id || c->request->replaces[0] != '\0' || place == NULL)
        return false;
    return place->is_unnamed || is_repeated_claim(place, c->request);
}

/* A claimed member keeps its ID, which clients already know. Two servers with one ID could vote
 * twice, so the member records the server's provisional ID, and other claims are rejected. */
static enum service_code plan_claim(const struct shared *s, struct reconfig *c)
{
    const struct service_reconfig *asked = c->request;
    const struct member *namesake = members_by_name(&c->next, asked->name);
    struct member *place = member_at(&c->next, asked->peer);

    if (member_find(&c->next, asked->id) != NULL)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "this server has already joined as a member: remove that member, and add it again");
    if (place == NULL) { /* plan_join has admitted the address */
        const enum service_code code = append_learner(c, c->random_id);

        if (code != SERVICE_OK)
            return code;
        place = &c->next.list[c->next.count - 1];
    }
    c->claimed = place->id;
    if (!member_is_expected(place) && is_repeated_claim(place, asked))
        return SERVICE_OK;
    if (!member_is_expected(place))
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "member %s at %s has already been bootstrapped: start it with its data directory or, if "
                               "that is lost, run etcdctl member remove %llx and add the member again",
                               place->name, place->peer, (unsigned long long)place->id);
    if (namesake != NULL && namesake != place)
        return reconfig_refuse(c->r, SERVICE_CONFLICT,
                               "the name %s belongs to the member at %s: choose another name, or remove that member",
                               namesake->name, namesake->peer);
    c->r->created = true;
    place->claimed_by = asked->id;
    place->replaces = 0;
    if (asked->role == SERVICE_ROLE_LEARNER)
        place->stays_learner = true;
    describe(place, asked);
    return check_addresses(s, &c->next, place, c->r);
}

static enum service_code plan_join(const struct shared *s, raft_time now, struct reconfig *c)
{
    const struct service_reconfig *asked = c->request;
    const bool is_admitted = member_at(&c->next, asked->peer) != NULL || join_policy_expects(s, asked->peer);

    if (is_admitted || !join_policy_applies(s, asked))
        return is_claim(c) ? plan_claim(s, c) : plan_add(s, now, c);
    c->r->must_be_added = join_policy_requires_add(s, asked->peer);
    return reconfig_refuse(c->r, SERVICE_NOT_FOUND,
                           "no member was added with the peer address %s: run etcdctl member add, or correct the "
                           "URL with etcdctl member update",
                           asked->peer);
}

/* ---- update, remove ---- */

/* A running member announces its addresses in each hello, which would revert an update, unless the
 * member keeps its configured peer address (peers.h). */
static enum service_code check_move(const struct shared *s, raft_time now, struct reconfig *c, const struct member *m)
{
    const struct member *known = membership_find(&s->membership, m->id);

    if (is_same_address(known->client, m->client) && is_same_address(known->peer, m->peer))
        return SERVICE_OK;
    if (now < c->patience && is_unheard(s, now, m->id))
        return SERVICE_BUSY;
    if (!reconfig_is_active(s, now, m->id))
        return SERVICE_OK;
    if (is_same_address(known->client, m->client) && peer_keeps_address(s, m->id))
        return SERVICE_OK;
    return reconfig_refuse(c->r, SERVICE_CONFLICT,
                           "member %s is running and advertises its own addresses (client %s, peer %s): to move it, "
                           "restart it with -host, -port or -peer-port; this request is for a "
                           "member that is down",
                           m->name, known->client, known->peer);
}

static enum service_code plan_update(const struct shared *s, raft_time now, struct reconfig *u)
{
    const struct service_reconfig *c = u->request;
    struct service_result *r = u->r;
    struct member *m = members_by_name_or_id(&u->next, c->name);
    enum service_code code;

    if (m == NULL)
        return reconfig_refuse(r, SERVICE_NOT_FOUND, "no member has this name or id");
    if (c->role == SERVICE_ROLE_VOTER && m->role == RAFT_LEARNER && !raft_caught_up(s->raft, m->id))
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "the learner has not caught up yet; try again when its lag is small");
    if (c->role == SERVICE_ROLE_LEARNER && m->role == RAFT_VOTER && member_voters(&u->next) == 1)
        return reconfig_refuse(r, SERVICE_CONFLICT, "it is the only voter");
    if (c->role != SERVICE_ROLE_UNCHANGED) {
        m->role = c->role == SERVICE_ROLE_VOTER ? RAFT_VOTER : RAFT_LEARNER;
        m->stays_learner = c->role == SERVICE_ROLE_LEARNER;
    }
    if (c->client[0] == '\0' && c->peer[0] == '\0')
        return SERVICE_OK;
    if (member_is_expected(m) && c->peer[0] == '\0')
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "member %s has not started, so it has only a peer address: specify the new peer address",
                               m->name);
    /* A client address would mark the member as started, and its server could never join. */
    if (c->client[0] != '\0' && !member_is_expected(m))
        memcpy(m->client, c->client, sizeof m->client);
    if (c->peer[0] != '\0')
        memcpy(m->peer, c->peer, sizeof m->peer);
    code = check_addresses(s, &u->next, m, r);
    return code == SERVICE_OK ? check_move(s, now, u, m) : code;
}

static enum service_code plan_remove(struct reconfig *c)
{
    const char *name_or_id = c->request->name;
    struct members *next = &c->next;
    struct service_result *r = c->r;
    struct member *m = members_by_name_or_id(next, name_or_id);

    if (m == NULL && is_gone(next, name_or_id))
        return SERVICE_OK; /* a repeated request */
    if (m == NULL)
        return reconfig_refuse(r, SERVICE_NOT_FOUND, "no member has this name or id");
    if (m->role == RAFT_VOTER && member_voters(next) == 1)
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "it is the only voter: removing it would destroy the cluster; stop the server instead");
    members_remove(next, m->id, c->wall_ns);
    return SERVICE_OK;
}

static enum service_code apply(const struct shared *s, raft_time now, struct reconfig *c)
{
    switch (c->request->kind) {
    case RECONFIG_ADD:
        return plan_join(s, now, c);
    case RECONFIG_EXPECT:
        return plan_expect(s, now, c);
    case RECONFIG_VACATE:
        return plan_vacate(s, now, c);
    case RECONFIG_UPDATE:
        return plan_update(s, now, c);
    case RECONFIG_REMOVE:
        return plan_remove(c);
    }
    return SERVICE_INVALID;
}

/* ---- quorum checks ---- */

/* Counts of the voters in a planned configuration. */
struct votes {
    unsigned all, reachable, unheard;
    unsigned full;      /* reachable, but out of disk space */
    unsigned behind;    /* reachable and not full, but waiting for a snapshot */
    unsigned unlinked;  /* able to accept a write, but with a broken link to another voter */
    unsigned unchanged; /* current voters that keep their address */
};

static bool is_full(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (id == s->self.id)
        return space_budget(s).lacks_space;
    return raft_progress(s->raft, now, id, &progress) && progress.full;
}

static struct votes count_votes(const struct shared *s, raft_time now, const struct members *next)
{
    struct votes v = {.all = member_voters(next)};

    for (const struct member *m = next->list; m < next->list + next->count; m++) {
        const struct member *known = membership_find(&s->membership, m->id);
        const bool stays = known != NULL && is_same_address(known->peer, m->peer);

        if (m->role != RAFT_VOTER)
            continue;
        /* A voter that moves counts as unreachable until it has answered from its new address,
         * unless its links stay open. */
        const bool has_link = stays || (known != NULL && peer_keeps_address(s, m->id));
        const bool is_reachable = m->id == s->self.id || (has_link && reconfig_is_active(s, now, m->id));
        v.reachable += is_reachable;
        if (is_reachable && is_full(s, now, m->id))
            v.full++;
        else if (is_reachable && snapshot_is_needed(s, now, m->id))
            v.behind++;
        else if (is_reachable && voter_links_discount(s, now, next, m->id))
            v.unlinked++;
        v.unheard += is_unheard(s, now, m->id);
        v.unchanged += stays && known->role == RAFT_VOTER;
    }
    return v;
}

static unsigned quorum_of(unsigned voters)
{
    return voters / 2 + 1;
}

/* How many of the reachable voters may fail before there is no quorum. */
static unsigned can_lose(unsigned voters, unsigned reachable)
{
    return reachable > quorum_of(voters) ? reachable - quorum_of(voters) : 0;
}

/* The voters that can accept a write now. */
static unsigned able_voters(struct votes v)
{
    return v.reachable - v.full - v.behind;
}

static bool accepts_writes(struct votes v)
{
    return able_voters(v) >= quorum_of(v.all);
}

static enum service_code check_writes(const struct shared *s, raft_time now, struct votes next,
                                      struct service_result *r)
{
    if (accepts_writes(next) || !accepts_writes(count_votes(s, now, &s->membership.latest)))
        return SERVICE_OK;
    r->conflict = SERVICE_CONFLICT_WOULD_STOP;
    if (next.behind > 0)
        return reconfig_refuse(r, SERVICE_CONFLICT,
                               "after this: %u voter%s, only %u of them reachable and up to date now, which is not a "
                               "majority: writes would stop; wait until the others have received a snapshot",
                               next.all, text_plural(next.all), able_voters(next));
    return reconfig_refuse(r, SERVICE_CONFLICT,
                           "after this: %u voter%s, only %u of them reachable and with space now, which is not a "
                           "majority: writes would be rejected; free space on the other members",
                           next.all, text_plural(next.all), able_voters(next));
}

/* A leader that leaves needs a successor that can reach a majority without it. */
static bool needs_broken_link(const struct shared *s, const struct members *next, struct votes v)
{
    if (!reconfig_deposes_us(s, next))
        return false;
    if (!accepts_writes(v))
        return false;
    return able_voters(v) - v.unlinked < quorum_of(v.all);
}

static enum service_code refuse_for_link(struct votes next, struct service_result *r)
{
    r->conflict = SERVICE_CONFLICT_WOULD_STOP;
    return reconfig_refuse(r, SERVICE_CONFLICT,
                           "after this: %u voters, but no majority of them can reach each other now: the cluster "
                           "would stop; first repair the link that raftctl status reports",
                           next.all);
}

static void describe_preview(const struct reconfig *c, struct votes v, struct service_result *r)
{
    const struct service_preview *o = &r->preview;
    size_t used =
        (size_t)snprintf(r->text, sizeof r->text, "after this: %u voter%s", o->voters, o->voters == 1 ? "" : "s");

    if (o->learners > 0)
        used += (size_t)snprintf(r->text + used, sizeof r->text - used, " and %u learner%s", o->learners,
                                 o->learners == 1 ? "" : "s");
    if (o->reachable < o->voters)
        used += (size_t)snprintf(r->text + used, sizeof r->text - used, ", %u of them reachable now", o->reachable);
    if (v.full > 0)
        used += (size_t)snprintf(r->text + used, sizeof r->text - used, ", %u without space", v.full);
    if (v.behind > 0)
        used += (size_t)snprintf(r->text + used, sizeof r->text - used, ", %u waiting for a snapshot", v.behind);
    if (v.unlinked > 0)
        used += (size_t)snprintf(r->text + used, sizeof r->text - used, ", %u with a broken link", v.unlinked);
    used += (size_t)snprintf(r->text + used, sizeof r->text - used, ", can lose %u", o->can_lose);
    if (c->request->kind == RECONFIG_VACATE)
        snprintf(r->text + used, sizeof r->text - used,
                 advice("; %s rejoins when it is started with an empty DATADIR, and -join or -cluster"),
                 c->request->name);
    if (c->request->kind != RECONFIG_ADD || !r->created || c->request->role == SERVICE_ROLE_LEARNER)
        return;
    if (c->request->replaces[0] != '\0')
        snprintf(r->text + used, sizeof r->text - used, "; when the new member has caught up it replaces %s",
                 c->request->replaces);
    else
        snprintf(r->text + used, sizeof r->text - used,
                 "; when the new member has caught up it becomes a voter: %u voters, can lose %u", o->voters + 1,
                 can_lose(o->voters + 1, able_voters(v) - v.unlinked + 1));
}

enum service_code reconfig_plan(const struct shared *s, raft_time now, struct reconfig *c)
{
    struct service_result *r = c->r;
    struct service_preview *o = &r->preview;
    enum service_code code;
    struct votes v;

    c->next = s->membership.latest;
    c->claimed = 0;
    r->created = false;
    code = apply(s, now, c);
    if (code != SERVICE_OK)
        return code;
    v = count_votes(s, now, &c->next);
    *o = (struct service_preview){.voters = v.all, .learners = c->next.count - v.all, .reachable = v.reachable};
    o->quorum = quorum_of(v.all);
    o->can_lose = can_lose(v.all, able_voters(v) - v.unlinked);
    o->reconfigures = r->created || !reconfig_is_none(s, &c->next);
    describe_preview(c, v, r);
    if (c->request->force)
        return SERVICE_OK;
    if (needs_broken_link(s, &c->next, v))
        return refuse_for_link(v, r);
    if (o->reachable >= o->quorum)
        return c->request->rejoins ? SERVICE_OK : check_writes(s, now, v, r);
    if (v.unchanged == v.all && v.all == member_voters(&s->membership.latest))
        return SERVICE_OK; /* unchanged voters cannot endanger the quorum */
    if (now < c->patience && v.unheard > 0)
        return SERVICE_BUSY;
    if (c->request->rejoins) /* the server retries; a refusal would make it exit */
        return SERVICE_BUSY;
    r->conflict = SERVICE_CONFLICT_WOULD_STOP;
    return reconfig_refuse(r, SERVICE_CONFLICT,
                           "after this: %u voter%s, only %u of them reachable now, which is not a majority: the "
                           "cluster would stop; wait for the others",
                           o->voters, text_plural(o->voters), o->reachable);
}

bool reconfig_keeps_quorum(const struct shared *s, raft_time now, const struct members *next)
{
    return count_votes(s, now, next).reachable >= quorum_of(member_voters(next));
}

static raft_index stored_index(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (id == s->self.id)
        return raft_status(s->raft).durable;
    return raft_progress(s->raft, now, id, &progress) && !progress.forgot ? progress.match : 0;
}

bool reconfig_is_stored(const struct shared *s, raft_time now, const struct members *next, raft_index index)
{
    unsigned storing = 0;

    for (const struct member *m = next->list; m < next->list + next->count; m++)
        storing += m->role == RAFT_VOTER && stored_index(s, now, m->id) >= index;
    return storing >= quorum_of(member_voters(next));
}

bool reconfig_is_none(const struct shared *s, const struct members *next)
{
    struct entry *now = members_entry(&s->membership.latest, FORMAT_PACKED);
    struct entry *then = members_entry(next, FORMAT_PACKED);
    bool same = view_equal(entry_payload(now), entry_payload(then));

    entry_unref(now);
    entry_unref(then);
    return same;
}

static bool is_voter(const struct member *m)
{
    return m != NULL && m->role == RAFT_VOTER;
}

bool reconfig_deposes_us(const struct shared *s, const struct members *next)
{
    return is_voter(membership_find(&s->membership, s->self.id)) && !is_voter(member_find(next, s->self.id));
}

const struct member *reconfig_replaced(const struct shared *s, const struct member *m)
{
    const struct member *old = membership_find(&s->membership, m->replaces);

    if (old == NULL)
        return NULL;
    if (m->role == RAFT_VOTER)
        return old;
    if (m->stays_learner && old->role == RAFT_LEARNER && raft_caught_up(s->raft, m->id))
        return old;
    return NULL;
}
