/* Mapped files, and the nameless file for a stream. */
#include "ctl/spool.h"

#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/exit_status.h"

#define PIECE_BYTES 16384

static const char *temporary_directory(void)
{
    const char *chosen = getenv("TMPDIR");

    return chosen != NULL && chosen[0] != '\0' ? chosen : "/tmp";
}

static _Noreturn void fail_in_temporary_directory(void)
{
    err(EXIT_LOCAL_ERROR, "a temporary file in %s (TMPDIR names another place)", temporary_directory());
}

void spool_open(struct spool *s)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/raftctl.XXXXXX", temporary_directory());
    *s = (struct spool){.name = "the temporary file", .fd = mkstemp(path)};
    if (s->fd < 0 || unlink(path) != 0)
        fail_in_temporary_directory();
}

void spool_append(void *spool, struct view piece)
{
    const struct spool *s = spool;

    while (piece.size > 0) {
        const ssize_t written = write(s->fd, piece.data, piece.size);

        if (written < 0)
            fail_in_temporary_directory();
        piece = view_of(piece.data + written, piece.size - (size_t)written);
    }
}

void spool_map(struct spool *s)
{
    struct stat file;

    if (fstat(s->fd, &file) != 0)
        err(EXIT_LOCAL_ERROR, "%s", s->name);
    s->content = view_of_text("");
    if (file.st_size == 0) /* mmap refuses that */
        return;
    const void *data = mmap(NULL, (size_t)file.st_size, PROT_READ, MAP_SHARED, s->fd, 0);
    if (data == MAP_FAILED)
        err(EXIT_LOCAL_ERROR, "%s", s->name);
    s->content = view_of(data, (size_t)file.st_size);
}

static void copy_stream(struct spool *s, int fd)
{
    uint8_t piece[PIECE_BYTES];
    ssize_t size = 0;

    while ((size = read(fd, piece, sizeof piece)) > 0)
        spool_append(s, view_of(piece, (size_t)size));
    if (size < 0)
        err(EXIT_LOCAL_ERROR, "%s", s->name);
}

/* Another program may have read the beginning of standard input, and that part does not count. */
static bool can_be_mapped(int fd)
{
    struct stat file;

    return fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && lseek(fd, 0, SEEK_CUR) == 0;
}

void spool_read_file(struct spool *s, const char *path)
{
    const bool is_input = strcmp(path, "-") == 0;
    const char *name = is_input ? "standard input" : path;
    const int fd = is_input ? dup(STDIN_FILENO) : open(path, O_RDONLY);

    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", name);
    if (can_be_mapped(fd)) {
        *s = (struct spool){.name = name, .fd = fd};
    } else {
        spool_open(s);
        s->name = name;
        copy_stream(s, fd);
        close(fd);
    }
    spool_map(s);
}

void spool_close(struct spool *s)
{
    if (s->content.size > 0)
        munmap((void *)(uintptr_t)s->content.data, s->content.size);
    close(s->fd);
}
