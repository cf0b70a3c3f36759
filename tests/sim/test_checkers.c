/* test_checkers.c -- each checker gets a broken state, which it must report, and a correct one,
 * which it must accept. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "sim.h"
#include "wire/txn.h"

/* Three members, idle, with a leader and some entries on their disks. */
static struct world *a_world(void)
{
    struct sim_config config;
    struct world *w = NULL;

    config_draw(&config, 1);
    config.voters = 3;
    config.learners = config.places = 0;
    config.faults = 0;
    config.loss = config.duplicate = config.straggle = 0;
    config.slow_sync = config.slow_wakeup = 0;
    config.log_max = 0;
    config.log_bytes = SIM_LOG_BYTES;
    w = world_new(&config);
    world_run_for(w, 3000000);
    ck_assert(!w->failed);
    ck_assert_ptr_nonnull(machine_leader(w));
    ck_assert_uint_gt(w->checker.committed, 3);
    return w;
}

static void objects(struct world *w, const char *check)
{
    ck_assert_msg(w->failed, "no check objects, not even \"%s\"", check);
    ck_assert_str_eq(w->failed_check, check);
    world_free(w);
}

static struct machine *a_follower(struct world *w)
{
    return machine_leader(w) == &w->machines[0] ? &w->machines[1] : &w->machines[0];
}

/* A follower that voted for the leader: there is one, because a leader needs a majority. */
static struct machine *a_supporter(struct world *w)
{
    const struct machine *leader = machine_leader(w);
    unsigned i = 0;

    while (&w->machines[i] == leader || w->machines[i].log.hard.vote != leader->id)
        ck_assert_uint_lt(++i, w->machine_count);
    return &w->machines[i];
}

static struct raft_message a_message(const struct machine *m, enum raft_message_type type)
{
    return (struct raft_message){
        .type = type, .from = m->id, .to = machine_leader(m->world)->id, .term = m->log.hard.term};
}

static struct entry *an_entry(raft_index index, raft_term term)
{
    struct entry *e = entry_new(RAFT_NOOP, 0);

    entry_finish(e);
    entry_stamp(e, (struct raft_pos){index, term});
    return e;
}

static void write_entry(struct machine *m, raft_index index, raft_term term)
{
    struct entry *e = an_entry(index, term);
    struct log_write write = {.hard = m->log.hard, .first = index, .last = index, .entries = &e};

    if (write.hard.term < term)
        write.hard = (struct raft_hard_state){term, 0};
    check_log_write(&m->log, &write);
    entry_unref(e);
}

/* ---- hard state ---- */

START_TEST(a_term_that_decreases)
{
    struct world *w = a_world();
    struct log_write write = {.hard = {0, 0}, .first = 1, .last = 0};

    check_log_write(&w->machines[0].log, &write);
    objects(w, "term");
}
END_TEST

START_TEST(two_votes_in_a_term)
{
    struct world *w = a_world();
    struct log_store *s = &w->machines[0].log;
    struct log_write write = {.hard = {s->hard.term + 1, 2}, .first = 1, .last = 0};

    check_log_write(s, &write);
    s->hard = write.hard;
    check_log_write(s, &write); /* the same again is allowed */
    ck_assert(!w->failed);
    write.hard.vote = 3;
    check_log_write(s, &write);
    objects(w, "vote");
}
END_TEST

/* ---- log ---- */

START_TEST(a_committed_entry_that_is_lost)
{
    struct world *w = a_world();

    write_entry(&w->machines[0], w->checker.committed - 1, w->machines[0].log.hard.term + 1);
    objects(w, "leader completeness");
}
END_TEST

START_TEST(two_entries_of_one_index_and_term)
{
    struct world *w = a_world();
    struct machine *m = machine_leader(w);
    struct log_store *s = &m->log;
    struct entry *e = entry_new(RAFT_COMMAND, 1);
    struct log_write write = {.hard = s->hard, .first = s->last + 1, .last = s->last + 1, .entries = &e};
    raft_index index = s->last + 1;

    write_entry(m, index, s->hard.term);
    entry_payload_buffer(e)[0] = 1;
    entry_finish(e);
    entry_stamp(e, (struct raft_pos){index, s->hard.term});
    ck_assert(!w->failed);
    check_log_write(s, &write);
    entry_unref(e);
    objects(w, "log matching");
}
END_TEST

START_TEST(a_hole_in_the_log)
{
    struct world *w = a_world();

    write_entry(&w->machines[0], w->machines[0].log.last + 2, w->machines[0].log.hard.term);
    objects(w, "log");
}
END_TEST

