/* change_lists.h -- keeps the key changes of the latest entries in memory, for the watches that are
 * up to date. Each "change list" has the changes of a batch of applied entries. The values are in
 * the log, and all older changes are in the store's history.
 *
 * The lists are limited in size. They also cover only the entries since the latest of these events:
 * the member started, it installed a snapshot, or it applied an entry whose changes were not all
 * listed. */
#ifndef SERVER_STATE_CHANGE_LISTS_H
#define SERVER_STATE_CHANGE_LISTS_H

#include "server/service/service_types.h"
#include "wire/changes.h"

struct shared;

struct change_lists {
    raft_index base, last; /* the lists cover the entries after `base`, up to `last` */
    /* Items `begin` to `end` - 1 are in use, and cover consecutive entries. */
    struct changes **lists;
    size_t begin, end, capacity;
    uint64_t bytes; /* the total size of the lists */
    /* The first entry that was not yet listed when a watch last asked for a list
     * (change_lists_after). If it is not above `base`, no watch is keeping up with the lists, and
     * fewer are retained. */
    raft_index next_unread;
    bool awaited; /* true if the event loop is to be woken when the next list is added */
};

/* Frees all lists. The next list must start after the entry `index`. */
void change_lists_reset(struct shared *s, raft_index index);
/* Appends a change list, and takes a new reference to it. */
void change_lists_add(struct shared *s, struct changes *changes);
/* Returns a new reference to the list that contains the entry after `index`, or NULL if that entry
 * is no longer kept or not applied yet. */
struct changes *change_lists_after(struct shared *s, raft_index index);
struct feed_reach change_lists_reach(const struct shared *s);

#endif
