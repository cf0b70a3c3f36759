/* backup -now: requests a scheduled backup from every member with -backup-dir, and polls for the
 * results. The members work concurrently. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/progress.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/members/backup_search.h"

enum result {
    RESULT_PENDING,
    RESULT_NO_DIRECTORY,
    RESULT_DONE,
    RESULT_FAILED,
    RESULT_DOWN,
    RESULT_UNSUPPORTED,
    RESULTS /* their number */
};

struct member_request {
    const char *name;
    const json_t *listed; /* in GET /cluster */
    struct member_address server;
    bool has_directory;       /* false until the member has said so */
    long id;                  /* 0: the member has not accepted the request */
    uint64_t silent_since_ms; /* the first of the latest failed attempts; 0: the last succeeded */
    enum result result;
    json_t *report; /* the member's last */
    struct why why;
};

struct round {
    struct client *client;
    long cluster;
    struct member_request *members;
    size_t count;
};

/* ---- one member ---- */

/* Returns the body of a successful response, or NULL. The address of a load balancer reaches
 * varying members, so the member's own address replaces one at which another member responds. */
static json_t *ask(const struct round *r, struct member_request *m, const struct http_request *request)
{
    struct http_response *response = &r->client->response;

    client_request_member(r->client, m->server, request);
    if (!http_is_success(response))
        return NULL;
    json_auto_t *body = fields_parse(&r->client->body);
    if (field_number(body, "cluster") == r->cluster && strcmp(field_text(body, "member"), m->name) == 0)
        return json_incref(body);
    http_fail(response, CONTACT_NOT_SENT, "another server responds at its address");
    m->server = backup_search_server(m->listed);
    return NULL;
}

static struct http_request inquiry(const struct round *r)
{
    return (struct http_request){.path = "/backups?before=1", .limit_ms = client_probe_ms(r->client)};
}

static void take_inquiry(struct member_request *m, const json_t *list)
{
    m->has_directory = field_is_true(list, "scheduled");
    if (!m->has_directory)
        m->result = RESULT_NO_DIRECTORY;
}

static bool inquire(const struct round *r, struct member_request *m)
{
    const struct http_request get = inquiry(r);
    json_auto_t *list = ask(r, m, &get);

    if (list != NULL)
        take_inquiry(m, list);
    return list != NULL;
}

static void take_report(struct member_request *m, json_t *report)
{
    const char *state = field_text(report, "state");

    json_decref(m->report);
    m->report = report;
    m->id = field_number(report, "id");
    if (strcmp(state, "unknown") == 0) { /* the member has restarted */
        m->id = 0;
    } else if (strcmp(state, "done") == 0) {
        m->result = RESULT_DONE;
    } else if (strcmp(state, "failed") == 0) {
        m->result = RESULT_FAILED;
        why_printf(&m->why, "%s", field_text(report, "error"));
    }
}

static bool request_or_poll(const struct round *r, struct member_request *m)
{
    struct http_request request = {.limit_ms = MIN(r->client->options.timeout_ms, CLIENT_RESPONSE_MS)};

    if (m->id == 0) {
        request.method = "POST";
        request.path = "/backups";
    } else {
        http_set_path(&request, "/backups/requests/%ld", m->id);
    }
    json_t *report = ask(r, m, &request);
    http_request_clear(&request);
    if (report != NULL)
        take_report(m, report);
    return report != NULL;
}

static bool may_recover(const struct http_response *response)
{
    if (response->contact != CONTACT_RESPONDED)
        return response->contact != CONTACT_UNUSABLE;
    return response->status == HTTP_UNAVAILABLE || response->status == HTTP_GATEWAY_TIMEOUT ||
           response->status == HTTP_TOO_MANY_REQUESTS;
}

static void take_failure(const struct round *r, struct member_request *m, uint64_t began_ms)
{
    const struct http_response *response = &r->client->response;

    if (response->status == HTTP_NOT_FOUND) {
        m->result = RESULT_UNSUPPORTED;
        why_printf(&m->why, "the server at its address has no route for scheduled backups");
        return;
    }
    if (m->silent_since_ms == 0)
        m->silent_since_ms = began_ms;
    if (may_recover(response) && clock_now_ms() < m->silent_since_ms + r->client->options.timeout_ms)
        return;
    m->result = response->contact == CONTACT_RESPONDED ? RESULT_FAILED : RESULT_DOWN;
    m->why = response->why;
}

static void advance(const struct round *r, struct member_request *m)
{
    const uint64_t began_ms = clock_now_ms();
    const bool has_responded = m->has_directory ? request_or_poll(r, m) : inquire(r, m);

    if (has_responded)
        m->silent_since_ms = 0;
    else
        take_failure(r, m, began_ms);
}

/* ---- all members ---- */

static void add_members(struct round *r, const json_t *members)
{
    r->members = xcalloc(json_array_size(members) + 1, sizeof *r->members);
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *listed = json_array_get(members, i);

        if (field_has_text(listed, "client"))
            r->members[r->count++] = (struct member_request){
                .name = field_text(listed, "name"), .listed = listed, .server = backup_search_server(listed)};
    }
}

