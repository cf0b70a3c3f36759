/* Diverged stores: which member is told of a hash mismatch, which quarantines itself, when there is
 * no majority, and what a quarantined member does not do. */
#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server/tasks/limits.h"
#include "server_test.h"
#include "wire/txn.h"

static struct test_member m;

static struct peer *peer(raft_id id)
{
    return &m.s.peers[slot_of(&m, id)];
}

/* A set that all members have in their logs, and that we have applied. */
static void write_one(void)
{
    propose_set(&m, "key", "value");
    run_all(&m);
    for (raft_id id = 2; id <= m.s.membership.latest.count; id++)
        deliver_ack(&m, id, status_of(&m).last);
    run_all(&m);
}

/* Member 1 of `count` leads, and has applied a few sets. */
static void a_leader_of(unsigned count)
{
    member_open(&m, 1, count, CLOSED_PORT);
    if (count > 1)
        make_leader(&m);
    run_all(&m);
    for (unsigned i = 0; i < 3; i++)
        write_one();
    ck_assert_uint_eq(m.s.integrity.last.index, status_of(&m).applied);
}

/* Decodes the frame that is due for member `to`. */
static enum frame_type next_frame(raft_id to, struct hash_report *r, struct hash_mismatch *v)
{
    enum frame_type type = FRAME_MESSAGE;
    struct bytes frame;

    bytes_init(&frame, 4096);
    ck_assert(integrity_next(&m.s, m.now, peer(to), &type, &frame));
    ck_assert_int_eq(hash_report_decode(bytes_view(&frame), r) == 0, type == FRAME_HASH);
    ck_assert_int_eq(hash_mismatch_decode(bytes_view(&frame), v) == 0, type == FRAME_HASH_MISMATCH);
    bytes_clear(&frame);
    return type;
}

/* Member `from` reports a hash for the last entry that we have applied; it differs from ours by
 * `by`. */
static void report(raft_id from, uint64_t by)
{
    struct hello h = hello_from(from, 1);
    struct hash_report r = {.from = from,
                            .to = 1,
                            .term = status_of(&m).term,
                            .version = INTEGRITY_VERSION,
                            .applied = {m.s.integrity.last.index, m.s.integrity.last.hash + by},
                            .checkpoint = m.s.integrity.checkpoints[m.s.integrity.last.index / INTEGRITY_STEP]};

    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
}

/* Member `from` reports that it is quarantined. */
static void report_quarantine(raft_id from)
{
    struct hello h = hello_from(from, 1);
    struct hash_report r = {
        .from = from, .to = 1, .term = status_of(&m).term, .version = INTEGRITY_VERSION, .quarantined = true};

    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
}

static enum service_store view_of_member(raft_id id)
{
    raft_index index = 0;

    return integrity_of(&m.s, id, &index);
}

START_TEST(the_same_hash_is_agreement)
{
    a_leader_of(3);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_UNKNOWN);
    report(2, 0);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_AGREES);
    ck_assert_int_eq(view_of_member(3), SERVICE_STORE_UNKNOWN);
    ck_assert(!peer(2)->reported.owed);
    member_destroy(&m);
}
END_TEST

START_TEST(a_member_that_differs_from_a_majority_gets_a_mismatch)
{
    struct hash_report r;
    struct hash_mismatch v;

    a_leader_of(3);
    report(2, 5);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_DIFFERS);
    /* no report of member 3 yet: our own hash may be the wrong one */
    ck_assert(!peer(2)->reported.owed);
    report(3, 0);
    ck_assert(peer(2)->reported.owed);
    ck_assert_uint_eq(integrity_due(&m.s, peer(2)), 0);
    ck_assert_int_eq(next_frame(2, &r, &v), FRAME_HASH_MISMATCH);
    ck_assert_uint_eq(v.to, 2);
    ck_assert_uint_eq(v.yours.hash, v.ours + 5);
    ck_assert(!m.s.integrity.quarantined);
    member_destroy(&m);
}
END_TEST

