#include "auth/users.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "auth/accounts.h"
#include "auth/credentials.h"
#include "auth/limits.h"
#include "auth/users_file.h"
#include "auth/users_private.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/text.h"
#include "wire/auth/file_users.h"
#include "wire/txn.h"

#define FIRST_KEY view_of("", 1) /* no key is empty */

struct users *users_new(void)
{
    struct users *users = xcalloc(1, sizeof *users);

    CHECK(pthread_mutex_init(&users->lock, NULL) == 0);
    return users;
}

void users_free(struct users *users)
{
    if (users == NULL)
        return;
    accounts_clear(&users->of_file);
    accounts_clear(&users->of_store);
    pthread_mutex_destroy(&users->lock);
    free(users);
}

/* ---- the sources ---- */

/* Clears *meaning. */
static void hash_meaning(struct users *users, struct bytes *meaning, uint8_t hash[USERS_HASH_SIZE])
{
    if (users->takes_certificates)
        bytes_append_text(meaning, "certificates");
    accounts_hash_token(bytes_view(meaning), hash);
    bytes_clear(meaning);
}

void users_trust_plain_clients(struct users *users)
{
    users->trusts_plain_clients = true;
}

void users_take_certificates(struct users *users, uint8_t hash[USERS_HASH_SIZE])
{
    users->takes_certificates = true;
    hash_meaning(users, &(struct bytes){.limit = BYTES_NO_LIMIT}, hash);
}

/* With the lock. Afterwards *fresh has the old table, so that it can be freed without. */
static void replace(struct accounts *table, struct accounts *fresh)
{
    const struct accounts old = *table;

    accounts_inherit(fresh, &old);
    *table = *fresh;
    *fresh = old;
}

static void collect_shadowed(void *names, const struct user_info *facts)
{
    if (facts->shadows_stored) {
        bytes_append(names, facts->name.data, facts->name.size);
        bytes_append_char(names, '\0');
    }
}

static void warn_of_shadowed(struct users *users)
{
    bytes_auto_t names = {.limit = BYTES_NO_LIMIT};

    users_visit(users, collect_shadowed, &names);
    for (struct view rest = bytes_view(&names); rest.size > 0;) {
        const char *name = (const char *)text_cut(&rest, '\0').data;

        log_warn("the users file shadows a user of the store: its token and password are disabled until the line is "
                 "removed: user=%s",
                 users_format_name(name).text);
    }
}

enum err users_load(struct users *users, const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why)
{
    struct bytes meaning = {.limit = BYTES_NO_LIMIT};
    struct accounts fresh = {};
    struct permissions read;
    enum err err = users_file_read(path, users->takes_certificates ? TOKENS_OPTIONAL : TOKENS_NEEDED, &read, why);

    if (err != 0)
        return err;
    users_file_encode(&read, &meaning);
    hash_meaning(users, &meaning, hash);
    users_file_fill(&read, &fresh);
    pthread_mutex_lock(&users->lock);
    replace(&users->of_file, &fresh);
    users->doubt = read.warning;
    users->has_file = true;
    users->is_lockout_current = false;
    pthread_mutex_unlock(&users->lock);
    accounts_clear(&fresh);
    users_file_clear(&read);
    warn_of_shadowed(users);
    return 0;
}

struct why users_file_warning(struct users *users)
{
    struct why copy;

    pthread_mutex_lock(&users->lock);
    copy = users->doubt;
    pthread_mutex_unlock(&users->lock);
    return copy;
}

/* A member that has lost its store keeps the users that it had: they are the best that it knows. */
void users_follow_store(void *context, const struct auth_update *update)
{
    struct users *users = context;
    struct accounts fresh = {};

    if (!update->status.is_known)
        return;
    if (update->is_whole)
        accounts_update(&fresh, update);
    pthread_mutex_lock(&users->lock);
    if (update->is_whole)
        replace(&users->of_store, &fresh);
    else
        accounts_update(&users->of_store, update);
    users->is_lockout_current = false;
    users->is_on = update->status.is_on;
    users->has_passwords = users->of_store.password_count > 0;
    users->has_rate_limits = users->of_store.rate_limits_count > 0;
    users->version = auth_version(update->status.revision, update->status.is_on); /* last of all */
    pthread_mutex_unlock(&users->lock);
    accounts_clear(&fresh);
}

