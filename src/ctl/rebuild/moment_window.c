/* Selects the files for a time, by their names. The archiver closes a file before and after a
 * revision whose time is set back (change_writer.h). So no change precedes both its file's time and
 * the previous file's, apart from the disorder. */
#include <stddef.h>
#include <sys/param.h>

#include "ctl/limits.h"
#include "ctl/rebuild/moment.h"
#include "wire/metadata.h"

/* The place of one time among a period's change files, according to their names. */
struct survey {
    const struct catalogue *catalogue;
    const struct period *period;
    uint64_t time_ms;

    uint64_t last_revision;    /* the end of the last file that may have a change by the time */
    struct archive_point next; /* the end of the file after it, or of the period */
    bool has_step;             /* the clock was set back from after the time to before it */
    /* The end of `next`, or of a later file that shows the clock of `next` to have been ahead. */
    uint64_t needed_revision;
    uint64_t passed_revision;   /* the end of the first file that has passed the time */
    struct archive_point start; /* the end of the second file before it, or all zeros */
};

static bool has_changes(const struct survey *s, size_t entry)
{
    const struct rebuild_plan all = {.base = s->period->first_base, .revision = s->period->end.revision};

    return s->catalogue->entries[entry].has_data && moment_needs_changes(s->catalogue, all, entry);
}

static bool precedes(uint64_t time_ms, uint64_t later_ms)
{
    return time_ms + METADATA_DISORDER_MS < later_ms;
}

static void survey_end(struct survey *s)
{
    uint64_t previous_ms = 0;
    bool follows_last = false;

    s->last_revision = s->period->begin.revision;
    s->next = s->period->end;
    for (size_t i = 0; i < s->catalogue->count; i++) {
        if (!has_changes(s, i))
            continue;

        const struct archive_point reach = s->catalogue->entries[i].reach;
        const bool is_candidate = !precedes(s->time_ms, MIN(previous_ms, reach.time_ms));
        if (is_candidate) {
            s->last_revision = reach.revision;
            s->next = s->period->end;
            s->has_step |= previous_ms > s->time_ms && precedes(reach.time_ms, previous_ms);
        } else if (follows_last) {
            s->next = reach;
        } else if (precedes(reach.time_ms, s->next.time_ms)) {
            s->needed_revision = reach.revision;
        }
        follows_last = is_candidate;
        previous_ms = reach.time_ms;
    }
    s->needed_revision = MAX(s->needed_revision, s->next.revision);
}

/* Even a file from a clock that was far ahead counts, because its earlier changes can have any
 * time. */
static void survey_start(struct survey *s)
{
    struct archive_point previous = {};

    s->passed_revision = s->period->end.revision;
    for (size_t i = 0; i < s->catalogue->count; i++) {
        const struct archive_point reach = s->catalogue->entries[i].reach;

        if (!has_changes(s, i))
            continue;
        if (reach.time_ms > s->time_ms) {
            s->passed_revision = reach.revision;
            return;
        }
        s->start = previous;
        previous = reach;
    }
}

static uint64_t find_next_ms(const struct survey *s)
{
    uint64_t next_ms = s->period->end.time_ms;

    for (size_t i = 0; i < s->catalogue->count; i++) {
        const uint64_t time_ms = s->catalogue->entries[i].reach.time_ms;

        if (has_changes(s, i) && time_ms > s->time_ms)
            next_ms = MIN(next_ms, time_ms);
    }
    return next_ms;
}

static uint64_t find_ceiling(const struct periods *periods, const struct period *p)
{
    for (const struct period *next = p + 1; next < periods->all + periods->count; next++) {
        if (next->cluster == p->cluster && next->begin.revision > p->end.revision)
            return next->begin.time_ms + METADATA_DISORDER_MS;
    }
    return 0;
}

/* The evidence is the archiver's clock, which names the series, or else an earlier file of the
 * cluster. */
static uint64_t find_floor(const struct catalogue *c, const struct period *p)
{
    const struct archive_name *base = &c->entries[p->first_base].name;

    if (base->last.time_ms + REBUILD_CLOCK_SKEW_MS < base->series_ms)
        return base->series_ms;
    for (size_t i = p->first_base; i-- > 0;) {
        const struct catalogue_entry *e = &c->entries[i];
        const bool is_before = e->name.cluster == p->cluster && e->reach.revision < base->first;

        if (is_before && precedes(base->last.time_ms, e->reach.time_ms))
            return e->reach.time_ms;
    }
    return 0;
}

/* After a step of the clock, the result can depend on the time of the last change before the wanted
 * time. A base backup in between would hide that change. */
void moment_plan_time(const struct catalogue *c, const struct periods *periods, uint64_t time_ms,
                      struct moment_choice *choice)
{
    struct survey s = {.catalogue = c, .period = choice->period, .time_ms = time_ms};

    survey_end(&s);
    survey_start(&s);

    const uint64_t base_limit = s.has_step ? s.start.revision : s.passed_revision;
    choice->plan = moment_plan(c, s.period, (struct archive_point){base_limit, time_ms});
    choice->plan.revision = s.needed_revision;
    choice->window = (struct time_window){.start = s.start,
                                          .last_revision = s.last_revision,
                                          .next_ms = find_next_ms(&s),
                                          .ceiling_ms = find_ceiling(periods, s.period),
                                          .floor_ms = find_floor(c, s.period)};
    choice->window.likely_base = moment_plan(c, s.period, (struct archive_point){s.last_revision, time_ms}).base;
    choice->window.needs_last_file = s.needed_revision == s.period->end.revision;

    const struct archive_name *base = &c->entries[choice->plan.base].name;
    if (s.start.revision <= base->last.revision)
        choice->window.start = (struct archive_point){base->first, base->last.time_ms};
}
