/* feed.h -- hands the changes of keys to watches: each change once, in order, none left out.
 *
 * A watch is a place in the sequence of all changes, so a slow one costs no memory. One that is up
 * to date reads the member's lists of changes. The feed looks at each of those once, and makes the
 * watches of its prefixes due; the others cost nothing. In a long list a watch jumps over the
 * changes of other keys (changes_skip). A watch whose next change is not in memory waits for a
 * catch-up batch of the store's history, which it shares with all others that wait.
 *
 * One thread uses a feed and its watches. It has no clock and no I/O, so the simulator runs it,
 * too. */
#ifndef API_COMMON_FEED_H
#define API_COMMON_FEED_H

#include <stdbool.h>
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

/* The client of a watch, for /activity. The texts last as the watch does. */
struct watch_client {
    const char *api; /* "plain" or "etcd" */
    const char *ip, *user;
};

struct watch {
    /* Set by its owner, who zeroes the rest. */
    void *owner;
    /* For watches.c: sends what feed_next gives, until about that time by clock_now_us. */
    void (*serve)(struct watch *w, uint64_t until_us);
    struct watch_client (*client)(const struct watch *w); /* NULL: the member has opened it */
    struct watched_keys keys;
    bool wants_previous; /* no change for it may lack the previous record */
    raft_index index;    /* it has had all changes up to this entry */

    struct history_place next; /* and all before this place, which may lie within a revision */
    raft_index until;          /* no change after this entry, up to feed.index, is for it */
    raft_index open;           /* it has had some changes of this entry, but not all; 0: of none */
    raft_index large_entry;    /* the last one it has read that exceeds a catch-up batch */
    raft_index list;           /* the first entry of the member's list that `offset` is in */
    size_t offset;             /* of the next change to look at, in that list or in its hold */
    struct prefix_item by_prefix;
    LIST_ENTRY(watch) link;
    bool is_due;
    TAILQ_ENTRY(watch) due;

    struct hold *hold;              /* the list that is kept for it; NULL: none is */
    struct history_place held_from; /* that has all its changes from this place on */
    LIST_ENTRY(watch) same_hold;

    bool prefers_store;     /* until a catch-up batch has brought it to the present */
    bool is_waiting;        /* for a catch-up batch */
    struct watch **ordered; /* its place in feed.order; NULL: it has none */
    TAILQ_ENTRY(watch) waiting;
};
LIST_HEAD(watch_list, watch);
TAILQ_HEAD(watch_queue, watch);

/* feed_init sets them; tests take less. */
struct feed_limits {
    uint64_t held_bytes; /* of all holds together */
    uint64_t batch_bytes, batch_rows;
    raft_index entries_behind; /* a new watch that is further behind begins with the store */
};

struct feed {
    struct feed_source source;
    struct feed_limits limits;
    raft_index index;          /* the last entry that it has looked at */
    raft_index store_revision; /* as of that entry */
    unsigned count;            /* of watches */
    struct watch_list watches;
    struct prefix_table by_prefix;
    struct watch_queue due;

    /* The last list and the last entries from the source, which many watches need in turn. The
     * entry that was used last comes first. An entry also stays while a hold has it, so that slow
     * readers share one copy. */
    struct changes *changes;
    struct entry *entries[FEED_ENTRIES];
    struct {
        size_t offset;
        struct entry *entry; /* that has its value, or NULL; this is no reference */
    } given;                 /* the last FEED_CHANGE */

    TAILQ_HEAD(hold_queue, hold) holds; /* the one that was used last comes last */
    uint64_t held_bytes;

    struct watch_queue waiting; /* the one that has waited longest comes first */
    struct order *order;        /* the catch-up batch that is being read; NULL: none is */
    uint64_t order_count;
};

void feed_init(struct feed *f, struct feed_source source); /* it holds nothing without watches */
/* How far back a watch may begin at this moment, and what to tell one that is gone. */
struct feed_reach feed_reach(const struct feed *f);
/* Whether a client may begin a watch after that entry. */
bool feed_admits(const struct feed *f, raft_index index);
void feed_add(struct feed *f, struct watch *w);
void feed_remove(struct feed *f, struct watch *w);
/* Looks at the next list of changes. Returns whether there are more. */
bool feed_advance(struct feed *f);
void feed_make_due(struct feed *f, struct watch *w);
bool feed_has_due(const struct feed *f);
/* By how many entries the watch is behind the last one that may have a change for it. */
uint64_t watch_lag(const struct watch *w);
struct watch *feed_take_due(struct feed *f); /* NULL: none is due */

enum feed_result {
    FEED_CHANGE,   /* *out, with its whole value, until the next call of any function here */
    FEED_REVISION, /* all changes of entry w->index have come */
    FEED_SKIPPED,  /* it has passed changes of other keys */
    FEED_IDLE,     /* w->index is up to date, and the next change makes the watch due */
    FEED_WAITING,  /* a catch-up batch makes the watch due; that may be within a revision */
    FEED_GONE      /* the next changes are not known */
};
enum feed_result feed_next(struct feed *f, struct watch *w, struct key_change *out);
/* Right after a FEED_CHANGE: the watch is to get that change again, as when its client has taken
 * only a part of the value. It stays in memory if there is room, and else is read again. */
void feed_put_back(struct feed *f, struct watch *w);
/* Within a revision, or right after FEED_REVISION: the watch is to get the changes of that revision
 * again, from the one with this number on. */
void feed_rewind(struct feed *f, struct watch *w, uint64_t number);

/* ---- catch-up batches, one at a time ---- */

bool feed_wants_batch(const struct feed *f);
/* Any thread may fill it, while this one goes on with the feed. NULL: none is wanted, or the due
 * watches first have to use up earlier ones. */
struct catch_up_batch *feed_order_batch(struct feed *f);
/* Takes it back, filled or not, and makes the watches due that can go on. */
void feed_take_batch(struct feed *f);

#endif
