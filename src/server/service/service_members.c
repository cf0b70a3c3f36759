/* service_members.c -- membership for HTTP: list, add, update and remove members, transfer
 * leadership, be invited.
 *
 * Each change is one configuration entry, one at a time [thesis 4.1]. A change waits while another
 * one is in flight, or while the leader has not committed an entry of its term yet. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "net/link.h"
#include "server/event.h"
#include "server/join/join.h"
#include "server/service/service_private.h"
#include "server/state/deliver.h"
#include "server/state/reconfig.h"

#define RETRY_MS    5    /* between two attempts of a change that has to wait */
#define SETTLE_MS   500  /* how long an invitation waits for requests in progress */
#define IDENTITY_MS 1000 /* for a server to tell its identity */

/* ---- the list of members ---- */

/* Only a leader and its follower exchange frames all the time, and so know each other's users. */
static void fill_users(const struct shared *s, raft_id leader, struct service_member *out)
{
    static const uint8_t none[sizeof s->self.about.users] = {0};
    const struct peer *p = peer_find(s, leader == s->self.id ? out->id : leader); /* NULL: itself */

    out->users_agree = p == NULL || memcmp(p->about.users, s->self.about.users, sizeof none) == 0;
    out->users_compared = out->tracked && leader != 0 && (p == NULL || p->heard_at != 0) &&
                          (!out->users_agree || memcmp(s->self.about.users, none, sizeof none) != 0);
}

_Static_assert(SERVICE_MEMBERS_MAX == MEMBERS_GONE_MAX, "there is room for removed members");

void service_cluster(struct node *n, struct service_cluster *out)
{
    struct shared *s = node_lock(n);
    raft_time now = clock_now_ms();
    const struct raft_status status = raft_status(s->raft);

    memset(out, 0, sizeof *out);
    out->id = s->self.cluster;
    out->term = status.term;
    out->config_index = s->membership.latest_index;
    out->commit = status.commit;
    out->leader = status.leader;
    out->format = s->changeover.done ? KV_STORE_FORMAT : KV_STORE_OLDEST;
    out->count = s->membership.latest.count;
    for (unsigned i = 0; i < out->count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        struct service_member *to = &out->members[i];
        const struct peer *p = peer_find(s, m->id); /* NULL: this member */
        const struct about *about = p != NULL ? &p->about : &s->self.about;
        struct raft_progress progress = {.match = status.durable, .heard = now, .active = true};

        to->id = m->id;
        to->voter = m->role == RAFT_VOTER;
        to->replaces = m->replaces;
        to->role = m->id == status.leader ? "leader" : to->voter ? "follower" : "learner";
        memcpy(to->name, m->name, sizeof to->name);
        memcpy(to->client, m->client, sizeof to->client);
        memcpy(to->peer, m->peer, sizeof to->peer);
        to->profile = m->profile;
        snprintf(to->version, sizeof to->version, "%s", about->version);
        to->tls = about->tls;
        to->awaited = changeover_awaits(s, now, m->id);
        to->created_ns = m->created_ns;
        to->tracked = m->id == s->self.id || raft_progress(s->raft, now, m->id, &progress);
        if (!to->tracked) {
            /* Without a leader each voter asks for votes every two election timeouts or sooner. */
            progress = (struct raft_progress){.heard = p != NULL ? p->heard_at : 0};
            progress.active = progress.heard != 0 && now < progress.heard + 3 * n->options.election_ms;
        } else if (progress.heard == 0 && p != NULL) {
            progress.heard = p->heard_at >= s->leader.heard_at ? p->heard_at : 0;
        }
        /* Followers send each other nothing, so an older message does not date a failure. */
        if (progress.heard < s->leader.heard_at && now > s->leader.heard_at)
            to->unheard_ms = now - s->leader.heard_at;
        to->match = progress.match;
        to->lag = to->tracked && status.last > to->match ? status.last - to->match : 0;
        to->active = progress.active;
        to->last_contact_ms = progress.heard == 0 ? -1 : now > progress.heard ? (int64_t)(now - progress.heard) : 0;
        fill_users(s, status.leader, to);
        to->store = integrity_of(s, m->id, &to->store_hash_index);
    }
    out->gone_count = s->membership.latest.gone_count;
    for (unsigned i = 0; i < out->gone_count; i++) {
        const struct member_gone *g = &s->membership.latest.gone[i];

        out->gone[i].id = g->id;
        out->gone[i].removed_ns = g->removed_ns;
        memcpy(out->gone[i].peer, g->peer, sizeof out->gone[i].peer);
    }
    node_unlock(n, &s);
}

