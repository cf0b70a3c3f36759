/* The size of the store's commits on disks of different speeds, and the warning about a backlog. */
#include "server/state/commit_pace.h"

#include "../suite.h"
#include "server/state/limits.h"

struct disk {
    uint64_t latency_ms, bytes_per_ms;
};

static struct commit_pace pace;
static raft_time now = 1;

/* Returns the commit's duration. */
static uint64_t commit(struct disk disk, uint64_t size)
{
    const raft_time began = now;

    now += disk.latency_ms + size / disk.bytes_per_ms;
    commit_pace_record(&pace, (struct paced_commit){began, now, size, size >= commit_pace_limit(&pace)});
    return now - began;
}

/* Makes full commits without a pause, and returns the duration of the last one. */
static uint64_t saturate(struct disk disk, uint64_t duration_ms)
{
    uint64_t took = 0;

    for (const raft_time until = now + duration_ms; now < until;)
        took = commit(disk, commit_pace_limit(&pace));
    return took;
}

static const struct disk fast = {1, 1u << 20}, slow = {2, 16u << 10};

START_TEST(commits_take_the_target_time_on_a_fast_and_on_a_slow_disk)
{
    ck_assert_int_le(labs((long)saturate(fast, 500) - PACE_TARGET_MS), 2);
    ck_assert_int_le(labs((long)saturate(slow, 10000) - PACE_TARGET_MS), 2);
    ck_assert_int_le(labs((long)saturate(fast, 500) - PACE_TARGET_MS), 2);
}
END_TEST

START_TEST(a_light_load_does_not_prepare_a_long_commit)
{
    for (unsigned i = 0; i < 1000; i++)
        commit(fast, 5000);

    ck_assert_uint_eq(commit_pace_limit(&pace), PACE_SIZE_MIN);
}
END_TEST

START_TEST(one_slow_commit_at_most_halves_the_limit)
{
    uint64_t before = 0;

    saturate(fast, 500);
    before = commit_pace_limit(&pace);

    commit((struct disk){3000, 1}, 0);

    ck_assert_uint_eq(commit_pace_limit(&pace), before / 2);
}
END_TEST

START_TEST(a_high_latency_does_not_take_most_of_the_time)
{
    const struct disk remote = {100, 16u << 10};
    uint64_t busy_ms = 0;

    saturate(fast, 500);

    for (unsigned i = 0; i < 1000; i++)
        busy_ms += commit(remote, commit_pace_limit(&pace));

    ck_assert_uint_ge(busy_ms, 1000 * 2 * remote.latency_ms);
    ck_assert_int_le(labs((long)saturate(slow, 100000) - PACE_TARGET_MS), 2);
}
END_TEST

START_TEST(a_lasting_backlog_is_reported_until_shortly_after_its_end)
{
    saturate(slow, PACE_BACKLOG_MS - 1000);
    ck_assert(!commit_pace_is_too_slow(&pace, now));

    saturate(slow, 2000);
    ck_assert(commit_pace_is_too_slow(&pace, now));

    saturate(slow, 3600000);
    ck_assert(commit_pace_is_too_slow(&pace, now + 14000));
    ck_assert(!commit_pace_is_too_slow(&pace, now + 16000));
}
END_TEST

START_TEST(a_disk_with_spare_time_is_not_reported)
{
    for (unsigned i = 0; i < 10000; i++) {
        const uint64_t took = commit(slow, commit_pace_limit(&pace));

        now += took;
    }
    ck_assert(!commit_pace_is_too_slow(&pace, now));

    /* Listings cause small commits without a pause, but no write waits for them. */
    for (unsigned i = 0; i < 100000; i++)
        commit(slow, 5000);
    ck_assert(!commit_pace_is_too_slow(&pace, now));
}
END_TEST

static void setup(void)
{
    pace = (struct commit_pace){};
}

int main(void)
{
    TCase *all = new_cases("commit_pace");

    tcase_add_checked_fixture(all, setup, NULL);
    tcase_add_test(all, commits_take_the_target_time_on_a_fast_and_on_a_slow_disk);
    tcase_add_test(all, a_light_load_does_not_prepare_a_long_commit);
    tcase_add_test(all, one_slow_commit_at_most_halves_the_limit);
    tcase_add_test(all, a_high_latency_does_not_take_most_of_the_time);
    tcase_add_test(all, a_lasting_backlog_is_reported_until_shortly_after_its_end);
    tcase_add_test(all, a_disk_with_spare_time_is_not_reported);
    return run_cases("commit_pace", all);
}
