/* user_request.h -- parses the body and the parameters of a request that changes users, such as
 * POST /users/add or POST /users/grant. */
#ifndef API_USERS_USER_REQUEST_H
#define API_USERS_USER_REQUEST_H

#include <stdint.h>

#include "api/exchange/exchange.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "wire/auth/auth.h"

/* The set of fields that a request's body may contain. The request's path selects the set. */
enum user_fields {
    FIELDS_OF_ADDITION,    /* a name, and any number of permissions */
    FIELDS_OF_PERMISSIONS, /* a name, and at least one permission */
    FIELDS_OF_ROTATION,
    FIELDS_OF_RATE_LIMITS,
    FIELDS_OF_REMOVAL,
    FIELDS_OF_AUTH_SETTING
};

struct user_request {
    char name[AUTH_NAME_MAX + 1];         /* "" for the authentication setting */
    struct formatted_name formatted_name; /* `name` for messages, truncated if it is long */
    /* The roles and permissions in the request, as lists (wire/auth/auth.h). */
    struct bytes roles, permissions;
    struct rate_limits limits; /* each limit is AUTH_LIMIT_UNCHANGED unless the request sets it */
    uint64_t ttl_ms;           /* of a new token, as in struct auth_change */
    /* True to finish or to cancel the replacement of a user's token (a rotation). At most one of
     * the two is true. */
    bool finish, cancel;
    bool on;
    bool force, dry_run;
    uint64_t deadline_ms; /* the deadline for all of the request's service calls, by clock_now_ms */
};

/* Parses the request. Returns false if it has sent an error response. In either case, the caller
 * must call user_request_clear on *out. */
bool user_request_take(struct exchange *x, enum user_fields fields, struct user_request *out);
void user_request_clear(struct user_request *r);

#endif
