/* users.h -- the user table, which makes every access decision for both APIs (raftd-security(7)).
 *
 * Users come from two sources: the users file (-users) and the store. A user in the file shadows
 * (takes precedence over) a stored user of the same name. Authentication is enabled if the member
 * has a users file, or if the store's authentication setting is on. While authentication is
 * disabled, every client has every permission, except that with -tls-client-ca a client needs a
 * valid certificate.
 *
 * Any thread may call these functions. Their results reflect the entries that this member has
 * applied. inquiry.h describes how a request learns of a change that is not applied yet. */
#ifndef AUTH_USERS_H
#define AUTH_USERS_H

#include <stdint.h>

#include "auth/timed_token.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/options.h"
#include "net/certificate.h"
#include "wire/auth/auth_change.h"
#include "wire/auth/auth_update.h"
#include "wire/auth/permission.h"

#define USERS_HASH_SIZE AUTH_TOKEN_HASH_SIZE /* the size of a SHA-256 hash */

#define NO_KEY   view_of("", 0) /* the key argument for a permission that needs no key */
#define ALL_KEYS view_of("", 0) /* the prefix that matches all keys */

/* A client's credentials. The struct holds no permissions, so it remains valid when users change.
 * Each check looks up the current permissions: by the token or, if there is none, by the name in
 * the certificate. Once a password has been verified, the struct holds the user's login token,
 * which stands in for the password. The same applies to a timed token, so a request or stream that
 * has begun outlasts the deadline of its login, though not a sign-out. */
struct user {
    uint8_t token[USERS_HASH_SIZE]; /* the hash of the token, or all zeros if there is none */
    /* Applies if `token` is a login token: the ID of the client's timed token, AUTH_NO_LOGIN for a
     * password, or AUTH_ALL_LOGINS if the client has sent the login token itself. */
    uint64_t login_id;
    uint64_t expires_ms; /* the end of the token's lifetime, even if it has passed; 0: none */
    /* The user name of a known token, or the name in the certificate, or else "". */
    char name[CERTIFICATE_NAME_SIZE];
    bool has_token; /* true if the client has sent a token, whether valid or not */
    /* True if `token` comes from Basic credentials. It may then be the hash of a password, which
     * must not leave this member. */
    bool may_have_password;
    bool is_certified; /* true if the client is identified by a valid certificate, not by a token */
    bool is_untrusted; /* true for another machine's client, unless the network is trusted */
    /* The reason why the client's certificate was rejected. It is NULL if no certificate was
     * rejected, or if a token takes precedence over the certificate. */
    const char *certificate_error;
};

/* Returns an empty table, which admits every client. */
struct users *users_new(void);
void users_free(struct users *users); /* `users` may be NULL */

/* ---- the sources of users ---- */

/* Makes client certificates identify users from now on. Call it before users_load. Sets `hash`,
 * which members compare to detect whether their options admit the same clients. */
void users_take_certificates(struct users *users, uint8_t hash[USERS_HASH_SIZE]);
/* Admits clients without a certificate while authentication is disabled. Call it only if TLS
 * handshakes require a valid certificate, so that such clients have come through a plain port. */
void users_trust_plain_clients(struct users *users);
/* Loads the users file, and replaces the users from the previous load. An invalid file changes
 * nothing. Sets `hash`, which members compare to detect whether their options admit the same
 * clients. The hash ignores the file's comments, white space and order. */
enum err users_load(struct users *users, const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why);
/* Returns a warning about the first permission in the users file that is probably a mistake, with
 * FILE:LINE, the cause and the remedy. The text is empty if there is no such permission. */
struct why users_file_warning(struct users *users);
/* Returns a warning that names the inactive users, with the remedy. These users were imported from
 * an etcd with authentication disabled, and cannot log in yet (accounts_is_inactive). The text is
 * empty if there are no such users. */
struct why users_lockout(struct users *users);
/* Updates the table with the store's changes to users. Pass this callback to service_auth_follow,
 * with the table as its context. */
auth_follower users_follow_store;

/* Returns whether the users file or the store enables authentication, so tokens are checked. */
bool users_auth_enabled(struct users *users);
/* Returns whether a client needs credentials of any kind: a token, a password or a certificate. */
bool users_need_credentials(struct users *users);
/* Returns whether any stored user has a password. */
bool users_have_passwords(struct users *users);
/* Returns whether users_load has ever succeeded. */
bool users_have_file(struct users *users);
/* Returns whether users_take_certificates has been called. */
bool users_have_certificates(struct users *users);
/* Returns whether authentication is disabled but clients need a certificate. In that mode, a token
 * cannot replace the certificate. */
bool users_have_only_certificates(struct users *users);
/* Returns the ways of logging in that this member's options provide: a users file, and client
 * certificates. The store needs this information to reject a change that would remove the last
 * administrator. Include it in each user change that this member proposes. */
