/* service_members.c -- the reconfigurations that clients ask for: add, update and remove members;
 * and the transfer of leadership.
 *
 * Each reconfiguration is one entry, one at a time [thesis 4.1]. It waits while another one is in
 * flight, or while the leader has not committed an entry of its term yet. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/check.h"
#include "base/clock.h"
#include "net/link.h"
#include "server/event.h"
#include "server/join/join.h"
#include "server/service/limits.h"
#include "server/service/service_auth.h"
#include "server/service/service_private.h"
#include "server/state/deliver.h"
#include "server/state/peers.h"
#include "server/state/reconfig.h"
#include "server/state/successor.h"
#include "store/kv/kv_store.h"

/* ---- leadership ---- */

/* Releases the lock for a moment. False: the time is over, or this server is about to end. */
static bool wait_a_little(struct node *n, struct shared *s, raft_time until)
{
    if (s->lifecycle.phase == PHASE_DRAINING || s->lifecycle.failure != 0 || clock_now_ms() >= until)
        return false;
    node_pause(n, s, clock_now_ms() + SERVICE_RECONFIG_PAUSE_MS);
    return true;
}

/* Transfers leadership and waits until another member leads; releases the lock meanwhile. */
static enum service_code transfer(struct node *n, struct shared *s, const char *name_or_id, enum timeline_cause cause,
                                  raft_time until, struct service_result *r)
{
    const struct member *m = members_by_name_or_id(&s->membership.latest, name_or_id);

    if (m == NULL && name_or_id[0] != '\0')
        return reconfig_refuse(r, SERVICE_NOT_FOUND, "no member has this name or id");
    if (m != NULL && m->role != RAFT_VOTER)
        return reconfig_refuse(r, SERVICE_CONFLICT, "it is a learner: only a voter can lead");
    if (m != NULL && m->id == s->self.id) {
        priority_keep_leadership(s);
        return SERVICE_OK;
    }
    if (!shared_has_other_voter(s))
        return reconfig_refuse(r, SERVICE_CONFLICT, "there is no other voter");
    if (m != NULL)
        successor_transfer(s, clock_now_ms(), m->id, cause);
    else
        successor_transfer_any(s, clock_now_ms(), cause);
    while (wait_a_little(n, s, until)) {
        if (!raft_is_leader(s->raft) && raft_leader(s->raft) != 0)
            return SERVICE_OK;
        if (raft_is_leader(s->raft) && !raft_is_transferring(s->raft))
            return reconfig_refuse(r, SERVICE_CONFLICT,
                                   "the leadership transfer timed out; this member is still the leader");
    }
    return SERVICE_UNKNOWN;
}

void service_transfer(struct node *n, const char *name_or_id, unsigned deadline_ms, struct service_result *r)
{
    const raft_time until = clock_now_ms() + deadline_ms;
    struct shared *s = NULL;

    service_await_own_term(n, until);
    s = node_lock(n);
    *r = (struct service_result){.code = service_may_propose(s, USE_PROPOSAL)};
    if (r->code == SERVICE_OK)
        r->code = transfer(n, s, name_or_id, TIMELINE_REQUESTED, until, r);
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
}

/* ---- making a reconfiguration ---- */

/* A function that takes one has the lock, and releases it while it waits or asks another server. */
struct attempt {
    struct node *n;
    struct shared *s;
    struct reconfig reconfig;
    struct secret secret;
    bool lacks_secret; /* members require credentials of a server, and no server can have any */
    raft_time until;
    raft_index index; /* of the entry that made it, or of the configuration in force */
    raft_index trial; /* of the no-op that tests the voters' disks, or 0 */
    raft_time trial_until;
    bool elsewhere; /* it takes this member's vote, so another one leads now and has to make it */
};

/* In other profiles servers use the peer port, where only the options count (peer_http.c). */
static bool lacks_secret(struct node *n)
{
    if (node_secret(n).count > 0 || options_authenticate_by_peer_tls(&n->options))
        return false;
    if (auth_mode_of_options(&n->options) != AUTH_MODE_NONE)
        return true;
    return n->options.profile == PROFILE_RAFTD && service_auth_status(n).is_on;
}

/* Waits until the configuration in force is committed and applied here. */
static enum service_code await_configuration(struct attempt *a)
{
    struct request q = {};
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

/* Refuses a server that could not read the cluster's entries. */
static enum service_code check_format(const struct shared *s, struct reconfig *c)
{
    const unsigned readable = format_upgrade_format_of_protocol(c->request->protocol);
    const unsigned present = s->format_upgrade.format;

