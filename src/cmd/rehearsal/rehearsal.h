/* rehearsal.h -- checks whether etcd's data can be imported on this machine, by running the import
 * and discarding its result. raftd preflight prints the findings for a snapshot. A member runs the
 * same checks on etcd's database before it counts for a takeover.
 *
 * Each check continues after a finding, so that one run lists all findings. No check takes a lock
 * or changes one of etcd's files. */
#ifndef CMD_REHEARSAL_REHEARSAL_H
#define CMD_REHEARSAL_REHEARSAL_H

#include <stdio.h>

#include "base/options.h"
#include "etcd_files/bbolt.h"
#include "etcd_files/etcd_dir.h"

enum finding {
    FINDING_REFUSED,   /* the takeover would fail, or clients could not write afterwards */
    FINDING_TOO_LARGE, /* a refusal that rests only on an estimate of the data's size */
    FINDING_SKIPPED,   /* data that the import leaves out */
    FINDING_IGNORED,   /* settings without effect */
    FINDING_DIFFERENT, /* behaviour that differs from etcd's */
    FINDING_NOTE
};

/* The estimated sizes of the imported data, in bytes. They err on the high side. */
struct rehearsal_sizes {
    uint64_t store;     /* the keys and leases in the store, which count towards the quota */
    uint64_t dump;      /* the keys and leases in a raftd snapshot file */
    uint64_t history;   /* all of etcd's revisions as history, regardless of -history-size */
    uint64_t temporary; /* the temporary files of the import */
};

/* The first refusal of each kind, or an empty text. */
struct rehearsal_refusals {
    struct why certain;   /* FINDING_REFUSED */
    struct why estimated; /* FINDING_TOO_LARGE */
};

struct rehearsal {
    /* The caller sets these fields. */
    const struct options *options;
    FILE *output; /* gets a line for each finding; may be NULL */
    const char *snapshot_path;
    uint64_t snapshot_size;
    struct bbolt snapshot;
    struct path scratch; /* the prefix of temporary files */
    size_t members;      /* the number of etcd's members, or 0 if it is unknown */

    unsigned refusals;
    struct rehearsal_refusals first_refusals;
    struct rehearsal_sizes sizes; /* set by rehearsal_check_data */
    uint64_t needed_mib;          /* set by rehearsal_check_space */
};

/* Runs the checks of the data and of the disk. */
void rehearsal_run(struct rehearsal *r);
/* Runs those checks on the database of a stopped etcd, and prints nothing. */
struct rehearsal_refusals rehearsal_run_on_directory(const struct options *o, const struct etcd_dir *etcd,
                                                     uint64_t *needed_mib);
/* Records one finding. */
[[gnu::format(printf, 3, 4)]]
void rehearsal_report(struct rehearsal *r, enum finding kind, const char *format, ...);

/* The two parts of rehearsal_run. The first returns false if the snapshot cannot be read to its
 * end; r->sizes is then unknown. The second compares r->sizes with the quota and with the free
 * space, and estimates the pause. */
bool rehearsal_check_data(struct rehearsal *r);
void rehearsal_check_space(struct rehearsal *r);

#endif
