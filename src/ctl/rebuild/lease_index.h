/* lease_index.h -- collects what a rebuild learns about leases, on disk, and yields those that the
 * backup's keys are attached to. Watches do not report leases as such, so a lease without keys
 * cannot be told from one that has ended, and is left out.
 *
 * The errors are those of sorter.h. */
#ifndef CTL_REBUILD_LEASE_INDEX_H
#define CTL_REBUILD_LEASE_INDEX_H

#include <stdint.h>

#include "base/err.h"
#include "etcd_files/sorter.h"
#include "wire/changes.h"
#include "wire/limits.h"
#include "wire/record.h"

struct lease_index {
    struct sorter *notes;
    /* The last notes, which consecutive keys often repeat. */
    uint64_t granted_id, granted_revision, used_id;

    /* The result of lease_index_next. Its revision is 0 if no change has described the lease. */
    struct record lease;
    uint8_t key[RECORD_LEASE_KEY_SIZE];
    uint8_t owner[ORIGIN_TEXT_MAX];
};

enum err lease_index_open(struct lease_index *x, const char *scratch);
void lease_index_close(struct lease_index *x);

/* These functions ignore the id 0, and an unknown grant. Add the grants in the order of changes. */
enum err lease_index_add_grant(struct lease_index *x, uint64_t id, const struct lease_grant *grant);
enum err lease_index_add_use(struct lease_index *x, uint64_t id);

/* Call it after the last addition. */
enum err lease_index_rewind(struct lease_index *x);
/* Sets x->lease to the next used lease in the order of a dump, with its last grant. Returns
 * ERR_NOT_FOUND at the end. */
enum err lease_index_next(struct lease_index *x);

#endif
