/* Users, roles, rate limits and the authentication setting on whole nodes (service_auth.h). */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "../filler.h"
#include "../store/corrupt.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "base/clock.h"
#include "node_test.h"
#include "server/service/service_auth.h"

static enum service_code submit(struct server *s, struct auth_change change)
{
    service_write(s->node, &(struct service_write){.op = SERVICE_AUTH, .auth = &change}, TIMEOUT_MS, &result);
    return result.code;
}

static enum service_code change(struct server *s, enum auth_change_kind kind, const char *name)
{
    return submit(s, (struct auth_change){.kind = kind, .name = view_of_text(name), .limits.requests = 1});
}

static bool has_user(struct server *s, const char *name)
{
    struct bytes buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_record user;
    const bool has = service_auth_get(s->node, AUTH_USER, view_of_text(name), &buffer, &user);

    bytes_clear(&buffer);
    return has;
}

static void await_user(struct server *s, const char *name)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (!has_user(s, name) && clock_now_ms() < until)
        sleep_ms(5);
    ck_assert(has_user(s, name));
}

/* The updates that a follower of the mirror has had. */
struct told {
    atomic_int users;
    atomic_uint wholes;
};

static void follow(void *context, const struct auth_update *update)
{
    struct told *told = context;
    int users = update->is_whole ? 0 : told->users;
    struct auth_item item;

    for (struct view rest = update->records; auth_update_take(&rest, &item);)
        users += item.is_removed ? -1 : 1;
    told->users = users;
    told->wholes += update->is_whole;
}

static void start_one(void)
{
    bootstrap(&servers[0]);
    set_until_accepted(&servers[0], "k", "v");
}

static void close_all(void)
{
    for (unsigned i = 0; i < 3; i++)
        if (servers[i].node != NULL)
            close_server(&servers[i]);
    end_test();
}

START_TEST(a_change_counts_before_its_response_and_before_a_later_read)
{
    struct told told[3] = {{0, 0}};

    start_three();
    for (unsigned i = 0; i < 3; i++)
        service_auth_follow(servers[i].node, follow, &told[i]);
    for (int round = 1; round <= 10; round++) {
        struct server *reader = &servers[1 + round % 2];

        ck_assert_int_eq(change(&servers[0], round % 2 == 1 ? AUTH_USER_ADD : AUTH_USER_REMOVE, "web"), SERVICE_OK);
        ck_assert_int_eq(told[0].users, round % 2);
        ck_assert_value(reader, "first", "1");
        ck_assert_int_eq(told[reader - servers].users, round % 2);
        ck_assert_int_eq(has_user(reader, "web"), round % 2);
        ck_assert_uint_eq(service_auth_status(reader->node).revision, 1 + (unsigned)round);
    }
    auto first = service_auth_status(servers[0].node);
    auto second = service_auth_status(servers[1].node);
    ck_assert_mem_eq(first.login_key, second.login_key, AUTH_LOGIN_KEY_SIZE);
    ck_assert_int_eq(change(&servers[1], AUTH_USER_ADD, "web"), SERVICE_NOT_LEADER);
    close_all();
}
END_TEST

START_TEST(a_refusal_has_its_reason)
{
    begin_test();
    new_server(0);
    start_one();
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, ""), SERVICE_CONFLICT);
    ck_assert_int_eq(result.applied.auth, AUTH_USER_NAME_EMPTY);
    ck_assert_str_eq(result.text, "the name of the user is empty");
    ck_assert_int_eq(change(&servers[0], AUTH_ENABLE_ANY_ADMIN, ""), SERVICE_CONFLICT);
    ck_assert_int_eq(result.applied.auth, AUTH_NO_ADMINISTRATOR);
    close_all();
}
END_TEST

START_TEST(a_snapshot_replaces_the_users)
{
    struct service_status status = {};
    struct told told = {0, 0};
    struct service_reconfig add = {.id = 102, .name = "s1", .profile = PROFILE_BALSA};
    struct why why = {};

    begin_test();
    new_server(0)->options.log_max_entries = 10;
    start_one();
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "web"), SERVICE_OK);
    for (const uint64_t added = result.stamp.index; status.log_first <= added;) {
        set_until_accepted(&servers[0], "k", "v");
        service_status(servers[0].node, &status);
    }
    open_node(new_server(1));
    service_auth_follow(servers[1].node, follow, &told);
    memcpy(add.client, servers[1].options.client, sizeof add.client);
    memcpy(add.peer, servers[1].options.peer, sizeof add.peer);
    service_reconfigure(servers[0].node, &add, TIMEOUT_MS, &result);
    ck_assert_int_eq(node_joined(servers[1].node, add.cluster, result.stamp.index, &why), 0);
    await_user(&servers[1], "web");
    ck_assert_uint_eq(told.wholes, 2);
    ck_assert_int_eq(told.users, 1);
    close_all();
}
END_TEST

