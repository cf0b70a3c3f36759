/* test_election.c -- pre-votes, stickiness, quorum checks: elections beyond the paper's section
 * 5.2. */
#include "world.h"

/* Dissertation 9.6: before it raises its term, a server asks whether it could win. */
START_TEST(prevote_raises_no_term)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");
    struct raft_message m;

    tick(r);

    ck_assert(is_precandidate(r));
    ck_assert_uint_eq(term_of(r), 4);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    m = sent(r, 2);
    ck_assert_int_eq(m.type, RAFT_REQUEST_VOTE);
    ck_assert(m.vote.pre);
    ck_assert(!m.vote.transfer);
    ck_assert_uint_eq(m.term, 5);
    ck_assert_uint_eq(m.vote.last.index, 2);
    ck_assert_uint_eq(m.vote.last.term, 4);
    raft_free(r);
}
END_TEST

/* When the process of a leader ends, its connections close: the others need not wait for an
 * election timeout. */
START_TEST(lost_connection_of_the_leader_starts_an_election)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");

    receive(r, append(.from = 2, .term = 4, .prev = at(2, 4)));
    ck_assert_uint_gt(raft_tick_due(r), now + HEARTBEAT);
    raft_link_lost(r, now, 2);

    ck_assert_uint_le(raft_tick_due(r), now + HEARTBEAT);
    ck_assert_uint_eq(term_of(r), 4);
    receive(r, vote(.from = 3, .term = 5, .pre = true, .last = at(2, 4)));
    ck_assert(sent(r, 3).vote_response.granted); /* it grants a pre-vote to others, too */
    raft_free(r);
}
END_TEST

/* At the same time they would split the votes. */
START_TEST(voters_start_elections_in_turn_after_the_leader_ended)
{
    struct raft *first = a_follower(.self = 1, .voters = 3, .term = 4, .log = "14");
    struct raft *second = a_follower(.self = 3, .voters = 3, .term = 4, .log = "14");

    receive(first, append(.from = 2, .term = 4, .prev = at(2, 4)));
    receive(second, append(.from = 2, .term = 4, .prev = at(2, 4)));
    raft_link_lost(first, now, 2);
    raft_link_lost(second, now, 2);

    ck_assert_uint_eq(raft_tick_due(first), now + 1);
    ck_assert_uint_gt(raft_tick_due(second), now + 1 + ELECTION / 25);
    ck_assert_uint_lt(raft_tick_due(second), now + ELECTION / 10);
    raft_free(first);
    raft_free(second);
}
END_TEST

/* Its turn may be long before ours, but its log lacks entries of ours. */
START_TEST(a_voter_that_refuses_a_shorter_log_starts_an_election)
{
    struct raft *r = a_follower(.self = 3, .voters = 3, .term = 4, .log = "144");

    receive(r, append(.from = 2, .term = 4, .prev = at(3, 4)));
    receive(r, vote(.from = 1, .term = 5, .pre = true, .last = at(2, 4)));
    ck_assert_uint_ge(raft_tick_due(r), now + ELECTION); /* the leader is alive */
    raft_link_lost(r, now, 2);
    ck_assert_uint_gt(raft_tick_due(r), now);
    receive(r, vote(.from = 1, .term = 5, .pre = true, .last = at(2, 4)));

    ck_assert_uint_le(raft_tick_due(r), now);
    tick(r);
    ck_assert(is_precandidate(r));
    raft_free(r);
}
END_TEST

/* Member 3 notices the leader's end later, and refuses meanwhile. Its own request shows that it has
 * noticed. If its log is shorter, only member 1 can win. */
