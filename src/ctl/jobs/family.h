/* family.h -- a job and the processes that it has started, which have to end together.
 *
 * A process group does not hold them: timeout(1) and shells with job control make groups of their
 * own, and sudo makes a session. So the family is found in /proc. It is the job, the session that
 * the job leads, and all their descendants. A daemon, which has both left the session and lost its
 * parent, is outside it. */
#ifndef CTL_JOBS_FAMILY_H
#define CTL_JOBS_FAMILY_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"

struct family {
    pid_t job;
    /* The processes that the last look found. They stay in the family if their parents end. */
    struct bytes processes;
};

void family_init(struct family *f, pid_t job);
void family_clear(struct family *f);

/* Sends the signal to each process, once. */
void family_signal(struct family *f, int signal);
/* Waits until all processes have ended, but for those that this user may not signal. False: some
 * still run after `limit_ms`. */
bool family_await_end(struct family *f, uint64_t limit_ms);
/* Sends SIGKILL until all have ended. False: some are still there after seconds, as in a read from
 * a disk that hangs. */
bool family_kill(struct family *f);

#endif
