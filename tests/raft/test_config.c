/* test_config.c -- membership: one change at a time, in force when appended [dissertation 4]. */
#include "world.h"

#include <stdcountof.h>

static raft_index change(struct raft *r, struct raft_config c)
{
    return raft_propose(r, now, RAFT_CONFIG, &c);
}

/* 4.1, E2: a configuration is in force as soon as it is in the log: the new majority commits it. */
START_TEST(configuration_is_in_force_when_appended)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_config c = with(config_of(3, 0), 4, RAFT_VOTER);

    ck_assert_int_eq(raft_may_reconfigure(r, &c), RAFT_RECONFIG_OK);
    ck_assert_uint_eq(change(r, c), 2);
    ck_assert_uint_eq(raft_config_latest(r)->count, 4);
    ck_assert_uint_eq(raft_config_committed(r)->count, 3);
    write_all(r);
    ck_assert_uint_eq(raft_send_due(r, 4), 0); /* it is replicated to at once */
    acked(r, 2, 2);
    ck_assert_uint_eq(commit_of(r), 1); /* two of three before, but not of four */
    acked(r, 3, 2);

    ck_assert_uint_eq(commit_of(r), 2);
    ck_assert_uint_eq(raft_config_committed(r)->count, 4);
    raft_free(r);
}
END_TEST

/* 4.1: one change at a time. */
START_TEST(one_reconfiguration_at_a_time)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_config c = with(config_of(3, 0), 4, RAFT_LEARNER);
    struct raft_config d = with(c, 5, RAFT_LEARNER);

    change(r, c);
    ck_assert_int_eq(raft_may_reconfigure(r, &d), RAFT_RECONFIG_IN_FLIGHT);
    write_all(r);
    acked(r, 2, 2);

    ck_assert_int_eq(raft_may_reconfigure(r, &d), RAFT_RECONFIG_OK);
    raft_free(r);
}
END_TEST

/* 4.1: at most one voter is added or removed, and any number of learners; a voter must be left; ids
 * are distinct. */
START_TEST(reconfigurations_are_single)
{
    struct raft *r = an_established_leader(.voters = 3, .learners = 1, .term = 1);
    const struct raft_config now_is = config_of(3, 1);
    struct raft_config twice = now_is, none = config_of(0, 3), empty = {}, zero = now_is;
    struct {
        struct raft_config next;
        enum raft_reconfig response;
    } cases[] = {
        {now_is, RAFT_RECONFIG_OK},
        {with(now_is, 4, RAFT_VOTER), RAFT_RECONFIG_OK},
        {without(now_is, 3), RAFT_RECONFIG_OK},
        {without(now_is, 1), RAFT_RECONFIG_OK}, /* ourselves */
        {with(now_is, 3, RAFT_LEARNER), RAFT_RECONFIG_OK},
        {with(with(now_is, 5, RAFT_LEARNER), 6, RAFT_LEARNER), RAFT_RECONFIG_OK},
        {without(with(now_is, 5, RAFT_VOTER), 4), RAFT_RECONFIG_OK},
        {with(with(now_is, 5, RAFT_VOTER), 6, RAFT_VOTER), RAFT_RECONFIG_TOO_FAR},
        {without(without(now_is, 2), 3), RAFT_RECONFIG_TOO_FAR},
        {with(without(now_is, 2), 5, RAFT_VOTER), RAFT_RECONFIG_TOO_FAR},
        {with(with(now_is, 4, RAFT_VOTER), 3, RAFT_LEARNER), RAFT_RECONFIG_TOO_FAR},
        {none, RAFT_RECONFIG_TOO_FAR},
        {empty, RAFT_RECONFIG_TOO_FAR},
        {twice, RAFT_RECONFIG_TOO_FAR},
        {zero, RAFT_RECONFIG_TOO_FAR},
    };

    cases[13].next.members[cases[13].next.count++] = (struct raft_member){.id = 3, .role = RAFT_VOTER};
    cases[14].next.members[0].id = 0;
    for (unsigned i = 0; i < countof(cases); i++)
        ck_assert_int_eq(raft_may_reconfigure(r, &cases[i].next), cases[i].response);
    raft_free(r);
}
END_TEST

/* E1, Ongaro on raft-dev, July 2015: no change before an entry of the term is committed. The three
 * published cases: an addition and a removal, two additions, two removals: each time the second
 * leader is refused. */
