/* The users of the store in memory: there are none. */
#include "fake_service.h"
#include "server/service/service_auth.h"

void service_auth_follow(struct node *n, auth_follower *follow, void *context)
{
    (void)n;
    if (follow != NULL)
        follow(context, &(struct auth_update){.status = {.is_known = true, .revision = 1}, .is_whole = true});
}

bool service_auth_is_known(struct node *n)
{
    return !fake_of(n)->knows_no_users;
}

bool service_auth_may_lag(struct node *n)
{
    return fake_of(n)->may_lag;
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

struct auth_status service_auth_status(struct node *n)
{
    return (struct auth_status){.is_known = true, .revision = fake_of(n)->has_had_users ? 2 : 1};
}

bool service_auth_get(struct node *n, enum auth_kind kind, struct view name, struct bytes *buffer,
                      struct auth_record *out)
{
    (void)n;
    (void)kind;
    (void)name;
    (void)buffer;
    (void)out;
    return false;
}

void service_auth_list(struct node *n, enum auth_kind kind, struct bytes *records)
{
    (void)n;
    (void)kind;
    (void)records;
}
