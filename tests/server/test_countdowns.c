/* test_countdowns.c -- the countdowns of a leader and its expirer, on the real store; and the limit
 * of the lists of changes. */
#include <stdio.h>
#include <sys/param.h>

#include "../suite.h"
#include "server_test.h"
#include "wire/txn.h"

static struct test_member m;
static void *expirer;

static void commit(void)
{
    run_all(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
}

static raft_index write_command(struct command c)
{
    raft_index index = shared_propose(&m.s, m.now, envelopes_entry(&m.s.envelopes, &c), NULL);

    ck_assert_uint_ne(index, 0);
    commit();
    return index;
}

static struct record set(uint64_t ttl_ms)
{
    struct record r = {.key = view_of_text("k"), .ttl_ms = ttl_ms};

    r.revision = write_command((struct command){.op = COMMAND_SET_TTL, .key = r.key, .ttl_ms = ttl_ms});
    return r;
}

/* Whether the expirer proposes an entry at that time. */
static bool expires_at(raft_time now)
{
    raft_index last = status_of(&m).last;

    m.now = now;
    deliver_ack(&m, 2, last);
    for (unsigned i = 0; run_task(&m, &expirer_ops, 0, expirer); i++)
        ck_assert_uint_lt(i, 10);
    return status_of(&m).last > last;
}

static bool renew(const struct record *r)
{
    return countdowns_renew(&m.s, m.now, status_of(&m).term, r, status_of(&m).applied);
}

/* The revision that a renewal takes from the countdown; 0: it has to read the store. */
static raft_index recalled(struct view key)
{
    struct record r = {};

    return countdowns_recall(&m.s, status_of(&m).applied, key, &r) ? r.revision : 0;
}

static void new_expirer(void)
{
    expirer = task_job_new(&expirer_ops, &(struct task_context){.kv = m.kv, .envelopes = &m.s.envelopes});
}

static void begin(void)
{
    lead_with_entries(&m, 0);
    new_expirer();
    write_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_WINDOW_MIN, .hash_key = {1, 2}});
    ck_assert(!expires_at(m.now));
}

static void end(void)
{
    task_job_free(&expirer_ops, expirer);
    member_destroy(&m);
}

