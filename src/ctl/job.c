/* The start of the user's command. */
#include "ctl/job.h"

#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns 0 or an errno. */
static int spawn(pid_t *job, char **command, enum job_session session)
{
    posix_spawnattr_t attributes;
    sigset_t none;
    short flags = POSIX_SPAWN_SETSIGMASK;

    if (session == JOB_IN_OWN_SESSION)
        flags |= POSIX_SPAWN_SETSID;
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, flags);
    int error = posix_spawnp(job, command[0], NULL, &attributes, command, environ);
    posix_spawnattr_destroy(&attributes);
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
    /* libcurl ignores SIGPIPE while it receives a watch, and the job would inherit that. */
    sighandler_t on_sigpipe = signal(SIGPIPE, SIG_DFL);
    int error = spawn(&job, command, session);
    signal(SIGPIPE, on_sigpipe);
    if (error != 0) {
        errno = error;
        warn("%s", command[0]);
        return JOB_NOT_STARTED;
    }
    return job;
}
