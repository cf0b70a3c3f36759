/* -users: the file, permissions, and what each route of each profile demands. */
#include <fcntl.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../api/client.h"
#include "../api/fake_history.h"
#include "../api/stored_users.h"
#include "../suite.h"
#include "auth/users.h"
#include "base/log_limit.h"
#include "base/text.h"

/* The hashes of the tokens "a", "m", "r", "w" and "". */
#define A     " sha256:ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"
#define M     " sha256:62c66a7a5dd70c3146618063c344e531e6d4b59e379808443ce962b3abd63c5a"
#define R     " sha256:454349e422f05297191ead13e21d3db520e5abef52055e4964b82fb213f593a1"
#define W     " sha256:50e721e49c013f00c62cf59f2163542a9d8df02464efeb615d31051b0fddc326"
#define EMPTY " sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

#define USERS   "root admin" A "\nmonitor -" M "\nreader read" R "\nweb read:c/,write:s/" W "\n"
#define V(text) view_of(text, sizeof(text) - 1)

static uint8_t hash[USERS_HASH_SIZE];
static struct why why;

static enum err load(struct view text)
{
    int fd = memfd_create("users", 0);
    enum err err;
    char path[40];

    ck_assert(write(fd, text.data, text.size) == (ssize_t)text.size);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    err = users_load(test_users(), path, hash, &why);
    close(fd);
    return err;
}

START_TEST(without_a_file_all_is_allowed)
{
    struct user u;

    ck_assert(users_find(test_users(), V("Bearer x"), &u));
    ck_assert(users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
    ck_assert(users_may_range(test_users(), &u, PERMISSION_WRITE, NO_KEY, NO_KEY));
}
END_TEST

START_TEST(an_invalid_file_changes_nothing)
{
    static const char *const files[][2] = {
        {"# none\n", "contains no users"},
        {"\nweb raed:c/" W, ":2: unknown permission raed:c/"},
        {"web read" W " # old\rroot admin" A, "a lone CR"},
        {"web read:" W, "unknown permission"},
        {"web admin:c/" W, "unknown permission"},
        {"web read:%g" W, "unknown permission"},
        {"web ,read" W, "unknown permission"},
        {"web read, write" W, "expected NAME"},
        {"web", "expected NAME"},
        {"web read #" W, "expected NAME"},
        {"web read" W "0", "expected NAME"},
        {"web read the-token", "expected NAME"},
        {"web the-token", "expected NAME"},
        {"w\"b read" W, "a name must be"},
        {"web read" W "\nweb write" A, "duplicate name or token"},
        {"web read" W "\nroot admin" A W, "duplicate name or token"},
    };
    struct user u;

    ck_assert_int_eq(load(V(USERS)), 0);
    for (size_t i = 0; i < countof(files); i++) {
        ck_assert_int_eq(load(view_of_text(files[i][0])), ERR_INVALID);
        ck_assert_msg(strstr(why.text, files[i][1]) != NULL, "%s: %s", files[i][0], why.text);
        ck_assert_ptr_null(strstr(why.text, "the-token"));
    }
    ck_assert_int_eq(load(V("w\0e\0b\0")), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "UTF-16"));
    ck_assert(users_find(test_users(), V("m"), &u));
}
END_TEST

START_TEST(the_hash_is_that_of_the_meaning)
{
    uint8_t first[USERS_HASH_SIZE];

    ck_assert_int_eq(load(V("root admin" A "\nweb read:c,write:s" W R "\n")), 0);
    memcpy(first, hash, sizeof first);
    ck_assert_int_eq(load(V("\xef\xbb\xbf# users\r\n web\twrite:s,read:%63" R W " # new\r\n\r\nroot admin" A)), 0);
    ck_assert_mem_eq(first, hash, sizeof first);
    ck_assert_int_eq(load(V("root admin" A "\nweb write:c,write:s" W R "\n")), 0);
    ck_assert_mem_ne(first, hash, sizeof first);
}
END_TEST

