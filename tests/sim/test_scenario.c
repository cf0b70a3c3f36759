/* test_scenario.c -- faults that caused outages of real clusters. Each test states how soon raftd
 * must have a leader again, how often the leader may change, and how many writes must succeed. */
#include <stdio.h>
#include <stdlib.h>

#include "healthy.h"

/* Milliseconds until a leader of a later term than `term` has committed an entry; at most
 * `limit`. */
static uint64_t until_next_leader(struct world *w, raft_term term, uint64_t limit)
{
    uint64_t begin = w->now;

    while (w->now < begin + limit * 1000) {
        const struct machine *m = machine_leader(w);

        if (m != NULL && m->seen.term > term && raft_term_at(m->shared.raft, m->seen.commit) == m->seen.term)
            break;
        ck_assert_msg(world_step(w), "%s", w->failure);
    }
    return (w->now - begin) / 1000;
}

static struct machine *a_follower(struct world *w)
{
    return machine_leader(w) == &w->machines[0] ? &w->machines[1] : &w->machines[0];
}

static size_t writes_since(const struct world *w, size_t first, size_t *done)
{
    size_t begun = 0;

    *done = 0;
    for (size_t i = first; i < w->op_count; i++) {
        begun += w->ops[i].kind != OP_READ;
        *done += w->ops[i].kind != OP_READ && w->ops[i].outcome != OP_PENDING && w->ops[i].outcome != OP_NEVER;
    }
    return begun;
}

/* Most writes succeed, and the leader hardly changes. */
static void goes_on(struct world *w, uint64_t ms, uint64_t changes)
{
    uint64_t leaders = w->checker.leaders;
    size_t first = w->op_count;
    size_t begun = 0;
    size_t done = 0;

    run_ms(w, ms);
    begun = writes_since(w, first, &done);
    ck_assert_msg(w->checker.leaders - leaders <= changes, "%llu changes of leader",
                  (unsigned long long)(w->checker.leaders - leaders));
    ck_assert_uint_gt(begun, ms / 50);
    ck_assert_msg(done * 10 >= begun * 9, "%zu of %zu writes", done, begun);
}

/* A timeout is drawn from one to two times ELECTION_MS, and a split vote may cost another one. */
START_TEST(failover)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world *w = a_world(3, seed);
        raft_term term = machine_leader(w)->seen.term;

        machine_stop(machine_leader(w), 0);
        ck_assert_uint_le(until_next_leader(w, term, 5000), 4 * ELECTION_MS);
        world_free(w);
    }
}
END_TEST

/* Cloudflare, 2020-11-02: one member cannot reach the leader, but all others. */
START_TEST(one_link_is_cut)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = a_world(3, seed);
        unsigned a = machine_leader(w)->slot;
        unsigned b = a_follower(w)->slot;

        w->cut[a][b] = w->cut[b][a] = true;
        goes_on(w, 60000, 2);
        world_free(w);
    }
}
END_TEST

/* One direction of a link is cut: a follower receives nothing from the leader, or the leader
 * nothing from a follower. */
START_TEST(one_direction_is_cut)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct world *w = a_world(3, seed);
        unsigned a = machine_leader(w)->slot;
        unsigned b = a_follower(w)->slot;

        if (seed % 2 == 0)
            w->cut[a][b] = true;
        else
            w->cut[b][a] = true;
        goes_on(w, 20000, 2);
        world_free(w);
    }
}
END_TEST

/* Two halves of five that share one member. */
START_TEST(a_bridge_between_halves)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = a_world(5, seed);
        uint64_t leaders = w->checker.leaders;

        for (unsigned i = 0; i < 5; i++)
            for (unsigned j = 0; j < 5; j++)
                w->cut[i][j] = (i < 2 && j > 2) || (j < 2 && i > 2);
        run_ms(w, 20000);
        ck_assert_uint_le(w->checker.leaders - leaders, 3);
        ck_assert_ptr_nonnull(machine_leader(w));
        world_free(w);
    }
}
END_TEST

