/* exclusion.h -- matches the patterns of -exclude, which work as in .gitignore. A name is a path
 * relative to the directory or prefix. Each list of patterns ends with NULL. */
#ifndef CTL_KEY_SETS_EXCLUSION_H
#define CTL_KEY_SETS_EXCLUSION_H

#include <sys/types.h>

#include "base/bytes.h"

/* Exits with EXIT_USAGE if a pattern would silently exclude less than the user expects. */
void exclusion_check(const char *const *globs);
/* Examines only the name itself, whose type is S_IFDIR or that of a file. */
bool exclusion_matches(const char *const *globs, struct view name, mode_t type);
/* Examines the name as a file, and all directories above it. */
bool exclusion_covers(const char *const *globs, struct view name);
/* Does the same with another rule, which examines the directories from the top down. */
typedef bool exclusion_rule(void *context, struct view name, mode_t type);
bool exclusion_covers_by(exclusion_rule *excludes, void *context, struct view name);

#endif
