/* change_index.h -- the changes between a base backup and a moment, sorted by key, of which it
 * yields the last one for each key. Only the keys and the locations of their lines are sorted, on
 * disk.
 *
 * change_walk.h describes what happens if a file is corrupt. Errors of the temporary files end the
 * process. */
#ifndef CTL_REBUILD_CHANGE_INDEX_H
#define CTL_REBUILD_CHANGE_INDEX_H

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/change_walk.h"
#include "ctl/rebuild/lease_index.h"
#include "ctl/rebuild/rebuild.h"
#include "etcd_files/sorter.h"

struct change_index {
    struct change_walk walk;
    const char *scratch; /* the path prefix of temporary files */
    struct sorter *locations;
    struct lease_index *leases;
    /* The last change that was added, or the base backup's revision and time. */
    struct archive_point last;
};

/* Reads and verifies the change files, and passes the grants in them to `leases`. */
void change_index_build(struct change_index *x, struct catalogue *c, struct rebuild_plan plan,
                        struct lease_index *leases, const char *scratch);
/* Sets x->walk.change to the last change of the next key. Returns false at the end, or if
 * x->walk.is_corrupt is set. */
bool change_index_next(struct change_index *x);
void change_index_clear(struct change_index *x);

#endif
