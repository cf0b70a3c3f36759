#include "server/service/service_auth.h"

#include "server/node.h"
#include "store/kv/auth_mirror.h"

struct auth_status service_auth_status(struct node *n)
{
    return auth_mirror_status(n->shared.auth);
}

bool service_auth_get(struct node *n, enum auth_kind kind, struct view name, struct bytes *buffer,
                      struct auth_record *out)
{
    return auth_mirror_get(n->shared.auth, kind, name, buffer, out);
}

void service_auth_list(struct node *n, enum auth_kind kind, struct bytes *records)
{
    auth_mirror_list(n->shared.auth, kind, records);
}

void service_auth_follow(struct node *n, auth_follower *follow, void *context)
{
    auth_mirror_follow(n->shared.auth, follow, context);
}
