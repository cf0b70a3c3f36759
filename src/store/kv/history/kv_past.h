/* kv_past.h -- a cursor over the keys as of a revision, which may be the present, on any tables.
 *
 * After an error it is where it was before, so a read whose budget has run out can go on. */
#ifndef STORE_KV_KV_PAST_H
#define STORE_KV_KV_PAST_H

#include "store/kv/kv_tables.h"
#include "wire/history.h"

/* The tables must have the rows after the revision. Nothing else may use their `find` until the
 * cursor is closed or moved. It takes at most 16 MB for the keys that these rows have changed. */
struct kv_past;
struct kv_past *kv_past_new(const struct kv_tables *tables, raft_index revision, struct key_span keys);
/* The same from the last key of a range to its first, on tables that know KV_FIND_BEFORE. */
struct kv_past *kv_past_new_descending(const struct kv_tables *tables, raft_index revision, struct key_span keys);
/* From now on it takes at most KV_PAST_SMALL_BYTES for them, and walks the rows more often. */
void kv_past_keep_small(struct kv_past *p);
void kv_past_close(struct kv_past *p); /* NULL is fine */

/* The record is valid until the next call. ERR_NOT_FOUND at the end. After an error out->key is the
 * key of a corrupt record, if that is known and in the range, and else empty. */
int kv_past_next(struct kv_past *p, struct record *out);
/* As kv_past_next, but the record may be corrupt: its value is not read if that can be avoided. */
int kv_past_skim(struct kv_past *p, struct record *out);

/* The border between the keys that it has given and those to come: in ascending order the least
 * key that may come, in descending order the key that came last. Valid until the next call. */
struct view kv_past_edge(const struct kv_past *p);
/* Goes back or on to that edge, which is within the range or at its end. */
void kv_past_seek(struct kv_past *p, struct view edge);

/* Goes on in other tables, which have reached `store_revision` and can be read as of the cursor's
 * revision. If they are a later state of the same file, it walks only the rows that are new. */
void kv_past_move(struct kv_past *p, const struct kv_tables *tables, raft_index store_revision);
/* Forgets the rows that it has walked. This must precede a move to any other tables. */
void kv_past_forget(struct kv_past *p);
size_t kv_past_bytes(const struct kv_past *p); /* of its memory */

#endif
