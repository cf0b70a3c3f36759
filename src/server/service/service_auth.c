#include "server/service/service_auth.h"

#include "base/clock.h"
#include "server/node.h"
#include "server/service/service_private.h"
#include "store/kv/auth_mirror.h"

static thread_local uint64_t vouched_version = SERVICE_OF_NO_CLIENT;

struct auth_status service_auth_status(struct node *n)
{
    return auth_mirror_status(n->shared.auth);
}

enum auth_mode service_auth_mode(struct node *n)
{
    return service_auth_status(n).is_on ? AUTH_MODE_USERS : auth_mode_of_options(&n->options);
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

uint64_t service_auth_steps(struct node *n, raft_index after, struct bytes *steps)
{
    return auth_mirror_steps(n->shared.auth, after, steps);
}

void service_auth_follow(struct node *n, auth_follower *follow, void *context)
{
    auth_mirror_follow(n->shared.auth, follow, context);
}

bool service_auth_is_known(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool has_joined = availability_has_published_join(s);

    node_unlock_unchanged(n, &s);
    return has_joined && service_auth_status(n).is_known;
}

uint64_t service_auth_time(struct node *n)
{
    struct shared *s = node_lock(n);
    const uint64_t time_ms = clocks_settled_time(s, clock_now_ms(), s->envelopes.wall_ms(s->envelopes.clock));

    node_unlock_unchanged(n, &s);
    return time_ms;
}

bool service_auth_may_lag(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool can_ask = raft_leader(s->raft) != 0 && !integrity_is_quarantined(s);
    const bool is_up_to_date = raft_is_leader(s->raft) && availability_has_applied_own_term(s);

    node_unlock_unchanged(n, &s);
    return can_ask && !is_up_to_date;
}

void service_auth_vouch_for_thread(uint64_t version)
{
    vouched_version = version;
}

uint64_t service_vouched_version(void)
{
    return vouched_version;
}
