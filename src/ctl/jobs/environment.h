/* environment.h -- turns keys into the environment of the program that raftctl run starts. */
#ifndef CTL_JOBS_ENVIRONMENT_H
#define CTL_JOBS_ENVIRONMENT_H

#include "base/bytes.h"
#include "ctl/ctl.h"

/* Reads all prefixes at one revision, and merges their variables into the inherited ones. Returns
 * NAME=VALUE strings with their NULs, sorted by name, so equal environments have equal bytes. Ends
 * the process unless the kernel would accept the result. */
struct bytes environment_read(struct ctl *ctl);
/* Returns an array for execve that points into `environment`. The caller frees the array. */
char **environment_split(const struct bytes *environment);

#endif
