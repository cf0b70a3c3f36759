/* request_begin.h -- identifies the user of a request, and admits or rejects the request. Every
 * request begins here, in either API and on any transport. request_end.h is the counterpart.
 *
 * A request begins in the event loop, when its headers have arrived and its API has looked up the
 * handler. It begins a second time if it had to wait for an inquiry. A stream of the etcd API is
 * one request. Each API has its own message for each reason to reject a request (api/dispatch.c,
 * etcd/rpc/rpc_begin.c).
 *
 * Admission grants no permission for any key. Handlers check permissions (users.h), and check them
 * again after a wait, because a permission can be revoked at any time. */
#ifndef API_COMMON_REQUEST_BEGIN_H
#define API_COMMON_REQUEST_BEGIN_H

#include <stdint.h>

#include "auth/passwords.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "net/certificate.h"

/* The clients that may reach a handler when credentials are required. */
enum audience {
    FOR_ADMIN,
    /* Like FOR_ADMIN, but the HTTP API also admits an unauthenticated client that proves knowledge
     * of the cluster secret (-secret). */
    FOR_ADMIN_OR_SERVER,
    FOR_USER, /* any user; the handler checks the permissions for keys */
    FOR_ANYBODY
};

static inline bool access_needs_admin(enum audience access)
{
    return access == FOR_ADMIN || access == FOR_ADMIN_OR_SERVER;
}

/* A request to be admitted. Its pointers and views need only be valid during request_begin. */
struct new_request {
    /* The client's credentials and certificate. It may have neither. */
    struct view credentials;
    const struct certificate *certificate;
    const char *ip; /* the address from which the credentials were sent */
    bool is_local;  /* true if that is an address of this machine */
    /* A user that has already been identified, or NULL. If it is set, the credentials are ignored.
     * The field is set when a request begins again after an inquiry. It is also set for a request
     * that stems from a client's earlier request: a request that another member has forwarded, an
     * internal request, or a lease renewal in a stream. */
    const struct user *on_behalf_of;

    enum audience access; /* the clients that the request's handler admits */
    uint64_t deadline_us; /* by clock_now_us; 0 if the client has set no deadline */
    bool needs_leader;    /* true to reject the request while the member has no leader */
    /* True to admit a login that has passed its deadline (users_find_expired). */
    bool accepts_expired_login;
};

/* The result of request_begin. If several reasons for rejection apply, the first one in this list
 * is reported. */
enum admission {
    ADMITTED,
    REFUSED_OVERDUE,
    REFUSED_STOPPING,
    REFUSED_NO_LEADER,
    REFUSED_UNAUTHENTICATED, /* the credentials identify no user that has any permission */
    REFUSED_NO_ADMIN,
    REFUSED_UNKNOWN_USERS /* this member does not have the current stored users */
};

struct api_context;
/* Identifies the request's user, and decides whether to admit the request. Sets *user even for a
 * rejected request, because that request is also counted and logged. */
enum admission request_begin(struct api_context *api, const struct new_request *request, struct user *user);
/* Begins an inquiry (inquiry.h) for a request whose user is unauthenticated or lacks a permission.
 * The inquiry verifies the request's password, if it has one. Returns NULL if an inquiry could not
 * change the decision. */
struct inquiry *request_inquire(struct api_context *api, const struct new_request *request, const struct user *user,
                                password_ended *ended, void *owner);
/* Returns whether, after an inquiry, this member's users are current enough to reject credentials
 * as wrong. If not, the member should report that it is unavailable. The distinction matters
 * because clients give up after "wrong credentials", but try another member after "unavailable". */
bool request_may_reject_credentials(const struct api_context *api);
/* Returns whether this member admits all clients only because it does not know yet whether its
 * cluster has enabled authentication. */
bool request_is_admission_provisional(const struct api_context *api);

#endif
