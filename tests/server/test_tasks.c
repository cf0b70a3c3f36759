/* The tasks, one round at a time: when they are due, what they take, and the result. The stores are
 * real, and a sender's peer is a listener on loopback. */
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <time.h>

#include "../net/loopback.h"
#include "../records.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "net/link.h"
#include "net/socket.h"
#include "server/start.h"
#include "server/state/space.h"
#include "server/state/successor.h"
#include "server/tasks/limits.h"
#include "server_test.h"
#include "store/disk/file.h"
#include "store/kv/auth_mirror.h"
#include "wire/message.h"
#include "wire/txn.h"

static struct test_member m;

static bool write_round(void)
{
    return run_task(&m, &writer_ops, 0, m.writer);
}

static bool apply_round(void)
{
    return run_task(&m, &applier_ops, 0, m.applier);
}

/* ---- timer ---- */

/* Paper 5.4.2, 8: a new leader commits an entry of its own term first. */
START_TEST(a_single_voter_leads_and_proposes_its_noop)
{
    member_open(&m, 1, 1, CLOSED_PORT);

    run_all(&m);

    ck_assert_int_eq(status_of(&m).role, RAFT_LEADER);
    ck_assert_uint_eq(status_of(&m).last, 2);
    ck_assert_uint_eq(status_of(&m).applied, 2);
    ck_assert_uint_gt(timer_ops.due(&m.s, 0), m.now);
    member_destroy(&m);
}
END_TEST

START_TEST(the_timer_proposes_new_addresses)
{
    struct hello h = hello_from(2, 1);
    struct welcome welcome;
    struct refusal refusal;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    snprintf(h.client, sizeof h.client, "127.0.0.1:88");
    ck_assert_int_eq(deliver_hello(&m.s, &h, &welcome, &refusal), 0);
    ck_assert_uint_eq(timer_ops.due(&m.s, 0), 0);

    run_all(&m);

    ck_assert_str_eq(membership_find(&m.s.membership, 2)->client, "127.0.0.1:88");
    ck_assert_uint_eq(m.s.membership.latest_index, status_of(&m).config_index);
    ck_assert(!m.s.peers[slot_of(&m, 2)].moved);
    ck_assert_uint_gt(timer_ops.due(&m.s, 0), m.now);
    member_destroy(&m);
}
END_TEST

/* Its server has data from a time that this leader's disk has lost. */
START_TEST(a_hello_from_an_unnamed_member_gives_it_its_address)
{
    struct hello h = hello_from(2, 1);
    struct welcome welcome;
    struct refusal refusal;
    struct member *expected = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    expected = &m.s.membership.latest.list[1];
    expected->client[0] = '\0';
    expected->is_unnamed = true;
    ck_assert_int_eq(deliver_hello(&m.s, &h, &welcome, &refusal), 0);

    run_all(&m);

    ck_assert_str_eq(membership_find(&m.s.membership, 2)->client, h.client);
    ck_assert(!membership_find(&m.s.membership, 2)->is_unnamed);
    member_destroy(&m);
}
END_TEST

/* Thesis 4.2.1: a learner gets its vote when it has caught up, unless it is to stay one. */
START_TEST(the_timer_promotes_learners)
{
    struct members members;
    struct entry *e = NULL;

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    members = m.s.membership.latest;
    for (unsigned i = 1; i < 3; i++) {
        members.list[i] = members.list[0];
        members.list[i].id = i + 1;
        members.list[i].role = RAFT_LEARNER;
        members.list[i].stays_learner = i == 2;
        snprintf(members.list[i].name, sizeof members.list[i].name, "n%u", i + 1);
    }
    members.count = 3;
    e = members_entry(&members, FORMAT_OLDEST);
    ck_assert_uint_ne(shared_propose(&m.s, m.now, e, &members), 0);
    run_all(&m);
    ck_assert_int_eq(membership_find(&m.s.membership, 2)->role, RAFT_LEARNER);

    deliver_ack(&m, 2, status_of(&m).last);
    deliver_ack(&m, 3, status_of(&m).last);
    run_all(&m);

    ck_assert_int_eq(membership_find(&m.s.membership, 2)->role, RAFT_VOTER);
    ck_assert_int_eq(membership_find(&m.s.membership, 3)->role, RAFT_LEARNER);
    member_destroy(&m);
}
END_TEST

/* The housekeeping was planned without the lock; when it is proposed the reason may be gone. */
START_TEST(outdated_housekeeping_is_dropped)
{
    raft_index last = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    last = status_of(&m).last;
    /* as if it had been restarted at another address */
    snprintf(m.s.self.client, sizeof m.s.self.client, "127.0.0.1:99");
    peers_assign(&m.s);
    ck_assert_uint_eq(timer_ops.due(&m.s, 0), 0);
    timer_ops.take(&m.s, m.now, m.timer);
    timer_ops.work(m.timer);
    deliver_append(&m, 2, status_of(&m).term + 1, (struct raft_pos){last, status_of(&m).term}, 0, NULL, 0);

    timer_ops.done(&m.s, m.now, m.timer);

    ck_assert_uint_eq(status_of(&m).last, last);
    ck_assert_uint_gt(timer_ops.due(&m.s, 0), m.now);
    member_destroy(&m);
}
END_TEST

/* ---- writer ---- */

