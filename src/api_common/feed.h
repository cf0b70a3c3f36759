/* feed.h -- delivers key changes to watches: each change exactly once, and in order.
 *
 * A watch is only a position in the sequence of all changes, so a slow watch costs no memory. A
 * watch that is up to date reads the change lists that the member keeps in memory. A change list
 * has the key changes of a batch of applied entries. The feed examines each list once, and marks
 * the watches whose prefixes match as "due", which means that they have output to produce. The
 * other watches cost nothing. In a long list, a watch skips the changes to other keys
 * (changes_skip).
 *
 * If a watch's next change is not in memory, the watch waits for a "catch-up batch". That is a list
 * of changes read from the store's history, which all waiting watches share.
 *
 * A single thread uses a feed and its watches. The feed has no clock and performs no I/O, so the
 * simulator can also run it. */
#ifndef API_COMMON_FEED_H
#define API_COMMON_FEED_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/limits.h"
#include "base/bytes.h"
#include "base/prefix_table.h"
#include "server/service/service.h"
#include "wire/catch_up.h"
#include "wire/changes.h"
#include "wire/entry.h"
#include "wire/history.h"

struct hold;

/* The client of a watch, for /activity. The strings are valid for the lifetime of the watch. */
struct watch_client {
    const char *api; /* "plain" for the HTTP API, or "etcd" */
    const char *ip, *user;
};

struct watch {
    /* The watch's owner sets the fields of this group, and zeroes all other fields. */
    void *owner;
    /* The callback that produces the watch's output. It sends the results of feed_next to the
     * client, until about the time `until_us` (clock_now_us). watches.c calls it. */
    void (*serve)(struct watch *w, uint64_t until_us);
    /* Returns the watch's client. This function pointer is NULL if the member itself has opened the
     * watch. */
    struct watch_client (*client)(const struct watch *w);
    struct watched_keys keys;
    bool wants_previous; /* true if every change for this watch must include the previous record */
    raft_index index;    /* the watch has received all changes up to this entry */

    /* The position of the next change to deliver. It is more precise than `index`, because it may
     * be in the middle of a revision. */
    struct history_position next;
    /* The last of the entries examined so far that may have a change for this watch. */
    raft_index until;
    raft_index open; /* the entry whose changes the watch has received only in part, or 0 */
    /* The last log entry from which the watch has read a value, if that entry is larger than a
     * catch-up batch. If the entry leaves the feed's cache, the watch reads the entry's remaining
     * changes from the history. */
    raft_index large_entry;
    /* Identifies the change list that the watch is reading, by the index of its first entry. */
    raft_index list;
    /* The offset of the watch's next change within its change list. That is the list of `hold` if
     * `hold` is set, and otherwise the one that `list` identifies. */
    size_t offset;
    struct prefix_item by_prefix;
    LIST_ENTRY(watch) link;
    bool is_due;
    TAILQ_ENTRY(watch) due;

    /* A reference that keeps a partly read change list in memory (feed_private.h), or NULL. */
    struct hold *hold;
    /* The position from which the list of `hold` has all changes for this watch. */
    struct history_position held_from;
    LIST_ENTRY(watch) same_hold;

    /* True if the watch reads from the store, until a catch-up batch brings it up to date. */
    bool prefers_store;
    bool is_waiting; /* true if the watch is waiting for a catch-up batch */
    /* The watch's element in feed.order, the catch-up batch that is being read. NULL if no batch is
     * being read for this watch. */
    struct watch **ordered;
    TAILQ_ENTRY(watch) waiting;
};
LIST_HEAD(watch_list, watch);
TAILQ_HEAD(watch_queue, watch);

/* The feed's limits. feed_init sets them, and tests lower them. */
struct feed_limits {
    /* The maximum total size of the change lists that are kept in memory for slow watches. */
    uint64_t held_bytes;
    uint64_t batch_bytes, batch_rows;
    /* A new watch that is more than this many entries behind starts by reading the store. */
    raft_index entries_behind;
};

/* The plain values of one change. A buffer is empty unless its value has been expanded. */
struct expansion {
    struct history_position position;
    struct bytes value, previous;
};

