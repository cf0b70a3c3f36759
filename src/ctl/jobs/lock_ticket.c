/* Each waiter watches only its predecessor, so a release wakes one waiter instead of all. */
#include "ctl/jobs/lock_ticket.h"

#include <err.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "wire/key.h"
#include "wire/lock_key.h"

static uint64_t renewal_interval_ms(const struct lock_ticket *t)
{
    return MIN(t->ttl_ms / LOCK_TICKET_RENEWALS_PER_TTL, LOCK_POLL_MS);
}

static uint64_t renewal_due_ms(const struct lock_ticket *t)
{
    return t->renewed_ms + renewal_interval_ms(t);
}

static uint64_t wait_until_ms(uint64_t end_ms)
{
    const uint64_t now_ms = clock_now_ms();

    return end_ms > now_ms ? end_ms - now_ms : 1;
}

uint64_t lock_ticket_wait_ms(const struct lock_ticket *t)
{
    return wait_until_ms(renewal_due_ms(t));
}

/* ---- requests, all of which are safe to repeat ---- */

static void set_ticket_path(struct http_request *http, const struct lock_ticket *t, uint64_t id)
{
    http_set_path(http, "/db/%s" LOCK_KEY_TICKET_INFIX "%0*" PRIx64, t->lock_key, LOCK_KEY_ID_DIGITS, id);
}

/* Sends the request, and clears it. */
static enum outcome ask(struct lock_ticket *t, struct http_request *http, uint64_t deadline_ms)
{
    struct request r = {.http = *http, .deadline_ms = deadline_ms + LOCK_TICKET_GRACE_MS};

    r.http.limit_ms = CLIENT_RESPONSE_MS;
    const enum outcome outcome = client_request(t->client, &r);
    http_request_clear(http);
    return outcome;
}

static bool is_answered(enum outcome outcome)
{
    return outcome == OUTCOME_DONE || outcome == OUTCOME_UNMET;
}

/* The condition keeps a repeated request from moving the ticket to the end of the queue. */
static enum outcome create(struct lock_ticket *t, uint64_t deadline_ms)
{
    struct http_request put = {.method = "PUT", .body = view_of_text(t->value)};
    const uint64_t sent_ms = clock_now_ms();

    set_ticket_path(&put, t, t->id);
    http_add_to_path(&put, "?ttl=%" PRIu64 "ms", t->ttl_ms);
    http_set_if_absent(&put);
    const enum outcome outcome = ask(t, &put, deadline_ms);
    if (is_answered(outcome)) {
        t->state = LOCK_TICKET_UNPLACED;
        t->renewed_ms = sent_ms;
    }
    return outcome;
}

static enum outcome renew(struct lock_ticket *t, uint64_t deadline_ms)
{
    struct http_request patch = {.method = "PATCH"};
    const uint64_t sent_ms = clock_now_ms();

    set_ticket_path(&patch, t, t->id);
    const enum outcome outcome = ask(t, &patch, deadline_ms);
    if (outcome == OUTCOME_DONE)
        t->renewed_ms = sent_ms;
    if (outcome == OUTCOME_UNMET)
        t->state = LOCK_TICKET_ABSENT;
    return outcome;
}

static enum outcome await_predecessor(struct lock_ticket *t, uint64_t deadline_ms)
{
    struct http_request get = {};

    set_ticket_path(&get, t, t->predecessor.id);
    http_add_to_path(&get, "?wait=%" PRIu64 "ms", wait_until_ms(MIN(renewal_due_ms(t), deadline_ms)));
    http_set_if_none_match(&get, t->predecessor.etag);
    const enum outcome outcome = ask(t, &get, deadline_ms);
    if (is_answered(outcome) && t->client->response.status != HTTP_NOT_MODIFIED)
        t->state = LOCK_TICKET_UNPLACED;
    return outcome;
}

static void leave_queue(struct lock_ticket *t, uint64_t deadline_ms)
{
    struct http_request request = {.method = "DELETE"};

    set_ticket_path(&request, t, t->id);
    (void)ask(t, &request, deadline_ms);
}

/* ---- opening and closing ---- */

/* raftctl sends one byte after it has left the queue. Without that byte, raftctl has died. The
 * signal that ended it may have gone to the whole process group. */
[[noreturn]]
static void run_cleaner(struct lock_ticket *t, int socket)
{
    sigset_t all;
    char byte = 0;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    if (read(socket, &byte, 1) == 0)
        leave_queue(t, clock_now_ms() + CLIENT_RESPONSE_MS);
    _exit(EXIT_DONE);
}

void lock_ticket_open(struct lock_ticket *t)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        err(EXIT_LOCAL_ERROR, "cannot create a socket");
    t->cleaner = fork();
    if (t->cleaner < 0)
        err(EXIT_LOCAL_ERROR, "cannot start a process");
    if (t->cleaner == 0) {
        close(ends[0]);
        run_cleaner(t, ends[1]);
    }
    close(ends[1]);
    t->cleaner_socket = ends[0];
}