START_TEST(one_write_takes_all_entries_that_came_meanwhile)
{
    uint64_t writes = 0;

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    writes = m.s.counters.writes_to_disk;
    propose_set(&m, "a", "1");
    writer_ops.take(&m.s, m.now, m.writer);
    ck_assert_uint_eq(writer_ops.due(&m.s, 0), RAFT_NEVER); /* D4: one in flight */
    for (unsigned i = 0; i < 100; i++)
        ck_assert_uint_ne(propose_set(&m, "b", "2"), 0);
    writer_ops.work(m.writer);
    writer_ops.done(&m.s, m.now, m.writer);
    ck_assert_uint_eq(status_of(&m).durable, status_of(&m).last - 100);
    ck_assert(write_round());

    ck_assert_uint_eq(status_of(&m).durable, status_of(&m).last);
    ck_assert_uint_eq(m.s.counters.writes_to_disk, writes + 2);
    ck_assert_uint_eq(writer_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

/* A leader whose disk does not respond for a while steps down. This must not look like that. */
START_TEST(large_entries_are_written_a_few_at_a_time)
{
    static char value[(1 << 20) + 1];
    raft_index durable = 0;

    memset(value, 'v', sizeof value - 1);
    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    durable = status_of(&m).durable;
    for (unsigned i = 0; i < 8; i++)
        ck_assert_uint_ne(propose_set(&m, "large", value), 0);
    ck_assert(write_round());
    /* And a little more than 4 MB with the next one. */
    ck_assert_uint_eq(status_of(&m).durable, durable + 3);
    ck_assert(write_round());
    ck_assert(write_round());
    ck_assert_uint_eq(status_of(&m).durable, durable + 8);
    ck_assert(!write_round());
    member_destroy(&m);
}
END_TEST

/* D4: an entry that replaces one in flight is not durable when that write ends. */
static void let_timer_look(unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        m.now += STALL_POLL_MS;
        ck_assert(run_task(&m, &timer_ops, 0, m.timer));
    }
}

START_TEST(a_write_that_does_not_end_is_a_stall)
{
    member_open(&m, 1, 1, CLOSED_PORT);
    run_all(&m);
    propose_set(&m, "k", "v");
    writer_ops.take(&m.s, m.now, m.writer);
    m.now += 100 * (raft_time)STALL_MS; /* the whole process was paused, which does not count */
    let_timer_look(STALL_MS / STALL_POLL_MS);
    ck_assert(!stall_is_noticed(&m.s));
    let_timer_look(1);
    ck_assert(stall_is_noticed(&m.s));
    writer_ops.work(m.writer);
    writer_ops.done(&m.s, m.now, m.writer);
    let_timer_look(1);
    ck_assert(!stall_is_noticed(&m.s));
    member_destroy(&m);
}
END_TEST

START_TEST(an_event_loop_that_makes_no_turn_is_a_stall)
{
    member_open(&m, 1, 1, CLOSED_PORT);
    run_all(&m);
    for (unsigned i = 0; i < 2 * STALL_MS / STALL_POLL_MS; i++) {
        m.s.stall.loop_has_run = true;
        m.s.requests.finished = 0;
        let_timer_look(1);
        ck_assert_uint_eq(m.s.requests.finished, 1u << REQUEST_NOTIFIER); /* an idle one is woken */
        ck_assert(!stall_is_noticed(&m.s));
    }
    let_timer_look(STALL_MS / STALL_POLL_MS);
    ck_assert(stall_is_noticed(&m.s));
    member_destroy(&m);
}
END_TEST

/* Neither follower takes over, as if both were stalled. Returns the one that was asked. */
static raft_id ask_in_vain(void)
{
    raft_id asked;

    deliver_ack(&m, 2, status_of(&m).last);
    deliver_ack(&m, 3, status_of(&m).last);
    successor_transfer_any(&m.s, m.now, TIMELINE_STOPPING);
    asked = raft_transfer_target(m.s.raft);
    m.now += ELECTION_MS;
    deliver_ack(&m, 2, status_of(&m).last);
    raft_tick(m.s.raft, m.now);
    ck_assert(!raft_is_transferring(m.s.raft));
    return asked;
}

START_TEST(a_leader_that_has_asked_in_vain_asks_the_others_in_turn)
{
    lead_with_entries(&m, 1);
    ck_assert_uint_eq(ask_in_vain(), 2);
    ck_assert_uint_eq(ask_in_vain(), 3);
    ck_assert_uint_eq(ask_in_vain(), 2);
    member_destroy(&m);
}
END_TEST

START_TEST(a_late_write_does_not_make_its_successor_durable)
{
    struct entry *old = noop_at(2, 2), *new = noop_at(2, 3);

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, &old, 1);
    writer_ops.take(&m.s, m.now, m.writer);
    deliver_append(&m, 3, 3, (struct raft_pos){1, 1}, 1, &new, 1);
    writer_ops.work(m.writer);
    writer_ops.done(&m.s, m.now, m.writer);
    ck_assert_uint_eq(status_of(&m).durable, 1);
    ck_assert(write_round());
    ck_assert_uint_eq(status_of(&m).durable, 2);

    member_reopen(&m);
    ck_assert_uint_eq(raft_term_at(m.s.raft, 2), 3);
    entry_unref(old);
    entry_unref(new);
    member_destroy(&m);
}
END_TEST

static raft_index propose_large(char letter, size_t size)
{
    char *value = malloc(size + 1);
    raft_index index = 0;

    memset(value, letter, size);
    value[size] = '\0';
    index = propose_set(&m, "large", value);
    free(value);
    return index;
}

START_TEST(a_full_disk_is_tried_again)
{
    raft_index durable = 0;

    member_open_small(&m, 4u << 20, 64u << 20);
    make_leader(&m);
    while (!space_budget(&m.s).is_exhausted) {
        durable = status_of(&m).durable;
        ck_assert_uint_ne(propose_large('x', 500000), 0);
        ck_assert(write_round());
    }

    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    ck_assert_uint_eq(status_of(&m).durable, durable);
    ck_assert_uint_gt(writer_ops.due(&m.s, 0), m.now);
    m.now = writer_ops.due(&m.s, 0);
    ck_assert_uint_le(m.now, 1000 + 100 * 2 * ELECTION_MS + 1000);
    ck_assert(write_round());
    ck_assert_uint_eq(status_of(&m).durable, durable);
    member_destroy(&m);
}
END_TEST

/* ---- applier ---- */

START_TEST(the_applier_answers_with_results)
{
    struct request r[2] = {};
    struct kv_read_txn *view = NULL;
    struct view value;
    raft_index index = 0, revision = 0;

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    index = propose_set(&m, "k", "1");
    request_begin_write(&m.s, &r[0], index, status_of(&m).term);
    propose_set(&m, "k", "2");
    request_begin_write(&m.s, &r[1], index + 1, status_of(&m).term);
    ck_assert(!apply_round()); /* not durable yet (D3) */
    ck_assert(write_round());
    ck_assert(apply_round());
    run_all(&m);

    ck_assert_int_eq(r[0].state, REQUEST_DONE);
    ck_assert_int_eq(r[0].result.outcome, COMMAND_CREATED);
    ck_assert_int_eq(r[1].result.outcome, COMMAND_REPLACED);
    ck_assert_uint_eq(r[1].result.key_revision, index + 1);
    ck_assert_uint_eq(m.s.counters.batches_applied, 2);
    ck_assert_int_eq(kv_read_txn_open(m.kv, &view), 0);
    ck_assert_int_eq(view_get(view, view_of_text("k"), &value, &revision), 0);
    ck_assert(view_equal(value, view_of_text("2")));
    ck_assert_uint_eq(revision, index + 1);
    kv_read_txn_close(view);
    member_destroy(&m);
}
END_TEST

