#include "etcd_files/redo_auth.h"

#include <endian.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd_files/fields.h"
#include "wire/base64.h"

/* Field numbers of the stored messages. */
enum { USER_HASH = 2, USER_ROLE, USER_OPTIONS };
enum { OPTIONS_NO_PASSWORD = 1 };
enum { ROLE_PERMISSION = 2 };
enum { PERMISSION_TYPE = 1, PERMISSION_KEY, PERMISSION_END };

/* Field numbers of the requests. Each request begins with the name of the user or role that it
 * changes. The argument is a password, a role or a permission. */
enum { REQUEST_NAME = 1, REQUEST_ARGUMENT };
enum { ADD_USER_OPTIONS = 3, ADD_USER_HASH };
enum { CHANGE_PASSWORD_HASH = 3 };

/* A user or a role, in a list. */
struct named {
    struct named *next;
    struct bytes name, message;
};

struct redo_auth {
    redo_hasher *hash;
    bool is_enabled;
    uint64_t revision;
    struct named *users, *roles;
};

/* ---- lists and messages ---- */

static struct named *find(struct named *list, struct view name)
{
    while (list != NULL && !view_equal(bytes_view(&list->name), name))
        list = list->next;
    return list;
}

static struct named *add(struct named **list, struct view name)
{
    struct named *n = xmalloc(sizeof *n);

    *n = (struct named){.next = *list, .name.limit = BYTES_NO_LIMIT, .message.limit = BYTES_NO_LIMIT};
    bytes_append(&n->name, name.data, name.size);
    *list = n;
    return n;
}

static void drop_first(struct named **list)
{
    struct named *n = *list;

    *list = n->next;
    bytes_clear(&n->name);
    bytes_clear(&n->message);
    free(n);
}

static bool drop(struct named **list, struct view name)
{
    for (; *list != NULL; list = &(*list)->next) {
        if (view_equal(bytes_view(&(*list)->name), name)) {
            drop_first(list);
            return true;
        }
    }
    return false;
}

/* Removes the matching fields with this number, and returns whether there were any. */
static bool remove_fields(struct named *n, unsigned number, bool (*matches)(struct view, struct view),
                          struct view pattern)
{
    bytes_auto_t old = bytes_move(&n->message);
    struct pb_item item;
    bool removed = false;

    for (struct view rest = bytes_view(&old), from = rest; pb_next(&rest, &item); from = rest) {
        if (item.number == number && matches(item.bytes, pattern))
            removed = true;
        else
            bytes_append(&n->message, from.data, from.size - rest.size);
    }
    return removed;
}

static bool has_role(const struct named *user, struct view name)
{
    struct pb_item role;

    for (struct view rest = bytes_view(&user->message); field_take(&rest, USER_ROLE, &role);) {
        if (view_equal(role.bytes, name))
            return true;
    }
    return false;
}

static bool has_root_role(const struct redo_auth *a, struct view name)
{
    const struct named *user = find(a->users, name);

    return user != NULL && has_role(user, view_of_text("root"));
}

/* ---- permissions ---- */

static struct auth_permission decode_permission(struct view encoded)
{
    return (struct auth_permission){.access = (enum auth_access)field_number(encoded, PERMISSION_TYPE),
                                    .key = field_bytes(encoded, PERMISSION_KEY),
                                    .end = field_bytes(encoded, PERMISSION_END)};
}

static bool is_open_ended(struct auth_permission p)
{
    return view_equal(p.end, view_of("", 1));
}

/* Releases of etcd differ in how they treat other ranges. */
static bool has_valid_range(struct auth_permission p)
{
    return p.key.size > 0 && (p.end.size == 0 || is_open_ended(p) || view_compare(p.key, p.end) < 0);
}

static bool contains(struct auth_permission p, struct view key)
{
    if (p.end.size == 0)
        return view_equal(p.key, key);
    return view_compare(p.key, key) <= 0 && (is_open_ended(p) || view_compare(key, p.end) < 0);
}

