/* merge.h -- yields the keys and leases of one moment, in the order of a dump, from a base backup
 * and the change files after it. Its memory does not depend on the number of keys or changes.
 *
 * A function that meets a corrupt file reports it, and updates its entry in the catalogue. */
#ifndef CTL_REBUILD_MERGE_H
#define CTL_REBUILD_MERGE_H

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/change_index.h"
#include "ctl/rebuild/lease_index.h"
#include "ctl/rebuild/rebuild.h"
#include "wire/record.h"

struct merge_sink {
    /* The record is valid during the call. Do not trust it until merge_run has succeeded. */
    void (*take)(void *context, const struct record *r);
    void *context;
};

struct merge {
    struct base_file base; /* its users can be read before merge_run */
    struct change_index changes;
    struct lease_index leases;
    struct merge_sink sink;
    bool is_guess; /* the sink is being given a lease whose TTL and owner the archive lacks */
    int scratch_errno;
    struct rebuilt result;
};

/* Sorts the changes in temporary files, whose paths begin with `scratch`. Returns NULL if a file is
 * corrupt. It exits on a local error. */
struct merge *merge_open(struct catalogue *c, struct rebuild_plan plan, const char *scratch);

enum merge_end {
    MERGE_WHOLE,
    MERGE_CORRUPT,
    MERGE_SCRATCH_FAILED /* errno has the error of a temporary file */
};
enum merge_end merge_run(struct merge *m, struct merge_sink sink);
void merge_close(struct merge *m);

#endif
