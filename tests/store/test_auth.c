/* test_auth.c -- users, roles, rate limits and the authentication setting in the store: the rules
 * of each change, the mirror, snapshots and backups, corruption, and the bounds. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "corrupt.h"
#include "store/disk/dump_file.h"
#include "store/kv/auth_mirror.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/auth/auth_step.h"
#include "wire/reader.h"

#define T(text) view_of_text(text)
#define CLUSTER 7
#define HASH    "$2a$10$stands-for-a-hash"

static const char *directory;
static struct kv_store *s;
static struct auth_mirror *mirror;
static struct auth_outside outside; /* of the next changes */
static raft_index last;
static uint64_t time_ms; /* of the next entries */
static struct command_result result;
static struct bytes roles, permissions; /* of the next change */
static struct bytes buffer;
static unsigned faults, whole_updates;

static void count_whole(void *, const struct auth_update *update)
{
    whole_updates += update->is_whole;
}

static void open_store(const char *name)
{
    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &s, NULL), 0);
}

static void close_store(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
}

static void count_fault(void *, const char *)
{
    faults++;
}

static struct verify_store verify(const char *name)
{
    struct verify_store verified = {};

    faults = 0;
    verify_store(temp_path(name), &(struct verify){.on_error = count_fault}, &verified);
    return verified;
}

static enum err try_command(struct command c)
{
    struct changes *changes = NULL;
    struct entry *e = NULL;
    enum err err = 0;

    c.has_envelope = true;
    c.envelope.history_limit = UINT64_MAX;
    c.envelope.origin.time_ms = time_ms;
    e = command_at(last + 1, 1, &c);
    ck_assert_int_eq(command_verify(entry_payload(e)), 0);
    err = kv_store_apply(s, &e, 1, &result, NULL, &changes);
    entry_unref(e);
    if (err != 0)
        return err;
    last++;
    err = auth_mirror_apply(mirror, s, changes);
    changes_unref(changes);
    return err;
}

static void apply(struct command c)
{
    ck_assert_int_eq(try_command(c), 0);
}

static void upgrade_format(void)
{
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_USERS, .hash_key = {1, 2}});
}

static void begin_in_format_5(void)
{
    directory = temp_make();
    roles = permissions = buffer = (struct bytes){.limit = BYTES_NO_LIMIT};
    outside = (struct auth_outside){};
    mirror = auth_mirror_new();
    last = 0;
    time_ms = 0;
    open_store("kv");
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
}

static void teardown(void)
{
    close_store();
    auth_mirror_free(mirror);
    bytes_clear(&roles);
    bytes_clear(&permissions);
    bytes_clear(&buffer);
    temp_remove(directory);
}

/* ---- changes ---- */

static void with_role(const char *name)
{
    auth_names_append(&roles, T(name));
}

static void with_range(enum auth_access access, const char *key, const char *end)
{
    auth_permissions_append(&permissions, &(struct auth_permission){access, T(key), T(end)});
}

static struct view token(uint8_t number)
{
    static uint8_t hashes[4][AUTH_TOKEN_HASH_SIZE];

    hashes[number][0] = number;
    return view_of(hashes[number], AUTH_TOKEN_HASH_SIZE);
}

/* As the service does it. The error is that of the store. */
static enum err try_change(struct auth_change c)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    c.roles = bytes_view(&roles);
    c.permissions = bytes_view(&permissions);
    c.outside = outside;
    result.auth = auth_change_check(&c);
    if (result.auth == AUTH_DONE) {
        auth_change_encode(&c, &encoded);
        err = try_command((struct command){.op = COMMAND_AUTH, .value = bytes_view(&encoded)});
    }
    bytes_clear(&encoded);
    bytes_reset(&roles);
    bytes_reset(&permissions);
    return err;
}

/* A change that is refused leaves all as it was. */
static enum auth_outcome submit(struct auth_change c)
{
    const struct auth_metadata before = kv_store_metadata(s).auth;

    ck_assert_int_eq(try_change(c), 0);
    if (result.auth != AUTH_DONE) {
        ck_assert(auth_totals_equal(kv_store_metadata(s).auth.totals, before.totals));
        ck_assert_uint_eq(kv_store_metadata(s).auth.revision, before.revision);
        ck_assert_int_eq(kv_store_metadata(s).auth.is_on, before.is_on);
    }
    return result.auth;
}

static enum auth_outcome change(enum auth_change_kind kind, const char *name)
{
    return submit((struct auth_change){.kind = kind, .name = T(name), .password = T(HASH)});
}

static enum auth_outcome set_limits(const char *name, struct rate_limits limits)
{
    return submit((struct auth_change){.kind = AUTH_SET_RATE_LIMITS, .name = T(name), .limits = limits});
}

#define DONE(kind, name)             ck_assert_int_eq(change(kind, name), AUTH_DONE)
#define REFUSED(kind, name, outcome) ck_assert_int_eq(change(kind, name), outcome)

static void add_administrator(const char *name)
{
    with_role(AUTH_ROOT);
    DONE(AUTH_USER_ADD, name);
}

/* ---- what the mirror shows ---- */

static uint64_t revision(void)
{
    return auth_mirror_status(mirror).revision;
}

static bool exists(enum auth_kind kind, const char *name)
{
    struct auth_record r;

    return auth_mirror_get(mirror, kind, T(name), &buffer, &r);
}

static struct auth_record get(enum auth_kind kind, const char *name)
{
    struct auth_record r = {};

    ck_assert(auth_mirror_get(mirror, kind, T(name), &buffer, &r));
    return r;
}

/* Such as "ops root 0:a..b 2:c..". */
static const char *permissions_of(enum auth_kind kind, const char *name)
{
    static char text[200];
    struct auth_record r = get(kind, name);
    struct auth_permission p;
    struct view role;
    int size = 0;

    text[0] = '\0';
    while (auth_names_take(&r.roles, &role))
        size += sprintf(text + size, " %.*s", (int)role.size, role.data);
    while (auth_permissions_take(&r.permissions, &p))
        size +=
            sprintf(text + size, " %u:%.*s..%.*s", p.access, (int)p.key.size, p.key.data, (int)p.end.size, p.end.data);
    return size > 0 ? text + 1 : text;
}