    if (c->request->protocol == 0 || readable >= KV_STORE_FORMAT)
        return SERVICE_OK;
    if (readable < present)
        return reconfig_refuse(
            c->r, SERVICE_CONFLICT,
            "this cluster has store format %u, which needs \"protocol\":%u: upgrade the joining server", present,
            format_upgrade_min_protocol(present));
    if (!format_upgrade_is_within_window(s) || format_upgrade_may_be_in_log(s))
        return reconfig_refuse(c->r, SERVICE_BUSY, "a format upgrade may be in progress in this cluster");
    return SERVICE_OK;
}

static enum service_code plan(struct attempt *a)
{
    const struct shared *s = a->s;
    struct reconfig *c = &a->reconfig;
    enum service_code code = service_may_propose(s, USE_PROPOSAL);
    struct why why = {};

    if (code == SERVICE_OK)
        code = availability_explain(s, USE_MEMBERSHIP, clock_now_ms(), &why);
    if (code == SERVICE_FENCED || code == SERVICE_RESTORED_APART)
        return reconfig_refuse(c->r, code, "%s", why.text);
    if (code == SERVICE_OK)
        code = check_format(s, c);
    if (code != SERVICE_OK)
        return code;
    c->wall_ns = clock_wall_ns();
    c->random_id = clock_random_id();
    return reconfig_plan(s, clock_now_ms(), c);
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
    e = members_entry(&c->next, s->format_upgrade.format);
    if (shared_propose(s, clock_now_ms(), e, &c->next) == 0) {
        entry_unref(e);
        return SERVICE_BUSY;
    }
    event_log_reconfig(&s->membership.previous, &c->next, s->membership.latest_index);
    return SERVICE_OK;
}

/* A replacement takes the vote only of a member that is down, on which no quorum depends. */
static bool needs_trial(const struct shared *s, const struct reconfig *c)
{
    if (c->request->force)
        return false;
    if (c->request->kind != RECONFIG_REMOVE && c->request->kind != RECONFIG_UPDATE)
        return false;
    return member_voters(&c->next) != member_voters(&s->membership.latest);
}

static enum service_code begin_trial(struct attempt *a)
{
    struct entry *e = entry_new(RAFT_NOOP, 0);

    entry_finish(e);
    a->trial = shared_propose(a->s, clock_now_ms(), e, NULL);
    a->trial_until = clock_now_ms() + SERVICE_TRIAL_MS;
    if (a->trial == 0)
        entry_unref(e);
    return SERVICE_BUSY;
}

/* A voter whose disk hangs still responds, and a configuration takes effect before it is committed.
 * So the next quorum must first store an entry that does no harm. BUSY: it has not done so yet. */
static enum service_code try_disks(struct attempt *a)
{
    struct reconfig *c = &a->reconfig;

    if (!needs_trial(a->s, c))
        return SERVICE_OK;
    if (a->trial == 0)
        return begin_trial(a);
    if (reconfig_is_stored(a->s, clock_now_ms(), &c->next, a->trial))
        return SERVICE_OK;
    if (clock_now_ms() < a->trial_until)
        return SERVICE_BUSY;
    c->r->conflict = SERVICE_CONFLICT_WOULD_STOP;
    return reconfig_refuse(c->r, SERVICE_CONFLICT,
                           "after this, no majority of the voters could store an entry now: writes would stop; check "
                           "the disks of the members that lag in raftctl status");
}

/* The successor may be unable to lead. It then transfers leadership back and redirects the
 * forwarded request here, where another transfer would repeat the cycle forever. */
static enum service_code transfer_to_leave(struct attempt *a)
{
    if (a->s->leader.forwarded_changes > 0)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT,
                               "nothing was changed, because no other member could take over leadership; see raftctl "
                               "status");
    return transfer(a->n, a->s, "", TIMELINE_LEAVING, a->until, a->reconfig.r);
}

/* Plans the reconfiguration, and makes it. BUSY: that is not possible yet. If no member takes over
 * from a leader that is to lose its vote, a forced one is made here. */
static enum service_code try_reconfig(struct attempt *a)
{
    struct reconfig *c = &a->reconfig;
    enum service_code code = plan(a);

