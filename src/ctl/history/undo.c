/* The subcommand undo: a dry run, the question, and then the undo of exactly what was shown. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "ctl/args/confirm.h"
#include "ctl/args/operand.h"
#include "ctl/backup/way_back.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/history/history_table.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

struct undoing {
    uint64_t revision; /* 0: it takes the prefix back to `to` */
    struct operand prefix;
    struct when to;
    long seen; /* it fails if a key of the prefix has changed after this revision; 0: it does not */
};

/* A count in an answer of /undo, and the list with the first of those keys. */
struct group {
    const char *count, *list;
    const char *verb, *remark;
};

static const struct group restored = {"restored", "restored_keys", "restore", ""};
static const struct group deleted = {"deleted", "deleted_keys", "delete", ""};
static const struct group skipped = {"skipped", "skipped_keys", "skip", " with a time to live or a lease"};
static const struct group changed = {"changed", "changed_keys", "cannot undo", " that changed later"};

/* ---- to the user ---- */

static void print_group(const json_t *answer, const struct group *group)
{
    const long count = field_number(answer, group->count);
    const json_t *keys = json_object_get(answer, group->list);
    size_t named = 0;

    if (count == 0)
        return;
    printf("  %s %ld %s%s", group->verb, count, output_keys_word(count), group->remark);
    while (named < UNDO_PRINTED_KEYS_MAX && json_is_string(json_array_get(keys, named))) {
        fputs(named == 0 ? ": " : ", ", stdout);
        visible_print_text(json_string_value(json_array_get(keys, named)));
        named++;
    }
    puts(named > 0 && (long)named < count ? ", ..." : "");
}

/* The revision's row of the history lets the user notice a mistyped number. */
static void print_revision(struct client *client, uint64_t revision)
{
    struct request r = {.at_most_once = false};
    struct history_table table = {.rows = HISTORY_SUMMARIES};

    http_set_path(&r.http, "/history/?revision=%" PRIu64 "&summary", revision);
    client_ask_or_exit(client, &r);
    http_request_clear(&r.http);
    json_auto_t *rows = fields_parse_lines(&client->body);
    history_table_print(&table, rows);
}

static void print_plan(struct client *client, const struct undoing *u, const json_t *plan)
{
    if (u->revision != 0) {
        print_revision(client, u->revision);
        printf("The undo of revision %" PRIu64 " will\n", u->revision);
    } else {
        printf("Taking %s back to revision %ld will\n", u->prefix.decoded_size > 0 ? u->prefix.encoded : "all keys",
               field_number(plan, "to"));
    }
    print_group(plan, &restored);
    print_group(plan, &deleted);
    print_group(plan, &skipped);
}

static void print_result(const json_t *result)
{
    const long revision = field_number(result, "revision");

    printf("Done: %ld restored, %ld deleted, %ld skipped. To take this back: raftctl undo %ld\n",
           field_number(result, restored.count), field_number(result, deleted.count),
           field_number(result, skipped.count), revision);
}

static _Noreturn void exit_after_conflict(const struct ctl *ctl, const struct undoing *u)
{
    json_t *refusal = fields_parse(&ctl->client.body);
    const bool reaches_before = field_exists(refusal, "to");

    if (ctl->args.json)
        output_write(&ctl->client.body);
    else
        print_group(refusal, &changed);
    json_decref(refusal);
    output_flush();
    if (u->revision != 0 && !reaches_before)
        errx(EXIT_UNMET,
             "nothing was changed, because keys have changed since revision %" PRIu64 ", with which the history "
             "begins. raftctl history -revision %" PRIu64 " -diff shows the values before it, to be written again",
             u->revision, u->revision);
    if (u->revision != 0)
        errx(EXIT_UNMET,
             "nothing was changed, because keys have changed since revision %" PRIu64 ". raftctl history KEY shows "
             "how; raftctl undo -prefix PREFIX -to %" PRIu64 " takes later changes back, too",
             u->revision, u->revision - 1);
    errx(EXIT_UNMET, "nothing was changed, because keys have changed since the dry run: try again, or with -force");
}

static _Noreturn void exit_without_work(const struct ctl *ctl, const struct undoing *u, const json_t *plan)
{
    if (field_number(plan, skipped.count) > 0) {
        if (!ctl->args.json)
            print_group(plan, &skipped);
        output_flush();
        errx(EXIT_UNMET, "nothing was changed: an undo skips all of these keys");
    }
    if (u->revision != 0)
        errx(EXIT_UNMET, "revision %" PRIu64 " has changed no key: raftctl history lists those that have", u->revision);
    if (!ctl->args.json)
        printf("Nothing to undo: the keys are as they were at revision %ld.\n", field_number(plan, "to"));
    output_flush();
    exit(EXIT_DONE);
}

