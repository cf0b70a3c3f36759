/* The snapshotter, one round at a time: when the log is compacted and how far, when a snapshot is
 * written and deleted, and how little disk space changes that. This program replaces statvfs and
 * fsync of libc. */
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server/state/successor.h"
#include "server_test.h"
#include "store/disk/limits.h"

static struct test_member m;

/* ---- a simulated disk ---- */

static struct {
    bool says_free; /* the result of statvfs */
    uint64_t free;
    bool fails; /* syncs fail */
} disk;

static void find_real(const char *name, void *function)
{
    void *symbol = dlsym(RTLD_NEXT, name);

    ck_assert_ptr_nonnull(symbol);
    memcpy(function, &symbol, sizeof symbol); /* ISO C knows no conversion for it */
}

static void say_free(struct statvfs *buf)
{
    if (disk.says_free)
        buf->f_bavail = disk.free / buf->f_frsize;
}

int statvfs(const char *file, struct statvfs *buf)
{
    int (*real)(const char *, struct statvfs *);
    int rc = 0;

    find_real("statvfs", &real);
    rc = real(file, buf);
    say_free(buf);
    return rc;
}

int fstatvfs(int fildes, struct statvfs *buf)
{
    int (*real)(int, struct statvfs *);
    int rc = 0;

    find_real("fstatvfs", &real);
    rc = real(fildes, buf);
    say_free(buf);
    return rc;
}

int fdatasync(int fildes)
{
    int (*real)(int);

    find_real("fdatasync", &real);
    if (!disk.fails)
        return real(fildes);
    errno = EIO;
    return -1;
}

static void free_bytes(uint64_t bytes)
{
    disk.says_free = true;
    disk.free = bytes;
}

static bool snapshotter_round(void)
{
    return run_task(&m, &snapshotter_ops, 0, m.snapshotter);
}

/* Until it is not due. */
static void snapshotter_rounds(void)
{
    for (unsigned i = 0; snapshotter_round(); i++)
        ck_assert_uint_lt(i, 100);
}

/* ---- the log ---- */

START_TEST(a_short_log_is_not_compacted)
{
    lead_with_entries(&m, 200);
    m.s.log.max_entries = 1000;
    snapshotter_rounds();

    ck_assert_uint_eq(status_of(&m).base.index, 0);
    ck_assert_uint_gt(snapshotter_ops.due(&m.s, 0), m.now);
    member_destroy(&m);
}
END_TEST

START_TEST(a_long_log_loses_its_first_half)
{
    struct log_state state;

    lead_with_entries(&m, 200);
    deliver_ack(&m, 3, status_of(&m).last);
    m.s.log.max_entries = 100;
    snapshotter_rounds();

    ck_assert_uint_ge(status_of(&m).base.index, 200 - 50 - 40);
    ck_assert_uint_le(status_of(&m).base.index, 202 - 50);
    run_all(&m);
    ck_assert_int_eq(log_store_state(m.log, &state), 0);
    ck_assert_uint_eq(state.base.index, status_of(&m).base.index);
    member_reopen(&m);
    ck_assert_uint_eq(status_of(&m).applied, status_of(&m).last);
    member_destroy(&m);
}
END_TEST

START_TEST(bytes_count_as_well_as_entries)
{
    lead_with_entries(&m, 200);
    deliver_ack(&m, 3, status_of(&m).last);
    ck_assert_uint_gt(m.s.log.bytes, 0);
    m.s.log.max_bytes = m.s.log.bytes / 2;
    snapshotter_rounds();

    ck_assert_uint_gt(status_of(&m).base.index, 50);
    member_destroy(&m);
}
END_TEST

/* Only when the store is durable: entries deleted from the log could not be applied again. */
START_TEST(the_log_stays_if_the_store_cannot_be_synced)
{
    lead_with_entries(&m, 200);
    deliver_ack(&m, 3, status_of(&m).last);
    m.s.log.max_entries = 100;
    disk.fails = true;
    snapshotter_round();
    disk.fails = false;

    ck_assert_int_eq(m.s.lifecycle.failure, ERR_IO);
    ck_assert_uint_eq(status_of(&m).base.index, 0);
    member_destroy(&m);
}
END_TEST