START_TEST(precandidate_repeats_its_request_to_a_voter_with_a_shorter_log)
{
    struct raft *r = a_follower(.self = 1, .voters = 3, .term = 4, .log = "144");

    receive(r, append(.from = 2, .term = 4, .prev = at(3, 4)));
    raft_link_lost(r, now, 2);
    tick(r);
    ck_assert_int_eq(sent(r, 3).type, RAFT_REQUEST_VOTE);
    receive(r, voted(.from = 3, .term = 4, .pre = true, .granted = false));
    ck_assert_uint_eq(raft_send_due(r, 3), RAFT_NEVER);

    receive(r, vote(.from = 3, .term = 5, .pre = true, .last = at(2, 4)));

    ck_assert_int_eq(sent(r, 3).type, RAFT_REQUEST_VOTE_RESPONSE);
    ck_assert_int_eq(sent(r, 3).type, RAFT_REQUEST_VOTE);
    receive(r, voted(.from = 3, .term = 5, .pre = true, .granted = true));
    ck_assert_uint_eq(term_of(r), 5);
    raft_free(r);
}
END_TEST

/* A revision bump drops entries of later terms. The log that it has left behind may lack the
 * revision bump itself. */
START_TEST(a_log_that_has_bumped_is_newer_than_any_that_has_not)
{
    struct raft *r = a_follower(.self = 3, .voters = 3, .term = 4, .log = "12");
    raft_index first, last;

    receive(r, append(.from = 2, .term = 4, .prev = at(2, 2), .commit = 2));
    raft_next_apply(r, &first, &last);
    raft_applied(r, now, 1);
    raft_next_apply(r, &first, &last);
    raft_bumped(r, now, 2 + RAFT_BUMP_MIN);
    raft_link_lost(r, now, 2);

    receive(r, vote(.from = 1, .term = 5, .last = at(RAFT_UNFINISHED_MAX, 3)));
    write_all(r);
    ck_assert(!sent(r, 1).vote_response.granted);
    receive(r, vote(.from = 2, .term = 5, .last = at(2 + 2 * RAFT_BUMP_MIN, 1)));
    write_all(r);
    ck_assert(sent(r, 2).vote_response.granted);
    raft_free(r);
}
END_TEST

/* All that refuse would start elections at the same time, and split the votes. */
START_TEST(voters_that_refuse_a_shorter_log_start_elections_in_turn)
{
    struct raft *r = a_follower(.self = 4, .voters = 5, .term = 4, .log = "144");

    receive(r, append(.from = 2, .term = 4, .prev = at(3, 4)));
    raft_link_lost(r, now, 2);
    receive(r, vote(.from = 1, .term = 5, .pre = true, .last = at(2, 4)));

    ck_assert_uint_gt(raft_tick_due(r), now + ELECTION / 25); /* 3 comes first */
    ck_assert_uint_lt(raft_tick_due(r), now + ELECTION / 10);
    raft_free(r);
}
END_TEST

/* Two of three are candidates, and the third has failed: they need not wait for the election
 * timeout. */
START_TEST(an_election_is_soon_repeated_after_a_split_vote)
{
    struct raft *r = a_candidate(.voters = 3, .term = 4);
    raft_time due = raft_tick_due(r);

    receive(r, voted(.from = 2, .term = 4, .granted = false));
    ck_assert_uint_eq(raft_tick_due(r), due); /* the third may still vote for us */
    raft_unreachable(r, now, 3);
    receive(r, voted(.from = 2, .term = 4, .granted = false));

    ck_assert_uint_gt(raft_tick_due(r), now + ELECTION / 25);
    ck_assert_uint_lt(raft_tick_due(r), now + ELECTION / 5);
    raft_free(r);
}
END_TEST

/* Only the connection of the leader matters. */
START_TEST(lost_connection_of_a_follower_changes_nothing)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");
    raft_time due;

    receive(r, append(.from = 2, .term = 4, .prev = at(2, 4)));
    due = raft_tick_due(r);
    raft_link_lost(r, now, 3);

    ck_assert_uint_eq(raft_tick_due(r), due);
    receive(r, vote(.from = 3, .term = 5, .pre = true, .last = at(2, 4)));
    (void)sent(r, 2); /* the response to the append */
    ck_assert(!sent(r, 3).vote_response.granted);
    raft_free(r);
}
END_TEST

