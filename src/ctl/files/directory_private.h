/* directory_private.h -- declares what directory.c shares with directory_aliases.c. */
#ifndef CTL_FILES_DIRECTORY_PRIVATE_H
#define CTL_FILES_DIRECTORY_PRIVATE_H

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>

#include "ctl/files/directory.h"

#define OPEN_DIRECTORY  (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define MANIFEST_PREFIX ".raftctl-manifest."
#define MANIFEST_DIGITS 16

enum missing_directories { ARE_AN_ERROR, ARE_MADE };

struct place {
    int fd;                  /* of the directory that has the file; -1: see `cause` */
    int cause;               /* an errno */
    char part[NAME_MAX + 1]; /* the last one that was reached ... */
    struct view reached;     /* ... and the name up to its end */
};

/* Exits with a message that has the path of `name`, and errno. */
[[noreturn]]
void directory_fail(struct directory *f, struct view name);
/* Returns the next entry of `dir`, the directory `name`, or NULL. Skips .git and the manifests. */
const char *directory_next_part(struct directory *f, DIR *dir, struct view name);
/* The descriptor is valid until the next call. `name` itself is not open, so it may be removed. */
struct place directory_find_place(struct directory *f, struct view name, enum missing_directories missing);
/* Returns false if there is no such entry. */
bool directory_stat_place(const struct place *p, struct stat *about);
/* A signal such as SIGINT must wait until a draft is renamed or removed. Returns the old mask. */
sigset_t directory_block_signals(void);
/* Creates a temporary file beside the place, and sets `name`. Returns its descriptor, or -1 with
 * errno set. */
int directory_create_draft(const struct place *p, char *name, size_t size);

#endif