/* hashicorp/raft#503: the disk of the leader hangs while its heartbeats go on. */
START_TEST(the_leaders_disk_hangs)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = machine_leader(w);

        m->disk_hangs = 60000000;
        while (m->disk_hangs != 0)
            ck_assert(world_step(w));
        ck_assert_uint_le(until_next_leader(w, m->seen.term, 20000), 8 * ELECTION_MS);
        world_free(w);
    }
}
END_TEST

static void delay_store(struct world *w, struct machine *m, uint64_t *delay)
{
    *delay = 60000000;
    while (m->store_hangs != 0 || m->long_entry != 0)
        ck_assert(world_step(w));
}

/* The log works, so the core notices nothing. The member recovers when its store does. */
START_TEST(the_leaders_store_hangs)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = machine_leader(w);
        uint64_t took_ms = 0;

        delay_store(w, m, &m->store_hangs);
        took_ms = until_next_leader(w, m->seen.term, 20000);
        ck_assert_uint_ge(took_ms, STALL_MS);
        ck_assert_uint_le(took_ms, STALL_MS + 2 * STALL_POLL_MS);
        ck_assert(stall_is_noticed(&m->shared));
        w->silent = true;
        run_ms(w, 60000);
        ck_assert(!stall_is_noticed(&m->shared));
        world_free(w);
    }
}
END_TEST

/* Stalled members must not pass the lead around among themselves. */
START_TEST(all_stores_but_one_hang)
{
    for (unsigned sound = 0; sound < 5; sound++) {
        struct world *w = a_world(5, 1);
        struct machine *leader = machine_leader(w);
        const uint64_t leaders = w->checker.leaders;

        for (unsigned i = 0; i < 5; i++)
            if (i != sound && i != leader->slot)
                delay_store(w, &w->machines[i], &w->machines[i].store_hangs);
        run_ms(w, 1000);
        if (sound != leader->slot) {
            delay_store(w, leader, &leader->store_hangs);
            until_next_leader(w, leader->seen.term, STALL_MS + 5000);
            ck_assert_uint_eq(w->checker.leaders, leaders + 1);
        }
        ck_assert_ptr_eq(machine_leader(w), &w->machines[sound]);
        world_free(w);
    }
}
END_TEST

START_TEST(a_long_entry_is_no_stall)
{
    struct world *w = a_world(3, 1);
    struct machine *m = machine_leader(w);

    delay_store(w, m, &m->long_entry);
    run_ms(w, 3 * (uint64_t)STALL_MS);
    ck_assert(!stall_is_noticed(&m->shared));
    ck_assert_ptr_eq(machine_leader(w), m);
    world_free(w);
}
END_TEST

/* dqlite#589, etcd#14497: a leader without disk space transfers leadership to a member that has
 * some, and follows when it has space again. */
START_TEST(the_leaders_disk_is_full)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = machine_leader(w);

        m->disk_full = true;
        ck_assert_uint_le(until_next_leader(w, m->seen.term, 20000), 2000);
        goes_on(w, 10000, 0);
        m->disk_full = false;
        run_ms(w, 3000);
        ck_assert_uint_ge(m->seen.applied + 20, machine_leader(w)->seen.applied);
        world_free(w);
    }
}
END_TEST

/* If no member has space, the leader stays, and continues when there is space again. */
START_TEST(all_disks_are_full)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        uint64_t leaders = w->checker.leaders;

        for (unsigned i = 0; i < 3; i++)
            w->machines[i].disk_full = true;
        run_ms(w, 10000);
        ck_assert_uint_le(w->checker.leaders - leaders, 2);
        for (unsigned i = 0; i < 3; i++)
            w->machines[i].disk_full = false;
        run_ms(w, 3000);
        goes_on(w, 5000, 1);
        world_free(w);
    }
}
END_TEST

