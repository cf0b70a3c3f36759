/* The subcommand history: asks for the changes page by page, the newest first. The pages come from
 * the cluster, or in the same form from an archive. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/history/archive_search.h"
#include "ctl/history/history_table.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"

struct history {
    const struct arguments *args;
    struct operand subject; /* the key, if there is one */
    struct history_table table;
    struct archive_search *search;     /* NULL without -archive */
    char before[ARGUMENT_BEFORE_SIZE]; /* where the next page begins; "": at the newest change */
    uint64_t row_count;                /* that have been printed */
};

static enum history_rows rows_for(const struct arguments *args)
{
    if (args->operand_count > 0)
        return HISTORY_OF_KEY;
    if (args->diff || args->revision != 0)
        return HISTORY_OF_KEYS;
    return HISTORY_SUMMARIES;
}

static const char *subject_of(const struct arguments *args)
{
    if (args->operand_count > 0 && args->prefix != NULL)
        errx(EXIT_USAGE, "history takes a key or -prefix, not both");
    return args->operand_count > 0 ? args->operands[0] : "";
}

static void set_path(const struct history *h, uint64_t rows, struct http_request *r)
{
    switch (h->table.rows) {
    case HISTORY_OF_KEY:
        http_set_path(r, "/history/%s?previous", h->subject.encoded);
        break;
    case HISTORY_OF_KEYS:
        http_set_path(r, "/history/?previous");
        break;
    case HISTORY_SUMMARIES:
        http_set_path(r, "/history/?summary");
        break;
    }
    operand_add_prefixes(h->args, r);
    operand_add_parameter(r, "since", h->args->since.text);
    operand_add_parameter(r, "until", h->args->until.text);
    operand_add_parameter(r, "user", h->args->user);
    operand_add_parameter(r, "kind", h->args->kind);
    http_add_to_path(r, "&limit=%" PRIu64, rows);
    if (h->args->revision != 0)
        http_add_to_path(r, "&revision=%" PRIu64, h->args->revision);
    if (h->before[0] != '\0')
        http_add_to_path(r, "&before=%s", h->before);
}

/* Removes the last line if it names the next page. Returns whether it does. */
static bool take_next(struct history *h, json_t *lines)
{
    const size_t count = json_array_size(lines);

    if (count == 0 || !field_has_text(json_array_get(lines, count - 1), "next"))
        return false;
    snprintf(h->before, sizeof h->before, "%s", field_text(json_array_get(lines, count - 1), "next"));
    json_array_remove(lines, count - 1);
    return true;
}

static void print_as_json(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_dumpf(json_array_get(rows, i), stdout, JSON_COMPACT);
        putchar('\n');
    }
}

static const struct bytes *request_page(const struct history *h, struct client *client, uint64_t rows)
{
    struct request r = {.is_part = h->before[0] != '\0'};

    set_path(h, rows, &r.http);
    client_request_or_exit(client, &r);
    http_request_clear(&r.http);
    return &client->body;
}

/* Returns whether there may be older changes. A page of a search may be short, or empty. */
static bool print_page(struct history *h, struct client *client, uint64_t rows)
{
    const struct bytes *page = h->search != NULL ? archive_search_page(h->search, rows) : request_page(h, client, rows);
    json_auto_t *lines = fields_parse_lines(page);

    if (lines == NULL)
        errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
    const bool has_more = take_next(h, lines);
    if (h->args->json)
        print_as_json(lines);
    else
        history_table_print(&h->table, lines);
    output_flush();
    h->row_count += json_array_size(lines);
    return has_more;
}

static void warn_of_no_changes(const struct history *h)
{
    const char *source = h->search != NULL ? "the archive" : "the retained history";

    if (h->args->since.text[0] != '\0' || h->args->until.text[0] != '\0')
        warnx("no matching change in that period in %s", source);
    else if (h->table.rows == HISTORY_OF_KEY)
        warnx("no matching change of this key in %s; for all keys with this prefix, use -prefix %s", source,
              h->subject.encoded);
    else
        warnx("no matching change in %s", source);
}

/* Both times are in UTC and have one form, so they compare as texts. No -since is before all. */
static bool is_before_compact_revision(const struct when *since, const json_t *history)
{
    uint64_t revision = 0;

    if (text_u64(since->text, INT64_MAX, &revision) == 0)
        return revision < (uint64_t)field_number(history, "floor");
    return strcmp(since->text, field_text(history, "floor_time")) < 0;
}

/* Else the user takes a change that the history has lost for one that has not happened. Returns
 * whether it has warned. */
static bool warn_if_cut(struct ctl *ctl, const struct when *since)
{
    struct client *client = &ctl->client;

    if (client_request(client, &(struct request){.http.path = "/status"}) != OUTCOME_DONE)
        return false;
    json_auto_t *status = fields_parse(&client->body);
    const json_t *history = json_object_get(status, "history");

    if (!field_has_text(history, "floor_time") || !is_before_compact_revision(since, history))
        return false;
    warnx("the history begins with revision %ld of %s. For older keys, %s undo -prefix PREFIX -to WHEN shows how "
          "to restore from a backup. If the cluster has an archive, add -archive DIR to search that",
          field_number(history, "floor"), when_with_zone(field_text(history, "floor_time")).text, ctl->args.invocation);
    return true;
}

int run_history(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    const uint64_t limit = args->limit != 0 ? args->limit : HISTORY_DEFAULT_ROWS;
    struct history h = {
        .args = args,
        .subject = operand_parse(subject_of(args)),
        .table = {.args = args, .rows = rows_for(args)},
    };
    bool has_more = true;
    struct search_faults faults = {};

    if (args->cluster != 0 && args->archive == NULL)
        errx(EXIT_USAGE, "history takes -cluster only with -archive");
    if (args->archive != NULL)
        h.search = archive_search_open(args, h.table.rows, limit);
    if (args->before.position != NULL)
        snprintf(h.before, sizeof h.before, "%s", args->before.position);
    while (has_more && h.row_count < limit)
        has_more = print_page(&h, &ctl->client, MIN(limit - h.row_count, HISTORY_PAGE_ROWS));
    if (h.row_count == 0)
        warn_of_no_changes(&h);
    if (h.search != NULL)
        faults = archive_search_close(h.search);
    else if (!has_more && args->revision == 0 && (h.row_count == 0 || args->since.text[0] != '\0'))
        faults.has_gap = warn_if_cut(ctl, &args->since);
    if (has_more && args->json)
        printf("{\"next\":\"%s\"}\n", h.before);
    else if (has_more)
        warnx("there %s more: add -before %s, or a greater -limit", strchr(h.before, '.') != NULL ? "are" : "may be",
              h.before);
    operand_clear(&h.subject);
    if (faults.has_corruption)
        return EXIT_REFUSED;
    if (h.row_count == 0)
        return EXIT_UNMET;
    if (!faults.has_gap || consent_is_forced(args, PROBLEM_INCOMPLETE))
        return EXIT_DONE;
    warnx("changes of that period are missing: give a later -since, or add -force=incomplete");
    return EXIT_REFUSED;
}
