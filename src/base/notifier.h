/* notifier.h -- lets any thread wake a single thread that waits for file descriptors. It consists
 * of a counter of notifications, as in eventcount.h, and an eventfd.
 *
 * The thread reads the counter, handles all pending work, and then "arms" the notifier, which
 * announces that it is about to wait. It waits with epoll only if the counter is unchanged, so no
 * notification is lost. notifier_notify makes a system call only while the notifier is armed. */
#ifndef BASE_NOTIFIER_H
#define BASE_NOTIFIER_H

#include <stdatomic.h>

#include "base/err.h"

struct notifier {
    int descriptor; /* an eventfd; with edge-triggered epoll, it never has to be read */
    atomic_uint count;
    atomic_bool armed;
};

enum err notifier_open(struct notifier *n); /* returns 0 or ERR_NO_RESOURCES */
void notifier_close(struct notifier *n);
/* Increments the counter, and wakes the thread if the notifier is armed. Any thread may call it. */
void notifier_notify(struct notifier *n);
/* Returns the notification counter, to be passed to notifier_arm. */
unsigned notifier_read(const struct notifier *n);
/* Arms the notifier, so that the next notification makes the descriptor readable. Returns false if
 * there has been a notification since the counter was `seen`. */
bool notifier_arm(struct notifier *n, unsigned seen);

#endif
