/* kv_auth.c -- each change first reads and decides, and writes only when nothing can refuse it any
 * more. Its work is in proportion to the records that it changes: a record AUTH_HOLDER for each
 * role of each user finds the users of a role, and so the administrators.
 *
 * The functions return 0, an error of the tables, or ERR_REFUSED. */
#include "store/kv/kv_auth.h"

#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "wire/auth/auth_change.h"
#include "wire/auth/auth_lists.h"
#include "wire/auth/auth_step.h"
#include "wire/auth/auth_update.h"

#define ERR_REFUSED ERR_INVALID /* the result has the outcome; no table returns this */

/* A record and its copy, which outlives the next use of the tables. */
struct held {
    struct auth_record record;
    bool exists;
    struct bytes copy;
};

struct changing {
    struct kv_applying *applying;
    struct auth_change change;
    struct auth_metadata *metadata;
    struct held subject;             /* the user or role that the change is about */
    struct bytes roles, permissions; /* its new lists */
    struct bytes value;              /* of the record that is written */
    struct bytes written;            /* the records for the step */
    bool has_changed;                /* so the auth revision rises */
};

static enum err refuse(struct changing *c, enum auth_outcome outcome)
{
    c->applying->result->outcome = COMMAND_FAILED_CONDITION;
    c->applying->result->auth = outcome;
    return ERR_REFUSED;
}

/* ---- the table ---- */

/* *out is all zero if there is no such record. */
static enum err find(const struct changing *c, const struct auth_key *key, unsigned flags, struct record *out)
{
    const struct kv_auth_table *table = &c->applying->tables->auth;
    const enum err err = table->find(table->context, auth_key_view(key), flags, out);

    if (err != 0)
        *out = (struct record){};
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err hold(const struct changing *c, enum auth_kind kind, struct view name, struct held *out)
{
    const struct auth_key key = auth_key_of(kind, name);
    struct record r;
    struct view rest;
    const enum err err = find(c, &key, 0, &r);

    out->exists = record_exists(&r);
    out->record = (struct auth_record){.kind = kind, .name = name};
    if (!out->exists)
        return err;
    out->copy.limit = BYTES_NO_LIMIT;
    bytes_reset(&out->copy);
    record_append(&out->copy, &r);
    rest = bytes_view(&out->copy);
    CHECK(record_take(&rest, &r));
    return auth_record_decode(r.key, r.value, &out->record) == 0 ? 0 : ERR_CORRUPT;
}

/* A record that does not exist is deleted. One that is there already stays as it is. */
static enum err write_record(struct changing *c, const struct auth_key *key, struct record next)
{
    const struct kv_auth_table *table = &c->applying->tables->auth;
    struct record old;
    const enum err err = find(c, key, 0, &old);

    next.key = auth_key_view(key);
    if (err != 0)
        return err;
    if (record_exists(&old) == record_exists(&next) && view_equal(old.value, next.value))
        return 0;
    if (record_exists(&old))
        auth_discount_record(&c->metadata->totals, &old);
    if (record_exists(&next))
        auth_count_record(&c->metadata->totals, &next);
    c->has_changed = true;
    auth_update_add(&c->applying->changes->auth, &next);
    const struct record archived = auth_record_for_backup(&next);
    if (c->written.size <= AUTH_STEP_MAX_BYTES)
        auth_step_append_record(&c->written, &archived);
    return table->write(table->context, &next);
}

static enum err erase(struct changing *c, struct auth_key key)
{
    return write_record(c, &key, (struct record){});
}

static struct record encode(struct changing *c, const struct auth_record *r)
{
    bytes_reset(&c->value);
    auth_record_encode(r, &c->value);
    return (struct record){.value = bytes_view(&c->value), .revision = c->applying->index};
}

static enum err put(struct changing *c, const struct auth_record *r)
{
    const struct auth_key key = auth_key_of(r->kind, r->name);