/* An earlier agreement does not cover later entries. */
START_TEST(an_old_agreement_does_not_count)
{
    a_leader_of(3);
    report(3, 0);
    write_one();
    report(2, 5);
    ck_assert(!peer(2)->reported.owed);
    report(3, 0);
    ck_assert(peer(2)->reported.owed);
    member_destroy(&m);
}
END_TEST

START_TEST(a_leader_that_differs_from_a_majority_is_quarantined_and_hands_over)
{
    a_leader_of(3);
    report(2, 5);
    ck_assert(!m.s.integrity.quarantined);
    report(3, 5);
    ck_assert(m.s.integrity.quarantined);
    ck_assert(integrity_is_quarantined(&m.s));
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!peer(3)->reported.owed);
    ck_assert_uint_eq(timer_ops.due(&m.s, 0), 0);
    ck_assert(run_task(&m, &timer_ops, 0, m.timer));
    ck_assert(status_of(&m).transferring);
    member_destroy(&m);
}
END_TEST

/* Two hashes that differ from ours and from each other: one of the three may be right, but not
 * necessarily ours. */
START_TEST(three_different_hashes_are_no_majority)
{
    a_leader_of(3);
    report(2, 5);
    report(3, 6);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!peer(3)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* The report of member 2 supports neither hash. If ours is wrong, the right store must not be
 * replaced. */
START_TEST(a_quarantined_member_does_not_count)
{
    a_leader_of(3);
    report_quarantine(2);
    report(3, 5);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(3)->reported.owed);
    report(2, 0); /* it has installed a snapshot, and counts again */
    ck_assert(peer(3)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* Our store was wrong at times between the two indexes. If the differences were added up, a wrong
 * store would replace two correct ones. */
START_TEST(differences_at_two_indexes_do_not_count)
{
    a_leader_of(3);
    report(2, 5);
    write_one();
    report(3, 6);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!peer(3)->reported.owed);
    report(2, 6);
    ck_assert(m.s.integrity.quarantined);
    member_destroy(&m);
}
END_TEST

/* The pending mismatch came from a wrong store. */
START_TEST(a_quarantined_leader_sends_no_mismatch)
{
    a_leader_of(3);
    report(3, 0);
    report(2, 5);
    ck_assert(peer(2)->reported.owed);
    report(3, 5);
    ck_assert(m.s.integrity.quarantined);
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!peer(3)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* When a mismatch for the last entry arrives, the member may have forgotten its hash; it keeps
 * those of checkpoints. */
START_TEST(a_difference_is_reported_at_a_checkpoint)
{
    struct hello h = hello_from(2, 1);
    struct hash_report r = {.from = 2, .to = 1, .version = INTEGRITY_VERSION};
    const struct hash_at *at = &m.s.integrity.checkpoints[1];

    a_leader_of(3);
    while (m.s.integrity.last.index <= INTEGRITY_STEP + 5)
        write_one();
    report(3, 0);
    r.term = status_of(&m).term;
    r.applied = (struct hash_at){m.s.integrity.last.index, m.s.integrity.last.hash + 5};
    r.checkpoint = *at;
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    /* it started after the checkpoint */
    ck_assert_uint_eq(peer(2)->reported.index, r.applied.index);
    r.checkpoint.hash += 5;
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    ck_assert_uint_eq(peer(2)->reported.index, INTEGRITY_STEP);
    ck_assert(peer(2)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* Member `from` reports a hash at `index`, which differs from our current one by `by`, and one at
 * the first checkpoint, which differs by `old`; 0: it has none. */
static void report_both(raft_id from, raft_index index, uint64_t by, raft_index checkpoint, uint64_t old)
{
    struct hello h = hello_from(from, 1);
    struct hash_report r = {.from = from,
                            .to = 1,
                            .term = status_of(&m).term,
                            .version = INTEGRITY_VERSION,
                            .applied = {index, m.s.integrity.last.hash + by},
                            .checkpoint = {checkpoint, m.s.integrity.checkpoints[1].hash + old}};

    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
}

/* Member 1 of three leads, and the last checkpoint is a few entries back; the others agreed with it
 * before. */
static raft_index a_leader_behind_a_checkpoint(void)
{
    a_leader_of(3);
    report(2, 0);
    report(3, 0);
    while (m.s.integrity.last.index <= INTEGRITY_STEP + 5)
        write_one();
    return m.s.integrity.last.index;
}

/* With few writes the next checkpoint may be far away. */
START_TEST(a_member_started_after_the_checkpoint_counts)
{
    raft_index last = a_leader_behind_a_checkpoint();

    peer(3)->reported.term = 0; /* we lead only since then */
    report_both(2, last, 5, INTEGRITY_STEP, 5);
    ck_assert(!peer(2)->reported.owed);
    report_both(3, last, 0, 0, 0);
    ck_assert(peer(2)->reported.owed);
    ck_assert_uint_eq(peer(2)->reported.index, INTEGRITY_STEP);
    ck_assert(!m.s.integrity.quarantined);
    member_destroy(&m);
}
END_TEST

/* Our store was wrong at the checkpoint, and is correct there since the key was overwritten. Now
 * another key is wrong. If the old difference counted, member 2 would agree with us, and a correct
 * store would be replaced by a wrong one. */
START_TEST(a_difference_that_is_over_does_not_count)
{
    raft_index last = a_leader_behind_a_checkpoint();

    report_both(2, last, 0, INTEGRITY_STEP, 6);
    report_both(3, last, 0, INTEGRITY_STEP, 6);
    write_one();
    report_both(3, last + 1, 5, INTEGRITY_STEP, 6);
    ck_assert(!peer(3)->reported.owed);
    report_both(2, last + 1, 5, INTEGRITY_STEP, 6);
    ck_assert(m.s.integrity.quarantined);
    ck_assert(!peer(3)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* The same if a member can be compared at the checkpoint only, because it is far ahead: member 2
 * did not agree with us there. */
START_TEST(a_member_that_differed_at_the_checkpoint_does_not_agree)
{
    raft_index last = a_leader_behind_a_checkpoint();

    report_both(2, last, 0, INTEGRITY_STEP, 6);
    report_both(3, last + 1000, 5, INTEGRITY_STEP, 6);
    ck_assert(!peer(3)->reported.owed);
    ck_assert(!m.s.integrity.quarantined);
    member_destroy(&m);
}
END_TEST

/* No majority can tell which one is right: both continue, and an operator decides. */
START_TEST(of_two_different_members_neither_is_quarantined)
{
    struct request q = {};

    a_leader_of(2);
    for (unsigned i = 0; i < 10; i++)
        report(2, 5);
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_DIFFERS);
    ck_assert(peer(2)->reported.logged);
    ck_assert(integrity_is_disputed(&m.s));
    ck_assert(request_begin_read(&m.s, &q));
    request_abandon(&m.s, &q);
    report(2, 0); /* the key that differed was overwritten */
    ck_assert(!integrity_is_disputed(&m.s));
    member_destroy(&m);
}
END_TEST

/* Returns what the leader's next report tells member `to`. */
static bool tells_undecided(raft_id to)
{
    struct hash_report r;
    struct hash_mismatch v;

    ck_assert_int_eq(next_frame(to, &r, &v), FRAME_HASH);
    return r.quarantined;
}

START_TEST(without_a_majority_the_followers_are_told_at_once_and_repeatedly)
{
    enum frame_type type;

    a_leader_of(2);
    report(2, 0);
    ck_assert(!integrity_next(&m.s, m.now, peer(2), &type, NULL));
    report(2, 5);
    ck_assert(integrity_is_undecided(&m.s));
    ck_assert_uint_eq(integrity_due(&m.s, peer(2)), 0);
    ck_assert(tells_undecided(2));
    ck_assert_uint_gt(integrity_due(&m.s, peer(2)), m.now);
    ck_assert(tells_undecided(2));
    integrity_note_read(&m.s, 2); /* it may have restarted */
    ck_assert_uint_eq(integrity_due(&m.s, peer(2)), 0);
    ck_assert(tells_undecided(2));
    report(2, 0);
    ck_assert(!integrity_is_undecided(&m.s));
    ck_assert_uint_eq(integrity_due(&m.s, peer(2)), 0);
    ck_assert(!tells_undecided(2));
    ck_assert(!tells_undecided(2)); /* the first may have been lost */
    member_destroy(&m);
}
END_TEST

START_TEST(a_silent_voter_is_awaited_for_a_few_reports)
{
    for (uint64_t third = 0; third <= 5; third += 5) { /* it makes a majority for either store */
        a_leader_of(3);
        report(3, 0);
        write_one();
        for (unsigned i = 0; i < INTEGRITY_PATIENCE; i++) {
            ck_assert(!integrity_is_undecided(&m.s));
            report(2, 5);
        }
        ck_assert(integrity_is_undecided(&m.s));
        report(3, third);
        ck_assert(!integrity_is_undecided(&m.s));
        member_destroy(&m);
    }
}
END_TEST

/* The member that differs is always the first to report a new entry. */
START_TEST(a_majority_that_agrees_keeps_serving)
{
    a_leader_of(3);
    for (unsigned i = 0; i < 2 * INTEGRITY_PATIENCE; i++) {
        write_one();
        report(2, 5);
        ck_assert(!integrity_is_undecided(&m.s));
        report(3, 0);
    }
    member_destroy(&m);
}
END_TEST

/* Two of four against two are no majority, nor are two of five that agree while one is silent. */
START_TEST(a_majority_is_one_of_all_voters)
{
    a_leader_of(4);
    report(2, 0);
    report(3, 5);
    ck_assert(!peer(3)->reported.owed);
    report(4, 5);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(3)->reported.owed);
    report(4, 0);
    ck_assert(peer(3)->reported.owed);
    member_destroy(&m);

    a_leader_of(5);
    report(2, 5);
    report(3, 5);
    report(4, 0);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(2)->reported.owed);
    report(5, 5);
    ck_assert(m.s.integrity.quarantined);
    member_destroy(&m);
}
END_TEST

/* Member 3 agrees with us, too, but not at the index of member 2: our store may have been wrong
 * there, and correct since. */
START_TEST(a_later_agreement_does_not_count)
{
    struct hello h = hello_from(2, 1);
    struct hash_report old = {.from = 2, .to = 1, .version = INTEGRITY_VERSION};

    a_leader_of(3);
    old.applied = (struct hash_at){m.s.integrity.last.index, m.s.integrity.last.hash + 5};
    old.term = status_of(&m).term;
    report(3, 5);
    write_one();
    report(3, 0);
    ck_assert_int_eq(integrity_reported(&m.s, &h, &old), 0);
    ck_assert(!m.s.integrity.quarantined);
    ck_assert(!peer(2)->reported.owed);
    ck_assert(!integrity_is_disputed(&m.s)); /* a majority agrees with our current store */
    report(2, 5);
    ck_assert(peer(2)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* Member 3 agrees with us before and after the index where member 2 differs. Our store may have
 * been wrong only there. If member 2 still differs where member 3 agreed, it is member 2 that is
 * wrong. */
START_TEST(an_agreement_before_and_after_does_not_count)
{
    struct hello h = hello_from(2, 1);
    struct hash_report r = {.from = 2, .to = 1, .version = INTEGRITY_VERSION};
    raft_index last = 0;

    a_leader_of(3);
    report(3, 0);
    for (unsigned i = 0; i < 3; i++)
        write_one();
    report(3, 0);
    last = m.s.integrity.last.index;
    r.term = status_of(&m).term;
    for (raft_index i = last - 2; i <= last; i++) {
        ck_assert(!peer(2)->reported.owed);
        ck_assert(!peer(2)->reported.logged); /* there is a majority, whenever member 2 reports */
        r.applied = m.s.integrity.recent[i % INTEGRITY_RECENT];
        r.applied.hash += 5;
        for (unsigned times = 0; times < 4; times++)
            ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    }
    ck_assert(peer(2)->reported.owed);
    member_destroy(&m);
}
END_TEST

/* Member 3 needs a snapshot. Our store may be the wrong one; with member 3 there would be a
 * majority for it. */
START_TEST(a_disputed_store_is_sent_to_nobody)
{
    a_leader_of(3);
    report_quarantine(3);
    snapshot_poll(&m.s, m.now, peer(3));
    ck_assert(peer(3)->out.wanted);
    report(2, 5);
    snapshot_poll(&m.s, m.now, peer(3));
    ck_assert(!peer(3)->out.wanted);
    report(2, 0);
    snapshot_poll(&m.s, m.now, peer(3));
    ck_assert(peer(3)->out.wanted);
    member_destroy(&m);
}
END_TEST

START_TEST(only_comparable_hashes_are_compared)
{
    struct hello h = hello_from(2, 1);
    struct hash_report r = {.from = 2, .to = 1, .version = INTEGRITY_VERSION, .applied = {0, 1}};

    a_leader_of(2);
    r.applied.index = status_of(&m).applied;
    r.term = status_of(&m).term - 1; /* of another term */
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_UNKNOWN);
    r.term++;
    r.version++; /* another hash algorithm */
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_UNKNOWN);
    r.version--;
    r.applied.index += 1000; /* an index that we have not applied */
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    ck_assert_int_eq(view_of_member(2), SERVICE_STORE_UNKNOWN);
    r.from = 3; /* a false sender */
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), ERR_MALFORMED);
    member_destroy(&m);
}
END_TEST

/* ---- a follower ---- */

static void a_follower(void)
{
    struct entry *e[2] = {noop_at(2, 2), set_at(3, 2, "key", "value", 5)};

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 3, e, 2);
    unref_all(e, 2);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).applied, 3);
    ck_assert_uint_eq(m.s.integrity.last.index, 3);
}

