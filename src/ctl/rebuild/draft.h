/* draft.h -- a backup that is being written beside the user's file. It gets that file's name only
 * when it is whole and on the disk, so an older backup survives every failure. After an error,
 * these functions remove the draft, and exit with EXIT_LOCAL_ERROR. A termination signal also
 * removes it.
 *
 * The target "-" is standard output. Bytes that were written there cannot be taken back, so only
 * the exit status tells whether they are a valid backup. */
#ifndef CTL_REBUILD_DRAFT_H
#define CTL_REBUILD_DRAFT_H

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "ctl/io/progress.h"

struct backup_draft {
    char path[PATH_MAX]; /* empty for standard output */
    FILE *file;
    uint64_t size;
    uint64_t written_out; /* the bytes that are on their way to the disk */
    struct progress progress;
};

static inline bool backup_goes_to_stdout(const char *target)
{
    return strcmp(target, "-") == 0;
}

/* Returns the stream for messages about a backup that was saved to `target`. */
static inline FILE *backup_report_stream(const char *target)
{
    return backup_goes_to_stdout(target) ? stderr : stdout;
}

/* Exits with EXIT_NOT_APPLIED if standard output already has bytes of an earlier attempt. */
void backup_draft_open(struct backup_draft *draft, const char *target);
void backup_draft_append(struct backup_draft *draft, struct view piece);
void backup_draft_commit(struct backup_draft *draft, const char *target);
void backup_draft_discard(struct backup_draft *draft);
/* Ends the process after a system call on the file `name` has failed. */
[[noreturn]]
void backup_draft_fail(struct backup_draft *draft, const char *name);

#endif
