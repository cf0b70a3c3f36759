/* The subcommand undo: a dry run, the question, and then the undo of exactly what was shown. */
#include <ctype.h>
#include <err.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/history/history_table.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/key_names.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"
#include "ctl/io/visible.h"
#include "ctl/key_sets/preview.h"
#include "ctl/key_sets/siblings.h"
#include "ctl/key_sets/undo_offer.h"
#include "ctl/limits.h"
#include "wire/key.h"

struct undoing {
    const struct arguments *args;
    uint64_t revision; /* 0: it takes the prefixes back to `to` */
    struct when to;
    /* It fails if one of their keys has changed after this revision; 0: it does not. */
    long seen;
    /* A leader of 0.9.0 rejects the parameter, so it is sent only once it is needed. */
    bool skips_ttl;
    bool overwrites; /* it may change keys that were written after the dry run */
};

/* A count in a response of /undo, and the list with the first of those keys. */
struct group {
    const char *count, *list;
    const char *verb, *remark;
};

static const struct group restored = {"restored", "restored_keys", "restore", ""};
static const struct group deleted = {"deleted", "deleted_keys", "delete", ""};
static const struct group skipped = {"skipped", "skipped_keys", "skip", " with a TTL or a lease"};
static const struct group left = {"left", "left_keys", "leave", " that another user has changed since"};
static const struct group changed = {"changed", "changed_keys", "cannot undo", " that changed later"};

/* ---- to the user ---- */

static void print_group(const json_t *response, const struct group *group)
{
    const long count = field_number(response, group->count);
    const json_t *keys = json_object_get(response, group->list);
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
static void print_revision(struct client *client, const struct undoing *u)
{
    struct request r = {};
    struct history_table table = {.args = u->args, .rows = HISTORY_SUMMARIES};

    http_set_path(&r.http, "/history/?revision=%" PRIu64 "&summary", u->revision);
    client_request_or_exit(client, &r);
    http_request_clear(&r.http);
    json_auto_t *rows = fields_parse_lines(&client->body);
    history_table_print(&table, rows);
}

static void print_prefixes(const struct arguments *args)
{
    if (args->prefix_count == 0)
        fputs("all keys", stdout);
    for (int i = 0; i < args->prefix_count; i++) {
        struct operand prefix = operand_parse(args->prefixes[i]);

        printf("%s%s", i == 0 ? "" : ", ", prefix.encoded);
        operand_clear(&prefix);
    }
}

static void print_heading(const struct arguments *args, long to)
{
    fputs("Taking ", stdout);
    if (args->by != NULL) {
        fputs("the changes of ", stdout);
        visible_print_text(args->by);
        fputs(" to ", stdout);
    }
    print_prefixes(args);
    printf(" back to revision %ld will\n", to);
}

static void print_diffs(const struct arguments *args, const json_t *plan)
{
    const json_t *changes = json_object_get(plan, "diff");
    const long shown = (long)json_array_size(changes);
    const long rest = field_number(plan, restored.count) + field_number(plan, deleted.count) - shown;

    for (size_t i = 0; i < json_array_size(changes); i++)
        history_table_print_planned(args, json_array_get(changes, i));
    if (rest > 0)
        printf("The differences of %ld more %s are not shown: use a longer prefix to see them.\n", rest,
               output_keys_word(rest));
}

static void print_plan(struct client *client, const struct undoing *u, const json_t *plan)
{
    if (preview_shows_values(u->args))
        print_diffs(u->args, plan);
    if (u->revision != 0) {
        print_revision(client, u);
        printf("The undo of revision %" PRIu64 " will\n", u->revision);
    } else {
        print_heading(u->args, field_number(plan, "to"));
    }
    print_group(plan, &restored);
    print_group(plan, &deleted);
    print_group(plan, &skipped);
    print_group(plan, &left);
    if (field_is_true(plan, "may_fill"))
        puts("The store may then be full, and refuse writes until keys are deleted or -max-db-size is raised.");
}

static void print_result(struct ctl *ctl, const json_t *result)
{
    char done[sizeof "Done:  restored,  deleted,  skipped." + 3 * sizeof "-9223372036854775808"];

    snprintf(done, sizeof done, "Done: %ld restored, %ld deleted, %ld skipped.", field_number(result, restored.count),
             field_number(result, deleted.count), field_number(result, skipped.count));
    undo_offer(ctl, done, field_number(result, "revision"), NULL);
}

[[noreturn]]
static void exit_after_conflict(const struct ctl *ctl, const struct undoing *u)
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
             "nothing was changed, because keys have changed since revision %" PRIu64
             ", where the history begins. %s history -revision %" PRIu64
             " -diff shows the previous values, which you can write again",
             u->revision, ctl->args.invocation, u->revision);
    if (u->revision != 0)
        errx(EXIT_UNMET,
             "nothing was changed, because keys have changed since revision %" PRIu64
             ". %s history KEY shows how; %s undo -prefix PREFIX -to %" PRIu64 " also undoes the later changes",
             u->revision, ctl->args.invocation, ctl->args.invocation, u->revision - 1);
    errx(EXIT_UNMET,
         "nothing was changed, because keys have changed since the dry run: try again, or add -force=changed");
}