START_TEST(two_reconfigurations_at_once)
{
    struct world *w = a_world();
    struct machine *m = machine_leader(w);
    struct members next = m->shared.membership.latest;
    struct entry *entries[2];
    struct log_write write = {
        .hard = m->log.hard, .first = m->log.last + 1, .last = m->log.last + 2, .entries = entries};

    next.list[0].role = RAFT_LEARNER;
    for (unsigned i = 0; i < 2; i++) {
        entries[i] = members_entry(&next, FORMAT_OLDEST);
        entry_stamp(entries[i], (struct raft_pos){m->log.last + 1 + i, m->log.hard.term});
    }
    check_log_write(&m->log, &write);
    entry_unref(entries[0]);
    entry_unref(entries[1]);
    objects(w, "one change");
}
END_TEST

/* ---- leaders and commit ---- */

START_TEST(two_leaders_in_a_term)
{
    struct world *w = a_world();
    struct machine *m = a_follower(w);
    struct raft_status now = m->seen;

    now.role = RAFT_LEADER;
    check_leads(m, &now);
    objects(w, "election safety");
}
END_TEST

START_TEST(a_leader_without_votes)
{
    struct world *w = a_world();
    struct machine *m = a_follower(w);
    struct raft_status now = m->seen;

    now.role = RAFT_LEADER;
    now.term += 5;
    check_leads(m, &now);
    objects(w, "election safety");
}
END_TEST

START_TEST(a_commit_without_a_quorum)
{
    struct world *w = a_world();
    struct machine *m = machine_leader(w);
    struct raft_status now = m->seen;

    for (unsigned i = 0; i < 3; i++)
        if (&w->machines[i] != m)
            disk_log_clear(&w->machines[i].log);
    w->checker.committed = now.commit - 1;
    check_commit(m, &now, &now);
    objects(w, "durability");
}
END_TEST

START_TEST(a_commit_that_no_leader_made)
{
    struct world *w = a_world();
    struct machine *m = a_follower(w);
    struct raft_status now = m->seen;

    w->checker.committed = now.commit - 1;
    check_commit(m, &now, &now);
    objects(w, "commit");
}
END_TEST

/* ---- durability before acknowledgement ---- */

START_TEST(a_message_in_a_term_not_on_disk)
{
    struct world *w = a_world();
    struct raft_message out = a_message(a_follower(w), RAFT_APPEND_ENTRIES_RESPONSE);

    check_message(a_follower(w), &out);
    ck_assert(!w->failed);
    out.term++;
    check_message(a_follower(w), &out);
    objects(w, "durability");
}
END_TEST

START_TEST(a_vote_not_on_disk)
{
    struct world *w = a_world();
    struct machine *m = a_supporter(w);
    struct raft_message out = a_message(m, RAFT_REQUEST_VOTE_RESPONSE);

    out.vote_response.granted = true;
    check_message(m, &out);
    ck_assert(!w->failed);
    out.to = m->id;
    check_message(m, &out);
    objects(w, "durability");
}
END_TEST

START_TEST(an_acknowledgement_ahead_of_the_disk)
{
    struct world *w = a_world();
    struct machine *m = a_follower(w);
    struct raft_message out = a_message(m, RAFT_APPEND_ENTRIES_RESPONSE);

    out.append_response.ok = true;
    out.append_response.index = m->log.last + 1;
    check_message(m, &out);
    objects(w, "durability");
}
END_TEST

/* ---- the store ---- */

START_TEST(an_entry_applied_that_is_not_committed)
{
    struct world *w = a_world();
    struct kv_store *s = &w->machines[0].kv;
    struct entry *e = NULL;

    s->now.applied.index = w->checker.committed;
    e = an_entry(w->checker.committed + 1, 1);
    check_apply(s, &e, 1);
    entry_unref(e);
    objects(w, "apply");
}
END_TEST

START_TEST(an_entry_applied_twice)
{
    struct world *w = a_world();
    struct kv_store *s = &w->machines[0].kv;
    struct entry *e = an_entry(s->now.applied.index, s->now.applied.term);

    check_apply(s, &e, 1);
    entry_unref(e);
    objects(w, "apply");
}
END_TEST

START_TEST(another_entry_applied_than_committed)
{
    struct world *w = a_world();
    struct entry *e = an_entry(w->checker.committed, 4711);

    check_applied(&w->machines[0].kv, e);
    entry_unref(e);
    objects(w, "state machine safety");
}
END_TEST

START_TEST(a_store_that_differs)
{
    struct world *w = a_world();
    struct kv_store *s = &machine_leader(w)->kv;
    raft_index index = s->now.applied.index;
    struct entry *e = s->machine->log.entries[index - 1].entry;

    check_applied(s, e);
    ck_assert(!w->failed);
    s->now.hash += 2;
    check_applied(s, e);
    objects(w, "state machine safety");
}
END_TEST

START_TEST(an_installed_snapshot_that_differs)
{
    struct world *w = a_world();
    struct kv_store *s = &machine_leader(w)->kv;

    check_installed(s);
    ck_assert(!w->failed);
    s->committed.hash += 2;
    check_installed(s);
    objects(w, "state machine safety");
}
END_TEST