/* After a crash the store lacks entries that the log has, and the tail is empty: they are read from
 * the log, one batch at a time. */
/* Applies a transaction that puts a key, and counts and compares all keys. Returns the steps that
 * the store took. `r` waits for it, unless it is NULL. */
static uint64_t steps_of_counting(struct request *r)
{
    const struct view first = view_of_text("a");
    const uint64_t before = kv_store_steps(m.kv);
    struct bytes steps = {.limit = BYTES_NO_LIMIT};
    raft_index index = 0;

    txn_append(&steps, &(struct txn_step){.kind = TXN_PUT, .key = first, .value = first});
    txn_append(&steps, &(struct txn_step){.kind = TXN_READ, .key = first, .end = TXN_END_OF_KEYS});
    txn_append(&steps, &(struct txn_step){.kind = TXN_SKIP, .skip = 1});
    txn_append(&steps,
               &(struct txn_step){.kind = TXN_COMPARE, .key = first, .end = TXN_END_OF_KEYS, .relation = TXN_GREATER});
    index = shared_propose(&m.s, m.now,
                           command_entry(&(struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)}), NULL);
    if (r != NULL)
        request_begin_write(&m.s, r, index, status_of(&m).term);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).applied, index);
    bytes_clear(&steps);
    return kv_store_steps(m.kv) - before;
}

START_TEST(ranges_are_read_only_for_a_client_that_waits)
{
    enum { KEYS = 20 };
    struct request r = {.output.limit = BYTES_NO_LIMIT};
    char key[16];

    member_open(&m, 1, 1, CLOSED_PORT);
    run_all(&m);
    shared_propose(&m.s, m.now, command_entry(&(struct command){.op = COMMAND_FORMAT, .format = 4}), NULL);
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(key, sizeof key, "k%u", i);
        propose_set(&m, key, "v");
    }
    run_all(&m);
    ck_assert_uint_lt(steps_of_counting(NULL), KEYS);
    ck_assert_uint_gt(steps_of_counting(&r), KEYS + KEYS);
    ck_assert_uint_gt(r.output.size, 0);
    bytes_clear(&r.output);
    member_destroy(&m);
}
END_TEST

START_TEST(the_applier_reads_what_left_memory)
{
    raft_index last = 0;

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    for (unsigned i = 0; i < 1500; i++)
        propose_set(&m, "k", "v");
    ck_assert(write_round());
    last = status_of(&m).last;
    member_reopen(&m);
    ck_assert_uint_lt(status_of(&m).applied, last);

    make_leader(&m);

    ck_assert_uint_eq(status_of(&m).applied, last + 1);
    ck_assert_uint_ge(m.s.counters.batches_applied, 2);
    member_destroy(&m);
}
END_TEST

#define FAST_DISK (1u << 30) /* as the limit of struct commit_pace */

/* The clock stands still, so only their memory can end the transaction. */
START_TEST(large_values_wait_for_their_commit_a_few_megabytes_at_a_time)
{
    enum { SIZE = 64 << 10, COUNT = 200 };
    char *value = calloc(1, SIZE + 1), key[16];
    raft_index most_open = 0;

    memset(value, 'v', SIZE);
    member_open_small(&m, 1u << 30, 64u << 20);
    m.s.store.pace.limit = FAST_DISK;
    run_all(&m);
    for (unsigned i = 0; i < 2 * COUNT; i++) {
        snprintf(key, sizeof key, "k%u", i);
        ck_assert_uint_ne(propose_set(&m, key, value), 0);
        while (run_task(&m, &writer_ops, 0, m.writer))
            ;
        if (i < COUNT) /* so the store is larger than a transaction, and the rest is a backlog */
            run_all(&m);
    }
    while (run_task(&m, &applier_ops, 0, m.applier))
        if (m.s.store.applied - m.s.store.published > most_open)
            most_open = m.s.store.applied - m.s.store.published;
    ck_assert_uint_eq(m.s.store.applied, status_of(&m).last);
    ck_assert_uint_gt(most_open * SIZE, 1u << 20);
    ck_assert_uint_lt(most_open * SIZE, 4u << 20);
    free(value);
    member_destroy(&m);
}
END_TEST

START_TEST(deleting_a_large_snapshot_shows_progress)
{
    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    const uint64_t before = kv_store_steps(m.kv);

    ck_assert_int_eq(file_save(m.incoming, "", 0), 0);
    ck_assert_int_eq(truncate(m.incoming, (off_t)4 * FILE_FREE_BYTES), 0);
    m.s.snapshot.incoming.state = SNAPSHOT_COMPLETE;
    ck_assert(apply_round());
    ck_assert_uint_eq(kv_store_steps(m.kv), before + 3);
    ck_assert_int_ne(access(m.incoming, F_OK), 0);
    member_destroy(&m);
}
END_TEST

static raft_time commit_delay_of_next_write(void)
{
    ck_assert_uint_ne(propose_set(&m, "k", "v"), 0);
    ck_assert(write_round());
    ck_assert(apply_round());
    return applier_ops.due(&m.s, 0) - m.now;
}

START_TEST(commits_are_frequent_for_a_while_after_a_scan_has_waited)
{
    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    ck_assert_uint_eq(commit_delay_of_next_write(), COMMIT_IDLE_MS);
    m.s.store.wanted = m.s.store.applied;
    ck_assert(apply_round());
    ck_assert_uint_eq(commit_delay_of_next_write(), COMMIT_SCANNING_MS);
    m.now += COMMIT_SCANNING_PERIOD_MS;
    ck_assert(apply_round());
    ck_assert_uint_eq(commit_delay_of_next_write(), COMMIT_IDLE_MS);
    member_destroy(&m);
}
END_TEST

/* With a pause after each megabyte it would fall behind a fast leader, and its log would fill the
 * disk. The clock stands still. */