static const char *names_of(enum auth_kind kind)
{
    static char text[200];
    struct auth_item item;
    int size = 0;

    text[0] = '\0';
    bytes_reset(&buffer);
    auth_mirror_list(mirror, kind, &buffer);
    for (struct view rest = bytes_view(&buffer); auth_update_take(&rest, &item);)
        size += sprintf(text + size, " %.*s", (int)item.record.name.size, item.record.name.data);
    return size > 0 ? text + 1 : text;
}

/* ---- the rules ---- */

START_TEST(nothing_changes_before_the_format_upgrade)
{
    ck_assert_int_eq(try_change((struct auth_change){.kind = AUTH_ROLE_ADD, .name = T("early")}), 0);
    ck_assert_int_eq(result.outcome, COMMAND_FAILED_CONDITION);
    ck_assert(!auth_mirror_status(mirror).has_login_key);
    upgrade_format();
    ck_assert(auth_mirror_status(mirror).has_login_key);
    ck_assert_str_eq(names_of(AUTH_ROLE), "");
    ck_assert_uint_eq(revision(), 1);
}
END_TEST

START_TEST(users_get_and_lose_roles_and_permissions)
{
    raft_index store_revision = 0;

    upgrade_format();
    store_revision = kv_store_metadata(s).store_revision;
    REFUSED(AUTH_USER_ADD, "", AUTH_USER_NAME_EMPTY);
    with_role("ops");
    REFUSED(AUTH_USER_ADD, "web", AUTH_ROLE_NOT_FOUND);
    DONE(AUTH_ROLE_ADD, "ops");
    with_role(AUTH_ROOT); /* which was never added */
    with_role("ops");
    with_role("ops");
    with_range(AUTH_READWRITE, "c", "");
    with_range(AUTH_READ, "a", "b");
    DONE(AUTH_USER_ADD, "web");
    ck_assert_str_eq(permissions_of(AUTH_USER, "web"), "ops root 0:a..b 2:c..");
    ck_assert(view_equal(get(AUTH_USER, "web").password, T(HASH)));
    REFUSED(AUTH_USER_ADD, "web", AUTH_USER_EXISTS);
    ck_assert_uint_eq(revision(), 3);

    with_role("ops");
    DONE(AUTH_USER_GRANT, "web");
    ck_assert_uint_eq(revision(), 3); /* as in etcd */
    with_range(AUTH_READWRITE, "a", "b");
    DONE(AUTH_USER_GRANT, "web");
    with_role(AUTH_ROOT);
    with_range(AUTH_WRITE, "a", "b");
    REFUSED(AUTH_USER_REVOKE, "web", AUTH_PERMISSION_NOT_GRANTED);
    with_role("");
    REFUSED(AUTH_USER_REVOKE, "web", AUTH_ROLE_NOT_GRANTED);
    with_role(AUTH_ROOT);
    with_range(AUTH_READ, "a", "b");
    DONE(AUTH_USER_REVOKE, "web");
    ck_assert_str_eq(permissions_of(AUTH_USER, "web"), "ops 2:a..b 2:c..");
    with_role("");
    REFUSED(AUTH_USER_GRANT, "nobody", AUTH_USER_NOT_FOUND); /* etcd looks for the user first */

    DONE(AUTH_USER_REMOVE, "web");
    REFUSED(AUTH_USER_REMOVE, "web", AUTH_USER_NOT_FOUND);
    DONE(AUTH_ROLE_REMOVE, "ops");
    ck_assert_uint_eq(kv_store_metadata(s).auth.totals.bytes, 0);
    ck_assert_uint_eq(kv_store_metadata(s).auth.totals.sum, 0);
    ck_assert_uint_eq(kv_store_metadata(s).store_revision, store_revision);
    ck_assert_uint_eq(kv_store_metadata(s).kept.bytes, 0); /* the history has none of it */
}
END_TEST

static struct entry *role_added_at(raft_index index, const char *name)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};
    struct entry *e = NULL;

    auth_change_encode(&(struct auth_change){.kind = AUTH_ROLE_ADD, .name = T(name)}, &encoded);
    e = command_at(index, 1,
                   &(struct command){.op = COMMAND_AUTH, .value = bytes_view(&encoded), .has_envelope = true});
    bytes_clear(&encoded);
    return e;
}

/* Otherwise a user who has just lost a permission could read the write. */
START_TEST(no_write_is_readable_before_the_mirror_has_the_earlier_changes_of_users)
{
    const bool awaited[4] = {false};
    struct command_result results[4];
    struct changes *changes = NULL;
    struct entry *entries[4];

    upgrade_format();
    entries[0] = set_at(last + 1, 1, "before", "", 0);
    entries[1] = role_added_at(last + 2, "first");
    entries[2] = role_added_at(last + 3, "second");
    entries[3] = set_at(last + 4, 1, "after", "", 0);
    ck_assert_int_eq(kv_store_apply_for(s, entries, 4, awaited, results, NULL, &changes), 0);
    ck_assert_uint_eq(changes->last, last + 3);
    ck_assert_uint_eq(kv_store_readable(s), last + 3);
    changes_unref(changes);
    unref_all(entries, 4);
}
END_TEST

