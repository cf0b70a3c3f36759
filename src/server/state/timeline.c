#include "server/state/timeline.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "server/state/shared.h"

/* "It" is the member with which the message begins. A code never changes its meaning. */
static const struct {
    const char *code, *text;
} causes[] = {
    [TIMELINE_START] = {"start", "it had found no leader since it started"},
    [TIMELINE_LEADER_SILENT] = {"leader_silent", "no heartbeat arrived within the election timeout"},
    [TIMELINE_CONNECTION_CLOSED] = {"connection_closed", "the connection from the last leader was closed"},
    [TIMELINE_TRANSFER] = {"transfer", "the previous leader transferred leadership to it"},
    [TIMELINE_NO_QUORUM] = {"no_quorum", "it had lost contact with a majority of the voters"},
    [TIMELINE_DISK_HUNG] = {"disk_hung", "a write to its disk hung"},
    [TIMELINE_HIGHER_TERM] = {"higher_term", "another member had started a newer term"},
    [TIMELINE_LEAVING] = {"leaving", "it was being removed, replaced or demoted"},
    [TIMELINE_REQUESTED] = {"requested", "a client requested the change"},
    [TIMELINE_PRIORITY] = {"priority", "that member has a higher leader priority"},
    [TIMELINE_STOPPING] = {"stopping", "the leader was shutting down"},
    [TIMELINE_STALLED] = {"stalled", "the leader was stalled"},
    [TIMELINE_QUARANTINED] = {"quarantined", "the leader's store was quarantined"},
    [TIMELINE_NO_SPACE] = {"no_space", "the leader was low on space"},
    [TIMELINE_CAUGHT_UP] = {"caught_up", "it had caught up with the leader's log"},
    [TIMELINE_REPLACED] = {"replaced", "a new member replaces it"},
};

/* ---- the list ---- */

/* GROUP_CONTACT: this member has lost its leader or a follower, or has found the same one again. */
enum group { GROUP_LEADERSHIP, GROUP_TRANSFERS, GROUP_CONTACT, GROUP_MEMBERSHIP, GROUP_CONDITIONS, GROUPS };

struct timeline_item {
    enum group group;
    struct service_event event;
};

/* A flapping link or condition must not displace the elections and membership changes. */
static void drop_oldest_of_largest_group(struct timeline *t)
{
    unsigned sizes[GROUPS] = {}, oldest = 0;

    for (unsigned i = 0; i < t->count; i++)
        sizes[t->items[i]->group]++;
    for (unsigned i = 1; i < t->count; i++)
        if (sizes[t->items[i]->group] > sizes[t->items[oldest]->group])
            oldest = i;
    free(t->items[oldest]);
    t->count--;
    for (unsigned i = oldest; i < t->count; i++)
        t->items[i] = t->items[i + 1];
}

/* The caller sets the message. */
static struct service_event *add(struct shared *s, raft_time now, enum group group, const char *type,
                                 const char *member)
{
    struct timeline *t = &s->timeline;
    struct timeline_item *item = xmalloc(sizeof *item);

    if (t->count == TIMELINE_EVENTS_KEPT)
        drop_oldest_of_largest_group(t);
    t->items[t->count++] = item;
    t->total++;
    item->group = group;
    item->event = (struct service_event){
        .uptime_ms = now - t->started_at, .term = raft_current_term(s->raft), .type = type, .condition = CONDITIONS};
    snprintf(item->event.member, sizeof item->event.member, "%s", member);
    return &item->event;
}

static void append_cause(struct service_event *e, enum timeline_cause cause)
{
    const size_t used = strlen(e->message.text);

    e->cause = causes[cause].code;
    snprintf(e->message.text + used, sizeof e->message.text - used, "; %s", causes[cause].text);
}

void timeline_init(struct shared *s, raft_time now, const struct members *applied)
{
    s->timeline.started_at = now;
    s->timeline.vacancy = TIMELINE_START;
    s->timeline.applied = *applied;
    s->timeline.old_index = s->membership.latest_index;
    why_printf(&add(s, now, GROUP_MEMBERSHIP, "started", s->self.name)->message, "%s started; version " PACKAGE_VERSION,
               s->self.name);
}

void timeline_clear(struct timeline *t)
{
    for (unsigned i = 0; i < t->count; i++)
        free(t->items[i]);
    memset(t, 0, sizeof *t);
}

struct service_events *timeline_copy(const struct timeline *t, raft_time now)
{
    struct service_events *copy = xmalloc(sizeof *copy + t->count * sizeof copy->list[0]);

    copy->uptime_ms = now - t->started_at;
    copy->dropped = t->total - t->count;
    copy->count = t->count;
    for (unsigned i = 0; i < t->count; i++)
        copy->list[i] = t->items[i]->event;
    return copy;
}

/* ---- leadership ---- */

