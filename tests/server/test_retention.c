/* test_retention.c -- how far a leader raises the compact revision, on the real
 * store; and the reports of space by which it does so. Member 1 leads, and member 2 acknowledges
 * all entries. */
#include <string.h>
#include <sys/param.h>

#include "../suite.h"
#include "server/state/history_conditions.h"
#include "server/state/space.h"
#include "server_test.h"
#include "tail_bytes.h"

#define KIB       UINT64_C(1024)
#define MIB       (1024 * KIB)
#define MINUTE_MS UINT64_C(60000)
#define SIZE      (64 * KIB) /* -history-size */
#define VALUE     1000u      /* bytes of a usual value */
#define PLENTY    (1024 * MIB)

static struct test_member m;
static void *retainer;
static int64_t clock_error_ms; /* of member 1 */

static const struct metadata *metadata(void)
{
    return &m.s.store.metadata;
}

static uint64_t right_time(void)
{
    return 100000 * MINUTE_MS + m.now;
}

static uint64_t read_wall_ms(const void *)
{
    return (uint64_t)((int64_t)right_time() + clock_error_ms);
}

static void acknowledge(void)
{
    if (shared_has_other_voter(&m.s))
        deliver_ack(&m, 2, status_of(&m).last);
}

static void settle(void)
{
    run_all(&m);
    acknowledge();
    run_all(&m);
    ck_assert_uint_eq(m.s.store.published, status_of(&m).last);
}

/* Proposes the command as one that was made so long ago. */
static raft_index propose(struct command c, uint64_t age_ms)
{
    raft_index index = 0;

    c.has_envelope = true;
    c.envelope.origin.time_ms = read_wall_ms(NULL) - age_ms;
    index = shared_propose(&m.s, m.now, command_entry(&c), NULL);
    ck_assert_uint_ne(index, 0);
    return index;
}

static raft_index set_aged(const char *key, size_t size, uint64_t age_ms)
{
    static const uint8_t value[4 * SIZE];
    const struct command c = {.op = COMMAND_SET, .key = view_of_text(key), .value = view_of(value, size)};
    const raft_index index = propose(c, age_ms);

    settle();
    return index;
}

static raft_index set(const char *key, size_t size)
{
    return set_aged(key, size, 0);
}

static raft_index propose_delete(const char *key)
{
    return propose((struct command){.op = COMMAND_DELETE, .key = view_of_text(key)}, 0);
}

/* Gives the retainer some time, and returns how many entries it has proposed. */
static unsigned retain(raft_time ms)
{
    const raft_index before = status_of(&m).last;

    for (unsigned looks = 0; looks < 4; looks++) {
        m.now += ms / 4;
        acknowledge();
        run_task(&m, &retainer_ops, 0, retainer);
        settle();
    }
    return (unsigned)(status_of(&m).last - before);
}

/* Returns how many entries the retainer has proposed meanwhile. */
static unsigned overwrite(unsigned count)
{
    unsigned compact_revisions = 0;

    for (unsigned i = 0; i < count; i++) {
        set("small", VALUE);
        compact_revisions += retain(100);
    }
    return compact_revisions;
}

static void report(raft_id from, uint64_t capacity, uint64_t growth)
{
    retention_reported(&m.s, m.now, from, &(struct space_report){.capacity = capacity, .growth = growth});
}

static void note_space(uint64_t for_set, uint64_t on_disk)
{
    space_record_measurement(
        &m.s,
        &(struct kv_space){.for_set = for_set, .on_disk = on_disk, .beside_data = PLENTY, .used = m.s.store.bytes});
}

static void note_disk(uint64_t room)
{
    note_space(room, room);
}

/* For a member that leads. */
static void upgrade_format(uint64_t time_ms, uint64_t size)
{
    const struct command format = {.op = COMMAND_FORMAT, .format = FORMAT_HISTORY};

    clock_error_ms = 0;
    m.s.envelopes.wall_ms = read_wall_ms;
    retention_init(&m.s, time_ms, size);
    retainer = task_job_new(&retainer_ops, &(struct task_context){.kv = m.kv, .envelopes = &m.s.envelopes});
    ck_assert_uint_ne(shared_propose(&m.s, m.now, command_entry(&format), NULL), 0);
    settle();
    retain(100);
    ck_assert(metadata_has_history(metadata()));
}

