/* clock.c -- clock faults for a real process: preload it (LD_PRELOAD). The file CLOCK_RULE has one
 * line, RATE SECONDS, and can change at any time. The monotonic clock runs RATE times as fast as
 * the real one, and the wall clock is off by SECONDS.
 *
 * Deadlines on the monotonic clock are translated, so a thread that sleeps until a deadline wakes
 * when its own clock shows it. Without the file the clocks are right, unless CLOCK_RATE sets a
 * constant rate.
 *
 * The file WRONG_CLOCK has further seconds for the wall clock. It is read at each call, so that a
 * change takes effect at once.
 *
 * A process keeps its rate until it reads the file again, which a paused one does late. So it tells
 * each rate on stderr, for the check that no key expires early. */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
/* no machine runs that long: such a deadline is on the wall clock, or never */
#define FAR_S   1000000000
#define LOOK_NS (SECOND / 20) /* between two reads of the file */

/* Since `real` the clock has run at `rate`, beginning with `fake`. Never freed: another thread may
 * still read an old one. */
struct era {
    double rate;
    int64_t real, fake, wall_offset;
};

static struct era first = {.rate = 1.0};
static _Atomic(struct era *) current = &first;
static atomic_llong next_look, latest;

static void find_real(const char *name, void *function)
{
    void *symbol = dlsym(RTLD_NEXT, name);

    if (symbol == NULL)
        abort();
    memcpy(function, &symbol, sizeof symbol);
}

static int64_t true_ns(clockid_t id)
{
    static int (*volatile real)(clockid_t, struct timespec *);
    struct timespec t = {0, 0};

    if (real == NULL) {
        int (*found)(clockid_t, struct timespec *);

        find_real("clock_gettime", &found);
        real = found;
    }
    real(id, &t);
    return t.tv_sec * SECOND + t.tv_nsec;
}

[[gnu::constructor]]
static void set_constant_rate(void)
{
    const char *rate = getenv("CLOCK_RATE");

    if (rate == NULL || getenv("CLOCK_RULE") != NULL)
        return;
    first.rate = strtod(rate, NULL);
    first.real = first.fake = true_ns(CLOCK_MONOTONIC);
    next_look = LLONG_MAX;
}

static int64_t fake_of(const struct era *e, int64_t real)
{
    return e->fake + (int64_t)((double)(real - e->real) * e->rate);
}

/* The rate counts from the first time; threads may have used the one before until the second. */
static void tell(const struct era *e)
{
    char text[128];
    int size = snprintf(text, sizeof text, "clock.so: rate %g %lld %lld\n", e->rate, (long long)e->real,
                        (long long)true_ns(CLOCK_MONOTONIC));

    (void)syscall(SYS_write, STDERR_FILENO, text, (size_t)size);
}

/* Reads the file that the variable names into `text`, which the caller has filled with zeros. */
static bool read_file_of(const char *variable, char *text, size_t size)
{
    const char *path = getenv(variable);
    const int fd = path != NULL ? (int)syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0) : -1;

    if (fd < 0)
        return false;
    const ssize_t count = read(fd, text, size - 1);
    close(fd);
    return count > 0;
}

static void look(int64_t now)
{
    struct era *old = atomic_load(&current), *e = NULL;
    char text[64] = "";
    double rate = 1.0;
    long long seconds = 0;

    if (!read_file_of("CLOCK_RULE", text, sizeof text) || sscanf(text, "%lf %lld", &rate, &seconds) != 2)
        rate = 1.0;
    if ((old != &first && rate >= old->rate && rate <= old->rate && seconds * SECOND == old->wall_offset) ||
        (e = malloc(sizeof *e)) == NULL)
        return;
    *e = (struct era){.rate = rate, .real = now, .fake = fake_of(old, now), .wall_offset = seconds * SECOND};
    atomic_store(&current, e);
    tell(e);
}

static const struct era *era_now(int64_t now)
{
    long long due = atomic_load(&next_look);

    if (now >= due && atomic_compare_exchange_strong(&next_look, &due, now + LOOK_NS))
        look(now);
    return atomic_load(&current);
}