START_TEST(a_role_has_one_access_for_each_range)
{
    upgrade_format();
    REFUSED(AUTH_ROLE_ADD, "", AUTH_ROLE_NAME_EMPTY);
    DONE(AUTH_ROLE_ADD, "r");
    REFUSED(AUTH_ROLE_ADD, "r", AUTH_ROLE_EXISTS);
    REFUSED(AUTH_ROLE_GRANT, "none", AUTH_PERMISSION_NOT_GIVEN);
    with_range(AUTH_READ, "b", "b");
    REFUSED(AUTH_ROLE_GRANT, "none", AUTH_INVALID_RANGE);
    with_range(AUTH_READ, "", "b");
    REFUSED(AUTH_ROLE_GRANT, "r", AUTH_INVALID_RANGE);
    with_range(AUTH_READ, "b", "c");
    REFUSED(AUTH_ROLE_GRANT, "none", AUTH_ROLE_NOT_FOUND);
    for (enum auth_access access = AUTH_READ; access <= AUTH_READWRITE; access++) {
        with_range(access, "b", "c");
        DONE(AUTH_ROLE_GRANT, "r");
        with_range(AUTH_WRITE, "b", "");
        DONE(AUTH_ROLE_GRANT, "r");
    }
    ck_assert_str_eq(permissions_of(AUTH_ROLE, "r"), "1:b.. 2:b..c");
    ck_assert_uint_eq(revision(), 8); /* as in etcd, each counts */
    with_range(AUTH_READ, "b", "d");
    REFUSED(AUTH_ROLE_REVOKE, "r", AUTH_PERMISSION_NOT_GRANTED);
    with_range(AUTH_READ, "", "");
    REFUSED(AUTH_ROLE_REVOKE, "r", AUTH_PERMISSION_NOT_GRANTED);
    with_range(AUTH_READ, "b", "c");
    DONE(AUTH_ROLE_REVOKE, "r");
    ck_assert_str_eq(permissions_of(AUTH_ROLE, "r"), "1:b..");
}
END_TEST

START_TEST(the_users_of_a_removed_role_lose_it)
{
    upgrade_format();
    DONE(AUTH_ROLE_ADD, "r");
    DONE(AUTH_ROLE_ADD, "r2");
    for (const char *const *name = (const char *const[]){"b", "a", "a2", NULL}; *name != NULL; name++) {
        with_role("r");
        with_role("r2");
        DONE(AUTH_USER_ADD, *name);
    }
    DONE(AUTH_ROLE_REMOVE, "r");
    REFUSED(AUTH_ROLE_REMOVE, "r", AUTH_ROLE_NOT_FOUND);
    DONE(AUTH_ROLE_ADD, "r");
    ck_assert_str_eq(names_of(AUTH_USER), "a a2 b");
    ck_assert_str_eq(permissions_of(AUTH_USER, "a"), "r2");
    ck_assert_str_eq(permissions_of(AUTH_USER, "a2"), "r2");
    ck_assert_str_eq(permissions_of(AUTH_USER, "b"), "r2");
}
END_TEST

START_TEST(a_prefix_is_a_range)
{
    static const char *const prefixes[] = {"", "a/", "a\xff\xff", "\xff"};
    uint8_t end[COMMAND_KEY_MAX];
    struct view back;

    for (size_t i = 0; i < countof(prefixes); i++) {
        const struct auth_permission p = auth_permission_of_prefix(AUTH_READ, T(prefixes[i]), end);

        ck_assert(auth_permission_is_valid(&p));
        ck_assert(auth_permission_is_prefix(&p, &back));
        ck_assert(view_equal(back, T(prefixes[i])));
    }
    ck_assert(view_equal(auth_permission_of_prefix(AUTH_READ, T("a\xff"), end).end, T("b")));
    ck_assert(!auth_permission_is_prefix(&(struct auth_permission){AUTH_READ, T("a"), T("")}, &back));
    ck_assert(!auth_permission_is_prefix(&(struct auth_permission){AUTH_READ, T("a"), T("c")}, &back));
}
END_TEST

START_TEST(secrets_are_replaced)
{
    struct auth_change rotation = {.kind = AUTH_USER_ROTATE, .name = T("web"), .token = token(1)};

    upgrade_format();
    ck_assert_int_eq(submit((struct auth_change){.kind = AUTH_USER_ADD, .name = T("web"), .no_password = true}), 0);
    DONE(AUTH_USER_SET_PASSWORD, "web");
    ck_assert_uint_eq(get(AUTH_USER, "web").password.size, 0);
    ck_assert_uint_eq(get(AUTH_USER, "web").generation, 3);

    ck_assert_int_eq(submit(rotation), AUTH_DONE); /* its first token */
    REFUSED(AUTH_USER_ROTATE_FINISH, "web", AUTH_NOT_ROTATING);
    rotation.token = token(2);
    ck_assert_int_eq(submit(rotation), AUTH_DONE);
    rotation.token = token(3);
    ck_assert_int_eq(submit(rotation), AUTH_ROTATING);
    ck_assert(view_equal(get(AUTH_USER, "web").new_token, token(2)));
    DONE(AUTH_USER_ROTATE_CANCEL, "web");
    ck_assert(view_equal(get(AUTH_USER, "web").token, token(1)));
    ck_assert_int_eq(submit(rotation), AUTH_DONE);
    DONE(AUTH_USER_ROTATE_FINISH, "web");
    ck_assert(view_equal(get(AUTH_USER, "web").token, token(3)));
    ck_assert_uint_eq(get(AUTH_USER, "web").new_token.size, 0);
    ck_assert_uint_eq(get(AUTH_USER, "web").generation, 3);

    DONE(AUTH_USER_REMOVE, "web");
    DONE(AUTH_USER_ADD, "web");
    ck_assert_uint_eq(get(AUTH_USER, "web").generation, revision());
}
END_TEST

START_TEST(limits_belong_to_a_name)
{
    upgrade_format();
    ck_assert_int_eq(set_limits("of-file", (struct rate_limits){1, 2, 3}), AUTH_DONE);
    ck_assert_int_eq(set_limits("of-file", (struct rate_limits){AUTH_LIMIT_UNCHANGED, 0, 9}), AUTH_DONE);
    ck_assert_uint_eq(get(AUTH_RATE_LIMITS, "of-file").limits.requests, 1);
    ck_assert_uint_eq(get(AUTH_RATE_LIMITS, "of-file").limits.write_bytes, 0);
    ck_assert_uint_eq(get(AUTH_RATE_LIMITS, "of-file").limits.watches, 9);
    ck_assert_int_eq(set_limits("of-file", (struct rate_limits){0, 0, 0}), AUTH_DONE);
    ck_assert(!exists(AUTH_RATE_LIMITS, "of-file"));

    ck_assert_int_eq(set_limits("web", (struct rate_limits){1, 0, 0}), AUTH_DONE);
    DONE(AUTH_USER_ADD, "web");
    ck_assert(exists(AUTH_RATE_LIMITS, "web"));
    DONE(AUTH_USER_REMOVE, "web");
    ck_assert(!exists(AUTH_RATE_LIMITS, "web"));
}
END_TEST

