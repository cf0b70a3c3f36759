/* Tokens are compared by their hashes, so the time of a comparison tells nothing about a token. */
#include "api_common/users.h"

#include <openssl/evp.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "api_common/limits.h"
#include "api_common/users_file.h"
#include "base/check.h"
#include "base/text.h"
#include "wire/key.h"
#include "wire/txn.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct permissions loaded; /* guarded by `lock` */
static _Atomic bool in_use;       /* so that a server without users takes no lock for a request */
static _Atomic bool takes_certificates;

static void sha256(struct view in, uint8_t out[USERS_HASH_SIZE])
{
    CHECK(EVP_Digest(in.data, in.size, out, NULL, EVP_sha256(), NULL) == 1);
}

/* Clears *meaning. */
static void hash_meaning(struct bytes *meaning, uint8_t hash[USERS_HASH_SIZE])
{
    if (takes_certificates)
        bytes_append_text(meaning, "certificates");
    sha256(bytes_view(meaning), hash);
    bytes_clear(meaning);
}

void users_take_certificates(uint8_t hash[USERS_HASH_SIZE])
{
    takes_certificates = true;
    hash_meaning(&(struct bytes){.limit = BYTES_NO_LIMIT}, hash);
}

int users_load(const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why)
{
    struct bytes meaning = {.limit = BYTES_NO_LIMIT};
    struct permissions fresh;
    int err = users_file_read(path, takes_certificates ? TOKENS_OPTIONAL : TOKENS_NEEDED, &fresh, why);

    if (err != 0)
        return err;
    users_file_encode(&fresh, &meaning);
    hash_meaning(&meaning, hash);
    pthread_mutex_lock(&lock);
    users_file_clear(&loaded);
    loaded = fresh;
    in_use = true;
    pthread_mutex_unlock(&lock);
    return 0;
}

struct why users_doubt(void)
{
    struct why doubt;

    pthread_mutex_lock(&lock);
    doubt = loaded.doubt;
    pthread_mutex_unlock(&lock);
    return doubt;
}

void users_forget(void)
{
    pthread_mutex_lock(&lock);
    users_file_clear(&loaded);
    loaded = (struct permissions){.count = 0};
    in_use = false;
    takes_certificates = false;
    pthread_mutex_unlock(&lock);
}

bool users_in_use(void)
{
    return in_use;
}

bool users_have_certificates(void)
{
    return takes_certificates;
}

bool users_are_checked(void)
{
    return in_use || takes_certificates;
}

/* ---- the permissions of a user; the caller holds the lock while it uses them ---- */

/* The first permission from `position` on that has the holder of `sample`, and at least that right;
 * NULL: none. */
static const struct permission *permission_from(size_t position, const struct permission *sample, enum right right)
{
    for (size_t i = position; i < loaded.count; i++) {
        const struct permission *g = &loaded.items[i];

        if (!permission_has_same_holder(g, sample))
            return NULL;
        if (g->right >= right)
            return g;
    }
    return NULL;
}

/* These two go through the permissions that give the user at least that right, by ascending
 * prefix. */
static const struct permission *first_permission(const struct user *u, enum right right)
{
    const struct permission *first =
        u->is_certified ? permissions_of_name(&loaded, u->name) : permissions_of_token(&loaded, u->token);

    if (first == NULL)
        return NULL;
    return permission_from((size_t)(first - loaded.items), first, right);
}

static const struct permission *next_permission(enum right right, const struct permission *previous)
{
    return permission_from((size_t)(previous - loaded.items) + 1, previous, right);
}

/* ---- who a client is ---- */

/* Returns the token, as a view of `credentials` or of `decoded`, which is all zero before. */
static struct view token_of(struct view credentials, uint8_t decoded[USERS_BASIC_MAX_BYTES])
{
    struct view token;

    if (text_skip(&credentials, "Bearer "))
        return credentials;
    if (!text_skip(&credentials, "Basic "))
        return credentials;
    if (credentials.size >= USERS_BASIC_MAX_BYTES)
        return credentials;
    if (EVP_DecodeBlock(decoded, credentials.data, (int)credentials.size) <= 0)
        return credentials;
    /* OpenSSL decodes the padding of base64 to zero bytes, so "NAME:TOKEN" ends at the first. */
    token = view_of_text((const char *)decoded);
    (void)text_cut(&token, ':');
    return token;
}

bool users_find(struct view credentials, struct user *out)
{
    uint8_t decoded[USERS_BASIC_MAX_BYTES] = {0};
    struct user claimed = {0};
    struct view token;
    const struct permission *g = NULL;

    *out = (struct user){0};
    if (!users_in_use())
        return true;
    token = token_of(credentials, decoded);
    if (token.size == 0) /* even if the file has the hash of the empty token */
        return false;
    sha256(token, claimed.token);
    pthread_mutex_lock(&lock);
    g = first_permission(&claimed, RIGHT_STATUS);
    if (g != NULL)
        *out = g->user;
    pthread_mutex_unlock(&lock);
    return g != NULL;
}

static bool find_certified(const struct certificate *certificate, struct user *out)
{
    *out = (struct user){0};
    if (certificate != NULL) {
        memcpy(out->name, certificate->name, sizeof out->name);
        out->is_certified = certificate->fault == NULL;
        out->fault = certificate->fault;
    }
    return users_may(out, RIGHT_STATUS, NO_KEY);
}