bool users_auth_enabled(struct users *users)
{
    return users->has_file || users->is_on;
}

bool users_need_credentials(struct users *users)
{
    return users_auth_enabled(users) || users->takes_certificates;
}

bool users_have_passwords(struct users *users)
{
    return users->has_passwords;
}

bool users_have_file(struct users *users)
{
    return users->has_file;
}

bool users_have_certificates(struct users *users)
{
    return users->takes_certificates;
}

bool users_have_only_certificates(struct users *users)
{
    return users_have_certificates(users) && !users_auth_enabled(users);
}

struct auth_outside users_outside(struct users *users)
{
    struct auth_outside outside = {.has_file = users->has_file, .takes_certificates = users->takes_certificates};

    pthread_mutex_lock(&users->lock);
    outside.has_administrator = users->of_file.admin_count > 0;
    pthread_mutex_unlock(&users->lock);
    return outside;
}

uint64_t users_version(struct users *users)
{
    return users->version;
}

/* ---- accounts, with the lock. NULL: there is none ---- */

struct account *users_account_of_name(struct users *users, struct view name)
{
    struct account *a = accounts_find(&users->of_file, AUTH_USER, name);

    return a != NULL ? a : accounts_find(&users->of_store, AUTH_USER, name);
}

const struct account_token *users_token_of_hash(struct users *users, const uint8_t hash[USERS_HASH_SIZE])
{
    const struct account_token *token = accounts_find_token(&users->of_file, hash);

    if (token != NULL)
        return token;
    token = accounts_find_token(&users->of_store, hash);
    if (token != NULL && accounts_find(&users->of_file, AUTH_USER, token->account->record.name) != NULL)
        return NULL; /* the file wins the name */
    return token;
}

static struct account *account_of_token(struct users *users, const struct user *u, const struct account_token *token)
{
    if (token == NULL || !users_token_is_alive(users, token->life))
        return NULL;
    if (token == &token->account->login && auth_login_has_ended(&token->account->record, u->login_id))
        return NULL;
    return token->account;
}

static struct account *account_even_if_inactive(struct users *users, const struct user *u)
{
    if (u->is_certified && !u->has_token)
        return users_account_of_name(users, view_of_text(u->name));
    return account_of_token(users, u, users_token_of_hash(users, u->token));
}

static struct account *account_of(struct users *users, const struct user *u)
{
    struct account *a = account_even_if_inactive(users, u);

    if (a != NULL && u->is_certified && !u->has_token && accounts_is_inactive(&users->of_store, a))
        return NULL;
    return a;
}

/* ---- inactive users ---- */

bool users_is_locked_out(const struct users *users, const struct account *a)
{
    return accounts_is_inactive(&users->of_store, a) && a->token_count == 0;
}

static void append_shown_name(struct bytes *list, struct view name)
{
    char text[AUTH_NAME_MAX + 1];

    CHECK(text_copy(text, sizeof text, name) == 0);
    bytes_printf(list, "%s%s", list->size > 0 ? ", " : "", users_format_name(text).text);
}

/* With the lock. A user that the file shadows logs in with its token from the file. */
static struct why describe_lockout(struct users *users)
{
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT}, names = {.limit = BYTES_NO_LIMIT};
    struct why message = {};
    size_t count = 0;

    accounts_list(&users->of_store, &array);
    const struct account *const *accounts = (const void *)array.data;
    for (size_t i = 0; i < array.size / sizeof(struct account *); i++) {
        const struct account *a = accounts[i];

        if (users_account_of_name(users, a->record.name) != a || !users_is_locked_out(users, a))
            continue;
        if (count++ < LOCKOUT_NAMES_MAX)
            append_shown_name(&names, a->record.name);
    }
    if (count > 0)
        why_printf(
            &message,
            "inactive users from etcd cannot log in: %.*s%s (%zu in total); remove those that are not needed, then "
            "run \"raftctl auth enable\"",
            (int)names.size, (const char *)names.data, count > LOCKOUT_NAMES_MAX ? ", ..." : "", count);
    return message;
}