/* Finds one of the user's permissions that allows this access to the key. */
static enum redo_verdict find_permission(const struct redo_auth *a, const struct named *user, enum auth_access access,
                                         struct view key, struct auth_permission *out)
{
    enum redo_verdict otherwise = REDO_REJECTED;
    struct pb_item name, item;

    for (struct view names = bytes_view(&user->message); field_take(&names, USER_ROLE, &name);) {
        const struct named *role = find(a->roles, name.bytes);

        if (role == NULL)
            continue;
        for (struct view rest = bytes_view(&role->message); field_take(&rest, ROLE_PERMISSION, &item);) {
            *out = decode_permission(item.bytes);
            if (!has_valid_range(*out))
                otherwise = REDO_UNKNOWN;
            else if ((out->access == access || out->access == AUTH_READWRITE) && contains(*out, key))
                return REDO_ACCEPTED;
        }
    }
    return otherwise;
}

/* Several permissions can cover a range together. */
static enum redo_verdict check_range(const struct redo_auth *a, const struct named *user, struct auth_permission wanted)
{
    bytes_auto_t uncovered = {.limit = BYTES_NO_LIMIT}; /* the first such key */
    enum redo_verdict verdict = REDO_ACCEPTED;

    bytes_append(&uncovered, wanted.key.data, wanted.key.size);
    while (contains(wanted, bytes_view(&uncovered))) {
        struct auth_permission p = {};

        verdict = find_permission(a, user, wanted.access, bytes_view(&uncovered), &p);
        if (verdict != REDO_ACCEPTED || is_open_ended(p))
            break;
        if (p.end.size == 0) {
            bytes_append_char(&uncovered, '\0');
        } else {
            bytes_reset(&uncovered);
            bytes_append(&uncovered, p.end.data, p.end.size);
        }
    }
    return verdict;
}

bool redo_auth_is_admin(const struct redo_auth *a, struct redo_caller caller)
{
    return !a->is_enabled || has_root_role(a, caller.user);
}

enum redo_verdict redo_auth_check(const struct redo_auth *a, struct redo_caller caller, struct auth_permission wanted)
{
    const struct named *user = NULL;

    if (!a->is_enabled)
        return REDO_ACCEPTED;
    user = find(a->users, caller.user);
    if (user == NULL || caller.revision < a->revision)
        return REDO_REJECTED;
    if (has_role(user, view_of_text("root")))
        return REDO_ACCEPTED;
    return has_valid_range(wanted) ? check_range(a, user, wanted) : REDO_UNKNOWN;
}

/* ---- changes ---- */

struct change {
    struct view request, name, argument;
};

static enum redo_verdict advance_revision(struct redo_auth *a)
{
    a->revision++;
    return REDO_ACCEPTED;
}

static bool is_protected(const struct redo_auth *a, struct view name)
{
    return a->is_enabled && auth_is_root(name);
}

static enum redo_verdict enable(struct redo_auth *a, const struct change *)
{
    if (!has_root_role(a, view_of_text("root")))
        return REDO_REJECTED;
    a->is_enabled = true;
    return REDO_ACCEPTED;
}

static enum redo_verdict disable(struct redo_auth *a, const struct change *)
{
    if (!a->is_enabled)
        return REDO_REJECTED;
    a->is_enabled = false;
    return advance_revision(a);
}

/* etcd 3.4 logs the password, and later releases log its hash in base64. */
static enum redo_verdict set_password(struct redo_auth *a, struct named *user, struct view password,
                                      struct view encoded_hash)
{
    const struct view message = bytes_view(&user->message);
    bytes_auto_t hash = {.limit = BYTES_NO_LIMIT};
    bool is_known = false;

    if (field_number(field_bytes(message, USER_OPTIONS), OPTIONS_NO_PASSWORD) != 0)
        return advance_revision(a);
    if (encoded_hash.size == 0)
        is_known = a->hash(password, &hash);
    else if (password.size == 0)
        is_known = base64_decode(&hash, encoded_hash);
    (void)remove_fields(user, USER_HASH, view_equal, field_bytes(message, USER_HASH));
    field_append(&user->message, USER_HASH, bytes_view(&hash));
    return is_known ? advance_revision(a) : REDO_UNKNOWN;
}