START_TEST(root_is_guarded_as_in_etcd)
{
    upgrade_format();
    add_administrator("other");
    REFUSED(AUTH_ENABLE, "", AUTH_NO_ROOT_USER);
    DONE(AUTH_USER_ADD, AUTH_ROOT);
    REFUSED(AUTH_ENABLE, "", AUTH_ROOT_LACKS_ROLE);
    with_role(AUTH_ROOT);
    DONE(AUTH_USER_GRANT, AUTH_ROOT);
    DONE(AUTH_ENABLE, "");
    DONE(AUTH_ENABLE, "");
    ck_assert(auth_mirror_status(mirror).is_on);
    ck_assert_uint_eq(revision(), 4);

    REFUSED(AUTH_USER_REMOVE, AUTH_ROOT, AUTH_ROOT_IS_GUARDED);
    REFUSED(AUTH_ROLE_REMOVE, AUTH_ROOT, AUTH_ROOT_IS_GUARDED);
    with_role(AUTH_ROOT);
    REFUSED(AUTH_USER_REVOKE, AUTH_ROOT, AUTH_ROOT_IS_GUARDED);
    DONE(AUTH_USER_REMOVE, "other");

    DONE(AUTH_DISABLE, "");
    DONE(AUTH_DISABLE, "");
    ck_assert_uint_eq(auth_mirror_status(mirror).disabled_revision, 6);
    ck_assert_uint_eq(revision(), 6);
    DONE(AUTH_USER_REMOVE, AUTH_ROOT);
}
END_TEST

START_TEST(the_last_administrator_stays)
{
    upgrade_format();
    with_role(AUTH_ROOT);
    ck_assert_int_eq(submit((struct auth_change){.kind = AUTH_USER_ADD, .name = T(AUTH_ROOT)}), AUTH_DONE);
    /* Root has neither password nor token. */
    REFUSED(AUTH_ENABLE_ANY_ADMIN, "", AUTH_NO_ADMINISTRATOR);
    REFUSED(AUTH_ENABLE, "", AUTH_NO_ADMINISTRATOR);
    add_administrator("ann");
    add_administrator("bob");
    DONE(AUTH_ENABLE_ANY_ADMIN, "");

    DONE(AUTH_USER_REMOVE, "ann");
    REFUSED(AUTH_USER_REMOVE, "bob", AUTH_LAST_ADMINISTRATOR);
    with_role(AUTH_ROOT);
    REFUSED(AUTH_USER_REVOKE, "bob", AUTH_LAST_ADMINISTRATOR);
    ck_assert_int_eq(submit((struct auth_change){.kind = AUTH_USER_SET_PASSWORD, .name = T("bob")}),
                     AUTH_LAST_ADMINISTRATOR);
    DONE(AUTH_USER_SET_PASSWORD, "bob");
    outside.takes_certificates = true; /* so root can log in */
    DONE(AUTH_USER_REMOVE, "bob");
}
END_TEST

START_TEST(a_file_of_users_counts_for_the_guard)
{
    upgrade_format();
    DONE(AUTH_ROLE_ADD, AUTH_ROOT);
    add_administrator("ann");
    outside.has_file = true;
    REFUSED(AUTH_USER_REMOVE, "ann", AUTH_LAST_ADMINISTRATOR);
    REFUSED(AUTH_ROLE_REMOVE, AUTH_ROOT, AUTH_LAST_ADMINISTRATOR);
    outside.has_administrator = true;
    DONE(AUTH_ROLE_REMOVE, AUTH_ROOT);
    ck_assert_str_eq(permissions_of(AUTH_USER, "ann"), "");
    DONE(AUTH_ENABLE_ANY_ADMIN, "");
}
END_TEST

/* ---- lifetimes and sign-outs ---- */

static void begin_in_format_9(void)
{
    time_ms = 1000000;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_COMPRESSED, .hash_key = {1, 2}});
}

static enum auth_outcome issue(enum auth_change_kind kind, const char *name, uint8_t number, uint64_t ttl_ms)
{
    return submit((struct auth_change){.kind = kind, .name = T(name), .token = token(number), .ttl_ms = ttl_ms});
}

static void sign_out(const char *name, uint64_t id)
{
    ck_assert_int_eq(submit((struct auth_change){.kind = AUTH_USER_SIGN_OUT, .name = T(name), .login_id = id}),
                     AUTH_DONE);
}

START_TEST(a_lifetime_begins_at_the_time_of_its_entry_and_is_inherited)
{
    begin_in_format_9();
    ck_assert_int_eq(issue(AUTH_USER_ADD, "job", 1, 5000), AUTH_DONE);
    ck_assert_uint_eq(get(AUTH_USER, "job").token_life.expires_ms, 1005000);
    time_ms = 1004999;
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 2, 0), AUTH_DONE);
    ck_assert_uint_eq(get(AUTH_USER, "job").token_life.expires_ms, 1005000);
    ck_assert_uint_eq(get(AUTH_USER, "job").new_token_life.expires_ms, 1009999);
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 3, 0), AUTH_ROTATING);

    time_ms = 1005000; /* the old token has expired, and makes way */
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 3, 1000), AUTH_DONE);
    ck_assert(view_equal(get(AUTH_USER, "job").token, token(2)));

    time_ms = 2000000; /* both have */
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 1, 0), AUTH_DONE);
    ck_assert_uint_eq(get(AUTH_USER, "job").new_token.size, 0);
    ck_assert_uint_eq(get(AUTH_USER, "job").token_life.expires_ms, 2001000);

    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 2, AUTH_TTL_UNLIMITED), AUTH_DONE);
    DONE(AUTH_USER_ROTATE_CANCEL, "job");
    ck_assert_uint_eq(get(AUTH_USER, "job").token_life.expires_ms, 2001000);
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "job", 2, AUTH_TTL_UNLIMITED), AUTH_DONE);
    DONE(AUTH_USER_ROTATE_FINISH, "job");
    ck_assert_uint_eq(get(AUTH_USER, "job").token_life.expires_ms, 0);
}
END_TEST

