/* retry.h -- the handling of failures that all parts of the archiver share. */
#ifndef CTL_ARCHIVE_RETRY_H
#define CTL_ARCHIVE_RETRY_H

#include <stdint.h>

#include "base/err.h"

/* Prints a message unless it repeats *last, which then holds it. */
void archiver_report(struct why *last, const char *message);

/* The delay before something is tried again, which doubles each time. */
struct backoff {
    uint64_t due_ms;   /* by clock_now_ms; 0: at once */
    uint64_t delay_ms; /* the last delay; 0: none yet */
};
void backoff_extend(struct backoff *b, uint64_t max_ms);

#endif
