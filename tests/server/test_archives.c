/* When an archive is missing, late or disproved (server/state/archives.h), in virtual time.
 * tests/e2e/archive/status.sh has a real archiver. */
#include <string.h>

#include "../suite.h"
#include "base/err.h"
#include "server/state/archives.h"
#include "server/state/limits.h"

#define CLUSTER 7
#define HOUR_MS UINT64_C(3600000)

enum { NONE = 0, MISSING = 1, LATE = 2, DISPROVED = 4 };

static struct archives all;
static raft_time now;
static raft_index store_revision;

static void start_member(void)
{
    all = (struct archives){};
    now = 1000;
    store_revision = 100;
    archives_expire(&all, CLUSTER, now);
}

static int conditions(void)
{
    static struct conditions out;

    memset(&out, 0, sizeof out);
    archives_expire(&all, all.cluster, now);
    archives_add_conditions(&all, now, &out);
    return MISSING * condition_holds(&out, CONDITION_ARCHIVE_MISSING) +
           LATE * condition_holds(&out, CONDITION_ARCHIVE_LATE) +
           DISPROVED * condition_holds(&out, CONDITION_ARCHIVE_DISPROVED);
}

/* Its times are of 1970, and it has no proof. */
static struct archive_report up_to_date(uint64_t id)
{
    return (struct archive_report){.cluster = CLUSTER, .id = id, .is_following = true, .newest = {store_revision, 1}};
}

static enum err record(struct archive_report report)
{
    return archives_record(&all, &report, now, store_revision);
}

/* Repeats a report for that long. */
static void repeat(struct archive_report report, raft_time duration_ms)
{
    for (const raft_time end = now + duration_ms; now < end;) {
        now += ARCHIVE_REPORT_MS;
        ck_assert_int_eq(record(report), 0);
    }
}

START_TEST(an_archive_is_missing_after_the_grace_and_after_a_silence)
{
    start_member();
    now += ARCHIVE_GRACE_MS;
    ck_assert_int_eq(conditions(), NONE);
    now++;
    ck_assert_int_eq(conditions(), MISSING);
    ck_assert_int_eq(record(up_to_date(1)), 0);
    now += ARCHIVE_SILENT_MS;
    ck_assert_int_eq(conditions(), NONE);
    now++;
    ck_assert_int_eq(conditions(), MISSING);
    now += 1000 * HOUR_MS;
    ck_assert_int_eq(conditions(), MISSING);
    ck_assert_uint_eq(all.count, 1);
}

START_TEST(only_reports_about_the_members_cluster_count)
{
    start_member();
    ck_assert_int_eq(record(up_to_date(1)), 0);
    archives_expire(&all, 0, now);
    now += HOUR_MS;
    ck_assert_int_eq(conditions(), NONE); /* it waits to join */
    archives_expire(&all, CLUSTER + 1, now);
    ck_assert_int_eq(conditions(), NONE);
    now += ARCHIVE_GRACE_MS + 1;
    ck_assert_int_eq(record(up_to_date(1)), ERR_INVALID);
    ck_assert_int_eq(conditions(), MISSING);
    ck_assert_uint_eq(all.count, 0);
}

START_TEST(an_idle_cluster_is_never_late)
{
    start_member();
    struct archive_report report = up_to_date(1);

    report.uploads.has_command = true;
    repeat(report, 500 * HOUR_MS);
    ck_assert_int_eq(conditions(), NONE);
    store_revision++;
    report.uploads.waiting = 1;
    report.uploads.waiting_revision = report.newest.revision;
    repeat(report, ARCHIVE_REPORT_MS);
    ck_assert_int_eq(conditions(), NONE);
}

