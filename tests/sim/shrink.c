/* shrink.c -- makes a failing run short and simple: less time, fewer faults [ddmin, Zeller 2002],
 * default settings, choices of 0.
 *
 * Each attempt is run with several seeds. At first one failure is enough. In the end a script that
 * fails with more seeds is better: it depends less on chance, and survives changes of the code. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "run.h"
#include "sim.h"

#define SEEDS       24u /* tried for each script */
#define FIRST_SEEDS 6u  /* tried while the script is still long */
#define SECONDS     20u /* the longest duration of a run */

#define REPEATED 40u    /* faults of a short script when it is repeated */
#define LONG_MS  20000u /* the longest duration of a repeated script */

struct shrinker {
    struct sim_run run;
    uint64_t seed;     /* one that fails */
    unsigned failures; /* with how many seeds the best script fails; 0: not counted yet */
    struct script *best;
};

/* In a process of its own, because an assertion ends it. */
static bool run_fails(const struct sim_run *run, uint64_t seed)
{
    uint64_t steps = 0, hash = 0;
    int status = 0;
    pid_t pid = fork();

    CHECK(pid >= 0);
    if (pid == 0) {
        alarm(SECONDS);
        _exit(sim_run_seed(run, seed, &steps, &hash) ? 0 : 1);
    }
    CHECK(waitpid(pid, &status, 0) == pid);
    return WIFEXITED(status) && WEXITSTATUS(status) != 0;
}

static bool fails(const struct shrinker *h, const struct script *s, uint64_t seed)
{
    struct sim_run run = h->run;

    run.script = s;
    return run_fails(&run, seed);
}

static unsigned count_failures(const struct shrinker *h, const struct script *s, unsigned enough)
{
    unsigned failures = fails(h, s, h->seed);

    for (unsigned seed = 1; seed <= SEEDS && failures + (SEEDS - seed + 1) >= enough; seed++)
        failures += fails(h, s, seed);
    return failures;
}

static bool fails_at_all(struct shrinker *h, const struct script *s)
{
    if (fails(h, s, h->seed))
        return true;
    for (unsigned seed = 1; seed <= FIRST_SEEDS; seed++)
        if (fails(h, s, seed)) {
            h->seed = seed;
            return true;
        }
    return false;
}

/* Keeps the script if it is no worse. */
static bool try(struct shrinker *h, const struct script *s)
{
    if (h->failures == 0 ? !fails_at_all(h, s) : count_failures(h, s, h->failures) < h->failures)
        return false;
    h->best->config = s->config;
    h->best->count = s->count;
    memcpy(h->best->faults, s->faults, s->count * sizeof *s->faults);
    return true;
}

static void copy(struct script *to, const struct script *from)
{
    to->config = from->config;
    to->count = from->count;
    memcpy(to->faults, from->faults, from->count * sizeof *from->faults);
}

static bool shorter_time(struct shrinker *h, struct script *s)
{
    bool any = false;

    for (uint64_t step = h->best->config.until_ms / 2; step > 50; step /= 2) {
        copy(s, h->best);
        if (s->config.until_ms <= step)
            continue;
        s->config.until_ms -= step;
        while (s->count > 0 && s->faults[s->count - 1].at > 1000 * s->config.until_ms)
            s->count--;
        any = try(h, s) || any;
    }
    return any;
}

static bool fewer_faults(struct shrinker *h, struct script *s)
{
    bool any = false;

    for (unsigned size = (h->best->count + 1) / 2; size > 0; size /= 2)
        for (unsigned first = 0; first < h->best->count;) {
            unsigned gone = h->best->count - first < size ? h->best->count - first : size;

            copy(s, h->best);
            memmove(&s->faults[first], &s->faults[first + gone], (s->count - first - gone) * sizeof *s->faults);
            s->count -= gone;
            if (try(h, s))
                any = true;
            else
                first += gone;
        }
    return any;
}

