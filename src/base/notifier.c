#include "base/notifier.h"

#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/err.h"

enum err notifier_open(struct notifier *n)
{
    atomic_init(&n->count, 0);
    atomic_init(&n->armed, false);
    n->descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return n->descriptor >= 0 ? 0 : ERR_NO_RESOURCES;
}

void notifier_close(struct notifier *n)
{
    if (n->descriptor >= 0)
        close(n->descriptor);
}

void notifier_notify(struct notifier *n)
{
    atomic_fetch_add(&n->count, 1);
    if (atomic_load(&n->armed) && atomic_exchange(&n->armed, false))
        (void)eventfd_write(n->descriptor, 1);
}

unsigned notifier_read(const struct notifier *n)
{
    return atomic_load(&n->count);
}

bool notifier_arm(struct notifier *n, unsigned seen)
{
    atomic_store(&n->armed, true);
    if (atomic_load(&n->count) == seen)
        return true;
    atomic_store(&n->armed, false);
    return false;
}
