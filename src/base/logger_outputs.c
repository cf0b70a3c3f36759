#include "base/logger_outputs.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/line_file.h"
#include "base/thread.h"

/* `lock` is held while writing. Once the logger's thread runs, no other thread writes. */
static struct {
    pthread_mutex_t lock;
    char *paths; /* a copy of the list, into which the files point */
    struct line_file *files;
    size_t file_count;
    bool has_stdout, has_stderr;
} outputs = {.lock = PTHREAD_MUTEX_INITIALIZER, .has_stderr = true};

/* ---- the list ---- */

static bool means_stderr(const char *name)
{
    static const char *const names[] = {"", "default", "stderr", "/dev/stderr", "systemd/journal"};

    for (size_t i = 0; i < countof(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static void add_file(const char *path)
{
    outputs.files = xrealloc(outputs.files, (outputs.file_count + 1) * sizeof *outputs.files);
    outputs.files[outputs.file_count++] = (struct line_file){.path = path, .mode = 0644, .fd = -1};
}

static void remove_files(void)
{
    for (size_t i = 0; i < outputs.file_count; i++)
        line_file_close(&outputs.files[i]);
    free(outputs.paths);
    outputs.file_count = 0;
}

void logger_outputs_set(const char *list)
{
    pthread_mutex_lock(&outputs.lock);
    remove_files();
    outputs.has_stdout = false;
    outputs.has_stderr = false;
    outputs.paths = xstrdup(list);
    for (char *rest = outputs.paths; rest != NULL;) {
        const char *name = strsep(&rest, ",");

        if (means_stderr(name))
            outputs.has_stderr = true;
        else if (strcmp(name, "stdout") == 0 || strcmp(name, "/dev/stdout") == 0)
            outputs.has_stdout = true;
        else
            add_file(name);
    }
    pthread_mutex_unlock(&outputs.lock);
}

/* $JOURNAL_STREAM has the device and inode of the stream that systemd has provided; `fd` may have
 * been redirected since. */
bool logger_outputs_is_journal(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    char own[48];
    struct stat st;

    if (stream == NULL || fstat(fd, &st) != 0)
        return false;
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)st.st_dev, (unsigned long long)st.st_ino);
    return strcmp(stream, own) == 0;
}

/* It takes no lock, because a blocked writer may hold it. The list changes only before that writer
 * starts. */
bool logger_outputs_are_journal(void)
{
    if (outputs.file_count > 0 || (outputs.has_stdout && !logger_outputs_is_journal(STDOUT_FILENO)))
        return false;
    return !outputs.has_stderr || logger_outputs_is_journal(STDERR_FILENO);
}

/* ---- writing ---- */

/* There is no place to report an error of stdout or stderr. */
static void write_stream(int fd, struct view bytes, const _Atomic uint64_t *give_up_at)
{
    while (bytes.size > 0) {
        const bool may_wait = clock_now_ms() < *give_up_at;
        struct pollfd ready = {.fd = fd, .events = POLLOUT};
        ssize_t written = 0;

        if (poll(&ready, 1, may_wait ? LOGGER_POLL_MS : 0) > 0)
            written = write(fd, bytes.data, MIN(line_file_shared_size(bytes), LOGGER_WRITE_BYTES));
        if (written > 0)
            bytes = view_of(bytes.data + written, bytes.size - (size_t)written);
        else if (!may_wait || (written < 0 && errno != EINTR && errno != EAGAIN))
            return;
    }
}

enum err logger_outputs_write(struct view lines, const _Atomic uint64_t *give_up_at, struct why *why)
{
    enum err err = 0;

    pthread_mutex_lock(&outputs.lock);
    for (size_t i = 0; i < outputs.file_count; i++) {
        struct view rest = lines;
        const int error = line_file_write(&outputs.files[i], &rest);

        if (error != 0 && err == 0)
            err = why_set(why, ERR_IO, "%.200s: %s; the log goes to standard error", outputs.files[i].path,
                          strerror(error));
    }
    if (outputs.has_stdout)
        write_stream(STDOUT_FILENO, lines, give_up_at);
    if (outputs.has_stderr || err != 0)
        write_stream(STDERR_FILENO, lines, give_up_at);
    pthread_mutex_unlock(&outputs.lock);
    return err;
}

/* It takes no lock, for the same reason as logger_outputs_are_journal. */
const char *logger_outputs_hanging_file(void)
{
    for (size_t i = 0; i < outputs.file_count; i++)
        if (line_file_hangs(&outputs.files[i]))
            return outputs.files[i].path;
    return NULL;
}
