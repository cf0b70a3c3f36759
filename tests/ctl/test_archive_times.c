/* A rebuild by time agrees with the history (wire/revision_times.h), or refuses. The archiver's
 * writer records a cluster whose clock is sometimes wrong, and each search reads only the files
 * that their names select. */
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "../suite.h"
#include "base/timestamp.h"
#include "ctl/archive/change_writer.h"
#include "ctl/rebuild/moment_time.h"
#include "wire/metadata.h"
#include "wire/revision_times.h"

#define START_MS  UINT64_C(1800000000000)
#define WEEK_MS   INT64_C(604800000)
#define REVISIONS 120

static char directory[PATH_MAX];
static struct catalogue catalogue;
static struct change_writer writer;
static uint64_t times[REVISIONS + 1]; /* of each revision; the first is the base backup's */
static uint64_t revision, real_ms;
static unsigned seed;

static uint64_t random_below(unsigned limit)
{
    return (unsigned)rand_r(&seed) % limit;
}

/* ---- recording ---- */

static void add_base(uint64_t time_ms)
{
    struct archive_name base = writer.name;

    base.kind = ARCHIVE_BASE;
    base.first = revision;
    base.last = (struct archive_point){revision, MAX(time_ms, times[revision])};
    base.count = 1;
    catalogue_add(&catalogue, &base);
}

static void begin_series(uint64_t series_ms)
{
    change_writer_open(
        &writer,
        &(struct archive_name){
            .kind = ARCHIVE_OPEN, .series_ms = series_ms, .cluster = 7, .first = revision, .last.revision = revision});
}

static void begin_archive(void)
{
    snprintf(directory, sizeof directory, "%s/archive.XXXXXX", scratch_directory());
    ck_assert_ptr_nonnull(mkdtemp(directory));
    catalogue = (struct catalogue){.directory = directory};
    change_writer_init(&writer, &catalogue);
    revision = 1;
    real_ms = START_MS;
    times[1] = START_MS;
    begin_series(1000);
    add_base(START_MS);
}

static void remove_archive(void)
{
    ck_assert_int_eq(writer.err, 0);
    change_writer_clear(&writer);
    catalogue_clear(&catalogue);
    ck_assert_int_eq(file_remove_tree(directory, NULL), 0);
}

static void change_at(uint64_t time_ms)
{
    struct metadata history = {.format = FORMAT_USERS, .latest_ms = times[revision]};
    char line[100];

    metadata_record_time(&history, time_ms, 0);
    time_ms = history.latest_ms;
    times[++revision] = time_ms;
    snprintf(line, sizeof line, "{\"key\":\"a\",\"etag\":%" PRIu64 ",\"time\":\"%s\",\"deleted\":true}\n", revision,
             timestamp_of(time_ms).text);
    change_writer_add(&writer, view_of_text(line));
    change_writer_mark(&writer, (struct archive_point){revision, time_ms});
}

static void idle_at(uint64_t time_ms)
{
    change_writer_flush(&writer);
    change_writer_mark(&writer, (struct archive_point){revision, time_ms});
    change_writer_flush(&writer);
}

/* Writes, idles, closes files and takes base backups, with a clock that is off by `error_ms`. */
static void run_for(uint64_t steps, const int64_t *error_ms)
{
    for (uint64_t i = 0; i < steps && revision < REVISIONS; i++) {
        const uint64_t action = random_below(20);

        real_ms += 1 + random_below(action < 8 ? 5 : 4000);
        writer.wall_ms = real_ms;
        if (action < 14)
            change_at(real_ms + (uint64_t)*error_ms);
        else
            idle_at(real_ms + (uint64_t)*error_ms);
        if (random_below(6) == 0)
            (void)change_writer_rotate(&writer);
        if (random_below(6) == 0)
            (void)change_writer_rotate_idle(&writer);
        if (action == 19 && random_below(2) == 0)
            add_base(real_ms + (uint64_t)*error_ms);
    }
}

/* ---- searching ---- */

static enum err find_before(void *, raft_index before, struct dated_revision *out)
{
    if (before > 1)
        *out = (struct dated_revision){before - 1, times[before - 1]};
    return 0;
}