START_TEST(one_administrator_does_not_expire)
{
    begin_in_format_9();
    outside.takes_certificates = true; /* which does not show that anybody has one */
    with_role(AUTH_ROOT);
    ck_assert_int_eq(issue(AUTH_USER_ADD, "guest", 1, 5000), AUTH_DONE);
    REFUSED(AUTH_ENABLE_ANY_ADMIN, "", AUTH_ADMINISTRATORS_EXPIRE);
    with_role(AUTH_ROOT);
    ck_assert_int_eq(issue(AUTH_USER_ADD, "ann", 2, 0), AUTH_DONE);
    DONE(AUTH_ENABLE_ANY_ADMIN, "");
    REFUSED(AUTH_USER_REMOVE, "ann", AUTH_ADMINISTRATORS_EXPIRE);
    ck_assert_int_eq(issue(AUTH_USER_ROTATE, "ann", 3, 9000), AUTH_DONE);
    REFUSED(AUTH_USER_ROTATE_FINISH, "ann", AUTH_ADMINISTRATORS_EXPIRE);

    outside.has_administrator = true;
    DONE(AUTH_USER_ROTATE_FINISH, "ann");
    outside.has_administrator = false; /* the users file is given up */
    time_ms += 5000;
    REFUSED(AUTH_USER_REMOVE, "ann", AUTH_LAST_ADMINISTRATOR);
    DONE(AUTH_USER_REMOVE, "guest");
}
END_TEST

START_TEST(a_full_list_of_ended_logins_ends_all)
{
    begin_in_format_9();
    DONE(AUTH_USER_ADD, "web");
    const uint64_t generation = get(AUTH_USER, "web").generation, bytes = kv_store_metadata(s).auth.totals.bytes;

    for (uint64_t id = 1; id <= AUTH_ENDED_LOGINS_MAX; id++) {
        sign_out("web", id);
        sign_out("web", id);
    }
    const struct auth_record user = get(AUTH_USER, "web");
    ck_assert_uint_eq(user.generation, generation);
    ck_assert(auth_login_has_ended(&user, 1));
    ck_assert(auth_login_has_ended(&user, AUTH_ENDED_LOGINS_MAX));
    ck_assert(!auth_login_has_ended(&user, 1000));
    sign_out("web", 1000);
    ck_assert_uint_eq(get(AUTH_USER, "web").generation, revision());
    ck_assert_uint_eq(kv_store_metadata(s).auth.totals.bytes, bytes);

    sign_out("web", 1);
    sign_out("web", AUTH_ALL_LOGINS);
    ck_assert_uint_eq(get(AUTH_USER, "web").generation, revision());
    ck_assert_uint_eq(kv_store_metadata(s).auth.totals.bytes, bytes);
}
END_TEST

START_TEST(only_lifetimes_and_sign_outs_need_format_9)
{
    const struct {
        struct auth_change change;
        size_t size;
        unsigned format;
    } rows[] = {
        {{.kind = AUTH_USER_ADD, .name = T("a"), .token = token(1)}, 82, FORMAT_USERS},
        {{.kind = AUTH_USER_ADD, .name = T("a"), .token = token(1), .ttl_ms = 1000}, 90, FORMAT_COMPRESSED},
        {{.kind = AUTH_USER_ROTATE, .name = T("a"), .token = token(1), .ttl_ms = AUTH_TTL_UNLIMITED},
         90,
         FORMAT_COMPRESSED},
        {{.kind = AUTH_USER_SIGN_OUT, .name = T("a"), .login_id = 7}, 58, FORMAT_COMPRESSED},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        bytes_reset(&buffer);
        auth_change_encode(&rows[i].change, &buffer);
        ck_assert_uint_eq(buffer.size, rows[i].size);

        struct entry *e =
            command_at(1, 1, &(struct command){.op = COMMAND_AUTH, .value = bytes_view(&buffer), .has_envelope = true});
        ck_assert_uint_eq(command_format(e), rows[i].format);
        entry_unref(e);
        bytes_append(&buffer, &(uint64_t){0}, sizeof(uint64_t));
        ck_assert_int_eq(auth_change_decode(bytes_view(&buffer), &(struct auth_change){}), ERR_MALFORMED);
    }
}
END_TEST

/* ---- snapshots and backups ---- */

static void fill(void)
{
    upgrade_format();
    apply((struct command){.op = COMMAND_SET, .key = T("\1"), .value = T("a key below all users")});
    DONE(AUTH_ROLE_ADD, "ops");
    with_role("ops");
    DONE(AUTH_USER_ADD, "web");
    add_administrator("ann");
    ck_assert_int_eq(set_limits("web", (struct rate_limits){1, 2, 3}), AUTH_DONE);
    DONE(AUTH_ENABLE_ANY_ADMIN, "");
    ck_assert_int_eq(kv_store_commit(s), 0);
}

static uint64_t hash_of_store(void)
{
    struct kv_position *p = malloc(sizeof *p);
    uint64_t hash = 0;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_position(s, p), 0);
    hash = p->hash;
    free(p);
    return hash;
}

static void check_filled(void)
{
    ck_assert_int_eq(auth_mirror_load(mirror, s), 0);
    ck_assert_str_eq(names_of(AUTH_USER), "ann web");
    ck_assert_str_eq(permissions_of(AUTH_USER, "web"), "ops");
    ck_assert_uint_eq(get(AUTH_RATE_LIMITS, "web").limits.watches, 3);
    ck_assert(auth_mirror_status(mirror).is_on);
    REFUSED(AUTH_USER_REMOVE, "ann", AUTH_LAST_ADMINISTRATOR);
}

