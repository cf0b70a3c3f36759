/* timeline_times.c -- finds the revisions that belong to a time, by the rule of a member's history.
 * That rule walks backwards, so the revisions of one segment at a time are listed in memory. */
#include <string.h>

#include "base/check.h"
#include "ctl/history/timeline.h"
#include "wire/revision_times.h"

struct walk {
    struct timeline *timeline;
    size_t next_segment;
    struct bytes points; /* the remaining revisions of one segment, in their order */
};

static void read_segment(struct walk *w)
{
    const struct segment *s = &w->timeline->segments[w->next_segment++];
    struct archive_scan *scan = &w->timeline->scan;
    struct dated_revision point = {0, 0};

    archive_scan_begin(scan, s->entry, s->revisions);
    while (archive_scan_next(scan)) {
        if (scan->change.record.revision <= point.revision)
            continue;
        point = (struct dated_revision){scan->change.record.revision, scan->change.time_ms};
        bytes_append(&w->points, &point, sizeof point);
    }
    archive_scan_end(scan);
}

/* The rule never asks for a revision twice. */
static enum err find_before(void *walk, raft_index revision, struct dated_revision *out)
{
    struct walk *w = walk;

    while (w->points.size == 0 && w->next_segment < w->timeline->count)
        read_segment(w);
    if (w->points.size == 0)
        return 0;
    w->points.size -= sizeof *out;
    memcpy(out, w->points.data + w->points.size, sizeof *out);
    CHECK(out->revision < revision);
    return 0;
}

static struct revision_pair walk_from(struct timeline *t, size_t segment, uint64_t time_ms)
{
    struct walk w = {.timeline = t, .next_segment = segment, .points.limit = BYTES_NO_LIMIT};
    const struct revision_times times = {find_before, &w};
    struct revision_pair n = {};

    CHECK(find_before(&w, UINT64_MAX, &n.earlier) == 0);
    CHECK(revision_times_go_back_to(&times, time_ms, &n) == 0);
    if (n.earlier.revision != 0 && n.later.revision != 0)
        CHECK(revision_times_pass_clock_behind(&times, time_ms, &n) == 0);
    bytes_clear(&w.points);
    return n;
}

/* Returns the segment at which the walk may begin, because the names of the newer files say that
 * all their changes are later than that time. A file in which the clock was set back may have any
 * time. */
static size_t skip_later_files(const struct timeline *t, uint64_t time_ms)
{
    size_t start = 0;
    size_t previous = 0;
    uint64_t previous_ms = UINT64_MAX;

    for (size_t i = 0; i < t->count; i++) {
        const struct catalogue_entry *e = &t->scan.catalogue.entries[t->segments[i].entry];

        if (e->name.kind == ARCHIVE_BASE || !e->has_data)
            continue;
        if (e->reach.time_ms <= time_ms || e->reach.time_ms > previous_ms)
            break;
        start = previous;
        previous = i;
        previous_ms = e->reach.time_ms;
    }
    return start;
}

struct revisions timeline_find_time(struct timeline *t, uint64_t time_ms)
{
    const size_t start = skip_later_files(t, time_ms);
    struct revision_pair n = walk_from(t, start, time_ms);

    /* The names have their times from a clock that was ahead of the history's. */
    if (n.later.revision == 0 && start > 0)
        n = walk_from(t, 0, time_ms);
    return (struct revisions){n.earlier.revision, n.later.revision != 0 ? n.later.revision : UINT64_MAX};
}
