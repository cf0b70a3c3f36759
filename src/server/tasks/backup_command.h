/* backup_command.h -- one run of the program of -backup-command, as a child process.
 *
 * No shell takes part. The program has a session of its own, the environment of raftd, and none of
 * its descriptors. No call waits for it longer than a moment, so it delays no backup and no
 * stop. If raftd ends first, even by SIGKILL, the program's process group is killed. */
#ifndef SERVER_TASKS_BACKUP_COMMAND_H
#define SERVER_TASKS_BACKUP_COMMAND_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "server/tasks/limits.h"

struct backup_command {
    const char *program;    /* a path, or a name in PATH */
    uint64_t limit_ms;      /* it is killed if it takes longer */
    bool drops_res_options; /* from its environment */

    pid_t pid; /* 0: it does not run */
    uint64_t started_ms;
    bool is_killed;
    int lifeline[2]; /* a pipe; closing it kills the process group */
    int output;      /* a pipe from its stdout and stderr */
    /* The last line of that which is not empty, or its end, where programs put the cause. */
    char line[BACKUP_COMMAND_LINE_SIZE];
    bool has_line_ended;
};

int backup_command_start(struct backup_command *c, const char *file, struct why *why);
/* For one that runs. ERR_AGAIN: it goes on. Otherwise it has ended, with success if that is 0. */
int backup_command_look(struct backup_command *c, struct why *why);
/* Kills it with its children, if it runs. */
void backup_command_stop(struct backup_command *c);

#endif
