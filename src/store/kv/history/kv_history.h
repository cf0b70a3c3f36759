/* kv_history.h -- what a read transaction of the store (kv_store.h) tells about the past.
 * kv_range.h has the keys as of a revision.
 *
 * Rows are found by revision, not by key. So most of these walk all rows after some revision, at
 * some 50 ns each: call them outside the event loop. Each takes a budget (ERR_TIMEOUT: it allows no
 * more), and may return ERR_CORRUPT. They need a store of FORMAT_HISTORY. A read transaction has
 * one open cursor at a time, which is closed before it. */
#ifndef STORE_KV_KV_HISTORY_H
#define STORE_KV_KV_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "store/kv/kv_store.h"
#include "wire/command.h"
#include "wire/history.h"
#include "wire/history_filter.h"

/* ---- times (kv_times.c), which need not ascend with revisions ---- */

/* The last revision that was made by that time; the store's revision if no change came later.
 * Revisions of a moment in which the clock was behind do not count by their own times.
 * ERR_NOT_FOUND: the time is before the history. It leaves a bookmark (kv_pages.c). */
int kv_history_revision_at(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, raft_index *out);

/* The result of a search for one time among the revisions first..last. All zero: nothing. */
struct time_search {
    raft_index first, last;
    raft_index found; /* 0: all were made later */
};
/* The same without a bookmark. It walks only over revisions that *known lacks, and updates it. */
int kv_history_search_time(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, struct time_search *known,
                           raft_index *out);

struct history_age {
    uint64_t now_ms, most_ms;
};
/* The highest compact revision that keeps the first change of less than that age, and reads as of
 * before it. A change whose time is still to come goes with the next one that is too old. This and
 * the next may give the store's revision plus 1, which COMMAND_AUTO_COMPACT takes. With nothing to
 * drop they give metadata.compact_revision. */
int kv_history_compact_revision_for_age(struct kv_read_txn *t, struct history_age age, raft_index *out);

/* ---- sizes (kv_compact.c, kv_top_writer.c): binary searches, which need no budget ---- */

/* The lowest compact revision with which metadata.kept.bytes is at most `bytes`. */
int kv_history_compact_revision_for_size(struct kv_read_txn *t, uint64_t bytes, raft_index *out);

struct history_revision {
    raft_index revision;
    uint64_t time_ms;
    uint64_t changes, bytes; /* its rows, and what they count in metadata.kept.bytes */
};
/* The last revision with changes that is not above `revision`. ERR_NOT_FOUND: none is kept. */
int kv_history_describe(struct kv_read_txn *t, raft_index revision, struct history_revision *out);
/* The newest revision that a history of so many bytes has no room for. ERR_NOT_FOUND: all fit. */
int kv_history_overhang(struct kv_read_txn *t, uint64_t bytes, struct history_revision *out);

/* The user with the most bytes, or without users the client. ERR_NOT_FOUND: no row is kept. */
int kv_history_find_top_writer(struct kv_read_txn *t, struct history_top_writer *out);

/* ---- the changes (kv_replay.c) ---- */

struct history_query {
    struct key_span keys; /* its bytes must outlive the cursor */
    /* The changes at the places begin..end, as far as they are kept: the caller checks
     * metadata_can_follow. */
    struct history_place begin, end;
    /* NULL, or a further choice among the changes of `keys`. It is asked once for each, in order,
     * but ahead of kv_replay_next, and also for changes that are then left to the rest. */
    bool (*wants)(void *context, struct history_place place, struct view key);
    void *context;
    const struct history_filter *filter; /* NULL, or a choice before that; it outlives the cursor */
    bool newest_first;
    bool with_values;   /* the new record is looked for, which may walk far beyond `end` */
    bool with_previous; /* the old record is read */
    /* To look at, of any key, before it ends early; 0: no limit. With newest_first it then goes on
     * to the beginning of the revision. */
    uint64_t rows_max;
};
#define HISTORY_END ((struct history_place){UINT64_MAX, 0})

struct kv_replay;
struct kv_replay *kv_replay_open(struct kv_read_txn *t, struct budget *budget, const struct history_query *query);
/* The change is valid until the next call. ERR_NOT_FOUND at the end, or after rows_max. */
int kv_replay_next(struct kv_replay *r, struct history_change *out);
/* Whether changes may be left that it has not given. *rest is then the `begin` of a query for them,
 * or with newest_first its `end`. */
bool kv_replay_rest(const struct kv_replay *r, struct history_place *rest);
void kv_replay_close(struct kv_replay *r); /* NULL is fine */

/* With newest_first, right after kv_replay_next has given a change: takes that change back. The
 * cursor may then outlive its transaction and its query. */
void kv_replay_suspend(struct kv_replay *r);
size_t kv_replay_bytes(const struct kv_replay *r); /* the memory of a suspended one */
/* Goes on in a transaction with the same rows, for a query with the same keys and filter. False:
 * it holds changes that are outside the query, or no longer kept. */
bool kv_replay_resume(struct kv_replay *r, struct kv_read_txn *t, struct budget *budget,
                      const struct history_query *query);

/* ---- undo (kv_undo.c) ---- */

/* Works out what a COMMAND_UNDO would do, and shows each key to `visit`, which may be NULL. `undo`
 * has no plan yet, and its bytes_max is ignored. *runs gets the rows for one, whose `planned` is
 * the store's revision; NULL: the entry will have no plan. ERR_NOT_FOUND: the history does not
 * reach back so far. ERR_INVALID: it names a revision above the store's. */
int kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo, undo_visitor *visit,
                         void *context, struct bytes *runs, struct undo_plan *out);

#endif