/* ---- to the leader ---- */

enum pass { PASS_DRY_RUN, PASS_UNDO };

static enum outcome send_undo(struct client *client, const struct undoing *u, enum pass pass)
{
    struct request r = {.http.method = "POST", .response_ms = UNDO_RESPONSE_MS, .at_most_once = pass == PASS_UNDO};

    if (u->revision != 0)
        http_set_path(&r.http, "/undo?revision=%" PRIu64, u->revision);
    else
        http_set_path(&r.http, "/undo?to=%s%s", u->to.text, u->args->prefix_count == 0 ? "&all" : "");
    operand_add_prefixes(u->args, &r.http);
    operand_add_parameter(&r.http, "by", u->args->by);
    if (u->seen != 0)
        http_add_to_path(&r.http, "&seen=%ld", u->seen);
    if (u->args->include_ttl)
        http_add_to_path(&r.http, "&include-ttl");
    if (u->skips_ttl)
        http_add_to_path(&r.http, "&skip-ttl");
    if (pass == PASS_DRY_RUN)
        http_add_to_path(&r.http, "&dry-run%s", preview_shows_values(u->args) ? "&diff" : "");
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    return outcome;
}

/* ---- objections ---- */

/* `revision` 0: at present. */
static bool lacks_keys(struct client *client, const struct operand *prefix, long revision)
{
    struct request r = {.http.wants = WANTS_TEXT};

    http_set_path(&r.http, "/db/?prefix=%s&limit=1", prefix->encoded);
    if (revision != 0)
        http_add_to_path(&r.http, "&at=%ld", revision);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    return outcome == OUTCOME_DONE && client->body.size == 0;
}

/* A misspelt prefix, too, is as it was. */
static void check_empty_prefixes(struct ctl *ctl, const json_t *plan)
{
    struct key_names empty = {};

    for (int i = 0; i < ctl->args.prefix_count; i++) {
        struct operand prefix = operand_parse(ctl->args.prefixes[i]);

        if (lacks_keys(&ctl->client, &prefix, field_number(plan, "to")) && lacks_keys(&ctl->client, &prefix, 0))
            key_names_add(&empty, view_of(prefix.decoded, prefix.decoded_size));
        operand_clear(&prefix);
    }
    if (empty.count > 0)
        consent_object_unless_forced(&ctl->args, PROBLEM_EMPTY,
                                     "no key begins with %s, either now or at that revision: check the prefix, choose "
                                     "an earlier revision",
                                     empty.text);
}

/* The user who names both app and app-dev/ wants both. */
static bool has_longer_prefix(const struct arguments *args, const struct siblings *siblings, struct view key)
{
    bool is_found = false;

    for (int i = 0; i < args->prefix_count && !is_found; i++) {
        struct operand other = operand_parse(args->prefixes[i]);

        is_found = other.decoded_size > siblings->prefix->decoded_size &&
                   view_starts_with(key, view_of(other.decoded, other.decoded_size));
        operand_clear(&other);
    }
    return is_found;
}