    return write_record(c, &key, encode(c, r));
}

/* Replaces *holder, which is auth_key_of_holder(role, "") at first, by the key of the role's next
 * holder, whose name *user shows. That is empty if there is no other. */
static enum err next_holder(const struct changing *c, struct view role, struct auth_key *holder, struct view *user)
{
    const struct auth_key prefix = auth_key_of_holder(role, view_of(NULL, 0));
    struct record r;
    const enum err err = find(c, holder, KV_AUTH_AFTER, &r);

    *user = view_of(NULL, 0);
    if (!view_starts_with(r.key, auth_key_view(&prefix)))
        return err;
    if (r.key.size - prefix.size > AUTH_NAME_MAX || view_compare(r.key, auth_key_view(holder)) <= 0)
        return ERR_CORRUPT;
    memcpy(holder->bytes, r.key.data, r.key.size);
    holder->size = r.key.size;
    *user = view_of(holder->bytes + prefix.size, holder->size - prefix.size);
    return 0;
}

/* ---- bounds ---- */

static uint64_t bytes_with_holders(struct changing *c, const struct auth_record *r)
{
    struct auth_key key = auth_key_of(r->kind, r->name);
    uint64_t bytes = auth_record_bytes(&(struct record){.key = auth_key_view(&key), .value = encode(c, r).value});
    struct view role;

    for (struct view rest = r->roles; auth_names_take(&rest, &role);) {
        key = auth_key_of_holder(role, r->name);
        bytes += auth_record_bytes(&(struct record){.key = auth_key_view(&key)});
    }
    return bytes;
}

/* For the record that is to replace the subject. A new password or token is never refused: it may
 * replace one that has leaked, and a user grows by them only once. */
static enum err check_bounds(struct changing *c, const struct auth_record *next)
{
    const bool replaces_secret = c->change.kind == AUTH_USER_SET_PASSWORD || c->change.kind == AUTH_USER_ROTATE;
    uint64_t before = 0, after = 0;

    if (next->roles.size > AUTH_LIST_MAX_BYTES || next->permissions.size > AUTH_LIST_MAX_BYTES)
        return refuse(c, AUTH_RECORD_TOO_LARGE);
    if (c->subject.exists)
        before = bytes_with_holders(c, &c->subject.record);
    after = bytes_with_holders(c, next);
    if (after <= before || replaces_secret)
        return 0;
    return c->metadata->totals.bytes + (after - before) <= AUTH_STATE_MAX_BYTES ? 0 : refuse(c, AUTH_STATE_TOO_LARGE);
}

/* ---- administrators ---- */

static bool has_root(const struct auth_record *user)
{
    return auth_names_have(user->roles, view_of_text(AUTH_ROOT));
}

/* For how long a user can log in as an administrator, in ascending order. */
enum tenure { TENURE_NONE, TENURE_EXPIRING, TENURE_PERMANENT };

static enum tenure tenure_of(const struct changing *c, const struct auth_record *user)
{
    const bool can_log_in = user->password.size > 0 || user->token.size > 0 || c->change.outside.takes_certificates;
    const uint64_t expires_ms = auth_user_expires_ms(user);

    if (!can_log_in || !has_root(user))
        return TENURE_NONE;
    if (expires_ms == 0)
        return TENURE_PERMANENT;
    return c->applying->origin.time_ms < expires_ms ? TENURE_EXPIRING : TENURE_NONE;
}

/* Finds the longest tenure among the users other than `except`. */
static enum err find_administrator(const struct changing *c, struct view except, enum tenure *longest)
{
    const struct view root = view_of_text(AUTH_ROOT);
    struct auth_key holder = auth_key_of_holder(root, view_of(NULL, 0));
    struct held user = {};
    struct view name;
    enum err err = 0;

