/* gitignore.h -- asks git which paths of a directory it ignores. If git fails, the process ends
 * with EXIT_LOCAL_ERROR: without an answer, apply could publish a secret. */
#ifndef CTL_FILES_GITIGNORE_H
#define CTL_FILES_GITIGNORE_H

#include <stdbool.h>

#include "base/bytes.h"

struct gitignore;

struct gitignore *gitignore_open(const char *directory);
/* `name` is relative to the directory. It need not exist, but must not lead through a symbolic
 * link. A tracked file is never ignored, nor is a directory that contains one. */
bool gitignore_matches(struct gitignore *g, struct view name);
void gitignore_close(struct gitignore *g);

#endif
