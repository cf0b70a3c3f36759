/* reconfig.h -- plans a reconfiguration and judges its consequences; it does not propose.
 *
 * service_members.c proposes those that a client asks for, housekeeping.c those that follow by
 * themselves. */
#ifndef SERVER_STATE_RECONFIG_H
#define SERVER_STATE_RECONFIG_H

#include "server/service/service.h"
#include "server/state/shared.h"

struct reconfig {
    const struct service_reconfig *asked;
    struct service_result *r;
    struct members next; /* the configuration after it */
    raft_time patience;  /* a new leader counts a member as unreachable only after so long */
    raft_id claimed;     /* the id that the joining server must adopt; 0: it keeps its own */
};

/* Sets r->text and returns `code`. */
enum service_code reconfig_refuse(struct service_result *r, enum service_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Sets c->next, which is the configuration in force if that is already as asked, and r->outlook
 * and r->text, a sentence, for the cluster after it; r->created: the member is new. An addition
 * with id 0 only checks whether it is possible. A refusal has its text in r->text. Among others:
 * CONFLICT: the voters that can be reached would be no quorum any more (unless it is forced), or a
 * running member would get another address.
 * BUSY: this leader is too new to know who can be reached. */
enum service_code reconfig_plan(const struct shared *s, raft_time now, struct reconfig *c);
bool reconfig_is_active(const struct shared *s, raft_time now, raft_id id); /* it answers */
bool reconfig_is_none(const struct shared *s, const struct members *next);
/* Whether this leader would lose its vote: it hands over first [thesis 4.2.2]. */
bool reconfig_deposes_us(const struct shared *s, const struct members *next);
/* Whether the voters that answer, with this one, would be a quorum of `next`. */
bool reconfig_keeps_quorum(const struct shared *s, raft_time now, const struct members *next);
/* The member that m has replaced and that can be removed: m has its vote, or has caught up and
 * replaces a learner. */
const struct member *reconfig_replaced(const struct shared *s, const struct member *m);

#endif
