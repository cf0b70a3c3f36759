/* test_replication.c -- replication: limits, order of messages, commit index, refusals, leadership
 * transfer. */
#include "world.h"

#include <stdcountof.h>

/* Responses are sent first: a vote before an acknowledgement, both before entries. */
START_TEST(responses_are_sent_before_entries)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    propose(r);
    receive(r, vote(.from = 2, .term = 5, .pre = true));
    receive(r, append(.from = 2, .term = 0 + 1, .prev = at(0, 0))); /* invalid, dropped */

    ck_assert_int_eq(sent(r, 2).type, RAFT_REQUEST_VOTE_RESPONSE);
    ck_assert_int_eq(sent(r, 2).type, RAFT_APPEND_ENTRIES);
    raft_free(r);
}
END_TEST

/* There is one slot for acknowledgements: the newest includes all. */
START_TEST(newest_acknowledgement_replaces_older_ones)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1, .terms = "1", .round = 3));
    receive(r, append(.from = 2, .term = 1, .prev = at(1, 1), .terms = "1", .round = 4));
    write_all(r);
    struct raft_message m = sent(r, 2);

    ck_assert_uint_eq(m.append_response.index, 2);
    ck_assert_uint_eq(m.append_response.round, 4);
    ck_assert_int_eq(sent(r, 2).type, 0);
    raft_free(r);
}
END_TEST

/* An acknowledgement covers the entries that match this leader's log, not later ones. */
START_TEST(acknowledgement_ends_at_the_matching_entries)
{
    struct raft *r = a_follower(.voters = 3, .term = 3, .log = "1222");

    receive(r, append(.from = 2, .term = 3, .prev = at(1, 1)));

    ck_assert_uint_eq(sent(r, 2).append_response.index, 1);
    raft_free(r);
}
END_TEST

/* A new term resets the match index. */
START_TEST(new_term_resets_the_match_index)
{
    struct raft *r = a_follower(.voters = 3, .term = 1, .log = "111");

    receive(r, append(.from = 2, .term = 1, .prev = at(3, 1)));
    ck_assert_uint_eq(sent(r, 2).append_response.index, 3);
    receive(r, append(.from = 3, .term = 2, .prev = at(1, 1), .commit = 3));
    write_all(r);

    ck_assert_uint_eq(sent(r, 3).append_response.index, 1);
    ck_assert_uint_eq(commit_of(r), 1);
    raft_free(r);
}
END_TEST

/* A second leader in a term is impossible; its append is dropped. */
START_TEST(second_leader_of_a_term_is_ignored)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1, .terms = "1"));
    ck_assert_uint_eq(receive(r, append(.from = 3, .term = 1, .terms = "11")).count, 0);

    ck_assert_uint_eq(leader_of(r), 2);
    ck_assert_uint_eq(last_of(r), 1);
    ck_assert_int_eq(sent(r, 3).type, 0);
    raft_free(r);
}
END_TEST

/* An append that conflicts with a committed entry is invalid: nothing is truncated. (C7) */
START_TEST(committed_entries_are_never_truncated)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "112", .applied = 2);

    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(1, 1), .terms = "3")).count, 0);
    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "3")).count, 0);

    ck_assert_str_eq(log_of(r), "112");
    raft_free(r);
}
END_TEST

/* Terms never decrease along a log, and never exceed the leader's. */
START_TEST(invalid_appends_are_dropped)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "12");
    struct raft_config nobody = {};

    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "1")).count, 0);
    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "32")).count, 0);
    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "4")).count, 0);
    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "0")).count, 0);
    ck_assert_uint_eq(receive(r, append(.from = 2, .term = 3, .prev = at(2, 2), .terms = "3", .config = &nobody)).count,
                      0);

    ck_assert_str_eq(log_of(r), "12");
    raft_free(r);
}
END_TEST

/* Compacted entries are not compared; later entries must not have a lower term all the same. */
START_TEST(entries_with_a_lower_term_than_the_base_are_dropped)
{
    struct raft *r = a_follower(.voters = 3, .term = 5, .log = "333", .base = 3);

    receive(r, append(.from = 2, .term = 5, .prev = at(2, 1), .terms = "22"));

    ck_assert_uint_eq(last_of(r), 3);
    receive(r, append(.from = 2, .term = 5, .prev = at(2, 3), .terms = "34"));
    ck_assert_uint_eq(last_of(r), 4);
    raft_free(r);
}
END_TEST

