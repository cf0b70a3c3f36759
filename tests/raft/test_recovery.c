/* test_recovery.c -- the state of a member after a start, a compaction, or an installed
 * snapshot. */
#include "world.h"

static struct raft_config nobody = {};

/* 3.8: term and vote are those of before the crash: no second vote in the term. (A1) */
START_TEST(vote_survives)
{
    struct raft *r = a_follower(.voters = 3, .term = 5, .vote = 2);

    receive(r, vote(.from = 3, .term = 5));
    ck_assert(!sent(r, 3).vote_response.granted);
    receive(r, vote(.from = 2, .term = 5));

    ck_assert(sent(r, 2).vote_response.granted);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* A log is recovered from its runs; all of it is durable, and the position of the store is
 * committed and applied. */
START_TEST(log_is_recovered)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "11223334", .base = 2, .applied = 5);

    ck_assert_str_eq(log_of(r), "223334");
    ck_assert_uint_eq(status(r).first, 3);
    ck_assert_uint_eq(status(r).base.term, 1);
    ck_assert_uint_eq(last_of(r), 8);
    ck_assert_uint_eq(durable_of(r), 8);
    ck_assert_uint_eq(commit_of(r), 5);
    ck_assert_uint_eq(status(r).applied, 5);
    ck_assert_uint_eq(raft_apply_due(r), RAFT_NEVER);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* An empty log after a base: all entries were compacted. */
START_TEST(empty_log_after_a_base)
{
    struct raft *r = a_follower(.voters = 3, .term = 4, .log = "112", .base = 3, .applied = 3);

    ck_assert_uint_eq(status(r).first, 4);
    ck_assert_uint_eq(last_of(r), 3);
    ck_assert_uint_eq(raft_term_at(r, 3), 2);
    receive(r, append(.from = 2, .term = 4, .prev = at(3, 2), .terms = "4"));
    write_all(r);

    ck_assert_uint_eq(sent(r, 2).append_response.index, 4);
    raft_free(r);
}
END_TEST

/* 4.1, E2: configurations in the log are in force again; one that the store has is not taken
 * twice. */
START_TEST(configurations_are_recovered)
{
    struct raft *r = raft_new(1, 0, ELECTION, HEARTBEAT);
    struct raft_config one = config_of(1, 0), two = config_of(1, 1), three = config_of(2, 0);

    raft_recover(r, (struct raft_hard_state){.term = 1}, at(0, 0), &two, 3);
    raft_recover_run(r, at(1, 1));
    raft_recover_config(r, 2, &one); /* older than that of the store */
    raft_recover_config(r, 3, &two);
    raft_recover_config(r, 5, &three);
    raft_start(r, now, 6, 4);

    ck_assert_uint_eq(raft_config_latest(r)->count, 2);
    ck_assert_int_eq(raft_config_latest(r)->members[1].role, RAFT_VOTER);
    ck_assert_int_eq(raft_config_committed(r)->members[1].role, RAFT_LEARNER);
    ck_assert_uint_eq(status(r).config_index, 5);
    ck_assert_uint_eq(status(r).config_committed_index, 3);
    raft_free(r);
}
END_TEST

/* E8: an uncommitted configuration is in force after a restart, too: a single voter that was adding
 * another waits for it. */
START_TEST(uncommitted_configuration_survives)
{
    struct raft *r = raft_new(1, 0, ELECTION, HEARTBEAT);
    struct raft_config one = config_of(1, 0), two = config_of(2, 0);

    raft_recover(r, (struct raft_hard_state){.term = 1}, at(0, 0), &one, 0);
    raft_recover_run(r, at(1, 1));
    raft_recover_config(r, 2, &two);
    raft_start(r, now, 2, 1);

    ck_assert(is_follower(r));
    tick(r);
    ck_assert(is_precandidate(r));
    raft_free(r);
}
END_TEST

/* More terms on disk than the core has runs for: the oldest count as compacted, and a peer that
 * needs them gets a snapshot. */
