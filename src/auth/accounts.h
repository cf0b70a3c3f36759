/* accounts.h -- a table of the users, roles and rate limits from one source, indexed by name and by
 * token. users.c has one table for the users file and one for the store, and protects both with its
 * lock.
 *
 * The cost of a change is linear in the size of its record, and logarithmic in the number of
 * records. */
#ifndef AUTH_ACCOUNTS_H
#define AUTH_ACCOUNTS_H

#include <stddef.h>
#include <stdint.h>

#include "auth/key_set.h"
#include "base/bytes.h"
#include "wire/auth/auth.h"
#include "wire/auth/auth_update.h"

#define ACCOUNT_LOGIN_TOKEN_SIZE (2 * AUTH_TOKEN_HASH_SIZE + 1) /* including the NUL */

struct account_token {
    uint8_t hash[AUTH_TOKEN_HASH_SIZE];
    /* The user that the token identifies, or NULL if the token is not in effect. */
    struct account *account;
    int64_t last_use_s;
    struct token_life life;
};

/* A user, a role, or the rate limits for a user name. */
struct account {
    /* The account's record, without its tokens. The views point into `bytes`. */
    struct auth_record record;
    struct key_set readable, writable;

    /* The fields of this group apply only to users. */
    bool is_admin;
    uint64_t expires_ms; /* the result of auth_user_expires_ms */
    struct account_token *tokens;
    unsigned token_count;
    /* The user's login token, which stands in for a verified password or a timed token. It is
     * derived from the user's record. */
    struct account_token login;
    int64_t last_use_s;

    uint8_t bytes[];
};

/* A zeroed struct is an empty table. */
struct accounts {
    struct auth_status status;
    size_t password_count; /* the number of users that have a password */
    size_t rate_limits_count;
    size_t admin_count;
    size_t expiring_count; /* the number of tokens that have a lifetime */
    void *by_name;         /* a tsearch(3) tree of accounts, ordered by kind and then by name */
    void *by_token;        /* a tsearch(3) tree of tokens */
};

/* Adds the record, or replaces the record of the same kind and name. `tokens` is the concatenated
 * hashes of a user's tokens. Any tokens in `record` are ignored. */
void accounts_put(struct accounts *all, const struct auth_record *record, struct view tokens);
void accounts_update(struct accounts *all, const struct auth_update *update);
/* Copies the times at which users and tokens were last used from the table `old`, which `all`
 * replaces. */
void accounts_inherit(struct accounts *all, const struct accounts *old);
void accounts_clear(struct accounts *all);

/* Each of these lookups returns NULL if there is no such account or token. */
struct account *accounts_find(const struct accounts *all, enum auth_kind kind, struct view name);
const struct account_token *accounts_find_token(const struct accounts *all, const uint8_t hash[AUTH_TOKEN_HASH_SIZE]);
/* Appends a pointer to each account to `array`. */
void accounts_list(const struct accounts *all, struct bytes *array);

void accounts_hash_token(struct view token, uint8_t hash[AUTH_TOKEN_HASH_SIZE]);
/* Records that the token with this hash was used at `time_s`, if the token belongs to `user`. */
void accounts_record_token_use(struct account *user, const uint8_t hash[AUTH_TOKEN_HASH_SIZE], int64_t time_s);
/* Returns whether a stored user is inactive. Users are inactive after an import from an etcd
 * cluster with authentication disabled, because such a cluster may contain old accounts that its
 * operators have forgotten. An inactive user cannot log in with a password or a certificate. The
 * user becomes active when authentication is first enabled, or when the user gets a new password.
 * The user's token is always accepted, because only raftd can have issued a token. */
bool accounts_is_inactive(const struct accounts *all, const struct account *user);
/* Computes the user's login token, an HMAC under the cluster's secret key for logins. Returns false
 * if the user has no password or is inactive, or if the cluster has no login key yet. */
bool accounts_login_token(const struct accounts *all, const struct account *user, char token[ACCOUNT_LOGIN_TOKEN_SIZE]);

/* Returns whether the user has the permission (PERMISSION_READ or PERMISSION_WRITE) for all of
 * `keys`, directly or through its roles. */
bool accounts_may(const struct accounts *all, const struct account *user, enum permission_type permission,
                  struct key_extent keys);
/* Appends the key ranges for which the user has the permission, directly or through its roles. The
 * list is sorted and has no duplicates. */
void accounts_list_ranges(const struct accounts *all, const struct account *user, enum permission_type permission,
                          struct bytes *list);

#endif