START_TEST(each_change_moves_the_hash_of_the_store)
{
    uint64_t before = 0;

    fill();
    before = hash_of_store();
    REFUSED(AUTH_ROLE_ADD, "ops", AUTH_ROLE_EXISTS);
    ck_assert_uint_eq(hash_of_store(), before);
    DONE(AUTH_DISABLE, "");
    ck_assert_uint_ne(hash_of_store(), before);
    before = hash_of_store();
    DONE(AUTH_ENABLE_ANY_ADMIN, ""); /* which changes nothing else */
    ck_assert_uint_ne(hash_of_store(), before);
}
END_TEST

START_TEST(a_snapshot_has_them)
{
    struct auth_status before;
    struct dump_id id;
    uint64_t hash = 0;

    fill();
    hash = hash_of_store();
    before = auth_mirror_status(mirror);
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), NULL, &id), 0);
    DONE(AUTH_USER_ADD, "later");
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_load(s, CLUSTER, temp_path("dump"), NULL), 0);
    last = id.pos.index;
    ck_assert_uint_eq(hash_of_store(), hash);
    check_filled();
    auto after = auth_mirror_status(mirror);
    ck_assert_mem_eq(after.login_key, before.login_key, AUTH_LOGIN_KEY_SIZE);
    close_store();
    ck_assert_uint_eq(verify("kv").census.users, 2);
    ck_assert_uint_eq(faults, 0);
    open_store("kv");
    check_filled();
}
END_TEST

/* Replaces the content of `buffer`. */
static void back_up(enum backup_scope scope)
{
    struct dump_file *f = dump_file_new(temp_path("scratch"));
    struct dump_id id;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(dump_file_create_nameless(f), 0);
    ck_assert_int_eq(kv_store_backup(s, CLUSTER, scope, AUTH_MODE_NONE, f, NULL, &id), 0);
    bytes_reset(&buffer);
    ck_assert_int_eq(dump_file_read(f, 0, bytes_reserve(&buffer, id.size), id.size), 0);
    buffer.size = id.size;
    dump_file_free(f);
}

/* Returns the reader at its end. */
static struct reader *read_backup(void)
{
    struct reader *r = reader_of_view(bytes_view(&buffer));
    struct record record;

    if (reader_begin_backup(r))
        while (reader_next(r, &record))
            continue;
    return r;
}

static void check_backup(unsigned store_format, uint64_t users)
{
    struct reader *r = read_backup();

    ck_assert_msg(r->ended, "%s", r->why.text);
    ck_assert_uint_eq(r->header.metadata.format, store_format);
    ck_assert(!hash_key_is_set(r->header.metadata.hash_key));
    ck_assert_uint_eq(r->census.users, users);
    ck_assert_int_eq(memmem(buffer.data, buffer.size, HASH, strlen(HASH)) != NULL, users > 0);
    reader_free(r);
}

static struct metadata committed_metadata(void)
{
    static struct kv_position p;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_position(s, &p), 0);
    return p.metadata;
}

/* Login tokens are signed with the hash key, and carry the revision of the users. */
START_TEST(a_later_format_upgrade_keeps_the_hash_key_and_the_revision)
{
    struct metadata before, after;

    upgrade_format();
    fill();
    before = committed_metadata();
    ck_assert_uint_gt(before.auth.revision, AUTH_FIRST_REVISION);
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_PACKED, .hash_key = {3, 4}});
    after = committed_metadata();
    ck_assert_uint_eq(after.format, FORMAT_PACKED);
    ck_assert_mem_eq(&after.hash_key, &before.hash_key, sizeof after.hash_key);
    ck_assert_uint_eq(after.auth.revision, before.auth.revision);
}
END_TEST

/* Format 6 derives the field when it is decoded, which must not make the members differ. */
START_TEST(users_stay_inactive_through_the_format_upgrade_until_authentication_is_enabled)
{
    upgrade_format();
    add_administrator("ann");
    ck_assert_uint_eq(kv_store_metadata(s).auth.inactive_revision, AUTH_FIRST_REVISION);
    ck_assert_uint_eq(committed_metadata().auth.inactive_revision, AUTH_FIRST_REVISION);

    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_PACKED, .hash_key = {3, 4}});
    ck_assert_uint_eq(committed_metadata().auth.inactive_revision, AUTH_FIRST_REVISION);
    ck_assert_uint_eq(auth_mirror_status(mirror).inactive_revision, AUTH_FIRST_REVISION);
    ck_assert_uint_gt(get(AUTH_USER, "ann").generation, AUTH_FIRST_REVISION);

    DONE(AUTH_ENABLE_ANY_ADMIN, "");
    DONE(AUTH_DISABLE, "");
    ck_assert_uint_eq(committed_metadata().auth.inactive_revision, 0);
    ck_assert_uint_eq(auth_mirror_status(mirror).inactive_revision, 0);
}
END_TEST

/* Format 6 would imply AUTH_FIRST_REVISION here. */
START_TEST(format_7_stores_and_hashes_the_inactive_revision)
{
    struct metadata stored, changed;

    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_PACKED, .hash_key = {1, 2}});
    stored = changed = committed_metadata();
    ck_assert_uint_eq(stored.auth.inactive_revision, 0);
    changed.auth.inactive_revision = AUTH_FIRST_REVISION;
    ck_assert_uint_ne(content_metadata_hash(&changed), content_metadata_hash(&stored));
}
END_TEST

/* Without users it has the format of release 0.3.0, and with users that of 0.4.0. */
START_TEST(only_a_backup_for_administrators_has_them)
{
    apply((struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}});
    back_up(BACKUP_WITH_USERS);
    check_backup(FORMAT_HISTORY, 0);
    fill();
    back_up(BACKUP_OF_KEYS);
    check_backup(FORMAT_HISTORY, 0);
    back_up(BACKUP_WITH_USERS);
    check_backup(FORMAT_USERS, 2);
    for (size_t i = 0; i < buffer.size; i++) {
        struct reader *r = NULL;

        buffer.data[i] ^= 1;
        r = read_backup();
        ck_assert_int_ne(r->err, 0);
        reader_free(r);
        buffer.data[i] ^= 1;
    }
}
END_TEST