/* Members of different releases compare the hash. The size of the last prefix needs two bytes. */
START_TEST(the_hash_is_that_of_release_0_2_0)
{
    char file[1024], hex[2 * USERS_HASH_SIZE + 1];

    snprintf(file, sizeof file, USERS "long read:%%ff%0300d" EMPTY "\n", 0);
    ck_assert_int_eq(load(view_of_text(file)), 0);
    text_hex(hex, hash, sizeof hash);
    ck_assert_str_eq(hex, "19203476d68e2ac769d71e28133e98ae0a958510c39164479c0b7b0135159d1a");
}
END_TEST

START_TEST(a_user_has_the_present_permissions_of_its_token)
{
    static const char *const good[] = {"r", "Bearer w", "bearer w", "Basic d2ViOnc=", "Basic Onc="};
    static const char *const bad[] = {"", "Bearer ", "Bearer W", "Basic dw==", "Basic dzo=", "Basic !", &W[1], &W[8]};
    struct user u;

    ck_assert_int_eq(load(V("web write" W R EMPTY)), 0);
    for (size_t i = 0; i < countof(bad); i++)
        ck_assert_msg(!users_find(test_users(), view_of_text(bad[i]), &u) &&
                          !users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY),
                      "%s", bad[i]);
    for (size_t i = 0; i < countof(good); i++)
        ck_assert_msg(users_find(test_users(), view_of_text(good[i]), &u) && strcmp(u.name, "web") == 0, "%s", good[i]);
    ck_assert(users_may(test_users(), &u, PERMISSION_WRITE, V("k")) &&
              !users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
    ck_assert_int_eq(load(V("web read" W)), 0);
    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("k")) &&
              !users_may(test_users(), &u, PERMISSION_WRITE, V("k")));
    ck_assert_int_eq(load(V("web read" R)), 0);
    ck_assert(!users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
}
END_TEST

START_TEST(permissions_add_up_over_a_range)
{
    struct user u;

    ck_assert_int_eq(load(V("web write:c,read:b,read:bb,read:e,read:%ff" W)), 0);
    ck_assert(users_find(test_users(), V("w"), &u));
    ck_assert(users_may_range(test_users(), &u, PERMISSION_READ, V("b"), V("d")));
    ck_assert(users_may_range(test_users(), &u, PERMISSION_WRITE, V("c1"), V("c2")));
    ck_assert(users_may_range(test_users(), &u, PERMISSION_READ, V("\xff"), V("")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_WRITE, V("b"), V("d")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("b"), V("d\0")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("b"), V("f")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("a"), V("c")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("e"), V("")));
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("e"), V("\0")));
}
END_TEST

START_TEST(a_prefix_may_be_as_long_as_a_key)
{
    static char file[4300], key[4097];
    struct bytes reason = {.limit = 400};
    uint8_t first[USERS_HASH_SIZE];
    struct user u;

    snprintf(file, sizeof file, "web write:%04096d" W, 2);
    ck_assert_int_eq(load(view_of_text(file)), 0);
    memcpy(first, hash, sizeof first);
    snprintf(file, sizeof file, "web write:%04096d" W, 1);
    ck_assert_int_eq(load(view_of_text(file)), 0);
    ck_assert_mem_ne(first, hash, sizeof first);
    ck_assert(users_find(test_users(), V("w"), &u));
    snprintf(key, sizeof key, "%04096d", 1);
    ck_assert(users_may(test_users(), &u, PERMISSION_WRITE, view_of_text(key)));
    snprintf(key, sizeof key, "%04096d", 2);
    ck_assert(!users_may(test_users(), &u, PERMISSION_WRITE, view_of_text(key)));

    users_explain(test_users(), &u, PERMISSION_WRITE, view_of_text(key), &reason);
    bytes_append_char(&reason, '\0');
    ck_assert(!reason.overflow);
    ck_assert_ptr_nonnull(strstr((const char *)reason.data, "000\"..., only \"000"));
    bytes_clear(&reason);

    snprintf(file, sizeof file, "web write:%04097d" W, 1);
    ck_assert_int_eq(load(view_of_text(file)), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "more than 4096 bytes"));
}
END_TEST