static void note_group(const struct arguments *args, struct siblings *siblings, const json_t *keys)
{
    uint8_t decoded[COMMAND_KEY_MAX];

    for (size_t i = 0; i < json_array_size(keys); i++) {
        struct view key = view_of_text(field_text_at(keys, i));

        (void)key_decode(key, decoded, &key);
        if (!has_longer_prefix(args, siblings, key))
            siblings_note_changed(siblings, key);
    }
}

/* A plan names only its first keys, so the siblings get a dry run of their own. */
static void note_changed_siblings(struct ctl *ctl, const struct undoing *u, struct siblings *siblings, unsigned next)
{
    bytes_auto_t longer = {.limit = BYTES_NO_LIMIT};
    struct arguments args = ctl->args;
    struct undoing part = *u;

    bytes_printf(&longer, "%s%%%02X", siblings->prefix->encoded, next);
    bytes_append_char(&longer, '\0');
    args.prefixes = (const char *[]){(const char *)longer.data};
    args.prefix_count = 1;
    args.diff = args.show_secrets = false;
    part.args = &args;
    const enum outcome outcome = send_undo(&ctl->client, &part, PASS_DRY_RUN);
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);

    json_auto_t *plan = fields_parse(&ctl->client.body);
    note_group(&ctl->args, siblings, json_object_get(plan, restored.list));
    note_group(&ctl->args, siblings, json_object_get(plan, deleted.list));
}

static void check_siblings(struct ctl *ctl, const struct undoing *u, long to, const struct operand *prefix)
{
    struct siblings siblings = {.prefix = prefix};

    siblings_note_listing(&siblings, &ctl->client, to, siblings_note);
    siblings_note_listing(&siblings, &ctl->client, 0, siblings_note);
    for (unsigned next = 0; next < countof(siblings.continues_with); next++)
        if (siblings.continues_with[next])
            note_changed_siblings(ctl, u, &siblings, next);
    siblings_object(&siblings, &ctl->args);
}

static void raise_objections(struct ctl *ctl, const struct undoing *u, const json_t *plan)
{
    const struct arguments *args = &ctl->args;

    if (field_number(plan, skipped.count) > 0 && !args->skip_ttl)
        consent_object("this skips keys with a TTL or a lease, such as %s. Add -skip-ttl to accept that%s",
                       field_text_at(json_object_get(plan, skipped.list), 0),
                       args->include_ttl ? ": a lease cannot be restored" : ", or -include-ttl");
    for (int i = 0; i < args->prefix_count; i++) {
        struct operand prefix = operand_parse(args->prefixes[i]);

        check_siblings(ctl, u, field_number(plan, "to"), &prefix);
        operand_clear(&prefix);
    }
    check_empty_prefixes(ctl, plan);
}

[[noreturn]]
static void exit_without_work(struct ctl *ctl, const struct undoing *u, const json_t *plan)
{
    if (!ctl->args.json) {
        print_group(plan, &skipped);
        print_group(plan, &left);
    }
    raise_objections(ctl, u, plan);
    consent_exit_if_objected();
    if (field_number(plan, left.count) > 0)
        errx(EXIT_UNMET,
             "nothing was changed: -by does not undo other users' changes; to undo them too, use -prefix without -by");
    if (field_number(plan, skipped.count) > 0 && u->revision != 0)
        errx(EXIT_UNMET, "nothing was changed: an undo skips all of these keys");
    if (u->args->by != NULL)
        errx(EXIT_UNMET,
             "nothing was changed: none of these keys differs because of a change by that user after revision %ld; "
             "raftctl history -user lists the changes of a user",
             field_number(plan, "to"));
    if (u->revision != 0)
        errx(EXIT_UNMET, "revision %" PRIu64 " changed no keys: raftctl history lists the revisions that did",
             u->revision);
    if (when_is_future(&u->to))
        errx(EXIT_UNMET, "nothing was changed, because -to is in the future: for an earlier day, give its date");
    if (!ctl->args.json)
        printf("Nothing to undo: the keys are as they were at revision %ld.\n", field_number(plan, "to"));
    output_flush();
    exit(EXIT_DONE);
}

/* ---- an undo that goes back further than the history ---- */

