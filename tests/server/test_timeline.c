/* The timeline's bounds, and the events that tests/e2e/api/events.sh cannot provoke reliably. */
#include <stdlib.h>

#include "../suite.h"
#include "server/state/successor.h"
#include "server_test.h"

static struct test_member m;

static struct service_event newest(void)
{
    struct service_events *all = NULL;
    struct service_event event;
    struct raft_event e;

    while (raft_next_event(m.s.raft, &e))
        timeline_record_core(&m.s, m.now, &e);
    all = timeline_copy(&m.s.timeline, m.now);
    event = all->list[all->count - 1];
    free(all);
    return event;
}

static void assert_newest(const char *type, const char *cause)
{
    const struct service_event e = newest();

    ck_assert_str_eq(e.type, type);
    ck_assert_pstr_eq(e.cause, cause);
}

/* An election timeout passes, in which a majority responds to this leader. */
static void keep_quorum(void)
{
    m.now += ELECTION_MS;
    deliver_ack(&m, 2, status_of(&m).durable);
    raft_tick(m.s.raft, m.now);
}

START_TEST(a_hung_disk_is_the_cause)
{
    lead_with_entries(&m, 1);
    propose_set(&m, "k", "v");
    writer_ops.take(&m.s, m.now, m.writer);
    for (unsigned i = 0; i < 10 && raft_is_leader(m.s.raft); i++)
        keep_quorum();
    assert_newest("stepped_down", "disk_hung");
    writer_ops.work(m.writer);
    writer_ops.done(&m.s, m.now, m.writer);
    member_destroy(&m);
}
END_TEST

START_TEST(a_closed_connection_is_not_the_cause_after_a_heartbeat)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, NULL, 0);
    assert_newest("leader_found", NULL);
    timeline_record_link_lost(&m.s, ++m.now, 2);
    m.now++;
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, NULL, 0);
    m.now = raft_tick_due(m.s.raft);
    raft_tick(m.s.raft, m.now);
    assert_newest("leader_lost", "leader_silent");
    member_destroy(&m);
}
END_TEST

START_TEST(retries_of_a_transfer_are_one_event)
{
    uint64_t before = 0;

    lead_with_entries(&m, 1);
    assert_newest("elected", "start");
    before = m.s.timeline.total;
    for (unsigned i = 0; i < 3; i++) {
        successor_transfer(&m.s, m.now, 2, TIMELINE_STALLED);
        keep_quorum();
    }
    assert_newest("transfer_started", "stalled");
    ck_assert_uint_eq(m.s.timeline.total, before + 1);
    member_destroy(&m);
}
END_TEST

/* Returns the number of new events. */
static uint64_t check_followers(void)
{
    const uint64_t before = m.s.timeline.total;

    timeline_record_followers(&m.s, m.now, ELECTION_MS);
    return m.s.timeline.total - before;
}

START_TEST(an_outage_is_one_loss_and_one_return)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    make_leader(&m);
    assert_newest("elected", "start");
    ck_assert_uint_eq(check_followers(), 0); /* no follower has had time to respond */

    for (unsigned outage = 0; outage < 2; outage++) {
        keep_quorum();
        ck_assert_uint_eq(check_followers(), 1);
        assert_newest("follower_lost", NULL);
        keep_quorum();
        ck_assert_uint_eq(check_followers(), 0);
        deliver_ack(&m, 3, status_of(&m).durable);
        ck_assert_uint_eq(check_followers(), 1);
        assert_newest("follower_regained", NULL);
        ck_assert_uint_eq(check_followers(), 0);
    }
    member_destroy(&m);
}
END_TEST

START_TEST(an_outage_ends_with_the_term)
{
    lead_with_entries(&m, 1);
    keep_quorum();
    ck_assert_uint_eq(check_followers(), 1);
    deliver_append(&m, 2, status_of(&m).term + 1, (struct raft_pos){1, 1}, 1, NULL, 0);
    run_all(&m);
    m.now += ELECTION_MS;
    ck_assert_uint_eq(check_followers(), 0);

    make_leader(&m);
    keep_quorum();
    deliver_ack(&m, 3, status_of(&m).durable);
    ck_assert_uint_eq(check_followers(), 0); /* member 3 may have returned long ago */
    member_destroy(&m);
}
END_TEST

START_TEST(a_flapping_condition_displaces_only_conditions)
{
    const unsigned added = 10 * TIMELINE_EVENTS_KEPT;
    struct service_events *all = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    for (unsigned i = 0; i < added; i++) {
        if (!conditions_clear(&m.s.conditions, CONDITION_NO_THREADS))
            conditions_raise(&m.s.conditions, CONDITION_NO_THREADS, "cause; step");
        timeline_record_conditions(&m.s, ++m.now, &m.s.conditions);
    }
    all = timeline_copy(&m.s.timeline, m.now);
    ck_assert_uint_eq(all->count, TIMELINE_EVENTS_KEPT);
    ck_assert_uint_eq(all->dropped, 1 + added - TIMELINE_EVENTS_KEPT);
    ck_assert_str_eq(all->list[0].type, "started");
    for (unsigned i = 1; i < all->count; i++)
        ck_assert_uint_eq(all->list[i].uptime_ms, all->dropped + i);
    free(all);
    member_destroy(&m);
}
END_TEST

START_TEST(a_flapping_link_displaces_no_election)
{
    struct service_events *all = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 3, 2, (struct raft_pos){1, 1}, 1, NULL, 0);
    for (unsigned i = 0; i < TIMELINE_EVENTS_KEPT; i++) {
        deliver_append(&m, 2, 3, (struct raft_pos){1, 1}, 1, NULL, 0);
        m.now = raft_tick_due(m.s.raft);
        raft_tick(m.s.raft, m.now);
        assert_newest("leader_lost", "leader_silent");
    }
    all = timeline_copy(&m.s.timeline, m.now);
    ck_assert_uint_gt(all->dropped, 0);
    ck_assert_str_eq(all->list[1].type, "leader_found");
    ck_assert_uint_eq(all->list[1].term, 2);
    free(all);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("timeline", a_hung_disk_is_the_cause, a_closed_connection_is_not_the_cause_after_a_heartbeat,
          retries_of_a_transfer_are_one_event, an_outage_is_one_loss_and_one_return, an_outage_ends_with_the_term,
          a_flapping_condition_displaces_only_conditions, a_flapping_link_displaces_no_election)