START_TEST(a_backup_has_format_9_only_while_a_user_needs_it)
{
    begin_in_format_9();
    DONE(AUTH_USER_ADD, "web");
    ck_assert_int_eq(issue(AUTH_USER_ADD, "job", 1, 5000), AUTH_DONE);
    back_up(BACKUP_WITH_USERS);
    check_backup(FORMAT_COMPRESSED, 2);
    back_up(BACKUP_OF_KEYS);
    check_backup(FORMAT_HISTORY, 0);
    DONE(AUTH_USER_REMOVE, "job");
    sign_out("web", 1);
    back_up(BACKUP_WITH_USERS);
    check_backup(FORMAT_USERS, 1);
    ck_assert(auth_login_has_ended((struct auth_record[]){get(AUTH_USER, "web")}, 1));
    ck_assert_int_eq(kv_store_scrub_auth(s, &(unsigned){0}), ERR_NOT_FOUND);
}
END_TEST

START_TEST(a_new_store_takes_those_of_its_backup)
{
    struct kv_position *as = calloc(1, sizeof *as);
    struct reader *r = NULL;

    fill();
    back_up(BACKUP_WITH_USERS);
    ck_assert_int_eq(kv_store_position(s, as), 0);
    close_store();
    open_store("new");
    r = reader_of_view(bytes_view(&buffer));
    ck_assert(reader_begin_backup(r));
    as->metadata = r->header.metadata;
    as->metadata.hash_key = (struct hash_key){3, 4};
    ck_assert_int_eq(kv_store_restore(s, r, as), 0);
    ck_assert_uint_eq(r->keys, 1);
    reader_free(r);
    free(as);
    check_filled();
}
END_TEST

START_TEST(a_restore_of_the_keys_leaves_them_alone)
{
    fill();
    apply((struct command){.op = COMMAND_RESTORE_BEGIN});
    apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = last});
    ck_assert_int_eq(result.outcome, COMMAND_RESTORED);
    check_filled();
    close_store();
    ck_assert_uint_eq(verify("kv").keys, 0);
    ck_assert_uint_eq(faults, 0);
    open_store("kv");
    ck_assert(kv_store_has_client_data(s)); /* so no invitation wipes it */
}
END_TEST

START_TEST(corruption_is_found_and_gives_no_permission)
{
    struct dump_id id;
    unsigned looked = 0;

    fill();
    ck_assert_int_eq(kv_store_scrub_auth(s, &looked), ERR_NOT_FOUND);
    ck_assert_uint_eq(looked, 6);
    close_store();
    ck_assert_int_eq(corrupt_user_record(temp_path("kv"), "web", 300), 0);
    verify("kv");
    ck_assert_uint_eq(faults, 1);
    open_store("kv");
    ck_assert_int_eq(kv_store_scrub_auth(s, &looked), ERR_CORRUPT);
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), NULL, &id), ERR_CORRUPT);
    ck_assert_int_eq(auth_mirror_load(mirror, s), ERR_CORRUPT);
    ck_assert_str_eq(names_of(AUTH_USER), "ann");
    ck_assert(auth_mirror_status(mirror).is_on);
    ck_assert_int_eq(try_change((struct auth_change){.kind = AUTH_USER_REMOVE, .name = T("web")}), ERR_CORRUPT);
    back_up(BACKUP_OF_KEYS); /* the way out for a lone member */
}
END_TEST

/* ---- bounds ---- */

static const char *numbered(const char *stem, unsigned number)
{
    static char name[32];

    snprintf(name, sizeof name, "%s%u", stem, number);
    return name;
}

/* So many bytes of them, with keys that begin with `stem`. */
static void with_long_keys(const char *stem, size_t bytes)
{
    static char key[2000];

    memset(key, 'k', sizeof key - 1);
    for (unsigned i = 0; permissions.size + sizeof key + 12 <= bytes; i++) {
        memcpy(key, numbered(stem, 100 + i), strlen(stem) + 3);
        with_range(AUTH_READ, key, "");
    }
}

START_TEST(names_and_lists_have_bounds)
{
    char name[AUTH_NAME_MAX + 2] = "";

    upgrade_format();
    memset(name, 'n', AUTH_NAME_MAX + 1);
    REFUSED(AUTH_USER_ADD, name, AUTH_INVALID_NAME);
    REFUSED(AUTH_ROLE_ADD, name, AUTH_INVALID_NAME);
    REFUSED(AUTH_USER_REMOVE, name, AUTH_USER_NOT_FOUND);
    ck_assert(!exists(AUTH_USER, name));
    ck_assert_int_eq(submit((struct auth_change){.kind = AUTH_USER_ADD, .name = view_of("a\0b", 3)}),
                     AUTH_INVALID_NAME);
    name[AUTH_NAME_MAX] = '\0';
    DONE(AUTH_ROLE_ADD, name);
    with_role(name);
    with_long_keys("a", AUTH_LIST_MAX_BYTES);
    DONE(AUTH_USER_ADD, name);
    with_long_keys("b", 5000);
    REFUSED(AUTH_USER_GRANT, name, AUTH_RECORD_TOO_LARGE);
    with_long_keys("b", AUTH_LIST_MAX_BYTES + 5000);
    REFUSED(AUTH_USER_ADD, "other", AUTH_RECORD_TOO_LARGE);
}
END_TEST