/* With one of three members stopped, the vote of a member without disk space is needed. */
START_TEST(a_full_member_votes)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = machine_leader(w);

        a_follower(w)->disk_full = true;
        run_ms(w, 2000);
        machine_stop(m, 0);
        run_ms(w, 3000);
        ck_assert_ptr_nonnull(machine_leader(w)); /* though it has no space for what is committed */
        world_free(w);
    }
}
END_TEST

/* hashicorp/raft#697, #704: a log that reaches beyond the snapshot and contradicts it is replaced,
 * by one transfer or two. */
START_TEST(a_log_that_contradicts_the_store)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = machine_leader(w);
        raft_index last = 0;

        for (unsigned i = 0; i < 3; i++) {
            w->machines[i].shared.log.max_entries = 20;
            w->config.chunk = w->machines[i].shared.snapshot.chunk_size = 100;
        }
        fault_partition(w, 1u << m->slot);
        for (unsigned i = 0; i < 1000; i++) {
            struct entry *e = entry_new(RAFT_NOOP, 0);

            entry_finish(e);
            ck_assert_uint_ne(shared_propose(&m->shared, machine_ms(m), e, NULL), 0);
        }
        machine_touched(m);
        last = m->seen.last;
        run_ms(w, 3000);
        /* the entries that they had in common are compacted */
        ck_assert_uint_gt(machine_leader(w)->seen.base.index, last - 1000);
        ck_assert_uint_lt(machine_leader(w)->seen.last, last);
        w->installs = 0;
        net_heal(w);
        run_ms(w, 5000);
        ck_assert_uint_ge(w->installs, 1);
        ck_assert_uint_le(w->installs, 2);
        ck_assert_uint_ge(m->seen.applied + 20, machine_leader(w)->seen.applied);
        world_free(w);
    }
}
END_TEST

/* etcd#7617: slow syncs at all members cause no elections. */
START_TEST(all_disks_are_slow)
{
    struct world *w = a_world(3, 1);
    uint64_t leaders = w->checker.leaders;

    w->config.sync_min = 60000;
    w->config.sync_max = 120000;
    run_ms(w, 60000);
    ck_assert_uint_le(w->checker.leaders - leaders, 1);
    world_free(w);
}
END_TEST

/* Thesis 9.6: a member that was stopped for long comes back without deposing the leader, and soon
 * follows. */
START_TEST(a_member_returns)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = a_follower(w);
        uint64_t leaders = w->checker.leaders;

        fault_partition(w, 1u << m->slot);
        run_ms(w, 20000);
        net_heal(w);
        run_ms(w, 3 * ELECTION_MS + 2000); /* the time that TCP needs to notice it included */
        ck_assert_uint_eq(w->checker.leaders, leaders);
        ck_assert_uint_eq(m->seen.leader, machine_leader(w)->id);
        ck_assert_uint_ge(m->seen.applied + 20, machine_leader(w)->seen.applied);
        world_free(w);
    }
}
END_TEST

/* The copy is from before the member's first commit of its store, and lacks some entries or all but
 * the first. Messages are repeated and reordered. */
START_TEST(a_follower_from_an_old_copy_ends_and_is_replaced)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world *w = a_world(seed % 2 == 0 ? 3 : 5, seed);
        struct machine *leader = machine_leader(w), *old = a_follower(w);
        const raft_term term = leader->seen.term;
        struct raft_progress progress;

        w->config.stream = false;
        w->config.duplicate = 200;
        machine_stop(old, 0);
        run_ms(w, 500);
        ck_assert(raft_progress(leader->shared.raft, machine_ms(leader), old->id, &progress));
        disk_log_set_back(&old->log, seed % 4 < 2 ? progress.match - 1 : 1);
        disk_store_clear(&old->kv);
        machine_start(old);
        run_ms(w, 2 * ELECTION_MS);
        ck_assert(old->gone);
        ck_assert_uint_lt(old->log.last, progress.match);
        ck_assert(peer_is_old_copy(&leader->shared, old->id));

        operator_lose_disk(w, old);
        goes_on(w, 3000, 0);
        ck_assert_uint_eq(leader->seen.term, term);
        ck_assert_ptr_null(membership_find(&leader->shared.membership, old->id));
        ck_assert_uint_eq(member_voters(&leader->shared.membership.latest), w->config.voters);
        world_free(w);
    }
}
END_TEST

