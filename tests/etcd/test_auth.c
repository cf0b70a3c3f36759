/* The service Auth with users of the store (raftd-etcd(7), USERS AND ROLES). All that etcd 3.4 can
 * confirm is left to tests/e2e/etcd/api/compare_auth.py. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "auth/users.h"
#include "base/text.h"
#include "etcd_test.h"
#include "server/service/service_auth.h"

#define DENIED       "permission denied"
#define INVALID      "invalid auth management"
#define LOGIN_FAILED "authentication failed, invalid user ID or password"
#define OF_THE_FILE  "this user is defined in the users file: edit that file on every member"

#define change(...)                                                                                                    \
    do {                                                                                                               \
        post(__VA_ARGS__);                                                                                             \
        expect("{}");                                                                                                  \
    } while (0)

struct token {
    char text[256];
};
static struct token root, web;

/* The password of each user is its name. */
static struct token log_in(const char *name)
{
    struct token token;

    post("auth/authenticate", "{'name':'%s', 'password':'%s'}", name, name);
    ck_assert_ptr_nonnull(field_at("token"));
    snprintf(token.text, sizeof token.text, "%s", json_string_value(field_at("token")));
    return token;
}

/* web may read r/, only write w/, and do both with all keys from x on. */
static void start_with_users(void)
{
    start_member();
    change("auth/user/add", "{'name':'root', 'password':'root'}");
    change("auth/user/grant", "{'user':'root', 'role':'root'}");
    change("auth/user/add", "{'name':'web', 'password':'web'}");
    change("auth/role/add", "{'name':'site'}");
    change("auth/role/grant", "{'name':'site', 'perm':{'key':<r/>, 'range_end':<r0>}}");
    change("auth/role/grant", "{'name':'site', 'perm':{'permType':'WRITE', 'key':<w/>, 'range_end':<w0>}}");
    change("auth/role/grant", "{'name':'site', 'perm':{'permType':2, 'key':<x>, 'range_end':" ZERO_BYTE "}}");
    change("auth/user/grant", "{'user':'web', 'role':'site'}");
    change("auth/enable", "{}");
    root = log_in("root");
    web = log_in("web");
    use_token(web.text);
}

/* Its token is its name. */
static void load_file_with(const char *name, const char *permissions)
{
    FILE *file = fopen(temp_path("users"), "we");
    uint8_t hash[USERS_HASH_SIZE];
    char hex[2 * USERS_HASH_SIZE + 1];
    struct why why = {};

    ck_assert_ptr_nonnull(file);
    users_hash_token(view_of_text(name), hash);
    text_hex(hex, hash, sizeof hash);
    fprintf(file, "%s %s sha256:%s\n", name, permissions, hex);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_msg(users_load(member_users(), temp_path("users"), hash, &why) == 0, "%s", why.text);
}

static void stop(void)
{
    stop_member();
    use_token(NULL);
}

START_TEST(the_status_has_the_auth_setting_and_counts_the_changes)
{
    start_member();
    post("auth/status", "{}");
    expect("{'authRevision':1}");
    stop();

    start_with_users();
    post("auth/status", "{}");
    expect_error(PERMISSION_DENIED, DENIED);
    use_token(root.text);
    post("auth/status", "{}");
    expect("{'enabled':true, 'authRevision':9}");
    stop();
}
END_TEST

START_TEST(a_permission_needs_a_type_and_a_range_with_a_key)
{
    start_member();
    change("auth/role/add", "{'name':'a'}");
    post("auth/role/grant", "{'name':'a'}");
    expect_error(INVALID_ARGUMENT, "permission not given");
    post("auth/role/grant", "{'name':'a', 'perm':{}}");
    expect_error(INVALID_ARGUMENT, INVALID);
    post("auth/role/grant", "{'name':'a', 'perm':{'key':<b>, 'range_end':<b>}}");
    expect_error(INVALID_ARGUMENT, INVALID);
    post("auth/role/grant", "{'name':'a', 'perm':{'key':<%s>}}", letters(COMMAND_KEY_MAX + 1000));
    expect_error(INVALID_ARGUMENT, INVALID);
    post("auth/role/grant", "{'name':'a', 'perm':{'key':<b>, 'permType':3}}");
    expect_error(INVALID_ARGUMENT, "the permission type must be READ, WRITE or READWRITE");
    post("auth/role/get", "{'role':'a'}");
    expect("{}");
    stop();
}
END_TEST

