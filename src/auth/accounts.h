/* accounts.h -- the users, roles and rate limits of one source, by name and by token. users.c has
 * one such table for the file and one for the store, and guards them.
 *
 * A change costs the size of its record, and the logarithm of the number of records. */
#ifndef AUTH_ACCOUNTS_H
#define AUTH_ACCOUNTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "auth/key_set.h"
#include "base/bytes.h"
#include "wire/auth.h"
#include "wire/auth_update.h"

#define ACCOUNT_LOGIN_TOKEN_SIZE (2 * AUTH_TOKEN_HASH_SIZE + 1) /* with its NUL */

struct account_token {
    uint8_t hash[AUTH_TOKEN_HASH_SIZE];
    struct account *account; /* NULL: the token does not count */
    int64_t last_use_s;
};

/* A user, a role, or the limits of a name. */
struct account {
    struct auth_record record; /* its views are the account's own; it has no tokens */
    struct key_set readable, writable;

    /* Of a user. */
    bool is_admin;
    struct account_token *tokens;
    unsigned token_count;
    struct account_token login; /* of those that have given its password */
    int64_t last_use_s;

    uint8_t bytes[];
};

/* All zero: empty. */
struct accounts {
    struct auth_status status;
    size_t password_count; /* users that have one */
    size_t rate_limits_count;
    size_t admin_count;
    void *by_name;  /* of tsearch: by kind, then by name */
    void *by_token; /* likewise */
};

/* Adds the record, or replaces the one of its kind and name. `tokens` are the hashes of a user's
 * tokens, one after the other; those in the record are ignored. */
void accounts_put(struct accounts *all, const struct auth_record *record, struct view tokens);
void accounts_update(struct accounts *all, const struct auth_update *update);
/* Takes the last uses over from a table that `all` replaces. */
void accounts_inherit(struct accounts *all, const struct accounts *old);
void accounts_clear(struct accounts *all);

/* NULL: there is none. */
struct account *accounts_find(const struct accounts *all, enum auth_kind kind, struct view name);
struct account *accounts_of_token(const struct accounts *all, const uint8_t hash[AUTH_TOKEN_HASH_SIZE]);
/* Appends a pointer to each account. */
void accounts_list(const struct accounts *all, struct bytes *array);

void accounts_hash_token(struct view token, uint8_t hash[AUTH_TOKEN_HASH_SIZE]);
/* Records a use of the token with this hash, if the user has it. */
void accounts_note_token_use(struct account *user, const uint8_t hash[AUTH_TOKEN_HASH_SIZE], int64_t time_s);
/* Whether a user of the store came from an etcd with authentication disabled, where it may have
 * been forgotten. Its password and its name in a certificate are not accepted until
 * authentication is first enabled, or it gets a new password. A token is, since only
 * raftd can have issued it. */
bool accounts_is_inactive(const struct accounts *all, const struct account *user);
/* False: the user has no password or is inactive, or the cluster has no key for logins. */
bool accounts_login_token(const struct accounts *all, const struct account *user, char token[ACCOUNT_LOGIN_TOKEN_SIZE]);

/* Whether the user has RIGHT_READ or RIGHT_WRITE to all those keys, itself or by its roles. */
bool accounts_may(const struct accounts *all, const struct account *user, enum right right, struct key_extent keys);
/* Appends the permissions of both kinds that give that right, sorted, and each range once. */
void accounts_list_ranges(const struct accounts *all, const struct account *user, enum right right, struct bytes *list);

#endif
