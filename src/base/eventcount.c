#include "base/eventcount.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

unsigned eventcount_read(const struct eventcount *e)
{
    return atomic_load(&e->count);
}

bool eventcount_wait(struct eventcount *e, unsigned seen, const struct timespec *until)
{
    long rc = syscall(SYS_futex, &e->count, FUTEX_WAIT_BITSET_PRIVATE, seen, until, NULL, FUTEX_BITSET_MATCH_ANY);

    return rc == 0 || errno != ETIMEDOUT;
}

void eventcount_advance(struct eventcount *e)
{
    atomic_fetch_add(&e->count, 1);
    syscall(SYS_futex, &e->count, FUTEX_WAKE_PRIVATE, INT_MAX, NULL, NULL, 0);
}
