/* Liveness on slow links, with raftd's default timeouts and only a bare majority running. Requests
 * of any size are refused or applied, and cause no election. Afterwards reads and deletes succeed,
 * also through a member that needs a snapshot, and after a restart during a transfer.
 *
 * SLOW_LINK_SEEDS=N runs the seeds 1 to N. */
#include <inttypes.h>

#include "../server/tail_bytes.h"
#include "../suite.h"
#include "sim.h"

#define SEEDS    12
#define ONE_MBIT 125u /* bytes per millisecond */
#define SECOND   UINT64_C(1000000)
/* Twice the time that the largest requests of all clients need at 1 Mbit/s. */
#define PATIENCE (800 * SECOND)

/* The linker sends the calls of raft_contact here (Makefile.inc), to make a mutant. */
typedef void contact(struct raft *r, raft_time now, raft_id peer);
contact real_contact __asm__("__real_raft_contact");
contact mutant_contact __asm__("__wrap_raft_contact");

static bool ignores_contact;

void mutant_contact(struct raft *r, raft_time now, raft_id peer)
{
    if (!ignores_contact)
        real_contact(r, now, peer);
}

static void require(const struct world *w, bool holds, const char *what)
{
    if (w->failed || !holds)
        ck_abort_msg("seed %" PRIu64 ", %" PRIu64 " leaders: %s", w->config.seed, w->checker.leaders,
                     w->failed ? w->failure : what);
}

static void run_until(struct world *w, bool (*holds)(const struct world *w, size_t first_op), const char *otherwise)
{
    const uint64_t deadline = w->now + PATIENCE;
    const size_t first_op = w->op_count;

    do {
        world_run_for(w, SECOND / 2);
        require(w, w->now < deadline, otherwise);
    } while (!holds(w, first_op));
}

static bool each_client_has_read_and_deleted(const struct world *w, size_t first_op)
{
    unsigned readers = 0, deleters = 0;

    for (const struct op *op = w->ops + first_op; op < w->ops + w->op_count; op++) {
        if (op->outcome == OP_OK && op->kind == OP_READ)
            readers |= 1u << op->client;
        if (op->outcome == OP_OK && op->kind == OP_DELETE)
            deleters |= 1u << op->client;
    }
    return (readers & deleters) == (1u << w->config.clients) - 1;
}

static struct world *a_slow_world(uint64_t seed)
{
    struct sim_config c;
    struct world *w = NULL;

    config_default(&c, seed);
    c.voters = seed % 5 == 0 ? 5 : 3;
    c.election_ms = 300;
    c.heartbeat_ms = 100;
    c.client_timeout = PATIENCE;
    c.keys = SIM_KEYS_MAX;
    c.deletes = c.many = c.txns = 300;
    c.conditions = c.history_uses = c.user_changes = 50;
    c.restores = 5;
    c.log_max = 50;
    c.chunk = SNAPSHOT_CHUNK_BYTES_MAX;
    w = world_new(&c);
    w->config.bandwidth = sim_random_event(w, 700) ? ONE_MBIT : sim_between(w, ONE_MBIT, 8 * ONE_MBIT);
    w->config.delay_max = sim_between(w, 1000, 15000);
    world_run_for(w, 2 * SECOND);
    require(w, machine_leader(w) != NULL, "no leader is elected");
    return w;
}

/* Half of the bursts have the largest values, so that transactions are sent in pieces. */
static void send_large_requests(struct world *w)
{
    w->config.value_max = sim_random_event(w, 500) ? SIM_VALUE_MAX : SIM_VALUE_MAX >> sim_below(w, 10);
    w->config.large = sim_between(w, 300, 1000);
    world_run_for(w, sim_between(w, SECOND, 3 * SECOND));
    w->config.large = 0;
}

static struct machine *a_running_follower(struct world *w)
{
    struct machine *m = w->machines;

    while (!m->up || m == machine_leader(w))
        m++;
    return m;
}

static void require_outcomes(const struct world *w, size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++)
        require(w, w->ops[i].outcome != OP_PENDING, "a request is neither refused nor applied");
}

static void restart_some(struct world *w)
{
    for (struct machine *m = w->machines; m < w->machines + w->machine_count; m++) {
        if (m->up && sim_random_event(w, 700)) {
            machine_stop(m, 0);
            machine_start(m);
        }
    }
}

