/* The order of uploads, the number that survives a restart, the weekly refresh, and the results of
 * requests for a backup. */
#include <stdcountof.h>
#include <stdlib.h>

#include "../suite.h"
#include "base/options.h"
#include "server/state/backup_schedule.h"
#include "server/tasks/backup_uploader.h"
#include "server/tasks/limits.h"

#define HOUR_MS (UINT64_C(60) * 60 * 1000)
#define DAY_MS  (24 * HOUR_MS)
#define WALL_MS (20000 * DAY_MS)
#define FILES   4

/* It has no files, so a backup without keys has no users either. */
static const struct backup_directory directory = {.path = "/nonexistent", .cluster = 1, .member = "a"};

/* The backups 1 to FILES, of which the first `empty` have no keys. */
static void fill(struct backup_queue *q, uint64_t empty)
{
    struct backup_file all[FILES];

    for (uint64_t i = 0; i < FILES; i++)
        all[i] = (struct backup_file){.name = {.serial = i + 1, .keys = i < empty ? 0 : 1}};
    backup_queue_update(q, &directory, &(struct backup_files){.all = all, .count = FILES});
}

static const struct {
    uint64_t empty, requested, urgent, failing;
    uint64_t order[FILES + 2], sent;
} queues[] = {
    {.empty = 1, .order = {2, 3, 4}, .sent = 4},
    {.empty = 1, .failing = 2, .order = {2, 4, 2, 3}, .sent = 0}, /* not the skipped backup */
    {.empty = 1, .failing = 3, .order = {2, 3, 4}, .sent = 2},
    {.requested = 3, .urgent = 4, .order = {3, 4, 1, 2}, .sent = 4},
    {.requested = 4, .failing = 4, .order = {4, 3, 1, 2}, .sent = 3},
    {.empty = FILES, .urgent = 4, .order = {}, .sent = 0},
    {.empty = FILES, .requested = 3, .order = {3}, .sent = 0}, /* later empty ones stay unsent */
};

START_TEST(files_are_tried_in_order_and_sent_names_an_upload)
{
    for (size_t row = 0; row < countof(queues); row++) {
        struct backup_queue q = {.requested = queues[row].requested, .urgent = queues[row].urgent};
        struct backup_upload *next = NULL;
        uint64_t due_ms = 0;

        fill(&q, queues[row].empty);
        for (const uint64_t *serial = queues[row].order; *serial != 0; serial++) {
            next = backup_queue_next(&q, &due_ms);
            ck_assert_msg(next != NULL && next->name.serial == *serial, "row %zu", row);
            if (*serial == queues[row].failing)
                backup_queue_failed(&q, next, HOUR_MS);
            else
                backup_queue_succeeded(&q, next);
            fill(&q, queues[row].empty);
        }
        next = backup_queue_next(&q, &due_ms);
        ck_assert_msg((next != NULL ? next->name.serial : 0) == queues[row].failing, "row %zu", row);
        ck_assert_msg(q.sent == queues[row].sent, "row %zu", row);
        free(q.all);
    }
}
END_TEST

START_TEST(only_a_request_passes_the_pause_after_a_failure)
{
    struct backup_queue q = {};
    uint64_t due_ms = 0;

    fill(&q, 0);
    backup_queue_failed(&q, backup_queue_next(&q, &due_ms), HOUR_MS);
    ck_assert_uint_eq(backup_queue_next(&q, &due_ms)->name.serial, FILES);
    ck_assert_uint_eq(due_ms, q.retries.pause.due_ms);
    ck_assert_uint_eq(q.retries.pause.delay_ms, BACKOFF_MIN_MS);
    q.requested = 2;
    ck_assert_uint_eq(backup_queue_next(&q, &due_ms)->name.serial, 2);
    ck_assert_uint_eq(due_ms, 0);
    free(q.all);
}
END_TEST

/* Starts at time 0 with a backup from WALL_MS, and without a .sent file. */
static void resume(struct backup_uploader *u, uint64_t keys)
{
    struct backup_file file = {.name = {.serial = 1, .keys = keys, .time_ms = WALL_MS}};
    const struct backup_files own = {.all = &file, .count = 1};
    static const struct options options = {.backup_command = "true", .backup_every_ms = HOUR_MS};

    unsetenv("OFFSITE_REMOTE");
    backup_uploader_init(u, &directory, &options);
    backup_uploader_resume(u, &own, (struct backup_clocks){.wall_ms = WALL_MS});
    backup_queue_update(&u->queue, &directory, &own);
}

