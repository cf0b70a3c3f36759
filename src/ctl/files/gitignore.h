/* gitignore.h -- queries git for the ignored paths in a directory. If git fails, raftctl exits with
 * EXIT_LOCAL_ERROR. Continuing without git's result would be unsafe, because "raftctl apply" could
 * upload an ignored file that contains a secret. */
#ifndef CTL_FILES_GITIGNORE_H
#define CTL_FILES_GITIGNORE_H

#include "base/bytes.h"

struct gitignore;

/* Returns whether the directory, or one above it, is the top of a work tree. */
bool gitignore_finds_work_tree(const char *directory);
struct gitignore *gitignore_open(const char *directory);
bool gitignore_is_tracked(const struct gitignore *g, const char *name);
/* Returns whether git ignores `name`, which is relative to the directory. The name need not exist,
 * but must not lead through a symbolic link. A tracked file is never ignored, nor is a directory
 * that contains one. */
bool gitignore_matches(struct gitignore *g, struct view name);
void gitignore_close(struct gitignore *g);

/* The clones and submodules below a directory have rules of their own. Only the last one that was
 * needed is open, so the names should arrive in the order of a walk. */
struct gitignore_nested {
    struct gitignore *git; /* NULL until a name is within one of them */
    char *directory;
};
bool gitignore_is_nested(const char *directory, struct view name);
/* Like gitignore_matches, for the innermost work tree below `directory` that contains `name`. */
bool gitignore_nested_matches(struct gitignore_nested *n, const char *directory, struct view name);
void gitignore_nested_clear(struct gitignore_nested *n);

#endif
