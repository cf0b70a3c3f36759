/* test_replay.c -- records all inputs of each core in some hundred seeds, and replays them in a new
 * core when the member stops. The states must be the same: a core depends on nothing but its
 * recorded inputs. RAFTSIM_SEEDS=A-B records other seeds. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "server/replay.h"
#include "sim.h"
#include "wire/recording.h"

#if defined(__SANITIZE_THREAD__) || defined(__SANITIZE_ADDRESS__)
#define SEEDS 30
#else
#define SEEDS 300
#endif

/* The recording of one machine, from its last start on. */
struct tape {
    uint8_t buffer[RECORDING_BLOCK_MAX];
    struct recording_block block;
    uint64_t run, inputs;
    struct bytes file;
};

static struct tape tapes[SIM_MACHINES];
static uint64_t state[RAFT_STATE_MAX];
static uint64_t runs, inputs, compared;

static void next_block(struct tape *t, const struct raft *r)
{
    size_t numbers = raft_save(r, state, NULL);
    const struct recording_head head = {.run = t->run,
                                        .first = t->inputs,
                                        .hash = recording_hash(state, numbers),
                                        .numbers = t->inputs == 0 ? (uint32_t)numbers : 0};

    recording_begin(&t->block, &head, state);
}

static void end_block(struct tape *t)
{
    struct view v = recording_end(&t->block);

    bytes_append(&t->file, v.data, v.size);
}

static void on_input(void *context, const struct raft *r, const struct raft_input *in)
{
    struct tape *t = context;

    if (t->block.inputs == 100) { /* so that whole states are compared often */
        end_block(t);
        next_block(t, r);
    }
    recording_input(&t->block, raft_digest(r), in);
    t->inputs++;
}

static void begins(struct machine *m)
{
    struct tape *t = &tapes[m->slot];

    t->run = ++runs;
    t->inputs = 0;
    t->block.data = t->buffer;
    bytes_init(&t->file, SIZE_MAX / 2);
    next_block(t, m->shared.raft);
    raft_listen(m->shared.raft, on_input, t);
}

static void ends(struct machine *m)
{
    struct tape *t = &tapes[m->slot];
    struct replay p = {.to = "0"}; /* prints no events */

    end_block(t);
    next_block(t, m->shared.raft);
    end_block(t);
    replay_run(&p, bytes_view(&t->file));
    fflush(stdout);
    ck_assert_msg(p.errors == 0, "seed %llu, m%u: not as recorded", (unsigned long long)m->world->config.seed,
                  m->slot + 1);
    ck_assert_uint_eq(p.inputs, t->inputs);
    ck_assert_uint_eq(p.missing, 0);
    inputs += p.inputs;
    compared += p.compared;
    replay_clear(&p);
    bytes_clear(&t->file);
}

START_TEST(a_recorded_run_is_replayed)
{
    const struct core_watch watch = {begins, ends};
    const char *range = getenv("RAFTSIM_SEEDS");
    unsigned long long first = 1, last = SEEDS;
    struct sim_config config;

    if (range != NULL)
        ck_assert_int_eq(sscanf(range, "%llu-%llu", &first, &last), 2);
    core_watch = &watch;
    for (unsigned long long seed = first; seed <= last; seed++) {
        struct world *w = NULL;

        config_draw(&config, seed);
        w = world_new(&config);
        world_run(w); /* the checks of the run are test_chaos's concern */
        world_free(w);
    }
    core_watch = NULL;
    printf("%llu seeds, %llu runs, %llu inputs, %llu whole states compared\n", last - first + 1,
           (unsigned long long)runs, (unsigned long long)inputs, (unsigned long long)compared);
    ck_assert_uint_gt(inputs, 1000 * (last - first + 1));
}
END_TEST

TEST_MAIN("replay", a_recorded_run_is_replayed)
