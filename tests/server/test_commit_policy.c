/* A small transaction stays open until there is a reason to commit it. */
#include "../suite.h"
#include "server/tasks/commit_policy.h"
#include "server/tasks/limits.h"
#include "server_test.h"
#include "store/log/log_store.h"

static struct test_member m;

static void pause_for(raft_time ms)
{
    m.now += ms;
    (void)run_task(&m, &writer_ops, 0, m.writer);
    (void)run_task(&m, &applier_ops, 0, m.applier);
}

static void write_and_pause(void)
{
    ck_assert_uint_ne(propose_set(&m, "k", "v"), 0);
    pause_for(0);
    pause_for(COMMIT_IDLE_MS);
}

static void begin_with_deferred_write(void)
{
    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    m.s.deferral_ms = COMMIT_DEFERRED_MS;
    m.s.store.pace.limit = COMMIT_BYTES;
    write_and_pause();
    ck_assert_uint_eq(m.s.store.applied, m.s.store.published + 1);
}

START_TEST(a_write_is_counted_and_recorded_long_before_its_commit)
{
    struct kv_stats stats;

    begin_with_deferred_write();
    ck_assert_uint_eq(log_store_applied(m.log, m.s.store.published), m.s.store.applied);
    ck_assert_int_eq(kv_store_stats(m.kv, &stats), 0);
    ck_assert_uint_eq(stats.applied_keys, 1);
    ck_assert_uint_eq(applier_ops.due(&m.s, 0), m.now - COMMIT_IDLE_MS + COMMIT_DEFERRED_MS);
    pause_for(COMMIT_DEFERRED_MS);
    ck_assert_uint_eq(m.s.store.published, m.s.store.applied);
    ck_assert_uint_eq(applier_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

static void check_reason(const char *name, uint64_t *field, uint64_t value)
{
    const uint64_t before = *field;

    ck_assert_uint_gt(commit_due(&m.s), m.now);
    *field = value;
    ck_assert_msg(commit_due(&m.s) <= m.now, "%s causes no commit", name);
    *field = before;
}

START_TEST(each_reason_ends_the_deferral)
{
    begin_with_deferred_write();
    check_reason("a reader", &m.s.store.wanted, m.s.store.applied);
    check_reason("a large value", &m.s.store.unpublished_bytes, COMMIT_DEFERRED_BYTES);
    check_reason("a large deletion", &m.s.store.unpublished_history, COMMIT_DEFERRED_BYTES);
    check_reason("a bulk change", &m.s.store.readable, m.s.store.published);
    check_reason("a configuration", &m.s.membership.latest_index, m.s.store.applied);
    check_reason("a restore", &m.s.store.restoring, 1);
    check_reason("a compaction", &m.s.store.metadata.compact_revision, m.s.store.applied);
    check_reason("a long history", &m.s.store.metadata.kept.bytes, UINT64_MAX);
    check_reason("a short log", &m.s.log.max_entries, 4);
    check_reason("a full disk", &m.s.space.retry_write_at, m.now);
    check_reason("a search for TTLs", &m.s.countdowns.search_at, 1);
    check_reason("a scheduled backup", &m.s.backups.every_ms, 1000);
    member_destroy(&m);
}
END_TEST

START_TEST(the_replay_after_a_crash_is_short)
{
    const unsigned limit = COMMIT_DEFERRED_BYTES / COMMIT_PAGE_BYTES;

    begin_with_deferred_write();
    for (unsigned i = 0; i < limit; i++)
        write_and_pause();
    ck_assert_uint_lt(m.s.store.applied - m.s.store.published, limit / 2);
    member_destroy(&m);
}
END_TEST

START_TEST(a_record_of_another_entry_or_store_is_ignored)
{
    begin_with_deferred_write();
    const raft_index last = m.s.store.applied, published = m.s.store.published;

    log_store_record_applied(m.log, (struct log_applied){{last, status_of(&m).term + 1}, published});
    ck_assert_uint_eq(log_store_applied(m.log, published), 0);
    log_store_record_applied(m.log, (struct log_applied){{last + 1, status_of(&m).term}, published});
    ck_assert_uint_eq(log_store_applied(m.log, published), last + 1);
    ck_assert_uint_eq(log_store_applied(m.log, published - 1), 0);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("commit policy", a_write_is_counted_and_recorded_long_before_its_commit, each_reason_ends_the_deferral,
          the_replay_after_a_crash_is_short, a_record_of_another_entry_or_store_is_ignored)
