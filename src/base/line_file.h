/* line_file.h -- appends whole lines to a log file, and follows its rotation without a signal. The
 * logger and the audit log use it. Writing and closing may block for as long as the disk hangs.
 *
 * The file never shrinks, because a collector would then read it again from the start. */
#ifndef BASE_LINE_FILE_H
#define BASE_LINE_FILE_H

#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"

struct line_file {
    const char *path;
    mode_t mode; /* the permissions of a new file */
    /* The text with which every line begins, or NULL. A partial last line with that text is
     * overwritten with spaces, and any other is terminated. */
    const char *line_start;
    int fd;                            /* -1: the file is not open */
    size_t partial_bytes;              /* of the next line, written before the disk was full */
    _Atomic uint64_t writing_since_ms; /* 0: no write is running */
};

/* Returns the descriptor for a path such as /dev/stdout, or -1. Such a path cannot be opened if it
 * is a socket, or another user's pipe. */
int line_file_inherited(const char *path);
/* Returns the size of the next write to a descriptor that other writers share: the whole lines that
 * a pipe takes atomically, or else one line. */
size_t line_file_shared_size(struct view lines);

/* Writes *lines to the file that currently has the path, and creates that file if necessary.
 * Advances *lines past the written part. Returns 0 or an errno value. After an error, a file with
 * `line_start` must be given the remaining *lines again, and any other begins a new line. */
int line_file_write(struct line_file *f, struct view *lines);
/* Returns whether a write has been running for LINE_FILE_HANG_MS. Any thread may call it. */
bool line_file_hangs(const struct line_file *f);
/* Flushes the file to disk, and closes it. */
void line_file_close(struct line_file *f);

#endif
