/* space.h -- divides disk space among puts, deletes, the log and the history, and admits writes.
 *
 * Every member must apply a committed entry, so the leader has to reject a write that does not fit
 * before it proposes the entry. As a disk fills, the history is trimmed first (retention.h), then
 * the log is shortened, then puts are rejected, and finally deletes. space_allows admits or rejects
 * a write, and the client gets status 507 if waiting for space does not help. Backups and restores
 * check the space for their files themselves.
 *
 * Terms:
 * cost      The estimated bytes that an entry needs in the log and in the store (wire/cost.h).
 * put       A write that adds records (cost.written > 0). Field names call it a "set".
 * delete    Any other write. A change that restricts users also counts as a delete. So does every
 *           user change while the user records total less than SERVICE_AUTH_FREE_BYTES.
 * reserve   KV_DISK_RESERVE bytes of free disk space that are not offered to puts.
 * ballast   A preallocated file whose blocks are released when the disk is full (disk/ballast.h).
 * quota     The -max-db-size limit on keys and values.
 *
 * Why a committed entry fits on the leader and on enough followers to form a majority:
 * S1  An entry's cost is known before admission. cost_count_records counts its new records, on the
 *     assumption that they leave their pages half empty. kv_cost_complete adds the existing pages
 *     that LMDB will copy. For an undo, both numbers are computed beforehand, when its keys are
 *     looked up in the history. If only a few keys change, the copied pages are not counted,
 *     because the reserve covers them. A delete counts the records that cancel queued creations.
 * S2  The measurement of the free space errs on the low side. kv_store_space subtracts the store's
 *     open transaction and the reserve, and offers puts half of the rest, because a value is
 *     written to both the log and the store. If the file system cannot punch holes, kv_store_space
 *     may offer free pages of the store's file instead. It also subtracts the pages that the next
 *     commits may write to merge the update queue (store/kv/queue/kv_merge.c). A queued
 *     creation needs no further space, because a full disk does not merge it.
 * S3  An admitted write is "in flight", and is counted, until a measurement includes it.
 *     space_in_flight adds up the batch that awaits proposal, the unapplied entries
 *     (space_promise), and the bytes that the store has gained since the measurement. For copied
 *     pages it counts only the entry that copies the most (cost_sum). That suffices because a store
 *     that is short of space commits early, each commit frees the pages that were copied, and such
 *     a store does not delay their reuse (store/lmdb/env_reuse.c).
 * S4  space_has admits a write only if it fits in addition to the writes in flight. It must fit on
 *     the leader, and on enough responsive followers to form a majority; those with the most space
 *     are considered (majority_space). A put must also fit within the leader's quota. The caller
 *     queues or proposes the entry without releasing the mutex, so two writes are never admitted
 *     against the same space.
 * S5  Puts leave space for deletes. Only a delete is offered the reserve and the ballast, and it
 *     may take at most half of what remains, so that a smaller delete still fits (disk_lacks). Once
 *     the ballast is used up and less than the reserve is free, no write is admitted
 *     (budget_writes).
 * S6  The history has a separate bound, which is not part of the cost. shared_propose records that
 *     bound in the entry (retention_history_capacity). If a change would exceed the bound, every
 *     member drops its history instead of failing (store/kv/kv_applying.c).
 * S7  The log is limited to a share of the disk (space_record_check, budget_log). On a small disk,
 *     that share is less than -log-max-size. If the log then grows to 1.5 times its limit, no put
 *     is admitted until the log has been compacted (budget_writes). This rule does not apply to a
 *     member whose store is known to be wrong and is out of use (integrity.h).
 * S8  The quota applies only at admission (exceeds_limit). The store applies a committed entry even
 *     if the entry takes it beyond the quota, so members may have different quotas. Queued
 *     creations and deletions count at once, with the size of their records.
 *
 * The argument rests on estimates, and it does not cover these cases:
 * - Another program fills the disk after the measurement. Writes to the log and the store then take
 *   blocks from the ballast (disk/whole_write.c), and fail when the ballast is empty.
 * - The disk fills faster than the update queue drains, and the queued values need many more pages
 *   than the ones that they replace. The merge may then use up the space that S2 has left for it.
 * - A minority of members is short of space. The leader continues to admit writes, and these
 *   members log and apply entries for as long as they can. retention.h describes when the history
 *   is trimmed for them.
 * - A follower's LMDB leaf pages are much emptier than the leader's, so the same keys are spread
 *   over more pages. kv_cost_complete counts the leader's pages, and the follower may copy more
 *   than that. The estimate holds for any page layout only if the entry replaces one run of
 *   adjacent records.
 * - The leader's information is incomplete. It derives a follower's space from the last report,
 *   assumes a reserve and a ballast for it, and treats a follower that has never reported as having
 *   space. Entries that were received from another leader are counted without their copied pages,
 *   and entries that were logged before a restart are not counted.
 * - Configuration changes, history compactions and the leader's own entries (tasks/housekeeping.h)
 *   are proposed without admission.
 *
 * If a write to the log or the store fails for lack of space, the member keeps running and skips no
 * entry. The writer or the applier retries, the applier at first with one entry per transaction.
 * Until the retry succeeds, the member admits no write, raises CONDITION_NO_SPACE and reports
 * itself as full (space_changed). A full leader transfers leadership if another voter has space,
 * and a leader rejects puts unless a majority has space. A follower that cannot apply an entry for
 * RETENTION_WAIT_MS replaces its store with a snapshot, if one fits (retention_record_stuck).
 * Otherwise the member waits until disk space is freed. */
