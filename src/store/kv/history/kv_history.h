/* kv_history.h -- queries of the history in a read transaction (kv_store.h). To read keys as of a
 * revision, see kv_range.h.
 *
 * Rows are indexed by revision, not by key. Most of these functions therefore scan all rows after
 * some revision, at about 50 ns per row, so call them outside the event loop. They return
 * ERR_TIMEOUT when their budget is exhausted, and may return ERR_CORRUPT. They need a store of
 * FORMAT_HISTORY or later. A read transaction can have one open cursor at a time, which must be
 * closed before the transaction. */
#ifndef STORE_KV_HISTORY_KV_HISTORY_H
#define STORE_KV_HISTORY_KV_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "store/kv/kv_store.h"
#include "wire/command.h"
#include "wire/history.h"
#include "wire/history_filter.h"

/* ---- times (kv_times.c), which need not ascend with revisions ---- */

/* Finds the last revision that was created by the time `time_ms`, or the store's revision if no
 * change came later. Revisions from a short period in which the clock was behind are not judged by
 * their own times. Returns ERR_NOT_FOUND if the time precedes the history. The result is cached in
 * a bookmark (kv_pages.c). */
int kv_history_revision_at(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, raft_index *out);

/* The result of a search for one time among the revisions first..last. All zeros means that no
 * search has been made. */
struct time_search {
    raft_index first, last;
    raft_index found; /* 0: all these revisions were created later */
};
/* Searches like kv_history_revision_at, but with *known instead of a bookmark. It scans only the
 * revisions that *known does not cover, and updates *known. */
int kv_history_search_time(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, struct time_search *known,
                           raft_index *out);

struct history_age {
    uint64_t now_ms, max_ms;
};
/* Finds the highest compact revision that keeps the first change younger than age.max_ms, and
 * still allows reading the state before that change. A change whose time is in the future is
 * dropped together with the next change that is too old.
 *
 * This function and kv_history_compact_revision_for_size may yield the store's revision plus 1,
 * which COMMAND_AUTO_COMPACT accepts. If there is nothing to drop, they yield
 * metadata.compact_revision. */
int kv_history_compact_revision_for_age(struct kv_read_txn *t, struct history_age age, raft_index *out);

/* ---- sizes (kv_compact.c, kv_top_writer.c): binary searches, which need no budget ---- */

/* Finds the lowest compact revision at which metadata.kept.bytes is at most `bytes`. */
int kv_history_compact_revision_for_size(struct kv_read_txn *t, uint64_t bytes, raft_index *out);

struct history_revision {
    raft_index revision;
    uint64_t time_ms;
    uint64_t changes, bytes; /* the number of its rows, and their share of metadata.kept.bytes */
};
/* Describes the last revision with changes that is not above `revision`. Returns ERR_NOT_FOUND if
 * the history has none. */
int kv_history_describe(struct kv_read_txn *t, raft_index revision, struct history_revision *out);
/* Describes the newest revision that does not fit in a history of `bytes` bytes. Returns
 * ERR_NOT_FOUND if all revisions fit. */
int kv_history_overhang(struct kv_read_txn *t, uint64_t bytes, struct history_revision *out);

/* Finds the user whose changes occupy the most bytes, or the client if there are no users. Returns
 * ERR_NOT_FOUND if the history is empty. */
int kv_history_find_top_writer(struct kv_read_txn *t, struct history_top_writer *out);

/* ---- the changes (kv_replay.c) ---- */

struct history_query {
    struct key_span keys; /* its bytes must outlive the cursor */
    /* Selects the changes at the positions begin..end, as far as the history still has them. The
     * caller checks that with metadata_can_follow. */
    struct history_position begin, end;
    /* An optional predicate that selects among the changes of `keys`. It is called once for each
     * change, in order, but ahead of kv_replay_next, so it may see changes that this cursor never
     * returns. */
    bool (*wants)(void *context, struct history_position position, struct view key);
    void *context;
    /* An optional filter, which is applied before `wants`. It must outlive the cursor. */
    const struct history_filter *filter;
    bool newest_first;
    /* Also read the new record. Finding it may require a scan far beyond `end`. */
    bool with_values;
    bool with_previous; /* also read the old record */
    /* The number of rows, of any key, after which the cursor ends early, or 0 for no limit. With
     * newest_first, the cursor still continues to the beginning of the current revision. */
    uint64_t rows_max;
};
#define HISTORY_END ((struct history_position){UINT64_MAX, 0})

struct kv_replay;
struct kv_replay *kv_replay_open(struct kv_read_txn *t, struct budget *budget, const struct history_query *query);
/* Reads the next change, which is valid until the next call. Returns ERR_NOT_FOUND at the end, or
 * after rows_max. */
int kv_replay_next(struct kv_replay *r, struct history_change *out);
/* Returns whether there may be changes that the cursor has not returned. If so, *rest is the
 * `begin` of a query for them, or with newest_first its `end`. */
bool kv_replay_rest(const struct kv_replay *r, struct history_position *rest);
void kv_replay_close(struct kv_replay *r); /* `r` may be NULL */

/* Suspends a newest_first cursor, so that it can outlive its transaction and its query. Call it
 * directly after kv_replay_next has returned a change, which is pushed back to be read again. */
void kv_replay_suspend(struct kv_replay *r);
/* Returns the memory that a suspended cursor uses. */
size_t kv_replay_bytes(const struct kv_replay *r);
/* Resumes a suspended cursor in a transaction with the same rows, for a query with the same keys
 * and filter. Returns false if the cursor holds changes that are outside the query or have been
 * compacted. */
bool kv_replay_resume(struct kv_replay *r, struct kv_read_txn *t, struct budget *budget,
                      const struct history_query *query);

/* ---- undo (kv_undo.c) ---- */

/* Computes what a COMMAND_UNDO would do, and passes each key to `visit`, which may be NULL. `undo`
 * must not have a plan yet, and its bytes_max is ignored. *runs receives the rows of a plan, whose
 * `planned` is the store's revision. Pass NULL for `runs` if the entry will have no plan. Returns
 * ERR_NOT_FOUND if the revision has been compacted, and ERR_INVALID if `undo` names a revision
 * above the store's. */
int kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo, undo_visitor *visit,
                         void *context, struct bytes *runs, struct undo_plan *out);

#endif
