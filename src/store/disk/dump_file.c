#include "store/disk/dump_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/disk/file.h"
#include "store/disk/limits.h"
#include "wire/dump.h"
#include "wire/reader.h"

struct dump_file {
    bool only_counts;
    char *path;
    int fd;        /* -1: closed */
    uint64_t size; /* as it was opened, or written so far */
    uint64_t reserve;
    enum dump_file_pace pace;
    dump_file_observer *observer; /* may be NULL */
    void *observer_context;
};

struct dump_file *dump_file_new(const char *path)
{
    struct dump_file *f = xcalloc(1, sizeof *f);

    f->path = xstrdup(path);
    f->fd = -1;
    f->reserve = DUMP_FILE_RESERVE;
    return f;
}

void dump_file_close(struct dump_file *f)
{
    if (f->fd >= 0)
        close(f->fd);
    f->fd = -1;
    f->size = 0;
}

struct dump_file *dump_file_new_counter(void)
{
    struct dump_file *f = dump_file_new("");

    f->only_counts = true;
    return f;
}

void dump_file_free(struct dump_file *f)
{
    if (f == NULL)
        return;
    dump_file_close(f);
    free(f->path);
    free(f);
}

uint64_t dump_file_size(const struct dump_file *f)
{
    return f->size;
}

int dump_file_descriptor(const struct dump_file *f)
{
    return f->fd;
}

void dump_file_drop_cache(struct dump_file *f)
{
    if (f->fd >= 0)
        (void)posix_fadvise(f->fd, 0, 0, POSIX_FADV_DONTNEED);
}

static enum err open_with(struct dump_file *f, int flags)
{
    struct stat st;

    dump_file_close(f);
    f->fd = open(f->path, flags | O_CLOEXEC, 0600);
    if (f->fd < 0)
        return err_from_errno(errno);
    if (fstat(f->fd, &st) != 0) {
        dump_file_close(f);
        return ERR_IO;
    }
    f->size = (uint64_t)st.st_size;
    return 0;
}

enum err dump_file_read(struct dump_file *f, uint64_t offset, void *out, size_t size)
{
    return file_read(f->fd, offset, out, size);
}

static size_t from_file(struct reader *r, void *out, size_t size)
{
    size = (size_t)MIN(size, r->size - r->received);
    r->err = dump_file_read(r->context, r->received, out, size);
    return r->err == 0 ? size : 0;
}

struct reader *dump_file_reader(struct dump_file *f)
{
    return reader_new(from_file, f, f->size);
}

/* fread would wait for all `size` bytes of a slow pipe, whose first line may be invalid. */
static size_t from_stream(struct reader *r, void *out, size_t size)
{
    const ssize_t got = read(fileno(r->context), out, size);

    if (got >= 0)
        return (size_t)got;
    r->err = why_set(&r->why, ERR_IO, "it cannot be read: %s", strerror(errno));
    return 0;
}

struct reader *dump_stream_reader(FILE *stream)
{
    struct stat st;
    bool has_size = fstat(fileno(stream), &st) == 0 && S_ISREG(st.st_mode) && ftello(stream) == 0;

    return reader_of_file(reader_new(from_stream, stream, has_size ? (uint64_t)st.st_size : 0));
}

static enum err read_header(struct dump_file *f, uint64_t *cluster, struct raft_pos *pos)
{
    struct reader *r = dump_file_reader(f);
    enum err err = dump_read_header(r) ? 0 : r->err;

    if (err == 0) {
        *cluster = r->header.cluster;
        *pos = r->header.position;
    }
    reader_free(r);
    return err;
}

static enum err read_id(struct dump_file *f, struct dump_id *id)
{
    uint64_t cluster, sum;
    struct raft_pos pos;
    enum err err;

    if (f->size < DUMP_BYTES_MIN)
        return ERR_CORRUPT;
    err = read_header(f, &cluster, &pos);

    if (err == 0)
        err = dump_file_read(f, f->size - sizeof sum, &sum, sizeof sum);
    if (err == 0)
        *id = (struct dump_id){.pos = pos, .size = f->size, .checksum = codec_get_u64(&sum)};
    return err;
}

enum err dump_file_open(struct dump_file *f, struct dump_id *id)
{
    enum err err = open_with(f, O_RDONLY);

    if (err == 0 && id != NULL)
        err = read_id(f, id);
    if (err != 0)
        dump_file_close(f);
    return err;
}