static bool refreshes(struct backup_uploader *u, struct backup_clocks at)
{
    backup_uploader_review(u, at);
    if (!u->needs_new_file)
        return false;
    backup_uploader_add(u, &(struct backup_name){.serial = 2}, at);
    return true;
}

static const struct {
    uint64_t keys;
    struct backup_clocks at;
    bool is_due;
} ages[] = {
    {1, {UPLOAD_REFRESH_MS - 1, WALL_MS + UPLOAD_REFRESH_MS - 1}, false},
    {1, {1, WALL_MS + UPLOAD_REFRESH_MS}, true},
    {1, {UPLOAD_REFRESH_MS, WALL_MS}, true}, /* the wall clock stands still */
    {1, {1, WALL_MS - BACKUP_CLOCK_SLACK_MS}, false},
    {1, {1, WALL_MS - BACKUP_CLOCK_SLACK_MS - 1}, true},
    {0, {UPLOAD_REFRESH_MS, WALL_MS + UPLOAD_REFRESH_MS}, false}, /* it would not be uploaded */
};

START_TEST(either_clock_makes_one_refresh_due)
{
    for (size_t row = 0; row < countof(ages); row++) {
        const struct backup_clocks later = {ages[row].at.now + DAY_MS, ages[row].at.wall_ms + DAY_MS};
        struct backup_uploader u;

        resume(&u, ages[row].keys);
        ck_assert_msg(refreshes(&u, ages[row].at) == ages[row].is_due, "row %zu", row);
        if (ages[row].is_due)
            ck_assert_msg(!refreshes(&u, later), "row %zu", row);
        backup_uploader_clear(&u);
    }
}
END_TEST

START_TEST(a_clock_that_jumps_back_and_forth_causes_one_refresh_per_interval)
{
    struct backup_uploader u;

    resume(&u, 1);
    ck_assert(refreshes(&u, (struct backup_clocks){0, WALL_MS + 100 * DAY_MS}));
    ck_assert(!refreshes(&u, (struct backup_clocks){HOUR_MS - 1, WALL_MS}));
    ck_assert(refreshes(&u, (struct backup_clocks){HOUR_MS, WALL_MS}));
    backup_uploader_clear(&u);
}
END_TEST

static enum backup_request_state state_of(const struct backup_schedule *b, uint64_t id)
{
    return backup_schedule_find_request(b, id).state;
}

START_TEST(a_backup_serves_only_the_requests_that_precede_it)
{
    struct backup_schedule b;

    backup_schedule_init(&b, 0, HOUR_MS, 1000);
    backup_schedule_failed(&b, 0, &b.writing);
    const uint64_t first = backup_schedule_request(&b, 1), second = backup_schedule_request(&b, 1);
    ck_assert_uint_eq(b.writing.next_at, 1);

    backup_schedule_begin_request(&b);
    const uint64_t third = backup_schedule_request(&b, 2);
    ck_assert(!backup_schedule_has_request(&b));
    backup_schedule_end_request(&b, NULL);
    ck_assert_int_eq(state_of(&b, first), BACKUP_REQUEST_DONE);
    ck_assert_int_eq(state_of(&b, second), BACKUP_REQUEST_DONE);
    ck_assert_int_eq(state_of(&b, third), BACKUP_REQUEST_WRITING);
    ck_assert_int_eq(state_of(&b, first - 1), BACKUP_REQUEST_UNKNOWN);
    ck_assert_int_eq(state_of(&b, third + 1), BACKUP_REQUEST_UNKNOWN);

    backup_schedule_begin_request(&b);
    backup_schedule_end_request(&b, &(struct why){"no space"});
    ck_assert_int_eq(state_of(&b, third), BACKUP_REQUEST_FAILED);
    ck_assert(!backup_schedule_has_request(&b));
}
END_TEST

TEST_MAIN("backup_uploader", files_are_tried_in_order_and_sent_names_an_upload,
          only_a_request_passes_the_pause_after_a_failure, either_clock_makes_one_refresh_due,
          a_clock_that_jumps_back_and_forth_causes_one_refresh_per_interval,
          a_backup_serves_only_the_requests_that_precede_it)
