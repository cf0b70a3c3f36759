/* A line of the file is "NAME PERMISSION[,PERMISSION...] sha256:HASH...". It gives one entry for
 * each of its permissions and each of its hashes; a line without a hash counts as having one of
 * zeros. No message quotes the word in the place of a hash, since an operator may have put the
 * token itself there by mistake. */
#include "auth/users_file.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "auth/limits.h"
#include "base/check.h"
#include "base/log_field.h"
#include "base/logger.h"
#include "base/text.h"
#include "base/text_file.h"
#include "wire/auth/permission.h"
#include "wire/old/old_lease.h"
#include "wire/record.h"

#define BLANKS      " \t\r\n"
#define LINE_ENDS   "\r\n"
#define NAME_BYTES  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@"
#define HASH_PREFIX "sha256:"

/* ---- the words of a line ---- */

static bool is_token(const uint8_t token[USERS_HASH_SIZE])
{
    static const uint8_t none[USERS_HASH_SIZE];

    return memcmp(token, none, sizeof none) != 0;
}

/* The CA chooses it, so it may have any byte but NUL. */
static bool parse_common_name(const char *word, struct user *user)
{
    uint8_t name[sizeof user->name];
    size_t size = 0;

    if (text_percent_decode(view_of_text(word), name, sizeof name, &size) != 0)
        return false;
    return text_copy(user->name, sizeof user->name, view_of(name, size)) == 0;
}

static bool parse_name(const char *word, struct user *user)
{
    if (!text_consists_of(word, NAME_BYTES))
        return false;
    return text_copy(user->name, USER_NAME_SIZE, view_of_text(word)) == 0;
}

/* `word` is NULL if the line has ended. */
static bool parse_hash(const char *word, struct user *user)
{
    const char *digits = NULL;

    if (word == NULL || strncmp(word, HASH_PREFIX, strlen(HASH_PREFIX)) != 0)
        return false;
    digits = word + strlen(HASH_PREFIX);
    if (strlen(digits) != 2 * sizeof user->token)
        return false;
    return OPENSSL_hexstr2buf_ex(user->token, sizeof user->token, NULL, digits, '\0') == 1;
}

static bool parse_permission(struct view text, struct permission *g)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    struct view prefix;

    if (!permission_parse(text, &g->permission, buffer, &prefix))
        return false;
    if (prefix.size > 0)
        g->prefix = memcpy(xmalloc(prefix.size), prefix.data, prefix.size);
    g->prefix_size = prefix.size;
    return true;
}

/* ---- a line; `all` is the array of the permissions so far ---- */

static size_t count_of(const struct bytes *all)
{
    return all->size / sizeof(struct permission);
}

/* Refuses a user whose name or token is in one of the first `count` permissions. */
static enum err check_unique(const struct user *user, const struct bytes *all, size_t count, struct why *why)
{
    const struct permission *permissions = (const struct permission *)all->data;

    for (size_t i = 0; i < count; i++) {
        const struct user *other = &permissions[i].user;
        const bool has_same_token = is_token(user->token) && memcmp(other->token, user->token, sizeof user->token) == 0;

        if (strcmp(other->name, user->name) == 0 || has_same_token)
            return why_set(why, ERR_INVALID, "duplicate name or token for user %s",
                           certificate_format_name(other->name).text);
    }
    return 0;
}

static enum err refuse_permission(struct view permission, struct why *why)
{
    if (permission.size > COMMAND_KEY_MAX)
        return why_set(why, ERR_INVALID, "unknown permission, or a prefix of more than %d bytes: %.*s", COMMAND_KEY_MAX,
                       (int)permission.size, (const char *)permission.data);
    return why_set(why, ERR_INVALID, "unknown permission %.*s", (int)permission.size, (const char *)permission.data);
}

/* Appends an entry for each item of "PERMISSION[,PERMISSION...]", until `all`
 * overflows. */
static enum err add_permissions(const struct user *user, struct view permissions, struct bytes *all, struct why *why)
{
    while (permissions.size > 0 && !all->overflow) {
        const struct view permission = text_cut(&permissions, ',');
        struct permission g = {.user = *user};

        if (!parse_permission(permission, &g))
            return refuse_permission(permission, why);
        bytes_append(all, &g, sizeof g);
        if (all->overflow)
            free(g.prefix);
    }
    return 0;
}

static void warn_of_doubt(const struct user *user, struct view permissions, struct why *why)
{
    const struct permission_warning *doubt = permission_find_warning(permissions);
    bytes_auto_t field = {.limit = BYTES_NO_LIMIT};

    if (doubt == NULL)
        return;
    why_printf(why, "suspicious permission prefix (%s); %s", doubt->cause, doubt->remedy);
    log_field_append(&field, "rights", permissions);
    log_warn("a permission has a prefix, in which %s: user=%s%.*s to-do=\"%s\"", doubt->cause,
             certificate_format_name(user->name).text, (int)field.size, (const char *)field.data, doubt->remedy);
}

