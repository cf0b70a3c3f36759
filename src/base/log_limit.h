/* log_limit.h -- limits the rate of the log lines that a client can cause.
 *
 * Only the first LOG_LIMIT_LINES lines of each kind are written in a period. When the period ends,
 * one more line reports how many were suppressed. Any thread may use a limit. Do not limit lines
 * that record a change to the cluster. With -trace, which logs every request anyway, no limit
 * applies. */
#ifndef BASE_LOG_LIMIT_H
#define BASE_LOG_LIMIT_H

#include <stdint.h>

#include "base/clock.h"
#include "base/logger.h"

/* The limit for one kind of line. It must have static storage. The caller sets the first two
 * fields. */
struct log_limit {
    enum log_level level;
    const char *subject; /* a plural noun, for the line "SUBJECT left out of the log" */

    uint64_t ends_ms; /* the end of the current period */
    unsigned lines;
    uint64_t left_out;
    uint64_t longest_us;    /* the longest duration among the suppressed events */
    struct log_limit *next; /* the next limit that has suppressed lines to report */
};

/* Returns whether to write the line for an event. `took_us` is the event's duration, or 0. */
bool log_limit_admits(struct log_limit *l, uint64_t now_ms, uint64_t took_us);
/* Logs the number of suppressed lines for each period that has ended. Call it regularly, and a last
 * time with UINT64_MAX. */
void log_limits_report(uint64_t now_ms);

/* Logs a line at the level `at_level`, which must be a constant. Each call site has its own rate
 * limit. `of_subject` is a plural noun that names the lines when some were suppressed (`subject` in
 * struct log_limit). */
#define log_limited(at_level, of_subject, ...)                                                                         \
    do {                                                                                                               \
        static struct log_limit own_limit = {.level = (at_level), .subject = (of_subject)};                            \
        if (log_limit_admits(&own_limit, clock_now_ms(), 0))                                                           \
            logger_write(at_level, __VA_ARGS__);                                                                       \
    } while (0)

#endif
