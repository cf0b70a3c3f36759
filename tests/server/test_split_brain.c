/* Which calls from another cluster make a cluster of one yield. */
#include "server/state/split_brain.h"

#include <stdio.h>

#include "../suite.h"
#include "server/state/limits.h"
#include "server_test.h"

#define CREATED_MS UINT64_C(1000000)

static struct test_member m;
static struct foreign_call call;
static uint64_t age_ms;

static uint64_t read_wall_ms(const void *clock)
{
    (void)clock;
    return CREATED_MS + age_ms;
}

/* The caller is a leader whose member ran at the same addresses before. */
static void open_cluster_of(unsigned count)
{
    member_open(&m, 1, count, CLOSED_PORT);
    m.s.envelopes.wall_ms = read_wall_ms;
    m.s.membership.latest.list[0].created_ns = CREATED_MS * 1000000;
    age_ms = PROVISIONAL_MS - 1;
    call = (struct foreign_call){.from = "other:1", .member = 9, .expected = {.name = "n1", .is_from_leader = true}};
    snprintf(call.expected.client, sizeof call.expected.client, "%s", m.s.self.client);
}

static void expect_after_call(enum service_code code)
{
    split_brain_record_call(&m.s, m.now, &call);
    ck_assert_int_eq(split_brain_check_keys(&m.s), code);
    member_destroy(&m);
}

START_TEST(a_cluster_is_established_by_age_members_or_a_move)
{
    open_cluster_of(1);
    expect_after_call(SERVICE_FENCED);
    open_cluster_of(1);
    age_ms++;
    expect_after_call(SERVICE_OK);
    open_cluster_of(2);
    expect_after_call(SERVICE_OK);
    open_cluster_of(1);
    m.s.address.moved = true;
    expect_after_call(SERVICE_OK);
}
END_TEST

START_TEST(a_late_call_must_expect_a_predecessor)
{
    open_cluster_of(1);
    call.expected.created_ns = (CREATED_MS + 1) * 1000000;
    expect_after_call(SERVICE_OK);
    open_cluster_of(1);
    snprintf(call.expected.client, sizeof call.expected.client, "elsewhere:1");
    snprintf(call.expected.name, sizeof call.expected.name, "%s", m.s.self.name);
    expect_after_call(SERVICE_FENCED);
    open_cluster_of(1);
    call.expected = (struct expectation){.name = "other", .client = "elsewhere:1"};
    expect_after_call(SERVICE_OK);
}
END_TEST

START_TEST(a_call_without_an_expectation_counts_only_at_the_first_start)
{
    for (enum listening l = LISTENING_NO; l <= LISTENING_AFTER_RESTART; l++) {
        open_cluster_of(1);
        call.expected = (struct expectation){.name = ""};
        m.s.split_brain.listening = l;
        expect_after_call(l == LISTENING_AFTER_BOOTSTRAP ? SERVICE_FENCED : SERVICE_OK);
    }
}
END_TEST

START_TEST(an_added_address_stops_a_restored_member_only_at_an_early_start)
{
    for (unsigned is_old = 0; is_old < 2; is_old++) {
        open_cluster_of(1);
        m.s.self.is_restored = true;
        m.s.split_brain.listening = LISTENING_AFTER_RESTART;
        call.expected.client[0] = '\0';
        age_ms += is_old;
        expect_after_call(is_old ? SERVICE_OK : SERVICE_RESTORED_APART);
    }
}
END_TEST

START_TEST(an_imported_cluster_yields_to_raftd_but_not_to_etcd)
{
    for (int is_etcd = 0; is_etcd < 2; is_etcd++) {
        open_cluster_of(1);
        m.s.self.is_restored = true;
        m.s.self.is_imported = true;
        call.is_etcd = is_etcd;
        expect_after_call(is_etcd ? SERVICE_OK : SERVICE_RESTORED_APART);
    }
}
END_TEST

START_TEST(a_restored_member_can_be_joined_when_the_calls_end)
{
    open_cluster_of(1);
    m.s.self.is_restored = true;
    age_ms++;
    split_brain_record_call(&m.s, m.now, &call);
    ck_assert(split_brain_is_contested(&m.s, m.now + CALL_RECENT_MIN_MS - 1));
    ck_assert(!split_brain_is_contested(&m.s, m.now + CALL_RECENT_MIN_MS));
    ck_assert_int_eq(split_brain_check_keys(&m.s), SERVICE_RESTORED_APART);
    make_members(&m.s.membership.latest, 2, CLOSED_PORT);
    expect_after_call(SERVICE_OK);
}
END_TEST

START_TEST(a_leader_that_has_yielded_attracts_no_writes)
{
    for (int is_restored = 0; is_restored < 2; is_restored++) {
        const enum service_code code = is_restored ? SERVICE_RESTORED_APART : SERVICE_FENCED;

        open_cluster_of(1);
        m.s.self.is_restored = is_restored;
        make_leader(&m);
        run_all(&m);
        ck_assert_int_eq(availability_for(&m.s, USE_LEADER), SERVICE_OK);
        split_brain_record_call(&m.s, m.now, &call);
        for (enum service_use use = USE_WRITE; use <= USE_CONNECTION; use++)
            ck_assert_int_eq(availability_explain(&m.s, use, m.now, NULL),
                             use <= USE_LOCAL_READ ? code : SERVICE_NOT_READY);
        expect_after_call(code);
    }
}
END_TEST

TEST_MAIN("split brain", a_leader_that_has_yielded_attracts_no_writes,
          an_added_address_stops_a_restored_member_only_at_an_early_start,
          a_cluster_is_established_by_age_members_or_a_move, a_late_call_must_expect_a_predecessor,
          a_call_without_an_expectation_counts_only_at_the_first_start,
          an_imported_cluster_yields_to_raftd_but_not_to_etcd, a_restored_member_can_be_joined_when_the_calls_end)
