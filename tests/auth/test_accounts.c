/* The table of users as the store fills it: ranges, roles, tokens, and the file beside it. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "../api/stored_users.h"
#include "../suite.h"
#include "auth/key_set.h"

#define V(text) view_of(text, sizeof(text) - 1)
#define HASH    "$2b$04$only.its.presence.matters"
/* Its token is "a". */
#define FILE_LINE(name_and_permissions)                                                                                \
    name_and_permissions " sha256:ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb\n"

static void begin(void)
{
    free_test_users();
    stored_begin();
}

static void load(const char *text)
{
    const int fd = memfd_create("users", 0);
    uint8_t hash[USERS_HASH_SIZE];
    struct why why = {};
    char path[40];

    ck_assert(write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    ck_assert_msg(users_load(test_users(), path, hash, &why) == 0, "%s", why.text);
    close(fd);
}

static bool is_known(const char *token)
{
    struct user u;

    return users_find(test_users(), view_of_text(token), &u);
}

static struct user user_with(const char *permissions)
{
    struct user u;

    stored_put_user("web", permissions);
    ck_assert(users_find(test_users(), V("web"), &u));
    return u;
}

START_TEST(write_does_not_include_read)
{
    begin();
    const struct user u = user_with("r:a..b w:b..c rw:c..d");

    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("a")) &&
              !users_may(test_users(), &u, PERMISSION_WRITE, V("a")));
    ck_assert(!users_may(test_users(), &u, PERMISSION_READ, V("b")) &&
              users_may(test_users(), &u, PERMISSION_WRITE, V("b")));
    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("c")) &&
              users_may(test_users(), &u, PERMISSION_WRITE, V("c")));
    ck_assert(users_may_range(test_users(), &u, PERMISSION_WRITE, V("b"), V("d")) &&
              !users_may_range(test_users(), &u, PERMISSION_READ, V("a"), V("d")));
    ck_assert(!users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
}
END_TEST

START_TEST(the_permission_to_a_key_is_none_to_its_prefix)
{
    begin();
    const struct user u = user_with("r:~ r:k r:m..m5");

    ck_assert(users_may_key(test_users(), &u, PERMISSION_READ, V("k")) &&
              users_may_range(test_users(), &u, PERMISSION_READ, V("k"), V("k\0")));
    ck_assert(!users_may(test_users(), &u, PERMISSION_READ, V("k")) &&
              !users_may_key(test_users(), &u, PERMISSION_READ, V("k\0")));
    ck_assert(users_may_key(test_users(), &u, PERMISSION_READ, V("m")) &&
              !users_may(test_users(), &u, PERMISSION_READ, V("m")));
    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("m4")) &&
              !users_may_key(test_users(), &u, PERMISSION_READ, V("m5")));
    ck_assert(!users_may_key(test_users(), &u, PERMISSION_READ, ALL_KEYS) &&
              !users_may(test_users(), &u, PERMISSION_READ, ALL_KEYS));
}
END_TEST

START_TEST(roles_add_up_and_change_at_once)
{
    begin();
    stored_put_role("even", "r:b..c r:d..e");
    stored_put_role("odd", "r:a~..b r:c..d");
    const struct user u = user_with("r:a r:e.. @even @odd");

    ck_assert(users_may_range(test_users(), &u, PERMISSION_READ, V("a"), V("\0")));
    stored_put_role("odd", "r:a~~..b r:c..d");
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("a"), V("b")) &&
              users_may_range(test_users(), &u, PERMISSION_READ, V("b"), V("z")));
    (void)user_with("@root");
    ck_assert(users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY) &&
              users_may(test_users(), &u, PERMISSION_WRITE, ALL_KEYS));
    stored_remove(AUTH_USER, "web");
    ck_assert(!users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
}
END_TEST

/* They ascend. No key lies between one and that with a ~ more; else some do. */
static const char *const bounds[] = {"~", "a", "a~", "a~~", "aa", "b", "b~", "c"};

static struct view bound(size_t i, uint8_t buffer[4])
{
    if (i == countof(bounds))
        return V("\0");
    for (size_t k = 0; k < strlen(bounds[i]); k++)
        buffer[k] = bounds[i][k] == '~' ? 0 : (uint8_t)bounds[i][k];
    return view_of(buffer, strlen(bounds[i]));
}