/* Entries that are applied, but not committed by the store, do not count. */
START_TEST(only_entries_that_the_store_committed_are_compacted)
{
    lead_with_entries(&m, 50);
    deliver_ack(&m, 3, status_of(&m).last);
    for (unsigned i = 0; i < 150; i++)
        propose_set(&m, "k", "v");
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    deliver_ack(&m, 2, status_of(&m).last);
    deliver_ack(&m, 3, status_of(&m).last);
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert_uint_lt(m.s.store.published, m.s.store.applied);
    m.s.log.max_entries = 10;
    snapshotter_rounds();

    ck_assert_uint_le(status_of(&m).base.index, m.s.store.published);
    run_all(&m);
    member_destroy(&m);
}
END_TEST

/* The store may have been installed a moment before the core is told of it. */
START_TEST(a_snapshot_that_was_just_installed_is_not_counted_yet)
{
    struct entry *e[200] = {NULL};
    struct command_result results[200];

    for (raft_index i = 0; i < 200; i++)
        e[i] = noop_at(i + 2, 2);
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 30, e, 60);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).applied, 30);
    m.s.log.max_entries = 2;
    snapshotter_ops.take(&m.s, m.now, m.snapshotter);
    /* Without telling the core, as an install does it. */
    ck_assert_int_eq(apply_and_commit(m.kv, &e[29], 170, results), 0);
    snapshotter_ops.work(m.snapshotter);
    snapshotter_ops.done(&m.s, m.now, m.snapshotter);

    ck_assert_uint_eq(status_of(&m).applied, 30);
    ck_assert_uint_le(status_of(&m).base.index, 30);
    unref_all(e, 200);
    member_destroy(&m);
}
END_TEST

/* ---- snapshots ---- */

static void need_snapshot(void)
{
    lead_with_entries(&m, 200);
    m.now += ELECTION_MS + 1; /* a peer that is silent for longer gets no snapshot */
    deliver_ack(&m, 2, status_of(&m).last);
    raft_compact(m.s.raft, status_of(&m).applied, 1u << 20);
    deliver_append_refusal(&m, 3, 1);
    snapshot_poll(&m.s, m.now, &m.s.peers[slot_of(&m, 3)]);
    ck_assert_uint_eq(snapshotter_ops.due(&m.s, 0), 0);
}

START_TEST(a_snapshot_is_written_for_a_member_that_needs_it)
{
    need_snapshot();
    ck_assert(snapshotter_round());

    ck_assert(m.s.snapshot.dump.ready);
    ck_assert_uint_eq(m.s.snapshot.dump.id.pos.index, status_of(&m).applied);
    ck_assert(path_exists(m.dump));
    /* redisraft#654: the file gets its name only when it is complete and synced */
    ck_assert(!path_exists(m.dump_fresh));
    ck_assert_uint_gt(m.s.log.compact_at, m.now);
    ck_assert_uint_gt(snapshotter_ops.due(&m.s, 0), m.now);

    deliver_ack(&m, 3, status_of(&m).last); /* its log has caught up meanwhile */
    m.now = m.s.snapshot.dump.check_at;
    deliver_ack(&m, 3, status_of(&m).last);
    snapshotter_rounds();
    ck_assert(!m.s.snapshot.dump.ready);
    ck_assert(!path_exists(m.dump));
    member_destroy(&m);
}
END_TEST

/* Member 2 is active, and reports so much free disk space. */
static raft_id successor_if_it_has(uint64_t bytes)
{
    request_times_record_now(&m.s, m.now * 1000);
    deliver_ack(&m, 2, status_of(&m).last);
    retention_reported(&m.s, m.now, 2, &(struct space_report){.growth = bytes / 2 / SPACE_PAGE_OVERHEAD});
    return successor_for_snapshot(&m.s);
}

