#include "wire/auth/auth_change.h"

#include "base/codec.h"

const char *auth_outcome_text(enum auth_outcome outcome)
{
    switch (outcome) {
    case AUTH_DONE:
        break;
    case AUTH_USER_NOT_FOUND:
        return "there is no such user; \"raftctl user list\" shows all users";
    case AUTH_ROLE_NOT_FOUND:
        return "there is no such role; \"etcdctl role list\" shows all roles";
    case AUTH_USER_NAME_EMPTY:
        return "the name of the user is empty";
    case AUTH_ROLE_NAME_EMPTY:
        return "the name of the role is empty";
    case AUTH_USER_EXISTS:
        return "this user already exists; use \"raftctl user grant\" to add permissions, or \"raftctl user rotate\" "
               "for a new token";
    case AUTH_ROLE_EXISTS:
        return "this role already exists";
    case AUTH_ROLE_NOT_GRANTED:
        return "the user does not have this role; \"raftctl user list\" shows the user's roles";
    case AUTH_PERMISSION_NOT_GRANTED:
        return "this permission was not granted in exactly this form; \"raftctl user list\" shows the granted "
               "permissions";
    case AUTH_PERMISSION_NOT_GIVEN:
        return "the request contains no permission";
    case AUTH_INVALID_RANGE:
        return "a permission needs a key and a range end greater than the key, both within the maximum key size";
    case AUTH_ROOT_IS_GUARDED:
        return "the user root and its role root cannot be removed while authentication is enabled";
    case AUTH_NO_ROOT_USER:
        return "there is no user root: add it first";
    case AUTH_ROOT_LACKS_ROLE:
        return "the user root does not have the role root: grant it first";
    case AUTH_INVALID_NAME:
        return "a name must be at most 200 bytes, without NUL bytes";
    case AUTH_NO_ADMINISTRATOR:
        return "no administrator could log in: create an administrator first, with \"raftctl user add NAME admin\"";
    case AUTH_LAST_ADMINISTRATOR:
        return "no administrator would be left who can log in: create another administrator first, with \"raftctl user "
               "add NAME admin\"";
    case AUTH_ROTATING:
        return "this user has two tokens already: finish or cancel that rotation first";
    case AUTH_NOT_ROTATING:
        return "this user has no second token: \"raftctl user rotate\" creates one";
    case AUTH_RECORD_TOO_LARGE:
        return "the permissions or roles of one user or role are limited to 256 KiB: grant wider prefixes, or use more "
               "roles";
    case AUTH_STATE_TOO_LARGE:
        return "all users, roles and rate limits together are limited to 64 MiB: remove some first";
    case AUTH_ADMINISTRATORS_EXPIRE:
        return "the tokens of all administrators would expire: first create an administrator whose token has no TTL, "
               "with \"raftctl user add NAME admin\"";
    case AUTH_OLD_FORMAT:
        return "tokens with a TTL and signing out need store format 9: upgrade all members, and wait until \"raftctl "
               "status\" shows that format";
    }
    return "success";
}

static_assert(AUTH_NAME_MAX == 200, "a text above names it");
static_assert(AUTH_LIST_MAX_BYTES >> 10 == 256, "a text above names it");
static_assert(AUTH_STATE_MAX_BYTES >> 20 == 64, "a text above names it");

/* ---- what the store need not be asked for ---- */

static enum auth_outcome check_new_name(struct view name, enum auth_outcome if_empty)
{
    if (name.size == 0)
        return if_empty;
    return auth_name_is_valid(name) ? AUTH_DONE : AUTH_INVALID_NAME;
}

static bool are_valid_permissions(struct view list)
{
    struct auth_permission p;

    while (auth_permissions_take(&list, &p)) {
        if (!auth_permission_is_valid(&p))
            return false;
    }
    return list.size == 0;
}

static bool is_one_permission(struct view list)
{
    struct auth_permission p;

    return auth_permissions_take(&list, &p) && list.size == 0;
}

/* A name that cannot exist is not found. */
static enum auth_outcome check_subject(const struct auth_change *change)
{
    const bool is_valid = auth_name_is_valid(change->name);

    switch (change->kind) {
    case AUTH_ENABLE:
    case AUTH_ENABLE_ANY_ADMIN:
    case AUTH_DISABLE:
        break;
    case AUTH_USER_ADD:
    case AUTH_SET_RATE_LIMITS:
        return check_new_name(change->name, AUTH_USER_NAME_EMPTY);
    case AUTH_USER_REMOVE:
    case AUTH_USER_SET_PASSWORD:
    case AUTH_USER_GRANT:
    case AUTH_USER_REVOKE:
    case AUTH_USER_ROTATE:
    case AUTH_USER_ROTATE_FINISH:
    case AUTH_USER_ROTATE_CANCEL:
    case AUTH_USER_SIGN_OUT:
        return is_valid ? AUTH_DONE : AUTH_USER_NOT_FOUND;
    case AUTH_ROLE_ADD:
        return check_new_name(change->name, AUTH_ROLE_NAME_EMPTY);
    case AUTH_ROLE_REMOVE:
    case AUTH_ROLE_GRANT:
    case AUTH_ROLE_REVOKE:
        return is_valid ? AUTH_DONE : AUTH_ROLE_NOT_FOUND;
    }
    return AUTH_DONE;
}