START_TEST(no_reconfiguration_before_a_commit_of_the_term)
{
    struct raft_config nexts[] = {without(config_of(4, 0), 4), with(config_of(4, 0), 5, RAFT_VOTER),
                                  without(config_of(4, 0), 1)};

    for (unsigned i = 0; i < 3; i++) {
        struct raft *r = a_leader(.voters = 4, .term = 2, .log = "1");

        ck_assert_int_eq(raft_may_reconfigure(r, &nexts[i]), RAFT_RECONFIG_TOO_EARLY);
        raft_propose(r, now, RAFT_NOOP, NULL);
        write_all(r);
        ck_assert_int_eq(raft_may_reconfigure(r, &nexts[i]), RAFT_RECONFIG_TOO_EARLY);
        acked(r, 2, 2);
        acked(r, 3, 2);

        ck_assert_int_eq(raft_may_reconfigure(r, &nexts[i]), RAFT_RECONFIG_OK);
        raft_free(r);
    }
}
END_TEST

/* Only a leader changes the configuration, and not during a leadership transfer. */
START_TEST(only_a_leader_reconfigures)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft *follower = a_follower(.voters = 3, .term = 1);
    struct raft_config c = config_of(3, 1);

    ck_assert_int_eq(raft_may_reconfigure(follower, &c), RAFT_RECONFIG_NOT_LEADER);
    raft_transfer(r, now, 2);
    ck_assert_int_eq(raft_may_reconfigure(r, &c), RAFT_RECONFIG_NOT_LEADER);
    ck_assert_uint_eq(change(r, c), 0);
    raft_free(r);
    raft_free(follower);
}
END_TEST

/* 4.1: a follower, too, uses the latest configuration of its log, and returns to the one before if
 * that entry is truncated. (E5) */
START_TEST(truncation_undoes_a_configuration)
{
    struct raft *r = a_follower(.voters = 3, .term = 1, .log = "1");
    struct raft_config c = config_of(4, 0);

    receive(r, append(.from = 2, .term = 1, .prev = at(1, 1), .terms = "11", .config = &c));
    ck_assert_uint_eq(raft_config_latest(r)->count, 4);
    ck_assert_uint_eq(status(r).config_index, 3);
    receive(r, append(.from = 3, .term = 2, .prev = at(1, 1), .terms = "2"));

    ck_assert_uint_eq(raft_config_latest(r)->count, 3);
    ck_assert_uint_eq(status(r).config_index, 0);
    raft_free(r);
}
END_TEST

/* Two configurations are kept: when a second one arrives, the first is committed, whether the
 * member knows it or not. */
START_TEST(second_configuration_means_the_first_is_committed)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);
    struct raft_config c = config_of(4, 0), d = config_of(5, 0);

    receive(r, append(.from = 2, .term = 1, .terms = "1", .config = &c));
    receive(r, append(.from = 2, .term = 1, .prev = at(1, 1), .terms = "1", .config = &d));
    ck_assert_uint_eq(raft_config_latest(r)->count, 5);
    ck_assert_uint_eq(raft_config_committed(r)->count, 4);
    receive(r, append(.from = 3, .term = 2, .prev = at(1, 1), .terms = "2"));
    ck_assert_uint_eq(raft_config_latest(r)->count, 4);
    /* A committed entry is not truncated. */
    ck_assert_uint_eq(receive(r, append(.from = 3, .term = 2, .terms = "2")).count, 0);

    ck_assert_uint_eq(raft_config_latest(r)->count, 4);
    raft_free(r);
}
END_TEST

/* 4.2.2: a leader that removed itself leads until that is committed, not counting itself; then it
 * sends TimeoutNow to the best other voter and steps down. */