static uint64_t revision_in_history(uint64_t time_ms)
{
    const struct revision_times history = {find_before, NULL};
    struct revision_pair pair = {.earlier = {revision, times[revision]}};

    ck_assert_int_eq(revision_times_go_back_to(&history, time_ms, &pair), 0);
    if (pair.later.revision != 0)
        ck_assert_int_eq(revision_times_pass_clock_behind(&history, time_ms, &pair), 0);
    return pair.earlier.revision;
}

/* Returns 0 for a refusal. Unless `needed` is NULL, it gets the files that -dry-run would print. */
static uint64_t revision_in_archive(struct catalogue *c, uint64_t time_ms, struct catalogue *needed)
{
    const struct periods periods = catalogue_periods(c);
    const struct moment_choice choice = moment_choose(c, &periods, (struct moment){MOMENT_TIME, time_ms});
    uint64_t found = 0;

    if (choice.period != NULL)
        ck_assert_int_ne(moment_time_find(c, &choice, (struct time_query){time_ms, real_ms}, &found), TIME_CORRUPT);

    const bool is_fetched = needed != NULL && choice.period != NULL && !moment_time_may_be_doubtful(&choice, time_ms);
    for (size_t i = 0; is_fetched && i < c->count; i++) {
        if (moment_needs_file(c, &choice, i))
            catalogue_add(needed, &c->entries[i].name);
    }
    free(periods.all);
    return found;
}

static void expect_revision(struct catalogue *c, uint64_t time_ms, struct catalogue *needed)
{
    const uint64_t found = revision_in_archive(c, time_ms, needed);
    const uint64_t expected = revision_in_history(time_ms);

    ck_assert_msg(found == expected, "%s: revision %" PRIu64 ", not %" PRIu64 "%s", timestamp_of(time_ms).text, found,
                  expected, needed == NULL ? ", in the fetched files" : "");
}

/* The clock is wrong twice for a few steps, and right at the end. */
static const int64_t errors_ms[] = {0, 5000, -5000, 600000, -600000, WEEK_MS, -WEEK_MS};

START_TEST(a_time_selects_the_same_revision_as_in_the_history)
{
    const int64_t *error_ms = &errors_ms[_i % (int)countof(errors_ms)];

    seed = (unsigned)_i;
    for (unsigned i = 0; i < 2; i++) {
        run_for(30, &errors_ms[0]);
        run_for(1 + random_below(4), error_ms);
    }
    run_for(30, &errors_ms[0]);
    change_at(++real_ms);
    (void)change_writer_rotate(&writer);
    real_ms += 9000;
    idle_at(real_ms);
    change_writer_end_series(&writer);

    for (uint64_t i = 0; i < 2 * revision; i++) {
        const uint64_t near_change_ms = times[1 + i / 2] - random_below(2);
        const uint64_t time_ms = i % 2 == 0 ? near_change_ms : START_MS + random_below((unsigned)(real_ms - START_MS));
        struct catalogue fetched = {.directory = directory};

        if (time_ms < START_MS || time_ms > real_ms)
            continue;
        expect_revision(&catalogue, time_ms, &fetched);
        expect_revision(&fetched, time_ms, NULL);
        catalogue_clear(&fetched);
    }
}

/* The clock is wrong in a different way each time, and may still be wrong at the end. Most of
 * these seeds hide the wanted time in a file whose name is far ahead. */
static const unsigned restless_seeds[] = {0,    1,    2,    3,    83,   245,  257,  305,  426,  467, 571,
                                          1328, 1436, 1526, 2025, 2157, 2469, 2486, 2505, 2526, 3115};

START_TEST(a_restless_clock_causes_at_most_a_refusal)
{
    seed = restless_seeds[_i];
    run_for(10, &errors_ms[0]);
    for (unsigned i = 0; i < 10; i++)
        run_for(1 + random_below(8), &errors_ms[random_below((int)countof(errors_ms))]);
    change_writer_end_series(&writer);

    for (uint64_t i = 2; i < 2 * revision; i++) {
        const uint64_t time_ms = times[i / 2] - i % 2 * random_below(1000);
        const uint64_t found = revision_in_archive(&catalogue, time_ms, NULL);

        if (found != 0)
            expect_revision(&catalogue, time_ms, NULL);
    }
}

/* The archive lacks what the cluster did after its clock was put right. The evidence is the present
 * time; or, weeks later, the next period or the archiver's clock. */