/* ---- leadership ---- */

/* Releases the lock for a moment. False: the time is over, or this server is about to end. */
static bool wait_a_little(struct node *n, struct shared *s, raft_time until)
{
    if (s->lifecycle.phase == PHASE_DRAINING || s->lifecycle.failure != 0 || clock_now_ms() >= until)
        return false;
    node_pause(n, s, clock_now_ms() + RETRY_MS);
    return true;
}

/* Transfers leadership and waits until another member leads; releases the lock meanwhile. */
static enum service_code transfer(struct node *n, struct shared *s, const char *name_or_id, raft_time until,
                                  struct service_result *r)
{
    const struct member *m = members_by_name_or_id(&s->membership.latest, name_or_id);

    if (m == NULL && name_or_id[0] != '\0')
        return reconfig_refuse(r, SERVICE_NOT_FOUND, "no member has this name or id");
    if (m != NULL && m->role != RAFT_VOTER)
        return reconfig_refuse(r, SERVICE_CONFLICT, "it is a learner: only a voter can lead");
    if (m != NULL && m->id == s->self.id)
        return SERVICE_OK;
    if (!shared_has_other_voter(s))
        return reconfig_refuse(r, SERVICE_CONFLICT, "there is no other voter");
    raft_transfer(s->raft, clock_now_ms(), m != NULL ? m->id : 0);
    while (wait_a_little(n, s, until)) {
        if (!raft_is_leader(s->raft) && raft_leader(s->raft) != 0)
            return SERVICE_OK;
        if (raft_is_leader(s->raft) && !raft_is_transferring(s->raft))
            return reconfig_refuse(r, SERVICE_CONFLICT,
                                   "the other member did not take over in time; this one still leads");
    }
    return SERVICE_UNKNOWN;
}

void service_transfer(struct node *n, const char *name_or_id, unsigned deadline_ms, struct service_result *r)
{
    struct shared *s = node_lock(n);

    *r = (struct service_result){.code = service_leads(s)};
    if (r->code == SERVICE_OK)
        r->code = transfer(n, s, name_or_id, clock_now_ms() + deadline_ms, r);
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
}

/* ---- changing ---- */

/* A function that takes one has the lock, and releases it while it waits or asks another server. */
struct attempt {
    struct node *n;
    struct shared *s;
    struct reconfig change;
    struct secret secret;
    raft_time until;
    raft_index index; /* of the entry that made the change, or of the configuration in force */
    bool elsewhere;   /* it takes this member's vote, so another one leads now and has to make it */
};

/* Waits until the configuration in force is committed and applied here. */
static enum service_code await_configuration(struct attempt *a)
{
    struct request q = {0};
    enum service_code code = SERVICE_OK;

    a->index = a->s->membership.latest_index;
    if (raft_applied_index(a->s->raft) >= a->index)
        return SERVICE_OK;
    request_begin_write(a->s, &q, a->index, raft_term_at(a->s->raft, a->index));
    node_unlock(a->n, &a->s);
    code = service_await_entry(a->n, &q, a->until);
    a->s = node_lock(a->n);
    return code;
}

static enum service_code plan(const struct shared *s, struct reconfig *c)
{
    enum service_code code = service_leads(s);