/* A new or lagging member may hear from a leader that is not yet in its configuration. */
static struct service_event *add_about(struct shared *s, raft_time now, enum group group, const char *type, raft_id id)
{
    const struct member *m = membership_find(&s->membership, id);
    char number[MEMBER_NAME_MAX];

    if (id == s->self.id)
        return add(s, now, group, type, s->self.name);
    snprintf(number, sizeof number, "%" PRIu64, id);
    return add(s, now, group, type, m != NULL ? m->name : number);
}

static void gain_leader(struct shared *s, raft_time now, const struct raft_event *core)
{
    struct timeline *t = &s->timeline;
    const bool has_won = core->type == RAFT_EVENT_LEADER;
    const enum group group = core->term == t->leader_term ? GROUP_CONTACT : GROUP_LEADERSHIP;
    struct service_event *e = add_about(s, now, group, has_won ? "elected" : "leader_found", core->peer);

    e->term = core->term;
    if (has_won) {
        const bool had_resigned = t->vacancy == TIMELINE_NO_QUORUM || t->vacancy == TIMELINE_DISK_HUNG;

        why_printf(&e->message, "%s was elected leader%s", e->member, had_resigned ? " after stepping down" : "");
        append_cause(e, t->vacancy);
    } else {
        why_printf(&e->message, "%s was recognized as leader", e->member);
    }
    t->leader = core->peer;
    t->leader_term = core->term;
    t->closed_at = 0;
}

static void forget_leader(struct timeline *t, enum timeline_cause cause)
{
    t->leader = 0;
    t->vacancy = cause;
}

static void lose_leader(struct shared *s, raft_time now, enum timeline_cause cause)
{
    struct timeline *t = &s->timeline;
    const bool has_led = t->leader == s->self.id;
    const enum group group = has_led ? GROUP_LEADERSHIP : GROUP_CONTACT;
    struct service_event *e = add_about(s, now, group, has_led ? "stepped_down" : "leader_lost", t->leader);

    e->term = t->leader_term;
    why_printf(&e->message, "%s %s", e->member, has_led ? "stepped down" : "was lost as leader");
    append_cause(e, cause);
    forget_leader(t, cause);
}

/* The core has become a follower in `term` without giving a reason. Within a term, a follower drops
 * its leader only on a timeout, and a leader resigns only when it has lost its vote. */
static void infer_loss(struct shared *s, raft_time now, raft_term term)
{
    struct timeline *t = &s->timeline;
    const bool is_same_term = term == t->leader_term;
    const bool has_stayed_closed = t->closed_at != 0 && t->closed_at >= s->leader.heard_at;

    if (t->leader == s->self.id)
        lose_leader(s, now, is_same_term ? TIMELINE_LEAVING : TIMELINE_HIGHER_TERM);
    else if (has_stayed_closed)
        lose_leader(s, now, TIMELINE_CONNECTION_CLOSED);
    else if (is_same_term)
        lose_leader(s, now, TIMELINE_LEADER_SILENT);
    else
        forget_leader(t, TIMELINE_HIGHER_TERM);
}

void timeline_record_core(struct shared *s, raft_time now, const struct raft_event *e)
{
    const bool follows = e->type == RAFT_EVENT_FOLLOWER;

    if (e->type == RAFT_EVENT_NO_QUORUM)
        lose_leader(s, now, TIMELINE_NO_QUORUM);
    if (e->type == RAFT_EVENT_DISK_HANGS)
        lose_leader(s, now, TIMELINE_DISK_HUNG);
    if (e->type == RAFT_EVENT_TIMEOUT_NOW)
        forget_leader(&s->timeline, TIMELINE_TRANSFER);
    if (follows && s->timeline.leader != 0)
        infer_loss(s, now, e->term);
    if (e->type == RAFT_EVENT_LEADER || (follows && e->peer != 0))
        gain_leader(s, now, e);
}

void timeline_record_link_lost(struct shared *s, raft_time now, raft_id peer)
{
    if (peer == s->timeline.leader)
        s->timeline.closed_at = now;
}

/* A leader retries a failing transfer indefinitely, which is one event to the reader. */
static bool is_retry(const struct timeline *t, enum timeline_cause cause)
{
    const struct service_event *last = &t->items[t->count - 1]->event;

    return cause != TIMELINE_REQUESTED && last->cause == causes[cause].code;
}

void timeline_record_transfer(struct shared *s, raft_time now, enum timeline_cause cause)
{
    struct service_event *e = NULL;

    if (is_retry(&s->timeline, cause))
        return;
    e = add_about(s, now, GROUP_TRANSFERS, "transfer_started", raft_transfer_target(s->raft));
    why_printf(&e->message, "%s began a leadership transfer to %s", s->self.name, e->member);
    append_cause(e, cause);
}

/* ---- followers ---- */

