/* key_watch.h -- a watch that this member keeps for a client of Lock or Election, as a place in the
 * feed (api_common/feed.h). Only the event loop's thread may call these functions. */
#ifndef ETCD_LOCK_KEY_WATCH_H
#define ETCD_LOCK_KEY_WATCH_H

#include <stdbool.h>

#include "api_common/feed.h"
#include "api_common/watches.h"
#include "base/bytes.h"
#include "wire/record.h"

struct key_watch {
    /* Set by its owner, who zeroes the rest. */
    struct watches *watches;
    void (*on_due)(struct key_watch *w); /* is to call key_watch_next */
    void *owner;

    bool is_open;
    struct watch in_feed;
    struct bytes bounds;
};

enum key_news {
    KEY_NEWS_NONE,
    KEY_NEWS_SET, /* *out, until the next call of any function here; it is due again */
    KEY_NEWS_DELETED,
    KEY_NEWS_UNKNOWN /* the next changes are not known, as after a restore */
};

/* Watches the range (key_range.h) after that entry, in the place of what it watched before. The
 * views may be those of its last news. */
void key_watch_open(struct key_watch *w, struct view key, struct view range_end, raft_index index);
void key_watch_close(struct key_watch *w); /* it need not be open */
/* After KEY_NEWS_DELETED and KEY_NEWS_UNKNOWN the watch is closed. */
enum key_news key_watch_next(struct key_watch *w, struct record *out);
/* For an owner that has let a turn pass. */
void key_watch_make_due(struct key_watch *w);

#endif
