/* reconfig.h -- plans a reconfiguration (a membership change) and checks its consequences, but does
 * not propose it.
 *
 * service_members.c proposes the reconfigurations that clients request, and housekeeping.c proposes
 * the automatic ones. */
#ifndef SERVER_STATE_RECONFIG_H
#define SERVER_STATE_RECONFIG_H

#include "server/service/service_types.h"
#include "server/state/shared.h"

struct reconfig {
    const struct service_reconfig *request;
    struct service_result *r;
    uint64_t wall_ns;    /* the time of day, which is recorded for an added or removed member */
    raft_id random_id;   /* an unused member ID, in case the plan needs one */
    struct members next; /* the configuration after the change */
    /* How long a new leader waits for a member's first response before it counts the member as
     * unreachable. */
    raft_time patience;
    raft_id claimed; /* the ID that the joining server must adopt; 0 if it keeps its own */
};

/* Formats a rejection message into r->text, and returns `code`. */
[[gnu::format(printf, 3, 4)]]
enum service_code reconfig_refuse(struct service_result *r, enum service_code code, const char *format, ...);
/* Plans the reconfiguration in c->request. Sets c->next, which is the current configuration if
 * nothing needs to change. The rest of the result is in c->r: `preview` describes the resulting
 * cluster, `text` describes it as a sentence or gives the reason for a rejection, and `created` is
 * true if the member is new. For an addition with ID 0, the function only checks whether the
 * addition is possible. The errors include:
 * - CONFLICT if the reachable voters would no longer form a quorum and `force` is not set, or if a
 *   running member would get another address.
 * - BUSY if this leader is too new to know which members are reachable. */
enum service_code reconfig_plan(const struct shared *s, raft_time now, struct reconfig *c);
/* Returns whether the member `id` is responding. */
bool reconfig_is_active(const struct shared *s, raft_time now, raft_id id);
bool reconfig_is_none(const struct shared *s, const struct members *next);
/* Returns whether this leader would no longer be a voter in the configuration `next`. In that case
 * it must first transfer leadership [thesis 4.2.2]. */
bool reconfig_deposes_us(const struct shared *s, const struct members *next);
/* Returns whether the responding voters, including this member, would form a quorum of `next`. */
bool reconfig_keeps_quorum(const struct shared *s, raft_time now, const struct members *next);
/* Returns whether a quorum of `next` has this leader's log on disk, up to `index`. */
bool reconfig_is_stored(const struct shared *s, raft_time now, const struct members *next, raft_index index);
/* Returns the old member that `m` was added to replace, or NULL if there is none or it cannot be
 * removed yet. The old member can be removed once `m` is a voter. If both are learners and `m` is
 * to stay a learner, it is enough that `m` has caught up. */
const struct member *reconfig_replaced(const struct shared *s, const struct member *m);

#endif
