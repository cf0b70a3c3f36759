/* test_progress.c -- a leader's view of a peer: probe, replicate, snapshot (the diagram in
 * src/raft/README). */
#include "world.h"

/* After an election the leader probes with one append at a time, and repeats it after a heartbeat
 * interval. */
START_TEST(probe_is_one_at_a_time)
{
    struct raft *r = a_leader(.voters = 3, .term = 2, .log = "11");
    struct raft_message m;

    propose(r);
    ck_assert_int_eq(progress_of(r, 2).state, RAFT_PROBE);
    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 2);
    ck_assert_uint_eq(m.append.count, 1);
    propose(r);
    ck_assert_int_eq(sent(r, 2).type, 0);
    wait_ms(HEARTBEAT);
    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 2);
    ck_assert_uint_eq(m.append.count, 0); /* a retry has no entries: the peer may be down */
    acked(r, 2, 2);

    ck_assert_int_eq(progress_of(r, 2).state, RAFT_REPLICATE);
    ck_assert_uint_eq(sent(r, 2).append.count, 2);
    raft_free(r);
}
END_TEST

/* After a successful probe its entries are not sent again. */
START_TEST(probe_goes_on_after_its_entries)
{
    struct raft *r = a_leader(.voters = 3, .term = 2, .log = "11");

    propose(r);
    propose(r);
    sent(r, 2);
    propose(r);
    acked(r, 2, 2); /* appended, but not durable yet */

    ck_assert_int_eq(progress_of(r, 2).state, RAFT_REPLICATE);
    ck_assert_uint_eq(progress_of(r, 2).next, 5);
    ck_assert_uint_eq(sent(r, 2).append.prev.index, 4);
    raft_free(r);
}
END_TEST

/* Several appends are in flight, until 64 messages are. */
START_TEST(window_is_bounded_by_messages)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    for (unsigned i = 0; i < 64; i++) {
        propose(r);
        ck_assert_uint_eq(sent(r, 2).append.count, 1);
    }
    propose(r);
    ck_assert_int_eq(sent(r, 2).type, 0);
    acked(r, 2, 3);

    ck_assert_uint_eq(sent(r, 2).append.prev.index, 65);
    ck_assert_int_eq(sent(r, 2).type, 0);
    raft_free(r);
}
END_TEST

/* ... or four megabytes of entries; a single message may be larger. */
START_TEST(window_is_bounded_by_bytes)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    for (unsigned i = 0; i < 4; i++) {
        propose(r);
        ck_assert_uint_eq(raft_send_due(r, 2), 0);
        raft_next_message(r, now, 2, &m);
        ck_assert(raft_sending(r, now, &m, 1U << 20));
    }
    propose(r);
    ck_assert_uint_eq(raft_send_due(r, 2), now + HEARTBEAT);
    acked(r, 2, 2);

    ck_assert_uint_eq(raft_send_due(r, 2), 0);
    raft_free(r);
}
END_TEST

/* With a full window heartbeats continue, without entries. */
START_TEST(heartbeats_go_on_with_a_full_window)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    for (unsigned i = 0; i < 65; i++) {
        propose(r);
        sent(r, 2);
    }
    wait_ms(HEARTBEAT);
    m = sent(r, 2);

    ck_assert_int_eq(m.type, RAFT_APPEND_ENTRIES);
    ck_assert_uint_eq(m.append.count, 0);
    ck_assert_uint_eq(m.append.prev.index, 65);
    raft_free(r);
}
END_TEST

/* A lost append is detected when the next one, or a heartbeat, is refused: the leader probes at the
 * follower's hint. */
START_TEST(lost_append_is_detected_by_a_refusal)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    propose(r);
    sent(r, 2); /* lost */
    wait_ms(HEARTBEAT);
    ck_assert_uint_eq(sent(r, 2).append.prev.index, 2);
    receive(r, appended(.from = 2, .term = 1, .index = 1, .hint = 1));

    ck_assert_int_eq(progress_of(r, 2).state, RAFT_PROBE);
    ck_assert_uint_eq(progress_of(r, 2).next, 2);
    ck_assert_uint_eq(sent(r, 2).append.count, 1); /* at once */
    raft_free(r);
}
END_TEST