static enum err judged(raft_id from, raft_term term, struct hash_at yours, uint64_t ours)
{
    struct hello h = hello_from(from, 1);
    struct hash_mismatch v = {.from = from, .to = 1, .term = term, .yours = yours, .ours = ours};

    return integrity_mismatched(&m.s, &h, &v);
}

START_TEST(only_a_mismatch_of_the_leader_for_our_hash_counts)
{
    struct hash_at ours, other;

    a_follower();
    ours = other = m.s.integrity.last;
    other.hash++;
    ck_assert_int_eq(judged(3, 2, ours, 1), 0);  /* not from the leader */
    ck_assert_int_eq(judged(2, 1, ours, 1), 0);  /* of an older term */
    ck_assert_int_eq(judged(2, 2, other, 1), 0); /* for a hash that is not ours any more */
    ck_assert(!m.s.integrity.quarantined);
    ck_assert_int_eq(judged(2, 2, ours, 1), 0);
    ck_assert(m.s.integrity.quarantined);
    ck_assert_ptr_nonnull(strstr(m.s.integrity.reason, "index=3"));
    member_destroy(&m);
}
END_TEST

static bool is_undecided_after(raft_id from, raft_term term, bool says_undecided)
{
    const struct hello h = hello_from(from, 1);
    const struct hash_report r = {.from = from, .to = 1, .term = term, .quarantined = says_undecided};

    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    return integrity_is_undecided(&m.s);
}

