#include "base/line_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/limits.h"

#define BLOCK_BYTES 4096

/* ---- inherited descriptors ---- */

int line_file_inherited(const char *path)
{
    static const struct {
        const char *path;
        int fd;
    } names[] = {{"/dev/stdout", STDOUT_FILENO}, {"/dev/fd/1", STDOUT_FILENO}, {"/proc/self/fd/1", STDOUT_FILENO},
                 {"/dev/stderr", STDERR_FILENO}, {"/dev/fd/2", STDERR_FILENO}, {"/proc/self/fd/2", STDERR_FILENO}};

    for (size_t i = 0; i < countof(names); i++)
        if (strcmp(path, names[i].path) == 0)
            return names[i].fd;
    return -1;
}

static size_t whole_lines_size(const uint8_t *text, size_t size)
{
    const uint8_t *newline = memrchr(text, '\n', size);

    return newline == NULL ? 0 : (size_t)(newline - text) + 1;
}

static size_t first_line_size(const uint8_t *text, size_t size)
{
    const uint8_t *newline = memchr(text, '\n', size);

    return newline == NULL ? size : (size_t)(newline - text) + 1;
}

size_t line_file_shared_size(struct view lines)
{
    const size_t atomic_size = whole_lines_size(lines.data, MIN(lines.size, PIPE_BUF));

    if (atomic_size > 0)
        return atomic_size;
    return first_line_size(lines.data, lines.size);
}

