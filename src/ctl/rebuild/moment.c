#include "ctl/rebuild/moment.h"

#include <stddef.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/limits.h"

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

static void choose_given(const struct catalogue *c, const struct periods *periods, struct moment wanted,
                         struct moment_choice *choice)
{
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        if (value_of(p->begin, wanted) <= wanted.value && wanted.value <= value_of(p->end, wanted))
            choice->period = p;
        else
            note_neighbour(p, wanted, choice);
    }
    if (choice->period != NULL)
        return;

    const struct period *newest = find_newest(c, periods, c->count, choice);

    /* The archive learns only once a second that nothing has changed. */
    const bool is_after_end = wanted.kind == MOMENT_TIME && choice->earlier == newest && !choice->has_stranded_files;
    if (is_after_end && wanted.value <= newest->end.time_ms + REBUILD_TOLERANCE_MS)
        choice->period = newest;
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
    return e->reach.revision > base->last.revision && e->name.first < plan.limit.revision;
}

/* Returns a revision after which no change is within the plan's time. The first file that ends
 * later may have its time from a member whose clock is ahead, so the second one counts. */
static uint64_t bound_by_time(const struct catalogue *c, struct rebuild_plan plan)
{
    unsigned later_files = 0;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_point reach = c->entries[i].reach;

        if (!moment_needs_changes(c, plan, i) || reach.time_ms <= plan.limit.time_ms)
            continue;
        later_files++;
        if (later_files == 2)
            return MIN(reach.revision, plan.limit.revision);
    }
    return plan.limit.revision;
}

static struct rebuild_plan plan_for(const struct catalogue *c, const struct period *p, struct moment wanted)
{
    struct rebuild_plan plan = {.base = p->first_base, .limit = {p->end.revision, UINT64_MAX}};

    if (wanted.kind == MOMENT_REVISION)
        plan.limit.revision = wanted.value;
    if (wanted.kind == MOMENT_TIME)
        plan.limit.time_ms = wanted.value;
    CHECK(plan.limit.revision <= p->end.revision);

    for (size_t i = p->first_base; i <= p->last_base; i++) {
        const struct catalogue_entry *e = &c->entries[i];

        if (e->name.kind != ARCHIVE_BASE || e->health == FILE_UNUSABLE)
            continue;
        if (e->name.first > plan.limit.revision || e->name.last.time_ms > plan.limit.time_ms)
            break;
        plan.base = i;
    }
    plan.limit.revision = bound_by_time(c, plan);
    return plan;
}

struct moment_choice moment_choose(const struct catalogue *c, const struct periods *periods, struct moment wanted)
{
    struct moment_choice choice = {.period = NULL};

    if (periods->count == 0)
        return choice;
    if (wanted.kind == MOMENT_NEWEST)
        choose_newest(c, periods, &choice);
    else
        choose_given(c, periods, wanted, &choice);
    if (choice.period != NULL)
        choice.plan = plan_for(c, choice.period, wanted);
    return choice;
}