/* C4: late and repeated refusals and acknowledgements never move next to match or below it. */
START_TEST(stale_responses_change_nothing)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    for (unsigned i = 0; i < 5; i++)
        propose(r);
    sent(r, 2);
    acked(r, 2, 5);
    receive(r, appended(.from = 2, .term = 1, .index = 2, .hint = 1));
    receive(r, appended(.from = 2, .term = 1, .index = 0));
    acked(r, 2, 3);

    ck_assert_uint_eq(progress_of(r, 2).match, 5);
    ck_assert_uint_eq(progress_of(r, 2).next, 7);
    ck_assert_int_eq(progress_of(r, 2).state, RAFT_REPLICATE);
    raft_free(r);
}
END_TEST

/* Member 2 has acknowledged entry 6, which the leader's own disk lacks yet, and then refuses below
 * it. Returns the round of the leader's question. */
static uint64_t contradict(struct raft *r)
{
    struct raft_message question;

    for (unsigned i = 0; i < 5; i++)
        propose(r);
    sent(r, 2);
    acked(r, 2, 6);
    receive(r, appended(.from = 2, .term = 1, .index = 2, .hint = 1));
    question = sent(r, 2);
    ck_assert_int_eq(question.type, RAFT_APPEND_ENTRIES);
    ck_assert_uint_eq(question.append.prev.index, 6);
    return question.append.round;
}

/* Thesis 3.8: it has lost durable state, so it is in no quorum, whatever it says later. */
START_TEST(a_peer_that_refuses_a_fresh_question_below_match_is_not_counted)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    const uint64_t round = contradict(r);
    raft_index index = 0;
    uint64_t ticket = 0;

    receive(r, appended(.from = 2, .term = 1, .index = 2, .hint = 1, .round = round));
    ck_assert(progress_of(r, 2).forgot);
    ck_assert(!progress_of(r, 2).active);
    ck_assert_uint_eq(progress_of(r, 2).match, 6);
    write_all(r);
    ck_assert_uint_eq(commit_of(r), 1);

    ticket = raft_read(r, now);
    receive(r, appended(.from = 2, .term = 1, .ok = true, .index = 6, .round = ticket));
    ck_assert_uint_eq(commit_of(r), 1);
    ck_assert_int_eq(raft_read_poll(r, ticket, &index), RAFT_READ_WAIT);
    raft_transfer(r, now, 2);
    ck_assert(!raft_is_transferring(r));

    /* It gets heartbeats, but neither entries nor the response to a read. */
    propose(r);
    receive(r, (struct raft_message){.type = RAFT_READ_INDEX, .from = 2, .term = 1, .read.ticket = 9});
    ck_assert_int_eq(sent(r, 2).type, 0);
    wait_ms(HEARTBEAT);
    ck_assert_uint_eq(raft_send_due(r, 2), now);
    ck_assert_uint_eq(sent(r, 2).append.count, 0);

    acked(r, 3, 6);
    ck_assert_uint_eq(commit_of(r), 6);
    raft_free(r);
}
END_TEST

START_TEST(late_refusals_below_match_prove_nothing)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    const uint64_t round = contradict(r);

    for (unsigned i = 0; i < 3; i++)
        receive(r, appended(.from = 2, .term = 1, .index = 2, .hint = 1, .round = round - 1));
    ck_assert(!progress_of(r, 2).forgot);

    /* This refusal has the round, but a later acknowledgement has overtaken it. */
    propose(r);
    sent(r, 2);
    acked(r, 2, 7);
    receive(r, appended(.from = 2, .term = 1, .index = 6, .hint = 1, .round = round));
    ck_assert(!progress_of(r, 2).forgot);
    ck_assert(progress_of(r, 2).active);
    raft_free(r);
}
END_TEST