    if (code != SERVICE_OK || c->request->dry_run)
        return code;
    code = try_disks(a);
    if (code != SERVICE_OK)
        return code;
    if (reconfig_deposes_us(a->s, &c->next)) {
        code = transfer_to_leave(a);
        a->elsewhere = code == SERVICE_OK;
        if (code != SERVICE_CONFLICT)
            return code;
        if (!c->request->force || service_may_propose(a->s, USE_PROPOSAL) != SERVICE_OK)
            return SERVICE_CONFLICT;
    }
    if (c->r->preview.reconfigures) {
        code = propose(a->s, c);
        if (code != SERVICE_OK)
            return code;
    }
    return await_configuration(a);
}

/* Repeats `step` while it returns BUSY, until the deadline. */
static enum service_code retry(struct attempt *a, enum service_code (*step)(struct attempt *a))
{
    a->reconfig.patience = clock_now_ms() + a->n->options.election_ms;
    for (;;) {
        enum service_code code = step(a);

        if (code != SERVICE_BUSY || clock_now_ms() >= a->until)
            return code;
        node_pause(a->n, a->s, clock_now_ms() + SERVICE_RECONFIG_PAUSE_MS);
    }
}

static enum service_code reconfigure(struct attempt *a)
{
    return retry(a, try_reconfig);
}

/* ---- add ---- */

/* The member that answers at the address in *c; NULL: none. */
static const struct member *active_member_at(const struct shared *s, const struct service_reconfig *c)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        const bool there = c->client[0] != '\0' ? strcmp(m->client, c->client) == 0 : strcmp(m->peer, c->peer) == 0;

        if (there && reconfig_is_active(s, clock_now_ms(), m->id))
            return m;
    }
    return NULL;
}

/* Completes *c for a server that is a member already, and needs no invitation. False: m is NULL. */
static bool complete_from(struct service_reconfig *c, const struct member *m)
{
    if (m == NULL)
        return false;
    c->id = m->id;
    memcpy(c->name, m->name, sizeof c->name);
    memcpy(c->client, m->client, sizeof c->client);
    memcpy(c->peer, m->peer, sizeof c->peer);
    c->profile = m->profile;
    return true;
}

/* Refuses a server that has another secret or no valid peer certificate, because the members
 * would reject its connections. A server that is not reachable yet is accepted. */
static enum service_code check_credentials(struct attempt *a, const struct service_reconfig *c)
{
    struct refusal refusal = {.reason = REFUSAL_SECRET};
    struct address to;
    struct hello hello;

    if (membership_find(&a->s->membership, c->id) != NULL || address_parse(c->peer, &to) != 0)
        return SERVICE_OK;
    deliver_our_hello(a->s, c->id, &hello);
    node_unlock(a->n, &a->s);
    (void)link_probe(&a->secret, &to, &hello, SERVICE_IDENTITY_MS, &refusal);
    a->s = node_lock(a->n);
    if (refusal.reason != REFUSAL_SECRET)
        return SERVICE_OK;
    if (a->s->self.has_peer_tls)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT, "peer TLS with the server at %s failed, because %s",
                               c->peer, refusal.text);
    return reconfig_refuse(
        a->reconfig.r, SERVICE_CONFLICT,
        "the server at %s does not have the same secret as the members of this cluster, or only one side has a secret: "
        "start it with -secret and the members' secret file, or without -secret if they use no secret, and without "
        "-peer-cert",
        c->peer);
}

/* Invites a server and waits until it is a member: it joins by itself, through any member. */
static enum service_code invite(struct attempt *a, struct service_reconfig *c, struct address to)
{
    const struct member *old = members_by_name_or_id(&a->s->membership.latest, c->replaces);
    struct service_invitation i = {a->s->self.cluster, .learner = c->role == SERVICE_ROLE_LEARNER};
    enum service_code code = plan(a);
    struct why why = {};

    i.required_auth = a->s->self.required_auth;
    i.replaces = old != NULL ? old->id : 0;
    const bool joins_at_client_port = a->s->self.profile == PROFILE_RAFTD && !a->s->self.has_peer_tls;
    memcpy(i.leader, joins_at_client_port ? a->s->self.client : a->s->self.peer, sizeof i.leader);
    if (code == SERVICE_OK)
        code = check_credentials(a, c);
    if (code != SERVICE_OK || c->dry_run)
        return code;
    node_unlock(a->n, &a->s);
    c->id = join_invite(&a->secret, to, c->client[0] == '\0' ? c->name : "", &i, a->until, &why);
    a->s = node_lock(a->n);
    if (c->id == 0) /* it refuses or is unreachable, which this server cannot change */
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT, "%s", why.text);
    while (!complete_from(c, membership_find(&a->s->membership, c->id)))
        if (!wait_a_little(a->n, a->s, a->until))
            return SERVICE_UNKNOWN;
    return await_configuration(a);
}