/* The removal of the role rewrites all users, which is more than a list of changes holds. */
START_TEST(all_together_have_a_bound)
{
    unsigned count = 0;

    upgrade_format();
    DONE(AUTH_ROLE_ADD, "all");
    do {
        ck_assert_uint_le(count, AUTH_STATE_MAX_BYTES / AUTH_LIST_MAX_BYTES + 2);
        with_role("all");
        with_long_keys("a", AUTH_LIST_MAX_BYTES);
    } while (change(AUTH_USER_ADD, numbered("large", count++)) == AUTH_DONE);
    while (change(AUTH_ROLE_ADD, numbered("small", count++)) == AUTH_DONE)
        ck_assert_uint_lt(count, 5000);
    ck_assert_int_eq(result.auth, AUTH_STATE_TOO_LARGE);
    ck_assert_uint_le(kv_store_metadata(s).auth.totals.bytes, AUTH_STATE_MAX_BYTES);
    for (unsigned i = 0; i < 10; i++) {
        const struct auth_change rotation = {
            .kind = AUTH_USER_ROTATE, .name = T(numbered("large", i)), .token = token(1)};

        ck_assert_int_eq(submit(rotation), AUTH_DONE);
    }

    auth_mirror_follow(mirror, count_whole, NULL);
    whole_updates = 0;
    DONE(AUTH_ROLE_REMOVE, "all");
    ck_assert_uint_eq(whole_updates, 1);
    ck_assert_uint_eq(get(AUTH_USER, "large200").roles.size, 0);
    DONE(AUTH_USER_REMOVE, "large0");
    ck_assert_uint_eq(whole_updates, 1);
}
END_TEST

/* Returns the number of records that the store has looked for. */
static uint64_t add_and_remove(unsigned users)
{
    const uint64_t before = kv_store_steps(s);

    for (unsigned i = 0; i < users; i++) {
        DONE(AUTH_ROLE_ADD, numbered("role", i));
        with_role(numbered("role", i));
        with_role(AUTH_ROOT);
        DONE(AUTH_USER_ADD, numbered("user", i));
    }
    for (unsigned i = 0; i < users; i++) {
        DONE(AUTH_ROLE_REMOVE, numbered("role", i));
        DONE(AUTH_USER_REMOVE, numbered("user", i));
    }
    return kv_store_steps(s) - before;
}

/* Returns the index of the first step, after checking that the steps lead to the present state. */
static raft_index first_step_after(raft_index after)
{
    const struct auth_metadata present = kv_store_metadata(s).auth;
    struct auth_step first = {}, step;

    bytes_reset(&buffer);
    ck_assert_uint_eq(auth_mirror_steps(mirror, after, &buffer), auth_state_of(&present));

    struct view rest = bytes_view(&buffer);
    if (!auth_step_take(&rest, &first))
        return 0;

    uint64_t state = auth_state_of(&first.auth);
    for (; auth_step_take(&rest, &step); state = auth_state_of(&step.auth))
        ck_assert_uint_eq(step.previous_state, state);
    ck_assert_uint_eq(state, auth_state_of(&present));
    return first.index;
}

START_TEST(a_member_keeps_only_its_recent_steps)
{
    upgrade_format();
    add_administrator("zoe");

    const raft_index added = last;
    REFUSED(AUTH_USER_ADD, "zoe", AUTH_USER_EXISTS);
    ck_assert_uint_eq(first_step_after(0), added);
    ck_assert_uint_eq(first_step_after(added), 0);
    DONE(AUTH_ENABLE_ANY_ADMIN, "");
    ck_assert_uint_eq(first_step_after(added), last);

    (void)add_and_remove(10000);
    ck_assert_uint_gt(first_step_after(0), added);
    ck_assert_uint_le(buffer.size, AUTH_STEPS_KEPT_BYTES);
}

START_TEST(the_cost_is_linear_in_the_number_of_users)
{
    uint64_t few = 0;

    upgrade_format();
    add_administrator("zoe");
    DONE(AUTH_ENABLE_ANY_ADMIN, "");
    few = add_and_remove(100);
    ck_assert_uint_le(add_and_remove(10000), 101 * few);
    ck_assert_str_eq(names_of(AUTH_USER), "zoe");
}
END_TEST

static void add(TCase *tests)
{
    tcase_add_test(tests, nothing_changes_before_the_format_upgrade);
    tcase_add_test(tests, users_get_and_lose_roles_and_permissions);
    tcase_add_test(tests, no_write_is_readable_before_the_mirror_has_the_earlier_changes_of_users);
    tcase_add_test(tests, a_role_has_one_access_for_each_range);
    tcase_add_test(tests, the_users_of_a_removed_role_lose_it);
    tcase_add_test(tests, a_prefix_is_a_range);
    tcase_add_test(tests, secrets_are_replaced);
    tcase_add_test(tests, limits_belong_to_a_name);
    tcase_add_test(tests, root_is_guarded_as_in_etcd);
    tcase_add_test(tests, the_last_administrator_stays);
    tcase_add_test(tests, a_file_of_users_counts_for_the_guard);
    tcase_add_test(tests, a_lifetime_begins_at_the_time_of_its_entry_and_is_inherited);
    tcase_add_test(tests, one_administrator_does_not_expire);
    tcase_add_test(tests, a_full_list_of_ended_logins_ends_all);
    tcase_add_test(tests, only_lifetimes_and_sign_outs_need_format_9);
    tcase_add_test(tests, a_backup_has_format_9_only_while_a_user_needs_it);
    tcase_add_test(tests, each_change_moves_the_hash_of_the_store);
    tcase_add_test(tests, a_snapshot_has_them);
    tcase_add_test(tests, a_later_format_upgrade_keeps_the_hash_key_and_the_revision);
    tcase_add_test(tests, only_a_backup_for_administrators_has_them);
    tcase_add_test(tests, users_stay_inactive_through_the_format_upgrade_until_authentication_is_enabled);
    tcase_add_test(tests, format_7_stores_and_hashes_the_inactive_revision);
    tcase_add_test(tests, a_new_store_takes_those_of_its_backup);
    tcase_add_test(tests, a_restore_of_the_keys_leaves_them_alone);
    tcase_add_test(tests, corruption_is_found_and_gives_no_permission);
    tcase_add_test(tests, names_and_lists_have_bounds);
    tcase_add_test(tests, all_together_have_a_bound);
    tcase_add_test(tests, a_member_keeps_only_its_recent_steps);
    tcase_add_test(tests, the_cost_is_linear_in_the_number_of_users);
}

int main(void)
{
    return run_tests("auth", begin_in_format_5, teardown, add);
}