/* Messages to another member, without a sender or from this member itself are dropped. */
START_TEST(misdirected_messages_are_dropped)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);
    struct raft_message m = append(.from = 2, .term = 2, .terms = "1");
    struct raft_taken taken;

    m.to = 3;
    raft_receive(r, now, &m, &taken);
    m.to = 1;
    m.from = 1;
    raft_receive(r, now, &m, &taken);
    m.from = 0;
    raft_receive(r, now, &m, &taken);

    ck_assert_uint_eq(term_of(r), 1);
    ck_assert_uint_eq(last_of(r), 0);
    raft_free(r);
}
END_TEST

/* An acknowledgement of entries after the end of the log is invalid. */
START_TEST(acknowledgement_beyond_the_log_is_dropped)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    acked(r, 2, 99);

    ck_assert_uint_eq(progress_of(r, 2).match, 1);
    raft_free(r);
}
END_TEST

/* A commit index is sent with entries, or alone after two milliseconds (five to a thrifty peer),
 * and with a heartbeat at the latest. */
START_TEST(commit_index_is_sent_soon)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    propose(r);
    write_all(r);
    sent(r, 2);
    sent(r, 3);
    acked(r, 2, 2);
    ck_assert_uint_eq(commit_of(r), 2);
    ck_assert_uint_eq(raft_send_due(r, 2), now + 2);
    ck_assert_uint_eq(raft_send_due(r, 3), now + 5);
    wait_ms(2);

    ck_assert_uint_eq(sent(r, 2).append.commit, 2);
    ck_assert_uint_eq(raft_send_due(r, 2), now + HEARTBEAT);
    raft_free(r);
}
END_TEST

/* A message from before a change of the term is not sent. */
START_TEST(outdated_message_is_not_sent)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    propose(r);
    raft_next_message(r, now, 2, &m);
    receive(r, append(.from = 3, .term = 2));
    write_all(r);

    ck_assert(!raft_sending(r, now, &m, 0));
    raft_free(r);
}
END_TEST

/* The sender may send fewer entries than the message has: the rest is in the next one. */
START_TEST(sender_may_send_less)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    for (unsigned i = 0; i < 10; i++)
        propose(r);
    raft_next_message(r, now, 2, &m);
    ck_assert_uint_eq(m.append.count, 10);
    m.append.count = 4;
    ck_assert(raft_sending(r, now, &m, 400));

    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 5);
    ck_assert_uint_eq(m.append.count, 6);
    raft_free(r);
}
END_TEST

/* Dissertation 3.10: a transfer waits until the target has all entries, then sends TimeoutNow;
 * proposals are refused meanwhile. */
START_TEST(transfer_waits_until_the_target_caught_up)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    propose(r);
    write_all(r);
    sent(r, 3);
    raft_transfer(r, now, 3);
    ck_assert(status(r).transferring);
    ck_assert_uint_eq(propose(r), 0);
    ck_assert_int_eq(sent(r, 3).type, 0);
    acked(r, 3, 2);
    ck_assert_int_eq(sent(r, 3).type, RAFT_TIMEOUT_NOW);
    ck_assert_int_ne(sent(r, 3).type, RAFT_TIMEOUT_NOW);
    receive(r, vote(.from = 3, .term = 2, .last = at(2, 1), .transfer = true));

    ck_assert(is_follower(r));
    ck_assert(!status(r).transferring);
    raft_free(r);
}
END_TEST

/* Dissertation 3.10: the target starts an election at once, without pre-votes, and its requests say
 * why. */
START_TEST(timeout_now_starts_an_election)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);
    struct raft_message m = {.type = RAFT_TIMEOUT_NOW, .from = 2, .term = 1};

    receive(r, append(.from = 2, .term = 1));
    sent(r, 2);
    receive(r, m);
    ck_assert(is_candidate(r));
    ck_assert_uint_eq(term_of(r), 2);
    write_all(r);

    m = sent(r, 3);
    ck_assert_int_eq(m.type, RAFT_REQUEST_VOTE);
    ck_assert(m.vote.transfer);
    ck_assert(!m.vote.pre);
    raft_free(r);
}
END_TEST

/* Only from the leader, and only to a voter. */
START_TEST(timeout_now_of_others_is_ignored)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);
    struct raft *learner = a_follower(.self = 4, .voters = 3, .learners = 1, .term = 1);
    struct raft_message m = {.type = RAFT_TIMEOUT_NOW, .from = 3, .term = 1};

    receive(r, append(.from = 2, .term = 1));
    receive(r, m);
    receive(learner, append(.from = 2, .term = 1));
    m.from = 2;
    receive(learner, m);

    ck_assert(is_follower(r));
    ck_assert(is_follower(learner));
    raft_free(r);
    raft_free(learner);
}
END_TEST