static void run_seed(uint64_t seed)
{
    struct world *w = a_slow_world(seed);
    struct machine *absent = a_running_follower(w), *present = NULL;
    const uint64_t leaders = w->checker.leaders;
    const size_t begin = w->op_count;
    size_t end = 0;

    for (unsigned i = 0; i < w->config.voters / 2; i++)
        machine_stop(a_running_follower(w), 0);
    send_large_requests(w);
    end = w->op_count;
    run_until(w, each_client_has_read_and_deleted, "large requests stop the cluster");
    require(w, w->checker.leaders == leaders, "large requests cause an election");
    require_outcomes(w, begin, end);

    world_run_for(w, 10 * SECOND); /* the log is compacted, and the history grows */
    present = a_running_follower(w);
    machine_start(absent);
    world_run_for(w, SECOND / 4);
    machine_stop(present, 0);
    run_until(w, each_client_has_read_and_deleted, "a snapshot stops the cluster");
    require(w, absent->kv.committed.installed != 0, "no snapshot was needed");
    require(w, w->checker.leaders == leaders, "a snapshot causes an election");

    send_large_requests(w);
    restart_some(w);
    run_until(w, each_client_has_read_and_deleted, "the cluster does not serve after a restart");
    check_end(w);
    require(w, w->checker.leaders <= leaders + 2, "a restart causes repeated elections");
    world_free(w);
}

START_TEST(large_requests_do_not_stop_a_bare_majority)
{
    const char *wanted = getenv("SLOW_LINK_SEEDS");
    const uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : SEEDS;

    for (uint64_t seed = 1; seed <= seeds; seed++)
        run_seed(seed);
}
END_TEST

/* Stops a follower, and returns the index of a new entry that needs over 30 s to reach the
 * other. */
static raft_index propose_long_entry(struct world *w)
{
    const struct machine *leader = machine_leader(w);
    raft_index index = 0;

    machine_stop(a_running_follower(w), 0);
    w->config.bandwidth = 0;
    w->config.value_max = SIM_VALUE_MAX;
    w->config.large = 1000;
    while (index == 0 || tail_bytes_from(&leader->shared.tail, index) < 4 * SIM_VALUE_MAX) {
        const raft_index before = leader->seen.last;

        require(w, world_step(w), "the run ends");
        index = leader->seen.last > before ? leader->seen.last : 0;
    }
    w->config.bandwidth = ONE_MBIT;
    w->config.large = 0;
    return index;
}

START_TEST(the_mutant_that_ignores_contact_causes_elections)
{
    struct world *w = a_slow_world(1);
    const uint64_t leaders = w->checker.leaders;

    (void)propose_long_entry(w);
    ignores_contact = true;
    world_run_for(w, 30 * SECOND);
    ignores_contact = false;
    require(w, w->checker.leaders > leaders, "the mutant survives");
    world_free(w);
}
END_TEST

START_TEST(a_long_entry_is_committed_although_elections_interrupt_it)
{
    struct world *w = a_slow_world(1);
    const uint64_t leaders = w->checker.leaders;
    const raft_index index = propose_long_entry(w);
    struct machine *follower = a_running_follower(w);

    while (w->checker.committed < index) {
        machine_pause(follower, SECOND);
        world_run_for(w, 10 * SECOND);
        require(w, w->now < PATIENCE, "the entry is never committed");
    }
    require(w, w->checker.leaders > leaders + 1, "no election interrupts it");
    world_free(w);
}
END_TEST

/* The clients choose any of three members, so this covers the leader and its followers. */
START_TEST(most_reads_take_one_round_trip)
{
    const uint64_t round_trip = 30000;
    unsigned reads = 0, quick = 0;
    struct sim_config c;

    config_default(&c, 1);
    c.voters = 3;
    c.election_ms = 300;
    c.heartbeat_ms = 100;
    c.delay_min = c.delay_max = round_trip / 2;
    c.clients = 8;
    c.think_max = round_trip;
    c.reads = 1000;
    struct world *w = world_new(&c);

    world_run_for(w, 10 * SECOND);
    for (const struct op *op = w->ops; op < w->ops + w->op_count; op++) {
        if (op->kind != OP_READ || op->outcome != OP_OK)
            continue;
        reads++;
        quick += op->returned - op->invoked <= round_trip * 6 / 5;
    }
    require(w, reads > 500, "too few reads succeed");
    ck_assert_uint_gt(quick, reads * 9 / 10);
    world_free(w);
}
END_TEST

TEST_MAIN("slow links", most_reads_take_one_round_trip, a_long_entry_is_committed_although_elections_interrupt_it,
          large_requests_do_not_stop_a_bare_majority, the_mutant_that_ignores_contact_causes_elections)
