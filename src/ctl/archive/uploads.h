/* uploads.h -- the part of the archiver that passes each finished file to -command.
 *
 * An operator's program runs for one file at a time. raftd-offsite runs once for each lane, so a
 * large base backup does not hold up the changes. */
#ifndef CTL_ARCHIVE_UPLOADS_H
#define CTL_ARCHIVE_UPLOADS_H

#include <stdint.h>

#include "base/backup_command.h"
#include "base/err.h"
#include "base/upload_destination.h"
#include "ctl/archive/upload_queue.h"
#include "ctl/archive_files/catalogue.h"

struct archive_metrics;

/* The uploads of one lane. */
struct upload_runner {
    struct backup_command command;
    struct archive_name file; /* of the running command */
    struct why problem;
};

struct uploads {
    const struct catalogue *catalogue;
    const char *program; /* NULL: nothing is uploaded, and the queue stays empty */
    struct upload_queue queue;
    struct upload_runner runners[UPLOAD_LANES];
    struct upload_destination destination;
    bool has_resumed;     /* archive.uploaded has been read */
    uint64_t saved_sum;   /* the checksum of that file; 0: unknown */
    bool has_missed_file; /* the catalogue lists a file that was removed before its upload */
};

struct upload_progress {
    struct archive_point newest; /* the newest moment that the uploaded files rebuild, or zeros */
    uint64_t waiting_revision;   /* the lowest revision at which a waiting file ends, or 0 */
    bool is_failing;
};

void uploads_init(struct uploads *u, const struct catalogue *catalogue, const char *program);
/* Notices new files and a new destination. The catalogue must have been read. */
void uploads_update(struct uploads *u);
void uploads_tend(struct uploads *u);
bool uploads_is_waiting(const struct uploads *u, const struct archive_name *name);
/* Returns whether the destination cannot provide the newest moments without a new base backup. */
bool uploads_need_base(const struct uploads *u);
/* Sets the metrics about uploads. */
void uploads_describe(const struct uploads *u, struct archive_metrics *m);
/* `newest` is a moment of `cluster`. It copies the catalogue, so do not call it for each chore. */
struct upload_progress uploads_progress(const struct uploads *u, uint64_t cluster);
void uploads_stop(struct uploads *u);

#endif
