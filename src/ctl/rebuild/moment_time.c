/* Change files are read forwards, and the rule walks backwards. So the revisions and their times
 * are first listed in a temporary file. Of several revisions with one time, the list has the
 * last. */
#include "ctl/rebuild/moment_time.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/io/spool.h"
#include "ctl/limits.h"
#include "ctl/rebuild/change_walk.h"
#include "wire/revision_times.h"

struct timeline {
    const struct moment_choice *choice;
    struct time_query query;
    struct spool points;
    struct bytes unwritten;
    struct archive_point last; /* it is not in the list until a different time follows */
    uint64_t recorded_ms;      /* of the period's last checkpoint */
    bool has_passed_start;     /* the search has asked for a revision before the list */
};

/* ---- the list ---- */

static void write_points(struct timeline *t)
{
    spool_append(&t->points, bytes_view(&t->unwritten));
    bytes_reset(&t->unwritten);
}

static void append_last(struct timeline *t)
{
    bytes_append(&t->unwritten, &t->last, sizeof t->last);
    if (t->unwritten.size >= ARCHIVE_PIECE_BYTES)
        write_points(t);
}

/* Only a change ends the list. Members of 0.8.0 gave the checkpoints, and so the names of the
 * files, the times of their own clocks. */
static bool take_change(void *timeline, const struct change_line *change, const struct change_location *)
{
    struct timeline *t = timeline;

    if (change->time_ms != t->last.time_ms)
        append_last(t);
    t->last = (struct archive_point){change->record.revision, change->time_ms};
    return t->last.revision <= t->choice->window.last_revision || t->last.time_ms <= t->query.time_ms;
}

/* Returns false if a file is corrupt. */
static bool list_points(struct timeline *t, struct catalogue *c)
{
    const struct rebuild_plan plan = {.base = t->choice->plan.base, .revision = t->choice->period->end.revision};
    struct change_walk *walk = xmalloc(sizeof *walk);

    change_walk_init(walk, c, take_change, t);
    change_walk_run(walk, plan, t->choice->window.start.revision);

    const size_t last_file = t->choice->period->last_file;
    if (c->entries[last_file].name.kind != ARCHIVE_BASE)
        t->recorded_ms = change_walk_read_end(walk, last_file).recorded_ms;

    const bool is_intact = !walk->is_corrupt;
    change_walk_clear(walk);
    free(walk);
    append_last(t);
    write_points(t);
    spool_map(&t->points);
    return is_intact;
}

/* ---- the search, in which the places in the list, from 1 on, stand for the revisions ---- */

static struct archive_point point_at(const struct timeline *t, uint64_t place)
{
    struct archive_point point;

    CHECK(place > 0);
    CHECK(place * sizeof point <= t->points.content.size);
    memcpy(&point, t->points.content.data + (place - 1) * sizeof point, sizeof point);
    return point;
}

static enum err find_before(void *timeline, raft_index place, struct dated_revision *out)
{
    struct timeline *t = timeline;

    if (place == 1)
        t->has_passed_start = true;
    else
        *out = (struct dated_revision){place - 1, point_at(t, place - 1).time_ms};
    return 0;
}

/* Returns the places around the time. The later one is 0 if no change follows the time. */
static struct revision_pair search(struct timeline *t)
{
    const struct revision_times times = {find_before, t};
    struct revision_pair pair = {.earlier = {t->points.content.size / sizeof t->last, t->last.time_ms}};

    CHECK(revision_times_go_back_to(&times, t->query.time_ms, &pair) == 0);
    if (pair.earlier.revision != 0 && pair.later.revision != 0)
        CHECK(revision_times_pass_clock_behind(&times, t->query.time_ms, &pair) == 0);
    return pair;
}

/* ---- times that the clock has skipped ---- */

/* If a period ends while the clock is ahead, it seems to cover the time that the clock has skipped.
 * But the cluster went through that time after the period's end. The same holds for a period that
 * begins while the clock is behind. `next_ms` is the archive's first time after the wanted one. */
static bool is_doubtful_by_names(const struct moment_choice *choice, uint64_t time_ms, uint64_t next_ms)
{
    const struct time_window *w = &choice->window;

    if (time_ms < w->floor_ms && next_ms >= w->floor_ms)
        return true;
    return w->ceiling_ms != 0 && MIN(next_ms, choice->period->end.time_ms) > w->ceiling_ms;
}

bool moment_time_may_be_doubtful(const struct moment_choice *choice, uint64_t time_ms)
{
    return is_doubtful_by_names(choice, time_ms, choice->window.next_ms);
}

/* The period ends far ahead of the archiver's clock, or of this machine's if the archiver has noted
 * nothing, and the cluster's clock has passed that clock in one step, across the wanted time. */
static bool is_skipped_at_end(const struct timeline *t, struct revision_pair pair, uint64_t next_ms)
{
    const uint64_t present_ms = (t->recorded_ms != 0 ? t->recorded_ms : t->query.now_ms) + REBUILD_CLOCK_SKEW_MS;

    return pair.earlier.time_ms <= present_ms && MIN(next_ms, t->choice->period->end.time_ms) > present_ms;
}

static enum time_verdict find_in_list(struct timeline *t, uint64_t *revision)
{
    const struct revision_pair pair = search(t);
    const uint64_t next_ms = pair.later.revision != 0 ? pair.later.time_ms : t->choice->period->end.time_ms;

    if (t->has_passed_start && t->choice->window.start.time_ms > t->query.time_ms)
        return TIME_DOUBTFUL;
    if (is_doubtful_by_names(t->choice, t->query.time_ms, next_ms))
        return TIME_DOUBTFUL;
    if (is_skipped_at_end(t, pair, next_ms))
        return TIME_DOUBTFUL;
    *revision = point_at(t, pair.earlier.revision).revision;
    return TIME_FOUND;
}

enum time_verdict moment_time_find(struct catalogue *c, const struct moment_choice *choice, struct time_query query,
                                   uint64_t *revision)
{
    struct timeline t = {
        .choice = choice, .query = query, .unwritten.limit = BYTES_NO_LIMIT, .last = choice->window.start};

    CHECK(choice->period != NULL);
    spool_open(&t.points);

    const enum time_verdict verdict = list_points(&t, c) ? find_in_list(&t, revision) : TIME_CORRUPT;
    spool_close(&t.points);
    bytes_clear(&t.unwritten);
    return verdict;
}
