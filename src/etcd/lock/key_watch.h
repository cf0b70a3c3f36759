/* key_watch.h -- a watch that this member keeps on behalf of a Lock or Election client. The feed
 * (api_common/feed.h), which distributes changes to all watches, calls the watch's on_due callback
 * when there may be a change to report. Only the event loop's thread may call these functions. */
#ifndef ETCD_LOCK_KEY_WATCH_H
#define ETCD_LOCK_KEY_WATCH_H

#include "api_common/feed.h"
#include "api_common/watches.h"
#include "base/bytes.h"
#include "wire/record.h"

struct key_watch {
    /* The code that uses the watch sets these three fields, and zeroes the others. */
    struct watches *watches;
    void (*on_due)(struct key_watch *w); /* normally calls key_watch_next */
    void *owner;

    bool is_open;
    struct watch in_feed;
    struct bytes bounds;
};

enum key_watch_result {
    KEY_WATCH_NONE,
    /* A key was set. More changes may follow, so on_due will be called again. The record in *out is
     * valid until the next call of any key_watch function. */
    KEY_WATCH_SET,
    KEY_WATCH_DELETED,
    KEY_WATCH_UNKNOWN /* the next changes are unknown, for example after a restore */
};

/* Watches the range (key_range.h) for changes after the entry `index`, replacing any earlier range.
 * `key` and `range_end` may point into the last record from key_watch_next. */
void key_watch_open(struct key_watch *w, struct view key, struct view range_end, raft_index index);
void key_watch_close(struct key_watch *w); /* the watch need not be open */
/* Returns the next change in the range. KEY_WATCH_DELETED and KEY_WATCH_UNKNOWN close the watch. */
enum key_watch_result key_watch_next(struct key_watch *w, struct record *out);
/* Schedules another call of on_due. Use it to resume a watch whose on_due callback has returned
 * without calling key_watch_next. */
void key_watch_make_due(struct key_watch *w);

#endif
