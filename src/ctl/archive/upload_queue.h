/* upload_queue.h -- which files of an archive are uploaded, and which one goes next.
 *
 * Each kind of file goes oldest first. A failure can mean an outage, or that the destination
 * refuses this one file. So after a pause another file serves as a probe, and the order resumes
 * once a probe succeeds. A file that fails again, right after a success, counts as refused. It
 * leaves the order, and is retried in rotation with the other refused files. */
#ifndef CTL_ARCHIVE_UPLOAD_QUEUE_H
#define CTL_ARCHIVE_UPLOAD_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/archive/retry.h"
#include "ctl/archive_files/catalogue.h"

enum { UPLOAD_KINDS = ARCHIVE_CLOSED + 1 };

enum upload_state {
    UPLOAD_WAITING,
    UPLOAD_DONE,
    UPLOAD_FORMER /* it went to a former destination, or is encrypted to former keys */
};

struct upload {
    struct archive_name name;
    enum upload_state state;
    uint64_t failure;    /* the queue's `failures` after this file's last one; 0: none */
    uint64_t refused_ms; /* since when it counts as refused, by clock_now_ms; 0: it does not */
};

struct upload_queue {
    struct upload *all; /* the base backups and closed files, in the order of their names */
    size_t count;
    uint64_t destination; /* the upload_destination() of the files that are UPLOAD_DONE */
    uint64_t failures;
    bool has_just_succeeded; /* the last upload of any kind */
    struct backoff pause[UPLOAD_KINDS], rotation[UPLOAD_KINDS];
};

/* Adds the catalogue's new files as waiting, and drops those that it lacks. Returns whether it has
 * added one. It invalidates pointers to uploads. */
bool upload_queue_update(struct upload_queue *q, const struct catalogue *c);
void upload_queue_clear(struct upload_queue *q);
/* Returns NULL if the queue lacks the file. */
struct upload *upload_queue_find(const struct upload_queue *q, const struct archive_name *name);

/* Returns the file of this kind whose upload is due, or NULL. */
struct upload *upload_queue_next(const struct upload_queue *q, enum archive_kind kind, uint64_t now_ms);
void upload_queue_succeeded(struct upload_queue *q, struct upload *file);
void upload_queue_failed(struct upload_queue *q, struct upload *file);
/* The uploaded files no longer count. Only those that the newest base backup needs go again. */
void upload_queue_redirect(struct upload_queue *q, uint64_t destination);

/* Returns whether the destination cannot provide the newest moments without a new base backup. */
bool upload_queue_needs_base(const struct upload_queue *q, uint64_t now_ms);
/* Returns the newest moment of the cluster that the destination's files rebuild, or zeros. */
struct archive_point upload_queue_reach(const struct upload_queue *q, uint64_t cluster);

#endif
