/* login_cache.h -- remembers correct passwords, and throttles wrong ones.
 *
 * The two belong together. A cached password is accepted at once, so a client that gets no
 * immediate answer has learnt that its guess was wrong, and need not wait for bcrypt. A password
 * therefore counts as a failure as soon as it misses the cache, until bcrypt confirms it. The same
 * password counts only once, so a client with an outdated configuration delays nobody.
 *
 * Failures are counted twice, each time in a leaky bucket:
 *
 *     for a name at one address    while the bucket is full, no password is looked at
 *     for a name at all addresses  while it is full, each new address needs its own bcrypt
 *
 * So failures at one address lock nobody out at another. An unknown name is treated like a user.
 *
 * One thread uses a cache. Times are by clock_now_ms. */
#ifndef AUTH_LOGIN_CACHE_H
#define AUTH_LOGIN_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "auth/users.h"
#include "base/bytes.h"

/* A client's credentials and address. */
struct login {
    struct view name, password;
    const char *ip;
};

/* The place of a login in the cache. */
struct login_key {
    struct login_slot {
        uint8_t digest[USERS_HASH_SIZE];
        unsigned bucket;
    } at_address, anywhere;
};

enum login_verdict {
    LOGIN_CORRECT,
    LOGIN_WRONG,
    LOGIN_UNVERIFIED, /* bcrypt has to decide */
    LOGIN_THROTTLED   /* ask again later */
};

/* With a random seed, no client can compute which address shares the bucket of another. */
struct login_cache *login_cache_new(uint64_t seed);
void login_cache_free(struct login_cache *cache);

/* `hash` is the user's bcrypt hash, or "". It has a salt, so a new password makes new keys. */
struct login_key login_key_of(const struct login_cache *cache, const struct login *login, const char *hash);

bool login_cache_is_throttled(const struct login_cache *cache, const struct login_key *key, uint64_t now_ms);
/* Counts a failure if it returns LOGIN_UNVERIFIED for the first time. */
enum login_verdict login_cache_ask(struct login_cache *cache, const struct login_key *key, uint64_t now_ms);
/* The password is correct: remembers it, and takes its failure back. */
void login_cache_confirm(struct login_cache *cache, const struct login_key *key);
/* The password is wrong, so its address needs no further bcrypt for it. */
void login_cache_reject(struct login_cache *cache, const struct login_key *key);

#endif
