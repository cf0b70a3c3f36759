/* The start of the user's command. */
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

/* Returns only if it fails. Unlike posix_spawnp, execvp hands a script without "#!" to sh. */
static void execute(char **command, enum job_session session)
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
    execvp(command[0], command);
}

/* Returns 0 or an errno. The child sends its errno through a pipe, which an exec closes. */
static int spawn(pid_t *job, char **command, enum job_session session)
{
    int ends[2];
    int error = 0;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return errno;
    *job = fork();
    if (*job == 0) {
        execute(command, session);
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

pid_t job_start(char **command, const char *key, uint64_t etag, enum job_session session)
{
    char digits[sizeof "18446744073709551615"];
    pid_t job = JOB_NOT_STARTED;

    snprintf(digits, sizeof digits, "%" PRIu64, etag);
    setenv("RAFTD_KEY", key, 1);
    setenv("RAFTD_ETAG", digits, 1);
    /* If the parent of raftctl has left SIGCHLD ignored, waitpid would not get the job's status. */
    signal(SIGCHLD, SIG_DFL);
    int error = spawn(&job, command, session);
    if (error != 0) {
        errno = error;
        warn("%s", command[0]);
        return JOB_NOT_STARTED;
    }
    return job;
}