START_TEST(more_terms_than_runs)
{
    struct raft *r = raft_new(1, 0, ELECTION, HEARTBEAT);
    struct raft_config c = config_of(3, 0);

    raft_recover(r, (struct raft_hard_state){.term = 3000}, at(0, 0), &c, 0);
    for (raft_term term = 1; term <= 3000; term++)
        raft_recover_run(r, at(term == 1 ? 1 : term * 2, term));
    raft_start(r, now, 6001, 6000);

    ck_assert_uint_eq(raft_term_at(r, 6001), 3000);
    ck_assert_uint_eq(raft_term_at(r, 6000), 3000);
    ck_assert_uint_eq(raft_term_at(r, 5000), 2500);
    ck_assert_uint_gt(status(r).base.index, 0);
    raft_check(r);
    raft_free(r);
}
END_TEST

/* Each start of a crash loop has added an entry of a new term, and none was applied. */
static void recover_from_crash_loop(raft_term terms)
{
    struct raft *r = raft_new(1, 0, ELECTION, HEARTBEAT);
    struct raft_config c = config_of(1, 0);

    raft_recover(r, (struct raft_hard_state){.term = terms}, at(0, 0), &c, 0);
    for (raft_term term = 1; term <= terms; term++)
        raft_recover_run(r, at(term, term));
    raft_start(r, now, terms, 0);
    now += 2 * ELECTION;
    raft_tick(r, now);
    write_all(r);
    ck_assert(is_leader(r));
    ck_assert_uint_eq(raft_propose(r, now, RAFT_NOOP, NULL), terms + 1);
    write_all(r);
    ck_assert_uint_eq(commit_of(r), terms + 1);
    for (raft_index i = 1; i <= terms + 1; i++)
        ck_assert_uint_eq(raft_term_at(r, i), i);

    apply_all(r);
    ck_assert_uint_eq(raft_propose(r, now, RAFT_COMMAND, NULL), terms + 2);
    ck_assert_uint_eq(status(r).base.index, terms + 1 - 1024);
    raft_check(r);
    raft_free(r);
}

START_TEST(any_number_of_unapplied_terms_can_be_committed)
{
    recover_from_crash_loop(1024);
    recover_from_crash_loop(5000);
}
END_TEST

/* While a member runs, a run is deleted only once the store has its entries. */
START_TEST(terms_overflow_while_running)
{
    struct raft *r = a_follower(.voters = 3, .term = 1);

    for (raft_term term = 1; term <= 1024; term++) {
        struct raft_head head = {.term = term, .type = RAFT_NOOP};
        struct raft_message m = append(.from = 2 + term % 2, .term = term, .prev = at(term - 1, term - 1));

        m.append.count = 1;
        m.append.heads = &head;
        ck_assert_uint_eq(receive(r, m).count, 1);
    }
    struct raft_head head = {.term = 1025, .type = RAFT_NOOP};
    struct raft_message m = append(.from = 3, .term = 1025, .prev = at(1024, 1024), .commit = 1024);
    m.append.count = 1;
    m.append.heads = &head;
    ck_assert_uint_eq(receive(r, m).count, 1);
    ck_assert_uint_eq(status(r).base.index, 0);
    write_all(r);
    apply_all(r);
    m.append.prev = at(1025, 1025);
    ck_assert_uint_eq(receive(r, m).count, 1);

    ck_assert_uint_eq(last_of(r), 1026);
    ck_assert_uint_eq(status(r).base.index, 1);
    ck_assert_uint_eq(raft_write_due(r), 0);
    write_all(r);
    ck_assert_uint_eq(sent(r, 3).append_response.index, 1026);
    raft_free(r);
}
END_TEST

/* Section 7: a snapshot newer than the commit index is accepted, and its offer counts as a
 * heartbeat. */
START_TEST(newer_snapshot_is_accepted)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11", .applied = 2);

    ck_assert(raft_offered(r, now, 2, 2, at(10, 2)));
    ck_assert_uint_eq(leader_of(r), 2);
    ck_assert_uint_ge(raft_tick_due(r), now + ELECTION);
    ck_assert(!raft_offered(r, now, 2, 2, at(2, 1)));  /* older */
    ck_assert(!raft_offered(r, now, 3, 1, at(10, 2))); /* of an earlier term */
    ck_assert(!raft_offered(r, now, 3, 2, at(10, 2))); /* of another leader */

    ck_assert(raft_offered(r, now, 3, 3, at(10, 2)));
    ck_assert_uint_eq(term_of(r), 3);
    raft_free(r);
}
END_TEST