    *longest = TENURE_NONE;
    while (err == 0 && *longest != TENURE_PERMANENT) {
        err = next_holder(c, root, &holder, &name);
        if (name.size == 0)
            break;
        err = hold(c, AUTH_USER, name, &user);
        if (err == 0 && !view_equal(name, except))
            *longest = MAX(*longest, tenure_of(c, &user.record));
    }
    bytes_clear(&user.copy);
    return err;
}

static bool needs_administrator(const struct changing *c)
{
    const struct auth_outside *outside = &c->change.outside;

    return (c->metadata->is_on || outside->has_file) && !outside->has_administrator;
}

/* For the user that is to replace the subject. The longest tenure must not become shorter. */
static enum err guard_last_administrator(struct changing *c, const struct auth_record *next)
{
    const enum tenure before = tenure_of(c, &c->subject.record), after = tenure_of(c, next);
    enum tenure of_others = TENURE_NONE;
    enum err err = 0;

    if (!needs_administrator(c) || after >= before)
        return 0;
    if (BROKEN(LAST_ADMINISTRATOR_GOES))
        return 0;
    err = find_administrator(c, next->name, &of_others);
    if (err != 0 || of_others >= before)
        return err;
    return refuse(c, MAX(after, of_others) == TENURE_NONE ? AUTH_LAST_ADMINISTRATOR : AUTH_ADMINISTRATORS_EXPIRE);
}

/* etcd's own guard, which holds whether or not there is such a user or role. */
static bool is_guarded_root(const struct changing *c)
{
    return c->metadata->is_on && auth_is_root(c->change.name);
}

/* ---- the authentication setting ---- */

static enum err require_root_user(struct changing *c)
{
    const enum err err = hold(c, AUTH_USER, view_of_text(AUTH_ROOT), &c->subject);

    if (err != 0)
        return err;
    if (!c->subject.exists)
        return refuse(c, AUTH_NO_ROOT_USER);
    return has_root(&c->subject.record) ? 0 : refuse(c, AUTH_ROOT_LACKS_ROLE);
}

static enum err enable_auth(struct changing *c)
{
    enum tenure longest = c->change.outside.has_administrator ? TENURE_PERMANENT : TENURE_NONE;
    enum err err = 0;

    if (c->metadata->is_on)
        return 0;
    if (c->change.kind == AUTH_ENABLE)
        err = require_root_user(c);
    if (err == 0 && longest == TENURE_NONE)
        err = find_administrator(c, view_of(NULL, 0), &longest);
    if (err != 0)
        return err;
    if (longest == TENURE_NONE)
        return refuse(c, AUTH_NO_ADMINISTRATOR);
    if (longest == TENURE_EXPIRING)
        return refuse(c, AUTH_ADMINISTRATORS_EXPIRE);
    auth_metadata_enable(c->metadata);
    return 0;
}

static uint64_t next_revision(const struct changing *c)
{
    return c->metadata->revision + 1;
}

static void disable_auth(struct changing *c)
{
    if (!c->metadata->is_on)
        return;
    c->metadata->is_on = false;
    c->metadata->disabled_revision = next_revision(c);
    c->has_changed = true;
}

/* ---- users ---- */

static enum err hold_subject(struct changing *c, enum auth_kind kind)
{
    const enum err err = hold(c, kind, c->change.name, &c->subject);

    if (err != 0 || c->subject.exists)
        return err;
    return refuse(c, kind == AUTH_USER ? AUTH_USER_NOT_FOUND : AUTH_ROLE_NOT_FOUND);
}

/* For the user of the change. `revision` is that of the new records; 0 deletes them. */
static enum err write_holders(struct changing *c, struct view roles, uint64_t revision)
{
    struct view role;
    enum err err = 0;

    while (err == 0 && auth_names_take(&roles, &role)) {
        const struct auth_key key = auth_key_of_holder(role, c->change.name);

        err = write_record(c, &key, (struct record){.revision = revision});
    }
    return err;
}

static enum err replace_user(struct changing *c, const struct auth_record *next)
{
    enum err err = check_bounds(c, next);

