/* The start and the end of the user's command. */
#include "ctl/process/job.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/signals.h"
#include "ctl/limits.h"
#include "ctl/process/process_tree.h"

/* Returns only if it fails. Unlike posix_spawnp, execvpe hands a script without "#!" to sh. */
static void execute(char **command, char **variables, enum job_session session)
{
    sigset_t none;

    if (session == JOB_IN_OWN_SESSION && setsid() < 0)
        return;
    if (session == JOB_IN_OUR_SESSION && prctl(PR_SET_PDEATHSIG, SIGTERM) != 0)
        return;
    /* libcurl ignores SIGPIPE while it receives a watch, and the job would inherit that. */
    signal(SIGPIPE, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execvpe(command[0], command, variables);
}

/* Returns 0 or an errno. The child sends its errno through a pipe, which an exec closes. */
static int spawn(pid_t *job, char **command, char **variables, enum job_session session)
{
    int ends[2];
    int error = 0;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return errno;
    *job = fork();
    if (*job == 0) {
        execute(command, variables, session);
        error = errno;
        _exit(write(ends[1], &error, sizeof error) < 0 ? EXIT_LOCAL_ERROR : EXIT_NO_COMMAND);
    }
    if (*job < 0)
        error = errno;
    close(ends[1]);
    if (*job > 0 && read(ends[0], &error, sizeof error) > 0)
        waitpid(*job, NULL, 0);
    close(ends[0]);
    return error;
}

void job_set_key(const char *key, uint64_t etag)
{
    char digits[sizeof "18446744073709551615"];

    snprintf(digits, sizeof digits, "%" PRIu64, etag);
    setenv("RAFTD_KEY", key, 1);
    setenv("RAFTD_ETAG", digits, 1);
}

pid_t job_start(char **command, char **variables, enum job_session session)
{
    pid_t job = JOB_NOT_STARTED;

    /* If the parent of raftctl has left SIGCHLD ignored, waitpid would not get the job's status. */
    signal(SIGCHLD, SIG_DFL);
    int error = spawn(&job, command, variables, session);
    if (error != 0) {
        errno = error;
        warn("%s", command[0]);
        return JOB_NOT_STARTED;
    }
    return job;
}

pid_t job_fork(void)
{
    const pid_t parent = getpid();
    const pid_t child = fork();
    sigset_t term;

    if (child != 0)
        return child;
    signal(SIGTERM, SIG_DFL);
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_UNBLOCK, &term, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
        _exit(EXIT_LOCAL_ERROR);
    return 0;
}

void job_stop_child(pid_t child)
{
    if (child == 0)
        return;
    kill(child, SIGTERM);
    waitpid(child, NULL, 0);
}

int job_exit_status(int wait_status)
{
    return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : EXIT_SIGNAL_BASE + WTERMSIG(wait_status);
}

sigset_t job_signals(void)
{
    sigset_t signals = signals_of_termination();

    sigaddset(&signals, SIGCHLD);
    return signals;
}

int job_await_signal(const sigset_t *signals, siginfo_t *info, uint64_t deadline_ms)
{
    for (;;) {
        const uint64_t now_ms = clock_now_ms();
        const struct timespec limit = clock_timespec((MAX(deadline_ms, now_ms) - now_ms) * 1000);
        const int caught = sigtimedwait(signals, info, deadline_ms == JOB_NO_DEADLINE ? NULL : &limit);

        if (caught > 0 || errno != EINTR) /* Linux interrupts the wait after Ctrl-Z and SIGCONT */
            return caught;
    }
}

bool job_signal_reached_group(const siginfo_t *signal)
{
    if (signal->si_signo == SIGHUP && getsid(0) == getpid()) /* only a session leader gets this */
        return false;
    return signal->si_code == SI_KERNEL && signal->si_signo != SIGALRM;
}

static void interrupt(pid_t job, const siginfo_t *signal)
{
    struct process_tree tree;

    process_tree_init(&tree, job);
    if (job_signal_reached_group(signal))
        process_tree_signal_other_groups(&tree, signal->si_signo);
    else
        process_tree_signal(&tree, signal->si_signo);
    if (!process_tree_await_end(&tree, WATCH_GRACE_MS))
        process_tree_kill(&tree);
    process_tree_clear(&tree);
}

int job_await(pid_t job, uint64_t deadline_ms)
{
    const sigset_t signals = job_signals();
    int status = 0;

    while (waitpid(job, &status, WNOHANG) == 0) {
        siginfo_t info;

        if (clock_now_ms() >= deadline_ms)
            return JOB_STILL_RUNNING;
        const int caught = job_await_signal(&signals, &info, deadline_ms);
        if (caught > 0 && caught != SIGCHLD) {
            interrupt(job, &info);
            raise(caught);
            return JOB_INTERRUPTED;
        }
    }
    return job_exit_status(status);
}

void job_exit_by_signal(int signal)
{
    const sigset_t signals = job_signals();

    raise(signal);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    exit(EXIT_SIGNAL_BASE + signal); /* process 1 survives the signal */
}
