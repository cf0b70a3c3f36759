/* reaper.h -- runs the program of raftctl run -restart, and ensures that none of the program's
 * processes outlives it.
 *
 * The "reaper" is a child process of raftctl, and the parent of one run of the program. It is a
 * subreaper (prctl(2)), so it adopts every process that the program orphans. Only the program
 * receives signals, which lets a server drain its workers. When the program has exited, the reaper
 * terminates the remaining processes, and exits with the program's status (job_exit_status). */
#ifndef CTL_JOBS_REAPER_H
#define CTL_JOBS_REAPER_H

#include <signal.h>
#include <sys/types.h>

/* The reaper sends this signal to raftctl as soon as the program has exited without reaper_stop.
 * The caller of reaper_start must have blocked it. */
#define REAPER_PROGRAM_EXITED SIGRTMIN

/* Returns the reaper's process ID, or prints an error and returns JOB_NOT_STARTED. If `command`
 * cannot be started, the reaper exits with EXIT_NO_COMMAND. */
pid_t reaper_start(char **command, char **variables);
/* Forwards a signal that raftctl has received, unless the program has received it too. */
void reaper_forward(pid_t reaper, const siginfo_t *signal);
/* Sends SIGTERM to the program, and SIGKILL after RUN_GRACE_MS. Returns immediately. The reaper
 * does the same if raftctl is killed. */
void reaper_stop(pid_t reaper);

#endif