START_TEST(a_correct_store_replaced_by_a_corrupt_one)
{
    struct world *w = a_world();
    struct machine *leader = machine_leader(w);
    const struct machine *m = &w->machines[leader->slot == 0];
    struct hash_mismatch v = {.yours = leader->shared.integrity.last, .ours = leader->shared.integrity.last.hash};

    check_mismatch(m, leader, &v);
    ck_assert(!w->failed);
    leader->kv.now.wrong = 1; /* the hash in the mismatch is older than the corruption */
    check_mismatch(m, leader, &v);
    ck_assert(!w->failed);
    v.ours++;
    check_mismatch(m, leader, &v);
    objects(w, "integrity");
}
END_TEST

/* If a power cut brings the older state back, the log overwrites its wrong record again. */
START_TEST(a_store_that_stays_corrupt)
{
    struct world *w = a_world();
    struct kv_store *s = &a_follower(w)->kv;

    ck_assert_uint_gt(s->undo_count, 0);
    s->undo[0].wrong = 1;
    ck_assert_pstr_eq(world_unconverged(w), NULL);
    s->committed.wrong = 1;
    ck_assert_pstr_eq(world_unconverged(w), "a member's store is corrupt or quarantined");
    world_free(w);
}
END_TEST

START_TEST(a_log_that_is_reset_ahead_of_the_store)
{
    struct world *w = a_world();
    struct log_store *s = &machine_leader(w)->log;
    struct raft_pos applied = s->machine->kv.committed.applied;
    struct log_write write = {.hard = s->hard, .reset = true, .base = applied};

    write.first = applied.index + 2;
    write.last = applied.index + 1;
    write.base.index++;
    check_log_write(s, &write);
    objects(w, "log");
}
END_TEST

/* ---- clients ---- */

static struct op an_op(enum op_kind kind, uint64_t value, uint64_t invoked, uint64_t returned)
{
    return (struct op){.kind = kind, .outcome = OP_OK, .value = value, .invoked = invoked, .returned = returned};
}

static bool explained(struct op *ops, unsigned count)
{
    const struct op *all[8];

    for (unsigned i = 0; i < count; i++)
        all[i] = &ops[i];
    return linearizable(all, count);
}

START_TEST(a_read_of_an_overwritten_value)
{
    struct op ops[] = {an_op(OP_SET, 1, 0, 10), an_op(OP_SET, 2, 20, 30), an_op(OP_READ, 1, 40, 50)};

    ops[1].existed = true;
    ck_assert(!explained(ops, 3));
    ops[2].value = 2;
    ck_assert(explained(ops, 3));
}
END_TEST

START_TEST(reads_that_go_back)
{
    struct op ops[] = {an_op(OP_SET, 1, 0, 100), an_op(OP_READ, 1, 10, 20), an_op(OP_READ, 0, 30, 40)};

    ck_assert(!explained(ops, 3));
    ops[2].invoked = 15; /* at the same time: either may be first */
    ck_assert(explained(ops, 3));
}
END_TEST

START_TEST(an_unknown_write_may_come_late_or_never)
{
    struct op ops[] = {an_op(OP_SET, 1, 0, SIM_NEVER), an_op(OP_READ, 0, 10, 20), an_op(OP_READ, 1, 30, 40)};

    ops[0].outcome = OP_PENDING;
    ck_assert(explained(ops, 3));
    ops[2].value = 0;
    ck_assert(explained(ops, 3));
    ops[1].value = 1;
    ck_assert(!explained(ops, 3));
}
END_TEST

START_TEST(a_condition_that_cannot_have_held)
{
    struct op ops[] = {an_op(OP_SET, 1, 0, 10), an_op(OP_SET, 2, 20, 30), an_op(OP_SET_IF, 3, 40, 50)};

    ops[1].existed = true;
    ops[2].expected_value = 1;
    ck_assert(!explained(ops, 3));
    ops[2].outcome = OP_FAILED;
    ck_assert(explained(ops, 3));
    ops[2].expected_value = 2;
    ck_assert(!explained(ops, 3));
}
END_TEST

START_TEST(a_delete_that_found_nothing)
{
    struct op ops[] = {an_op(OP_SET, 1, 0, 10), an_op(OP_DELETE, 0, 20, 30)};

    ck_assert(!explained(ops, 2));
    ops[1].existed = true;
    ck_assert(explained(ops, 2));
}
END_TEST

START_TEST(a_stale_read_by_index)
{
    struct world *w = a_world();
    struct key_fact *k = &w->checker.keys[0];
    struct op op = an_op(OP_READ, 0, 0, 1);
    struct version old;

    ck_assert_uint_ge(k->count, 2);
    old = k->versions[k->count - 2];
    op.compact_revision = old.since;
    check_read(w, &op, old.since, old.record);
    ck_assert(!w->failed);
    op.compact_revision = k->versions[k->count - 1].since;
    check_read(w, &op, old.since, old.record);
    objects(w, "linearizability");
}
END_TEST

