/* user_request.h -- the body and the parameters of POST /users/VERB. */
#ifndef API_USERS_USER_REQUEST_H
#define API_USERS_USER_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "wire/auth.h"

/* The fields that a verb takes. */
enum user_fields {
    FIELDS_OF_ADDITION, /* a name, and any number of rights */
    FIELDS_OF_RIGHTS,   /* a name, and at least one right */
    FIELDS_OF_ROTATION,
    FIELDS_OF_RATE_LIMITS,
    FIELDS_OF_REMOVAL,
    FIELDS_OF_AUTH_SETTING
};

struct user_request {
    char name[AUTH_NAME_MAX + 1];    /* "" for the authentication setting */
    struct shown_name shown;         /* the same for messages, in which a long one is cut */
    struct bytes roles, permissions; /* lists (wire/auth.h): its rights */
    struct rate_limits limits;       /* AUTH_LIMIT_UNCHANGED unless they are given */
    bool finish, cancel;             /* of a rotation; at most one is true */
    bool on;
    bool force, dry_run;
    uint64_t deadline_ms; /* by clock_now_ms, for all of its calls of the service */
};

/* False: the request is answered. *out needs user_request_clear in any case. */
bool user_request_take(struct exchange *x, enum user_fields fields, struct user_request *out);
void user_request_clear(struct user_request *r);

#endif
