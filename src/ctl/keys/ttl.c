/* The subcommand ttl: the time that a key has left. */
#include <stdio.h>

#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"

static void print_time_left(const json_t *response)
{
    const uint64_t ttl_s = (uint64_t)field_number(response, "ttl");
    const uint64_t left_s = (uint64_t)field_number(response, "left_ms") / 1000;

    if (ttl_s == 0) {
        puts("does not expire");
        return;
    }
    printf("%s left of %s", output_time(left_s).text, output_time(ttl_s).text);
    if (field_has_text(response, "lease"))
        printf(", by lease %s", field_text(response, "lease"));
    putchar('\n');
}

int run_ttl(struct ctl *ctl)
{
    struct client *client = &ctl->client;
    struct operand key = operand_parse(ctl->args.operands[0]);
    struct request r = {};

    http_set_path(&r.http, "/ttl/%s", key.encoded);
    operand_clear(&key);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);
    if (ctl->args.json) {
        output_write(&client->body);
        return EXIT_DONE;
    }
    json_auto_t *response = fields_parse(&client->body);
    print_time_left(response);
    return EXIT_DONE;
}
