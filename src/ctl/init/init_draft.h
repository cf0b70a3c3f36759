/* init_draft.h -- writes either all the files of one raftctl init run, or none of them.
 *
 * A "draft" collects the files in memory. draft_commit writes them to a temporary directory, and
 * then renames each into place. If a rename fails, it reverts the earlier ones. It blocks signals,
 * so only SIGKILL or a crash can leave the work half done.
 *
 * The user can finish interrupted work by running the same command again, as long as its new
 * directories do not exist yet. draft_commit therefore replaces existing files first, and creates
 * new directories last. On error, these functions exit with EXIT_LOCAL_ERROR. */
#ifndef CTL_INIT_INIT_DRAFT_H
#define CTL_INIT_INIT_DRAFT_H

#include <limits.h>

#include "base/bytes.h"
#include "base/text_file.h"

#define DRAFT_REPLACED "replaced" /* the directory that keeps the old versions of files */

/* A path is a struct so that path_of(a, b).text can be passed as an argument. */
struct path {
    char text[PATH_MAX];
};
struct path path_of(const char *directory, const char *name);

struct draft;

/* Starts a draft for a directory that must not exist yet. */
struct draft *draft_new(const char *dir);
/* Starts a draft for an existing directory. It locks the directory, so other runs of raftctl init
 * wait until this draft is freed. */
struct draft *draft_open(const char *dir);
void draft_free(struct draft *d);

/* All names are relative to the draft's directory. draft_finds returns whether a file exists, and
 * draft_read appends its text to `out`. All use the disk, and ignore changes in the draft. */
bool draft_finds(const struct draft *d, const char *name);
bool draft_finds_directory(const struct draft *d, const char *name);
void draft_read(const struct draft *d, const char *name, enum text_file_rule rule, struct bytes *out);

/* Adds a subdirectory, which must not exist yet, to a draft from draft_open. */
void draft_add_directory(struct draft *d, const char *name);
/* Makes draft_commit move an existing directory out of the way, into the directory DRAFT_REPLACED.
 * The same draft must also call draft_replace_file at least once. */
void draft_retire_directory(struct draft *d, const char *name);
/* Each of these returns an empty buffer, which the caller fills with the file's contents. A file
 * from draft_add_file must be in a directory that this draft creates, and is accessible only to its
 * owner. A replaced file keeps its owner and mode, and its old contents are kept in
 * DRAFT_REPLACED. */
struct bytes *draft_add_file(struct draft *d, const char *name);
struct bytes *draft_replace_file(struct draft *d, const char *name);
/* Adds or replaces a file, in an existing directory or one that this draft creates. Does nothing if
 * the file already has these contents. */
void draft_put_file(struct draft *d, const char *name, struct view content);

void draft_commit(struct draft *d);

#endif
