/* The subcommands that change a user, or enable or disable authentication. Each is one request to
 * /users/VERB; the member judges names and permissions, so that curl and the console get the same
 * responses. */
#include "ctl/users/user.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/client/token.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"
#include "ctl/io/visible.h"
#include "ctl/users/rotation_use.h"

/* ---- the request ---- */

/* The name, and the permissions that follow it. The caller owns the result. */
static json_t *body_of_operands(const struct arguments *args)
{
    struct operand name = operand_parse(args->operands[0]);
    json_t *body = json_pack("{s:s}", "name", name.encoded);

    operand_clear(&name);
    if (args->operand_count == 1)
        return body;
    json_t *permissions = json_array();
    json_object_set_new(body, "rights", permissions);
    for (int i = 1; i < args->operand_count; i++)
        if (json_array_append_new(permissions, json_string(args->operands[i])) != 0)
            errx(EXIT_USAGE, "a permission is not valid UTF-8: write other bytes as %%XX");
    return body;
}

/* The last part of the request's path. */
static const char *verb_of(const char *subcommand)
{
    return view_starts_with(view_of_text(subcommand), view_of_text("auth ")) ? "checks" : strchr(subcommand, ' ') + 1;
}

/* `query` begins with "?". */
static enum outcome post(struct ctl *ctl, const json_t *body, const char *query)
{
    char *text = json_dumps(body, JSON_COMPACT);
    struct request request = {.http = {.method = "POST", .body = view_of_text(text)}, .at_most_once = true};

    http_set_path(&request.http, "/users/%s%sforce=%d", verb_of(ctl->args.name), query,
                  consent_is_forced(&ctl->args, PROBLEM_LOCKOUT));
    const enum outcome outcome = client_request(&ctl->client, &request);
    http_request_clear(&request.http);
    free(text);
    return outcome;
}

void user_warn_if_auth_disabled(const struct arguments *args, const json_t *response)
{
    output_flush();
    if (!field_is_true(response, "checked"))
        warnx("authentication is disabled, so permissions have no effect. To enable it, with an administrator's token "
              "in FILE: %s auth enable -token-file FILE",
              args->invocation);
}

/* Prints what every response can have, and returns that response. */
static json_t *report(struct ctl *ctl)
{
    json_t *response = fields_parse(&ctl->client.body);

    if (field_has_text(response, "notice"))
        warnx("%s", field_text(response, "notice"));
    return response;
}

/* The caller owns the response. */
static json_t *change_or_exit(struct ctl *ctl, const json_t *body)
{
    const enum outcome outcome = post(ctl, body, "?");

    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    if (ctl->args.json)
        output_write(&ctl->client.body);
    return report(ctl);
}

/* ---- changes that make a token ---- */

static void hand_over_token(const struct arguments *args, json_t *response, int file)
{
    if (args->out != NULL) {
        token_file_fill(args->out, file, field_text(response, "token"));
        json_object_del(response, "token");
    }
    if (args->json) {
        json_dumpf(response, stdout, JSON_COMPACT);
        putchar('\n');
    } else if (args->out == NULL) {
        puts(field_text(response, "token"));
    }
    output_flush();
}

/* The file of -out is made first: a token that cannot be saved would be lost. The caller owns the
 * response. */
static json_t *make_token_or_exit(struct ctl *ctl, const json_t *body)
{
    const int file = ctl->args.out != NULL ? token_file_create(ctl->args.out) : -1;
    const enum outcome outcome = post(ctl, body, "?");

    if (outcome != OUTCOME_DONE && ctl->args.out != NULL)
        (void)remove(ctl->args.out);
    if (outcome == OUTCOME_UNKNOWN)
        warnx("no token was received: if user list shows the change, revert it (user remove, or rotate -cancel)");
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    json_t *response = report(ctl);
    hand_over_token(&ctl->args, response, file);
    return response;
}

int run_user_add(struct ctl *ctl)
{
    /* The word may be a permission, or etcdctl's NAME:PASSWORD, which must not get into a log. */
    if (strchr(ctl->args.operands[0], ':') != NULL)
        errx(EXIT_USAGE, "user add takes a name and permissions, but no password; write %%3A for a colon in a name");
    json_auto_t *body = body_of_operands(&ctl->args);
    json_auto_t *response = make_token_or_exit(ctl, body);

    user_warn_if_auth_disabled(&ctl->args, response);
    return EXIT_DONE;
}

