#include "base/log_limit.h"

#include <inttypes.h>
#include <stddef.h>
#include <sys/param.h>

#include "base/limits.h"
#include "base/thread.h"

/* It guards all limits. Only the logger's lock is taken under it. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct log_limit *unreported; /* those whose left_out is not 0 */

static void report(struct log_limit *l)
{
    if (l->longest_us != 0)
        log_at(l->level, "%s left out of the log: count=%" PRIu64 " longest=%.1fms", l->subject, l->left_out,
               (double)l->longest_us / 1000);
    else
        log_at(l->level, "%s left out of the log: count=%" PRIu64, l->subject, l->left_out);
    l->left_out = 0;
    l->longest_us = 0;
}

static void report_ended(uint64_t now_ms)
{
    struct log_limit **link = &unreported;

    while (*link != NULL) {
        struct log_limit *l = *link;

        if (now_ms >= l->ends_ms) {
            *link = l->next;
            report(l);
        } else {
            link = &l->next;
        }
    }
}

static void leave_out(struct log_limit *l, uint64_t took_us)
{
    if (l->left_out == 0) {
        l->next = unreported;
        unreported = l;
    }
    l->left_out++;
    l->longest_us = MAX(l->longest_us, took_us);
}

bool log_limit_admits(struct log_limit *l, uint64_t now_ms, uint64_t took_us)
{
    bool admits = false;

    if (!logger_enabled(l->level))
        return false;
    if (logger_enabled(LOG_LEVEL_TRACE))
        return true;
    pthread_mutex_lock(&lock);
    if (now_ms >= l->ends_ms) {
        report_ended(now_ms);
        l->ends_ms = now_ms + LOG_LIMIT_PERIOD_MS;
        l->lines = 0;
    }
    admits = l->lines < LOG_LIMIT_LINES;
    if (admits)
        l->lines++;
    else
        leave_out(l, took_us);
    pthread_mutex_unlock(&lock);
    return admits;
}

void log_limits_report(uint64_t now_ms)
{
    pthread_mutex_lock(&lock);
    report_ended(now_ms);
    pthread_mutex_unlock(&lock);
}