static bool simplify_config(struct shrinker *h, struct script *s)
{
    bool any = false;

    for (unsigned i = 0; i < config_fields(); i++) {
        copy(s, h->best);
        /* Without until_ms the run has no end, and without whole_history a failure of that check is
         * not found. */
        if (config_simplify(&s->config, i) && s->config.until_ms != 0 && try(h, s))
            any = true;
    }
    return any;
}

/* Sets choices to 0, and rounds times. */
static bool simplify_faults(struct shrinker *h, struct script *s)
{
    bool any = false;

    for (unsigned i = 0; i < h->best->count; i++) {
        copy(s, h->best);
        s->faults[i].at -= s->faults[i].at % 10000;
        if (s->faults[i].at != h->best->faults[i].at)
            any = try(h, s) || any;
        for (unsigned k = 0; k < h->best->faults[i].count; k++) {
            if (h->best->faults[i].choices[k] == 0)
                continue;
            copy(s, h->best);
            s->faults[i].choices[k] = 0;
            any = try(h, s) || any;
        }
    }
    return any;
}

static bool shrink_once(struct shrinker *h, struct script *s)
{
    bool any = shorter_time(h, s);

    any = fewer_faults(h, s) || any;
    any = simplify_config(h, s) || any;
    return simplify_faults(h, s) || any;
}

static bool fails_more_often(struct shrinker *h, const struct script *s)
{
    unsigned failures = count_failures(h, s, h->failures + 1);

    if (failures <= h->failures)
        return false;
    copy(h->best, s);
    h->failures = failures;
    return true;
}

/* Repeats all faults once more. */
static void repeat(struct script *s)
{
    unsigned count = s->count;

    for (unsigned i = 0; i < count && s->count < REPEATED; i++) {
        s->faults[s->count] = s->faults[i];
        s->faults[s->count++].at += 1000 * s->config.until_ms;
    }
    s->config.until_ms *= 2;
    s->config.events *= 2;
}

/* Makes the script fail more often: doubles the settings that differ from the default. */
static bool amplify(struct shrinker *h, struct script *s)
{
    bool any = false;

    for (unsigned i = 0; i < config_fields() && h->failures < SEEDS / 2; i++) {
        copy(s, h->best);
        any = (config_amplify(&s->config, i) && fails_more_often(h, s)) || any;
    }
    copy(s, h->best);
    if (h->failures < SEEDS / 2 && s->config.until_ms < LONG_MS) {
        repeat(s);
        any = fails_more_often(h, s) || any;
    }
    return any;
}

static bool record_script(const struct sim_run *run, uint64_t seed, struct script *s)
{
    static char text[1u << 20];
    struct sim_run recorded = *run;
    unsigned line = 0;
    bool failed = false;

    recorded.record = tmpfile();
    CHECK(recorded.record != NULL);
    failed = run_fails(&recorded, seed);
    CHECK(fseek(recorded.record, 0, SEEK_SET) == 0);
    text[fread(text, 1, sizeof text - 1, recorded.record)] = '\0';
    fclose(recorded.record);
    CHECK(script_parse(text, s, &line));
    return failed;
}

bool sim_shrink(const struct sim_run *run, uint64_t seed, struct script *s)
{
    struct shrinker h = {.run = *run, .seed = seed, .best = s};
    struct script attempt = {};
    bool found = false;

    h.run.quiet = true;
    if ((run->script == NULL || run->script->count == 0) && !record_script(&h.run, seed, s))
        return false;
    h.run.events = 0;
    attempt.faults = xcalloc(s->count + REPEATED, sizeof *s->faults);
    s->faults = xrealloc(s->faults, (s->count + REPEATED) * sizeof *s->faults);
    found = fails_at_all(&h, s);
    for (bool better = found; better; better = shrink_once(&h, &attempt))
        fprintf(stderr, "%u faults, %llu ms\n", s->count, (unsigned long long)s->config.until_ms);
    h.failures = found ? count_failures(&h, s, 1) : 0;
    for (bool better = found; better; better = amplify(&h, &attempt))
        fprintf(stderr, "fails with %u of %u\n", h.failures, SEEDS + 1);
    script_clear(&attempt);
    return found;
}
