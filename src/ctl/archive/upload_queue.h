/* upload_queue.h -- which files of an archive are uploaded, and which one goes next.
 *
 * Base backups and the other files have separate lanes, each with its own order and pauses
 * (base/upload_retries.h). Of the two lanes' next files, the one that has waited longer goes first.
 * A failure restarts a file's wait, so a lane that keeps failing cannot starve the other. */
#ifndef CTL_ARCHIVE_UPLOAD_QUEUE_H
#define CTL_ARCHIVE_UPLOAD_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "base/upload_retries.h"
#include "ctl/archive_files/catalogue.h"

enum upload_lane { UPLOAD_BASES, UPLOAD_OTHERS };
constexpr unsigned UPLOAD_LANES = UPLOAD_OTHERS + 1;

enum upload_state {
    UPLOAD_WAITING,
    UPLOAD_DONE,
    UPLOAD_FORMER /* it went to a former destination, or is encrypted to former keys */
};

struct upload {
    struct archive_name name;
    enum upload_state state;
    struct upload_failures failures;
    uint64_t turn; /* the queue's `turns` when the file was added, or last failed */
};

struct upload_queue {
    struct upload *all; /* the finished files, in the order of their names */
    size_t count;
    uint64_t destination; /* the fingerprint of the place that has the UPLOAD_DONE files */
    uint64_t turns;
    struct upload_retries retries[UPLOAD_LANES];
};

static inline enum upload_lane upload_lane_of(const struct upload *file)
{
    return file->name.kind == ARCHIVE_BASE ? UPLOAD_BASES : UPLOAD_OTHERS;
}

/* Adds the catalogue's new files as waiting, and drops those that it lacks. Returns whether it has
 * added one. It invalidates pointers to uploads. */
bool upload_queue_update(struct upload_queue *q, const struct catalogue *c);
void upload_queue_clear(struct upload_queue *q);
/* Returns NULL if the queue lacks the file. */
struct upload *upload_queue_find(const struct upload_queue *q, const struct archive_name *name);

/* These functions return the file whose upload is due, or NULL. */
struct upload *upload_queue_next_in(const struct upload_queue *q, enum upload_lane lane, uint64_t now_ms);
struct upload *upload_queue_next(const struct upload_queue *q, uint64_t now_ms);
void upload_queue_succeeded(struct upload_queue *q, struct upload *file);
void upload_queue_failed(struct upload_queue *q, struct upload *file);
/* The uploaded files no longer count. Only those that the newest base backup needs go again. */
void upload_queue_redirect(struct upload_queue *q);

/* Returns whether the destination cannot provide the newest moments without a new base backup. */
bool upload_queue_needs_base(const struct upload_queue *q, uint64_t now_ms);
/* Returns the newest moment of the cluster that the destination's files rebuild, or zeros. */
struct archive_point upload_queue_reach(const struct upload_queue *q, uint64_t cluster);

#endif
