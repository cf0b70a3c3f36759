/* The subcommand compact: it raises the compact revision, through the gateway of
 * etcd's API. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/history/erase.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

static uint64_t ask_for_compact_revision(struct client *client)
{
    client_request_or_exit(client, &(struct request){.http.path = "/status"});
    json_auto_t *status = fields_parse(&client->body);
    const json_t *history = json_object_get(status, "history");

    if (!json_is_object(history))
        errx(EXIT_REFUSED, "this member has no history: raftctl status shows its version, and whether it is ready");
    return (uint64_t)field_number(history, "floor");
}

/* For the sake of Kubernetes the gateway also answers OK to a user who may not compact. */
static void check_permission(struct client *client)
{
    client_request_or_exit(client, &(struct request){.http.path = "/user"});
    json_auto_t *user = fields_parse(&client->body);
    const json_t *prefixes = json_object_get(user, "write");

    for (size_t i = 0; i < json_array_size(prefixes); i++)
        if (json_string_length(json_array_get(prefixes, i)) == 0)
            return;
    errx(EXIT_REFUSED, "compact needs write permission on all keys");
}

/* The response to an empty transaction has the current revision, and needs no read permission. */
static void check_revision(struct client *client, uint64_t revision)
{
    uint64_t current = 0;

    client_request_or_exit(
        client, &(struct request){.http = {.method = "POST", .path = "/v3/kv/txn", .body = view_of_text("{}")}});
    json_auto_t *response = fields_parse(&client->body);
    if (text_u64(field_text(json_object_get(response, "header"), "revision"), INT64_MAX, &current) == 0 &&
        revision > current)
        errx(EXIT_REFUSED, "%" PRIu64 " is a future revision: the cluster is at revision %" PRIu64, revision, current);
}

static void send_compaction(struct client *client, uint64_t revision)
{
    char body[48];
    const int size = snprintf(body, sizeof body, "{\"revision\":%" PRIu64 "}", revision);
    const struct request r = {
        .http = {.method = "POST", .path = "/v3/kv/compaction", .body = view_of(body, (size_t)size)},
        .at_most_once = true,
    };

    client_request_or_exit(client, &r);
}

/* The permission may have been taken away since check_permission, so only the compact revision
 * tells. A follower shows it a moment after the response. */
static uint64_t await_compact_revision(struct client *client, uint64_t revision)
{
    const uint64_t deadline_ms = clock_now_ms() + client->options.timeout_ms;

    do {
        const uint64_t compact_revision = ask_for_compact_revision(client);

        if (compact_revision >= revision)
            return compact_revision;
        usleep(CLIENT_POLL_PAUSE_US);
    } while (clock_now_ms() < deadline_ms);
    errx(EXIT_UNKNOWN, "the outcome is unknown: the compact revision has not advanced yet; raftctl info shows it");
}

int run_compact(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    uint64_t revision = 0;

    if (text_u64(args->operands[0], INT64_MAX, &revision) != 0 || revision == 0)
        errx(EXIT_USAGE, "compact takes a revision, as raftctl history shows it; not \"%s\"", args->operands[0]);
    if (args->erase)
        return erase_up_to(ctl, revision);

    uint64_t compact_revision = ask_for_compact_revision(&ctl->client);
    if (compact_revision < revision) {
        check_permission(&ctl->client);
        check_revision(&ctl->client, revision);
        if (!args->json)
            printf("The changes before revision %" PRIu64 " will be discarded, and cannot be read or undone.\n",
                   revision);
        consent_confirm_or_exit(args, "Compact");
        send_compaction(&ctl->client, revision);
        compact_revision = await_compact_revision(&ctl->client, revision);
    }
    if (args->json)
        printf("{\"floor\":%" PRIu64 "}\n", compact_revision);
    else
        printf("The history begins with revision %" PRIu64 ".\n", compact_revision);
    return EXIT_DONE;
}