/* The file name has the revision or the time, so that it replaces no other backup. */
static void end_command(struct bytes *out, const char *before)
{
    bytes_append_text(out, " before-");
    for (const char *c = before; *c != '\0'; c++)
        if (isalnum((unsigned char)*c))
            bytes_append_char(out, *c);
    bytes_append_text(out, ".dump\n");
}

/* If `count` is 0, the user must fill in the prefix. */
static void append_restores(struct bytes *text, const struct arguments *args, const char *before,
                            const struct operand *prefixes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        bytes_printf(text, "  %s restore ", args->invocation);
        operand_quote_prefix(text, &prefixes[i]);
        end_command(text, before);
    }
    if (count == 0) {
        bytes_printf(text, "  %s restore -prefix PREFIX", args->invocation);
        end_command(text, before);
        bytes_append_text(text, "Replace PREFIX with the prefix of the keys, which is no longer known. With -all "
                                "-dry-run instead of -prefix, restore shows all keys that differ.\n");
    }
}

/* Indented commands can be pasted as they are, but this one lacks its directory. */
static void append_archive_advice(struct bytes *text, const char *before)
{
    bytes_append_text(text, "If the cluster has an archive, raftctl history -archive DIR shows the changes. Reading "
                            "an archive usually needs root on its machine. For a backup of the exact moment, replace "
                            "the first command below by: raftctl backup -archive DIR -before ");
    shell_quote(text, before);
    end_command(text, before);
}

static bool lacks_admin_permission(struct client *client)
{
    if (client_request(client, &(struct request){.http.path = "/user"}) != OUTCOME_DONE)
        return false;
    json_auto_t *user = fields_parse(&client->body);
    return json_is_false(json_object_get(user, "admin"));
}

/* Prints the commands that restore the prefixes from a backup older than `before`. */
static void print_restore_commands(struct ctl *ctl, const char *before, const struct operand *prefixes, size_t count)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    append_archive_advice(&text, before);
    if (lacks_admin_permission(&ctl->client))
        bytes_append_text(&text, "You need an administrator to download a backup, which has all keys. To restore a "
                                 "prefix from it, permission to read and write that prefix is enough.\n");
    bytes_append_text(&text, "A scheduled backup may contain these keys. To download it and restore them:\n");
    bytes_printf(&text, "  %s backup -before ", ctl->args.invocation);
    shell_quote(&text, before);
    end_command(&text, before);
    append_restores(&text, &ctl->args, before, prefixes, count);
    fwrite(text.data, 1, text.size, stderr);
}

static struct when when_of_revision(uint64_t revision)
{
    struct when when = {.text = ""};

    snprintf(when.text, sizeof when.text, "%" PRIu64, revision);
    return when;
}

/* The value for backup -before. A backup that has exactly the revision of -to is suitable too. */
static struct when backup_bound_of(struct when to)
{
    uint64_t revision = 0;

    if (text_u64(to.text, INT64_MAX, &revision) != 0)
        return to;
    return when_of_revision(revision + 1);
}

/* Without -prefix and -all it is not known which keys the user of -by has changed. */
static void print_way_back(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    const size_t count = args->all ? 1 : (size_t)args->prefix_count;
    struct operand *prefixes = xcalloc(count + 1, sizeof *prefixes);

    if (args->by != NULL)
        warnx("a backup does not record who changed a key: the commands below undo the changes of all users");
    for (size_t i = 0; i < count; i++)
        prefixes[i] = operand_parse(args->all ? "" : args->prefixes[i]);
    print_restore_commands(ctl, backup_bound_of(args->to).text, prefixes, count);
    for (size_t i = 0; i < count; i++)
        operand_clear(&prefixes[i]);
    free(prefixes);
}

[[noreturn]]
static void exit_below_compact_revision(struct ctl *ctl, const struct undoing *u)
{
    warnx("%s", ctl->client.response.why.text);
    if (u->revision != 0)
        print_restore_commands(ctl, when_of_revision(u->revision).text, NULL, 0);
    else
        print_way_back(ctl);
    exit(EXIT_REFUSED);
}

/* ---- the undo ---- */

