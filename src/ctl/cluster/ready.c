/* The subcommand ready: it waits until each of the servers may be used by clients. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/client/advice.h"
#include "ctl/client/fields.h"
#include "ctl/cluster/status_advice.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/limits.h"

[[noreturn]]
static void give_up(enum exit_status status, const char *server, const struct http_response *response)
{
    output_flush();
    if (response->contact == CONTACT_RESPONDED)
        errx((int)status, "%s: %s", server, response->why.text);
    warnx("%s", response->why.text); /* it names the server */
    advice_suggest_variables(response);
    exit((int)status);
}

static void show_reason(struct progress *line, const char *server, const struct http_response *response)
{
    struct view reason = view_of_text(response->why.text);
    struct why text = response->why; /* without a response, it names the server */

    (void)text_skip(&reason, "not ready: ");
    if (response->contact == CONTACT_RESPONDED)
        why_printf(&text, "%s: %.*s", server, (int)reason.size, (const char *)reason.data);
    progress_show_wait(line, text.text);
}

static bool is_hopeless(const struct http_response *response)
{
    return response->contact == CONTACT_UNUSABLE || http_is_client_error(response);
}

/* The server is asked at least once, however long the others have taken. */
static void await_server(struct client *client, const char *server, uint64_t deadline_ms)
{
    const struct http_request readyz = {.path = CLIENT_READY_PATH, .limit_ms = client_probe_ms(client)};
    const struct http_response *response = &client->response;
    const uint64_t quiet_until_ms = clock_now_ms() + PROGRESS_POLL_MS;
    struct progress line = {};

    do {
        client_request_member(client, (struct member_address){.address = server}, &readyz);
        if (response->status == HTTP_OK || is_hopeless(response))
            break;
        if (clock_now_ms() >= quiet_until_ms)
            show_reason(&line, server, response);
        usleep(CLIENT_POLL_PAUSE_US);
    } while (clock_now_ms() < deadline_ms);
    progress_erase(&line);
    if (response->status != HTTP_OK)
        give_up(is_hopeless(response) ? EXIT_REFUSED : EXIT_NOT_APPLIED, server, response);
}

/* This is only a warning, because a script may wait for several clusters at once. */
static void warn_of_different_clusters(struct client *client)
{
    const struct http_request get = {.path = "/cluster/identity", .limit_ms = client_probe_ms(client)};
    struct cluster_census census = {};
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < client->options.server_count; i++) {
        client_request_member(client, (struct member_address){.address = client->options.servers[i]}, &get);
        if (client->response.status != HTTP_OK)
            continue;
        json_auto_t *report = fields_parse(&client->body);
        status_count_server(&census, client->options.servers[i], report);
    }
    if (census.other == NULL)
        return;
    status_advise_on_clusters(&text, &census);
    output_flush();
    warnx("warning: %.*s", (int)text.size, (const char *)text.data);
}

int run_ready(struct ctl *ctl)
{
    const struct client_options *options = &ctl->client.options;
    const uint64_t deadline_ms = clock_now_ms() + options->timeout_ms;

    for (unsigned i = 0; i < options->server_count; i++) {
        await_server(&ctl->client, options->servers[i], deadline_ms);
        if (!ctl->args.json)
            printf("%s is ready\n", options->servers[i]);
    }
    if (options->server_count > 1)
        warn_of_different_clusters(&ctl->client);
    if (ctl->args.json)
        puts("{}");
    return EXIT_DONE;
}
