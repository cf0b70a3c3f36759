/* Leader priorities (server/state/priority.h) and the links between voters (voter_links.h), with
 * raftd's default timeouts and with clients. Each case runs with several seeds. */
#include <stdcountof.h>
#include <stdio.h>

#include "../suite.h"
#include "server/state/reconfig.h"
#include "server/state/successor.h"
#include "sim.h"

#define SEEDS  4
#define SECOND UINT64_C(1000000)

static struct world *w;

static void pass_seconds(unsigned seconds)
{
    world_run_for(w, seconds * SECOND);
    ck_assert_msg(!w->failed, "%s", w->failure);
}

static struct sim_config usual_config(int seed, unsigned voters)
{
    struct sim_config c;

    config_default(&c, (uint64_t)seed);
    c.voters = voters;
    c.clients = 1;
    c.think_max = SECOND;
    c.election_ms = 300;
    c.heartbeat_ms = 100;
    return c;
}

static void begin_with(struct sim_config c)
{
    w = world_new(&c);
    pass_seconds(2);
    ck_assert_ptr_nonnull(machine_leader(w));
}

static void begin(int seed, unsigned voters)
{
    begin_with(usual_config(seed, voters));
}

static void end(void)
{
    world_free(w);
}

static struct machine *follower(unsigned number)
{
    return &w->machines[(machine_leader(w)->slot + number) % w->machine_count];
}

static struct machine *restart_with_priority(struct machine *m, unsigned priority)
{
    machine_stop(m, 0);
    m->leader_priority = priority;
    machine_start(m);
    return m;
}

/* `to` is NULL to let the leader choose. */
static void transfer(const struct machine *to, enum timeline_cause cause)
{
    struct machine *m = machine_leader(w);

    if (to != NULL)
        successor_transfer(&m->shared, machine_ms(m), to->id, cause);
    else
        successor_transfer_any(&m->shared, machine_ms(m), cause);
    machine_touched(m);
    pass_seconds(1);
}

/* ---- priorities ---- */

START_TEST(the_highest_priority_leads_after_a_few_seconds)
{
    begin(_i, 3);
    struct machine *first = machine_leader(w);
    struct machine *highest = restart_with_priority(follower(1), 2);

    pass_seconds(2);
    struct machine *middle = restart_with_priority(follower(2), 1);
    pass_seconds(2);
    ck_assert_ptr_eq(machine_leader(w), first);
    pass_seconds(4);
    ck_assert_ptr_eq(machine_leader(w), highest);

    const uint64_t leaders = w->checker.leaders;
    pass_seconds(30);
    ck_assert_uint_eq(w->checker.leaders, leaders);
    machine_stop(highest, 0);
    pass_seconds(10);
    ck_assert_ptr_eq(machine_leader(w), middle);
    machine_start(highest);
    pass_seconds(9);
    ck_assert_ptr_eq(machine_leader(w), highest);
}
END_TEST

START_TEST(a_stopping_leader_prefers_a_higher_priority)
{
    begin(_i, 5);
    struct machine *preferred = restart_with_priority(follower((unsigned)_i), 1);

    pass_seconds(2);
    transfer(NULL, TIMELINE_STOPPING);
    ck_assert_ptr_eq(machine_leader(w), preferred);
}
END_TEST

START_TEST(the_choice_of_an_operator_holds_until_the_next_election)
{
    begin(_i, 3);
    struct machine *preferred = restart_with_priority(follower(1), 1);

    pass_seconds(8);
    struct machine *chosen = follower(1), *third = follower(2);
    transfer(chosen, TIMELINE_REQUESTED);
    pass_seconds(60);
    ck_assert_ptr_eq(machine_leader(w), chosen);
    transfer(third, TIMELINE_STOPPING);
    transfer(chosen, TIMELINE_STOPPING);
    ck_assert_ptr_eq(machine_leader(w), chosen);
    pass_seconds(8);
    ck_assert_ptr_eq(machine_leader(w), preferred);
}
END_TEST

START_TEST(a_flapping_member_soon_stops_causing_outages)
{
    static const struct {
        unsigned up_seconds, rounds, outages;
    } cases[SEEDS] = {{3, 20, 0}, {12, 12, 2}, {60, 8, 3}, {300, 16, 4}};
    unsigned outages = 0;

    begin(_i, 3);
    struct machine *flapping = restart_with_priority(follower(1), 1);
    for (unsigned round = 0; round < cases[_i - 1].rounds; round++) {
        pass_seconds(cases[_i - 1].up_seconds);
        outages += machine_leader(w) == flapping;
        machine_stop(flapping, 0);
        pass_seconds(2);
        machine_start(flapping);
    }
    ck_assert_uint_eq(outages, cases[_i - 1].outages);
    pass_seconds(3 * cases[_i - 1].up_seconds);
    ck_assert_ptr_eq(machine_leader(w), flapping);
}
END_TEST