/* A voter may fail although it reports enough space, for example because of a disk quota. */
START_TEST(a_leader_that_cannot_write_a_snapshot_does_not_keep_asking_the_same_voter)
{
    need_snapshot();
    free_bytes(DUMP_FILE_RESERVE);
    snapshotter_rounds();
    ck_assert_int_eq(m.s.snapshot.dump.failure, ERR_NO_SPACE);
    ck_assert_uint_eq(successor_if_it_has(DUMP_FILE_RESERVE), 0);
    ck_assert_uint_eq(successor_if_it_has(2 * DUMP_FILE_RESERVE), 2);

    successor_transfer(&m.s, m.now, 2, TIMELINE_NO_SPACE);
    m.now += SNAPSHOT_RETRY_MAX_MS - 1;
    ck_assert_uint_eq(successor_if_it_has(2 * DUMP_FILE_RESERVE), 0);
    m.now++;
    ck_assert_uint_eq(successor_if_it_has(2 * DUMP_FILE_RESERVE), 2);
    disk.says_free = false;
    member_destroy(&m);
}
END_TEST

/* A read transaction shows entries only when the store has committed them: a snapshot written
 * earlier would be too old. */
START_TEST(no_snapshot_is_written_before_the_store_has_committed_enough)
{
    struct hash_report report = {.from = 3, .to = 1, .version = INTEGRITY_VERSION, .quarantined = true};
    struct hello h = hello_from(3, 1);

    lead_with_entries(&m, 3);
    snapshotter_rounds();
    deliver_ack(&m, 3, status_of(&m).last);
    report.term = status_of(&m).term;
    report.applied.index = status_of(&m).applied;
    ck_assert_int_eq(integrity_reported(&m.s, &h, &report), 0);
    snapshot_poll(&m.s, m.now, &m.s.peers[slot_of(&m, 3)]);
    ck_assert_uint_eq(snapshot_min_index(&m.s), report.applied.index);
    m.s.store.published--;
    ck_assert_uint_gt(snapshotter_ops.due(&m.s, 0), m.now);
    m.s.store.published++;
    ck_assert_uint_eq(snapshotter_ops.due(&m.s, 0), 0);
    member_destroy(&m);
}
END_TEST

/* A snapshot must leave space for the log. It waits, and the member continues. */
START_TEST(a_dump_does_not_fill_the_disk)
{
    need_snapshot();
    free_bytes(8u << 20);
    ck_assert(snapshotter_round());

    ck_assert(!m.s.snapshot.dump.ready);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    ck_assert(!path_exists(m.dump_fresh));
    ck_assert_uint_gt(m.s.snapshot.dump.retry_at, m.now);
    disk.says_free = false;
    m.now = m.s.snapshot.dump.retry_at;
    deliver_append_refusal(&m, 3, 1);
    snapshotter_rounds();
    ck_assert(m.s.snapshot.dump.ready);
    member_destroy(&m);
}
END_TEST

