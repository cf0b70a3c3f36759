/* audit_log.h -- the queue and the thread of -audit-log. wire/audit_line.h formats the lines.
 *
 * Any thread may add a line, and never waits for the disk. While the file cannot be written, lines
 * stay in the queue. Lines that do not fit are dropped and counted, and a line with the event "gap"
 * takes their place. Unlike the logger (logger.h), the audit log truncates no line, and retries a
 * failed write. */
#ifndef BASE_AUDIT_LOG_H
#define BASE_AUDIT_LOG_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define AUDIT_LINE_START "{\"time\":\"" /* every line begins with this text */

enum audit_priority {
    /* Denials and reads. They may fill only a part of the queue, so that a flood of them cannot
     * displace a change. */
    AUDIT_LOW,
    AUDIT_HIGH
};

struct audit_status {
    uint64_t dropped;    /* lines dropped since the process started */
    uint64_t dropped_ms; /* when a line was last dropped, by clock_now_ms; 0: never */
    int error;           /* the errno of the last attempt to write, or 0 */
    bool hangs;          /* true if the current write hangs */
};

/* Starts the thread, which opens the file. Call it at most once. `path` must remain valid. Returns
 * 0 or ERR_NO_RESOURCES. */
enum err audit_log_start(const char *path);
/* Writes the remaining lines, but waits at most AUDIT_FINAL_WAIT_MS. It has no effect unless the
 * audit log is enabled. */
void audit_log_stop(void);
bool audit_log_is_enabled(void);

/* Queues one line, including its newline. `revision` is that of the change that the line records,
 * or 0 if it records none. */
void audit_log_add(struct view line, enum audit_priority priority, uint64_t revision);
struct audit_status audit_log_status(void);

#endif