struct why users_lockout(struct users *users)
{
    struct why copy;

    if (!users->has_file) /* authentication is disabled, or the store has activated all users */
        return (struct why){};
    pthread_mutex_lock(&users->lock);
    if (!users->is_lockout_current)
        users->lockout = describe_lockout(users);
    users->is_lockout_current = true;
    copy = users->lockout;
    pthread_mutex_unlock(&users->lock);
    return copy;
}

/* ---- the last administrator ---- */

bool users_can_administer(struct users *users, const struct account *a)
{
    return a->is_admin && (a->token_count > 0 || a->record.password.size > 0 || users->takes_certificates);
}

/* Whether the store has other permanent administrators than `leaving`, and all are shadowed by the
 * file, or inactive. */
static bool others_are_hidden(struct users *users, const struct account *leaving)
{
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT};
    const struct account *const *accounts = NULL;
    size_t others = 0, hidden = 0;

    accounts_list(&users->of_store, &array);
    accounts = (const void *)array.data;
    for (size_t i = 0; i < array.size / sizeof(struct account *); i++) {
        if (accounts[i] == leaving || accounts[i]->expires_ms != 0 || !users_can_administer(users, accounts[i]))
            continue;
        others++;
        hidden += users_is_locked_out(users, accounts[i]) ||
                  users_account_of_name(users, accounts[i]->record.name) != accounts[i];
    }
    return others > 0 && hidden == others;
}

static bool ends_administration(struct users *users, const struct account *a, const struct auth_change *change)
{
    if (change->kind == AUTH_USER_REVOKE)
        return auth_names_have(change->roles, view_of_text(AUTH_ROOT));
    if (change->kind == AUTH_USER_SET_PASSWORD)
        return change->password.size == 0 && a->token_count == 0 && !users->takes_certificates;
    return change->kind == AUTH_USER_REMOVE;
}

bool users_leaves_only_shadowed_administrators(struct users *users, const struct auth_change *change)
{
    const struct account *a = NULL;
    bool is_last = false;

    if (!users->has_file)
        return false;
    pthread_mutex_lock(&users->lock);
    a = users_account_of_name(users, change->name);
    if (users->of_file.admin_count == 0 && a != NULL && users_can_administer(users, a))
        is_last = ends_administration(users, a, change) && others_are_hidden(users, a);
    pthread_mutex_unlock(&users->lock);
    return is_last;
}

/* ---- who a client is ---- */

void users_hash_token(struct view token, uint8_t hash[USERS_HASH_SIZE])
{
    accounts_hash_token(token, hash);
}

/* Leaves *u unchanged unless the timed token is valid. */
static void resolve_timed_token(struct users *users, struct view text, struct user *u)
{
    struct timed_token token;

    pthread_mutex_lock(&users->lock);
    if (timed_token_use(&users->of_store.status, &users->token_uses, text, clock_wall_ms(), &token)) {
        memcpy(u->token, token.login_hash, sizeof u->token);
        u->login_id = token.login_id;
    }
    pthread_mutex_unlock(&users->lock);
}

static struct user user_of_credentials(struct users *users, struct view text)
{
    struct user u = {.has_token = text.size > 0, .login_id = AUTH_ALL_LOGINS};
    struct credentials credentials;

    credentials_parse(text, &credentials);
    if (credentials.secret.size > 0) /* even if the file has the hash of the empty token */
        accounts_hash_token(credentials.secret, u.token);
    if (timed_token_has_form(credentials.secret))
        resolve_timed_token(users, credentials.secret, &u);
    u.may_have_password = credentials.name.size > 0;
    return u;
}

static struct user user_of_certificate(const struct certificate *certificate)
{
    struct user u = {.is_certified = certificate->error == NULL, .certificate_error = certificate->error};

