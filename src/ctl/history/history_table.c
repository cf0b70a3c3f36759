/* The table of the subcommand history: revision, time, user, client, and what happened. */
#include "ctl/history/history_table.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/io/diff.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/key_sets/preview.h"
#include "ctl/limits.h"
#include "wire/base64.h"
#include "wire/key.h"

#define TIME_WIDTH 19

/* The counts of a summary, which are also the words for them. */
static const char *const verbs[] = {"created", "changed", "deleted", "expired"};

/* ---- a revision ---- */

static long count_changes(const json_t *summary)
{
    long count = 0;

    for (size_t i = 0; i < countof(verbs); i++)
        count += field_number(summary, verbs[i]);
    return count;
}

/* "deleted a", or "created 2 keys, deleted 1 key: a, ...". */
static void print_summary(const json_t *summary)
{
    const bool has_many = count_changes(summary) > 1;
    const char *separator = "";

    for (size_t i = 0; i < countof(verbs); i++) {
        const long count = field_number(summary, verbs[i]);

        if (count == 0)
            continue;
        printf("%s%s", separator, verbs[i]);
        if (has_many)
            printf(" %ld %s", count, output_keys_word(count));
        separator = ", ";
    }
    fputs(has_many ? ": " : " ", stdout);
    visible_print_text(field_text(summary, "key"));
    puts(has_many ? ", ..." : "");
}

/* ---- a change ---- */

static const char *verb_of(const json_t *change)
{
    if (field_is_true(change, "expired"))
        return "expired";
    if (field_is_true(change, "deleted"))
        return "deleted";
    if (field_exists(change, "previous") || field_is_true(change, "previous_compacted"))
        return "changed";
    return "created";
}

static bool is_binary(const json_t *record)
{
    return field_exists(record, "value_base64");
}

static size_t binary_size(const json_t *record)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    (void)base64_decode(&value, field_view(record, "value_base64"));
    return value.size;
}

static bool keeps_value(const json_t *change)
{
    const json_t *previous = json_object_get(change, "previous");
    const char *name = is_binary(change) ? "value_base64" : "value";

    return json_equal(json_object_get(change, name), json_object_get(previous, name));
}

static bool can_have_diff(const json_t *change)
{
    if (field_is_true(change, "previous_compacted"))
        return false;
    return !is_binary(change) && !is_binary(json_object_get(change, "previous"));
}

static bool is_masked(const struct arguments *args, const json_t *change)
{
    uint8_t decoded[COMMAND_KEY_MAX];
    struct view key = field_view(change, "key");

    (void)key_decode(key, decoded, &key); /* an invalid encoding is examined as it is */
    return preview_masks(args, key);
}

static bool gets_diff(const struct history_table *table, const json_t *change)
{
    return table->args->diff && can_have_diff(change) && !is_masked(table->args, change);
}

/* The history of one key counts as a request for its values. */
static bool shows_values(const struct history_table *table)
{
    return table->rows == HISTORY_OF_KEY || preview_shows_values(table->args);
}

static void print_value(const struct history_table *table, const json_t *change)
{
    const size_t size = field_view(change, "value").size;

    if (keeps_value(change)) {
        fputs(": the same value", stdout);
    } else if (is_binary(change)) {
        printf(": %zu bytes that are not text", binary_size(change));
    } else if (!shows_values(table)) {
        printf(": %zu byte%s", size, size == 1 ? "" : "s");
    } else if (is_masked(table->args, change)) {
        fputs(": " PREVIEW_MASKED, stdout);
    } else if (!gets_diff(table, change)) {
        fputs(": ", stdout);
        preview_print_value(table->args, field_view(change, "value"));
    }
}

/* Follows the verb. */
static void print_key_and_value(const struct history_table *table, const json_t *change)
{
    if (table->rows == HISTORY_OF_KEYS) {
        putchar(' ');
        visible_print_text(field_text(change, "key"));
    }
    if (!field_is_true(change, "deleted"))
        print_value(table, change);
    else if (table->args->diff && is_masked(table->args, change))
        fputs(": " PREVIEW_MASKED, stdout);
    if (field_exists(change, "ttl"))
        printf(", for %ld s", field_number(change, "ttl"));
    putchar('\n');
    if (!gets_diff(table, change))
        return;
    preview_print_diff(table->args,
                       (struct diff_texts){.before = field_view(json_object_get(change, "previous"), "value"),
                                           .after = field_view(change, "value")});
}

static void print_change(const struct history_table *table, const json_t *change)
{
    fputs(verb_of(change), stdout);
    print_key_and_value(table, change);
}

void history_table_print_planned(const struct arguments *args, const json_t *change)
{
    fputs(field_is_true(change, "deleted") ? "delete" : "restore", stdout);
    print_key_and_value(&(struct history_table){.args = args, .rows = HISTORY_OF_KEYS}, change);
}

/* ---- the table ---- */

/* The line of a change has it as the key's ETag, as in a watch. */
static long revision_of(const struct history_table *table, const json_t *row)
{
    return field_number(row, table->rows == HISTORY_SUMMARIES ? "revision" : "etag");
}

static void print_cell(const char *text, int width)
{
    visible_print_text(text);
    printf("%*s  ", width - (int)strlen(text), "");
}

static void print_row(const struct history_table *table, const json_t *row)
{
    const struct when time = when_in_local_time(field_text(row, "time"));

    printf("%*ld  ", table->revision_width, revision_of(table, row));
    print_cell(time.text, TIME_WIDTH);
    print_cell(field_text(row, "user"), table->user_width);
    print_cell(field_text(row, "client"), table->client_width);
    if (table->rows == HISTORY_SUMMARIES)
        print_summary(row);
    else
        print_change(table, row);
}

static void widen(int *width, const char *text)
{
    *width = MAX(*width, (int)strlen(text));
}

static void widen_for(struct history_table *table, const json_t *row)
{
    char revision[sizeof "-9223372036854775808"];

    snprintf(revision, sizeof revision, "%ld", revision_of(table, row));
    widen(&table->revision_width, revision);
    widen(&table->user_width, field_text(row, "user"));
    widen(&table->client_width, field_text(row, "client"));
}

static void print_headings(struct history_table *table)
{
    widen(&table->revision_width, "REVISION");
    widen(&table->user_width, "USER");
    widen(&table->client_width, "CLIENT");
    printf("%*s  %-*s  %-*s  %-*s  WHAT\n", table->revision_width, "REVISION", TIME_WIDTH, "TIME", table->user_width,
           "USER", table->client_width, "CLIENT");
}

void history_table_print(struct history_table *table, const json_t *rows)
{
    const bool is_first_page = table->revision_width == 0;

    if (json_array_size(rows) == 0)
        return;
    for (size_t i = 0; i < json_array_size(rows); i++)
        widen_for(table, json_array_get(rows, i));
    if (is_first_page)
        print_headings(table);
    for (size_t i = 0; i < json_array_size(rows); i++)
        print_row(table, json_array_get(rows, i));
}
