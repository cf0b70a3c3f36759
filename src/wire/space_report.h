/* space_report.h -- the frame in which a member reports how much space it has for the history, and
 * its wall-clock time. */
#ifndef WIRE_SPACE_REPORT_H
#define WIRE_SPACE_REPORT_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Sizes are in bytes. All members compute the history's size with the same formula
 * (history_row_bytes in history.h). */
struct space_report {
    /* The maximum size of history that the member can retain. A larger history would take space
     * that keys and values may need. */
    uint64_t capacity;
    uint64_t growth; /* how many more bytes of history fit on the disk right now */
    /* The sender's Unix time, or the cluster's if the sender leads (server/state/clocks.h). It is 0
     * if it is not reported, as before FORMAT_USERS. */
    uint64_t wall_ms;
    /* The size of the sender's keys, values and history. It is 0 if it is not reported, as in a
     * frame without `wall_ms`. */
    uint64_t held;
};
void space_report_encode(const struct space_report *in, struct bytes *out);
/* Decodes a report. Returns 0 or ERR_MALFORMED. */
enum err space_report_decode(struct view in, struct space_report *out);

#endif