/* The clock has been watched for long, and no other member has reported. */
static void begin(uint64_t time_ms, uint64_t size)
{
    lead_with_entries(&m, 0);
    upgrade_format(time_ms, size);
    (void)clocks_steady_ms(&m.s.clocks, m.now, right_time());
    retain(10 * MINUTE_MS);
    retention_review_reports(&m.s, m.now);
}

static void end(void)
{
    task_job_free(&retainer_ops, retainer);
    member_destroy(&m);
}

START_TEST(an_idle_cluster_logs_nothing)
{
    begin(MINUTE_MS, SIZE);
    ck_assert_uint_eq(retain(10 * MINUTE_MS), 0);
    set("key", VALUE);
    ck_assert_uint_eq(retain(MINUTE_MS / 2), 0);
    end();
}
END_TEST

START_TEST(what_is_too_old_is_dropped)
{
    raft_index old = 0, young = 0;

    begin(10 * MINUTE_MS, SIZE);
    set_aged("key", VALUE, 30 * MINUTE_MS);
    old = set_aged("key", VALUE, 20 * MINUTE_MS);
    young = set_aged("key", VALUE, 5 * MINUTE_MS);
    ck_assert_uint_eq(retain(MINUTE_MS), 1);
    ck_assert_uint_ge(metadata()->compact_revision, old);
    ck_assert(metadata_can_read(metadata(), young - 1));
    ck_assert_uint_eq(retain(MINUTE_MS), 0);
    end();
}
END_TEST

/* Else the value that it replaced would stay until the next write. */
START_TEST(the_last_change_is_dropped_too)
{
    begin(10 * MINUTE_MS, SIZE);
    set_aged("secret", VALUE, 30 * MINUTE_MS);
    set_aged("secret", VALUE, 20 * MINUTE_MS);
    ck_assert_uint_eq(retain(MINUTE_MS), 1);
    ck_assert_uint_eq(metadata()->kept.bytes, 0);
    ck_assert_uint_le(metadata()->first, metadata()->store_revision);
    ck_assert_uint_eq(retain(MINUTE_MS), 0);
    end();
}
END_TEST

START_TEST(the_history_stays_just_within_its_size_with_few_entries)
{
    unsigned compact_revisions = 0;

    begin(0, SIZE);
    ck_assert_uint_eq(overwrite(50), 0);
    for (unsigned i = 0; i < 100; i++) {
        compact_revisions += overwrite(1);
        ck_assert_uint_le(metadata()->kept.bytes, SIZE);
    }
    ck_assert_uint_ge(metadata()->kept.bytes, SIZE - SIZE / 16);
    ck_assert_uint_le(compact_revisions, 100 / 3);
    end();
}
END_TEST

START_TEST(a_revision_that_fits_is_not_dropped_in_advance)
{
    raft_index large = 0;

    begin(0, SIZE);
    set("large", SIZE - 2 * VALUE);
    overwrite(10);
    large = set("large", 1);
    ck_assert_uint_eq(retain(100), 1);
    ck_assert_uint_eq(metadata()->first, large);
    end();
}
END_TEST

START_TEST(an_oversize_revision_outlasts_later_writes_but_not_want_of_space)
{
    raft_index large = 0;

    begin(0, SIZE);
    set("large", 2 * SIZE);
    overwrite(10);
    large = set_aged("large", 1, 50 * MINUTE_MS);
    overwrite(150); /* more than twice the size by themselves */
    ck_assert_uint_eq(metadata()->first, large);
    report(2, 3 * SIZE, PLENTY);
    ck_assert_uint_ge(retain(100), 1);
    ck_assert_uint_gt(metadata()->first, large);
    ck_assert_uint_le(metadata()->kept.bytes, SIZE);
    end();
}
END_TEST

START_TEST(an_oversize_revision_goes_after_an_hour)
{
    raft_index large = 0;

    begin(0, SIZE);
    set_aged("large", 2 * SIZE, 80 * MINUTE_MS);
    large = set_aged("large", 1, 61 * MINUTE_MS);
    ck_assert_uint_eq(retain(100), 1);
    ck_assert_uint_gt(metadata()->first, large);
    end();
}
END_TEST

/* ---- members that are short of space ---- */