    if (err == 0)
        err = guard_last_administrator(c, next);
    return err == 0 ? put(c, next) : err;
}

static enum err require_role(struct changing *c, struct view name)
{
    struct auth_key key;
    struct record role;
    enum err err = 0;

    if (!auth_name_is_valid(name))
        return refuse(c, AUTH_ROLE_NOT_FOUND);
    if (auth_is_root(name))
        return 0;
    key = auth_key_of(AUTH_ROLE, name);
    err = find(c, &key, 0, &role);
    return err != 0 || record_exists(&role) ? err : refuse(c, AUTH_ROLE_NOT_FOUND);
}

/* Makes `next`, with the roles and permissions of the change besides its own, the subject. */
static enum err grant_to_user(struct changing *c, struct auth_record next)
{
    struct view role;
    enum err err = 0;

    for (struct view rest = c->change.roles; err == 0 && auth_names_take(&rest, &role);)
        err = require_role(c, role);
    if (err != 0)
        return err;
    auth_lists_join(AUTH_LIST_OF_NAMES, next.roles, c->change.roles, &c->roles);
    auth_lists_join(AUTH_LIST_OF_PERMISSIONS, next.permissions, c->change.permissions, &c->permissions);
    next.roles = bytes_view(&c->roles);
    next.permissions = bytes_view(&c->permissions);
    err = replace_user(c, &next);
    return err == 0 ? write_holders(c, c->change.roles, c->applying->index) : err;
}

/* The lifetime of the change's token, which has `default_ttl_ms` unless the change gives a TTL. */
static struct token_life life_of_token(const struct changing *c, uint64_t default_ttl_ms)
{
    struct token_life life = {.ttl_ms = c->change.ttl_ms != 0 ? c->change.ttl_ms : default_ttl_ms};

    if (life.ttl_ms == 0 || life.ttl_ms == AUTH_TTL_UNLIMITED)
        return (struct token_life){};
    life.expires_ms = MIN(c->applying->origin.time_ms, UINT64_MAX - life.ttl_ms) + life.ttl_ms;
    return life;
}

static enum err add_user(struct changing *c)
{
    struct auth_record next = {.kind = AUTH_USER,
                               .name = c->change.name,
                               .token = c->change.token,
                               .token_life = life_of_token(c, 0),
                               .generation = next_revision(c),
                               .no_password = c->change.no_password};
    const enum err err = hold(c, AUTH_USER, c->change.name, &c->subject);

    if (err != 0)
        return err;
    if (c->subject.exists)
        return refuse(c, AUTH_USER_EXISTS);
    if (!next.no_password)
        next.password = c->change.password;
    return grant_to_user(c, next);
}

static enum err remove_user(struct changing *c)
{
    const struct auth_record nobody = {.kind = AUTH_USER, .name = c->change.name};
    enum err err = is_guarded_root(c) ? refuse(c, AUTH_ROOT_IS_GUARDED) : hold_subject(c, AUTH_USER);

    if (err == 0)
        err = guard_last_administrator(c, &nobody);
    if (err == 0)
        err = write_holders(c, c->subject.record.roles, 0);
    if (err == 0)
        err = erase(c, auth_key_of(AUTH_USER, c->change.name));
    return err == 0 ? erase(c, auth_key_of(AUTH_RATE_LIMITS, c->change.name)) : err;
}

static enum err revoke_from_user(struct changing *c)
{
    const bool takes_root = auth_names_have(c->change.roles, view_of_text(AUTH_ROOT));
    enum err err = takes_root && is_guarded_root(c) ? refuse(c, AUTH_ROOT_IS_GUARDED) : hold_subject(c, AUTH_USER);
    struct auth_record next = c->subject.record;

