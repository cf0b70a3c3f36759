/* proof.h -- rebuilds the revision of a base backup from the previous one and the changes, and
 * compares the two. Only the sorted keys of the changes go to temporary files, in dir_temporary.
 *
 * The proof covers the keys, their attributes, and the leases that keys use. It omits what watches
 * do not report: the users, and the start of a TTL. */
#ifndef CTL_REBUILD_PROOF_H
#define CTL_REBUILD_PROOF_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "ctl/archive_files/catalogue.h"

/* The archiver adds this to the name of a corrupt file. */
#define PROOF_CORRUPT_SUFFIX ".corrupt"

enum proof_outcome {
    PROOF_EQUAL,
    PROOF_DIFFERENT,
    /* The only difference is that the changes lack leases which are still in use at the end of the
     * period. If the watch was lagging there, later changes may show that they had ended. */
    PROOF_LACKS_LEASES,
    PROOF_UNREADABLE /* a file is corrupt or gone; it was reported, and its entry updated */
};

struct proof {
    enum proof_outcome outcome;
    struct why difference; /* names the base backup and the first difference, but no value */
    /* Leases that the changes lack, but that may have ended before the watch reported their keys.
     * They are no difference. */
    uint64_t ended_leases;
};

/* Returns the moment of a base backup. Its revision is the one by which all messages name it. */
static inline struct archive_point proof_point_of(const struct archive_name *base)
{
    return (struct archive_point){base->first, base->last.time_ms};
}

/* Finds the last usable base backup of the same series before the entry `base`. */
bool proof_find_previous(const struct catalogue *c, size_t base, size_t *previous);
/* Returns whether a change file in the series of `base` leads to `revision`, or further. */
bool proof_changes_reach(const struct catalogue *c, const struct archive_name *base, uint64_t revision);
/* `base` is the entry of a usable base backup of the period, but not of its first one. The function
 * exits on a local error. */
struct proof proof_compare(struct catalogue *c, const struct period *p, size_t base);
/* Returns whether a file was removed after the directory was read, as an expired one is. */
bool proof_file_is_gone(const struct catalogue *c, size_t entry);

#endif