/* Member 2 has plenty. Member 3 has so much for the history and beside it, or nothing. */
static void pass_with_disk(raft_time ms, uint64_t disk)
{
    for (const raft_time end = m.now + ms; m.now < end;) {
        const uint64_t spare = (MAX(disk, metadata()->kept.bytes) - metadata()->kept.bytes) / 2;

        report(2, PLENTY, PLENTY);
        report(3, spare, spare / 2);
        retain(m.s.report_ms);
    }
}

/* "": it does not hold. */
static const char *message_of(enum condition c)
{
    static struct conditions all;

    memset(&all, 0, sizeof all);
    history_conditions_add(&m.s, m.now, read_wall_ms(NULL), &all);
    return all.messages[c].text;
}

static bool says(enum condition c, const char *words)
{
    return strstr(message_of(c), words) != NULL;
}

START_TEST(a_minority_waits_ten_minutes_and_then_gets_what_it_needs)
{
    begin(24 * 60 * MINUTE_MS, 0);
    overwrite(50);
    const uint64_t kept = metadata()->kept.bytes;
    pass_with_disk(MINUTE_MS, PLENTY);
    ck_assert_str_eq(message_of(CONDITION_MEMBER_SHORT_OF_SPACE), "");

    pass_with_disk(MINUTE_MS, kept);
    ck_assert(says(CONDITION_MEMBER_SHORT_OF_SPACE, "trimmed in 9 min"));
    ck_assert_uint_gt(retention_history_capacity(&m.s, 0), MIB);
    ck_assert(!retention_frees_space(&m.s, m.now));
    pass_with_disk(9 * MINUTE_MS - 2 * m.s.report_ms, kept);
    ck_assert_uint_eq(metadata()->kept.bytes, kept);

    /* It may keep a third of that disk. */
    pass_with_disk(3 * MINUTE_MS, kept);
    ck_assert_uint_le(metadata()->kept.bytes, kept / 3);
    ck_assert_uint_ge(metadata()->kept.bytes, kept / 4);
    ck_assert(says(CONDITION_HISTORY_CUT_FOR_SPACE, "instead of the 24 h set by -history-time, for lack of space"));
    ck_assert(says(CONDITION_HISTORY_CUT_FOR_SPACE, "prefix=\"small\""));
    ck_assert_str_eq(message_of(CONDITION_MEMBER_SHORT_OF_SPACE), "");

    /* While it stays at its limit it does not wait again. */
    overwrite(10);
    pass_with_disk(MINUTE_MS, kept);
    ck_assert_uint_le(metadata()->kept.bytes, kept / 3);
    end();
}
END_TEST

START_TEST(shortages_that_pass_do_not_add_up)
{
    begin(0, 0);
    overwrite(20);
    const uint64_t kept = metadata()->kept.bytes;
    for (unsigned i = 0; i < 3; i++) {
        pass_with_disk(m.s.report_ms, PLENTY);
        pass_with_disk(6 * MINUTE_MS, 0);
    }
    ck_assert_uint_eq(metadata()->kept.bytes, kept);
    end();
}
END_TEST

START_TEST(a_majority_that_is_short_does_not_wait_and_the_silent_do_not_count)
{
    begin(0, SIZE);
    overwrite(50);
    report(2, 30 * KIB, PLENTY);
    report(3, 20 * KIB, PLENTY);
    ck_assert(retention_frees_space(&m.s, m.now));
    ck_assert_str_eq(message_of(CONDITION_MEMBER_SHORT_OF_SPACE), "");
    ck_assert_uint_eq(retain(100), 1);
    ck_assert_uint_le(metadata()->kept.bytes, 30 * KIB);
    ck_assert_uint_gt(metadata()->kept.bytes, 25 * KIB);
    ck_assert(retention_frees_space(&m.s, m.now)); /* pages are on their way */

    retain(4 * m.s.report_ms);
    ck_assert(!retention_frees_space(&m.s, m.now));
    report(3, 20 * KIB, 0);
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, 20 * KIB);
    ck_assert_uint_eq(retention_history_capacity(&m.s, 0), 0);
    end();
}
END_TEST