bool users_identify(struct view credentials, const struct certificate *certificate, struct user *out)
{
    const bool has_token = credentials.size > 0;
    const bool is_known = has_token && users_in_use() ? users_find(credentials, out) : find_certified(certificate, out);

    out->has_token = has_token;
    return is_known;
}

const char *users_proven_name(const struct user *u)
{
    return u != NULL && u->fault == NULL ? u->name : "";
}

struct shown_name users_log_name(const struct user *u)
{
    const char *name = users_proven_name(u);

    return certificate_show_name(name[0] != '\0' ? name : "-");
}

/* ---- what a user may do ---- */

static bool may_without_file(const struct user *u)
{
    return !takes_certificates || u->is_certified;
}

/* With the lock. */
static bool grants_cover_key(const struct user *u, enum right right, struct view key)
{
    for (const struct permission *g = first_permission(u, right); g != NULL; g = next_permission(right, g)) {
        if (right == RIGHT_STATUS || view_starts_with(key, permission_prefix(g)))
            return true;
    }
    return false;
}

/* Whether the keys before `covered_end` include all that are before `end`. */
static bool reaches(struct view covered_end, struct view end)
{
    if (view_equal(covered_end, TXN_END_OF_KEYS))
        return true;
    if (end.size == 0 || view_equal(end, TXN_END_OF_KEYS))
        return false;
    return view_compare(end, covered_end) <= 0;
}

/* With the lock. Rights add up: the prefixes "a" and "b" together cover the range a..c. The
 * permissions ascend, so one pass finds each prefix that begins where the one before it has
 * ended. */
static bool grants_cover_range(const struct user *u, enum right right, struct view begin, struct view end)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    struct view first_uncovered = begin;

    for (const struct permission *g = first_permission(u, right); g != NULL; g = next_permission(right, g)) {
        if (right == RIGHT_STATUS)
            return true;
        if (!view_starts_with(first_uncovered, permission_prefix(g)))
            continue;
        first_uncovered = txn_prefix_end(permission_prefix(g), buffer);
        if (reaches(first_uncovered, end))
            return true;
    }
    return false;
}

bool users_may(const struct user *u, enum right right, struct view key)
{
    bool may = false;

    if (!users_in_use())
        return may_without_file(u);
    pthread_mutex_lock(&lock);
    may = grants_cover_key(u, right, key);
    pthread_mutex_unlock(&lock);
    return may;
}

bool users_may_range(const struct user *u, enum right right, struct view begin, struct view end)
{
    bool may = false;

    if (!users_in_use())
        return may_without_file(u);
    pthread_mutex_lock(&lock);
    may = grants_cover_range(u, right, begin, end);
    pthread_mutex_unlock(&lock);
    return may;
}

void users_visit_prefixes(const struct user *u, enum right right, users_prefix_visitor *visit, void *context)
{
    if (!users_in_use()) {
        if (may_without_file(u))
            visit(context, ALL_KEYS);
        return;
    }
    pthread_mutex_lock(&lock);
    for (const struct permission *g = first_permission(u, right); g != NULL; g = next_permission(right, g))
        visit(context, permission_prefix(g));
    pthread_mutex_unlock(&lock);
}

/* ---- why a user may not ---- */

static void append_keys(struct bytes *out, const char *before, struct view prefix)
{
    if (prefix.size == 0) {
        bytes_printf(out, "%s all keys", before);
        return;
    }
    bytes_printf(out, "%s \"", before);
    key_encode(out, view_of(prefix.data, MIN(prefix.size, USERS_KEY_SHOWN_MAX)));
    bytes_append_text(out, prefix.size > USERS_KEY_SHOWN_MAX ? "\"..." : "\"");
}

static void append_missing_right(struct bytes *out, const struct user *u, enum right right)
{
    const char *separator = ", only";

    pthread_mutex_lock(&lock);
    for (const struct permission *g = first_permission(u, right); g != NULL; g = next_permission(right, g)) {
        append_keys(out, separator, permission_prefix(g));
        separator = ",";
    }
    pthread_mutex_unlock(&lock);
}

bool users_explain_certificate(const struct user *u, struct why *why)
{
    const struct shown_name name = certificate_show_name(u->name);
    const bool has_name = u->name[0] != '\0';

    if (u->fault != NULL)
        why_set(why, 0, "the client certificate %s%s%s%s", has_name ? "of " : "", name.text, has_name ? " " : "",
                u->fault);
    else if (u->is_certified && has_name)
        why_set(why, 0,
                "the client certificate is valid, but its name %s is not in -users: add a line with that "
                "name and its rights, at all members",
                name.text);
    else if (u->is_certified)
        why_set(why, 0, "the client certificate has no common name: make one whose CN is a name in -users");
    else if (!users_in_use())
        why_set(why, 0,
                "this needs a client certificate from an authority of -tls-client-ca: give the client one, "
                "with its key (--cert and --key)");
    else
        return false;
    return true;
}

void users_explain(const struct user *u, enum right right, struct view key, struct bytes *out)
{
    if (right == RIGHT_ADMIN) {
        bytes_printf(out, "%s may not do this: it needs the right admin", users_log_name(u).text);
    } else {
        bytes_printf(out, "%s may not ", users_log_name(u).text);
        append_keys(out, right_name(right), key);
    }
    append_missing_right(out, u, right);
}

void users_explain_unnamed(const struct user *u, enum right right, const char *keys, struct bytes *out)
{
    bytes_printf(out, "%s may not %s %s", users_log_name(u).text, right_name(right), keys);
    append_missing_right(out, u, right);
}
