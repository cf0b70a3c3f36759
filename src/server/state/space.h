/* space.h -- whether there is space for a write. Each reason for refusing a write of keys with 507
 * is here; backups and restores check the space for their files themselves.
 *
 * Five different things can run out:
 *
 *   full       The disk, or -max-db-size, has no space for the largest key and value. The
 *              snapshotter looks every second. Writes go on while they fit; a leader hands over to
 *              a member that is not full.
 *
 *   exhausted  A write to the log or the store has failed for want of space. Writes are refused
 *              until a repeated try succeeds.
 *
 *   ballast    The disk is full, and the space that was kept for that case is spent
 *              (store/disk/ballast.h). Deletes are refused, too, so that reads go on.
 *
 *   space_has  This one write does not fit after what is on its way to the store.
 *
 *   quorum     Too many voters are full for a majority to store it (raft_quorum_has_room). */
#ifndef SERVER_STATE_SPACE_H
#define SERVER_STATE_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"

struct kv_space;
struct shared;

/* Bytes that unapplied entries may add to the store beyond their size. Each of the two sums counts
 * until its last entry is applied, and only the newer one grows. So an entry counts at most until
 * the next few are applied, too. Followers keep them as well, since each may lead next. */
struct space_promises {
    struct space_promise {
        uint64_t bytes;
        raft_index last;
    } older, newer;
};

/* The log has got entry `index`, with that extra_space (wire/entry.h). */
void space_promise(struct shared *s, raft_index index, uint64_t bytes);

/* Whether a write of `size` bytes may begin; 0: a delete. False means 507, and that the snapshotter
 * looks at once. *space is from kv_store_space, a moment ago. */
bool space_allows(struct shared *s, uint64_t size, const struct kv_space *space);
/* Whether there is space for `size` bytes more at a quorum, and here after all that is on its way
 * to the store. */
bool space_has(const struct shared *s, uint64_t size, const struct kv_space *space);
/* For a write that was not allowed: whether the log is being compacted, or the history is giving
 * way (retention.h), so that it should wait. */
bool space_is_coming(const struct shared *s, raft_time now, uint64_t size, const struct kv_space *space);
/* The last resort for such a write: has the history dropped, if that makes space for it. */
bool space_take_from_history(struct shared *s, uint64_t size, const struct kv_space *space);
/* Tells the core whether this member is full, after any change of the fields of s->space. */
void space_changed(struct shared *s);

/* Bytes that the log may take: log.max_bytes, or less where the disk has no more beside the
 * store. */
uint64_t space_for_log(const struct shared *s);
/* Whether it is less. */
bool space_is_short(const struct shared *s);
/* Bytes that an entry takes on disk, on average; 0: not known. */
uint64_t space_of_entry(const struct shared *s);

#endif