static bool is_one_key(size_t i)
{
    return i + 1 < countof(bounds) && bounds[i + 1][strlen(bounds[i + 1]) - 1] == '~';
}

/* Writes random permissions, and marks each stretch between two bounds that they cover. */
static void choose_permissions(unsigned *seed, char text[200], bool covered[countof(bounds)])
{
    text[0] = '\0';
    for (size_t begin = 0; begin < countof(bounds); begin++) {
        const size_t end = begin + (size_t)rand_r(seed) % 3;
        char *rest = text + strlen(text);

        if (rand_r(seed) % 4 != 0 || end > countof(bounds))
            continue;
        if (end == begin)
            snprintf(rest, 20, "r:%s ", bounds[begin]);
        else
            snprintf(rest, 20, "r:%s..%s ", bounds[begin], end < countof(bounds) ? bounds[end] : "");
        covered[begin] |= end == begin && is_one_key(begin);
        for (size_t i = begin; i < end; i++)
            covered[i] = true;
    }
}

START_TEST(a_range_is_allowed_if_each_of_its_keys_is)
{
    unsigned seed = 1, allowed = 0;

    begin();
    for (unsigned round = 0; round < 1000; round++) {
        bool covered[countof(bounds)] = {false};
        char one[200], two[200];

        choose_permissions(&seed, one, covered);
        choose_permissions(&seed, two, covered);
        stored_put_role("one", one);
        stored_put_role("two", two);
        const struct user u = user_with("@one @two");

        for (size_t begin = 0; begin < countof(bounds); begin++) {
            bool expected = true;

            for (size_t end = begin + 1; end <= countof(bounds); end++) {
                uint8_t first[4], last[4];

                expected = expected && covered[end - 1];
                allowed += expected;
                if (users_may_range(test_users(), &u, PERMISSION_READ, bound(begin, first), bound(end, last)) !=
                    expected)
                    ck_abort_msg("%s and %s: bounds %zu to %zu", one, two, begin, end);
            }
        }
    }
    ck_assert_uint_gt(allowed, 3000);
}
END_TEST

START_TEST(a_refusal_names_the_ranges_that_are_allowed)
{
    struct bytes reason = {.limit = BYTES_NO_LIMIT};

    begin();
    stored_put_role("role", "r:a/..a0 r:m..p");
    const struct user u = user_with("rw:a/..a0 r:k w:s r:x.. @role");

    users_explain(test_users(), &u, PERMISSION_READ, V("q"), &reason);
    bytes_append_char(&reason, '\0');
    ck_assert_str_eq((const char *)reason.data, "web may not read \"q\", only \"a/\", the key \"k\", the keys from "
                                                "\"m\" and before \"p\", the keys from \"x\"");
    bytes_clear(&reason);
}
END_TEST

static struct user_password login_of(const char *name)
{
    struct user_password login;

    ck_assert(users_password_of(test_users(), view_of_text(name), &login));
    ck_assert(is_known(login.login_token));
    return login;
}

START_TEST(a_login_ends_with_its_password_its_user_or_the_auth_setting)
{
    struct user_password login;

    begin();
    stored_put_user_with_password("web", "", HASH);
    login = login_of("web");
    stored_put_user_with_password("job", "", HASH);
    auto next_login = login_of("job");
    ck_assert_str_ne(next_login.login_token, login.login_token);
    ck_assert(is_known(login.login_token));

    stored_put_user_with_password("web", "", HASH); /* a new generation */
    ck_assert(!is_known(login.login_token));
    login = login_of("web");
    stored_auth_setting(false);
    stored_auth_setting(true);
    ck_assert(!is_known(login.login_token) && is_known("web"));
    login = login_of("web");
    stored_status.login_key[0]++; /* as in a restored cluster */
    stored_auth_setting(true);
    ck_assert(!is_known(login.login_token));
    login = login_of("web");
    stored_remove(AUTH_USER, "web");
    ck_assert(!is_known(login.login_token) && !is_known("web"));
}
END_TEST