static void lose_follower(struct shared *s, raft_time now, struct peer *p)
{
    struct service_event *e = add_about(s, now, GROUP_CONTACT, "follower_lost", p->id);

    why_printf(&e->message, "leader %s lost contact with %s; no response arrived within the election timeout",
               s->self.name, e->member);
    p->lost_term = e->term;
}

static void regain_follower(struct shared *s, raft_time now, struct peer *p)
{
    struct service_event *e = add_about(s, now, GROUP_CONTACT, "follower_regained", p->id);

    why_printf(&e->message, "leader %s regained contact with %s", s->self.name, e->member);
    p->lost_term = 0;
}

static void note_follower(struct shared *s, raft_time now, raft_time election_ms, struct peer *p)
{
    const bool was_lost = p->lost_term == raft_current_term(s->raft);
    struct raft_progress progress;

    if (!raft_progress(s->raft, now, p->id, &progress))
        return;
    if (now < progress.since + election_ms) /* its first response may still arrive */
        return;
    if (!was_lost && !progress.active)
        lose_follower(s, now, p);
    if (was_lost && progress.active)
        regain_follower(s, now, p);
}

void timeline_record_followers(struct shared *s, raft_time now, raft_time election_ms)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        struct peer *p = peer_slot(s, m->id); /* NULL: this member */

        if (p != NULL && !member_is_expected(m))
            note_follower(s, now, election_ms, p);
    }
}

/* ---- membership ---- */

struct reconfiguration {
    struct shared *s;
    raft_time now;
    raft_index index;
    const struct members *before, *after;
};

static struct service_event *add_change(const struct reconfiguration *r, const char *type, const struct member *m,
                                        const char *predicate)
{
    struct service_event *e = add(r->s, r->now, GROUP_MEMBERSHIP, type, m->name);

    e->index = r->index;
    why_printf(&e->message, "%s %s", m->name, predicate);
    return e;
}

static bool is_replaced(const struct reconfiguration *r, const struct member *old)
{
    for (const struct member *m = r->before->list; m < r->before->list + r->before->count; m++)
        if (m->replaces == old->id)
            return true;
    for (const struct member *m = r->after->list; m < r->after->list + r->after->count; m++)
        if (m->replaces == old->id || strcmp(m->name, old->name) == 0)
            return true;
    return false;
}

static void note_departure(const struct reconfiguration *r, const struct member *old)
{
    /* A server that takes a reserved place may change the place's id. */
    if (member_is_expected(old) && r->after->count == r->before->count)
        return;
    append_cause(add_change(r, "member_removed", old, "was removed"),
                 is_replaced(r, old) ? TIMELINE_REPLACED : TIMELINE_REQUESTED);
}

static void note_member(const struct reconfiguration *r, const struct member *m)
{
    const struct member *old = member_find(r->before, m->id);

    if (old == NULL && member_is_expected(m)) {
        add_change(r, "member_added", m, "was added; its server had not joined yet");
        return;
    }
    if (old == NULL || (member_is_expected(old) && !member_is_expected(m))) {
        add_change(r, "member_joined", m, "joined as a learner");
        return;
    }
    if (old->role == RAFT_LEARNER && m->role == RAFT_VOTER)
        append_cause(add_change(r, "member_promoted", m, "was promoted to voter"),
                     old->stays_learner ? TIMELINE_REQUESTED : TIMELINE_CAUGHT_UP);
    if (old->role == RAFT_VOTER && m->role == RAFT_LEARNER)
        append_cause(add_change(r, "member_demoted", m, "was demoted to learner"), TIMELINE_REQUESTED);
    if (strcmp(old->client, m->client) != 0 || strcmp(old->peer, m->peer) != 0)
        add_change(r, "member_moved", m, "changed its address");
}

void timeline_record_config(struct shared *s, raft_time now, const struct members *next, raft_index index)
{
    struct timeline *t = &s->timeline;
    const struct reconfiguration r = {.s = s, .now = now, .index = index, .before = &t->applied, .after = next};

    if (index > t->old_index && index >= s->self.joined) {
        for (const struct member *old = r.before->list; old < r.before->list + r.before->count; old++)
            if (member_find(next, old->id) == NULL)
                note_departure(&r, old);
        for (const struct member *m = next->list; m < next->list + next->count; m++)
            note_member(&r, m);
        t->old_index = index;
    }
    t->applied = *next;
}

/* ---- conditions ---- */

void timeline_record_conditions(struct shared *s, raft_time now, const struct conditions *all)
{
    for (enum condition c = 0; c < CONDITIONS; c++) {
        const bool holds = condition_holds(all, c);
        struct service_event *e = NULL;

        if (holds == s->timeline.holds[c])
            continue;
        s->timeline.holds[c] = holds;
        e = add(s, now, GROUP_CONDITIONS, holds ? "condition_raised" : "condition_cleared", s->self.name);
        e->condition = c;
        e->message = all->messages[c];
    }
}