static bool identifies(const char *credentials, const char *name, const char *fault, struct user *u)
{
    struct certificate c = {.error = fault};

    snprintf(c.name, sizeof c.name, "%s", name);
    return users_identify(test_users(), view_of_text(credentials), &c, u);
}

START_TEST(without_a_file_a_valid_certificate_has_all_permissions)
{
    struct user u;

    free_test_users();
    users_take_certificates(test_users(), hash);
    ck_assert(identifies("", "", NULL, &u) && users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
    ck_assert(identifies("Bearer x", "web", NULL, &u) &&
              users_may_range(test_users(), &u, PERMISSION_WRITE, NO_KEY, NO_KEY));
    ck_assert(!identifies("", "web", "has expired", &u) &&
              !users_may_range(test_users(), &u, PERMISSION_READ, V("a"), V("b")));
    auto log_name = users_log_name(&u);
    ck_assert_str_eq(log_name.text, "-");
    ck_assert(!users_identify(test_users(), V("Bearer x"), NULL, &u));
}
END_TEST

START_TEST(a_common_name_has_the_present_permissions_of_its_line)
{
    struct user u;

    users_take_certificates(test_users(), hash);
    ck_assert_int_eq(load(V("a%20b write:a # no token\nsystem:b read:b,read:c\nweb write:w" W R "\nz admin")), 0);
    ck_assert(identifies("", "a b", NULL, &u) && users_may(test_users(), &u, PERMISSION_WRITE, V("a")));
    /* the next line has no token either */
    ck_assert(!users_may(test_users(), &u, PERMISSION_READ, V("b")));
    ck_assert(identifies("", "system:b", NULL, &u) &&
              users_may_range(test_users(), &u, PERMISSION_READ, V("b"), V("d")));
    ck_assert(!identifies("", "Web", NULL, &u) && !identifies("", "we", NULL, &u) && !identifies("", "", NULL, &u));
    ck_assert(!identifies("", "z", "has expired", &u));
    ck_assert(!users_identify(test_users(), V(""), NULL, &u));
    ck_assert(identifies("", "web", NULL, &u) && users_may(test_users(), &u, PERMISSION_WRITE, V("w")));
    ck_assert_int_eq(load(V("web read")), 0);
    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("k")) &&
              !users_may(test_users(), &u, PERMISSION_WRITE, V("w")));
    ck_assert_int_eq(load(V("other admin")), 0);
    ck_assert(!users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
}
END_TEST