static enum redo_verdict add_user(struct redo_auth *a, const struct change *c)
{
    struct named *user = NULL;

    if (c->name.size == 0 || find(a->users, c->name) != NULL)
        return REDO_REJECTED;
    user = add(&a->users, c->name);
    field_append(&user->message, USER_OPTIONS, field_bytes(c->request, ADD_USER_OPTIONS));
    return set_password(a, user, c->argument, field_bytes(c->request, ADD_USER_HASH));
}

static enum redo_verdict delete_user(struct redo_auth *a, const struct change *c)
{
    if (is_protected(a, c->name))
        return REDO_REJECTED;
    return drop(&a->users, c->name) ? advance_revision(a) : REDO_REJECTED;
}

static enum redo_verdict change_password(struct redo_auth *a, const struct change *c)
{
    const struct view hash = field_bytes(c->request, CHANGE_PASSWORD_HASH);
    struct named *user = find(a->users, c->name);

    if (user == NULL)
        return REDO_REJECTED;
    if (c->argument.size == 0 && hash.size == 0) /* an empty password in etcd 3.4, none in 3.5 */
        return REDO_UNKNOWN;
    return set_password(a, user, c->argument, hash);
}

static enum redo_verdict grant_role(struct redo_auth *a, const struct change *c)
{
    struct named *user = find(a->users, c->name);

    if (user == NULL || has_role(user, c->argument))
        return REDO_REJECTED;
    if (!auth_is_root(c->argument) && find(a->roles, c->argument) == NULL)
        return REDO_REJECTED;
    field_append(&user->message, USER_ROLE, c->argument);
    return advance_revision(a);
}

static enum redo_verdict revoke_role(struct redo_auth *a, const struct change *c)
{
    struct named *user = find(a->users, c->name);

    if (user == NULL || (is_protected(a, c->name) && auth_is_root(c->argument)))
        return REDO_REJECTED;
    return remove_fields(user, USER_ROLE, view_equal, c->argument) ? advance_revision(a) : REDO_REJECTED;
}

static enum redo_verdict add_role(struct redo_auth *a, const struct change *c)
{
    if (c->name.size == 0 || find(a->roles, c->name) != NULL)
        return REDO_REJECTED;
    (void)add(&a->roles, c->name);
    return advance_revision(a);
}

static enum redo_verdict delete_role(struct redo_auth *a, const struct change *c)
{
    if (is_protected(a, c->name) || !drop(&a->roles, c->name))
        return REDO_REJECTED;
    for (struct named *user = a->users; user != NULL; user = user->next)
        (void)remove_fields(user, USER_ROLE, view_equal, c->name);
    return advance_revision(a);
}

static bool has_same_range(struct view first, struct view second)
{
    const struct auth_permission p = decode_permission(first), q = decode_permission(second);

    return view_equal(p.key, q.key) && view_equal(p.end, q.end);
}

/* etcd replaces a permission only if it is the first one with its key, in an unstable sort order.
 * Otherwise it adds a duplicate. */
static enum redo_verdict grant_permission(struct redo_auth *a, const struct change *c)
{
    const struct auth_permission granted = decode_permission(c->argument);
    struct named *role = find(a->roles, c->name);
    unsigned with_same_key = 0;
    bool changes_access = false;
    struct pb_item item;

    if (role == NULL)
        return REDO_REJECTED;
    for (struct view rest = bytes_view(&role->message); field_take(&rest, ROLE_PERMISSION, &item);) {
        const struct auth_permission p = decode_permission(item.bytes);

        if (view_equal(p.key, granted.key))
            with_same_key++;
        if (has_same_range(item.bytes, c->argument) && p.access != granted.access)
            changes_access = true;
    }
    if (!has_valid_range(granted) || (changes_access && with_same_key > 1))
        return REDO_UNKNOWN;
    if (with_same_key == 1)
        (void)remove_fields(role, ROLE_PERMISSION, has_same_range, c->argument);
    field_append(&role->message, ROLE_PERMISSION, c->argument);
    return advance_revision(a);
}

