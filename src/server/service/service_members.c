/* service_members.c -- membership for HTTP: list, add, update and remove members, transfer
 * leadership, be invited.
 *
 * Each change is one configuration entry, one at a time [thesis 4.1]. A change waits while another
 * one is in flight, or while the leader has not committed an entry of its term yet. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "net/link.h"
#include "server/event.h"
#include "server/join/join.h"
#include "server/service/service_private.h"
#include "server/state/change.h"
#include "server/state/deliver.h"

#define RETRY_MS    5    /* between two attempts of a change that has to wait */
#define SETTLE_MS   500  /* how long an invitation waits for requests in progress */
#define IDENTITY_MS 1000 /* for a server to tell its identity */

/* ---- the list of members ---- */

/* Fills in the last contact without a leader: each voter then asks the others for votes every two
 * election timeouts or sooner. */
static void fill_heard(const struct peer *p, raft_time now, raft_time election_ms, struct service_member *out)
{
    if (p == NULL || p->heard_at == 0)
        return;
    out->last_contact_ms = now > p->heard_at ? (int64_t)(now - p->heard_at) : 0;
    out->active = now < p->heard_at + 3 * election_ms;
}

static void fill_tracked(const struct shared *s, raft_time now, const struct raft_status *status,
                         struct service_member *out)
{
    struct raft_progress progress;

    out->last_contact_ms = -1;
    if (out->id == s->self.id) {
        out->tracked = true;
        out->match = status->durable;
        out->last_contact_ms = 0;
        out->active = true;
    } else if (raft_progress(s->raft, now, out->id, &progress)) {
        out->tracked = true;
        out->match = progress.match;
        out->active = progress.active;
        if (progress.heard != 0)
            out->last_contact_ms = (int64_t)(now - progress.heard);
    }
    if (out->tracked)
        out->lag = status->last > out->match ? status->last - out->match : 0;
}

_Static_assert(SERVICE_MEMBERS_MAX == MEMBERS_GONE_MAX, "there is room for removed members");

