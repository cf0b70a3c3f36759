#include "cmd/stop_guard.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/thread.h"
#include "cmd/limits.h"

static void *await_end(void *guard)
{
    struct stop_guard *g = guard;
    const struct timespec until = clock_timespec((clock_now_ms() + STOP_GIVE_UP_MS) * 1000);

    if (TEMP_FAILURE_RETRY(sem_clockwait(&g->ended, CLOCK_MONOTONIC, &until)) == 0)
        return NULL;
    log_error("the stop is given up after %d s, and no acknowledged write is lost: check whether the disk of DATADIR "
              "or of %s hangs",
              STOP_GIVE_UP_MS / 1000, advice("-backup-dir"));
    logger_stop();
    _exit(EXIT_FAILURE);
}

void stop_guard_begin(struct stop_guard *g)
{
    sem_init(&g->ended, 0, 0);
    g->has_thread = thread_start(&g->thread, "stop guard", STOP_GUARD_STACK_BYTES, await_end, g) == 0;
}

void stop_guard_end(struct stop_guard *g)
{
    sem_post(&g->ended);
    if (g->has_thread)
        pthread_join(g->thread, NULL);
    sem_destroy(&g->ended);
}