/* The peer would be sent a snapshot, and so catch up under its old id. */
START_TEST(a_peer_that_needs_a_snapshot_is_questioned_too)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    for (unsigned i = 0; i < 50; i++)
        propose(r);
    write_all(r);
    acked(r, 3, 51);
    apply_all(r);
    raft_compact(r, 51, 0);
    ck_assert_int_eq(progress_of(r, 2).state, RAFT_NEEDS_SNAPSHOT);
    receive(r, appended(.from = 2, .term = 1, .index = 0));
    receive(r, appended(.from = 2, .term = 1, .index = 0, .round = sent(r, 2).append.round));
    ck_assert(progress_of(r, 2).forgot);
    raft_free(r);
}
END_TEST

/* Its index is 0, and the sender of the late append may lead the present term, too. */
START_TEST(the_refusal_of_an_old_term_answers_no_question)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "12");
    struct raft_message refusal;

    receive(r, append(.from = 2, .term = 2, .prev = at(2, 2), .round = 77));
    ck_assert_uint_eq(sent(r, 2).append_response.round, 77);
    tick(r); /* the leader is silent */
    receive(r, append(.from = 2, .term = 1, .prev = at(1, 1)));
    refusal = sent(r, 2);
    ck_assert_int_eq(refusal.type, RAFT_APPEND_ENTRIES_RESPONSE);
    ck_assert(!refusal.append_response.ok);
    ck_assert_uint_eq(refusal.append_response.round, 0);
    raft_free(r);
}
END_TEST

/* A repeated refusal does not begin the same probe again. */
START_TEST(repeated_refusal_is_ignored)
{
    struct raft *r = a_leader(.voters = 3, .term = 3, .log = "1122");

    sent(r, 2);
    receive(r, appended(.from = 2, .term = 3, .index = 2, .hint = 1));
    ck_assert_uint_eq(sent(r, 2).append.prev.index, 2);
    receive(r, appended(.from = 2, .term = 3, .index = 2, .hint = 1));

    ck_assert_int_eq(sent(r, 2).type, 0);
    raft_free(r);
}
END_TEST

/* Exchanges messages between a leader and a follower until the follower has all entries; returns
 * the number of round trips. */
static unsigned round_trips(struct raft *leader, struct raft *follower)
{
    static struct raft_head heads[RAFT_APPEND_MAX];
    unsigned trips = 0;

    while (progress_of(leader, 2).state != RAFT_REPLICATE) {
        struct raft_message m = sent(leader, 2);

        ck_assert_int_eq(m.type, RAFT_APPEND_ENTRIES);
        m.append.heads = heads;
        for (unsigned i = 0; i < m.append.count; i++)
            heads[i] =
                (struct raft_head){.term = raft_term_at(leader, m.append.prev.index + 1 + i), .type = RAFT_COMMAND};
        receive(follower, m);
        write_all(follower);
        receive(leader, sent_last(follower, 1));
        trips++;
    }
    return trips;
}

/* C5: a thousand divergent entries of ten terms cost at most terms + 2 round trips, whichever log
 * has the terms. */
START_TEST(back_off_skips_terms)
{
    char ours[1101], theirs[1101];

    memset(ours, '1', 100);
    memset(theirs, '1', 100);
    /* Odd terms here, even ones there, a hundred entries each. */
    for (unsigned i = 0; i < 1000; i++) {
        ours[100 + i] = (char)('1' + i / 200 * 2);
        theirs[100 + i] = (char)('0' + (i / 200 + 1) * 2 - (i >= 800));
    }
    ours[1100] = theirs[1100] = '\0';
    for (unsigned swap = 0; swap < 2; swap++) {
        struct raft *leader = a_leader(.voters = 3, .term = 20, .log = swap ? theirs : ours);
        struct raft *follower = a_follower(.self = 2, .voters = 3, .term = 19, .log = swap ? ours : theirs);

        propose(leader);
        write_all(leader);
        ck_assert_uint_le(round_trips(leader, follower), 10 + 2);
        raft_free(leader);
        raft_free(follower);
    }
}
END_TEST