START_TEST(a_lost_write_that_is_there)
{
    struct world *w = a_world();

    for (size_t i = 0; i < w->op_count; i++)
        if (w->ops[i].kind == OP_SET && w->ops[i].outcome == OP_OK)
            w->ops[i].outcome = OP_NEVER;
    check_end(w);
    objects(w, "linearizability");
}
END_TEST

/* ---- memory ---- */

START_TEST(entries_that_stay_in_memory)
{
    struct world *w = a_world();
    struct machine *m = machine_leader(w);

    check_bounds(m);
    ck_assert(!w->failed);
    m->shared.tail.bytes += TAIL_WINDOW_BYTES;
    check_bounds(m);
    objects(w, "memory");
}
END_TEST

START_TEST(abandoned_requests_that_stay_in_memory)
{
    struct world *w = a_world();
    struct machine *m = machine_leader(w);

    m->clients = 0;
    m->shared.requests.waiting = 2;
    check_bounds(m);
    objects(w, "memory");
}
END_TEST

/* ---- faults that a cluster cannot survive are not tried ---- */

/* The disk of a deposed leader has other entries at the index of a new configuration, and hangs
 * before they are overwritten. After a restart the member would not know that configuration, so it
 * must not move. */
START_TEST(a_move_of_a_member_that_would_lose_the_configuration)
{
    struct world *w = a_world();
    struct script script = {.count = 1};
    struct machine *m = machine_leader(w);
    struct members next = m->shared.membership.latest;
    unsigned port = m->port;

    fault_partition(w, 1u << m->slot);
    for (unsigned i = 0; i < 1000; i++) {
        struct entry *e = entry_new(RAFT_NOOP, 0);

        entry_finish(e);
        ck_assert_uint_ne(shared_propose(&m->shared, machine_ms(m), e, NULL), 0);
    }
    machine_touched(m);
    world_run_for(w, 3000000);
    next.list[a_follower(w)->slot].role = RAFT_LEARNER;
    next.list[a_follower(w)->slot].stays_learner = true;
    ck_assert(operator_propose(machine_leader(w), &next, 0));
    m->disk_hangs = 3000000;
    net_heal(w);
    while (m->shared.membership.latest_index < 2)
        ck_assert(world_step(w));
    ck_assert_uint_ne(disk_term_at(&m->log, m->shared.membership.latest_index), 0);

    script.faults = &(struct scripted_fault){.fault = FAULT_MOVE, .choices = {0, m->slot}};
    w->script = &script;
    fault_next(w, 1);
    ck_assert_uint_eq(m->port, port);
    world_run_for(w, 5000000);
    fault_next(w, 1);
    ck_assert_uint_ne(m->port, port);
    ck_assert_msg(!w->failed, "%s", w->failure);
    world_free(w);
}
END_TEST

/* ---- liveness ---- */

START_TEST(a_second_snapshot_from_the_same_leader)
{
    struct world *w = a_world();

    w->leaders_at_heal = w->checker.leaders;
    a_follower(w)->snapshots_begun = 1;
    check_convergence(w);
    ck_assert(!w->failed);
    a_follower(w)->snapshots_begun = 2;
    check_convergence(w);
    objects(w, "liveness");
}
END_TEST

/* A chunk that was sent before the healing does not count as a transfer after it. */
START_TEST(a_snapshot_from_before_the_healing)
{
    struct world *w = a_world();
    struct machine *m = a_follower(w);
    bool sent = false;

    integrity_quarantine(&m->shared, "for this test");
    machine_touched(m);
    while (!sent) {
        ck_assert(world_step(w));
        for (uint32_t i = 0; i < w->packet_count; i++)
            sent = sent || w->packets[i].type == FRAME_CHUNK;
    }
    ck_assert_int_eq(m->shared.snapshot.incoming.state, SNAPSHOT_IDLE);
    w->healed_at = w->now;
    while (m->shared.integrity.quarantined)
        ck_assert(world_step(w));
    ck_assert_uint_eq(m->snapshots_begun, 0);
    world_free(w);
}
END_TEST

START_TEST(a_voter_that_has_never_started)
{
    struct world *w = a_world();

    w->config.places = 1;
    a_follower(w)->place.is_added = true;
    check_places(machine_leader(w));
    ck_assert(!w->failed);
    a_follower(w)->known = false;
    check_places(machine_leader(w));
    objects(w, "place");
}
END_TEST

START_TEST(a_place_that_two_servers_get)
{
    struct world *w = a_world();
    struct machine *m = machine_add(w);

    w->healed = true; /* no server starts */
    m->place.claimant = 1000;
    place_grant(m, 1);
    place_grant(m, 1);
    ck_assert(!w->failed);
    m->place.claimant = 1001;
    place_grant(m, 1);
    objects(w, "place");
}
END_TEST