/* A dry run sends no invitation, so the identity of the server has to tell how that would end. */
static enum service_code foresee_invitation(struct attempt *a, const struct join_self *self, const struct why *unknown)
{
    char at[ADDRESS_MAX];

    if (self->id == 0)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT, "%s", unknown->text);
    if (self->refuses)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT,
                               "the server at %s holds data, has other members or is joining a cluster, so it cannot "
                               "join this cluster: start a server with a new DATADIR",
                               address_format(&self->at, at, sizeof at));
    return SERVICE_OK;
}

/* Whether the request replaces `old` by a server at the same address that cannot be invited. One
 * with -cluster or -join cannot even run while `old` is a member: it is refused, and ends. */
static bool awaits_restart(const struct service_reconfig *c, const struct member *old, const struct join_self *found)
{
    if (old == NULL || found->cluster != 0 || c->role != SERVICE_ROLE_UNCHANGED)
        return false;
    return member_is_expected(old) || strcmp(old->client, c->client) == 0;
}

static enum service_code vacate(struct attempt *a, struct service_reconfig *c, const struct member *old)
{
    c->kind = RECONFIG_VACATE;
    c->id = member_is_expected(old) ? old->id : clock_random_id();
    memcpy(c->name, old->name, sizeof c->name);
    return reconfigure(a);
}

static bool is_shared_client(const struct members *all, const char *client)
{
    unsigned count = 0;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        count += !member_is_expected(m) && strcmp(m->client, client) == 0;
    return count > 1;
}

/* Such an address identifies no server, so a member can only be replaced in place. */
static enum service_code add_at_shared_client(struct attempt *a, struct service_reconfig *c, const struct member *old)
{
    if (awaits_restart(c, old, &(struct join_self){}))
        return vacate(a, c, old);
    return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT,
                           "several members advertise %s: add the server by its peer URL, with etcdctl member add",
                           c->client);
}

/* Adds a server of which only an address is known. If no active member has that, the server itself
 * is asked: it may have been added just now, or the address may be spelt in another way. It is also
 * asked if that member is to be replaced, which counts as active for a moment after its end. */
static enum service_code add_by_address(struct attempt *a, struct service_reconfig *c)
{
    const struct member *there = active_member_at(a->s, c);
    const struct member *replaced = members_by_name_or_id(&a->s->membership.latest, c->replaces);
    struct join_self self;
    struct address to;
    struct why unknown = {};
    enum service_code code = SERVICE_OK;

    if (a->s->self.etcd.uses_only_peer_urls && is_shared_client(&a->s->membership.latest, c->client))
        return add_at_shared_client(a, c, replaced);
    if (there != replaced && complete_from(c, there))
        return reconfigure(a);
    const bool asks_peer_port = c->client[0] == '\0' || (a->s->self.has_peer_tls && c->peer[0] != '\0');
    CHECK(address_parse(asks_peer_port ? c->peer : c->client, &to) == 0);
    node_unlock(a->n, &a->s);
    join_identify(to, asks_peer_port ? JOIN_PEER_PORT : JOIN_ANY_PORT, clock_now_ms() + SERVICE_IDENTITY_MS, NULL,
                  &self, &unknown);
    a->s = node_lock(a->n);
    if (self.id != 0 && complete_from(c, membership_find(&a->s->membership, self.id)))
        return reconfigure(a);
    if (a->lacks_secret)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT,
                               "no server can join, because authentication is enabled and the members have no -secret: "
                               "restart each member and the new server with the same -secret, or with -peer-cert");
    replaced = members_by_name_or_id(&a->s->membership.latest, c->replaces); /* the lock was free */
    if (awaits_restart(c, replaced, &self))
        return vacate(a, c, replaced);
    if (a->s->self.has_peer_tls && self.id == 0)
        return reconfig_refuse(a->reconfig.r, SERVICE_CONFLICT, "%s", unknown.text);
    if (self.id != 0 && c->client[0] != '\0') {
        /* It would join with this name and address. If they are refused it must not be invited,
         * because it would give up its present cluster. */
        memcpy(c->name, self.name, sizeof c->name);
        memcpy(c->peer, self.peer, sizeof c->peer);
    }
    c->protocol = self.id != 0 ? MAX(self.protocol, 1) : 0; /* one that names none is too old */
    struct invitee invitee = {.peer = c->dry_run ? "" : self.peer};
    LIST_INSERT_HEAD(&a->s->join_policy.invitees, &invitee, link);
    code = invite(a, c, a->s->self.has_peer_tls ? self.at : to);
    LIST_REMOVE(&invitee, link);
    if (code == SERVICE_OK && c->dry_run)
        return foresee_invitation(a, &self, &unknown);
    return code;
}