/* C5: for random logs, too, the number of round trips is bounded by the terms, not by the
 * entries. */
START_TEST(back_off_is_bounded_for_random_logs)
{
    srand(1);
    for (unsigned round = 0; round < 200; round++) {
        char logs[2][401];
        unsigned common = (unsigned)rand() % 50;

        for (unsigned k = 0; k < 2; k++) {
            char term = '1';
            unsigned length = common + (unsigned)rand() % 300;

            memset(logs[k], '1', common);
            for (unsigned i = common; i < length; i++) {
                if (rand() % 30 == 0 && term < '8')
                    term++;
                /* Terms differ from log to log, and where they are equal so may the entries be. */
                logs[k][i] = term;
                if (term != '1' && k != (unsigned)(term - '0') % 2)
                    logs[k][i] = term = (char)(term + 1);
            }
            logs[k][length] = '\0';
        }
        struct raft *leader = a_leader(.voters = 3, .term = 20, .log = logs[0]);
        struct raft *follower = a_follower(.self = 2, .voters = 3, .term = 19, .log = logs[1]);

        propose(leader);
        write_all(leader);
        ck_assert_uint_le(round_trips(leader, follower), 9 + 2);
        raft_free(leader);
        raft_free(follower);
    }
}
END_TEST

/* After a failed send the leader waits, then probes from the last acknowledged entry. */
START_TEST(unreachable_peer_is_probed_after_a_while)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    propose(r);
    propose(r);
    sent(r, 2);
    raft_unreachable(r, now, 2);

    ck_assert_int_eq(progress_of(r, 2).state, RAFT_PROBE);
    ck_assert_uint_eq(raft_send_due(r, 2), now + HEARTBEAT);
    raft_read(r, now); /* not even a read makes it earlier */
    ck_assert_uint_eq(raft_send_due(r, 2), now + HEARTBEAT);
    wait_ms(HEARTBEAT);
    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 1);
    raft_free(r);
}
END_TEST

/* A peer that needs compacted entries gets heartbeats at the base until it has a snapshot; then
 * replication continues. */
START_TEST(snapshot_then_replicate)
{
    struct raft *r = a_leader(.voters = 3, .term = 2, .log = "111111", .base = 4);
    struct raft_message offer = {.type = RAFT_SNAPSHOT, .from = 1, .to = 2, .term = 2};
    struct raft_message m;

    propose(r);
    sent(r, 2);
    receive(r, appended(.from = 2, .term = 2, .index = 0));
    ck_assert_int_eq(progress_of(r, 2).state, RAFT_NEEDS_SNAPSHOT);
    wait_ms(HEARTBEAT);
    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 4);
    ck_assert_uint_eq(m.append.count, 0);
    receive(r, appended(.from = 2, .term = 2, .index = 0)); /* it does not have that */
    ck_assert_int_eq(progress_of(r, 2).state, RAFT_NEEDS_SNAPSHOT);
    offer.snapshot.pos = at(5, 1);
    ck_assert(raft_sending(r, now, &offer, 0));
    ck_assert_uint_eq(progress_of(r, 2).snapshot.index, 5);
    acked(r, 2, 5);

    ck_assert_int_eq(progress_of(r, 2).state, RAFT_REPLICATE);
    m = sent(r, 2);
    ck_assert_uint_eq(m.append.prev.index, 5);
    ck_assert_uint_eq(m.append.count, 2);
    raft_free(r);
}
END_TEST

