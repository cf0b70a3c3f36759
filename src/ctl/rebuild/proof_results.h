/* proof_results.h -- what the archiver's proofs have found, and the file archive.proven, which
 * keeps that for the next archiver and for rebuilds. */
#ifndef CTL_REBUILD_PROOF_RESULTS_H
#define CTL_REBUILD_PROOF_RESULTS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/rebuild.h"

/* The changes after the revision `since` do not lead to `base`. */
struct disproved_range {
    struct archive_name base;
    uint64_t since;
};

/* A name of all zeros means that there is no such result. The times are by the wall clock. */
struct proof_results {
    /* The base backup of the last proof that came to a result, the time of that result, and the
     * modification time of the file. */
    struct archive_name checked;
    uint64_t checked_ms, modified_ns;
    /* The base backup of the last successful comparison, and when it was last confirmed. */
    struct archive_name proven;
    uint64_t proof_ms;
    /* The file of the last disproof, and whether a comparison has succeeded since. */
    struct archive_name disproved;
    bool is_disproof_superseded;

    struct disproved_range *ranges;
    size_t range_count;
    bool is_unreadable; /* the file exists, so it may have any result */
};

/* Initializes *r. A missing file or an invalid line gives no result. */
void proof_results_load(struct proof_results *r, const char *directory);
/* Leaves out the ranges that have expired from `c`. */
enum err proof_results_save(const struct proof_results *r, const struct catalogue *c);
void proof_results_clear(struct proof_results *r);

/* It replaces an earlier range of the same base backup. */
void proof_results_add_range(struct proof_results *r, struct disproved_range range);
void proof_results_remove_range(struct proof_results *r, const struct archive_name *base);

/* Prints a warning for each disproved range of the archive from which `plan` needs changes, or
 * if the results cannot be read. Returns whether it has printed one. */
bool proof_results_warn(const struct catalogue *c, struct rebuild_plan plan);

#endif