/* Whether the line has no more words but those of a comment. */
static bool ends_line(const char *word)
{
    return word == NULL || word[0] == '#';
}

/* The words of a line, as far as it has them. */
struct words {
    const char *name, *permissions, *hash;
    char *rest; /* for strtok_r */
};

static enum err add_tokens(struct words *w, struct user *user, struct bytes *all, struct why *why)
{
    const size_t of_earlier_lines = count_of(all);

    if (!parse_name(w->name, user))
        return why_set(why, ERR_INVALID, "a name must be at most 63 letters, digits and -_.@, followed by a space");
    do {
        enum err err = 0;

        if (!parse_hash(w->hash, user))
            return why_set(why, ERR_INVALID,
                           "expected NAME PERMISSION[,PERMISSION...] sha256:HASH..., with 64 digits in a hash; with "
                           "-tls-client-ca the hash is optional, and a space in NAME is written %%20");
        err = check_unique(user, all, of_earlier_lines, why);
        if (err != 0)
            return err;
        err = add_permissions(user, view_of_text(w->permissions), all, why);
        if (err != 0)
            return err;
        w->hash = strtok_r(NULL, BLANKS, &w->rest);
    } while (!ends_line(w->hash));
    return 0;
}

static enum err add_common_name(const struct words *w, struct user *user, struct bytes *all, struct why *why)
{
    enum err err = 0;

    if (!parse_common_name(w->name, user))
        return why_set(why, ERR_INVALID,
                       "a common name must be at most 255 bytes, with %%20 for a space and %%25 for %%");
    err = check_unique(user, all, count_of(all), why);
    if (err != 0)
        return err;
    return add_permissions(user, view_of_text(w->permissions), all, why);
}

static enum err parse_words(char *line, enum tokens tokens, struct bytes *all, struct why *why)
{
    struct words w = {};
    struct user user = {};
    enum err err = 0;

    w.name = strtok_r(line, BLANKS, &w.rest);
    w.permissions = strtok_r(NULL, BLANKS, &w.rest);
    w.hash = strtok_r(NULL, BLANKS, &w.rest);
    if (ends_line(w.name))
        return 0;
    if (tokens == TOKENS_OPTIONAL && !ends_line(w.permissions) && ends_line(w.hash))
        err = add_common_name(&w, &user, all, why);
    else
        err = add_tokens(&w, &user, all, why);
    if (err != 0)
        return err;
    if (all->overflow)
        return why_set(why, ERR_TOO_LONG, "all tokens together have more than %u permissions", USERS_PERMISSIONS_MAX);
    warn_of_doubt(&user, view_of_text(w.permissions), why);
    return 0;
}

/* Whether the line has CR only at its end. An editor could show the rest as a line of its own. */
static bool is_one_line(const char *line)
{
    const char *end = line + strcspn(line, LINE_ENDS);

    return end[strspn(end, LINE_ENDS)] == '\0';
}

/* After a valid line *why has the doubt about it, if there is one. */
static enum err parse_line(char *line, enum tokens tokens, struct bytes *all, struct why *why)
{
    const size_t mark_size = strlen(line) - unicode_without_mark(view_of_text(line)).size;

    if (!is_one_line(line))
        return why_set(why, ERR_INVALID, "found a lone CR: end the lines with LF or CR LF");
    return parse_words(line + mark_size, tokens, all, why);
}

/* ---- the file ---- */

static enum err parse_lines(char *rest, const char *path, enum tokens tokens, struct bytes *all, struct why *doubt,
                            struct why *why)
{
    for (unsigned number = 1; rest != NULL; number++) {
        struct why fault = {};

        if (parse_line(strsep(&rest, "\n"), tokens, all, &fault) != 0)
            return why_set(why, ERR_INVALID, "%s:%u: %s", path, number, fault.text);
        if (fault.text[0] != '\0' && doubt->text[0] == '\0')
            why_printf(doubt, "%s:%u: %s", path, number, fault.text);
    }
    if (all->size == 0)
        return why_set(why, ERR_INVALID, "%s contains no users", path);
    return 0;
}

/* A pipe or a device could block the reader for ever. A missing file is left to the reader. */
static bool is_unfit(const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return false;
    return !S_ISREG(st.st_mode) || st.st_size > USERS_FILE_MAX_BYTES;
}

static int compare_holders(const struct permission *x, const struct permission *y)
{
    const int order = memcmp(x->user.token, y->user.token, sizeof x->user.token);

    return order != 0 ? order : strcmp(x->user.name, y->user.name);
}

static int compare_permissions(const void *a, const void *b)
{
    const struct permission *x = a, *y = b;
    int order = compare_holders(x, y);

    if (order == 0)
        order = view_compare(permission_prefix(x), permission_prefix(y));
    return order != 0 ? order : (int)x->permission - (int)y->permission;
}

static int compare_names(const void *a, const void *b)
{
    const struct permission *x = *(const struct permission *const *)a, *y = *(const struct permission *const *)b;
    const int order = strcmp(x->user.name, y->user.name);

    return order != 0 ? order : (x > y) - (x < y);
}

