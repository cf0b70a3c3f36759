/* Which scheduled backups are kept, also with wrong clocks and files that were copied back. */
#include <stdcountof.h>
#include <stdlib.h>

#include "../suite.h"
#include "store/backup_retention.h"

#define HOUR   UINT64_C(3600000)
#define DAY    (24 * HOUR)
#define MONDAY (20458 * DAY) /* 5 January 2026 */

static struct backup_file all[100];
static struct backup_files files;
static struct backup_retention rules;
static uint64_t serial;

static void begin(void)
{
    files = (struct backup_files){.all = all};
    rules = (struct backup_retention){.recent = 24, .days = 7, .weeks = 4, .every_ms = HOUR};
    serial = 0;
}

static void add_file(struct backup_file file)
{
    size_t left = 0;

    file.name.serial = ++serial;
    file.name.revision = ++rules.revision;
    ck_assert_uint_lt(files.count, countof(all));
    all[files.count++] = file;
    backup_retention_sort(&files);
    enum backup_rank *ranks = backup_retention_rank(&files, &rules);
    for (size_t i = 0; i < files.count; i++)
        if (ranks[i] != BACKUP_EXPIRED)
            all[left++] = all[i];
    files.count = left;
    free(ranks);
}

static void add(struct backup_name name)
{
    add_file((struct backup_file){.name = name});
}

static void add_extra(uint64_t time_ms)
{
    add_file((struct backup_file){.name = {.time_ms = time_ms, .keys = 1}, .is_extra = true});
}

static void add_hourly(uint64_t begin_ms, uint64_t end_ms)
{
    for (uint64_t time_ms = begin_ms; time_ms < end_ms; time_ms += HOUR)
        add((struct backup_name){.time_ms = time_ms, .keys = 1});
}

static bool has(uint64_t time_ms)
{
    for (size_t i = 0; i < files.count; i++)
        if (all[i].name.time_ms == time_ms)
            return true;
    return false;
}

START_TEST(keeps_hours_days_and_weeks)
{
    begin();
    add_hourly(MONDAY, MONDAY + 70 * DAY);
    for (unsigned hour = 0; hour < 24; hour++)
        ck_assert(has(MONDAY + 69 * DAY + hour * HOUR));
    for (unsigned day = 63; day < 70; day++)
        ck_assert(has(MONDAY + day * DAY));
    for (unsigned day = 42; day < 70; day += 7)
        ck_assert(has(MONDAY + day * DAY));
    ck_assert_uint_eq(files.count, 24 + 6 + 3);
}
END_TEST

START_TEST(the_state_of_an_idle_cluster_outlasts_a_deletion)
{
    for (uint64_t keys_left = 0; keys_left < 2; keys_left++) {
        begin();
        add_hourly(MONDAY, MONDAY + 2 * HOUR);
        add((struct backup_name){.time_ms = MONDAY + 4 * DAY, .keys = keys_left});
        add_hourly(MONDAY + 4 * DAY + HOUR, MONDAY + 11 * DAY);
        ck_assert(has(MONDAY + HOUR));
        add_hourly(MONDAY + 11 * DAY, MONDAY + 12 * DAY);
        ck_assert(!has(MONDAY + HOUR));
    }
}
END_TEST

START_TEST(a_wrong_date_takes_one_slot_and_expires)
{
    static const uint64_t wrong[] = {0, MONDAY + 3650 * DAY};

    for (size_t i = 0; i < 2; i++) {
        begin();
        add_hourly(MONDAY, MONDAY + 5 * DAY);
        for (unsigned hour = 0; hour < 24; hour++) { /* the clock jumps back and forth */
            add((struct backup_name){.time_ms = wrong[i] + hour * HOUR, .keys = 1});
            add((struct backup_name){.time_ms = MONDAY + 5 * DAY + hour * HOUR, .keys = 1});
        }
        for (unsigned day = 0; day < 6; day++)
            ck_assert(has(MONDAY + day * DAY));
        add_hourly(MONDAY + 6 * DAY, MONDAY + 35 * DAY);
        ck_assert(!has(wrong[i]));
    }
}
END_TEST

START_TEST(empty_backups_displace_none_with_keys)
{
    begin();
    add((struct backup_name){.time_ms = MONDAY});
    add_hourly(MONDAY + HOUR, MONDAY + 2 * DAY);
    ck_assert(!has(MONDAY));
    for (unsigned day = 2; day < 100; day++)
        add((struct backup_name){.time_ms = MONDAY + day * DAY});
    ck_assert_uint_eq(files.count, 1 + 24 + 24);
    add_hourly(MONDAY + 100 * DAY, MONDAY + 101 * DAY);
    ck_assert(has(MONDAY + HOUR));
    ck_assert(has(MONDAY + DAY));
}
END_TEST

START_TEST(old_files_with_high_serials_expire_first)
{
    begin();
    rules = (struct backup_retention){.recent = 2};
    add_hourly(MONDAY, MONDAY + DAY);
    serial = 0;
    add_hourly(MONDAY + DAY, MONDAY + DAY + 2 * HOUR);
    ck_assert_uint_eq(files.count, 2);
    ck_assert(has(MONDAY + DAY));
    ck_assert(has(MONDAY + DAY + HOUR));
}
END_TEST

START_TEST(backups_above_the_store_stay_and_do_not_count)
{
    begin();
    rules = (struct backup_retention){.recent = 2, .revision = 1000};
    add_hourly(MONDAY, MONDAY + DAY);
    rules.revision = 0;
    add_hourly(MONDAY + DAY, MONDAY + 2 * DAY);
    ck_assert_uint_eq(files.count, 4);
    ck_assert(has(MONDAY + 23 * HOUR));
    ck_assert(has(MONDAY + 47 * HOUR));
}
END_TEST

START_TEST(extra_backups_displace_no_scheduled_ones_and_expire)
{
    static const uint64_t gaps[] = {1000, 7 * DAY};

    for (size_t i = 0; i < countof(gaps); i++) {
        const uint64_t last_ms = MONDAY + 70 * DAY + 200 * gaps[i];

        begin();
        add_hourly(MONDAY, MONDAY + 70 * DAY);
        const size_t scheduled = files.count;
        for (uint64_t time_ms = MONDAY + 70 * DAY; time_ms <= last_ms; time_ms += gaps[i])
            add_extra(time_ms);
        for (size_t n = 0; n < scheduled; n++)
            ck_assert(!all[n].is_extra);
        ck_assert(has(last_ms));
        ck_assert_uint_le(files.count, scheduled + 24 + 1);
        add_hourly(last_ms + HOUR, last_ms + 35 * DAY);
        for (size_t n = 0; n < files.count; n++)
            ck_assert(!all[n].is_extra);
    }
}
END_TEST

START_TEST(an_extra_backup_ends_no_protection_of_an_emptied_store)
{
    begin();
    rules = (struct backup_retention){.recent = 1};
    add_hourly(MONDAY, MONDAY + HOUR);
    add((struct backup_name){.time_ms = MONDAY + HOUR});
    add_extra(MONDAY + HOUR + 1000);
    ck_assert(has(MONDAY));
}
END_TEST

TEST_MAIN("backup_retention", keeps_hours_days_and_weeks, the_state_of_an_idle_cluster_outlasts_a_deletion,
          a_wrong_date_takes_one_slot_and_expires, empty_backups_displace_none_with_keys,
          old_files_with_high_serials_expire_first, backups_above_the_store_stay_and_do_not_count,
          extra_backups_displace_no_scheduled_ones_and_expire, an_extra_backup_ends_no_protection_of_an_emptied_store)
