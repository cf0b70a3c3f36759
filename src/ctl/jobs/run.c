/* The subcommand run. The program replaces raftctl, or with -restart runs as its child. */
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/jobs/environment.h"
#include "ctl/jobs/follow.h"
#include "ctl/jobs/job.h"
#include "ctl/limits.h"

#define STILL_RUNNING (-1) /* in place of an exit status */

struct program {
    char **command;
    struct bytes environment;
    pid_t job;
    bool is_stopping; /* a restart must not undo the user's request to stop */
};

static int execute(struct ctl *ctl)
{
    struct bytes environment = environment_read(ctl);
    char **variables = environment_split(&environment);

    execvpe(ctl->args.command[0], ctl->args.command, variables);
    warn("%s", ctl->args.command[0]);
    free(variables);
    bytes_clear(&environment);
    return EXIT_NO_COMMAND;
}

static void send_environment(struct follow *f)
{
    struct bytes environment = environment_read(f->ctl);

    follow_output(f, bytes_view(&environment));
    bytes_clear(&environment);
}

static bool is_stop_pending(void)
{
    sigset_t pending;

    sigpending(&pending);
    return sigismember(&pending, SIGTERM) || sigismember(&pending, SIGINT);
}

/* Returns the program's exit status. */
static int stop(const struct program *p)
{
    int status = 0;

    if (!job_stop(p->job, SIGTERM, RUN_GRACE_MS))
        warnx("%s was killed, because it did not exit within %d seconds", p->command[0], RUN_GRACE_MS / 1000);
    waitpid(p->job, &status, 0);
    return job_exit_status(status);
}

static int use_environment(struct program *p, struct bytes *environment)
{
    if (p->job != JOB_NOT_STARTED) {
        if (p->is_stopping || view_equal(bytes_view(environment), bytes_view(&p->environment)))
            return STILL_RUNNING;
        warnx("restarting %s, because its variables have changed", p->command[0]);
        const int status = stop(p);
        if (is_stop_pending())
            return status;
    }
    bytes_clear(&p->environment);
    p->environment = bytes_move(environment);
    char **variables = environment_split(&p->environment);
    p->job = job_start(p->command, variables, JOB_IN_OUR_SESSION);
    free(variables);
    return p->job == JOB_NOT_STARTED ? EXIT_NO_COMMAND : STILL_RUNNING;
}

/* A terminal signals the whole process group, but reports a hangup only to the session leader. */
static bool has_received(const struct program *p, const siginfo_t *signal)
{
    if (signal->si_signo == SIGHUP && getsid(0) == getpid())
        return false;
    return signal->si_code == SI_KERNEL && getpgid(p->job) == getpgrp();
}

static int forward(struct program *p, const siginfo_t *signal)
{
    if (p->job == JOB_NOT_STARTED)
        return signal->si_signo == SIGWINCH ? STILL_RUNNING : EXIT_SIGNAL_BASE + signal->si_signo;
    if (signal->si_signo == SIGTERM || signal->si_signo == SIGINT)
        p->is_stopping = true;
    if (!has_received(p, signal))
        kill(p->job, signal->si_signo);
    return STILL_RUNNING;
}

static int supervise(struct ctl *ctl)
{
    struct program p = {.command = ctl->args.command, .job = JOB_NOT_STARTED};
    struct follow f = {.ctl = ctl,
                       .prefixes = ctl->args.prefixes,
                       .prefix_count = ctl->args.prefix_count,
                       .update = send_environment,
                       .signals = job_signals()};
    int status = STILL_RUNNING;

    sigaddset(&f.signals, SIGUSR1);
    sigaddset(&f.signals, SIGUSR2);
    sigaddset(&f.signals, SIGALRM);
    sigaddset(&f.signals, SIGWINCH);
    follow_open(&f);
    while (status == STILL_RUNNING) {
        const struct follow_event event = follow_next(&f);

        if (event.kind == FOLLOW_UPDATED)
            status = use_environment(&p, &f.output);
        else if (event.kind == FOLLOW_SIGNAL)
            status = forward(&p, &event.signal);
        else if (event.kind == FOLLOW_CHILD_EXITED && event.child == p.job)
            status = event.exit_status;
    }
    follow_close(&f);
    bytes_clear(&p.environment);
    if (status == EXIT_SIGNAL_BASE + SIGTERM || status == EXIT_SIGNAL_BASE + SIGINT)
        job_exit_by_signal(status - EXIT_SIGNAL_BASE);
    return status;
}

static void check_prefix(const struct arguments *args, const char *text)
{
    struct operand prefix = operand_parse(text);

    if (prefix.decoded_size == 0) /* it may be a variable that was not set */
        errx(EXIT_USAGE, "a prefix is empty, and would match all keys");
    if (!args->force && operand_ends_within_word(&prefix))
        errx(EXIT_USAGE,
             "with this prefix the key %sx sets the variable X: did you mean -prefix %s/? If not, add -force",
             prefix.encoded, prefix.encoded);
    operand_clear(&prefix);
}

int run_program(struct ctl *ctl)
{
    if (ctl->args.prefix_count == 0)
        errx(EXIT_USAGE, "run: missing -prefix");
    for (int i = 0; i < ctl->args.prefix_count; i++)
        check_prefix(&ctl->args, ctl->args.prefixes[i]);
    return ctl->args.restart ? supervise(ctl) : execute(ctl);
}