static void sort(struct permissions *p)
{
    qsort(p->items, p->count, sizeof *p->items, compare_permissions);
    p->by_name = xcalloc(p->count, sizeof(const struct permission *));
    for (size_t i = 0; i < p->count; i++)
        p->by_name[i] = &p->items[i];
    qsort(p->by_name, p->count, sizeof(const struct permission *), compare_names);
}

void users_file_clear(struct permissions *p)
{
    for (size_t i = 0; i < p->count; i++)
        free(p->items[i].prefix);
    free(p->items);
    free(p->by_name);
    *p = (struct permissions){};
}

/* Release 0.2.0 fills each name and each prefix up with zeros, the latter to its longest key. */
void users_file_encode(const struct permissions *p, struct bytes *out)
{
    static const uint8_t zeros[OLD_KEY_MAX];

    for (const struct permission *g = p->items; g < p->items + p->count; g++) {
        const uint8_t size_and_permission[] = {(uint8_t)(g->prefix_size >> 8), (uint8_t)g->prefix_size,
                                               (uint8_t)g->permission};

        bytes_append(out, g->user.token, sizeof g->user.token);
        bytes_append(out, g->user.name, MAX(USER_NAME_SIZE, strlen(g->user.name) + 1));
        bytes_append(out, g->prefix, g->prefix_size);
        if (g->prefix_size < sizeof zeros)
            bytes_append(out, zeros, sizeof zeros - g->prefix_size);
        bytes_append(out, size_and_permission, sizeof size_and_permission);
    }
}

enum err users_file_read(const char *path, enum tokens tokens, struct permissions *out, struct why *why)
{
    struct bytes all = {.limit = USERS_PERMISSIONS_MAX * sizeof(struct permission)};
    struct permissions read = {};
    text_file_auto_t file = {};
    struct why cause;
    enum err err = 0;

    if (is_unfit(path))
        return why_set(why, ERR_INVALID, "-users %s is not a regular file of at most %u MiB", path, USERS_FILE_MAX_MIB);
    err = text_file_load(&file, path, USERS_FILE_MAX_BYTES, TEXT_FILE_STRICT, &cause);
    if (err != 0)
        return why_set(why, err == ERR_MALFORMED ? ERR_INVALID : err, "-users %s cannot be read: %s", path, cause.text);
    err = parse_lines((char *)file.buffer.data, path, tokens, &all, &read.warning, why);
    read.items = (struct permission *)all.data;
    read.count = count_of(&all);
    if (err != 0) {
        users_file_clear(&read);
        return err;
    }
    CHECK(read.items != NULL);
    sort(&read);
    *out = read;
    return 0;
}

/* ---- as accounts ---- */

static bool is_same_permission(const struct permission *a, const struct permission *b)
{
    return a->permission == b->permission && view_equal(permission_prefix(a), permission_prefix(b));
}

/* Appends it to the roles or the permissions of its user. */
static void append_permission(const struct permission *g, struct bytes *roles, struct bytes *permissions)
{
    uint8_t end[COMMAND_KEY_MAX];
    struct auth_permission range;

    switch (g->permission) {
    case PERMISSION_STATUS:
        break;
    case PERMISSION_READ:
    case PERMISSION_WRITE:
        range = auth_permission_of_prefix(g->permission == PERMISSION_READ ? AUTH_READ : AUTH_READWRITE,
                                          permission_prefix(g), end);
        auth_permissions_append(permissions, &range);
        break;
    case PERMISSION_ADMIN:
        auth_names_append(roles, view_of_text(AUTH_ROOT));
        break;
    }
}

/* Adds the user whose permissions begin at p->by_name[first], and returns where they end. All its
 * tokens have the same permissions, so those of the first are taken. */
static size_t add_account(const struct permissions *p, size_t first, struct accounts *out)
{
    bytes_auto_t tokens = {.limit = BYTES_NO_LIMIT}, roles = tokens, permissions = tokens;
    const struct permission *head = p->by_name[first];
    struct auth_record record = {.kind = AUTH_USER, .name = view_of_text(head->user.name)};
    size_t i = first;

    for (; i < p->count && strcmp(p->by_name[i]->user.name, head->user.name) == 0; i++) {
        const struct permission *g = p->by_name[i];
        const struct permission *previous = i > first ? p->by_name[i - 1] : NULL;

        if (is_token(g->user.token) && (previous == NULL || compare_holders(previous, g) != 0))
            bytes_append(&tokens, g->user.token, sizeof g->user.token);
        if (compare_holders(head, g) == 0 && (previous == NULL || !is_same_permission(previous, g)))
            append_permission(g, &roles, &permissions);
    }
    record.roles = bytes_view(&roles);
    record.permissions = bytes_view(&permissions);
    accounts_put(out, &record, bytes_view(&tokens));
    return i;
}

void users_file_fill(const struct permissions *p, struct accounts *out)
{
    for (size_t next = 0; next < p->count;)
        next = add_account(p, next, out);
}
