/* samples.h -- keeps an hour of samples of a few of this member's counters, for the console's
 * graphs.
 *
 * Only the event loop uses the samples. Sampling needs no timer, because the member already wakes
 * the event loop regularly to check that the loop is running (service_record_iteration). */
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
    uint64_t total; /* the number of samples taken since the member started */
    uint64_t due_ms;
    struct sample ring[SAMPLES_KEPT];
};

struct sample sample_take(struct node *node, const struct counts *counts);
void samples_add_if_due(struct samples *all, struct node *node, const struct counts *counts, uint64_t now_ms);
unsigned samples_count(const struct samples *all);
/* Returns a sample. Position 0 is the oldest. */
const struct sample *samples_at(const struct samples *all, unsigned position);

#endif
