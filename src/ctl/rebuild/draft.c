#include "ctl/rebuild/draft.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/io/exit_status.h"
#include "ctl/io/signals.h"
#include "ctl/limits.h"

static bool stdout_has_bytes;
static char last_draft[PATH_MAX];

static bool is_stdout(const struct backup_draft *draft)
{
    return draft->path[0] == '\0';
}

[[noreturn]]
void backup_draft_fail(struct backup_draft *draft, const char *name)
{
    const int cause = errno;

    progress_end(&draft->progress);
    warnx("%s: %s", name, strerror(cause));
    if (!is_stdout(draft))
        unlink(draft->path);
    exit(EXIT_LOCAL_ERROR);
}

static void remove_and_end(int number)
{
    unlink(last_draft);
    raise(number);
    _exit(EXIT_SIGNAL_BASE + number); /* process 1 of a container survives the signal */
}

/* Nobody would look for secrets in a file of this name. */
static void remove_at_signal(const char *path)
{
    const sigset_t ending = signals_of_termination();
    const struct sigaction action = {.sa_handler = remove_and_end, .sa_flags = (int)(SA_RESETHAND | SA_NODEFER)};

    snprintf(last_draft, sizeof last_draft, "%s", path);
    for (int number = 1; number < NSIG; number++)
        if (sigismember(&ending, number) == 1)
            sigaction(number, &action, NULL);
}

static FILE *create_beside(struct backup_draft *draft, const char *target)
{
    snprintf(draft->path, sizeof draft->path, "%s.XXXXXX", target);
    const int fd = mkstemp(draft->path);
    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", target);
    remove_at_signal(draft->path);

    FILE *file = fdopen(fd, "w");
    if (file == NULL)
        backup_draft_fail(draft, target);
    return file;
}

void backup_draft_open(struct backup_draft *draft, const char *target)
{
    if (stdout_has_bytes)
        errx(EXIT_NOT_APPLIED, "the output is not a valid backup: discard it, and save to a file, which permits "
                               "another attempt");
    *draft = (struct backup_draft){.progress = {.label = "saving", .unit = PROGRESS_BYTES}};
    draft->file = backup_goes_to_stdout(target) ? stdout : create_beside(draft, target);
}

/* The disk works while more bytes arrive, so little is left for the final sync, which also reports
 * any error. */
static void start_write_out(struct backup_draft *draft)
{
    (void)sync_file_range(fileno(draft->file), (off_t)draft->written_out, 0, SYNC_FILE_RANGE_WRITE);
    draft->written_out = draft->size;
}

void backup_draft_append(struct backup_draft *draft, struct view piece)
{
    if (fwrite(piece.data, 1, piece.size, draft->file) != piece.size)
        backup_draft_fail(draft, is_stdout(draft) ? "standard output" : draft->path);
    draft->size += piece.size;
    if (is_stdout(draft))
        stdout_has_bytes = true;
    else if (draft->size - draft->written_out >= BACKUP_WRITE_OUT_BYTES)
        start_write_out(draft);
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
    if (fflush(draft->file) != 0)
        backup_draft_fail(draft, is_stdout(draft) ? "standard output" : target);
    if (is_stdout(draft))
        return;
    if (fsync(fileno(draft->file)) != 0)
        backup_draft_fail(draft, target);
    if (rename(draft->path, target) != 0)
        backup_draft_fail(draft, target);
    fclose(draft->file);
    sync_directory_of(target);
}

void backup_draft_discard(struct backup_draft *draft)
{
    if (is_stdout(draft))
        return;
    fclose(draft->file);
    unlink(draft->path);
}