START_TEST(a_follower_pauses_only_when_it_has_applied_its_backlog)
{
    enum { SIZE = 256 << 10, COUNT = 12, LAST = COUNT + 1 };
    static char value[SIZE];

    member_open(&m, 1, 3, CLOSED_PORT);
    for (raft_index i = 2; i <= LAST + 1; i++) {
        struct entry *e = set_at(i, 2, "k", value, SIZE);

        deliver_append(&m, 2, 2, (struct raft_pos){i - 1, i == 2 ? 1 : 2}, MIN(i, LAST), &e, 1);
        entry_unref(e);
        ck_assert(write_round());
    }
    m.now += HEARTBEAT_MS;
    while (apply_round())
        ;
    ck_assert_uint_eq(m.s.store.applied, LAST);

    deliver_append(&m, 2, 2, (struct raft_pos){LAST + 1, 2}, LAST + 1, NULL, 0);
    ck_assert(!apply_round());
    run_all(&m);
    member_destroy(&m);
}
END_TEST

/* Whether the decider answers a write, for which `r` waits. */
static bool is_decided(void *decider, struct request *r, const char *key, const char *value)
{
    request_begin_write(&m.s, r, propose_set(&m, key, value), status_of(&m).term);
    ck_assert(write_round());
    run_task(&m, &decider_ops, 0, decider);
    return r->state == REQUEST_DONE;
}

static void begin_commit(void)
{
    propose_set(&m, "k", "v");
    ck_assert(write_round());
    ck_assert(apply_round());
    m.s.store.wanted = m.s.store.applied;
    applier_ops.take(&m.s, m.now, m.applier);
}

static void finish_applier(void)
{
    applier_ops.work(m.applier);
    applier_ops.done(&m.s, m.now, m.applier);
}

START_TEST(the_decider_answers_until_the_applier_has_caught_up)
{
    struct request first = {}, second = {}, third = {};
    void *decider = NULL;

    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    decider = task_job_new(&decider_ops, m.applier); /* a job begins with its context */
    begin_commit();
    ck_assert(is_decided(decider, &first, "new", "1"));
    finish_applier();

    applier_ops.take(&m.s, m.now, m.applier);
    ck_assert(is_decided(decider, &second, "new", "2"));
    ck_assert_int_eq(first.result.outcome, COMMAND_CREATED);
    ck_assert_int_eq(second.result.outcome, COMMAND_REPLACED);
    finish_applier();
    ck_assert(apply_round());

    ck_assert(!is_decided(decider, &third, "new", "3"));
    run_all(&m);
    ck_assert_int_eq(third.state, REQUEST_DONE);
    task_job_free(&decider_ops, decider);
    member_destroy(&m);
}
END_TEST

/* Clients go on writing that value during a commit of the store. Returns how many of them the
 * decider answers. */
static unsigned responses_during_commit(void *decider, const char *value)
{
    struct request r = {};
    unsigned responses = 0;
    char key[16] = "k0";

    begin_commit();
    while (is_decided(decider, &r, key, value)) {
        responses++;
        ck_assert_uint_lt(responses, 1000);
        snprintf(key, sizeof key, "k%u", responses);
    }
    finish_applier();
    run_all(&m);
    ck_assert_int_eq(r.state, REQUEST_DONE);
    return responses;
}

START_TEST(the_decider_leads_by_a_megabyte_in_each_commit)
{
    enum { SIZE = 64 << 10 };
    char *value = calloc(1, SIZE + 1);
    void *decider = NULL;

    memset(value, 'v', SIZE);
    member_open_small(&m, 1u << 30, 64u << 20);
    m.s.store.pace.limit = FAST_DISK;
    run_all(&m);
    decider = task_job_new(&decider_ops, m.applier);
    for (unsigned commit = 0; commit < 3; commit++) {
        const unsigned responses = responses_during_commit(decider, value);

        ck_assert_uint_eq(responses * SIZE, 1u << 20);
    }
    task_job_free(&decider_ops, decider);
    free(value);
    member_destroy(&m);
}
END_TEST

/* 200 clients write as fast as they get responses, and a commit takes 1 ms for each entry. */
START_TEST(a_slow_disk_gets_small_commits_and_is_reported)
{
    static struct conditions conditions;
    raft_index longest = 0;

    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    m.s.store.pace.limit = 4u << 20;
    for (unsigned commit = 0; commit < 300; commit++) {
        const raft_index published = m.s.store.published;

        while (m.s.store.published == published) {
            const raft_index entries = m.s.store.applied - published;

            while (status_of(&m).last < m.s.store.applied + 200)
                ck_assert_uint_ne(propose_set(&m, "k", "v"), 0);
            (void)write_round();
            applier_ops.take(&m.s, m.now, m.applier);
            m.now += m.s.store.may_decide ? entries : 0; /* only a commit lets the decider work */
            finish_applier();
        }
        longest = commit < 15 ? 0 : MAX(longest, m.s.store.published - published);
    }

    ck_assert_uint_le(longest, PACE_TARGET_MS + 5);
    request_times_record_now(&m.s, m.now * 1000);
    conditions_now(&m.s, &conditions);
    ck_assert(condition_holds(&conditions, CONDITION_DISK_TOO_SLOW));
    member_destroy(&m);
}
END_TEST

START_TEST(the_update_queue_drains_once_writes_have_ceased)
{
    static char value[2000];
    const struct command upgrade = {.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}};
    char key[16];

    memset(value, 'v', sizeof value - 1);
    member_open_small(&m, 1u << 30, 64u << 20);
    run_all(&m);
    ck_assert_uint_ne(shared_propose(&m.s, m.now, command_entry(&upgrade), NULL), 0);
    for (unsigned i = 0; i < 1000; i++) {
        snprintf(key, sizeof key, "k%u", i % 500);
        ck_assert_uint_ne(propose_set(&m, key, value), 0);
        ck_assert(write_round());
        while (apply_round())
            ;
    }
    m.now += COMMIT_IDLE_MS;
    (void)apply_round();
    ck_assert_uint_gt(m.s.space.measured.queued, 0);
    ck_assert_uint_gt(applier_ops.due(&m.s, 0), m.now + COMMIT_DRAIN_MS / 2);

    m.now += COMMIT_DRAIN_MS;
    for (unsigned i = 0; i < 100 && apply_round(); i++)
        m.now += COMMIT_TRIM_PAUSE_MS;

    ck_assert_uint_eq(m.s.space.measured.queued, 0);
    ck_assert_uint_eq(applier_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

static bool next_apply_finds_no_space;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
typeof(kv_store_apply_for) __real_kv_store_apply_for, __wrap_kv_store_apply_for;

enum err __wrap_kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count,
                                   const bool *awaited, struct command_result *results, uint64_t *hashes,
                                   struct changes **changes)
{
    if (!next_apply_finds_no_space)
        return __real_kv_store_apply_for(s, entries, count, awaited, results, hashes, changes);
    next_apply_finds_no_space = false;
    roll_back_for_space(s, entry_pos(entries[0]));
    return ERR_NO_SPACE;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

START_TEST(a_full_store_is_tried_again)
{
    raft_index applied = 0;

    member_open_small(&m, 64u << 20, 1u << 20);
    make_leader(&m);
    applied = status_of(&m).applied;
    next_apply_finds_no_space = true;
    ck_assert_uint_ne(propose_large('x', 2000000), 0);
    run_all(&m);

    ck_assert(space_budget(&m.s).is_exhausted);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    ck_assert_uint_eq(status_of(&m).applied, applied);
    ck_assert_uint_gt(applier_ops.due(&m.s, 0), m.now);

    /* The entry exceeds -max-db-size, which does not hold it back. */
    member_reopen(&m);
    make_leader(&m);
    ck_assert_uint_eq(status_of(&m).applied, status_of(&m).last);
    ck_assert(!space_budget(&m.s).is_exhausted);
    member_destroy(&m);
}
END_TEST

static raft_index propose_for_user(enum auth_change_kind kind, struct view name)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};
    struct entry *e = NULL;

    auth_change_encode(&(struct auth_change){.kind = kind, .name = name}, &encoded);
    e = envelopes_entry(&m.s.envelopes, &(struct command){.op = COMMAND_AUTH, .value = bytes_view(&encoded)});
    bytes_clear(&encoded);
    return shared_propose(&m.s, m.now, e, NULL);
}

