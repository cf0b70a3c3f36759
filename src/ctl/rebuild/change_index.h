/* change_index.h -- the changes between a base backup and a moment, sorted by key, of which it
 * yields the last one for each key. Only the keys and the locations of their lines are sorted, on
 * disk.
 *
 * A function that finds a corrupt file reports it, and updates its entry in the catalogue. Errors
 * of the temporary files end the process. */
#ifndef CTL_REBUILD_CHANGE_INDEX_H
#define CTL_REBUILD_CHANGE_INDEX_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/io/progress.h"
#include "ctl/rebuild/lease_index.h"
#include "ctl/rebuild/rebuild.h"
#include "etcd_files/sorter.h"

struct change_index {
    struct catalogue *catalogue;
    const char *scratch; /* the path prefix of temporary files */
    struct sorter *locations;
    struct lease_index *leases;
    bool is_corrupt;
    /* The last change that was added, or the base backup's revision and time. */
    struct archive_point last;

    /* While changes are added: */
    struct rebuild_plan plan;
    uint64_t position; /* changes up to this revision are in the index or the base backup */
    bool has_reached_limit;
    struct progress progress;

    /* While they are read: the file that was used last, and the current change. */
    size_t open_entry;
    int fd;
    struct bytes text;
    struct change_line change;
};

/* Reads and verifies the change files, and passes the grants in them to `leases`. */
void change_index_build(struct change_index *x, struct catalogue *c, struct rebuild_plan plan,
                        struct lease_index *leases, const char *scratch);
/* Sets x->change to the last change of the next key. Returns false at the end, or if
 * x->is_corrupt is set. */
bool change_index_next(struct change_index *x);
void change_index_clear(struct change_index *x);

#endif