/* Through a tunnel or published ports, the members' own addresses are out of reach. */
static void prefer_given_server(const struct round *r, struct member_address server)
{
    const struct http_request get = inquiry(r);

    client_request_member(r->client, server, &get);
    if (r->client->response.status == HTTP_FORBIDDEN)
        client_exit(r->client, OUTCOME_REFUSED);
    if (r->client->response.status != HTTP_OK)
        return;
    json_auto_t *list = fields_parse(&r->client->body);
    if (field_number(list, "cluster") != r->cluster)
        return;
    for (size_t i = 0; i < r->count; i++) {
        struct member_request *m = &r->members[i];

        if (strcmp(m->name, field_text(list, "member")) == 0) {
            m->server = server;
            take_inquiry(m, list);
        }
    }
}

static const struct member_request *first_pending(const struct round *r)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->members[i].result == RESULT_PENDING)
            return &r->members[i];
    return NULL;
}

static void show_wait(struct progress *line, const struct member_request *m)
{
    struct why text;

    if (m->id == 0 || m->silent_since_ms != 0)
        why_printf(&text, "waiting for %s", m->name);
    else
        why_printf(&text, "%s is %s its backup", m->name, field_text(m->report, "state"));
    progress_show_wait(line, text.text);
}

static void await_all(const struct round *r)
{
    struct progress line = {.label = "backup"};

    for (;;) {
        for (size_t i = 0; i < r->count; i++)
            if (r->members[i].result == RESULT_PENDING)
                advance(r, &r->members[i]);

        const struct member_request *pending = first_pending(r);
        if (pending == NULL)
            break;
        show_wait(&line, pending);
        usleep(BACKUP_NOW_POLL_US);
    }
    progress_erase(&line);
}

/* ---- the results ---- */

static const char *upload_in_words(const json_t *backup)
{
    if (!field_exists(backup, "uploaded"))
        return "not uploaded: it has no -backup-command";
    return field_is_true(backup, "uploaded") ? "uploaded" : "not uploaded";
}

static void print_line(const struct member_request *m)
{
    const json_t *backup = json_object_get(m->report, "backup");
    const long keys = field_number(backup, "keys");

    if (backup != NULL) {
        visible_print_text(m->name);
        printf(": revision %ld, %ld key%s, %s\n", field_number(backup, "revision"), keys, text_plural((uint64_t)keys),
               upload_in_words(backup));
    }
}

static void print_json(const struct member_request *m)
{
    json_auto_t *line = json_pack("{s:s}", "member", m->name);

    (void)json_object_update(line, json_object_get(m->report, "backup"));
    if (m->result != RESULT_DONE)
        json_object_set_new(line, "error", json_string(m->why.text));
    json_dumpf(line, stdout, JSON_COMPACT);
    putchar('\n');
}

static void print_result(const struct member_request *m, const struct arguments *args)
{
    if (m->result == RESULT_NO_DIRECTORY)
        return;
    if (args->json)
        print_json(m);
    else
        print_line(m);
    fflush(stdout);
    if (m->result == RESULT_FAILED)
        warnx("the backup of %s has failed: %s", m->name, m->why.text);
    else if (m->result != RESULT_DONE)
        warnx("no backup of %s is confirmed: %s", m->name, m->why.text);
}

static int conclude(const struct round *r, const struct arguments *args)
{
    size_t having[RESULTS] = {};

    for (size_t i = 0; i < r->count; i++)
        having[r->members[i].result]++;
    if (having[RESULT_FAILED] > 0)
        return EXIT_NOT_APPLIED;
    const bool is_partial = having[RESULT_DONE] > 0 && having[RESULT_DOWN] + having[RESULT_UNSUPPORTED] > 0;
    if (is_partial && !consent_is_forced(args, PROBLEM_INCOMPLETE)) {
        warnx("only some members have made a backup: add -force=incomplete if that is enough");
        return EXIT_NOT_APPLIED;
    }
    if (having[RESULT_DONE] > 0)
        return EXIT_DONE;
    if (having[RESULT_DOWN] > 0)
        return EXIT_NOT_APPLIED;
    if (having[RESULT_UNSUPPORTED] == 0)
        warnx("no member has scheduled backups enabled: restart the members with -backup-dir DIR, or download a "
              "backup with raftctl backup FILE");
    return EXIT_REFUSED;
}

int run_backup_now(struct ctl *ctl)
{
    struct round r = {.client = &ctl->client};

    client_request_members_or_exit(r.client, "/cluster");
    json_auto_t *cluster = fields_parse(&r.client->body);
    r.cluster = field_number(cluster, "cluster");
    add_members(&r, json_object_get(cluster, "members"));
    if (r.count == 0)
        errx(EXIT_NOT_APPLIED, "the server knows no members, because it has not joined a cluster yet");
    for (unsigned i = 0; i < r.client->options.server_count; i++)
        prefer_given_server(&r, (struct member_address){.address = r.client->options.servers[i]});
    await_all(&r);
    for (size_t i = 0; i < r.count; i++) {
        print_result(&r.members[i], &ctl->args);
        json_decref(r.members[i].report);
    }

    const int status = conclude(&r, &ctl->args);
    free(r.members);
    return status;
}
