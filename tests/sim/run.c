#include "run.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "sim.h"

static const struct sim_run *running;
static struct script recorded;
static uint64_t events_before; /* of the seeds that passed */

static void report(const struct world *w)
{
    struct bytes out;
    unsigned long long seed = w->config.seed;

    bytes_init(&out, 1u << 20);
    trace_dump(w, &out);
    bytes_printf(&out, "FAILED seed=%llu step=%llu check=\"%s\": %s\nreplay: build/tests/sim/raftsim%s --seed %llu",
                 seed, (unsigned long long)w->steps, w->failed ? w->failed_check : "assertion",
                 w->failed ? w->failure : "see above", running->mutant != NULL ? "_mutant" : "", seed);
    if (running->mutant != NULL)
        bytes_printf(&out, " --mutant %s", running->mutant);
    if (running->events != 0)
        bytes_printf(&out, " --events %llu", (unsigned long long)running->events);
    bytes_printf(&out, "\nevents so far: %llu\n", (unsigned long long)(events_before + w->steps));
    fwrite(out.data, 1, out.size, stdout);
    fflush(stdout);
    bytes_clear(&out);
}

/* A recorded script ends where the run failed or was healed. */
static void end_record(const struct world *w)
{
    struct bytes out;
    uint64_t end = w->healed ? w->healed_at : w->now;

    recorded.config.until_ms = (end - WORLD_BEGINS) / 1000 + 1;
    recorded.config.events *= 2;
    recorded.runs = 100;
    if (running->mutant != NULL)
        snprintf(recorded.mutant, sizeof recorded.mutant, "%s", running->mutant);
    bytes_init(&out, 1u << 20);
    script_print(&recorded, &out);
    fwrite(out.data, 1, out.size, running->record);
    fflush(running->record);
    bytes_clear(&out);
    script_clear(&recorded);
}

/* A failed assertion or a segmentation fault ends the process, after a report with the seed. */
static void on_crash(int signal_number)
{
    signal(signal_number, SIG_DFL);
    if (signal_number == SIGSEGV && !running->quiet)
        printf("segmentation fault\n");
    if (sim_world() != NULL && running->record != NULL)
        end_record(sim_world());
    if (sim_world() != NULL && !running->quiet)
        report(sim_world());
    _exit(1);
}

static void print_seed(const struct world *w)
{
    unsigned long long seed = w->config.seed;
    unsigned long long steps = w->steps;

    if (running->hash)
        printf("seed=%llu steps=%llu hash=%016llx\n", seed, steps, (unsigned long long)w->trace_hash);
    if (!running->stats)
        return;
    printf("seed=%llu steps=%llu seconds=%.1f leaders=%llu committed=%llu installs=%llu ops=%zu", seed, steps,
           (double)w->now / 1e6, (unsigned long long)w->checker.leaders, (unsigned long long)w->checker.committed,
           (unsigned long long)w->installs, w->op_count);
#define TALLY_PRINT(name) printf(" " #name "=%llu", (unsigned long long)w->tally.name);
    SIM_TALLIES(TALLY_PRINT)
#undef TALLY_PRINT
    printf("\n");
}

bool sim_run_seed(const struct sim_run *run, uint64_t seed, uint64_t *steps, uint64_t *hash)
{
    struct sim_config config;
    struct world *w = NULL;
    bool good = false;

    running = run;
    signal(SIGABRT, on_crash);
#ifndef __SANITIZE_ADDRESS__ /* its own report has a stack trace */
    signal(SIGSEGV, on_crash);
#endif
    if (run->script != NULL)
        config = run->script->config;
    else
        config_draw(&config, seed);
    config.seed = seed;
    if (run->events != 0)
        config.events = run->events;
    w = world_new(&config);
    w->script = run->script != NULL && run->script->count > 0 ? run->script : NULL;
    recorded.config = config; /* healing changes that of the world */
    w->record = run->record != NULL ? &recorded : NULL;
    w->verbose = run->verbose;
    world_run(w);
    good = !w->failed;
    if (run->record != NULL)
        end_record(w);
    *hash = w->trace_hash;
    if (!good && !run->quiet)
        report(w);
    *steps += w->steps;
    events_before = *steps;
    print_seed(w);
    world_free(w);
    return good;
}
