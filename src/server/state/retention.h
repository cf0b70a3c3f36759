/* retention.h -- decides how much history the members have free space for. The retainer task
 * (tasks/retainer.c) raises the compact revision to enforce that limit, and also to enforce
 * -history-time and -history-size.
 *
 * Keys and values take priority over the history, which is trimmed when space is low. Each member
 * computes two sizes from its free space (wire/space_report.h):
 * - Its "capacity" is the total size of history that it can keep.
 * - Its "growth" is the additional history that fits on its disk immediately.
 * Both sizes reach 0 before the member is full. A member is "short of space" if its growth is 0, or
 * if its capacity is less than the current size of the history.
 *
 * Followers send both sizes to the leader, in space reports. The leader ignores a member that has
 * stopped reporting. The leader also reports its own sizes to the followers. A leader whose disk is
 * full transfers leadership, and the next leader then needs those sizes.
 *
 * The leader uses the largest capacity, and the largest growth, that a majority of the voters have.
 * For example, if three voters have capacities of 9, 5 and 1 GB, it uses 5 GB. It raises the
 * compact revision until the history fits that capacity. From the growth it derives a limit on the
 * history's size, which it writes into each entry.
 *
 * A member in the minority may therefore be short of space. It applies the log as far as it can,
 * and then waits for free space. The history is trimmed for such a member in only two cases:
 * - The member has been short of space for RETENTION_WAIT_MS.
 * - The history exceeds the member's "ceiling". The ceiling is the largest history that the member
 *   recently had space for, before it became short (struct space_state). In this case the history
 *   is trimmed immediately, because a later compaction could come too late. The member applies the
 *   log in order, so it would be stuck at the first entry that does not fit on its disk, and would
 *   never reach the compaction entry. */
#ifndef SERVER_STATE_RETENTION_H
#define SERVER_STATE_RETENTION_H

#include <stdint.h>

#include "raft/raft.h"
#include "wire/history.h"
#include "wire/space_report.h"

struct kv_space;
struct peer;
struct shared;

/* The leader's record of the free space of one member, which may be the leader itself. The record
 * is reset in each term. */
struct space_state {
    raft_time short_since; /* when the member became short of space; 0 if it is not short */
    /* The member's ceiling, in bytes: the highest recent value of the history's size plus the
     * member's capacity. It is updated only while the member is not short of space, and is 0 if the
     * member has been short since the term began. */
    uint64_t ceiling;
    uint64_t ceiling_data; /* the bytes of keys and values when `ceiling` was recorded */
    raft_time ceiling_at;
    /* The end of the period in which `allowance` is enforced. This period begins when the member
     * has been short of space for RETENTION_WAIT_MS. It is extended while the member is short, or
     * while the history takes more than half of the member's capacity. */
    raft_time heeded_until;
    /* The limit, in bytes, that the leader puts on the history because this member is short of
     * space. It is lowered gradually towards the member's capacity. */
    uint64_t allowance;
    raft_time step_at; /* the earliest time at which `allowance` falls again */
};

/* A limit on the size of the history, and the member that causes the limit. */
struct history_bound {
    uint64_t bytes;
    raft_id member;
};

enum shortening { SHORTENED_NOT, SHORTENED_FOR_SIZE, SHORTENED_FOR_SPACE };

/* The space reports that this member and one peer have exchanged. */
struct peer_space {
    struct space_report theirs; /* the peer's last report, stored by a receiver thread */
    raft_time counts_until;     /* when `theirs` expires */
    struct space_report ours;   /* the last report to the peer, stored by its sender task */
    raft_term reported_in;      /* the term in which `ours` was sent */
    raft_time repeat_at;        /* when the next report is due even if nothing has changed */
    struct space_state state;
};

struct retention {
    uint64_t time_ms, size; /* -history-time and -history-size; 0 means no limit */

    /* This member's own capacity and growth, as of the last measurement of its free disk space
     * (space_record_measurement). */
    struct space_report own;
    /* When the applier last began to lack the free space for an entry. */
    raft_time stuck_since;

