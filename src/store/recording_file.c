#include "store/recording_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/codec.h"
#include "store/file.h"
#include "wire/recording.h"

#define WRITE_OUT_BYTES (1u << 20)

struct recording_file {
    int fd;
    char path[PATH_MAX], older[PATH_MAX];
    uint64_t size, max;   /* limit for each of the two files */
    uint64_t written_out; /* sent to the disk up to here */
};

int recording_file_older(const char *path, char *out, size_t size)
{
    return snprintf(out, size, "%s.1", path) < (int)size ? 0 : ERR_TOO_LONG;
}

/* Whether the file is empty or begins with a block. A recording whose first block was cut short by
 * a crash also begins like one. */
static bool is_recording(int fd)
{
    uint8_t begin[sizeof(uint32_t)];
    ssize_t n = pread(fd, begin, sizeof begin, 0);

    return n == 0 || (n == (ssize_t)sizeof begin && codec_get_u32(begin) == RECORDING_MAGIC);
}

/* Opens f->path and locks it. */
static int open_own(struct recording_file *f, struct why *why)
{
    struct stat st = {0};
    int fd = open(f->path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    int err = 0;

    if (fd < 0 || fstat(fd, &st) != 0)
        err = why_set(why, err_from_errno(errno), "%s cannot be written: %s", f->path, strerror(errno));
    else if (flock(fd, LOCK_EX | LOCK_NB) != 0)
        err = why_set(why, ERR_LOCKED, "%s is written by another process: give each member a file of its own", f->path);
    else if (!S_ISREG(st.st_mode) || !is_recording(fd))
        err = why_set(why, ERR_EXISTS, "%s exists and is not a recording: choose another file for -record", f->path);
    if (err != 0 && fd >= 0)
        close(fd);
    if (err != 0)
        return err;
    f->fd = fd;
    f->size = f->written_out = (uint64_t)st.st_size;
    return 0;
}

int recording_file_open(const char *path, uint64_t max_bytes, struct recording_file **out, struct why *why)
{
    struct recording_file *f = xcalloc(1, sizeof *f);
    int err = recording_file_older(path, f->older, sizeof f->older);

    if (err != 0)
        why_set(why, err, "the name of the file for -record is too long");
    else {
        snprintf(f->path, sizeof f->path, "%s", path);
        f->max = max_bytes / 2;
        f->fd = -1;
        err = open_own(f, why);
    }
    if (err == ERR_NO_SPACE)
        err = 0; /* there may be space later; the member starts in any case */
    if (err == 0)
        *out = f;
    else
        free(f);
    return err;
}

void recording_file_close(struct recording_file *f)
{
    if (f == NULL)
        return;
    if (f->fd >= 0)
        close(f->fd);
    free(f);
}

const char *recording_file_path(const struct recording_file *f)
{
    return f->path;
}

bool recording_file_is_full(const struct recording_file *f)
{
    return f->size >= f->max;
}

static int rotate(struct recording_file *f)
{
    if (rename(f->path, f->older) != 0)
        return err_from_errno(errno);
    close(f->fd);
    f->fd = -1;
    return open_own(f, NULL);
}

int recording_file_append(struct recording_file *f, struct view block, bool has_state)
{
    int err = f->fd < 0 ? open_own(f, NULL) : 0;

    if (err == 0 && has_state && recording_file_is_full(f))
        err = rotate(f);
    if (err != 0)
        return err;
    err = file_write(f->fd, f->size, block.data, block.size);
    /* An incomplete block is useless and takes space. If it cannot be removed, readers skip it. */
    if (err != 0)
        return ftruncate(f->fd, (off_t)f->size) == 0 ? err : ERR_IO;
    f->size += block.size;
    /* Writes out bit by bit, so that a sync of the log does not have to wait for much of it. */
    if (f->size - f->written_out >= WRITE_OUT_BYTES) {
        (void)file_write_out(f->fd, f->written_out, f->size - f->written_out);
        f->written_out = f->size;
    }
    return 0;
}

int recording_file_read(const char *path, struct bytes *out, struct why *why)
{
    FILE *file = fopen(path, "re");
    struct stat st;
    const bool opened = file != NULL && fstat(fileno(file), &st) == 0;
    int err = 0;

    bytes_init(out, opened ? (size_t)st.st_size : 0);
    if (opened && out->limit > 0)
        out->size = fread(bytes_reserve(out, out->limit), 1, out->limit, file);
    if (!opened || ferror(file)) {
        err = why_set(why, err_from_errno(errno), "%s cannot be read: %s", path, strerror(errno));
        bytes_clear(out);
    }
    if (file != NULL)
        fclose(file);
    return err;
}
