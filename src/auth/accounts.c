/* Tokens are compared by their hashes, so the time of a comparison tells nothing about a token.
 *
 * The token of a login is an HMAC that each member can make for itself. It is made when its user
 * changes, and then found as any other token is. So a login writes nothing, and a request costs no
 * HMAC. */
#include "auth/accounts.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/search_tree.h"
#include "base/text.h"

#define ROTATION_TOKENS 2

/* ---- tokens ---- */

static EVP_MD *sha256; /* EVP_sha256 would have OpenSSL search its providers for each hash */

static void fetch_sha256(void)
{
    sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
    CHECK_ALLOC(sha256 != NULL);
}

void accounts_hash_token(struct view token, uint8_t hash[AUTH_TOKEN_HASH_SIZE])
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, fetch_sha256);
    CHECK_ALLOC(EVP_Digest(token.data, token.size, hash, NULL, sha256, NULL) == 1);
}

bool accounts_is_inactive(const struct accounts *all, const struct account *user)
{
    return auth_user_is_inactive(&user->record, all->status.inactive_revision);
}

/* The two numbers end it with a new password or a new user of the name, and when authentication
 * is disabled. */
bool accounts_login_token(const struct accounts *all, const struct account *user, char token[ACCOUNT_LOGIN_TOKEN_SIZE])
{
    const struct auth_status *status = &all->status;
    const struct view name = user->record.name;
    uint8_t message[2 * 8 + AUTH_NAME_MAX], mac[EVP_MAX_MD_SIZE];

    if (user->record.password.size == 0 || !status->has_login_key || accounts_is_inactive(all, user))
        return false;
    CHECK(name.size <= AUTH_NAME_MAX);
    codec_put_u64(message, user->record.generation);
    codec_put_u64(message + 8, status->disabled_revision);
    memcpy(message + 16, name.data, name.size);
    CHECK_ALLOC(HMAC(EVP_sha256(), status->login_key, sizeof status->login_key, message, 16 + name.size, mac, NULL) !=
                NULL);
    text_hex(token, mac, AUTH_TOKEN_HASH_SIZE);
    return true;
}

static int compare_tokens(const void *a, const void *b)
{
    const struct account_token *x = a, *y = b;

    return memcmp(x->hash, y->hash, sizeof x->hash);
}

/* A hash that two users have counts for the first. */
static void add_token(struct accounts *all, struct account *user, struct account_token *token)
{
    struct account_token *const *found = tsearch(token, &all->by_token, compare_tokens);

    CHECK_ALLOC(found != NULL);
    token->account = *found == token ? user : NULL;
    all->expiring_count += token->account != NULL && token->life.expires_ms != 0;
}

static void remove_token(struct accounts *all, struct account_token *token)
{
    if (token->account == NULL)
        return;
    CHECK(tdelete(token, &all->by_token, compare_tokens) != NULL);
    all->expiring_count -= token->life.expires_ms != 0;
    token->account = NULL;
}

static void renew_login(struct accounts *all, struct account *user)
{
    char token[ACCOUNT_LOGIN_TOKEN_SIZE];

    remove_token(all, &user->login);
    if (!accounts_login_token(all, user, token))
        return;
    accounts_hash_token(view_of_text(token), user->login.hash);
    add_token(all, user, &user->login);
}

const struct account_token *accounts_find_token(const struct accounts *all, const uint8_t hash[AUTH_TOKEN_HASH_SIZE])
{
    struct account_token wanted;
    struct account_token *const *found = NULL;

    memcpy(wanted.hash, hash, sizeof wanted.hash);
    found = tfind(&wanted, &all->by_token, compare_tokens);
    return found != NULL ? *found : NULL;
}

void accounts_record_token_use(struct account *user, const uint8_t hash[AUTH_TOKEN_HASH_SIZE], int64_t time_s)
{
    if (user->token_count > ROTATION_TOKENS) /* a user of the file, which has no rotations */
        return;
    for (unsigned i = 0; i < user->token_count; i++)
        if (memcmp(user->tokens[i].hash, hash, AUTH_TOKEN_HASH_SIZE) == 0)
            user->tokens[i].last_use_s = time_s;
}

/* ---- one account ---- */

/* Copies the bytes to *room, which moves on. */
static struct view keep(struct view bytes, uint8_t **room)
{
    const struct view copy = view_of(*room, bytes.size);

    if (bytes.size > 0)
        memcpy(*room, bytes.data, bytes.size);
    *room += bytes.size;
    return copy;
}