/* D2 of the catalogue: a member that has the entries already needs no snapshot, and learns that
 * they are committed. */
START_TEST(snapshot_of_known_entries_is_refused)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11222", .applied = 1);

    ck_assert(!raft_offered(r, now, 2, 2, at(4, 2)));

    ck_assert_uint_eq(commit_of(r), 4);
    ck_assert_uint_eq(last_of(r), 5);
    ck_assert_uint_eq(sent(r, 2).append_response.index, 4);
    raft_free(r);
}
END_TEST

/* Section 7, D1 and D3 of the catalogue: an installed snapshot replaces a log that conflicts with
 * it, entries and configuration; the log on disk is reset, and the leader gets an
 * acknowledgement. */
START_TEST(installed_snapshot_replaces_the_log)
{
    struct raft *r = a_follower(.voters = 3, .term = 5, .log = "1122222", .applied = 2);
    struct raft_config c = config_of(5, 0);
    struct raft_write w;

    ck_assert(raft_offered(r, now, 2, 5, at(6, 4)));
    raft_installed(r, now, at(6, 4), &c, 5);

    ck_assert_uint_eq(last_of(r), 6);
    ck_assert_uint_eq(status(r).first, 7);
    ck_assert_uint_eq(raft_term_at(r, 6), 4);
    ck_assert_uint_eq(commit_of(r), 6);
    ck_assert_uint_eq(status(r).applied, 6);
    ck_assert_uint_eq(raft_config_latest(r)->count, 5);
    ck_assert_uint_eq(status(r).config_index, 5);
    ck_assert_uint_eq(raft_write_due(r), 0);
    raft_next_write(r, now, &w);
    ck_assert(w.reset);
    ck_assert_uint_eq(w.base.index, 6);
    ck_assert_uint_eq(w.base.term, 4);
    ck_assert_uint_eq(w.keep_from, 7);
    ck_assert_uint_eq(w.first, 7);
    ck_assert_uint_eq(w.last, 6);
    raft_wrote(r, now, &w);
    ck_assert_uint_eq(raft_write_due(r), RAFT_NEVER);
    ck_assert_uint_eq(sent(r, 2).append_response.index, 6);
    receive(r, append(.from = 2, .term = 5, .prev = at(6, 4), .terms = "5"));
    ck_assert_str_eq(log_of(r), "5");
    raft_free(r);
}
END_TEST

/* D2 of the catalogue: later entries that match are kept. */
/* A correct leader never acknowledges entries that conflict with its snapshot. */
START_TEST(installed_snapshot_conflicts_with_acknowledged_entries)
{
    struct raft *r = a_follower(.voters = 3, .term = 5);
    struct raft_config c = config_of(3, 0);

    receive(r, append(.from = 2, .term = 5, .terms = "5555555555"));
    write_all(r);
    ck_assert_uint_eq(sent_last(r, 2).append_response.index, 10);
    ck_assert(raft_offered(r, now, 2, 5, at(5, 4)));
    raft_installed(r, now, at(5, 4), &c, 0);
    raft_check(r);
    ck_assert_uint_eq(last_of(r), 5);
    receive(r, append(.from = 2, .term = 5, .prev = at(5, 4), .terms = "5"));
    ck_assert_str_eq(log_of(r), "5");
    raft_free(r);
}
END_TEST

START_TEST(installed_snapshot_keeps_a_matching_suffix)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11222", .applied = 1);
    struct raft_config c = config_of(3, 0);

    raft_installed(r, now, at(4, 2), &c, 0);

    ck_assert_str_eq(log_of(r), "2");
    ck_assert_uint_eq(last_of(r), 5);
    ck_assert_uint_eq(status(r).first, 5);
    raft_free(r);
}
END_TEST

/* A member with a quarantined store was sent a snapshot, and became leader before it was installed:
 * members that need the entries it deletes need a snapshot. */