#ifndef SERVER_STATE_SPACE_H
#define SERVER_STATE_SPACE_H

#include <stdint.h>

#include "raft/raft.h"
#include "store/kv/kv_store.h"
#include "wire/cost.h"
#include "wire/space_report.h"

struct shared;

/* The cost of the entries that are in the log but not yet applied (S3), as two sums. New entries
 * are added to `newer`, which replaces `older` once all entries in `older` have been applied. A sum
 * counts in full until its entry `last` is applied, so the total errs on the high side. Followers
 * also keep these sums, because any of them may become the leader. */
struct space_promises {
    struct space_promise {
        struct cost cost;
        raft_index last;
    } older, newer;
};

/* The inputs of space_budget, and the retry times of the tasks that have run out of space. */
struct space {
    uint64_t largest;               /* bytes of the largest key and value that clients may send */
    struct kv_space measured;       /* the latest measurement, which any thread may have made */
    struct space_promises promises; /* updated by the thread that adds an entry to the log */
    /* The first entry that was added to `promises` since startup, or 0 if there is none. */
    raft_index first_promised;
    /* A threshold, in bytes, for estimating the pages that an entry copies. kv_cost_complete first
     * makes a worst-case estimate. If the estimate exceeds this threshold, kv_cost_complete reads
     * keys to refine it. This field is read without the mutex. */
    _Atomic uint64_t negligible;

    /* The snapshotter task measures the free disk space every second, and passes the result to
     * space_record_check. This is called the "disk check". */
    raft_time check_at;  /* the time of the next disk check; 0: immediately */
    bool was_full;       /* true if the last disk check found the member full */
    uint64_t log_share;  /* bytes of the disk that the log may use, as of the last check */
    uint64_t unmeasured; /* the cost of the entries received since the last disk check */
    /* Until this time, writes that do not fit wait for a log compaction to free space. */
    raft_time compacting_until;

    /* When the writer retries a log write that found no space; 0: no write is failing. */
    raft_time retry_write_at;
    /* When the writer retries a failed write of only the term and vote; 0: no delay. Such a write
     * needs almost no space, so it does not wait for `retry_write_at`. The failure of a write that
     * has entries sets this field to 0. */
    raft_time retry_save_at;

    /* When the applier retries after the store, or a snapshot, has run out of space. It is 0 if no
     * such retry is pending. */
    raft_time retry_apply_at;
    /* The maximum number of entries in a store transaction; 0: no limit. It is 1 after the store
     * has run out of space, and doubles with each successful commit. */
    unsigned apply_max;
    /* True if the applier's open transaction takes much of the remaining space, and should
     * therefore be committed. */
    bool txn_is_large;
};

