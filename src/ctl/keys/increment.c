/* The subcommand increment. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "wire/counter.h"

static int64_t delta_of(const struct arguments *args)
{
    int64_t delta = 1;

    if (args->operand_count > 1 && counter_parse(view_of_text(args->operands[1]), &delta) != 0)
        errx(EXIT_USAGE, "increment takes a signed 64-bit integer after the key, such as 10 or -1");
    return delta;
}

/* Releases before 0.10.0 name the parameter that they do not know. */
static bool is_from_old_release(const struct http_response *response)
{
    return response->status == HTTP_BAD_REQUEST && strstr(response->why.text, "increment") != NULL;
}

int run_increment(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    const int64_t delta = delta_of(args);
    struct operand key = operand_parse(args->operands[0]);
    struct request r = {.http.method = "POST", .at_most_once = true};
    int64_t sum = 0;

    http_set_path(&r.http, "/db/%s?increment=%" PRId64, key.encoded, delta);
    if (args->ttl_ms.is_given)
        http_add_to_path(&r.http, "&ttl=%" PRIu64 "ms", args->ttl_ms.value);
    const enum outcome outcome = client_request(&ctl->client, &r);
    http_request_clear(&r.http);
    operand_clear(&key);

    if (is_from_old_release(&ctl->client.response))
        errx(EXIT_REFUSED, "the leader cannot increment, and nothing was changed: upgrade all members");
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    if (counter_parse(bytes_view(&ctl->client.body), &sum) != 0)
        errx(EXIT_UNKNOWN, "the response is not a number, but the key may have changed");
    if (args->json)
        printf("{\"value\":%" PRId64 ",\"etag\":%" PRIu64 "}\n", sum, ctl->client.response.etag);
    else
        printf("%" PRId64 "\n", sum);
    return EXIT_DONE;
}