START_TEST(a_key_outlives_turns_of_the_wheel)
{
    struct record r;

    begin();
    m.s.short_ttl_ms = 3600000; /* so the expirer does not log the counter */
    r = set(3600000);
    ck_assert(!expires_at(m.now + 3000000));
    ck_assert(renew(&r));
    ck_assert(!expires_at(m.now + 3600000));
    ck_assert(expires_at(m.now + COUNTDOWNS_SLOT_MS));
    ck_assert(!renew(&r)); /* its deletion is under way */
    ck_assert(kv_store_has_client_data(m.kv));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

static struct renewal renewal_of(struct view key, raft_index revision)
{
    return (struct renewal){.name.key = key,
                            .command = {.op = COMMAND_SET, .condition = COMMAND_IF_REVISION, .expected = revision}};
}

START_TEST(a_renewal_that_waits_keeps_its_key)
{
    struct renewal waiting;
    struct record r;

    begin();
    r = set(1000);
    waiting = renewal_of(r.key, r.revision);
    countdowns_renewal_begins(&m.s, &waiting);
    ck_assert(!expires_at(m.now + 3000));
    ck_assert(!expires_at(m.now + 3000));
    /* The expirer does not run while it waits for the applier, but the client may try again. */
    m.now += 3000;
    countdowns_renewal_fails(&m.s, m.now, &waiting);
    ck_assert(!expires_at(m.now + 1000));
    ck_assert(expires_at(m.now + COUNTDOWNS_SLOT_MS));
    end();
}
END_TEST

START_TEST(a_renewal_of_another_revision_keeps_nothing)
{
    struct renewal waiting;
    struct record r;

    begin();
    r = set(1000);
    waiting = renewal_of(r.key, r.revision - 1);
    countdowns_renewal_begins(&m.s, &waiting);
    ck_assert(expires_at(m.now + 1000 + COUNTDOWNS_SLOT_MS));
    countdowns_renewal_ends(&m.s, &waiting);
    end();
}
END_TEST

START_TEST(a_deposed_leader_renews_nothing_while_it_still_has_countdowns)
{
    struct raft_status status;
    struct record r;

    begin();
    r = set(1000);
    ck_assert(renew(&r));
    status = status_of(&m);
    deliver_append(&m, 2, status.term + 1, (struct raft_pos){status.last, status.term}, status.last, NULL, 0);
    ck_assert_uint_eq(m.s.countdowns.count, 1);
    ck_assert(!countdowns_renew(&m.s, m.now, status.term, &r, status.applied));
    ck_assert_uint_eq(recalled(r.key), 0);
    end();
}
END_TEST

START_TEST(a_countdown_knows_its_key_as_of_the_applied_index)
{
    struct record r, known;

    begin();
    r = set(5000);
    ck_assert(countdowns_recall(&m.s, r.revision, r.key, &known));
    ck_assert_uint_eq(known.revision, r.revision);
    ck_assert_uint_eq(known.ttl_ms, 5000);
    /* The store may show an entry that the countdowns have not been told of. */
    ck_assert(!countdowns_recall(&m.s, r.revision + 1, r.key, &known));
    write_command((struct command){.op = COMMAND_SET, .key = r.key});
    ck_assert_uint_eq(recalled(r.key), 0);
    set(5000);
    write_command((struct command){.op = COMMAND_DELETE, .key = r.key});
    ck_assert_uint_eq(recalled(r.key), 0);
    end();
}
END_TEST

/* The key may have been deleted between the search's read and the expirer's next lock. */
START_TEST(the_countdown_of_a_search_knows_its_key_after_a_current_read)
{
    struct record r;

    begin();
    r = set(5000);
    countdowns_free(countdowns_reset(&m.s, status_of(&m).term));
    ck_assert(!expires_at(m.now));
    ck_assert_uint_eq(m.s.countdowns.count, 1);
    ck_assert_uint_eq(recalled(r.key), 0);
    write_command((struct command){.op = COMMAND_SET, .key = view_of_text("other")});
    ck_assert(countdowns_renew(&m.s, m.now, status_of(&m).term, &r, r.revision));
    ck_assert_uint_eq(recalled(r.key), 0);
    ck_assert(renew(&r));
    ck_assert_uint_eq(recalled(r.key), r.revision);
    end();
}
END_TEST

START_TEST(a_countdown_that_outlives_its_key_knows_nothing)
{
    struct changes *sets = changes_new(1), *deletes = changes_new(1);
    struct record r;
    uint32_t i = 0;
    const struct view key = view_of(&i, sizeof i);

    begin();
    r = set(5000);
    for (i = 0; i < 20000; i++) {
        changes_add(sets, &(struct key_change){.record = {.key = key, .revision = 1, .ttl_ms = 5000}, .kind = KEY_SET},
                    NULL);
        changes_add(deletes,
                    &(struct key_change){.record = {.key = key, .revision = 1}, .kind = KEY_DELETED, .had_ttl = true},
                    NULL);
    }
    sets->last = deletes->last = r.revision;
    countdowns_record_changes(&m.s, m.now, sets);
    i = 19999;
    ck_assert_uint_eq(recalled(key), 1);
    countdowns_record_changes(&m.s, m.now, deletes);
    ck_assert_uint_gt(m.s.countdowns.count, 1); /* too many to end at once */
    ck_assert_uint_eq(recalled(key), 0);
    ck_assert(renew(&r));
    ck_assert_uint_eq(recalled(r.key), r.revision);
    /* Nor does a restore say which keys it deletes. */
    m.s.store.client_restores = true;
    write_command((struct command){.op = COMMAND_RESTORE_END,
                                   .restore_begin = write_command((struct command){.op = COMMAND_RESTORE_BEGIN})});
    ck_assert(!kv_store_has_client_data(m.kv));
    ck_assert_uint_eq(recalled(r.key), 0);
    changes_unref(sets);
    changes_unref(deletes);
    end();
}
END_TEST

START_TEST(a_restored_key_gets_a_countdown_although_its_revision_is_lower)
{
    struct bytes part = {.limit = 100};
    raft_index restore;

    begin();
    command_part_append(&part, &(struct record){.key = view_of_text("k"), .ttl_ms = 1000});
    m.s.store.client_restores = true; /* else the timer abandons it */
    restore = write_command((struct command){.op = COMMAND_RESTORE_BEGIN});
    write_command((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = restore, .value = bytes_view(&part)});
    set(3600000);
    write_command((struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = 1});
    ck_assert(!expires_at(m.now));
    ck_assert(expires_at(m.now + 1000 + COUNTDOWNS_SLOT_MS));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    bytes_clear(&part);
    end();
}
END_TEST

/* ---- countdowns end with their keys ---- */

#define MANY (2 * COUNTDOWNS_ENDED_MAX + 1)

/* Sets the keys "m0", "m1" and so on, with a TTL that outlasts the test. */
static void set_many(unsigned count)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < count; i++) {
        char key[16];

        snprintf(key, sizeof key, "m%u", i);
        txn_append(&steps, &(struct txn_step){.kind = TXN_PUT, .key = view_of_text(key), .ttl_ms = 50000});
    }
    write_command((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    ck_assert_uint_ge(m.s.countdowns.count, count);
    bytes_clear(&steps);
}

static void delete_all(void)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &(struct txn_step){.kind = TXN_DELETE, .key = view_of_text("a"), .end = view_of_text("z")});
    write_command((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    bytes_clear(&steps);
}

static void expect_countdowns_soon(uint64_t count)
{
    for (unsigned i = 0; i < 4; i++)
        ck_assert(!expires_at(m.now + COUNTDOWNS_SLOT_MS));
    ck_assert_uint_eq(m.s.countdowns.count, count);
    ck_assert_uint_eq(m.s.countdowns.deferred.capacity, 0);
}

START_TEST(a_large_deletion_ends_all_countdowns_except_those_of_new_keys)
{
    begin();
    set_many(MANY);
    delete_all();
    expect_countdowns_soon(0);
    set_many(MANY);
    delete_all();
    set_many(MANY - 1);
    expect_countdowns_soon(MANY - 1);
    end();
}
END_TEST

START_TEST(a_restore_ends_the_countdowns_of_the_keys_that_it_lacks)
{
    struct bytes part = {.limit = 100};
    raft_index restore;

    begin();
    /* The deletion of the last key is still deferred when the restore brings it back. */
    command_part_append(&part, &(struct record){.key = view_of_text("m9999"), .ttl_ms = 50000});
    m.s.store.client_restores = true;
    restore = write_command((struct command){.op = COMMAND_RESTORE_BEGIN});
    write_command((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = restore, .value = bytes_view(&part)});
    set_many(MANY);
    m.s.countdowns.search_at = status_of(&m).applied;
    delete_all();
    set_many(10);
    write_command((struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = 1});
    set(50000);
    expect_countdowns_soon(2);
    bytes_clear(&part);
    end();
}
END_TEST

START_TEST(a_key_that_is_deleted_during_the_search_keeps_no_countdown)
{
    struct bytes found = {.limit = BYTES_NO_LIMIT};
    struct record r;

    begin();
    r = set(50000);
    m.s.countdowns.search_at = r.revision;
    record_append(&found, &r);
    delete_all();
    countdowns_found(&m.s, m.now, bytes_view(&found));
    expect_countdowns_soon(0);
    bytes_clear(&found);
    end();
}
END_TEST

/* ---- long times ---- */

#define HOUR_MS UINT64_C(3600000)

/* Returns how many entries the expirer proposes meanwhile. */
static unsigned pass(raft_time ms)
{
    const raft_time until = m.now + ms;
    unsigned entries = 0;

    while (m.now < until) {
        entries += expires_at(MIN(m.now + 1000, until));
        commit();
    }
    return entries;
}

/* The member is down for a day, and leads again. The search has not run yet. */
static void restart(void)
{
    task_job_free(&expirer_ops, expirer);
    member_reopen(&m);
    new_expirer();
    m.now += 24 * HOUR_MS;
    make_leader(&m);
    commit();
}

static struct record stored(void)
{
    struct bytes value = {};
    struct kv_as_of as_of;
    struct record r;

    ck_assert_int_eq(kv_store_get(m.kv, view_of_text("k"), &value, &r, &as_of), 0);
    bytes_clear(&value);
    r.key = view_of_text("k");
    r.value = view_of(NULL, 0);
    return r;
}

/* It is the same before the search and after it. */
static uint64_t left_after_restart(void)
{
    struct record r;
    uint64_t left = 0;

    restart();
    r = stored();
    left = countdowns_left_ms(&m.s, m.now, &r);
    ck_assert(!expires_at(m.now));
    ck_assert_uint_eq(m.s.countdowns.count, 1);
    ck_assert_uint_eq(countdowns_left_ms(&m.s, m.now, &r), left);
    return left;
}

START_TEST(a_long_time_goes_on_after_a_restart)
{
    raft_time began = 0;
    uint64_t left = 0, passed = 0;

    begin();
    began = m.now;
    set(200000);
    ck_assert_uint_eq(pass(100000), 3);
    passed = m.now - began;
    left = left_after_restart();
    ck_assert_uint_ge(left, 200000 - passed);
    ck_assert_uint_le(left, 200000 - passed + ELAPSED_PERIOD_MS);
    pass(left - 1000);
    ck_assert(kv_store_has_client_data(m.kv));
    pass(2000);
    ck_assert(!kv_store_has_client_data(m.kv));
    ck_assert_uint_eq(pass(3 * ELAPSED_PERIOD_MS), 0);
    end();
}
END_TEST

/* The clock moves in steps of an hour, and each restart loses 29 s. */
START_TEST(a_key_of_30_days_ends_although_the_member_restarts_daily)
{
    uint64_t left = 30 * 24 * HOUR_MS;

    begin();
    set(left);
    for (unsigned day = 1; day < 30; day++) {
        const uint64_t before = left;
        const raft_time began = m.now;
        uint64_t led_ms = 0;

        for (unsigned hour = 0; hour < 24; hour++) {
            ck_assert(expires_at(m.now + HOUR_MS)); /* the entry with the counter */
            commit();
        }
        ck_assert(!expires_at(m.now + 29000));
        led_ms = m.now - began;
        left = left_after_restart();
        ck_assert_uint_ge(left, before - led_ms);
        ck_assert_uint_le(left, before - led_ms + ELAPSED_PERIOD_MS);
    }
    expires_at(m.now + left - 1000);
    commit();
    ck_assert(kv_store_has_client_data(m.kv));
    pass(2000);
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

/* ---- counters ---- */

static void begin_with_counters(void)
{
    begin();
    write_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_COMPRESSED, .hash_key = {1, 2}});
}

