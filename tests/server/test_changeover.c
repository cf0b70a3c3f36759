/* The changeover of formats (state/changeover.h), and the envelopes that begin with it. */
#include "server/state/changeover.h"

#include "../suite.h"
#include "server/state/deliver.h"
#include "server/state/envelopes.h"
#include "server_test.h"
#include "wire/old_lease.h"
#include "wire/txn.h"

#define STEP_MS 20
#define WAIT_MS 2000

static struct test_member m;

static unsigned format(void)
{
    return m.s.changeover.format;
}

static void tell(raft_id id, uint16_t store_format)
{
    peer_note_about(&m.s, id, &(struct about){.store_format = store_format});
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

/* Member 1 leads a cluster of format 3, whose other members take these formats. */
static void lead(uint16_t second, uint16_t third)
{
    lead_with_entries(&m, 1);
    m.s.changeover.wait_ms = WAIT_MS;
    m.s.changeover.term = 0; /* so the shorter wait begins */
    tell(2, second);
    tell(3, third);
}

START_TEST(the_leader_goes_to_the_highest_format_that_all_take)
{
    lead(4, 0); /* release 0.1.0 tells none */
    pass(2 * WAIT_MS, 3);
    ck_assert_uint_eq(format(), 3);
    ck_assert_uint_eq(changeover_delayed_by(&m.s, m.now, 1), 0);
    ck_assert_uint_eq(changeover_delayed_by(&m.s, m.now, 2), 5);
    ck_assert_uint_eq(changeover_delayed_by(&m.s, m.now, 3), 4);

    tell(3, 5);
    pass(3 * WAIT_MS, 3);
    ck_assert_uint_eq(format(), 4);
    ck_assert_int_eq(changeover_state(&m.s, 4), SERVICE_OK);
    ck_assert_int_eq(changeover_state(&m.s, 5), SERVICE_OLD_FORMAT);

    tell(2, 7); /* a later release */
    pass(WAIT_MS * 3 / 4, 3);
    ck_assert_uint_eq(format(), 4);
    pass(WAIT_MS, 3);
    ck_assert_uint_eq(format(), 5);
    ck_assert(!hash_key_is_set(m.s.store.metadata.hash_key));

    tell(3, 6);
    pass(3 * WAIT_MS, 3);
    ck_assert_uint_eq(format(), 6);
    ck_assert_uint_eq(changeover_due(&m.s), RAFT_NEVER);
    member_reopen(&m);
    ck_assert_uint_eq(m.s.store.metadata.hash_key.high, 4);
    member_destroy(&m);
}
END_TEST

START_TEST(a_member_that_is_upgraded_again_has_a_whole_wait_to_go_back)
{
    lead(4, 5);
    pass(WAIT_MS * 3 / 4, 3);
    tell(2, 5);
    pass(WAIT_MS * 3 / 4, 3);
    ck_assert_uint_eq(format(), 3);
    pass(WAIT_MS / 2, 3);
    ck_assert_uint_eq(format(), 5);
    member_destroy(&m);
}
END_TEST

START_TEST(a_silent_member_delays_every_format)
{
    lead(5, 5);
    pass(2 * WAIT_MS, 2);
    ck_assert_uint_eq(format(), 3);
    ck_assert_uint_eq(changeover_delayed_by(&m.s, m.now, 3), 4);
    pass(WAIT_MS / 4, 3);
    ck_assert_uint_eq(format(), 5);
    member_destroy(&m);
}
END_TEST

static void expect_least_protocol(uint16_t store_format, uint16_t least)
{
    struct hello h = hello_from(2, 1);
    struct refusal refusal = {0};

    lead(store_format, 6);
    pass(2 * WAIT_MS, 3);
    member_reopen(&m);
    ck_assert_uint_eq(format(), store_format);
    ck_assert_uint_eq(changeover_format_of_protocol(least), store_format);
    h.version_max = least;
    ck_assert_int_eq(deliver_hello(&m.s, &h, &(struct welcome){0}, &refusal), 0);
    h.version_max--;
    ck_assert_int_eq(deliver_hello(&m.s, &h, &(struct welcome){0}, &refusal), ERR_REFUSED);
    ck_assert_int_eq(refusal.reason, REFUSAL_VERSION);
    member_destroy(&m);
}

START_TEST(format_4_needs_protocol_3)
{
    expect_least_protocol(4, 3);
}
END_TEST

START_TEST(format_5_needs_protocol_4)
{
    expect_least_protocol(5, 4);
}
END_TEST

START_TEST(format_6_needs_protocol_5)
{
    expect_least_protocol(6, 5);
}
END_TEST

/* ---- envelopes ---- */

static unsigned format_of(struct command c)
{
    struct entry *e = envelopes_entry(&m.s.envelopes, &c);
    const unsigned needed = command_format(e);

    entry_unref(e);
    return needed;
}

START_TEST(before_the_changeover_only_commands_that_need_one_have_an_envelope)
{
    static const uint8_t key[OLD_KEY_MAX + 1];
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    lead(4, 4);
    pass(2 * WAIT_MS, 3);
    ck_assert_uint_eq(format_of((struct command){.op = COMMAND_SET, .key = view_of(key, OLD_KEY_MAX)}), 3);
    ck_assert_uint_eq(format_of((struct command){.op = COMMAND_DELETE, .key = view_of(key, sizeof key)}), 5);
    ck_assert_uint_eq(format_of((struct command){.op = COMMAND_COMPACT, .floor = 1}), 5);
    txn_append(&steps, &(struct txn_step){.kind = TXN_PUT, .key = view_of(key, OLD_KEY_MAX)});
    ck_assert_uint_eq(format_of((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)}), 4);
    txn_append(&steps, &(struct txn_step){.kind = TXN_PUT, .key = view_of(key, sizeof key)});
    ck_assert_uint_eq(format_of((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)}), 5);
    bytes_clear(&steps);
    member_destroy(&m);
}
END_TEST

START_TEST(afterwards_each_has_one_with_the_time_of_its_making)
{
    const struct command set = {
        .op = COMMAND_SET, .key = view_of_text("k"), .envelope.origin.user = view_of_text("ann")};
    struct command decoded;
    struct entry *e = NULL;

    lead(5, 5);
    pass(2 * WAIT_MS, 3);
    ck_assert_uint_eq(format_of(set), 5);
    member_reopen(&m);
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

TEST_MAIN("changeover", the_leader_goes_to_the_highest_format_that_all_take,
          a_member_that_is_upgraded_again_has_a_whole_wait_to_go_back, a_silent_member_delays_every_format,
          format_4_needs_protocol_3, format_5_needs_protocol_4, format_6_needs_protocol_5,
          before_the_changeover_only_commands_that_need_one_have_an_envelope,
          afterwards_each_has_one_with_the_time_of_its_making)