START_TEST(a_leader_installs_a_snapshot)
{
    struct raft *r = a_leader(.voters = 3, .term = 3, .log = "11222", .applied = 1);
    struct raft_config c = config_of(3, 0);

    sent(r, 3);
    receive(r, appended(.from = 3, .term = 3, .index = 2)); /* its log ends there */
    raft_installed(r, now, at(4, 2), &c, 0);
    raft_check(r);
    ck_assert_int_eq(progress_of(r, 3).state, RAFT_NEEDS_SNAPSHOT);
    raft_free(r);
}
END_TEST

/* A log that ends with a revision bump wins an election although a snapshot from after the revision
 * bump is on its way into the store. */
START_TEST(a_leader_installs_the_snapshot_of_a_bump)
{
    struct raft *r = a_leader(.voters = 3, .term = 3, .log = "11222", .applied = 1);
    struct raft_config c = config_of(3, 0);
    const raft_index to = 5 + RAFT_BUMP_MIN;

    sent(r, 3);
    raft_installed(r, now, at(to, 2), &c, 0);
    raft_check(r);
    ck_assert(raft_wants_noop(r));
    ck_assert_int_eq(progress_of(r, 3).state, RAFT_PROBE);
    ck_assert_uint_eq(sent(r, 3).append.prev.index, to);
    raft_free(r);
}
END_TEST

/* Entries after it need not be committed: another leader may have others. */
START_TEST(entries_after_an_installed_snapshot_are_replaced)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11222", .applied = 1);
    struct raft_config c = config_of(3, 0);

    raft_installed(r, now, at(4, 2), &c, 0);
    receive(r, append(.from = 2, .term = 3, .prev = at(4, 2), .terms = "3"));
    raft_check(r);
    ck_assert_str_eq(log_of(r), "3");
    ck_assert_uint_eq(raft_term_at(r, 4), 2);
    raft_free(r);
}
END_TEST

/* A snapshot at the end of the log leaves no run: the next entry may begin one. */
START_TEST(installed_snapshot_of_the_last_entry)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11222", .applied = 1);
    struct raft_config c = config_of(3, 0);

    raft_installed(r, now, at(5, 2), &c, 0);
    ck_assert_str_eq(log_of(r), "");
    receive(r, append(.from = 2, .term = 3, .prev = at(5, 2), .terms = "3"));
    raft_check(r);
    ck_assert_uint_eq(raft_term_at(r, 5), 2);
    ck_assert_uint_eq(raft_term_at(r, 6), 3);
    raft_free(r);
}
END_TEST

/* A lost store may have been the only place of a configuration: a snapshot at the same entry
 * restores it. */
START_TEST(snapshot_at_the_same_position_brings_its_configuration)
{
    struct raft *r = raft_new(1, 0, ELECTION, HEARTBEAT);
    struct raft_config c = config_of(3, 0);

    raft_recover(r, (struct raft_hard_state){.term = 2}, at(5, 2), &nobody, 0);
    raft_start(r, now, 5, 5);
    ck_assert_uint_eq(raft_config_latest(r)->count, 0);
    raft_installed(r, now, at(5, 2), &c, 4);
    raft_check(r);
    ck_assert_uint_eq(raft_config_latest(r)->count, 3);
    ck_assert_uint_eq(status(r).config_committed_index, 4);
    ck_assert_uint_eq(status(r).applied, 5);
    raft_free(r);
}
END_TEST

/* The log in memory has the snapshot's position, but the log on disk does not yet: entries after a
 * gap cannot be written. */
START_TEST(installed_snapshot_ahead_of_the_disk)
{
    struct raft *r = a_follower(.voters = 3, .term = 2);
    struct raft_config c = config_of(3, 0);
    struct raft_write w;

    receive(r, append(.from = 2, .term = 2, .terms = "1122"));
    raft_next_write(r, now, &w);
    raft_installed(r, now, at(3, 2), &c, 0);
    raft_wrote(r, now, &w);

    ck_assert_uint_eq(durable_of(r), 3);
    raft_next_write(r, now, &w);
    ck_assert(w.reset);
    ck_assert_uint_eq(w.base.index, 3);
    ck_assert_uint_eq(w.first, 4);
    ck_assert_uint_eq(w.last, 4);
    raft_free(r);
}
END_TEST