static struct account *new_account(const struct auth_record *r, struct view tokens)
{
    struct account *a = xcalloc(1, sizeof *a + r->name.size + r->permissions.size + r->roles.size + r->password.size +
                                       r->ended_logins.size);
    uint8_t *room = a->bytes;

    a->record = (struct auth_record){.kind = r->kind, .generation = r->generation, .limits = r->limits};
    a->record.name = keep(r->name, &room);
    a->record.permissions = keep(r->permissions, &room);
    a->record.roles = keep(r->roles, &room);
    a->record.password = keep(r->password, &room);
    a->record.ended_logins = keep(r->ended_logins, &room);
    a->expires_ms = auth_user_expires_ms(r);
    key_set_init(&a->readable, a->record.permissions, PERMISSION_READ);
    key_set_init(&a->writable, a->record.permissions, PERMISSION_WRITE);
    a->is_admin = auth_names_have(a->record.roles, view_of_text(AUTH_ROOT));
    a->token_count = (unsigned)(tokens.size / AUTH_TOKEN_HASH_SIZE);
    if (a->token_count > 0)
        a->tokens = xcalloc(a->token_count, sizeof *a->tokens);
    for (size_t i = 0; i < a->token_count; i++) {
        memcpy(a->tokens[i].hash, tokens.data + i * AUTH_TOKEN_HASH_SIZE, AUTH_TOKEN_HASH_SIZE);
        a->tokens[i].life = i == 0 ? r->token_life : r->new_token_life;
    }
    return a;
}

static void inherit_uses(struct account *heir, const struct account *old)
{
    heir->last_use_s = old->last_use_s;
    for (unsigned i = 0; i < old->token_count; i++)
        accounts_record_token_use(heir, old->tokens[i].hash, old->tokens[i].last_use_s);
}

static void free_account(void *account)
{
    struct account *a = account;

    key_set_clear(&a->readable);
    key_set_clear(&a->writable);
    free(a->tokens);
    free(a);
}

/* ---- the table ---- */

/* The record is the first field of an account, so it can stand for one in a search. */
static int compare_records(const void *a, const void *b)
{
    const struct auth_record *x = a, *y = b;

    return x->kind != y->kind ? (int)x->kind - (int)y->kind : view_compare(x->name, y->name);
}

struct account *accounts_find(const struct accounts *all, enum auth_kind kind, struct view name)
{
    const struct auth_record wanted = {.kind = kind, .name = name};
    struct account *const *found = tfind(&wanted, &all->by_name, compare_records);

    return found != NULL ? *found : NULL;
}

static void add_account(struct accounts *all, struct account *a)
{
    CHECK_ALLOC(tsearch(a, &all->by_name, compare_records) != NULL);
    for (unsigned i = 0; i < a->token_count; i++)
        add_token(all, a, &a->tokens[i]);
    renew_login(all, a);
    all->password_count += a->record.password.size > 0;
    all->rate_limits_count += a->record.kind == AUTH_RATE_LIMITS;
    all->admin_count += a->is_admin;
}

static void remove_account(struct accounts *all, struct account *a)
{
    if (a == NULL)
        return;
    all->password_count -= a->record.password.size > 0;
    all->rate_limits_count -= a->record.kind == AUTH_RATE_LIMITS;
    all->admin_count -= a->is_admin;
    remove_token(all, &a->login);
    for (unsigned i = 0; i < a->token_count; i++)
        remove_token(all, &a->tokens[i]);
    CHECK(tdelete(a, &all->by_name, compare_records) != NULL);
    free_account(a);
}

void accounts_put(struct accounts *all, const struct auth_record *record, struct view tokens)
{
    struct account *old = accounts_find(all, record->kind, record->name);
    struct account *fresh = new_account(record, tokens);

    if (old != NULL)
        inherit_uses(fresh, old);
    remove_account(all, old);
    add_account(all, fresh);
}

static void put_stored(struct accounts *all, const struct auth_record *record)
{
    bytes_auto_t tokens = {.limit = BYTES_NO_LIMIT};

    bytes_append(&tokens, record->token.data, record->token.size);
    bytes_append(&tokens, record->new_token.data, record->new_token.size);
    accounts_put(all, record, bytes_view(&tokens));
}

static void append_account(const void *node, VISIT visit, void *array)
{
    if (visit == postorder || visit == leaf)
        bytes_append(array, node, sizeof(struct account *));
}

void accounts_list(const struct accounts *all, struct bytes *array)
{
    twalk_r(all->by_name, append_account, array);
}

static void visit_to_renew_login(const void *node, VISIT visit, void *all)
{
    if (visit == postorder || visit == leaf)
        renew_login(all, *(struct account *const *)node);
}