/* Other processes share the descriptor's flags, so it may be non-blocking, and must stay so. */
static int write_inherited(int fd, struct view *lines)
{
    while (lines->size > 0) {
        const ssize_t written = write(fd, lines->data, line_file_shared_size(*lines));

        if (written >= 0)
            *lines = view_of(lines->data + written, lines->size - (size_t)written);
        else if (errno == EAGAIN)
            (void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        else if (errno != EINTR)
            return errno;
    }
    return 0;
}

/* ---- a partial last line ---- */

/* Returns the offset after the last newline, 0 if there is none, or -1 on an error. */
static off_t find_last_line(int fd, off_t end)
{
    char block[BLOCK_BYTES];

    while (end > 0) {
        const size_t size = (size_t)MIN(end, BLOCK_BYTES);

        end -= (off_t)size;
        if (pread(fd, block, size, end) != (ssize_t)size)
            return -1;
        const char *newline = memrchr(block, '\n', size);
        if (newline != NULL)
            return end + (newline - block) + 1;
    }
    return 0;
}

/* Returns whether raftd wrote the partial line at `offset`. A power failure can leave zero bytes in
 * place of that line, and an earlier repair can have indented it with spaces. */
static bool is_own_line(const struct line_file *f, off_t offset)
{
    char start[BLOCK_BYTES];

    if (f->line_start == NULL)
        return false;
    for (;;) {
        const ssize_t size = pread(f->fd, start, sizeof start - 1, offset);

        if (size < 0)
            return false;
        if (size == 0) /* the line has only spaces */
            return true;
        start[size] = '\0';
        if (start[0] == '\0')
            return true;
        if (start[0] != ' ')
            return memcmp(start, f->line_start, MIN(strlen(f->line_start), (size_t)size)) == 0;
        offset += (off_t)strspn(start, " ");
    }
}

/* With O_APPEND, pwrite would append. An append-only file does not allow clearing that flag. */
static bool overwrite_with_spaces(int fd, off_t begin, off_t end)
{
    char spaces[BLOCK_BYTES];
    bool is_written = fcntl(fd, F_SETFL, 0) == 0;

    memset(spaces, ' ', sizeof spaces);
    for (off_t at = begin; at < end && is_written; at += BLOCK_BYTES) {
        const size_t size = (size_t)MIN(end - at, BLOCK_BYTES);

        is_written = pwrite(fd, spaces, size, at) == (ssize_t)size;
    }
    if (fcntl(fd, F_SETFL, O_APPEND) != 0)
        return false;
    return is_written;
}

/* Turns the partial line that a crash has left into indentation of the next line. If another
 * program wrote that line, or the file is append-only, the line is terminated instead. */
static int repair_last_line(const struct line_file *f)
{
    struct stat st;

    if (fstat(f->fd, &st) != 0)
        return errno;
    if ((fcntl(f->fd, F_GETFL) & O_ACCMODE) != O_RDWR)
        return 0;
    const off_t offset = find_last_line(f->fd, st.st_size);
    if (offset < 0)
        return EIO;
    if (offset == st.st_size)
        return 0;
    if (is_own_line(f, offset) && overwrite_with_spaces(f->fd, offset, st.st_size))
        return 0;
    return write(f->fd, "\n", 1) < 0 ? errno : 0;
}

/* ---- files ---- */

void line_file_close(struct line_file *f)
{
    if (f->fd < 0)
        return;
    if (f->partial_bytes > 0)
        (void)repair_last_line(f); /* the next open tries again */
    f->partial_bytes = 0;
    (void)fdatasync(f->fd); /* it fails for a pipe */
    close(f->fd);
    f->fd = -1;
}

/* A pipe that is also open for reading would accept lines although nobody receives them. */
static int access_mode(const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return O_RDWR;
    return S_ISREG(st.st_mode) && access(path, R_OK) == 0 ? O_RDWR : O_WRONLY;
}

/* With O_NONBLOCK, a pipe without a reader is an error. Writes do block. */
static int open_file(struct line_file *f)
{
    f->fd = open(f->path, access_mode(f->path) | O_CREAT | O_CLOEXEC | O_NOCTTY | O_APPEND | O_NONBLOCK, f->mode);
    if (f->fd < 0)
        return errno;
    const int error = fcntl(f->fd, F_SETFL, O_APPEND) != 0 ? errno : repair_last_line(f);
    if (error != 0)
        line_file_close(f);
    return error;
}

static void close_if_rotated(struct line_file *f)
{
    struct stat opened, named;

    if (f->fd < 0)
        return;
    /* logrotate renames the file, and then expects to create the next one itself. */
    if (stat(f->path, &named) != 0)
        nanosleep(&(struct timespec){.tv_nsec = LINE_FILE_ROTATION_MS * 1000000L}, NULL);
    else if (fstat(f->fd, &opened) == 0 && opened.st_dev == named.st_dev && opened.st_ino == named.st_ino)
        return;
    line_file_close(f);
}

/* Operators often empty or delete the file when its disk is full. */
static bool can_complete_line(const struct line_file *f)
{
    struct stat st;

    if (f->line_start == NULL)
        return false;
    if (fstat(f->fd, &st) != 0)
        return false;
    return st.st_size == lseek(f->fd, 0, SEEK_CUR);
}

static bool is_disk_nearly_full(int fd, size_t size)
{
    struct statvfs disk;

    if (fstatvfs(fd, &disk) != 0)
        return false;
    return disk.f_bavail * disk.f_frsize < size + LINE_FILE_SPARE_BYTES;
}

/* Reserves space at the end of the file. Returns -1 and sets errno only if the disk is full. */
static int reserve_space(int fd, size_t size)
{
    struct stat st;

    if (fstat(fd, &st) != 0)
        return 0;
    if (fallocate(fd, FALLOC_FL_KEEP_SIZE, st.st_size, (off_t)size) == 0)
        return 0;
    return errno == ENOSPC ? -1 : 0;
}

/* On a disk that is nearly full, each line's space is reserved first. A collector then sees no
 * partial line, unless the file system cannot reserve space. */
static ssize_t write_lines(int fd, const uint8_t *text, size_t size)
{
    if (!is_disk_nearly_full(fd, size))
        return write(fd, text, size);
    const size_t line_size = first_line_size(text, size);
    if (reserve_space(fd, line_size) != 0)
        return -1;
    return write(fd, text, line_size);
}

static int append_lines(struct line_file *f, struct view *lines)
{
    int error = 0;

    close_if_rotated(f);
    if (f->partial_bytes > 0 && !can_complete_line(f))
        line_file_close(f);
    size_t done = f->partial_bytes;

    if (f->fd < 0)
        error = open_file(f);
    if (error != 0 || lines->size == 0)
        return error;
    while (done < lines->size && error == 0) {
        const ssize_t written = write_lines(f->fd, lines->data + done, lines->size - done);

        if (written >= 0)
            done += (size_t)written;
        else if (errno != EINTR)
            error = errno;
    }
    /* A pipe stays open, because it keeps its unread lines for the next reader. */
    const bool has_file_failed = error != 0 && error != EPIPE;

    f->partial_bytes = has_file_failed ? done - whole_lines_size(lines->data, done) : 0;
    done -= f->partial_bytes;
    if (has_file_failed && err_from_errno(error) != ERR_NO_SPACE)
        line_file_close(f);
    *lines = view_of(lines->data + done, lines->size - done);
    return error;
}

int line_file_write(struct line_file *f, struct view *lines)
{
    const int inherited = line_file_inherited(f->path);

    f->writing_since_ms = clock_now_ms();
    const int error = inherited >= 0 ? write_inherited(inherited, lines) : append_lines(f, lines);
    f->writing_since_ms = 0;
    return error;
}

bool line_file_hangs(const struct line_file *f)
{
    const uint64_t since_ms = f->writing_since_ms;

    return since_ms != 0 && clock_now_ms() >= since_ms + LINE_FILE_HANG_MS;
}
