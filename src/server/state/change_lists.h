/* change_lists.h -- what the entries of the log have changed, for watches. The log has the values.
 *
 * It reaches back to the start of this member, its last snapshot, the last restore or the log's
 * first entry, whichever is latest, within CHANGE_LISTS_BYTES_MAX. */
#ifndef SERVER_STATE_CHANGE_LISTS_H
#define SERVER_STATE_CHANGE_LISTS_H

#include "wire/changes.h"

#define CHANGE_LISTS_BYTES_MAX (4u << 20) /* besides the oldest and the newest list */

struct shared;

struct change_lists {
    raft_index base, last;  /* the changes after `base` are known, up to `last` */
    struct changes **lists; /* begin..end, without gaps */
    size_t begin, end, capacity;
    uint64_t bytes;
    bool awaited; /* the event loop is notified of the next list */
};

/* Frees all lists; the next one will follow `index`. */
void change_lists_reset(struct shared *s, raft_index index);
void change_lists_add(struct shared *s, struct changes *changes); /* takes a reference of its own */
/* A reference to the list that has the entry after `index`. NULL: that is not known any more, or
 * not applied yet. */
struct changes *change_lists_after(struct shared *s, raft_index index);

#endif
