/* The phases of a waiting request: the test holds the disk, the majority and the applier back in
 * turn, each for another time, by a clock of its own. */
#include "server/state/request_times.h"

#include "../suite.h"
#include "server_test.h"

static struct test_member m;
static struct request r;
static struct stopwatch stopwatch;

static uint64_t now_us(void)
{
    return 1000 * m.now;
}

static void unlock(void)
{
    requests_advance(&m.s, now_us());
}

static void begin(void)
{
    r = (struct request){.of_key = true};
    stopwatch_start(&stopwatch, TIME_QUEUE, now_us());
}

static void begin_write(void)
{
    const struct command set = {.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of_text("v")};

    lead_with_entries(&m, 1);
    begin();
    request_begin_batched_write(&m.s, &r, command_entry(&set));
    m.now += 1;
    unlock();
    ck_assert_uint_ne(r.index, 0);
}

static void flush_after(raft_time ms)
{
    m.now += ms;
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    unlock();
}

static void acknowledge_after(raft_time ms, raft_id from)
{
    m.now += ms;
    deliver_ack(&m, from, r.index);
    unlock();
}

static void apply_after(raft_time ms)
{
    m.now += ms;
    request_times_record_now(&m.s, now_us());
    for (unsigned round = 0; round < 10 && r.state == REQUEST_WAITING; round++) {
        ck_assert(run_task(&m, &applier_ops, 0, m.applier));
        unlock();
    }
    ck_assert_int_eq(r.state, REQUEST_DONE);
}

/* Its thread looks at the request so much later. */
static void end_after(raft_time ms)
{
    m.now += ms;
    request_times_replay(&r.times, &stopwatch);
    stopwatch_switch(&stopwatch, TIME_SENDING, now_us());
    member_destroy(&m);
}

static uint64_t spent_ms(enum time_use use)
{
    return stopwatch.spent.us[use] / 1000;
}

START_TEST(a_write_waits_for_its_batch_the_disk_the_majority_the_store_and_its_thread)
{
    begin_write();
    flush_after(2);
    acknowledge_after(4, 2);
    apply_after(8);
    end_after(16);

    ck_assert_uint_eq(spent_ms(TIME_QUEUE), 1 + 16);
    ck_assert_uint_eq(spent_ms(TIME_DISK), 2);
    ck_assert_uint_eq(spent_ms(TIME_MAJORITY), 4);
    ck_assert_uint_eq(spent_ms(TIME_STORE), 8);
}
END_TEST

START_TEST(a_disk_that_is_slower_than_the_majority_has_all_their_time)
{
    begin_write();
    acknowledge_after(2, 2);
    acknowledge_after(0, 3);
    ck_assert_uint_eq(status_of(&m).commit, r.index);
    flush_after(4);
    apply_after(8);
    end_after(0);

    ck_assert_uint_eq(spent_ms(TIME_DISK), 2 + 4);
    ck_assert_uint_eq(spent_ms(TIME_MAJORITY), 0);
    ck_assert_uint_eq(spent_ms(TIME_STORE), 8);
}
END_TEST

START_TEST(a_write_that_is_given_up_has_waited_to_the_end_for_what_did_not_come)
{
    begin_write();
    flush_after(2);
    m.now += 4;
    request_abandon(&m.s, &r);
    end_after(8);

    ck_assert_uint_eq(spent_ms(TIME_DISK), 2);
    ck_assert_uint_eq(spent_ms(TIME_MAJORITY), 4 + 8);
    ck_assert_uint_eq(spent_ms(TIME_STORE), 0);
}
END_TEST

START_TEST(a_read_waits_for_the_majority)
{
    lead_with_entries(&m, 1);
    begin();
    ck_assert(request_begin_read(&m.s, &r));
    m.now += 1;
    unlock();
    m.now += 4;
    request_abandon(&m.s, &r);
    end_after(0);

    ck_assert_uint_eq(spent_ms(TIME_QUEUE), 1);
    ck_assert_uint_eq(spent_ms(TIME_MAJORITY), 4);
}
END_TEST

START_TEST(a_read_waits_for_the_disk_and_the_store_to_have_what_it_must_see)
{
    raft_index index;

    lead_with_entries(&m, 1);
    index = propose_set(&m, "k", "v");
    deliver_ack(&m, 2, index);
    deliver_ack(&m, 3, index);
    requests_record_response(&m.s, index);
    unlock();
    begin();
    request_begin_local_read(&m.s, &r);
    flush_after(2);
    apply_after(4);
    end_after(0);

    ck_assert_uint_eq(spent_ms(TIME_MAJORITY), 0);
    ck_assert_uint_eq(spent_ms(TIME_DISK), 2);
    ck_assert_uint_eq(spent_ms(TIME_STORE), 4);
}
END_TEST

/* The clock of another member may run faster, and its numbers come over the network. */
START_TEST(the_parts_that_a_leader_tells_never_exceed_the_wait_for_it)
{
    const struct time_spent told = {.us = {[TIME_DISK] = 3000, [TIME_STORE] = UINT64_MAX}};

    stopwatch_start(&stopwatch, TIME_FORWARDING, 1000);
    stopwatch_switch(&stopwatch, TIME_SENDING, 6000);
    stopwatch_split(&stopwatch, TIME_FORWARDING, &told);

    ck_assert_uint_eq(spent_ms(TIME_DISK), 3);
    ck_assert_uint_eq(spent_ms(TIME_STORE), 2);
    ck_assert_uint_eq(time_spent_total_us(&stopwatch.spent), 5000);
}
END_TEST

TEST_MAIN("request times", a_write_waits_for_its_batch_the_disk_the_majority_the_store_and_its_thread,
          a_disk_that_is_slower_than_the_majority_has_all_their_time,
          a_write_that_is_given_up_has_waited_to_the_end_for_what_did_not_come, a_read_waits_for_the_majority,
          a_read_waits_for_the_disk_and_the_store_to_have_what_it_must_see,
          the_parts_that_a_leader_tells_never_exceed_the_wait_for_it)
