#include "cloud_model.h"

#include <ctype.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"

#define PAGE_BYTES    4096u
#define REQUEST_PAGES 64u
#define SECOND_NS     UINT64_C(1000000000)
#define REQUEST_NS    (SECOND_NS / 3000)
#define PAGE_NS       (SECOND_NS * PAGE_BYTES / (125u << 20))
#define LATENCY_US    600u
#define TURN_NS       1000000u  /* after so much work, a flush lets the other flushes proceed */
#define BURST_NS      20000000u /* the unused capacity that an idle disk can save up */
#define FILES_MAX     256u
#define NAME_SIZE     128u

struct work {
    uint64_t requests, pages;
};

struct file_counts {
    char name[NAME_SIZE];
    struct work done;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    uint64_t requests_due_ns, pages_due_ns; /* when each limit allows the work accepted so far */
    unsigned file_count;
    struct file_counts files[FILES_MAX];
} model;
static atomic_bool is_unlimited;

void cloud_mark_dirty(struct dirty_pages *dirty, off_t offset, size_t size)
{
    for (uint64_t page = (uint64_t)offset / PAGE_BYTES; page * PAGE_BYTES < (uint64_t)offset + size; page++) {
        if (dirty->count == dirty->capacity) {
            dirty->capacity = 2 * dirty->capacity + REQUEST_PAGES;
            dirty->numbers = xrealloc(dirty->numbers, dirty->capacity * sizeof *dirty->numbers);
        }
        dirty->numbers[dirty->count++] = page;
    }
}

static struct file_counts *counts_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *base = slash != NULL ? slash + 1 : path;
    struct file_counts *file = model.files;
    char name[NAME_SIZE];

    snprintf(name, sizeof name, "%.*s%s", (int)(base - path), path, isdigit((unsigned char)*base) ? "*" : base);
    pthread_mutex_lock(&lock);
    while (file < model.files + model.file_count && strcmp(file->name, name) != 0)
        file++;
    if (file == model.files + model.file_count) {
        CHECK(model.file_count < FILES_MAX);
        model.file_count++;
        memcpy(file->name, name, sizeof name);
    }
    pthread_mutex_unlock(&lock);
    return file;
}

static void sleep_until(uint64_t us)
{
    const struct timespec until = clock_timespec(us);

    if (us > clock_now_us())
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

static void take_turn(struct file_counts *file, struct work work)
{
    const uint64_t earliest_ns = clock_now_us() * 1000 - BURST_NS;
    uint64_t due_ns = 0;

    pthread_mutex_lock(&lock);
    file->done.requests += work.requests;
    file->done.pages += work.pages;
    if (!is_unlimited) {
        model.requests_due_ns = MAX(model.requests_due_ns, earliest_ns) + work.requests * REQUEST_NS;
        model.pages_due_ns = MAX(model.pages_due_ns, earliest_ns) + work.pages * PAGE_NS;
        due_ns = MAX(model.requests_due_ns, model.pages_due_ns);
    }
    pthread_mutex_unlock(&lock);
    sleep_until(due_ns / 1000);
}

static int compare_pages(const void *a, const void *b)
{
    const uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;

    return (first > second) - (first < second);
}

/* Returns the number of pages in the request that starts at *next, and advances *next past it. */
static uint64_t take_request(const struct dirty_pages *sorted, size_t *next)
{
    const uint64_t first = sorted->numbers[*next];
    uint64_t last = first;

    while (*next < sorted->count && sorted->numbers[*next] <= MIN(last + 1, first + REQUEST_PAGES - 1))
        last = sorted->numbers[(*next)++];
    return last - first + 1;
}

void cloud_flush(struct dirty_pages dirty, const char *path)
{
    struct file_counts *file = NULL;
    struct work work = {};

    if (dirty.count == 0)
        return;
    file = counts_of(path);
    qsort(dirty.numbers, dirty.count, sizeof *dirty.numbers, compare_pages);
    for (size_t next = 0; next < dirty.count;) {
        work.requests++;
        work.pages += take_request(&dirty, &next);
        if (next == dirty.count || MAX(work.requests * REQUEST_NS, work.pages * PAGE_NS) >= TURN_NS) {
            take_turn(file, work);
            work = (struct work){};
        }
    }
    free(dirty.numbers);
    if (!is_unlimited)
        sleep_until(clock_now_us() + LATENCY_US);
}

void cloud_suspend_limits(void)
{
    is_unlimited = true;
}

void cloud_restore_limits(void)
{
    is_unlimited = false;
}

void cloud_print_counts(struct bytes *out)
{
    pthread_mutex_lock(&lock);
    for (const struct file_counts *file = model.files; file < model.files + model.file_count; file++)
        bytes_printf(out, "%s %" PRIu64 " %" PRIu64 "\n", file->name, file->done.requests,
                     file->done.pages * PAGE_BYTES);
    pthread_mutex_unlock(&lock);
}
