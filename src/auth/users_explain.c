/* Why a client is refused, in words for it and for the log. */
#include <sys/param.h>

#include "auth/limits.h"
#include "auth/users.h"
#include "base/advice.h"
#include "wire/key.h"
#include "wire/txn.h"

const char users_untrusted_message[] =
    "authentication is disabled, so this member serves only its own machine: give the members users (see "
    "raftd-security(7)), or, if every machine that reaches them is trusted, start them with -trusted-network";

static void append_key(struct bytes *out, const char *before, struct view key)
{
    bytes_printf(out, "%s \"", before);
    key_encode(out, view_of(key.data, MIN(key.size, USERS_KEY_QUOTED_MAX)));
    bytes_append_text(out, key.size > USERS_KEY_QUOTED_MAX ? "\"..." : "\"");
}

static void append_keys(struct bytes *out, const char *before, struct view prefix)
{
    if (prefix.size == 0)
        bytes_printf(out, "%s all keys", before);
    else
        append_key(out, before, prefix);
}

static void append_range(struct bytes *out, const char *before, const struct auth_permission *range)
{
    struct view prefix;

    if (auth_permission_is_prefix(range, &prefix)) {
        append_keys(out, before, prefix);
        return;
    }
    bytes_append_text(out, before);
    append_key(out, range->end.size == 0 ? " the key" : " the keys from", range->key);
    if (range->end.size > 0 && !view_equal(range->end, TXN_END_OF_KEYS))
        append_key(out, " and before", range->end);
}

static void append_missing_permission(struct users *users, struct bytes *out, const struct user *u,
                                      enum permission_type permission)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};
    struct auth_permission range;
    struct view rest;

    if (permission != PERMISSION_READ && permission != PERMISSION_WRITE)
        return;
    users_list_ranges(users, u, permission, &list);
    rest = bytes_view(&list);
    for (unsigned shown = 0; shown < USERS_RANGES_LISTED_MAX && auth_permissions_take(&rest, &range); shown++)
        append_range(out, shown == 0 ? ", only" : ",", &range);
    if (rest.size > 0)
        bytes_append_text(out, ", and others");
}

bool users_explain_certificate(struct users *users, const struct user *u, struct why *why)
{
    const struct formatted_name name = certificate_format_name(u->name);
    const bool has_name = u->name[0] != '\0';

    if (u->certificate_error != NULL)
        why_printf(why, "the client certificate %s%s%s%s", has_name ? "of " : "", name.text, has_name ? " " : "",
                   u->certificate_error);
    else if (u->is_certified && users_source_of(users, view_of_text(u->name)) == USER_OF_STORE)
        why_printf(why, "the user %s was imported from etcd and is inactive: activate it with raftctl auth enable",
                   name.text);
    else if (u->is_certified && has_name && !users_have_file(users))
        why_printf(why, "the client certificate is valid, but its name %s is not a user: add it with raftctl user add",
                   name.text);
    else if (u->is_certified && has_name)
        why_printf(
            why,
            "the client certificate is valid, but its name %s is not in -users: add a line with that name and its "
            "permissions, on all members",
            name.text);
    else if (u->is_certified)
        why_printf(why, "the client certificate has no common name: issue a certificate whose CN is %s",
                   users_have_file(users) ? advice("a name in -users") : "the name of a user");
    else if (users_have_only_certificates(users))
        why_printf(
            why, "a client certificate signed by a CA in -tls-client-ca is required: give the client a certificate and "
                 "its key (--cert and --key)");
    else
        return false;
    return true;
}

void users_explain(struct users *users, const struct user *u, enum permission_type permission, struct view key,
                   struct bytes *out)
{
    if (permission == PERMISSION_ADMIN) {
        bytes_printf(out, "%s may not do this: the admin permission is required", users_log_name(u).text);
        return;
    }
    bytes_printf(out, "%s may not ", users_log_name(u).text);
    append_keys(out, permission_type_name(permission), key);
    append_missing_permission(users, out, u, permission);
}

void users_explain_unnamed(struct users *users, const struct user *u, enum permission_type permission, const char *keys,
                           struct bytes *out)
{
    bytes_printf(out, "%s may not %s %s", users_log_name(u).text, permission_type_name(permission), keys);
    append_missing_permission(users, out, u, permission);
}
