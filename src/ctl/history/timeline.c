#include "ctl/history/timeline.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/timestamp.h"
#include "ctl/args/when.h"
#include "ctl/io/exit_status.h"

static const struct catalogue_entry *entry_of(const struct timeline *t, const struct segment *s)
{
    return &t->scan.catalogue.entries[s->entry];
}

static struct when_words time_in_words(uint64_t ms)
{
    return when_with_zone(timestamp_of(ms).text);
}

/* ---- clusters ---- */

static bool is_first_of_cluster(const struct catalogue *c, size_t entry)
{
    for (size_t i = entry; i-- > 0;) {
        if (c->entries[i].name.cluster == c->entries[entry].name.cluster)
            return false;
    }
    return true;
}

static void suggest_cluster(const struct catalogue *c, const struct archive_name *first)
{
    uint64_t end_ms = first->series_ms;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->name.cluster == first->cluster)
            end_ms = MAX(end_ms, e->reach.time_ms);
    }
    warnx("for the changes from %s to %s, use -cluster %" PRIu64, time_in_words(first->series_ms).text,
          time_in_words(end_ms).text, first->cluster);
}

static void exit_if_clusters_differ(const struct catalogue *c)
{
    size_t clusters = 0;

    for (size_t i = 0; i < c->count; i++)
        clusters += is_first_of_cluster(c, i);
    if (clusters == 1)
        return;
    warnx("the archive %s has the files of %zu clusters", c->directory, clusters);
    for (size_t i = 0; i < c->count; i++) {
        if (is_first_of_cluster(c, i))
            suggest_cluster(c, &c->entries[i].name);
    }
    exit(EXIT_REFUSED);
}

/* ---- series that overlap ---- */

enum comparison { NOTHING_IN_COMMON, SAME_HISTORY, OTHER_HISTORY };

/* Returns 0 if the file has no changes in these revisions. The lines themselves can differ, because
 * a watch that lags lacks the grants of leases. */
static uint64_t hash_changes(struct archive_scan *s, size_t entry, struct revisions revisions)
{
    uint64_t hash = 0;

    archive_scan_begin(s, entry, revisions);
    while (archive_scan_next(s)) {
        const struct record *r = &s->change.record;
        const uint64_t numbers[] = {r->revision, s->change.time_ms};

        hash = checksum(r->key.data, r->key.size, checksum(numbers, sizeof numbers, hash));
    }
    archive_scan_end(s);
    return hash;
}

static enum comparison compare_files(struct archive_scan *s, const struct segment *a, const struct segment *b)
{
    struct revisions common = {MAX(a->revisions.after, b->revisions.after), MIN(a->revisions.last, b->revisions.last)};

    if (common.after >= common.last)
        return NOTHING_IN_COMMON;

    const uint64_t reach_of_a = archive_scan_reach(s, a->entry);
    const uint64_t reach_of_b = archive_scan_reach(s, b->entry);
    common.last = MIN(common.last, MIN(reach_of_a, reach_of_b));

    const uint64_t hash = hash_changes(s, a->entry, common);
    if (hash != hash_changes(s, b->entry, common))
        return OTHER_HISTORY;
    return hash == 0 ? NOTHING_IN_COMMON : SAME_HISTORY;
}

struct series_pair {
    uint64_t earlier_ms, later_ms;
};

static struct series_pair series_of(const struct timeline *t, const struct segment *a, const struct segment *b)
{
    const uint64_t of_a = entry_of(t, a)->name.series_ms;
    const uint64_t of_b = entry_of(t, b)->name.series_ms;

    return (struct series_pair){MIN(of_a, of_b), MAX(of_a, of_b)};
}

/* Ends the earlier series where the later one begins. */
static void replace_series(struct timeline *t, struct series_pair pair)
{
    const struct catalogue *c = &t->scan.catalogue;
    struct archive_file_name name = {};
    uint64_t begin = UINT64_MAX;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->name.series_ms == pair.later_ms)
            begin = MIN(begin, e->name.first);
    }
    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].name.series_ms != pair.earlier_ms)
            continue;
        t->replaced_at[i] = MIN(t->replaced_at[i], begin);
        name = archive_name_format(&c->entries[i].name);
    }
    warnx("the archive has two histories after revision %" PRIu64 ", and the search uses the one that began at %s. To "
          "search the other one, copy the files %.*s-* to another directory",
          begin, time_in_words(pair.later_ms).text, (int)strcspn(name.text, "-"), name.text);
}

/* ---- segments ---- */

static int compare_newest_first(const void *first, const void *second)
{
    const struct segment *a = first;
    const struct segment *b = second;

    if (a->revisions.last != b->revisions.last)
        return a->revisions.last > b->revisions.last ? -1 : 1;
    return (a->entry < b->entry) - (a->entry > b->entry);
}

static void list_files(struct timeline *t)
{
    const struct catalogue *c = &t->scan.catalogue;

    t->count = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct catalogue_entry *e = &c->entries[i];
        const uint64_t last = MAX(e->name.last.revision, e->reach.revision);

        if (e->name.first < t->replaced_at[i])
            t->segments[t->count++] = (struct segment){i, {e->name.first, MIN(last, t->replaced_at[i])}};
    }
    qsort(t->segments, t->count, sizeof *t->segments, compare_newest_first);
}