static struct record propose_increment(uint64_t ttl_ms)
{
    const struct command c = {.op = COMMAND_INCREMENT, .key = view_of_text("k"), .delta = 1, .ttl_ms = ttl_ms};
    const raft_index index = shared_propose(&m.s, m.now, envelopes_entry(&m.s.envelopes, &c), NULL);

    ck_assert_uint_ne(index, 0);
    return (struct record){.key = c.key, .revision = index, .ttl_ms = ttl_ms};
}

static struct record increment(uint64_t ttl_ms)
{
    const struct record r = propose_increment(ttl_ms);

    commit();
    return r;
}

/* The expirer does not run meanwhile. */
static void skip_time(raft_time ms)
{
    m.now += ms;
    deliver_ack(&m, 2, status_of(&m).last);
}

/* As expires_at, but the follower acknowledges nothing. */
static bool proposes_deletion(void)
{
    const raft_index last = status_of(&m).last;

    for (unsigned i = 0; run_task(&m, &expirer_ops, 0, expirer); i++)
        ck_assert_uint_lt(i, 10);
    return status_of(&m).last > last;
}

START_TEST(an_increment_keeps_the_deadline)
{
    begin_with_counters();

    const struct record first = increment(5000);
    const raft_time deadline = m.now + countdowns_left_ms(&m.s, m.now, &first);
    ck_assert(!expires_at(m.now + 3000));

    const struct record r = increment(5000);
    ck_assert_uint_eq(recalled(r.key), r.revision);
    ck_assert_uint_eq(countdowns_left_ms(&m.s, m.now, &r), deadline - m.now);
    ck_assert(!expires_at(deadline));
    ck_assert(expires_at(m.now + COUNTDOWNS_SLOT_MS));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

/* An increment precedes the counter's deletion in the log, and so defeats it. */
static struct record defeat_deletion(void)
{
    const struct record r = propose_increment(1000);

    ck_assert(proposes_deletion());
    commit();
    ck_assert(kv_store_has_client_data(m.kv));
    ck_assert(countdowns_is_overdue(&m.s, r.key));
    return r;
}

START_TEST(a_busy_counter_is_overdue_until_it_is_deleted)
{
    begin_with_counters();
    increment(1000);
    skip_time(1000 + COUNTDOWNS_SLOT_MS);
    defeat_deletion();

    const struct record r = defeat_deletion(); /* by an increment that was admitted earlier */
    struct renewal waiting = renewal_of(r.key, r.revision);
    ck_assert(!renew(&r));
    countdowns_renewal_begins(&m.s, &waiting);
    ck_assert(proposes_deletion());
    countdowns_renewal_fails(&m.s, m.now, &waiting);
    ck_assert(countdowns_is_overdue(&m.s, r.key));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    ck_assert_uint_eq(m.s.countdowns.count, 0);
    end();
}
END_TEST

START_TEST(a_set_gives_an_overdue_counter_its_full_time)
{
    begin_with_counters();
    increment(1000);
    skip_time(1000 + COUNTDOWNS_SLOT_MS);
    defeat_deletion();

    const struct record r = set(5000);
    ck_assert(!countdowns_is_overdue(&m.s, r.key));
    ck_assert(!expires_at(m.now + 4900));
    end();
}
END_TEST

START_TEST(an_increment_before_the_search_does_not_restart_a_long_time)
{
    begin_with_counters();
    increment(200000);
    pass(100000);
    restart();
    countdowns_free(countdowns_reset(&m.s, status_of(&m).term));

    const struct record r = increment(200000);
    ck_assert(!countdowns_is_overdue(&m.s, r.key));
    ck_assert(!expires_at(m.now));

    const uint64_t left = countdowns_left_ms(&m.s, m.now, &r);
    ck_assert_uint_ge(left, 99000);
    ck_assert_uint_le(left, 100000 + ELAPSED_PERIOD_MS);
    pass(left + 1000);
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

/* The search would restart a short TTL, and miss a renewal that is not published yet. */
START_TEST(a_counter_keeps_its_countdown_through_unlisted_changes)
{
    begin_with_counters();

    const struct record first = increment(50000);
    const raft_time deadline = m.now + countdowns_left_ms(&m.s, m.now, &first);
    struct changes *unlisted = changes_new(first.revision + 1);

    ck_assert(!expires_at(m.now + 10000));
    unlisted->last = write_command((struct command){.op = COMMAND_ELAPSED});
    unlisted->unlisted = unlisted->last;
    countdowns_record_changes(&m.s, m.now, unlisted);
    changes_unref(unlisted);

    const struct record r = increment(50000);
    ck_assert(!expires_at(m.now));
    ck_assert_uint_eq(m.s.countdowns.search_at, 0);
    ck_assert_uint_eq(countdowns_left_ms(&m.s, m.now, &r), deadline - m.now);
    end();
}
END_TEST

START_TEST(an_overdue_counter_is_deleted_before_other_expired_keys)
{
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};
    struct txn_step step;

    begin_with_counters();
    increment(1000);
    set_many(10);
    skip_time(1000 + COUNTDOWNS_SLOT_MS);
    countdowns_expire(&m.s, m.now, 1, &steps); /* a deletion that is not proposed in time */
    skip_time(60000);
    increment(1000);
    bytes_reset(&steps);
    countdowns_expire(&m.s, m.now, 1, &steps);

    struct view rest = bytes_view(&steps);
    ck_assert(txn_take(&rest, &step));
    ck_assert(view_equal(step.key, view_of_text("k")));
    end();
}
END_TEST

/* The search may have read the key before the increment. */
START_TEST(a_search_that_finds_an_older_revision_keeps_that_of_the_increment)
{
    bytes_auto_t found = {.limit = BYTES_NO_LIMIT};

    begin_with_counters();

    const struct record old = increment(5000);
    countdowns_free(countdowns_reset(&m.s, status_of(&m).term));
    record_append(&found, &old);
    increment(5000);
    countdowns_found(&m.s, m.now, bytes_view(&found));
    m.s.countdowns.search_at = 0;
    ck_assert(expires_at(m.now + 5000 + COUNTDOWNS_SLOT_MS));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

START_TEST(a_ttl_of_a_minute_restarts_and_logs_nothing)
{
    struct record r;

    begin();
    r = set(60000);
    ck_assert(!countdowns_renewal_needs_entry(&m.s, &r));
    ck_assert_uint_eq(pass(50000), 0);
    write_command((struct command){.op = COMMAND_SET, .key = view_of_text("other")});
    ck_assert_uint_eq(m.s.store.metadata.elapsed_ms, 0);
    ck_assert_uint_eq(left_after_restart(), 60000);
    r = set(60001);
    ck_assert(countdowns_renewal_needs_entry(&m.s, &r));
    end();
}
END_TEST

/* Its renewals had no entry. */
START_TEST(an_older_key_counts_from_the_format_upgrade)
{
    const struct command format_4 = {.op = COMMAND_FORMAT, .format = FORMAT_ATTRIBUTES};
    const struct command old_set = {.op = COMMAND_SET_TTL, .key = view_of_text("k"), .ttl_ms = HOUR_MS};
    uint64_t left = 0;

    lead_with_entries(&m, 0);
    new_expirer();
    shared_propose(&m.s, m.now, command_entry(&format_4), NULL);
    shared_propose(&m.s, m.now, command_entry(&old_set), NULL);
    commit();
    ck_assert_uint_eq(pass(100000), 0);
    ck_assert_uint_eq(m.s.countdowns.count, 0);
    write_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_WINDOW_MIN, .hash_key = {1, 2}});
    ck_assert(!expires_at(m.now));
    ck_assert_uint_eq(pass(40000), 1);
    left = left_after_restart();
    ck_assert_uint_ge(left, HOUR_MS - 40000);
    ck_assert_uint_le(left, HOUR_MS - ELAPSED_PERIOD_MS);
    end();
}
END_TEST