    /* retention_review_reports computes the fields of this group. */
    raft_term led_in; /* the term in which this member leads, or 0 if it is not the leader */
    raft_time led_since;
    struct space_state own_state; /* the leader's record of its own free space */
    /* The capacity and growth of the best majority that includes the leader, ignoring the leader's
     * own values. With five voters, these are the second highest values among the four
     * followers. */
    struct space_report with_self;
    /* The capacity and growth of the best majority that consists only of followers. With five
     * voters, these are the third highest values among the four followers. */
    struct space_report without_self;
    raft_id poorest; /* the follower whose capacity is the value in with_self.capacity */
    /* The lowest space_state.allowance that is in force for any member. */
    struct history_bound allowance;
    /* The lowest ceiling of any member, adjusted to the current size of the keys and values, which
     * share the disk with the history. If that size has grown since a ceiling was recorded, the
     * ceiling is lowered by the difference. If the size has shrunk, the ceiling is raised. */
    struct history_bound ceiling;
    /* The size in bytes above which a single revision counts as oversized. Such a revision alone
     * exceeds a member's ceiling. Trimming would not help, because the member must apply the
     * revision before it reaches the compaction entry. The retainer therefore keeps an oversized
     * revision for a while. */
    uint64_t revision_max;

    /* The term of a pending request to discard the whole history (retention_displace), or 0. The
     * retainer resets it when it handles the request. */
    raft_term displaced_in;
    /* Until this time, members may still be releasing the disk pages of trimmed history. */
    raft_time freeing_until;
    /* Until this time, retention_record_loss logs no further warning. */
    raft_time loss_logged_until;

    /* The reason why a leader last raised the compact revision on its own initiative, and the
     * resulting compact revision. The applier sets both fields. */
    enum shortening shortened;
    raft_index shortened_to;

    /* The size of the largest recent deletion. Until `deleted_until`, a peer's report may have been
     * made before the peer applied that deletion. */
    uint64_t deleted_bytes;
    raft_time deleted_until;

    /* The state of the retainer, which periodically checks the history for revisions to trim. */
    raft_index proposed; /* the last entry that the retainer proposed */
    raft_term proposed_in;
    raft_index checked;           /* the store's published index at the retainer's last check */
    uint64_t checked_capacity;    /* the result of retention_capacity at the last check */
    uint64_t checked_size;        /* the result of retention_size at the last check */
    raft_time next_at;            /* the earliest time of the next check */
    raft_time ages_at;            /* when the retainer next checks for revisions that are too old */
    raft_time space_logged_until; /* until then, trimming for lack of space is not logged again */

    /* The member whose lack of space last caused the history to be trimmed, or 0 if unknown. */
    raft_id shortened_for;
    /* The user or client whose changes occupied most of the history when it was recently trimmed
     * for size or space. */
    struct history_top_writer top_writer;
    raft_time top_writer_at; /* the earliest time at which `top_writer` is determined again */
};

void retention_init(struct shared *s, uint64_t time_ms, uint64_t size);

/* ---- the free space of this member and its peers ---- */

/* Records a space report from the member `from`, and calls retention_review_reports. */
void retention_reported(struct shared *s, raft_time now, raft_id from, const struct space_report *r);
/* On the leader, recomputes the limits on the history from the space reports. It ignores members
 * that have stopped reporting or have been removed. Call it every second. */
void retention_review_reports(struct shared *s, raft_time now);
/* Calls retention_review_reports, unless this leader has already done so in its current term. */
void retention_begin_term(struct shared *s, raft_time now);
/* Returns whether this member is a follower that lacks free space while its leader has some. The
 * cluster then continues without this member. */
bool retention_waits_for_space(const struct shared *s, raft_time now);
/* Records that the applier lacks the space to apply an entry. `left` is the remaining free space.
 * The applier can be stuck indefinitely, for example at a deletion whose old values do not fit into
 * the history on this disk. A later compaction entry does not help, because entries are applied in
 * order. After RETENTION_WAIT_MS, this function therefore quarantines the store (marks it as
 * unusable), so that the leader replaces it with a snapshot. The store is quarantined only if that
 * snapshot would fit on the disk. */
