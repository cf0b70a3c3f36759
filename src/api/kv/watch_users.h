/* watch_users.h -- selects the changes of users that a watch with the header Raftd-Users sends.
 * They are no changes of keys, so the feed does not report them. */
#ifndef API_KV_WATCH_USERS_H
#define API_KV_WATCH_USERS_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth_step.h"

struct node;

struct watch_users {
    struct node *node;
    raft_index index; /* the last step that was taken, or the watch's start */
    struct bytes steps;
    struct view waiting; /* the part of `steps` that has not been taken */
    /* The result of the last watch_users_take: a state (auth_state_of) that the cluster had at its
     * index or later. It is the state at that index, unless the member lacks some steps. */
    uint64_t state;
};

void watch_users_init(struct watch_users *u, struct node *node, raft_index since);
/* Takes the next step, if its index is at most `until`. *out is valid until the next call. */
bool watch_users_take(struct watch_users *u, raft_index until, struct auth_step *out);
void watch_users_clear(struct watch_users *u);

#endif
