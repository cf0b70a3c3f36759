/* creations.h -- the revisions at which the keys of a backup were created, brought into the past of
 * the cluster that restores it.
 *
 * The locks and elections of etcd's clients go by the order of these revisions. So it must hold
 * among the restored keys, and against each key that is created later. A backup of another cluster
 * may have revisions that this one has not reached; they are moved down as little as possible. */
#ifndef SERVER_SERVICE_CREATIONS_H
#define SERVER_SERVICE_CREATIONS_H

#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"

struct creations {
    struct bytes list; /* of raft_index: 8 bytes for each call of creations_add */
};

void creations_init(struct creations *c);
void creations_clear(struct creations *c);
void creations_add(struct creations *c, raft_index created); /* not 0 */
/* After the last one. Returns how many of them differ. */
uint64_t creations_sort(struct creations *c);
/* The revision up to `last` that takes the place of `created`. `last` is at least the result of
 * creations_sort. If none was added, revisions up to `last` stay as they are. */
raft_index creations_place(const struct creations *c, raft_index created, raft_index last);

#endif
