/* service_cluster.c -- the list of members, with all that this one knows about each. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/state/bootstrap.h"

static const char *role_of(const struct member *m, raft_id leader)
{
    if (m->id == leader)
        return "leader";
    return m->role == RAFT_VOTER ? "follower" : "learner";
}

/* The facts from the configuration, and those that the member has told of itself. */
static void fill_identity(const struct shared *s, const struct member *m, struct service_member *out)
{
    const struct peer *p = peer_find(s, m->id); /* NULL: this member */
    const struct about *about = p != NULL ? &p->about : &s->self.about;

    out->id = m->id;
    out->voter = m->role == RAFT_VOTER;
    out->stays_learner = m->stays_learner;
    out->is_unnamed = m->is_unnamed;
    out->is_from_etcd = bootstrap_is_from_etcd(s, m);
    out->replaces = m->replaces;
    out->role = role_of(m, raft_leader(s->raft));
    memcpy(out->name, m->name, sizeof out->name);
    memcpy(out->client, m->client, sizeof out->client);
    memcpy(out->peer, m->peer, sizeof out->peer);
    out->profile = m->profile;
    out->created_ns = m->created_ns;
    snprintf(out->version, sizeof out->version, "%s", about->version);
    out->tls = about->tls;
    out->leader_priority = about->leader_priority;
}

static void try_full_name(struct view full, struct service_member *out)
{
    char name[MEMBER_NAME_MAX];

    member_name_shorten(full, name);
    if (strcmp(name, out->name) == 0 && !view_equal(full, view_of_text(name)))
        (void)text_copy(out->full_name, sizeof out->full_name, full);
}

/* The configuration has no room for it. --initial-cluster may name a member that is down. */
static void fill_full_name(const struct shared *s, const struct options *o, struct service_member *out)
{
    const struct peer *p = peer_find(s, out->id); /* NULL: this member */

    try_full_name(view_of_text(p != NULL ? p->about.full_name : s->self.about.full_name), out);
    for (struct view list = view_of_text(o->initial_cluster != NULL ? o->initial_cluster : ""); list.size > 0;) {
        struct view item = text_trim(text_cut(&list, ','), " \t\r\n");

        try_full_name(text_cut(&item, '='), out);
    }
}

static int64_t ms_since(raft_time heard, raft_time now)
{
    if (heard == 0)
        return -1;
    return now > heard ? (int64_t)(now - heard) : 0;
}

/* How far the member is, and when it was heard. */
static void fill_progress(const struct shared *s, raft_time now, raft_time election_ms, struct service_member *out)
{
    const struct raft_status status = raft_status(s->raft);
    const struct peer *p = peer_find(s, out->id); /* NULL: this member */
    const raft_time heard_at = p != NULL ? p->heard_at : 0;
    struct raft_progress progress = {.match = status.durable, .heard = now, .active = true};
    raft_time missed_since = 0;

    out->tracked = out->id == s->self.id || raft_progress(s->raft, now, out->id, &progress);
    if (!out->tracked) {
        progress = (struct raft_progress){.heard = heard_at};
        progress.active = heard_at != 0 && now < heard_at + SERVICE_ACTIVE_ELECTIONS * election_ms;
    } else if (progress.heard == 0 && heard_at >= s->leader.heard_at) {
        progress.heard = heard_at; /* it has not answered this leader, but spoke in the election */
    }
    /* Followers send each other no Raft messages, so an older one does not date a failure. A
     * member that was added later has been missed only since then. */
    missed_since = MAX(s->leader.heard_at, progress.since);
    if (progress.heard < s->leader.heard_at && now > missed_since)
        out->unheard_ms = now - missed_since;
    out->match = progress.forgot ? 0 : progress.match;
    if (out->tracked && status.last > out->match)
        out->lag = status.last - out->match;
    out->active = progress.active;
    out->is_full = out->id == s->self.id ? space_budget(s).lacks_space : progress.full;
    out->is_quarantined = p != NULL ? integrity_needs_snapshot(s, p) : s->integrity.quarantined;
    out->needs_snapshot = snapshot_is_needed(s, now, out->id);
    out->has_broken_link = voter_links_discount(s, now, &s->membership.latest, out->id);
    if (p != NULL && out->active) {
        out->round_trip_us = p->round_trip_us;
        out->leads_in_ms = priority_remaining_ms(s, now, p);
    }
    out->last_contact_ms = ms_since(progress.heard, now);
}

/* Only a leader and its follower exchange frames all the time, and so know each other's users. */
static void fill_users(const struct shared *s, struct service_member *out)
{
    static const uint8_t none[sizeof s->self.about.users] = {};
    const raft_id leader = raft_leader(s->raft);
    /* NULL: this leader. */
    const struct peer *other = peer_find(s, leader == s->self.id ? out->id : leader);
    const bool has_told = other == NULL || other->heard_at != 0;
    const bool has_users = memcmp(s->self.about.users, none, sizeof none) != 0;

    out->users_agree = other == NULL || memcmp(other->about.users, s->self.about.users, sizeof none) == 0;
    if (!out->tracked || leader == 0 || !has_told)
        return;
    /* A cluster without users shows nothing. */
    out->users_compared = has_users || !out->users_agree;
}

static void fill_erasure(const struct shared *s, struct service_member *out)
{
    const struct peer *p = peer_find(s, out->id); /* NULL: this member */
    struct about about = p != NULL ? p->about : s->self.about;

    if (p == NULL)
        erasure_describe(s, &about);
    out->erased = about.erased;
    out->is_erasure_blocked = about.is_erasure_blocked;
    if (out->needs_snapshot && s->snapshot.dump.failure != 0)
        out->is_erasure_blocked = true;
}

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
    out->format = s->format_upgrade.format;
    out->count = s->membership.latest.count;
    for (unsigned i = 0; i < out->count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        struct service_member *to = &out->members[i];

        fill_identity(s, m, to);
        fill_full_name(s, &n->options, to);
        fill_progress(s, now, n->options.election_ms, to);
        fill_users(s, to);
        fill_erasure(s, to);
        to->delays_format = format_upgrade_waits_for(s, now, m->id);
        to->store = integrity_of(s, m->id, &to->store_hash_index);
    }
    out->removed_count = s->membership.latest.removed_count;
    for (unsigned i = 0; i < out->removed_count; i++) {
        const struct removed_member *g = &s->membership.latest.removed[i];

        out->removed[i].id = g->id;
        out->removed[i].removed_ns = g->removed_ns;
        memcpy(out->removed[i].peer, g->peer, sizeof out->removed[i].peer);
    }
    node_unlock(n, &s);
}