/* An unstable connection: the next append shows that the leader is alive. */
START_TEST(append_after_a_lost_connection_resets_the_election_timeout)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");

    receive(r, append(.from = 2, .term = 4, .prev = at(2, 4)));
    raft_link_lost(r, now, 2);
    receive(r, append(.from = 2, .term = 4, .prev = at(2, 4)));

    ck_assert_uint_ge(raft_tick_due(r), now + ELECTION);
    ck_assert_uint_eq(status(r).leader, 2);
    raft_free(r);
}
END_TEST

/* Dissertation 9.6: a quorum of pre-votes, its own included, makes it a candidate. */
START_TEST(quorum_of_prevotes_makes_a_candidate)
{
    struct raft *r = a_follower(.voters = 5, .term = 4);

    tick(r);
    receive(r, voted(.from = 2, .term = 5, .pre = true, .granted = true));
    ck_assert(is_precandidate(r));
    receive(r, voted(.from = 3, .term = 5, .pre = true, .granted = true));

    ck_assert(is_candidate(r));
    ck_assert_uint_eq(term_of(r), 5);
    raft_free(r);
}
END_TEST

/* Dissertation 9.6: answering a pre-vote changes nothing: no term, no vote, no timer. */
START_TEST(answering_a_prevote_changes_nothing)
{
    struct raft *r = a_follower(.voters = 3, .term = 4);
    raft_time due = raft_tick_due(r);
    struct raft_message m;

    receive(r, vote(.from = 2, .term = 5, .pre = true));
    receive(r, vote(.from = 3, .term = 9, .pre = true));

    m = sent(r, 2);
    ck_assert(m.vote_response.granted);
    ck_assert(m.vote_response.pre);
    ck_assert_uint_eq(m.term, 5); /* of a grant: the term asked for */
    m = sent(r, 3);
    ck_assert(m.vote_response.granted); /* a pre-vote is no promise */
    ck_assert_uint_eq(m.term, 9);
    ck_assert_uint_eq(term_of(r), 4);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    ck_assert_uint_eq(raft_tick_due(r), due);
    raft_free(r);
}
END_TEST

/* B1 (etcd#8243): one that is behind in terms learns the newer one from a refusal, and is not stuck
 * below it. */
START_TEST(refused_prevote_brings_the_term)
{
    struct raft *behind = a_follower(.self = 1, .voters = 3, .term = 2, .log = "111");
    struct raft *ahead = a_follower(.self = 2, .voters = 3, .term = 7, .log = "1");

    tick(behind);
    receive(ahead, sent(behind, 2));
    receive(behind, sent(ahead, 1));

    ck_assert_uint_eq(term_of(behind), 7);
    ck_assert(is_follower(behind));
    write_all(behind);
    tick(behind); /* and with that term it wins, for its log is the better one */
    receive(ahead, sent(behind, 2));
    receive(behind, sent(ahead, 1));
    ck_assert(is_candidate(behind));
    ck_assert_uint_eq(term_of(behind), 8);
    raft_free(behind);
    raft_free(ahead);
}
END_TEST

/* etcd#8243: one member was away while terms rose; then their leader fails. Each asks for a
 * pre-vote in a term that the other does not know. */
START_TEST(members_of_different_terms_elect_a_leader)
{
    struct raft *back = a_follower(.self = 1, .voters = 3, .term = 1, .log = "1");
    struct raft *other = a_follower(.self = 2, .voters = 3, .term = 5, .log = "15");

    tick(back);
    receive(other, sent(back, 2));
    receive(back, sent(other, 1));
    write_all(back);
    ck_assert_uint_eq(term_of(back), 5);
    tick(other);
    receive(back, sent(other, 1));
    receive(other, sent(back, 2));

    ck_assert(is_candidate(other));
    raft_free(back);
    raft_free(other);
}
END_TEST

