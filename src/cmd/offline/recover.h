/* recover.h -- the part of raftd recover that also carries out etcd's --force-new-cluster. */
#ifndef CMD_OFFLINE_RECOVER_H
#define CMD_OFFLINE_RECOVER_H

#include <stdbool.h>

#include "base/err.h"

/* Makes a stopped member the only member of a new cluster, like "raftd recover -force-new-cluster
 * DATADIR", but logs the result instead of printing it. The call can be repeated after a crash. */
int recover_force_new_cluster(const char *datadir, struct why *why);
/* Returns whether a restore created this stopped member, and no other member has ever been added.
 * Returns false if the files cannot be read. Changes nothing. */
bool recover_is_restored_alone(const char *datadir);

#endif
