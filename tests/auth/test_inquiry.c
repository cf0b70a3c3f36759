/* Requests at a member that lags behind a change of users, and requests with passwords
 * (auth/inquiry.h, passwords.h). */
#include <crypt.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../api/client.h"
#include "../api/stored_users.h"
#include "../suite.h"
#include "auth/limits.h"
#include "wire/base64.h"

#define WEB "Authorization: Bearer web\r\n"

static struct world *w;

static void start(void)
{
    struct http_limits limits = patient;

    limits.stream_stall_ms = patient.body_ms; /* the gateway heeds it */
    w = start_world(2, &limits);
    stored_begin();
    fake_set(w->node, view_of_text("k"), view_of_text("v"));
}

static int status_of(const char *method, const char *path, const char *headers, const char *body)
{
    return send_request(w, method, path, headers, body)->status;
}

/* ---- a member that lags ---- */

static void (*_Atomic missed_change)(void);

static void catch_up(void)
{
    void (*change)(void) = atomic_exchange(&missed_change, NULL);

    if (change != NULL)
        change();
}

/* The member applies the change during its next call of the service. */
static void lag_behind(void (*change)(void))
{
    missed_change = change;
    w->fake->may_lag = true;
    w->fake->during_call = catch_up;
}

static void grant(void)
{
    stored_put_user("web", "rw:~..");
}

static void revoke_permission(void)
{
    stored_put_user("web", "");
}

static void remove_user(void)
{
    stored_remove(AUTH_USER, "web");
}

static void enable_auth(void)
{
    stored_auth_setting(true);
}

static void disable_auth(void)
{
    stored_auth_setting(false);
}

static const struct {
    const char *method, *path, *body;
} reads[] = {
    {"GET", "/db/k", NULL},
    {"GET", "/db/?prefix=k", NULL},
    {"GET", "/ttl/k", NULL},
    {"GET", "/backup", NULL},
    {"DELETE", "/db/?prefix=k&dry-run", NULL},
    {"POST", "/v3/kv/range", "{\"key\":\"aw==\"}"},
};

static void expect_of_reads(void (*before)(void), void (*change)(void), const char *headers, int status)
{
    for (size_t i = 0; i < countof(reads); i++) {
        before();
        lag_behind(change);
        const int got = status_of(reads[i].method, reads[i].path, headers, reads[i].body);

        ck_assert_msg(got == status, "%s %s: %d", reads[i].method, reads[i].path, got);
    }
}

START_TEST(a_read_is_decided_after_its_barrier)
{
    start();
    expect_of_reads(grant, revoke_permission, WEB, 403);
    expect_of_reads(grant, remove_user, WEB, 401);
    expect_of_reads(disable_auth, enable_auth, "Authorization: Bearer unknown\r\n", 401);
    grant();
    expect_of_reads(disable_auth, enable_auth, WEB, 200);
    lag_behind(revoke_permission);
    ck_assert_int_eq(status_of("GET", "/db/?prefix=k&watch", WEB, NULL), 403);
    end_world(w);
}
END_TEST

START_TEST(scheduled_backups_are_given_out_after_a_barrier)
{
    start();
    stored_put_user("web", "@root");
    ck_assert_int_eq(status_of("GET", "/backups/none", WEB, NULL), 404);
    lag_behind(revoke_permission);
    ck_assert_int_eq(status_of("GET", "/backups/none", WEB, NULL), 403);
    disable_auth();
    lag_behind(enable_auth);
    ck_assert_int_eq(status_of("GET", "/backups/none", NULL, NULL), 401);
    end_world(w);
}
END_TEST

START_TEST(a_member_catches_up_before_it_refuses)
{
    start();
    expect_of_reads(revoke_permission, grant, WEB, 200);
    expect_of_reads(remove_user, grant, WEB, 200);
    expect_of_reads(enable_auth, disable_auth, NULL, 200);

    enable_auth();
    revoke_permission();
    lag_behind(grant);
    ck_assert_int_eq(status_of("PUT", "/db/k", WEB, "1"), 204);
    stored_put_user("web", "rw:a");
    lag_behind(grant); /* after the first line has passed */
    ck_assert_int_eq(status_of("POST", "/txn", WEB, "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}"),
                     200);
    revoke_permission();
    lag_behind(grant);
    ck_assert_int_eq(status_of("POST", "/v3/kv/put", WEB, "{\"key\":\"aw==\"}"), 200);
    end_world(w);
}
END_TEST