/* etcd#9586, #10355: the leader has failed and both others ask at the same moment. A pre-vote for
 * itself does not stop a member from granting one, so at least one becomes a candidate. */
START_TEST(two_precandidates_grant_each_others_prevote)
{
    struct raft *a = a_follower(.self = 2, .voters = 3, .term = 1, .log = "1");
    struct raft *b = a_follower(.self = 3, .voters = 3, .term = 1, .log = "1");
    struct raft_message from_a, from_b;

    receive(a, append(.from = 1, .term = 1, .prev = at(1, 1)));
    receive(b, append(.from = 1, .term = 1, .prev = at(1, 1)));
    sent_last(a, 1);
    sent_last(b, 1);
    wait_ms(2 * ELECTION);
    tick(a);
    tick(b);
    from_a = sent(a, 3);
    from_b = sent(b, 2);
    receive(a, from_b);
    receive(b, from_a);
    from_a = sent(a, 3);
    from_b = sent(b, 2);
    receive(a, from_b);
    receive(b, from_a);

    ck_assert(is_candidate(a));
    ck_assert(is_candidate(b));
    raft_free(a);
    raft_free(b);
}
END_TEST

/* B2: a precandidate without a quorum asks again after each timeout, and never raises its term. */
START_TEST(precandidate_asks_again)
{
    struct raft *r = a_follower(.voters = 3, .term = 4);

    for (unsigned i = 0; i < 20; i++) {
        tick(r);
        ck_assert(is_precandidate(r));
        ck_assert_int_eq(sent(r, 2).type, RAFT_REQUEST_VOTE);
        receive(r, voted(.from = 2, .term = 4, .pre = true));
        ck_assert_int_eq(sent(r, 2).type, 0);
    }

    ck_assert_uint_eq(term_of(r), 4);
    raft_free(r);
}
END_TEST

/* A request without a response is sent again after a heartbeat interval; others are not. */
START_TEST(unanswered_request_is_repeated)
{
    struct raft *r = a_candidate(.voters = 3, .term = 2);

    ck_assert_int_eq(sent(r, 2).type, RAFT_REQUEST_VOTE);
    ck_assert_uint_eq(raft_send_due(r, 2), now + HEARTBEAT);
    wait_ms(HEARTBEAT);
    ck_assert_int_eq(sent(r, 2).type, RAFT_REQUEST_VOTE);
    receive(r, voted(.from = 2, .term = 2));

    ck_assert_uint_eq(raft_send_due(r, 2), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* Dissertation 4.2.3: a member that heard from a leader within an election timeout refuses votes
 * and ignores the higher term. (B6) */
START_TEST(votes_are_refused_while_a_leader_is_alive)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    sent(r, 2);
    wait_ms(ELECTION - 1);
    receive(r, vote(.from = 3, .term = 9, .last = at(99, 9)));
    receive(r, vote(.from = 3, .term = 9, .last = at(99, 9), .pre = true));

    ck_assert_uint_eq(term_of(r), 1);
    ck_assert_uint_eq(leader_of(r), 2);
    ck_assert(!sent(r, 3).vote_response.granted);
    raft_free(r);
}
END_TEST

/* ... but not for longer than an election timeout. */
START_TEST(votes_are_granted_after_the_leader_failed)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    sent(r, 2);
    wait_ms(ELECTION);
    receive(r, vote(.from = 3, .term = 2));
    write_all(r);

    ck_assert_uint_eq(term_of(r), 2);
    ck_assert(sent(r, 3).vote_response.granted);
    raft_free(r);
}
END_TEST

/* The last heartbeat of a leader that stepped down does not prevent votes for it. */
START_TEST(old_leader_may_be_voted_for)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    sent(r, 2);
    receive(r, vote(.from = 2, .term = 2, .pre = true));

    ck_assert(sent(r, 2).vote_response.granted);
    raft_free(r);
}
END_TEST