/* Each report interval has one write. The archive and its uploads lag by so many intervals. */
static int conditions_with_lags(uint64_t recording, uint64_t uploading)
{
    int always = LATE, ever = NONE;

    start_member();
    store_revision = 10000;
    for (unsigned i = 0; i < 3000; i++) {
        struct archive_report report = up_to_date(1);

        report.newest.revision -= recording;
        report.uploads.waiting = uploading;
        report.uploads.waiting_revision = report.newest.revision - uploading + 1;
        repeat(report, ARCHIVE_REPORT_MS);
        store_revision++;
        ever |= conditions();
        if (i > 1000)
            always &= conditions();
    }
    ck_assert_int_eq(always, ever); /* an alert needs a condition that lasts */
    return ever;
}

START_TEST(a_busy_cluster_is_late_only_with_a_long_lag)
{
    const uint64_t recording = ARCHIVE_LATE_MS / ARCHIVE_REPORT_MS;
    const uint64_t uploading = ARCHIVE_UPLOADS_LATE_MS / ARCHIVE_REPORT_MS;

    ck_assert_int_eq(conditions_with_lags(recording / 2, uploading / 2), NONE);
    ck_assert_int_eq(conditions_with_lags(recording + 1, 0), LATE);
    ck_assert_int_eq(conditions_with_lags(0, uploading + 1), LATE);
}

static void is_late_after(struct archive_report report, raft_time allowed_ms)
{
    ck_assert_int_eq(record(report), 0);
    repeat(report, allowed_ms);
    ck_assert_int_eq(conditions(), NONE);
    repeat(report, ARCHIVE_REPORT_MS);
    ck_assert_int_eq(conditions(), LATE);
    repeat(up_to_date(1), ARCHIVE_REPORT_MS);
    ck_assert_int_eq(conditions(), NONE);
}

START_TEST(an_archive_that_stands_still_is_late)
{
    start_member();
    struct archive_report report = up_to_date(1);

    store_revision++;
    is_late_after(report, ARCHIVE_LATE_MS);
    report.newest.revision = store_revision + 1000; /* the cluster was rolled back */
    report.is_following = false;
    is_late_after(report, ARCHIVE_LATE_MS);
}

START_TEST(uploads_that_hang_or_fail_are_late)
{
    start_member();
    struct archive_report report = up_to_date(1);

    report.uploads.waiting = 1;
    report.uploads.waiting_revision = store_revision;
    is_late_after(report, ARCHIVE_UPLOADS_LATE_MS);
    report.uploads.is_failing = true;
    is_late_after(report, ARCHIVE_LATE_MS);
}

START_TEST(a_healthy_archive_hides_no_disproved_one_until_that_is_retired)
{
    start_member();
    struct archive_report disproved = up_to_date(2);

    disproved.disproved_revision = 50;
    ck_assert_int_eq(record(disproved), 0);
    repeat(up_to_date(1), ARCHIVE_RETIRED_MS);
    ck_assert_int_eq(conditions(), DISPROVED);
    repeat(up_to_date(1), ARCHIVE_REPORT_MS);
    ck_assert_int_eq(conditions(), NONE);
    ck_assert_uint_eq(all.count, 1);
}

START_TEST(a_full_list_makes_room_for_what_matters)
{
    start_member();
    struct archive_report disproved = up_to_date(100);

    for (uint64_t id = 1; id <= ARCHIVES_MAX; id++)
        ck_assert_int_eq(record(up_to_date(id)), 0);
    ck_assert_int_eq(record(up_to_date(99)), ERR_NO_SPACE);
    now++;
    disproved.disproved_revision = 50;
    ck_assert_int_eq(record(disproved), 0);
    now += ARCHIVE_SILENT_MS + 1;
    ck_assert_int_eq(record(up_to_date(99)), 0);
    ck_assert_int_eq(conditions(), DISPROVED);
    ck_assert_uint_eq(all.count, ARCHIVES_MAX);
}

TEST_MAIN("archives", an_archive_is_missing_after_the_grace_and_after_a_silence,
          only_reports_about_the_members_cluster_count, an_idle_cluster_is_never_late,
          a_busy_cluster_is_late_only_with_a_long_lag, an_archive_that_stands_still_is_late,
          uploads_that_hang_or_fail_are_late, a_healthy_archive_hides_no_disproved_one_until_that_is_retired,
          a_full_list_makes_room_for_what_matters)