    if (code == SERVICE_OK && c->asked->outdated && changeover_state(s) != SERVICE_OLD_FORMAT)
        return reconfig_refuse(
            c->r, s->changeover.done ? SERVICE_CONFLICT : SERVICE_BUSY,
            "this cluster has store format 4, which needs \"protocol\":3: upgrade the server that joins");
    return code == SERVICE_OK ? reconfig_plan(s, clock_now_ms(), c) : code;
}

static enum service_code propose(struct shared *s, struct reconfig *c)
{
    struct raft_config config;
    struct entry *e = NULL;

    members_config(&c->next, &config);
    switch (raft_may_reconfigure(s->raft, &config)) {
    case RAFT_RECONFIG_OK:
        break;
    case RAFT_RECONFIG_NOT_LEADER:
        return SERVICE_NO_LEADER;
    case RAFT_RECONFIG_TOO_FAR:
        return reconfig_refuse(c->r, SERVICE_CONFLICT, "the cluster would be left without a voter");
    case RAFT_RECONFIG_IN_FLIGHT:
    case RAFT_RECONFIG_TOO_EARLY:
        return SERVICE_BUSY;
    }
    e = members_entry(&c->next);
    if (shared_propose(s, clock_now_ms(), e, &c->next) == 0) {
        entry_unref(e);
        return SERVICE_BUSY;
    }
    event_log_change(&s->membership.previous, &c->next, s->membership.latest_index);
    return SERVICE_OK;
}

/* Plans the change, and makes it. BUSY: that is not possible yet. If no member takes over from a
 * leader that is to lose its vote, a forced change is made here. */
static enum service_code try_change(struct attempt *a)
{
    struct reconfig *c = &a->change;
    enum service_code code = plan(a->s, c);

    if (code != SERVICE_OK || c->asked->dry_run)
        return code;
    if (reconfig_deposes_us(a->s, &c->next)) {
        code = transfer(a->n, a->s, "", a->until, c->r);
        a->elsewhere = code == SERVICE_OK;
        if (code != SERVICE_CONFLICT || !c->asked->force || service_leads(a->s) != SERVICE_OK)
            return code;
    }
    code = c->r->outlook.reconfigures ? propose(a->s, c) : SERVICE_OK;
    return code == SERVICE_OK ? await_configuration(a) : code;
}

static enum service_code make_change(struct attempt *a)
{
    enum service_code code;

    a->change.patience = clock_now_ms() + a->n->options.election_ms;
    while ((code = try_change(a)) == SERVICE_BUSY && clock_now_ms() < a->until)
        node_pause(a->n, a->s, clock_now_ms() + RETRY_MS);
    return code;
}

/* ---- add ---- */

/* Completes *c if the server is a member already, which needs no invitation. `id`: the server's, if
 * known; else 0, and it is the active member with the address in *c. */
static bool complete_known(const struct shared *s, struct service_reconfig *c, raft_id id)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        const bool there = c->client[0] != '\0' ? strcmp(m->client, c->client) == 0 : strcmp(m->peer, c->peer) == 0;

        if (id != 0 ? m->id != id : !there || !reconfig_is_active(s, clock_now_ms(), m->id))
            continue;
        c->id = m->id;
        memcpy(c->name, m->name, sizeof c->name);
        memcpy(c->client, m->client, sizeof c->client);
        memcpy(c->peer, m->peer, sizeof c->peer);
        c->profile = m->profile;
        return true;
    }
    return false;
}

/* Refuses a server that has another secret, because the members would reject its connections. A
 * server that is not reachable yet is accepted. */
static enum service_code check_secret(struct attempt *a, const struct service_reconfig *c)
{
    struct refusal refusal = {.reason = REFUSAL_SECRET};
    struct link *link = NULL;
    struct address to;
    struct hello hello;