START_TEST(no_progress_after_healing)
{
    struct world *w = a_world();

    world_heal(w);
    ck_assert_ptr_nonnull(world_unconverged(w));   /* no client has had a success yet */
    fault_partition(w, w->machines[0].up ? 1 : 2); /* one may have been left stopped */
    world_run_for(w, 5000000);
    ck_assert(!w->failed);
    ck_assert_ptr_nonnull(world_unconverged(w));
    net_heal(w);
    world_run_for(w, 20000000);
    ck_assert_ptr_null(world_unconverged(w));
    world_free(w);
}
END_TEST

/* ---- transactions, expiry, watches, format upgrade ---- */

#define TTL_MS 1000u

/* Without clients: the test proposes all commands. */
static struct world *a_silent_world(uint64_t formats_behind)
{
    struct sim_config config;
    struct world *w = NULL;

    config_default(&config, 1);
    config.clients = 0;
    config.formats_behind = formats_behind;
    w = world_new(&config);
    w->healed = true; /* so the expirer is never slow */
    world_run_for(w, 2000000);
    ck_assert(!w->failed);
    return w;
}

/* Sets the keys 0 and 1 in one transaction; returns its index when all members have applied it. */
static raft_index set_two(struct world *w, uint64_t ttl_ms)
{
    struct machine *m = machine_leader(w);
    struct bytes steps;
    raft_index index = 0;

    bytes_init(&steps, 1000);
    for (unsigned key = 0; key < 2; key++)
        txn_append(&steps, &(struct txn_step){.kind = TXN_PUT,
                                              .key = key_name(key),
                                              .value = value_bytes(w, w->next_value++),
                                              .ttl_ms = ttl_ms});
    index = shared_propose(&m->shared, machine_ms(m),
                           command_entry(&(struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)}), NULL);
    bytes_clear(&steps);
    machine_touched(m);
    world_run_for(w, 200000);
    ck_assert_uint_eq(w->checker.committed, index);
    return index;
}

START_TEST(a_transaction_applied_partly)
{
    struct world *w = a_silent_world(0);
    struct machine *m = machine_leader(w);
    const struct entry *e = disk_entry_at(&m->log, set_two(w, 0));

    check_applied(&m->kv, e);
    ck_assert(!w->failed);
    m->kv.now.hash -= store_record_hash(1, &m->kv.now.records[1]);
    check_applied(&m->kv, e);
    objects(w, "all or nothing");
}
END_TEST

START_TEST(a_wrong_result)
{
    struct world *w = a_silent_world(0);
    raft_index index = set_two(w, 0);
    const struct command_result wrong[] = {
        {.outcome = COMMAND_FAILED_CONDITION, .store_revision = index, .key_revision = index},
        {.outcome = COMMAND_DONE, .store_revision = index, .key_revision = index - 1},
        {.outcome = COMMAND_DONE, .store_revision = index, .key_revision = index, .deleted = 1},
        {.outcome = COMMAND_DONE, .store_revision = index, .key_revision = index, .failed.bits = {1}},
        {.outcome = COMMAND_DONE, .store_revision = index - 1, .key_revision = index}};

    check_result(w, index,
                 &(struct command_result){.outcome = COMMAND_DONE, .store_revision = index, .key_revision = index});
    ck_assert(!w->failed);
    check_result(w, index, &wrong[_i]);
    objects(w, "result");
}
END_TEST

/* The time of key 0 is just over, and no member has noticed it. */
static struct world *a_world_with_a_key_due(void)
{
    struct world *w = a_silent_world(0);

    set_two(w, TTL_MS);
    w->now = w->checker.keys[0].versions[0].at + 1000 * TTL_MS;
    check_expiry(w, 0, machine_leader(w)->seen.term);
    ck_assert(!w->failed);
    return w;
}

static void expiry_is_early(struct world *w)
{
    ck_assert(!w->failed);
    check_expiry(w, 0, machine_leader(w)->seen.term);
    objects(w, "never early");
}

START_TEST(an_expiry_a_microsecond_early)
{
    struct world *w = a_world_with_a_key_due();

    w->now--;
    expiry_is_early(w);
}
END_TEST

START_TEST(an_expiry_soon_after_a_renewal)
{
    struct world *w = a_world_with_a_key_due();

    check_renewal(w, 0, w->checker.committed, fastest_clock(w));
    expiry_is_early(w);
}
END_TEST

START_TEST(an_expiry_soon_after_an_election)
{
    struct world *w = a_world_with_a_key_due();

    check_leads(machine_leader(w), &machine_leader(w)->seen);
    expiry_is_early(w);
}
END_TEST

START_TEST(an_expiry_of_a_key_that_stays)
{
    struct world *w = a_silent_world(0);

    set_two(w, 0);
    expiry_is_early(w);
}
END_TEST

