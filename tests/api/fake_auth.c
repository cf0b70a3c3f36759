/* The users of the store in memory: there are none. */
#include "fake_service.h"
#include "server/service/service_auth.h"

void service_auth_follow(struct node *, auth_follower *follow, void *context)
{
    if (follow != NULL)
        follow(context, &(struct auth_update){.status = {.is_known = true, .revision = 1}, .is_whole = true});
}

bool service_auth_is_known(struct node *n)
{
    return !fake_of(n)->knows_no_users;
}

/* A test sets the time with users_set_time. */
uint64_t service_auth_time(struct node *)
{
    return 0;
}

bool service_auth_may_lag(struct node *n)
{
    return fake_of(n)->may_lag;
}

void service_auth_vouch_for_thread(uint64_t)
{
}

void service_auth_vouch_for_call(struct service_call *, uint64_t)
{
}

struct auth_status service_auth_status(struct node *n)
{
    return (struct auth_status){.is_known = true, .revision = fake_of(n)->has_had_users ? 2 : 1};
}

enum auth_mode service_auth_mode(struct node *)
{
    return AUTH_MODE_NONE;
}

bool service_auth_get(struct node *, enum auth_kind, struct view, struct bytes *, struct auth_record *)
{
    return false;
}

void service_auth_list(struct node *, enum auth_kind, struct bytes *)
{
}

uint64_t service_auth_steps(struct node *, raft_index, struct bytes *)
{
    return 0;
}
