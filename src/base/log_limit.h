/* log_limit.h -- limits the rate of the log lines that a client can cause.
 *
 * Of each kind only the first LOG_LIMIT_LINES in a period are written. One more line counts the
 * others when the period is over. Any thread may use a limit. Lines that record a change need none,
 * and with -trace, where each request has a line anyway, none holds. */
#ifndef BASE_LOG_LIMIT_H
#define BASE_LOG_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/logger.h"

/* It must be static. Its user sets the first two fields. */
struct log_limit {
    enum log_level level;
    const char *subject; /* a plural, for "SUBJECT left out of the log" */

    uint64_t ends_ms; /* of the present period */
    unsigned lines;
    uint64_t left_out;
    uint64_t longest_us;    /* of the events that were left out */
    struct log_limit *next; /* among those that have left lines out */
};

/* Whether the line of an event is to be written. took_us is 0 if it has no duration. */
bool log_limit_admits(struct log_limit *l, uint64_t now_ms, uint64_t took_us);
/* Logs the counts of the periods that are over. To be called often, and with UINT64_MAX at last. */
void log_limits_report(uint64_t now_ms);

/* As log_at, with a limit for this place in the code. `at_level` is a constant. */
#define log_limited(at_level, of_subject, ...)                                                                         \
    do {                                                                                                               \
        static struct log_limit own_limit = {.level = (at_level), .subject = (of_subject)};                            \
        if (log_limit_admits(&own_limit, clock_now_ms(), 0))                                                           \
            logger_write(at_level, __VA_ARGS__);                                                                       \
    } while (0)

#endif
