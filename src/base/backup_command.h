/* backup_command.h -- runs an upload program once, as a child process, for raftd's -backup-command
 * or for the -command of raftctl archive. Below, "raftd" stands for either caller.
 *
 * No shell is involved. The program runs in its own session, with raftd's environment and none of
 * raftd's file descriptors. These functions never block for long, so a slow program delays neither
 * a backup nor a shutdown. If raftd exits first, even because of SIGKILL, the program's process
 * group is killed. */
#ifndef BASE_BACKUP_COMMAND_H
#define BASE_BACKUP_COMMAND_H

#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "base/limits.h"

struct backup_command {
    const char *program; /* a path, or a name in PATH */
    uint64_t limit_ms;   /* the program is killed if it runs for longer */

    pid_t pid; /* 0 if the program is not running */
    uint64_t started_ms;
    bool is_killed;
    /* A pipe that raftd holds open. When it closes, for example because raftd exits, the program's
     * process group is killed. */
    int lifeline[2];
    int output; /* a pipe from the program's stdout and stderr */
    /* The last non-empty line of the output, where programs report the cause of a failure. If the
     * line does not fit, only its end is kept. */
    char line[BACKUP_COMMAND_LINE_SIZE];
    bool has_line_ended;
};

enum err backup_command_start(struct backup_command *c, const char *file, struct why *why);
/* Passes `argument` as it is. An operator's program must get only files, so this is for
 * raftd-offsite. */
enum err backup_command_start_with(struct backup_command *c, const char *argument, struct why *why);
/* Polls a running command. Returns ERR_AGAIN if it is still running, 0 if it has succeeded, and
 * another error if it has failed. */
enum err backup_command_poll(struct backup_command *c, struct why *why);
/* Kills the program and its children, if it is running. */
void backup_command_stop(struct backup_command *c);

#endif