START_TEST(a_fast_clock_may_halve_the_time)
{
    struct world *w = a_silent_world(0);

    machine_clock(machine_leader(w), 2000);
    set_two(w, TTL_MS);
    ck_assert_ptr_nonnull(keys_unexpired(w));
    world_run_for(w, 500 * TTL_MS);
    ck_assert(!w->failed);
    ck_assert_ptr_null(keys_unexpired(w));
    world_free(w);
}
END_TEST

START_TEST(a_renewal_that_succeeds_after_the_expiry)
{
    struct world *w = a_silent_world(0);
    raft_index revision = set_two(w, TTL_MS);
    uint64_t later = fastest_clock(w);

    world_run_for(w, 2000 * TTL_MS);
    /* Only its response is late. */
    check_renewal(w, 0, revision, w->checker.keys[0].versions[0].fresh);
    ck_assert(!w->failed);
    check_renewal(w, 0, revision, later);
    objects(w, "never early");
}
END_TEST

/* A new leader has found a key of an hour, which has served 30 s at least. */
static struct world *a_world_with_a_long_time(void)
{
    struct world *w = a_silent_world(0);

    set_two(w, 3600 * TTL_MS);
    world_run_for(w, 100000 * TTL_MS);
    machine_stop(machine_leader(w), 0);
    world_run_for(w, 2000 * TTL_MS);
    ck_assert_msg(!w->failed, "%s", w->failure);
    ck_assert_int_ge(w->checker.keys[0].versions[0].served_ms, ELAPSED_PERIOD_MS - 1);
    return w;
}

START_TEST(a_long_ttl_that_restarts)
{
    struct world *w = a_world_with_a_long_time();
    struct machine *m = machine_leader(w);
    uint8_t value[SIM_KEPT_MAX];
    const struct record r = store_record_show(0, &w->checker.model.records[0], value);

    ck_assert(countdowns_renew(&m->shared, machine_ms(m), m->seen.term, &r, m->seen.applied));
    check_times(m);
    objects(w, "not late");
}
END_TEST

START_TEST(a_long_time_that_has_lost_a_renewal)
{
    struct world *w = a_world_with_a_long_time();

    check_renewal(w, 0, w->checker.model.records[0].revision, fastest_clock(w));
    check_times(machine_leader(w));
    objects(w, "never early");
}
END_TEST

START_TEST(a_renewal_by_a_deposed_leader)
{
    struct world *w = a_silent_world(0);
    raft_term term = machine_leader(w)->seen.term;

    check_renewer(w, term, fastest_clock(w));
    check_renewer(w, term - 1, 0);
    ck_assert(!w->failed);
    check_renewer(w, term - 1, fastest_clock(w));
    objects(w, "never early");
}
END_TEST

/* Two revisions, A and B, with two changes each: 0 and 1, 2 and 3. The last line of each stream is
 * the first wrong one. After !, a change has a wrong value; after -, it is a deletion. R makes B
 * the end of a restore. */
static const char *const streams[] = {"00",      "01A1",    "2",   "012", "A",     "0A",   "01B",
                                      "10A32BA", "01A23B3", "0!1", "0-1", "R01A2", "R01AB"};

START_TEST(a_broken_stream)
{
    struct world *w = a_silent_world(0);
    raft_index first = set_two(w, 0);
    struct stream s = {.keys = 3};
    char before = 0;

    set_two(w, 0);
    for (const char *line = streams[_i]; *line != '\0'; before = *line++) {
        unsigned n = (unsigned)*line % 4;
        uint8_t value[SIM_KEPT_MAX];
        struct key_change change = {
            .kind = before == '-' ? KEY_DELETED : KEY_SET,
            .record = store_record_show(n % 2, &w->checker.keys[n % 2].versions[n / 2].record, value)};

        ck_assert(!w->failed);
        value[0] ^= before == '!';
        if (*line == 'R')
            w->checker.facts[first + 1] = (struct fact){.result.outcome = COMMAND_RESTORED};
        else if (*line >= 'A')
            check_revision(w, &s, first + (*line == 'B'));
        else if (*line >= '0')
            check_change(w, &s, &change);
    }
    objects(w, "changes");
}
END_TEST

START_TEST(a_watch_that_lags_or_ends_without_need)
{
    struct world *w = a_silent_world(0);
    struct machine *m = machine_leader(w);
    raft_index index = set_two(w, 0);

    w->watchers[0] = (struct watcher){.machine = m, .stream = {.keys = 1, .revision = index}};
    ck_assert(!watchers_lag(m));
    w->watchers[0].stream.revision--;
    ck_assert(watchers_lag(m));
    w->watchers[0].machine = NULL;
    change_lists_reset(&m->shared, index);
    m->shared.store.metadata.first = index;
    check_gone(m, index - 2);
    check_admission(m, index - 2, false);
    check_admission(m, index - 1, true);
    ck_assert(!w->failed);
    if (_i == 0) {
        check_gone(m, index - 1); /* the history has what follows */
    } else if (_i == 1) {
        m->shared.store.metadata.first = index + 2;
        check_gone(m, index); /* memory has */
    } else {
        check_admission(m, index - 1, false);
    }
    objects(w, "changes");
}
END_TEST

