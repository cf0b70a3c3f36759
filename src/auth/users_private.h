/* users_private.h -- the user table's fields, for the files that implement users.h. */
#ifndef AUTH_USERS_PRIVATE_H
#define AUTH_USERS_PRIVATE_H

#include <pthread.h>
#include <stdint.h>

#include "auth/accounts.h"
#include "auth/users.h"

struct users {
    pthread_mutex_t lock;
    struct accounts of_file, of_store; /* guarded by `lock` */
    struct why doubt;                  /* likewise */
    struct why lockout;                /* likewise; the result of users_lockout */
    bool is_lockout_current;           /* likewise; no table has changed since then */
    struct token_uses token_uses;      /* likewise */
    uint64_t last_login_ms;            /* likewise */
    /* Likewise. The cluster's time minus the monotonic clock, and a time that it has reached. */
    int64_t time_offset_ms;
    uint64_t time_floor_ms;

    /* Written with the lock, and read without it, so that a server without users takes no lock for
     * a request. */
    _Atomic bool has_file, takes_certificates, trusts_plain_clients, is_on, has_passwords, has_rate_limits, knows_time;
    _Atomic uint64_t version;
};

/* ---- with the lock. A lookup returns NULL if it finds nothing ---- */

struct account *users_account_of_name(struct users *users, struct view name);
/* Also finds a token that has expired. */
const struct account_token *users_token_of_hash(struct users *users, const uint8_t hash[USERS_HASH_SIZE]);
/* Returns whether the user is inactive and has no token. */
bool users_is_locked_out(const struct users *users, const struct account *a);
/* Returns whether the user is an administrator with credentials, which may have expired. */
bool users_can_administer(struct users *users, const struct account *a);
/* Returns false if the token has expired, or if it has a lifetime and the time is unknown. */
bool users_token_is_alive(const struct users *users, struct token_life life);

#endif