/* ---- all kinds ---- */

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

static enum service_code run(struct attempt *a, struct service_reconfig *c)
{
    enum service_code code = check_request(c, a->reconfig.r);

    if (code == SERVICE_OK)
        code = service_may_propose(a->s, USE_PROPOSAL);
    if (code != SERVICE_OK)
        return code;
    if (c->kind != RECONFIG_ADD)
        return reconfigure(a);
    if (c->id == 0)
        return add_by_address(a, c);
    if (join_policy_applies(a->s, c)) /* only an admitted address is contacted */
        code = retry(a, plan);
    if (code == SERVICE_OK)
        code = check_credentials(a, c);
    return code == SERVICE_OK ? reconfigure(a) : code;
}

static void forward_to_successor(struct attempt *a, struct service_reconfig *c, struct service_result *r)
{
    c->id = a->s->self.id; /* the request may have named this member by its name */
    a->s->leader.forwarded_changes++;
    node_unlock(a->n, &a->s);
    join_reconfigure(&a->secret, c, a->until, r);
    a->s = node_lock(a->n);
    a->s->leader.forwarded_changes--;
}

/* Returns the index up to which the log has values that the history has discarded, or 0. */
static raft_index last_compacted_entry(const struct shared *s)
{
    const raft_index first = s->store.metadata.first;

    if (!raft_is_leader(s->raft) || integrity_is_quarantined(s) || first <= raft_status(s->raft).first + 1)
        return 0;
    return MIN(first - 1, erasure_log_limit(s));
}

/* A new member would receive those values if it could start from the log instead of a snapshot. */
static void drop_compacted_entries(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool has_any = last_compacted_entry(s) != 0;
    raft_index synced = 0;

    node_unlock_unchanged(n, &s);
    if (!has_any || kv_store_sync(n->kv, &synced) != 0)
        return;
    s = node_lock(n);
    const raft_index last = MIN(last_compacted_entry(s), MIN(synced, raft_applied_index(s->raft)));
    if (last != 0)
        raft_compact(s->raft, last, 0);
    node_unlock(n, &s);
}

void service_reconfigure(struct node *n, struct service_reconfig *c, unsigned deadline_ms, struct service_result *r)
{
    struct attempt *a = xcalloc(1, sizeof *a);

    if (c->kind == RECONFIG_EXPECT) /* each member needs an id: this is one that no server has */
        c->id = clock_random_id();
    c->is_unnamed = c->kind == RECONFIG_EXPECT && c->name[0] == '\0';
    if (c->is_unnamed)
        member_name_of_id(c->id, c->name);
    a->reconfig.request = c;
    a->reconfig.r = r;
    a->until = clock_now_ms() + deadline_ms;
    a->n = n;
    service_await_own_term(n, a->until);
    a->lacks_secret = lacks_secret(n);
    if (c->kind == RECONFIG_ADD && !c->dry_run)
        drop_compacted_entries(n);
    a->s = node_lock(n);
    a->secret = a->s->self.secret;
    *r = (struct service_result){.code = SERVICE_OK};
    r->code = run(a, c);
    service_fill_stamp(a->s, &r->stamp);
    if (r->code == SERVICE_OK && a->index != 0)
        r->stamp.index = a->index;
    if (r->code == SERVICE_OK && a->reconfig.claimed != 0)
        c->id = a->reconfig.claimed;
    c->cluster = a->s->self.cluster;
    if (a->elsewhere && c->is_forwarded_by_caller)
        r->code = SERVICE_NOT_LEADER;
    else if (a->elsewhere)
        forward_to_successor(a, c, r);
    node_unlock(n, &a->s);
    free(a);
}