START_TEST(leader_removes_itself)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    ck_assert_uint_eq(change(r, without(config_of(3, 0), 1)), 2);
    write_all(r);
    ck_assert(is_leader(r));
    sent(r, 2);
    sent(r, 3);
    acked(r, 2, 2);
    ck_assert_uint_eq(commit_of(r), 1); /* of 2 and 3 both are needed */
    ck_assert(is_leader(r));
    ck_assert_uint_eq(propose(r), 3);
    acked(r, 3, 2);

    ck_assert_uint_eq(commit_of(r), 2);
    ck_assert(is_follower(r));
    ck_assert_int_eq(sent_last(r, 2).type == RAFT_TIMEOUT_NOW || sent_last(r, 3).type == RAFT_TIMEOUT_NOW, 1);
    wait_ms(10 * ELECTION);
    raft_tick(r, now);
    ck_assert(is_follower(r)); /* and it starts no election */
    ck_assert_uint_eq(raft_tick_due(r), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* ... the same if it made itself a learner. */
START_TEST(leader_demotes_itself)
{
    struct raft *r = an_established_leader(.voters = 2, .term = 1);

    change(r, with(config_of(2, 0), 1, RAFT_LEARNER));
    sent(r, 2);
    acked(r, 2, 2);

    ck_assert_uint_eq(commit_of(r), 2);
    ck_assert(is_follower(r));
    ck_assert_int_eq(sent(r, 2).type, RAFT_TIMEOUT_NOW);
    raft_free(r);
}
END_TEST

/* 4.2.2: a removed member may start elections until its removal is committed: it may be the only
 * one with that entry. Its own vote does not count, and its successors' configuration decides. */
START_TEST(removed_member_may_lead_until_its_removal_is_committed)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    change(r, without(config_of(3, 0), 1));
    write_all(r);
    tick(r); /* no response: it steps down */
    ck_assert(is_follower(r));
    tick(r);
    ck_assert(is_precandidate(r));
    receive(r, voted(.from = 2, .term = 2, .pre = true, .granted = true));
    ck_assert(is_precandidate(r)); /* its own vote and that of 2 are no majority of 2 and 3 */
    receive(r, voted(.from = 3, .term = 2, .pre = true, .granted = true));
    write_all(r);
    receive(r, voted(.from = 2, .term = 2, .granted = true));
    ck_assert(is_candidate(r));
    receive(r, voted(.from = 3, .term = 2, .granted = true));
    ck_assert(is_leader(r));
    raft_propose(r, now, RAFT_NOOP, NULL);
    write_all(r);
    acked(r, 2, 3);
    acked(r, 3, 3);

    ck_assert_uint_eq(commit_of(r), 3);
    ck_assert(is_follower(r));
    raft_free(r);
}
END_TEST

/* A removed member gets the entry that removed it and its commit index, then no more appends.
 * (B6) */
START_TEST(removed_member_learns_of_its_removal)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_progress p;
    struct raft_message m;

    change(r, without(config_of(3, 0), 3));
    write_all(r);
    ck_assert(!raft_progress(r, now, 3, &p));
    m = sent(r, 3);
    ck_assert_int_eq(m.type, RAFT_APPEND_ENTRIES);
    ck_assert_uint_eq(m.append.count, 1);
    sent(r, 2);
    acked(r, 2, 2);
    ck_assert_uint_eq(commit_of(r), 2); /* without it */
    acked(r, 3, 2);
    wait_ms(2);
    m = sent(r, 3);
    ck_assert_uint_eq(m.append.commit, 2);
    acked(r, 3, 2);

    ck_assert_uint_eq(raft_send_due(r, 3), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* ... but only for some time, if it does not respond. */
START_TEST(silent_removed_member_gets_no_more_appends)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;

    change(r, without(config_of(3, 0), 3));
    for (unsigned i = 0; i < 50 && raft_send_due(r, 3) != RAFT_NEVER; i++) {
        acked(r, 2, 1);
        if (raft_send_due(r, 3) <= now) {
            raft_next_message(r, now, 3, &m);
            raft_sending(r, now, &m, 0);
        }
        wait_ms(HEARTBEAT);
    }

    ck_assert_uint_eq(raft_send_due(r, 3), RAFT_NEVER);
    ck_assert(is_leader(r));
    raft_free(r);
}
END_TEST

/* E4 (raft-rs#571): removed and added again in one term: its progress starts from zero. It
 * acknowledges only what it has on disk, so a late acknowledgement is true, too. */
START_TEST(removed_and_added_again)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    change(r, without(config_of(3, 0), 3));
    write_all(r);
    acked(r, 2, 2);
    change(r, config_of(3, 0));
    write_all(r);

    ck_assert_uint_eq(progress_of(r, 3).match, 0);
    ck_assert_int_eq(progress_of(r, 3).state, RAFT_PROBE);
    ck_assert_uint_eq(progress_of(r, 3).heard, 0);
    receive(r, appended(.from = 3, .term = 1, .index = 1, .hint = 1));
    ck_assert_uint_eq(progress_of(r, 3).next, 2);
    acked(r, 3, 1);
    ck_assert_uint_eq(progress_of(r, 3).match, 1);
    raft_free(r);
}
END_TEST

