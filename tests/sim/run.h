/* run.h -- runs one seed with a report if it fails, and shrinks a failure to a short script. */
#ifndef SIM_RUN_H
#define SIM_RUN_H

#include <stdint.h>
#include <stdio.h>

struct script;

struct sim_run {
    const struct script *script; /* NULL: the seed determines the configuration and the faults */
    /* NULL, or where the run is written as a script, also when an assertion fails. */
    FILE *record;
    uint64_t events;    /* until the healing; 0: as the configuration has it */
    const char *mutant; /* for the replay line; NULL: none */
    bool verbose;       /* print every event */
    bool hash, stats;   /* print a line for each seed */
    bool quiet;         /* no report */
};

/* True if no check failed. A failed assertion ends the process with status 1, after the same
 * report. */
bool sim_run_seed(const struct sim_run *run, uint64_t seed, uint64_t *steps, uint64_t *hash);

/* Makes `s` as simple as possible while the run still fails, then makes it fail more often. It
 * begins with the script in `run` or, if there is none, with a recording of that seed. False: the
 * run does not fail. */
bool sim_shrink(const struct sim_run *run, uint64_t seed, struct script *s);

#endif
