/* reload.h -- runs the command of raftctl export -follow after the files have changed, and retries
 * the command until it succeeds. */
#ifndef CTL_PROCESS_RELOAD_H
#define CTL_PROCESS_RELOAD_H

#include "ctl/process/follow.h"

/* Opens `f`, and runs its updates until raftctl is terminated by a signal. An update must call
 * follow_output as soon as it has changed a file. `command` may be NULL. */
[[noreturn]]
void reload_until_signal(struct follow *f, char **command);

#endif
