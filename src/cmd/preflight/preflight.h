/* preflight.h -- the parts of raftd preflight, which reports what a takeover of a running etcd
 * would refuse, leave out or change.
 *
 * Each check continues after a finding, so that one run lists all findings. No check binds a port,
 * takes a lock or changes a file in etcd's directory. */
#ifndef CMD_PREFLIGHT_PREFLIGHT_H
#define CMD_PREFLIGHT_PREFLIGHT_H

#include "cmd/as_etcd/as_etcd.h"
#include "etcd_files/bbolt.h"
#include "etcd_files/etcd_dir.h"

enum finding {
    FINDING_REFUSED,   /* the takeover would fail, or the member would accept no writes */
    FINDING_TOO_LARGE, /* a refusal that rests only on an estimate of the data's size */
    FINDING_SKIPPED,   /* data that the import leaves out */
    FINDING_IGNORED,   /* settings without effect */
    FINDING_DIFFERENT, /* behaviour that differs from etcd's */
    FINDING_NOTE
};

/* The estimated sizes of the imported data, in bytes. They err on the high side. */
struct preflight_sizes {
    uint64_t store;     /* the keys and leases in the store, which count towards the quota */
    uint64_t dump;      /* the keys and leases in a raftd snapshot file */
    uint64_t history;   /* all of etcd's revisions as history, regardless of -history-size */
    uint64_t temporary; /* the temporary files of the import */
};

/* The first refusal of each kind, or an empty text. */
struct preflight_refusals {
    struct why certain;   /* FINDING_REFUSED */
    struct why estimated; /* FINDING_TOO_LARGE */
};

struct preflight {
    struct as_etcd *etcd; /* NULL in a rehearsal, which prints nothing */
    struct options options;
    const char *snapshot_path;
    uint64_t snapshot_size;
    struct bbolt snapshot;
    struct path scratch; /* the prefix of temporary files */
    unsigned refusals;
    struct preflight_refusals first_refusals;

    /* The number of etcd's members, or 0 if it is unknown. Set by preflight_check_members. */
    size_t members;
    struct preflight_sizes sizes; /* set by preflight_check_data */
    uint64_t needed_mib;          /* set by preflight_check_space */
};

/* Runs the checks of the data and the disk on a stopped etcd's database, as a member does before
 * it counts for a takeover. */
struct preflight_refusals preflight_rehearse(const struct options *o, const struct etcd_dir *etcd,
                                             uint64_t *needed_mib);

/* Prints one finding as a line on stdout. */
void preflight_report(struct preflight *p, enum finding kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Checks etcd's WAL, and the members that it lists. */
void preflight_check_members(struct preflight *p);
/* Runs the import on the snapshot and discards the result. Returns false if the snapshot cannot be
 * read to its end; p->sizes is then unknown. */
bool preflight_check_data(struct preflight *p);
/* Compares p->sizes with the quota and with the free space, and estimates the pause. */
void preflight_check_space(struct preflight *p);

#endif
