/* The format upgrade (state/format_upgrade.h), the upgrade window, and envelopes. */
#include "server/state/format_upgrade.h"

#include <string.h>

#include "../suite.h"
#include "server/state/deliver.h"
#include "server/state/envelopes.h"
#include "server_test.h"

#define STEP_MS 20
#define WAIT_MS 2000

static struct test_member m;

static unsigned format(void)
{
    return m.s.format_upgrade.format;
}

static void tell(raft_id id, uint16_t store_format)
{
    peer_record_about(&m.s, id, &(struct about){.store_format = store_format});
}

/* The members 2 to `last` answer meanwhile. */
static void pass(raft_time ms, raft_id last)
{
    for (const raft_time until = m.now + ms; m.now < until; m.now += STEP_MS) {
        for (raft_id id = 2; id <= last; id++)
            deliver_ack(&m, id, status_of(&m).last);
        run_all(&m);
    }
}

/* Member 1 leads a cluster of that format, whose log has `last` at its end. Member 2 answers. */
static void lead_format(unsigned store_format, struct command last)
{
    struct command upgrade = {.op = COMMAND_FORMAT, .format = store_format};

    if (store_format >= FORMAT_USERS)
        upgrade.hash_key = (struct hash_key){1, 2};
    lead_with_entries(&m, 1);
    if (store_format > FORMAT_OLDEST)
        shared_propose(&m.s, m.now, command_entry(&upgrade), NULL);
    shared_propose(&m.s, m.now, command_entry(&last), NULL);
    pass(5 * STEP_MS, 2);
    ck_assert_uint_eq(format(), store_format);
    m.s.format_upgrade.wait_ms = WAIT_MS;
    m.s.format_upgrade.poll_at = 0;
}

/* Of format 8, with other members that take these formats. */
static void lead(uint16_t second, uint16_t third)
{
    lead_format(8, (struct command){.op = COMMAND_SET, .key = view_of_text("k")});
    tell(2, second);
    tell(3, third);
}

/* The reason for which a member with these versions is refused; 0: it is welcome. */
static enum refusal_reason refusal_of(uint16_t version_min, uint16_t version_max)
{
    struct hello h = hello_from(2, 1);
    struct refusal refusal = {};

    h.version_min = version_min;
    h.version_max = version_max;
    (void)deliver_hello(&m.s, &h, &(struct welcome){}, &refusal);
    return refusal.reason;
}

static bool says_too_old(void)
{
    return condition_holds(&m.s.conditions, CONDITION_CLUSTER_TOO_OLD);
}

/* ---- within the window ---- */

START_TEST(the_format_upgrade_waits_until_all_take_the_format)
{
    lead(10, 8); /* a later release, and the predecessor */
    pass(2 * WAIT_MS, 3);
    ck_assert_uint_eq(format(), 8);
    ck_assert(!format_upgrade_waits_for(&m.s, m.now, 2));
    ck_assert(format_upgrade_waits_for(&m.s, m.now, 3));

    tell(3, 9);
    pass(2 * WAIT_MS, 3);
    ck_assert_uint_eq(format(), 9);
    ck_assert_uint_eq(format_upgrade_due(&m.s), RAFT_NEVER);
    member_reopen(&m);
    ck_assert_uint_eq(m.s.store.metadata.format, 9);
    ck_assert_uint_eq(m.s.store.metadata.hash_key.high, 2); /* not the key in the new entry */
    member_destroy(&m);
}
END_TEST

START_TEST(the_last_member_has_a_whole_wait_to_go_back)
{
    lead(8, 9);
    pass(WAIT_MS * 3 / 4, 3);
    tell(2, 9);
    pass(WAIT_MS * 3 / 4, 3);
    ck_assert_uint_eq(format(), 8);
    pass(WAIT_MS / 2, 3);
    ck_assert_uint_eq(format(), 9);
    member_destroy(&m);
}
END_TEST

START_TEST(a_silent_member_delays_the_format_upgrade)
{
    lead(9, 9);
    pass(2 * WAIT_MS, 2);
    ck_assert_uint_eq(format(), 8);
    ck_assert(format_upgrade_waits_for(&m.s, m.now, 3));
    pass(WAIT_MS / 4, 3);
    ck_assert_uint_eq(format(), 9);
    member_destroy(&m);
}
END_TEST

/* With an empty store, or one before format 9, release 0.9.0 also offers version 6. */
START_TEST(the_predecessor_is_welcome_until_the_format_upgrade)
{
    lead(9, 9);
    ck_assert_int_eq(refusal_of(6, 7), 0);
    ck_assert_int_eq(refusal_of(6, 6), REFUSAL_VERSION);
    pass(2 * WAIT_MS, 3);
    member_reopen(&m);
    ck_assert_int_eq(refusal_of(6, 7), REFUSAL_VERSION);
    ck_assert_int_eq(refusal_of(7, 8), 0);
    ck_assert(!says_too_old());
    member_destroy(&m);
}
END_TEST

