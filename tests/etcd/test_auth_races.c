/* The applier can change the user table between any two queries of a request. That must not result
 * in "permission denied" for a user who has the permission, because clients do not retry it. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "../suite.h"
#include "api_common/request_begin.h"
#include "auth/users.h"
#include "etcd_test.h"
#include "server/service/service_auth.h"

#define INVALID_TOKEN "invalid auth token"

/* ---- changes at chosen moments ---- */

typedef void change(void);

static change *_Atomic after_admission, *_Atomic before_key_check, *_Atomic after_key_check;
static thread_local change *_Atomic before_lock;
static struct auth_status status;
static _Atomic bool is_disabled;
static char token[256];

static void publish(void)
{
    is_disabled = !status.is_on;
    users_follow_store(member_users(), &(struct auth_update){.status = status});
}

static void invalidate_token(void)
{
    status.disabled_revision++;
    publish();
}

/* As on a member that catches up with the member that issued the token. */
static void learn_token(void)
{
    status.disabled_revision--;
    status.is_on = true;
    publish();
}

static void disable(void)
{
    status.is_on = false;
    invalidate_token();
}

static void enable_during_each_check(void)
{
    status.is_on = true;
    invalidate_token();
    after_key_check = disable;
    before_key_check = enable_during_each_check;
}

static void run_once(change *_Atomic *moment)
{
    change *pending = atomic_exchange(moment, NULL);

    if (pending != NULL)
        pending();
}

/* The linker redirects the calls of these functions (Makefile.inc). */
typeof(request_begin) real_request_begin __asm__("__real_request_begin");
typeof(request_begin) wrap_request_begin __asm__("__wrap_request_begin");
typeof(users_may_key) real_users_may_key __asm__("__real_users_may_key");
typeof(users_may_key) wrap_users_may_key __asm__("__wrap_users_may_key");
typeof(service_auth_status) real_service_auth_status __asm__("__real_service_auth_status");
typeof(service_auth_status) wrap_service_auth_status __asm__("__wrap_service_auth_status");
typeof(pthread_mutex_lock) real_pthread_mutex_lock __asm__("__real_pthread_mutex_lock");
typeof(pthread_mutex_lock) wrap_pthread_mutex_lock __asm__("__wrap_pthread_mutex_lock");

enum admission wrap_request_begin(struct api_context *api, const struct new_request *request, struct user *user)
{
    const enum admission admission = real_request_begin(api, request, user);

    run_once(&after_admission);
    return admission;
}

bool wrap_users_may_key(struct users *users, const struct user *u, enum permission_type permission, struct view key)
{
    run_once(&before_key_check);
    const bool may = real_users_may_key(users, u, permission, key);
    if (!may)
        run_once(&after_key_check);
    return may;
}

struct auth_status wrap_service_auth_status(struct node *n)
{
    struct auth_status stored = real_service_auth_status(n);

    stored.is_on = stored.is_on && !is_disabled;
    return stored;
}

int wrap_pthread_mutex_lock(pthread_mutex_t *mutex)
{
    run_once(&before_lock);
    return real_pthread_mutex_lock(mutex);
}

/* ---- tests ---- */

/* The client is web, who owns lease 1 and may read and write the key k, which has that lease. */
static void start(void)
{
    is_disabled = false;
    use_token(NULL);
    start_member();
    post("auth/user/add", "{'name':'root', 'password':'root'}");
    post("auth/user/grant", "{'user':'root', 'role':'root'}");
    post("auth/user/add", "{'name':'web', 'password':'web'}");
    post("auth/role/add", "{'name':'site'}");
    post("auth/role/grant", "{'name':'site', 'perm':{'permType':'READWRITE', 'key':<k>}}");
    post("auth/user/grant", "{'user':'web', 'role':'site'}");
    post("auth/enable", "{}");
    post("auth/authenticate", "{'name':'web', 'password':'web'}");
    ck_assert_ptr_nonnull(field_at("token"));
    snprintf(token, sizeof token, "%s", json_string_value(field_at("token")));
    use_token(token);
    post("lease/grant", "{'ID':1, 'TTL':600}");
    post("kv/put", "{'key':<k>, 'lease':1}");
    expect("{}");
    status = service_auth_status(member->node);
}