START_TEST(a_follower_believes_only_its_leader_and_only_for_that_term)
{
    struct request read = {};

    a_follower();
    ck_assert(request_begin_read(&m.s, &read));
    requests_advance(&m.s, 1000 * m.now);
    ck_assert(!is_undecided_after(3, 2, true));
    ck_assert(!is_undecided_after(2, 1, true));
    ck_assert_int_ne(read.state, REQUEST_LOST);
    ck_assert(is_undecided_after(2, 2, true));
    ck_assert_int_eq(read.state, REQUEST_LOST); /* it was admitted too early */
    ck_assert(!is_undecided_after(2, 2, false));
    ck_assert(is_undecided_after(2, 2, true));
    deliver_append(&m, 3, 3, (struct raft_pos){3, 2}, 3, NULL, 0);
    ck_assert(!integrity_is_undecided(&m.s));
    member_destroy(&m);
}
END_TEST

/* It still takes entries, but applies and answers nothing; a restart does not change that. */
START_TEST(a_quarantined_member_applies_and_answers_nothing)
{
    struct entry *e = set_at(4, 2, "key", "other", 5);
    struct request q = {};
    struct hash_report r;
    struct hash_mismatch v;

    a_follower();
    ck_assert(request_begin_read(&m.s, &q));
    ck_assert_int_eq(judged(2, 2, m.s.integrity.last, 1), 0);
    ck_assert_int_eq(q.state, REQUEST_UNKNOWN);
    ck_assert(!request_begin_read(&m.s, &q));
    ck_assert_uint_eq(integrity_due(&m.s, peer(2)), 0); /* the leader must learn it at once */
    ck_assert_int_eq(next_frame(2, &r, &v), FRAME_HASH);
    ck_assert(r.quarantined);
    ck_assert_uint_eq(r.applied.index, 3);
    ck_assert(run_task(&m, &scrubber_ops, 0, m.scrubber));
    ck_assert(m.s.integrity.is_recorded);
    deliver_append(&m, 2, 2, (struct raft_pos){3, 2}, 4, &e, 1);
    entry_unref(e);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).durable, 4);
    ck_assert_uint_eq(status_of(&m).commit, 4);
    ck_assert_uint_eq(status_of(&m).applied, 3);
    member_reopen(&m);
    ck_assert(m.s.integrity.quarantined);
    ck_assert(!request_begin_read(&m.s, &q));
    member_destroy(&m);
}
END_TEST

