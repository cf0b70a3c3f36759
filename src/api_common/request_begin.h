/* request_begin.h -- the one place where a request begins, in either API and on any transport: it
 * gets its user, and is admitted or refused. request_end.h is its counterpart.
 *
 * A request begins in the event loop, when its head has come and its API has looked up the handler,
 * and once more after an inquiry. A stream of etcd's API is one request. Each API has its own words
 * for a refusal: api/dispatch.c and etcd/rpc/rpc_begin.c have a case for each.
 *
 * Admission is no right to a key. Handlers ask for that (users.h), and ask again after a wait,
 * because a right can be taken away at any time. */
#ifndef API_COMMON_REQUEST_BEGIN_H
#define API_COMMON_REQUEST_BEGIN_H

#include <stdbool.h>
#include <stdint.h>

#include "auth/passwords.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "net/certificate.h"

/* The clients that may reach a handler if clients are checked. */
enum audience {
    FOR_ADMIN,
    /* The HTTP API lets an unauthenticated client in that proves the members' -secret. */
    FOR_ADMIN_OR_SERVER,
    FOR_USER, /* the handler checks the rights to keys */
    FOR_ANYBODY
};

static inline bool access_needs_admin(enum audience access)
{
    return access == FOR_ADMIN || access == FOR_ADMIN_OR_SERVER;
}

/* Its pointers and views have to last only within request_begin. */
struct new_request {
    /* The proofs of a client. It may have none. */
    struct view credentials;
    const struct certificate *certificate;
    const char *ip; /* from which the credentials have come */
    /* In their place, for a request that a member makes of a client's: a forwarded or an internal
     * one, or a renewal of a stream. The client's own request has begun before it. Also for a
     * request that begins again. */
    const struct user *on_behalf_of;

    enum audience access; /* of its handler */
    uint64_t deadline_us; /* by clock_now_us; 0: the client has named none */
    bool needs_leader;    /* the client wants no service from a member without a leader */
};

/* The first reason that applies counts, in this order. */
enum admission {
    ADMITTED,
    REFUSED_OVERDUE,
    REFUSED_STOPPING,
    REFUSED_NO_LEADER,
    REFUSED_UNAUTHENTICATED, /* no proof names a user with any right */
    REFUSED_NO_ADMIN,
    REFUSED_UNKNOWN_USERS /* this member lacks the current users of the store */
};

struct api_context;
/* Sets *user also for a request that is refused, since that is counted and logged, too. */
enum admission request_begin(struct api_context *api, const struct new_request *request, struct user *user);
/* For a request whose user is unauthenticated, or lacks a right: begins an inquiry
 * (inquiry.h), with its password if it has one. NULL: none could change that. */
struct inquiry *request_inquire(struct api_context *api, const struct new_request *request, const struct user *user,
                                password_ended *ended, void *owner);
/* After an inquiry: whether this member's users are current enough to call credentials wrong.
 * Clients give up on that answer, but ask another member if this one is unavailable. */
bool request_may_reject_credentials(const struct api_context *api);

#endif