START_TEST(a_decider_that_leaves_out_changes)
{
    struct world *w = a_silent_world(0);
    struct machine *m = machine_leader(w);
    struct changes *list = change_lists_after(&m->shared, set_two(w, 0) - 1);
    struct key_change first;
    size_t first_end = 0;

    check_decided(m, list);
    ck_assert(!w->failed);
    ck_assert(changes_next(list, &first_end, &first));
    ck_assert_uint_lt(first_end, list->list.size);
    list->list.size = first_end;
    check_decided(m, list);
    changes_unref(list);
    objects(w, "changes");
}
END_TEST

START_TEST(a_format_upgrade_too_soon)
{
    struct world *w = a_silent_world(1);
    struct machine *m = machine_leader(w);

    m->shared.format_upgrade.wait_ms = 1000;
    m->shared.format_upgrade.proposed.term = m->seen.term;
    m->shared.format_upgrade.proposed.format = KV_STORE_FORMAT;
    check_format_upgrade(m);
    ck_assert(!w->failed);
    m->formats.format_upgrade.proposed.term = 0;
    if (_i == 0)
        m->shared.format_upgrade.wait_ms = 2000;
    else if (_i == 1)
        m->formats.told[a_follower(w)->slot] = FORMAT_WINDOW_MIN;
    else if (_i == 2)
        m->formats.heard[a_follower(w)->slot]--;
    else if (_i == 3)
        m->shared.format_upgrade.proposed.format = FORMAT_WINDOW_MIN;
    else if (_i == 4)
        m->formats.lacked_at[KV_STORE_FORMAT] = machine_ms(m);
    else
        m->seen.config_index = m->seen.commit + 1;
    check_format_upgrade(m);
    objects(w, "format upgrade");
}
END_TEST

/* Returns a command that sets key 0 to a compressed value in `buffer`. */
static struct command a_compressed_set(uint8_t buffer[SIM_KEPT_MAX])
{
    const struct store_record slot = {.value = 1, .form = {VALUE_COMPRESSIBLE, true}};
    const struct record r = store_record_show(0, &slot, buffer);

    return (struct command){.op = COMMAND_SET, .key = r.key, .value = r.value, .plain_size = r.plain_size};
}

/* Case 0: the entry precedes the format upgrade. Case 1: it reaches the previous release. */
START_TEST(a_compressed_entry_too_soon)
{
    struct world *w = a_silent_world(_i == 0 ? 1 : 0);
    struct machine *m = machine_leader(w);
    uint8_t value[SIM_KEPT_MAX];
    const struct command set = a_compressed_set(value);

    if (_i == 1)
        a_follower(w)->shared.self.about.store_format = FORMAT_WINDOW_MIN;
    shared_propose(&m->shared, machine_ms(m), envelopes_entry(&m->shared.envelopes, &set), NULL);
    machine_touched(m);
    world_run_for(w, 200000);
    objects(w, "format upgrade");
}
END_TEST

/* Case 0: the last byte is wrong. Case 1: it is missing. Case 2: a compressed value has lost its
 * plain size. Case 3: a client gets a compressed value. */
START_TEST(a_wrong_value)
{
    struct world *w = a_silent_world(0);
    const struct store_record slot = {.value = 1, .form = {VALUE_COMPRESSIBLE, _i >= 2}};
    uint8_t value[SIM_KEPT_MAX];
    struct record r = store_record_show(0, &slot, value);

    ck_assert(store_records_look_alike(store_record_of(&r), slot));
    ck_assert(!w->failed);
    if (_i == 0)
        value[r.value.size - 1] ^= 1;
    else if (_i == 1)
        r.value.size--;
    else if (_i == 2)
        r.plain_size = 0;
    else
        check_plain(w, &r);
    (void)store_record_of(&r);
    objects(w, "value");
}
END_TEST

START_TEST(a_bump_before_the_format_upgrade)
{
    struct world *w = a_silent_world(1);
    struct machine *m = machine_leader(w);

    w->checker.model.metadata.format = FORMAT_HISTORY; /* no member serves in that format */
    shared_propose(&m->shared, machine_ms(m),
                   envelopes_entry(&m->shared.envelopes, &(struct command){.op = COMMAND_BUMP}), NULL);
    machine_touched(m);
    world_run_for(w, 200000);
    objects(w, "format upgrade");
}
END_TEST

