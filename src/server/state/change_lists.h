/* change_lists.h -- what the latest entries have changed, for the watches that are up to date. The
 * log has the values, and the store's history has all that is older.
 *
 * The lists reach back to the start of this member, its last snapshot, or the last entry whose
 * changes are not all listed, whichever is latest, within a limit of bytes. */
#ifndef SERVER_STATE_CHANGE_LISTS_H
#define SERVER_STATE_CHANGE_LISTS_H

#include "server/service/service.h"
#include "wire/changes.h"

struct shared;

struct change_lists {
    raft_index base, last;  /* the changes after `base` are known, up to `last` */
    struct changes **lists; /* begin..end, without gaps */
    size_t begin, end, capacity;
    uint64_t bytes;         /* of all lists */
    raft_index next_unread; /* the entry after `last`, when a list was last asked for */
    bool awaited;           /* the event loop is notified of the next list */
};

/* Frees all lists; the next one will follow `index`. */
void change_lists_reset(struct shared *s, raft_index index);
void change_lists_add(struct shared *s, struct changes *changes); /* takes a reference of its own */
/* A reference to the list that has the entry after `index`. NULL: that is not kept any more, or not
 * applied yet. */
struct changes *change_lists_after(struct shared *s, raft_index index);
struct feed_reach change_lists_reach(const struct shared *s);

#endif
