#include "wire/auth/auth.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/err.h"
#include "base/options.h"
#include "base/text.h"
#include "wire/content.h"

bool auth_name_is_valid(struct view name)
{
    return name.size > 0 && name.size <= AUTH_NAME_MAX && memchr(name.data, 0, name.size) == NULL;
}

bool auth_is_root(struct view name)
{
    return view_equal(name, view_of_text(AUTH_ROOT));
}

/* ---- modes ---- */

enum auth_mode auth_mode_of_options(const struct options *o)
{
    if (o->users != NULL)
        return AUTH_MODE_USERS;
    return o->tls_client_ca != NULL ? AUTH_MODE_CERTIFICATES : AUTH_MODE_NONE;
}

bool auth_mode_needs_credentials(enum auth_mode mode)
{
    return mode == AUTH_MODE_CERTIFICATES || mode == AUTH_MODE_USERS;
}

/* Certificates alone do not replace users: each certificate would have all permissions. */
bool auth_mode_is_weaker(enum auth_mode given, enum auth_mode required)
{
    return auth_mode_needs_credentials(required) && given < required;
}

const char *auth_mode_name(enum auth_mode mode)
{
    static const char *const names[] = {[AUTH_MODE_NONE] = "none",
                                        [AUTH_MODE_CERTIFICATES] = "certificates",
                                        [AUTH_MODE_USERS] = "users",
                                        [AUTH_MODE_UNKNOWN] = "unknown"};

    return names[mode];
}

enum auth_mode auth_mode_of_name(struct view name)
{
    for (enum auth_mode mode = AUTH_MODE_NONE; mode < AUTH_MODE_UNKNOWN; mode++)
        if (view_equal(name, view_of_text(auth_mode_name(mode))))
            return mode;
    return AUTH_MODE_UNKNOWN;
}

const char *auth_mode_option(enum auth_mode mode)
{
    CHECK(auth_mode_needs_credentials(mode));
    return mode == AUTH_MODE_USERS ? advice("-users") : advice("-tls-client-ca");
}

enum err auth_mode_check(enum auth_mode required, const struct options *o, struct why *why)
{
    if (!auth_mode_is_weaker(auth_mode_of_options(o), required) || o->ignore_backup_auth)
        return 0;
    return why_set(why, ERR_REFUSED,
                   "the cluster's data has required authentication: start this server with %s FILE, or with "
                   "-ignore-backup-auth to drop the requirement",
                   auth_mode_option(required));
}

enum auth_mode auth_mode_to_record(enum auth_mode recorded, const struct options *o)
{
    /* etcd starts when its flags for client certificates are removed. */
    const bool is_by_etcd_flags = o->users == NULL && o->tls_policy.needs_certificate;
    const enum auth_mode given = is_by_etcd_flags ? AUTH_MODE_NONE : auth_mode_of_options(o);

    if (o->ignore_backup_auth)
        return given;
    if (given == AUTH_MODE_NONE || auth_mode_is_weaker(given, recorded))
        return recorded;
    return given;
}

/* ---- permissions ---- */

/* As a key it is the least of all, and as an end it is no bound. */
static struct view one_zero(void)
{
    return view_of("", 1);
}

bool auth_permission_is_valid(const struct auth_permission *p)
{
    if (p->access != AUTH_READ && p->access != AUTH_WRITE && p->access != AUTH_READWRITE)
        return false;
    if (p->key.size == 0 || p->key.size > RECORD_KEY_MAX || p->end.size > RECORD_KEY_MAX)
        return false;
    if (p->end.size == 0 || view_equal(p->end, one_zero()))
        return true;
    return view_compare(p->key, p->end) < 0;
}

struct auth_permission auth_permission_of_prefix(enum auth_access access, struct view prefix,
                                                 uint8_t end[COMMAND_KEY_MAX])
{
    struct auth_permission p = {.access = access, .key = prefix.size > 0 ? prefix : one_zero(), .end = one_zero()};
    size_t size = prefix.size;

    CHECK(prefix.size <= COMMAND_KEY_MAX);
    while (size > 0 && prefix.data[size - 1] == UINT8_MAX)
        size--;
    if (size == 0)
        return p;
    memcpy(end, prefix.data, size);
    end[size - 1]++;
    p.end = view_of(end, size);
    return p;
}