/* The name of a count that is still 0; NULL: none. */
static const char *add_tally(struct run_counts *sum, const struct run_counts *t)
{
    const char *missing = NULL;

#define TALLY_ADD(name) missing = (sum->name += t->name) == 0 ? #name : missing;
    SIM_TALLIES(TALLY_ADD)
#undef TALLY_ADD
    return missing;
}

/* A checker proves nothing about operations that no run has. */
START_TEST(drawn_runs_have_every_operation)
{
    struct run_counts sum = {};
    const char *missing = "";

    for (uint64_t seed = 1; seed <= 200 && missing != NULL; seed++) {
        struct sim_config config;
        struct world *w = NULL;

        config_draw(&config, seed);
        w = world_new(&config);
        world_run(w);
        missing = add_tally(&sum, &w->tally);
        world_free(w);
    }
    ck_assert_pstr_eq(missing, NULL);
}
END_TEST

static void add_key_tests(TCase *tests)
{
    tcase_add_test(tests, a_transaction_applied_partly);
    tcase_add_loop_test(tests, a_wrong_result, 0, 5);
    tcase_add_test(tests, an_expiry_a_microsecond_early);
    tcase_add_test(tests, an_expiry_soon_after_a_renewal);
    tcase_add_test(tests, an_expiry_soon_after_an_election);
    tcase_add_test(tests, an_expiry_of_a_key_that_stays);
    tcase_add_test(tests, a_fast_clock_may_halve_the_time);
    tcase_add_test(tests, a_renewal_that_succeeds_after_the_expiry);
    tcase_add_test(tests, a_long_ttl_that_restarts);
    tcase_add_test(tests, a_long_time_that_has_lost_a_renewal);
    tcase_add_test(tests, a_renewal_by_a_deposed_leader);
    tcase_add_loop_test(tests, a_broken_stream, 0, countof(streams));
    tcase_add_loop_test(tests, a_watch_that_lags_or_ends_without_need, 0, 3);
    tcase_add_test(tests, a_decider_that_leaves_out_changes);
    tcase_add_loop_test(tests, a_format_upgrade_too_soon, 0, 6);
    tcase_add_loop_test(tests, a_compressed_entry_too_soon, 0, 2);
    tcase_add_loop_test(tests, a_wrong_value, 0, 4);
    tcase_add_test(tests, a_bump_before_the_format_upgrade);
    tcase_add_test(tests, drawn_runs_have_every_operation);
}

int main(void)
{
    TCase *tests = new_cases("checkers");

    tcase_add_test(tests, a_term_that_decreases);
    tcase_add_test(tests, two_votes_in_a_term);
    tcase_add_test(tests, a_committed_entry_that_is_lost);
    tcase_add_test(tests, two_entries_of_one_index_and_term);
    tcase_add_test(tests, a_hole_in_the_log);
    tcase_add_test(tests, two_reconfigurations_at_once);
    tcase_add_test(tests, two_leaders_in_a_term);
    tcase_add_test(tests, a_leader_without_votes);
    tcase_add_test(tests, a_commit_without_a_quorum);
    tcase_add_test(tests, a_commit_that_no_leader_made);
    tcase_add_test(tests, a_message_in_a_term_not_on_disk);
    tcase_add_test(tests, a_vote_not_on_disk);
    tcase_add_test(tests, an_acknowledgement_ahead_of_the_disk);
    tcase_add_test(tests, an_entry_applied_that_is_not_committed);
    tcase_add_test(tests, an_entry_applied_twice);
    tcase_add_test(tests, another_entry_applied_than_committed);
    tcase_add_test(tests, a_store_that_differs);
    tcase_add_test(tests, an_installed_snapshot_that_differs);
    tcase_add_test(tests, a_correct_store_replaced_by_a_corrupt_one);
    tcase_add_test(tests, a_store_that_stays_corrupt);
    tcase_add_test(tests, a_log_that_is_reset_ahead_of_the_store);
    tcase_add_test(tests, a_read_of_an_overwritten_value);
    tcase_add_test(tests, reads_that_go_back);
    tcase_add_test(tests, an_unknown_write_may_come_late_or_never);
    tcase_add_test(tests, a_condition_that_cannot_have_held);
    tcase_add_test(tests, a_delete_that_found_nothing);
    tcase_add_test(tests, a_stale_read_by_index);
    tcase_add_test(tests, a_lost_write_that_is_there);
    tcase_add_test(tests, entries_that_stay_in_memory);
    tcase_add_test(tests, abandoned_requests_that_stay_in_memory);
    tcase_add_test(tests, a_move_of_a_member_that_would_lose_the_configuration);
    tcase_add_test(tests, a_second_snapshot_from_the_same_leader);
    tcase_add_test(tests, a_snapshot_from_before_the_healing);
    tcase_add_test(tests, no_progress_after_healing);
    tcase_add_test(tests, a_voter_that_has_never_started);
    tcase_add_test(tests, a_place_that_two_servers_get);
    add_key_tests(tests);
    return run_cases("checkers", tests);
}