/* If several reasons hold, etcd names the first of these. The store finds out that an invalid
 * role or permission was never granted. */
enum auth_outcome auth_change_check(const struct auth_change *change)
{
    const bool revokes = change->kind == AUTH_USER_REVOKE || change->kind == AUTH_ROLE_REVOKE;
    const bool needs_permission = change->kind == AUTH_ROLE_GRANT || change->kind == AUTH_ROLE_REVOKE;

    if (change->roles.size > AUTH_LIST_MAX_BYTES || change->permissions.size > AUTH_LIST_MAX_BYTES)
        return AUTH_RECORD_TOO_LARGE;
    if (needs_permission && !is_one_permission(change->permissions))
        return AUTH_PERMISSION_NOT_GIVEN;
    if (!revokes && !are_valid_permissions(change->permissions))
        return AUTH_INVALID_RANGE;
    return check_subject(change);
}

bool auth_change_restricts(const struct auth_change *change)
{
    switch (change->kind) {
    case AUTH_USER_ADD:
    case AUTH_USER_GRANT:
    case AUTH_ROLE_ADD:
    case AUTH_ROLE_GRANT:
        return false;
    case AUTH_ENABLE:
    case AUTH_ENABLE_ANY_ADMIN:
    case AUTH_DISABLE:
    case AUTH_USER_REMOVE:
    case AUTH_USER_SET_PASSWORD:
    case AUTH_USER_REVOKE:
    case AUTH_USER_ROTATE:
    case AUTH_USER_ROTATE_FINISH:
    case AUTH_USER_ROTATE_CANCEL:
    case AUTH_ROLE_REMOVE:
    case AUTH_ROLE_REVOKE:
    case AUTH_SET_RATE_LIMITS:
    case AUTH_USER_SIGN_OUT:
        break;
    }
    return true;
}

/* ---- its bytes ---- */

static bool is_whole_list_of_names(struct view list)
{
    struct view name;

    while (auth_names_take(&list, &name))
        continue;
    return list.size == 0;
}

static bool is_whole_list_of_permissions(struct view list)
{
    struct auth_permission p;

    while (auth_permissions_take(&list, &p))
        continue;
    return list.size == 0;
}

unsigned auth_change_format(const struct auth_change *change)
{
    return change->kind == AUTH_USER_SIGN_OUT || change->ttl_ms != 0 ? FORMAT_COMPRESSED : FORMAT_USERS;
}

/* The TTL is absent unless it is given, so other changes are the same in all formats. */
static void walk_ttl(struct codec *c, struct auth_change *change)
{
    if (c->decoding ? c->in.size == 0 : change->ttl_ms == 0)
        return;
    codec_u64(c, &change->ttl_ms);

    codec_require(c, change->ttl_ms != 0 && change->token.size > 0);
    codec_require(c, change->ttl_ms <= RECORD_TTL_MAX_MS || change->ttl_ms == AUTH_TTL_UNLIMITED);
}

/* All kinds have all fields up to the rate limits, and ignore those that they do not use. */
static void walk_change(struct codec *c, struct auth_change *change)
{
    uint8_t kind = (uint8_t)change->kind;

    codec_u8(c, &kind);
    change->kind = (enum auth_change_kind)kind;
    codec_bool(c, &change->outside.has_file);
    codec_bool(c, &change->outside.has_administrator);
    codec_bool(c, &change->outside.takes_certificates);
    codec_view(c, &change->name, AUTH_NAME_MAX);
    codec_bool(c, &change->no_password);
    auth_walk_password(c, &change->password);
    auth_walk_token(c, &change->token);
    codec_view(c, &change->roles, AUTH_LIST_MAX_BYTES);
    codec_view(c, &change->permissions, AUTH_LIST_MAX_BYTES);
    auth_walk_rate_limits(c, &change->limits);
    if (kind == AUTH_USER_ADD || kind == AUTH_USER_ROTATE)
        walk_ttl(c, change);
    if (kind == AUTH_USER_SIGN_OUT)
        codec_u64(c, &change->login_id);

    codec_require(c, kind != AUTH_USER_SIGN_OUT || change->login_id != AUTH_NO_LOGIN);
    codec_require(c, kind >= AUTH_ENABLE && kind <= AUTH_CHANGE_KIND_LAST);
    codec_require(c, kind != AUTH_USER_ROTATE || change->token.size > 0);
    codec_require(c, is_whole_list_of_names(change->roles));
    codec_require(c, is_whole_list_of_permissions(change->permissions));
    codec_require(c, auth_change_check(change) == AUTH_DONE);
}

CODEC_DEFINE(auth_change, walk_change)