/* Dissertation 4.2.3: votes for a transfer that the leader started are not refused. */
START_TEST(transfer_overrides_leader_stickiness)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);
    struct raft *leader = a_leader(.voters = 3, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    sent(r, 2);
    receive(r, vote(.from = 3, .term = 2, .transfer = true));
    receive(leader, vote(.from = 3, .term = 2, .transfer = true));
    write_all(r);

    ck_assert(sent(r, 3).vote_response.granted);
    ck_assert(is_follower(leader));
    raft_free(r);
    raft_free(leader);
}
END_TEST

/* A leader knows that it is alive: it refuses pre-votes, and votes without a transfer. */
START_TEST(leader_refuses_votes)
{
    struct raft *r = a_leader(.voters = 3, .term = 1);

    receive(r, vote(.from = 3, .term = 9, .last = at(99, 9)));
    receive(r, vote(.from = 3, .term = 9, .last = at(99, 9), .pre = true));

    ck_assert(is_leader(r));
    ck_assert_uint_eq(term_of(r), 1);
    ck_assert(!sent(r, 3).vote_response.granted);
    raft_free(r);
}
END_TEST

/* B9: a repeated response is still one vote. */
START_TEST(repeated_grant_is_one_vote)
{
    struct raft *r = a_candidate(.voters = 5, .term = 2);

    for (unsigned i = 0; i < 5; i++)
        receive(r, voted(.from = 2, .term = 2, .granted = true));

    ck_assert(is_candidate(r));
    receive(r, voted(.from = 3, .term = 2, .granted = true));
    ck_assert(is_leader(r));
    raft_free(r);
}
END_TEST

/* Votes of an earlier election, of learners, of non-members, and pre-votes do not count. */
START_TEST(only_votes_of_this_election_count)
{
    struct raft *r = a_candidate(.voters = 3, .learners = 1, .term = 5);

    receive(r, voted(.from = 2, .term = 4, .granted = true));
    receive(r, voted(.from = 4, .term = 5, .granted = true));
    receive(r, voted(.from = 9, .term = 5, .granted = true));
    receive(r, voted(.from = 3, .term = 5, .pre = true, .granted = true));
    receive(r, voted(.from = 3, .term = 6, .pre = true, .granted = true));

    ck_assert(is_candidate(r));
    ck_assert_uint_eq(term_of(r), 5);
    raft_free(r);
}
END_TEST

/* B7: a voter that does not know yet that it is one grants its vote: servers vote for any candidate
 * [dissertation 4.1]. */
START_TEST(learner_and_non_member_grant_votes)
{
    struct raft *learner = a_follower(.self = 4, .voters = 3, .learners = 1, .term = 1);
    struct raft *nobody = a_follower(.self = 9, .term = 1);

    receive(learner, vote(.from = 2, .term = 2));
    receive(nobody, vote(.from = 7, .term = 2));
    write_all(learner);
    write_all(nobody);

    ck_assert(sent(learner, 2).vote_response.granted);
    ck_assert(sent(nobody, 7).vote_response.granted);
    raft_free(learner);
    raft_free(nobody);
}
END_TEST

/* Dissertation 4.2.1: learners start no elections, nor does a member without a configuration. */
START_TEST(only_voters_start_elections)
{
    struct raft *learner = a_follower(.self = 4, .voters = 3, .learners = 1, .term = 1);
    struct raft *nobody = a_follower(.self = 9, .term = 1);

    ck_assert_uint_eq(raft_tick_due(nobody), RAFT_NEVER);
    ck_assert_uint_eq(raft_tick_due(learner), RAFT_NEVER);
    wait_ms(10 * ELECTION);
    raft_tick(learner, now);
    raft_tick(nobody, now);

    ck_assert(is_follower(learner));
    ck_assert(is_follower(nobody));
    raft_free(learner);
    raft_free(nobody);
}
END_TEST