/* After a rollback the entries come again one by one, so the store has the user for a while. */
START_TEST(a_removed_user_does_not_come_back_with_a_rollback)
{
    const struct command format = {.op = COMMAND_FORMAT, .format = FORMAT_WINDOW_MIN, .hash_key = {1, 2}};
    const struct view name = view_of_text("web");
    struct bytes buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_record user;
    raft_index added = 0;

    member_open_small(&m, 64u << 20, 1u << 20);
    make_leader(&m);
    ck_assert_uint_ne(shared_propose(&m.s, m.now, command_entry(&format), NULL), 0);
    run_all(&m);
    added = propose_for_user(AUTH_USER_ADD, name);
    ck_assert_uint_eq(propose_for_user(AUTH_USER_REMOVE, name), added + 1);
    ck_assert(write_round());
    ck_assert(apply_round());
    ck_assert_uint_eq(status_of(&m).applied, added + 1);
    ck_assert_uint_eq(auth_mirror_status(m.s.auth).revision, AUTH_FIRST_REVISION + 2);

    m.s.store.wanted = 0; /* so that the next entry fails in place of the commit */
    next_apply_finds_no_space = true;
    ck_assert_uint_ne(propose_large('x', 2000000), 0);
    ck_assert(write_round());
    ck_assert(apply_round());
    ck_assert_uint_eq(m.s.store.applied, added - 1);
    m.now = m.s.space.retry_apply_at;
    ck_assert(apply_round());

    ck_assert_uint_eq(m.s.store.applied, added);
    ck_assert(!auth_mirror_get(m.s.auth, AUTH_USER, name, &buffer, &user));
    ck_assert_uint_eq(auth_mirror_status(m.s.auth).revision, AUTH_FIRST_REVISION + 2);
    bytes_clear(&buffer);
    member_destroy(&m);
}
END_TEST

/* Each accepted write must fit into the store, though many are neither in the tail any more nor
 * committed by the store yet: a committed entry that does not fit would block all that follow. */
START_TEST(a_small_store_has_space_for_all_accepted_writes)
{
    const struct {
        size_t size;
        unsigned every_ms, at_once;
    } loads[] = {{64u << 10, 2, 1}, {256u << 10, 10, 1}, {256u << 10, 1, 4}, {1u << 20, 50, 2}};

    for (unsigned i = 0; i < countof(loads); i++) {
        char *value = calloc(1, loads[i].size + 1), key[16];
        unsigned count = 0, refused = 0;
        struct kv_space space;

        memset(value, 'v', loads[i].size);
        member_open_small(&m, 1u << 30, 16u << 20);
        run_all(&m);
        while (refused < 50) {
            m.now += loads[i].every_ms;
            for (unsigned j = 0; j < loads[i].at_once; j++) {
                snprintf(key, sizeof key, "k%u", count);
                space = kv_store_space(m.kv);
                space_record_measurement(&m.s, &space);
                if (space_budget(&m.s).is_full || !space_has(&m.s, cost_of_set(loads[i].size + strlen(key))))
                    refused++;
                else if (propose_set(&m, key, value) != 0)
                    count++;
            }
            while (run_task(&m, &writer_ops, 0, m.writer))
                ;
            while (run_task(&m, &applier_ops, 0, m.applier))
                ;
            requests_advance(&m.s, 1000 * m.now);
            ck_assert(!space_budget(&m.s).is_exhausted);
        }
        ck_assert_uint_gt(count * loads[i].size, 2u << 20);
        member_destroy(&m);
        free(value);
    }
}
END_TEST

