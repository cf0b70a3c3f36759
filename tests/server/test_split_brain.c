/* Which calls from another cluster make a cluster of one yield. */
#include "server/state/split_brain.h"

#include <stdcountof.h>
#include <stdio.h>

#include "../suite.h"
#include "server/state/limits.h"
#include "server_test.h"

#define CREATED_MS UINT64_C(1000000)

static struct test_member m;
static struct foreign_call call;
static uint64_t age_ms;

static uint64_t read_wall_ms(const void *)
{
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
    snprintf(call.expected.peer, sizeof call.expected.peer, "%s", m.s.self.peer);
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

START_TEST(a_new_cluster_yields_only_to_a_caller_that_means_it)
{
    enum verdict { NEVER, AT_FIRST_START, ALWAYS };
    static const struct {
        const char *what;
        enum verdict verdict;
        uint32_t own_token;
        struct foreign_call call;
    } rows[] = {
        {"its predecessor", ALWAYS, 1, {.expected = {"x", "x:1", .peer = "localhost:2", .cluster_token = 1}}},
        {"another spelling", ALWAYS, 0, {.expected = {"x", "x:1", .peer = "127.0.0.1:2"}}},
        {"a caller without a token", ALWAYS, 1, {.expected = {"x", "x:1", .peer = "localhost:2"}}},
        {"a dropped token", ALWAYS, 0, {.expected = {"x", "x:1", .peer = "localhost:2", .cluster_token = 1}}},
        {"an unstarted member", ALWAYS, 0, {.expected = {"x", .peer = "localhost:2"}}},
        {"a later addition", AT_FIRST_START, 0, {.expected = {"x", "", UINT64_MAX, .peer = "localhost:2"}}},
        {"its client address", AT_FIRST_START, 0, {.expected = {"n1", "own:1", .peer = "x:2"}}},
        {"another token", NEVER, 1, {.expected = {"n1", "own:1", .peer = "localhost:2", .cluster_token = 2}}},
        {"a namesake", NEVER, 0, {.expected = {"n1", "x:1", .peer = "127.0.0.2:2"}}},
        {"a follower", NEVER, 0, {.member = 9}},
        {"a vague caller", AT_FIRST_START, 0, {.is_vague = true}},
    };

    open_cluster_of(1);
    snprintf(m.s.self.name, sizeof m.s.self.name, "n1");
    snprintf(m.s.self.client, ADDRESS_MAX, "own:1");
    snprintf(m.s.self.peer, ADDRESS_MAX, "localhost:2");
    for (size_t i = 0; i < countof(rows); i++) {
        for (enum listening l = LISTENING_NO; l <= LISTENING_AFTER_RESTART; l++) {
            const bool yields = rows[i].verdict >= (l == LISTENING_AFTER_BOOTSTRAP ? AT_FIRST_START : ALWAYS);

            m.s.split_brain = (struct split_brain){.listening = l, .cluster_token = rows[i].own_token};
            call = rows[i].call;
            call.from[0] = '-';
            split_brain_record_call(&m.s, m.now, &call);
            ck_assert_msg(m.s.split_brain.is_fenced == yields, "%s, listening %d", rows[i].what, (int)l);
        }
    }
    member_destroy(&m);
}
END_TEST

START_TEST(a_leader_describes_a_member_unless_it_is_stopping)
{
    struct expectation *e = &call.expected;

    lead_with_entries(&m, 0);
    struct member *other = members_by_id(&m.s.membership.latest, 2);
    other->created_ns = 5;
    other->client[0] = '\0';
    split_brain_expect(&m.s, 2, e);
    ck_assert_str_eq(e->peer, other->peer);
    ck_assert_uint_eq(e->created_ns, 5);
    m.s.self.is_imported = true; /* the member has run etcd, so it predates any new cluster */
    split_brain_expect(&m.s, 2, e);
    ck_assert_uint_eq(e->created_ns, 0);
    m.s.lifecycle.is_transferring = true;
    split_brain_expect(&m.s, 2, e);
    ck_assert_str_eq(e->name, "");
    member_destroy(&m);
}
END_TEST

START_TEST(only_a_leader_or_candidate_proves_an_old_copy)
{
    const struct hello h = hello_from(2, 9);
    struct raft_message message = {.type = RAFT_APPEND_ENTRIES_RESPONSE, .from = 2, .to = 1, .term = 9};

    open_cluster_of(1);
    make_leader(&m);
    ck_assert_int_eq(deliver(&m, &h, &message, NULL, 0), ERR_REFUSED);
    ck_assert(!m.s.lifecycle.is_old_copy && raft_is_leader(m.s.raft));
    message.type = RAFT_REQUEST_VOTE;
    ck_assert_int_eq(deliver(&m, &h, &message, NULL, 0), ERR_REFUSED);
    ck_assert(m.s.lifecycle.is_old_copy);
    member_destroy(&m);
}
END_TEST

START_TEST(a_joiner_is_not_removed_at_once_by_an_old_address)
{
    const struct refusal r = {.reason = REFUSAL_NOT_A_MEMBER, .config_index = 9};

    open_cluster_of(2);
    m.s.self.joined = 5;
    deliver_refusal(&m.s, 2, &r, 0, 0);
    ck_assert(!m.s.lifecycle.removed);
    deliver_refusal(&m.s, 2, &r, r.reason, DUPLICATE_TIMEOUT_MS);
    ck_assert(m.s.lifecycle.removed);
    member_destroy(&m);
}
END_TEST

START_TEST(an_added_address_stops_a_restored_member_only_at_an_early_start)
{
    for (unsigned is_old = 0; is_old < 2; is_old++) {
        open_cluster_of(1);
        m.s.self.is_restored = true;
        m.s.split_brain.listening = LISTENING_AFTER_RESTART;
        call.expected.created_ns = UINT64_MAX;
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

TEST_MAIN("split brain", a_joiner_is_not_removed_at_once_by_an_old_address,
          a_leader_that_has_yielded_attracts_no_writes, an_added_address_stops_a_restored_member_only_at_an_early_start,
          a_cluster_is_established_by_age_members_or_a_move, a_new_cluster_yields_only_to_a_caller_that_means_it,
          a_leader_describes_a_member_unless_it_is_stopping, only_a_leader_or_candidate_proves_an_old_copy,
          an_imported_cluster_yields_to_raftd_but_not_to_etcd, a_restored_member_can_be_joined_when_the_calls_end)
