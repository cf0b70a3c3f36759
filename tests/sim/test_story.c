/* test_story.c -- compares the events of the cores in a few short runs with the expected
 * transcript, in the words of the server's log. A different transcript is a change of behaviour:
 * review it before you accept it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "sim.h"

static struct bytes transcript;

/* A cluster without faults: constant short delays, healthy disks, no clients. Only the cores draw
 * random numbers that matter, so a change of the simulator's own draws does not change the
 * transcript. */
static struct world *a_world(unsigned voters)
{
    struct sim_config config = {
        .seed = 7,
        .voters = voters,
        .election_ms = 150,
        .heartbeat_ms = 30,
        .delay_min = 100,
        .delay_max = 100,
        .stream = true,
        .sync_min = 200,
        .sync_max = 200,
        .instant = 1000,
        .log_bytes = SIM_LOG_BYTES,
    };
    struct world *w = world_new(&config);

    bytes_init(&transcript, 1u << 20);
    w->transcript = &transcript;
    return w;
}

static struct machine *m(struct world *w, unsigned number)
{
    return &w->machines[number - 1];
}

static void run_ms(struct world *w, uint64_t ms)
{
    world_run_for(w, ms * 1000);
}

static void clear_transcript(void)
{
    bytes_reset(&transcript);
}

static void expect_transcript(struct world *w, const char *expected)
{
    ck_assert_msg(!w->failed, "%s: %s", w->failed_check, w->failure);
    bytes_append_char(&transcript, '\0');
    ck_assert_str_eq((const char *)transcript.data, expected);
    clear_transcript();
}

static void end_world(struct world *w)
{
    world_free(w);
    bytes_clear(&transcript);
}

/* [5.2; thesis 9.6]: one member times out first; the others grant it a pre-vote, then their
 * votes. */
START_TEST(first_election)
{
    struct world *w = a_world(3);

    run_ms(w, 600);
    expect_transcript(w, "m3 heartbeat timeout reached, starting election: term=1 last-leader=0\n"
                         "m3 entering candidate state: term=2\n"
                         "m1 entering follower state: term=2 leader=0\n"
                         "m1 vote granted: to=3 term=2\n"
                         "m2 entering follower state: term=2 leader=0\n"
                         "m2 vote granted: to=3 term=2\n"
                         "m3 vote granted: from=1 term=2 tally=2\n"
                         "m3 added peer, starting replication: peer=1 next=3\n"
                         "m3 added peer, starting replication: peer=2 next=3\n"
                         "m3 entering leader state: term=2 last-index=2\n"
                         "m1 entering follower state: term=2 leader=3\n"
                         "m2 entering follower state: term=2 leader=3\n"
                         "m3 pipelining replication: peer=1 match=2\n"
                         "m3 pipelining replication: peer=2 match=2\n");
    end_world(w);
}
END_TEST

START_TEST(a_cluster_of_one)
{
    struct world *w = a_world(1);

    run_ms(w, 100);
    expect_transcript(w, "m1 heartbeat timeout reached, starting election: term=1 last-leader=0\n"
                         "m1 entering candidate state: term=2\n"
                         "m1 entering leader state: term=2 last-index=2\n");
    end_world(w);
}
END_TEST

/* The leader stops and comes back: another one is elected, and the old one follows. */
START_TEST(leader_crash)
{
    struct world *w = a_world(3);

    run_ms(w, 605);
    clear_transcript();
    machine_stop(machine_leader(w), 0);
    run_ms(w, 600);
    expect_transcript(w, "m2 entering follower state: term=2 leader=0\n"
                         "m2 heartbeat timeout reached, starting election: term=2 last-leader=3\n"
                         "m1 vote refused: to=2 term=2\n"
                         "m1 entering follower state: term=2 leader=0\n"
                         "m1 heartbeat timeout reached, starting election: term=2 last-leader=3\n"
                         "m1 entering candidate state: term=3\n"
                         "m2 entering follower state: term=3 leader=0\n"
                         "m2 vote granted: to=1 term=3\n"
                         "m1 vote granted: from=2 term=3 tally=2\n"
                         "m1 added peer, starting replication: peer=2 next=4\n"
                         "m1 added peer, starting replication: peer=3 next=4\n"
                         "m1 entering leader state: term=3 last-index=3\n"
                         "m2 entering follower state: term=3 leader=1\n"
                         "m1 pipelining replication: peer=2 match=3\n");
    for (unsigned i = 1; i <= 3; i++)
        if (!m(w, i)->up)
            machine_start(m(w, i));
    run_ms(w, 600);
    expect_transcript(w, "m3 entering follower state: term=3 leader=0\n"
                         "m3 entering follower state: term=3 leader=1\n"
                         "m1 pipelining replication: peer=3 match=3\n");
    end_world(w);
}
END_TEST

/* An isolated leader steps down by itself, the majority elects another one, and after the healing
 * no leader is deposed. */