enum evidence { OF_PRESENT, OF_NEXT_PERIOD, OF_ARCHIVER, EVIDENCES };

START_TEST(a_period_that_ends_in_the_future_does_not_cover_the_skipped_time)
{
    const enum evidence evidence = (enum evidence)(_i / 2);

    writer.wall_ms = evidence == OF_ARCHIVER ? START_MS + 3000 : 0;
    change_at(START_MS + 1000);
    change_at(START_MS + 2000);
    if (_i % 2 == 0)
        change_at(START_MS + WEEK_MS);
    else
        idle_at(START_MS + WEEK_MS);
    change_writer_end_series(&writer);
    real_ms = evidence == OF_PRESENT ? START_MS + 90000 : START_MS + 2 * WEEK_MS;
    if (evidence == OF_NEXT_PERIOD) {
        revision += 5;
        times[revision] = START_MS + 60000;
        begin_series(2000);
        add_base(0);
    }
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS + 1999, NULL), 2);
    for (uint64_t time_ms = START_MS + 30000; time_ms < START_MS + 90000; time_ms += 50000) {
        struct catalogue fetched = {.directory = directory};

        ck_assert_uint_eq(revision_in_archive(&catalogue, time_ms, &fetched), 0);
        ck_assert_uint_eq(revision_in_archive(&fetched, time_ms, NULL), 0);
        catalogue_clear(&fetched);
    }
}

START_TEST(a_cluster_that_has_been_idle_since_its_base_has_each_time)
{
    for (unsigned i = 0; i < 3; i++) {
        real_ms += 600000;
        idle_at(real_ms);
        ck_assert(change_writer_rotate_idle(&writer));
    }
    for (uint64_t time_ms = START_MS; time_ms <= real_ms; time_ms += 300000) {
        struct catalogue fetched = {.directory = directory};

        expect_revision(&catalogue, time_ms, &fetched);
        expect_revision(&fetched, time_ms, NULL);
        catalogue_clear(&fetched);
    }
}

START_TEST(a_clock_that_was_behind_does_not_extend_the_archive_into_the_past)
{
    change_at(START_MS + 1000);
    change_at(START_MS + 2000 - WEEK_MS);
    change_at(START_MS + 3000);
    change_writer_end_series(&writer);
    real_ms = START_MS + 4000;
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS - 5000, NULL), 0);
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS + 500, NULL), 1);
}

/* The cluster's clock is ten minutes behind when the second series begins. The evidence is the
 * first series, or the name of the second. */
START_TEST(a_period_that_begins_in_the_past_does_not_cover_the_skipped_time)
{
    change_at(START_MS + 9000);
    change_writer_end_series(&writer);
    if (_i == 1)
        catalogue_clear(&catalogue);
    revision += 5;
    times[revision] = START_MS - 590000;
    begin_series(_i == 0 ? 2000 : START_MS + 10000);
    add_base(0);
    change_at(START_MS - 589000);
    change_at(START_MS + 12000);
    change_at(START_MS + 13000);
    change_writer_end_series(&writer);
    real_ms = START_MS + 14000;
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS - 5000, NULL), 0);
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS + 5000, NULL), 0);
    ck_assert_uint_eq(revision_in_archive(&catalogue, START_MS + 12500, NULL), revision - 1);
}

int main(void)
{
    TCase *all = new_cases("archive times");

    tcase_add_checked_fixture(all, begin_archive, remove_archive);
    tcase_add_loop_test(all, a_time_selects_the_same_revision_as_in_the_history, 0, 10 * (int)countof(errors_ms));
    tcase_add_loop_test(all, a_period_that_ends_in_the_future_does_not_cover_the_skipped_time, 0, 2 * EVIDENCES);
    tcase_add_test(all, a_clock_that_was_behind_does_not_extend_the_archive_into_the_past);
    tcase_add_loop_test(all, a_period_that_begins_in_the_past_does_not_cover_the_skipped_time, 0, 2);
    tcase_add_test(all, a_cluster_that_has_been_idle_since_its_base_has_each_time);
    tcase_add_loop_test(all, a_restless_clock_causes_at_most_a_refusal, 0, (int)countof(restless_seeds));
    return run_cases("archive times", all);
}
