#include "ctl/key_sets/undo_offer.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/fields.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"

static void print_command(const struct arguments *args, const char *subcommand, const struct operand *prefix)
{
    bytes_auto_t command = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&command, "%s %s ", args->invocation, subcommand);
    operand_quote_prefix(&command, prefix);
    fwrite(command.data, 1, command.size, stdout);
}

/* The undo that restores the most keys comes first. Each later form is tried if the leader has
 * refused the one before it. */
static const struct undo_form {
    const char *parameters, *option;
} forms[] = {{"", ""}, {"&include-ttl&skip-ttl", " -include-ttl"}, {"&skip-ttl", ""}};

static void offer_plan(const struct ctl *ctl, const char *done, long revision, const struct operand *prefix,
                       const struct undo_form *form)
{
    json_auto_t *plan = fields_parse(&ctl->client.body);
    const long skipped = field_number(plan, "skipped");

    if (field_number(plan, "restored") + field_number(plan, "deleted") > 0) {
        if (skipped > 0)
            printf("An undo will skip %s with a TTL or a lease.\n", output_keys((uint64_t)skipped).text);
        printf("%s To take this back: %s undo %ld%s%s\n", done, ctl->args.invocation, revision, form->option,
               skipped > 0 ? " -skip-ttl" : "");
        return;
    }
    if (skipped > 0)
        printf("%s Undo cannot restore these keys, which had a TTL or a lease.\n", done);
    else
        printf("%s No value has changed.\n", done);
    if (prefix == NULL)
        return;
    fputs("To see what they were: ", stdout);
    print_command(&ctl->args, "get", prefix);
    printf(" -at %ld\n", revision - 1);
}

static void explain_refusal(const struct ctl *ctl, const char *done, long revision, const struct operand *prefix)
{
    json_auto_t *refusal = fields_parse(&ctl->client.body);
    const long status = ctl->client.response.status;

    fputs(done, stdout);
    if (status == HTTP_CONFLICT && prefix != NULL && field_exists(refusal, "to")) {
        fputs(" Some have been written again. To take both back: ", stdout);
        print_command(&ctl->args, "undo", prefix);
        printf(" -to %ld", revision - 1);
    } else if (status == HTTP_GONE) {
        fputs(" This cannot be undone, because the history has no space for it.", stdout);
    } else if (strcmp(ctl->client.response.code, "prefix_full") == 0) {
        printf(" This revision, %ld, cannot be undone while its prefix is at its quota.", revision);
    } else if (status == HTTP_INSUFFICIENT_STORAGE) {
        printf(" The undo of this revision, %ld, needs more space than is available.", revision);
    }
    fputc('\n', stdout);
}

void undo_offer(struct ctl *ctl, const char *done, long revision, const struct operand *prefix)
{
    const char *code = ctl->client.response.code;

    for (size_t i = 0; i < countof(forms); i++) {
        struct request r = {.http.method = "POST", .response_ms = UNDO_OFFER_MS};

        http_set_path(&r.http, "/undo?revision=%ld&dry-run%s", revision, forms[i].parameters);
        const enum outcome outcome = client_request(&ctl->client, &r);
        http_request_clear(&r.http);
        if (outcome == OUTCOME_DONE) {
            offer_plan(ctl, done, revision, prefix, &forms[i]);
            return;
        }
        if (strcmp(code, "has_ttl") != 0 && strcmp(code, "too_large") != 0)
            break;
    }
    explain_refusal(ctl, done, revision, prefix);
}
