/* space_report.h -- the frame by which a member tells how much history it can afford. */
#ifndef WIRE_SPACE_REPORT_H
#define WIRE_SPACE_REPORT_H

#include <stdint.h>

#include "base/bytes.h"

/* Bytes of history, as struct marks counts them. */
struct space_report {
    uint64_t affords; /* so much may stay; more would take space that keys and values may need */
    uint64_t growth;  /* so much more fits on the disk at once */
};
void space_report_encode(const struct space_report *in, struct bytes *out);
int space_report_decode(struct view in, struct space_report *out); /* ERR_MALFORMED */

#endif
