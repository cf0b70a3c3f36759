/* job.h -- a job: the process that runs the user's command, for watch and lock. process_tree.h ends
 * it, together with the processes that it has started. */
#ifndef CTL_JOBS_JOB_H
#define CTL_JOBS_JOB_H

#include <stdint.h>
#include <sys/types.h>

#define JOB_NOT_STARTED 0

enum job_session {
    JOB_IN_OUR_SESSION, /* it keeps the terminal, and gets SIGTERM if raftctl is killed */
    JOB_IN_OWN_SESSION  /* its process id is then also that of its session and its process group */
};

/* Starts `command` with RAFTD_KEY and RAFTD_ETAG in its environment, and with no signal blocked. A
 * script without "#!" is run by sh. Returns its process id, or JOB_NOT_STARTED after a message. */
pid_t job_start(char **command, const char *key, uint64_t etag, enum job_session session);

#endif