/* A snapshot without the batch that is being applied would be too old when it arrives, and another
 * one would be needed. */
START_TEST(a_quarantine_during_an_apply_asks_for_that_batch)
{
    struct entry *e = set_at(4, 2, "key", "other", 5);
    struct hash_report r;
    struct hash_mismatch v;

    a_follower();
    deliver_append(&m, 2, 2, (struct raft_pos){3, 2}, 4, &e, 1);
    entry_unref(e);
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    m.now += 1000; /* a follower commits later */
    ck_assert_uint_le(applier_ops.due(&m.s, 0), m.now);
    applier_ops.take(&m.s, m.now, m.applier);
    ck_assert_int_eq(judged(2, 2, m.s.integrity.last, 1), 0);
    ck_assert_int_eq(next_frame(2, &r, &v), FRAME_HASH);
    ck_assert(r.quarantined);
    ck_assert_uint_eq(r.applied.index, 4);
    applier_ops.work(m.applier);
    applier_ops.done(&m.s, m.now, m.applier);
    ck_assert_uint_eq(status_of(&m).applied, 4);
    member_destroy(&m);
}
END_TEST

/* The member needs the leader's snapshot up to what it has applied, though its log has all entries;
 * that ends the quarantine. */
START_TEST(a_snapshot_ends_the_quarantine)
{
    struct hello h = hello_from(2, 1);
    static atomic_bool cancel;
    struct chunk c = {.from = 2, .to = 1, .term = 2};
    struct kv_position before, after;

    a_follower();
    ck_assert_int_eq(kv_store_position(m.kv, &before), 0);
    ck_assert_int_eq(kv_store_dump(m.kv, CLUSTER, m.dump_fresh, m.dump, &cancel, &c.dump), 0);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &c), 0);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_IDLE); /* no snapshot is needed */
    ck_assert_int_eq(judged(2, 2, m.s.integrity.last, 1), 0);
    ck_assert(run_task(&m, &scrubber_ops, 0, m.scrubber));
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &c), 0);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_RECEIVING);
    ck_assert_int_eq(rename(m.dump, m.incoming), 0);
    m.s.snapshot.incoming.have = c.dump.size;
    m.s.snapshot.incoming.state = SNAPSHOT_COMPLETE;
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert(!m.s.integrity.quarantined);
    ck_assert_int_eq(kv_store_position(m.kv, &after), 0);
    ck_assert(!after.quarantined);
    ck_assert_uint_eq(after.hash, before.hash);
    ck_assert_uint_eq(m.s.integrity.last.hash, before.hash);
    ck_assert_uint_eq(status_of(&m).applied, 3);
    member_destroy(&m);
}
END_TEST

