/* The command runs only between updates, so the files never change while it reads them. A hung
 * command is reported but not killed, because it may be in the middle of restarting a service. */
#include "ctl/process/reload.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"

struct reload {
    char **command;
    bool has_started;     /* the command has been started at least once */
    bool are_files_mixed; /* an update has failed after changing some of the files */
    uint64_t due_ms;      /* when the command must run; JOB_NO_DEADLINE if it need not */
    uint64_t retry_ms;    /* the delay after the next failure */
    int last_status;
};

/* Returns the command's exit status, or JOB_INTERRUPTED. */
static int run_command(struct reload *r)
{
    const uint64_t started_ms = clock_now_ms();
    const pid_t job = job_start(r->command, environ, JOB_IN_OUR_SESSION);

    if (job == JOB_NOT_STARTED && !r->has_started) /* probably a typing error */
        exit(EXIT_NO_COMMAND);
    if (job == JOB_NOT_STARTED)
        return EXIT_NO_COMMAND;
    r->has_started = true;
    for (uint64_t limit_ms = RELOAD_SLOW_MS;; limit_ms *= 2) {
        const int status = job_await(job, started_ms + limit_ms);

        if (status != JOB_STILL_RUNNING)
            return status;
        warnx("%s (process %d) is still running after %" PRIu64 " seconds; no file is updated until it exits",
              r->command[0], job, limit_ms / 1000);
    }
}

static void attempt(struct reload *r)
{
    const int status = run_command(r);

    r->due_ms = JOB_NO_DEADLINE;
    if (status == JOB_INTERRUPTED)
        return;
    if (status != r->last_status && status == EXIT_DONE)
        warnx("%s has succeeded", r->command[0]);
    else if (status != r->last_status)
        warnx("%s exited with status %d; retrying until it succeeds", r->command[0], status);
    r->last_status = status;
    if (status == EXIT_DONE)
        return;
    r->due_ms = clock_now_ms() + r->retry_ms;
    r->retry_ms = MIN(2 * r->retry_ms, FOLLOW_RETRY_MAX_MS);
}

/* A retry also follows an update that failed without changing a file, as during an outage. */
static void after_update(struct reload *r, struct follow *f, const struct follow_event *event)
{
    if (f->output.size > 0) {
        r->are_files_mixed = true;
        r->due_ms = 0;
        r->retry_ms = FOLLOW_RETRY_MIN_MS;
    }
    if (event->kind == FOLLOW_UPDATED)
        r->are_files_mixed = false;
    if (r->are_files_mixed)
        return;
    if (clock_now_ms() >= r->due_ms)
        attempt(r);
    follow_update_at(f, r->due_ms);
}

void reload_until_signal(struct follow *f, char **command)
{
    struct reload r = {.command = command, .retry_ms = FOLLOW_RETRY_MIN_MS};
    struct follow_event event;

    f->signals = job_signals();
    follow_open(f);
    while ((event = follow_next(f)).kind != FOLLOW_SIGNAL)
        if (event.kind != FOLLOW_CHILD_EXITED && command != NULL)
            after_update(&r, f, &event);
    follow_close(f);
    job_exit_by_signal(event.signal.si_signo);
}