START_TEST(values_are_compressed_only_after_the_format_upgrade)
{
    static const uint8_t zeros[10000];
    const struct command set = {.op = COMMAND_SET, .key = view_of_text("k"), .value = view_of(zeros, sizeof zeros)};

    lead(9, 9);
    struct entry *before = envelopes_entry(&m.s.envelopes, &set);
    pass(2 * WAIT_MS, 3);
    member_reopen(&m);
    struct entry *after = envelopes_entry(&m.s.envelopes, &set);

    ck_assert_uint_gt(before->size, sizeof zeros);
    ck_assert_uint_lt(after->size, 200);
    entry_unref(before);
    entry_unref(after);
    member_destroy(&m);
}
END_TEST

/* A joining server states only its highest protocol version. */
START_TEST(a_server_of_this_version_may_join_in_the_newest_format)
{
    ck_assert_uint_eq(format_upgrade_format_of_protocol(PROTOCOL_VERSION_MAX), KV_STORE_FORMAT);
    ck_assert_uint_eq(format_upgrade_min_protocol(KV_STORE_FORMAT), PROTOCOL_VERSION_MAX);
    ck_assert_uint_eq(format_upgrade_format_of_protocol(PROTOCOL_VERSION_MIN - 1), 0);
    ck_assert_uint_eq(format_upgrade_min_protocol(KV_STORE_FORMAT - 1), PROTOCOL_VERSION_MIN);
}
END_TEST

/* ---- before the window ---- */

/* The restore is one that its release has left unfinished. Its abandonment has to wait. */
START_TEST(a_majority_changes_over_at_once_and_before_any_other_command)
{
    for (unsigned old = FORMAT_OLDEST; old < FORMAT_WINDOW_MIN; old++) {
        lead_format(old, (struct command){.op = COMMAND_RESTORE_BEGIN});
        ck_assert_uint_ne(m.s.store.restoring, 0);
        pass(5 * STEP_MS, 2);
        ck_assert_uint_eq(format(), KV_STORE_FORMAT);
        ck_assert_uint_eq(m.s.store.restoring, 0);
        ck_assert_uint_eq(m.s.store.metadata.hash_key.high, old < FORMAT_USERS ? 4 : 2);
        member_destroy(&m);
    }
}
END_TEST

START_TEST(no_earlier_release_is_welcome_before_its_format_upgrade)
{
    lead_format(7, (struct command){.op = COMMAND_SET, .key = view_of_text("k")});
    ck_assert_int_eq(refusal_of(7, 8), 0);
    ck_assert_int_eq(refusal_of(7, 7), 0);
    ck_assert(!says_too_old());
    ck_assert_int_eq(refusal_of(6, 7), REFUSAL_VERSION);
    ck_assert(says_too_old());
    ck_assert_int_eq(refusal_of(6, 6), REFUSAL_VERSION);
    ck_assert_int_eq(refusal_of(5, 5), REFUSAL_VERSION);
    ck_assert_int_eq(refusal_of(1, 2), REFUSAL_VERSION);
    pass(5 * STEP_MS, 2);
    ck_assert(!says_too_old());
    member_destroy(&m);
}
END_TEST

/* ---- envelopes ---- */

/* It has no former release to go back to. */
START_TEST(a_new_member_of_a_cluster_that_is_too_old_asks_for_its_removal)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(refusal_of(5, 6), REFUSAL_VERSION);
    ck_assert_ptr_nonnull(strstr(m.s.conditions.messages[CONDITION_CLUSTER_TOO_OLD].text, "add it again afterwards"));
    member_destroy(&m);
}
END_TEST

START_TEST(each_command_has_an_envelope_with_the_time_of_its_making)
{
    const struct command set = {
        .op = COMMAND_SET, .key = view_of_text("k"), .envelope.origin.user = view_of_text("ann")};
    struct command decoded;
    struct entry *e = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    m.now += 12345;
    e = envelopes_entry(&m.s.envelopes, &set);
    ck_assert_int_eq(command_decode(entry_payload(e), &decoded), 0);
    ck_assert(decoded.has_envelope);
    ck_assert_uint_eq(decoded.envelope.origin.time_ms, m.now);
    ck_assert(view_equal(decoded.envelope.origin.user, view_of_text("ann")));
    entry_unref(e);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("format upgrade", the_format_upgrade_waits_until_all_take_the_format,
          the_last_member_has_a_whole_wait_to_go_back, a_silent_member_delays_the_format_upgrade,
          values_are_compressed_only_after_the_format_upgrade, the_predecessor_is_welcome_until_the_format_upgrade,
          a_server_of_this_version_may_join_in_the_newest_format,
          a_majority_changes_over_at_once_and_before_any_other_command,
          no_earlier_release_is_welcome_before_its_format_upgrade,
          a_new_member_of_a_cluster_that_is_too_old_asks_for_its_removal,
          each_command_has_an_envelope_with_the_time_of_its_making)
