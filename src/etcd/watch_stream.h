/* watch_stream.h -- the watches of one rpc of the service Watch, and their place in the feed.
 *
 * The feed wakes watches by prefixes. So each watch is one of the feed for a prefix of its whole
 * range. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_STREAM_H
#define ETCD_WATCH_STREAM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/feed.h"
#include "etcd/messages.h"
#include "etcd/rpc.h"
#include "etcd/watch_partial.h"
#include "wire/txn.h"

struct range_watch {
    struct watch in_feed; /* its `owner` is this struct; its `index` says how far it has come */
    struct watch_stream *stream;
    TAILQ_ENTRY(range_watch) link;
    TAILQ_ENTRY(range_watch) queue_link; /* while is_queued */
    bool is_queued;
    struct watch_partial partial;
    uint64_t notify_at_ms; /* when it is due a progress notification; UINT64_MAX: never */

    /* From the request that created it. */
    int64_t id;
    struct txn_step range; /* with views of `bounds` */
    int64_t start_revision;
    int64_t filters; /* a bit for each enum etcd_watch_filter */
    bool wants_progress, takes_fragments;
    uint8_t bounds[];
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
    struct {
        int64_t watch_id;
        bool in_fragments;
    } large; /* the response that the rpc's offloaded step sends */
    /* Of the last barrier, whose entry is the rpc's read_index. */
    uint64_t barrier_revision; /* the store's */
    uint64_t barrier_ms;       /* when it ended */
};

/* The stream of the rpc, which is made at the first call and freed when the rpc ends. */
struct watch_stream *watch_stream_of(struct rpc *r);

struct range_watch *watch_stream_find(const struct watch_stream *s, int64_t id); /* NULL: none */
/* Adds a watch that has had all changes up to `index`. It copies the range. The id of the request
 * must be free, or 0 to have one chosen. */
struct range_watch *watch_stream_add(struct watch_stream *s, const struct etcd_watch_create *q,
                                     const struct txn_step *range, raft_index index,
                                     void (*serve)(struct watch *w, uint64_t until_us));
void watch_stream_remove(struct range_watch *w); /* frees it */
/* Whether the watch may send now: the rpc has room, and is not offloaded. If not, it joins the
 * queue, and is made due in its turn. */
bool watch_stream_take_turn(struct range_watch *w);
/* After a response to the watch its next notification is due later. */
void watch_stream_note_response(struct range_watch *w);

/* Whether the stream's user may read the range. A reload of -users can change that at any time. */
bool watch_stream_may_read(const struct watch_stream *s, const struct txn_step *range);
struct feed *watch_stream_feed(const struct watch_stream *s);
/* Sends a response with the events that are in the rpc's `answer`, and this revision in its
 * header. */
void watch_stream_respond(struct watch_stream *s, uint64_t revision, const struct etcd_watch_response *response);

#endif