START_TEST(a_token_wins_over_a_certificate)
{
    struct user u;

    users_take_certificates(test_users(), hash);
    ck_assert_int_eq(load(V("root admin\nreader read" R)), 0);
    ck_assert(identifies("Bearer r", "root", NULL, &u) && !users_may(test_users(), &u, PERMISSION_WRITE, V("k")));
    ck_assert(identifies("Bearer r", "root", "has expired", &u));
    ck_assert(!identifies("Bearer x", "root", NULL, &u) && !users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
    ck_assert(!identifies("Bearer ", "root", NULL, &u) && !users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
}
END_TEST

START_TEST(only_certificates_make_a_line_without_a_token_valid)
{
    static const char *const files[][2] = {
        {"web", "expected NAME"},
        {"web read the-token", "expected NAME"},
        {"Jane Doe read", "a space in NAME is written %20"},
        {"a%00b read", "a common name must be"},
        {"100% read", "%25"},
        {"a%20b read" W, "a name must be"},
        {"web read\nw%65b write", "duplicate name or token"},
        {"web read\nweb write" W, "duplicate name or token"},
    };
    uint8_t without[USERS_HASH_SIZE];
    char file[300];

    free_test_users();
    ck_assert_int_eq(load(V("web read")), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "-tls-client-ca"));
    ck_assert_int_eq(load(V(USERS)), 0);
    memcpy(without, hash, sizeof without);
    users_take_certificates(test_users(), hash);
    ck_assert_int_eq(load(V(USERS)), 0);
    ck_assert_mem_ne(without, hash, sizeof without);
    for (size_t i = 0; i < countof(files); i++) {
        ck_assert_int_eq(load(view_of_text(files[i][0])), ERR_INVALID);
        ck_assert_msg(strstr(why.text, files[i][1]) != NULL, "%s: %s", files[i][0], why.text);
    }
    snprintf(file, sizeof file, "%0255d read", 0);
    ck_assert_int_eq(load(view_of_text(file)), 0);
    snprintf(file, sizeof file, "%0256d read", 0);
    ck_assert_int_eq(load(view_of_text(file)), ERR_INVALID);
}
END_TEST

/* `admitted`: the tokens that get neither 401 nor 403. Token x is unknown, and - is none. */
static void admits(struct world *w, const char *method, const char *path, const char *body, const char *admitted)
{
    for (const char *token = "-xmrwa"; *token != '\0'; token++) {
        unsigned writes = w->fake->writes;
        char header[40];
        int status;

        snprintf(header, sizeof header, "Authorization: Bearer %c\r\n", *token);
        status = send_request(w, method, path, *token != '-' ? header : NULL, body)->status;
        ck_assert_msg(strchr(admitted, *token) != NULL
                          ? status >= 200 && status != 401 && status != 403
                          : status == (strchr("-x", *token) != NULL ? 401 : 403) && writes == w->fake->writes,
                      "%s %s with token %c: %d", method, path, *token, status);
    }
}

static struct world *start_with_users(enum profile profile)
{
    ck_assert_int_eq(load(V(USERS)), 0);
    return start_world_of(profile, 4, &http_limits_default);
}

/* It runs before any case loads a file, since the sanitizers have one process for all cases. */
START_TEST(without_a_file_a_client_is_told_that_it_may_do_all)
{
    struct world *w = start_world(4, &patient);

    ck_assert_str_eq(send_request(w, "GET", "/user", NULL, NULL)->body,
                     "{\"name\":null,\"admin\":true,\"read\":[\"\"],\"write\":[\"\"]}\n");
    end_world(w);
}
END_TEST

START_TEST(a_user_is_told_its_permissions)
{
    struct world *w = start_world(4, &patient);

    ck_assert_int_eq(load(V(USERS)), 0);
    ck_assert_str_eq(send_request(w, "GET", "/user", "Authorization: Bearer w\r\n", NULL)->body,
                     "{\"name\":\"web\",\"admin\":false,\"read\":[\"c/\",\"s/\"],\"write\":[\"s/\"]}\n");
    ck_assert_str_eq(send_request(w, "GET", "/user", "Authorization: Bearer a\r\n", NULL)->body,
                     "{\"name\":\"root\",\"admin\":true,\"read\":[\"\"],\"write\":[\"\"]}\n");
    end_world(w);
}
END_TEST

/* The browser would ask for a password on top of the console's own form. Some libraries send
 * their password only after this challenge. */
START_TEST(only_the_console_gets_no_basic_challenge)
{
    static const struct {
        const char *headers;
        bool has_basic;
    } cases[] = {
        {"X-Requested-With: raftd-console\r\n", false},
        {"X-Requested-With: XMLHttpRequest\r\n", true},
        {"Accept: application/json\r\nAccept-Language: en,*\r\n", true},
        {"Accept: text/html,*/*;q=0.8\r\nAccept-Language: en\r\n", true},
        {"Accept: application/json\r\n", true},
    };
    struct world *w = start_with_users(PROFILE_RAFTD);

    for (size_t i = 0; i < countof(cases); i++) {
        const char *challenge = field(send_request(w, "GET", "/user", cases[i].headers, NULL), "WWW-Authenticate");

        ck_assert_ptr_nonnull(strstr(challenge, "Bearer"));
        ck_assert_msg((strstr(challenge, "Basic") != NULL) == cases[i].has_basic, "%s", cases[i].headers);
    }
    end_world(w);
}
END_TEST

START_TEST(routes_of_raftd)
{
    struct world *w = start_with_users(PROFILE_RAFTD);

    admits(w, "GET", "/livez", NULL, "-xmrwa");
    admits(w, "GET", "/readyz", NULL, "-xmrwa");
    admits(w, "GET", "/leader", NULL, "-xmrwa");
    admits(w, "GET", "/status", NULL, "mrwa");
    admits(w, "GET", "/metrics", NULL, "mrwa");
    admits(w, "GET", "/user", NULL, "mrwa");
    admits(w, "GET", "/ui/main.js", NULL, "-xmrwa");
    admits(w, "GET", "/cluster", NULL, "mrwa");
    admits(w, "GET", "/cluster/members", NULL, "mrwa");
    admits(w, "GET", "/db/%63%2Fk", NULL, "rwa");
    admits(w, "GET", "/db/s/k", NULL, "rwa");
    admits(w, "HEAD", "/db/c", NULL, "ra");
    admits(w, "PUT", "/db/s/k", "v", "wa");
    admits(w, "POST", "/db/c/k", "v", "a");
    admits(w, "PATCH", "/db/c/k", NULL, "a");
    admits(w, "DELETE", "/db/c/k", NULL, "a");
    admits(w, "GET", "/db/?prefix=c/", NULL, "rwa");
    admits(w, "GET", "/db/?prefix=c", NULL, "ra");
    admits(w, "GET", "/db?after=c/", NULL, "ra");
    admits(w, "DELETE", "/db/?prefix=s/&dry-run", NULL, "wa");
    admits(w, "DELETE", "/db/?all&dry-run", NULL, "a");
    admits(w, "GET", "/db/c/k?at=5", NULL, "rwa");
    admits(w, "GET", "/db/k?at=5", NULL, "ra");
    admits(w, "GET", "/db/?prefix=c&at=5", NULL, "ra");
    admits(w, "GET", "/history/c/k", NULL, "rwa");
    admits(w, "GET", "/history/k?revision=5", NULL, "ra");
    admits(w, "GET", "/history/?prefix=c/&summary", NULL, "rwa");
    admits(w, "GET", "/history/?prefix=c&revision=5", NULL, "ra");
    admits(w, "GET", "/history/", NULL, "ra");
    admits(w, "GET", "/history/?revision=5", NULL, "mrwa");
    admits(w, "POST", "/undo?prefix=s/&to=5", NULL, "wa");
    admits(w, "POST", "/undo?prefix=c/&to=5&dry-run", NULL, "a");
    admits(w, "POST", "/undo?all&to=5", NULL, "a");
    admits(w, "GET", "/backup", NULL, "ra");
    admits(w, "PUT", "/backup", "", "a");
    admits(w, "POST", "/join", "{}", "a");
    admits(w, "POST", "/cluster/members", "{}", "a");
    admits(w, "POST", "/cluster/invitation", "{}", "a");
    admits(w, "POST", "/cluster/leader", "", "a");
    admits(w, "PUT", "/cluster/members/two", "{}", "a");
    admits(w, "DELETE", "/cluster/members/two", NULL, "a");
    end_world(w);
}
END_TEST

START_TEST(the_undo_of_a_revision_needs_the_permission_to_each_key)
{
    struct fake_undone_key keys[] = {{UNDO_CHANGED, V("s/1")}, {UNDO_SKIP, V("secret")}};
    struct world *w = start_with_users(PROFILE_RAFTD);
    const struct response *a;

    fake_history = (struct fake_history){.undone = keys, .undone_count = 2};
    a = send_request(w, "POST", "/undo?revision=5", "Authorization: Bearer w\r\n", NULL);
    ck_assert_int_eq(a->status, 403);
    ck_assert_str_eq(a->body, "raftd: web may not write every key that this would undo, only \"s/\"\n");
    keys[0].action = UNDO_RESTORE;
    admits(w, "POST", "/undo?revision=5&dry-run&skip-ttl", NULL, "a");
    admits(w, "POST", "/undo?revision=5&skip-ttl", NULL, "a");
    ck_assert_uint_eq(fake_history.undos, 1);
    fake_history.undone_count = 1;
    admits(w, "POST", "/undo?revision=5", NULL, "wa");
    ck_assert_uint_eq(fake_history.undos, 3);
    fake_history.undone_count = 0;
    end_world(w);
}
END_TEST

START_TEST(routes_of_other_profiles)
{
    struct world *w = start_with_users(PROFILE_RAFTEXAMPLE);

    admits(w, "GET", "/c/k", NULL, "rwa");
    admits(w, "GET", "/k", NULL, "ra");
    admits(w, "PUT", "/s/k", "v", "wa");
    admits(w, "PUT", "/c/k", "v", "a");
    admits(w, "POST", "/2", "http://localhost:1", "a");
    admits(w, "DELETE", "/2", NULL, "a");
    end_world(w);
    w = start_with_users(PROFILE_SHAJ13);
    admits(w, "GET", "/k", NULL, "ra");
    admits(w, "PUT", "/", "{\"Key\":\"s/k\"}", "wa");
    admits(w, "POST", "/", "{\"Key\":\"c/k\"}", "a");
    admits(w, "GET", "/mgmt/nodes", NULL, "mrwa");
    admits(w, "DELETE", "/mgmt/nodes/2", NULL, "a");
    admits(w, "DELETE", "/2", NULL, "a");
    end_world(w);
    w = start_with_users(PROFILE_BALSA);
    admits(w, "POST", "/get?key=k", "", "ra");
    admits(w, "POST", "/set?key=s/k&value=v", "", "wa");
    admits(w, "GET", "/set?key=c/k&value=v", NULL, "a");
    admits(w, "GET", "/remove?key=s/k", NULL, "wa");
    admits(w, "GET", "/remove?key=s/k&nodeId=two", NULL, "a");
    admits(w, "GET", "/join?nodeId=n&raftPort=1", NULL, "a");
    end_world(w);
}
END_TEST

#define REPEATS (10 * LOG_LIMIT_LINES)

/* How many of REPEATS such requests of an administrator have a line. */
static unsigned lines_of(enum profile profile, const char *method, const char *path, enum service_code response)
{
    const int real_stderr = dup(STDERR_FILENO);
    FILE *log = fdopen(memfd_create("log", 0), "r");
    struct world *w = start_with_users(profile);
    unsigned count = 0;
    char line[400];

    w->fake->response = response;
    /* Without O_APPEND, concurrent writes to a memfd can overwrite each other. */
    ck_assert_int_eq(fcntl(fileno(log), F_SETFL, O_APPEND), 0);
    ck_assert_int_ge(dup2(fileno(log), STDERR_FILENO), 0);
    for (unsigned i = 0; i < REPEATS; i++)
        send_request(w, method, path, "Authorization: Bearer a\r\n", NULL);
    end_world(w);
    dup2(real_stderr, STDERR_FILENO);
    close(real_stderr);
    ck_assert_int_eq(fseek(log, 0, SEEK_SET), 0);
    while (fgets(line, sizeof line, log) != NULL)
        count += strstr(line, "request of an administrator") != NULL;
    fclose(log);
    return count;
}

START_TEST(each_request_that_may_have_changed_the_members_is_logged)
{
    ck_assert_uint_eq(lines_of(PROFILE_RAFTD, "DELETE", "/cluster/members/two", SERVICE_OK), REPEATS);
    ck_assert_uint_eq(lines_of(PROFILE_RAFTD, "DELETE", "/cluster/members/two", SERVICE_UNKNOWN), REPEATS);
    ck_assert_uint_eq(lines_of(PROFILE_BALSA, "GET", "/remove?nodeId=two", SERVICE_OK), REPEATS);
    ck_assert_uint_eq(lines_of(PROFILE_RAFTEXAMPLE, "DELETE", "/2?dry-run=1", SERVICE_OK), REPEATS);
    ck_assert_uint_lt(lines_of(PROFILE_RAFTD, "DELETE", "/cluster/members/two?dry-run=1", SERVICE_OK), REPEATS);
    ck_assert_uint_lt(lines_of(PROFILE_RAFTD, "DELETE", "/cluster/members/two", SERVICE_NO_LEADER), REPEATS);
}
END_TEST

START_TEST(the_secret_is_for_changes_of_members_alone)
{
    struct world *w = start_with_users(PROFILE_RAFTD);
    const char *mac = "Authorization: Raftd DELETE /cluster/members/2?force=1 {}\r\n";

    ck_assert_int_eq(send_request(w, "DELETE", "/cluster/members/2?force=1", mac, "{}")->status, 204);
    ck_assert_int_eq(send_request(w, "DELETE", "/cluster/members/2?force=1", mac, "[]")->status, 401);
    ck_assert_int_eq(send_request(w, "DELETE", "/cluster/members/2", mac, "{}")->status, 401);
    ck_assert_int_eq(send_request(w, "PUT", "/backup", "Authorization: Raftd PUT /backup v\r\n", "v")->status, 401);
    end_world(w);
}
END_TEST

/* The status of a request of the user root, who loses all permissions while it waits for a
 * worker. */
static int status_after_demotion(const char *method, const char *path, const char *body)
{
    struct world *w;
    struct client *holder, *c;
    int status;

    ck_assert_int_eq(load(V(USERS)), 0);
    w = start_world(1, &patient);
    w->fake->txn_fails = true;
    w->apis->context->calls.cold_until_ms = UINT64_MAX; /* so a worker reads a single key, too */
    holder = connect_client(w);
    send_text(holder, "POST /db/ HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer w\r\n"
                      "Content-Type: application/x-ndjson\r\nContent-Length: 100000\r\n\r\n");
    while (w->fake->bulks_open == 0)
        wait_ms(1);
    c = connect_client(w);
    send_format(c, "%s %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer a\r\nContent-Length: %zu\r\n\r\n%s", method,
                path, strlen(body), body);
    while (w->apis->http->in_flight < 2)
        wait_ms(1);
    /* The event loop answers this when it has finished the first step of the other request. */
    ck_assert_int_eq(request_status(w, "GET", "/livez"), 200);
    ck_assert_int_eq(load(V("root -" A)), 0);
    close_client(holder);
    status = receive(c, false)->status;
    close_client(c);
    end_world(w);
    return status;
}

START_TEST(a_reload_counts_for_requests_that_wait_for_a_worker)
{
    ck_assert_int_eq(status_after_demotion("DELETE", "/cluster/members/two", ""), 403);
    ck_assert_int_eq(status_after_demotion("GET", "/db/k", ""), 403);
    ck_assert_int_eq(status_after_demotion("GET", "/db/", ""), 403);
    ck_assert_int_eq(status_after_demotion("GET", "/db/k?at=5", ""), 403);
    ck_assert_int_eq(status_after_demotion("GET", "/history/k", ""), 403);
    ck_assert_int_eq(status_after_demotion("POST", "/undo?all&to=5", ""), 403);
    ck_assert_int_eq(status_after_demotion("POST", "/txn", "{\"key\":\"k\",\"etag\":1}"), 403);
}
END_TEST

TEST_MAIN("users", without_a_file_all_is_allowed, without_a_file_a_client_is_told_that_it_may_do_all,
          an_invalid_file_changes_nothing, the_hash_is_that_of_the_meaning, the_hash_is_that_of_release_0_2_0,
          a_user_has_the_present_permissions_of_its_token, permissions_add_up_over_a_range,
          a_prefix_may_be_as_long_as_a_key, without_a_file_a_valid_certificate_has_all_permissions,
          a_common_name_has_the_present_permissions_of_its_line, a_token_wins_over_a_certificate,
          only_certificates_make_a_line_without_a_token_valid, a_user_is_told_its_permissions,
          only_the_console_gets_no_basic_challenge, routes_of_raftd,
          the_undo_of_a_revision_needs_the_permission_to_each_key, routes_of_other_profiles,
          each_request_that_may_have_changed_the_members_is_logged, the_secret_is_for_changes_of_members_alone,
          a_reload_counts_for_requests_that_wait_for_a_worker)
