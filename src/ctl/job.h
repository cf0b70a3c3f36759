/* job.h -- a job: the process that runs the user's command, for watch and lock. */
#ifndef CTL_JOB_H
#define CTL_JOB_H

#include <stdint.h>
#include <sys/types.h>

#define JOB_NOT_STARTED 0

enum job_session {
    JOB_IN_OUR_SESSION,
    JOB_IN_OWN_SESSION /* its process id is then also that of its process group */
};

/* Starts `command` with RAFTD_KEY and RAFTD_ETAG in its environment, and with no signal blocked.
 * Returns its process id, or JOB_NOT_STARTED after a message. */
pid_t job_start(char **command, const char *key, uint64_t etag, enum job_session session);

#endif