START_TEST(partition)
{
    struct world *w = a_world(3);
    struct machine *old = NULL;

    run_ms(w, 600);
    clear_transcript();
    old = machine_leader(w);
    fault_partition(w, 1u << old->slot);
    run_ms(w, 1000);
    expect_transcript(w, "m3 stepping down, no quorum answers: term=2\n"
                         "m3 entering follower state: term=2 leader=0\n"
                         "m2 entering follower state: term=2 leader=0\n"
                         "m2 heartbeat timeout reached, starting election: term=2 last-leader=3\n"
                         "m2 entering candidate state: term=3\n"
                         "m1 entering follower state: term=3 leader=0\n"
                         "m1 vote granted: to=2 term=3\n"
                         "m2 vote granted: from=1 term=3 tally=2\n"
                         "m2 added peer, starting replication: peer=1 next=4\n"
                         "m2 added peer, starting replication: peer=3 next=4\n"
                         "m2 entering leader state: term=3 last-index=3\n"
                         "m1 entering follower state: term=3 leader=2\n"
                         "m2 pipelining replication: peer=1 match=3\n"
                         "m3 heartbeat timeout reached, starting election: term=2 last-leader=0\n"
                         "m3 heartbeat timeout reached, starting election: term=2 last-leader=0\n");
    net_heal(w);
    run_ms(w, 600);
    expect_transcript(w, "m2 vote refused: to=3 term=3\n"
                         "m3 entering follower state: term=3 leader=0\n"
                         "m3 entering follower state: term=3 leader=2\n"
                         "m2 pipelining replication: peer=3 match=3\n");
    ck_assert_ptr_ne(machine_leader(w), old);
    end_world(w);
}
END_TEST

/* [thesis 4.2.1]: a server joins as a learner, catches up, and gets its vote. */
START_TEST(join_and_promotion)
{
    struct world *w = a_world(2);
    struct members next;
    struct machine *joiner = NULL;

    run_ms(w, 600);
    clear_transcript();
    joiner = machine_add(w);
    next = machine_leader(w)->shared.membership.latest;
    machine_describe(joiner, &next.list[next.count++]);
    ck_assert(operator_propose(machine_leader(w), &next, joiner->slot + 1));
    run_ms(w, 600);
    expect_transcript(w, "m2 added peer, starting replication: peer=3 next=5\n"
                         "m2 updating configuration: index=4 term=2\n"
                         "m1 updating configuration: index=4 term=2\n"
                         "m3 entering follower state: term=2 leader=0\n"
                         "m3 entering follower state: term=2 leader=2\n"
                         "m3 failed to get previous log: previous-index=4 error=\"log not found\"\n"
                         "m2 appendEntries rejected, sending older logs: peer=3 next=1\n"
                         "m3 updating configuration: index=1 term=2\n"
                         "m3 updating configuration: index=4 term=2\n"
                         "m2 pipelining replication: peer=3 match=4\n"
                         "m2 updating configuration: index=5 term=2\n"
                         "m1 updating configuration: index=5 term=2\n"
                         "m3 updating configuration: index=5 term=2\n");
    ck_assert(joiner->up);
    ck_assert_uint_eq(joiner->shared.membership.latest.list[2].role, RAFT_VOTER);
    end_world(w);
}
END_TEST

/* [thesis 3.10]: the transfer target starts an election at once, without a pre-vote. */
START_TEST(transfer)
{
    struct world *w = a_world(3);
    struct machine *leader = NULL;

    run_ms(w, 600);
    clear_transcript();
    leader = machine_leader(w);
    raft_transfer(leader->shared.raft, machine_ms(leader), leader->id % 3 + 1);
    machine_touched(leader);
    run_ms(w, 300);
    expect_transcript(w, "m3 leadership transfer: to=1 term=2\n"
                         "m1 leadership offered: from=3 term=2\n"
                         "m1 entering candidate state: term=3\n"
                         "m2 entering follower state: term=3 leader=0\n"
                         "m2 vote granted: to=1 term=3\n"
                         "m3 entering follower state: term=3 leader=0\n"
                         "m3 vote granted: to=1 term=3\n"
                         "m1 vote granted: from=2 term=3 tally=2\n"
                         "m1 added peer, starting replication: peer=2 next=4\n"
                         "m1 added peer, starting replication: peer=3 next=4\n"
                         "m1 entering leader state: term=3 last-index=3\n"
                         "m2 entering follower state: term=3 leader=1\n"
                         "m3 entering follower state: term=3 leader=1\n"
                         "m1 pipelining replication: peer=2 match=3\n"
                         "m1 pipelining replication: peer=3 match=3\n");
    ck_assert_uint_eq(machine_leader(w)->id, leader->id % 3 + 1);
    end_world(w);
}
END_TEST

/* [thesis 4.2.2]: a leader that is removed leads until that is committed. */
START_TEST(removal_of_the_leader)
{
    struct world *w = a_world(3);
    struct members next;
    struct machine *leader = NULL;

    run_ms(w, 600);
    clear_transcript();
    leader = machine_leader(w);
    next = leader->shared.membership.latest;
    for (unsigned i = 0; i < next.count; i++)
        if (next.list[i].id == leader->id)
            next.list[i] = next.list[--next.count];
    ck_assert(operator_propose(leader, &next, 0));
    run_ms(w, 1000);
    expect_transcript(w, "m3 updating configuration: index=4 term=2\n"
                         "m1 updating configuration: index=4 term=2\n"
                         "m2 updating configuration: index=4 term=2\n"
                         "m3 entering follower state: term=2 leader=0\n"
                         "m3 leadership transfer: to=1 term=2\n"
                         "m1 leadership offered: from=3 term=2\n"
                         "m1 entering candidate state: term=3\n"
                         "m2 entering follower state: term=3 leader=0\n"
                         "m2 vote granted: to=1 term=3\n"
                         "m1 vote granted: from=2 term=3 tally=2\n"
                         "m1 added peer, starting replication: peer=2 next=5\n"
                         "m1 entering leader state: term=3 last-index=4\n"
                         "m2 entering follower state: term=3 leader=1\n"
                         "m1 pipelining replication: peer=2 match=4\n");
    ck_assert(leader->gone);
    end_world(w);
}
END_TEST

TEST_MAIN("transcript", first_election, a_cluster_of_one, leader_crash, partition, join_and_promotion, transfer,
          removal_of_the_leader)