START_TEST(a_query_that_waits_for_the_table_sees_that_authentication_was_disabled)
{
    struct user user;

    start();
    before_lock = disable;
    ck_assert(users_find(member_users(), view_of_text(token), &user));
    ck_assert(is_disabled);
    learn_token();
    before_lock = disable;
    ck_assert(users_may_key(member_users(), &user, PERMISSION_READ, view_of_text("k")));
    ck_assert(is_disabled);
    stop_member();
}
END_TEST

START_TEST(a_renewal_is_served_if_authentication_is_disabled_during_its_admission)
{
    start();
    use_token(NULL);
    after_admission = disable;
    open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
    send_message("{'ID':1}");
    expect_message("{'ID':1, 'TTL':600}");
    close_stream();
    stop_member();
}
END_TEST

START_TEST(a_request_is_served_if_its_token_arrives_during_its_admission)
{
    start();
    invalidate_token();
    after_admission = learn_token;
    post("kv/put", "{'key':<k>}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(a_user_owns_its_lease_if_authentication_is_enabled_after_the_admission)
{
    start();
    disable();
    after_admission = learn_token;
    post("lease/revoke", "{'ID':1}");
    expect("{}");
    stop_member();
}
END_TEST

START_TEST(a_token_that_expires_before_the_keys_of_a_lease_are_listed_is_invalid)
{
    start();
    before_key_check = invalidate_token;
    post("lease/timetolive", "{'ID':1, 'keys':true}");
    expect_error(UNAUTHENTICATED, INVALID_TOKEN);
    stop_member();
}
END_TEST

START_TEST(disabling_authentication_does_not_turn_an_invalid_token_into_a_denial)
{
    start();
    before_key_check = invalidate_token;
    after_key_check = disable;
    post("kv/put", "{'key':<k>}");
    expect_error(UNAUTHENTICATED, INVALID_TOKEN);
    stop_member();
}
END_TEST

START_TEST(disabling_authentication_does_not_deny_a_new_watch)
{
    start();
    before_key_check = invalidate_token;
    after_key_check = disable;
    open_stream("/etcdserverpb.Watch/Watch");
    send_message("{'create_request':{'key':<k>}}");
    receive_message();
    ck_assert_pstr_eq(json_string_value(field_at("cancel_reason")),
                      "rpc error: code = Unauthenticated desc = etcdserver: " INVALID_TOKEN);
    close_stream();
    stop_member();
}
END_TEST

START_TEST(disabling_authentication_does_not_cancel_an_open_watch)
{
    start();
    open_stream("/etcdserverpb.Watch/Watch");
    send_message("{'create_request':{'key':<k>}}");
    expect_message("{'created':true}");
    /* The stream's periodic check fails and wakes the watch, which checks again. */
    before_key_check = enable_during_each_check;
    receive_message();
    before_key_check = (change *)0;
    ck_assert(is_disabled);
    expect_error(UNAVAILABLE, "the credentials of this stream are no longer valid: log in and watch again");
    close_stream();
    stop_member();
}
END_TEST

TEST_MAIN("etcd auth races", a_query_that_waits_for_the_table_sees_that_authentication_was_disabled,
          a_renewal_is_served_if_authentication_is_disabled_during_its_admission,
          a_request_is_served_if_its_token_arrives_during_its_admission,
          a_user_owns_its_lease_if_authentication_is_enabled_after_the_admission,
          a_token_that_expires_before_the_keys_of_a_lease_are_listed_is_invalid,
          disabling_authentication_does_not_turn_an_invalid_token_into_a_denial,
          disabling_authentication_does_not_deny_a_new_watch, disabling_authentication_does_not_cancel_an_open_watch)
