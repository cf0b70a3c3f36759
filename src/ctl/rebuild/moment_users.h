/* moment_users.h -- finds the users, roles and rate limits of a moment: those of the base backup,
 * with the steps (wire/auth/auth_step.h) that the checkpoints have recorded since.
 *
 * Steps can be missing. So the result counts only if it equals the first state that a checkpoint or
 * a step has from the moment on, or if users_gap.h proves it. Only the changed records are kept in
 * memory. */
#ifndef CTL_REBUILD_MOMENT_USERS_H
#define CTL_REBUILD_MOMENT_USERS_H

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/rebuild.h"
#include "wire/dump.h"
#include "wire/reader.h"

struct moment_users {
    bool is_certain;
    struct auth_metadata auth;
    raft_index index; /* of the last step, or of the base backup */
    void *changed;    /* a search tree of the last record of each key that a step has written */
};

/* `base` is the header of the plan's base backup. An unreadable file only leaves the result
 * uncertain, so verify the plan's files first. */
struct moment_users moment_users_find(struct catalogue *c, const struct period *period, struct rebuild_plan plan,
                                      const struct dump_header *base);
/* Returns the oldest format that can hold the moment's records, or 0 if there are none. It consumes
 * the users section of `base`. */
unsigned moment_users_format(const struct moment_users *u, struct reader *base);
/* Encodes the users section, from that of `base` and the changed records. Returns whether it
 * matches u->auth. */
bool moment_users_encode(const struct moment_users *u, struct reader *base, struct dump_encoder *encoder);
void moment_users_clear(struct moment_users *u);

#endif
