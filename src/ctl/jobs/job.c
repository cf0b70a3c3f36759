/* The start and the end of the user's command. */
#include "ctl/jobs/job.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/io/exit_status.h"
#include "ctl/jobs/process_tree.h"
#include "ctl/limits.h"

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

bool job_stop(pid_t job, int signal, uint64_t grace_ms)
{
    struct process_tree family;

    process_tree_init(&family, job);
    process_tree_signal(&family, signal);
    const bool has_ended = process_tree_await_end(&family, grace_ms);
    if (!has_ended)
        process_tree_kill(&family);
    process_tree_clear(&family);
    return has_ended;
}

int job_exit_status(int wait_status)
{
    return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : EXIT_SIGNAL_BASE + WTERMSIG(wait_status);
}

sigset_t job_signals(void)
{
    static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    for (size_t i = 0; i < sizeof ending / sizeof ending[0]; i++) {
        struct sigaction action;

        if (sigaction(ending[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset(&signals, ending[i]);
    }
    return signals;
}

int job_run(char **command)
{
    const sigset_t signals = job_signals();
    const pid_t job = job_start(command, environ, JOB_IN_OUR_SESSION);
    int status = 0;

    if (job == JOB_NOT_STARTED)
        exit(EXIT_NO_COMMAND);
    while (waitpid(job, &status, WNOHANG) == 0) {
        const int caught = sigwaitinfo(&signals, NULL);

        if (caught > 0 && caught != SIGCHLD) {
            (void)job_stop(job, caught, WATCH_GRACE_MS);
            raise(caught);
            return EXIT_DONE;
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
