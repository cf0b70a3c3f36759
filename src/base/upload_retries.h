/* upload_retries.h -- decides which of the waiting files is uploaded next, and when. It serves
 * raftd's -backup-command and the -command of raftctl archive, which keep the lists of files.
 *
 * Files go oldest first. A failure can mean an outage, or that the destination refuses this one
 * file. So after a pause another file serves as a probe, and the order resumes once a probe
 * succeeds. A file that fails again, right after a success, counts as refused. It leaves the order,
 * and is retried in rotation with the other refused files. */
#ifndef BASE_UPLOAD_RETRIES_H
#define BASE_UPLOAD_RETRIES_H

#include <stdint.h>

#include "base/backoff.h"

/* The failures of one waiting file. All zeros: it has had none. */
struct upload_failures {
    uint64_t last;       /* the value of upload_retries.failures after the last one */
    uint64_t refused_ms; /* since when it counts as refused, by clock_now_ms; 0: it does not */
};

struct upload_retries {
    uint64_t failures;
    bool has_just_succeeded; /* the last upload to this destination */
    struct backoff pause;    /* delays all files */
    struct backoff rotation; /* delays the refused files */
};

/* Returns whether `file` goes before `older`. To find the next file, pass the waiting files oldest
 * first, each with the best one so far. */
bool upload_retries_prefer(const struct upload_retries *r, struct upload_failures file, struct upload_failures older);
/* Returns the time, by clock_now_ms, from which the next file may be uploaded. */
uint64_t upload_retries_due_ms(const struct upload_retries *r, struct upload_failures next);
void upload_retries_succeeded(struct upload_retries *r, struct upload_failures *file);
void upload_retries_failed(struct upload_retries *r, struct upload_failures *file, uint64_t pause_max_ms);

#endif
