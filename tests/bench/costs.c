#include "costs.h"

#include <err.h>
#include <glob.h>
#include <linux/perf_event.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "cloud_costs.h"

#define SERVERS_MAX    9u
#define THREADS_MAX    1000u /* of all servers; with more, instructions are not counted */
#define SAMPLE_US      200000u
#define SECTORS_PER_KB 2
#define UNAVAILABLE    ((double)NAN) /* propagates through all arithmetic */

/* The numbers in a line of /proc/diskstats after the name, and of /proc/stat. See proc(5). */
enum { DISK_WRITES = 4, DISK_SECTORS = 6, DISK_BUSY_MS = 9, DISK_FIELDS };
enum { TICKS_IDLE = 3, TICKS_IOWAIT = 4, TICKS_STEAL = 7, TICKS_FIELDS };

struct counters {
    double now_ms, switches, cpu_us, instructions;
    double disk[DISK_FIELDS], ticks[TICKS_FIELDS];
};

static struct {
    pid_t servers[SERVERS_MAX];
    int perf_fds[THREADS_MAX];
    unsigned server_count, perf_count;
    bool lacks_instructions;
    dev_t disk;
    struct counters before, after;
    uint64_t next_sample_us;
    double anonymous_kb, resident_kb;
} costs;

/* Reads the numbers of the line that starts with the label, skipping words such as a disk name. */
static void read_numbers(const char *path, const char *label, double *out, unsigned count)
{
    FILE *file = fopen(path, "re");
    char line[512];
    unsigned found = 0;

    for (unsigned i = 0; i < count; i++)
        out[i] = UNAVAILABLE;
    if (file == NULL)
        return;
    while (found == 0 && fgets(line, sizeof line, file) != NULL) {
        char *rest = line + strlen(label);

        if (strncmp(line, label, strlen(label)) != 0)
            continue;
        while (rest != NULL && found < count) {
            const char *word = strsep(&rest, " \t");

            if (word[0] >= '0' && word[0] <= '9')
                out[found++] = strtod(word, NULL);
        }
    }
    fclose(file);
}

static double status_of(pid_t thread, const char *label)
{
    char path[64];
    double number = 0;

    snprintf(path, sizeof path, "/proc/%d/status", thread);
    read_numbers(path, label, &number, 1);
    return number;
}

/* The caller frees the list with globfree. */
static glob_t threads_of(pid_t pid)
{
    char pattern[64];
    glob_t threads;

    snprintf(pattern, sizeof pattern, "/proc/%d/task/*", pid);
    if (glob(pattern, GLOB_NOSORT, NULL, &threads) != 0)
        errx(1, "process %d is not running", pid);
    return threads;
}

static pid_t thread_at(const glob_t *threads, size_t i)
{
    return (pid_t)strtol(strrchr(threads->gl_pathv[i], '/') + 1, NULL, 10);
}

/* Counts in user and kernel mode, and includes the threads that this one creates later. */
static void count_instructions(pid_t thread)
{
    struct perf_event_attr event = {
        .size = sizeof event, .type = PERF_TYPE_HARDWARE, .config = PERF_COUNT_HW_INSTRUCTIONS, .inherit = 1};
    int fd = -1;

    if (costs.perf_count < THREADS_MAX)
        fd = (int)syscall(SYS_perf_event_open, &event, thread, -1, -1, PERF_FLAG_FD_CLOEXEC);
    if (fd < 0)
        costs.lacks_instructions = true;
    else
        costs.perf_fds[costs.perf_count++] = fd;
}

void costs_add_server(pid_t pid)
{
    glob_t threads = threads_of(pid);

    if (costs.server_count == SERVERS_MAX)
        errx(64, "at most %u servers can be measured", SERVERS_MAX);
    costs.servers[costs.server_count++] = pid;
    for (size_t i = 0; i < threads.gl_pathc && !costs.lacks_instructions; i++)
        count_instructions(thread_at(&threads, i));
    globfree(&threads);
}

void costs_set_disk(const char *path)
{
    struct stat file;

    if (stat(path, &file) != 0)
        err(1, "%s", path);
    costs.disk = file.st_dev;
}