/* 4.2.1, E7: a learner has no vote: the quorum does not need it. */
START_TEST(quorum_does_not_need_a_learner)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);

    change(r, config_of(3, 2));
    write_all(r);
    acked(r, 2, 2);

    ck_assert_uint_eq(commit_of(r), 2);
    ck_assert_uint_eq(raft_send_due(r, 4), 0);
    raft_free(r);
}
END_TEST

/* A promoted learner counts from the moment its promotion is in the log. */
START_TEST(promoted_learner_counts)
{
    struct raft *r = an_established_leader(.voters = 1, .learners = 1, .term = 1);

    change(r, config_of(2, 0));
    write_all(r);
    ck_assert_uint_eq(commit_of(r), 1);
    sent(r, 2);
    acked(r, 2, 2);

    ck_assert_uint_eq(commit_of(r), 2);
    raft_free(r);
}
END_TEST

/* From two voters to one: the remaining one commits by itself, even if the other has failed. */
START_TEST(one_of_two_voters_is_removed)
{
    struct raft *r = an_established_leader(.voters = 2, .term = 1);

    change(r, config_of(1, 0));
    ck_assert_uint_eq(commit_of(r), 1);
    write_all(r);

    ck_assert_uint_eq(commit_of(r), 2);
    raft_free(r);
}
END_TEST

/* A joining member has no configuration and starts no election; the first one that it gets makes it
 * a member. */
START_TEST(joining_member_starts_no_election)
{
    struct raft *r = a_follower(.self = 2);
    struct raft_config c = with(config_of(1, 0), 2, RAFT_LEARNER);

    ck_assert_uint_eq(raft_config_latest(r)->count, 0);
    receive(r, append(.from = 1, .term = 3, .terms = "13", .config = &c, .commit = 2));
    write_all(r);

    ck_assert_uint_eq(sent(r, 1).append_response.index, 2);
    ck_assert_uint_eq(raft_config_committed(r)->count, 2);
    ck_assert_uint_eq(leader_of(r), 1);
    raft_free(r);
}
END_TEST

/* Slots for non-members are bounded, and members never lose theirs. */
START_TEST(slots_of_non_members_are_bounded)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    for (raft_id id = 100; id < 300; id++) {
        wait_ms(1);
        receive(r, vote(.from = id, .term = 1, .pre = true));
        ck_assert_int_eq(sent(r, id).type, RAFT_REQUEST_VOTE_RESPONSE);
    }
    receive(r, append(.from = 2, .term = 1));

    ck_assert_int_eq(sent(r, 2).type, RAFT_APPEND_ENTRIES_RESPONSE);
    ck_assert_uint_eq(raft_send_due(r, 100), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* An earlier leader sent two configurations, so the first counted as committed; neither was. */
START_TEST(a_snapshot_after_a_reset_has_the_only_valid_configuration)
{
    struct raft_config three = config_of(3, 0), four = config_of(3, 1), five = config_of(3, 2);
    struct raft *r = a_follower(.voters = 3, .term = 1, .log = "1");

    receive(r, append(.from = 2, .term = 1, .prev = at(1, 1), .terms = "11", .config = &four));
    receive(r, append(.from = 2, .term = 1, .prev = at(3, 1), .terms = "1", .config = &five));
    ck_assert(raft_offered(r, now, 3, 2, at(2, 2)));
    raft_installed(r, now, at(2, 2), &three, 1);

    ck_assert_uint_eq(last_of(r), 2);
    ck_assert_uint_eq(status(r).config_index, 1);
    ck_assert_uint_eq(raft_config_latest(r)->count, 3);
    raft_free(r);
}
END_TEST

TEST_MAIN("config", configuration_is_in_force_when_appended, one_reconfiguration_at_a_time, reconfigurations_are_single,
          no_reconfiguration_before_a_commit_of_the_term, only_a_leader_reconfigures, truncation_undoes_a_configuration,
          second_configuration_means_the_first_is_committed, leader_removes_itself, leader_demotes_itself,
          removed_member_may_lead_until_its_removal_is_committed, removed_member_learns_of_its_removal,
          silent_removed_member_gets_no_more_appends, removed_and_added_again, quorum_does_not_need_a_learner,
          promoted_learner_counts, one_of_two_voters_is_removed, joining_member_starts_no_election,
          slots_of_non_members_are_bounded, a_snapshot_after_a_reset_has_the_only_valid_configuration)