/* D4 of the catalogue: a late snapshot lowers no index. */
START_TEST(late_snapshot_lowers_no_index)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11222", .applied = 4);

    raft_installed(r, now, at(3, 2), &nobody, 0);

    ck_assert_uint_eq(status(r).applied, 4);
    ck_assert_uint_eq(status(r).first, 1);
    ck_assert_uint_eq(raft_config_latest(r)->count, 3);
    raft_free(r);
}
END_TEST

/* A write that was in flight when a snapshot was installed makes no later entry durable. */
START_TEST(late_write_after_an_install)
{
    struct raft *r = a_follower(.voters = 3, .term = 2);
    struct raft_config c = config_of(3, 0);
    struct raft_write w;

    receive(r, append(.from = 2, .term = 2, .terms = "1111111111"));
    raft_next_write(r, now, &w);
    ck_assert(raft_offered(r, now, 3, 3, at(5, 2)));
    raft_installed(r, now, at(5, 2), &c, 0);
    receive(r, append(.from = 3, .term = 3, .prev = at(5, 2), .terms = "2222"));
    raft_wrote(r, now, &w);

    ck_assert_uint_eq(durable_of(r), 5);
    raft_next_write(r, now, &w);
    ck_assert(w.reset);
    ck_assert_uint_eq(w.first, 6);
    ck_assert_uint_eq(w.last, 9);
    ck_assert_uint_eq(w.keep_from, 6);
    raft_write_failed(r, now);
    raft_next_write(r, now, &w);
    ck_assert(w.reset); /* until it is done */
    raft_wrote(r, now, &w);
    receive(r, append(.from = 3, .term = 3, .prev = at(9, 2), .terms = "2"));
    raft_next_write(r, now, &w);
    ck_assert(!w.reset);
    raft_free(r);
}
END_TEST

/* A snapshot of a newer term was installed, and a crash came before that term was on disk. */
START_TEST(snapshot_is_newer_than_the_term)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "115", .base = 3, .applied = 3);

    ck_assert_uint_eq(term_of(r), 5);
    ck_assert_uint_eq(raft_write_due(r), 0);
    ck_assert_uint_eq(raft_send_due(r, 2), RAFT_NEVER);
    raft_free(r);
}
END_TEST

/* D10 (RedisLabs/raft#49): an append after index 0 to a log with a later base. */
START_TEST(append_before_the_base)
{
    struct raft *r = a_follower(.voters = 3, .term = 2, .log = "11122", .base = 3, .applied = 3);
    struct raft_taken taken;

    taken = receive(r, append(.from = 2, .term = 2, .terms = "111222", .commit = 4));

    ck_assert_str_eq(log_of(r), "222");
    ck_assert_uint_eq(taken.first, 6);
    ck_assert_uint_eq(taken.skip, 5);
    ck_assert_uint_eq(taken.count, 1);
    ck_assert_uint_eq(commit_of(r), 4);
    taken = receive(r, append(.from = 2, .term = 2, .terms = "11"));
    ck_assert_uint_eq(taken.count, 0);
    write_all(r);
    ck_assert_uint_eq(sent(r, 2).append_response.index, 6);
    raft_free(r);
}
END_TEST

TEST_MAIN("restore", vote_survives, log_is_recovered, empty_log_after_a_base, configurations_are_recovered,
          uncommitted_configuration_survives, more_terms_than_runs, any_number_of_unapplied_terms_can_be_committed,
          terms_overflow_while_running, newer_snapshot_is_accepted, snapshot_of_known_entries_is_refused,
          installed_snapshot_replaces_the_log, installed_snapshot_conflicts_with_acknowledged_entries,
          installed_snapshot_keeps_a_matching_suffix, a_leader_installs_a_snapshot,
          a_leader_installs_the_snapshot_of_a_bump, entries_after_an_installed_snapshot_are_replaced,
          installed_snapshot_of_the_last_entry, snapshot_at_the_same_position_brings_its_configuration,
          late_snapshot_lowers_no_index, late_write_after_an_install, installed_snapshot_ahead_of_the_disk,
          snapshot_is_newer_than_the_term, append_before_the_base)
