/* auth_change.h -- a change to users, roles, rate limits or the authentication setting, and the
 * possible outcomes of such a change. A change is atomic, and is encoded as the value of a
 * COMMAND_AUTH.
 *
 * A change never contains a password or a token. It contains their hashes, which are computed by
 * the member that receives the request. */
#ifndef WIRE_AUTH_AUTH_CHANGE_H
#define WIRE_AUTH_AUTH_CHANGE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/auth/auth.h"

/* The kinds of change. The comments list the fields of struct auth_change that each kind uses.
 * Fields after a semicolon are optional. `name` is the role's name for the AUTH_ROLE_ kinds, and
 * otherwise the user's name. */
enum auth_change_kind {
    AUTH_ENABLE = 1,           /* like etcd's AuthEnable: the user root must have the role root */
    AUTH_ENABLE_ANY_ADMIN = 2, /* requires only that some administrator can log in */
    AUTH_DISABLE = 3,

    AUTH_USER_ADD = 4,          /* name; password, no_password, token, ttl_ms, roles, permissions */
    AUTH_USER_REMOVE = 5,       /* name. Also removes the user's rate limits */
    AUTH_USER_SET_PASSWORD = 6, /* name, password */
    /* Uses name, roles and permissions. Granting a role or permission that the user already has is
     * not an error. A directly granted permission is identified by its access and its range, so a
     * user can have both READ and READWRITE for one range, and either can be revoked. */
    AUTH_USER_GRANT = 7,
    AUTH_USER_REVOKE = 8, /* name; roles, permissions. The user must have all of them */
    /* Uses name and token. Begins a rotation, during which both the user's old token and `token`
     * are valid. If the user has no token yet, no rotation is needed, and `token` becomes the
     * user's only token. Expired tokens are dropped first. If `ttl_ms` is 0, the token has the TTL
     * of the user's newest token. */
    AUTH_USER_ROTATE = 9,
    AUTH_USER_ROTATE_FINISH = 10, /* name. Only the new token remains valid */
    AUTH_USER_ROTATE_CANCEL = 11, /* name. Only the old token remains valid */

    AUTH_ROLE_ADD = 12,    /* name */
    AUTH_ROLE_REMOVE = 13, /* name. The role is revoked from its users */
    AUTH_ROLE_GRANT = 14,  /* name, one permission; replaces the role's permission for that range */
    AUTH_ROLE_REVOKE = 15, /* name, one permission, whose access is ignored */

    AUTH_SET_RATE_LIMITS = 16, /* name, limits. The name need not belong to a stored user */

    /* Uses name and login_id. Ends that login, or all of the user's logins if the record has no
     * space for another ID. */
    AUTH_USER_SIGN_OUT = 17
};
#define AUTH_CHANGE_KIND_LAST AUTH_USER_SIGN_OUT

#define AUTH_LIMIT_UNCHANGED UINT64_MAX
#define AUTH_TTL_UNLIMITED   UINT64_MAX

/* Information from the options of the proposing member. The store needs it to reject a change that
 * would lock out the last administrator. It is part of the entry, because applying an entry must
 * not depend on a member's own options. */
struct auth_outside {
    /* True if -users is set. Clients must then authenticate, whatever the store's setting. */
    bool has_file;
    bool has_administrator; /* true if the users file has an administrator */
    /* True if client certificates are accepted. A user then needs neither a password nor a token to
     * log in. */
    bool takes_certificates;
};

struct auth_change {
    enum auth_change_kind kind;
    struct view name;
    struct view password; /* a bcrypt hash of at most AUTH_PASSWORD_HASH_MAX bytes; empty: none */
    bool no_password;
    struct view token;              /* AUTH_TOKEN_HASH_SIZE bytes; empty: none */
    struct view roles, permissions; /* lists (auth.h), in any order */
    struct rate_limits limits;      /* each may be AUTH_LIMIT_UNCHANGED */
    struct auth_outside outside;
    /* The lifetime of `token` from the entry's time, or AUTH_TTL_UNLIMITED; 0: not given. */
    uint64_t ttl_ms;
    uint64_t login_id; /* may be AUTH_ALL_LOGINS */
};

/* The outcome of a change. The comments give the gRPC status code (3 is InvalidArgument, 9 is
 * FailedPrecondition) and the message that etcd uses. Every outcome other than AUTH_DONE leaves the
 * store unchanged. */
enum auth_outcome {
    AUTH_DONE = 0, /* also if the store was already in the requested state */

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

    /* The following outcomes have no equivalent in etcd. */
    AUTH_INVALID_NAME,     /* the name is too long, or contains a zero byte */
    AUTH_NO_ADMINISTRATOR, /* AUTH_ENABLE_ANY_ADMIN: no administrator can log in */
    /* Authentication is enabled, and no administrator who can log in would remain. */
    AUTH_LAST_ADMINISTRATOR,
    AUTH_ROTATING,         /* AUTH_USER_ROTATE: the last rotation is not finished */
    AUTH_NOT_ROTATING,     /* there is no rotation to finish or to cancel */
    AUTH_RECORD_TOO_LARGE, /* a list would exceed AUTH_LIST_MAX_BYTES */
    AUTH_STATE_TOO_LARGE,  /* the records would exceed AUTH_STATE_MAX_BYTES */
    /* Authentication would be enabled, and the credentials of all administrators would expire. */
    AUTH_ADMINISTRATORS_EXPIRE,
    AUTH_OLD_FORMAT /* the cluster does not have auth_change_format yet; only from the service */
};
/* Returns raftd's own message for an outcome: the cause and the remedy, without a full stop. The
 * message contains no user or role name. */
const char *auth_outcome_text(enum auth_outcome outcome);

/* Performs the checks that do not depend on the store. A change may be encoded only if the result
 * is AUTH_DONE. Names and permissions may be unvalidated client input. */
enum auth_outcome auth_change_check(const struct auth_change *change);
/* Returns whether the change is of a kind that an administrator may need in order to lock out or
 * throttle a client. That is every kind except additions and grants. A store must accept such a
 * change even if it has reached its size limit. */
bool auth_change_restricts(const struct auth_change *change);
/* Returns the oldest format whose log may contain the change. */
unsigned auth_change_format(const struct auth_change *change);

void auth_change_encode(const struct auth_change *in, struct bytes *out);
/* Decodes a change. *out points into `in`. Returns ERR_MALFORMED for an invalid encoding, and for a
 * change that auth_change_check rejects. */
enum err auth_change_decode(struct view in, struct auth_change *out);

#endif
