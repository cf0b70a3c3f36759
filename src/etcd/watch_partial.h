/* watch_partial.h -- the events of a revision that a watch gathers in more than one turn.
 *
 * A revision leaves whole, and even its fragments leave together: the client for Go drops those
 * that it has when any other response comes between them. So a watch keeps its events until the
 * revision ends. All watches together keep WATCH_PARTIALS_BYTES_MAX, and one, the privileged, as
 * much as it needs. Another that needs more drops its events, waits for the privilege, and then
 * begins the revision again. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_PARTIAL_H
#define ETCD_WATCH_PARTIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "wire/entry.h"

#define WATCH_PARTIALS_BYTES_MAX (64u << 20)

struct range_watch;

/* Of one watch; all zero: it has none. */
struct watch_partial {
    struct bytes events;
    size_t counted_bytes; /* its share of watch_partials.bytes */
    raft_index revision;  /* for which it has the privilege, or waits for it */
    bool awaits_privilege;
    TAILQ_ENTRY(range_watch) link; /* while it does */
};

struct watch_partials {
    size_t bytes;                   /* of all but the privileged */
    struct range_watch *privileged; /* NULL: none is */
    TAILQ_HEAD(privilege_queue, range_watch) waiting;
};

void watch_partials_init(struct watch_partials *all);

/* Whether the watch goes on even if its client reads nothing, since others may wait for it. */
bool watch_partial_must_finish(const struct range_watch *w);
/* Moves its events to the beginning of `out`, which is empty. */
void watch_partial_take(struct range_watch *w, struct bytes *out);
/* At the end of each turn: takes over the events of the watch's open revision, if it has any. */
void watch_partial_keep(struct range_watch *w, struct bytes events);
void watch_partial_pass_privilege(struct range_watch *w); /* if it has it */
void watch_partial_wake_privileged(struct watch_partials *all);
void watch_partial_free(struct range_watch *w); /* when the watch ends */

#endif
