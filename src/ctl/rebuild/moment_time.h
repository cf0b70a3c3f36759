/* moment_time.h -- finds the revision of a time in an archive, by the rule that the cluster applies
 * to its history (wire/revision_times.h). */
#ifndef CTL_REBUILD_MOMENT_TIME_H
#define CTL_REBUILD_MOMENT_TIME_H

#include <stdint.h>

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/moment.h"

enum time_verdict {
    TIME_FOUND,
    TIME_DOUBTFUL, /* a clock was wrong, and the answer may lie outside the period */
    TIME_CORRUPT   /* a file is corrupt; change_walk.h describes the consequences */
};

struct time_query {
    uint64_t time_ms; /* the wanted time, by the cluster's clock */
    uint64_t now_ms;  /* the present, by this machine's clock */
};

/* `choice` must be that of moment_choose for the same time, and have a period. */
enum time_verdict moment_time_find(struct catalogue *c, const struct moment_choice *choice, struct time_query query,
                                   uint64_t *revision);
/* Judges by the names alone, for a caller that then fetches only the plan's files, and so loses the
 * evidence of the other names. */
bool moment_time_may_be_doubtful(const struct moment_choice *choice, uint64_t time_ms);

#endif