/* A learner, too, notices that its leader has failed: it must not redirect readers there. */
START_TEST(learner_notices_a_silent_leader)
{
    struct raft *r = a_follower(.self = 4, .voters = 3, .learners = 1, .term = 1);

    receive(r, append(.from = 2, .term = 1));
    ck_assert_uint_eq(leader_of(r), 2);
    tick(r);

    ck_assert_uint_eq(leader_of(r), 0);
    ck_assert_uint_eq(raft_tick_due(r), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* A single voter does not wait: it leads as soon as its vote is on disk. */
START_TEST(single_voter_leads_at_once)
{
    struct raft *r = a_follower(.voters = 1);

    ck_assert(is_candidate(r));
    ck_assert_uint_eq(raft_write_due(r), 0);
    write_all(r);
    ck_assert(is_leader(r));
    ck_assert_uint_eq(term_of(r), 1);
    raft_propose(r, now, RAFT_NOOP, NULL);
    ck_assert_uint_eq(commit_of(r), 0);
    write_all(r);

    ck_assert_uint_eq(commit_of(r), 1);
    ck_assert_uint_eq(raft_tick_due(r), RAFT_NEVER); /* nothing to wait for: it sleeps */
    raft_free(r);
}
END_TEST

/* Dissertation 6.2: a leader without responses of a quorum for an election timeout steps down.
 * (B10) */
START_TEST(leader_without_quorum_steps_down)
{
    struct raft *r = an_established_leader(.voters = 5, .term = 1);
    raft_time heard;

    wait_ms(50);
    acked(r, 2, 1);
    acked(r, 3, 1);
    heard = now;
    wait_ms(30);
    acked(r, 2, 1); /* two of five, with itself: no quorum */

    ck_assert_uint_eq(raft_tick_due(r), heard + ELECTION);
    tick(r);
    ck_assert(is_follower(r));
    ck_assert_uint_eq(leader_of(r), 0);
    ck_assert_uint_eq(term_of(r), 1);
    ck_assert_uint_eq(propose(r), 0);
    raft_free(r);
}
END_TEST

START_TEST(contact_counts_for_the_quorum_check_but_confirms_nothing)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    const raft_index index = propose(r);
    raft_index read_at = 0;
    uint64_t ticket;

    write_all(r);
    wait_ms(ELECTION - 1);
    ticket = raft_read(r, now);
    raft_contact(r, now, 2);

    ck_assert_uint_eq(raft_tick_due(r), now + ELECTION);
    ck_assert_uint_lt(commit_of(r), index);
    ck_assert_int_eq(raft_read_poll(r, ticket, &read_at), RAFT_READ_WAIT);
    raft_free(r);
}
END_TEST

START_TEST(contact_does_not_count_before_the_first_response)
{
    struct raft *r = a_leader(.voters = 3, .term = 1);
    const raft_time due = raft_tick_due(r);

    wait_ms(ELECTION - 1);
    raft_contact(r, now, 2);
    raft_contact(r, now, 9);

    ck_assert_uint_eq(raft_tick_due(r), due);
    raft_free(r);
}
END_TEST

START_TEST(only_contact_with_the_leader_counts_as_a_heartbeat)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");

    receive(r, append(.from = 2, .term = 4, .prev = at(2, 4)));
    (void)sent(r, 2);
    wait_ms(2 * ELECTION);
    raft_contact(r, now, 3);
    ck_assert_uint_le(raft_tick_due(r), now);

    raft_contact(r, now, 2);
    ck_assert_uint_ge(raft_tick_due(r), now + ELECTION);
    ck_assert(sent(r, 2).append_response.ok);
    raft_contact(r, now, 2);
    ck_assert_uint_eq(raft_send_due(r, 2), RAFT_NEVER); /* one response in a heartbeat interval */
    receive(r, vote(.from = 3, .term = 5, .pre = true, .last = at(2, 4)));
    ck_assert(!sent(r, 3).vote_response.granted);
    raft_free(r);
}
END_TEST