static void offer_finish(const struct arguments *args, const char *name)
{
    bytes_auto_t word = {.limit = BYTES_NO_LIMIT};

    if (name[0] == '-')
        bytes_append_text(&word, "-- ");
    shell_quote(&word, name);
    warnx("the old token is valid until you run: %s user rotate -finish %.*s", args->invocation, (int)word.size,
          word.data);
}

int run_user_rotate(struct ctl *ctl)
{
    if (ctl->args.finish + ctl->args.cancel + (ctl->args.out != NULL) > 1)
        errx(EXIT_USAGE, "user rotate takes only one of -out, -finish and -cancel");
    json_auto_t *body = body_of_operands(&ctl->args);

    if (ctl->args.finish || ctl->args.cancel) {
        rotation_require_unused_token(ctl);
        json_object_set_new(body, ctl->args.finish ? "finish" : "cancel", json_true());
        json_decref(change_or_exit(ctl, body));
        return EXIT_DONE;
    }
    json_auto_t *response = make_token_or_exit(ctl, body);
    if (field_number(response, "tokens") > 1)
        offer_finish(&ctl->args, field_text(response, "name"));
    return EXIT_DONE;
}

/* ---- other changes ---- */

int run_user_change(struct ctl *ctl)
{
    json_auto_t *body = body_of_operands(&ctl->args);

    json_decref(change_or_exit(ctl, body));
    return EXIT_DONE;
}

static void add_limit(json_t *body, const char *field, struct amount limit)
{
    if (limit.is_given)
        json_object_set_new(body, field, json_integer((json_int_t)limit.value));
}

int run_user_limit(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;

    if (!args->requests.is_given && !args->write_bytes.is_given && !args->watches.is_given)
        errx(EXIT_USAGE,
             "give -requests, -write-bytes or -watches; 0 removes a limit, and user list shows the current limits");
    json_auto_t *body = body_of_operands(args);
    add_limit(body, "requests", args->requests);
    add_limit(body, "write_bytes", args->write_bytes);
    add_limit(body, "watches", args->watches);
    json_auto_t *response = change_or_exit(ctl, body);
    user_warn_if_auth_disabled(&ctl->args, response);
    return EXIT_DONE;
}

/* ---- enabling and disabling authentication ---- */

static void show_dry_run(struct ctl *ctl, const json_t *body)
{
    const enum outcome outcome = post(ctl, body, "?dry-run&");

    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    if (ctl->args.json) {
        output_write(&ctl->client.body);
        return;
    }
    json_auto_t *preview = fields_parse(&ctl->client.body);
    visible_print_text(field_text(preview, "message"));
    putchar('\n');
}

static int set_auth(struct ctl *ctl, json_t *enabled)
{
    json_auto_t *body = json_pack("{s:o}", "on", enabled);

    show_dry_run(ctl, body);
    consent_confirm_or_exit(&ctl->args, "%s authentication", json_is_true(enabled) ? "Enable" : "Disable");
    json_decref(change_or_exit(ctl, body));
    return EXIT_DONE;
}

int run_auth_enable(struct ctl *ctl)
{
    return set_auth(ctl, json_true());
}

int run_auth_disable(struct ctl *ctl)
{
    return set_auth(ctl, json_false());
}

int run_auth_status(struct ctl *ctl)
{
    const struct request get = {.http.path = ctl->args.stale ? "/users?stale" : "/users"};
    const enum outcome outcome = client_request(&ctl->client, &get);

    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    json_auto_t *response = fields_parse(&ctl->client.body);
    const bool is_enabled = field_is_true(response, "checked"), has_file = field_is_true(response, "file");
    if (ctl->args.json)
        printf("{\"enabled\":%s,\"users_file\":%s}\n", is_enabled ? "true" : "false", has_file ? "true" : "false");
    else
        printf("Authentication is %s%s.\n", is_enabled ? "enabled" : "disabled", has_file ? " by a users file" : "");
    return EXIT_DONE;
}