START_TEST(a_stop_leaves_the_backlog_in_the_log)
{
    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    propose_set(&m, "k", "v");
    ck_assert(write_round());
    ck_assert_uint_eq(applier_ops.due(&m.s, 0), 0);

    m.s.lifecycle.stopping = true;

    ck_assert_uint_eq(applier_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

/* Thesis 4.2.2: a member that is missing in a committed configuration was removed. Configurations
 * older than its joining do not count. */
START_TEST(the_applier_notices_our_removal)
{
    struct members members;
    struct entry *e[2] = {NULL};

    make_members(&members, 3, CLOSED_PORT);
    memmove(&members.list[0], &members.list[1], 2 * sizeof members.list[0]);
    members.count = 2; /* 2 and 3 */
    e[0] = members_entry_at(2, 2, &members);
    e[1] = noop_at(3, 2);
    for (unsigned joined = 1; joined <= 2; joined++) {
        member_open(&m, 1, 3, CLOSED_PORT);
        m.s.self.joined = joined;
        deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 3, e, 2);
        run_all(&m);
        ck_assert_int_eq(m.s.lifecycle.removed, joined == 1);
        member_destroy(&m);
    }
    unref_all(e, 2);
}
END_TEST

/* ---- sender ---- */

#define RECEIVED_MAX 64
#define TIMEOUT_MS   60000 /* only a hang takes as long */

/* The peer of a sender: accepts one connection after the other, and records what it receives. */
struct listener {
    int listener;
    uint16_t port;
    pthread_t thread;
    atomic_bool hangs_up; /* closes the connection after each message */
    atomic_uint count;
    struct raft_message received[RECEIVED_MAX];
    raft_term first_term[RECEIVED_MAX]; /* of the first entry of an append; 0: none */
    atomic_uint hellos;
};

static void note(struct listener *e, const struct incoming *in)
{
    unsigned at = atomic_load(&e->count);

    if (at == RECEIVED_MAX)
        return;
    e->received[at] = in->message;
    e->first_term[at] = in->count > 0 ? entry_pos(in->entries[0]).term : 0;
    atomic_store(&e->count, at + 1);
}

static void listen_to(struct listener *e, struct link *link, struct incoming *in)
{
    enum frame_type type;
    struct view payload;

    while (link_receive(link, TIMEOUT_MS, &type, &payload) == 0) {
        if (type != FRAME_MESSAGE)
            continue;
        ck_assert_int_eq(message_decode(payload, in), 0);
        note(e, in);
        incoming_clear(in);
        if (atomic_load(&e->hangs_up))
            break;
    }
    link_close(link);
}

static void *listener_run(void *arg)
{
    struct listener *e = arg;
    struct link *link = link_new();
    struct incoming *in = incoming_new();
    struct hello hello;
    int fd = -1;

    while (socket_await(e->listener, POLLIN, socket_wait_for(TIMEOUT_MS, -1)) == 0 &&
           socket_accept(e->listener, &fd) == 0) {
        if (link_accept(link, fd, NULL, TIMEOUT_MS, &hello) != 0)
            continue;
        atomic_fetch_add(&e->hellos, 1);
        if (link_welcome(link, &(struct welcome){.version = PROTOCOL_VERSION_MAX, .id = hello.to}, TIMEOUT_MS) == 0)
            listen_to(e, link, in);
    }
    incoming_free(in);
    link_free(link);
    return NULL;
}

static struct listener *listener_open(void)
{
    struct listener *e = calloc(1, sizeof *e);
    struct sockaddr_in at = {};
    socklen_t size = sizeof at;

    ck_assert_int_eq(socket_listen("127.0.0.1", 0, &e->listener, NULL), 0);
    ck_assert_int_eq(getsockname(e->listener, (struct sockaddr *)&at, &size), 0);
    e->port = ntohs(at.sin_port);
    ck_assert_int_eq(pthread_create(&e->thread, NULL, listener_run, e), 0);
    return e;
}

static void listener_close(struct listener *e)
{
    shutdown(e->listener, SHUT_RDWR);
    pthread_join(e->thread, NULL);
    socket_close(e->listener);
    free(e);
}

/* Message number `n` (from 0) that it received. */
static const struct raft_message *received(struct listener *e, unsigned n)
{
    for (unsigned i = 0; i < TIMEOUT_MS && atomic_load(&e->count) <= n; i++)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    ck_assert_uint_gt(atomic_load(&e->count), n);
    return &e->received[n];
}

static bool send_round(raft_id to)
{
    unsigned slot = slot_of(&m, to);

    ck_assert_uint_lt(slot, RAFT_MEMBERS_MAX);
    return run_task(&m, &sender_ops, slot, m.senders[slot]);
}

/* Its first round closes the link to the member that had the slot before. */
static void open_sender(raft_id to)
{
    ck_assert(m.s.peers[slot_of(&m, to)].stale_link);
    ck_assert(send_round(to));
    ck_assert(!m.s.peers[slot_of(&m, to)].stale_link);
}

START_TEST(an_unreachable_peer_is_tried_again_later)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    open_sender(2);

    ck_assert(send_round(2));

    ck_assert(!m.s.peers[slot_of(&m, 2)].connected);
    ck_assert_uint_gt(sender_ops.due(&m.s, slot_of(&m, 2)), m.now);
    ck_assert_uint_le(sender_ops.due(&m.s, slot_of(&m, 2)), m.now + ELECTION_MS);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    member_destroy(&m);
}
END_TEST

START_TEST(a_follower_connects_once_after_its_start)
{
    struct listener *e = listener_open();

    member_open(&m, 1, 3, e->port);
    open_sender(2);
    ck_assert(send_round(2));
    ck_assert_uint_eq(atomic_load(&e->hellos), 1);
    ck_assert_uint_gt(sender_ops.due(&m.s, slot_of(&m, 2)), m.now);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

START_TEST(a_follower_does_not_retry_after_its_start)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    open_sender(2);
    ck_assert(send_round(2));
    ck_assert_uint_gt(sender_ops.due(&m.s, slot_of(&m, 2)), m.now);
    member_destroy(&m);
}
END_TEST