START_TEST(a_logged_renewal_changes_nothing_but_the_start)
{
    struct metadata before;
    struct record r;

    begin();
    r = set(HOUR_MS);
    pass(100000);
    before = m.s.store.metadata;
    ck_assert(renew(&r));
    write_command(countdowns_renewal_command(&r));
    ck_assert_uint_eq(stored().revision, r.revision);
    ck_assert_uint_eq(stored().version, 1);
    ck_assert_uint_eq(m.s.store.metadata.store_revision, before.store_revision);
    ck_assert_uint_eq(m.s.store.metadata.kept.bytes, before.kept.bytes);
    ck_assert_uint_eq(left_after_restart(), HOUR_MS);
    /* That of a former holder gives no time to the present one. */
    set(HOUR_MS);
    pass(10000);
    write_command(countdowns_renewal_command(&r));
    ck_assert_uint_le(left_after_restart(), HOUR_MS - 10000);
    end();
}
END_TEST

START_TEST(a_renewal_is_logged_only_in_the_term_of_its_countdown)
{
    raft_term term = 0;

    begin();
    set(HOUR_MS);
    term = status_of(&m).term;
    ck_assert(countdowns_may_log_renewal(&m.s, term));
    left_after_restart();
    ck_assert(!countdowns_may_log_renewal(&m.s, term));
    end();
}
END_TEST