    memcpy(u.name, certificate->name, sizeof u.name);
    return u;
}

static bool may_without_users(struct users *users, const struct user *u)
{
    if (!users->takes_certificates)
        return !u->is_untrusted;
    return u->is_certified || users->trusts_plain_clients;
}

bool users_turn_away(struct users *users, const struct user *u)
{
    return u->is_untrusted && !users_need_credentials(users);
}

/* Takes the lock only if authentication is enabled. It may be disabled during the wait for the
 * lock, which also invalidates all login tokens. */
static bool lock_if_enabled(struct users *users)
{
    if (!users_auth_enabled(users))
        return false;
    pthread_mutex_lock(&users->lock);
    if (users_auth_enabled(users))
        return true;
    pthread_mutex_unlock(&users->lock);
    return false;
}

bool users_is_authenticated(struct users *users, const struct user *u)
{
    if (!lock_if_enabled(users))
        return false;
    const bool has_account = account_of(users, u) != NULL;
    pthread_mutex_unlock(&users->lock);
    return has_account;
}

bool users_record_use(struct users *users, struct user *u)
{
    struct account *a = NULL;

    if (!lock_if_enabled(users))
        return may_without_users(users, u);
    if (u->is_certified && u->has_token) { /* it was identified before tokens counted */
        u->is_certified = false;
        u->name[0] = '\0';
    }
    const struct account_token *token = u->is_certified ? NULL : users_token_of_hash(users, u->token);
    if (token != NULL)
        u->expires_ms = token->life.expires_ms;
    a = u->is_certified ? account_of(users, u) : account_of_token(users, u, token);
    if (a != NULL) {
        a->last_use_s = time(NULL);
        accounts_record_token_use(a, u->token, a->last_use_s);
        CHECK(text_copy(u->name, sizeof u->name, a->record.name) == 0);
    }
    pthread_mutex_unlock(&users->lock);
    return a != NULL;
}

bool users_find(struct users *users, struct view credentials, struct user *out)
{
    *out = user_of_credentials(users, credentials);
    return users_record_use(users, out);
}

bool users_log_in(struct users *users, const char *login_token, struct user *u)
{
    const bool is_untrusted = u->is_untrusted;

    *u = user_of_credentials(users, view_of_text(login_token));
    u->is_untrusted = is_untrusted;
    if (u->login_id == AUTH_ALL_LOGINS) /* the client does not have the login token */
        u->login_id = AUTH_NO_LOGIN;
    return users_record_use(users, u);
}

/* A token is kept even while none counts: authentication may be enabled before the request is
 * served. */
bool users_identify(struct users *users, struct view credentials, const struct certificate *certificate,
                    struct user *out)
{
    const bool has_token = credentials.size > 0;

    if (certificate == NULL || (has_token && users_auth_enabled(users)))
        return users_find(users, credentials, out);
    *out = user_of_certificate(certificate);
    out->has_token = has_token;
    if (out->is_certified) {
        const struct user by_token = user_of_credentials(users, credentials);

        memcpy(out->token, by_token.token, sizeof out->token);
        out->login_id = by_token.login_id;
        out->may_have_password = by_token.may_have_password;
    }
    return users_record_use(users, out);
}

bool users_would_administer(struct users *users, const struct user *u)
{
    const struct account *a = NULL;
    bool is_admin = false;

    pthread_mutex_lock(&users->lock);
    a = account_even_if_inactive(users, u);
    is_admin = a != NULL && a->is_admin;
    pthread_mutex_unlock(&users->lock);
    return is_admin;
}

/* A password is easily guessed from a hash without salt. Its form does not tell it from a token,
 * and this member may not know yet that any user has one. */
void users_append_token_hash(struct users *users, const struct user *u, struct bytes *out)
{
    uint8_t hash[USERS_HASH_SIZE];

    memcpy(hash, u->token, sizeof hash);
    if (u->may_have_password) {
        pthread_mutex_lock(&users->lock);
        if (users_token_of_hash(users, hash) == NULL)
            memset(hash, 0xff, sizeof hash); /* a wrong token: it wins over a certificate */
        pthread_mutex_unlock(&users->lock);
    }
    bytes_append(out, hash, sizeof hash);
}

