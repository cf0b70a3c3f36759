/* Logins: the tokens that a client gets for its password. */
#include <pthread.h>
#include <string.h>

#include "auth/credentials.h"
#include "auth/users_private.h"
#include "base/clock.h"
#include "base/text.h"

static_assert(sizeof(struct user_password){}.login_token == ACCOUNT_LOGIN_TOKEN_SIZE, "a login's token has room");

bool users_password_of(struct users *users, struct view name, struct user_password *out)
{
    const struct account *a = NULL;
    bool has_password = false;

    pthread_mutex_lock(&users->lock);
    a = users_account_of_name(users, name);
    if (a != NULL && accounts_login_token(&users->of_store, a, out->login_token))
        has_password = text_copy(out->hash, sizeof out->hash, a->record.password) == 0;
    pthread_mutex_unlock(&users->lock);
    return has_password;
}

/* With the lock. */
static bool is_login_token(struct users *users, const uint8_t hash[USERS_HASH_SIZE])
{
    const struct account_token *token = users_token_of_hash(users, hash);

    return token != NULL && token == &token->account->login;
}

/* With the lock. Only their deadlines tell a user's logins apart, so each gets its own
 * millisecond. */
static uint64_t next_login_time(struct users *users)
{
    const uint64_t now_ms = clock_wall_ms();

    users->last_login_ms++;
    if (users->last_login_ms < now_ms || users->last_login_ms > now_ms + LOGIN_TIME_LEAD_MS)
        users->last_login_ms = now_ms;
    return users->last_login_ms;
}

bool users_issue_timed_token(struct users *users, struct view login_token, struct token_ttl ttl,
                             char out[TIMED_TOKEN_SIZE])
{
    struct timed_token token = {.idle_ms = ttl.is_fixed ? 0 : ttl.ms};

    accounts_hash_token(login_token, token.login_hash);
    pthread_mutex_lock(&users->lock);
    token.deadline_ms = next_login_time(users) + ttl.ms;
    const bool is_issued = is_login_token(users, token.login_hash);
    if (is_issued)
        timed_token_format(&users->of_store.status, &token, out);
    pthread_mutex_unlock(&users->lock);
    return is_issued;
}

bool users_find_expired(struct users *users, struct view credentials, struct user *out)
{
    struct user u = {.has_token = true, .is_untrusted = out->is_untrusted};
    struct credentials parsed;
    struct timed_token token;

    credentials_parse(credentials, &parsed);
    pthread_mutex_lock(&users->lock);
    const bool is_authentic = timed_token_verify(&users->of_store.status, parsed.secret, &token);
    pthread_mutex_unlock(&users->lock);
    if (!is_authentic || !users_auth_enabled(users))
        return false;
    memcpy(u.token, token.login_hash, sizeof u.token);
    u.login_id = token.login_id;
    if (!users_record_use(users, &u))
        return false;
    *out = u;
    return true;
}

uint64_t users_login_of(struct users *users, const struct user *u)
{
    if (!users_auth_enabled(users))
        return AUTH_NO_LOGIN;
    pthread_mutex_lock(&users->lock);
    const bool is_login = is_login_token(users, u->token);
    pthread_mutex_unlock(&users->lock);
    return is_login ? u->login_id : AUTH_NO_LOGIN;
}
