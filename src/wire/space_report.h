/* space_report.h -- the frame by which a member tells how much history it has room for, and its
 * time. */
#ifndef WIRE_SPACE_REPORT_H
#define WIRE_SPACE_REPORT_H

#include <stdint.h>

#include "base/bytes.h"

/* Bytes of history, as struct metadata counts them. */
struct space_report {
    uint64_t capacity; /* so much may stay; more would take space that keys and values may need */
    uint64_t growth;   /* so much more fits on the disk at once */
    uint64_t wall_ms;  /* the sender's clock, since 1970; 0: not told, as before FORMAT_USERS */
    uint64_t held;     /* by its keys, values and history; 0: not told, as without the clock */
};
void space_report_encode(const struct space_report *in, struct bytes *out);
int space_report_decode(struct view in, struct space_report *out); /* ERR_MALFORMED */

#endif
