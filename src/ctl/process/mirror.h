/* mirror.h -- a local copy of the keys under one prefix: a listing, and the changes that a watch
 * has sent since. One process (the watcher) writes it, and others read it. All of them inherit it
 * from the process that has opened it.
 *
 * A mirror is only a cache. It is dropped when its watch ends or anything fails, without a message,
 * and readers then list the keys themselves. */
#ifndef CTL_PROCESS_MIRROR_H
#define CTL_PROCESS_MIRROR_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/operand.h"
#include "ctl/client/client.h"

struct mirror;

/* Exits if no temporary file is possible. The mirror lasts until the process exits. */
struct mirror *mirror_open(void);

/* ---- the watcher ---- */

/* Starts again from a new listing. After OUTCOME_DONE, watch with details since *revision. */
enum outcome mirror_list(struct mirror *m, struct client *client, const struct operand *prefix, long *revision);
/* Takes a line of that watch, with its newline. Readers see a change once its revision is whole. */
void mirror_take_line(struct mirror *m, struct view line);
/* Returns whether the changes take so much space that a new listing should replace them. */
bool mirror_is_overgrown(const struct mirror *m);
/* Waits for the readers, and frees the space. */
void mirror_drop(struct mirror *m);
/* Like mirror_drop, but leaves the space to the next watcher, and so does not wait. Call it in the
 * parent of a watcher that has exited. */
void mirror_abandon(struct mirror *m);

/* ---- readers ---- */

/* The keys as of one revision. */
struct mirror_snapshot {
    struct mirror *mirror;
    struct view lines;   /* the listing, as JSON Lines */
    struct view changes; /* for record_take, the oldest first; a deleted key has the revision 0 */
};

/* Returns false if the caller must list the keys, and then call mirror_require. */
bool mirror_snapshot_open(struct mirror_snapshot *s, struct mirror *m);
void mirror_snapshot_close(struct mirror_snapshot *s);
/* Refuses snapshots below the revision of the caller's listing, so that no key changes back. */
void mirror_require(struct mirror *m, uint64_t revision);

#endif
