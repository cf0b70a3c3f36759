/* recover.h -- the part of raftd recover that also carries out etcd's --force-new-cluster. */
#ifndef CMD_OFFLINE_RECOVER_H
#define CMD_OFFLINE_RECOVER_H

#include <stdbool.h>

#include "store/datadir.h"

/* Makes a stopped member the only member of a new cluster, like "raftd recover -force-new-cluster
 * DATADIR", but logs the result instead of printing it. The call can be repeated after a crash. */
int recover_force_new_cluster(const char *datadir, struct why *why);
/* Returns whether the files show that no other member has ever been added. Changes nothing. */
bool recover_is_alone(struct datadir *d);

#endif
