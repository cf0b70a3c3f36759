/* init_draft.h -- writes either all the files of one raftctl init run, or none of them.
 *
 * A draft collects the files in memory. draft_commit writes them to a temporary directory, and then
 * renames each into place. After a failure, it reverts the renames. Only SIGKILL can interrupt
 * this. Replaced files are moved first and directories last, so the same command can be run again
 * after a crash. On error, these functions exit with EXIT_LOCAL_ERROR. */
#ifndef CTL_INIT_INIT_DRAFT_H
#define CTL_INIT_INIT_DRAFT_H

#include <limits.h>
#include <stdbool.h>

#include "base/bytes.h"

#define DRAFT_REPLACED "replaced" /* the directory that keeps the old versions of files */

/* A path is a struct so that path_of(a, b).text can be passed as an argument. */
struct path {
    char text[PATH_MAX];
};
struct path path_of(const char *directory, const char *name);

struct draft;

/* Starts a draft for a directory that must not exist yet. */
struct draft *draft_new(const char *dir);
/* Starts a draft for an existing directory. Other runs wait until this draft is freed. */
struct draft *draft_open(const char *dir);
void draft_free(struct draft *d);

/* All names are relative to the draft's directory. These two functions read the disk, and ignore
 * changes in the draft. */
bool draft_finds(const struct draft *d, const char *name);
void draft_read(const struct draft *d, const char *name, struct bytes *out); /* appends to `out` */

/* Adds a subdirectory, which must not exist yet, to a draft from draft_open. */
void draft_add_directory(struct draft *d, const char *name);
/* Moves an existing directory into DRAFT_REPLACED. The draft must also replace a file. */
void draft_retire_directory(struct draft *d, const char *name);
/* Each of these returns an empty buffer, which the caller fills with the file's contents. A new
 * file must be in a new directory, and is accessible only to its owner. A replaced file keeps its
 * owner and mode, and its old contents are kept in DRAFT_REPLACED. */
struct bytes *draft_add_file(struct draft *d, const char *name);
struct bytes *draft_replace_file(struct draft *d, const char *name);

void draft_commit(struct draft *d);

#endif