/* A snapshot older than the base is not offered any more: the entries after it were compacted. */
START_TEST(outdated_snapshot_is_not_offered)
{
    struct raft *r = a_leader(.voters = 3, .term = 2, .log = "111111", .base = 4);
    struct raft_message offer = {.type = RAFT_SNAPSHOT, .from = 1, .to = 2, .term = 2};

    offer.snapshot.pos = at(4, 1);
    ck_assert(!raft_sending(r, now, &offer, 0)); /* it needs no snapshot */
    sent(r, 2);
    receive(r, appended(.from = 2, .term = 2, .index = 0));
    ck_assert(raft_sending(r, now, &offer, 0));
    offer.snapshot.pos = at(3, 1);
    ck_assert(!raft_sending(r, now, &offer, 0));
    offer.snapshot.pos = at(5, 1);
    offer.term = 1;
    ck_assert(!raft_sending(r, now, &offer, 0));
    raft_free(r);
}
END_TEST

/* The store is durable up to an index: older entries are deleted, except a short tail. */
START_TEST(log_is_compacted)
{
    struct raft *r = an_established_leader(.voters = 1, .term = 1);
    struct raft_write w;

    for (unsigned i = 0; i < 200; i++)
        propose(r);
    write_all(r);
    apply_all(r);
    raft_compact(r, 100, 1u << 20);

    ck_assert_uint_eq(raft_write_due(r), 0);
    raft_next_write(r, now, &w);
    ck_assert_uint_eq(w.keep_from, 101 - 32);
    ck_assert_uint_gt(w.first, w.last);
    raft_wrote(r, now, &w);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    ck_assert_uint_eq(status(r).first, 101 - 32);
    ck_assert_uint_eq(raft_term_at(r, 100 - 32), 1); /* the base itself is known */
    ck_assert_uint_eq(raft_term_at(r, 99 - 32), 0);
    raft_compact(r, 50, 1u << 20); /* never backwards (D4 of the catalogue) */
    ck_assert_uint_eq(status(r).first, 101 - 32);
    raft_compact(r, 150, 5); /* large entries: the disk has space for no more of them */
    ck_assert_uint_eq(status(r).first, 151 - 5);
    raft_free(r);
}
END_TEST

/* Entries are kept for a slow peer that responds, not for a silent one. */
START_TEST(log_is_kept_for_slow_peers)
{
    struct raft *r = an_established_leader(.voters = 3, .learners = 1, .term = 1);

    for (unsigned i = 0; i < 200; i++)
        propose(r);
    write_all(r);
    for (raft_id id = 2; id <= 4; id++)
        sent(r, id);
    acked(r, 2, 201);
    acked(r, 3, 10);
    apply_all(r);
    raft_compact(r, 150, 1u << 20);
    ck_assert_uint_eq(status(r).first, 2); /* 4 has one entry */
    wait_ms(ELECTION);
    acked(r, 2, 201);
    acked(r, 3, 10);
    raft_compact(r, 150, 1u << 20);

    ck_assert_uint_eq(status(r).first, 11);
    /* Optimistic: its entries may be on their way. */
    ck_assert_int_eq(progress_of(r, 4).state, RAFT_REPLICATE);
    receive(r, appended(.from = 4, .term = 1, .index = 1, .hint = 1));
    ck_assert_int_eq(progress_of(r, 4).state, RAFT_NEEDS_SNAPSHOT);
    raft_free(r);
}
END_TEST

