/* failpoint.c -- the effect of FAILPOINT (base/failpoint.h) in a build with --enable-failpoints.
 *
 * The environment variable FAILPOINT names a file that begins with a struct failpoint_order; it is
 * mapped into memory, so a test may change it at any time. */
#include "base/failpoint.h"

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define FAILPOINT_NAME_MAX 60

struct failpoint_order {
    char name[FAILPOINT_NAME_MAX]; /* "": none */
    uint32_t passes;               /* the process ends at the Nth pass */
};

static struct failpoint_order none;
static struct failpoint_order *order = &none;

/* Runs before main, while there is only one thread. */
[[gnu::constructor]]
static void find_order(void)
{
    const char *path = getenv("FAILPOINT");
    int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *at = MAP_FAILED;

    if (fd < 0)
        return;
    at = mmap(NULL, sizeof *order, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    if (at != MAP_FAILED)
        order = at;
}

void failpoint_pass(const char *name)
{
    if (strncmp(order->name, name, sizeof order->name) == 0 &&
        __atomic_fetch_sub(&order->passes, 1, __ATOMIC_RELAXED) == 1)
        raise(SIGKILL);
}