    if (err != 0)
        return err;
    if (!auth_lists_subtract(AUTH_LIST_OF_NAMES, next.roles, c->change.roles, &c->roles))
        return refuse(c, AUTH_ROLE_NOT_GRANTED);
    if (!auth_lists_subtract(AUTH_LIST_OF_PERMISSIONS, next.permissions, c->change.permissions, &c->permissions))
        return refuse(c, AUTH_PERMISSION_NOT_GRANTED);
    next.roles = bytes_view(&c->roles);
    next.permissions = bytes_view(&c->permissions);
    err = replace_user(c, &next);
    return err == 0 ? write_holders(c, c->change.roles, 0) : err;
}

/* The login token depends on the generation (auth/accounts.c). */
static void end_all_logins(const struct changing *c, struct auth_record *user)
{
    user->generation = next_revision(c);
    user->ended_logins = view_of(NULL, 0);
}

static enum err set_password(struct changing *c, struct auth_record next)
{
    if (!next.no_password)
        next.password = c->change.password;
    end_all_logins(c, &next);
    return replace_user(c, &next);
}

static bool can_list_ended_login(const struct changing *c, const struct auth_record *user)
{
    if (c->change.login_id == AUTH_ALL_LOGINS || c->metadata->totals.bytes >= AUTH_STATE_MAX_BYTES)
        return false;
    return user->ended_logins.size / AUTH_LOGIN_ID_SIZE < AUTH_ENDED_LOGINS_MAX;
}

/* No bound refuses a sign-out. An ID stays in the list even after its token has expired, because
 * that token can still renew leases, and may have open watches. */
static enum err sign_out(struct changing *c, struct auth_record next)
{
    bytes_auto_t ended = {.limit = BYTES_NO_LIMIT};
    uint8_t id[AUTH_LOGIN_ID_SIZE];

    if (next.password.size == 0 || auth_login_has_ended(&next, c->change.login_id))
        return 0;
    if (!can_list_ended_login(c, &next)) {
        end_all_logins(c, &next);
        return put(c, &next);
    }
    codec_put_u64(id, c->change.login_id);
    bytes_append(&ended, next.ended_logins.data, next.ended_logins.size);
    bytes_append(&ended, id, sizeof id);
    next.ended_logins = bytes_view(&ended);
    return put(c, &next);
}

static void drop_new_token(struct auth_record *user)
{
    user->new_token = view_of(NULL, 0);
    user->new_token_life = (struct token_life){};
}

static void drop_old_token(struct auth_record *user)
{
    user->token = user->new_token;
    user->token_life = user->new_token_life;
    drop_new_token(user);
}

static enum err begin_rotation(struct changing *c, struct auth_record next)
{
    const struct token_life newest = next.new_token.size > 0 ? next.new_token_life : next.token_life;

    if (auth_token_has_expired(next.new_token_life, c->applying->origin.time_ms))
        drop_new_token(&next);
    if (auth_token_has_expired(next.token_life, c->applying->origin.time_ms))
        drop_old_token(&next);
    if (next.new_token.size > 0)
        return refuse(c, AUTH_ROTATING);
    next.new_token = c->change.token;
    next.new_token_life = life_of_token(c, newest.ttl_ms);
    if (next.token.size == 0)
        drop_old_token(&next);
    return replace_user(c, &next);
}

static enum err end_rotation(struct changing *c, struct auth_record next)
{
    if (next.new_token.size == 0)
        return refuse(c, AUTH_NOT_ROTATING);
    if (c->change.kind == AUTH_USER_ROTATE_FINISH)
        drop_old_token(&next);
    else
        drop_new_token(&next);
    return replace_user(c, &next);
}

static enum err edit_user(struct changing *c, enum err (*edit)(struct changing *c, struct auth_record next))
{
    const enum err err = hold_subject(c, AUTH_USER);

    return err == 0 ? edit(c, c->subject.record) : err;
}

/* ---- roles ---- */

static enum err add_role(struct changing *c)
{
    enum err err = hold(c, AUTH_ROLE, c->change.name, &c->subject);

