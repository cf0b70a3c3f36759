/* test_thrifty.c -- thrifty replication (thrifty.c): voters that a quorum does not need get the
 * same entries, in fewer messages. */
#include "world.h"

/* The peers that would not get a new entry at once. */
static unsigned thrifty_peers(const struct raft *r, unsigned members, raft_id *last)
{
    unsigned count = 0;

    for (raft_id id = 2; id <= members; id++)
        if (raft_send_due(r, id) > now) {
            *last = id;
            count++;
        }
    return count;
}

#define INTERVAL_MS 5 /* between two appends to a thrifty voter */
#define MANY        8 /* entries at a time */

static raft_index propose_many(struct raft *r)
{
    for (unsigned i = 1; i < MANY; i++)
        propose(r);
    return propose(r);
}

/* Proposes many entries, which all peers that are not thrifty acknowledge in order; that commits
 * them. */
static raft_id commit_many(struct raft *r, unsigned members)
{
    raft_index index = propose_many(r);
    raft_id thrifty = 0;

    thrifty_peers(r, members, &thrifty);
    write_all(r);
    for (raft_id id = 2; id <= members; id++)
        if (sent(r, id).append.count > 0)
            acked(r, id, index);
    ck_assert_uint_eq(commit_of(r), index);
    return thrifty;
}

/* One of the three members is thrifty now, and has entries to get: returns which one. */
static raft_id make_busy(struct raft *r)
{
    commit_many(r, 3);
    wait_ms(1);
    return commit_many(r, 3);
}

START_TEST(of_three_one_is_thrifty)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_index last = 0;
    raft_id thrifty = 0;

    commit_many(r, 3); /* after a pause: all get it */
    for (unsigned i = 1; i < INTERVAL_MS; i++) {
        wait_ms(1);
        thrifty = commit_many(r, 3);
        ck_assert_uint_ne(thrifty, 0);
    }
    last = last_of(r);
    wait_ms(1);

    ck_assert_uint_eq(raft_send_due(r, thrifty), now);
    ck_assert_uint_eq(sent(r, thrifty).append.count, (INTERVAL_MS - 1) * MANY);
    acked(r, thrifty, last);
    ck_assert_uint_eq(progress_of(r, thrifty).match, last);
    raft_free(r);
}
END_TEST

/* Proposes one entry, which all peers that are not thrifty acknowledge. */
static void commit_one(struct raft *r)
{
    raft_index index = propose(r);

    write_all(r);
    for (raft_id id = 2; id <= 3; id++)
        if (sent(r, id).append.count > 0)
            acked(r, id, index);
    ck_assert_uint_eq(commit_of(r), index);
}

START_TEST(all_voters_get_an_append_after_a_pause)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_id thrifty = 0;

    wait_ms(INTERVAL_MS);
    propose(r);
    ck_assert_uint_eq(thrifty_peers(r, 3, &thrifty), 0);
    commit_one(r);

    propose(r);
    ck_assert_uint_eq(thrifty_peers(r, 3, &thrifty), 1);
    ck_assert_uint_eq(raft_send_due(r, thrifty), now + INTERVAL_MS);
    raft_free(r);
}
END_TEST

/* A read round needs responses of a quorum, too, and no more. A voter that hangs is replaced there
 * as well. */
START_TEST(reads_need_only_a_quorum)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_id thrifty = 0, other = 0;
    uint64_t ticket;

    commit_one(r);
    raft_read(r, now);
    ck_assert_uint_eq(thrifty_peers(r, 3, &thrifty), 1);
    sent_last(r, thrifty == 2 ? 3 : 2); /* it hangs */
    ck_assert_uint_le(raft_send_due(r, thrifty), now + INTERVAL_MS);
    wait_ms(INTERVAL_MS);
    ticket = sent(r, thrifty).append.round;
    receive(r, appended(.from = thrifty, .term = 1, .ok = true, .index = last_of(r), .round = ticket));

    raft_read(r, now);
    ck_assert_uint_eq(raft_send_due(r, thrifty), 0);
    sent_last(r, thrifty);
    sent_last(r, thrifty == 2 ? 3 : 2);
    receive(r, appended(.from = thrifty, .term = 1, .ok = true, .index = last_of(r), .round = ticket + 1));
    raft_read(r, now);
    ck_assert_uint_eq(thrifty_peers(r, 3, &other), 1);
    ck_assert_uint_ne(other, thrifty);
    raft_free(r);
}
END_TEST