/* The key that it replaces may have been renewed until the end of the restore. */
START_TEST(a_restored_key_counts_from_the_end_of_the_restore)
{
    struct bytes part = {.limit = 100};
    raft_index restore;

    begin();
    set(HOUR_MS);
    command_part_append(&part, &(struct record){.key = view_of_text("k"), .ttl_ms = HOUR_MS});
    m.s.store.client_restores = true; /* else the timer abandons it */
    restore = write_command((struct command){.op = COMMAND_RESTORE_BEGIN});
    write_command((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = restore, .value = bytes_view(&part)});
    pass(100000);
    write_command((struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = 1});
    ck_assert_uint_lt(stored().revision, status_of(&m).applied);
    ck_assert_uint_gt(stored().revision, restore);
    ck_assert_uint_eq(left_after_restart(), HOUR_MS);
    bytes_clear(&part);
    end();
}
END_TEST

START_TEST(the_counter_makes_up_for_the_time_of_a_full_disk)
{
    begin();
    set(HOUR_MS);
    m.s.space.retry_write_at = RAFT_NEVER;
    for (unsigned i = 0; i < 10; i++)
        ck_assert(!expires_at(m.now + ELAPSED_PERIOD_MS));
    m.s.space.retry_write_at = 0;
    ck_assert_uint_eq(pass(1000), 1);
    ck_assert_uint_le(left_after_restart(), HOUR_MS - 10 * ELAPSED_PERIOD_MS);
    end();
}
END_TEST

