#include "base/logger.h"

#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/logger_message.h"
#include "base/logger_outputs.h"
#include "base/text.h"
#include "base/thread.h"
#include "base/timestamp.h"

static _Atomic int threshold = LOG_LEVEL_INFO; /* read without the lock by every log_* */

/* `lock` is a leaf: no other lock is taken under it, and no code under it waits for a disk or a
 * terminal. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t wake; /* the writing thread waits here for lines */
    pthread_t thread;
    enum log_format format;
    bool journal; /* the outputs are connected to the systemd journal */
    char name[64];
    uint8_t queue[LOG_QUEUE_BYTES]; /* others only append: the thread reads it without the lock */
    size_t used;
    uint64_t dropped; /* lines lost since the last report */
    _Atomic uint64_t dropped_total;
    bool running; /* the thread writes lines; else they are written at once */
    bool stopping;
    _Atomic uint64_t give_up_at; /* UINT64_MAX unless stopping */
    struct why file_error;       /* of the last write; empty if it succeeded */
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

/* ---- one line ---- */

/* Needs the lock. */
static void make_line(struct bytes *out, enum log_level level, const char *message)
{
    const struct timestamp now = timestamp_of(clock_wall_ms());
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
    case LOG_FORMAT_ETCD_JSON:
        bytes_printf(out, "{\"time\":\"%s\",\"level\":\"%s\",\"node\":\"", time, levels[level].name);
        text_json_escape_for_log(out, view_of_text(logger.name));
        bytes_append_char(out, '"');
        if (logger.format == LOG_FORMAT_ETCD_JSON) {
            bytes_printf(out, ",\"ts\":\"%s\",\"msg\":\"", time);
            text_json_escape_for_log(out, logger_message_words(message));
            bytes_append_char(out, '"');
        }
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

/* Must not hold the lock. */
static void write_out(struct view lines, const _Atomic uint64_t *give_up_at)
{
    struct why why = {};

    (void)logger_outputs_write(lines, give_up_at, &why);
    pthread_mutex_lock(&logger.lock);
    logger.file_error = why;
    pthread_mutex_unlock(&logger.lock);
}

/* Returns the size of the first lines of the queue that fit into one write, or else of the first
 * line. Needs the lock. */
static size_t next_lines_size(void)
{
    const uint8_t *end = memrchr(logger.queue, '\n', MIN(logger.used, LOGGER_WRITE_BYTES));

    if (end == NULL)
        end = memchr(logger.queue, '\n', logger.used);
    CHECK(end != NULL);
    return (size_t)(end - logger.queue) + 1;
}

static void *write_lines(void *unused)
{
    pthread_mutex_lock(&logger.lock);
    for (;;) {
        size_t size;

        if (logger.dropped > 0)
            report_dropped();
        if (logger.stopping && logger.used == 0)
            break;
        if (logger.used == 0) {
            pthread_cond_wait(&logger.wake, &logger.lock);
            continue;
        }
        size = next_lines_size();
        pthread_mutex_unlock(&logger.lock);
        write_out(view_of(logger.queue, size), &logger.give_up_at);
        pthread_mutex_lock(&logger.lock);
        logger.used -= size;
        memmove(logger.queue, logger.queue + size, logger.used);
    }
    logger.running = false;
    pthread_mutex_unlock(&logger.lock);
    return unused;
}

/* ---- the interface ---- */

void logger_set_outputs(const char *list)
{
    logger_outputs_set(list);
}

struct why logger_file_error(void)
{
    pthread_mutex_lock(&logger.lock);
    struct why why = logger.file_error;
    pthread_mutex_unlock(&logger.lock);

    const char *hanging = logger_outputs_hanging_file();
    if (hanging != NULL)
        why_printf(&why, "%.200s: a write hangs; log lines are lost", hanging);
    return why;
}

void logger_configure(enum log_level level, enum log_format format, const char *name)
{
    bool journal = logger_outputs_are_journal();

    pthread_mutex_lock(&logger.lock);
    logger.format = format;
    logger.journal = journal;
    snprintf(logger.name, sizeof logger.name, "%s", name != NULL ? name : "raftd");
    pthread_mutex_unlock(&logger.lock);
    atomic_store_explicit(&threshold, (int)level, memory_order_relaxed);
}

const char *logger_priority(enum log_level level)
{
    return logger_outputs_is_journal(STDERR_FILENO) ? levels[level].priority : "";
}

enum err logger_start(void)
{
    enum err err = 0;

    pthread_mutex_lock(&logger.lock);
    if (!logger.running) {
        logger.stopping = false;
        logger.give_up_at = UINT64_MAX;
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
        (void)thread_join_within(logger.thread, LOGGER_FILE_WAIT_MS);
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
    const _Atomic uint64_t give_up_at = clock_now_ms() + LOGGER_FINAL_WAIT_MS;

    if (line.size > 0)
        write_out(line, &give_up_at);
}

void logger_write(enum log_level level, const char *format, ...)
{
    int saved_errno = errno;
    char message[LOG_MESSAGE_SIZE];
    bytes_auto_t line = {.limit = LOG_LINE_BYTES};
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
    errno = saved_errno;
}
