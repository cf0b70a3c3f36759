/* Waiting requests and what completes them: the index and term of its entry for a write, a quorum
 * and the applied index for a read. */
#include "server/state/request.h"

#include <stdlib.h>

#include "../records.h"
#include "../suite.h"
#include "base/check.h"
#include "server_test.h"
#include "store/kv/kv_command.h"

static struct test_member m;

/* The work that a server does at each unlock. */
static void settle(void)
{
    requests_advance(&m.s, 1000 * m.now);
}

static const struct command_result created = {.outcome = COMMAND_CREATED, .key_revision = 5};

/* ---- writes ---- */

START_TEST(a_write_is_done_when_its_entry_is_applied)
{
    struct request r = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_begin_write(&m.s, &r, 5, 2);
    ck_assert_uint_eq(m.s.requests.waiting, 1);

    requests_applied(&m.s, 4, 2, &created, NULL);
    ck_assert_int_eq(r.state, REQUEST_WAITING);
    requests_applied(&m.s, 5, 2, &created, NULL);

    ck_assert_int_eq(r.state, REQUEST_DONE);
    ck_assert_int_eq(r.result.outcome, COMMAND_CREATED);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    member_destroy(&m);
}
END_TEST

/* Another leader's entry has its index: ours can never be applied. */
START_TEST(a_write_is_lost_when_another_term_has_its_place)
{
    struct request r = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_begin_write(&m.s, &r, 5, 2);

    requests_applied(&m.s, 5, 3, &created, NULL);

    ck_assert_int_eq(r.state, REQUEST_LOST);
    ck_assert_uint_eq(m.s.counters.proposals_lost, 1);
    member_destroy(&m);
}
END_TEST

START_TEST(writes_of_one_bucket_do_not_disturb_each_other)
{
    struct request r[4] = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_begin_write(&m.s, &r[0], 7, 2);
    request_begin_write(&m.s, &r[1], 7 + REQUEST_BUCKETS, 2);
    request_begin_write(&m.s, &r[2], 7 + 2 * REQUEST_BUCKETS, 2);
    /* A second one that waits for the same entry. */
    request_begin_write(&m.s, &r[3], 7 + REQUEST_BUCKETS, 2);

    requests_applied(&m.s, 7 + REQUEST_BUCKETS, 2, &created, NULL);

    ck_assert_int_eq(r[0].state, REQUEST_WAITING);
    ck_assert_int_eq(r[1].state, REQUEST_DONE);
    ck_assert_int_eq(r[2].state, REQUEST_WAITING);
    ck_assert_int_eq(r[3].state, REQUEST_DONE);
    ck_assert_uint_eq(m.s.requests.waiting, 2);
    request_abandon(&m.s, &r[0]);
    request_abandon(&m.s, &r[2]);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    member_destroy(&m);
}
END_TEST

/* The client and its request are gone; the late result must not touch them. */
START_TEST(an_abandoned_write_is_forgotten)
{
    struct request r = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_begin_write(&m.s, &r, 5, 2);
    request_abandon(&m.s, &r);
    request_abandon(&m.s, &r);

    requests_applied(&m.s, 5, 2, &created, NULL);

    ck_assert_int_eq(r.state, REQUEST_UNKNOWN);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    member_destroy(&m);
}
END_TEST

