#include "base/logger.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/logger_message.h"
#include "base/text.h"
#include "base/thread.h"
#include "base/timestamp.h"

/* Bytes at a time: a pipe that polls writable takes PIPE_BUF without blocking. */
#define CHUNK_SIZE 4096

static _Atomic int threshold = LOG_LEVEL_INFO; /* read without the lock by every log_* */

/* `lock` is a leaf: no other lock is taken under it, and no code under it waits for a disk or a
 * terminal. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t wake; /* the writing thread waits here for lines */
    pthread_t thread;
    enum log_format format;
    bool journal; /* stderr is connected to the systemd journal */
    char name[64];
    uint8_t queue[LOG_QUEUE_BYTES]; /* others only append: the thread reads it without the lock */
    size_t used;
    uint64_t dropped; /* lines lost since the last report */
    _Atomic uint64_t dropped_total;
    bool running; /* the thread writes lines; else they are written at once */
    bool stopping;
    uint64_t give_up_at; /* while stopping */
} logger = {
    .lock = PTHREAD_MUTEX_INITIALIZER,
    .wake = PTHREAD_COND_INITIALIZER,
    .name = "raftd",
};

static const struct {
    const char *name, *label;
    const char *priority; /* of syslog: err, warning, info and debug [sd-daemon(3)] */
} levels[] = {
    [LOG_LEVEL_ERROR] = {"error", "[ERROR]", "<3>"}, [LOG_LEVEL_WARN] = {"warn", "[WARN] ", "<4>"},
    [LOG_LEVEL_INFO] = {"info", "[INFO] ", "<6>"},   [LOG_LEVEL_DEBUG] = {"debug", "[DEBUG]", "<7>"},
    [LOG_LEVEL_TRACE] = {"trace", "[TRACE]", "<7>"},
};

/* $JOURNAL_STREAM has the device and inode that systemd has made stderr; it may have been
 * redirected since. */
static bool is_journal(int fd)
{
    const char *stream = getenv("JOURNAL_STREAM");
    char own[48];
    struct stat st;

    if (stream == NULL || fstat(fd, &st) != 0)
        return false;
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)st.st_dev, (unsigned long long)st.st_ino);
    return strcmp(stream, own) == 0;
}

/* ---- one line ---- */

/* Needs the lock. */
static void make_line(struct bytes *out, enum log_level level, const char *message)
{
    const struct timestamp now = timestamp_of(clock_wall_ns() / 1000000);
    const char *time = now.text;

    if (logger.journal)
        bytes_append_text(out, levels[level].priority);
    switch (logger.format) {
    case LOG_FORMAT_TEXT:
        bytes_printf(out, "%s %s ", time, levels[level].label);
        logger_message_as_text(out, view_of_text(logger.name));
        bytes_append_text(out, ": ");
        logger_message_as_text(out, view_of_text(message));
        break;
    case LOG_FORMAT_JSON:
        bytes_printf(out, "{\"time\":\"%s\",\"level\":\"%s\",\"node\":\"", time, levels[level].name);
        text_json_escape(out, view_of_text(logger.name));
        bytes_append_char(out, '"');
        logger_message_as_json(out, message);
        bytes_append_char(out, '}');
        break;
    }
    bytes_append_char(out, '\n');
}

/* Makes a line in the free part of the queue; false: it does not fit. Needs the lock. */
static bool enqueue(enum log_level level, const char *message)
{
    struct bytes queue = {
        .data = logger.queue, .size = logger.used, .capacity = LOG_QUEUE_BYTES, .limit = LOG_QUEUE_BYTES};

    make_line(&queue, level, message);
    if (!queue.overflow)
        logger.used = queue.size;
    return !queue.overflow;
}

static void report_dropped(void)
{
    char message[80];

    snprintf(message, sizeof message, "log lines dropped: count=%llu", (unsigned long long)logger.dropped);
    if (enqueue(LOG_LEVEL_WARN, message))
        logger.dropped = 0;
}

/* ---- the writing thread ---- */

/* Writes as much as the output accepts, waiting at most LOGGER_POLL_MS for it. Returns how much of
 * `lines` is done: all if the output is broken, since there is no place to report it. */
