/* job.h -- starts and stops a job, which is the process that runs the user's command. */
#ifndef CTL_PROCESS_JOB_H
#define CTL_PROCESS_JOB_H

#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#define JOB_NOT_STARTED 0
#define JOB_NO_DEADLINE UINT64_MAX

/* These take the place of an exit status. */
#define JOB_STILL_RUNNING (-1)
#define JOB_INTERRUPTED   (-2)

enum job_session {
    JOB_IN_OUR_SESSION, /* the job keeps the terminal, and gets SIGTERM if raftctl is killed */
    JOB_IN_OWN_SESSION  /* the job's process ID is also its session ID and process group ID */
};

/* Sets the environment variables RAFTD_KEY and RAFTD_ETAG, which later jobs inherit. */
void job_set_key(const char *key, uint64_t etag);
/* Starts `command` with the environment `variables` and no blocked signals. A script without "#!"
 * is run by sh. Returns the process ID, or prints an error and returns JOB_NOT_STARTED. */
pid_t job_start(char **command, char **variables, enum job_session session);
/* Like fork(2), for a child that runs raftctl's own code. The child ends with raftctl, and keeps
 * the terminal's signals blocked. job_stop_child ends and reaps such a child, unless it is 0. */
pid_t job_fork(void);
void job_stop_child(pid_t child);
/* Converts a status from waitpid(2) to an exit status, as a shell does. */
int job_exit_status(int wait_status);

/* Returns the set of SIGCHLD and signals_of_termination. */
sigset_t job_signals(void);
/* Like sigwaitinfo(2), but returns -1 when clock_now_ms reaches `deadline_ms`. */
int job_await_signal(const sigset_t *signals, siginfo_t *info, uint64_t deadline_ms);
/* Returns whether the terminal has sent this signal to raftctl's whole process group. */
bool job_signal_reached_group(const siginfo_t *signal);
/* Returns the job's exit status, or JOB_STILL_RUNNING at `deadline_ms`. The caller must have
 * blocked the signals from job_signals. If raftctl receives a termination signal, this function
 * stops the job and its descendants, leaves the signal pending, and returns JOB_INTERRUPTED. */
int job_await(pid_t job, uint64_t deadline_ms);
/* Terminates raftctl by `signal`, which must be one of job_signals. Unlike a normal exit, this also
 * stops a shell loop that runs raftctl, and a service manager regards it as a clean stop. */
[[noreturn]]
void job_exit_by_signal(int signal);

#endif
