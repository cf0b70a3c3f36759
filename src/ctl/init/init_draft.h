/* init_draft.h -- the files that one run of raftctl init writes: all of them, or none.
 *
 * A draft collects them in memory. draft_commit writes them to a temporary directory, and then
 * renames each into its place; after a failure it takes back what it has moved. No signal but
 * SIGKILL interrupts that. Replaced files move first and directories last, so after a crash the
 * same command can be run again. Errors end the process with EXIT_LOCAL_ERROR. */
#ifndef CTL_INIT_INIT_DRAFT_H
#define CTL_INIT_INIT_DRAFT_H

#include <limits.h>
#include <stdbool.h>

#include "base/bytes.h"

#define DRAFT_REPLACED "replaced" /* the directory for the files that newer ones have replaced */

/* It is a struct so that path_of(a, b).text can be the argument of a call. */
struct path {
    char text[PATH_MAX];
};
struct path path_of(const char *directory, const char *name);

struct draft;

/* For a directory that must not exist. */
struct draft *draft_new(const char *dir);
/* For one that exists; another run waits until this draft is freed. */
struct draft *draft_open(const char *dir);
void draft_free(struct draft *d);

/* All names are relative to the draft's directory. These two see the disk, not the draft. */
bool draft_finds(const struct draft *d, const char *name);
void draft_read(const struct draft *d, const char *name, struct bytes *out); /* appends */

/* A directory that must not exist, in the draft of one that does. */
void draft_add_directory(struct draft *d, const char *name);
/* A directory that exists moves below DRAFT_REPLACED. The draft must replace a file, too. */
void draft_retire_directory(struct draft *d, const char *name);
/* Each returns the content, empty, for the caller to fill. A new file is in a new directory, and
 * for its owner alone. A replaced one keeps its owner and mode, and its old content stays below
 * DRAFT_REPLACED. */
struct bytes *draft_add_file(struct draft *d, const char *name);
struct bytes *draft_replace_file(struct draft *d, const char *name);

void draft_commit(struct draft *d);

#endif