void service_cluster(struct node *n, struct service_cluster *out)
{
    struct shared *s = node_lock(n);
    raft_time now = clock_now_ms();
    struct raft_status status;

    memset(out, 0, sizeof *out);
    status = raft_status(s->raft);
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

        to->id = m->id;
        to->voter = m->role == RAFT_VOTER;
        to->stays_learner = m->stays_learner;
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
        fill_tracked(s, now, &status, to);
        if (!to->tracked)
            fill_heard(p, now, n->options.election_ms, to);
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

/* ---- waiting ---- */

/* Waits until `index` is committed and applied here; releases the lock meanwhile. */
static enum service_code await_index(struct node *n, struct shared **s, raft_index index, raft_time until)
{
    struct request q = {0};
    enum service_code code = SERVICE_OK;

    if (raft_applied_index((*s)->raft) >= index)
        return SERVICE_OK;
    request_begin_write(*s, &q, index, raft_term_at((*s)->raft, index));
    node_unlock(n, s);
    code = service_await_entry(n, &q, until);
    *s = node_lock(n);
    return code;
}

/* ---- leadership ---- */

static enum service_code begin_transfer(struct shared *s, const char *name_or_id, struct service_result *r)
{
    const struct member *m = members_by_name_or_id(&s->membership.latest, name_or_id);
    raft_id to = 0;

    if (name_or_id[0] != '\0') {
        if (m == NULL)
            return change_refuse(r, SERVICE_NOT_FOUND, "no member has this name or id");
        if (m->role != RAFT_VOTER)
            return change_refuse(r, SERVICE_CONFLICT, "it is a learner: only a voter can lead");
        to = m->id;
    }
    if (to == s->self.id)
        return SERVICE_OK;
    if (!shared_has_other_voter(s))
        return change_refuse(r, SERVICE_CONFLICT, "there is no other voter");
    raft_transfer(s->raft, clock_now_ms(), to);
    return SERVICE_UNKNOWN; /* until another member leads */
}

/* Transfers leadership and waits until another member leads; releases the lock meanwhile. */
static enum service_code transfer(struct node *n, struct shared *s, const char *name_or_id, raft_time until,
                                  struct service_result *r)
{
    enum service_code code = begin_transfer(s, name_or_id, r);

    while (code == SERVICE_UNKNOWN && s->lifecycle.phase != PHASE_DRAINING && s->lifecycle.failure == 0 &&
           clock_now_ms() < until) {
        node_pause(n, s, clock_now_ms() + RETRY_MS);
        if (!raft_is_leader(s->raft) && raft_leader(s->raft) != 0)
            code = SERVICE_OK;
        else if (raft_is_leader(s->raft) && !raft_is_transferring(s->raft))
            code =
                change_refuse(r, SERVICE_CONFLICT, "the other member did not take over in time; this one still leads");
    }
    return code;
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

struct attempt {
    struct change change;
    struct members next;
    raft_time until;
    raft_index index; /* of the entry that made the change, or of the configuration in force */
    struct service_result *r;
};

/* Plans the change, and judges it. */
static enum service_code plan(const struct shared *s, const struct change *c, struct members *next,
                              struct service_result *r)
{
    enum service_code code = service_leads(s);

    *next = s->membership.latest;
    if (code == SERVICE_OK && c->asked->outdated && changeover_state(s) != SERVICE_OLD_FORMAT)
        code =
            change_refuse(r, s->changeover.done ? SERVICE_CONFLICT : SERVICE_BUSY,
                          "this cluster has store format 4, which needs \"protocol\":3: upgrade the server that joins");
    if (code == SERVICE_OK)
        code = change_plan(s, c, next, r);
    return code == SERVICE_OK ? change_judge(s, clock_now_ms(), c, next, r) : code;
}

static enum service_code propose(struct node *n, struct shared **s, struct attempt *a)
{
    struct raft_config config;
    struct entry *e = NULL;

    members_config(&a->next, &config);
    switch (raft_may_change((*s)->raft, &config)) {
    case RAFT_CHANGE_OK:
        break;
    case RAFT_CHANGE_NOT_LEADER:
        return SERVICE_NO_LEADER;
    case RAFT_CHANGE_TOO_FAR:
        return change_refuse(a->r, SERVICE_CONFLICT, "the cluster would be left without a voter");
    case RAFT_CHANGE_IN_FLIGHT:
    case RAFT_CHANGE_TOO_EARLY:
        return SERVICE_BUSY;
    }
    e = members_entry(&a->next);
    a->index = shared_propose(*s, clock_now_ms(), e, &a->next);
    if (a->index == 0) {
        entry_unref(e);
        return SERVICE_BUSY;
    }
    event_log_change(&(*s)->membership.previous, &a->next, a->index);
    return await_index(n, s, a->index, a->until);
}

/* The result of change_round. */
enum turn { TURN_OVER, TURN_AGAIN, TURN_ELSEWHERE };

/* Plans the change, and makes it if that is possible now; r->code has the result. TURN_ELSEWHERE:
 * it would take this member's own vote, so another member leads now and has to make it. If no
 * member takes over, a forced change is made here. */
static enum turn change_round(struct node *n, struct shared **s, struct attempt *a)
{
    struct service_result *r = a->r;

    r->code = plan(*s, &a->change, &a->next, r);
    if (r->code == SERVICE_BUSY)
        return TURN_AGAIN;
    if (r->code != SERVICE_OK || a->change.asked->dry_run)
        return TURN_OVER;
    if (!r->outlook.changes) {
        a->index = (*s)->membership.latest_index;
        r->code = await_index(n, s, a->index, a->until);
        return TURN_OVER;
    }
    if (change_deposes_us(*s, &a->next)) {
        r->code = transfer(n, *s, "", a->until, r);
        if (r->code == SERVICE_OK)
            return TURN_ELSEWHERE;
        if (r->code != SERVICE_CONFLICT || !a->change.asked->force || service_leads(*s) != SERVICE_OK)
            return TURN_OVER;
    }
    r->code = propose(n, s, a);
    return r->code == SERVICE_BUSY ? TURN_AGAIN : TURN_OVER;
}

/* Asks the new leader, which r->stamp names, to make the change to this member. */
static void change_elsewhere(struct node *n, const struct change *c, raft_id self, raft_time until,
                             struct service_result *r)
{
    struct join_change change = {
        .secret = node_secret(n),
        /* the port for members, which does not depend on the profile */
        .leader = r->stamp.leader_peer,
        .member = self,
        .remove = c->kind == CHANGE_REMOVE,
        .client = c->asked->client,
        .peer = c->asked->peer,
        .force = c->asked->force,
    };
    raft_time now = clock_now_ms();
    struct why why = {""};
    int status = 0, err = join_change(&change, until > now ? (int)(until - now) : 0, &status, &why);

    if (err == 0 && status < 300)
        return;
    r->code = status == 409 ? SERVICE_CONFLICT : status == 503 ? SERVICE_NO_LEADER : SERVICE_UNKNOWN;
    snprintf(r->text, sizeof r->text, "%.390s", why.text);
    log_warn("the new leader did not make the change of members: leader=%s error=\"%s\"", change.leader, why.text);
}

/* Plans and proposes the change until it succeeds or fails. The stamp has the index of the entry
 * that made it, or of the configuration in force. */
static void change_members(struct node *n, const struct change *c, raft_time until, struct service_result *r)
{
    struct attempt *a = xcalloc(1, sizeof *a);
    struct shared *s = node_lock(n);
    raft_id self = s->self.id;
    enum turn turn;

    a->change = *c;
    a->change.patience = clock_now_ms() + n->options.election_ms;
    a->until = until;
    a->r = r;
    while ((turn = change_round(n, &s, a)) == TURN_AGAIN && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + RETRY_MS);
    service_fill_stamp(s, &r->stamp);
    if (turn == TURN_OVER && r->code == SERVICE_OK && !c->asked->dry_run)
        r->stamp.index = a->index;
    node_unlock(n, &s);
    free(a);
    if (turn == TURN_ELSEWHERE)
        change_elsewhere(n, c, self, until, r);
}

/* ---- add ---- */

static bool valid_address(const char *text)
{
    return text[0] != '\0' && member_address_valid(text);
}

static enum service_code check_add(const struct service_member_change *c, struct service_result *r)
{
    if (c->id >= MEMBER_ID_LIMIT)
        return change_refuse(r, SERVICE_INVALID, "\"id\" must be below 2^53");
    if (c->id == 0 && c->client[0] == '\0' && valid_address(c->peer))
        return SERVICE_OK;
    if (!valid_address(c->client))
        return change_refuse(r, SERVICE_INVALID, "\"client\" must be HOST:PORT");
    if (c->id == 0)
        return SERVICE_OK; /* the server itself tells the rest */
    if (!member_name_valid(c->name))
        return change_refuse(r, SERVICE_INVALID, "\"name\" must be 1 to 63 letters, digits, \"-\", \"_\" and \".\"");
    if (!valid_address(c->peer))
        return change_refuse(r, SERVICE_INVALID, "\"peer\" must be HOST:PORT");
    return SERVICE_OK;
}

/* Waits until the invited server is a member: it joins by itself, through this member or
 * another. */
static enum service_code await_member(struct node *n, raft_id id, raft_time until, struct service_membership *out,
                                      struct service_result *r)
{
    struct shared *s = node_lock(n);
    const struct member *m = NULL;
    enum service_code code = SERVICE_UNKNOWN;

    while (s->lifecycle.phase != PHASE_DRAINING && s->lifecycle.failure == 0 && clock_now_ms() < until) {
        m = membership_find(&s->membership, id);
        if (m != NULL) {
            memcpy(out->name, m->name, sizeof out->name);
            out->index = s->membership.latest_index;
            out->cluster = s->self.cluster;
            out->id = id;
            code = await_index(n, &s, out->index, until);
            break;
        }
        node_pause(n, s, clock_now_ms() + RETRY_MS);
    }
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    return code;
}

/* Whether m is active and has the address in *c. */
static bool has_address(const struct shared *s, const struct member *m, const struct service_member_change *c)
{
    struct raft_progress progress;

    if (c->client[0] != '\0' ? strcmp(m->client, c->client) != 0 : strcmp(m->peer, c->peer) != 0)
        return false;
    return m->id == s->self.id || (raft_progress(s->raft, clock_now_ms(), m->id, &progress) && progress.active);
}

/* Completes *c if the server is a member already, which needs no invitation. `id`: the server's, if
 * known; else 0. */
static bool complete_known(const struct shared *s, struct service_member_change *c, raft_id id)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];

        if (id != 0 ? m->id != id : !has_address(s, m, c))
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

/* Finds out whether the server is a member. If no active member has this address, the server itself
 * is asked: it may have been added just now, or the address may be spelt in another way. */
static enum service_code find_member(struct node *n, struct service_member_change *c, struct service_result *r)
{
    struct shared *s = node_lock(n);
    enum service_code code = service_leads(s);
    bool found = code != SERVICE_OK || complete_known(s, c, 0);
    struct join_self self = {.id = 0};

    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    if (!found)
        join_identify(c->client[0] != '\0' ? c->client : c->peer, IDENTITY_MS, &self);
    if (self.id == 0)
        return code;
    s = node_lock(n);
    if (!complete_known(s, c, self.id) && c->client[0] != '\0') {
        /* It would join with this name and address. If they are refused it must not be invited,
         * because it would give up its present cluster. */
        memcpy(c->name, self.name, sizeof c->name);
        memcpy(c->peer, self.peer, sizeof c->peer);
    }
    c->outdated = c->id == 0 && self.protocol < SERVICE_PROTOCOL;
    node_unlock(n, &s);
    return code;
}

/* Whether the server at c->client may be invited (r->code), and the invitation. */
static void prepare_invitation(struct node *n, struct service_member_change *c, struct join_invitation *out,
                               struct service_result *r)
{
    const struct change change = {.kind = CHANGE_ADD, .asked = c};
    struct members *next = xmalloc(sizeof *next);
    struct shared *s = node_lock(n);
    const struct member *old = members_by_name_or_id(&s->membership.latest, c->replaces);

    r->code = plan(s, &change, next, r);
    out->cluster = s->self.cluster;
    out->learner = c->role == SERVICE_ROLE_LEARNER;
    out->replaces = old != NULL ? old->id : 0;
    memcpy(out->leader, s->self.profile == PROFILE_RAFTD ? s->self.client : s->self.peer, sizeof out->leader);
    if (c->client[0] == '\0')
        memcpy(out->name, c->name, sizeof out->name);
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    free(next);
}

/* Refuses a server that has another secret, because the members would reject its connections. A
 * server that is not reachable yet is accepted. */
static enum service_code check_secret(struct node *n, const struct service_member_change *c, struct service_result *r)
{
    struct link *link = link_new();
    struct shared *s = node_lock(n);
    bool asks = service_leads(s) == SERVICE_OK && membership_find(&s->membership, c->id) == NULL;
    unsigned keys = s->self.secret.count > 0 ? s->self.secret.count : 1;
    struct refusal refusal = {.reason = REFUSAL_SECRET};
    struct address to;
    struct hello hello;

    deliver_our_hello(s, c->id, &hello);
    link_set_secret(link, &s->self.secret);
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    asks = asks && address_parse(c->peer, &to) == 0;
    for (unsigned i = 0; i < keys && asks && refusal.reason == REFUSAL_SECRET; i++) {
        refusal.reason = 0;
        (void)link_open(link, &to, &hello, IDENTITY_MS, &refusal);
    }
    link_free(link);
    if (!asks || refusal.reason != REFUSAL_SECRET)
        return SERVICE_OK;
    return change_refuse(
        r, SERVICE_CONFLICT,
        "the server at %s does not have the same secret as the members of this cluster, or only one side has any: "
        "start it with -secret and their file, or without it if they have none",
        c->peer);
}

/* Invites a server that is no member yet. */
static void invite(struct node *n, struct service_member_change *c, raft_time until, struct service_membership *out,
                   struct service_result *r)
{
    struct join_invitation invitation = {.secret = node_secret(n)};
    raft_time now = 0;
    struct why why = {""};

    prepare_invitation(n, c, &invitation, r);
    if (r->code == SERVICE_OK)
        r->code = check_secret(n, c, r);
    if (r->code != SERVICE_OK || c->dry_run)
        return;
    now = clock_now_ms();
    r->created = join_invite(c->client[0] != '\0' ? c->client : c->peer, &invitation,
                             until > now ? (int)(until - now) : 0, &why) == 0;
    if (r->created)
        r->code = await_member(n, invitation.id, until, out, r);
    else /* it refuses or is unreachable, which this server cannot change */
        r->code = change_refuse(r, SERVICE_CONFLICT, "%.390s", why.text);
}

/* Adds a member that is named by its id. */
static void add_known(struct node *n, const struct service_member_change *c, raft_time until,
                      struct service_membership *out, struct service_result *r)
{
    r->code = check_secret(n, c, r);
    if (r->code == SERVICE_OK)
        change_members(n, &(struct change){.kind = CHANGE_ADD, .asked = c}, until, r);
    if (r->code != SERVICE_OK)
        return;
    *out = (struct service_membership){.cluster = service_cluster_id(n), .id = c->id, .index = r->stamp.index};
    memcpy(out->name, c->name, sizeof out->name);
}

void service_member_add(struct node *n, const struct service_member_change *c, unsigned deadline_ms,
                        struct service_membership *out, struct service_result *r)
{
    raft_time until = clock_now_ms() + deadline_ms;
    struct service_member_change asked = *c;

    *r = (struct service_result){.code = SERVICE_OK};
    memset(out, 0, sizeof *out);
    r->code = check_add(c, r);
    if (r->code != SERVICE_OK)
        service_stamp(n, &r->stamp);
    else if (asked.id == 0)
        r->code = find_member(n, &asked, r);
    if (r->code != SERVICE_OK)
        return;
    if (asked.id == 0)
        invite(n, &asked, until, out, r);
    else
        add_known(n, &asked, until, out, r);
}

void service_member_expect(struct node *n, const char *name, const char *peer, unsigned deadline_ms,
                           struct service_result *r)
{
    /* A random id that no server has, because each member of a configuration needs one. */
    struct service_member_change asked = {.id = (clock_random() >> 11) | 1};
    const struct change change = {.kind = CHANGE_EXPECT, .asked = &asked};

    *r = (struct service_result){.code = SERVICE_OK};
    if (!member_name_valid(name) || !valid_address(peer)) {
        service_stamp(n, &r->stamp);
        r->code = change_refuse(r, SERVICE_INVALID, "a member has a name and an address HOST:PORT");
        return;
    }
    snprintf(asked.name, sizeof asked.name, "%s", name);
    snprintf(asked.peer, sizeof asked.peer, "%s", peer);
    change_members(n, &change, clock_now_ms() + deadline_ms, r);
}

/* ---- update, remove ---- */

void service_member_update(struct node *n, const char *name_or_id, const struct service_member_change *c,
                           unsigned deadline_ms, struct service_result *r)
{
    const struct change change = {.kind = CHANGE_UPDATE, .name_or_id = name_or_id, .asked = c};

    *r = (struct service_result){.code = SERVICE_OK};
    if (!member_address_valid(c->client) || !member_address_valid(c->peer)) {
        service_stamp(n, &r->stamp);
        r->code = change_refuse(r, SERVICE_INVALID, "\"client\" and \"peer\" must be HOST:PORT");
        return;
    }
    change_members(n, &change, clock_now_ms() + deadline_ms, r);
}

void service_member_remove(struct node *n, const char *name_or_id, const struct service_member_change *how,
                           unsigned deadline_ms, struct service_result *r)
{
    const struct change change = {.kind = CHANGE_REMOVE, .name_or_id = name_or_id, .asked = how};

    *r = (struct service_result){.code = SERVICE_OK};
    change_members(n, &change, clock_now_ms() + deadline_ms, r);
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

static void accept_invitation(struct node *n, struct shared *s, const struct service_invitation *i,
                              struct service_membership *self)
{
    n->invitation = *i;
    self->cluster = i->cluster;
    self->id = s->self.id;
    memcpy(self->name, s->self.name, sizeof self->name);
    log_info("invited to join: cluster=%llu leader=%s", (unsigned long long)i->cluster, i->leader);
}

void service_invited(struct node *n, const struct service_invitation *i, struct service_membership *self,
                     struct service_result *r)
{
    struct shared *s = node_lock(n);
    bool stopped = valid_address(i->leader) && stop_writes_if_sole(n, s, i->cluster), pristine = false;

    *r = (struct service_result){.code = SERVICE_OK};
    memset(self, 0, sizeof *self);
    node_unlock(n, &s);
    pristine = stopped && !kv_store_has_client_data(n->kv);
    s = node_lock(n);
    if (pristine && s->lifecycle.phase == PHASE_INVITED) /* it may be stopping by now */
        accept_invitation(n, s, i, self);
    else
        r->code = change_refuse(
            r, SERVICE_CONFLICT,
            "this server holds data or has other members, so it joins no other cluster: start one with a new "
            "DATADIR and -join");
    if (stopped && !pristine && s->lifecycle.phase == PHASE_INVITED)
        s->lifecycle.phase = PHASE_SERVING;
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
}
