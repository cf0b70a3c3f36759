/* Planned reconfigurations, and when they are refused. */
#include "server/state/reconfig.h"

#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server_test.h"

static struct test_member m;
static struct members next;
static struct service_result r;
static raft_time patience; /* of the next reconfiguration; 0: none */

/* Member 1 leads a cluster of `count`, and has received messages of the members up to `active`. */
static void a_leader_of(unsigned count, unsigned active)
{
    member_open(&m, 1, count, CLOSED_PORT);
    make_leader(&m);
    for (unsigned id = 2; id <= active; id++)
        deliver_ack(&m, id, status_of(&m).last);
    run_all(&m);
}

static enum service_code judged(enum reconfig_kind kind, const char *whom, const struct service_reconfig *asked)
{
    struct service_reconfig request = *asked;
    struct reconfig c = {.request = &request, .r = &r, .patience = patience, .wall_ns = 1, .random_id = 7777};

    request.kind = kind;
    if (whom != NULL)
        snprintf(request.name, sizeof request.name, "%s", whom);
    memset(&r, 0, sizeof r);
    r.code = reconfig_plan(&m.s, m.now, &c);
    next = c.next;
    return r.code;
}

static struct service_reconfig a_server(uint64_t id, const char *name, unsigned port)
{
    struct service_reconfig c = {.id = id};

    snprintf(c.name, sizeof c.name, "%s", name);
    snprintf(c.client, sizeof c.client, "127.0.0.1:%u", port);
    snprintf(c.peer, sizeof c.peer, "127.0.0.1:%u", port + 100);
    return c;
}

static const struct service_reconfig plain = {}, forced = {.force = true};

START_TEST(a_reconfiguration_tells_the_failures_tolerated_after_it)
{
    a_leader_of(3, 3);

    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n3", &plain), SERVICE_OK);
    ck_assert_str_eq(r.text, "after this: 2 voters, can lose 0");
    ck_assert_uint_eq(r.preview.voters, 2);
    ck_assert_uint_eq(r.preview.reachable, 2);
    ck_assert(r.preview.reconfigures);
    ck_assert(!reconfig_deposes_us(&m.s, &next));
    ck_assert_int_eq(judged(RECONFIG_REMOVE, "1", &plain), SERVICE_OK);
    ck_assert(reconfig_deposes_us(&m.s, &next));
    member_destroy(&m);
}
END_TEST

START_TEST(a_reconfiguration_must_leave_a_reachable_quorum)
{
    const struct service_reconfig demote = {.role = SERVICE_ROLE_LEARNER};
    struct service_reconfig move = a_server(0, "", 77);

    a_leader_of(3, 2);

    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n2", &plain), SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(r.text, "2 voters, only 1 of them reachable now"));
    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n2", &forced), SERVICE_OK);
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n2", &demote), SERVICE_CONFLICT);
    /* no member has received a message from there */
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n2", &move), SERVICE_CONFLICT);
    /* the unreachable one may be removed */
    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n3", &plain), SERVICE_OK);
    ck_assert_str_eq(r.text, "after this: 2 voters, can lose 0");
    move = a_server(9, "n9", 79);
    /* a learner has no vote to lose */
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &move), SERVICE_OK);
    member_destroy(&m);
}
END_TEST

START_TEST(a_reconfiguration_to_the_current_state_is_none)
{
    struct service_reconfig back = a_server(3, "n3", 80);

    a_leader_of(3, 3);
    members_remove(&m.s.membership.latest, 3, 0);

    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n3", &plain), SERVICE_OK);
    ck_assert(!r.preview.reconfigures);
    ck_assert_int_eq(judged(RECONFIG_REMOVE, "3", &plain), SERVICE_OK);
    ck_assert_int_eq(judged(RECONFIG_REMOVE, "n4", &plain), SERVICE_NOT_FOUND);
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &back), SERVICE_CONFLICT); /* its id was used */
    back = a_server(33, "n3", 80);
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &back), SERVICE_OK); /* the name is free */
    ck_assert(r.created);
    member_destroy(&m);
}
END_TEST

START_TEST(names_and_addresses_are_unique)
{
    struct service_reconfig c = a_server(9, "n2", 80);

    a_leader_of(3, 3);

    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(r.text, "raftctl members replace n2 127.0.0.1:"));
    c = a_server(9, "n9", 1002);
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(r.text, "127.0.0.1:1002 belongs to member n2"));
    snprintf(c.replaces, sizeof c.replaces, "n2");
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_OK); /* replaces it */
    c = a_server(9, "n9", 80);
    snprintf(c.client, sizeof c.client, "elsewhere:1");
    snprintf(c.peer, sizeof c.peer, "elsewhere:2");
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(r.text, "-host"));
    member_destroy(&m);
}
END_TEST

