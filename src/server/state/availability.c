#include "server/state/availability.h"

#include <inttypes.h>
#include <stdcountof.h>

#include "base/advice.h"
#include "base/check.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"

bool availability_has_published_join(const struct shared *s)
{
    return s->lifecycle.phase != PHASE_JOINING && s->store.published >= s->self.joined;
}

bool availability_has_applied_own_term(const struct shared *s)
{
    return s->leader.applied_term == raft_current_term(s->raft);
}

/* ---- the reasons, in the order of the table ---- */

static bool has_failed(const struct shared *s)
{
    return s->lifecycle.failure != 0;
}

static bool is_stopping(const struct shared *s)
{
    if (s->lifecycle.stopping)
        return true;
    return s->lifecycle.phase == PHASE_DRAINING || s->lifecycle.phase == PHASE_INVITED;
}

static bool awaits_takeover(const struct shared *s)
{
    return condition_holds(&s->conditions, CONDITION_TAKEOVER_WAITING);
}

static bool is_joining(const struct shared *s)
{
    return s->lifecycle.phase == PHASE_JOINING;
}

static bool follows_leader(const struct shared *s)
{
    return !raft_is_leader(s->raft) && raft_leader(s->raft) != 0;
}

static bool is_not_leader(const struct shared *s)
{
    return !raft_is_leader(s->raft);
}

static bool pauses_proposals(const struct shared *s)
{
    return revision_bump_is_pending(s) || raft_is_transferring(s->raft);
}

static bool lacks_space_for_new_term(const struct shared *s)
{
    return !availability_has_applied_own_term(s) && s->space.retry_apply_at != 0;
}

static bool is_in_new_term(const struct shared *s)
{
    return !availability_has_applied_own_term(s);
}

static bool is_fenced(const struct shared *s)
{
    return s->split_brain.is_fenced;
}

static bool has_yielded(const struct shared *s)
{
    return split_brain_check_keys(s) != SERVICE_OK;
}

static bool listens_for_calls(const struct shared *s)
{
    return s->split_brain.listening != LISTENING_NO;
}

static bool hands_over_leadership(const struct shared *s)
{
    return s->lifecycle.is_transferring;
}

static bool is_forming(const struct shared *s)
{
    return !bootstrap_is_complete(s);
}

static bool has_exhausted_space(const struct shared *s)
{
    return space_budget(s).is_exhausted;
}

static bool lacks_leader_for_format_upgrade(const struct shared *s)
{
    return raft_leader(s->raft) == 0 && format_upgrade_has_old_store(s);
}

static bool lacks_leader(const struct shared *s)
{
    return raft_leader(s->raft) == 0;
}

static bool needs_snapshot(const struct shared *s)
{
    const struct raft_status status = raft_status(s->raft);

    return s->snapshot.incoming.state != SNAPSHOT_IDLE && snapshot_replaces_store(s, &status);
}

static bool is_behind_own_join(const struct shared *s)
{
    return !availability_has_published_join(s);
}

static bool is_behind_leader(const struct shared *s)
{
    return !deliver_caught_up(s);
}

/* A scan reads the published store, and a failed commit falls back to it. */
static bool has_old_format(const struct shared *s)
{
    return s->store.published_format < FORMAT_WINDOW_MIN;
}

static bool lacks_space_to_apply(const struct shared *s)
{
    return s->space.retry_apply_at != 0;
}

static bool lacks_space_to_log(const struct shared *s)
{
    return s->space.retry_write_at != 0;
}

/* Whether this member waits for its vote, which it gets shortly after it has caught up. If another
 * member were removed in exchange for it before that, fewer voters would be left. */
static bool awaits_vote(const struct shared *s)
{
    const struct member *self = membership_find(&s->membership, s->self.id);
    const struct raft_config *committed = raft_config_committed(s->raft);

    for (unsigned i = 0; i < committed->count; i++)
        if (committed->members[i].id == s->self.id && committed->members[i].role == RAFT_VOTER)
            return false;
    return self == NULL || !self->stays_learner;
}

/* ---- messages that depend on the state ---- */

static struct why explain_failure(const struct shared *s)
{
    return s->lifecycle.failure_why;
}

static struct why explain_takeover(const struct shared *s)
{
    return s->conditions.messages[CONDITION_TAKEOVER_WAITING];
}

static struct why explain_quarantine(const struct shared *s)
{
    struct why why;

    why_printf(&why, "the store is quarantined: %s", integrity_public_reason(s).text);
    return why;
}

static struct why explain_stall(const struct shared *s)
{
    struct why why;

    why_printf(&why, "stalled: %s", s->stall.reason);
    return why;
}

static struct why explain_old_cluster(const struct shared *s)
{
    struct why why;

    why_printf(&why,
               "no leader is known, and the store has format %u, on which no keys are served: start a majority of "
               "the members with this version to upgrade the format",
               s->store.published_format);
    return why;
}

