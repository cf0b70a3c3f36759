#include "base/audit_log.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <time.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/line_file.h"
#include "base/logger.h"
#include "base/thread.h"
#include "base/timestamp.h"

/* The dropped lines that the file does not mention yet. */
struct gap {
    uint64_t lines;
    uint64_t since_ms, until_ms;            /* by the wall clock */
    uint64_t first_revision, last_revision; /* 0: no change was dropped */
};

static atomic_bool is_enabled;
static struct line_file file = {.mode = 0600, .line_start = AUDIT_LINE_START, .fd = -1};

/* `lock` is a leaf: no other lock is taken under it, and no code under it waits for a disk. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    pthread_t thread;
    struct bytes queue;
    size_t batch_bytes; /* of the lines that the thread has taken from the queue */
    struct gap gap;
    struct audit_status status;
    bool is_stopping;
} audit = {.lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER, .queue.limit = BYTES_NO_LIMIT};

/* ---- gaps; these functions need the lock ---- */

static void drop_line(uint64_t revision)
{
    struct gap *gap = &audit.gap;

    gap->until_ms = clock_wall_ms();
    if (gap->lines++ == 0)
        gap->since_ms = gap->until_ms;
    if (gap->first_revision == 0)
        gap->first_revision = revision;
    if (revision != 0)
        gap->last_revision = revision;
    audit.status.dropped++;
    audit.status.dropped_ms = clock_now_ms();
}

static void mark_gap(void)
{
    const struct gap *gap = &audit.gap;

    if (gap->lines == 0)
        return;
    bytes_printf(&audit.queue,
                 AUDIT_LINE_START "%s\",\"event\":\"gap\",\"cause\":\"dropped\",\"lines\":%" PRIu64 ",\"since\":\"%s\"",
                 timestamp_of(gap->until_ms).text, gap->lines, timestamp_of(gap->since_ms).text);
    if (gap->first_revision != 0)
        bytes_printf(&audit.queue, ",\"first_revision\":%" PRIu64 ",\"last_revision\":%" PRIu64, gap->first_revision,
                     gap->last_revision);
    bytes_append_text(&audit.queue, "}\n");
    audit.gap = (struct gap){};
}

/* ---- the thread ---- */

static bool has_work(void)
{
    return audit.queue.size > 0 || audit.gap.lines > 0;
}

/* Waits for lines, but only briefly, so that an idle member also releases a rotated file. Returns
 * false if the thread is to end. */
static bool take_batch(struct bytes *batch)
{
    const struct timespec until = clock_timespec(clock_now_us() + AUDIT_IDLE_MS * UINT64_C(1000));

    bytes_trim(batch, AUDIT_KEPT_BYTES);
    bytes_reset(batch);
    const struct bytes empty = *batch;

    pthread_mutex_lock(&audit.lock);
    if (!has_work() && !audit.is_stopping)
        pthread_cond_clockwait(&audit.wake, &audit.lock, CLOCK_MONOTONIC, &until);
    const bool continues = has_work() || !audit.is_stopping;
    mark_gap();
    *batch = audit.queue;
    audit.queue = empty;
    audit.batch_bytes = batch->size;
    pthread_mutex_unlock(&audit.lock);
    return continues;
}

static int try_write(struct view *lines)
{
    const int error = line_file_write(&file, lines);

    pthread_mutex_lock(&audit.lock);
    audit.status.error = error;
    if (lines->size == 0)
        audit.batch_bytes = 0;
    pthread_mutex_unlock(&audit.lock);
    return error;
}

static void pause_for(unsigned ms)
{
    const struct timespec duration = clock_timespec(ms * UINT64_C(1000));

    nanosleep(&duration, NULL);
}

static void *write_batches(void *unused)
{
    bytes_auto_t batch = {.limit = BYTES_NO_LIMIT};

    while (take_batch(&batch)) {
        struct view lines = bytes_view(&batch);

        while (try_write(&lines) != 0)
            pause_for(AUDIT_RETRY_MS);
        pause_for(AUDIT_BATCH_MS);
    }
    line_file_close(&file);
    return unused;
}

/* ---- the interface ---- */

enum err audit_log_start(const char *path)
{
    file.path = path;
    const enum err err = thread_start(&audit.thread, "audit", 0, write_batches, NULL);
    is_enabled = err == 0;
    return err;
}

void audit_log_stop(void)
{
    if (!atomic_exchange(&is_enabled, false))
        return;
    pthread_mutex_lock(&audit.lock);
    audit.is_stopping = true;
    pthread_cond_signal(&audit.wake);
    pthread_mutex_unlock(&audit.lock);
    if (thread_join_within(audit.thread, AUDIT_FINAL_WAIT_MS)) {
        bytes_clear(&audit.queue);
        return;
    }
    log_error("the last lines of the audit log cannot be written, and are lost: file=%s", file.path);
}

bool audit_log_is_enabled(void)
{
    return atomic_load_explicit(&is_enabled, memory_order_relaxed);
}

void audit_log_add(struct view line, enum audit_priority priority, uint64_t revision)
{
    const size_t limit = priority == AUDIT_HIGH ? AUDIT_QUEUE_BYTES : AUDIT_QUEUE_LOW_BYTES;

    pthread_mutex_lock(&audit.lock);
    if (!has_work())
        pthread_cond_signal(&audit.wake);
    if (audit.batch_bytes + audit.queue.size + line.size <= limit)
        bytes_append(&audit.queue, line.data, line.size);
    else
        drop_line(revision);
    pthread_mutex_unlock(&audit.lock);
}

struct audit_status audit_log_status(void)
{
    pthread_mutex_lock(&audit.lock);
    struct audit_status status = audit.status;
    pthread_mutex_unlock(&audit.lock);
    status.hangs = line_file_hangs(&file);
    return status;
}
