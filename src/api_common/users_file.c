/* A line of the file is "NAME RIGHT[,RIGHT...] sha256:HASH...". It gives one permission for each of
 * its rights and each of its hashes. No message quotes the word in the place of a hash, since an
 * operator may have put the token itself there by mistake. */
#include "api_common/users_file.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/logger.h"
#include "base/text.h"
#include "wire/old_lease.h"
#include "wire/record.h"

#define PERMISSIONS_MAX 10000
#define FILE_MAX_MIB    4
#define FILE_MAX_BYTES  (FILE_MAX_MIB << 20)

#define BLANKS      " \t\r\n"
#define LINE_ENDS   "\r\n"
#define NAME_BYTES  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@"
#define HASH_PREFIX "sha256:"

static const char *const right_names[] = {
    [RIGHT_STATUS] = "-",
    [RIGHT_READ] = "read",
    [RIGHT_WRITE] = "write",
    [RIGHT_ADMIN] = "admin",
};

const char *users_file_right_name(enum right right)
{
    CHECK(right <= RIGHT_ADMIN);
    return right_names[right];
}

/* ---- the words of a line ---- */

static bool parse_name(const char *word, struct user *user)
{
    if (!text_consists_of(word, NAME_BYTES))
        return false;
    return text_copy(user->name, sizeof user->name, view_of_text(word)) == 0;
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

static bool parse_right_name(struct view name, struct permission *g)
{
    for (unsigned right = RIGHT_STATUS; right <= RIGHT_ADMIN; right++) {
        if (view_equal(name, view_of_text(right_names[right]))) {
            g->right = (enum right)right;
            return true;
        }
    }
    return false;
}

static bool parse_prefix(struct view encoded, struct permission *g)
{
    uint8_t prefix[COMMAND_KEY_MAX];
    size_t size = 0;

    /* "read:" is refused, so that a template with an unset variable does not allow all keys. */
    if (encoded.size == 0)
        return false;
    if (text_percent_decode(encoded, prefix, sizeof prefix, &size) != 0)
        return false;
    g->prefix = memcpy(xmalloc(size), prefix, size);
    g->prefix_size = size;
    return true;
}

/* `text` is "RIGHT" or "RIGHT:PREFIX". */
static bool parse_right(struct view text, struct permission *g)
{
    struct view prefix = text;
    const struct view name = text_cut(&prefix, ':');
    const bool has_colon = name.size < text.size;

    if (!parse_right_name(name, g))
        return false;
    if (!has_colon)
        return true;
    if (g->right != RIGHT_READ && g->right != RIGHT_WRITE)
        return false;
    return parse_prefix(prefix, g);
}

/* ---- a line; `all` is the array of the permissions so far ---- */

static size_t count_of(const struct bytes *all)
{
    return all->size / sizeof(struct permission);
}

/* Refuses a user whose name or token is in one of the first `count` permissions. */
static int check_unique(const struct user *user, const struct bytes *all, size_t count, struct why *why)
{
    const struct permission *permissions = (const struct permission *)all->data;

    for (size_t i = 0; i < count; i++) {
        const struct user *other = &permissions[i].user;

        if (strcmp(other->name, user->name) == 0 || memcmp(other->token, user->token, sizeof user->token) == 0)
            return why_set(why, ERR_INVALID, "the name or a token of %s comes twice", other->name);
    }
    return 0;
}

static int refuse_right(struct view right, struct why *why)
{
    if (right.size > COMMAND_KEY_MAX)
        return why_set(why, ERR_INVALID, "unknown right, or a prefix of more than %d bytes: %.*s", COMMAND_KEY_MAX,
                       (int)right.size, (const char *)right.data);
    return why_set(why, ERR_INVALID, "unknown right %.*s", (int)right.size, (const char *)right.data);
}

/* Appends a permission for each right of "RIGHT[,RIGHT...]", until `all` overflows. */
static int add_permissions(const struct user *user, struct view rights, struct bytes *all, struct why *why)
{
    while (rights.size > 0 && !all->overflow) {
        const struct view right = text_cut(&rights, ',');
        struct permission g = {.user = *user};

        if (!parse_right(right, &g))
            return refuse_right(right, why);
        bytes_append(all, &g, sizeof g);
        if (all->overflow)
            free(g.prefix);
    }
    return 0;
}

/* A star is a byte of a key like any other, so the right is valid, but hardly what was meant. */
static void warn_of_wildcards(const struct user *user, const char *rights)
{
    if (strchr(rights, '*') == NULL)
        return;
    log_warn("a right has a prefix, in which * is no wildcard: user=%s rights=%s "
             "to-do=\"write read:config/ for the keys below config/, read for all keys, or %%2A for a star\"",
             user->name, rights);
}

/* Whether the line has no more words but those of a comment. */
static bool ends_line(const char *word)
{
    return word == NULL || word[0] == '#';
}

static int parse_words(char *line, struct bytes *all, struct why *why)
{
    const size_t of_earlier_lines = count_of(all);
    char *rest = NULL;
    const char *name = strtok_r(line, BLANKS, &rest);
    const char *rights = strtok_r(NULL, BLANKS, &rest);
    const char *hash = strtok_r(NULL, BLANKS, &rest);
    struct user user = {0};

    if (ends_line(name))
        return 0;
    if (!parse_name(name, &user))
        return why_set(why, ERR_INVALID, "a name has at most 63 letters, digits and -_.@, and a blank after it");
    do {
        int err = 0;

        if (!parse_hash(hash, &user))
            return why_set(why, ERR_INVALID,
                           "a line is NAME RIGHT[,RIGHT...] sha256:HASH..., with 64 digits in a hash");
        err = check_unique(&user, all, of_earlier_lines, why);
        if (err != 0)
            return err;
        err = add_permissions(&user, view_of_text(rights), all, why);
        if (err != 0)
            return err;
        hash = strtok_r(NULL, BLANKS, &rest);
    } while (!ends_line(hash));
    if (all->overflow)
        return why_set(why, ERR_TOO_LONG, "all tokens together have more than %d rights", PERMISSIONS_MAX);
    warn_of_wildcards(&user, rights);
    return 0;
}

/* Whether the line has no zero byte, and CR only at its end. Either could hide the rest of it. */
static bool is_one_line(const char *line, size_t size)
{
    const size_t text_size = strcspn(line, LINE_ENDS);

    return text_size + strspn(line + text_size, LINE_ENDS) == size;
}

static int parse_line(char *line, size_t size, struct bytes *all, struct why *why)
{
    if (!is_one_line(line, size))
        return why_set(why, ERR_INVALID,
                       "a zero byte or a lone CR: save the file as UTF-8, not UTF-16, with LF or CR LF");
    if (view_starts_with(view_of(line, size), view_of_text(TEXT_BYTE_ORDER_MARK)))
        line += strlen(TEXT_BYTE_ORDER_MARK);
    return parse_words(line, all, why);
}

/* ---- the file ---- */

static int parse_lines(FILE *file, const char *path, struct bytes *all, struct why *why)
{
    char *line = NULL;
    size_t capacity = 0;
    int err = 0;

    for (unsigned number = 1; err == 0; number++) {
        const ssize_t size = getline(&line, &capacity, file);
        struct why fault;

        if (size <= 0)
            break;
        if (parse_line(line, (size_t)size, all, &fault) != 0)
            err = why_set(why, ERR_INVALID, "%s:%u: %s", path, number, fault.text);
    }
    free(line);
    if (err != 0)
        return err;
    if (!feof(file))
        return why_set(why, ERR_INVALID, "%s cannot be read to its end", path);
    if (all->size == 0)
        return why_set(why, ERR_INVALID, "%s has no user", path);
    return 0;
}

/* A pipe or a device could block the reader for ever. A missing file is left to fopen. */
static bool is_unfit(const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return false;
    return !S_ISREG(st.st_mode) || st.st_size > FILE_MAX_BYTES;
}

static int compare_permissions(const void *a, const void *b)
{
    const struct permission *x = a, *y = b;
    int order = memcmp(&x->user, &y->user, sizeof x->user);

    if (order == 0)
        order = view_compare(permission_prefix(x), permission_prefix(y));
    return order != 0 ? order : (int)x->right - (int)y->right;
}

void users_file_clear(struct permissions *p)
{
    for (size_t i = 0; i < p->count; i++)
        free(p->items[i].prefix);
    free(p->items);
    *p = (struct permissions){.count = 0};
}

_Static_assert(sizeof(struct user) == 96, "members of all releases hash the same bytes");

/* Release 0.2.0 fills each prefix up with zeros, to the size of its longest key. */
void users_file_encode(const struct permissions *p, struct bytes *out)
{
    static const uint8_t zeros[OLD_KEY_MAX];

    for (const struct permission *g = p->items; g < p->items + p->count; g++) {
        const uint8_t size_and_right[] = {(uint8_t)(g->prefix_size >> 8), (uint8_t)g->prefix_size, (uint8_t)g->right};

        bytes_append(out, &g->user, sizeof g->user);
        bytes_append(out, g->prefix, g->prefix_size);
        if (g->prefix_size < sizeof zeros)
            bytes_append(out, zeros, sizeof zeros - g->prefix_size);
        bytes_append(out, size_and_right, sizeof size_and_right);
    }
}

int users_file_read(const char *path, struct permissions *out, struct why *why)
{
    struct bytes all = {.limit = PERMISSIONS_MAX * sizeof(struct permission)};
    struct permissions read;
    FILE *file = NULL;
    int err = 0;

    if (is_unfit(path))
        return why_set(why, ERR_INVALID, "-users %s is not a regular file of at most %d MiB", path, FILE_MAX_MIB);
    file = fopen(path, "re");
    if (file == NULL)
        return why_set(why, err_from_errno(errno), "-users %s cannot be read: %s", path, strerror(errno));
    err = parse_lines(file, path, &all, why);
    fclose(file);
    read = (struct permissions){.items = (struct permission *)all.data, .count = count_of(&all)};
    if (err != 0) {
        users_file_clear(&read);
        return err;
    }
    CHECK(read.items != NULL);
    qsort(read.items, read.count, sizeof *read.items, compare_permissions);
    *out = read;
    return 0;
}