void lock_ticket_close(struct lock_ticket *t)
{
    const struct http_response kept = t->client->response;

    leave_queue(t, clock_now_ms() + renewal_interval_ms(t));
    t->client->response = kept;
    (void)send(t->cleaner_socket, "", 1, MSG_NOSIGNAL);
    close(t->cleaner_socket);
    waitpid(t->cleaner, NULL, 0);
}

/* ---- the listing of the queue ---- */

/* raftctl and the server may encode the same key differently. */
static bool is_same_key(struct view encoded_a, struct view encoded_b)
{
    uint8_t buffer_a[COMMAND_KEY_MAX], buffer_b[COMMAND_KEY_MAX];
    struct view a, b;

    if (key_decode(encoded_a, buffer_a, &a) != 0)
        return false;
    if (key_decode(encoded_b, buffer_b, &b) != 0)
        return false;
    return view_equal(a, b);
}

/* Returns false unless the line is a ticket for this lock. A key without a TTL does not count,
 * because it would block the queue for ever. */
static bool parse_place(const struct lock_ticket *t, const json_t *line, struct lock_place *out)
{
    const struct view key = field_view(line, "key");
    struct view lock;

    if (!field_exists(line, "ttl"))
        return false;
    if (!lock_key_parse_ticket(key, &lock))
        return false;
    if (!is_same_key(lock, view_of_text(t->lock_key)))
        return false;
    out->id = strtoull(field_text(line, "key") + key.size - LOCK_KEY_ID_DIGITS, NULL, 16);
    out->etag = (uint64_t)field_number(line, "etag");
    return true;
}

static bool find_own_place(const struct lock_ticket *t, const json_t *lines, struct lock_place *out)
{
    for (size_t i = 0; i < json_array_size(lines); i++)
        if (parse_place(t, json_array_get(lines, i), out) && out->id == t->id)
            return true;
    return false;
}

/* The result has the ETag 0 if `own` is first. */
static struct lock_place find_predecessor(const struct lock_ticket *t, const json_t *lines, struct lock_place own)
{
    struct lock_place nearest = {};

    for (size_t i = 0; i < json_array_size(lines); i++) {
        struct lock_place other;

        if (!parse_place(t, json_array_get(lines, i), &other))
            continue;
        if (nearest.etag < other.etag && other.etag < own.etag)
            nearest = other;
    }
    return nearest;
}

static enum outcome list_queue(struct lock_ticket *t, uint64_t deadline_ms)
{
    struct http_request list = {.wants = WANTS_LINES};
    struct lock_place own;

    http_set_path(&list, "/db/?prefix=%s" LOCK_KEY_TICKET_INFIX, t->lock_key);
    const enum outcome outcome = ask(t, &list, deadline_ms);
    if (outcome != OUTCOME_DONE)
        return outcome;

    json_auto_t *lines = fields_parse_lines(&t->client->body);
    if (!find_own_place(t, lines, &own)) {
        t->state = LOCK_TICKET_ABSENT;
        return OUTCOME_DONE;
    }
    t->predecessor = find_predecessor(t, lines, own);
    t->state = t->predecessor.etag != 0 ? LOCK_TICKET_BEHIND : LOCK_TICKET_FIRST;
    return OUTCOME_DONE;
}

/* ---- waiting ---- */

static enum outcome advance(struct lock_ticket *t, uint64_t deadline_ms)
{
    switch (t->state) {
    case LOCK_TICKET_ABSENT:
        return create(t, deadline_ms);
    case LOCK_TICKET_UNPLACED:
        return list_queue(t, deadline_ms);
    case LOCK_TICKET_BEHIND:
        return await_predecessor(t, deadline_ms);
    case LOCK_TICKET_FIRST:
        break;
    }
    return OUTCOME_DONE;
}

static bool needs_renewal(const struct lock_ticket *t)
{
    return t->state != LOCK_TICKET_ABSENT && clock_now_ms() >= renewal_due_ms(t);
}

/* Each round advances even after a renewal, because on a slow link a renewal is always due. */
enum outcome lock_ticket_await_turn(struct lock_ticket *t, uint64_t deadline_ms)
{
    CHECK(t->cleaner > 0);
    do {
        enum outcome outcome = OUTCOME_DONE;

        if (needs_renewal(t))
            outcome = renew(t, deadline_ms);
        if (is_answered(outcome))
            outcome = advance(t, deadline_ms);
        if (!is_answered(outcome))
            return outcome;
        if (t->state == LOCK_TICKET_BEHIND && clock_now_ms() >= deadline_ms)
            return OUTCOME_UNMET;
    } while (t->state != LOCK_TICKET_FIRST);
    return OUTCOME_DONE;
}