START_TEST(a_name_or_a_password_that_cannot_be_kept_is_refused)
{
    start_member();
    post("auth/user/add", "{'name':'a', 'password':'%s'}", letters(73));
    expect("{'code':%d, 'message':'bcrypt: password length exceeds 72 bytes'}", UNKNOWN);
    post("auth/user/add", "{'name':'a', 'hashedPassword':'JDJhJA=='}");
    expect_error(INVALID_ARGUMENT, "raftd does not support hashedPassword: send the password");
    post("auth/user/changepw", "{'name':'a', 'hashedPassword':'JDJhJA=='}");
    expect_error(INVALID_ARGUMENT, "raftd does not support hashedPassword: send the password");
    post("auth/role/add", "{'name':'%s'}", letters(AUTH_NAME_MAX + 1));
    expect_error(INVALID_ARGUMENT, "a name must be at most 200 bytes, without NUL bytes");

    open_stream("/etcdserverpb.Auth/UserAdd");
    send_protobuf(view_of("\012\001a\022\003p\0q", 8));
    receive_message();
    expect_error(INVALID_ARGUMENT, "a password must not contain a NUL byte");
    post("auth/user/list", "{}");
    expect("{}");
    stop();
}
END_TEST

START_TEST(a_user_without_a_password_gets_none_and_cannot_log_in)
{
    start_with_users();
    use_token(root.text);
    change("auth/user/add", "{'name':'a', 'password':'a', 'options':{'no_password':true}, 'hashedPassword':'x'}");
    change("auth/user/changepw", "{'name':'a', 'password':'a'}");
    post("auth/authenticate", "{'name':'a', 'password':'a'}");
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    post("auth/authenticate", "{'name':'a'}");
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    stop();
}
END_TEST

START_TEST(an_empty_new_password_locks_the_account)
{
    start_with_users();
    use_token(root.text);
    change("auth/user/changepw", "{'name':'web'}");
    post("auth/authenticate", "{'name':'web'}");
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    post("auth/authenticate", "{'name':'web', 'password':'web'}");
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    change("auth/user/changepw", "{'name':'web', 'password':'web'}");
    web = log_in("web");

    /* The last administrator keeps its password. */
    post("auth/user/changepw", "{'name':'root'}");
    ck_assert_int_eq(number_at("code"), FAILED_PRECONDITION);
    post("auth/authenticate", "{'name':'root'}");
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    root = log_in("root");
    stop();
}
END_TEST

/* etcd 3.4 accepts a longer password, and stores the hash of its first 72 bytes. */
START_TEST(a_login_ignores_the_bytes_that_bcrypt_ignores)
{
    start_with_users();
    use_token(root.text);
    post("auth/user/changepw", "{'name':'web', 'password':'%s'}", letters(72));
    expect("{}");
    post("auth/authenticate", "{'name':'web', 'password':'%s and more'}", letters(72));
    ck_assert_ptr_nonnull(field_at("token"));
    post("auth/authenticate", "{'name':'web', 'password':'%s and more'}", letters(71));
    expect_error(INVALID_ARGUMENT, LOGIN_FAILED);
    post("auth/authenticate", "{'name':'root', 'password':'root\\u0000'}");
    ck_assert_ptr_null(field_at("token"));
    stop();
}
END_TEST

START_TEST(a_login_ignores_the_token_that_has_ended)
{
    start_with_users();
    use_token(root.text);
    change("auth/user/changepw", "{'name':'web', 'password':'web'}");
    use_token(web.text);
    post("kv/range", "{'key':<r/a>}");
    expect_error(UNAUTHENTICATED, "invalid auth token");
    web = log_in("web");
    use_token(web.text);
    post("kv/range", "{'key':<r/a>}");
    expect("{}");
    stop();
}
END_TEST