START_TEST(a_leader_that_alone_is_short_keeps_the_history_for_its_successor)
{
    begin(0, 0);
    overwrite(5);
    report(2, PLENTY, PLENTY);
    report(3, PLENTY, PLENTY);
    note_disk(0);
    ck_assert_uint_eq(retain(100), 0);
    ck_assert_uint_gt(retention_history_capacity(&m.s, 0), MIB);
    ck_assert(space_is_coming(&m.s, m.now, cost_of_set(KIB)));
    report(3, 0, 0);
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, 0);
    end();
}
END_TEST

START_TEST(a_new_leader_does_not_go_by_the_first_report_alone)
{
    lead_with_entries(&m, 0);
    upgrade_format(0, 0);
    set("key", VALUE);
    report(3, 0, 0);
    ck_assert_uint_eq(retain(100), 0);
    ck_assert_uint_gt(retention_history_capacity(&m.s, 0), MIB);
    end();
}
END_TEST

START_TEST(the_history_does_not_outgrow_what_a_waiting_member_can_catch_up_with)
{
    begin(0, 0);
    set("small", VALUE);
    pass_with_disk(m.s.report_ms, 2 * SIZE - KIB);
    for (unsigned i = 0; i < 100; i++) {
        overwrite(1);
        pass_with_disk(m.s.report_ms, 0);
    }
    ck_assert_uint_le(metadata()->kept.bytes, SIZE);
    ck_assert_uint_ge(metadata()->kept.bytes, SIZE - SIZE / 4);

    /* New keys need the same disk. */
    set("large", 2 * SIZE);
    pass_with_disk(MINUTE_MS, 0);
    ck_assert_uint_lt(metadata()->kept.bytes, VALUE);

    /* One large deletion can be undone all the same. */
    const raft_index deletion = propose_delete("large");
    pass_with_disk(MINUTE_MS, 0);
    ck_assert(metadata_can_follow(metadata(), deletion - 1));
    end();
}
END_TEST

/* The applier of a follower fails at that time, while its leader holds so much. */
static bool gives_up_store(raft_time at, uint64_t held, uint64_t limit)
{
    const struct space_report leaders = {.capacity = PLENTY, .growth = PLENTY, .held = held};

    retention_reported(&m.s, at, raft_leader(m.s.raft), &leaders);
    retention_record_stuck(&m.s, at, &(struct kv_space){.on_disk = 100 * MIB, .for_all_sets = limit});
    m.s.space.retry_apply_at = at + 1;
    return m.s.integrity.quarantined;
}

START_TEST(a_member_that_cannot_apply_an_entry_asks_for_a_snapshot_after_the_wait)
{
    member_open(&m, 1, 3, 1);
    deliver_append(&m, 2, 5, (struct raft_pos){0, 0}, 0, NULL, 0);
    const raft_time waited = m.now + 10 * MINUTE_MS;

    ck_assert(!gives_up_store(m.now, MIB, PLENTY));
    ck_assert(!gives_up_store(waited - 1, MIB, PLENTY));
    ck_assert(!gives_up_store(waited, 101 * MIB, PLENTY));
    ck_assert(!gives_up_store(waited, 99 * MIB, 98 * MIB));
    ck_assert(!gives_up_store(waited, 0, PLENTY)); /* a leader of release 0.3.0 */
    ck_assert(gives_up_store(waited, 99 * MIB, PLENTY));
    member_destroy(&m);
}
END_TEST

START_TEST(a_short_history_is_a_condition_unless_a_client_has_compacted_it)
{
    begin(100 * MINUTE_MS, SIZE);
    overwrite(20);
    ck_assert_str_eq(message_of(CONDITION_HISTORY_CUT_FOR_SIZE), "");
    overwrite(60);
    ck_assert(says(CONDITION_HISTORY_CUT_FOR_SIZE,
                   "instead of the 100 min set by -history-time, because the history has reached"));
    retain(10 * MINUTE_MS);
    ck_assert_str_eq(message_of(CONDITION_HISTORY_CUT_FOR_SIZE), "");

    propose((struct command){.op = COMMAND_COMPACT, .compact_revision = set("small", 1)}, 0);
    settle();
    ck_assert_str_eq(message_of(CONDITION_HISTORY_CUT_FOR_SIZE), "");
    ck_assert_str_eq(message_of(CONDITION_HISTORY_CUT_FOR_SPACE), "");
    end();
}
END_TEST

/* ---- wrong clocks ---- */

