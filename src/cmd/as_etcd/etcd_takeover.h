/* etcd_takeover.h -- takes over etcd's data directory at the first start, and verifies at later
 * starts that etcd has not used that directory since. The only member of a cluster imports its
 * directory at once. takeover_rules.h describes the takeover of a larger cluster. */
#ifndef CMD_AS_ETCD_ETCD_TAKEOVER_H
#define CMD_AS_ETCD_ETCD_TAKEOVER_H

#include "base/options.h"
#include "cmd/start/plan.h"

/* The file in raftd's data directory that holds a checksum of etcd's files as they were
 * imported. */
#define ETCD_TAKEOVER_FILE "/etcd-checksum"

struct etcd_takeover {
    const char *wal_dir; /* etcd's log directory (--wal-dir), or NULL for the default */
    const char *datadir; /* raftd's data directory */
    /* Only a takeover changes options after parsing, because etcd's log has the addresses: `peer`,
     * and `join`, which then points to this buffer of OPTIONS_JOIN_MAX bytes. */
    struct options *options;
    char *join;
};

/* Creates `datadir` at the first start, which may wait for other members until a signal ends it
 * with ERR_STOPPED. At later starts, verifies that etcd's files have not changed since then. Does
 * nothing if there are no such files, and never changes them. Call it at every start, before
 * opening `datadir`. After success, etcd's database stays locked until the process exits.
 * With -check, it only verifies. */
int etcd_takeover(const struct etcd_takeover *t, enum start_action action, struct why *why);

#endif
