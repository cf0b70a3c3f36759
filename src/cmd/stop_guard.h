/* stop_guard.h -- ends the process if a member takes too long to shut down.
 *
 * A thread that is blocked on a hung disk cannot be joined. Exiting without it is as safe as a
 * crash. */
#ifndef CMD_STOP_GUARD_H
#define CMD_STOP_GUARD_H

#include <semaphore.h>

#include "base/thread.h"

struct stop_guard {
    /* False if the thread could not be started, which leaves the shutdown unguarded. */
    bool has_thread;
    pthread_t thread;
    sem_t ended;
};

/* Starts the guard. Unless stop_guard_end is called within STOP_GIVE_UP_MS, the process exits with
 * EXIT_FAILURE. */
void stop_guard_begin(struct stop_guard *g);
void stop_guard_end(struct stop_guard *g);

#endif
