/* A change file can only be read from its beginning. So the matching rows of a file pass through a
 * ring, which keeps the last ones, and are then reversed. */
#include "ctl/history/search_rows.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"

uint64_t search_rows_hash_key(struct view key)
{
    return checksum(key.data, key.size, 0);
}

/* ---- the start ---- */

static uint64_t count_matches_of_revision(struct search_rows *r, uint64_t revision)
{
    struct timeline *t = r->timeline;
    uint64_t count = 0;

    for (const struct segment *s = t->segments; s < t->segments + t->count; s++) {
        if (revision <= s->revisions.after || revision > s->revisions.last)
            continue;
        archive_scan_begin(&t->scan, s->entry, (struct revisions){revision - 1, revision});
        while (search_query_next(r->query, &t->scan))
            count++;
        archive_scan_end(&t->scan);
    }
    return count;
}

void search_rows_init(struct search_rows *r, struct timeline *t, const struct search_query *q, enum row_unit unit)
{
    *r = (struct search_rows){
        .timeline = t, .query = q, .unit = unit, .end = {.revision = q->revisions.last, .number = UINT64_MAX}};
    if (q->passed > 0) {
        const uint64_t count = count_matches_of_revision(r, q->revisions.last);

        r->end.number = count - MIN(q->passed, count);
    }
}

void search_rows_clear(struct search_rows *r)
{
    free(r->all);
}

/* ---- one segment ---- */

struct ring {
    struct search_row *rows;
    size_t size;
    uint64_t added;
};

static void reverse(struct search_row *rows, size_t count)
{
    for (size_t i = 0; i < count / 2; i++) {
        const struct search_row row = rows[i];

        rows[i] = rows[count - 1 - i];
        rows[count - 1 - i] = row;
    }
}

/* Puts the newest row first, and returns the number of rows. */
static size_t unroll(const struct ring *ring)
{
    const size_t count = (size_t)MIN(ring->added, ring->size);
    const size_t wrapped = (size_t)(ring->added % ring->size);

    reverse(ring->rows, wrapped);
    reverse(ring->rows + wrapped, count - wrapped);
    return count;
}

static void add_change(struct ring *ring, enum row_unit unit, const struct archive_scan *scan, uint64_t number)
{
    const struct record *record = &scan->change.record;
    const enum change_kind kind = search_query_kind_of(&scan->change);

    if (unit == ROW_OF_CHANGE || number == 0)
        ring->rows[ring->added++ % ring->size] =
            (struct search_row){.revision = record->revision,
                                .number = number,
                                .place = scan->place,
                                .key_hash = search_rows_hash_key(record->key),
                                .source = kind == CHANGE_CREATED ? PREVIOUS_NONE : PREVIOUS_UNKNOWN};
    ring->rows[(ring->added - 1) % ring->size].counts[kind]++;
}

/* Appends the newest rows of these revisions to the batch, until that has `wanted` rows. */
static void select_in_file(struct search_rows *r, size_t entry, struct revisions revisions, size_t wanted)
{
    struct archive_scan *scan = &r->timeline->scan;
    struct ring ring = {.rows = r->all + r->count, .size = wanted - r->count};
    uint64_t revision = 0;
    uint64_t number = 0;

    archive_scan_begin(scan, entry, revisions);
    while (search_query_next(r->query, scan)) {
        number = scan->change.record.revision == revision ? number + 1 : 0;
        revision = scan->change.record.revision;
        if (revision == r->end.revision && number >= r->end.number)
            break;
        add_change(&ring, r->unit, scan, number);
    }
    archive_scan_end(scan);
    r->count += unroll(&ring);
}

/* ---- a batch ---- */

void search_rows_select(struct search_rows *r, size_t wanted)
{
    struct timeline *t = r->timeline;
    const uint64_t after = r->query->revisions.after;

    CHECK(wanted > 0);
    r->all = xrealloc(r->all, wanted * sizeof *r->all);
    r->count = 0;
    while (r->end.segment < t->count && t->segments[r->end.segment].revisions.last > after) {
        const size_t index = r->end.segment;
        const struct segment *s = &t->segments[index];
        const struct revisions part = {MAX(s->revisions.after, after), MIN(s->revisions.last, r->end.revision)};

        if (r->count == 0)
            r->first_segment = index;
        else if (!timeline_continues(t, index - 1))
            break;
        if (part.after < part.last)
            select_in_file(r, s->entry, part, wanted);
        if (r->count == wanted)
            break;
        r->end.segment++;
    }
    if (r->count > 0) {
        r->end.revision = r->all[r->count - 1].revision;
        r->end.number = r->all[r->count - 1].number;
    }
}