/* Removes from each segment the revisions of those before it. Returns false if it has replaced a
 * series instead. Two series that have the same newest changes in common have the same history. */
static bool remove_overlaps(struct timeline *t)
{
    struct series_pair agreeing = {0, 0};
    size_t kept = 1;

    for (size_t i = 1; i < t->count; i++) {
        struct segment next = t->segments[i];
        const struct segment *newer = &t->segments[kept - 1];
        const struct series_pair pair = series_of(t, newer, &next);
        const bool is_known = pair.earlier_ms == pair.later_ms || memcmp(&pair, &agreeing, sizeof pair) == 0;
        const enum comparison comparison = is_known ? NOTHING_IN_COMMON : compare_files(&t->scan, newer, &next);

        if (comparison == OTHER_HISTORY) {
            replace_series(t, pair);
            return false;
        }
        if (comparison == SAME_HISTORY)
            agreeing = pair;
        if (next.revisions.after >= newer->revisions.after)
            continue;
        next.revisions.last = MIN(next.revisions.last, newer->revisions.after);
        t->segments[kept++] = next;
    }
    t->count = kept;
    return true;
}

void timeline_open(struct timeline *t, const char *directory, uint64_t cluster)
{
    const struct catalogue *c = &t->scan.catalogue;

    archive_scan_open(&t->scan, directory, cluster);
    exit_if_clusters_differ(c);
    t->segments = xcalloc(c->count, sizeof *t->segments);
    t->replaced_at = xcalloc(c->count, sizeof *t->replaced_at);
    for (size_t i = 0; i < c->count; i++)
        t->replaced_at[i] = UINT64_MAX;
    do
        list_files(t);
    while (!remove_overlaps(t));
}

void timeline_close(struct timeline *t)
{
    free(t->replaced_at);
    free(t->segments);
    archive_scan_close(&t->scan);
}

/* ---- what is missing ---- */

/* Returns the revision up to which the segment is valid, as far as is known. */
static uint64_t end_of(const struct timeline *t, const struct segment *s)
{
    return MAX(s->revisions.after, MIN(s->revisions.last, entry_of(t, s)->reach.revision));
}

bool timeline_continues(struct timeline *t, size_t segment)
{
    if (segment + 1 == t->count)
        return false;

    const struct segment *older = &t->segments[segment + 1];
    const uint64_t begin = t->segments[segment].revisions.after;
    if (older->revisions.last < begin || t->replaced_at[older->entry] == begin)
        return false;
    return archive_scan_reach(&t->scan, older->entry) >= begin;
}

/* Returns " (TIME)" for the end of the segment, or "" if its time is unknown. */
static struct why end_time_of(const struct timeline *t, const struct segment *s)
{
    const struct catalogue *c = &t->scan.catalogue;
    struct why words = {};
    uint64_t time_ms = 0;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->reach.revision == end_of(t, s) && archive_name_shares_series(&e->name, &entry_of(t, s)->name))
            time_ms = MAX(time_ms, e->reach.time_ms);
    }
    if (time_ms != 0)
        why_printf(&words, " (%s)", time_in_words(time_ms).text);
    return words;
}

static const char *cause_of_gap(const struct catalogue_entry *older, const struct catalogue_entry *newer)
{
    if (older->health != FILE_PRESUMED_WHOLE || older->hides_changes)
        return "a file is corrupt";
    return archive_name_shares_series(&older->name, &newer->name) ? "a file is missing" : "the watch could not resume";
}

/* `newer` is NULL for the end of the archive. */
static void report_gap(struct timeline *t, const struct segment *older, const struct segment *newer,
                       struct revisions searched)
{
    const struct revisions gap = {end_of(t, older), newer != NULL ? newer->revisions.after : UINT64_MAX};

    if (MAX(gap.after, searched.after) >= MIN(gap.last, searched.last))
        return;
    if (entry_of(t, older)->hides_changes)
        t->scan.has_found_corruption = true;
    if (newer != NULL)
        t->has_reported_gap = true;
    if (newer == NULL)
        warnx("the archive ends with revision %" PRIu64 "%s", gap.after, end_time_of(t, older).text);
    else
        warnx("the archive lacks the changes after revision %" PRIu64 "%s, up to revision %" PRIu64 ": %s", gap.after,
              end_time_of(t, older).text, gap.last, cause_of_gap(entry_of(t, older), entry_of(t, newer)));
}

void timeline_report_missing(struct timeline *t, struct revisions searched)
{
    const struct segment *oldest = &t->segments[t->count - 1];

    for (size_t i = 0; i < t->count; i++)
        report_gap(t, &t->segments[i], i > 0 ? &t->segments[i - 1] : NULL, searched);
    if (searched.after < oldest->revisions.after)
        warnx("the archive begins after revision %" PRIu64, oldest->revisions.after);
}
