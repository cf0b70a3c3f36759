/* healthy.h -- a small cluster without faults, for tests that inject their own. */
#ifndef SIM_HEALTHY_H
#define SIM_HEALTHY_H

#include "../suite.h"
#include "sim.h"

#define ELECTION_MS 150u

/* Some clients at work on healthy machines. */
static struct world *a_world(unsigned voters, uint64_t seed)
{
    struct sim_config config;
    struct world *w = NULL;

    config_default(&config, seed);
    config.voters = voters;
    w = world_new(&config);
    world_run_for(w, 2000000);
    ck_assert_msg(!w->failed, "%s", w->failure);
    ck_assert_ptr_nonnull(machine_leader(w));
    return w;
}

static void run_ms(struct world *w, uint64_t ms)
{
    world_run_for(w, ms * 1000);
    ck_assert_msg(!w->failed, "%s: %s", w->failed_check, w->failure);
}

#endif