START_TEST(a_timed_token_stands_for_a_login_and_cannot_be_altered)
{
    const struct token_ttl hour = {.ms = 3600000};
    char token[TIMED_TOKEN_SIZE];

    begin();
    stored_put_user_with_password("web", "", HASH);
    const struct user_password login = login_of("web");
    ck_assert(!users_issue_timed_token(test_users(), V("web"), hour, token));
    ck_assert(users_issue_timed_token(test_users(), view_of_text(login.login_token), hour, token));
    ck_assert(is_known(token));
    ck_assert_uint_eq(strlen(token), 162); /* members of 0.9.0 must accept it too */
    ck_assert_ptr_null(strstr(token, login.login_token));
    for (char *digit = token; *digit != '\0'; digit++) {
        const char original = *digit;

        *digit = original == '7' ? '6' : '7';
        ck_assert(!is_known(token));
        *digit = 'x';
        ck_assert(!is_known(token));
        *digit = original;
    }
    stored_put_user_with_password("web", "", HASH);
    ck_assert(!is_known(token));
}
END_TEST

START_TEST(a_sign_out_ends_one_login)
{
    const struct token_ttl hour = {.ms = 3600000};
    struct auth_record record = {.kind = AUTH_USER, .name = V("web"), .password = V(HASH)};
    char first[TIMED_TOKEN_SIZE], second[TIMED_TOKEN_SIZE];
    uint8_t id[AUTH_LOGIN_ID_SIZE];
    struct user open, u = {};

    begin();
    stored_put(&record);
    const struct user_password login = login_of("web");
    ck_assert(users_issue_timed_token(test_users(), view_of_text(login.login_token), hour, first));
    ck_assert(users_issue_timed_token(test_users(), view_of_text(login.login_token), hour, second));
    ck_assert(users_find(test_users(), view_of_text(first), &open));
    codec_put_u64(id, users_login_of(test_users(), &open));
    record.ended_logins = view_of(id, sizeof id);
    stored_put(&record);
    ck_assert(!users_may(test_users(), &open, PERMISSION_STATUS, NO_KEY));
    ck_assert(!is_known(first));
    ck_assert(!users_find_expired(test_users(), view_of_text(first), &u));
    ck_assert(is_known(second));

    ck_assert(users_log_in(test_users(), login.login_token, &u));
    ck_assert_uint_eq(users_login_of(test_users(), &u), AUTH_NO_LOGIN);
    ck_assert(users_find(test_users(), view_of_text(login.login_token), &u));
    ck_assert_uint_eq(users_login_of(test_users(), &u), AUTH_ALL_LOGINS);
    u = user_with("");
    ck_assert_uint_eq(users_login_of(test_users(), &u), AUTH_NO_LOGIN);
}
END_TEST

constexpr uint64_t DAY_MS = UINT64_C(24) * 3600 * 1000;
constexpr uint64_t END_MS = 1000 * DAY_MS;

/* Its token is its name, and ends at END_MS. */
static void put_expiring(const char *name, uint64_t ttl_ms, struct view roles)
{
    uint8_t hash[USERS_HASH_SIZE];

    users_hash_token(view_of_text(name), hash);
    stored_put(&(struct auth_record){.kind = AUTH_USER,
                                     .name = view_of_text(name),
                                     .roles = roles,
                                     .token = view_of(hash, sizeof hash),
                                     .token_life = {ttl_ms, END_MS}});
}

START_TEST(a_token_expires_by_the_time_of_the_cluster)
{
    struct user u;

    begin();
    ck_assert(!users_need_time(test_users()));
    put_expiring("job", DAY_MS, NO_KEY);
    ck_assert(users_need_time(test_users()));
    ck_assert(!users_find(test_users(), V("job"), &u));
    ck_assert(!users_has_expired(test_users(), &u));

    users_set_time(test_users(), END_MS - DAY_MS);
    ck_assert(users_find(test_users(), V("job"), &u));
    users_set_time(test_users(), END_MS);
    ck_assert(!users_may(test_users(), &u, PERMISSION_STATUS, NO_KEY));
    ck_assert(users_has_expired(test_users(), &u));
    users_set_time(test_users(), END_MS - 4000); /* from a new leader */
    users_set_time(test_users(), 0);
    ck_assert(!is_known("job"));
    users_set_time(test_users(), END_MS - DAY_MS); /* the clocks were wrong */
    ck_assert(is_known("job"));
}
END_TEST