/* No scrub ends the quarantine, because records that are missing leave no trace in the others. */
START_TEST(the_only_voter_stays_quarantined_and_changes_nothing)
{
    struct kv_position before, after;
    struct request q = {};

    a_leader_of(1);
    propose_set(&m, "applied", "but not committed");
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert_int_eq(kv_store_position(m.kv, &before), 0);
    ck_assert_uint_gt(m.s.store.applied, before.applied.index);
    integrity_quarantine(&m.s, "a record is corrupt");
    ck_assert(integrity_needs_salvage(&m.s));
    ck_assert(!request_begin_read(&m.s, &q));
    ck_assert(run_task(&m, &scrubber_ops, 0, m.scrubber));
    propose_set(&m, "only", "in the log");
    for (unsigned i = 0; i < 8; i++) {
        m.now += 1000000;
        run_all(&m);
        ck_assert(!run_task(&m, &scrubber_ops, 0, m.scrubber));
    }
    member_reopen(&m);
    run_all(&m);
    ck_assert(integrity_needs_salvage(&m.s));
    ck_assert_int_eq(kv_store_position(m.kv, &after), 0);
    ck_assert_uint_eq(after.applied.index, before.applied.index);
    ck_assert_uint_eq(m.s.store.applied, before.applied.index);
    member_destroy(&m);
}
END_TEST

