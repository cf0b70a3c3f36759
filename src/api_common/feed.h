/* feed.h -- hands the changes of keys to watches: each change once, in order, none left out.
 *
 * A watch is a position in the member's history, so a slow one costs no memory. The feed looks at
 * each change once, and makes the watches of its prefixes due; the others cost nothing. In a long
 * list of changes a watch jumps over those of other keys (changes_skip). One thread uses a feed and
 * its watches. It has no clock and no I/O, so the simulator runs it, too. */
#ifndef API_COMMON_FEED_H
#define API_COMMON_FEED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/prefix_table.h"
#include "server/service/service.h"
#include "wire/changes.h"
#include "wire/entry.h"

#define FEED_ENTRIES 16u

struct watch {
    /* Set by its owner, who zeroes the rest. */
    void *owner;
    /* For watches.c: sends what feed_next gives, until about that time by clock_now_us. */
    void (*serve)(struct watch *w, uint64_t until_us);
    struct view prefix;
    struct key_interval only; /* all zero, or those keys of the prefix that it is to get */
    raft_index index;         /* it has had all changes up to this entry */

    raft_index until; /* no change after this entry, up to feed.index, is for it */
    raft_index open;  /* it has had some changes of this entry, but not all; 0: of none */
    raft_index list;  /* the first entry of the list of changes that `offset` is in */
    size_t offset;    /* of the next change to look at */
    bool is_due;
    struct prefix_item by_prefix;
    LIST_ENTRY(watch) link;
    TAILQ_ENTRY(watch) due;
};

struct feed {
    struct feed_source source;
    raft_index index;          /* the last entry that it has looked at */
    raft_index store_revision; /* as of that entry */
    unsigned count;            /* of watches */
    LIST_HEAD(watch_list, watch) watches;
    struct prefix_table by_prefix;
    TAILQ_HEAD(watch_queue, watch) due;

    /* The last list and the last entries from the source, which many watches need in turn. The
     * entry that was used last comes first. An entry also stays while a watch has a reference to
     * it, so that slow readers share one copy. */
    struct changes *changes;
    struct entry *entries[FEED_ENTRIES];
};

void feed_init(struct feed *f, struct feed_source source); /* it holds nothing without watches */
void feed_add(struct feed *f, struct watch *w);
void feed_remove(struct feed *f, struct watch *w);
/* Looks at the next list of changes. Returns whether there are more. */
bool feed_advance(struct feed *f);
void feed_make_due(struct feed *f, struct watch *w);
bool feed_has_due(const struct feed *f);
struct watch *feed_take_due(struct feed *f); /* NULL: none is due */

enum feed_step {
    FEED_CHANGE,   /* *out, until the next call; its value is in entries[0] or in changes */
    FEED_REVISION, /* all changes of entry w->index have come */
    FEED_SKIPPED,  /* it has passed changes of other keys */
    FEED_IDLE,     /* w->index is up to date, and the next change makes the watch due */
    FEED_GONE      /* the next changes are not known */
};
enum feed_step feed_next(struct feed *f, struct watch *w, struct key_change *out);

#endif
