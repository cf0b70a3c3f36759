#include "ctl/rebuild/moment.h"

#include <stddef.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"

/* ---- the end of the archive ---- */

/* Returns the number of entries without the series at the end that never had a key. A new, empty
 * cluster at the old one's address is the usual result of losing all members. */
static size_t count_until_empty_series(const struct catalogue *c)
{
    size_t end = c->count;

    while (end > 0 && !c->entries[end - 1].has_data)
        end--;
    if (end == 0)
        return c->count;
    while (end < c->count && archive_name_shares_series(&c->entries[end].name, &c->entries[end - 1].name))
        end++;
    return end;
}

/* Returns whether a file of the series of `p` shows that the cluster went on after `p`. */
static bool has_files_beyond(const struct catalogue *c, const struct period *p)
{
    const struct archive_name *base = &c->entries[p->first_base].name;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        const uint64_t revision = e->name.kind == ARCHIVE_CLOSED ? e->name.last.revision : e->name.first;

        if (!archive_name_shares_series(&e->name, base))
            continue;
        if (revision > p->end.revision)
            return true;
        if (e->hides_changes && e->reach.revision == p->end.revision)
            return true;
    }
    return false;
}

/* Returns the newest period of the first `count` entries, or NULL. Series overlap if two archivers
 * have uploaded to one place, so the last one to begin need not be the last one to end. */
static const struct period *find_newest(const struct catalogue *c, const struct periods *periods, size_t count,
                                        struct moment_choice *choice)
{
    const struct period *last = NULL;

    for (size_t i = 0; i < periods->count && periods->all[i].first_base < count; i++)
        last = &periods->all[i];
    choice->has_stranded_files = true;
    if (last == NULL)
        return NULL;

    const struct period *newest = last;
    for (const struct period *p = periods->all; p < last; p++) {
        const bool ends_later = p->end.revision > newest->end.revision && p->end.time_ms > newest->end.time_ms;

        if (p->cluster == last->cluster && ends_later)
            newest = p;
    }

    const bool lacks_base =
        !archive_name_shares_series(&c->entries[count - 1].name, &c->entries[last->first_base].name);
    choice->has_stranded_files = lacks_base || has_files_beyond(c, newest);
    return newest;
}

static void choose_newest(const struct catalogue *c, const struct periods *periods, struct moment_choice *choice)
{
    const size_t count = count_until_empty_series(c);
    const struct period *newest = find_newest(c, periods, count, choice);

    if (choice->has_stranded_files) {
        choice->earlier = newest;
        return;
    }
    choice->period = newest;
    choice->skips_empty_series = count < c->count;
}

/* ---- a revision or a time ---- */

static uint64_t value_of(struct archive_point point, struct moment wanted)
{
    return wanted.kind == MOMENT_REVISION ? point.revision : point.time_ms;
}

static void note_neighbour(const struct period *p, struct moment wanted, struct moment_choice *choice)
{
    if (value_of(p->end, wanted) < wanted.value) {
        if (choice->earlier == NULL || value_of(p->end, wanted) >= value_of(choice->earlier->end, wanted))
            choice->earlier = p;
        return;
    }
    if (choice->later == NULL || value_of(p->begin, wanted) < value_of(choice->later->begin, wanted))
        choice->later = p;
}

static bool covers(const struct period *p, struct moment wanted)
{
    const uint64_t first = wanted.kind == MOMENT_REVISION ? p->begin.revision : p->earliest_ms;

    return first <= wanted.value && wanted.value <= value_of(p->end, wanted);
}

static void choose_given(const struct catalogue *c, const struct periods *periods, struct moment wanted,
                         struct moment_choice *choice)
{
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        if (covers(p, wanted))
            choice->period = p;
        else
            note_neighbour(p, wanted, choice);
    }
    if (choice->period == NULL)
        (void)find_newest(c, periods, c->count, choice);
}

/* ---- other clusters ---- */

struct cluster_span moment_span_of(const struct periods *periods, uint64_t cluster)
{
    struct cluster_span span = {};

    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        if (p->cluster != cluster)
            continue;
        if (span.first == NULL)
            span.first = p;
        span.end_ms = MAX(span.end_ms, p->end.time_ms);
    }
    CHECK(span.first != NULL);
    return span;
}

