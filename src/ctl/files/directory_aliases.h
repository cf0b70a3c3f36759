/* directory_aliases.h -- finds the names that a directory's file system treats as equal, such as
 * those that differ only in case. Each name must be valid (directory.h). */
#ifndef CTL_FILES_DIRECTORY_ALIASES_H
#define CTL_FILES_DIRECTORY_ALIASES_H

#include "base/bytes.h"
#include "ctl/files/directory.h"

/* Checks whether the file system treats a component of `name` as equal to an existing entry that is
 * spelled differently. Returns that entry's name, which is valid until the next call, or an empty
 * view if there is none. For example, if the file system ignores case and has a directory App, the
 * result for app/x is App. If the entry cannot be identified, the result is app. */
struct view directory_find_alias(struct directory *f, struct view name);
/* Appends the name under which a new file `part` would be listed. It creates a temporary directory
 * to find out. If that fails, it assumes that the name is listed unchanged. */
void directory_probe_spelling(struct directory *f, struct view part, struct bytes *out);
/* Returns false if the file system distinguishes case. This is a hint, and is found without writing
 * if the directory has a name with a letter. */
bool directory_may_ignore_case(const struct directory *f);
/* Probes like directory_probe_spelling, but only if the file system may ignore case. */
bool directory_lists_lower_case(struct directory *f);
/* Probes whether two components would name the same file. If that fails, it assumes not. */
bool directory_equates(struct directory *f, struct view part, struct view other);
/* Appends a form of the component that is the same for most spellings that differ only in case. */
void directory_fold_case(struct view part, struct bytes *out);

#endif