START_TEST(only_a_long_lived_token_in_use_raises_a_warning)
{
    static const struct {
        uint64_t ttl_ms, left_ms;
        bool is_used, warns;
    } rows[] = {
        {8 * DAY_MS, DAY_MS, true, true},
        {8 * DAY_MS, DAY_MS, false, false},
        {8 * DAY_MS, 3 * DAY_MS, true, false},
        {DAY_MS, DAY_MS / 10, true, false},
        {365 * DAY_MS, 13 * DAY_MS, true, true},
        {365 * DAY_MS, 15 * DAY_MS, true, false},
        {8 * DAY_MS, 0, true, false},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        begin();
        put_expiring("job", rows[i].ttl_ms, NO_KEY);
        users_set_time(test_users(), END_MS - rows[i].ttl_ms);
        if (rows[i].is_used)
            ck_assert(is_known("job"));
        users_set_time(test_users(), END_MS - rows[i].left_ms);
        ck_assert_int_eq(users_expiry_warnings(test_users()).of_token.text[0] != '\0', rows[i].warns);
    }
}
END_TEST

START_TEST(administrators_that_all_expire_raise_a_warning)
{
    bytes_auto_t root = {.limit = BYTES_NO_LIMIT};

    begin();
    auth_names_append(&root, V(AUTH_ROOT));
    put_expiring("guest", DAY_MS, bytes_view(&root));
    stored_put_user("ann", "@root");
    ck_assert(users_expiry_warnings(test_users()).of_administrators.text[0] == '\0');
    load(FILE_LINE("ann read"));
    const struct expiry_warnings warnings = users_expiry_warnings(test_users());
    ck_assert_ptr_nonnull(strstr(warnings.of_administrators.text, "guest"));
    load(FILE_LINE("ann admin"));
    ck_assert(users_expiry_warnings(test_users()).of_administrators.text[0] == '\0');
}
END_TEST

static bool is_valid_at(struct token_uses *uses, struct timed_token token, uint64_t now_ms)
{
    char text[TIMED_TOKEN_SIZE];

    timed_token_format(&stored_status, &token, text);
    return timed_token_use(&stored_status, uses, view_of_text(text), now_ms, &(struct timed_token){});
}

START_TEST(use_extends_only_a_token_with_an_idle_timeout)
{
    const struct timed_token fixed = {.deadline_ms = 100}, idle = {.deadline_ms = 100, .idle_ms = 100};
    static struct token_uses uses;

    begin();
    ck_assert(is_valid_at(&uses, fixed, 99));
    ck_assert(!is_valid_at(&uses, fixed, 100));
    ck_assert(is_valid_at(&uses, idle, 99));
    ck_assert(is_valid_at(&uses, idle, 198));
    ck_assert(!is_valid_at(&uses, idle, 298));
    ck_assert(!is_valid_at(&uses, idle, 299)); /* a rejected use extends nothing */

    /* One-time logins, twice as many as the table holds, do not evict a token that is in use. */
    memset(&uses, 0, sizeof uses);
    for (uint64_t i = 0; i < 2 * TOKEN_USES_ROWS * TOKEN_USES_WAYS; i++) {
        if (i % 50 == 0)
            ck_assert(is_valid_at(&uses, idle, i));
        (void)is_valid_at(&uses, (struct timed_token){.deadline_ms = i + 101, .idle_ms = 100}, i);
    }
}
END_TEST