static void add_process(struct counters *sum, pid_t pid)
{
    glob_t threads = threads_of(pid);
    clockid_t cpu_clock = 0;
    struct timespec used;

    for (size_t i = 0; i < threads.gl_pathc; i++)
        sum->switches += status_of(thread_at(&threads, i), "voluntary_ctxt_switches:");
    globfree(&threads);
    if (clock_getcpuclockid(pid, &cpu_clock) != 0 || clock_gettime(cpu_clock, &used) != 0)
        errx(1, "cannot read the CPU time of process %d", pid);
    sum->cpu_us += (double)used.tv_sec * 1e6 + (double)used.tv_nsec / 1e3;
}

static struct counters read_counters(void)
{
    const uint64_t now_us = clock_now_us();
    struct counters now = {.now_ms = (double)now_us / 1000, .instructions = costs.lacks_instructions ? UNAVAILABLE : 0};
    char device[32];

    snprintf(device, sizeof device, "%4u %7u ", major(costs.disk), minor(costs.disk));
    read_numbers("/proc/diskstats", device, now.disk, DISK_FIELDS);
    read_numbers("/proc/stat", "cpu ", now.ticks, TICKS_FIELDS);
    for (unsigned i = 0; i < costs.server_count; i++)
        add_process(&now, costs.servers[i]);
    for (unsigned i = 0; i < costs.perf_count; i++) {
        uint64_t count = 0;

        CHECK(read(costs.perf_fds[i], &count, sizeof count) == sizeof count);
        now.instructions += (double)count;
    }
    return now;
}

void costs_begin(void)
{
    costs.before = read_counters();
    cloud_costs_begin();
}

void costs_sample_memory(void)
{
    const uint64_t now_us = clock_now_us();

    if (now_us < costs.next_sample_us)
        return;
    costs.next_sample_us = now_us + SAMPLE_US;
    for (unsigned i = 0; i < costs.server_count; i++) {
        const double anonymous_kb = status_of(costs.servers[i], "RssAnon:");
        const double resident_kb = status_of(costs.servers[i], "VmRSS:");

        costs.anonymous_kb = MAX(costs.anonymous_kb, anonymous_kb);
        costs.resident_kb = MAX(costs.resident_kb, resident_kb);
    }
}

void costs_end(void)
{
    costs.after = read_counters();
    cloud_costs_end();
    costs_sample_memory();
}

/* The context switches can decrease, because those of a thread disappear when it ends. */
static void print_ratio(double amount, double divisor, char separator)
{
    if (amount >= 0 && divisor > 0)
        printf("%.3f%c", amount / divisor, separator);
    else
        printf("-%c", separator);
}

#define USED(counter) (costs.after.counter - costs.before.counter)

void costs_print(uint64_t calls)
{
    const double server_calls = (double)calls * costs.server_count;
    const double unused_ticks = USED(ticks[TICKS_IDLE]) + USED(ticks[TICKS_IOWAIT]) + USED(ticks[TICKS_STEAL]);
    struct disk_writes written = {.kb = USED(disk[DISK_SECTORS]) / SECTORS_PER_KB, .requests = USED(disk[DISK_WRITES])};
    double all_ticks = 0;

    if (costs.server_count == 0)
        return;
    for (unsigned i = 0; i < TICKS_FIELDS; i++)
        all_ticks += USED(ticks[i]);
    if (cloud_costs_have_disks())
        written = cloud_costs_total();
    print_ratio(written.kb, server_calls, ' ');
    print_ratio(written.requests, server_calls, ' ');
    print_ratio(USED(switches), (double)calls, ' ');
    print_ratio(USED(cpu_us), (double)calls, ' ');
    print_ratio(USED(instructions), (double)calls, ' ');
    print_ratio(costs.anonymous_kb, 1024, ' ');
    print_ratio(costs.resident_kb, 1024, ' ');
    print_ratio(100 * (all_ticks - unused_ticks), all_ticks, ' ');
    print_ratio(100 * USED(disk[DISK_BUSY_MS]), USED(now_ms), ' ');
    print_ratio(100 * USED(ticks[TICKS_STEAL]), all_ticks, '\n');
    if (cloud_costs_have_disks() && calls > 0)
        cloud_costs_print(server_calls);
}