static void (*_Atomic change_before_refusal)(void);

/* The linker redirects this call (Makefile.inc), which follows a failed permission check. */
typeof(users_explain) real_users_explain __asm__("__real_users_explain");
typeof(users_explain) wrap_users_explain __asm__("__wrap_users_explain");

void wrap_users_explain(struct users *users, const struct user *u, enum permission_type permission, struct view key,
                        struct bytes *out)
{
    void (*change)(void) = atomic_exchange(&change_before_refusal, NULL);

    if (change != NULL)
        change();
    real_users_explain(users, u, permission, key, out);
}

/* Clients do not retry after a 403. */
START_TEST(disabling_authentication_does_not_turn_an_invalid_token_into_a_denial)
{
    start();
    grant();
    lag_behind(remove_user);
    change_before_refusal = disable_auth;
    const struct response *a = send_request(w, "GET", "/backup", WEB, NULL);

    ck_assert_int_eq(a->status, 401);
    ck_assert_msg(strstr(field(a, "WWW-Authenticate"), "Bearer") != NULL, "%s", a->head);
    ck_assert_pstr_eq(field(a, "Raftd-Cause"), "needs_token");
    ck_assert_int_eq(status_of("GET", "/backup", WEB, NULL), 200);
    end_world(w);
}
END_TEST

START_TEST(wrong_tokens_share_few_rounds)
{
    struct client *clients[100];
    const size_t count = countof(clients);
    const uint64_t began_ms = now_ms();

    start();
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 401);
    ck_assert_uint_eq(w->fake->calls, 0); /* a leader knows */
    w->fake->may_lag = true;
    for (size_t i = 0; i < count; i++) {
        clients[i] = connect_client(w);
        for (unsigned k = 0; k < 10; k++)
            send_text(clients[i], "GET /db/k HTTP/1.1\r\nHost: x\r\n" WEB "\r\n");
    }
    for (size_t i = 0; i < count; i++) {
        for (unsigned k = 0; k < 10; k++)
            ck_assert_int_eq(receive(clients[i], false)->status, 401);
        close_client(clients[i]);
    }
    ck_assert_uint_ge(w->fake->calls, 10);
    ck_assert_uint_le(w->fake->calls, 2 + (now_ms() - began_ms) * 1000 / INQUIRY_PAUSE_US);
    end_world(w);
}
END_TEST

START_TEST(a_member_that_does_not_know_its_users_has_no_administrator)
{
    start();
    disable_auth();
    w->fake->knows_no_users = true;
    ck_assert_int_eq(status_of("GET", "/activity", NULL, NULL), 503);
    ck_assert_int_eq(status_of("GET", "/status", NULL, NULL), 200);
    end_world(w);
}
END_TEST

/* With a file it checks clients, but it cannot tell a wrong token from one of the store. */
START_TEST(a_member_that_does_not_know_its_users_calls_no_token_wrong)
{
    start();
    w->fake->knows_no_users = true;
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 503);
    ck_assert_int_eq(status_of("GET", "/users", WEB, NULL), 503);
    ck_assert_int_eq(status_of("POST", "/v3/kv/put", WEB, "{\"key\":\"aw==\"}"), 503);
    ck_assert_int_eq(status_of("POST", "/v3/auth/authenticate", NULL, "{\"name\":\"web\"}"), 503);
    ck_assert_int_eq(status_of("GET", "/db/k", NULL, NULL), 401);
    lag_behind(grant);
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 200);
    remove_user();
    lag_behind(grant);
    ck_assert_int_eq(status_of("POST", "/v3/kv/put", WEB, "{\"key\":\"aw==\"}"), 200);
    disable_auth();
    ck_assert_int_eq(status_of("POST", "/v3/auth/authenticate", NULL, "{\"name\":\"web\"}"), 503);
    end_world(w);
}
END_TEST

static void expect_of_unknown_token(int status, int status_of_login)
{
    ck_assert_int_eq(status_of("GET", "/status", WEB, NULL), status);
    ck_assert_int_eq(status_of("POST", "/v3/kv/put", WEB, "{\"key\":\"aw==\"}"), status);
    ck_assert_int_eq(status_of("POST", "/v3/auth/authenticate", NULL, "{\"name\":\"web\"}"), status_of_login);
}

