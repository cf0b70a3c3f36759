/* The "anchor" is the base backup from which the oldest kept moment is rebuilt. Only files before
 * it expire, so nothing does until a newer base backup has aged, however long the archiver was
 * stopped. */
#include "ctl/archive/retention.h"

#include <stddef.h>

#include "base/check.h"
#include "ctl/limits.h"

/* Returns the index of the first entry in the series of the entry `last`. */
static size_t find_start_of_series(const struct catalogue *c, size_t last)
{
    size_t first = last;

    while (first > 0 && archive_name_shares_series(&c->entries[first - 1].name, &c->entries[last].name))
        first--;
    return first;
}

/* Marks the entries of the newest series, and of the series that it continues after a gap. */
static void mark_lineage(const struct catalogue *c, bool *is_own)
{
    const uint64_t cluster = c->entries[c->count - 1].name.cluster;
    uint64_t later_revision = UINT64_MAX; /* where the next series of the lineage begins */
    size_t end = c->count;

    while (end > 0) {
        const size_t begin = find_start_of_series(c, end - 1);
        const struct archive_name *last = &c->entries[end - 1].name;
        const bool precedes = last->cluster == cluster && last->first <= later_revision;

        for (size_t i = begin; i < end; i++)
            is_own[i] = precedes;
        if (precedes)
            later_revision = c->entries[begin].name.first;
        end = begin;
    }
}

/* The search ends at the first recent base backup, so a later one with a wrong, early time is no
 * anchor. A base backup from the far future would end the search for years, and is skipped. */
static const struct archive_name *find_anchor(const struct catalogue *c, struct retention rule, const bool *is_own)
{
    const struct archive_name *anchor = NULL;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (!is_own[i] || name->kind != ARCHIVE_BASE)
            continue;
        if (name->last.time_ms > rule.now_ms + ARCHIVE_BASE_EVERY_MS)
            continue;
        if (name->last.time_ms + rule.keep_ms > rule.now_ms)
            break;
        anchor = name;
    }
    return anchor;
}

static bool is_superseded(const struct archive_name *name, const struct archive_name *anchor)
{
    if (name->kind == ARCHIVE_BASE || !archive_name_shares_series(name, anchor))
        return archive_name_compare(name, anchor) < 0;
    if (name->kind == ARCHIVE_OPEN)
        return false;
    /* A file that ends at the anchor's revision, but later, shows that nothing changed. */
    if (name->last.revision == anchor->last.revision)
        return name->last.time_ms <= anchor->last.time_ms;
    return name->last.revision < anchor->last.revision;
}

/* An idle cluster gets no newer base backup, so the files that only show its idleness expire by
 * age. The last one stays, and so does one that leads to a higher revision. */
static bool is_outdated_idle_file(const struct catalogue *c, struct retention rule, size_t entry)
{
    const struct archive_name *name = &c->entries[entry].name;

    if (name->kind != ARCHIVE_CLOSED || name->count > 0 || name->first != name->last.revision)
        return false;
    if (name->last.time_ms + rule.keep_ms > rule.now_ms || entry + 1 == c->count)
        return false;

    const struct archive_name *next = &c->entries[entry + 1].name;
    return next->kind == ARCHIVE_CLOSED && archive_name_shares_series(name, next);
}

void retention_select(const struct catalogue *c, struct retention rule, bool *has_expired)
{
    if (c->count == 0)
        return;
    mark_lineage(c, has_expired);

    const struct archive_name *anchor = find_anchor(c, rule, has_expired);
    for (size_t i = 0; i < c->count; i++) {
        const bool is_needless = anchor != NULL && is_superseded(&c->entries[i].name, anchor);

        if (!is_needless && !is_outdated_idle_file(c, rule, i))
            has_expired[i] = false;
    }
}