struct auth_outside users_outside(struct users *users);
/* Returns whether the change would leave only administrators that cannot log in, because the users
 * file shadows them or because they are inactive. The store would accept such a change, because it
 * counts those users as administrators. The result is false if this member has no users file. */
bool users_leaves_only_shadowed_administrators(struct users *users, const struct auth_change *change);
/* Returns a number that increases with each user change that the store applies. An access decision
 * that was made at an earlier version may be outdated. */
uint64_t users_version(struct users *users);

/* ---- authentication ---- */

void users_hash_token(struct view token, uint8_t hash[USERS_HASH_SIZE]);
/* Identifies a client by `credentials`, which are "Bearer TOKEN", "Basic ..." or a bare token.
 * Always sets *out. Returns false if the client has no permissions at all. */
bool users_find(struct users *users, struct view credentials, struct user *out);
/* Identifies a client by a timed token that may have expired, but is not revoked. Returns false,
 * and leaves *out unchanged, for any other credentials. */
bool users_find_expired(struct users *users, struct view credentials, struct user *out);
/* Identifies a client by its credentials, which may be empty, or by its certificate, which is NULL
 * if it has presented none. While authentication is enabled, credentials take precedence, even if
 * they are wrong. Always sets *out. Returns false if the client has no permissions at all. */
bool users_identify(struct users *users, struct view credentials, const struct certificate *certificate,
                    struct user *out);
/* Replaces the client's credentials by the login token of its verified password. Returns false if
 * the client has no permissions at all. */
bool users_log_in(struct users *users, const char *login_token, struct user *u);
/* Returns whether the client is refused because it is untrusted, and no credentials count. */
bool users_turn_away(struct users *users, const struct user *u);
/* Records that a request of the user begins: sets u->name to the name of the user that owns the
 * token on this member, and updates the time of last use. Returns false if the user has no
 * permissions at all. */
bool users_record_use(struct users *users, struct user *u);
/* Returns whether authentication is enabled and the credentials are valid. After a failed
 * permission check, use this function to choose between the errors "unauthenticated" and
 * "permission denied". A check for PERMISSION_STATUS is no substitute. Every authenticated user has
 * that permission, but so does every other client if authentication has just been disabled. */
bool users_is_authenticated(struct users *users, const struct user *u);
/* Returns whether the user's token or certificate would make it an administrator if authentication
 * were enabled. It verifies no password. */
bool users_would_administer(struct users *users, const struct user *u);
/* Appends the hash of the user's token, for a request that is forwarded to the leader. If the
 * supposed token may really be a password, the function appends an invalid hash instead, so that no
 * password hash leaves this member. */
void users_append_token_hash(struct users *users, const struct user *u, struct bytes *out);
/* Returns the user's name. Returns "" if `u` is NULL, if the user is unknown, or if its certificate
 * was rejected, because anybody can put any name in such a certificate. */
const char *users_proven_name(const struct user *u);
/* Returns the result of users_proven_name, formatted for a log line, or "-" if it is empty. */
struct formatted_name users_log_name(const struct user *u);
/* Formats any user name for a log line. */
struct formatted_name users_format_name(const char *name);

/* The data that passwords.h needs to log in a user that has a password. */
struct user_password {
    char hash[AUTH_PASSWORD_HASH_MAX + 1];     /* the bcrypt hash of the password */
    char login_token[2 * USERS_HASH_SIZE + 1]; /* the token for a client that knows the password */
};
/* Looks up the password hash and login token of the user `name`. Returns false if there is no such
 * user, if the user has no password or is inactive, or if the store does not yet have the key from
 * which login tokens are derived. */
bool users_password_of(struct users *users, struct view name, struct user_password *out);

/* Creates a timed token that represents `login_token`. Returns false if that is not the current
 * login token of a user; a token that the user has sent as its password is not. */
bool users_issue_timed_token(struct users *users, struct view login_token, struct token_ttl ttl,
                             char out[TIMED_TOKEN_SIZE]);

/* Returns the login that a sign-out of this client ends, or AUTH_NO_LOGIN if its credentials are
 * not those of a login. */
uint64_t users_login_of(struct users *users, const struct user *u);

/* ---- tokens with a lifetime. Times are Unix times in milliseconds, by the cluster's clock ---- */

/* Sets the time (service_auth_time), which then advances by itself. 0 changes nothing. */
void users_set_time(struct users *users, uint64_t time_ms);
/* Returns the time, or 0 if it has never been set. */
uint64_t users_time(struct users *users);
/* Returns whether tokens with a lifetime are rejected because the time has never been set. */
bool users_need_time(struct users *users);
/* Returns whether the client's token has reached the end of its lifetime. That does not change
 * users_version. It takes no lock for other tokens. */
bool users_has_expired(struct users *users, const struct user *u);
/* Returns the cause and the remedy for such a client, in ASCII without quotes. */
struct why users_explain_expiry(const struct user *u);