struct feed {
    struct feed_source source;
    struct feed_limits limits;
    raft_index index;          /* the last entry that the feed has examined */
    raft_index store_revision; /* the store's revision as of the entry `index` */
    unsigned count;            /* the number of watches */
    struct watch_list watches;
    struct prefix_table by_prefix;
    struct watch_queue due;

    /* A cache of the last change list and the last entries from `source`, because many watches need
     * them one after another. The most recently used entry comes first. An entry also stays in
     * memory while the field `hold` of any watch refers to it, so that slow readers share one
     * copy. */
    struct changes *changes;
    struct entry *entries[FEED_ENTRIES];
    struct {
        size_t offset;
        /* The log entry that contains the change's value, or NULL. The pointer does not own a
         * reference to the entry. */
        struct entry *entry;
    } given; /* the change that feed_next last returned as FEED_CHANGE */

    struct expansion expansions[FEED_EXPANSIONS]; /* a cache, indexed by position */
    size_t expanded_bytes;

    TAILQ_HEAD(hold_queue, hold) holds; /* the least recently used hold comes first */
    uint64_t held_bytes;

    struct watch_queue waiting; /* the watches that need a catch-up batch, longest wait first */
    struct order *order;        /* the catch-up batch that is being read, or NULL */
    uint64_t order_count;
};

/* Initializes a feed. A feed without watches has no allocated memory. */
void feed_init(struct feed *f, struct feed_source source);
/* Returns the range of revisions at which a watch may currently start. The result also has the
 * store's metadata, for the error that a watch gets if its position has been compacted. */
struct feed_reach feed_reach(const struct feed *f);
/* Returns whether a client may start a watch after the entry `index`. */
bool feed_admits(const struct feed *f, raft_index index);
void feed_add(struct feed *f, struct watch *w);
void feed_remove(struct feed *f, struct watch *w);
/* Examines the next change list, and marks the matching watches as due. Returns whether more lists
 * follow. */
bool feed_advance(struct feed *f);
void feed_make_due(struct feed *f, struct watch *w);
bool feed_has_due(const struct feed *f);
/* Returns the watch's lag, in entries: the distance from its position to the last entry that may
 * have a change for it. */
uint64_t watch_lag(const struct watch *w);
struct watch *feed_take_due(struct feed *f); /* returns NULL if no watch is due */

enum feed_result {
    /* *out is the next change, with its whole, plain value. The previous value is there if the
     * watch wants it. The change is valid until the next call of any function in this header. */
    FEED_CHANGE,
    FEED_REVISION, /* the watch has received all changes of the entry w->index */
    FEED_SKIPPED,  /* the watch has skipped changes to other keys */
    FEED_IDLE,     /* w->index is up to date; the next matching change makes the watch due */
    /* The watch must wait, possibly within a revision, until a catch-up batch makes it due. */
    FEED_WAITING,
    FEED_COMPACTED /* the watch's next changes are no longer available */
};
enum feed_result feed_next(struct feed *f, struct watch *w, struct key_change *out);
/* Makes the watch receive the last change again, for example because its client has accepted only
 * part of the value. Call it immediately after FEED_CHANGE. The change stays in memory if the limit
 * `held_bytes` permits that, and is otherwise read again. */
void feed_put_back(struct feed *f, struct watch *w);
/* Makes the watch receive the changes of its current revision again, starting with the change at
 * position `number` in that revision. Call it within a revision, or immediately after
 * FEED_REVISION. */
void feed_rewind(struct feed *f, struct watch *w, uint64_t number);

/* ---- catch-up batches, one at a time ---- */

bool feed_wants_batch(const struct feed *f);
/* Returns an empty catch-up batch, which any thread may fill while the feed's thread continues.
 * Returns NULL if no batch is needed. It also returns NULL if earlier batches leave no space within
 * `held_bytes`; the due watches must then read those batches first. */
struct catch_up_batch *feed_order_batch(struct feed *f);
/* Takes back the batch from feed_order_batch, whether filled or not, and marks the watches that can
 * continue as due. */
void feed_take_batch(struct feed *f);

#endif