/* ---- an entry that fails during the start ---- */

/* Restarts the only voter with a last entry that it has recorded as applied, and that now fails.
 * Returns the index of that entry. */
static raft_index restart_with_failing_entry(void)
{
    struct entry *e = entry_new(RAFT_COMMAND, 3);
    struct log_state log;

    a_leader_of(1);
    ck_assert_int_eq(log_store_state(m.log, &log), 0);
    const struct raft_pos pos = {log.last + 1, log.hard.term};
    const struct log_write write = {.hard = log.hard, .first = pos.index, .last = pos.index, .entries = &e};

    memset(entry_payload_buffer(e), 0xee, 3);
    entry_finish(e);
    entry_stamp(e, pos);
    ck_assert_int_eq(log_store_write(m.log, &write), 0);
    entry_unref(e);
    log_store_record_applied(m.log, (struct log_applied){pos, m.s.store.published});
    member_reopen(&m);
    return pos.index;
}

static void expect_quarantine_for_entry(raft_index index)
{
    char expected[64];

    snprintf(expected, sizeof expected, "entry %llu cannot be applied", (unsigned long long)index);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    ck_assert(integrity_is_quarantined(&m.s));
    auto public_reason = integrity_public_reason(&m.s);
    ck_assert_str_eq(public_reason.text, expected);
}

/* `raftd recover -before` needs the entry's number. */
START_TEST(the_quarantine_names_an_entry_that_failed_during_the_start)
{
    const raft_index failing = restart_with_failing_entry();

    run_all(&m);

    expect_quarantine_for_entry(failing);
    member_destroy(&m);
}
END_TEST

START_TEST(a_compaction_before_the_quarantine_keeps_the_log_and_the_member)
{
    const raft_index failing = restart_with_failing_entry();

    m.s.log.max_entries = 2;
    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert_uint_gt(m.s.log.compact_at, m.now); /* it has tried */
    run_all(&m);

    expect_quarantine_for_entry(failing);
    ck_assert_uint_eq(status_of(&m).base.index, 0);
    member_destroy(&m);
}
END_TEST

/* ---- the scrub ---- */

