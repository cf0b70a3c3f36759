/* Tokens are compared by their hashes, so the time of a comparison tells nothing about a token. */
#include "api_common/users.h"

#include <errno.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/text.h"
#include "wire/key.h"
#include "wire/txn.h"

#define GRANTS_MAX 10000
#define FILE_MAX   (4 << 20)
#define BLANKS     " \t\r\n"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@"

/* One right of one token. It has only bytes, so that memcmp sorts by token and prefix, and every
 * machine computes the same hash. */
struct grant {
    struct user user;
    uint8_t prefix[COMMAND_KEY_MAX], size_high, size_low, right;
};

static const char *const right_names[] = {"-", "read", "write", "admin"};
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards `grants` */
static struct grant *grants;                             /* sorted */
static _Atomic size_t grant_count;

static void sha256(struct view in, uint8_t out[USERS_HASH_SIZE])
{
    CHECK(EVP_Digest(in.data, in.size, out, NULL, EVP_sha256(), NULL) == 1);
}

/* ---- the file ---- */

/* "read:" is refused: a template with an unset variable must not grant all keys. */
static bool parse_right(struct view text, struct grant *g)
{
    size_t whole = text.size, size = 0;
    struct view name = text_cut(&text, ':');
    int err = text_percent_decode(text, g->prefix, sizeof g->prefix, &size);

    while (g->right <= RIGHT_ADMIN && !view_equal(name, view_of_text(right_names[g->right])))
        g->right++;
    g->size_high = (uint8_t)(size >> 8);
    g->size_low = (uint8_t)size;
    if (name.size == whole)
        return g->right <= RIGHT_ADMIN;
    return err == 0 && size > 0 && (g->right == RIGHT_READ || g->right == RIGHT_WRITE);
}

/* A message never quotes a token's place, which may have the token itself by mistake. */
static int parse_line(char *line, struct bytes *all, struct why *why)
{
    const size_t earlier = all->size / sizeof(struct grant);
    char *rest = NULL;
    const char *name = strtok_r(line, BLANKS, &rest), *rights = strtok_r(NULL, BLANKS, &rest),
               *token = strtok_r(NULL, BLANKS, &rest);
    struct user user = {0};

    if (name == NULL || *name == '#')
        return 0;
    if (name[strspn(name, NAME_BYTES)] != '\0' || text_copy(user.name, sizeof user.name, view_of_text(name)) != 0)
        return why_set(why, ERR_INVALID, "a name has at most 63 letters, digits and -_.@, and a blank behind it");
    do {
        if (token == NULL || strncmp(token, "sha256:", 7) != 0 || strlen(token + 7) != 2 * USERS_HASH_SIZE ||
            OPENSSL_hexstr2buf_ex(user.token, sizeof user.token, NULL, token + 7, '\0') != 1)
            return why_set(why, ERR_INVALID,
                           "a line is NAME RIGHT[,RIGHT...] sha256:HASH..., with 64 digits in a hash");
        for (size_t i = 0; i < earlier; i++) {
            const struct user *other = &((const struct grant *)all->data)[i].user;

            if (strcmp(other->name, name) == 0 || memcmp(other->token, user.token, sizeof user.token) == 0)
                return why_set(why, ERR_INVALID, "the name or a token of %s comes twice", other->name);
        }
        for (struct view list = view_of_text(rights); list.size > 0 && !all->overflow;) {
            struct view right = text_cut(&list, ',');
            struct grant g = {.user = user};

            if (!parse_right(right, &g))
                return why_set(why, ERR_INVALID, "unknown right %.*s", (int)right.size, (const char *)right.data);
            bytes_append(all, &g, sizeof g);
        }
    } while ((token = strtok_r(NULL, BLANKS, &rest)) != NULL && *token != '#');
    return all->overflow ? why_set(why, ERR_TOO_LONG, "all tokens together have more than %d rights", GRANTS_MAX) : 0;
}

static int parse_file(FILE *file, const char *path, struct bytes *all, struct why *why)
{
    struct why fault = {"a zero byte or a lone CR: save the file as UTF-8, not UTF-16, with LF or CR LF"};
    char *line = NULL;
    size_t room = 0;
    ssize_t size;
    int err = 0;

    for (unsigned number = 1; err == 0 && (size = getline(&line, &room, file)) > 0; number++) {
        size_t mark = strncmp(line, "\xef\xbb\xbf", 3) == 0 ? 3 : 0; /* of the byte order */
        size_t length = strcspn(line, "\r\n");

        if (length + strspn(line + length, "\r\n") != (size_t)size || parse_line(line + mark, all, &fault) != 0)
            err = why_set(why, ERR_INVALID, "%s:%u: %s", path, number, fault.text);
    }
    free(line);
    if (err == 0 && (!feof(file) || all->size == 0))
        return why_set(why, ERR_INVALID, "%s %s", path, feof(file) ? "has no user" : "cannot be read to its end");
    return err;
}

static int compare_grants(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct grant));
}