/* Dissertation 3.10: if the target has not won within an election timeout, the leader continues. */
START_TEST(transfer_ends)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_time begun = now;

    raft_transfer(r, now, 3);
    ck_assert_int_eq(sent(r, 3).type, RAFT_TIMEOUT_NOW);
    wait_ms(HEARTBEAT);
    ck_assert_int_eq(sent(r, 3).type, RAFT_TIMEOUT_NOW); /* it may have been lost */
    acked(r, 2, 1);
    acked(r, 3, 1);
    ck_assert_uint_eq(raft_tick_due(r), begun + ELECTION);
    tick(r);

    ck_assert(is_leader(r));
    ck_assert(!status(r).transferring);
    ck_assert_uint_ne(propose(r), 0);
    raft_free(r);
}
END_TEST

/* Without a named target: to the voter with the longest log. Not to a learner, not to itself, not
 * without another voter. */
START_TEST(transfer_chooses_the_longest_log)
{
    struct raft *r = an_established_leader(.voters = 3, .learners = 1, .term = 1);
    struct raft *single = an_established_leader(.voters = 1, .learners = 1, .term = 1);

    propose(r);
    write_all(r);
    sent(r, 2);
    sent(r, 3);
    acked(r, 3, 2);
    raft_transfer(r, now, 4);
    raft_transfer(r, now, 1);
    raft_transfer(r, now, 99);
    raft_transfer(single, now, 0);
    ck_assert(!status(r).transferring);
    ck_assert(!status(single).transferring);
    raft_transfer(r, now, 0);

    ck_assert_int_eq(sent(r, 3).type, RAFT_TIMEOUT_NOW);
    raft_free(r);
    raft_free(single);
}
END_TEST

static void random_entries(struct raft_message *m, raft_term term)
{
    static struct raft_head heads[8];
    static struct raft_config configs[4];

    m->append.commit = (unsigned)rand() % 12;
    m->append.round = (unsigned)rand() % 5;
    m->append.count = (unsigned)rand() % 8;
    m->append.heads = heads;
    for (unsigned i = 0; i < m->append.count; i++) {
        term += rand() % 3 == 0;
        heads[i] = (struct raft_head){.term = term, .type = RAFT_COMMAND};
        if (rand() % 5 != 0)
            continue;
        configs[i % 4] = config_of(1 + (unsigned)rand() % 4, (unsigned)rand() % 2);
        heads[i].type = RAFT_CONFIG;
        heads[i].config = &configs[i % 4];
    }
}

/* Random messages with terms and indexes near those of `r`, or most would be ignored. */
static struct raft_message random_message(const struct raft *r)
{
    raft_term term = term_of(r) + (rand() % 10 == 0) - (rand() % 10 == 0);
    struct raft_message m = {.type = 1 + (unsigned)rand() % 8, .from = 1 + (unsigned)rand() % 6, .term = term};
    struct raft_pos pos = at((unsigned)rand() % 12, (unsigned)rand() % 8);

    if (rand() % 2 == 0)
        pos.term = raft_term_at(r, pos.index);
    switch (m.type) {
    case RAFT_REQUEST_VOTE:
        m.vote.last = pos;
        m.vote.pre = rand() % 2;
        m.vote.transfer = rand() % 2;
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        m.vote_response.pre = rand() % 2;
        m.vote_response.granted = rand() % 2;
        break;
    case RAFT_APPEND_ENTRIES:
        m.append.prev = pos;
        random_entries(&m, pos.term);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        m.append_response.ok = rand() % 2;
        m.append_response.index = pos.index;
        m.append_response.hint = pos.term;
        m.append_response.round = (uint64_t)rand();
        break;
    case RAFT_SNAPSHOT:
        m.snapshot.pos = pos;
        break;
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
        m.read.ticket = (uint64_t)rand();
        m.read.index = pos.index;
        break;
    case RAFT_TIMEOUT_NOW:
        break;
    }
    return m;
}

/* Any messages in any order: every invariant holds, and no message can make an assertion fail. */
START_TEST(random_messages_break_nothing)
{
    srand(7);
    for (unsigned run = 0; run < 100; run++) {
        struct raft *r = a_follower(.voters = 1 + run % 4, .term = 2, .log = "1122", .base = run % 3, .applied = 2);

        for (unsigned i = 0; i < 500; i++) {
            receive(r, random_message(r));
            if (rand() % 4 == 0)
                write_all(r);
            if (rand() % 4 == 0)
                apply_all(r);
            if (rand() % 20 == 0)
                raft_tick(r, now);
            if (rand() % 10 == 0)
                raft_compact(r, status(r).applied, 1u << 20);
            propose(r);
            for (raft_id id = 1; id <= 6; id++)
                sent_last(r, id);
            wait_ms((raft_time)rand() % 20);
            raft_check(r);
        }
        raft_free(r);
    }
}
END_TEST