/* Makes a whole pass, and returns how many records and rows it has verified. */
static uint64_t scrub_once(void)
{
    const uint64_t passes = m.s.integrity.passes, before = m.s.integrity.scrubbed;

    m.now += 1000000;
    ck_assert(run_task(&m, &scrubber_ops, 0, m.scrubber));
    ck_assert_uint_eq(m.s.integrity.passes, passes + 1);
    return m.s.integrity.scrubbed - before;
}

static void apply_command(struct command c)
{
    ck_assert_uint_ne(shared_propose(&m.s, m.now, command_entry(&c), NULL), 0);
    run_all(&m);
    m.now += 1000000; /* the applier commits */
    run_all(&m);
}

START_TEST(a_pass_has_the_leases)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};
    uint8_t id[RECORD_LEASE_KEY_SIZE];
    uint64_t without = 0;

    a_leader_of(1);
    apply_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    without = scrub_once();
    txn_append(&steps,
               &(struct txn_step){.kind = TXN_PUT, .key = record_lease_key(7, id), .is_lease = true, .ttl_ms = 5000});
    apply_command((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    ck_assert_uint_eq(scrub_once(), without + 1);
    bytes_clear(&steps);
    member_destroy(&m);
}
END_TEST

static raft_time pause_after_scrub(raft_time took_ms)
{
    scrubber_ops.take(&m.s, m.now, m.scrubber);
    scrubber_ops.work(m.scrubber);
    m.now += took_ms;
    scrubber_ops.done(&m.s, m.now, m.scrubber);
    return scrubber_ops.due(&m.s, 0) - m.now;
}

START_TEST(the_scrubber_pauses_longer_after_a_slow_step)
{
    bytes_auto_t steps = {.limit = BYTES_NO_LIMIT};

    a_leader_of(1);
    m.s.scrub_ms = 500;
    apply_command((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    for (unsigned key = 0; key < 4 * SCRUB_RECORDS; key++)
        txn_append(&steps, &(struct txn_step){.kind = TXN_PUT, .key = view_of(&key, sizeof key)});
    apply_command((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});

    ck_assert_uint_eq(pause_after_scrub(1), 500);
    ck_assert_uint_eq(pause_after_scrub(40), 2000);
    ck_assert_uint_eq(pause_after_scrub(60000), 5000);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("integrity", the_same_hash_is_agreement, a_member_that_differs_from_a_majority_gets_a_mismatch,
          an_old_agreement_does_not_count, a_leader_that_differs_from_a_majority_is_quarantined_and_hands_over,
          three_different_hashes_are_no_majority, a_quarantined_member_does_not_count,
          differences_at_two_indexes_do_not_count, a_quarantined_leader_sends_no_mismatch,
          of_two_different_members_neither_is_quarantined, a_majority_is_one_of_all_voters,
          without_a_majority_the_followers_are_told_at_once_and_repeatedly, a_silent_voter_is_awaited_for_a_few_reports,
          a_majority_that_agrees_keeps_serving, a_follower_believes_only_its_leader_and_only_for_that_term,
          a_later_agreement_does_not_count, a_disputed_store_is_sent_to_nobody,
          a_difference_is_reported_at_a_checkpoint, an_agreement_before_and_after_does_not_count,
          a_member_started_after_the_checkpoint_counts, a_difference_that_is_over_does_not_count,
          a_member_that_differed_at_the_checkpoint_does_not_agree, only_comparable_hashes_are_compared,
          only_a_mismatch_of_the_leader_for_our_hash_counts, a_quarantined_member_applies_and_answers_nothing,
          a_quarantine_during_an_apply_asks_for_that_batch, a_snapshot_ends_the_quarantine,
          the_only_voter_stays_quarantined_and_changes_nothing,
          the_quarantine_names_an_entry_that_failed_during_the_start,
          a_compaction_before_the_quarantine_keeps_the_log_and_the_member, a_pass_has_the_leases,
          the_scrubber_pauses_longer_after_a_slow_step)