bool auth_permission_is_prefix(const struct auth_permission *p, struct view *prefix)
{
    uint8_t end[COMMAND_KEY_MAX];

    if (view_equal(p->key, one_zero()) && view_equal(p->end, one_zero())) {
        *prefix = view_of("", 0);
        return true;
    }
    if (p->key.size > COMMAND_KEY_MAX || !view_equal(p->end, auth_permission_of_prefix(p->access, p->key, end).end))
        return false;
    *prefix = p->key;
    return true;
}

int auth_permission_compare(const struct auth_permission *a, const struct auth_permission *b)
{
    int order = view_compare(a->key, b->key);

    if (order == 0)
        order = view_compare(a->end, b->end);
    if (order != 0 || a->access == b->access)
        return order;
    return a->access < b->access ? -1 : 1; /* a revocation may name any number */
}

/* ---- lists ---- */

/* An item may be invalid: a list has all that a client has sent, until auth_change_check. */
static void walk_permission(struct codec *c, struct auth_permission *p)
{
    uint32_t access = p->access;

    codec_u32(c, &access);
    p->access = (enum auth_access)access;
    codec_view(c, &p->key, UINT32_MAX);
    codec_view(c, &p->end, UINT32_MAX);
}

static bool take(const struct codec *c, struct view *rest)
{
    if (c->err == 0)
        *rest = c->in;
    return c->err == 0;
}

void auth_names_append(struct bytes *list, struct view name)
{
    struct codec c = codec_encoder(list);

    codec_view(&c, &name, UINT32_MAX);
}

bool auth_names_take(struct view *rest, struct view *name)
{
    struct codec c = codec_decoder(*rest);

    codec_view(&c, name, UINT32_MAX);
    return take(&c, rest);
}

bool auth_names_have(struct view list, struct view name)
{
    struct view item;

    while (auth_names_take(&list, &item)) {
        if (view_equal(item, name))
            return true;
    }
    return false;
}

void auth_permissions_append(struct bytes *list, const struct auth_permission *p)
{
    struct codec c = codec_encoder(list);
    struct auth_permission copy = *p;

    walk_permission(&c, &copy);
}

bool auth_permissions_take(struct view *rest, struct auth_permission *out)
{
    struct codec c = codec_decoder(*rest);

    *out = (struct auth_permission){.access = AUTH_READ};
    walk_permission(&c, out);
    return take(&c, rest);
}

static bool are_sorted_names(struct view list)
{
    struct view name, last = {NULL, 0};

    for (; auth_names_take(&list, &name); last = name) {
        if (!auth_name_is_valid(name) || view_compare(last, name) >= 0)
            return false;
    }
    return list.size == 0;
}

static bool are_sorted_permissions(struct view list)
{
    struct auth_permission p, last = {.access = AUTH_READ};

    for (; auth_permissions_take(&list, &p); last = p) {
        if (!auth_permission_is_valid(&p) || auth_permission_compare(&last, &p) >= 0)
            return false;
    }
    return list.size == 0;
}

/* ---- records ---- */

static void add_to_key(struct auth_key *key, struct view part)
{
    CHECK(part.size <= AUTH_NAME_MAX);
    if (part.size > 0)
        memcpy(key->bytes + key->size, part.data, part.size);
    key->size += part.size;
}

struct auth_key auth_key_of(enum auth_kind kind, struct view name)
{
    struct auth_key key = {.bytes = {(uint8_t)kind}, .size = 1};

    add_to_key(&key, name);
    return key;
}

struct auth_key auth_key_of_holder(struct view role, struct view user)
{
    struct auth_key key = auth_key_of(AUTH_HOLDER, role);

    add_to_key(&key, one_zero());
    add_to_key(&key, user);
    return key;
}

void auth_walk_password(struct codec *c, struct view *password)
{
    codec_view(c, password, AUTH_PASSWORD_HASH_MAX);
}

