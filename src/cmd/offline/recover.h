/* recover.h -- the part of raftd recover that also carries out etcd's --force-new-cluster. */
#ifndef CMD_OFFLINE_RECOVER_H
#define CMD_OFFLINE_RECOVER_H

#include "base/err.h"
#include "store/datadir.h"

/* Makes a stopped member the only member of a new cluster, like "raftd recover -force-new-cluster
 * DATADIR", but logs the result instead of printing it. The call can be repeated after a crash. */
enum err recover_force_new_cluster(const char *datadir, struct why *why);

struct member_counts {
    unsigned current, removed;
};
/* Counts the members in the latest configuration of `d`, and changes no file. Both counts are 0 if
 * it cannot be read. */
struct member_counts recover_count_members(struct datadir *d);

#endif
