/* users_gap.h -- proves that the users have not changed in a part of an archive that has no steps,
 * such as all that releases before 0.10.0 have recorded. There are two ways:
 *
 * - A change of users takes a log entry, so there was none if every entry has changed keys.
 * - The auth revision of the next base backup counts the changes, and each record in it has the
 *   index of one. If all of them are found after the moment, none precedes it.
 *
 * An archive that has said nothing about users needs no proof, unless a change names a user. */
#ifndef CTL_REBUILD_USERS_GAP_H
#define CTL_REBUILD_USERS_GAP_H

#include <stddef.h>

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/rebuild.h"
#include "wire/metadata.h"

struct users_gap {
    struct rebuild_plan plan;
    struct auth_metadata auth; /* the users are known to be these at the index `known` */
    raft_index known;
    raft_index last;   /* no later entry precedes the moment */
    size_t later_base; /* the entry of the first one after the moment, or the number of entries */
    bool is_silent;    /* neither the base backup nor a later file has users */
    bool is_open;      /* the base backup required no credentials */
};

bool users_gap_has_no_change(struct catalogue *c, struct users_gap gap);

/* A base backup has the keys of several revisions, but only the users of the last one. If those
 * differ at plan->revision, this selects an earlier base backup. Returns false if there is none. */
bool users_gap_choose_base(struct catalogue *c, const struct period *p, struct rebuild_plan *plan);

#endif
