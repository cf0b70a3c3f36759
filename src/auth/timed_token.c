/* A token is PREFIX, followed by its fields and their HMAC in hexadecimal. */
#include "auth/timed_token.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/text.h"

#define PREFIX "t."

struct encoded_token {
    uint8_t login_hash[AUTH_TOKEN_HASH_SIZE];
    uint8_t deadline_ms[8], idle_ms[8];
    uint8_t mac[SHA256_DIGEST_LENGTH];
};
#define FIELDS_SIZE offsetof(struct encoded_token, mac)

static_assert(sizeof PREFIX + 2 * sizeof(struct encoded_token) == TIMED_TOKEN_SIZE, "the text has all fields");

/* The message of a login token begins with a generation, which never has all bits set. No timed
 * token can therefore contain a login token. */
static void compute_mac(const struct auth_status *status, const struct encoded_token *token,
                        uint8_t mac[SHA256_DIGEST_LENGTH])
{
    uint8_t message[8 + FIELDS_SIZE];

    CHECK(status->has_login_key);
    codec_put_u64(message, UINT64_MAX);
    memcpy(message + 8, token, FIELDS_SIZE);
    CHECK_ALLOC(HMAC(EVP_sha256(), status->login_key, sizeof status->login_key, message, sizeof message, mac, NULL) !=
                NULL);
}

void timed_token_format(const struct auth_status *status, const struct timed_token *token, char text[TIMED_TOKEN_SIZE])
{
    struct encoded_token encoded;

    memcpy(encoded.login_hash, token->login_hash, sizeof encoded.login_hash);
    codec_put_u64(encoded.deadline_ms, token->deadline_ms);
    codec_put_u64(encoded.idle_ms, token->idle_ms);
    compute_mac(status, &encoded, encoded.mac);
    memcpy(text, PREFIX, sizeof PREFIX);
    text_hex(text + strlen(PREFIX), (const uint8_t *)&encoded, sizeof encoded);
}

bool timed_token_has_form(struct view text)
{
    return text.size == TIMED_TOKEN_SIZE - 1 && view_starts_with(text, view_of_text(PREFIX));
}

static bool decode(struct view text, struct encoded_token *out)
{
    uint8_t *bytes = (uint8_t *)out;

    if (!timed_token_has_form(text))
        return false;
    for (size_t i = 0; i < sizeof *out; i++) {
        const uint8_t *digits = text.data + strlen(PREFIX) + 2 * i;
        const int high = text_hex_value(digits[0]), low = text_hex_value(digits[1]);

        if (high < 0 || low < 0)
            return false;
        bytes[i] = (uint8_t)(16 * high + low);
    }
    return true;
}

static bool decode_authentic(const struct auth_status *status, struct view text, struct encoded_token *out)
{
    uint8_t mac[SHA256_DIGEST_LENGTH];

    if (!status->has_login_key || !decode(text, out))
        return false;
    compute_mac(status, out, mac);
    return CRYPTO_memcmp(mac, out->mac, sizeof mac) == 0;
}

static struct timed_token fields_of(const struct encoded_token *encoded)
{
    struct timed_token token = {.deadline_ms = codec_get_u64(encoded->deadline_ms),
                                .idle_ms = codec_get_u64(encoded->idle_ms),
                                .login_id = 1 + codec_get_u64(encoded->mac) % (AUTH_ALL_LOGINS - 1)};

    memcpy(token.login_hash, encoded->login_hash, sizeof token.login_hash);
    return token;
}

bool timed_token_verify(const struct auth_status *status, struct view text, struct timed_token *out)
{
    struct encoded_token token;

    if (!decode_authentic(status, text, &token))
        return false;
    *out = fields_of(&token);
    return true;
}

/* Returns the entry of `id`, or else the entry in its row that expires first. */
static struct token_use *find_use(struct token_uses *uses, uint64_t id)
{
    struct token_use *row = uses->rows[id % TOKEN_USES_ROWS], *first = row;

    for (struct token_use *use = row; use < row + TOKEN_USES_WAYS; use++) {
        if (use->id == id)
            return use;
        if (use->deadline_ms < first->deadline_ms)
            first = use;
    }
    return first;
}

static bool extend_unless_expired(struct token_uses *uses, const struct encoded_token *token, uint64_t now_ms)
{
    const uint64_t id = codec_get_u64(token->mac), idle_ms = codec_get_u64(token->idle_ms);
    struct token_use *use = find_use(uses, id);
    const bool is_extended = use->id == id && now_ms < use->deadline_ms;

    if (now_ms >= codec_get_u64(token->deadline_ms) && !is_extended)
        return false;
    if (idle_ms != 0)
        *use = (struct token_use){.id = id, .deadline_ms = now_ms + idle_ms};
    return true;
}

bool timed_token_use(const struct auth_status *status, struct token_uses *uses, struct view text, uint64_t now_ms,
                     struct timed_token *out)
{
    struct encoded_token token;

    if (!decode_authentic(status, text, &token))
        return false;
    if (!extend_unless_expired(uses, &token, now_ms))
        return false;
    *out = fields_of(&token);
    return true;
}