/* Each text is empty if there is nothing to warn of. */
struct expiry_warnings {
    struct why of_token;          /* a long-lived token that this member has seen expires soon */
    struct why of_administrators; /* the credentials of all administrators expire */
};
/* Visits all stored users, if any token has a lifetime. */
struct expiry_warnings users_expiry_warnings(struct users *users);

/* ---- authorization. PERMISSION_WRITE does not imply PERMISSION_READ ---- */

/* Returns whether the user has the permission for all keys that begin with `prefix`.
 * PERMISSION_STATUS (to read the cluster's status) and PERMISSION_ADMIN do not depend on the
 * prefix. */
bool users_may(struct users *users, const struct user *u, enum permission_type permission, struct view prefix);
/* Returns whether the user has the permission for one key. An empty `key`, which is never a valid
 * key, stands for all keys. */
bool users_may_key(struct users *users, const struct user *u, enum permission_type permission, struct view key);
/* Returns whether the user has the permission for all keys from `begin` up to but excluding `end`.
 * The range has no upper bound if `end` is empty or a single zero byte. */
bool users_may_range(struct users *users, const struct user *u, enum permission_type permission, struct view begin,
                     struct view end);
/* Appends the key ranges for which the user has PERMISSION_READ or PERMISSION_WRITE, directly or
 * through its roles. The result is a sorted list, which auth_permissions_take reads. */
void users_list_ranges(struct users *users, const struct user *u, enum permission_type permission, struct bytes *list);
/* Returns the rate limits that are set for the user's name, or all zeros if there are none. It
 * takes no lock while no name has rate limits. */
struct rate_limits users_rate_limits(struct users *users, const struct user *u);

/* The explanation for a client that users_turn_away refuses. */
extern const char users_untrusted_message[];
/* Explains the rejection of a client that has no permissions at all. If a missing or unacceptable
 * certificate is the cause, it returns true and sets *why to the cause and the remedy, in at most
 * 230 bytes of ASCII without quotes. Otherwise it returns false, and the client needs a token. */
bool users_explain_certificate(struct users *users, const struct user *u, struct why *why);
/* Appends the reason why the user is denied the permission for `key`, for example:
 *     web may not write "orders/7", only "session/" */
void users_explain(struct users *users, const struct user *u, enum permission_type permission, struct view key,
                   struct bytes *out);
/* Appends the reason why the user is denied a permission, without naming the affected keys. The
 * argument `keys` is a phrase that the message uses in their place. */
void users_explain_unnamed(struct users *users, const struct user *u, enum permission_type permission, const char *keys,
                           struct bytes *out);

/* ---- listing users, for administrators ---- */

enum user_source {
    USER_OF_NOWHERE, /* no user has the name, although rate limits may be set for it */
    USER_OF_FILE,
    USER_OF_STORE
};

/* Information about a name that belongs to a user, or that has rate limits. */
struct user_info {
    struct view name;
    enum user_source source;
    bool shadows_stored; /* true if the user is in the users file and shadows a stored user */
    /* The user's roles and permissions, as sorted lists (wire/auth/auth.h). For a user from the
     * users file, `admin` appears as the role root, and `write` appears as AUTH_READWRITE. */
    struct view roles, permissions;
    /* The number of the user's tokens. A stored user has 2 during a token rotation, when the old
     * and the new token are both valid. */
    unsigned token_count;
    bool has_password;
    /* True if the user was imported from etcd and is inactive (accounts_is_inactive). */
    bool is_inactive;
    struct rate_limits limits;
    /* The Unix time of the user's last request to this member, or 0 if there has been none since
     * the member started. */
    int64_t last_use_s;
    bool is_rotating; /* true if the user is a stored user with both an old and a new token */
    /* During a token rotation, the Unix time at which each token was last used on this member, or 0
     * if it has not been used. Unlike in `last_use_s`, an open watch also counts as use. */
    int64_t old_token_use_s, new_token_use_s;
    struct token_life token_life, new_token_life; /* as in struct auth_record */
};
/* A visitor runs while the table is locked, so it must not call any function in this header. The
 * views in `info` are valid only during the call. */
typedef void users_visitor(void *context, const struct user_info *info);
/* Calls `visit` for each name that belongs to a user or has rate limits, in ascending order. */
void users_visit(struct users *users, users_visitor *visit, void *context);
/* Calls `visit` for one name. Returns false, without calling it, if the name neither belongs to a
 * user nor has rate limits. */
bool users_visit_one(struct users *users, struct view name, users_visitor *visit, void *context);
/* Returns the source of the user `name`, which is USER_OF_FILE if both sources have that name. */
enum user_source users_source_of(struct users *users, struct view name);
/* Appends the users of the users file to a list (wire/auth/file_users.h), in ascending order. */
void users_list_file(struct users *users, struct bytes *list);

#endif
