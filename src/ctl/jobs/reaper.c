/* raftctl itself cannot be the subreaper, because it has other children that must survive a
 * restart: its watchers, and those that it inherited, as in "raftctl run ... > >(logger)".
 *
 * The reaper blocks all signals, and acts only on raftctl's requests. A signal to the process group
 * is therefore not forwarded by both processes. */
#include "ctl/jobs/reaper.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/process/process_tree.h"

/* Requests are real-time signals, which the kernel queues. The value of a forwarding request is the
 * signal to forward. */
#define REQUEST_FORWARD               SIGRTMIN
#define REQUEST_FORWARD_FROM_TERMINAL (SIGRTMIN + 1)
#define REQUEST_STOP                  (SIGRTMIN + 2)

struct reaper {
    const char *name; /* of the program */
    pid_t program;
    bool has_sent_term;
    bool is_stopping;    /* REQUEST_STOP has arrived */
    uint64_t kill_at_ms; /* JOB_NO_DEADLINE if no SIGKILL is due */
};

/* ---- in the reaper ---- */

/* Returns false if the signal cannot be sent, as when sudo has changed the program's user. */
static bool signal_program(const struct reaper *r, int signal)
{
    if (kill(r->program, signal) == 0)
        return true;
    warn("%s keeps running, because signal %d cannot be sent to process %d", r->name, signal, (int)r->program);
    return false;
}

static void stop(struct reaper *r)
{
    if (r->is_stopping)
        return;
    r->is_stopping = true;
    r->kill_at_ms = clock_now_ms() + RUN_GRACE_MS;
    if (!r->has_sent_term)
        (void)signal_program(r, SIGTERM);
}

static void forward(struct reaper *r, int signal)
{
    if (signal == SIGTERM && r->is_stopping) /* many servers stop draining at a second SIGTERM */
        return;
    if (signal == SIGTERM)
        r->has_sent_term = true;
    (void)signal_program(r, signal);
}

static void await_request(struct reaper *r)
{
    sigset_t all;
    siginfo_t info;

    sigfillset(&all);
    const int request = job_await_signal(&all, &info, r->kill_at_ms);
    const bool has_left_group = getpgid(r->program) != getpgrp();
    if (request == REQUEST_STOP)
        stop(r);
    if (request == REQUEST_FORWARD || (request == REQUEST_FORWARD_FROM_TERMINAL && has_left_group))
        forward(r, info.si_value.sival_int);
}

/* Returns the program's exit status. Orphans that exit in the meantime are reaped. */
static int await_program(struct reaper *r)
{
    for (;;) {
        int status = 0;
        const pid_t child = waitpid(-1, &status, WNOHANG);

        if (child == r->program)
            return job_exit_status(status);
        if (child > 0)
            continue;
        if (clock_now_ms() >= r->kill_at_ms) {
            r->kill_at_ms = JOB_NO_DEADLINE;
            if (signal_program(r, SIGKILL))
                warnx("%s was killed, because it did not exit within %d seconds", r->name, RUN_GRACE_MS / 1000);
        }
        await_request(r);
    }
}

static void stop_orphans(const struct reaper *r)
{
    if (process_tree_reap_children(SIGTERM, RUN_GRACE_MS))
        return;
    const bool are_killed = process_tree_reap_children(SIGKILL, PROCESS_TREE_KILL_LIMIT_MS);
    warnx("%s left processes that did not exit within %d seconds; they %s", r->name, RUN_GRACE_MS / 1000,
          are_killed ? "were killed" : "cannot be killed");
}

static bool may_have_terminal(void)
{
    const int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return errno != ENXIO;
    close(fd);
    return true;
}

/* In raftctl's process group, the program would get a signal to the group twice: directly and
 * forwarded. It stays in that group only on a terminal, which it could otherwise not read. */
static bool become_reaper(void)
{
    if (!may_have_terminal() && setpgid(0, 0) != 0)
        return false;
    if (prctl(PR_SET_NAME, "run-reaper") != 0)
        return false;
    /* Some emulators lack subreapers. The program can still run, but its orphans escape. */
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    return prctl(PR_SET_PDEATHSIG, REQUEST_STOP) == 0;
}

static int run_reaper(char **command, char **variables, pid_t raftctl)
{
    struct reaper r = {.name = command[0], .kill_at_ms = JOB_NO_DEADLINE};

    if (!become_reaper()) {
        warn("cannot supervise %s", r.name);
        return EXIT_NO_COMMAND;
    }
    if (getppid() != raftctl)
        return EXIT_NO_COMMAND;
    r.program = job_start(command, variables, JOB_IN_OUR_SESSION);
    if (r.program == JOB_NOT_STARTED)
        return EXIT_NO_COMMAND;
    const int status = await_program(&r);
    if (!r.is_stopping && getppid() == raftctl)
        kill(raftctl, REAPER_PROGRAM_EXITED);
    stop_orphans(&r);
    return status;
}

/* ---- in raftctl ---- */

pid_t reaper_start(char **command, char **variables)
{
    const pid_t raftctl = getpid();
    sigset_t all, before;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    const pid_t reaper = fork();
    if (reaper == 0)
        _exit(run_reaper(command, variables, raftctl));
    if (reaper < 0)
        warn("%s", command[0]);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return reaper < 0 ? JOB_NOT_STARTED : reaper;
}

void reaper_forward(pid_t reaper, const siginfo_t *signal)
{
    const bool is_shared = job_signal_reached_group(signal) && getpgid(reaper) == getpgrp();
    const union sigval value = {.sival_int = signal->si_signo};

    if (sigqueue(reaper, is_shared ? REQUEST_FORWARD_FROM_TERMINAL : REQUEST_FORWARD, value) != 0)
        warn("cannot forward signal %d", signal->si_signo);
}

void reaper_stop(pid_t reaper)
{
    kill(reaper, REQUEST_STOP);
}