START_TEST(the_file_makes_clients_checked_and_wins_a_name)
{
    struct user_password login;
    struct user u;

    begin();
    stored_put_user_with_password("web", "@root", HASH);
    stored_put_user_with_password("job", "", HASH);
    stored_auth_setting(false);
    ck_assert(!users_need_credentials(test_users()) && is_known("anybody"));
    struct user web, job;
    (void)users_find(test_users(), V("Bearer web"), &web);
    (void)users_find(test_users(), V("Bearer job"), &job);
    ck_assert(users_would_administer(test_users(), &web) && !users_would_administer(test_users(), &job));

    load(FILE_LINE("other read"));
    login = login_of("web");
    ck_assert(!is_known("anybody") && is_known("web") && !users_outside(test_users()).has_administrator);
    load(FILE_LINE("web read"));
    ck_assert(!is_known("web") && !is_known(login.login_token) && !users_password_of(test_users(), V("web"), &login));
    ck_assert(users_find(test_users(), V("a"), &u) && !users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
    (void)login_of("job");
}
END_TEST

START_TEST(a_certificate_names_a_user_of_the_store)
{
    uint8_t hash[USERS_HASH_SIZE];
    struct user u;

    begin();
    users_take_certificates(test_users(), hash);
    stored_put_user("web", "r:a..b");
    ck_assert(users_identify(test_users(), V(""), &(struct certificate){.name = "web"}, &u));
    ck_assert(users_may(test_users(), &u, PERMISSION_READ, V("a")) &&
              !users_may(test_users(), &u, PERMISSION_WRITE, V("a")));
    ck_assert(!users_identify(test_users(), V(""), &(struct certificate){.name = "job"}, &u));
    ck_assert(!users_identify(test_users(), V(""), &(struct certificate){.name = "web", .error = "has expired"}, &u));
    stored_auth_setting(false);
    ck_assert(users_identify(test_users(), V(""), &(struct certificate){.name = "job"}, &u) &&
              users_may(test_users(), &u, PERMISSION_ADMIN, NO_KEY));
    ck_assert(!users_identify(test_users(), V("web"), NULL, &u));
}
END_TEST

START_TEST(a_token_from_before_the_auth_setting_wins_over_its_certificate)
{
    uint8_t hash[USERS_HASH_SIZE];
    struct user known, unknown;

    begin();
    users_take_certificates(test_users(), hash);
    stored_put_user("ops", "@root");
    stored_put_user("web", "r:a..b");
    stored_auth_setting(false);
    ck_assert(users_identify(test_users(), V("web"), &(struct certificate){.name = "ops"}, &known));
    ck_assert(users_identify(test_users(), V("wrong"), &(struct certificate){.name = "ops"}, &unknown));
    ck_assert_str_eq(known.name, "ops");
    stored_auth_setting(true);
    ck_assert(users_may(test_users(), &known, PERMISSION_READ, V("a")) &&
              !users_may(test_users(), &known, PERMISSION_ADMIN, NO_KEY));
    ck_assert(users_record_use(test_users(), &known) && !users_record_use(test_users(), &unknown));
    ck_assert_str_eq(known.name, "web");
    ck_assert_str_eq(unknown.name, "");
}
END_TEST

/* A user is forwarded to the leader, and links without -secret are not encrypted. */
static bool forwards_hash_of(const char *secret, const char *credentials)
{
    struct bytes sent = {.limit = BYTES_NO_LIMIT};
    uint8_t hash[USERS_HASH_SIZE];
    struct user u;

    ck_assert(users_identify(test_users(), view_of_text(credentials), NULL, &u) && u.has_token);
    users_append_token_hash(test_users(), &u, &sent);
    users_hash_token(view_of_text(secret), hash);
    const bool is_sent = view_equal(bytes_view(&sent), view_of(hash, sizeof hash));

    bytes_clear(&sent);
    return is_sent;
}

START_TEST(only_the_hash_of_a_token_is_forwarded)
{
    begin();
    stored_put_user_with_password("web", "r:a..b", "$2b$hash");
    stored_auth_setting(false);
    ck_assert(!forwards_hash_of("secret", "Basic d2ViOnNlY3JldA==")); /* web:secret */
    ck_assert(forwards_hash_of("web", "Basic d2ViOndlYg=="));         /* web:web */
    ck_assert(forwards_hash_of("new", "Bearer new"));                 /* the leader may know it */
}
END_TEST

static void describe(void *text, const struct user_info *f)
{
    bytes_printf(text, "%.*s:%u%s%s%s%s ", (int)f->name.size, (const char *)f->name.data, f->source,
                 f->shadows_stored ? ",hides" : "", f->roles.size > 0 ? ",roles" : "",
                 f->limits.requests != 0 ? ",limited" : "", f->last_use_s > time(NULL) - 600 ? ",used" : "");
}

START_TEST(the_list_has_each_name_once_with_its_last_use)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};
    struct user u;

    begin();
    load(FILE_LINE("ops admin"));
    stored_put_role("role", "");
    stored_put_user("ops", "");
    stored_put_user("web", "");
    stored_put_user("idle", "");
    stored_put(&(struct auth_record){.kind = AUTH_RATE_LIMITS, .name = V("gone"), .limits.requests = 1});
    stored_put(&(struct auth_record){.kind = AUTH_RATE_LIMITS, .name = V("ops"), .limits.requests = 7});
    ck_assert(is_known("web") && users_find(test_users(), V("a"), &u));
    ck_assert_uint_eq(users_rate_limits(test_users(), &u).requests, 7);
    load(FILE_LINE("ops admin"));
    stored_put_user("web", "@role");

    users_visit(test_users(), describe, &text);
    bytes_append_char(&text, '\0');
    ck_assert_str_eq((const char *)text.data, "gone:0,limited idle:2 ops:1,hides,roles,limited,used web:2,roles,used ");
    bytes_clear(&text);
}
END_TEST

