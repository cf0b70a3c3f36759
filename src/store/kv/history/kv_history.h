/* kv_history.h -- queries of the history in a read transaction (kv_store.h). To read keys as of a
 * revision, see kv_range.h.
 *
 * The history has one row for each change of a key. Rows are indexed by revision, not by key. Most
 * of these functions therefore scan all rows after some revision, at about 50 ns per row, so call
 * them outside the event loop. They return ERR_TIMEOUT when their budget (a limit on work and time,
 * base/budget.h) is exhausted, and may return ERR_CORRUPT. They need a store of FORMAT_HISTORY or
 * later. A read transaction can have one open cursor at a time, which must be closed before the
 * transaction. */
#ifndef STORE_KV_HISTORY_KV_HISTORY_H
#define STORE_KV_HISTORY_KV_HISTORY_H

#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "base/err.h"
#include "store/kv/kv_store.h"
#include "wire/command.h"
#include "wire/history.h"
#include "wire/history_filter.h"

/* ---- times (kv_times.c). If a clock was wrong, a later revision may have an earlier time ---- */

/* Finds the last revision that was created at or before `time_ms`. If no key has changed after that
 * time, the result is the store's revision. If the clock was briefly set back, the search
 * disregards the times of the revisions from that period. Returns ERR_NOT_FOUND if the time
 * precedes the history. The result is cached for later calls (kv_pages.c). */
enum err kv_history_revision_at(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, raft_index *out);

/* The result of a search for the revision that was current at a given time. The search has covered
 * the revisions first..last. All zeros means that no search has been made. */
struct time_search {
    raft_index first, last;
    raft_index found; /* 0: all these revisions were created later */
};
/* Searches like kv_history_revision_at, but uses *known, the result of an earlier search for the
 * same time, as its cache. It scans only the revisions that *known does not cover, and updates
 * *known. */
enum err kv_history_search_time(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms,
                                struct time_search *known, raft_index *out);

struct history_age {
    uint64_t now_ms, max_ms;
};
/* Finds the revision to which the history must be compacted in order to drop the changes that are
 * older than age.max_ms. The oldest of the younger changes is kept, and the state before that
 * change remains readable. A wrong clock may have given a change a time in the future. Such a
 * change is dropped as soon as a change at a higher revision is too old.
 *
 * This function and kv_history_compact_revision_for_size may yield the store's revision plus 1,
 * which makes COMMAND_AUTO_COMPACT drop the whole history. If there is nothing to drop, they yield
 * the current compact revision. */
enum err kv_history_compact_revision_for_age(struct kv_read_txn *t, struct history_age age, raft_index *out);

/* ---- sizes (kv_compact.c, kv_top_writer.c): binary searches, which need no budget ---- */

/* Finds the lowest compact revision at which the history's size (metadata.kept.bytes) is at most
 * `bytes`. */
enum err kv_history_compact_revision_for_size(struct kv_read_txn *t, uint64_t bytes, raft_index *out);

struct history_revision {
    raft_index revision;
    uint64_t time_ms;
    uint64_t changes, bytes; /* the number of the revision's history rows, and their total size */
};
/* Describes the last revision with changes that is not above `revision`. Returns ERR_NOT_FOUND if
 * the history has none. */
enum err kv_history_describe(struct kv_read_txn *t, raft_index revision, struct history_revision *out);
/* Describes the newest revision that does not fit in a history of `bytes` bytes. Returns
 * ERR_NOT_FOUND if all revisions fit. */
enum err kv_history_overhang(struct kv_read_txn *t, uint64_t bytes, struct history_revision *out);

/* Measures the changes up to the revision `last`. Only counting them needs a scan, which ends with
 * the budget. */
enum err kv_history_measure(struct kv_read_txn *t, struct budget *budget, raft_index last, struct history_extent *out);

/* Finds the user whose changes occupy the most bytes of the history, or the client address if the
 * cluster has no users. Returns ERR_NOT_FOUND if the history is empty. */
enum err kv_history_find_top_writer(struct kv_read_txn *t, struct history_top_writer *out);

/* ---- the changes (kv_replay.c) ---- */

struct history_query {
    struct key_span keys; /* its bytes must outlive the cursor */
    /* Selects the changes at the positions begin..end. A position is a revision and a change's
     * number within that revision. Changes that have been compacted are omitted without an error,
     * so the caller must check for that with metadata_can_follow. */
    struct history_position begin, end;
    /* An optional predicate that selects among the changes of `keys`. It is called once for each
     * change, in order. The cursor reads ahead, so the predicate may see changes that
     * kv_replay_next never returns. */
    bool (*wants)(void *context, struct history_position position, struct view key);
    void *context;
    /* An optional filter, which is applied before `wants`. It must outlive the cursor. */
    const struct history_filter *filter;
    bool newest_first;
    /* True to also read the record that each change has set. Finding that record may require a scan
     * far beyond `end`. */
    bool with_values;
    bool with_previous; /* true to also read the record that each change has replaced */
    /* The cursor ends early after it has scanned this many rows, selected or not. 0 means no limit.
     * With newest_first, the cursor first finishes the revision that it is reading. */
    uint64_t rows_max;
};
#define HISTORY_END ((struct history_position){UINT64_MAX, 0})

/* A cursor over the changes that a query selects. */
struct kv_replay;
struct kv_replay *kv_replay_open(struct kv_read_txn *t, struct budget *budget, const struct history_query *query);
/* Reads the next change, which is valid until the next call. Returns ERR_NOT_FOUND at the end, or
 * after rows_max. */
enum err kv_replay_next(struct kv_replay *r, struct history_change *out);
/* Returns whether there may be changes that the cursor has not returned. If so, a new query can
 * read them by using *rest as its `begin`, or as its `end` if the query is newest_first. */
bool kv_replay_rest(const struct kv_replay *r, struct history_position *rest);
void kv_replay_close(struct kv_replay *r); /* `r` may be NULL */

/* Suspends a newest_first cursor, so that it can outlive its transaction and its query. Call it
 * directly after kv_replay_next has returned a change, which is pushed back to be read again. */
void kv_replay_suspend(struct kv_replay *r);
/* Returns the memory that a suspended cursor uses. */
size_t kv_replay_bytes(const struct kv_replay *r);
/* Resumes a suspended cursor in the transaction `t`, which must still have the history rows that
 * the cursor has read (kv_version_has_same_rows). `query` must have the same keys and filter as
 * before. Returns false if the cursor has buffered changes that are outside `query` or have been
 * compacted. */
bool kv_replay_resume(struct kv_replay *r, struct kv_read_txn *t, struct budget *budget,
                      const struct history_query *query);

/* ---- undo (kv_undo.c) ---- */

/* Computes what a COMMAND_UNDO would do, and passes each key to `visit`, which may be NULL. An undo
 * may carry a "plan", a list of the history rows to undo (see struct undo). `undo` must not have
 * one yet, and its bytes_max is ignored.
 *
 * *runs receives the list of history rows to undo. To give the command a plan, set undo.runs to
 * that list, and undo.planned to the store's revision. Pass NULL for `runs` if the command will
 * have no plan. Returns ERR_NOT_FOUND if undo->revision has been compacted, and ERR_INVALID if
 * `undo` names a revision above the store's. */
enum err kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo,
                              enum undo_ttls ttls, undo_visitor *visit, void *context, struct bytes *runs,
                              struct undo_plan *out);

#endif
