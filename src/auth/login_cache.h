/* login_cache.h -- caches correct passwords, and throttles wrong ones.
 *
 * A cached password is accepted immediately, whereas any other waits for bcrypt. If the correct
 * password is cached, a delay thus tells an attacker that a guess was wrong, and the attacker can
 * send the next guess before bcrypt has finished. To throttle such guesses too, a password counts
 * as a failure as soon as it misses the cache. The failure is cancelled if bcrypt confirms the
 * password. The same password counts only once, so a client that keeps sending an outdated password
 * delays nobody.
 *
 * Each failure is counted in two leaky buckets:
 * - One for the name at the client's address. While it is full, no password for that name from that
 *   address is checked.
 * - One for the name at all addresses. While it is full, a password that was cached for one address
 *   is not accepted from another address without a new bcrypt check.
 *
 * Failures at one address therefore lock out nobody at another address. An unknown name is treated
 * like an existing user.
 *
 * A single thread uses a cache. All times come from clock_now_ms. */
#ifndef AUTH_LOGIN_CACHE_H
#define AUTH_LOGIN_CACHE_H

#include <stdint.h>

#include "auth/users.h"
#include "base/bytes.h"

/* A client's credentials and address. */
struct login {
    struct view name, password;
    const char *ip;
};

/* The two cache keys of a login: one for the client's address, and one for all addresses. */
struct login_key {
    struct login_slot {
        uint8_t digest[USERS_HASH_SIZE];
        unsigned bucket;
    } at_address, anywhere;
};

enum login_verdict {
    LOGIN_CORRECT,
    LOGIN_WRONG,
    LOGIN_UNVERIFIED, /* the password must be checked with bcrypt */
    LOGIN_THROTTLED   /* too many failures; try again later */
};

/* Returns an empty cache. `seed` should be random, so that no client can compute which addresses
 * share a bucket. */
struct login_cache *login_cache_new(uint64_t seed);
void login_cache_free(struct login_cache *cache);

/* Returns the cache keys of the login. `hash` is the bcrypt hash of the user's password, or "" if
 * there is none. The keys depend on that hash. Each new hash has a new salt, so setting a password
 * invalidates the cached entries. */
struct login_key login_key_of(const struct login_cache *cache, const struct login *login, const char *hash);

bool login_cache_is_throttled(const struct login_cache *cache, const struct login_key *key, uint64_t now_ms);
/* Looks up a login. Counts a failure the first time that it returns LOGIN_UNVERIFIED for `key`. */
enum login_verdict login_cache_lookup(struct login_cache *cache, const struct login_key *key, uint64_t now_ms);
/* Records that the password is correct, and cancels the failure that was counted for it. */
void login_cache_confirm(struct login_cache *cache, const struct login_key *key);
/* Records that the password is wrong, so that it needs no further bcrypt check at this address. */
void login_cache_reject(struct login_cache *cache, const struct login_key *key);

#endif
