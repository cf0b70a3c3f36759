/* job.h -- starts and stops a job, which is the process that runs the user's command. */
#ifndef CTL_JOBS_JOB_H
#define CTL_JOBS_JOB_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define JOB_NOT_STARTED 0

enum job_session {
    JOB_IN_OUR_SESSION, /* the job keeps the terminal, and gets SIGTERM if raftctl is killed */
    JOB_IN_OWN_SESSION  /* the job's process ID is also its session ID and process group ID */
};

/* Sets RAFTD_KEY and RAFTD_ETAG in `environ`. */
void job_set_key(const char *key, uint64_t etag);
/* Starts `command` with the environment `variables` and no blocked signals. A script without "#!"
 * is run by sh. Returns the process ID, or prints an error and returns JOB_NOT_STARTED. */
pid_t job_start(char **command, char **variables, enum job_session session);
/* Signals the job and its descendants, and waits for them. Returns false if any had to be
 * killed. */
bool job_stop(pid_t job, int signal, uint64_t grace_ms);
int job_exit_status(int wait_status); /* converts the status as a shell does */

/* Returns SIGCHLD and the termination signals, except those that raftctl ignores, as under
 * nohup. */
sigset_t job_signals(void);
/* Runs `command` and returns its exit status, or exits if the command cannot be started. The caller
 * must have blocked job_signals. A termination signal stops the job and remains pending, and the
 * result is then 0. */
int job_run(char **command);
/* Terminates raftctl with one of job_signals. Unlike an exit status, a signal interrupts a shell's
 * loop, and counts as a clean stop for a service manager. */
_Noreturn void job_exit_by_signal(int signal);

#endif
