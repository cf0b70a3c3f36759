/* The beginning of a request: its user, and the reasons to refuse it, in their order. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../suite.h"
#include "api_common/context.h"
#include "api_common/request_begin.h"
#include "fake_service.h"
#include "stored_users.h"

/* The tokens are "a" and "w". */
#define ROOT "root admin sha256:ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb\n"
#define WEB  "web write:s/ sha256:50e721e49c013f00c62cf59f2163542a9d8df02464efeb615d31051b0fddc326\n"

#define LONG_AGO_US 1

static struct http http;
static struct api_context api = {.http = &http}; /* without a loop, which is that of this thread */
static struct user user;

static void load(const char *users)
{
    const int fd = memfd_create("users", 0);
    uint8_t hash[USERS_HASH_SIZE];
    struct why why = {};
    char path[40];

    ck_assert(write(fd, users, strlen(users)) == (ssize_t)strlen(users));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    ck_assert_msg(users_load(test_users(), path, hash, &why) == 0, "%s", why.text);
    close(fd);
}

static void start(void)
{
    free_test_users();
    atomic_store(&http.stage, HTTP_SERVING);
    if (api.node != NULL)
        fake_free(api.node);
    api.node = fake_new();
    api.users = test_users();
}

static enum admission begin_with(const char *token, enum audience access)
{
    return request_begin(&api, &(struct new_request){.credentials = view_of_text(token), .access = access}, &user);
}

START_TEST(a_handler_is_reached_by_the_clients_that_its_access_names)
{
    start();
    ck_assert_int_eq(begin_with("", FOR_ADMIN), ADMITTED); /* without users */
    load(ROOT WEB);

    ck_assert_int_eq(begin_with("wrong", FOR_ANYBODY), ADMITTED);
    ck_assert_int_eq(begin_with("", FOR_USER), REFUSED_UNAUTHENTICATED);
    ck_assert(!user.has_token);
    ck_assert_int_eq(begin_with("wrong", FOR_ADMIN_OR_SERVER), REFUSED_UNAUTHENTICATED);
    ck_assert(user.has_token);
    ck_assert_int_eq(begin_with("w", FOR_USER), ADMITTED);
    ck_assert_int_eq(begin_with("w", FOR_ADMIN), REFUSED_NO_ADMIN);
    ck_assert_int_eq(begin_with("w", FOR_ADMIN_OR_SERVER), REFUSED_NO_ADMIN);
    ck_assert_int_eq(begin_with("a", FOR_ADMIN), ADMITTED);
    free_test_users();
}
END_TEST

START_TEST(the_first_reason_counts_and_a_refused_request_has_its_user)
{
    struct new_request request = {
        .credentials = view_of_text("w"), .access = FOR_ADMIN, .deadline_us = LONG_AGO_US, .needs_leader = true};

    start();
    load(WEB);
    atomic_store(&http.stage, HTTP_STOPPING);
    fake_of(api.node)->no_leader = true;

    ck_assert_int_eq(request_begin(&api, &request, &user), REFUSED_OVERDUE);
    ck_assert_str_eq(user.name, "web");
    request.deadline_us = UINT64_MAX;
    ck_assert_int_eq(request_begin(&api, &request, &user), REFUSED_STOPPING);
    atomic_store(&http.stage, HTTP_SERVING);
    ck_assert_int_eq(request_begin(&api, &request, &user), REFUSED_NO_LEADER);
    request.needs_leader = false;
    ck_assert_int_eq(request_begin(&api, &request, &user), REFUSED_NO_ADMIN);
    free_test_users();
}
END_TEST

START_TEST(a_request_on_behalf_of_a_user_outlasts_a_stop_but_not_its_user)
{
    struct user client;
    const struct new_request request = {.on_behalf_of = &client, .access = FOR_USER};

    start();
    load(WEB);
    ck_assert_int_eq(begin_with("w", FOR_USER), ADMITTED);
    client = user;
    user = (struct user){};

    atomic_store(&http.stage, HTTP_STOPPING);
    ck_assert_int_eq(request_begin(&api, &request, &user), ADMITTED);
    ck_assert_str_eq(user.name, "web");
    load(ROOT);
    ck_assert_int_eq(request_begin(&api, &request, &user), REFUSED_UNAUTHENTICATED);
    free_test_users();
}
END_TEST

TEST_MAIN("request begin", a_handler_is_reached_by_the_clients_that_its_access_names,
          the_first_reason_counts_and_a_refused_request_has_its_user,
          a_request_on_behalf_of_a_user_outlasts_a_stop_but_not_its_user)