/* The division of the member's remaining space. Sizes are in bytes. */
struct space_budget {
    /* The fields of this group describe the state of the member. */
    /* True if the last disk check found little space. Small writes may still fit. */
    bool is_full;
    /* True if a log or store write has failed for lack of space, and is being retried. */
    bool is_exhausted;
    /* True if `is_full` or `is_exhausted` is set. The Raft core then treats the member as full. */
    bool lacks_space;
    bool lacks_ballast; /* true if less than the reserve is free, and the ballast is used up */
    bool is_at_limit;   /* true if the quota leaves less space than the disk does */
    /* The next disk check sets `is_full` if fewer bytes than this are left for puts. */
    uint64_t full_below;

    /* The fields of this group govern writes. */
    bool takes_deletes; /* true if deletes that fit are admitted */
    bool takes_sets;    /* true if puts that fit are admitted */
    uint64_t for_set;   /* the space for puts, both on the disk and within the quota */
    uint64_t on_disk;   /* the space for puts on the disk, regardless of the quota */
    /* True if the applier must commit its open transaction instead of extending it. */
    bool commits_early;

    /* The fields of this group govern the log. */
    uint64_t for_log;  /* the log's size limit: -log-max-size, or less on a small disk */
    bool log_is_short; /* true if for_log is less than -log-max-size */
    /* Once the log has grown by this much, the pause between two compactions ends early. */
    uint64_t log_burst;
    uint64_t entry_bytes; /* the average size of an entry on disk; 0: unknown */
    /* True if compacted entries are to be deleted all at once, and not a few with each log
     * write. */
    bool log_deletes_at_once;
    /* True if the log is to return its free pages to the file system, even while it is idle. */
    bool log_returns_pages;
};

/* Computes the budget from the measurement that was last passed to space_record_measurement. It
 * does no I/O. */
struct space_budget space_budget(const struct shared *s);
/* Returns the total cost of the writes that the last measurement does not include (S3). */
struct cost space_in_flight(const struct shared *s);

/* ---- recording measurements and entries ---- */

/* Initializes s->space. `largest` is the size in bytes of the largest allowed key and value. */
void space_init(struct shared *s, uint64_t largest);
/* Records a fresh measurement of the free space (from kv_store_space), and recomputes the space for
 * this member's history. */
void space_record_measurement(struct shared *s, const struct kv_space *measured);
/* Records the snapshotter's periodic disk check. It calls space_record_measurement, and is the only
 * function that updates whether the member is full and the log's share of the disk. */
void space_record_check(struct shared *s, const struct kv_space *measured);
/* Call this when the log or the store may have freed space. If the member is full, the snapshotter
 * checks the disk immediately. */
void space_record_freed(struct shared *s);
/* Tells the Raft core whether this member lacks space. Call this when a log or store write has
 * failed for lack of space or has succeeded again, that is, after changing retry_write_at or
 * retry_apply_at. */
void space_changed(struct shared *s);
/* Counts the entry `index`, which is being added to the log, as in flight until it is applied (S3).
 * On a follower, it also requests a disk check if the entries since the last check have a large
 * total cost. */
void space_promise(struct shared *s, raft_index index, struct cost cost);

/* ---- admitting one write on the leader; call space_record_measurement first ---- */

/* Returns whether a write of this cost fits on this member and on a majority, in addition to the
 * writes in flight (S4). */
bool space_has(const struct shared *s, struct cost cost);
/* Decides whether to admit a write, by calling space_has. If the write does not fit and the member
 * is not yet known to be full, it also requests an immediate disk check. */
bool space_allows(struct shared *s, struct cost cost);
/* For a dry run: returns whether a write would be admitted after `earlier` more bytes have been
 * stored, or freed if that is negative. It assumes that the history gives way if necessary. */
bool space_would_have(const struct shared *s, struct cost cost, int64_t earlier);
/* Returns whether a write that space_allows has rejected should wait and be retried. The result is
 * true if the write would fit without the writes in flight, if the log or the history is being
 * compacted to free space, or if this leader is about to transfer leadership to a member with
 * space. */
bool space_is_coming(const struct shared *s, raft_time now, struct cost cost);
/* Asks for the whole history to be dropped, as the last resort for a rejected write. It does so
 * only if the history is at least as large as the disk space that the write lacks on this member,
 * and never if the write exceeds the quota. Returns whether it has asked. */
bool space_take_from_history(struct shared *s, struct cost cost);

#endif