/* The caller owns the response. With -json it has been printed. */
static json_t *ask(struct ctl *ctl, struct undoing *u, enum pass pass)
{
    struct client *client = &ctl->client;
    const bool may_skip = pass == PASS_DRY_RUN || u->args->skip_ttl; /* the preview shows them */
    enum outcome outcome = send_undo(client, u, pass);

    if (may_skip && strcmp(client->response.code, "has_ttl") == 0) {
        u->skips_ttl = true;
        outcome = send_undo(client, u, pass);
    }
    if (client->response.status == HTTP_CONFLICT && strcmp(client->response.code, "changed") == 0)
        exit_after_conflict(ctl, u);
    if (client->response.status == HTTP_GONE)
        exit_below_compact_revision(ctl, u);
    if (outcome == OUTCOME_UNKNOWN)
        errx(EXIT_UNKNOWN, "the outcome is unknown: %s; raftctl history shows whether the undo has taken place",
             client->response.why.text);
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);

    json_t *response = fields_parse(&client->body);
    if (!field_exists(response, restored.count))
        errx(pass == PASS_UNDO ? EXIT_UNKNOWN : EXIT_NOT_APPLIED, "the response is malformed: see raftctl history");
    if (ctl->args.json)
        output_write(&client->body);
    return response;
}

static bool changes_keys(const json_t *response)
{
    return field_number(response, restored.count) > 0 || field_number(response, deleted.count) > 0;
}

/* Binds the undo of a prefix to what the dry run has shown. That of a revision needs nothing: it
 * fails anyway if one of its keys has changed. */
static void bind_to_plan(struct undoing *u, const json_t *plan)
{
    if (u->revision != 0)
        return;
    snprintf(u->to.text, sizeof u->to.text, "%ld", field_number(plan, "to"));
    if (!u->overwrites)
        u->seen = field_number(plan, "revision");
}

static void show_dry_run(struct ctl *ctl, struct undoing *u)
{
    if (!ctl->args.json)
        when_print_understood(&u->to);
    output_flush();
    json_auto_t *plan = ask(ctl, u, PASS_DRY_RUN);
    if (!changes_keys(plan))
        exit_without_work(ctl, u, plan);
    if (!ctl->args.json)
        print_plan(&ctl->client, u, plan);
    raise_objections(ctl, u, plan);
    if (field_number(plan, left.count) > 0)
        consent_object_unless_forced(&ctl->args, PROBLEM_INCOMPLETE,
                                     "this leaves keys that another user has changed since, such as %s. To undo them "
                                     "too, use -prefix without -by",
                                     field_text_at(json_object_get(plan, left.list), 0));
    bind_to_plan(u, plan);
}

static int run_undo(struct ctl *ctl, struct undoing *u)
{
    show_dry_run(ctl, u);
    consent_confirm_or_exit(&ctl->args, "Undo");

    json_auto_t *result = ask(ctl, u, PASS_UNDO);
    if (ctl->args.json)
        return EXIT_DONE;
    /* With -force another client may have done it meanwhile, and "revision" is then that one's. */
    if (changes_keys(result))
        print_result(ctl, result);
    else
        puts("Nothing was left to undo.");
    return EXIT_DONE;
}

int run_undo_revision(struct ctl *ctl)
{
    const char *operand = ctl->args.operands[0];
    struct undoing u = {.args = &ctl->args};

    if (text_u64(operand, INT64_MAX, &u.revision) != 0 || u.revision == 0)
        errx(EXIT_USAGE, "undo takes a revision, as raftctl history shows it, or -prefix and -to; not \"%s\"", operand);
    return run_undo(ctl, &u);
}

int run_undo_prefix(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;

    if (args->prefix == NULL && !args->all && args->by == NULL)
        errx(EXIT_USAGE, "undo takes a revision, as raftctl history shows it, or -prefix and -to");
    if (args->to.text[0] == '\0')
        errx(EXIT_USAGE, "specify the time or revision to return to, as in -to 10m or -to 4711");
    if (args->prefix != NULL) {
        struct operand last = operand_parse_prefix(args); /* refuses "", and -all beside it */

        operand_clear(&last);
    }
    return run_undo(
        ctl, &(struct undoing){.args = args, .to = args->to, .overwrites = consent_is_forced(args, PROBLEM_CHANGED)});
}