/* A supervisor may restart a member so quickly that the leader never misses it. */
START_TEST(a_restart_between_two_reviews_restarts_the_wait)
{
    begin(_i, 3);
    struct machine *flapping = follower(1);
    const uint64_t leaders = w->checker.leaders;

    for (unsigned round = 0; round < 20; round++) {
        restart_with_priority(flapping, 1);
        pass_seconds(3);
    }
    ck_assert_uint_eq(w->checker.leaders, leaders);
}
END_TEST

START_TEST(only_an_unplanned_transfer_lengthens_the_wait)
{
    static const struct {
        enum timeline_cause cause;
        unsigned turns;
    } cases[SEEDS] = {{TIMELINE_STOPPING, 4}, {TIMELINE_REQUESTED, 4}, {TIMELINE_STALLED, 2}, {TIMELINE_NO_SPACE, 2}};
    unsigned turns = 0;

    begin(_i, 3);
    struct machine *preferred = restart_with_priority(follower(1), 1);
    pass_seconds(8);
    for (; turns < 4 && machine_leader(w) == preferred; turns++) {
        struct machine *third = follower(2);

        transfer(follower(1), cases[_i - 1].cause);
        transfer(third, TIMELINE_STOPPING);
        pass_seconds(8);
    }
    ck_assert_uint_eq(turns, cases[_i - 1].turns);
}
END_TEST

START_TEST(a_stopping_leader_avoids_a_flapping_member)
{
    begin(_i, 3);
    struct machine *flapping = restart_with_priority(follower(1), 1);

    for (unsigned round = 0; round < 2; round++) {
        pass_seconds(8);
        ck_assert_ptr_eq(machine_leader(w), flapping);
        machine_stop(flapping, 0);
        pass_seconds(2);
        machine_start(flapping);
    }
    pass_seconds(8);
    const struct machine *stopping = machine_leader(w);
    ck_assert_uint_ne(successor_best(&stopping->shared, machine_ms(stopping)), flapping->id);
    transfer(NULL, TIMELINE_STOPPING);
    ck_assert_ptr_ne(machine_leader(w), stopping);
    ck_assert_ptr_ne(machine_leader(w), flapping);
}
END_TEST

START_TEST(a_successful_transfer_does_not_count_against_its_target)
{
    begin(_i, 3);
    struct machine *first = machine_leader(w);
    struct machine *preferred = restart_with_priority(follower(1), 1);

    pass_seconds(8);
    transfer(first, TIMELINE_REQUESTED);
    ck_assert_uint_eq(successor_best(&first->shared, machine_ms(first)), preferred->id);
}
END_TEST

/* A new leader would send its own snapshot, from the beginning. */
START_TEST(a_snapshot_is_completed_before_the_transfer)
{
    struct sim_config c = usual_config(_i, 5);

    c.log_max = 20;
    c.chunk = 4;
    begin_with(c);
    struct machine *first = machine_leader(w), *behind = follower(2);
    machine_stop(behind, 0);
    pass_seconds(120);
    behind->loses_chunks = true;
    machine_start(behind);
    struct machine *preferred = restart_with_priority(follower(1), 1);
    pass_seconds(12);
    ck_assert_ptr_eq(machine_leader(w), first);
    ck_assert(snapshot_is_needed(&first->shared, machine_ms(first), behind->id));
    ck_assert_uint_gt(
        priority_remaining_ms(&first->shared, machine_ms(first), peer_find(&first->shared, preferred->id)), 60000);
    behind->loses_chunks = false;
    pass_seconds(10);
    ck_assert_ptr_eq(machine_leader(w), preferred);
}
END_TEST

/* ---- links ---- */

static struct why link_condition(void)
{
    const struct machine *m = machine_leader(w);
    struct conditions all = {};

    voter_links_add_condition(&m->shared, machine_ms(m), &all);
    return all.messages[CONDITION_LINK_BROKEN];
}

/* Returns a bit for each machine that does not count towards fault tolerance. */
static unsigned discounted(void)
{
    const struct machine *leader = machine_leader(w);
    unsigned set = 0;

    for (const struct machine *m = w->machines; m < w->machines + w->machine_count; m++)
        if (voter_links_discount(&leader->shared, machine_ms(leader), &leader->shared.membership.latest, m->id))
            set |= 1u << m->slot;
    return set;
}