static bool changes_logins(const struct auth_status *old, const struct auth_status *next)
{
    if (old->inactive_revision != next->inactive_revision)
        return true;
    if (old->disabled_revision != next->disabled_revision || old->has_login_key != next->has_login_key)
        return true;
    return memcmp(old->login_key, next->login_key, sizeof old->login_key) != 0;
}

void accounts_update(struct accounts *all, const struct auth_update *update)
{
    const bool has_other_logins = changes_logins(&all->status, &update->status);
    struct view rest = update->records;
    struct auth_item item;

    all->status = update->status;
    if (has_other_logins)
        twalk_r(all->by_name, visit_to_renew_login, all);
    while (auth_update_take(&rest, &item)) {
        if (item.is_removed)
            remove_account(all, accounts_find(all, item.record.kind, item.record.name));
        else
            put_stored(all, &item.record);
    }
}

static void visit_to_inherit(const void *node, VISIT visit, void *all)
{
    const struct account *old = *(struct account *const *)node;
    struct account *heir = NULL;

    if ((visit != postorder && visit != leaf) || old->last_use_s == 0)
        return;
    heir = accounts_find(all, old->record.kind, old->record.name);
    if (heir != NULL)
        inherit_uses(heir, old);
}

void accounts_inherit(struct accounts *all, const struct accounts *old)
{
    twalk_r(old->by_name, visit_to_inherit, all);
}

static void leave_to_account(void *)
{
}

void accounts_clear(struct accounts *all)
{
    tdestroy(all->by_token, leave_to_account);
    tdestroy(all->by_name, free_account);
    *all = (struct accounts){};
}

/* ---- permissions ---- */

/* The next role in *roles that has a record; NULL: there is none. */
static const struct account *take_role(const struct accounts *all, struct view *roles)
{
    const struct account *role = NULL;
    struct view name;

    while (role == NULL && auth_names_take(roles, &name))
        role = accounts_find(all, AUTH_ROLE, name);
    return role;
}

static const struct key_set *keys_of(const struct account *a, enum permission_type permission)
{
    return permission == PERMISSION_READ ? &a->readable : &a->writable;
}

static bool roles_cover_together(const struct accounts *all, const struct account *user,
                                 enum permission_type permission, struct key_extent keys)
{
    bytes_auto_t extents = {.limit = BYTES_NO_LIMIT};
    struct view roles = user->record.roles;

    for (const struct account *a = user; a != NULL; a = take_role(all, &roles))
        key_set_collect(keys_of(a, permission), keys, &extents);
    return key_extents_cover(&extents, keys);
}

/* Permissions add up: one role may continue where another ends. One pass over the roles decides
 * nearly every request, and allocates nothing. */
bool accounts_may(const struct accounts *all, const struct account *user, enum permission_type permission,
                  struct key_extent keys)
{
    const struct key_bound begin = {keys.begin, BOUND_BEFORE};
    struct key_bound reach = begin;
    struct view roles = user->record.roles;

    for (const struct account *a = user; a != NULL; a = take_role(all, &roles)) {
        reach = key_set_reach(keys_of(a, permission), reach);
        /* An empty range needs the permission for its beginning. */
        if (key_bound_compare(reach, keys.end) >= 0 && key_bound_compare(reach, begin) > 0)
            return true;
    }
    return key_bound_compare(reach, begin) > 0 && roles_cover_together(all, user, permission, keys);
}

static void append_ranges(struct view permissions, enum permission_type permission, struct bytes *array)
{
    struct auth_permission p;

    while (auth_permissions_take(&permissions, &p)) {
        if (!key_set_access_gives(p.access, permission))
            continue;
        p.access = permission == PERMISSION_READ ? AUTH_READ : AUTH_WRITE;
        bytes_append(array, &p, sizeof p);
    }
}

static int compare_permissions(const void *a, const void *b)
{
    return auth_permission_compare(a, b);
}

void accounts_list_ranges(const struct accounts *all, const struct account *user, enum permission_type permission,
                          struct bytes *list)
{
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT};
    struct view roles = user->record.roles;
    const struct auth_permission *ranges = NULL;
    size_t count = 0;

    for (const struct account *a = user; a != NULL; a = take_role(all, &roles))
        append_ranges(a->record.permissions, permission, &array);
    ranges = (const void *)array.data;
    count = array.size / sizeof *ranges;
    if (count > 0)
        qsort(array.data, count, sizeof *ranges, compare_permissions);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || auth_permission_compare(&ranges[i - 1], &ranges[i]) != 0)
            auth_permissions_append(list, &ranges[i]);
}