START_TEST(the_oldest_lists_of_changes_are_forgotten)
{
    static const uint8_t key[COMMAND_KEY_MAX];
    /* A list takes its struct, its key, and less than 64 bytes more. */
    const raft_index kept_after = 30000 - CHANGE_LISTS_BYTES_MAX / (sizeof(struct changes) + sizeof key + 64);
    struct changes *c;

    member_open(&m, 1, 3, CLOSED_PORT);
    for (raft_index i = 1; i <= 30000; i++) {
        c = changes_new(i);
        c->last = i;
        changes_add(c, &(struct key_change){.kind = KEY_DELETED, .record = {.key = {key, sizeof key}, .revision = i}},
                    NULL);
        change_lists_add(&m.s, changes_finish(c));
        changes_unref(c);
        changes_unref(change_lists_after(&m.s, i - 1));
    }
    ck_assert_ptr_null(change_lists_after(&m.s, 30000 - CHANGE_LISTS_BYTES_MAX / sizeof key));
    ck_assert_ptr_null(change_lists_after(&m.s, 30000));
    c = change_lists_after(&m.s, kept_after);
    ck_assert_ptr_nonnull(c);
    ck_assert_uint_eq(c->first, kept_after + 1);
    changes_unref(c);
    member_destroy(&m);
}
END_TEST