void auth_walk_token(struct codec *c, struct view *token)
{
    codec_view(c, token, AUTH_TOKEN_HASH_SIZE);

    codec_require(c, token->size == 0 || token->size == AUTH_TOKEN_HASH_SIZE);
}

void auth_walk_rate_limits(struct codec *c, struct rate_limits *limits)
{
    codec_u64(c, &limits->requests);
    codec_u64(c, &limits->write_bytes);
    codec_u64(c, &limits->watches);
}

bool auth_has_rate_limits(const struct rate_limits *limits)
{
    return limits->requests != 0 || limits->write_bytes != 0 || limits->watches != 0;
}

bool auth_login_has_ended(const struct auth_record *user, uint64_t login_id)
{
    for (size_t at = 0; at < user->ended_logins.size; at += AUTH_LOGIN_ID_SIZE) {
        if (codec_get_u64(user->ended_logins.data + at) == login_id)
            return true;
    }
    return false;
}

uint64_t auth_user_expires_ms(const struct auth_record *user)
{
    if (user->password.size > 0 || user->token_life.expires_ms == 0)
        return 0;
    if (user->new_token.size > 0 && user->new_token_life.expires_ms == 0)
        return 0;
    return MAX(user->token_life.expires_ms, user->new_token_life.expires_ms);
}

static void walk_life(struct codec *c, struct token_life *life, struct view token)
{
    codec_u64(c, &life->ttl_ms);
    codec_u64(c, &life->expires_ms);

    codec_require(c, life->ttl_ms <= RECORD_TTL_MAX_MS && life->ttl_ms <= life->expires_ms);
    codec_require(c, life->ttl_ms != 0 || life->expires_ms == 0);
    codec_require(c, life->ttl_ms == 0 || token.size > 0);
}

static bool has_extension(const struct auth_record *r)
{
    return r->token_life.ttl_ms != 0 || r->new_token_life.ttl_ms != 0 || r->ended_logins.size > 0;
}

#define USER_EXTENSION_SIZE (2 * (8 + 8) + 4) /* without the IDs of ended logins */

/* The extension is absent unless it is needed, so other records are the same in all formats. */
static void walk_user_extension(struct codec *c, struct auth_record *r)
{
    if (c->decoding ? c->in.size == 0 : !has_extension(r))
        return;
    walk_life(c, &r->token_life, r->token);
    walk_life(c, &r->new_token_life, r->new_token);
    codec_view(c, &r->ended_logins, (size_t)AUTH_ENDED_LOGINS_MAX * AUTH_LOGIN_ID_SIZE);

    codec_require(c, r->ended_logins.size % AUTH_LOGIN_ID_SIZE == 0);
    codec_require(c, has_extension(r));
}

static void walk_user(struct codec *c, struct auth_record *r)
{
    codec_u64(c, &r->generation);
    codec_bool(c, &r->no_password);
    auth_walk_password(c, &r->password);
    auth_walk_token(c, &r->token);
    auth_walk_token(c, &r->new_token);
    codec_view(c, &r->roles, AUTH_LIST_MAX_BYTES);

    codec_require(c, r->new_token.size == 0 || r->token.size > 0);
    codec_require(c, r->password.size == 0 || !r->no_password);
    codec_require(c, are_sorted_names(r->roles));
}

/* r->kind is set in both directions. */
static void walk_value(struct codec *c, struct auth_record *r)
{
    if (r->kind == AUTH_USER)
        walk_user(c, r);
    if (r->kind == AUTH_USER || r->kind == AUTH_ROLE) {
        codec_view(c, &r->permissions, AUTH_LIST_MAX_BYTES);
        codec_require(c, are_sorted_permissions(r->permissions));
    }
    if (r->kind == AUTH_USER)
        walk_user_extension(c, r);
    if (r->kind == AUTH_RATE_LIMITS) {
        auth_walk_rate_limits(c, &r->limits);
        codec_require(c, auth_has_rate_limits(&r->limits));
    }
}

