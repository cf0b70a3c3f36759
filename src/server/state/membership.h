/* membership.h -- ids, names and addresses of all members: the two configurations that the core
 * keeps, with all their attributes [thesis 4.1].
 *
 * `latest` is in force; `previous` is the one before it, for when the latest is truncated. The
 * slots of shared.peers follow `latest`. */
#ifndef SERVER_STATE_MEMBERSHIP_H
#define SERVER_STATE_MEMBERSHIP_H

#include "raft/raft.h"
#include "wire/members.h"

struct membership {
    struct members latest, previous;
    raft_index latest_index, previous_index; /* 0: no configuration yet */
};

void membership_init(struct membership *d, const struct members *m, raft_index index);
void membership_append(struct membership *d, const struct members *m, raft_index index);
/* Entries from `from` on are gone. */
void membership_truncate(struct membership *d, raft_index from);

/* Whether only its own machine reaches this HOST:PORT. */
bool member_is_local(const char *address);

/* NULL: not in latest. */
const struct member *membership_find(const struct membership *d, raft_id id);

#endif
