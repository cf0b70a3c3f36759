/* feed.h -- hands the changes of keys to watches: each change once, in order, none left out.
 *
 * A watch is a position in the member's history, so a slow one costs no memory. The feed looks at
 * each change once, and makes the watches of its prefixes due; the others cost nothing. One thread
 * uses a feed and its watches. */
#ifndef WIRE_FEED_H
#define WIRE_FEED_H

#include <sys/queue.h>

#include "wire/changes.h"

#define FEED_BUCKETS 4096u
#define FEED_ENTRIES 16u

/* Both return a reference, or NULL. */
struct feed_source {
    void *context;
    /* The list with the entry behind `index`. *last: the last entry that is applied. */
    struct changes *(*changes)(void *context, raft_index index, raft_index *last);
    struct entry *(*entry)(void *context, raft_index index);
};

/* The caller sets the first three, and zeroes the rest. */
struct watch {
    void *owner;
    struct view prefix;
    raft_index index; /* it has had all changes up to this one */
    raft_index until; /* none behind this one, up to feed.index, is for it */
    raft_index open;  /* it has had some changes of this entry; 0: of none */
    raft_index list;  /* the first entry of the list that `offset` is in */
    size_t offset;
    bool is_due;
    LIST_ENTRY(watch) same_hash;
    TAILQ_ENTRY(watch) due;
};

struct feed {
    struct feed_source source;
    raft_index index;                             /* the last entry that it has looked at */
    raft_index revision;                          /* the last change among those */
    unsigned count, of_size[COMMAND_KEY_MAX + 1]; /* watches, by the size of their prefix */
    LIST_HEAD(watch_list, watch) buckets[FEED_BUCKETS];
    TAILQ_HEAD(watch_queue, watch) due;
    /* The last ones from the source, which many watches need in turn. Entries, the last used first,
     * also stay while a caller has a reference, so that slow readers share one copy. */
    struct changes *changes;
    struct entry *entries[FEED_ENTRIES];
};

void feed_init(struct feed *f, struct feed_source source); /* holds nothing without watches */
void feed_add(struct feed *f, struct watch *w);
void feed_remove(struct feed *f, struct watch *w);
/* Looks at the next list of changes. Returns whether there are more. */
bool feed_advance(struct feed *f);
void feed_make_due(struct feed *f, struct watch *w);
struct watch *feed_take_due(struct feed *f); /* NULL: none is */

enum feed_step {
    FEED_CHANGE,   /* *out, until the next call; its value is in entries[0] or changes */
    FEED_REVISION, /* all changes of entry w->index have come */
    FEED_SKIPPED,  /* changes of other keys */
    FEED_IDLE,     /* w->index is up to date, and the next change makes w due */
    FEED_GONE      /* the next changes are not known */
};
enum feed_step feed_next(struct feed *f, struct watch *w, struct key_change *out);

#endif