void auth_record_encode(const struct auth_record *r, struct bytes *value)
{
    struct codec c = codec_encoder(value);
    struct auth_record copy = *r;

    walk_value(&c, &copy);
}

static bool is_name_of_holder(struct view name)
{
    const size_t role_size = strnlen((const char *)name.data, name.size);

    if (role_size == name.size || !auth_name_is_valid(view_of(name.data, role_size)))
        return false;
    return auth_name_is_valid(view_of(name.data + role_size + 1, name.size - role_size - 1));
}

enum err auth_key_decode(struct view key, struct auth_record *out)
{
    struct auth_record r = {};

    if (key.size == 0 || key.data[0] < AUTH_ROLE || key.data[0] > AUTH_HOLDER)
        return ERR_MALFORMED;
    r.kind = (enum auth_kind)key.data[0];
    r.name = view_of(key.data + 1, key.size - 1);
    if (r.kind == AUTH_HOLDER ? !is_name_of_holder(r.name) : !auth_name_is_valid(r.name))
        return ERR_MALFORMED;
    *out = r;
    return 0;
}

enum err auth_record_decode(struct view key, struct view value, struct auth_record *out)
{
    struct codec c = codec_decoder(value);
    struct auth_record r;

    if (auth_key_decode(key, &r) != 0)
        return ERR_MALFORMED;
    walk_value(&c, &r);
    return codec_finish_to(&c, out, &r, sizeof r);
}

unsigned auth_record_format(const struct record *r)
{
    struct auth_record decoded;

    if (auth_record_decode(r->key, r->value, &decoded) == 0 && has_extension(&decoded))
        return FORMAT_COMPRESSED;
    return FORMAT_USERS;
}

struct record auth_record_for_backup(const struct record *r)
{
    struct auth_record decoded;
    struct record result = *r;

    if (auth_record_decode(r->key, r->value, &decoded) != 0 || decoded.ended_logins.size == 0)
        return result;
    if (decoded.token_life.ttl_ms == 0 && decoded.new_token_life.ttl_ms == 0)
        result.value.size -= USER_EXTENSION_SIZE + decoded.ended_logins.size;
    return result;
}

uint64_t auth_record_bytes(const struct record *r)
{
    return AUTH_RECORD_OVERHEAD + r->key.size + auth_record_for_backup(r).value.size;
}

void auth_count_record(struct auth_totals *totals, const struct record *r)
{
    const struct record counted = auth_record_for_backup(r);

    totals->bytes += auth_record_bytes(&counted);
    totals->sum += content_record_hash(&counted);
}

void auth_discount_record(struct auth_totals *totals, const struct record *r)
{
    const struct record counted = auth_record_for_backup(r);

    totals->bytes -= auth_record_bytes(&counted);
    totals->sum -= content_record_hash(&counted);
}

bool auth_totals_equal(struct auth_totals a, struct auth_totals b)
{
    return a.bytes == b.bytes && a.sum == b.sum;
}

void auth_census_add(struct auth_census *census, enum auth_kind kind)
{
    switch (kind) {
    case AUTH_ROLE:
        census->roles++;
        break;
    case AUTH_USER:
        census->users++;
        break;
    case AUTH_RATE_LIMITS:
        census->limits++;
        break;
    case AUTH_HOLDER:
        break;
    }
}

struct auth_summary auth_census_in_words(const struct auth_census *census)
{
    struct auth_summary summary;
    char limits[48] = "";

    if (census->limits > 0)
        snprintf(limits, sizeof limits, ", rate limits for %" PRIu64 " name%s", census->limits,
                 text_plural(census->limits));
    snprintf(summary.text, sizeof summary.text, "%" PRIu64 " user%s, %" PRIu64 " role%s%s", census->users,
             text_plural(census->users), census->roles, text_plural(census->roles), limits);
    return summary;
}

struct auth_summary auth_summarise(const struct auth_census *census, bool is_on)
{
    struct auth_summary summary = auth_census_in_words(census);
    const size_t length = strlen(summary.text);

    snprintf(summary.text + length, sizeof summary.text - length, "; authentication is %s",
             is_on ? "enabled" : "disabled");
    return summary;
}