/* Entries after a snapshot that is being sent are kept, or the peer would need another one. (D5) */
START_TEST(log_is_kept_for_the_receiver_of_a_snapshot)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message offer = {.type = RAFT_SNAPSHOT, .from = 1, .to = 3, .term = 1};

    for (unsigned i = 0; i < 200; i++)
        propose(r);
    write_all(r);
    sent(r, 2);
    acked(r, 2, 201);
    apply_all(r);
    wait_ms(ELECTION);
    acked(r, 2, 201);
    raft_compact(r, 150, 1u << 20); /* 3 is silent */
    raft_unreachable(r, now, 3);
    ck_assert_int_eq(progress_of(r, 3).state, RAFT_NEEDS_SNAPSHOT);
    offer.snapshot.pos = at(150, 1);
    ck_assert(raft_sending(r, now, &offer, 0));
    receive(r, appended(.from = 3, .term = 1, .index = 1, .hint = 1)); /* it is alive */
    raft_compact(r, 201, 1u << 20);

    ck_assert_uint_eq(status(r).first, 151);
    wait_ms(20 * ELECTION); /* it restarts, and continues */
    acked(r, 2, 201);
    raft_compact(r, 201, 1000);
    ck_assert_uint_eq(status(r).first, 151);
    acked(r, 3, 150);
    ck_assert_int_eq(progress_of(r, 3).state, RAFT_REPLICATE);
    raft_compact(r, 201, 1000); /* it has not caught up yet */
    ck_assert_uint_eq(status(r).first, 151);
    raft_compact(r, 201, 40); /* so many entries cost more than another snapshot */
    ck_assert_uint_eq(status(r).first, 202 - 32);
    raft_free(r);
}
END_TEST

/* Dissertation 4.2.1: a learner has caught up when a round of catching up takes less than an
 * election timeout. */
START_TEST(learner_catches_up_in_rounds)
{
    struct raft *r = an_established_leader(.voters = 1, .term = 1);
    struct raft_config c = with(config_of(1, 0), 2, RAFT_LEARNER);

    for (unsigned i = 0; i < 10; i++)
        propose(r);
    write_all(r);
    ck_assert_uint_ne(raft_propose(r, now, RAFT_CONFIG, &c), 0);
    write_all(r);
    ck_assert(!raft_caught_up(r, 2));
    sent(r, 2);
    wait_ms(ELECTION + 1);
    acked(r, 2, last_of(r)); /* the first round took long */
    ck_assert(!raft_caught_up(r, 2));
    propose(r);
    wait_ms(10);
    sent(r, 2);
    acked(r, 2, last_of(r));
    ck_assert(raft_caught_up(r, 2));
    wait_ms(ELECTION); /* E7: and then it is silent */
    raft_tick(r, now);

    ck_assert(!raft_caught_up(r, 2));
    ck_assert(!raft_caught_up(r, 9));
    raft_free(r);
}
END_TEST

/* Only a leader has the progress of its peers. */
START_TEST(only_a_leader_has_the_progress_of_peers)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_progress p;

    ck_assert(raft_progress(r, now, 2, &p));
    ck_assert(p.active);
    ck_assert(raft_progress(r, now + ELECTION, 2, &p));
    ck_assert(!p.active);
    ck_assert(!raft_progress(r, now, 1, &p));
    ck_assert(!raft_progress(r, now, 9, &p));
    receive(r, append(.from = 2, .term = 2));

    ck_assert(!raft_progress(r, now, 2, &p));
    raft_free(r);
}
END_TEST

TEST_MAIN("progress", probe_is_one_at_a_time, probe_goes_on_after_its_entries, window_is_bounded_by_messages,
          window_is_bounded_by_bytes, heartbeats_go_on_with_a_full_window, lost_append_is_detected_by_a_refusal,
          stale_responses_change_nothing, a_peer_that_refuses_a_fresh_question_below_match_is_not_counted,
          late_refusals_below_match_prove_nothing, a_peer_that_needs_a_snapshot_is_questioned_too,
          the_refusal_of_an_old_term_answers_no_question, repeated_refusal_is_ignored, back_off_skips_terms,
          back_off_is_bounded_for_random_logs, unreachable_peer_is_probed_after_a_while, snapshot_then_replicate,
          outdated_snapshot_is_not_offered, log_is_compacted, log_is_kept_for_slow_peers,
          log_is_kept_for_the_receiver_of_a_snapshot, learner_catches_up_in_rounds,
          only_a_leader_has_the_progress_of_peers)