enum err dump_file_create(struct dump_file *f)
{
    return open_with(f, O_RDWR | O_CREAT | O_TRUNC);
}

enum err dump_file_create_new(struct dump_file *f)
{
    return open_with(f, O_RDWR | O_CREAT | O_EXCL);
}

void dump_file_set_reserve(struct dump_file *f, uint64_t bytes)
{
    f->reserve = bytes;
}

void dump_file_set_pace(struct dump_file *f, enum dump_file_pace pace)
{
    f->pace = pace;
}

void dump_file_observe(struct dump_file *f, dump_file_observer *observer, void *context)
{
    f->observer = observer;
    f->observer_context = context;
}

enum err dump_file_create_nameless(struct dump_file *f)
{
    dump_file_close(f);
    return file_create_nameless(f->path, &f->fd);
}

static bool leaves_reserve(const struct dump_file *f, size_t size)
{
    struct statvfs fs;

    if (fstatvfs(f->fd, &fs) != 0 || fs.f_blocks == 0)
        return true; /* the write will tell */
    return (uint64_t)fs.f_bavail * fs.f_frsize >= size + f->reserve;
}

enum err dump_file_write(struct dump_file *f, uint64_t offset, struct view bytes)
{
    enum err err = f->fd >= 0 ? 0 : open_with(f, O_RDWR);

    if (err != 0)
        return err;
    if (!leaves_reserve(f, bytes.size))
        return ERR_NO_SPACE;
    err = file_write(f->fd, offset, bytes.data, bytes.size);
    if (err != 0 || bytes.size == 0)
        return err;

    const uint64_t added = MAX(offset + bytes.size, f->size) - f->size;
    f->size += added;
    if (f->observer != NULL)
        f->observer(f->observer_context, added);
    switch (f->pace) {
    case DUMP_FILE_WAITS:
        return file_write_out(f->fd, offset, bytes.size);
    case DUMP_FILE_OVERLAPS:
        return file_write_behind(f->fd);
    case DUMP_FILE_DEFERS:
        break;
    }
    return 0;
}

enum err dump_file_append(struct dump_file *f, struct bytes *bytes, const atomic_bool *cancel)
{
    enum err err = 0;

    if (cancel != NULL && atomic_load(cancel))
        err = ERR_STOPPED;
    else if (f->only_counts)
        f->size += bytes->size;
    else
        err = dump_file_write(f, f->size, bytes_view(bytes));
    bytes_reset(bytes);
    return err;
}

enum err dump_file_sync(struct dump_file *f)
{
    return fdatasync(f->fd) == 0 ? 0 : err_from_errno(errno);
}

enum err dump_file_publish(struct dump_file *f, const char *path)
{
    enum err err = dump_file_sync(f);

    dump_file_close(f);
    FAILPOINT("dump-synced");
    if (err == 0 && rename(f->path, path) != 0)
        err = err_from_errno(errno);
    FAILPOINT("dump-renamed");
    return err == 0 ? dir_sync_parent(path) : err;
}

enum err dump_file_remove(const char *path)
{
    return file_remove(path);
}

enum err dump_file_peek(const char *path, uint64_t *cluster, struct raft_pos *pos)
{
    struct dump_file *f = dump_file_new(path);
    enum err err = dump_file_open(f, NULL);

    if (err == 0)
        err = read_header(f, cluster, pos);
    dump_file_free(f);
    return err;
}

enum err dump_file_valid_size(const char *path, const atomic_bool *cancel, uint64_t *whole)
{
    struct dump_file *f = dump_file_new(path);
    enum err err = dump_file_open(f, NULL);
    struct reader *r = dump_file_reader(f);
    struct history_row row;
    struct record record;
    uint64_t size = 0; /* up to the end of the last valid row or record */
    bool valid = dump_read_header(r);

    while (valid && err == 0) {
        size = r->offset;
        if (atomic_load(cancel))
            err = ERR_STOPPED;
        else
            valid = dump_read_row(r, &row, &record) || reader_next(r, &record);
    }
    /* A file that ends early or in corruption is no error: its transfer continues from there. */
    if (err == 0 && r->err != ERR_CORRUPT)
        err = r->err;
    if (err == 0)
        *whole = r->ended ? r->offset : size;
    reader_free(r);
    dump_file_free(f);
    return err;
}
