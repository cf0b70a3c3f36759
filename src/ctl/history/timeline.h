/* timeline.h -- arranges the files of an archive as one history, which has each revision once.
 *
 * Unlike a period (catalogue.h), it needs no base backup. Series overlap if two archivers have
 * uploaded to one place, and then have the same changes. They also overlap after a cluster has lost
 * its last revisions, and the later series then counts, as in the cluster's own history. */
#ifndef CTL_HISTORY_TIMELINE_H
#define CTL_HISTORY_TIMELINE_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/history/archive_scan.h"

/* The revisions that are taken from one file. They may be none. */
struct segment {
    size_t entry;
    struct revisions revisions;
};

struct timeline {
    struct archive_scan scan;
    struct segment *segments; /* the newest first; there is at least one */
    size_t count;
    /* For each entry, the revision at which a later series replaces it; UINT64_MAX: none does. */
    uint64_t *replaced_at;
    bool has_reported_gap; /* timeline_report_missing has named a gap within the archive */
};

/* Exits like archive_open, and also if `cluster` is 0 and the directory has several clusters. */
void timeline_open(struct timeline *t, const char *directory, uint64_t cluster);
void timeline_close(struct timeline *t);

/* Returns whether the next older segment leads up to this one. It verifies that segment's file. */
bool timeline_continues(struct timeline *t, size_t segment);
/* Warns of those of the revisions that the archive lacks, as far as its files have been read. */
void timeline_report_missing(struct timeline *t, struct revisions searched);

/* Returns the revisions of the two changes between which a time lies, as a member finds them. The
 * field `after` is 0 without an earlier change, and `last` is UINT64_MAX without a later one. */
struct revisions timeline_find_time(struct timeline *t, uint64_t time_ms);

#endif
