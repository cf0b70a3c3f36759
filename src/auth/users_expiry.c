/* Tokens with a lifetime: the time by which they expire, and the warnings before they do.
 *
 * The member's wall clock plays no part. The table is told the cluster's time, and advances it by
 * the monotonic clock, so tokens also expire on a member that has lost its leader. */
#include <pthread.h>
#include <sys/param.h>

#include "auth/limits.h"
#include "auth/users_private.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"

/* ---- the time ---- */

/* With the lock. 0: unknown. */
static uint64_t read_time(const struct users *users)
{
    if (!users->knows_time)
        return 0;
    return MAX((uint64_t)((int64_t)clock_now_ms() + users->time_offset_ms), users->time_floor_ms);
}

void users_set_time(struct users *users, uint64_t time_ms)
{
    if (time_ms == 0)
        return;
    pthread_mutex_lock(&users->lock);
    const uint64_t before_ms = read_time(users);
    users->time_floor_ms = before_ms <= time_ms + TOKEN_TIME_SETBACK_MS ? before_ms : 0;
    users->time_offset_ms = (int64_t)time_ms - (int64_t)clock_now_ms();
    users->knows_time = true;
    pthread_mutex_unlock(&users->lock);
}

uint64_t users_time(struct users *users)
{
    pthread_mutex_lock(&users->lock);
    const uint64_t time_ms = read_time(users);
    pthread_mutex_unlock(&users->lock);
    return time_ms;
}

bool users_need_time(struct users *users)
{
    if (users->knows_time)
        return false;
    pthread_mutex_lock(&users->lock);
    const bool has_expiring = users->of_store.expiring_count > 0;
    pthread_mutex_unlock(&users->lock);
    return has_expiring;
}

/* ---- expiry ---- */

bool users_token_is_alive(const struct users *users, struct token_life life)
{
    if (life.expires_ms == 0)
        return true;
    return users->knows_time && !auth_token_has_expired(life, read_time(users));
}

bool users_has_expired(struct users *users, const struct user *u)
{
    return u->expires_ms != 0 && users_time(users) >= u->expires_ms;
}

struct why users_explain_expiry(const struct user *u)
{
    struct why why;

    why_printf(&why, "the token expired at %s: an administrator can issue a new one with raftctl user rotate",
               timestamp_of(u->expires_ms).text);
    return why;
}

/* ---- warnings ---- */

struct expiry {
    const struct account *user; /* NULL: none was found */
    uint64_t time_ms;
};

struct search {
    struct users *users;
    uint64_t now_ms;
    struct expiry first_token;
    size_t token_count;
    struct expiry last_administrator;
    bool has_permanent_administrator;
};

static bool deserves_warning(const struct account_token *token, uint64_t now_ms)
{
    if (token->life.ttl_ms < TOKEN_WARNING_TTL_MIN_MS || token->last_use_s == 0 || now_ms >= token->life.expires_ms)
        return false;
    return token->life.expires_ms - now_ms <= MIN(token->life.ttl_ms / TOKEN_WARNING_PARTS, TOKEN_WARNING_MAX_MS);
}

static void examine_tokens(struct search *s, const struct account *a)
{
    for (const struct account_token *token = a->tokens; token < a->tokens + a->token_count; token++) {
        if (!deserves_warning(token, s->now_ms))
            continue;
        if (s->token_count++ == 0 || token->life.expires_ms < s->first_token.time_ms)
            s->first_token = (struct expiry){a, token->life.expires_ms};
    }
}

static void examine_administrator(struct search *s, const struct account *a)
{
    if (a->expires_ms == 0 && users_can_administer(s->users, a))
        s->has_permanent_administrator = true;
    if (a->expires_ms > s->last_administrator.time_ms)
        s->last_administrator = (struct expiry){a, a->expires_ms};
}

/* With the lock. */
static void examine_stored_users(struct search *s)
{
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT};

    accounts_list(&s->users->of_store, &array);
    const struct account *const *accounts = (const void *)array.data;
    for (size_t i = 0; i < array.size / sizeof(struct account *); i++) {
        const struct account *a = accounts[i];

        if (a->record.kind != AUTH_USER || accounts_find(&s->users->of_file, AUTH_USER, a->record.name) != NULL)
            continue;
        if (a->token_count > 0)
            examine_tokens(s, a);
        if (a->is_admin && !users_is_locked_out(s->users, a))
            examine_administrator(s, a);
    }
}

static struct formatted_name name_of(const struct account *a)
{
    char text[AUTH_NAME_MAX + 1];

    CHECK(text_copy(text, sizeof text, a->record.name) == 0);
    return users_format_name(text);
}

static struct expiry_warnings describe(const struct search *s)
{
    const struct expiry token = s->first_token, administrator = s->last_administrator;
    struct expiry_warnings warnings = {};

    if (token.user != NULL)
        why_printf(&warnings.of_token,
                   "the token of %s is in use and expires at %s (%zu expiring soon in total): replace it with "
                   "\"raftctl user rotate\", and finish the rotation",
                   name_of(token.user).text, timestamp_of(token.time_ms).text, s->token_count);
    if (administrator.user != NULL && !s->has_permanent_administrator)
        why_printf(&warnings.of_administrators,
                   "the last administrator's token, that of %s, is valid only until %s: add an administrator whose "
                   "token has no TTL, with \"raftctl user add NAME admin\" or in a users file",
                   name_of(administrator.user).text, timestamp_of(administrator.time_ms).text);
    return warnings;
}

struct expiry_warnings users_expiry_warnings(struct users *users)
{
    struct search s = {.users = users};

    pthread_mutex_lock(&users->lock);
    s.now_ms = read_time(users);
    s.has_permanent_administrator = users->of_file.admin_count > 0;
    if (users->of_store.expiring_count > 0 && users_auth_enabled(users))
        examine_stored_users(&s);
    const struct expiry_warnings warnings = describe(&s);
    pthread_mutex_unlock(&users->lock);
    return warnings;
}
