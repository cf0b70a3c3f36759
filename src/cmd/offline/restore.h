/* restore.h -- the part of raftd restore that is also used to take over etcd's data directory. */
#ifndef CMD_OFFLINE_RESTORE_H
#define CMD_OFFLINE_RESTORE_H

#include "base/err.h"
#include "store/datadir.h"
#include "wire/reader.h"

/* Restores a backup into a new, empty data directory (datadir_create), as a new cluster. The
 * backup's header must already have been read from `dump`. The first of `members` is this member,
 * and any others must be unstarted learners. If reading the backup fails, the error is in `dump`.
 * *why describes all other errors. */
enum err restore_dump(struct reader *dump, struct datadir *datadir, const struct members *members, struct why *why);

#endif
