/* environment.h -- turns keys into the environment of the program that raftctl run starts. */
#ifndef CTL_JOBS_ENVIRONMENT_H
#define CTL_JOBS_ENVIRONMENT_H

#include "base/bytes.h"
#include "ctl/ctl.h"

/* Reads the keys of every -prefix at one revision, and turns each key into a variable. These are
 * merged with the variables that raftctl has inherited. The result is a series of NUL-terminated
 * NAME=VALUE strings. They are sorted by name, so two results can be compared byte by byte. Exits
 * if a key is unusable and -force does not accept that, or if the environment would exceed the
 * kernel's size limits. */
struct bytes environment_read(struct ctl *ctl);
/* Returns an array for execve that points into `environment`. The caller frees the array. */
char **environment_split(const struct bytes *environment);

#endif