    if (err == 0 && c->subject.exists)
        return refuse(c, AUTH_ROLE_EXISTS);
    if (err == 0)
        err = check_bounds(c, &c->subject.record);
    return err == 0 ? put(c, &c->subject.record) : err;
}

/* Takes the role of the change from one user. */
static enum err take_role_from(struct changing *c, struct view name, struct held *user)
{
    struct view role;
    const enum err err = hold(c, AUTH_USER, name, user);

    if (err != 0 || !user->exists) /* a backup that was edited may have a holder without a user */
        return err;
    bytes_reset(&c->roles);
    for (struct view rest = user->record.roles; auth_names_take(&rest, &role);) {
        if (!view_equal(role, c->change.name))
            auth_names_append(&c->roles, role);
    }
    user->record.roles = bytes_view(&c->roles);
    return put(c, &user->record);
}

static enum err take_role_from_all(struct changing *c)
{
    struct auth_key holder = auth_key_of_holder(c->change.name, view_of(NULL, 0));
    struct held user = {};
    struct view name;
    enum err err = 0;

    while (err == 0) {
        err = next_holder(c, c->change.name, &holder, &name);
        if (name.size == 0)
            break;
        err = take_role_from(c, name, &user);
        if (err == 0)
            err = erase(c, holder);
    }
    bytes_clear(&user.copy);
    return err;
}

static enum err remove_role(struct changing *c)
{
    enum tenure lost = TENURE_NONE;
    enum err err = is_guarded_root(c) ? refuse(c, AUTH_ROOT_IS_GUARDED) : hold_subject(c, AUTH_ROLE);

    if (err == 0 && auth_is_root(c->change.name) && needs_administrator(c))
        err = find_administrator(c, view_of(NULL, 0), &lost);
    if (lost != TENURE_NONE)
        return refuse(c, AUTH_LAST_ADMINISTRATOR);
    if (err == 0)
        err = take_role_from_all(c);
    return err == 0 ? erase(c, auth_key_of(AUTH_ROLE, c->change.name)) : err;
}

/* Appends the subject's permissions but the one with the range of the change. False: it has none
 * with that range. */
static bool copy_other_ranges(const struct changing *c, struct bytes *out)
{
    struct view given = c->change.permissions;
    struct auth_permission range, p;

    CHECK(auth_permissions_take(&given, &range));
    for (struct view rest = c->subject.record.permissions; auth_permissions_take(&rest, &p);) {
        if (!view_equal(p.key, range.key) || !view_equal(p.end, range.end))
            auth_permissions_append(out, &p);
    }
    return out->size < c->subject.record.permissions.size;
}

static enum err grant_to_role(struct changing *c)
{
    bytes_auto_t others = {.limit = BYTES_NO_LIMIT};
    enum err err = hold_subject(c, AUTH_ROLE);
    struct auth_record next = c->subject.record;

    if (err != 0)
        return err;
    (void)copy_other_ranges(c, &others);
    auth_lists_join(AUTH_LIST_OF_PERMISSIONS, bytes_view(&others), c->change.permissions, &c->permissions);
    next.permissions = bytes_view(&c->permissions);
    err = check_bounds(c, &next);
    if (err != 0)
        return err;
    c->has_changed = true; /* as in etcd, even if the role had just this permission */
    return put(c, &next);
}

static enum err revoke_from_role(struct changing *c)
{
    const enum err err = hold_subject(c, AUTH_ROLE);
    struct auth_record next = c->subject.record;

    if (err != 0)
        return err;
    if (!copy_other_ranges(c, &c->permissions))
        return refuse(c, AUTH_PERMISSION_NOT_GRANTED);
    next.permissions = bytes_view(&c->permissions);
    return put(c, &next);
}

/* ---- limits ---- */

static void set_limit(uint64_t *limit, uint64_t value)
{
    if (value != AUTH_LIMIT_UNCHANGED)
        *limit = value;
}

static enum err set_rate_limits(struct changing *c)
{
    enum err err = hold(c, AUTH_RATE_LIMITS, c->change.name, &c->subject);
    struct auth_record next = c->subject.record;

