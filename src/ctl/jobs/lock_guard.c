/* The process lock-guard. */
#include "ctl/jobs/lock_guard.h"

#include <err.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/exit_status.h"
#include "ctl/process/process_tree.h"

static void kill_family_of(pid_t job)
{
    struct process_tree family;

    process_tree_init(&family, job);
    process_tree_kill(&family);
    process_tree_clear(&family);
}

/* The guard takes a session and a name of its own, so that a signal for raftctl's process group, or
 * for every process called raftctl, spares it. */
static bool detach(const struct lock_guard *guard)
{
    if (setsid() < 0)
        return false;
    if (prctl(PR_SET_NAME, "lock-guard") != 0)
        return false;
    return close(guard->write_end) == 0;
}

/* Returns when the last time that came through the pipe is reached, or when the pipe ends. */
static void await_kill_time(int read_end, uint64_t kill_at_ms)
{
    struct pollfd times = {.fd = read_end, .events = POLLIN};

    for (;;) {
        uint64_t now_ms = clock_now_ms();

        if (now_ms >= kill_at_ms)
            return;
        if (poll(&times, 1, (int)MIN(kill_at_ms - now_ms, INT_MAX)) <= 0)
            continue;
        if (read(read_end, &kill_at_ms, sizeof kill_at_ms) <= 0)
            return;
    }
}

[[noreturn]]
static void be_guard(const struct lock_guard *guard, pid_t job, uint64_t kill_at_ms)
{
    if (detach(guard))
        await_kill_time(guard->read_end, kill_at_ms);
    kill_family_of(job);
    _exit(EXIT_DONE);
}

[[noreturn]]
static void fail_unguarded(pid_t job)
{
    warn("cannot supervise the command");
    kill_family_of(job);
    exit(EXIT_LOCAL_ERROR);
}

/* raftctl keeps the reading end open, too, so that its writes succeed after the guard has ended. */
void lock_guard_open(struct lock_guard *guard, pid_t job, uint64_t kill_at_ms)
{
    int ends[2];

    if (pipe(ends) != 0)
        fail_unguarded(job);
    *guard = (struct lock_guard){.read_end = ends[0], .write_end = ends[1]};
    pid_t child = fork();
    if (child < 0)
        fail_unguarded(job);
    if (child == 0)
        be_guard(guard, job, kill_at_ms);
}

bool lock_guard_set(const struct lock_guard *guard, uint64_t kill_at_ms)
{
    return write(guard->write_end, &kill_at_ms, sizeof kill_at_ms) >= 0;
}

void lock_guard_close(struct lock_guard *guard)
{
    close(guard->write_end);
    close(guard->read_end);
}