/* The request has its range in the same fields as a permission. */
static enum redo_verdict revoke_permission(struct redo_auth *a, const struct change *c)
{
    struct named *role = find(a->roles, c->name);

    if (role == NULL)
        return REDO_REJECTED;
    return remove_fields(role, ROLE_PERMISSION, has_same_range, c->request) ? advance_revision(a) : REDO_REJECTED;
}

typedef enum redo_verdict change_handler(struct redo_auth *a, const struct change *c);

static change_handler *handler_of(struct pb_item request)
{
    static const struct {
        unsigned number;
        change_handler *handler;
    } all[] = {{1000, enable},          {1011, disable},          {1100, add_user},         {1101, delete_user},
               {1103, change_password}, {1104, grant_role},       {1105, revoke_role},      {1200, add_role},
               {1201, delete_role},     {1203, grant_permission}, {1204, revoke_permission}};

    for (size_t i = 0; i < countof(all); i++) {
        if (all[i].number == request.number)
            return all[i].handler;
    }
    return NULL;
}

bool redo_auth_is_change(struct pb_item request)
{
    return handler_of(request) != NULL;
}

enum redo_verdict redo_auth_apply(struct redo_auth *a, struct pb_item request)
{
    const struct change c = {request.bytes, field_bytes(request.bytes, REQUEST_NAME),
                             field_bytes(request.bytes, REQUEST_ARGUMENT)};
    change_handler *handler = handler_of(request);

    CHECK(handler != NULL);
    return handler(a, &c);
}

/* ---- the buckets ---- */

struct redo_auth *redo_auth_new(redo_hasher *hash)
{
    struct redo_auth *a = xmalloc(sizeof *a);

    *a = (struct redo_auth){.hash = hash, .revision = AUTH_FIRST_REVISION};
    return a;
}

void redo_auth_free(struct redo_auth *a)
{
    while (a->users != NULL)
        drop_first(&a->users);
    while (a->roles != NULL)
        drop_first(&a->roles);
    free(a);
}

static bool load_named(void *list, const struct bbolt_pair *pair)
{
    bytes_append(&add(list, pair->key)->message, pair->value.data, pair->value.size);
    return true;
}

static bool load_setting(void *context, const struct bbolt_pair *pair)
{
    struct redo_auth *a = context;

    if (view_equal(pair->key, view_of_text("authEnabled")))
        a->is_enabled = view_equal(pair->value, view_of_text("\1"));
    return true;
}

void redo_auth_load(struct redo_auth *a, struct bbolt *file)
{
    const uint64_t revision = bbolt_find_number(file, "auth", "authRevision");

    a->revision = MAX(revision, AUTH_FIRST_REVISION);
    bbolt_walk_named(file, "auth", load_setting, a);
    bbolt_walk_named(file, "authUsers", load_named, &a->users);
    bbolt_walk_named(file, "authRoles", load_named, &a->roles);
}

bool redo_auth_walk(const struct redo_auth *a, const char *bucket, bbolt_visitor *visit, void *context)
{
    if (strcmp(bucket, "auth") == 0) {
        const uint8_t flag = a->is_enabled;
        const uint64_t number = htobe64(a->revision);
        const struct bbolt_pair enabled = {view_of_text("authEnabled"), view_of(&flag, sizeof flag), 0};
        const struct bbolt_pair revision = {view_of_text("authRevision"), view_of(&number, sizeof number), 0};

        return visit(context, &enabled) && visit(context, &revision);
    }
    for (const struct named *n = strcmp(bucket, "authUsers") == 0 ? a->users : a->roles; n != NULL; n = n->next) {
        if (!visit(context, &(struct bbolt_pair){bytes_view(&n->name), bytes_view(&n->message), 0}))
            return false;
    }
    return true;
}