/* hashicorp/raft#524, logcabin#205: a member that was removed while it was isolated disturbs
 * nobody, and is told of its removal. */
START_TEST(a_removed_member_disturbs_nobody)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = a_follower(w);
        struct members next = machine_leader(w)->shared.membership.latest;
        uint64_t leaders = w->checker.leaders;

        fault_partition(w, 1u << m->slot);
        for (unsigned i = 0; i < next.count; i++)
            if (next.list[i].id == m->id)
                next.list[i] = next.list[--next.count];
        ck_assert(operator_propose(machine_leader(w), &next, 0));
        run_ms(w, 5000);
        net_heal(w);
        run_ms(w, 5000);
        ck_assert_uint_eq(w->checker.leaders, leaders);
        ck_assert(m->gone);
        world_free(w);
    }
}
END_TEST

/* logcabin#202: an isolated leader does not let its clients wait for ever. */
START_TEST(an_isolated_leader_steps_down)
{
    struct world *w = a_world(3, 1);
    struct machine *m = machine_leader(w);

    fault_partition(w, 1u << m->slot);
    run_ms(w, 3 * ELECTION_MS);
    ck_assert_int_ne(m->seen.role, RAFT_LEADER);
    ck_assert_uint_eq(m->seen.leader, 0);
    world_free(w);
}
END_TEST

/* Both of two members are needed for a quorum, so the one that moved must be found by the other. */
START_TEST(one_of_two_members_moves)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct world *w = a_world(2, seed);
        struct machine *m = seed % 2 == 0 ? machine_leader(w) : a_follower(w);

        machine_stop(m, 0);
        m->port += 100;
        snprintf(m->peer, sizeof m->peer, "sim:%u", m->port);
        run_ms(w, 1000);
        machine_start(m);
        run_ms(w, 3000);
        ck_assert_ptr_nonnull(machine_leader(w));
        ck_assert_str_eq(members_by_id(&machine_leader(w)->shared.membership.latest, m->id)->peer, m->peer);
        world_free(w);
    }
}
END_TEST

/* A new member first gets old configurations, with an address that its leader does not have any
 * more. */
START_TEST(a_member_joins_a_leader_that_moved)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct world *w = a_world(1, seed);
        struct machine *m = &w->machines[0];
        struct machine *joiner = NULL;
        struct members next;

        while (m->seen.last <= 2 * RAFT_APPEND_MAX) /* the new address is not in the first append */
            run_ms(w, 1000);
        machine_stop(m, 0);
        m->port += 100;
        snprintf(m->peer, sizeof m->peer, "sim:%u", m->port);
        machine_start(m);
        run_ms(w, 1000);
        next = m->shared.membership.latest;
        ck_assert_str_eq(next.list[0].peer, m->peer);
        joiner = machine_add(w);
        machine_describe(joiner, &next.list[next.count++]);
        ck_assert(operator_propose(m, &next, joiner->slot + 1));
        run_ms(w, 3000);
        ck_assert_int_eq(members_by_id(&m->shared.membership.latest, joiner->id)->role, RAFT_VOTER);
        ck_assert_uint_eq(joiner->seen.leader, m->id);
        world_free(w);
    }
}
END_TEST

/* Adds a member and waits until it has its vote. */
static struct machine *grow(struct world *w)
{
    struct machine *leader = machine_leader(w), *joiner = machine_add(w);
    struct members next = leader->shared.membership.latest;

    machine_describe(joiner, &next.list[next.count++]);
    ck_assert(operator_propose(leader, &next, joiner->slot + 1));
    run_ms(w, 3000);
    ck_assert_int_eq(members_by_id(&machine_leader(w)->shared.membership.latest, joiner->id)->role, RAFT_VOTER);
    return joiner;
}