static size_t write_some(struct view lines)
{
    struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
    size_t size = lines.size < CHUNK_SIZE ? lines.size : CHUNK_SIZE;
    const uint8_t *newline = memrchr(lines.data, '\n', size); /* whole lines, if one fits */
    ssize_t written;

    if (poll(&output, 1, LOGGER_POLL_MS) <= 0)
        return 0;
    written = write(STDERR_FILENO, lines.data, newline == NULL ? size : (size_t)(newline - lines.data) + 1);
    if (written >= 0)
        return (size_t)written;
    if (errno == EINTR || errno == EAGAIN)
        return 0;
    return lines.size;
}

static void *write_lines(void *unused)
{
    pthread_mutex_lock(&logger.lock);
    for (;;) {
        size_t size, written;

        if (logger.dropped > 0)
            report_dropped();
        if (logger.stopping && (logger.used == 0 || clock_now_ms() >= logger.give_up_at))
            break;
        if (logger.used == 0) {
            pthread_cond_wait(&logger.wake, &logger.lock);
            continue;
        }
        size = logger.used;
        pthread_mutex_unlock(&logger.lock);
        written = write_some(view_of(logger.queue, size));
        pthread_mutex_lock(&logger.lock);
        logger.used -= written;
        memmove(logger.queue, logger.queue + written, logger.used);
    }
    logger.running = false;
    logger.used = 0;
    pthread_mutex_unlock(&logger.lock);
    return unused;
}

/* ---- the interface ---- */

void logger_configure(enum log_level level, enum log_format format, const char *name)
{
    bool journal = is_journal(STDERR_FILENO);

    pthread_mutex_lock(&logger.lock);
    logger.format = format;
    logger.journal = journal;
    snprintf(logger.name, sizeof logger.name, "%s", name != NULL ? name : "raftd");
    pthread_mutex_unlock(&logger.lock);
    atomic_store_explicit(&threshold, (int)level, memory_order_relaxed);
}

const char *logger_priority(enum log_level level)
{
    return is_journal(STDERR_FILENO) ? levels[level].priority : "";
}

int logger_start(void)
{
    int err = 0;

    pthread_mutex_lock(&logger.lock);
    if (!logger.running) {
        logger.stopping = false;
        err = thread_start(&logger.thread, "logger", LOGGER_STACK_BYTES, write_lines, NULL);
        logger.running = err == 0;
    }
    pthread_mutex_unlock(&logger.lock);
    return err;
}

void logger_stop(void)
{
    bool running;

    pthread_mutex_lock(&logger.lock);
    running = logger.running;
    logger.stopping = true;
    logger.give_up_at = clock_now_ms() + LOGGER_FINAL_WAIT_MS;
    pthread_cond_signal(&logger.wake);
    pthread_mutex_unlock(&logger.lock);
    if (running)
        pthread_join(logger.thread, NULL);
}

unsigned long long logger_dropped(void)
{
    return logger.dropped_total;
}

bool logger_enabled(enum log_level level)
{
    return (int)level <= atomic_load_explicit(&threshold, memory_order_relaxed);
}

/* Without the thread, at the start and the end of the process. A blocked output must not prevent
 * the end. */
static void write_at_once(struct view line)
{
    uint64_t give_up_at = clock_now_ms() + LOGGER_FINAL_WAIT_MS;

    while (line.size > 0 && clock_now_ms() < give_up_at) {
        size_t written = write_some(line);

        line = view_of(line.data + written, line.size - written);
    }
}

void logger_write(enum log_level level, const char *format, ...)
{
    int saved_errno = errno;
    char message[LOG_MESSAGE_SIZE];
    struct bytes line = {.limit = LOG_LINE_BYTES};
    va_list args;

    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    pthread_mutex_lock(&logger.lock);
    if (!logger.running) {
        make_line(&line, level, message);
    } else if (!enqueue(level, message)) {
        logger.dropped++;
        logger.dropped_total++;
    }
    pthread_cond_signal(&logger.wake);
    pthread_mutex_unlock(&logger.lock);
    CHECK(!line.overflow);
    write_at_once(bytes_view(&line));
    bytes_clear(&line);
    errno = saved_errno;
}