static struct why explain_snapshot(const struct shared *s)
{
    const struct snapshot_in *in = &s->snapshot.incoming;
    struct why why;

    if (in->state == SNAPSHOT_LOADING)
        why_printf(&why, "it is loading a snapshot of %" PRIu64 " bytes", in->id.size);
    else
        why_printf(&why, "it has received %" PRIu64 " of %" PRIu64 " bytes of the snapshot that it needs", in->have,
                   in->id.size);
    return why;
}

static struct why explain_lag(const struct shared *s)
{
    struct why why;

    why_printf(&why, "committed entries are still to be applied: applied=%" PRIu64, raft_applied_index(s->raft));
    return why;
}

static struct why explain_old_format(const struct shared *s)
{
    struct why why;

    why_printf(&why, "the store has format %u, and a format upgrade is about to start", s->store.published_format);
    return why;
}

/* ---- the table ---- */

/* A reason not to serve. It has either `holds` or `holds_at`, and either `message` or `explain`. */
struct reason {
    bool (*holds)(const struct shared *s);
    bool (*holds_at)(const struct shared *s, raft_time now);
    const char *message;
    struct why (*explain)(const struct shared *s);
    enum service_code forbids[SERVICE_USES]; /* the result of each use that it forbids */
};
static_assert(SERVICE_OK == 0, "a reason permits the uses that it does not list");

