/* restore.h -- the part of raftd restore that is also used to take over etcd's data directory. */
#ifndef CMD_OFFLINE_RESTORE_H
#define CMD_OFFLINE_RESTORE_H

#include "store/datadir.h"
#include "wire/reader.h"

/* Fills a directory from datadir_create with a new single-member cluster. The dump's header must
 * have been read. `name` may be NULL. *why describes all errors except the reader's. */
int restore_dump(struct reader *dump, struct datadir *datadir, const char *name, struct why *why);

#endif