const char *users_proven_name(const struct user *u)
{
    return u != NULL && u->certificate_error == NULL ? u->name : "";
}

struct formatted_name users_format_name(const char *name)
{
    return certificate_format_name(name);
}

struct formatted_name users_log_name(const struct user *u)
{
    const char *name = users_proven_name(u);

    return certificate_format_name(name[0] != '\0' ? name : "-");
}

/* ---- what a user may do ---- */

/* With the lock. */
static bool account_may(struct users *users, const struct account *a, enum permission_type permission,
                        struct key_extent keys)
{
    if (a == NULL)
        return false;
    if (permission == PERMISSION_STATUS || a->is_admin)
        return true;
    if (permission == PERMISSION_ADMIN)
        return false;
    return accounts_may(&users->of_store, a, permission, keys); /* the file has no role but root */
}

static bool may(struct users *users, const struct user *u, enum permission_type permission, struct key_extent keys)
{
    bool has_permission = false;

    if (!lock_if_enabled(users))
        return may_without_users(users, u);
    struct account *a = account_of(users, u);
    if (a != NULL) /* an open watch sends no requests, but is checked at each tick */
        accounts_record_token_use(a, u->token, time(NULL));
    has_permission = account_may(users, a, permission, keys);
    pthread_mutex_unlock(&users->lock);
    return has_permission;
}

bool users_may_range(struct users *users, const struct user *u, enum permission_type permission, struct view begin,
                     struct view end)
{
    const bool has_end = end.size > 0 && !view_equal(end, TXN_END_OF_KEYS);
    const struct key_extent keys = {begin.size > 0 ? begin : FIRST_KEY, {end, has_end ? BOUND_BEFORE : BOUND_NONE}};

    return may(users, u, permission, keys);
}

bool users_may_key(struct users *users, const struct user *u, enum permission_type permission, struct view key)
{
    if (key.size == 0)
        return users_may(users, u, permission, ALL_KEYS);
    return may(users, u, permission, (struct key_extent){key, {key, BOUND_AFTER}});
}

bool users_may(struct users *users, const struct user *u, enum permission_type permission, struct view prefix)
{
    uint8_t end[COMMAND_KEY_MAX];

    if (prefix.size > sizeof end) /* a permission for a shorter prefix includes it */
        prefix.size = sizeof end;
    return users_may_range(users, u, permission, prefix, txn_prefix_end(prefix, end));
}

void users_list_ranges(struct users *users, const struct user *u, enum permission_type permission, struct bytes *list)
{
    const enum auth_access access = permission == PERMISSION_READ ? AUTH_READ : AUTH_WRITE;
    const struct account *a = NULL;

    if (users_may(users, u, PERMISSION_ADMIN, NO_KEY)) {
        auth_permissions_append(list, &(struct auth_permission){access, FIRST_KEY, TXN_END_OF_KEYS});
        return;
    }
    if (!users_auth_enabled(users))
        return;
    pthread_mutex_lock(&users->lock);
    a = account_of(users, u);
    if (a != NULL)
        accounts_list_ranges(&users->of_store, a, permission, list);
    pthread_mutex_unlock(&users->lock);
}

/* With the lock. */
static struct rate_limits rate_limits_of(struct users *users, struct view name)
{
    const struct account *a = accounts_find(&users->of_store, AUTH_RATE_LIMITS, name);

    return a != NULL ? a->record.limits : (struct rate_limits){};
}

struct rate_limits users_rate_limits(struct users *users, const struct user *u)
{
    struct rate_limits limits = {};

    if (!users->has_rate_limits)
        return limits;
    pthread_mutex_lock(&users->lock);
    limits = rate_limits_of(users, view_of_text(users_proven_name(u)));
    pthread_mutex_unlock(&users->lock);
    return limits;
}

/* ---- for administrators ---- */