/* The first reason that holds and forbids a use decides its result. */
/* clang-format off */
static const struct reason reasons[] = {
    {.holds = has_failed,
     .explain = explain_failure,
     .forbids = {[USE_PROPOSAL] = SERVICE_STOPPING,
                 [USE_WRITE] = SERVICE_STOPPING,
                 [USE_MEMBERSHIP] = SERVICE_STOPPING,
                 [USE_READ] = SERVICE_STOPPING,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds = is_stopping,
     .message = "stopping",
     .forbids = {[USE_PROPOSAL] = SERVICE_STOPPING,
                 [USE_WRITE] = SERVICE_STOPPING,
                 [USE_MEMBERSHIP] = SERVICE_STOPPING,
                 [USE_READ] = SERVICE_STOPPING,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds = awaits_takeover,
     .explain = explain_takeover,
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = is_joining,
     .message = "not yet a member of a cluster",
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_LEADER,
                 [USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NO_LEADER,
                 [USE_READ] = SERVICE_NO_QUORUM,
                 [USE_LOCAL_READ] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_CONNECTION] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds = integrity_needs_salvage,
     .message = "the only voter's store is quarantined",
     .forbids = {[USE_PROPOSAL] = SERVICE_QUARANTINED,
                 [USE_WRITE] = SERVICE_QUARANTINED,
                 [USE_MEMBERSHIP] = SERVICE_QUARANTINED}},

    {.holds = follows_leader,
     .message = "this member is not the leader",
     .forbids = {[USE_PROPOSAL] = SERVICE_NOT_LEADER,
                 [USE_WRITE] = SERVICE_NOT_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NOT_LEADER,
                 [USE_LEADER] = SERVICE_NOT_READY}},

    {.holds = is_not_leader,
     .message = "this member is not the leader",
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_LEADER,
                 [USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NO_LEADER,
                 [USE_LEADER] = SERVICE_NOT_READY}},

    {.holds = integrity_is_quarantined,
     .explain = explain_quarantine,
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_LEADER,
                 [USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NO_LEADER,
                 [USE_READ] = SERVICE_QUARANTINED,
                 [USE_LOCAL_READ] = SERVICE_QUARANTINED,
                 [USE_WATCH] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds = integrity_is_undecided,
     .message = "the members' stores differ, and no majority agrees: see raftd-recovery(7), DATA CORRUPTION",
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY,
                 [USE_AGREED_DATA] = SERVICE_STORES_DIFFER}},

    {.holds = pauses_proposals,
     .message = "the leader pauses",
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_LEADER,
                 [USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NO_LEADER}},

    {.holds = lacks_space_for_new_term,
     .message = "no space to apply the log",
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_SPACE,
                 [USE_WRITE] = SERVICE_NO_SPACE,
                 [USE_MEMBERSHIP] = SERVICE_NO_SPACE}},

    /* A new leader's log may have a revocation that its store lacks. */
    {.holds = is_in_new_term,
     .message = "the new leader is applying its log",
     .forbids = {[USE_PROPOSAL] = SERVICE_NO_LEADER,
                 [USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_NO_LEADER}},

    /* A second member would establish a cluster that must not serve (split_brain.h). */
    {.holds = is_fenced,
     .explain = split_brain_explain,
     .forbids = {[USE_WRITE] = SERVICE_FENCED,
                 [USE_MEMBERSHIP] = SERVICE_FENCED,
                 [USE_READ] = SERVICE_FENCED,
                 [USE_LOCAL_READ] = SERVICE_FENCED,
                 [USE_WATCH] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_LEADER] = SERVICE_NOT_READY,
                 [USE_CONNECTION] = SERVICE_NOT_READY}},

    {.holds_at = split_brain_is_contested,
     .explain = split_brain_explain,
     .forbids = {[USE_MEMBERSHIP] = SERVICE_RESTORED_APART,
                 [USE_CONNECTION] = SERVICE_NOT_READY}},

    {.holds = has_yielded,
     .explain = split_brain_explain,
     .forbids = {[USE_WRITE] = SERVICE_RESTORED_APART,
                 [USE_READ] = SERVICE_RESTORED_APART,
                 [USE_LOCAL_READ] = SERVICE_RESTORED_APART,
                 [USE_WATCH] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_LEADER] = SERVICE_NOT_READY}},

    {.holds = listens_for_calls,
     .message = "the cluster is not serving yet",
     .forbids = {[USE_MEMBERSHIP] = SERVICE_BUSY,
                 [USE_BACKUP] = SERVICE_NOT_READY}},

    {.holds = hands_over_leadership,
     .message = "stopping",
     .forbids = {[USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = is_forming,
     .explain = bootstrap_explain,
     .forbids = {[USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_READ] = SERVICE_NO_QUORUM,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = seeds_delay_keys,
     .message = "it is checking whether the servers in -cluster or -join belong to other clusters",
     .forbids = {[USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_MEMBERSHIP] = SERVICE_BUSY,
                 [USE_READ] = SERVICE_NO_QUORUM,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = stall_is_noticed,
     .explain = explain_stall,
     .forbids = {[USE_WATCH] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds = has_exhausted_space,
     .message = "no space on the disk or in the store",
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY,
                 [USE_DEADLINE_EXTENSION] = SERVICE_NOT_READY}},

    {.holds_at = retention_waits_for_space,
     .message = "no space on the disk: it is waiting for space, and does not count towards fault tolerance",
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = lacks_leader_for_format_upgrade,
     .explain = explain_old_cluster,
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = lacks_leader,
     .message = "no leader is known",
     .forbids = {[USE_READ] = SERVICE_NO_QUORUM,
                 [USE_WATCH] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = needs_snapshot,
     .explain = explain_snapshot,
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = is_behind_own_join,
     .explain = explain_lag,
     .forbids = {[USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_READ] = SERVICE_NOT_READY,
                 [USE_LOCAL_READ] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = is_behind_leader,
     .explain = explain_lag,
     .forbids = {[USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = has_old_format,
     .explain = explain_old_format,
     .forbids = {[USE_WRITE] = SERVICE_NO_LEADER,
                 [USE_READ] = SERVICE_NOT_READY,
                 [USE_LOCAL_READ] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY,
                 [USE_READYZ] = SERVICE_NOT_READY}},

    {.holds = lacks_space_to_apply,
     .message = "this member has no space to follow its leader",
     .forbids = {[USE_WATCH] = SERVICE_NOT_READY,
                 [USE_BACKUP] = SERVICE_NOT_READY}},

    {.holds = lacks_space_to_log,
     .message = "this member has no space to follow its leader",
     .forbids = {[USE_BACKUP] = SERVICE_NOT_READY}},

    {.holds = awaits_vote,
     .message = "it has caught up and is waiting for promotion to voter",
     .forbids = {[USE_READYZ] = SERVICE_NOT_READY}},
};
/* clang-format on */

static bool holds(const struct reason *reason, const struct shared *s, raft_time now)
{
    if (reason->holds_at != NULL)
        return reason->holds_at(s, now);
    return reason->holds(s);
}

static void explain(const struct reason *reason, const struct shared *s, struct why *why)
{
    if (reason->explain != NULL)
        *why = reason->explain(s);
    else
        why_printf(why, "%s", advice(reason->message));
}

enum service_code availability_explain(const struct shared *s, enum service_use use, raft_time now, struct why *why)
{
    CHECK(use < SERVICE_USES);
    for (size_t i = 0; i < countof(reasons); i++) {
        const struct reason *reason = &reasons[i];

        /* Every request passes here, so a reason is evaluated only if it matters. */
        if (reason->forbids[use] == SERVICE_OK)
            continue;
        if (!holds(reason, s, now))
            continue;
        if (why != NULL)
            explain(reason, s, why);
        return reason->forbids[use];
    }
    return SERVICE_OK;
}

enum service_code availability_for(const struct shared *s, enum service_use use)
{
    CHECK(use != USE_MEMBERSHIP);
    CHECK(use != USE_READYZ);
    CHECK(use != USE_CONNECTION);
    return availability_explain(s, use, 0, NULL);
}