/* It would not end if a change cost more with each user. */
START_TEST(many_users_come_one_by_one)
{
    char name[20];

    begin();
    for (unsigned i = 0; i < 50000; i++) {
        snprintf(name, sizeof name, "user%u", i);
        stored_put_user(name, "r:a");
    }
    ck_assert(is_known("user0") && is_known("user49999") && !is_known("user50000"));
    free_test_users();
}
END_TEST

static unsigned long searches;

/* Linked with --wrap, to count the work of a check. */
struct key_bound real_key_set_reach(const struct key_set *set, struct key_bound from) __asm__("__real_key_set_reach");
struct key_bound counted_key_set_reach(const struct key_set *set,
                                       struct key_bound from) __asm__("__wrap_key_set_reach");

struct key_bound counted_key_set_reach(const struct key_set *set, struct key_bound from)
{
    searches++;
    return real_key_set_reach(set, from);
}

/* The worst order: the range of each role ends where that of the previous role begins. */
START_TEST(a_range_check_searches_each_role_once)
{
    enum { ROLES = 2000 };
    struct bytes roles = {.limit = BYTES_NO_LIMIT};

    begin();
    for (unsigned i = 0; i < ROLES; i++) {
        char name[16], range[32];

        snprintf(name, sizeof name, "%04u", i);
        snprintf(range, sizeof range, "r:%04u..%04u", ROLES - i - 1, ROLES - i);
        stored_put_role(name, range);
        bytes_printf(&roles, "@%s ", name);
    }
    bytes_append_char(&roles, '\0');
    const struct user u = user_with((const char *)roles.data);

    searches = 0;
    ck_assert(users_may_range(test_users(), &u, PERMISSION_READ, V("0000"), V("2000")));
    ck_assert_uint_eq(searches, 1 + ROLES);
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("0000"), V("2001")));
    stored_remove(AUTH_ROLE, "1000");
    ck_assert(!users_may_range(test_users(), &u, PERMISSION_READ, V("0000"), V("2000")));
    bytes_clear(&roles);
}
END_TEST

TEST_MAIN("accounts", a_range_check_searches_each_role_once, write_does_not_include_read,
          the_permission_to_a_key_is_none_to_its_prefix, roles_add_up_and_change_at_once,
          a_range_is_allowed_if_each_of_its_keys_is, a_refusal_names_the_ranges_that_are_allowed,
          a_login_ends_with_its_password_its_user_or_the_auth_setting, the_file_makes_clients_checked_and_wins_a_name,
          a_certificate_names_a_user_of_the_store, a_token_from_before_the_auth_setting_wins_over_its_certificate,
          only_the_hash_of_a_token_is_forwarded, the_list_has_each_name_once_with_its_last_use,
          many_users_come_one_by_one, a_timed_token_stands_for_a_login_and_cannot_be_altered,
          use_extends_only_a_token_with_an_idle_timeout, a_sign_out_ends_one_login,
          a_token_expires_by_the_time_of_the_cluster, only_a_long_lived_token_in_use_raises_a_warning,
          administrators_that_all_expire_raise_a_warning)