/* The token may come from a rotation that this member has missed. */
START_TEST(a_member_that_is_cut_off_calls_no_token_wrong)
{
    start();
    stored_put_user("job", "");
    w->fake->no_leader = true;
    expect_of_unknown_token(401, 400);
    w->fake->has_had_users = true;
    expect_of_unknown_token(503, 503);
    ck_assert_int_eq(status_of("GET", "/status", NULL, NULL), 401);
    ck_assert_int_eq(status_of("GET", "/status", "Authorization: job\r\n", NULL), 200);
    w->fake->no_leader = false;
    expect_of_unknown_token(401, 400);
    w->fake->response = SERVICE_NO_QUORUM; /* it only believes that it leads */
    expect_of_unknown_token(503, 503);
    end_world(w);
}
END_TEST

START_TEST(a_condition_needs_the_permission_to_read)
{
    start();
    stored_put_user("web", "w:k");
    ck_assert_int_eq(status_of("PUT", "/db/k", WEB, "1"), 204);
    ck_assert_int_eq(status_of("PUT", "/db/k2", WEB, "1"), 403);
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 403);
    ck_assert_int_eq(status_of("PUT", "/db/k", WEB "If-Match: \"1\"\r\n", "1"), 403);
    ck_assert_int_eq(status_of("POST", "/txn", WEB, "{\"key\":\"k\",\"value\":\"1\"}"), 200);
    ck_assert_int_eq(status_of("POST", "/txn", WEB, "{\"key\":\"k\",\"value\":\"1\",\"etag\":1}"), 403);
    ck_assert_int_eq(status_of("DELETE", "/db/?prefix=k", WEB, NULL), 403);
    ck_assert_str_eq(send_request(w, "GET", "/user", WEB, NULL)->body,
                     "{\"name\":\"web\",\"admin\":false,\"read\":[],\"write\":[],"
                     "\"write_ranges\":[{\"key\":\"k\",\"end\":\"\"}]}\n");

    stored_put_user("web", "rw:k");
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 200);
    ck_assert_int_eq(status_of("GET", "/history/k", WEB, NULL), 200);
    ck_assert_int_eq(status_of("GET", "/db/?prefix=k", WEB, NULL), 403);
    ck_assert_int_eq(status_of("GET", "/db/?prefix=k&watch", WEB, NULL), 403);
    ck_assert_int_eq(status_of("GET", "/history/?prefix=k", WEB, NULL), 403);
    ck_assert_int_eq(status_of("POST", "/v3/lock/lock", WEB, "{\"name\":\"aw==\"}"), 403);
    stored_put_user("web", "w:k..l");
    ck_assert_int_eq(status_of("POST", "/v3/lock/lock", WEB, "{\"name\":\"aw==\"}"), 403);
    ck_assert_int_eq(status_of("POST", "/undo?prefix=k&to=5&dry-run", WEB, NULL), 403);
    end_world(w);
}
END_TEST

/* ---- passwords ---- */

#define HASH_OF(password) "$2b$" password

static atomic_uint bcrypts;
static atomic_bool bcrypt_hangs;
static atomic_uint guesses, guesses_allowed; /* bcrypts of "guess"; further ones hang */

/* In the place of libcrypt's, so that a test can count its calls and hold them up. */
char *crypt_rn(const char *phrase, const char *, void *data, int size)
{
    const unsigned guess = strcmp(phrase, "guess") == 0 ? ++guesses : 0;

    bcrypts++;
    while (bcrypt_hangs || guess > guesses_allowed)
        wait_ms(1);
    snprintf(data, (size_t)size, HASH_OF("%s"), phrase);
    return data;
}

static const char *basic(const char *name_and_password)
{
    static char line[2000];
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};

    base64_encode(&encoded, view_of_text(name_and_password));
    snprintf(line, sizeof line, "Authorization: Basic %.*s\r\n", (int)encoded.size, (const char *)encoded.data);
    bytes_clear(&encoded);
    return line;
}

static void start_with_password(void)
{
    start();
    stored_put_user_with_password("web", "rw:~..", HASH_OF("pass:word"));
    bcrypts = 0;
}

static struct client *send_read(const char *name_and_password)
{
    struct client *c = connect_client(w);

    send_format(c, "GET /db/k HTTP/1.1\r\nHost: x\r\n%s\r\n", basic(name_and_password));
    return c;
}

static int receive_and_close(struct client *c)
{
    const int status = receive(c, false)->status;

    close_client(c);
    return status;
}