    if (err != 0)
        return err;
    set_limit(&next.limits.requests, c->change.limits.requests);
    set_limit(&next.limits.write_bytes, c->change.limits.write_bytes);
    set_limit(&next.limits.watches, c->change.limits.watches);
    if (!auth_has_rate_limits(&next.limits))
        return erase(c, auth_key_of(AUTH_RATE_LIMITS, c->change.name));
    err = check_bounds(c, &next);
    return err == 0 ? put(c, &next) : err;
}

/* ---- the command ---- */

static enum err apply(struct changing *c)
{
    switch (c->change.kind) {
    case AUTH_ENABLE:
    case AUTH_ENABLE_ANY_ADMIN:
        return enable_auth(c);
    case AUTH_DISABLE:
        disable_auth(c);
        return 0;
    case AUTH_USER_ADD:
        return add_user(c);
    case AUTH_USER_REMOVE:
        return remove_user(c);
    case AUTH_USER_SET_PASSWORD:
        return edit_user(c, set_password);
    case AUTH_USER_GRANT:
        return edit_user(c, grant_to_user);
    case AUTH_USER_REVOKE:
        return revoke_from_user(c);
    case AUTH_USER_ROTATE:
        return edit_user(c, begin_rotation);
    case AUTH_USER_ROTATE_FINISH:
    case AUTH_USER_ROTATE_CANCEL:
        return edit_user(c, end_rotation);
    case AUTH_USER_SIGN_OUT:
        return edit_user(c, sign_out);
    case AUTH_ROLE_ADD:
        return add_role(c);
    case AUTH_ROLE_REMOVE:
        return remove_role(c);
    case AUTH_ROLE_GRANT:
        return grant_to_role(c);
    case AUTH_ROLE_REVOKE:
        return revoke_from_role(c);
    case AUTH_SET_RATE_LIMITS:
        return set_rate_limits(c);
    }
    return ERR_CORRUPT; /* auth_change_decode lets no other kind pass */
}

static void record_step(const struct changing *c, const struct auth_metadata *before)
{
    struct bytes *steps = &c->applying->changes->auth_steps;
    const struct auth_step step = {.index = c->applying->index,
                                   .time_ms = c->applying->origin.time_ms,
                                   .previous_state = auth_state_of(before),
                                   .auth = *c->metadata,
                                   .records = bytes_view(&c->written)};

    if (step.previous_state == auth_state_of(&step.auth))
        return;
    if (step.records.size > AUTH_STEP_MAX_BYTES || steps->size > AUTH_STEPS_KEPT_BYTES)
        return;
    auth_step_append(steps, &step);
}

enum err kv_auth_apply(struct kv_applying *a, struct view encoded)
{
    struct changing c = {.applying = a,
                         .metadata = &a->metadata->auth,
                         .roles.limit = BYTES_NO_LIMIT,
                         .permissions.limit = BYTES_NO_LIMIT,
                         .value.limit = BYTES_NO_LIMIT,
                         .written.limit = BYTES_NO_LIMIT};
    const struct auth_metadata before = *c.metadata;
    enum err err = auth_change_decode(encoded, &c.change) == 0 ? apply(&c) : ERR_CORRUPT;

    if (a->result->auth != AUTH_DONE) {
        CHECK(!c.has_changed);
        err = 0;
    }
    if (c.has_changed)
        c.metadata->revision = next_revision(&c);
    if (err == 0)
        record_step(&c, &before);
    bytes_clear(&c.written);
    bytes_clear(&c.subject.copy);
    bytes_clear(&c.roles);
    bytes_clear(&c.permissions);
    bytes_clear(&c.value);
    return err;
}
