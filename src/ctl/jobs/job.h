/* job.h -- a job: the process that runs the user's command. */
#ifndef CTL_JOBS_JOB_H
#define CTL_JOBS_JOB_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define JOB_NOT_STARTED 0

enum job_session {
    JOB_IN_OUR_SESSION, /* it keeps the terminal, and gets SIGTERM if raftctl is killed */
    JOB_IN_OWN_SESSION  /* its process id is then also that of its session and its process group */
};

/* Sets RAFTD_KEY and RAFTD_ETAG in `environ`. */
void job_set_key(const char *key, uint64_t etag);
/* Starts `command` with this environment, and with no signal blocked. A script without "#!" is run
 * by sh. Returns its process id, or JOB_NOT_STARTED after a message. */
pid_t job_start(char **command, char **variables, enum job_session session);
/* Signals the job and its descendants, and waits for them. False: some had to be killed. */
bool job_stop(pid_t job, int signal, uint64_t grace_ms);
int job_exit_status(int wait_status); /* as a shell reports it */

/* SIGCHLD, and the signals that ask raftctl to end, unless it ignores them, as under nohup. */
sigset_t job_signals(void);
/* Runs `command` and returns its exit status; ends the process if it cannot be started. The caller
 * blocks job_signals. Such a signal stops the job and remains pending, and the result is then 0. */
int job_run(char **command);
/* Ends raftctl by one of job_signals. Unlike an exit status, this interrupts a shell's loop, and is
 * a clean stop for a service manager. */
_Noreturn void job_exit_by_signal(int signal);

#endif