/* With the lock. */
static enum user_source source_of(struct users *users, struct view name)
{
    if (accounts_find(&users->of_file, AUTH_USER, name) != NULL)
        return USER_OF_FILE;
    return accounts_find(&users->of_store, AUTH_USER, name) != NULL ? USER_OF_STORE : USER_OF_NOWHERE;
}

/* With the lock. */
static bool visit_name(struct users *users, struct view name, users_visitor *visit, void *context)
{
    const struct account *a = users_account_of_name(users, name);
    struct user_info facts = {.name = name, .source = source_of(users, name), .limits = rate_limits_of(users, name)};

    if (a == NULL && accounts_find(&users->of_store, AUTH_RATE_LIMITS, name) == NULL)
        return false;
    if (a != NULL) {
        facts.shadows_stored = facts.source == USER_OF_FILE && accounts_find(&users->of_store, AUTH_USER, name) != NULL;
        facts.is_inactive = accounts_is_inactive(&users->of_store, a);
        facts.roles = a->record.roles;
        facts.permissions = a->record.permissions;
        facts.token_count = a->token_count;
        facts.has_password = a->record.password.size > 0;
        facts.last_use_s = a->last_use_s;
        facts.is_rotating = facts.source == USER_OF_STORE && a->token_count > 1;
        facts.old_token_use_s = facts.is_rotating ? a->tokens[0].last_use_s : 0;
        facts.new_token_use_s = facts.is_rotating ? a->tokens[1].last_use_s : 0;
        facts.token_life = a->token_count > 0 ? a->tokens[0].life : (struct token_life){};
        facts.new_token_life = facts.is_rotating ? a->tokens[1].life : (struct token_life){};
    }
    visit(context, &facts);
    return true;
}

bool users_visit_one(struct users *users, struct view name, users_visitor *visit, void *context)
{
    bool is_there = false;

    pthread_mutex_lock(&users->lock);
    is_there = visit_name(users, name, visit, context);
    pthread_mutex_unlock(&users->lock);
    return is_there;
}

static int compare_names(const void *a, const void *b)
{
    const struct account *x = *(const struct account *const *)a, *y = *(const struct account *const *)b;

    return view_compare(x->record.name, y->record.name);
}

/* With the lock. Appends the names of all accounts as a sorted list, each once. */
static void list_names(struct users *users, struct bytes *names)
{
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT};
    const struct account *const *accounts = NULL;
    size_t count = 0;

    accounts_list(&users->of_file, &array);
    accounts_list(&users->of_store, &array);
    accounts = (const void *)array.data;
    count = array.size / sizeof(struct account *);
    if (count > 0)
        qsort(array.data, count, sizeof(struct account *), compare_names);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && compare_names(&accounts[i - 1], &accounts[i]) == 0)
            continue;
        bytes_append(names, accounts[i]->record.name.data, accounts[i]->record.name.size);
        bytes_append_char(names, '\0');
    }
}

/* Requests get the lock between two names, since a visit of very many takes long. */
void users_visit(struct users *users, users_visitor *visit, void *context)
{
    bytes_auto_t names = {.limit = BYTES_NO_LIMIT};

    pthread_mutex_lock(&users->lock);
    list_names(users, &names);
    pthread_mutex_unlock(&users->lock);
    for (struct view rest = bytes_view(&names); rest.size > 0;)
        (void)users_visit_one(users, text_cut(&rest, '\0'), visit, context);
}

static void append_file_user(void *list, const struct user_info *info)
{
    const struct file_user user = {
        .name = info->name, .roles = info->roles, .permissions = info->permissions, .has_token = info->token_count > 0};

    if (info->source == USER_OF_FILE)
        file_users_append(list, &user);
}

void users_list_file(struct users *users, struct bytes *list)
{
    users_visit(users, append_file_user, list);
}

enum user_source users_source_of(struct users *users, struct view name)
{
    enum user_source source;

    pthread_mutex_lock(&users->lock);
    source = source_of(users, name);
    pthread_mutex_unlock(&users->lock);
    return source;
}
