#include "server/tasks/housekeeping.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/mutants.h"
#include "raft/raft.h"
#include "server/event.h"
#include "server/state/format_upgrade.h"
#include "server/state/integrity.h"
#include "server/state/peers.h"
#include "server/state/reconfig.h"
#include "server/state/shared.h"
#include "server/state/stall.h"
#include "server/state/successor.h"
#include "server/tasks/limits.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/members.h"

#define NS_PER_MS 1000000

/* ---- what is to be done ---- */

/* The duties that share leader.housekeeping_at. A restore and the format upgrade have their own
 * times. */
enum duty { DUTY_NONE, DUTY_NOOP, DUTY_RECONFIGURE, DUTY_HAND_OVER };

static bool may_be_promoted(const struct shared *s, const struct member *m)
{
    return m->role == RAFT_LEARNER && !m->stays_learner && !bootstrap_lacks_members(s) &&
           raft_caught_up(s->raft, m->id);
}

static bool has_moved(const struct shared *s, const struct member *m)
{
    if (m->id == s->self.id)
        return s->address.moved;

    const struct peer *p = peer_find(s, m->id);

    if (p == NULL || !p->moved)
        return false;
    if (!peer_keeps_address(s, m->id))
        return true;
    return strcmp(m->client, p->last_hello.client) != 0 || m->profile != p->last_hello.profile;
}

static enum duty duty_for_member(const struct shared *s, const struct member *m)
{
    const struct member *replaced = reconfig_replaced(s, m);

    if (may_be_promoted(s, m) || has_moved(s, m))
        return DUTY_RECONFIGURE;
    if (replaced == NULL)
        return DUTY_NONE;
    /* A leader that is replaced leaves its removal to its successor. */
    return replaced->id == s->self.id ? DUTY_HAND_OVER : DUTY_RECONFIGURE;
}

static enum duty most_urgent_duty(const struct shared *s)
{
    if (raft_wants_noop(s->raft))
        return DUTY_NOOP;
    if (integrity_is_quarantined(s) && raft_is_leader(s->raft))
        return DUTY_HAND_OVER;
    if (stall_is_noticed(s) && raft_is_leader(s->raft) && shared_has_other_voter(s))
        return DUTY_HAND_OVER;
    if (raft_target_with_space(s->raft) != 0 || successor_for_snapshot(s) != 0)
        return DUTY_HAND_OVER;
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const enum duty duty = duty_for_member(s, &s->membership.latest.list[i]);

        if (duty != DUTY_NONE && raft_may_reconfigure(s->raft, raft_config_latest(s->raft)) == RAFT_RECONFIG_OK)
            return duty;
    }
    return DUTY_NONE;
}

/* The member that receives a client's backup leads the restore. If that is not this leader, it was
 * an earlier one, which is gone. */
static bool must_abandon(const struct shared *s)
{
    if (s->store.restoring == 0 || s->store.client_restores || BROKEN(NEVER_ABANDONS))
        return false;
    if (!format_upgrade_is_within_window(s))
        return false;
    return raft_is_leader(s->raft) && !raft_is_transferring(s->raft);
}

raft_time housekeeping_due(const struct shared *s, raft_time latest)
{
    const raft_time due = MIN(format_upgrade_due(s), latest);

    /* Each unlock asks this, so the times are compared before the members are looked at. */
    if (s->leader.housekeeping_at < due && most_urgent_duty(s) != DUTY_NONE)
        return s->leader.housekeeping_at;
    if (s->store.abandon_at < due && must_abandon(s))
        return s->store.abandon_at;
    return due;
}

/* ---- the next configuration ---- */

static void set_addresses(const struct shared *s, struct member *m, const char *client, const char *peer)
{
    snprintf(m->client, sizeof m->client, "%s", client);
    m->is_unnamed = false; /* only a member that has not started can be unnamed */
    if (!peer_keeps_address(s, m->id))
        snprintf(m->peer, sizeof m->peer, "%s", peer);
}

static void plan_moves(const struct shared *s, struct members *out)
{
    for (unsigned i = 0; i < out->count; i++) {
        struct member *m = &out->list[i];

        if (!has_moved(s, m))
            continue;
        if (m->id == s->self.id) {
            set_addresses(s, m, s->self.client, s->self.peer);
            m->profile = s->self.profile;
        } else {
            const struct peer *p = peer_find(s, m->id);

            set_addresses(s, m, p->last_hello.client, p->last_hello.peer);
            m->profile = p->last_hello.profile;
        }
    }
}

/* Adds or removes one voter at most [thesis 4.1]: promotes a learner, or removes a member that was
 * replaced. */
static void plan_vote(const struct shared *s, raft_time now, struct members *out)
{
    const struct members before = *out;

    for (unsigned i = 0; i < before.count; i++) {
        const struct member *m = &before.list[i];
        const struct member *replaced = reconfig_replaced(s, m);

        if (may_be_promoted(s, m))
            out->list[i].role = RAFT_VOTER;
        else if (replaced != NULL && replaced->id != s->self.id)
            members_remove(out, replaced->id, s->lifecycle.wall_ns + now * NS_PER_MS);
        else
            continue;
        if (reconfig_keeps_quorum(s, now, out))
            return;
        *out = before;
    }
}

