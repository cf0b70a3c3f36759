#include "api/kv/watch_users.h"

#include "server/service/service_auth.h"

void watch_users_init(struct watch_users *u, struct node *node, raft_index since)
{
    *u = (struct watch_users){.node = node, .index = since, .steps.limit = BYTES_NO_LIMIT};
}

bool watch_users_take(struct watch_users *u, raft_index until, struct auth_step *out)
{
    if (u->waiting.size == 0) {
        bytes_clear(&u->steps);
        u->state = service_auth_steps(u->node, u->index, &u->steps);
        u->waiting = bytes_view(&u->steps);
    }

    struct view rest = u->waiting;
    if (!auth_step_take(&rest, out))
        return false;
    if (out->index > until) {
        u->state = out->previous_state;
        return false;
    }
    u->waiting = rest;
    u->index = out->index;
    u->state = auth_state_of(&out->auth);
    return true;
}

void watch_users_clear(struct watch_users *u)
{
    bytes_clear(&u->steps);
}
