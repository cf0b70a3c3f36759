/* Both tables have a fixed size. Names whose hashes collide share a bucket, so a flood of other
 * names cannot make the cache forget a failure. An address reaches only a few of the buckets, so it
 * cannot fill those of all other clients either. */
#include "auth/login_cache.h"

#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "auth/limits.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"

struct cached_login {
    uint8_t digest[USERS_HASH_SIZE];
    bool is_correct; /* false: it has been counted as a failure */
    bool is_wrong;   /* bcrypt has said so */
};

struct row {
    struct cached_login entries[LOGIN_CACHE_WAYS];
    unsigned next; /* where the search for an entry to replace begins */
};

struct login_cache {
    uint64_t seed;
    struct row rows[LOGIN_CACHE_ROWS];
    /* When each bucket will be empty: first those of addresses, then those of names. */
    uint64_t empty_at_ms[LOGIN_ADDRESS_BUCKETS + LOGIN_NAME_BUCKETS];
};

struct login_cache *login_cache_new(uint64_t seed)
{
    struct login_cache *cache = xcalloc(1, sizeof *cache);

    cache->seed = seed;
    return cache;
}

void login_cache_free(struct login_cache *cache)
{
    free(cache);
}

/* ---- keys ---- */

/* Replaces the digest by one that also covers `part`. */
static void extend(uint8_t digest[USERS_HASH_SIZE], struct view part)
{
    uint8_t both[2 * USERS_HASH_SIZE];

    memcpy(both, digest, USERS_HASH_SIZE);
    users_hash_token(part, both + USERS_HASH_SIZE);
    users_hash_token(view_of(both, sizeof both), digest);
    OPENSSL_cleanse(both, sizeof both);
}

struct login_key login_key_of(const struct login_cache *cache, const struct login *login, const char *hash)
{
    const uint64_t of_name = checksum(login->name.data, login->name.size, 0);
    const uint64_t of_pair = checksum(login->ip, strlen(login->ip), cache->seed + of_name % LOGIN_BUCKETS_OF_ADDRESS);
    struct login_key key = {.at_address.bucket = (unsigned)(of_pair % LOGIN_ADDRESS_BUCKETS),
                            .anywhere.bucket = LOGIN_ADDRESS_BUCKETS + (unsigned)(of_name % LOGIN_NAME_BUCKETS)};

    users_hash_token(view_of_text(hash), key.anywhere.digest);
    extend(key.anywhere.digest, login->name);
    extend(key.anywhere.digest, login->password);
    memcpy(key.at_address.digest, key.anywhere.digest, USERS_HASH_SIZE);
    extend(key.at_address.digest, view_of_text(login->ip));
    return key;
}

/* ---- entries ---- */

static struct row *row_of(struct login_cache *cache, const struct login_slot *slot)
{
    return &cache->rows[codec_get_u64(slot->digest) % LOGIN_CACHE_ROWS];
}

static struct cached_login *find_entry(struct login_cache *cache, const struct login_slot *slot)
{
    struct row *row = row_of(cache, slot);

    for (unsigned i = 0; i < LOGIN_CACHE_WAYS; i++)
        if (CRYPTO_memcmp(row->entries[i].digest, slot->digest, USERS_HASH_SIZE) == 0)
            return &row->entries[i];
    return NULL;
}

/* Replaces a correct password only if the row has nothing else. */
static struct cached_login *add_entry(struct login_cache *cache, const struct login_slot *slot)
{
    struct row *row = row_of(cache, slot);
    struct cached_login *entry = NULL;

    for (unsigned i = 0; i < LOGIN_CACHE_WAYS && row->entries[row->next % LOGIN_CACHE_WAYS].is_correct; i++)
        row->next++;
    entry = &row->entries[row->next++ % LOGIN_CACHE_WAYS];
    memcpy(entry->digest, slot->digest, USERS_HASH_SIZE);
    entry->is_correct = false;
    entry->is_wrong = false;
    return entry;
}

/* ---- one slot ---- */

static bool is_full(const struct login_cache *cache, const struct login_slot *slot, uint64_t now_ms)
{
    return cache->empty_at_ms[slot->bucket] > now_ms + (uint64_t)(LOGIN_FAILURES_BURST - 1) * LOGIN_FAILURE_MS;
}

static enum login_verdict ask(struct login_cache *cache, const struct login_slot *slot, uint64_t now_ms)
{
    uint64_t *empty_at_ms = &cache->empty_at_ms[slot->bucket];
    const struct cached_login *entry = NULL;

    if (is_full(cache, slot, now_ms))
        return LOGIN_THROTTLED;
    entry = find_entry(cache, slot);
    if (entry != NULL && entry->is_wrong)
        return LOGIN_WRONG;
    if (entry != NULL)
        return entry->is_correct ? LOGIN_CORRECT : LOGIN_UNVERIFIED;
    (void)add_entry(cache, slot);
    *empty_at_ms = MAX(*empty_at_ms, now_ms) + LOGIN_FAILURE_MS;
    return LOGIN_UNVERIFIED;
}

static void confirm(struct login_cache *cache, const struct login_slot *slot)
{
    struct cached_login *entry = find_entry(cache, slot);

    if (entry == NULL)
        entry = add_entry(cache, slot);
    else if (!entry->is_correct)
        cache->empty_at_ms[slot->bucket] -= LOGIN_FAILURE_MS;
    entry->is_correct = true;
}

/* ---- both slots ---- */

bool login_cache_is_throttled(const struct login_cache *cache, const struct login_key *key, uint64_t now_ms)
{
    return is_full(cache, &key->at_address, now_ms);
}

enum login_verdict login_cache_lookup(struct login_cache *cache, const struct login_key *key, uint64_t now_ms)
{
    const enum login_verdict at_address = ask(cache, &key->at_address, now_ms);

    if (at_address != LOGIN_UNVERIFIED)
        return at_address;
    if (ask(cache, &key->anywhere, now_ms) != LOGIN_CORRECT)
        return LOGIN_UNVERIFIED;
    confirm(cache, &key->at_address);
    return LOGIN_CORRECT;
}

void login_cache_confirm(struct login_cache *cache, const struct login_key *key)
{
    confirm(cache, &key->at_address);
    confirm(cache, &key->anywhere);
}

void login_cache_reject(struct login_cache *cache, const struct login_key *key)
{
    struct cached_login *entry = find_entry(cache, &key->at_address);

    if (entry != NULL)
        entry->is_wrong = true;
}