static _Noreturn void exit_below_floor(const struct ctl *ctl, const struct undoing *u)
{
    warnx("%s", ctl->client.answer.why.text);
    if (u->revision != 0)
        way_back_print_for_revision(&ctl->args, u->revision);
    else
        way_back_print_for_prefixes(&ctl->args, &u->prefix, 1);
    exit(EXIT_REFUSED);
}

/* ---- to the leader ---- */

static struct request request_of(const struct undoing *u)
{
    struct request r = {.http.method = "POST", .answer_ms = UNDO_ANSWER_MS};

    if (u->revision != 0)
        http_set_path(&r.http, "/undo?revision=%" PRIu64, u->revision);
    else if (u->prefix.decoded_size > 0)
        http_set_path(&r.http, "/undo?prefix=%s&to=%s", u->prefix.encoded, u->to.text);
    else
        http_set_path(&r.http, "/undo?prefix=&all&to=%s", u->to.text);
    if (u->seen != 0)
        http_add_to_path(&r.http, "&seen=%ld", u->seen);
    return r;
}

/* The caller owns the answer. With -json it has been printed. */
static json_t *ask(struct ctl *ctl, const struct undoing *u, const struct request *r)
{
    struct client *client = &ctl->client;
    const enum outcome outcome = client_ask(client, r);

    if (client->answer.status == HTTP_CONFLICT && strcmp(client->answer.code, "changed") == 0)
        exit_after_conflict(ctl, u);
    if (client->answer.status == HTTP_GONE)
        exit_below_floor(ctl, u);
    if (outcome == OUTCOME_UNKNOWN)
        errx(EXIT_UNKNOWN, "the outcome is unknown: %s; raftctl history shows whether the undo has taken place",
             client->answer.why.text);
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);

    json_t *answer = fields_parse(&client->body);
    if (!field_exists(answer, restored.count))
        errx(r->at_most_once ? EXIT_UNKNOWN : EXIT_NOT_APPLIED, "the answer is damaged: see raftctl history");
    if (ctl->args.json)
        output_write(&client->body);
    return answer;
}

static bool changes_keys(const json_t *answer)
{
    return field_number(answer, restored.count) > 0 || field_number(answer, deleted.count) > 0;
}

/* Binds the undo of a prefix to what the dry run has shown. That of a revision needs nothing: it
 * fails anyway if one of its keys has changed. */
static void bind_to_plan(const struct arguments *args, struct undoing *u, const json_t *plan)
{
    if (u->revision != 0)
        return;
    snprintf(u->to.text, sizeof u->to.text, "%ld", field_number(plan, "to"));
    if (!args->force)
        u->seen = field_number(plan, "revision");
}

static void show_dry_run(struct ctl *ctl, struct undoing *u)
{
    struct request dry_run = request_of(u);

    if (!ctl->args.json)
        when_print_understood(&u->to);
    http_add_to_path(&dry_run.http, "&dry-run");
    json_auto_t *plan = ask(ctl, u, &dry_run);
    http_request_clear(&dry_run.http);
    if (!changes_keys(plan))
        exit_without_work(ctl, u, plan);
    if (!ctl->args.json)
        print_plan(&ctl->client, u, plan);
    bind_to_plan(&ctl->args, u, plan);
}

static int run_undo(struct ctl *ctl, struct undoing *u)
{
    show_dry_run(ctl, u);
    confirm_or_exit(&ctl->args, "Undo");

    struct request request = request_of(u);
    request.at_most_once = true;
    json_auto_t *result = ask(ctl, u, &request);
    http_request_clear(&request.http);
    if (ctl->args.json)
        return EXIT_DONE;
    /* With -force another client may have done it meanwhile, and "revision" is then that one's. */
    if (changes_keys(result))
        print_result(result);
    else
        puts("Nothing was left to undo.");
    return EXIT_DONE;
}

int run_undo_revision(struct ctl *ctl)
{
    const char *operand = ctl->args.operands[0];
    struct undoing u = {0};

    if (text_u64(operand, INT64_MAX, &u.revision) != 0 || u.revision == 0)
        errx(EXIT_USAGE, "undo takes a revision, as raftctl history shows it, or -prefix and -to; not \"%s\"", operand);
    return run_undo(ctl, &u);
}

int run_undo_prefix(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;

    if (args->prefix == NULL && !args->all)
        errx(EXIT_USAGE, "undo takes a revision, as raftctl history shows it, or -prefix and -to");
    if (args->to.text[0] == '\0')
        errx(EXIT_USAGE, "say how far to go back, as in -to 10m or -to 4711");

    struct undoing u = {.prefix = operand_parse_prefix(args), .to = args->to};
    const int status = run_undo(ctl, &u);
    operand_clear(&u.prefix);
    return status;
}