START_TEST(a_failed_dump_stops_the_member)
{
    need_snapshot();
    disk.fails = true;
    ck_assert(snapshotter_round());
    disk.fails = false;

    ck_assert_int_eq(m.s.lifecycle.failure, ERR_IO);
    ck_assert_uint_eq(snapshotter_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

START_TEST(a_partial_snapshot_goes_once_the_log_has_caught_up)
{
    FILE *f = NULL;

    lead_with_entries(&m, 10);
    f = fopen(m.incoming, "w");
    ck_assert_ptr_nonnull(f);
    fclose(f);
    m.s.snapshot.incoming =
        (struct snapshot_in){.state = SNAPSHOT_RECEIVING, .id.pos.index = status_of(&m).applied, .have = 5};
    ck_assert_uint_eq(snapshotter_ops.due(&m.s, 0), 0);
    snapshotter_rounds();

    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_IDLE);
    ck_assert(!path_exists(m.incoming));
    member_destroy(&m);
}
END_TEST

/* ---- room ---- */

static void look(void)
{
    m.now += 1001;
    deliver_ack(&m, 2, status_of(&m).last);
    deliver_ack(&m, 3, status_of(&m).last);
    snapshotter_rounds();
}

START_TEST(a_leader_without_space_hands_over)
{
    lead_with_entries(&m, 10);
    m.s.space.largest = 1u << 20;
    look();
    ck_assert(!space_budget(&m.s).is_full);
    (void)run_task(&m, &timer_ops, 0, m.timer);
    ck_assert(!raft_is_transferring(m.s.raft));
    ck_assert_uint_gt(timer_ops.due(&m.s, 0), m.now);

    free_bytes(5u << 20);
    look();

    ck_assert(space_budget(&m.s).is_full);
    ck_assert_uint_le(timer_ops.due(&m.s, 0), m.now);
    run_all(&m);
    ck_assert(status_of(&m).transferring);
    member_destroy(&m);
}
END_TEST

START_TEST(a_leader_stays_where_all_are_full)
{
    struct hello h = hello_from(2, 1);
    struct raft_message ack = {.type = RAFT_APPEND_ENTRIES_RESPONSE, .to = 1};

    lead_with_entries(&m, 10);
    free_bytes(1u << 20);
    look();
    ck_assert(space_budget(&m.s).is_full);
    ack.term = status_of(&m).term;
    ack.append_response.ok = true;
    ack.append_response.index = status_of(&m).last;
    ack.append_response.full = true;
    for (raft_id id = 2; id <= 3; id++) {
        h = hello_from(id, 1);
        ack.from = id;
        ck_assert_int_eq(deliver(&m, &h, &ack, NULL, 0), 0);
    }

    run_all(&m);

    ck_assert_int_eq(status_of(&m).role, RAFT_LEADER);
    ck_assert(!status_of(&m).transferring);
    ck_assert(!raft_quorum_has_space(m.s.raft));
    member_destroy(&m);
}
END_TEST

/* Near the limit the state does not change with each page that is freed. */
START_TEST(a_full_member_needs_more_space_to_recover)
{
    lead_with_entries(&m, 10);
    m.s.space.largest = 1u << 20;
    free_bytes(7u << 20);
    look();
    ck_assert(!space_budget(&m.s).is_full);
    free_bytes(6u << 20);
    look();
    ck_assert(space_budget(&m.s).is_full);
    free_bytes(7u << 20);
    look();
    ck_assert(space_budget(&m.s).is_full);
    free_bytes(8u << 20);
    look();
    ck_assert(!space_budget(&m.s).is_full);
    member_destroy(&m);
}
END_TEST

static bool is_full_with(uint64_t largest, uint64_t for_set)
{
    space_init(&m.s, largest);
    space_record_check(&m.s, &(struct kv_space){.for_set = for_set, .on_disk = for_set, .for_all_sets = 2u << 20});
    return space_budget(&m.s).is_full;
}

START_TEST(fullness_has_bounds_for_any_size_of_values)
{
    lead_with_entries(&m, 10);
    ck_assert(!is_full_with(2u << 20, 1u << 20)); /* only smaller values are promised to fit */
    ck_assert(is_full_with(2u << 20, 200000));
    ck_assert(is_full_with(0, 1000));
    member_destroy(&m);
}
END_TEST

/* ---- the log on a small disk ---- */

#define LARGE (256u << 10) /* bytes of a value */

/* So many large values are in the log of all members, and in the store. */
static void write_large(unsigned count)
{
    static char value[LARGE + 1];

    memset(value, 'v', LARGE);
    for (unsigned i = 0; i < count; i++) {
        const raft_index index = propose_set(&m, "large", value);

        ck_assert_uint_ne(index, 0);
        run_all(&m);
        deliver_ack(&m, 2, index);
        deliver_ack(&m, 3, index);
        run_all(&m);
    }
}

/* raftd-operations(7), DISK SPACE. A member that refuses sets does not write its log. */
START_TEST(an_idle_log_returns_its_free_pages_when_the_disk_runs_short)
{
    free_bytes(1ull << 40);
    lead_with_entries(&m, 10);
    write_large(120);
    m.s.log.max_bytes = 2u << 20;
    snapshotter_rounds();
    run_all(&m);
    write_large(1);
    ck_assert_uint_lt(m.s.log.bytes, 40 * LARGE);
    ck_assert_uint_gt(log_store_disk_size(m.log), 120 * LARGE);

    free_bytes(4u << 20);
    for (unsigned looks = 0; log_store_disk_size(m.log) > 60 * LARGE; looks++) {
        ck_assert_uint_lt(looks, 100);
        look();
        run_task(&m, &checkpointer_ops, 0, m.checkpointer);
    }
    member_destroy(&m);
}
END_TEST

/* Also if one entry exceeds the limit, and after a large snapshot. */
START_TEST(few_large_entries_stay_within_the_size_of_the_log)
{
    const uint64_t limits[] = {8 * LARGE, LARGE / 2, 8 * LARGE};

    for (unsigned i = 0; i < 3; i++) {
        free_bytes(1ull << 40);
        lead_with_entries(&m, 200);
        m.s.log.max_bytes = limits[i];
        m.s.snapshot.dump.id.size = i == 2 ? 1u << 30 : 0;
        for (unsigned writes = 0; writes < 40; writes++) {
            write_large(1);
            m.s.log.compact_at = 0;
            snapshotter_rounds();
        }
        run_all(&m);
        ck_assert_uint_le((status_of(&m).last - status_of(&m).base.index) * LARGE, limits[i]);
        ck_assert_uint_le(m.s.log.bytes, limits[i] + LARGE);
        member_destroy(&m);
    }
}
END_TEST

START_TEST(a_log_far_beyond_its_size_returns_its_free_pages)
{
    free_bytes(1ull << 40);
    lead_with_entries(&m, 10);
    write_large(200);
    m.s.log.max_bytes = 2u << 20;
    log_store_limit_disk(m.log, m.s.log.max_bytes);
    snapshotter_rounds();
    for (unsigned writes = 0; log_store_disk_size(m.log) > 140 * LARGE; writes++) {
        ck_assert_uint_lt(writes, 50);
        write_large(1);
    }
    member_destroy(&m);
}
END_TEST

/* The entries that the log has after 25 MB of writes in one pause between compactions. */
static uint64_t entries_after_a_burst(uint64_t disk_free)
{
    uint64_t entries = 0;

    free_bytes(disk_free);
    lead_with_entries(&m, 10);
    m.s.log.max_bytes = 2u << 20;
    for (unsigned i = 0; i < 100; i++) {
        write_large(1);
        m.s.log.compact_at = m.now + 1;
        snapshotter_rounds();
    }
    entries = status_of(&m).last - status_of(&m).base.index;
    member_destroy(&m);
    return entries;
}

START_TEST(a_burst_of_writes_ends_the_pause_between_compactions_on_a_small_disk)
{
    ck_assert_uint_lt(entries_after_a_burst(40u << 20), 60);
    ck_assert_uint_ge(entries_after_a_burst(1ull << 40), 100);
}
END_TEST

START_TEST(sets_wait_for_a_short_log_that_outruns_its_compaction)
{
    const struct kv_space measured = {
        .for_set = 1u << 20, .on_disk = 1u << 20, .for_delete = 20u << 20, .disk_left = 20u << 20};

    lead_with_entries(&m, 10);
    m.s.log.max_bytes = 64u << 20;
    space_record_check(&m.s, &measured);
    m.s.log.bytes = 14u << 20; /* its share is 10 MB */
    ck_assert(space_allows(&m.s, cost_of_set(1)));
    m.s.log.bytes = 16u << 20;
    ck_assert(!space_allows(&m.s, cost_of_set(1)));
    ck_assert(space_allows(&m.s, (struct cost){.logged = 100}));
    member_destroy(&m);
}
END_TEST

TEST_MAIN("snapshotter", a_short_log_is_not_compacted, a_long_log_loses_its_first_half, bytes_count_as_well_as_entries,
          the_log_stays_if_the_store_cannot_be_synced, only_entries_that_the_store_committed_are_compacted,
          a_snapshot_that_was_just_installed_is_not_counted_yet, a_snapshot_is_written_for_a_member_that_needs_it,
          no_snapshot_is_written_before_the_store_has_committed_enough, a_dump_does_not_fill_the_disk,
          a_leader_that_cannot_write_a_snapshot_does_not_keep_asking_the_same_voter, a_failed_dump_stops_the_member,
          a_partial_snapshot_goes_once_the_log_has_caught_up, a_leader_without_space_hands_over,
          a_leader_stays_where_all_are_full, a_full_member_needs_more_space_to_recover,
          an_idle_log_returns_its_free_pages_when_the_disk_runs_short,
          few_large_entries_stay_within_the_size_of_the_log, a_log_far_beyond_its_size_returns_its_free_pages,
          a_burst_of_writes_ends_the_pause_between_compactions_on_a_small_disk,
          fullness_has_bounds_for_any_size_of_values, sets_wait_for_a_short_log_that_outruns_its_compaction)