static void pass_seconds_without_report(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        pass_seconds(1);
        if (machine_leader(w) != NULL)
            ck_assert_uint_eq(discounted(), 0);
    }
}

START_TEST(a_stopped_member_is_no_broken_link)
{
    begin(_i, 5);
    for (struct machine *m = w->machines; m < w->machines + w->machine_count; m++) {
        machine_stop(m, 0);
        pass_seconds_without_report(1 + 10 * m->slot);
        machine_start(m);
        pass_seconds_without_report(25);
    }
}
END_TEST

START_TEST(a_member_that_reaches_only_the_leader_is_reported_and_not_preferred)
{
    begin(_i, 5);
    struct machine *leader = machine_leader(w), *isolated = follower(1);

    for (unsigned number = 2; number < 5; number++)
        w->cut[follower(number)->slot][isolated->slot] = true;
    restart_with_priority(isolated, 1);
    pass_seconds(30);
    ck_assert_ptr_eq(machine_leader(w), leader);
    ck_assert_uint_eq(discounted(), 1u << isolated->slot);
    const struct why condition = link_condition();
    ck_assert_ptr_nonnull(strstr(condition.text, isolated->name));

    net_heal(w);
    pass_seconds(8);
    pass_seconds_without_report(10);
    ck_assert_ptr_eq(machine_leader(w), isolated);
}
END_TEST

static void break_link_of_followers(void)
{
    w->cut[follower(1)->slot][follower(2)->slot] = true;
    restart_with_priority(follower(1), 0);
    restart_with_priority(follower(2), 0);
    pass_seconds(30);
}

static struct service_result plan_removal(const struct machine *m)
{
    const struct machine *leader = machine_leader(w);
    struct service_reconfig request = {.kind = RECONFIG_REMOVE};
    struct service_result result = {};
    struct reconfig plan = {.request = &request, .r = &result};

    snprintf(request.name, sizeof request.name, "%s", m->name);
    result.code = reconfig_plan(&leader->shared, machine_ms(leader), &plan);
    return result;
}

START_TEST(the_leader_is_not_removed_if_the_others_need_a_broken_link)
{
    begin(_i, 3);
    ck_assert_int_eq(plan_removal(machine_leader(w)).code, SERVICE_OK);
    break_link_of_followers();
    ck_assert_int_eq(plan_removal(machine_leader(w)).code, SERVICE_CONFLICT);
    ck_assert_int_eq(plan_removal(follower(1)).code, SERVICE_OK);
    ck_assert_int_eq(plan_removal(follower(2)).code, SERVICE_OK);
}
END_TEST

START_TEST(one_broken_link_costs_one_voter)
{
    begin(_i, 5);
    break_link_of_followers();
    ck_assert_int_eq(plan_removal(machine_leader(w)).code, SERVICE_OK);
    ck_assert_uint_eq(plan_removal(follower(1)).preview.can_lose, 1);
    ck_assert_uint_eq(plan_removal(follower(2)).preview.can_lose, 1);
    ck_assert_uint_eq(plan_removal(follower(3)).preview.can_lose, 0);
    ck_assert(discounted() == 1u << follower(1)->slot || discounted() == 1u << follower(2)->slot);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_highest_priority_leads_after_a_few_seconds,
                                  a_stopping_leader_prefers_a_higher_priority,
                                  the_choice_of_an_operator_holds_until_the_next_election,
                                  a_flapping_member_soon_stops_causing_outages,
                                  a_restart_between_two_reviews_restarts_the_wait,
                                  only_an_unplanned_transfer_lengthens_the_wait,
                                  a_stopping_leader_avoids_a_flapping_member,
                                  a_successful_transfer_does_not_count_against_its_target,
                                  a_snapshot_is_completed_before_the_transfer,
                                  a_stopped_member_is_no_broken_link,
                                  a_member_that_reaches_only_the_leader_is_reported_and_not_preferred,
                                  the_leader_is_not_removed_if_the_others_need_a_broken_link,
                                  one_broken_link_costs_one_voter};
    TCase *all = new_cases("peer review");

    tcase_add_checked_fixture(all, NULL, end);
    for (size_t i = 0; i < countof(tests); i++)
        tcase_add_loop_test(all, tests[i], 1, SEEDS + 1);
    return run_cases("peer review", all);
}