START_TEST(write_does_not_include_read_in_any_part_of_a_txn)
{
    start_with_users();
    post("kv/txn", "{'success':[{'request_put':{'key':<w/a>}}, {'request_delete_range':{'key':<w/b>}}]}");
    ck_assert(json_is_true(field_at("succeeded")));
    post("kv/txn", "{'failure':[{'request_put':{'key':<w/a>, 'prev_kv':true}}]}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("kv/txn", "{'failure':[{'request_txn':{'compare':[{'key':<w/a>}]}}]}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("kv/txn", "{'failure':[{'request_txn':{'failure':[{'request_put':{'key':<r/a>}}]}}]}");
    expect_error(PERMISSION_DENIED, DENIED);
    stop();
}
END_TEST

START_TEST(maintenance_is_for_root_but_for_the_status_and_the_alarms)
{
    static const char *const calls[][2] = {
        {"kv/compaction", "{}"},    {"maintenance/defragment", "{}"}, {"maintenance/alarm", "{'action':'DEACTIVATE'}"},
        {"maintenance/hash", "{}"}, {"maintenance/hashkv", "{}"},     {"maintenance/snapshot", "{}"},
    };

    start_with_users();
    use_token(root.text);
    change("auth/role/grant", "{'name':'site', 'perm':{'permType':2, 'key':" ZERO_BYTE ", 'range_end':" ZERO_BYTE "}}");
    for (size_t i = 0; i < countof(calls); i++) {
        use_token(web.text);
        post(calls[i][0], "%s", calls[i][1]);
        expect_error(PERMISSION_DENIED, DENIED);
        use_token(root.text);
        post(calls[i][0], "%s", calls[i][1]);
        ck_assert_msg(field_at("code") == NULL, "root may not call %s", calls[i][0]);
    }

    use_token(web.text);
    post("cluster/member/remove", "{'ID':101}");
    expect_error(PERMISSION_DENIED, DENIED);
    post("maintenance/status", "{}");
    ck_assert_int_eq(number_at("leader"), 101);
    post("maintenance/alarm", "{}");
    expect("{}");
    use_token(NULL);
    post("cluster/member/list", "{}");
    ck_assert_ptr_nonnull(field_at("members"));
    stop();
}
END_TEST

START_TEST(a_user_of_the_file_shows_and_cannot_be_changed)
{
    static const char *const changes[] = {"auth/user/add", "auth/user/delete", "auth/user/changepw", "auth/user/grant",
                                          "auth/user/revoke"};

    start_member();
    change("auth/user/add", "{'name':'web', 'options':{'no_password':true}}");
    load_file_with("boss", "admin");
    use_token("boss");
    post("auth/status", "{}");
    expect("{'enabled':true, 'authRevision':2}");
    post("auth/user/list", "{}");
    expect("{'users':['boss', 'web']}");
    post("auth/user/get", "{'name':'boss'}");
    expect("{'roles':['root']}");
    for (size_t i = 0; i < countof(changes); i++) {
        post(changes[i], "{'name':'boss', 'user':'boss', 'role':'root'}");
        expect_error(FAILED_PRECONDITION, OF_THE_FILE);
    }
    post("auth/disable", "{}");
    expect_error(FAILED_PRECONDITION, "authentication cannot be disabled while a users file is in use: "
                                      "first restart all members without -users");
    change("auth/user/delete", "{'name':'web'}");
    stop();
}
END_TEST

START_TEST(the_root_of_auth_enable_may_be_of_the_file)
{
    start_member();
    change("auth/user/add", "{'name':'web', 'password':'web'}");
    change("auth/user/grant", "{'user':'web', 'role':'root'}");
    load_file_with("root", "write");
    web = log_in("web");
    use_token(web.text);
    post("auth/enable", "{}");
    expect_error(FAILED_PRECONDITION, "root user does not have root role");
    load_file_with("root", "admin");
    change("auth/enable", "{}");
    ck_assert(service_auth_status(member->node).is_on);
    stop();
}
END_TEST

/* Lease 1 has no key, lease 2 one that web may write, and lease 3 also another. Lease 4 has no key,
 * and belongs to root. */
static void start_with_leases_from_before_the_checks(void)
{
    start_with_users();
    use_token(root.text);
    post("lease/grant", "{'ID':4, 'TTL':600}");
    change("auth/disable", "{}");
    use_token(NULL);
    for (int id = 1; id <= 3; id++)
        post("lease/grant", "{'ID':%d, 'TTL':600}", id);
    change("kv/put", "{'key':<x2>, 'lease':2}");
    change("kv/put", "{'key':<x3>, 'lease':3}");
    change("kv/put", "{'key':<r/a>, 'lease':3}");
}

START_TEST(a_lease_without_an_owner_is_for_those_who_may_write_its_keys)
{
    start_with_leases_from_before_the_checks();
    change("auth/enable", "{}");
    web = log_in("web");
    use_token(web.text);
    post("lease/leases", "{}");
    expect("{'leases':[{'ID':1}, {'ID':2}]}");
    for (int id = 1; id <= 2; id++) {
        open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
        send_message("{'ID':%d}", id);
        expect_message("{'ID':%d, 'TTL':600}", id);
        close_stream();
        change("kv/put", "{'key':<x1>, 'lease':%d}", id);
        change("lease/revoke", "{'ID':%d}", id);
    }
    for (int id = 3; id <= 4; id++) {
        open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
        send_message("{'ID':%d}", id);
        receive_message();
        expect_error(PERMISSION_DENIED, DENIED);
        close_stream();
        post("kv/put", "{'key':<x1>, 'lease':%d}", id);
        expect_error(PERMISSION_DENIED, DENIED);
        post("lease/revoke", "{'ID':%d}", id);
        expect_error(PERMISSION_DENIED, DENIED);
    }
    post("lease/revoke", "{'ID':1}");
    expect_error(NOT_FOUND, "requested lease not found");
    post("kv/range", "{'key':<x>, 'range_end':<y>, 'keys_only':true}");
    expect("{'kvs':[{'key':<x3>, 'lease':3}], 'count':1}");
    stop();
}
END_TEST

START_TEST(a_file_alone_guards_a_lease_without_an_owner_as_release_0_3_did)
{
    start_with_leases_from_before_the_checks();
    load_file_with("job", "write:x");
    use_token("job");
    post("lease/leases", "{}");
    expect("{'leases':[{'ID':2}]}");
    post("lease/revoke", "{'ID':2}");
    expect_error(PERMISSION_DENIED, DENIED);
    stop();
}
END_TEST

static void expect_last_administrator(void)
{
    ck_assert_int_eq(number_at("code"), FAILED_PRECONDITION);
    ck_assert_ptr_nonnull(strstr(json_string_value(field_at("message")), "no administrator would be left"));
}

START_TEST(an_administrator_whom_the_file_hides_is_not_the_one_that_is_left)
{
    start_with_users();
    use_token(root.text);
    change("auth/user/grant", "{'user':'web', 'role':'root'}");
    load_file_with("root", "read");
    use_token(web.text);
    post("auth/user/delete", "{'name':'web'}");
    expect_last_administrator();
    post("auth/user/revoke", "{'name':'web', 'role':'root'}");
    expect_last_administrator();
    change("auth/user/revoke", "{'name':'web', 'role':'site'}");

    change("auth/user/add", "{'name':'ops', 'password':'ops'}");
    change("auth/user/grant", "{'user':'ops', 'role':'root'}");
    change("auth/user/delete", "{'name':'web'}");
    stop();
}
END_TEST

TEST_MAIN("etcd auth", the_status_has_the_auth_setting_and_counts_the_changes,
          a_permission_needs_a_type_and_a_range_with_a_key, a_name_or_a_password_that_cannot_be_kept_is_refused,
          a_user_without_a_password_gets_none_and_cannot_log_in, an_empty_new_password_locks_the_account,
          a_login_ignores_the_bytes_that_bcrypt_ignores, a_login_ignores_the_token_that_has_ended,
          write_does_not_include_read_in_any_part_of_a_txn, maintenance_is_for_root_but_for_the_status_and_the_alarms,
          a_user_of_the_file_shows_and_cannot_be_changed, the_root_of_auth_enable_may_be_of_the_file,
          a_lease_without_an_owner_is_for_those_who_may_write_its_keys,
          a_file_alone_guards_a_lease_without_an_owner_as_release_0_3_did,
          an_administrator_whom_the_file_hides_is_not_the_one_that_is_left)
