/* etcd_takeover.h -- imports the data directory of a single-member etcd cluster at the first start,
 * and verifies at later starts that etcd has not used that directory since. */
#ifndef CMD_AS_ETCD_ETCD_TAKEOVER_H
#define CMD_AS_ETCD_ETCD_TAKEOVER_H

#include <stdbool.h>

#include "base/err.h"

/* The file in an imported data directory that holds the checksum of etcd's files. */
#define ETCD_TAKEOVER_FILE "/etcd-checksum"

struct etcd_takeover {
    const char *etcd_dir; /* --data-dir */
    const char *wal_dir;  /* --wal-dir, or NULL for the default */
    const char *datadir;  /* raftd's data directory */
    const char *name;     /* the member's name */
    bool ignores_members; /* --force-new-cluster: etcd's cluster may have other members */
};

/* Imports or verifies etcd's files, if there are any, and never changes them. Call it at every
 * start, before opening `datadir`. After success, etcd's database stays locked until the process
 * exits. */
int etcd_takeover(const struct etcd_takeover *t, struct why *why);
/* Only verifies etcd's files, if both they and `datadir` exist. */
int etcd_takeover_check(const struct etcd_takeover *t, struct why *why);

#endif