START_TEST(of_five_two_are_thrifty)
{
    struct raft *r = an_established_leader(.voters = 5, .term = 1);
    raft_id thrifty = 0;

    commit_many(r, 5);
    for (unsigned i = 0; i < 3; i++) {
        wait_ms(1);
        commit_many(r, 5);
    }
    propose(r);

    ck_assert_uint_eq(thrifty_peers(r, 5, &thrifty), 2);
    raft_free(r);
}
END_TEST

/* A voter of the quorum hangs: the thrifty one completes the quorum with the next append, and takes
 * its place from then on. */
START_TEST(a_thrifty_voter_replaces_a_slow_one)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_id thrifty = 0, hung = 0, none = 0;
    raft_index index = 0;

    thrifty = make_busy(r);
    hung = thrifty == 2 ? 3 : 2;
    index = propose_many(r);
    write_all(r);
    sent_last(r, hung);
    ck_assert_uint_le(raft_send_due(r, thrifty), now + INTERVAL_MS);
    wait_ms(INTERVAL_MS);
    ck_assert_uint_eq(sent(r, thrifty).append.count, 2 * MANY);
    acked(r, thrifty, index);

    ck_assert_uint_eq(commit_of(r), index);
    propose(r);
    ck_assert_uint_eq(raft_send_due(r, thrifty), 0);
    wait_ms(1);
    /* The hung one was last sent something a while ago. */
    ck_assert_uint_eq(thrifty_peers(r, 3, &none), 0);
    sent_last(r, hung);
    propose(r);
    ck_assert_uint_eq(thrifty_peers(r, 3, &none), 1);
    ck_assert_uint_eq(none, hung);
    raft_free(r);
}
END_TEST

START_TEST(all_are_needed_when_a_send_fails)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    raft_id thrifty = 0;

    thrifty = make_busy(r);
    propose(r);
    ck_assert_uint_gt(raft_send_due(r, thrifty), now);
    raft_unreachable(r, now, thrifty == 2 ? 3 : 2);

    ck_assert_uint_eq(raft_send_due(r, thrifty), 0);
    raft_free(r);
}
END_TEST

/* A read at a follower waits for the entries before it, too. */
START_TEST(a_follower_that_reads_gets_entries_at_once)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m = {.type = RAFT_READ_INDEX, .to = 1, .term = 1, .read = {.ticket = 1}};

    m.from = make_busy(r);
    receive(r, m);
    ck_assert_int_eq(sent(r, m.from).type, RAFT_READ_INDEX_RESPONSE);

    ck_assert_uint_eq(sent(r, m.from).append.count, MANY);
    raft_free(r);
}
END_TEST

/* Otherwise a thrifty voter would get one message of large entries in five milliseconds, and never
 * catch up. */
START_TEST(entries_that_do_not_fit_are_not_delayed)
{
    struct raft *r = an_established_leader(.voters = 3, .term = 1);
    struct raft_message m;
    raft_id thrifty = 0;

    thrifty = make_busy(r);
    wait_ms(INTERVAL_MS);
    raft_next_message(r, now, thrifty, &m);
    ck_assert_uint_eq(m.append.count, MANY);
    m.append.count = 1;
    ck_assert(raft_sending(r, now, &m, 1000000));
    ck_assert_uint_eq(raft_send_due(r, thrifty), 0);
    ck_assert_uint_eq(sent(r, thrifty).append.count, MANY - 1);

    propose(r);
    ck_assert_uint_eq(raft_send_due(r, thrifty), now + INTERVAL_MS);
    raft_free(r);
}
END_TEST

TEST_MAIN("thrifty", of_three_one_is_thrifty, all_voters_get_an_append_after_a_pause, reads_need_only_a_quorum,
          of_five_two_are_thrifty, a_thrifty_voter_replaces_a_slow_one, all_are_needed_when_a_send_fails,
          a_follower_that_reads_gets_entries_at_once, entries_that_do_not_fit_are_not_delayed)