START_TEST(a_clock_that_is_ahead_for_some_minutes_makes_nothing_old)
{
    begin(60 * MINUTE_MS, SIZE);
    set("large", 2 * SIZE);
    set("large", 1);
    retain(MINUTE_MS);
    clock_error_ms = 120 * (int64_t)MINUTE_MS;
    ck_assert_uint_eq(retain(8 * MINUTE_MS), 0);
    clock_error_ms = 0;
    ck_assert_uint_eq(retain(30 * MINUTE_MS), 0);
    ck_assert_uint_ge(retain(30 * MINUTE_MS), 1);
    ck_assert_uint_eq(metadata()->kept.bytes, 0);
    end();
}
END_TEST

static void report_clock(raft_id from, uint64_t wall_ms)
{
    retention_reported(&m.s, m.now, from, &(struct space_report){PLENTY, PLENTY, wall_ms, 0});
}

/* Followers vouch for the time in the leader's report, so that must be right too. */
static void sets_with_the_right_time(void)
{
    const uint64_t time_ms = right_time();
    const uint64_t own_ms = time_ms + (uint64_t)clock_error_ms;
    struct bytes frame = {.limit = BYTES_NO_LIMIT};
    struct peer *follower = peer_slot(&m.s, 2);

    m.s.store.metadata.format = FORMAT_USERS; /* earlier reports have no time */
    retention_next_report(&m.s, m.now, own_ms, follower, &frame);
    bytes_clear(&frame);
    ck_assert_uint_eq(follower->space.ours.wall_ms, time_ms);
    ck_assert_uint_eq(clocks_time_of_leader(&m.s, m.now, own_ms), time_ms);
    set("key", VALUE);
    ck_assert_uint_eq(metadata()->changed_ms, time_ms);
}

START_TEST(a_majority_outvotes_the_clock_of_the_leader)
{
    begin(60 * MINUTE_MS, SIZE);
    report_clock(2, right_time());
    report_clock(3, right_time() + 120 * MINUTE_MS);
    sets_with_the_right_time();
    ck_assert(says(CONDITION_CLOCK_DIFFERS, "is 2 h ahead of"));

    report_clock(3, right_time());
    ck_assert_str_eq(message_of(CONDITION_CLOCK_DIFFERS), "");
    for (int sign = -1; sign <= 1; sign += 2) {
        clock_error_ms = sign * 3000 * (int64_t)MINUTE_MS;
        sets_with_the_right_time();
        ck_assert(says(CONDITION_CLOCK_DIFFERS, sign < 0 ? "is 50 h behind" : "is 50 h ahead of"));
        ck_assert_uint_eq(retain(25 * MINUTE_MS), 0);
    }
    end();
}
END_TEST

START_TEST(tokens_do_not_expire_by_an_unconfirmed_clock)
{
    const uint64_t error_ms = 120 * MINUTE_MS;

    begin(60 * MINUTE_MS, SIZE);
    report_clock(2, right_time());
    ck_assert_uint_eq(clocks_settled_time(&m.s, m.now, right_time()), right_time());
    ck_assert_uint_eq(clocks_settled_time(&m.s, m.now, right_time() - error_ms), 0);
    report_clock(3, right_time());
    ck_assert_uint_eq(clocks_settled_time(&m.s, m.now, right_time() - error_ms), right_time());
    end();
}
END_TEST

/* ---- a member's own figures ---- */

START_TEST(the_history_is_gone_before_a_member_is_full)
{
    begin(0, SIZE);
    m.s.space.largest = MIB;
    note_disk(10 * MIB);
    ck_assert_uint_gt(retention_capacity(&m.s).bytes, SIZE);
    note_disk(MIB + MIB / 2); /* with less a full member stays so */
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, 0);
    ck_assert_uint_eq(retention_history_capacity(&m.s, 0), 0);
    space_record_measurement(&m.s, &(struct kv_space){.on_disk = PLENTY, .beside_data = KIB});
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, KIB);
    /* A delete in a full store has history. */
    ck_assert_uint_gt(retention_history_capacity(&m.s, 0), MIB);
    end();
}
END_TEST

