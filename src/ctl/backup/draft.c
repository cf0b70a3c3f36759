#include "ctl/backup/draft.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/io/exit_status.h"

_Noreturn void backup_draft_fail(struct backup_draft *draft, const char *name)
{
    const int cause = errno;

    progress_end(&draft->progress);
    warnx("%s: %s", name, strerror(cause));
    unlink(draft->path);
    exit(EXIT_LOCAL_ERROR);
}

void backup_draft_open(struct backup_draft *draft, const char *target)
{
    *draft = (struct backup_draft){.progress = {.label = "saving", .unit = PROGRESS_BYTES}};
    snprintf(draft->path, sizeof draft->path, "%s.XXXXXX", target);
    int fd = mkstemp(draft->path);
    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", target);
    draft->file = fdopen(fd, "w");
    if (draft->file == NULL)
        backup_draft_fail(draft, target);
}

void backup_draft_append(void *draft, struct view piece)
{
    struct backup_draft *d = draft;

    if (fwrite(piece.data, 1, piece.size, d->file) != piece.size || fflush(d->file) != 0)
        backup_draft_fail(d, d->path);
}

static void sync_directory_of(const char *path)
{
    char copy[PATH_MAX]; /* dirname changes its argument */

    snprintf(copy, sizeof copy, "%s", path);
    const char *directory = dirname(copy);
    int fd = open(directory, O_RDONLY);
    if (fd < 0 || fsync(fd) != 0)
        err(EXIT_LOCAL_ERROR, "%s", directory);
    close(fd);
}

void backup_draft_commit(struct backup_draft *draft, const char *target)
{
    if (fsync(fileno(draft->file)) != 0)
        backup_draft_fail(draft, target);
    if (rename(draft->path, target) != 0)
        backup_draft_fail(draft, target);
    fclose(draft->file);
    sync_directory_of(target);
}

void backup_draft_discard(struct backup_draft *draft)
{
    fclose(draft->file);
    unlink(draft->path);
}
