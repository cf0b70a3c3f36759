/* stop_guard.h -- ends the process if a member takes too long to close.
 *
 * A thread in a call on a disk that hangs cannot be joined. To end without it is as safe as a
 * crash. */
#ifndef CMD_STOP_GUARD_H
#define CMD_STOP_GUARD_H

#include <semaphore.h>
#include <stdbool.h>

#include "base/thread.h"

struct stop_guard {
    bool has_thread; /* if none can be started, the stop is not guarded */
    pthread_t thread;
    sem_t ended;
};

/* Unless stop_guard_end follows within STOP_GIVE_UP_MS, the process ends with EXIT_FAILURE. */
void stop_guard_begin(struct stop_guard *g);
void stop_guard_end(struct stop_guard *g);

#endif
