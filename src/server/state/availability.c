#include "server/state/availability.h"

#include <inttypes.h>

#include "base/check.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"

#define BEHIND "committed entries are still to be applied: applied=%" PRIu64

bool availability_has_applied_join(const struct shared *s)
{
    return s->lifecycle.phase != PHASE_JOINING && raft_applied_index(s->raft) >= s->self.joined;
}

bool availability_has_applied_own_term(const struct shared *s)
{
    return s->leader.applied_term == raft_current_term(s->raft);
}

static bool needs_snapshot(const struct shared *s)
{
    const struct raft_status status = raft_status(s->raft);

    return s->snapshot.incoming.state != SNAPSHOT_IDLE && snapshot_replaces_store(s, &status);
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

/* The cells of the table. A dot permits the use. */
static const enum service_code codes[] = {
    ['A'] = SERVICE_RESTORED_APART, ['B'] = SERVICE_BUSY,      ['D'] = SERVICE_NO_SPACE,    ['F'] = SERVICE_FENCED,
    ['L'] = SERVICE_NO_LEADER,      ['M'] = SERVICE_NO_QUORUM, ['Q'] = SERVICE_QUARANTINED, ['R'] = SERVICE_NOT_LEADER,
    ['S'] = SERVICE_STOPPING,       ['x'] = SERVICE_NOT_READY,
};

/* A row of the table: a cell for each column, the condition, and the message. Every request
 * passes here, so a condition is evaluated only if it matters. */
#define REASON(cells, holds, ...)                                                                                      \
    if ((cells)[column] != '.' && (holds))                                                                             \
    return why_set(why, 0, __VA_ARGS__), codes[(int)(cells)[column]]

enum service_code availability_explain(const struct shared *s, enum service_use use, raft_time now, struct why *why)
{
    const size_t column = 2 * (size_t)use;
    const enum phase phase = s->lifecycle.phase;
    const bool is_leader = raft_is_leader(s->raft), has_leader = raft_leader(s->raft) != 0;
    const bool is_new_term = !availability_has_applied_own_term(s);
    /* A scan reads the published store, and a failed commit falls back to it. */
    const unsigned format = s->store.published_format;

    /* The columns: proposal, write, membership, read, local read;
     * watch, backup, /readyz, /leader, connection, overtime.
     *      P W M R L w b r l c o */
    REASON("S S S S . . . x . . x", s->lifecycle.failure != 0, "%s", s->lifecycle.failure_why.text);
    REASON("S S S S . . x x . . x", phase == PHASE_DRAINING || phase == PHASE_INVITED || s->lifecycle.stopping,
           "stopping");
    REASON(". . . . . . . x . . .", condition_holds(&s->conditions, CONDITION_TAKEOVER_WAITING), "%s",
           s->conditions.messages[CONDITION_TAKEOVER_WAITING].text);
    REASON("L L L M x . x x . x x", phase == PHASE_JOINING, "not yet a member of a cluster");
    REASON("Q Q Q . . . . . . . .", integrity_needs_salvage(s), "the only voter's store is quarantined");
    REASON("R R R . . . . . x . .", !is_leader && has_leader, "this member is not the leader");
    REASON("L L L . . . . . x . .", !is_leader, "this member is not the leader");
    REASON("L L L Q Q x x x . . x", s->integrity.quarantined, "the store is quarantined: %s",
           integrity_public_reason(s).text);
    REASON("L L L . . . . . . . .", revision_bump_is_pending(s) || raft_is_transferring(s->raft), "the leader pauses");
    /* A new leader's log may have a revocation that its store lacks. */
    REASON("D D D . . . . . . . .", is_new_term && s->space.retry_apply_at != 0, "no space to apply the log");
    REASON("L L L . . . . . . . .", is_new_term, "the new leader is applying its log");
    /* A second member would establish a cluster that must not serve (split_brain.h). */
    REASON(". F F F F x x x x x .", s->split_brain.is_fenced, "%s", split_brain_explain(s).text);
    REASON(". . A . . . . . . x .", split_brain_is_contested(s, now), "%s", split_brain_explain(s).text);
    REASON(". A . A A x x x x . .", split_brain_check_keys(s) != SERVICE_OK, "%s", split_brain_explain(s).text);
    REASON(". . B . . . x . . . .", s->split_brain.listening != LISTENING_NO, "the cluster is not serving yet");
    REASON(". L . . . . . x . . .", s->lifecycle.is_transferring, "stopping");
    REASON(". L . M . . x x . . .", !bootstrap_is_complete(s), "%s", bootstrap_explain(s).text);
    REASON(". L B M . . . x . . .", seeds_delay_keys(s),
           "it is checking whether the servers in -cluster or -join belong to other clusters");
    REASON(". . . . . x . x . . x", stall_is_noticed(s), "stalled: %s", s->stall.reason);
    REASON(". . . . . . . x . . x", space_budget(s).is_exhausted, "no space on the disk or in the store");
    REASON(". . . . . . . x . . .", retention_waits_for_space(s, now),
           "no space on the disk: it is waiting for space, and does not count towards fault tolerance");
    REASON(". . . . . . . x . . .", !has_leader && format_upgrade_has_old_store(s),
           "no leader is known, and the store has format %u, on which no keys are served: start a majority of "
           "the members with this version to upgrade the format",
           format);
    REASON(". . . M . x x x . . .", !has_leader, "no leader is known");
    REASON(". . . . . . . x . . .", needs_snapshot(s),
           "it has received %" PRIu64 " of %" PRIu64 " bytes of the snapshot that it needs", s->snapshot.incoming.have,
           s->snapshot.incoming.id.size);
    REASON(". L . x x . . x . . .", !availability_has_applied_join(s), BEHIND, raft_applied_index(s->raft));
    REASON(". . . . . . x x . . .", !deliver_caught_up(s), BEHIND, raft_applied_index(s->raft));
    REASON(". L . x x . x x . . .", format < FORMAT_WINDOW_MIN,
           "the store has format %u, and a format upgrade is about to start", format);
    REASON(". . . . . x x . . . .", s->space.retry_apply_at != 0, "this member has no space to follow its leader");
    REASON(". . . . . . x . . . .", s->space.retry_write_at != 0, "this member has no space to follow its leader");
    REASON(". . . . . . . x . . .", awaits_vote(s), "it has caught up and is waiting for promotion to voter");
    return SERVICE_OK;
}

enum service_code availability_for(const struct shared *s, enum service_use use)
{
    CHECK(use != USE_MEMBERSHIP && use != USE_READYZ && use != USE_CONNECTION);
    return availability_explain(s, use, 0, NULL);
}
