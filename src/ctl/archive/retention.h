/* retention.h -- decides which files of an archive have expired. It performs no I/O. */
#ifndef CTL_ARCHIVE_RETENTION_H
#define CTL_ARCHIVE_RETENTION_H

#include <stdint.h>

#include "ctl/archive_files/catalogue.h"

struct retention {
    uint64_t now_ms;
    uint64_t keep_ms; /* every moment that is at most this old must remain available */
};

/* Sets has_expired[i] for each entry of the catalogue. Only files of the newest series and of its
 * predecessors expire. A series of another cluster, or one that has reached a higher revision than
 * a later series began with, may be the only copy of its data, and never expires. */
void retention_select(const struct catalogue *c, struct retention rule, bool *has_expired);

#endif
