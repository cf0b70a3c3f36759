/* samples.h -- a few of this member's counters over the last hour, for the console's graphs.
 *
 * Only the event loop uses them. It needs no timer for sampling, because the stall detector wakes
 * it regularly (service_note_turn). */
#ifndef API_COMMON_SAMPLES_H
#define API_COMMON_SAMPLES_H

#include <stdint.h>

#include "api_common/counts.h"
#include "api_common/limits.h"
#include "server/service/service.h"

struct sample {
    struct service_load load;
    struct served_counts served;
};

struct samples {
    uint64_t total; /* taken since the start */
    uint64_t due_ms;
    struct sample ring[SAMPLES_KEPT];
};

struct sample sample_take(struct node *node, const struct counts *counts);
void samples_add_if_due(struct samples *all, struct node *node, const struct counts *counts, uint64_t now_ms);
unsigned samples_count(const struct samples *all);
const struct sample *samples_at(const struct samples *all, unsigned position); /* 0: the oldest */

#endif