START_TEST(entries_that_are_not_applied_yet_come_before_the_history)
{
    uint64_t before = 0;

    begin(0, SIZE);
    set("large", 4 * SIZE);
    note_disk(10 * MIB);
    before = retention_capacity(&m.s).bytes;
    propose_delete("large");
    note_disk(10 * MIB);
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, before - tail_bytes_from(&m.s.tail, m.s.store.applied + 1));
    m.s.space.first_promised = 0; /* as after a restart, when only their average size is known */
    note_disk(10 * MIB);
    ck_assert_uint_gt(space_budget(&m.s).entry_bytes, 0);
    ck_assert_uint_eq(retention_capacity(&m.s).bytes, before - space_budget(&m.s).entry_bytes);
    end();
}
END_TEST

/* The follower has space for the history of either deletion, but not of both. */
START_TEST(entries_in_flight_share_the_growth_of_the_poorest_member)
{
    raft_index second = 0;

    begin(0, 0);
    set("one", SIZE);
    set("two", SIZE);
    report(3, PLENTY, SIZE + SIZE / 2);
    propose_delete("one");
    second = propose_delete("two");
    settle();
    ck_assert_uint_eq(metadata()->compact_revision, second);
    ck_assert_uint_eq(metadata()->kept.bytes, 0);
    ck_assert_uint_gt(m.s.retention.loss_logged_until, m.now);

    /* A watch must be able to begin at the revision of a read. */
    ck_assert_uint_gt(metadata()->first, metadata()->store_revision);
    ck_assert_uint_eq(retain(100), 1);
    ck_assert_uint_eq(metadata()->compact_revision, second);
    ck_assert_uint_le(metadata()->first, metadata()->store_revision);
    end();
}
END_TEST

START_TEST(a_write_displaces_the_history_only_if_that_helps)
{
    begin(0, 0);
    set("large", 4 * SIZE);
    set("large", 1);
    note_disk(10 * MIB);
    ck_assert(!space_take_from_history(&m.s, cost_of_set(20 * MIB)));
    note_space(MIB, 10 * MIB); /* -max-db-size is the reason */
    ck_assert(!space_take_from_history(&m.s, cost_of_set(10 * MIB + SIZE)));
    ck_assert_uint_eq(retain(100), 0);

    note_disk(10 * MIB);
    ck_assert(!space_is_coming(&m.s, m.now, cost_of_set(10 * MIB + SIZE)));
    ck_assert(space_take_from_history(&m.s, cost_of_set(10 * MIB + SIZE)));
    ck_assert(space_is_coming(&m.s, m.now, cost_of_set(10 * MIB + SIZE)));
    ck_assert_uint_eq(retain(100), 1);
    ck_assert_uint_eq(metadata()->kept.bytes, 0);
    ck_assert_uint_gt(retention_capacity(&m.s).bytes, 0); /* once only */
    end();
}
END_TEST

START_TEST(the_only_voter_does_not_compact_a_corrupt_history)
{
    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    upgrade_format(0, SIZE);
    integrity_found_history_corruption(&m.s, set("key", VALUE));
    ck_assert_uint_eq(retain(100), 0);
    end();
}
END_TEST

START_TEST(a_member_reports_news_at_once_and_else_now_and_then)
{
    struct bytes frame = {.limit = 100};
    struct space_report told;
    struct peer *p = NULL;

    begin(0, SIZE);
    p = peer_slot(&m.s, 2);
    note_disk(100 * MIB);
    ck_assert_uint_eq(retention_report_due(&m.s, p), 0);
    retention_next_report(&m.s, m.now, 1, p, &frame);
    ck_assert_int_eq(space_report_decode(bytes_view(&frame), &told), 0);
    ck_assert_uint_eq(told.capacity, m.s.retention.own.capacity);
    ck_assert_uint_eq(told.growth, m.s.retention.own.growth);
    ck_assert_uint_eq(frame.size, 16); /* without the clock, which release 0.3.0 would refuse */
    ck_assert_int_eq(space_report_decode(view_of(frame.data, frame.size - 1), &told), ERR_MALFORMED);
    note_disk(95 * MIB);
    ck_assert_uint_eq(retention_report_due(&m.s, p), m.now + m.s.report_ms);
    note_disk(80 * MIB);
    ck_assert_uint_eq(retention_report_due(&m.s, p), 0);
    bytes_clear(&frame);
    end();
}
END_TEST

static bool fits(uint64_t size, uint64_t room)
{
    note_disk(room);
    return space_has(&m.s, cost_of_set(size));
}