/* Adds lists with a previous value of 64 KiB each. Returns how many are kept. */
static raft_index add_overwrites(unsigned count, bool are_read)
{
    static const uint8_t value[64u << 10];

    for (unsigned i = 0; i < count; i++) {
        const raft_index index = m.s.change_lists.last + 1;
        const struct key_change change = {.kind = KEY_DELETED,
                                          .record = {.key = view_of_text("k"), .revision = index},
                                          .previous = {.value = {value, sizeof value}, .revision = 1, .created = 1}};
        struct changes *c = changes_new(index);

        c->last = index;
        changes_add(c, &change, NULL);
        change_lists_add(&m.s, changes_finish(c));
        changes_unref(c);
        if (are_read)
            changes_unref(change_lists_after(&m.s, index - 1));
    }
    return m.s.change_lists.last - m.s.change_lists.base;
}

START_TEST(the_lists_of_changes_take_little_and_less_without_watches)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_uint_eq(add_overwrites(200, true), 63 + 2);
    ck_assert_uint_eq(add_overwrites(200, false), 3 + 2);
    member_destroy(&m);
}
END_TEST

static void add_deletions(size_t bytes)
{
    static const uint8_t key[COMMAND_KEY_MAX];
    const raft_index index = m.s.change_lists.last + 1;
    const struct key_change change = {.kind = KEY_DELETED, .record = {.key = {key, sizeof key}, .revision = index}};
    struct changes *c = changes_new(index);

    c->last = index;
    while (c->list.size < bytes)
        changes_add(c, &change, NULL);
    change_lists_add(&m.s, changes_finish(c));
    changes_unref(c);
}

