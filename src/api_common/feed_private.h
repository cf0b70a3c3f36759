/* feed_private.h -- declares what the files of the feed (feed.c, feed_memory.c and feed_store.c)
 * share. The feed delivers key changes to watches; see feed.h. */
#ifndef API_COMMON_FEED_PRIVATE_H
#define API_COMMON_FEED_PRIVATE_H

#include "api_common/feed.h"

/* ---- feed.c ---- */

/* Returns the position of the first change that the watch may not have received. */
struct history_position watch_position(const struct watch *w);
/* Records that the watch has received all its changes before the given position. */
void watch_move_to(struct watch *w, struct history_position position);
/* Returns whether the watch is up to date: it has received every matching change in the entries
 * that the feed has examined. */
bool watch_has_had_all(const struct watch *w);

/* ---- feed_memory.c ---- */

/* A "hold" keeps a change list (a sequence of key changes) in memory for the watches that have read
 * only part of it. The feed may drop a hold at any time, because its watches know their positions
 * and can read from there again. */
struct hold {
    /* The list that is kept. It is either one of the member's recent change lists, or a "catch-up
     * batch" that was read from the store's history for watches that are behind. */
    struct changes *list;
    /* The log entry with the value of a change that must be sent again (feed_put_back), or NULL. */
    struct entry *entry;
    struct history_position end; /* the position at which `list` ends */
    uint64_t bytes;
    struct watch_list watches;
    TAILQ_ENTRY(hold) link;
};

/* Sets f->changes to the change list that contains the entry after `index`. Returns false if the
 * member does not have that list. */
bool feed_load_changes(struct feed *f, raft_index index);
/* Returns the log entry `index`, or NULL if the log does not have that entry. The result is valid
 * until the next call. */
struct entry *feed_load_entry(struct feed *f, const struct watch *w, raft_index index);
void feed_drop_cache(struct feed *f);
/* Returns whether the entry `index` is in the feed's cache. */
bool feed_has_entry(const struct feed *f, raft_index index);

/* Gives the watch a hold on `list` and `entry`, which it may share with other watches. The call may
 * drop older holds. */
void feed_hold(struct feed *f, struct watch *w, struct changes *list, struct entry *entry, struct history_position end);
void feed_use_hold(struct feed *f, struct hold *h);
void feed_release(struct feed *f, struct watch *w); /* Releases the watch's hold, if it has one. */
/* Drops the oldest holds until `bytes` more bytes fit within the memory limit for holds. Returns
 * false if it had to stop because a watch is about to read the oldest hold. */
bool feed_make_space(struct feed *f, uint64_t bytes);

/* ---- feed_values.c ---- */

/* Gives a complete change the plain values that the watch needs. */
void feed_expand(struct feed *f, const struct watch *w, struct key_change *change);
void feed_drop_expansions(struct feed *f);

/* ---- feed_store.c ---- */

/* Makes the watch wait for a catch-up batch. Returns false if the store does not have the watch's
 * next changes. */
bool feed_await_batch(struct feed *f, struct watch *w);
/* Takes the watch out of the queue for a catch-up batch. It has no effect if the watch is not
 * waiting for one. */
void feed_stop_waiting(struct feed *f, struct watch *w);

#endif