/* While a member is stopped, all members that it knows are removed but one, which does not lead.
 * Then it moves. It can tell its new address to the one that stayed, which names the others. */
START_TEST(a_member_that_moved_finds_an_unknown_leader)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *first = machine_leader(w), *away = a_follower(w), *leader = NULL;
        struct machine *stays = &w->machines[3 - first->slot - away->slot];
        struct members next;

        machine_stop(away, 0);
        grow(w);
        grow(w);
        while (machine_leader(w) == NULL || machine_leader(w) == first || machine_leader(w) == stays) {
            raft_transfer(machine_leader(w)->shared.raft, machine_ms(machine_leader(w)), w->machines[3].id);
            machine_touched(machine_leader(w));
            run_ms(w, 1000);
        }
        leader = machine_leader(w);
        next = leader->shared.membership.latest;
        members_remove(&next, first->id, 0);
        ck_assert(operator_propose(leader, &next, 0));
        run_ms(w, 2000);
        ck_assert(first->gone);
        ck_assert_ptr_eq(machine_leader(w), leader);
        away->port += 100;
        snprintf(away->peer, sizeof away->peer, "sim:%u", away->port);
        machine_start(away);
        run_ms(w, 5000);
        leader = machine_leader(w);
        ck_assert_ptr_nonnull(leader);
        ck_assert_str_eq(members_by_id(&leader->shared.membership.latest, away->id)->peer, away->peer);
        ck_assert_uint_eq(away->seen.leader, leader->id);
        ck_assert_uint_ge(away->seen.applied + 20, leader->seen.applied);
        world_free(w);
    }
}
END_TEST

/* A leader stops in the middle of a restore: no client sees any of it, the next leader abandons it,
 * and the next restore succeeds. */
START_TEST(a_restore_ends_with_its_leader)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *w = a_world(3, seed);
        const struct machine *leader = machine_leader(w);
        size_t first = 0, done = 0;

        w->config.restores = 1000;
        while (leader->shared.store.restoring == 0)
            ck_assert_msg(world_step(w), "%s", w->failure);
        w->config.restores = 0;
        machine_stop(machine_leader(w), 0);
        run_ms(w, 5000);
        ck_assert_uint_eq(machine_leader(w)->shared.store.restoring, 0);
        first = w->op_count;
        w->config.restores = 1000;
        run_ms(w, 5000);
        ck_assert_uint_gt(writes_since(w, first, &done), 0);
        ck_assert_uint_gt(done, 0);
        world_free(w);
    }
}
END_TEST

/* The leader jumps, and is cut off before others know of the commit. Its successor appends a no-op
 * of a later term, and loses the third member. The two that are left must go on, although one has
 * no place for that no-op. */
START_TEST(a_member_that_has_bumped_meets_a_later_term)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct sim_config config;
        struct world *w = NULL;
        struct machine *first = NULL, *second = NULL;

        config_default(&config, seed);
        config.bumps = 1;
        w = world_new(&config);
        run_ms(w, 2000);
        first = machine_leader(w);
        w->config.restores = 1000;
        while (w->tally.bumps == 0)
            ck_assert_msg(world_step(w), "%s", w->failure);
        w->config.restores = 0;
        fault_partition(w, 1u << first->slot);
        while (second == NULL || second == first || raft_wants_noop(second->shared.raft)) {
            ck_assert_msg(world_step(w), "%s", w->failure);
            second = machine_leader(w);
        }
        machine_stop(&w->machines[3 - first->slot - second->slot], 0);
        ck_assert_uint_gt(first->seen.applied, RAFT_BUMP_MIN);
        ck_assert_uint_lt(second->seen.applied, RAFT_BUMP_MIN);
        net_heal(w);
        run_ms(w, 5000);
        ck_assert_uint_gt(second->seen.applied, RAFT_BUMP_MIN);
        ck_assert_uint_eq(w->installs, 0);
        goes_on(w, 2000, 0);
        world_free(w);
    }
}
END_TEST