static void plan_config(struct shared *s, raft_time now, struct housekeeping *out)
{
    out->members = s->membership.latest;
    out->config_index = s->membership.latest_index;
    plan_moves(s, &out->members);
    plan_vote(s, now, &out->members);
    if (reconfig_is_none(s, &out->members))
        s->leader.housekeeping_at = now + HOUSEKEEPING_RETRY_MS;
    else
        out->kind = HOUSEKEEPING_CONFIG;
}

/* ---- handing leadership over ---- */

static void hand_over(struct shared *s, raft_time now)
{
    const raft_id best = successor_best(s, now);

    s->leader.housekeeping_at = now + HOUSEKEEPING_TRANSFER_MS;
    if (integrity_is_quarantined(s)) {
        if (best != 0) /* else it waits for one */
            successor_transfer(s, now, best, TIMELINE_QUARANTINED);
    } else if (stall_is_noticed(s)) {
        successor_transfer(s, now, best, TIMELINE_STALLED);
    } else if (raft_target_with_space(s->raft) != 0) {
        successor_transfer_any(s, now, TIMELINE_NO_SPACE);
    } else if (successor_for_snapshot(s) != 0) {
        successor_transfer(s, now, successor_for_snapshot(s), TIMELINE_NO_SPACE);
    } else {
        successor_transfer(s, now, best, TIMELINE_LEAVING);
    }
}

/* ---- plan, entry, proposal ---- */

static void plan_duty(struct shared *s, raft_time now, struct housekeeping *out)
{
    switch (most_urgent_duty(s)) {
    case DUTY_NONE:
        break;
    case DUTY_NOOP:
        out->kind = HOUSEKEEPING_NOOP;
        break;
    case DUTY_RECONFIGURE:
        plan_config(s, now, out);
        break;
    case DUTY_HAND_OVER:
        hand_over(s, now);
        break;
    }
}

void housekeeping_plan(struct shared *s, raft_time now, struct housekeeping *out)
{
    out->kind = HOUSEKEEPING_NONE;
    out->present_format = s->format_upgrade.format;
    if (s->leader.housekeeping_at <= now)
        plan_duty(s, now, out);
    if (out->kind == HOUSEKEEPING_NONE && s->store.abandon_at <= now && must_abandon(s)) {
        out->kind = HOUSEKEEPING_ABANDON;
        out->restoring = s->store.restoring;
        s->store.abandon_at = now + HOUSEKEEPING_ABANDON_MS;
    }
    if (format_upgrade_due(s) <= now) {
        /* The look also sets the time of the next one, so it is not left out for another entry. */
        out->format = format_upgrade_poll(s, now);
        out->hash_key = s->format_upgrade.hash_key;
        if (out->format != 0 && out->kind == HOUSEKEEPING_NONE)
            out->kind = HOUSEKEEPING_FORMAT;
    }
}

struct entry *housekeeping_entry(const struct envelopes *envelopes, const struct housekeeping *plan)
{
    struct entry *entry = NULL;

    switch (plan->kind) {
    case HOUSEKEEPING_NONE:
        break;
    case HOUSEKEEPING_NOOP:
        entry = entry_new(RAFT_NOOP, 0);
        entry_finish(entry);
        break;
    case HOUSEKEEPING_CONFIG:
        entry = members_entry(&plan->members, plan->present_format);
        break;
    case HOUSEKEEPING_ABANDON:
        entry = envelopes_entry(envelopes,
                                &(struct command){.op = COMMAND_RESTORE_ABANDON, .restore_begin = plan->restoring});
        break;
    case HOUSEKEEPING_FORMAT:
        entry = envelopes_entry(
            envelopes, &(struct command){.op = COMMAND_FORMAT, .format = plan->format, .hash_key = plan->hash_key});
        break;
    }
    return entry;
}

static bool config_still_fits(const struct shared *s, const struct housekeeping *plan)
{
    struct raft_config next;

    if (plan->config_index != s->membership.latest_index)
        return false;
    members_config(&plan->members, &next);
    return raft_may_reconfigure(s->raft, &next) == RAFT_RECONFIG_OK;
}

static bool still_wanted(struct shared *s, raft_time now, const struct housekeeping *plan)
{
    switch (plan->kind) {
    case HOUSEKEEPING_NONE:
        break;
    case HOUSEKEEPING_NOOP:
        return raft_wants_noop(s->raft);
    case HOUSEKEEPING_CONFIG:
        return config_still_fits(s, plan);
    case HOUSEKEEPING_ABANDON:
        return must_abandon(s) && s->store.restoring == plan->restoring;
    case HOUSEKEEPING_FORMAT:
        return format_upgrade_poll(s, now) == plan->format;
    }
    return false;
}

void housekeeping_propose(struct shared *s, raft_time now, const struct housekeeping *plan, struct entry *entry)
{
    const struct members *members = plan->kind == HOUSEKEEPING_CONFIG ? &plan->members : NULL;
    raft_index index = 0;

    CHECK(plan->kind != HOUSEKEEPING_NONE);
    if (still_wanted(s, now, plan) || BROKEN(HOUSEKEEPING_UNASKED))
        index = shared_propose(s, now, entry, members);
    if (index == 0) {
        entry_unref(entry);
        s->leader.housekeeping_at = now + HOUSEKEEPING_RETRY_MS;
        return;
    }
    s->leader.housekeeping_at = 0;
    if (plan->kind == HOUSEKEEPING_CONFIG)
        event_log_reconfig(&s->membership.previous, members, index);
    if (plan->kind == HOUSEKEEPING_FORMAT)
        format_upgrade_proposed(s, plan->format);
}
