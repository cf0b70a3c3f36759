/* watch_stream.h -- the watches of one rpc of the service Watch, and their place in the feed.
 *
 * The feed wakes watches by prefixes. So each watch is one of the feed for a prefix of its whole
 * range. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_STREAM_H
#define ETCD_WATCH_WATCH_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/feed.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "etcd/watch/watch_encoding.h"
#include "wire/txn.h"

struct large_revision;

struct range_watch {
    struct watch in_feed; /* its `owner` is this struct; its `index` says how far it has come */
    struct watch_stream *stream;
    struct meter *meter; /* of its user (auth/throttle.h) */
    TAILQ_ENTRY(range_watch) link;
    TAILQ_ENTRY(range_watch) queue_link; /* while is_queued */
    bool is_queued;
    uint64_t notify_at_ms; /* when it is due a progress notification; UINT64_MAX: never */

    /* Of its open revision. */
    uint64_t first_event;         /* the number of the change that is its first event */
    struct bytes partial;         /* the events that earlier turns have gathered */
    struct large_revision *large; /* NULL: it is gathered (watch_large.h) */

    /* From the request that created it. */
    int64_t id;
    int64_t start_revision;
    int64_t filters; /* a bit for each enum etcd_watch_filter */
    bool wants_progress, takes_fragments;
    uint8_t bounds[]; /* in_feed.keys points here */
};

struct watch_stream {
    struct rpc *rpc;
    TAILQ_HEAD(range_watch_list, range_watch) watches;
    void *by_id;     /* the same watches, as a tree of tsearch */
    int64_t next_id; /* to try for a watch whose client leaves the choice to the server */
    /* The watches that wait for room in the output. Only the first is made due when there is room,
     * and it wakes the next. So a busy watch cannot keep the others from a slow client, and a
     * response costs the same however many wait. */
    struct range_watch_list queue;
    /* It is sending a large revision, so the other watches and the requests wait. NULL: none is. */
    struct range_watch *sender;
    /* Of the last barrier, whose entry is the rpc's read_index. */
    uint64_t barrier_revision; /* the store's */
    uint64_t barrier_ms;       /* when it ended */
};

struct range_watch *watch_stream_find(const struct watch_stream *s, int64_t id); /* NULL: none */
/* Adds a watch that has had all changes up to `index`. It copies the range. The id of the request
 * must be free, or 0 to have one chosen. */
struct range_watch *watch_stream_add(struct watch_stream *s, const struct etcd_watch_create *q,
                                     const struct txn_step *range, raft_index index,
                                     void (*serve)(struct watch *w, uint64_t until_us));
void watch_stream_remove(struct range_watch *w); /* frees it; after watch_large_end */
/* Whether the watch may send now: the rpc has room, and no other watch is its sender. If not, it is
 * made due in its turn. */
bool watch_stream_take_turn(struct range_watch *w);
void watch_stream_claim(struct range_watch *w);   /* in its turn: it becomes the sender */
void watch_stream_release(struct range_watch *w); /* if it is the sender */
/* Makes the sender due, or else the first watch that waits for room. */
void watch_stream_wake_next(struct watch_stream *s);
/* The bytes that a watch may make in one turn. They are few if the rpcs hold much memory. */
size_t watch_stream_turn_bytes(const struct watch_stream *s);
/* At the end of a turn: moves the events of the open revision to w->partial. False: all watches
 * together have no room for them. */
bool watch_stream_keep_partial(struct range_watch *w, struct bytes *events);
struct bytes watch_stream_take_partial(struct range_watch *w);
/* The event that the watch sends for the change. False: its filters leave that out. */
bool watch_stream_event(const struct range_watch *w, const struct key_change *change, struct watch_event *out);
/* After a response to the watch its next notification is due later. */
void watch_stream_note_response(struct range_watch *w);

/* Whether the stream's user may read the range. That can change at any time. */
bool watch_stream_may_read(const struct watch_stream *s, struct key_span range);
struct feed *watch_stream_feed(const struct watch_stream *s);
/* Sends a response with the events that are in the rpc's `answer`, and this revision in its
 * header. */
void watch_stream_respond(struct watch_stream *s, uint64_t revision, const struct etcd_watch_response *response);

#endif