static bool has_had_keys(const struct catalogue *c, uint64_t cluster)
{
    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].name.cluster == cluster && c->entries[i].has_data)
            return true;
    }
    return false;
}

/* A cluster that went on after another had begun was not replaced by it. One of the two is then a
 * copy, as in a restore drill. The earlier one may also be idle beyond the end of its files. */
static bool is_rival(const struct periods *periods, const struct period *chosen, const struct period *other,
                     struct moment wanted)
{
    const struct cluster_span ours = moment_span_of(periods, chosen->cluster);
    const struct cluster_span theirs = moment_span_of(periods, other->cluster);
    const bool began_earlier = theirs.first < ours.first;
    const bool overlap =
        began_earlier ? theirs.end_ms > ours.first->begin.time_ms : ours.end_ms > theirs.first->begin.time_ms;

    if (!overlap)
        return false;
    switch (wanted.kind) {
    case MOMENT_NEWEST:
        return true;
    case MOMENT_REVISION:
        return covers(other, wanted);
    case MOMENT_TIME:
        return wanted.value >= theirs.first->begin.time_ms && (began_earlier || wanted.value <= theirs.end_ms);
    }
    abort();
}

static bool has_rival(const struct catalogue *c, const struct periods *periods, const struct period *chosen,
                      struct moment wanted)
{
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        if (p->cluster != chosen->cluster && is_rival(periods, chosen, p, wanted) && has_had_keys(c, p->cluster))
            return true;
    }
    return false;
}

/* ---- the plan ---- */

bool moment_needs_changes(const struct catalogue *c, struct rebuild_plan plan, size_t entry)
{
    const struct archive_name *base = &c->entries[plan.base].name;
    const struct catalogue_entry *e = &c->entries[entry];

    if (e->name.kind == ARCHIVE_BASE || e->health == FILE_UNUSABLE)
        return false;
    if (!archive_name_shares_series(&e->name, base))
        return false;
    return e->reach.revision > base->last.revision && e->name.first < plan.revision;
}

struct rebuild_plan moment_plan(const struct catalogue *c, const struct period *p, struct archive_point limit)
{
    struct rebuild_plan plan = {.base = p->first_base, .revision = limit.revision};

    CHECK(limit.revision <= p->end.revision);
    for (size_t i = p->first_base; i <= p->last_base; i++) {
        const struct catalogue_entry *e = &c->entries[i];

        if (e->name.kind != ARCHIVE_BASE || e->health == FILE_UNUSABLE)
            continue;
        if (e->name.first <= limit.revision && e->name.last.time_ms <= limit.time_ms)
            plan.base = i;
    }
    return plan;
}

/* A time after the last change also needs the file which shows that nothing has changed since. */
bool moment_needs_file(const struct catalogue *c, const struct moment_choice *choice, size_t entry)
{
    if (entry == choice->plan.base || moment_needs_changes(c, choice->plan, entry))
        return true;
    if (choice->window.last_revision != 0 && entry == choice->window.likely_base)
        return true;
    return choice->window.needs_last_file && entry == choice->period->last_file;
}

struct moment_choice moment_choose(const struct catalogue *c, const struct periods *periods, struct moment wanted)
{
    struct moment_choice choice = {};

    if (periods->count == 0)
        return choice;
    if (wanted.kind == MOMENT_NEWEST)
        choose_newest(c, periods, &choice);
    else
        choose_given(c, periods, wanted, &choice);
    if (choice.period == NULL)
        return choice;

    const uint64_t revision = wanted.kind == MOMENT_REVISION ? wanted.value : choice.period->end.revision;
    choice.has_rival = has_rival(c, periods, choice.period, wanted);
    if (wanted.kind == MOMENT_TIME)
        moment_plan_time(c, periods, wanted.value, &choice);
    else
        choice.plan = moment_plan(c, choice.period, (struct archive_point){revision, UINT64_MAX});
    return choice;
}