static void corrupt_user(struct server *s, const char *name)
{
    char path[MEMBER_NAME_MAX + 8];

    close_server(s);
    snprintf(path, sizeof path, "%s/kv", s->name);
    ck_assert_int_eq(corrupt_user_record(temp_path(path), name, 130), 0);
    reopen_at_new_port(s);
}

START_TEST(a_member_with_a_corrupt_user_gets_a_snapshot)
{
    struct service_status status;

    start_three();
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "web"), SERVICE_OK);
    await_user(&servers[2], "web");
    corrupt_user(&servers[2], "web");
    await_user(&servers[2], "web");
    service_status(servers[0].node, &status);
    for (const uint64_t until = clock_now_ms() + TIMEOUT_MS; status.counters.snapshots_sent == 0; sleep_ms(5)) {
        ck_assert_uint_lt(clock_now_ms(), until);
        service_status(servers[0].node, &status);
    }
    close_all();
}
END_TEST

START_TEST(the_only_voter_with_a_corrupt_user_refuses_changes)
{
    struct why why;

    begin_test();
    new_server(0);
    start_one();
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "ann"), SERVICE_OK);
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "web"), SERVICE_OK);
    corrupt_user(&servers[0], "web");
    ck_assert(has_user(&servers[0], "ann"));
    ck_assert(!has_user(&servers[0], "web"));
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "web"), SERVICE_QUARANTINED);
    ck_assert(service_needs_salvage(servers[0].node, &why));
    ck_assert_ptr_nonnull(strstr(why.text, "rate limit record is corrupt"));
    close_all();
}
END_TEST

static enum service_code add_large_user(const char *name)
{
    static const uint8_t key[COMMAND_KEY_MAX];
    struct bytes permissions = {.limit = BYTES_NO_LIMIT};

    for (size_t size = sizeof key; permissions.size < 100000; size--)
        auth_permissions_append(&permissions, &(struct auth_permission){.key = view_of(key, size)});
    submit(&servers[0], (struct auth_change){.kind = AUTH_USER_ADD,
                                             .name = view_of_text(name),
                                             .permissions = bytes_view(&permissions)});
    bytes_clear(&permissions);
    return result.code;
}

START_TEST(a_full_store_takes_revocations_and_some_new_users)
{
    static uint8_t value[3000];
    struct service_write fill = {.op = SERVICE_SET, .value = {value, sizeof value}};
    char key[16];

    fill_incompressible(value, sizeof value, 1);
    begin_test();
    new_server(0)->options.max_db_size = 2u << 20;
    start_one();
    for (unsigned i = 0; result.code == SERVICE_OK; i++) {
        ck_assert_uint_lt(i, 10000);
        snprintf(key, sizeof key, "%u", i);
        fill.key = view_of_text(key);
        service_write(servers[0].node, &fill, TIMEOUT_MS, &result);
    }
    ck_assert_int_eq(result.code, SERVICE_NO_SPACE);
    ck_assert_int_eq(add_large_user("a"), SERVICE_OK);
    ck_assert_int_eq(add_large_user("b"), SERVICE_OK);
    ck_assert_int_eq(add_large_user("c"), SERVICE_OK);
    ck_assert_int_eq(change(&servers[0], AUTH_USER_ADD, "d"), SERVICE_NO_SPACE);
    ck_assert_int_eq(change(&servers[0], AUTH_SET_RATE_LIMITS, "a"), SERVICE_OK);
    ck_assert_int_eq(change(&servers[0], AUTH_USER_SET_PASSWORD, "a"), SERVICE_OK);
    ck_assert_int_eq(change(&servers[0], AUTH_USER_REMOVE, "a"), SERVICE_OK);
    ck_assert(!has_user(&servers[0], "a"));
    close_all();
}
END_TEST

TEST_MAIN("node_users", a_change_counts_before_its_response_and_before_a_later_read, a_refusal_has_its_reason,
          a_snapshot_replaces_the_users, a_member_with_a_corrupt_user_gets_a_snapshot,
          the_only_voter_with_a_corrupt_user_refuses_changes, a_full_store_takes_revocations_and_some_new_users)
