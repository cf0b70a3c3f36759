/* watch_stream.h -- tracks the watches of one Watch RPC, and their positions in the feed
 * (api_common/feed.h), which supplies the changes.
 *
 * The feed marks a watch as "due" when the watch may have output, and later gives it a time slice,
 * in which the watch does a limited amount of work and can send events. The feed matches changes by
 * key prefix, so each watch is registered with a prefix that covers its whole range. Only the event
 * loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_STREAM_H
#define ETCD_WATCH_WATCH_STREAM_H

#include <stdint.h>
#include <sys/queue.h>

#include "api_common/feed.h"
#include "etcd/limits.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "etcd/watch/watch_encoding.h"
#include "wire/txn.h"

struct large_revision;

struct range_watch {
    /* The watch's entry in the feed. Its `owner` is this struct, and its `index` is the log index
     * up to which the watch has read. */
    struct watch in_feed;
    struct watch_stream *stream;
    struct meter *meter; /* counts the user's open watches (auth/throttle.h), or NULL */
    TAILQ_ENTRY(range_watch) link;
    TAILQ_ENTRY(range_watch) queue_link; /* link in watch_stream.queue, if is_queued is true */
    bool is_queued;
    uint64_t notify_at_ms; /* when a progress notification is due; UINT64_MAX means never */

    /* The next three fields describe the "open" revision: the one whose changes the watch has begun
     * to read, but has not finished reading. */
    /* The position, among the open revision's changes, of the first change that this watch
     * reports. */
    uint64_t first_event;
    uint64_t partial_events; /* the number of events that have been gathered for that revision */
    struct bytes partial;    /* the events that earlier time slices have collected */
    /* Set if the revision is too large to collect in memory (watch_large.h), and otherwise NULL. */
    struct large_revision *large;

    /* Parameters from the request that created the watch. */
    int64_t id;
    int64_t start_revision;
    int64_t filters; /* a bit for each enum etcd_watch_filter */
    bool wants_progress, takes_fragments;
    uint8_t bounds[]; /* the range's key and end; in_feed.keys points here */
};

struct watch_stream {
    struct rpc *rpc;
    TAILQ_HEAD(range_watch_list, range_watch) watches;
    void *by_id;     /* the same watches, in a tsearch(3) tree */
    int64_t next_id; /* the next ID to try if a client lets the server choose */
    /* The watches that are waiting until the client has read the earlier output. They then take
     * turns: only the first watch is marked as due, and the next one is marked when that time slice
     * ends. Taking turns keeps a busy watch from starving the other watches of a slow client.
     * Marking only one watch keeps the cost of a response independent of the length of the
     * queue. */
    struct range_watch_list queue;
    /* The watch that is sending a large revision, or NULL. Other watches and requests wait for
     * it. */
    struct range_watch *sender;
    /* Before it creates a watch or reports progress, the stream waits until the store is recent
     * enough (rpc_barrier). These fields describe the last such wait, whose log index is in
     * rpc.read_index. */
    uint64_t barrier_revision; /* the store's revision after the wait */
    uint64_t barrier_ms;       /* when the wait ended */
};

/* Returns the watch with this ID, or NULL. */
struct range_watch *watch_stream_find(const struct watch_stream *s, int64_t id);
/* Adds a watch that starts after the entry `index`, and copies the range. The request's watch ID
 * must be unused, or 0 to let the server choose. */
struct range_watch *watch_stream_add(struct watch_stream *s, const struct etcd_watch_create *q,
                                     const struct txn_step *range, raft_index index,
                                     void (*serve)(struct watch *w, uint64_t until_us));
/* Removes and frees the watch. First free w->large, with watch_large_end. */
void watch_stream_remove(struct range_watch *w);
/* Returns whether the watch may send now, which requires that the client has read enough of the
 * earlier output, and that no other watch is sending a large revision. Otherwise the watch is
 * queued, and is marked as due when it can send. */
bool watch_stream_begin_slice(struct range_watch *w);
/* Gives `w` exclusive use of the stream, to send a large revision. Call it during the watch's time
 * slice. */
void watch_stream_claim(struct range_watch *w);
/* Ends the watch's exclusive use of the stream. Does nothing if `w` has not claimed the stream. */
void watch_stream_release(struct range_watch *w);
/* Marks the watch that is sending a large revision as due. If there is none, marks the first queued
 * watch instead. */
void watch_stream_wake_next(struct watch_stream *s);
/* Returns the number of bytes that a watch may produce in one time slice. The limit is lower while
 * all RPCs together hold a lot of memory. */
size_t watch_stream_slice_bytes(const struct watch_stream *s);
/* Moves the events of the open revision to w->partial, at the end of a time slice. Returns false if
 * the `partial` buffers of all watches together would exceed WATCH_PARTIAL_BYTES_MAX. */
bool watch_stream_keep_partial(struct range_watch *w, struct bytes *events);
struct bytes watch_stream_take_partial(struct range_watch *w);
/* Returns how much a change counts towards WATCH_SLICE_CHANGES_MAX. */
static inline unsigned watch_stream_work_of(const struct key_change *change)
{
    return 1 + (unsigned)((change->record.value.size + change->previous.value.size) / WATCH_SLICE_CHANGE_BYTES);
}
/* Sets *out to the watch's event for the change. Returns false if the watch's filters exclude the
 * change. */
bool watch_stream_event(const struct range_watch *w, const struct key_change *change, struct watch_event *out);
/* Records that the watch has sent a response, which postpones its next progress notification. */
void watch_stream_record_response(struct range_watch *w);

/* Returns whether the stream's user may read the range. The result can change at any time. */
bool watch_stream_may_read(const struct watch_stream *s, struct key_span range);
struct feed *watch_stream_feed(const struct watch_stream *s);
/* Sends `response` to the client, with `revision` in its header. Any events that the caller has
 * encoded in s->rpc->response are sent as part of it. */
void watch_stream_respond(struct watch_stream *s, uint64_t revision, const struct etcd_watch_response *response);

#endif
