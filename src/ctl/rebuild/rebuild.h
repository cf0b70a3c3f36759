/* rebuild.h -- writes a backup of one moment, from a base backup and the change files after it. Its
 * memory does not depend on the number of keys or changes. */
#ifndef CTL_REBUILD_REBUILD_H
#define CTL_REBUILD_REBUILD_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/archive_files/catalogue.h"
#include "wire/dump.h"

struct rebuild_plan {
    size_t base; /* the index of its entry */
    /* The backup has the changes up to this revision, which the base backup's period must reach. */
    uint64_t revision;
    /* Unless it is 0, the users are those of this time, when the keys still had that revision. */
    uint64_t time_ms;
};

struct rebuild_options {
    enum backup_scope scope;
    bool may_guess_leases;
};

struct rebuilt {
    struct archive_point point; /* the last change in the backup, or the base backup */
    uint64_t keys;
    uint64_t guessed_leases; /* leases whose TTL and owner the archive lacks */
};

enum rebuild_end {
    REBUILD_SAVED,
    REBUILD_CORRUPT, /* a file was reported, and its entry in the catalogue is updated */
    REBUILD_LACKS_USERS,
    REBUILD_LACKS_LEASES /* out->guessed_leases has their number */
};
/* Only REBUILD_SAVED changes the file `target`. The function exits on a local error. */
enum rebuild_end rebuild_backup(struct catalogue *c, const struct period *period, struct rebuild_plan plan,
                                struct rebuild_options options, const char *target, struct rebuilt *out);

#endif
