/* feed_private.h -- shared by feed.c, feed_memory.c and feed_store.c. */
#ifndef API_COMMON_FEED_PRIVATE_H
#define API_COMMON_FEED_PRIVATE_H

#include "api_common/feed.h"

/* ---- feed.c ---- */

struct history_place watch_place(const struct watch *w); /* of the first change that it may lack */
/* The watch has had all its changes before that place. */
void watch_move_to(struct watch *w, struct history_place place);
bool watch_has_had_all(const struct watch *w); /* that the feed has seen */

/* ---- feed_memory.c ---- */

/* Keeps a list in memory for the watches that are in the middle of it. The feed may drop a hold at
 * any time: its watches have their places, and read from there again. */
struct hold {
    struct changes *list;     /* a catch-up batch, or one of the member's lists */
    struct entry *entry;      /* with the value that they have put back; NULL: none */
    struct history_place end; /* of the list */
    uint64_t bytes;
    struct watch_list watches;
    TAILQ_ENTRY(hold) link;
};

/* Makes f->changes the list with the entry after `index`. False: the member does not have it. */
bool feed_load_changes(struct feed *f, raft_index index);
/* A view of that entry, until the next call; NULL: the log does not have it. */
struct entry *feed_load_entry(struct feed *f, const struct watch *w, raft_index index);
void feed_drop_cache(struct feed *f);
bool feed_has_entry(const struct feed *f, raft_index index); /* in its cache */

/* The watch gets a hold of these, which may be that of other watches. It may end older holds. */
void feed_hold(struct feed *f, struct watch *w, struct changes *list, struct entry *entry, struct history_place end);
void feed_use_hold(struct feed *f, struct hold *h);
void feed_release(struct feed *f, struct watch *w); /* its hold, if it has one */
/* Drops old holds until so many more bytes fit. False: a due watch is about to use the oldest. */
bool feed_make_room(struct feed *f, uint64_t bytes);

/* ---- feed_store.c ---- */

/* Has the watch wait for a catch-up batch. False: the store does not have its next changes. */
bool feed_await_batch(struct feed *f, struct watch *w);
void feed_stop_waiting(struct feed *f, struct watch *w); /* if it waits */

#endif
