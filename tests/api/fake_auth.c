/* The users of the store in memory: there are none, and this member never lags. */
#include "server/service/service_auth.h"

void service_auth_follow(struct node *n, auth_follower *follow, void *context)
{
    (void)n;
    if (follow != NULL)
        follow(context, &(struct auth_update){.status = {.is_known = true, .revision = 1}, .is_whole = true});
}

bool service_auth_is_known(struct node *n)
{
    (void)n;
    return true;
}

bool service_auth_may_lag(struct node *n)
{
    (void)n;
    return false;
}

void service_auth_vouch_for_thread(uint64_t version)
{
    (void)version;
}

void service_auth_vouch_for_call(struct service_call *c, uint64_t version)
{
    (void)c;
    (void)version;
}