/* With its index such a key takes four times its size. */
START_TEST(long_keys_on_their_way_count_with_their_size_in_the_store)
{
    static uint8_t key[4 * KIB];

    begin(0, 0);
    for (unsigned i = 0; i < 64; i++) {
        key[0] = (uint8_t)i;
        propose((struct command){.op = COMMAND_SET_TTL, .key = view_of(key, sizeof key), .ttl_ms = MINUTE_MS}, 0);
    }
    ck_assert(!fits(KIB, MIB));
    ck_assert(fits(KIB, 2 * MIB));
    settle();
    ck_assert(fits(KIB, MIB));
    end();
}
END_TEST

START_TEST(a_large_entry_counts_after_it_has_left_the_tail)
{
    static uint8_t value[4 * MIB];

    begin(0, 0);
    propose((struct command){.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of(value, sizeof value)}, 0);
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    ck_assert_uint_eq(m.s.tail.bytes, 0);
    ck_assert(!fits(4 * MIB, 6 * MIB));
    note_disk(2 * MIB); /* the disk may show its pages already; a small write keeps the history */
    ck_assert_uint_gt(retention_history_capacity(&m.s, KIB), metadata()->kept.bytes + KIB);
    settle();
    ck_assert(fits(4 * MIB, 6 * MIB));
    end();
}
END_TEST

/* No client waits for it here, as none does after a change of leader. */
START_TEST(the_bound_of_an_undo_counts_until_it_is_applied)
{
    const struct command undo = {.op = COMMAND_UNDO, .undo = {.revision = 1, .bytes_max = MIB}, .has_envelope = true};
    struct raft_pos last;
    struct entry *e = command_entry(&undo);

    begin(0, 0);
    last = (struct raft_pos){status_of(&m).last, status_of(&m).term};
    entry_stamp(e, (struct raft_pos){last.index + 1, last.term + 1});
    deliver_append(&m, 2, last.term + 1, last, last.index, &e, 1);
    entry_unref(e);
    run_all(&m);
    make_leader(&m);
    ck_assert(!fits(KIB, MIB));
    settle();
    ck_assert(fits(KIB, MIB));

    propose(undo, 0);
    ck_assert(!fits(KIB, MIB));
    settle();
    ck_assert(fits(KIB, MIB));
    end();
}
END_TEST

START_TEST(nothing_is_reported_or_proposed_before_the_format_upgrade)
{
    lead_with_entries(&m, 3);
    note_disk(0);
    ck_assert_uint_eq(retention_report_due(&m.s, peer_find(&m.s, 2)), RAFT_NEVER);
    ck_assert_uint_eq(retainer_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("retention", a_large_entry_counts_after_it_has_left_the_tail,
          entries_that_are_not_applied_yet_come_before_the_history, an_idle_cluster_logs_nothing,
          what_is_too_old_is_dropped, the_last_change_is_dropped_too,
          the_history_stays_just_within_its_size_with_few_entries, a_revision_that_fits_is_not_dropped_in_advance,
          an_oversize_revision_outlasts_later_writes_but_not_want_of_space, an_oversize_revision_goes_after_an_hour,
          a_minority_waits_ten_minutes_and_then_gets_what_it_needs, shortages_that_pass_do_not_add_up,
          a_majority_that_is_short_does_not_wait_and_the_silent_do_not_count,
          a_leader_that_alone_is_short_keeps_the_history_for_its_successor,
          a_new_leader_does_not_go_by_the_first_report_alone,
          the_history_does_not_outgrow_what_a_waiting_member_can_catch_up_with,
          a_member_that_cannot_apply_an_entry_asks_for_a_snapshot_after_the_wait,
          a_short_history_is_a_condition_unless_a_client_has_compacted_it,
          a_clock_that_is_ahead_for_some_minutes_makes_nothing_old, a_majority_outvotes_the_clock_of_the_leader,
          tokens_do_not_expire_by_an_unconfirmed_clock, the_history_is_gone_before_a_member_is_full,
          entries_in_flight_share_the_growth_of_the_poorest_member, a_write_displaces_the_history_only_if_that_helps,
          the_only_voter_does_not_compact_a_corrupt_history, a_member_reports_news_at_once_and_else_now_and_then,
          long_keys_on_their_way_count_with_their_size_in_the_store, the_bound_of_an_undo_counts_until_it_is_applied,
          nothing_is_reported_or_proposed_before_the_format_upgrade)
