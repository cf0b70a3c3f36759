/* Which tenant's request gets the next worker. */
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "front/client.h"
#include "front/worker_queue.h"

#define CLIENTS_MAX 700

static struct tenants tenants;
static struct worker_queue queue;
static struct client clients[CLIENTS_MAX];
static unsigned client_count;
static char served[CLIENTS_MAX + 1]; /* the users of the requests that got a worker, in order */

static void begin(unsigned workers)
{
    worker_queue_init(&queue, workers);
    memset(&tenants, 0, sizeof tenants);
    memset(clients, 0, sizeof clients);
    memset(served, 0, sizeof served);
    client_count = 0;
}

static void serve(void)
{
    for (struct client *c = worker_queue_take(&queue); c != NULL; c = worker_queue_take(&queue)) {
        c->state = CLIENT_RELAYING;
        served[strlen(served)] = c->tenant->name[0];
    }
}

/* The user R is an administrator, and the user M makes an administrator's request. */
static enum request_standing standing_of(char user)
{
    if (user == 'M')
        return STANDING_ADMINISTRATION;
    return user == 'R' ? STANDING_OF_ADMINISTRATOR : STANDING_ORDINARY;
}

static void ask(char user, enum request_standing standing)
{
    struct client *c = &clients[client_count++];

    tenants_assign(&tenants, c, (const char[]){user, '\0'});
    c->state = CLIENT_QUEUED;
    worker_queue_add(&queue, c, standing);
    serve();
}

static void ask_many(char user, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        ask(user, standing_of(user));
}

static void finish_one(char user)
{
    struct client *c = clients;

    while (c->state != CLIENT_RELAYING || c->tenant->name[0] != user)
        ck_assert(++c < clients + client_count);
    c->state = CLIENT_RESPONDED;
    worker_queue_done(&queue, c->queued_for);
    serve();
}

static unsigned workers_of(char user)
{
    unsigned count = 0;

    for (const struct client *c = clients; c < clients + client_count; c++)
        count += c->state == CLIENT_RELAYING && c->tenant->name[0] == user;
    return count;
}

static void end(void)
{
    for (struct client *c = clients; c < clients + client_count; c++) {
        if (c->state == CLIENT_QUEUED)
            worker_queue_remove(&queue, c);
        if (c->state == CLIENT_RELAYING)
            worker_queue_done(&queue, c->queued_for);
        tenants_remove_client(&tenants, c);
    }
    ck_assert_uint_eq(queue.busy, 0);
    ck_assert(TAILQ_EMPTY(&queue.turns));
    ck_assert(LIST_EMPTY(&tenants.all));
}

START_TEST(each_arrival_finds_a_part_of_the_reserve)
{
    static const struct {
        unsigned workers;
        const char *users; /* one after the other, each sends 100 requests that do not end */
        const char *shares;
    } rows[] = {
        {64, "a", "58 "},
        {64, "R", "58 "},
        {64, "M", "58 "},
        {64, "abcd", "58 2 1 1 "},
        {64, "abcdeRM", "58 2 1 1 0 1 1 "},
        {64, "aR", "58 2 "},
        {100, "a", "91 "},
        {11, "ab", "10 1 "},
        {10, "ab", "10 0 "},
        {1, "a", "1 "},
    };

    for (size_t i = 0; i < countof(rows); i++) {
        char shares[64] = "";

        begin(rows[i].workers);
        for (const char *user = rows[i].users; *user != '\0'; user++) {
            ask_many(*user, 100);
            snprintf(shares + strlen(shares), sizeof shares - strlen(shares), "%u ", workers_of(*user));
        }
        ck_assert_str_eq(shares, rows[i].shares);
        end();
    }
}
END_TEST

START_TEST(workers_move_until_the_shares_are_equal)
{
    begin(64);
    ask_many('a', 200);
    ask_many('b', 200);
    for (unsigned i = 0; i < 60; i++)
        finish_one('a');
    ck_assert_uint_eq(workers_of('a'), 29);
    ck_assert_uint_eq(workers_of('b'), 29);
    end();
}
END_TEST

START_TEST(equal_tenants_take_turns)
{
    begin(1);
    ask_many('a', 4);
    ask_many('b', 2);
    ask_many('c', 1);
    for (size_t i = 0; i < 6; i++)
        finish_one(served[i]);
    ck_assert_str_eq(served, "aabcaba");
    end();
}
END_TEST

START_TEST(administration_does_not_wait_behind_its_own_user)
{
    begin(64);
    ask_many('R', 80);
    ask('R', STANDING_ADMINISTRATION);
    ck_assert_int_eq(clients[80].state, CLIENT_RELAYING);
    end();
}
END_TEST

/* A client that pauses is cut sooner during a shortage. */
START_TEST(a_shortage_begins_when_a_request_waits)
{
    begin(64);
    ask_many('a', 58);
    ck_assert_uint_eq(worker_queue_least_share(&queue), UINT_MAX);
    ask_many('a', 1);
    ck_assert_uint_eq(worker_queue_least_share(&queue), 58);
    ask_many('b', 3);
    ck_assert_uint_eq(worker_queue_least_share(&queue), 2);
    end();
}
END_TEST

START_TEST(a_user_and_an_address_with_one_name_are_two_tenants)
{
    begin(1);
    for (client_count = 0; client_count < 3; client_count++)
        strcpy(clients[client_count].peer.ip, "10.0.0.1");
    tenants_assign(&tenants, &clients[0], "");
    tenants_assign(&tenants, &clients[1], "");
    tenants_assign(&tenants, &clients[2], "10.0.0.1");
    ck_assert_int_eq(tenants_largest(&tenants)->kind, TENANT_ADDRESS);
    tenants_assign(&tenants, &clients[1], "10.0.0.1");
    ck_assert_int_eq(tenants_largest(&tenants)->kind, TENANT_USER);
    end();
}
END_TEST

START_TEST(forwarded_requests_are_no_connections)
{
    struct http_injection injection = {};

    begin(1);
    for (unsigned i = 0; i < 3; i++)
        clients[i].socket.injection = &injection;
    ask_many('a', 3);
    ask_many('b', 1);
    ck_assert_str_eq(tenants_largest(&tenants)->name, "b");
    ck_assert_uint_eq(workers_of('a'), 1);
    end();
}
END_TEST

TEST_MAIN("worker_queue", each_arrival_finds_a_part_of_the_reserve, workers_move_until_the_shares_are_equal,
          equal_tenants_take_turns, administration_does_not_wait_behind_its_own_user,
          a_shortage_begins_when_a_request_waits, a_user_and_an_address_with_one_name_are_two_tenants,
          forwarded_requests_are_no_connections)
