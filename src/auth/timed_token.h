/* timed_token.h -- login tokens that expire (raftd-etcd(7), Tokens).
 *
 * A timed token contains the hash of a user's login token (accounts.h), a deadline, and an HMAC of
 * both under the cluster's login key. Every member can therefore verify it without shared state. It
 * is revoked together with the login token, or by its ID when the client signs out. The hash does
 * not reveal the login token.
 *
 * A token may also have an idle timeout. It then stays valid beyond its deadline on each member
 * where it is used often enough. Like etcd, a member tracks that use only in its own memory.
 *
 * All times are Unix times in milliseconds. The caller serializes access to a struct token_uses. */
#ifndef AUTH_TIMED_TOKEN_H
#define AUTH_TIMED_TOKEN_H

#include <stdint.h>

#include "auth/limits.h"
#include "base/bytes.h"
#include "wire/auth/auth_update.h"

#define TIMED_TOKEN_SIZE 163 /* including the NUL */

struct timed_token {
    uint8_t login_hash[AUTH_TOKEN_HASH_SIZE];
    uint64_t deadline_ms;
    uint64_t idle_ms;  /* 0 if use does not extend the lifetime */
    uint64_t login_id; /* follows from the HMAC, so timed_token_format ignores it */
};

/* The deadlines of recently used tokens. A zeroed struct is an empty table. */
struct token_uses {
    struct token_use {
        uint64_t id, deadline_ms;
    } rows[TOKEN_USES_ROWS][TOKEN_USES_WAYS];
};

/* `status` must have a login key. */
void timed_token_format(const struct auth_status *status, const struct timed_token *token, char text[TIMED_TOKEN_SIZE]);
/* Returns whether `text` has the form of a timed token. It may still be forged or expired. */
bool timed_token_has_form(struct view text);
/* Returns false if `text` is not a token of this cluster. Otherwise sets *out, even if the token
 * has expired. */
bool timed_token_verify(const struct auth_status *status, struct view text, struct timed_token *out);
/* Returns false if `text` is not a token of this cluster, or has expired. Otherwise records its
 * use, and sets *out. */
bool timed_token_use(const struct auth_status *status, struct token_uses *uses, struct view text, uint64_t now_ms,
                     struct timed_token *out);

#endif