/* The leader is quarantined before its revision bump, and one follower has made it. The other one
 * needs a snapshot, so it cannot take over, but its responses keep the leader in office. */
START_TEST(a_leader_that_cannot_bump_hands_over)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct sim_config config;
        struct world *w = NULL;
        struct machine *leader = NULL, *behind = NULL, *ahead = NULL;

        config_default(&config, seed);
        config.bumps = 1;
        w = world_new(&config);
        run_ms(w, 2000);
        leader = machine_leader(w);
        behind = a_follower(w);
        ahead = &w->machines[3 - leader->slot - behind->slot];
        leader->shared.log.max_entries = 20;
        fault_partition(w, 1u << behind->slot);
        run_ms(w, 3000);
        w->config.restores = 1000;
        while (!revision_bump_is_next(&leader->shared) || leader->shared.store.deciding ||
               leader->shared.store.may_decide)
            ck_assert_msg(world_step(w), "%s", w->failure);
        w->config.restores = 0;
        leader->shared.store.deciding = true; /* the applier waits */
        net_heal(w);
        while (ahead->seen.applied < RAFT_BUMP_MIN)
            ck_assert_msg(world_step(w), "%s", w->failure);
        run_ms(w, 2 * ELECTION_MS);
        ck_assert_ptr_eq(machine_leader(w), leader);
        ck_assert(revision_bump_is_pending(&leader->shared));
        integrity_quarantine(&leader->shared, "for this test");
        leader->shared.store.deciding = false;
        run_ms(w, 10000);
        ck_assert_uint_gt(leader->seen.applied, RAFT_BUMP_MIN);
        ck_assert_uint_gt(behind->seen.applied, RAFT_BUMP_MIN);
        goes_on(w, 2000, 0);
        world_free(w);
    }
}
END_TEST

/* A member is quarantined, and its snapshot transfer takes long, while the leader's log is
 * compacted again and again. Its own log has the entries that follow, so the transfer need not
 * start again. */
START_TEST(a_snapshot_for_a_quarantined_member_outlives_the_leaders_log)
{
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct world *w = a_world(3, seed);
        struct machine *m = a_follower(w);

        for (unsigned i = 0; i < w->machine_count; i++)
            w->machines[i].shared.log.max_entries = 20;
        m->loses_chunks = true;
        w->config.chunk = m->shared.snapshot.chunk_size = 20;
        integrity_quarantine(&m->shared, "for this test");
        run_ms(w, 10000);
        m->loses_chunks = false;
        run_ms(w, 5000);
        ck_assert(!m->shared.integrity.quarantined);
        ck_assert_uint_eq(m->snapshots_begun, 1);
        world_free(w);
    }
}
END_TEST

#define HOUR_MS UINT64_C(3600000)

/* Returns the time without a leader, in milliseconds. In even hours all members restart. */
static uint64_t change_leader(struct world *w, unsigned hour)
{
    struct machine *leader = machine_leader(w);
    const raft_term term = leader->seen.term;

    for (unsigned i = 0; i < w->machine_count; i++) {
        if (hour % 2 != 0 && &w->machines[i] != leader)
            continue;
        machine_stop(&w->machines[i], 0);
        machine_start(&w->machines[i]);
    }
    return until_next_leader(w, term, HOUR_MS);
}

