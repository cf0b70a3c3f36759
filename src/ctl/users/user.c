/* The subcommands that change a user, or enable or disable authentication. Each is one request to
 * /users/VERB; the member judges names and permissions, so that curl and the console get the same
 * responses. */
#include "ctl/users/user.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "auth/limits.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/client/token.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"
#include "ctl/io/visible.h"
#include "ctl/users/rotation_use.h"

bool user_has_name(const json_t *user, const struct operand *name)
{
    uint8_t decoded[AUTH_NAME_MAX];
    size_t size = 0;

    if (text_percent_decode(field_view(user, "name"), decoded, sizeof decoded, &size) != 0)
        return false;
    return view_equal(view_of(decoded, size), view_of(name->decoded, name->decoded_size));
}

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

/* Release 0.9.0 ignores "ttl". It is the last release that cannot predict a write. */
static void add_ttl_or_exit(struct ctl *ctl, json_t *body)
{
    const struct amount ttl_ms = ctl->args.ttl_ms;

    if (!ttl_ms.is_given)
        return;
    if (ttl_ms.value != 0 && !client_can_predict(&ctl->client))
        errx(EXIT_REFUSED, "a leader of release 0.9.0 or earlier cannot issue a token with -ttl: upgrade all members");
    json_object_set_new(body, "ttl", json_integer((json_int_t)((ttl_ms.value + 999) / 1000)));
}

static bool is_rotating(const json_t *response)
{
    return field_number(response, "tokens") > 1;
}

/* Returns "" if the token does not expire. */
static struct when_words expiry_of_new_token(const json_t *response)
{
    return when_with_zone(field_text(response, is_rotating(response) ? "new_token_expires" : "expires"));
}

/* A member of release 0.9.0 may have become the leader since add_ttl_or_exit. */
static bool has_ignored_ttl(const struct arguments *args, const json_t *response)
{
    return args->ttl_ms.value != 0 && expiry_of_new_token(response).text[0] == '\0';
}

static void remove_token_file(const struct arguments *args)
{
    if (args->out != NULL)
        (void)remove(args->out);
}

static void report_expiry(const json_t *response)
{
    const struct when_words expiry = expiry_of_new_token(response);

    if (expiry.text[0] != '\0')
        warnx("the %s expires at %s", is_rotating(response) ? "new token" : "token", expiry.text);
}

/* The file of -out is made first: a token that cannot be saved would be lost. The caller owns the
 * response. */
static json_t *make_token_or_exit(struct ctl *ctl, json_t *body)
{
    add_ttl_or_exit(ctl, body);
    const int file = ctl->args.out != NULL ? token_file_create(ctl->args.out) : -1;
    const enum outcome outcome = post(ctl, body, "?");

    if (outcome != OUTCOME_DONE)
        remove_token_file(&ctl->args);
    if (outcome == OUTCOME_UNKNOWN)
        warnx("no token was received: if user list shows the change, revert it (user remove, or rotate -cancel)");
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    json_t *response = report(ctl);
    if (has_ignored_ttl(&ctl->args, response)) {
        remove_token_file(&ctl->args);
        errx(EXIT_REFUSED, "the leader ignored -ttl, so the token was discarded: revert the change (user remove, or "
                           "rotate -cancel), and upgrade all members");
    }
    hand_over_token(&ctl->args, response, file);
    report_expiry(response);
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

static void offer_finish(const struct arguments *args, const json_t *response)
{
    const char *name = field_text(response, "name");
    const struct when_words expiry = when_with_zone(field_text(response, "expires"));
    bytes_auto_t word = {.limit = BYTES_NO_LIMIT};

    if (name[0] == '-')
        bytes_append_text(&word, "-- ");
    shell_quote(&word, name);
    warnx("the old token is valid until %s%syou run: %s user rotate -finish %.*s", expiry.text,
          expiry.text[0] != '\0' ? ", or until " : "", args->invocation, (int)word.size, word.data);
}

int run_user_rotate(struct ctl *ctl)
{
    if (ctl->args.finish + ctl->args.cancel + (ctl->args.out != NULL) > 1)
        errx(EXIT_USAGE, "user rotate takes only one of -out, -finish and -cancel");
    if ((ctl->args.finish || ctl->args.cancel) && ctl->args.ttl_ms.is_given)
        errx(EXIT_USAGE, "-ttl applies to a new token, and -finish and -cancel issue none");
    json_auto_t *body = body_of_operands(&ctl->args);

    if (ctl->args.finish || ctl->args.cancel) {
        rotation_require_unused_token(ctl);
        json_object_set_new(body, ctl->args.finish ? "finish" : "cancel", json_true());
        json_decref(change_or_exit(ctl, body));
        return EXIT_DONE;
    }
    json_auto_t *response = make_token_or_exit(ctl, body);
    if (is_rotating(response))
        offer_finish(&ctl->args, response);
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
