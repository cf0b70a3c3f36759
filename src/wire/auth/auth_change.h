/* auth_change.h -- a change of users, roles, rate limits or the authentication setting, which is
 * the value of a COMMAND_AUTH, and its outcomes. A change takes effect wholly or not at all.
 *
 * It has hashes, but never a password or a token: the member that is asked makes them. */
#ifndef WIRE_AUTH_CHANGE_H
#define WIRE_AUTH_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth.h"

/* With the fields that each uses. `name` is that of the user, or for AUTH_ROLE_ of the role. */
enum auth_change_kind {
    AUTH_ENABLE = 1,           /* etcd's AuthEnable: the user root must have the role root */
    AUTH_ENABLE_ANY_ADMIN = 2, /* the same, if there is any administrator who can log in */
    AUTH_DISABLE = 3,

    AUTH_USER_ADD = 4,          /* name; password, bars_password, token, roles, permissions */
    AUTH_USER_REMOVE = 5,       /* name. Its rate limits go with it */
    AUTH_USER_SET_PASSWORD = 6, /* name, password */
    /* name; roles, permissions. It may have them already. An own permission is an access and a
     * range: a user may have READ and READWRITE for one range, and lose either. */
    AUTH_USER_GRANT = 7,
    AUTH_USER_REVOKE = 8, /* the same; it must have each of them */
    /* name, token. That becomes its new_token, or its token if it has none. */
    AUTH_USER_ROTATE = 9,
    AUTH_USER_ROTATE_FINISH = 10, /* name. Only the new token counts from now on */
    AUTH_USER_ROTATE_CANCEL = 11, /* name. Only the old one does */

    AUTH_ROLE_ADD = 12,    /* name */
    AUTH_ROLE_REMOVE = 13, /* name. Its users lose it */
    AUTH_ROLE_GRANT = 14,  /* name, one permission. It replaces the one with the same range */
    AUTH_ROLE_REVOKE = 15, /* name, one permission, whose access does not matter */

    AUTH_SET_RATE_LIMITS = 16 /* name, which need not be that of a user of the store; limits */
};
#define AUTH_CHANGE_KIND_LAST AUTH_SET_RATE_LIMITS

#define AUTH_LIMIT_UNCHANGED UINT64_MAX

/* From the options of the proposing member. The store needs these to guard the last
 * administrator, and must not depend on any option itself. */
struct auth_outside {
    bool has_file;           /* -users: clients are checked even if authentication is disabled */
    bool has_administrator;  /* that file has one */
    bool takes_certificates; /* so a user without password and token can log in */
};

struct auth_change {
    enum auth_change_kind kind;
    struct view name;
    struct view password; /* a bcrypt hash of at most AUTH_PASSWORD_HASH_MAX bytes; empty: none */
    bool bars_password;
    struct view token;              /* AUTH_TOKEN_HASH_SIZE bytes; empty: none */
    struct view roles, permissions; /* lists (auth.h), in any order */
    struct rate_limits limits;      /* each may be AUTH_LIMIT_UNCHANGED */
    struct auth_outside outside;
};

/* With the status and the text that etcd has for it. After all but AUTH_DONE nothing has
 * changed. */
enum auth_outcome {
    AUTH_DONE = 0, /* also if all was as asked before */

    AUTH_USER_NOT_FOUND,         /* 9 user name not found */
    AUTH_ROLE_NOT_FOUND,         /* 9 role name not found */
    AUTH_USER_NAME_EMPTY,        /* 3 user name is empty */
    AUTH_ROLE_NAME_EMPTY,        /* 3 role name is empty */
    AUTH_USER_EXISTS,            /* 9 user name already exists */
    AUTH_ROLE_EXISTS,            /* 9 role name already exists */
    AUTH_ROLE_NOT_GRANTED,       /* 9 role is not granted to the user */
    AUTH_PERMISSION_NOT_GRANTED, /* 9 permission is not granted to the role */
    AUTH_PERMISSION_NOT_GIVEN,   /* 3 permission not given */
    AUTH_INVALID_RANGE,          /* 3 invalid auth management */
    AUTH_ROOT_IS_GUARDED,        /* 3 invalid auth management */
    AUTH_NO_ROOT_USER,           /* 9 root user does not exist */
    AUTH_ROOT_LACKS_ROLE,        /* 9 root user does not have root role */

    /* etcd has none of these. */
    AUTH_INVALID_NAME,       /* too long, or with a byte 0 */
    AUTH_NO_ADMINISTRATOR,   /* AUTH_ENABLE_ANY_ADMIN: none can log in */
    AUTH_LAST_ADMINISTRATOR, /* clients are checked, and none would be left who can log in */
    AUTH_ROTATING,           /* AUTH_USER_ROTATE: the last rotation is not finished */
    AUTH_NOT_ROTATING,       /* there is none to finish or to cancel */
    AUTH_RECORD_TOO_LARGE,   /* AUTH_LIST_MAX_BYTES */
    AUTH_STATE_TOO_LARGE     /* AUTH_STATE_MAX_BYTES */
};
/* The cause and the next step, in raftd's own words and without a full stop. It names nobody. */
const char *auth_outcome_text(enum auth_outcome outcome);

/* The outcome as far as it does not depend on the store. Only a change for which that is AUTH_DONE
 * may be encoded. Names and permissions may be anything that a client has sent. */
enum auth_outcome auth_change_check(const struct auth_change *change);
/* Whether it may serve to shut a client out or to slow it. A full store must take it then. */
bool auth_change_restricts(const struct auth_change *change);

void auth_change_encode(const struct auth_change *in, struct bytes *out);
/* Fills *out with views of `in`. ERR_MALFORMED, also if auth_change_check refuses it. */
int auth_change_decode(struct view in, struct auth_change *out);

#endif
