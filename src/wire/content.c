#include "wire/content.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdcountof.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "wire/limits.h"
#include "wire/old/old_lease.h"

uint64_t content_record_hash(const struct record *r)
{
    uint8_t extension[RECORD_EXTENSION_SIZE], buffer[OLD_LEASE_KEY_SIZE];
    /* A lease has the same hash in all formats, so a format upgrade need not change the sum. */
    const struct view key = old_lease_encode(record_name_of(r), buffer);
    const size_t extension_size = record_extension_size(record_encode(r, extension));
    uint64_t seed = r->revision;

    /* A record without attributes has the hash that it has in store format 3. */
    if (extension_size > 0)
        seed = checksum(extension, extension_size, r->revision);
    return checksum(r->value.data, r->value.size, checksum(key.data, key.size, seed) + r->plain_size);
}

static uint64_t hash_numbers(const uint64_t *numbers, size_t count, uint64_t seed)
{
    uint8_t encoded[8 * 8];

    CHECK(8 * count <= sizeof encoded);
    for (size_t i = 0; i < count; i++)
        codec_put_u64(encoded + 8 * i, numbers[i]);
    return checksum(encoded, 8 * count, seed);
}

uint64_t content_row_hash(const struct history_row *row, const struct record *old)
{
    const struct origin *o = &row->origin;
    const bool is_first = row->position.number == 0;
    const uint64_t numbers[] = {row->position.revision, row->position.number, row->kind, is_first ? o->time_ms : 0};
    uint64_t hash = record_exists(old) ? content_record_hash(old) : checksum(row->key.data, row->key.size, 0);

    if (is_first)
        hash = checksum(o->client.data, o->client.size, checksum(o->user.data, o->user.size, hash));
    return hash_numbers(numbers, countof(numbers), hash);
}

static uint64_t hash_auth(const struct auth_metadata *auth, uint64_t seed)
{
    const uint64_t numbers[] = {auth->is_on, auth->revision, auth->disabled_revision, auth->totals.bytes,
                                auth->totals.sum};

    return hash_numbers(numbers, countof(numbers), seed);
}

uint64_t content_metadata_hash(const struct metadata *m)
{
    const uint64_t numbers[] = {m->compact_revision, m->first,         m->compacted,
                                m->elapsed_ms,       m->times_from_ms, m->kept.sum};
    const uint64_t halves = m->hash_key.low ^ m->hash_key.high;
    /* So corruption of the key is found. XXH3 does not hide its seed, and the key signs logins. */
    uint64_t seed = (uint32_t)(halves ^ halves >> 32);

    if (m->format >= FORMAT_USERS)
        seed = hash_auth(&m->auth, seed);
    if (m->format >= FORMAT_PACKED)
        seed += m->auth.inactive_revision;
    seed += m->erased;
    return metadata_has_history(m) ? hash_numbers(numbers, countof(numbers), seed) : 0;
}

uint64_t content_config_hash(raft_index index, const struct members *members)
{
    bytes_auto_t encoded = {.limit = MEMBERS_SIZE_MAX};

    if (index == 0)
        return 0; /* none yet */
    /* In every format, so that a backup in an older format has the hash of its store. */
    members_encode(members, FORMAT_OLDEST, &encoded);
    return checksum(encoded.data, encoded.size, index);
}

static void sign(struct hash_key key, struct view message, uint8_t mac[EVP_MAX_MD_SIZE])
{
    uint8_t secret[HASH_KEY_SIZE];

    CHECK(hash_key_is_set(key));
    codec_put_u64(secret, key.low);
    codec_put_u64(secret + 8, key.high);
    CHECK_ALLOC(HMAC(EVP_sha256(), secret, sizeof secret, message.data, message.size, mac, NULL) != NULL);
}

uint64_t content_hmac(struct hash_key key, struct content_hash hash)
{
    uint8_t message[3 * 8], mac[EVP_MAX_MD_SIZE];

    codec_put_u64(message, hash.kind);
    codec_put_u64(message + 8, hash.at);
    codec_put_u64(message + 16, hash.value);
    sign(key, view_of(message, sizeof message), mac);
    return codec_get_u64(mac);
}

/* The message has another size than those of content_hmac, whose results clients see. */
void content_login_key(struct hash_key key, uint8_t out[CONTENT_LOGIN_KEY_SIZE])
{
    uint8_t mac[EVP_MAX_MD_SIZE];

    sign(key, view_of_text("logins"), mac);
    memcpy(out, mac, CONTENT_LOGIN_KEY_SIZE);
}
