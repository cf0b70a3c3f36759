/* Mapped files, and the nameless file for a stream. */
#include "ctl/io/spool.h"

#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

#define USUAL_DIRECTORY "/tmp"
#define NO_STREAM       (-1)

static bool avoids_disk;

void spool_avoid_disk(void)
{
    avoids_disk = true;
}

/* NULL: the user has chosen none. */
static const char *chosen_directory(void)
{
    const char *chosen = getenv("TMPDIR");

    return chosen != NULL && chosen[0] != '\0' ? chosen : NULL;
}

static const char *temporary_directory(void)
{
    const char *chosen = chosen_directory();

    return chosen != NULL ? chosen : USUAL_DIRECTORY;
}

[[noreturn]]
static void fail_in_temporary_file(const struct spool *s)
{
    if (avoids_disk)
        err(EXIT_LOCAL_ERROR, "a temporary file in memory");
    err(EXIT_LOCAL_ERROR, "a temporary file in %s (set TMPDIR to use another directory)",
        s->is_in_memory ? "memory" : temporary_directory());
}

static void open_in_memory(struct spool *s)
{
    s->fd = memfd_create("raftctl", MFD_CLOEXEC);
    s->is_in_memory = true;
}

static void open_on_disk(struct spool *s)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/raftctl.XXXXXX", temporary_directory());
    s->fd = mkstemp(path);
    if (s->fd >= 0 && unlink(path) != 0)
        fail_in_temporary_file(s);
    /* A container may have no directory that can be written. */
    if (s->fd < 0 && chosen_directory() == NULL)
        open_in_memory(s);
}

void spool_open(struct spool *s)
{
    *s = (struct spool){.name = "the temporary file", .stream = NO_STREAM};
    if (avoids_disk)
        open_in_memory(s);
    else
        open_on_disk(s);
    if (s->fd < 0)
        fail_in_temporary_file(s);
}

[[noreturn]]
static void refuse_more_memory(void)
{
    if (avoids_disk)
        errx(EXIT_REFUSED, "nothing was changed: the keys need more than %u MiB of memory. Use a longer prefix",
             SPOOL_MEMORY_MAX_MIB);
    errx(EXIT_LOCAL_ERROR,
         "more than %u MiB need a temporary file, and " USUAL_DIRECTORY
         " cannot be written: set TMPDIR to a writable directory",
         SPOOL_MEMORY_MAX_MIB);
}

void spool_append(void *spool, struct view piece)
{
    struct spool *s = spool;

    s->appended += piece.size;
    if (s->is_in_memory && s->appended > (uint64_t)SPOOL_MEMORY_MAX_MIB << 20)
        refuse_more_memory();
    while (piece.size > 0) {
        const ssize_t written = write(s->fd, piece.data, piece.size);

        if (written < 0)
            fail_in_temporary_file(s);
        piece = view_of(piece.data + written, piece.size - (size_t)written);
    }
}

void spool_map(struct spool *s)
{
    struct stat file;

    CHECK(s->stream == NO_STREAM);
    if (s->content.data != NULL)
        return;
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

static size_t copy_piece(struct spool *s, void *out, size_t max)
{
    const ssize_t size = read(s->stream, out, max);

    if (size < 0)
        err(EXIT_LOCAL_ERROR, "%s", s->name);
    spool_append(s, view_of(out, (size_t)size));
    if (size == 0) {
        close(s->stream);
        s->stream = NO_STREAM;
    }
    return (size_t)size;
}

static size_t from_spool(struct reader *r, void *out, size_t max)
{
    struct spool *s = r->context;

    if (r->received == s->appended && s->stream != NO_STREAM)
        return copy_piece(s, out, max);
    const ssize_t size = pread(s->fd, out, max, (off_t)r->received);
    if (size < 0)
        fail_in_temporary_file(s);
    return (size_t)size;
}

struct reader *spool_reader(struct spool *s)
{
    return reader_of_file(s->content.data != NULL ? reader_of_view(s->content) : reader_new(from_spool, s, 0));
}

void spool_replace(struct spool *s, struct spool *other)
{
    other->name = s->name;
    spool_map(other);
    spool_close(s);
    *s = *other;
}

void spool_map_file(struct spool *s)
{
    spool_map(s);
    struct reader *text = spool_reader(s);
    struct spool converted;

    if (text->encoded != NULL) {
        spool_open(&converted);
        while (reader_has(text, 1))
            spool_append(&converted, reader_take(text, text->rest.size));
        if (text->err != 0)
            errx(EXIT_LOCAL_ERROR, "%s has changed while it was read", s->name);
        spool_replace(s, &converted);
    }
    reader_free(text);
}

/* Another program may have read the beginning of standard input, and that part does not count. */
static bool can_be_mapped(int fd)
{
    struct stat file;

    return fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && lseek(fd, 0, SEEK_CUR) == 0;
}

void spool_open_file(struct spool *s, const char *path)
{
    const bool is_input = strcmp(path, "-") == 0;
    const char *name = is_input ? "standard input" : path;
    const int fd = is_input ? dup(STDIN_FILENO) : open(path, O_RDONLY);

    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", name);
    if (can_be_mapped(fd)) {
        *s = (struct spool){.name = name, .fd = fd, .stream = NO_STREAM};
        spool_map(s);
    } else {
        spool_open(s);
        s->name = name;
        s->stream = fd;
    }
}

void spool_close(struct spool *s)
{
    CHECK(s->stream == NO_STREAM);
    if (s->content.size > 0)
        munmap((void *)(uintptr_t)s->content.data, s->content.size);
    close(s->fd);
}
