#include "api/users/revoke_message.h"

#include "api/users/permissions_text.h"
#include "server/service/service_auth.h"

/* ---- permissions that have keys in common ---- */

/* Whether all keys of the permission lie before that one. */
static bool ends_before(const struct auth_permission *p, struct view key)
{
    if (p->end.size == 0)
        return view_compare(p->key, key) < 0;
    return !view_equal(p->end, view_of("", 1)) && view_compare(p->end, key) <= 0;
}

/* A revocation of write:P is about writing, and one of read:P about reading. */
static bool gives_some_of(const struct auth_permission *held, const struct auth_permission *revoked)
{
    const enum auth_access useless = revoked->access == AUTH_READ ? AUTH_WRITE : AUTH_READ;

    if (held->access == useless)
        return false;
    return !ends_before(held, revoked->key) && !ends_before(revoked, held->key);
}

/* Appends the first of the list that does. False: none does. */
static bool name_giver(struct view list, const struct auth_permission *revoked, struct bytes *out)
{
    struct auth_permission held;

    while (auth_permissions_take(&list, &held)) {
        if (gives_some_of(&held, revoked)) {
            permissions_text_append(out, &held);
            return true;
        }
    }
    return false;
}

/* The same among the roles: "write:a/ from the role R". */
static bool name_giving_role(struct node *node, struct view roles, const struct auth_permission *revoked,
                             struct bytes *out)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_record role;
    struct view name;
    bool is_found = false;

    while (!is_found && auth_names_take(&roles, &name))
        if (service_auth_get(node, AUTH_ROLE, name, &buffer, &role))
            is_found = name_giver(role.permissions, revoked, out);
    if (is_found)
        bytes_printf(out, " from the role %s", name_text_of(name).text);
    return is_found;
}

/* ---- a failure ---- */

static bool list_has(struct view list, const struct auth_permission *wanted)
{
    struct auth_permission p;

    while (auth_permissions_take(&list, &p))
        if (auth_permission_compare(&p, wanted) == 0)
            return true;
    return false;
}

static bool find_missing(const struct user_request *r, const struct auth_record *user, struct auth_permission *out)
{
    for (struct view rest = bytes_view(&r->permissions); auth_permissions_take(&rest, out);)
        if (!list_has(user->permissions, out))
            return true;
    return false;
}

static bool explain_missing(struct node *node, const struct auth_record *user, const struct auth_permission *missing,
                            struct bytes *out)
{
    bytes_auto_t giver = {.limit = BYTES_NO_LIMIT};
    const bool is_of_role = name_giving_role(node, user->roles, missing, &giver);

    if (is_of_role) {
        bytes_printf(out,
                     " has %.*s: revoke the role with etcdctl user revoke-role, or the role's permission with etcdctl "
                     "role revoke-permission",
                     (int)giver.size, (const char *)giver.data);
    } else {
        bytes_append_text(out, " does not have ");
        permissions_text_append(out, missing);
        if (name_giver(user->permissions, missing, &giver))
            bytes_printf(out,
                         " exactly, but has %.*s: revoke that permission, and grant the part that the user should keep",
                         (int)giver.size, (const char *)giver.data);
    }
    return is_of_role;
}

bool revoke_message_failure(struct node *node, const struct user_request *r, struct bytes *out)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_permission missing;
    struct auth_record user;
    bool is_of_role = false;

    bytes_printf(out, "nothing was revoked: %s", r->formatted_name.text);
    if (!service_auth_get(node, AUTH_USER, view_of_text(r->name), &buffer, &user))
        bytes_append_text(out, " has been removed meanwhile");
    else if (find_missing(r, &user, &missing))
        is_of_role = explain_missing(node, &user, &missing, out);
    else if (r->roles.size > 0)
        bytes_append_text(out, " does not have admin");
    else
        bytes_append_text(out, " has been changed meanwhile: try again");
    return is_of_role;
}

/* ---- a success ---- */

static bool name_rest(struct node *node, const struct user_request *r, const struct auth_record *user,
                      struct bytes *out)
{
    struct auth_permission revoked;

    if (auth_names_have(user->roles, view_of_text(AUTH_ROOT))) {
        bytes_append_text(out, "admin");
        return true;
    }
    for (struct view rest = bytes_view(&r->permissions); auth_permissions_take(&rest, &revoked);) {
        if (name_giver(user->permissions, &revoked, out))
            return true;
        if (name_giving_role(node, user->roles, &revoked, out))
            return true;
    }
    return false;
}

void revoke_message_remaining(struct node *node, const struct user_request *r, struct bytes *out)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT}, rest = {.limit = BYTES_NO_LIMIT};
    struct auth_record user;

    if (service_auth_get(node, AUTH_USER, view_of_text(r->name), &buffer, &user) && name_rest(node, r, &user, &rest))
        bytes_printf(out, "revoked, but %s keeps %.*s", r->formatted_name.text, (int)rest.size,
                     (const char *)rest.data);
}
