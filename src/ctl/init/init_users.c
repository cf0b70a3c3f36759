/* A member with an invalid file of users does not start again, so no such line may be written. */
#include "ctl/init/init_users.h"

#include <err.h>
#include <string.h>

#include "base/text.h"
#include "base/unicode.h"
#include "ctl/client/token.h"
#include "ctl/init/init_layout.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "wire/auth/permission.h"

#define BLANKS " \t\r"

static bool is_one_word(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if ((unsigned char)*c <= ' ')
            return false;
    return text[0] != '\0';
}

static bool are_permissions(const char *text)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    struct view prefix;
    enum permission_type permission;

    for (struct view rest = view_of_text(text); rest.size > 0;)
        if (!permission_parse(text_cut(&rest, ','), &permission, buffer, &prefix))
            return false;
    return is_one_word(text);
}

void init_users_check(const struct new_user *u)
{
    if (!token_is_user_name(u->name) || u->name[0] == '.' || u->name[0] == '-')
        errx(EXIT_USAGE,
             "a client name must be at most %u letters, digits and -_.@, and must not begin with a dash or dot",
             USER_NAME_MAX);
    if (layout_reserves(u->name))
        errx(EXIT_USAGE, "raftctl init reserves the name %s: choose another", u->name);
    if (u->permissions == NULL)
        return;
    if (!are_permissions(u->permissions))
        errx(EXIT_USAGE, "permissions are -, read, write, admin, read:PREFIX and write:PREFIX, separated by commas; in "
                         "a prefix write %%20 for a space, %%2C for a comma and %%25 for %%");
    if (strchr(u->permissions, '*') != NULL)
        errx(EXIT_USAGE, "a prefix cannot contain wildcards: write read:config/ for the keys below config/, or %%2A "
                         "for an asterisk");
    const struct permission_warning *doubt = permission_find_warning(view_of_text(u->permissions));
    if (doubt != NULL)
        errx(EXIT_USAGE, "suspicious permission prefix (%s): %s", doubt->cause, doubt->remedy);
}

/* A line without a token may have its name percent-encoded. */
static bool spells(struct view word, const char *name)
{
    uint8_t decoded[USER_NAME_MAX];
    size_t size = 0;

    if (text_percent_decode(word, decoded, sizeof decoded, &size) != 0)
        return false;
    return view_equal(view_of(decoded, size), view_of_text(name));
}

enum user_presence init_users_find(struct view file, const struct new_user *u)
{
    while (file.size > 0) {
        struct view line = unicode_without_mark(text_cut(&file, '\n'));

        if (spells(text_word(&line, BLANKS), u->name))
            return view_equal(text_word(&line, BLANKS), view_of_text(u->permissions)) ? USER_PRESENT
                                                                                      : USER_HAS_OTHER_LINE;
    }
    return USER_ABSENT;
}

void init_users_append(struct bytes *file, const struct new_user *u)
{
    if (file->size > 0 && file->data[file->size - 1] != '\n')
        bytes_append_char(file, '\n');
    bytes_printf(file, "%s %s\n", u->name, u->permissions);
}