static int64_t wall_error(const struct era *e)
{
    char text[32] = "";

    if (!read_file_of("WRONG_CLOCK", text, sizeof text))
        return e->wall_offset;
    return e->wall_offset + strtoll(text, NULL, 10) * SECOND;
}

/* The clock never goes back, not even between two threads when the rate changes. */
static int64_t monotonic(void)
{
    int64_t now = true_ns(CLOCK_MONOTONIC), fake = fake_of(era_now(now), now);
    long long before = atomic_load(&latest);

    while (before < fake && !atomic_compare_exchange_weak(&latest, &before, fake))
        ;
    return before < fake ? fake : before;
}

static struct timespec timespec_of(int64_t ns)
{
    return (struct timespec){.tv_sec = ns / SECOND, .tv_nsec = ns % SECOND};
}

/* The real time at which our clock will show `deadline`. */
static struct timespec true_deadline(const struct timespec *deadline)
{
    if (deadline->tv_sec >= FAR_S)
        return *deadline;

    const struct era *e = era_now(true_ns(CLOCK_MONOTONIC));
    int64_t at = e->real + (int64_t)((double)(deadline->tv_sec * SECOND + deadline->tv_nsec - e->fake) / e->rate);

    return timespec_of(at > 0 ? at : 0);
}

/* ---- in the place of libc's ---- */

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    if (clock_id == CLOCK_MONOTONIC)
        *tp = timespec_of(monotonic());
    else if (clock_id == CLOCK_REALTIME)
        *tp = timespec_of(true_ns(clock_id) + wall_error(era_now(true_ns(CLOCK_MONOTONIC))));
    else
        *tp = timespec_of(true_ns(clock_id));
    return 0;
}

int sem_clockwait(sem_t *restrict sem, clockid_t clock, const struct timespec *restrict abstime)
{
    int (*real)(sem_t *, clockid_t, const struct timespec *);
    struct timespec at = clock == CLOCK_MONOTONIC ? true_deadline(abstime) : *abstime;

    find_real("sem_clockwait", &real);
    return real(sem, clock, &at);
}

int clock_nanosleep(clockid_t clock_id, int flags, const struct timespec *req, struct timespec *rem)
{
    int (*real)(clockid_t, int, const struct timespec *, struct timespec *);
    struct timespec at = clock_id == CLOCK_MONOTONIC && flags == TIMER_ABSTIME ? true_deadline(req) : *req;

    find_real("clock_nanosleep", &real);
    return real(clock_id, flags, &at, rem);
}

/* A condition variable does not tell its clock, but the size of the deadline does. Also, libc has
 * several versions of this function, of which dlsym would find the oldest. */
int pthread_cond_timedwait(pthread_cond_t *restrict cond, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict abstime)
{
    struct timespec at = true_deadline(abstime), wall = *abstime;

    if (abstime->tv_sec < FAR_S)
        return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &at);
    wall.tv_sec -= wall_error(atomic_load(&current)) / SECOND;
    return pthread_cond_clockwait(cond, mutex, CLOCK_REALTIME, &wall);
}

/* The following waits limit work that a fast clock does not speed up, so they are only extended. */

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    const double rate = atomic_load(&current)->rate;
    const struct timespec limit = timespec_of((int64_t)(timeout * 1e6 / (rate < 1 ? rate : 1)));

    return ppoll(fds, nfds, timeout < 0 ? NULL : &limit, NULL);
}

/* For the futex of base/eventcount.c. Like libc's function, it always takes six arguments. */
long syscall(long sysno, ...)
{
    long (*real)(long, ...);
    void *args[6];
    struct timespec at;
    va_list list;

    va_start(list, sysno);
    for (int i = 0; i < 6; i++)
        args[i] = va_arg(list, void *);
    va_end(list);
    if (sysno == SYS_futex && (int)(intptr_t)args[1] == FUTEX_WAIT_BITSET_PRIVATE && args[3] != NULL &&
        atomic_load(&current)->rate < 1) {
        at = true_deadline(args[3]);
        args[3] = &at;
    }
    find_real("syscall", &real);
    return real(sysno, args[0], args[1], args[2], args[3], args[4], args[5]);
}
