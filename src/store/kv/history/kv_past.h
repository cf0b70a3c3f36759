/* kv_past.h -- a cursor over the keys as of a past or the current revision, for any implementation
 * of struct kv_tables.
 *
 * An error leaves the cursor's position unchanged, so a read can continue after it has exhausted
 * its limit on work or time (base/budget.h). */
#ifndef STORE_KV_HISTORY_KV_PAST_H
#define STORE_KV_HISTORY_KV_PAST_H

#include "base/err.h"
#include "store/kv/kv_tables.h"
#include "wire/history.h"

/* A cursor over the keys as of one revision. It starts from the current records, and reverses the
 * changes after that revision. It reads those changes from the history, which has one row for each
 * change, so its struct kv_tables must still have those rows. The cursor remembers which keys the
 * rows have changed, in at most 16 MB of memory. No other code may call the `find` callback of the
 * same tables until the cursor is closed or moved (kv_past_move). */
struct kv_past;
struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys);
/* Returns a cursor that reads a range in descending order. The tables must support
 * KV_FIND_BEFORE. */
struct kv_past *kv_past_new_descending(const struct kv_tables *tables, raft_index revision, struct key_span keys);
/* Limits the memory in which the cursor remembers changed keys to KV_PAST_SMALL_BYTES from now on.
 * The cursor then scans the history rows more often. */
void kv_past_keep_small(struct kv_past *p);
void kv_past_close(struct kv_past *p); /* `p` may be NULL */

/* Reads the next record, which is valid until the next call. Returns ERR_NOT_FOUND at the end.
 * After an error, out->key is the key of the corrupt record if that key is known and in the range,
 * and is otherwise empty. */
enum err kv_past_next(struct kv_past *p, struct record *out);
/* Works like kv_past_next, but avoids reading the value if possible. The record is then not
 * verified, so it may be corrupt. */
enum err kv_past_skim(struct kv_past *p, struct record *out);

/* Returns the boundary between the keys already returned and the remaining keys. In ascending order
 * this is the lowest key that may follow, and in descending order the last key returned. The view
 * is valid until the next call. */
struct view kv_past_edge(const struct kv_past *p);
/* Moves the cursor backwards or forwards to `edge`, a boundary as from kv_past_edge, which must be
 * within the range or at its end. */
void kv_past_seek(struct kv_past *p, struct view edge);

/* Makes the cursor continue in other tables, usually those of a newer read transaction.
 * `store_revision` is the store's revision in those tables, and the cursor's revision must not be
 * compacted there. If the new tables are a later state of the same file, the cursor scans only the
 * new history rows. */
void kv_past_move(struct kv_past *p, const struct kv_tables *tables, raft_index store_revision);
/* Discards what the cursor has learned from history rows. Call it before kv_past_move if the new
 * tables are not a later state of the same file. */
void kv_past_forget(struct kv_past *p);
/* Returns the memory that the cursor uses. */
size_t kv_past_bytes(const struct kv_past *p);

#endif