START_TEST(a_right_password_costs_one_bcrypt_and_each_wrong_one_another)
{
    start_with_password();
    for (unsigned i = 0; i < 5; i++)
        ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass:word"), NULL), 200);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("anybody:web"), NULL), 200); /* a token */
    ck_assert_uint_eq(bcrypts, 1);

    stored_put_user("job", "");
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass"), NULL), 401);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("nobody:pass:word"), NULL), 401);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("job:"), NULL), 401);
    ck_assert_uint_eq(bcrypts, 4);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass"), NULL), 401);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("nobody:pass:word"), NULL), 401);
    ck_assert_uint_eq(bcrypts, 4); /* a repetition costs none */

    stored_put_user_with_password("web", "rw:~..", HASH_OF("new"));
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass:word"), NULL), 401);
    ck_assert_int_eq(status_of("POST", "/v3/kv/range", basic("web:new"), "{\"key\":\"aw==\"}"), 200);
    end_world(w);
}
END_TEST

static void change_password(void)
{
    stored_put_user_with_password("web", "rw:~..", HASH_OF("new"));
}

START_TEST(a_new_password_counts_at_a_member_that_lags)
{
    start_with_password();
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass:word"), NULL), 200);
    lag_behind(change_password);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:pass:word"), NULL), 401);
    stored_put_user_with_password("web", "rw:~..", HASH_OF("older"));
    lag_behind(change_password);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:new"), NULL), 200);
    disable_auth();
    lag_behind(enable_auth);
    ck_assert_int_eq(status_of("GET", "/db/k", basic("web:new"), NULL), 200);
    end_world(w);
}
END_TEST