/* A long entry is not given up at the deadline, unless its result may never come. */
START_TEST(a_committed_write_awaits_an_applier_that_works)
{
    struct request r = {};
    raft_index index = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    index = propose_set(&m, "k", "v");
    request_begin_write(&m.s, &r, index, status_of(&m).term);
    run_all(&m);
    ck_assert(!request_awaits_applier(&m.s, &r));

    deliver_ack(&m, 2, index);
    ck_assert(request_awaits_applier(&m.s, &r));

    m.s.stall.reason = "a disk hangs";
    ck_assert(!request_awaits_applier(&m.s, &r));
    m.s.stall.reason = NULL;
    m.s.space.retry_write_at = RAFT_NEVER;
    ck_assert(!request_awaits_applier(&m.s, &r));
    m.s.space.retry_write_at = 0;
    run_all(&m);
    ck_assert_int_eq(r.state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

/* ---- reads ---- */

/* As a handler does: the read is sent when the lock is released. */
static bool begin_read(struct request *r)
{
    bool begun = request_begin_read(&m.s, r);

    settle();
    return begun;
}

START_TEST(no_read_begins_without_a_leader)
{
    struct request r = {};

    member_open(&m, 1, 3, CLOSED_PORT);

    ck_assert(!begin_read(&r));

    ck_assert_uint_eq(m.s.requests.waiting, 0);
    request_abandon(&m.s, &r);
    member_destroy(&m);
}
END_TEST

START_TEST(a_single_voter_confirms_its_reads_itself)
{
    struct request r = {};

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);

    ck_assert(begin_read(&r));

    ck_assert_int_eq(r.state, REQUEST_DONE); /* all is applied, and committed by the store */
    member_destroy(&m);
}
END_TEST

/* Thesis 6.4: a quorum confirms the round, then the store must reach the commit index of that
 * moment. */
START_TEST(a_read_waits_for_a_quorum_and_for_the_store)
{
    struct request r = {};
    raft_index index = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    index = propose_set(&m, "k", "v");
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    deliver_ack(&m, 2, index);
    ck_assert_uint_eq(status_of(&m).commit, index);

    ck_assert(begin_read(&r));
    ck_assert_int_eq(r.state, REQUEST_WAITING);
    deliver_ack(&m, 2, index); /* the round is confirmed, the entry is not applied */
    settle();
    ck_assert_int_eq(r.state, REQUEST_WAITING);
    ck_assert_uint_eq(r.index, index);
    run_all(&m);

    ck_assert_int_eq(r.state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

/* Under steady writes the commit index is always ahead of the store. A read waits for the commit
 * index of its own round. */
START_TEST(later_rounds_do_not_delay_a_read)
{
    struct request first = {}, second = {};
    raft_index index = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    index = propose_set(&m, "k", "1");
    run_task(&m, &writer_ops, 0, m.writer);
    deliver_ack(&m, 2, index);
    ck_assert(begin_read(&first));
    deliver_ack(&m, 2, index);
    settle();
    /* this batch is in progress, and the next entries arrive */
    applier_ops.take(&m.s, m.now, m.applier);
    propose_set(&m, "k", "2");
    run_task(&m, &writer_ops, 0, m.writer);
    deliver_ack(&m, 2, index + 1);
    ck_assert(begin_read(&second));
    deliver_ack(&m, 2, index + 1);
    settle();

    applier_ops.work(m.applier);
    applier_ops.done(&m.s, m.now, m.applier);
    settle();
    /* the result is known, but not yet visible in a read transaction */
    ck_assert_int_eq(first.state, REQUEST_WAITING);
    /* so the store commits before it applies more */
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    settle();

    ck_assert_int_eq(first.state, REQUEST_DONE);
    ck_assert_int_eq(second.state, REQUEST_WAITING);
    run_all(&m);
    ck_assert_int_eq(second.state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

/* Member 2 acknowledges the entry, which is then applied, and the reads are confirmed; the store
 * does not commit. Returns whether the applier would commit before it releases the lock. */
static bool apply_with_reads(struct entry *e, struct request *reads, unsigned count)
{
    raft_index index = shared_propose(&m.s, m.now, e, NULL);

    run_task(&m, &writer_ops, 0, m.writer);
    deliver_ack(&m, 2, index);
    for (unsigned i = 0; i < count; i++)
        ck_assert(begin_read(&reads[i]));
    deliver_ack(&m, 2, index);
    settle();
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert_uint_eq(m.s.store.applied, index);
    const bool commits = applier_ops.due(&m.s, 0) <= m.now;
    settle();
    return commits;
}

START_TEST(only_a_scan_makes_the_store_commit)
{
    struct request key = {.of_key = true}, scan = {};
    struct command set = {.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of_text("v")};

    lead_with_entries(&m, 0);
    ck_assert(!apply_with_reads(command_entry(&set), &key, 1));
    ck_assert_int_eq(key.state, REQUEST_DONE);
    ck_assert(apply_with_reads(command_entry(&set), &scan, 1));
    run_all(&m);
    ck_assert_int_eq(scan.state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

/* The read after it needs a read transaction, and delays neither the first nor the last one. */
START_TEST(a_read_of_one_key_waits_for_no_commit_of_the_store)
{
    struct request r[3] = {{.of_key = true}, {.of_key = false}, {.of_key = true}};
    struct command set = {.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of_text("v")};

    lead_with_entries(&m, 0);
    apply_with_reads(command_entry(&set), r, 3);

    ck_assert_int_eq(r[0].state, REQUEST_DONE);
    ck_assert_int_eq(r[1].state, REQUEST_WAITING);
    ck_assert_int_eq(r[2].state, REQUEST_DONE);
    ck_assert(shared_scan_waits(&m.s));
    ck_assert(run_task(&m, &applier_ops, 0, m.applier)); /* commits */
    settle();
    ck_assert(!shared_scan_waits(&m.s));
    ck_assert_int_eq(r[1].state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

/* Unless the key was set by a bulk write: then the read makes the store commit. */
START_TEST(a_read_of_one_key_waits_for_a_bulk_write)
{
    struct request r = {.of_key = true};
    struct command set = {.op = COMMAND_SET_MANY};
    struct bytes records;

    bytes_init(&records, 100);
    part_append(&records, view_of_text("k"), view_of_text("v"));
    set.value = bytes_view(&records);
    lead_with_entries(&m, 0);
    apply_with_reads(command_entry(&set), &r, 1);

    ck_assert_int_eq(r.state, REQUEST_WAITING);
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    settle();
    ck_assert_int_eq(r.state, REQUEST_DONE);
    bytes_clear(&records);
    member_destroy(&m);
}
END_TEST

START_TEST(reads_are_lost_with_the_leadership)
{
    struct request r[2] = {};
    struct raft_pos last = {0, 0};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    last = (struct raft_pos){status_of(&m).last, status_of(&m).term};
    ck_assert(begin_read(&r[0]));
    ck_assert(begin_read(&r[1]));

    deliver_append(&m, 2, last.term + 1, last, 0, NULL, 0);
    settle();

    ck_assert_int_eq(r[0].state, REQUEST_LOST);
    ck_assert_int_eq(r[1].state, REQUEST_LOST);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    ck_assert_ptr_null(m.s.requests.unconfirmed);
    member_destroy(&m);
}
END_TEST

/* A confirmed read stays valid: the store will reach the index that it asked for. */
START_TEST(a_confirmed_read_survives_the_leadership)
{
    struct request r = {};
    raft_index index = 0;
    struct raft_pos last = {0, 0};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    index = propose_set(&m, "k", "v");
    run_task(&m, &writer_ops, 0, m.writer);
    deliver_ack(&m, 2, index);
    ck_assert(begin_read(&r));
    deliver_ack(&m, 2, index);
    settle();

    last = (struct raft_pos){index, status_of(&m).term};
    deliver_append(&m, 2, last.term + 1, last, 0, NULL, 0);
    settle();
    ck_assert_int_eq(r.state, REQUEST_WAITING);
    run_all(&m);

    ck_assert_int_eq(r.state, REQUEST_DONE);
    member_destroy(&m);
}
END_TEST

START_TEST(reads_may_be_abandoned_anywhere)
{
    struct request r[5] = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    for (unsigned i = 0; i < 5; i++)
        ck_assert(begin_read(&r[i]));
    request_abandon(&m.s, &r[0]);
    request_abandon(&m.s, &r[2]);
    request_abandon(&m.s, &r[4]);
    ck_assert_ptr_eq(m.s.requests.reads.first, &r[1]);
    ck_assert_ptr_eq(m.s.requests.reads.last, &r[3]);
    ck_assert_ptr_eq(m.s.requests.unconfirmed, &r[1]);

    for (unsigned i = 0; i < 3; i++)
        deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);

    ck_assert_int_eq(r[0].state, REQUEST_UNKNOWN);
    ck_assert_int_eq(r[1].state, REQUEST_DONE);
    ck_assert_int_eq(r[2].state, REQUEST_UNKNOWN);
    ck_assert_int_eq(r[3].state, REQUEST_DONE);
    ck_assert_int_eq(r[4].state, REQUEST_UNKNOWN);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    member_destroy(&m);
}
END_TEST

/* No quorum answers within one or two election timeouts, so the client is told. */
START_TEST(a_read_without_a_quorum_is_lost_in_time)
{
    struct request r = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    ck_assert(begin_read(&r));

    for (unsigned i = 0; i < 3 && r.state == REQUEST_WAITING; i++) {
        m.now += ELECTION_MS;
        run_all(&m);
    }

    ck_assert_int_eq(r.state, REQUEST_LOST);
    member_destroy(&m);
}
END_TEST

/* ---- write batches ---- */

static void gather_at(struct request *r, uint64_t now_us)
{
    struct command c = {.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of_text("v")};

    *r = (struct request){};
    request_begin_batched_write(&m.s, r, command_entry(&c));
    requests_advance(&m.s, now_us);
}

static void join_batch(struct request *r)
{
    gather_at(r, 1000 * m.now);
}

/* clients that the leader has served: from now on it expects nearly as many at a time */
#define WRITERS 48

/* A leader of three members with that many waiting clients. */
static void lead_writers(struct request *writers)
{
    lead_with_entries(&m, 0);
    for (unsigned i = 0; i < WRITERS; i++) {
        join_batch(&writers[i]);
        m.now += HEARTBEAT_MS; /* no client waits that long for others */
        settle();
    }
    ck_assert_ptr_null(m.s.requests.new_writes.list.first);
}

START_TEST(a_single_write_is_proposed_at_once)
{
    struct request r;

    lead_with_entries(&m, 0);
    for (unsigned i = 0; i < 3; i++) {
        join_batch(&r);
        ck_assert_uint_eq(r.index, status_of(&m).last);
        ck_assert_ptr_null(m.s.requests.new_writes.list.first);
        request_abandon(&m.s, &r);
    }
    member_destroy(&m);
}
END_TEST

START_TEST(a_batch_waits_for_most_of_the_expected_clients)
{
    struct request before[WRITERS] = {}, r[WRITERS];
    unsigned count = 0;
    raft_index last = 0;

    lead_writers(before);
    last = status_of(&m).last;
    while (status_of(&m).last == last) {
        ck_assert_uint_lt(count, WRITERS);
        join_batch(&r[count++]);
        if (m.s.requests.new_writes.list.first != NULL) {
            ck_assert_uint_eq(m.s.requests.waiting, WRITERS + count);
            ck_assert_uint_eq(m.s.requests.new_writes.cost.logged, count * r[0].entry->size);
        }
    }
    ck_assert_uint_ge(count, WRITERS / 4);
    ck_assert_uint_eq(m.s.requests.new_writes.cost.logged, 0);
    for (unsigned i = 0; i < count; i++)
        ck_assert_uint_eq(r[i].index, last + 1 + i); /* in the order in which they came */
    ck_assert_uint_eq(m.s.requests.waiting, WRITERS + count);
    member_destroy(&m);
}
END_TEST

/* The number of batches for clients that are answered together, and so send their next writes
 * together, once the leader knows them. */
static unsigned batches_of(unsigned clients)
{
    struct request *r = xcalloc(clients, sizeof *r);
    uint64_t now_us = 0;
    unsigned batches = 0;

    lead_with_entries(&m, 0);
    now_us = 1000 * m.now;
    for (unsigned round = 0; round < 40; round++) {
        raft_index last = status_of(&m).last;

        batches = 0;
        for (unsigned i = 0; i < clients; i++) {
            gather_at(&r[i], now_us += 10);
            batches += status_of(&m).last != last;
            last = status_of(&m).last;
        }
        requests_advance(&m.s, now_us += 10000);
        batches += status_of(&m).last != last;
        for (unsigned i = 0; i < clients; i++) {
            ck_assert_uint_ne(r[i].index, 0);
            request_abandon(&m.s, &r[i]);
        }
    }
    free(r);
    member_destroy(&m);
    return batches;
}

/* Small batches would cost the disks one flush each. */
START_TEST(clients_answered_together_form_one_batch)
{
    ck_assert_uint_eq(batches_of(1), 1);
    ck_assert_uint_eq(batches_of(8), 1);
    ck_assert_uint_eq(batches_of(64), 1);
    ck_assert_uint_eq(batches_of(200), 1);
}
END_TEST

/* The client's thread polls when it was told to, or a little later. */
static void look(const struct request *r)
{
    m.now = r->poll_at / 1000 + 1;
    settle();
}

START_TEST(a_batch_is_proposed_after_its_window)
{
    struct request before[WRITERS] = {}, r;
    raft_index last = 0;
    raft_time begun = 0;

    lead_writers(before);
    last = status_of(&m).last;
    begun = m.now;
    join_batch(&r);
    ck_assert_uint_eq(r.index, 0);
    ck_assert_uint_gt(r.poll_at, 1000 * begun);
    ck_assert_uint_le(r.poll_at, 1000 * (begun + 2));
    look(&r);
    ck_assert_uint_eq(r.index, last + 1);
    member_destroy(&m);
}
END_TEST

/* A write that was never proposed is not applied, and its client is told so. */
START_TEST(a_batch_is_lost_with_the_leadership)
{
    struct request before[WRITERS] = {}, r;

    lead_writers(before);
    join_batch(&r);
    deliver_append(&m, 3, status_of(&m).term + 1, (struct raft_pos){1, 1}, 1, NULL, 0);
    settle();
    ck_assert_int_eq(r.state, REQUEST_LOST);
    ck_assert_uint_eq(m.s.requests.waiting, WRITERS); /* these may have been replicated */
    member_destroy(&m);
}
END_TEST

/* During a leadership transfer nothing is proposed. The write is not refused, but made by the next
 * leader. */
START_TEST(a_batch_during_a_handover_is_lost_at_once)
{
    struct request r;

    lead_with_entries(&m, 0);
    raft_transfer(m.s.raft, m.now, 2);
    join_batch(&r);
    m.now += HEARTBEAT_MS;
    settle();
    ck_assert_int_eq(r.state, REQUEST_LOST);
    member_destroy(&m);
}
END_TEST

START_TEST(a_write_in_a_batch_may_be_abandoned)
{
    struct request before[WRITERS] = {}, r[3];

    lead_writers(before);
    for (unsigned i = 0; i < 3; i++)
        join_batch(&r[i]);
    request_abandon(&m.s, &r[1]);
    ck_assert_int_eq(r[1].state, REQUEST_LOST);
    request_abandon(&m.s, &r[2]);
    request_abandon(&m.s, &r[0]);
    ck_assert_ptr_null(m.s.requests.new_writes.list.first);
    ck_assert_ptr_null(m.s.requests.new_writes.list.last);
    ck_assert_uint_eq(m.s.requests.new_writes.count, 0);
    ck_assert_uint_eq(m.s.requests.new_writes.cost.logged, 0);
    ck_assert_uint_eq(m.s.requests.waiting, WRITERS);
    join_batch(&r[0]);
    requests_give_up(&m.s);
    ck_assert_int_eq(r[0].state, REQUEST_LOST);
    ck_assert_int_eq(before[0].state, REQUEST_UNKNOWN);
    member_destroy(&m);
}
END_TEST

START_TEST(too_many_unfinished_writes_are_refused)
{
    struct request r;

    lead_with_entries(&m, 0);
    while (propose_set(&m, "k", "v") != 0)
        ;
    join_batch(&r);
    m.now += HEARTBEAT_MS;
    settle();
    ck_assert_int_eq(r.state, REQUEST_BUSY);
    member_destroy(&m);
}
END_TEST

/* ---- the end ---- */

/* The thread that releases the lock wakes the clients that wait. */
START_TEST(giving_up_finishes_all_requests)
{
    struct request w[2] = {}, r = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    request_begin_write(&m.s, &w[0], 9, 1);
    request_begin_write(&m.s, &w[1], 9 + REQUEST_BUCKETS, 1);
    ck_assert(request_begin_read(&m.s, &r));

    requests_give_up(&m.s);

    ck_assert_int_eq(w[0].state, REQUEST_UNKNOWN);
    ck_assert_int_eq(w[1].state, REQUEST_UNKNOWN);
    ck_assert_int_eq(r.state, REQUEST_UNKNOWN);
    ck_assert_uint_eq(m.s.requests.waiting, 0);
    ck_assert_ptr_null(m.s.requests.unconfirmed);
    ck_assert_uint_eq(m.s.requests.finished, 1u << w[0].eventcount | 1u << w[1].eventcount | 1u << r.eventcount);
    member_destroy(&m);
}
END_TEST

/* ---- requests whose thread does not wait ---- */

START_TEST(ended_requests_are_taken_once_and_in_order)
{
    struct request r[3] = {{.notifies = true}, {.notifies = true}, {.notifies = true}};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_begin_write(&m.s, &r[0], 5, 2);
    request_begin_write(&m.s, &r[1], 6, 2);
    request_end(&m.s, &r[2], REQUEST_LOST); /* it has not begun */
    ck_assert_uint_eq(m.s.requests.finished, 1u << REQUEST_NOTIFIER);
    requests_applied(&m.s, 5, 2, &created, NULL);
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[2]);
    request_abandon(&m.s, &r[1]); /* it does not pass r[0] */
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[0]);
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[1]);
    ck_assert_ptr_null(requests_take(&m.s.requests));
    member_destroy(&m);
}
END_TEST

START_TEST(a_forgotten_write_goes_on)
{
    struct request before[WRITERS] = {}, r;
    raft_index last;

    lead_writers(before);
    last = status_of(&m).last;
    join_batch(&r);
    ck_assert_uint_eq(status_of(&m).last, last); /* it waits for other clients */
    request_forget(&m.s, &r, m.now);
    ck_assert_uint_eq(status_of(&m).last, last + 1);
    ck_assert_uint_eq(m.s.requests.waiting, WRITERS);
    ck_assert_uint_eq(m.s.requests.new_writes.cost.logged, 0);
    member_destroy(&m);
}
END_TEST

START_TEST(a_forgotten_request_is_not_taken)
{
    struct request r[6] = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    for (unsigned i = 0; i < 6; i++) {
        r[i].notifies = true;
        request_end(&m.s, &r[i], REQUEST_DONE);
        if (i == 2)
            ck_assert_ptr_eq(requests_take(&m.s.requests), &r[0]);
    }
    request_forget(&m.s, &r[4], m.now); /* it has ended since the last was taken */
    request_forget(&m.s, &r[1], m.now); /* it had ended before */
    request_forget(&m.s, &r[0], m.now); /* it was taken */
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[2]);
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[3]);
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r[5]);
    ck_assert_ptr_null(requests_take(&m.s.requests));
    member_destroy(&m);
}
END_TEST

/* ---- waits for a change of a key ---- */

static enum err find_any(void *, struct view key, unsigned, struct record *out)
{
    *out = (struct record){.key = key, .revision = 1};
    return 0;
}

static enum err write_none(void *, const struct key_change *)
{
    return 0;
}

/* That an entry with this command was applied to a store that has all keys. Returns whether r was
 * woken, and has it sleep again. */
static bool wakes(struct request *r, const struct command *c)
{
    const struct kv_tables tables = {.find = find_any, .write = write_none};
    struct entry *e = command_entry(c);
    struct changes *changes = changes_new(2);
    struct command_result result;
    struct metadata metadata = {.format = KV_STORE_FORMAT, .store_revision = 1};
    bool woken;

    entry_stamp(e, (struct raft_pos){2, 1});
    if (command_is_restore(c))
        changes->unlisted = 2;
    else
        ck_assert_int_eq(kv_command_apply(&tables, e, c, &metadata, changes, changes_begin_output(changes), &result),
                         0);
    requests_changed(&m.s, changes);
    changes_unref(changes);
    entry_unref(e);
    woken = requests_take(&m.s.requests) == r; /* without a leader its read ends at once */
    if (woken)
        request_sleep(&m.s, r);
    return woken;
}

START_TEST(a_wait_is_woken_by_changes_of_its_key)
{
    struct command set = {.op = COMMAND_SET, .key = view_of_text("k")}, many = {.op = COMMAND_SET_MANY},
                   other = {.op = COMMAND_SET, .key = view_of_text("l")}, restore = {.op = COMMAND_RESTORE_END};
    struct request r = {.notifies = true};
    struct bytes records;

    member_open(&m, 1, 3, CLOSED_PORT);
    request_wait(&m.s, &r, view_of_text("k"));
    request_sleep(&m.s, &r);
    ck_assert(wakes(&r, &set));
    ck_assert(wakes(&r, &set));
    ck_assert(wakes(&r, &(struct command){.op = COMMAND_DELETE, .key = set.key}));
    ck_assert(!wakes(&r, &(struct command){.op = COMMAND_SET, .condition = COMMAND_IF_ABSENT, .key = set.key}));
    ck_assert(!wakes(&r, &other));
    bytes_init(&records, 1000);
    part_append(&records, view_of_text("a"), view_of_text("1"));
    many.value = bytes_view(&records);
    ck_assert(!wakes(&r, &many));
    part_append(&records, view_of_text("k"), view_of_text("1"));
    many.value = bytes_view(&records);
    ck_assert(wakes(&r, &many));
    bytes_clear(&records);
    ck_assert(wakes(&r, &restore));
    requests_superseded(&m.s, 1); /* by a snapshot */
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r);
    request_sleep(&m.s, &r);
    request_end_wait(&m.s, &r);
    ck_assert(!wakes(&r, &set));
    member_destroy(&m);
}
END_TEST

/* The key changes after it was read, or while it is read. */
START_TEST(a_change_before_the_sleep_is_not_lost)
{
    struct command set = {.op = COMMAND_SET, .key = view_of_text("k")};
    struct request r = {.notifies = true};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_wait(&m.s, &r, view_of_text("k"));
    ck_assert(!wakes(&r, &set));
    request_sleep(&m.s, &r);
    ck_assert_ptr_eq(requests_take(&m.s.requests), &r);
    request_sleep(&m.s, &r);
    ck_assert_ptr_null(requests_take(&m.s.requests));
    request_forget(&m.s, &r, m.now);
    ck_assert_uint_eq(m.s.requests.waits_open, 0);
    member_destroy(&m);
}
END_TEST

/* Its next user has not read the key yet: a second read would be in the batch twice. */
START_TEST(a_wait_that_was_forgotten_sleeps_no_more)
{
    struct command set = {.op = COMMAND_SET, .key = view_of_text("k")};
    struct request r = {.notifies = true};

    member_open(&m, 1, 3, CLOSED_PORT);
    request_wait(&m.s, &r, view_of_text("k"));
    request_sleep(&m.s, &r);
    request_forget(&m.s, &r, m.now);
    request_wait(&m.s, &r, view_of_text("k"));
    ck_assert(!wakes(&r, &set));
    member_destroy(&m);
}
END_TEST

TEST_MAIN("request", a_write_is_done_when_its_entry_is_applied, a_write_is_lost_when_another_term_has_its_place,
          writes_of_one_bucket_do_not_disturb_each_other, an_abandoned_write_is_forgotten,
          a_committed_write_awaits_an_applier_that_works, a_single_write_is_proposed_at_once,
          a_batch_waits_for_most_of_the_expected_clients, clients_answered_together_form_one_batch,
          a_batch_is_proposed_after_its_window, a_batch_is_lost_with_the_leadership,
          a_batch_during_a_handover_is_lost_at_once, a_write_in_a_batch_may_be_abandoned,
          too_many_unfinished_writes_are_refused, no_read_begins_without_a_leader,
          a_single_voter_confirms_its_reads_itself, a_read_waits_for_a_quorum_and_for_the_store,
          later_rounds_do_not_delay_a_read, a_read_of_one_key_waits_for_no_commit_of_the_store,
          a_read_of_one_key_waits_for_a_bulk_write, only_a_scan_makes_the_store_commit,
          reads_are_lost_with_the_leadership, a_confirmed_read_survives_the_leadership, reads_may_be_abandoned_anywhere,
          a_read_without_a_quorum_is_lost_in_time, giving_up_finishes_all_requests,
          ended_requests_are_taken_once_and_in_order, a_forgotten_write_goes_on, a_forgotten_request_is_not_taken,
          a_wait_is_woken_by_changes_of_its_key, a_change_before_the_sleep_is_not_lost,
          a_wait_that_was_forgotten_sleeps_no_more)