    if (membership_find(&a->s->membership, c->id) != NULL || address_parse(c->peer, &to) != 0)
        return SERVICE_OK;
    deliver_our_hello(a->s, c->id, &hello);
    node_unlock(a->n, &a->s);
    link = link_new();
    link_set_secret(link, &a->secret);
    for (unsigned i = 0; (i == 0 || i < a->secret.count) && refusal.reason == REFUSAL_SECRET; i++) {
        refusal.reason = 0;
        (void)link_open(link, &to, &hello, IDENTITY_MS, &refusal);
    }
    link_free(link);
    a->s = node_lock(a->n);
    if (refusal.reason != REFUSAL_SECRET)
        return SERVICE_OK;
    return reconfig_refuse(
        a->change.r, SERVICE_CONFLICT,
        "the server at %s does not have the same secret as the members of this cluster, or only one side has any: "
        "start it with -secret and their file, or without it if they have none",
        c->peer);
}

/* Invites a server and waits until it is a member: it joins by itself, through any member. */
static enum service_code invite(struct attempt *a, struct service_reconfig *c, struct address to)
{
    const struct member *old = members_by_name_or_id(&a->s->membership.latest, c->replaces);
    struct service_invitation i = {a->s->self.cluster, .learner = c->role == SERVICE_ROLE_LEARNER};
    enum service_code code = plan(a->s, &a->change);
    struct why why = {""};

    i.replaces = old != NULL ? old->id : 0;
    memcpy(i.leader, a->s->self.profile == PROFILE_RAFTD ? a->s->self.client : a->s->self.peer, sizeof i.leader);
    if (code == SERVICE_OK)
        code = check_secret(a, c);
    if (code != SERVICE_OK || c->dry_run)
        return code;
    node_unlock(a->n, &a->s);
    c->id = join_invite(&a->secret, to, c->client[0] == '\0' ? c->name : "", &i, a->until, &why);
    a->s = node_lock(a->n);
    if (c->id == 0) /* it refuses or is unreachable, which this server cannot change */
        return reconfig_refuse(a->change.r, SERVICE_CONFLICT, "%s", why.text);
    while (!complete_known(a->s, c, c->id))
        if (!wait_a_little(a->n, a->s, a->until))
            return SERVICE_UNKNOWN;
    return await_configuration(a);
}

/* Adds a server of which only an address is known. If no active member has that, the server itself
 * is asked: it may have been added just now, or the address may be spelt in another way. */
static enum service_code add_by_address(struct attempt *a, struct service_reconfig *c)
{
    struct join_self self;
    struct address to;

    if (complete_known(a->s, c, 0))
        return make_change(a);
    CHECK(address_parse(c->client[0] != '\0' ? c->client : c->peer, &to) == 0);
    node_unlock(a->n, &a->s);
    join_identify(to, clock_now_ms() + IDENTITY_MS, NULL, &self, NULL);
    a->s = node_lock(a->n);
    if (self.id != 0 && complete_known(a->s, c, self.id))
        return make_change(a);
    if (self.id != 0 && c->client[0] != '\0') {
        /* It would join with this name and address. If they are refused it must not be invited,
         * because it would give up its present cluster. */
        memcpy(c->name, self.name, sizeof c->name);
        memcpy(c->peer, self.peer, sizeof c->peer);
    }
    c->outdated = self.id != 0 && self.protocol < SERVICE_PROTOCOL;
    return invite(a, c, to);
}

/* ---- all changes ---- */

static enum service_code check_request(const struct service_reconfig *c, struct service_result *r)
{
    const bool described = c->id != 0; /* else the server itself tells the rest */
    const bool needs_client = c->kind == RECONFIG_ADD && (described || c->peer[0] == '\0');

    if (c->id >= MEMBER_ID_LIMIT)
        return reconfig_refuse(r, SERVICE_INVALID, "\"id\" must be below 2^53");
    if (!member_address_valid(c->client) || (needs_client && c->client[0] == '\0'))
        return reconfig_refuse(r, SERVICE_INVALID, "\"client\" must be HOST:PORT");
    if (described && !member_name_valid(c->name))
        return reconfig_refuse(r, SERVICE_INVALID, "\"name\" must be 1 to 63 letters, digits, \"-\", \"_\" and \".\"");
    if (!member_address_valid(c->peer) || (described && c->peer[0] == '\0'))
        return reconfig_refuse(r, SERVICE_INVALID, "\"peer\" must be HOST:PORT");
    return SERVICE_OK;
}