START_TEST(a_body_may_come_while_its_password_is_checked)
{
    struct client *c = NULL;

    start_with_password();
    c = connect_client(w);
    bcrypt_hangs = true;
    send_format(c,
                "POST /db/ HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-ndjson\r\n%sContent-Length: %d\r\n\r\n",
                basic("web:pass:word"), 1000 * 28);
    for (unsigned i = 0; i < 1000; i++) {
        send_format(c, "{\"key\":\"%04u\",\"value\":\"12\"}\n", i);
        while (i == 500 && bcrypts == 0)
            wait_ms(1);
        if (i == 700)
            bcrypt_hangs = false;
    }
    ck_assert_ptr_nonnull(strstr(receive(c, false)->body, "\"written\":1000"));
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(the_queue_is_bounded_and_holds_up_nobody_else)
{
    struct client *clients[PASSWORDS_WAITING_OF_IP_MAX + PASSWORD_THREADS_MAX + 1];
    const unsigned count = countof(clients);
    unsigned busy = 0;

    start_with_password();
    bcrypt_hangs = true;
    for (unsigned i = 0; i < count; i++)
        clients[i] = send_read("web:pass:word");
    ck_assert_int_eq(receive_and_close(send_read("web:pass:word")), 503);
    ck_assert_int_eq(status_of("GET", "/db/k", WEB, NULL), 200);
    bcrypt_hangs = false;
    for (unsigned i = 0; i < count; i++) {
        const int status = receive_and_close(clients[i]);

        ck_assert(status == 200 || status == 503);
        busy += status == 503;
    }
    ck_assert_uint_lt(busy, count);
    ck_assert_uint_le(bcrypts, PASSWORD_THREADS_MAX);
    end_world(w);
}
END_TEST

START_TEST(a_flood_from_two_addresses_lets_a_third_log_in)
{
    static const char login_by_token[] = "{\"name\":\"web\",\"password\":\"web\"}";
    struct client *flood[40], *other = NULL;
    const unsigned count = countof(flood);

    start_with_password();
    for (unsigned i = 0; i < count; i++) {
        char guess[32];

        snprintf(guess, sizeof guess, "user%u:guess", i);
        flood[i] = connect_client_from(w, 2 + i % 2);
        send_format(flood[i], "GET /db/k HTTP/1.1\r\nHost: x\r\n%s\r\n", basic(guess));
    }
    /* It needs no bcrypt, and shows that the earlier requests have reached the queue. */
    ck_assert_int_eq(status_of("POST", "/v3/auth/authenticate", NULL, login_by_token), 200);
    other = send_read("web:pass:word");
    ck_assert_int_eq(status_of("POST", "/v3/auth/authenticate", NULL, login_by_token), 200);
    guesses_allowed = PASSWORD_THREADS_MAX;
    ck_assert_int_eq(receive_and_close(other), 200);
    guesses_allowed = count;
    for (unsigned i = 0; i < count; i++)
        close_client(flood[i]);
    end_world(w);
}
END_TEST

static struct client *send_read_from(unsigned host, const char *name_and_password)
{
    struct client *c = connect_client_from(w, host);

    send_format(c, "GET /db/k HTTP/1.1\r\nHost: x\r\n%s\r\n", basic(name_and_password));
    return c;
}

START_TEST(clients_at_many_addresses_share_one_bcrypt)
{
    struct client *clients[200];
    const unsigned count = countof(clients);

    start_with_password();
    bcrypt_hangs = true;
    for (unsigned i = 0; i < count; i++)
        clients[i] = send_read_from(2 + i, "web:pass:word");
    bcrypt_hangs = false;
    for (unsigned i = 0; i < count; i++)
        ck_assert_int_eq(receive_and_close(clients[i]), 200);
    ck_assert_uint_le(bcrypts, PASSWORD_THREADS_MAX);
    end_world(w);
}
END_TEST

/* The time is a lower bound, which a slow machine cannot break. */
START_TEST(a_cached_password_waits_after_failures_from_its_address)
{
    const uint64_t began_ms = now_ms();

    start_with_password();
    ck_assert_int_eq(receive_and_close(send_read("web:pass:word")), 200);
    for (unsigned i = 0; i < 11; i++) {
        char wrong[16];

        snprintf(wrong, sizeof wrong, "web:%u", i);
        ck_assert_int_eq(receive_and_close(send_read(wrong)), 401);
    }
    ck_assert_int_eq(receive_and_close(send_read("web:pass:word")), 200);
    ck_assert_uint_ge(now_ms() - began_ms, 2000);
    end_world(w);
}
END_TEST

START_TEST(a_login_survives_that_its_password_is_set_again)
{
    start_with_password();
    bcrypt_hangs = true;
    struct client *c = send_read("web:pass:word");

    while (bcrypts == 0)
        wait_ms(1);
    stored_put_user_with_password("web", "rw:~..", HASH_OF("pass:word"));
    bcrypt_hangs = false;
    ck_assert_int_eq(receive_and_close(c), 200);
    end_world(w);
}
END_TEST

START_TEST(basic_takes_a_password_of_any_length)
{
    char hash[100], login[1100];

    start();
    snprintf(hash, sizeof hash, HASH_OF("%0*d"), PASSWORD_MAX_BYTES, 0);
    stored_put_user_with_password("web", "rw:~..", hash);
    snprintf(login, sizeof login, "web:%0*d", 500, 1);
    ck_assert_int_eq(receive_and_close(send_read(login)), 200);
    end_world(w);
}
END_TEST

START_TEST(a_server_stops_while_passwords_wait)
{
    struct client *clients[10];

    start_with_password();
    bcrypt_hangs = true;
    for (unsigned i = 0; i < 10; i++)
        clients[i] = send_read("web:wrong");
    while (bcrypts == 0)
        wait_ms(1);
    for (unsigned i = 0; i < 10; i++)
        close_client(clients[i]);
    bcrypt_hangs = false;
    end_world(w);
}
END_TEST

TEST_MAIN("inquiry", a_read_is_decided_after_its_barrier, scheduled_backups_are_given_out_after_a_barrier,
          a_member_catches_up_before_it_refuses, disabling_authentication_does_not_turn_an_invalid_token_into_a_denial,
          wrong_tokens_share_few_rounds, a_member_that_does_not_know_its_users_has_no_administrator,
          a_member_that_does_not_know_its_users_calls_no_token_wrong, a_member_that_is_cut_off_calls_no_token_wrong,
          a_condition_needs_the_permission_to_read, a_right_password_costs_one_bcrypt_and_each_wrong_one_another,
          a_new_password_counts_at_a_member_that_lags, a_body_may_come_while_its_password_is_checked,
          the_queue_is_bounded_and_holds_up_nobody_else, a_flood_from_two_addresses_lets_a_third_log_in,
          clients_at_many_addresses_share_one_bcrypt, a_cached_password_waits_after_failures_from_its_address,
          a_login_survives_that_its_password_is_set_again, basic_takes_a_password_of_any_length,
          a_server_stops_while_passwords_wait)