START_TEST(contact_repeats_a_refusal)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "14");
    struct raft_message response;

    receive(r, append(.from = 2, .term = 4, .prev = at(5, 4)));
    (void)sent(r, 2);
    wait_ms(HEARTBEAT);
    raft_contact(r, now, 2);

    response = sent(r, 2);
    ck_assert_int_eq(response.type, RAFT_APPEND_ENTRIES_RESPONSE);
    ck_assert(!response.append_response.ok);
    ck_assert_uint_eq(response.append_response.index, 2);
    raft_free(r);
}
END_TEST

/* Responses of learners do not count for the quorum check, a refusal by a voter does. */
START_TEST(only_voters_count_for_the_quorum_check)
{
    struct raft *r = an_established_leader(.voters = 3, .learners = 1, .term = 1);
    raft_time since = now;

    wait_ms(60);
    acked(r, 4, 1);
    ck_assert_uint_le(raft_tick_due(r), since + ELECTION);
    receive(r, appended(.from = 2, .term = 1, .index = 1, .hint = 1));

    ck_assert_uint_eq(raft_tick_due(r), now + ELECTION);
    raft_free(r);
}
END_TEST

/* B5: a leader whose own disk hangs steps down and sends TimeoutNow to the best other voter. */
START_TEST(leader_with_a_hung_disk_resigns)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_write w;
    raft_time since = now;

    propose(r);
    raft_next_write(r, now, &w);
    for (unsigned i = 0; i < 3 * ELECTION / 10; i++) {
        acked(r, 2, 1);
        acked(r, 3, 2);
        wait_ms(10);
        if (now < since + 3 * ELECTION) {
            raft_tick(r, now);
            ck_assert(is_leader(r));
        }
    }
    raft_tick(r, now);

    ck_assert(is_follower(r));
    ck_assert_int_eq(sent_last(r, 3).type, RAFT_TIMEOUT_NOW);
    tick(r); /* and it starts no election meanwhile */
    ck_assert(is_follower(r));
    raft_wrote(r, now, &w);
    tick(r);
    ck_assert(is_precandidate(r));
    raft_free(r);
}
END_TEST

/* Returns for how long it has led after a write began that does not end. */
static raft_time lead_while_writing(struct raft *r)
{
    const raft_time since = now;

    while (is_leader(r) && now < since + 100 * ELECTION) {
        acked(r, 2, 1);
        acked(r, 3, 1);
        wait_ms(10);
        raft_tick(r, now);
    }
    return now - since;
}

/* Else every leader in turn would resign over the same large entry. */
START_TEST(a_long_write_hangs_later)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_write w;

    propose(r);
    raft_next_write(r, now, &w);
    raft_long_write(r, 2000);
    ck_assert_uint_eq(lead_while_writing(r), 3 * ELECTION + 2000);
    raft_free(r);
}
END_TEST

/* Without another voter it continues to lead. */
START_TEST(single_leader_waits_for_its_disk)
{
    struct raft *r = an_established_leader(.voters = 1, .term = 1);
    struct raft_write w;

    propose(r);
    raft_next_write(r, now, &w);
    wait_ms(100 * ELECTION);
    raft_tick(r, now);

    ck_assert(is_leader(r));
    raft_free(r);
}
END_TEST

/* A write that fails does not hang: with a full disk the leader continues to serve reads. */
START_TEST(leader_with_a_full_disk_stays)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_write w;

    propose(r);
    for (unsigned i = 0; i < 50; i++) {
        acked(r, 2, 1);
        raft_next_write(r, now, &w);
        wait_ms(10);
        raft_write_failed(r, now);
        raft_tick(r, now);
        ck_assert_uint_eq(raft_write_due(r), 0);
    }

    ck_assert(is_leader(r));
    raft_free(r);
}
END_TEST

