#include "ctl/history/archive_search.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/history/search_query.h"
#include "ctl/history/search_rows.h"
#include "ctl/history/timeline.h"
#include "ctl/io/spool.h"
#include "ctl/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"

struct archive_search {
    struct timeline timeline;
    struct search_query query;
    uint64_t remaining; /* rows until the limit */

    struct search_rows batch;
    size_t taken;       /* rows of the batch */
    struct spool spool; /* the batch's records from a base backup */

    /* The revision of the last row, and how many of its changes have been passed. */
    uint64_t revision, passed;
    uint64_t unknown_previous; /* rows whose previous record the archive lacks */
    struct change_line previous;
    struct bytes page;
};

struct archive_search *archive_search_open(const struct arguments *args, enum history_rows form, uint64_t limit)
{
    struct archive_search *s = xcalloc(1, sizeof *s);

    timeline_open(&s->timeline, args->archive, args->cluster);
    search_query_init(&s->query, args, &s->timeline);
    search_rows_init(&s->batch, &s->timeline, &s->query, form == HISTORY_SUMMARIES ? ROW_OF_REVISION : ROW_OF_CHANGE);
    s->remaining = limit;
    s->revision = s->query.revisions.last;
    s->passed = s->query.passed;
    spool_open(&s->spool);
    change_line_init(&s->previous);
    bytes_init(&s->page, BYTES_NO_LIMIT);
    return s;
}

/* ---- lines ---- */

static void append_origin(struct bytes *out, const struct change_line *change)
{
    jsonl_append_origin(out,
                        &(struct origin){.time_ms = change->time_ms, .user = change->user, .client = change->client});
}

static void append_value(struct bytes *out, const struct record *r)
{
    jsonl_append_value(out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
}

static void append_revision(struct archive_search *s, const struct search_row *row)
{
    const struct change_line *change = &s->timeline.scan.change;

    archive_scan_load(&s->timeline.scan, row->place);
    bytes_printf(&s->page, "{\"revision\":%" PRIu64, row->revision);
    append_origin(&s->page, change);
    for (enum change_kind kind = CHANGE_CREATED; kind < CHANGE_KINDS; kind++)
        bytes_printf(&s->page, ",\"%s\":%" PRIu32, change_kind_names[kind], row->counts[kind]);
    bytes_append_text(&s->page, ",\"key\":\"");
    key_encode(&s->page, change->record.key);
    bytes_append_text(&s->page, "\"}\n");
}

/* Sets s->previous. Returns false if the row has no previous record. */
static bool load_previous(struct archive_search *s, const struct search_row *row)
{
    struct archive_scan *scan = &s->timeline.scan;

    switch (row->source) {
    case PREVIOUS_NONE:
    case PREVIOUS_UNKNOWN:
        return false;
    case PREVIOUS_IN_CHANGES:
        archive_scan_load(scan, row->previous);
        return change_line_parse(&s->previous, scan->line);
    case PREVIOUS_IN_SPOOL:
        return change_line_parse(&s->previous,
                                 view_of(s->spool.content.data + row->previous.offset, row->previous.size));
    }
    abort();
}

/* The record was found by the hash of its key, and possibly in another series. */
static bool has_replaced(const struct change_line *change, const struct change_line *previous)
{
    if (previous->is_deletion || !view_equal(change->record.key, previous->record.key))
        return false;
    if (change->is_deletion)
        return true;
    return change->record.created == previous->record.created && change->record.version == previous->record.version + 1;
}

static void append_change(struct archive_search *s, const struct search_row *row)
{
    const bool has_previous = load_previous(s, row);
    const struct change_line *change = &s->timeline.scan.change;
    struct bytes *out = &s->page;

    archive_scan_load(&s->timeline.scan, row->place);
    jsonl_append_head(out, &change->record);
    append_origin(out, change);
    if (has_previous && has_replaced(change, &s->previous)) {
        bytes_append_text(out, ",\"previous\":");
        jsonl_append(out, &s->previous.record);
        out->size--; /* the line goes on */
        if (s->previous.record.lease != 0)
            bytes_append_text(out, ",\"previous_leased\":true");
    } else if (row->source != PREVIOUS_NONE) {
        bytes_append_text(out, ",\"previous_compacted\":true");
        s->unknown_previous++;
    }
    if (change->record.lease != 0)
        bytes_append_text(out, ",\"leased\":true");
    if (change->is_deletion)
        bytes_printf(out, ",\"deleted\":true%s}\n", change->is_expiry ? ",\"expired\":true" : "");
    else
        append_value(out, &change->record);
}

/* ---- pages ---- */

/* One row beyond the limit shows whether there are more. It needs no previous record. */
static void select_batch(struct archive_search *s)
{
    search_rows_select(&s->batch, (size_t)MIN(s->remaining, SEARCH_BATCH_ROWS - 1) + 1);
    s->taken = 0;
    if (s->batch.unit == ROW_OF_REVISION)
        return;
    if (s->batch.count > s->remaining)
        s->batch.all[s->remaining].source = PREVIOUS_NONE;
    spool_close(&s->spool);
    spool_open(&s->spool);
    search_rows_find_previous(&s->batch, &s->spool);
    spool_map(&s->spool);
}

/* Returns the next row without taking it, or NULL at the end. */
static const struct search_row *peek(struct archive_search *s)
{
    if (s->taken == s->batch.count)
        select_batch(s);
    if (s->batch.count == 0)
        return NULL;

    const struct search_row *row = &s->batch.all[s->taken];
    if (row->revision != s->revision)
        s->passed = 0;
    s->revision = row->revision;
    return row;
}

const struct bytes *archive_search_page(struct archive_search *s, uint64_t rows)
{
    const struct search_row *row = peek(s);

    CHECK(rows <= s->remaining);
    bytes_reset(&s->page);
    for (uint64_t i = 0; i < rows && row != NULL; i++) {
        if (s->batch.unit == ROW_OF_REVISION)
            append_revision(s, row);
        else
            append_change(s, row);
        s->taken++;
        s->passed++;
        s->remaining--;
        row = peek(s);
    }
    if (row != NULL)
        bytes_printf(&s->page, "{\"next\":\"%" PRIu64 ".%" PRIu64 "\"}\n", s->revision, s->passed);
    return &s->page;
}

struct search_faults archive_search_close(struct archive_search *s)
{
    struct revisions searched = s->query.revisions;

    if (s->batch.count > 0) /* the limit has ended the search */
        searched.after = s->revision;
    timeline_report_missing(&s->timeline, searched);
    if (s->unknown_previous > 0)
        warnx("the archive lacks the previous value for %" PRIu64 " change%s", s->unknown_previous,
              text_plural(s->unknown_previous));

    const struct search_faults faults = {.has_corruption = s->timeline.scan.has_found_corruption,
                                         .has_gap = s->timeline.has_reported_gap};
    bytes_clear(&s->page);
    change_line_clear(&s->previous);
    spool_close(&s->spool);
    search_rows_clear(&s->batch);
    search_query_clear(&s->query);
    timeline_close(&s->timeline);
    free(s);
    return faults;
}
