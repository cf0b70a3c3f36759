/* membership.h -- the IDs, names and addresses of all members. The Raft core keeps two
 * configurations, but only with IDs and roles. This module keeps the same two configurations with
 * all their attributes [thesis 4.1].
 *
 * `latest` is in effect. `previous` is the configuration before it, which is needed if the entry of
 * `latest` is truncated. The table of peers (shared.peers) is kept consistent with `latest`. */
#ifndef SERVER_STATE_MEMBERSHIP_H
#define SERVER_STATE_MEMBERSHIP_H

#include "raft/raft.h"
#include "wire/members.h"

struct membership {
    struct members latest, previous;
    raft_index latest_index, previous_index; /* 0 if there is no configuration yet */
};

void membership_init(struct membership *d, const struct members *m, raft_index index);
void membership_append(struct membership *d, const struct members *m, raft_index index);
/* Updates the membership after the entries from `from` onwards have been truncated. */
void membership_truncate(struct membership *d, raft_index from);

/* Returns whether the HOST:PORT is reachable only from its own machine. */
bool member_is_local(const char *address);

/* Returns the member `id` in the latest configuration, or NULL if there is none. */
const struct member *membership_find(const struct membership *d, raft_id id);

#endif