/* While the term of a candidate is not on disk, no peer knows it, so a new term would not help. */
START_TEST(slow_disk_does_not_raise_terms)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    tick(r);
    receive(r, voted(.from = 2, .term = 2, .pre = true, .granted = true));
    ck_assert(is_candidate(r));
    for (unsigned i = 0; i < 10; i++)
        tick(r);

    ck_assert_uint_eq(term_of(r), 2);
    ck_assert(is_candidate(r));
    raft_free(r);
}
END_TEST

/* A granted vote resets the election timer, a refused one does not [paper 5.2, figure 2]. */
START_TEST(only_a_granted_vote_resets_the_timer)
{
    struct raft *r = a_follower(.voters = 3, .term = 1, .log = "1");
    raft_time due = raft_tick_due(r);

    wait_ms(60);
    receive(r, vote(.from = 2, .term = 2));
    ck_assert_uint_eq(raft_tick_due(r), due);
    receive(r, vote(.from = 3, .term = 3, .last = at(1, 1)));

    ck_assert_uint_ge(raft_tick_due(r), now + ELECTION);
    raft_free(r);
}
END_TEST

/* A term very far ahead comes from a faulty or malicious sender and is ignored. */
START_TEST(terms_far_ahead_are_ignored)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    receive(r, vote(.from = 2, .term = UINT64_MAX));
    receive(r, append(.from = 2, .term = UINT64_MAX - 1));
    ck_assert(!raft_offered(r, now, 2, UINT64_MAX, at(5, 5)));

    ck_assert_uint_eq(term_of(r), 1);
    raft_free(r);
}
END_TEST

/* A response of a non-member is ignored, and so is its term. (B6) */
START_TEST(responses_of_non_members_are_ignored)
{
    struct raft *r = a_leader(.voters = 3, .term = 1);

    receive(r, appended(.from = 9, .term = 7));
    receive(r, voted(.from = 9, .term = 7));

    ck_assert(is_leader(r));
    raft_free(r);
}
END_TEST

TEST_MAIN("election", prevote_raises_no_term, quorum_of_prevotes_makes_a_candidate, answering_a_prevote_changes_nothing,
          refused_prevote_brings_the_term, members_of_different_terms_elect_a_leader,
          two_precandidates_grant_each_others_prevote, precandidate_asks_again, unanswered_request_is_repeated,
          votes_are_refused_while_a_leader_is_alive, votes_are_granted_after_the_leader_failed,
          old_leader_may_be_voted_for, transfer_overrides_leader_stickiness, leader_refuses_votes,
          repeated_grant_is_one_vote, only_votes_of_this_election_count, learner_and_non_member_grant_votes,
          only_voters_start_elections, learner_notices_a_silent_leader, single_voter_leads_at_once,
          leader_without_quorum_steps_down, only_voters_count_for_the_quorum_check, leader_with_a_hung_disk_resigns,
          a_long_write_hangs_later, single_leader_waits_for_its_disk, leader_with_a_full_disk_stays,
          slow_disk_does_not_raise_terms, only_a_granted_vote_resets_the_timer, terms_far_ahead_are_ignored,
          responses_of_non_members_are_ignored, lost_connection_of_the_leader_starts_an_election,
          voters_start_elections_in_turn_after_the_leader_ended, a_voter_that_refuses_a_shorter_log_starts_an_election,
          voters_that_refuse_a_shorter_log_start_elections_in_turn, an_election_is_soon_repeated_after_a_split_vote,
          a_log_that_has_bumped_is_newer_than_any_that_has_not, lost_connection_of_a_follower_changes_nothing,
          append_after_a_lost_connection_resets_the_election_timeout,
          contact_counts_for_the_quorum_check_but_confirms_nothing, contact_does_not_count_before_the_first_response,
          only_contact_with_the_leader_counts_as_a_heartbeat, contact_repeats_a_refusal,
          precandidate_repeats_its_request_to_a_voter_with_a_shorter_log)