/* Events are in order, and the oldest are lost if they are not taken. */
START_TEST(events_are_in_order)
{
    struct raft *r = a_leader(.voters = 3, .term = 3);
    static const enum raft_event_type story[] = {RAFT_EVENT_PRECANDIDATE, RAFT_EVENT_CANDIDATE, RAFT_EVENT_VOTED,
                                                 RAFT_EVENT_PEER,         RAFT_EVENT_PEER,      RAFT_EVENT_LEADER};
    struct raft_event e;

    for (unsigned i = 0; i < countof(story); i++) {
        ck_assert(raft_next_event(r, &e));
        ck_assert_int_eq(e.type, story[i]);
    }
    ck_assert_uint_eq(e.term, 3);
    ck_assert(!raft_next_event(r, &e));
    for (unsigned i = 0; i < 1000; i++)
        receive(r, vote(.from = 2, .term = 3));
    ck_assert(raft_next_event(r, &e));
    ck_assert_int_eq(e.type, RAFT_EVENT_REFUSED);
    raft_free(r);
}
END_TEST

/* Disk space is not part of Raft: members report it to the leader, and the caller acts on it. */
START_TEST(a_follower_reports_a_full_disk)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    ck_assert(!sent(r, 2).append_response.full);
    raft_set_full(r, true);
    receive(r, append(.from = 2, .term = 1, .round = 1));
    ck_assert(sent(r, 2).append_response.full);
    raft_set_full(r, false);
    receive(r, append(.from = 2, .term = 1, .round = 2));
    ck_assert(!sent(r, 2).append_response.full);
    raft_free(r);
}
END_TEST

START_TEST(a_full_leader_finds_a_transfer_target_with_space)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    receive(r, appended(.from = 2, .term = 1, .ok = true, .index = 1, .full = true));
    propose(r);
    write_all(r);
    ck_assert_uint_eq(raft_target_with_space(r), 0); /* it has space itself */
    raft_set_full(r, true);
    ck_assert_uint_eq(raft_target_with_space(r), 3);

    receive(r,
            /* A longer log, but a full disk. */
            appended(.from = 2, .term = 1, .ok = true, .index = 2, .full = true));
    ck_assert_uint_eq(raft_target_with_space(r), 3);
    raft_transfer(r, now, 0);
    ck_assert_uint_eq(raft_target_with_space(r), 0); /* a transfer is under way */
    acked(r, 3, 2);
    ck_assert_int_eq(sent(r, 3).type, RAFT_TIMEOUT_NOW);
    raft_free(r);
}
END_TEST

START_TEST(the_leader_stays_if_all_disks_are_full)
{
    struct raft *r = an_established_leader(.voters = 3, .learners = 1, .term = 1);

    raft_set_full(r, true);
    ck_assert(raft_quorum_has_space(r)); /* its own state is the caller's business */
    for (raft_id id = 2; id <= 3; id++)
        receive(r, appended(.from = id, .term = 1, .ok = true, .index = 1, .full = true));

    ck_assert_uint_eq(raft_target_with_space(r), 0); /* a learner with space does not count */
    ck_assert(!raft_quorum_has_space(r));
    receive(r, appended(.from = 3, .term = 1, .ok = true, .index = 1));
    ck_assert(raft_quorum_has_space(r));
    ck_assert_uint_eq(raft_target_with_space(r), 3);
    for (unsigned i = 0; i < 3; i++) { /* it does not respond any more */
        wait_ms(ELECTION / 2);
        receive(r, appended(.from = 2, .term = 1, .ok = true, .index = 1, .full = true));
    }
    ck_assert_uint_eq(raft_target_with_space(r), 0);
    raft_free(r);
}
END_TEST

TEST_MAIN("replication", responses_are_sent_before_entries, newest_acknowledgement_replaces_older_ones,
          acknowledgement_ends_at_the_matching_entries, new_term_resets_the_match_index,
          second_leader_of_a_term_is_ignored, committed_entries_are_never_truncated, invalid_appends_are_dropped,
          entries_with_a_lower_term_than_the_base_are_dropped, misdirected_messages_are_dropped,
          acknowledgement_beyond_the_log_is_dropped, commit_index_is_sent_soon, outdated_message_is_not_sent,
          sender_may_send_less, transfer_waits_until_the_target_caught_up, timeout_now_starts_an_election,
          timeout_now_of_others_is_ignored, transfer_ends, transfer_chooses_the_longest_log,
          random_messages_break_nothing, events_are_in_order, a_follower_reports_a_full_disk,
          a_full_leader_finds_a_transfer_target_with_space, the_leader_stays_if_all_disks_are_full)