void service_reconfigure(struct node *n, struct service_reconfig *c, unsigned deadline_ms, struct service_result *r)
{
    struct attempt *a = xcalloc(1, sizeof *a);

    if (c->kind == RECONFIG_EXPECT) /* each member needs an id: this is one that no server has */
        c->id = clock_random_id();
    a->change.asked = c;
    a->change.r = r;
    a->until = clock_now_ms() + deadline_ms;
    a->n = n;
    a->s = node_lock(n);
    a->secret = a->s->self.secret;
    *r = (struct service_result){.code = service_leads(a->s)};
    if (check_request(c, r) != SERVICE_OK)
        r->code = SERVICE_INVALID;
    if (r->code == SERVICE_OK && c->kind == RECONFIG_ADD && c->id != 0)
        r->code = check_secret(a, c);
    if (r->code == SERVICE_OK)
        r->code = c->kind == RECONFIG_ADD && c->id == 0 ? add_by_address(a, c) : make_change(a);
    service_fill_stamp(a->s, &r->stamp);
    if (r->code == SERVICE_OK && a->index != 0)
        r->stamp.index = a->index;
    c->cluster = a->s->self.cluster;
    c->id = a->elsewhere ? a->s->self.id : c->id;
    node_unlock(n, &a->s);
    if (a->elsewhere)
        join_change(&a->secret, c, a->until, r);
    free(a);
}

/* ---- being invited ---- */

/* Whether this server is the only member of a cluster that it bootstrapped itself. */
static bool is_sole_member(const struct shared *s, uint64_t cluster)
{
    return s->lifecycle.phase == PHASE_SERVING && s->self.cluster != cluster && s->self.joined == 1 &&
           s->membership.latest.count == 1;
}

/* Whether no request is in progress, and views of the store show the whole log. */
static bool is_settled(const struct shared *s)
{
    return s->requests.waiting == 0 && s->store.committed == raft_last_index(s->raft);
}

/* Stops all writes if this server is the only member of its cluster. So none can be lost, and a
 * view of the store then shows all earlier ones. */
static bool stop_writes_if_sole(struct node *n, struct shared *s, uint64_t cluster)
{
    raft_time until = clock_now_ms() + SETTLE_MS;

    while (is_sole_member(s, cluster) && !is_settled(s) && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + RETRY_MS);
    if (!is_sole_member(s, cluster) || !is_settled(s))
        return false;
    s->lifecycle.phase = PHASE_INVITED;
    return true;
}

uint64_t service_invited(struct node *n, const struct service_invitation *i, struct service_result *r)
{
    struct shared *s = node_lock(n);
    const raft_id id = s->self.id;
    const bool stopped =
        i->leader[0] != '\0' && member_address_valid(i->leader) && stop_writes_if_sole(n, s, i->cluster);
    bool pristine = false;

    *r = (struct service_result){.code = SERVICE_OK};
    node_unlock(n, &s);
    pristine = stopped && !kv_store_has_client_data(n->kv);
    s = node_lock(n);
    if (pristine && s->lifecycle.phase == PHASE_INVITED) { /* it may be stopping by now */
        n->invitation = *i;
        log_info("invited to join: cluster=%llu leader=%s", (unsigned long long)i->cluster, i->leader);
    } else {
        r->code = reconfig_refuse(
            r, SERVICE_CONFLICT,
            "this server holds data or has other members, so it joins no other cluster: start one with a new "
            "DATADIR and -join");
    }
    if (stopped && !pristine && s->lifecycle.phase == PHASE_INVITED)
        s->lifecycle.phase = PHASE_SERVING;
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    return id;
}
