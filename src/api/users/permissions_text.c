#include "api/users/permissions_text.h"

#include <string.h>
#include <sys/param.h>

#include "api/limits.h"
#include "base/check.h"
#include "base/text.h"
#include "wire/auth/permission.h"
#include "wire/key.h"

#define SEPARATORS " ,\t\r\n"

/* ---- to text ---- */

struct name_text name_text_of(struct view name)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    struct name_text out = {.text = ""};

    for (size_t at = 0; at < MIN(name.size, AUTH_NAME_MAX); at++) {
        if (name.data[at] == '@') /* as in the file of -users */
            bytes_append_char(&encoded, '@');
        else
            text_percent_encode(&encoded, view_of(name.data + at, 1));
    }
    CHECK(text_copy(out.text, sizeof out.text, bytes_view(&encoded)) == 0);
    return out;
}

/* The brackets cannot be mistaken, since a key has them percent-encoded. */
static void append_range(struct bytes *out, const struct auth_permission *p)
{
    bytes_append_text(out, ":[");
    key_encode(out, p->key);
    if (p->end.size == 0) {
        bytes_append_char(out, ']');
        return;
    }
    bytes_append_char(out, ',');
    if (!view_equal(p->end, view_of("", 1)))
        key_encode(out, p->end);
    bytes_append_char(out, ')');
}

void permissions_text_append(struct bytes *out, const struct auth_permission *p)
{
    static const char *const names[] = {[AUTH_READ] = "read", [AUTH_WRITE] = "write-only", [AUTH_READWRITE] = "write"};
    struct view prefix;

    bytes_append_text(out, names[p->access]);
    if (!auth_permission_is_prefix(p, &prefix)) {
        append_range(out, p);
    } else if (prefix.size > 0) {
        bytes_append_char(out, ':');
        key_encode(out, prefix);
    }
}

json_t *permissions_text_list(struct view roles, struct view permissions)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};
    json_t *list = json_array();
    struct auth_permission p;

    if (auth_names_have(roles, view_of_text(AUTH_ROOT)))
        json_array_append_new(list, json_string(permission_type_name(PERMISSION_ADMIN)));
    while (auth_permissions_take(&permissions, &p)) {
        bytes_reset(&text);
        permissions_text_append(&text, &p);
        json_array_append_new(list, json_stringn((const char *)text.data, text.size));
    }
    return list;
}

/* ---- from text ---- */

static enum err refuse_word(struct view word, struct why *why)
{
    bytes_auto_t shown = {.limit = BYTES_NO_LIMIT};

    for (size_t at = 0; at < MIN(word.size, USERS_WORD_QUOTED_BYTES); at++)
        bytes_append_char(&shown, word.data[at] > ' ' && word.data[at] <= '~' ? (char)word.data[at] : '?');
    why_printf(
        why,
        "%.*s is not a valid permission: use read:PREFIX, write:PREFIX, read, write or admin; a prefix has 1 to %d "
        "bytes, with %%20 for a space, %%2C for a comma and %%25 for %%",
        (int)shown.size, (const char *)shown.data, COMMAND_KEY_MAX);
    return ERR_INVALID;
}

static void append_prefix(struct bytes *permissions, enum auth_access access, struct view prefix)
{
    uint8_t end[COMMAND_KEY_MAX];
    const struct auth_permission p = auth_permission_of_prefix(access, prefix, end);

    auth_permissions_append(permissions, &p);
}

static enum err parse_word(struct view word, struct bytes *roles, struct bytes *permissions, struct why *why)
{
    const struct permission_warning *doubt = permission_find_warning(word);
    uint8_t buffer[COMMAND_KEY_MAX];
    struct view prefix;
    enum permission_type permission;

    if (!permission_parse(word, &permission, buffer, &prefix))
        return refuse_word(word, why);
    if (doubt != NULL)
        return why_set(why, ERR_INVALID, "suspicious permission prefix (%s): %s", doubt->cause, doubt->remedy);
    /* It would pass for a prefix, and so give or take other keys than the list has shown. */
    if (memmem(word.data, word.size, ":[", 2) != NULL)
        return why_set(why, ERR_INVALID,
                       "single keys and ranges can only be granted to roles: use etcdctl role grant-permission or "
                       "revoke-permission, or write %%5B for a bracket in a prefix");
    switch (permission) {
    case PERMISSION_STATUS:
        break;
    case PERMISSION_READ:
        append_prefix(permissions, AUTH_READ, prefix);
        break;
    case PERMISSION_WRITE:
        append_prefix(permissions, AUTH_READWRITE, prefix);
        break;
    case PERMISSION_ADMIN:
        auth_names_append(roles, view_of_text(AUTH_ROOT));
        break;
    }
    return 0;
}

enum err permissions_text_parse(struct view text, struct bytes *roles, struct bytes *permissions, struct why *why)
{
    for (struct view word = text_word(&text, SEPARATORS); word.size > 0; word = text_word(&text, SEPARATORS)) {
        const enum err err = parse_word(word, roles, permissions, why);

        if (err != 0)
            return err;
    }
    return 0;
}