/* With raftd's own period. Elections are slow, so that there are fewer heartbeats. */
START_TEST(a_key_of_30_hours_ends_although_the_leader_changes_hourly)
{
    struct command set = {.op = COMMAND_SET_TTL, .key = key_name(0), .ttl_ms = 30 * HOUR_MS};
    struct sim_config config;
    struct machine *m = NULL;
    struct world *w = NULL;
    uint64_t earliest_ms = 0, latest_ms = 0;

    config_default(&config, 1);
    config.clients = 0;
    config.election_ms = 120000;
    config.heartbeat_ms = 30000;
    w = world_new(&config);
    w->healed = true; /* so the expirer is never slow */
    run_ms(w, 10 * config.election_ms);
    m = machine_leader(w);
    set.value = value_bytes(w, 1);
    shared_propose(&m->shared, machine_ms(m), envelopes_entry(&m->shared.envelopes, &set), NULL);
    machine_touched(m);
    earliest_ms = w->now / 1000 + set.ttl_ms;
    latest_ms = earliest_ms + 1000;
    for (unsigned hour = 1; hour < 30; hour++) {
        run_ms(w, HOUR_MS);
        latest_ms += change_leader(w, hour) + ELAPSED_PERIOD_MS;
    }
    while (keys_unexpired(w) != NULL && w->now / 1000 <= latest_ms)
        ck_assert_msg(world_step(w), "%s", w->failure);
    ck_assert_uint_ge(w->now / 1000, earliest_ms);
    ck_assert_uint_le(w->now / 1000, latest_ms);
    ck_assert_uint_eq(w->tally.long_expiries, 1);
    world_free(w);
}
END_TEST

static void set_a_key(struct world *w, uint64_t value)
{
    const struct command set = {.op = COMMAND_SET, .key = key_name(0), .value = value_bytes(w, value)};
    struct machine *m = machine_leader(w);

    shared_propose(&m->shared, machine_ms(m), envelopes_entry(&m->shared.envelopes, &set), NULL);
    machine_touched(m);
    run_ms(w, 1000);
}

START_TEST(the_history_waits_ten_minutes_for_a_full_follower)
{
    struct sim_config config;

    config_default(&config, 1);
    config.clients = 0;
    config.election_ms = 2000;
    config.heartbeat_ms = 500;
    struct world *w = world_new(&config);
    w->healed = true;
    run_ms(w, 20 * config.election_ms);
    const struct metadata *leaders = &machine_leader(w)->shared.store.metadata;
    struct machine *full = a_follower(w);
    const raft_index compact_revision = leaders->compact_revision;

    set_a_key(w, 1);
    full->disk_full = true;
    for (unsigned minute = 0; minute < 9; minute++) {
        set_a_key(w, 2 + minute);
        run_ms(w, 65000);
    }
    ck_assert_uint_eq(leaders->compact_revision, compact_revision);
    run_ms(w, 12000);
    ck_assert_uint_gt(leaders->compact_revision, compact_revision);
    ck_assert_uint_gt(leaders->kept.bytes, 0);

    full->disk_full = false;
    run_ms(w, 20000);
    ck_assert_uint_eq(full->shared.store.metadata.compact_revision, leaders->compact_revision);
    ck_assert_uint_eq(full->shared.store.applied, machine_leader(w)->shared.store.applied);
    world_free(w);
}
END_TEST

TEST_MAIN("scenario", failover, one_link_is_cut, one_direction_is_cut, a_bridge_between_halves, the_leaders_disk_hangs,
          the_leaders_store_hangs, all_stores_but_one_hang, a_long_entry_is_no_stall, the_leaders_disk_is_full,
          all_disks_are_full, a_full_member_votes, a_log_that_contradicts_the_store, all_disks_are_slow,
          a_member_returns, a_follower_from_an_old_copy_ends_and_is_replaced, a_removed_member_disturbs_nobody,
          an_isolated_leader_steps_down, one_of_two_members_moves, a_member_joins_a_leader_that_moved,
          a_member_that_moved_finds_an_unknown_leader, a_restore_ends_with_its_leader,
          a_member_that_has_bumped_meets_a_later_term, a_leader_that_cannot_bump_hands_over,
          a_snapshot_for_a_quarantined_member_outlives_the_leaders_log,
          a_key_of_30_hours_ends_although_the_leader_changes_hourly, the_history_waits_ten_minutes_for_a_full_follower)
