/* Every route of every profile keeps the promises of raftd-security(7), Audit logging. The test
 * walks the route tables, and learns from the responses which requests are administrative. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../suite.h"
#include "captured_logs.h"
#include "client.h"
#include "route_walk.h"
#include "stored_users.h"

/* The tokens are "a", "m" and "w". */
#define USERS                                                                                                          \
    "root admin sha256:ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb\n"                             \
    "monitor - sha256:62c66a7a5dd70c3146618063c344e531e6d4b59e379808443ce962b3abd63c5a\n"                              \
    "writer write sha256:50e721e49c013f00c62cf59f2163542a9d8df02464efeb615d31051b0fddc326\n"

static unsigned denials, administrative;

static void load_users(void)
{
    const int fd = memfd_create("users", 0);
    uint8_t hash[USERS_HASH_SIZE];
    struct why why;
    char path[40];

    ck_assert(write(fd, USERS, strlen(USERS)) == (ssize_t)strlen(USERS));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    ck_assert_int_eq(users_load(test_users(), path, hash, &why), 0);
    close(fd);
}

/* Returns whether the request was denied, and checks the lines if so. */
static bool is_denied(struct world *w, const char *method, const char *path, const char *user, const char *token)
{
    char header[64];

    snprintf(header, sizeof header, "Authorization: Bearer %s\r\n", token);
    logs_forget();
    const int status = send_request(w, method, path, header, NULL)->status;
    if (status != 401 && status != 403)
        return false;
    logs_expect_denial(user, path, user != NULL ? "* may not *" : "the token is not valid");
    denials++;
    return true;
}

/* The manual's exceptions. */
static bool is_polled(const char *path)
{
    if (strcmp(path, "/activity") == 0 || strcmp(path, "/users") == 0)
        return true;
    return view_starts_with(view_of_text(path), view_of_text("/backups/requests/"));
}

static void check_request(void *w, const char *method, const char *path)
{
    (void)is_denied(w, method, path, NULL, "wrong");
    (void)is_denied(w, method, path, "monitor", "m");
    if (!is_denied(w, method, path, "writer", "w"))
        return;
    ck_assert(!is_denied(w, method, path, "root", "a"));
    if (!is_polled(path))
        logs_expect_administrator("root", path);
    administrative++;
}

static void check_profile(enum profile profile)
{
    struct world *w = start_world_of(profile, 4, &patient);

    denials = 0;
    administrative = 0;
    route_walk(&w->apis->client_port, check_request, w);
    ck_assert_uint_gt(administrative, 0);
    ck_assert_uint_gt(denials, 2 * administrative);
    end_world(w);
}

static void check_special_cases(void)
{
    struct world *w = start_world(4, &patient);

    ck_assert(!is_denied(w, "GET", "/backup", "writer", "w"));
    logs_expect_backup("writer", "/backup");
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", "Origin: https://elsewhere.example\r\n", "v")->status, 403);
    logs_expect_denial(NULL, "/db/k", "the Origin *");
    end_world(w);
}

/* A process starts its audit log only once, so there is only one case. */
START_TEST(every_route_logs_its_denials_and_its_administrators)
{
    logs_capture();
    load_users();
    check_profile(PROFILE_RAFTD);
    check_profile(PROFILE_RAFTEXAMPLE);
    check_profile(PROFILE_SHAJ13);
    check_profile(PROFILE_BALSA);
    check_special_cases();
    logs_release();
}
END_TEST

TEST_MAIN("request_log", every_route_logs_its_denials_and_its_administrators)
