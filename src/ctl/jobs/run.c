/* The subcommand run. The program replaces raftctl, or with -restart runs under a reaper. */
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/host_names.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/jobs/environment.h"
#include "ctl/jobs/reaper.h"
#include "ctl/limits.h"
#include "ctl/process/follow.h"
#include "ctl/process/job.h"
#include "ctl/process/variable_name.h"

enum program_state {
    PROGRAM_NOT_STARTED,
    PROGRAM_RUNNING,
    PROGRAM_RESTARTING, /* it has been told to exit, and will then be started again */
    PROGRAM_STOPPING    /* it has exited by itself, or the user has told it to exit */
};

struct program {
    char **command;
    enum program_state state;
    pid_t reaper;
    struct bytes environment; /* of the running program; during a restart, of its successor */
    /* After Ctrl-C, the program may be exiting. If it still runs at this time, it has survived. */
    uint64_t survives_at_ms;
};

static int execute(struct ctl *ctl)
{
    bytes_auto_t environment = environment_read(ctl);
    char **variables = environment_split(&environment);

    host_names_cancel();
    execvpe(ctl->args.command[0], ctl->args.command, variables);
    warn("%s", ctl->args.command[0]);
    free(variables);
    return EXIT_NO_COMMAND;
}

static void send_environment(struct follow *f)
{
    bytes_auto_t environment = environment_read(f->ctl);

    follow_output(f, bytes_view(&environment));
}

/* This function and the event handlers below return raftctl's exit status, or JOB_STILL_RUNNING. */
static int start(struct program *p)
{
    char **variables = environment_split(&p->environment);

    p->reaper = reaper_start(p->command, variables);
    p->state = PROGRAM_RUNNING;
    free(variables);
    return p->reaper == JOB_NOT_STARTED ? EXIT_NO_COMMAND : JOB_STILL_RUNNING;
}

static int handle_update(struct program *p, struct follow *f)
{
    if (p->state != PROGRAM_NOT_STARTED && view_equal(bytes_view(&f->output), bytes_view(&p->environment)))
        return JOB_STILL_RUNNING;
    if (p->state == PROGRAM_RUNNING && clock_now_ms() < p->survives_at_ms) {
        warnx("the variables have changed after Ctrl-C; %s will be restarted unless it exits", p->command[0]);
        follow_update_at(f, p->survives_at_ms);
        return JOB_STILL_RUNNING;
    }
    bytes_clear(&p->environment);
    p->environment = bytes_move(&f->output);
    switch (p->state) {
    case PROGRAM_NOT_STARTED:
        return start(p);
    case PROGRAM_RUNNING:
        warnx("restarting %s, because its variables have changed", p->command[0]);
        reaper_stop(p->reaper);
        p->state = PROGRAM_RESTARTING;
        break;
    case PROGRAM_RESTARTING:
        break;
    case PROGRAM_STOPPING:
        warnx("the variables have changed, but %s is not restarted, because it is stopping", p->command[0]);
        break;
    }
    return JOB_STILL_RUNNING;
}

static bool asks_to_stop(const struct program *p, const siginfo_t *signal)
{
    const int number = signal->si_signo;
    const bool is_from_terminal = signal->si_code == SI_KERNEL;

    if (number == SIGTERM || (number == SIGINT && !is_from_terminal))
        return true;
    if (p->state != PROGRAM_RESTARTING) /* the program decides what the other signals mean */
        return false;
    return number == SIGINT || number == SIGQUIT || (number == SIGHUP && is_from_terminal);
}

static int handle_signal(struct program *p, const siginfo_t *signal)
{
    if (p->state == PROGRAM_NOT_STARTED)
        return signal->si_signo == SIGWINCH ? JOB_STILL_RUNNING : EXIT_SIGNAL_BASE + signal->si_signo;
    if (signal->si_signo == REAPER_PROGRAM_EXITED) {
        if (signal->si_pid == p->reaper)
            p->state = PROGRAM_STOPPING;
        return JOB_STILL_RUNNING;
    }
    if (asks_to_stop(p, signal))
        p->state = PROGRAM_STOPPING;
    else if (signal->si_signo == SIGINT)
        p->survives_at_ms = clock_now_ms() + RUN_GRACE_MS;
    reaper_forward(p->reaper, signal);
    return JOB_STILL_RUNNING;
}

static int handle_exit(struct program *p, int status)
{
    return p->state == PROGRAM_RESTARTING ? start(p) : status;
}

static int supervise(struct ctl *ctl)
{
    struct program p = {.command = ctl->args.command};
    struct follow f = {.ctl = ctl,
                       .prefixes = ctl->args.prefixes,
                       .prefix_count = ctl->args.prefix_count,
                       .update = send_environment,
                       .signals = job_signals()};
    int status = JOB_STILL_RUNNING;

    sigaddset(&f.signals, SIGUSR1);
    sigaddset(&f.signals, SIGUSR2);
    sigaddset(&f.signals, SIGALRM);
    sigaddset(&f.signals, SIGWINCH);
    sigaddset(&f.signals, REAPER_PROGRAM_EXITED);
    follow_open(&f);
    while (status == JOB_STILL_RUNNING) {
        const struct follow_event event = follow_next(&f);

        if (event.kind == FOLLOW_UPDATED)
            status = handle_update(&p, &f);
        else if (event.kind == FOLLOW_SIGNAL)
            status = handle_signal(&p, &event.signal);
        else if (event.kind == FOLLOW_CHILD_EXITED && event.child == p.reaper)
            status = handle_exit(&p, event.exit_status);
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
    if (operand_ends_within_word(&prefix) && !consent_is_forced(args, PROBLEM_PREFIX))
        errx(EXIT_USAGE,
             "with this prefix the key %sx sets the variable X: did you mean -prefix %s/? If not, add -force=prefix",
             prefix.encoded, prefix.encoded);
    operand_clear(&prefix);
}

int run_program(struct ctl *ctl)
{
    if (ctl->args.prefix_count == 0)
        errx(EXIT_USAGE, "run: missing -prefix");
    if (ctl->args.splay_ms > 0 && !ctl->args.restart)
        errx(EXIT_USAGE, "run takes -splay only with -restart");
    for (const char **name = ctl->args.allowed_names; *name != NULL; name++)
        if (variable_name_error(view_of_text(*name), NULL) != NULL)
            errx(EXIT_USAGE, "-allow takes the name of one variable, such as JAVA_OPTS; repeat it for each name");
    for (int i = 0; i < ctl->args.prefix_count; i++)
        check_prefix(&ctl->args, ctl->args.prefixes[i]);
    return ctl->args.restart ? supervise(ctl) : execute(ctl);
}