START_TEST(a_slow_greeting_leaves_time_for_messages)
{
    struct listener *e = listener_open();

    member_open(&m, 1, 3, e->port);
    make_leader(&m);
    open_sender(2);
    m.s.address.moved = true;
    void *job = m.senders[slot_of(&m, 2)];

    sender_ops.take(&m.s, m.now, job);
    sender_ops.work(job);
    m.now += SENDER_GREET_MS;
    sender_ops.done(&m.s, m.now, job);
    ck_assert(send_round(2));

    ck_assert_uint_eq(atomic_load(&e->hellos), 1);
    ck_assert_int_eq(received(e, 0)->type, RAFT_APPEND_ENTRIES);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

START_TEST(entries_go_out_of_the_tail)
{
    struct listener *e = listener_open();
    const struct raft_message *a = NULL;

    member_open(&m, 1, 3, e->port);
    make_leader(&m);
    open_sender(2);
    ck_assert(send_round(2));
    a = received(e, 0);
    ck_assert_int_eq(a->type, RAFT_APPEND_ENTRIES);
    ck_assert_uint_eq(a->to, 2);
    ck_assert_uint_eq(a->append.prev.index + a->append.count, status_of(&m).last);
    ck_assert(m.s.peers[slot_of(&m, 2)].connected);

    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
    propose_set(&m, "k", "v"); /* it is sent while our own disk still writes it */
    ck_assert(send_round(2));
    a = received(e, 1);
    ck_assert_uint_eq(a->append.count, 1);
    ck_assert_uint_eq(e->first_term[1], status_of(&m).term);
    ck_assert_uint_lt(status_of(&m).durable, status_of(&m).last);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

/* Another thread may run a sender's round only if that means to send on an open link: all else can
 * block. */
START_TEST(blocking_work_of_a_sender_is_left_to_its_thread)
{
    struct listener *e = listener_open();
    unsigned slot = 0;
    void *job = NULL;

    member_open(&m, 1, 3, e->port);
    make_leader(&m);
    open_sender(2);
    slot = slot_of(&m, 2);
    job = m.senders[slot];
    sender_ops.take(&m.s, m.now, job);
    ck_assert(!sender_ops.work_now(job)); /* there is no link yet */
    sender_ops.work(job);
    sender_ops.done(&m.s, m.now, job);
    received(e, 0);

    m.now += HEARTBEAT_MS;
    ck_assert_uint_le(sender_ops.due(&m.s, slot), m.now);
    sender_ops.take(&m.s, m.now, job);
    ck_assert(sender_ops.work_now(job));
    sender_ops.done(&m.s, m.now, job);

    ck_assert_int_eq(received(e, 1)->type, RAFT_APPEND_ENTRIES);
    ck_assert_uint_eq(m.s.counters.messages_sent, 2);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

/* A link that the peer closed while it was idle is opened again for the next message. */
START_TEST(a_closed_link_loses_no_message)
{
    struct listener *e = listener_open();

    atomic_store(&e->hangs_up, true);
    member_open(&m, 1, 3, e->port);
    make_leader(&m);
    open_sender(2);
    for (unsigned i = 0; i < 4; i++) {
        ck_assert(send_round(2));
        received(e, i);
        ck_assert(m.s.peers[slot_of(&m, 2)].connected);
        loopback_await_close();
        m.now += HEARTBEAT_MS;
    }
    ck_assert_uint_eq(m.s.counters.messages_sent, 4);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

/* Makes a leader whose peer 2 lacks entries that are not in memory any more. */
static void lag_behind(struct listener *e)
{
    struct entry *old[30] = {NULL};

    member_open(&m, 1, 3, e->port);
    for (raft_index i = 0; i < 30; i++)
        old[i] = noop_at(i + 2, 2);
    deliver_append(&m, 3, 2, (struct raft_pos){1, 1}, 1, old, 30);
    run_all(&m);
    unref_all(old, 30);
    member_reopen(&m); /* the tail is empty now */
    make_leader(&m);
    open_sender(2);
    ck_assert(send_round(2)); /* a probe at the end of our log */
    received(e, 0);
}

static void deliver_refusal_at(raft_id from, raft_index index, raft_term hint)
{
    struct hello h = hello_from(from, 1);
    struct raft_message refused = {
        .type = RAFT_APPEND_ENTRIES_RESPONSE, .from = from, .to = 1, .term = status_of(&m).term};

    refused.append_response.index = index;
    refused.append_response.hint = hint;
    ck_assert_int_eq(deliver(&m, &h, &refused, NULL, 0), 0);
}

START_TEST(old_entries_are_loaded_then_sent)
{
    struct listener *e = listener_open();
    const struct raft_message *a = NULL;
    unsigned slot = 0;

    lag_behind(e);
    slot = slot_of(&m, 2);
    deliver_refusal_at(2, 1, 1); /* its log ends with entry 1 */
    ck_assert(send_round(2));
    ck_assert(m.s.peers[slot].loaded);
    ck_assert_uint_eq(atomic_load(&e->count), 1); /* nothing was sent by that round */
    ck_assert(send_round(2));
    ck_assert(!m.s.peers[slot].loaded);

    a = received(e, 1);
    ck_assert_uint_eq(a->append.prev.index, 1);
    /* the newest entry is not in LMDB yet, and comes next */
    ck_assert_uint_eq(a->append.count, status_of(&m).last - 2);
    ck_assert_uint_eq(e->first_term[1], 2);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

/* During the read we lost the leadership, other entries replaced those that it reads, and we lead
 * again, with a log that ends at the same index. */
START_TEST(entries_loaded_for_an_earlier_term_do_not_go_out)
{
    struct listener *e = listener_open();
    const struct raft_message *a = NULL;
    struct entry *new[10] = {NULL};
    raft_term term = 0;
    unsigned slot = 0;

    lag_behind(e);
    slot = slot_of(&m, 2);
    deliver_refusal_at(2, 19, 2);
    sender_ops.take(&m.s, m.now, m.senders[slot]);
    sender_ops.work(m.senders[slot]);
    term = status_of(&m).term + 1;
    for (raft_index i = 0; i < 10; i++)
        new[i] = noop_at(i + 10, term);
    deliver_append(&m, 3, term, (struct raft_pos){9, 2}, 1, new, 10);
    run_all(&m);
    make_leader(&m);
    sender_ops.done(&m.s, m.now, m.senders[slot]);
    ck_assert(m.s.peers[slot].loaded);
    while (sender_ops.due(&m.s, slot) <= m.now)
        ck_assert(send_round(2));

    a = received(e, 1);
    ck_assert_uint_eq(a->append.prev.index, 19);
    ck_assert_uint_eq(a->append.prev.term, term);
    ck_assert_uint_eq(a->append.count, 1);
    ck_assert_uint_eq(e->first_term[1], status_of(&m).term);
    unref_all(new, 10);
    member_destroy(&m);
    listener_close(e);
}
END_TEST

/* The slot of a removed member was given to another one: results for the first must not count for
 * the second. */
START_TEST(a_slot_gets_another_member_during_work)
{
    struct listener *e = listener_open();
    struct peer *p = NULL;

    member_open(&m, 1, 3, e->port);
    make_leader(&m);
    open_sender(2);
    p = &m.s.peers[slot_of(&m, 2)];
    sender_ops.take(&m.s, m.now, m.senders[slot_of(&m, 2)]);
    sender_ops.work(m.senders[slot_of(&m, 2)]);
    snprintf(p->address, sizeof p->address, "127.0.0.1:1");
    p->stale_link = true;
    sender_ops.done(&m.s, m.now, m.senders[slot_of(&m, 2)]);
    ck_assert(p->connected);

    ck_assert(send_round(2)); /* closes */

    ck_assert(!p->connected);
    m.now += HEARTBEAT_MS;
    ck_assert(send_round(2));
    ck_assert(!p->connected); /* no process listens at the new address */
    member_destroy(&m);
    listener_close(e);
}
END_TEST

START_TEST(nothing_is_sent_while_joining_or_after_a_failure)
{
    unsigned slot = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    open_sender(2);
    slot = slot_of(&m, 2);
    ck_assert_uint_eq(sender_ops.due(&m.s, slot), 0);
    m.s.lifecycle.phase = PHASE_JOINING;
    ck_assert_uint_eq(sender_ops.due(&m.s, slot), RAFT_NEVER);
    m.s.lifecycle.phase = PHASE_DRAINING;
    ck_assert_uint_eq(sender_ops.due(&m.s, slot), 0);
    shared_fail(&m.s, ERR_IO, "the disk");
    shared_fail(&m.s, ERR_CORRUPT, "and more");
    ck_assert_int_eq(m.s.lifecycle.failure, ERR_IO);
    ck_assert_ptr_nonnull(strstr(m.s.lifecycle.failure_why.text, "the disk"));
    ck_assert_uint_eq(sender_ops.due(&m.s, slot), RAFT_NEVER);
    ck_assert_uint_eq(writer_ops.due(&m.s, 0), RAFT_NEVER);
    ck_assert_uint_eq(timer_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

/* ---- restart ---- */

START_TEST(stores_of_two_members_are_refused)
{
    struct identity self = {.id = 1, .name = "n", .cluster = CLUSTER, .joined = 1};
    struct options options = {.client = "a:1", .peer = "a:2", .election_ms = ELECTION_MS, .heartbeat_ms = HEARTBEAT_MS};
    struct log_store *log = NULL;
    struct shared s;
    struct why why = {};

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    ck_assert_int_eq(log_store_open(temp_path("other"), 1u << 20, &log, &why), 0);

    ck_assert_int_eq(shared_recover(&s, &options, &self, 0, log, m.kv, m.now, &why), ERR_CORRUPT);

    ck_assert_ptr_nonnull(strstr(why.text, "log and store belong to different servers"));
    ck_assert_ptr_null(s.raft);
    log_store_close(log);
    member_destroy(&m);
}
END_TEST

/* A corrupt meta page, or an old copy, returns the store to a snapshot that the log has passed. A
 * reset of the log would discard acknowledged entries. */
START_TEST(an_old_snapshot_does_not_reset_the_log)
{
    struct identity self = {.id = 1, .name = "n", .cluster = CLUSTER, .joined = 1};
    struct options options = {.client = "a:1", .peer = "a:2", .election_ms = ELECTION_MS, .heartbeat_ms = HEARTBEAT_MS};
    struct log_write compacted = {.hard = {.term = 9}, .reset = true, .base = {101, 9}, .first = 102, .last = 101};
    struct kv_position position;
    struct log_state state;
    struct shared s;

    member_open(&m, 1, 1, CLOSED_PORT);
    make_leader(&m);
    ck_assert_int_eq(kv_store_position(m.kv, &position), 0);
    position.applied = (struct raft_pos){100, 9};
    ck_assert_int_eq(kv_store_move(m.kv, &position), 0);
    ck_assert_int_eq(log_store_write(m.log, &compacted), 0);

    ck_assert_int_eq(shared_recover(&s, &options, &self, 0, m.log, m.kv, m.now, NULL), ERR_CORRUPT);

    ck_assert_int_eq(log_store_state(m.log, &state), 0);
    ck_assert_uint_eq(state.last, 101);
    member_destroy(&m);
}
END_TEST

/* The store knows the last configuration that it applied. The log has two newer ones, the second
 * uncommitted. */
START_TEST(a_restart_finds_the_last_two_configurations)
{
    struct members four, five;
    struct entry *e[3] = {NULL};
    struct raft_status status;

    make_members(&four, 4, CLOSED_PORT);
    make_members(&five, 5, CLOSED_PORT);
    e[0] = members_entry_at(2, 2, &four);
    e[1] = noop_at(3, 2);
    e[2] = members_entry_at(4, 2, &five);
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, e, 3);
    run_all(&m);
    member_reopen(&m);

    status = status_of(&m);
    ck_assert_uint_eq(status.config_index, 4);
    ck_assert_uint_eq(status.config_committed_index, 2);
    ck_assert_uint_eq(m.s.membership.latest_index, 4);
    ck_assert_uint_eq(m.s.membership.previous_index, 2);
    ck_assert_uint_eq(m.s.membership.latest.count, 5);
    ck_assert_uint_eq(m.s.membership.previous.count, 4);
    ck_assert_uint_lt(slot_of(&m, 5), RAFT_MEMBERS_MAX);
    unref_all(e, 3);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("tasks", a_single_voter_leads_and_proposes_its_noop, the_timer_proposes_new_addresses,
          a_hello_from_an_unnamed_member_gives_it_its_address, the_timer_promotes_learners,
          outdated_housekeeping_is_dropped, one_write_takes_all_entries_that_came_meanwhile,
          large_entries_are_written_a_few_at_a_time, a_write_that_does_not_end_is_a_stall,
          an_event_loop_that_makes_no_turn_is_a_stall, a_leader_that_has_asked_in_vain_asks_the_others_in_turn,
          a_late_write_does_not_make_its_successor_durable, a_full_disk_is_tried_again,
          the_applier_answers_with_results, ranges_are_read_only_for_a_client_that_waits,
          the_applier_reads_what_left_memory, large_values_wait_for_their_commit_a_few_megabytes_at_a_time,
          commits_are_frequent_for_a_while_after_a_scan_has_waited,
          a_follower_pauses_only_when_it_has_applied_its_backlog, the_decider_answers_until_the_applier_has_caught_up,
          a_slow_disk_gets_small_commits_and_is_reported, the_update_queue_drains_once_writes_have_ceased,
          the_decider_leads_by_a_megabyte_in_each_commit, a_full_store_is_tried_again,
          a_removed_user_does_not_come_back_with_a_rollback, a_small_store_has_space_for_all_accepted_writes,
          a_stop_leaves_the_backlog_in_the_log, the_applier_notices_our_removal,
          an_unreachable_peer_is_tried_again_later, a_follower_connects_once_after_its_start,
          a_follower_does_not_retry_after_its_start, a_slow_greeting_leaves_time_for_messages,
          entries_go_out_of_the_tail, blocking_work_of_a_sender_is_left_to_its_thread, a_closed_link_loses_no_message,
          old_entries_are_loaded_then_sent, entries_loaded_for_an_earlier_term_do_not_go_out,
          a_slot_gets_another_member_during_work, nothing_is_sent_while_joining_or_after_a_failure,
          stores_of_two_members_are_refused, an_old_snapshot_does_not_reset_the_log,
          a_restart_finds_the_last_two_configurations, deleting_a_large_snapshot_shows_progress)
