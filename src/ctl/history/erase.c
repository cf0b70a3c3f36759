#include "ctl/history/erase.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/members/archive_reports.h"
#include "ctl/members/backup_search.h"
#include "ctl/members/member_poll.h"

#define MANUAL "see raftd-history(7), ERASING A LEAKED VALUE"

/* The request is idempotent. `parameters` continues its query. */
static enum outcome post(struct client *client, uint64_t revision, const char *parameters)
{
    struct request r = {.http.method = "POST", .is_repeatable_write = true};

    http_set_path(&r.http, "/erase?revision=%" PRIu64 "%s", revision, parameters);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    return outcome;
}

static json_t *post_or_exit(struct client *client, uint64_t revision, const char *parameters)
{
    const enum outcome outcome = post(client, revision, parameters);

    if (client->response.status == HTTP_NOT_FOUND)
        errx(EXIT_REFUSED, "-erase needs raftd 0.10.0 or later on all members; nothing was changed");
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);

    json_t *response = fields_parse(&client->body);
    if (!json_is_array(json_object_get(response, "pending")))
        errx(EXIT_REFUSED, "the response to POST /erase lacks the members' progress");
    return response;
}

static void print_json(const json_t *object)
{
    json_dumpf(object, stdout, JSON_COMPACT);
    putchar('\n');
}

/* Returns the members, each with its "status" if it responds. */
static json_t *poll_members(struct client *client)
{
    client_request_members_or_exit(client, "/cluster");
    json_auto_t *cluster = fields_parse(&client->body);
    json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++)
        member_poll_add_status(client, members, json_array_get(members, i));
    return json_incref(members);
}

/* ---- the preview ---- */

static json_t *find_older_archives(struct client *client, uint64_t revision)
{
    json_auto_t *members = poll_members(client);
    json_auto_t *archives = archive_reports_merge(members);
    json_t *older = json_array();

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (!field_exists(member, "status"))
            warnx("archives that report to %s are not listed: %s", field_text(member, "name"),
                  field_text(member, "error"));
    }
    for (size_t i = 0; i < json_array_size(archives); i++)
        if ((uint64_t)field_number(json_array_get(archives, i), "oldest_revision") < revision)
            json_array_append(older, json_array_get(archives, i));
    return older;
}

static void print_loss(const json_t *plan)
{
    const long changes = field_number(plan, "changes");

    printf("All values that were replaced or deleted up to revision %ld will be erased from every member.\n"
           "A value that was still current at that revision is kept.\n",
           field_number(plan, "revision"));
    if (changes == 0) {
        puts("The history has none of those changes any more, so no undo is lost.");
        return;
    }
    printf("Nobody will be able to read or undo %s%ld change%s, of any key, made from %s to %s.\n",
           field_is_true(plan, "counted") ? "" : "more than ", changes, text_plural((uint64_t)changes),
           when_in_local_time(field_text(plan, "first_time")).text,
           when_in_local_time(field_text(plan, "last_time")).text);
}

static void print_copies(const json_t *backups, const json_t *archives)
{
    if (json_array_size(backups) + json_array_size(archives) > 0)
        puts("These copies are older, and will keep the values; " MANUAL ":");
    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *backup = json_array_get(backups, i);

        fputs("  backup ", stdout);
        visible_print_text(field_text(backup, "name"));
        fputs(" on ", stdout);
        visible_print_text(field_text(backup, "member"));
        puts(field_is_true(backup, "uploaded") ? ", and its upload" : "");
    }
    for (size_t i = 0; i < json_array_size(archives); i++) {
        const json_t *archive = json_array_get(archives, i);

        fputs("  archive ", stdout);
        visible_print_text(field_text(archive, "location"));
        puts(json_is_object(json_object_get(archive, "uploads")) ? ", and its uploads" : "");
    }
}

