#include "server/state/join_policy.h"

#include <strings.h>

#include "base/text.h"
#include "server/state/shared.h"

/* -join works where anyone could call MemberAdd. Otherwise a peer certificate must not replace the
 * credentials that MemberAdd requires. */
bool join_policy_applies(const struct shared *s, const struct service_reconfig *join)
{
    if (join->claims)
        return true;
    if (!join->adds_itself || !s->self.etcd.requires_member_add || s->self.secret.count > 0)
        return false;
    return s->join_policy.options_need_credentials || s->store.metadata.auth.is_on;
}

static bool was_removed(const struct members *all, const char *peer)
{
    for (unsigned i = 0; i < all->removed_count; i++)
        if (strcasecmp(all->removed[i].peer, peer) == 0)
            return true;
    return false;
}

static bool is_listed(const char *list, const char *peer)
{
    for (struct view rest = view_of_text(list != NULL ? list : ""); rest.size > 0;)
        if (text_equals_in_any_case(text_cut(&rest, ','), peer))
            return true;
    return false;
}

bool join_policy_expects(const struct shared *s, const char *peer)
{
    const struct members *all = &s->membership.latest;

    for (const struct invitee *i = LIST_FIRST(&s->join_policy.invitees); i != NULL; i = LIST_NEXT(i, link))
        if (strcasecmp(i->peer, peer) == 0)
            return true;
    if (all->removed_count == MEMBERS_REMOVED_MAX) /* its removal may have been forgotten */
        return false;
    return is_listed(s->join_policy.initial_peers, peer) && !was_removed(all, peer);
}

/* The cluster secret permits a join, but a supervisor's restart must not undo a removal. */
bool join_policy_requires_add(const struct shared *s, const char *peer)
{
    if (!s->self.etcd.requires_member_add)
        return false;
    return s->self.secret.count == 0 || was_removed(&s->membership.latest, peer);
}