int users_load(const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why)
{
    struct bytes all = {.limit = GRANTS_MAX * sizeof *grants};
    FILE *file = NULL;
    struct stat st;
    int err = 0;

    if (stat(path, &st) == 0 && (!S_ISREG(st.st_mode) || st.st_size > FILE_MAX))
        return why_set(why, ERR_INVALID, "-users %s is not a regular file of at most %d MiB", path, FILE_MAX >> 20);
    file = fopen(path, "re");
    if (file == NULL)
        return why_set(why, err_from_errno(errno), "-users %s cannot be read: %s", path, strerror(errno));
    err = parse_file(file, path, &all, why);
    fclose(file);
    if (err != 0 || all.data == NULL) {
        bytes_clear(&all);
        return err;
    }
    qsort(all.data, all.size / sizeof *grants, sizeof *grants, compare_grants);
    sha256(bytes_view(&all), hash);
    pthread_mutex_lock(&lock);
    free(grants);
    grants = (struct grant *)all.data;
    grant_count = all.size / sizeof *grants;
    pthread_mutex_unlock(&lock);
    return 0;
}

bool users_in_use(void)
{
    return grant_count > 0;
}

/* ---- rights ---- */

/* The user's grant behind `g` (NULL: the first) with at least that right; with the lock. */
static const struct grant *next_grant(const struct user *u, enum right right, const struct grant *g)
{
    size_t at = g != NULL ? (size_t)(g - grants) + 1 : 0;

    for (size_t end = grant_count; g == NULL && at < end;) {
        if (memcmp(grants[(at + end) / 2].user.token, u->token, sizeof u->token) < 0)
            at = (at + end) / 2 + 1;
        else
            end = (at + end) / 2;
    }
    for (; at < grant_count && memcmp(grants[at].user.token, u->token, sizeof u->token) == 0; at++)
        if (grants[at].right >= right)
            return &grants[at];
    return NULL;
}

static struct view prefix_of(const struct grant *g)
{
    return view_of(g->prefix, (size_t)g->size_high << 8 | g->size_low);
}

bool users_find(struct view credentials, struct user *out)
{
    uint8_t basic[384] = ""; /* NAME:TOKEN; the padding of base64 decodes to zero bytes */
    const struct grant *g = NULL;

    *out = (struct user){0};
    if (!users_in_use())
        return true;
    if (!text_skip(&credentials, "Bearer ") && text_skip(&credentials, "Basic ") && credentials.size < sizeof basic &&
        EVP_DecodeBlock(basic, credentials.data, (int)credentials.size) > 0) {
        credentials = view_of_text((const char *)basic);
        (void)text_cut(&credentials, ':');
    }
    sha256(credentials, out->token);
    pthread_mutex_lock(&lock);
    g = credentials.size > 0 ? next_grant(out, RIGHT_STATUS, NULL) : NULL;
    *out = g != NULL ? g->user : (struct user){0};
    pthread_mutex_unlock(&lock);
    return g != NULL;
}

/* Rights add up: each prefix that has the beginning of the range moves that to its own end. `end`
 * NULL: one such prefix is enough. */
static bool covers(const struct user *u, enum right right, struct view begin, const struct view *end)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    bool covered = !users_in_use();

    if (covered || u->name[0] == '\0')
        return covered;
    pthread_mutex_lock(&lock);
    for (const struct grant *g = NULL; !covered && (g = next_grant(u, right, g)) != NULL;) {
        if (right != RIGHT_STATUS && !view_starts_with(begin, prefix_of(g)))
            continue;
        begin = txn_prefix_end(prefix_of(g), buffer);
        covered = end == NULL || right == RIGHT_STATUS || view_equal(begin, view_of("", 1)) ||
                  (view_compare(*end, view_of("", 1)) > 0 && view_compare(*end, begin) <= 0);
    }
    pthread_mutex_unlock(&lock);
    return covered;
}

bool users_may(const struct user *u, enum right right, struct view key)
{
    return covers(u, right, key, NULL);
}

bool users_may_range(const struct user *u, enum right right, struct view begin, struct view end)
{
    return covers(u, right, begin, &end);
}

const char *users_log_name(const struct user *u)
{
    return u->name[0] != '\0' ? u->name : "-";
}

static void append_key(struct bytes *out, const char *before, struct view key)
{
    bytes_printf(out, "%s %s", before, key.size > 0 ? "\"" : "all keys");
    key_encode(out, key);
    bytes_append_text(out, key.size > 0 ? "\"" : "");
}

void users_explain(const struct user *u, enum right right, struct view key, struct bytes *out)
{
    const char *before = ", only";

    bytes_printf(out, "%s may not %s", u->name, right == RIGHT_ADMIN ? "do this: it needs the right admin" : "");
    if (right != RIGHT_ADMIN)
        append_key(out, right_names[right], key);
    pthread_mutex_lock(&lock);
    for (const struct grant *g = NULL; (g = next_grant(u, right, g)) != NULL; before = ",")
        append_key(out, before, prefix_of(g));
    pthread_mutex_unlock(&lock);
}
