/* rebuild.h -- writes a backup of one moment, from a base backup and the change files after it. Its
 * memory does not depend on the number of keys or changes. */
#ifndef CTL_REBUILD_REBUILD_H
#define CTL_REBUILD_REBUILD_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/archive_files/catalogue.h"

struct rebuild_plan {
    size_t base; /* the index of its entry */
    /* The backup has the changes up to this revision, which the base backup's period must reach. */
    uint64_t revision;
};

struct rebuilt {
    struct archive_point point; /* the last change in the backup, or the base backup */
    uint64_t keys;
    uint64_t guessed_leases; /* leases whose TTL and owner the archive lacks */
};

/* Writes the file `target`. If it meets a corrupt file, it reports that, updates the file's entry
 * in the catalogue, and returns false without changing `target`. It exits on a local error. */
bool rebuild_backup(struct catalogue *c, struct rebuild_plan plan, const char *target, struct rebuilt *out);

#endif