void retention_record_stuck(struct shared *s, raft_time now, const struct kv_space *left);
/* Records that the applier has just deleted `bytes` of keys and values, which are now part of the
 * history. Call it after recording a fresh measurement of the free space
 * (space_record_measurement). */
void retention_record_deletion(struct shared *s, raft_time now, uint64_t bytes);
/* Returns when the next space report to the peer is due, or RAFT_NEVER if the peer gets none. */
raft_time retention_report_due(const struct shared *s, const struct peer *p);
/* Encodes this member's space report for the peer into `frame`, and records it as sent. */
void retention_next_report(struct shared *s, raft_time now, uint64_t wall_ms, struct peer *p, struct bytes *frame);

/* ---- the leader's limits on the history ---- */

/* Returns the size of the history for which the cluster has space. That is the capacity of a
 * majority of the voters, or less while a member that is short of space has a lower allowance
 * (struct space_state). The result is 0 bytes while a write waits for the whole history to be
 * discarded (retention_is_displaced). */
struct history_bound retention_capacity(const struct shared *s);
/* Returns whether the history is larger than retention_size or retention_capacity. */
bool retention_is_exceeded(const struct shared *s);
/* Returns -history-size or the lowest ceiling of any member, whichever is lower. For -history-size,
 * the result's `member` is 0. */
struct history_bound retention_size(const struct shared *s);
/* Returns whether this leader is short of space, while a majority that excludes it is not. */
bool retention_is_short_alone(const struct shared *s);
/* Returns how much of RETENTION_WAIT_MS remains until the history is trimmed for the member `id`.
 * Returns 0 if the member is not short of space, is silent, or has already waited that long. */
raft_time retention_wait_left(const struct shared *s, raft_time now, raft_id id);
/* Returns the largest size that the history may have after the next entry. The leader writes this
 * limit into the entry (envelope.history_limit). `cost` is the disk space that the entry itself
 * needs in the log or in the store, whichever is more (cost_per_file). */
uint64_t retention_history_capacity(const struct shared *s, uint64_t cost);
/* Records that the history is about to be trimmed for lack of space. retention_frees_space then
 * returns true for RETENTION_FREEING_MS. */
void retention_begin_freeing(struct shared *s, raft_time now);
/* Records that the store has deleted history rows below the compact revision, or has released their
 * pages. This extends the period that retention_begin_freeing started, unless it has ended. */
void retention_record_freeing(struct shared *s, raft_time now);
/* Returns whether the history is being trimmed to free space, so that a write that does not fit
 * should wait. */
bool retention_frees_space(const struct shared *s, raft_time now);
/* Handles a write that needs `lacking` more bytes than this member's disk has free. If the history
 * is at least that large, asks the retainer to discard the whole history, and returns true. */
bool retention_displace(struct shared *s, uint64_t lacking);
/* Returns what retention_displace would, and asks for nothing. */
bool retention_can_displace(const struct shared *s, uint64_t lacking);
/* Returns whether retention_displace has made a request in this term that is still pending. */
bool retention_is_displaced(const struct shared *s);
/* Records that the store has applied the entry `index` without keeping its history, because the
 * history would have exceeded the size limit that the leader wrote into the entry. Logs a
 * rate-limited warning. */
void retention_record_loss(struct shared *s, raft_time now, raft_index index);
/* Records why the compact revision rose, after the store has applied a compaction that a leader
 * proposed on its own initiative (COMMAND_AUTO_COMPACT). `before` is the store's metadata before
 * the batch that contained the command. */
void retention_record_compact_revision(struct shared *s, const struct metadata *before);
/* Returns why the history covers far less time than -history-time: because of -history-size, or for
 * lack of space. Returns SHORTENED_NOT if the history is long enough, or if the cause is unknown.
 * `time_ms` is the cluster's current time. */
enum shortening retention_why_far_shorter(const struct shared *s, uint64_t time_ms);

#endif