START_TEST(a_long_list_of_changes_stays_until_another_comes)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    add_deletions(CHANGES_BYTES_MAX * 3 / 4);
    add_deletions(1);
    ck_assert_uint_eq(m.s.change_lists.base, 0);
    add_deletions(CHANGES_BYTES_MAX * 3 / 4);
    ck_assert_uint_eq(m.s.change_lists.base, 1);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("countdowns", a_key_outlives_turns_of_the_wheel, a_renewal_that_waits_keeps_its_key,
          a_renewal_of_another_revision_keeps_nothing, a_deposed_leader_renews_nothing_while_it_still_has_countdowns,
          a_countdown_knows_its_key_as_of_the_applied_index,
          the_countdown_of_a_search_knows_its_key_after_a_current_read, a_countdown_that_outlives_its_key_knows_nothing,
          a_restored_key_gets_a_countdown_although_its_revision_is_lower, a_long_time_goes_on_after_a_restart,
          a_large_deletion_ends_all_countdowns_except_those_of_new_keys,
          a_restore_ends_the_countdowns_of_the_keys_that_it_lacks,
          a_key_that_is_deleted_during_the_search_keeps_no_countdown, a_ttl_of_a_minute_restarts_and_logs_nothing,
          an_older_key_counts_from_the_format_upgrade, a_logged_renewal_changes_nothing_but_the_start,
          a_renewal_is_logged_only_in_the_term_of_its_countdown, a_restored_key_counts_from_the_end_of_the_restore,
          the_counter_makes_up_for_the_time_of_a_full_disk, a_key_of_30_days_ends_although_the_member_restarts_daily,
          an_increment_keeps_the_deadline, a_counter_keeps_its_countdown_through_unlisted_changes,
          an_overdue_counter_is_deleted_before_other_expired_keys, a_busy_counter_is_overdue_until_it_is_deleted,
          a_set_gives_an_overdue_counter_its_full_time, an_increment_before_the_search_does_not_restart_a_long_time,
          a_search_that_finds_an_older_revision_keeps_that_of_the_increment,
          the_lists_of_changes_take_little_and_less_without_watches, a_long_list_of_changes_stays_until_another_comes,
          the_oldest_lists_of_changes_are_forgotten)