/* Returns the number of older backups and archives. */
static size_t preview(struct ctl *ctl, uint64_t revision)
{
    json_auto_t *plan = post_or_exit(&ctl->client, revision, "&dry-run");
    json_auto_t *backups = backup_search_older(ctl, revision);
    json_auto_t *archives = find_older_archives(&ctl->client, revision);

    if (ctl->args.json) {
        json_object_set(plan, "older_backups", backups);
        json_object_set(plan, "older_archives", archives);
        print_json(plan);
    } else {
        print_loss(plan);
        print_copies(backups, archives);
    }
    return json_array_size(backups) + json_array_size(archives);
}

/* ---- waiting ---- */

static bool has_state(const json_t *member, const char *state)
{
    return strcmp(field_text(member, "state"), state) == 0;
}

static const json_t *find_working(const json_t *pending)
{
    for (size_t i = 0; i < json_array_size(pending); i++)
        if (has_state(json_array_get(pending, i), "working"))
            return json_array_get(pending, i);
    return NULL;
}

/* Waits as long as any member works, and for -timeout beyond that for the others. Returns the
 * members that have not finished. */
static json_t *await_members(struct client *client, uint64_t revision, json_t *response)
{
    struct progress progress = {.label = "erasing"};
    json_t *pending = json_incref(json_object_get(response, "pending"));
    uint64_t deadline_ms = clock_now_ms() + client->options.timeout_ms;

    while (json_array_size(pending) > 0 && clock_now_ms() < deadline_ms) {
        usleep(CLIENT_POLL_PAUSE_US);
        if (post(client, revision, "&dry-run") != OUTCOME_DONE) {
            progress_erase(&progress);
            errx(EXIT_UNKNOWN, "the erasure has begun, but its progress is unknown: %s; repeat the command",
                 client->response.why.text);
        }
        json_auto_t *next = fields_parse(&client->body);
        if (!json_is_array(json_object_get(next, "pending")))
            continue;
        json_decref(pending);
        pending = json_incref(json_object_get(next, "pending"));
        if (find_working(pending) == NULL)
            continue;
        progress_show_wait(&progress, field_text(find_working(pending), "name"));
        deadline_ms = clock_now_ms() + client->options.timeout_ms;
    }
    progress_erase(&progress);
    return pending;
}

static const char *find_obstacle(const json_t *members, const char *name)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const json_t *conditions = json_object_get(json_object_get(member, "status"), "conditions");

        if (strcmp(field_text(member, "name"), name) != 0)
            continue;
        for (size_t k = 0; k < json_array_size(conditions); k++)
            if (strcmp(field_text(json_array_get(conditions, k), "code"), "erasure_blocked") == 0)
                return field_text(json_array_get(conditions, k), "message");
    }
    return "it cannot continue; raftctl status shows the cause";
}

static void explain_pending(struct client *client, const json_t *pending)
{
    json_auto_t *members = poll_members(client);

    for (size_t i = 0; i < json_array_size(pending); i++) {
        const json_t *member = json_array_get(pending, i);
        const char *name = field_text(member, "name");

        if (has_state(member, "blocked"))
            warnx("%s: %s", name, find_obstacle(members, name));
        else
            warnx("%s cannot be reached, and may still have the values; it erases them when it returns", name);
    }
    warnx("the erasure is incomplete; repeat the command to confirm its end");
}

int erase_up_to(struct ctl *ctl, uint64_t revision)
{
    const size_t copies = preview(ctl, revision);

    consent_confirm_or_exit(&ctl->args, "Erase");
    json_auto_t *response = post_or_exit(&ctl->client, revision, "");
    json_auto_t *pending = await_members(&ctl->client, revision, response);
    if (ctl->args.json) {
        json_auto_t *result = json_pack("{s:I, s:O}", "revision", (json_int_t)revision, "pending", pending);

        print_json(result);
    }
    output_flush();
    if (json_array_size(pending) > 0) {
        explain_pending(&ctl->client, pending);
        return EXIT_UNKNOWN;
    }
    if (!ctl->args.json)
        printf("The values are erased from the data directories of all members%s.\n",
               copies > 0 ? ", but not from the copies above" : "");
    return EXIT_DONE;
}
