/* revision_times.h -- the rule that selects a revision for a time. The history and an archive both
 * use it, so that they agree.
 *
 * Times need not ascend with revisions, since a leader's clock may have been wrong. A binary search
 * would be led astray by a single such revision. Instead, a search walks back from the newest
 * revision to the first one that was made by the time, and then calls
 * revision_times_pass_clock_behind. The functions return the errors of `find_before`. */
#ifndef WIRE_REVISION_TIMES_H
#define WIRE_REVISION_TIMES_H

#include <stdint.h>

#include "base/err.h"
#include "raft/raft.h"

struct dated_revision {
    raft_index revision; /* 0: there is none */
    uint64_t time_ms;
};

/* Two revisions with changes that follow each other. */
struct revision_pair {
    struct dated_revision earlier, later;
};

struct revision_times {
    /* Sets *out to the last revision with changes before `revision`, unless there is none. */
    enum err (*find_before)(void *context, raft_index revision, struct dated_revision *out);
    void *context;
};

/* Moves the pair one revision back. */
enum err revision_times_step_back(const struct revision_times *times, struct revision_pair *n);
/* Moves the pair back until its earlier revision was made by that time, or is none. */
enum err revision_times_go_back_to(const struct revision_times *times, uint64_t time_ms, struct revision_pair *n);
/* Moves the pair, which lies around that time, to before the moments in which the clock was
 * behind. */
enum err revision_times_pass_clock_behind(const struct revision_times *times, uint64_t time_ms,
                                          struct revision_pair *n);

#endif
