/* watch_stream.h -- tracks the watches of one Watch RPC, and their positions in the feed.
 *
 * The feed wakes watches by key prefix, so each watch is registered in the feed with a prefix that
 * covers its whole range. Only the event loop's thread may call these functions. */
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
    struct watch in_feed; /* in_feed.owner is this struct; in_feed.index is the watch's position */
    struct watch_stream *stream;
    struct meter *meter; /* the user's rate limit meter (auth/throttle.h) */
    TAILQ_ENTRY(range_watch) link;
    TAILQ_ENTRY(range_watch) queue_link; /* in watch_stream.queue, while is_queued is set */
    bool is_queued;
    uint64_t notify_at_ms; /* when a progress notification is due; UINT64_MAX means never */

    /* The state of the open revision, which is the one that the watch is reading. */
    uint64_t first_event;         /* the number of the change that yields the first event */
    struct bytes partial;         /* the events that earlier turns have collected */
    struct large_revision *large; /* NULL unless too large to collect (watch_large.h) */

    /* Parameters from the request that created the watch. */
    int64_t id;
    int64_t start_revision;
    int64_t filters; /* a bit for each enum etcd_watch_filter */
    bool wants_progress, takes_fragments;
    uint8_t bounds[]; /* in_feed.keys points here */
};

struct watch_stream {
    struct rpc *rpc;
    TAILQ_HEAD(range_watch_list, range_watch) watches;
    void *by_id;     /* the same watches, in a tsearch(3) tree */
    int64_t next_id; /* the next ID to try if a client lets the server choose */
    /* The watches that are waiting for output space. When there is space, only the first watch is
     * made due, and it wakes the next. A busy watch therefore cannot starve the other watches of a
     * slow client, and the cost of a response does not depend on the length of the queue. */
    struct range_watch_list queue;
    /* The watch that is sending a large revision, or NULL. Other watches and requests wait for
     * it. */
    struct range_watch *sender;
    /* The results of the last rpc_barrier, whose log index is in rpc.read_index. */
    uint64_t barrier_revision; /* the store's revision at the barrier */
    uint64_t barrier_ms;       /* when the barrier finished */
};

struct range_watch *watch_stream_find(const struct watch_stream *s, int64_t id); /* or NULL */
/* Adds a watch that starts after the entry `index`, and copies the range. The request's watch ID
 * must be unused, or 0 to let the server choose. */
struct range_watch *watch_stream_add(struct watch_stream *s, const struct etcd_watch_create *q,
                                     const struct txn_step *range, raft_index index,
                                     void (*serve)(struct watch *w, uint64_t until_us));
void watch_stream_remove(struct range_watch *w); /* frees the watch; call watch_large_end first */
/* Returns whether the watch may send now, which requires that the RPC has output space and no other
 * watch is the stream's sender. Otherwise the watch is made due when its turn comes. */
bool watch_stream_take_turn(struct range_watch *w);
void watch_stream_claim(struct range_watch *w);   /* makes `w` the sender; call in its turn */
void watch_stream_release(struct range_watch *w); /* clears the sender if it is `w` */
/* Makes the sender due or, if there is none, the first watch that is waiting for output space. */
void watch_stream_wake_next(struct watch_stream *s);
/* Returns the bytes that a watch may produce in one turn, which is less when RPCs hold much
 * memory. */
size_t watch_stream_turn_bytes(const struct watch_stream *s);
/* Moves the events of the open revision to w->partial, at the end of a turn. Returns false if the
 * memory limit for the partial revisions of all watches does not allow this. */
bool watch_stream_keep_partial(struct range_watch *w, struct bytes *events);
struct bytes watch_stream_take_partial(struct range_watch *w);
/* Sets *out to the watch's event for the change. Returns false if the watch's filters exclude
 * it. */
bool watch_stream_event(const struct range_watch *w, const struct key_change *change, struct watch_event *out);
/* Records that the watch has sent a response, which postpones its next progress notification. */
void watch_stream_record_response(struct range_watch *w);

/* Returns whether the stream's user may read the range. The result can change at any time. */
bool watch_stream_may_read(const struct watch_stream *s, struct key_span range);
struct feed *watch_stream_feed(const struct watch_stream *s);
/* Sends a response with the events in the RPC's `response` buffer, and with `revision` in its
 * header. */
void watch_stream_respond(struct watch_stream *s, uint64_t revision, const struct etcd_watch_response *response);

#endif