/* When the new member has its vote, the old one is removed, by whichever member leads. */
START_TEST(a_replaced_member_goes_once_its_successor_votes)
{
    struct service_reconfig c = a_server(9, "n9", 80);
    struct member *added = NULL;

    a_leader_of(3, 3);
    snprintf(c.replaces, sizeof c.replaces, "nobody");
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_NOT_FOUND);
    snprintf(c.replaces, sizeof c.replaces, "n2");
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_OK);
    ck_assert_ptr_nonnull(strstr(r.text, "replaces n2"));
    m.s.membership.latest = next;
    added = members_by_id(&m.s.membership.latest, 9);
    ck_assert_uint_eq(added->replaces, 2);
    ck_assert_ptr_null(reconfig_replaced(&m.s, added));
    added->role = RAFT_VOTER;
    ck_assert_uint_eq(reconfig_replaced(&m.s, added)->id, 2);
    members_remove(&m.s.membership.latest, 2, 0);
    added = members_by_id(&m.s.membership.latest, 9);
    ck_assert_ptr_null(reconfig_replaced(&m.s, added)); /* done */
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_OK);
    ck_assert(!r.preview.reconfigures); /* the same request again */
    c.role = SERVICE_ROLE_LEARNER;
    snprintf(c.replaces, sizeof c.replaces, "n3");
    /* a learner that replaces a voter */
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_INVALID);
    member_destroy(&m);
}
END_TEST

/* The member's next hello would revert it. */
START_TEST(a_reachable_member_can_only_move_itself)
{
    const struct service_reconfig move = a_server(0, "", 77);

    a_leader_of(5, 3);
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n2", &move), SERVICE_CONFLICT);
    ck_assert_ptr_nonnull(strstr(r.text, "n2 is running and advertises"));
    ck_assert_ptr_nonnull(strstr(r.text, "-host"));
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "1", &move), SERVICE_CONFLICT);
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n4", &move), SERVICE_OK); /* it is stopped */
    patience = m.now + 1;
    /* or has not sent anything to a new leader yet */
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n4", &move), SERVICE_BUSY);
    patience = 0;
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n4", &move), SERVICE_OK);
    ck_assert(r.preview.reconfigures);
    member_destroy(&m);
}
END_TEST

START_TEST(a_server_takes_the_place_at_its_address_in_any_case)
{
    const struct service_reconfig expected = {.id = 8, .peer = "localhost:177"};
    const struct service_reconfig server = {.id = 9, .client = "LocalHost:77", .peer = "LocalHost:177"};

    a_leader_of(3, 3);
    ck_assert_int_eq(judged(RECONFIG_EXPECT, "old", &expected), SERVICE_OK);
    m.s.membership.latest = next;
    ck_assert_int_eq(judged(RECONFIG_ADD, "new", &server), SERVICE_OK);
    ck_assert_uint_eq(next.count, 4);
    ck_assert_ptr_nonnull(member_find(&next, server.id));
    member_destroy(&m);
}
END_TEST

/* With member 3 down, a move of member 2 would also leave no quorum. */
START_TEST(an_address_in_another_case_is_not_a_move)
{
    const struct service_reconfig update = {.client = "LocalHost:77", .peer = "LocalHost:177"};
    struct member *running = NULL;

    a_leader_of(3, 2);
    running = members_by_id(&m.s.membership.latest, 2);
    snprintf(running->client, sizeof running->client, "localhost:77");
    snprintf(running->peer, sizeof running->peer, "localhost:177");
    ck_assert_int_eq(judged(RECONFIG_UPDATE, "n2", &update), SERVICE_OK);
    ck_assert_uint_eq(r.preview.reachable, 2);
    member_destroy(&m);
}
END_TEST

START_TEST(etcd_members_on_several_machines_may_advertise_loopback)
{
    struct service_reconfig c = {.id = 5, .name = "new", .client = "127.0.0.1:2379", .peer = "beta:2380"};

    a_leader_of(1, 1);
    snprintf(m.s.membership.latest.list[0].peer, ADDRESS_MAX, "alpha:2380");
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_CONFLICT);
    m.s.self.etcd.uses_only_peer_urls = true;
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_OK);
    member_destroy(&m);
}
END_TEST

START_TEST(a_listed_server_is_not_admitted_once_removals_are_forgotten)
{
    struct service_reconfig c = a_server(5, "new", 4005);

    a_leader_of(1, 1);
    c.claims = true;
    m.s.join_policy.initial_peers = "127.0.0.1:41050,127.0.0.1:410";
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_NOT_FOUND);
    m.s.join_policy.initial_peers = "other:1,127.0.0.1:4105,";
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_OK);
    m.s.membership.latest.removed_count = MEMBERS_REMOVED_MAX;
    ck_assert_int_eq(judged(RECONFIG_ADD, NULL, &c), SERVICE_NOT_FOUND);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("reconfig", etcd_members_on_several_machines_may_advertise_loopback,
          a_listed_server_is_not_admitted_once_removals_are_forgotten,
          a_server_takes_the_place_at_its_address_in_any_case, an_address_in_another_case_is_not_a_move,
          a_reachable_member_can_only_move_itself, a_reconfiguration_tells_the_failures_tolerated_after_it,
          a_reconfiguration_must_leave_a_reachable_quorum, a_reconfiguration_to_the_current_state_is_none,
          names_and_addresses_are_unique, a_replaced_member_goes_once_its_successor_votes)
