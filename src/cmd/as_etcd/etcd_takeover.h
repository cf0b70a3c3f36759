/* etcd_takeover.h -- takes over etcd's data directory at the first start, and verifies at later
 * starts that etcd has not used that directory since. The only member of a cluster imports its
 * directory at once. takeover_rules.h describes the takeover of a larger cluster. */
#ifndef CMD_AS_ETCD_ETCD_TAKEOVER_H
#define CMD_AS_ETCD_ETCD_TAKEOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/options.h"

/* The file in raftd's data directory that holds a checksum of etcd's files as they were
 * imported. */
#define ETCD_TAKEOVER_FILE "/etcd-checksum"

struct etcd_takeover {
    const char *etcd_dir; /* etcd's data directory (--data-dir) */
    const char *wal_dir;  /* etcd's log directory (--wal-dir), or NULL for the default */
    const char *datadir;  /* raftd's data directory */
    /* The server's options. If the member must join a cluster, the takeover writes the peer
     * addresses to `join`, which has OPTIONS_JOIN_MAX bytes, and points options->join there. */
    struct options *options;
    char *join;
    /* The maximum size of the imported history, in bytes. It is 0 if the files may lack writes that
     * clients have seen, so that their watches are cancelled. */
    uint64_t history_size;
    /* True to import alone, without etcd's other members (--force-new-cluster). */
    bool ignores_members;
};

/* Creates `datadir` at the first start, which may wait for other members until a signal ends it
 * with ERR_STOPPED. At later starts, verifies that etcd's files have not changed since then. Does
 * nothing if there are no such files, and never changes them. Call it at every start, before
 * opening `datadir`. After success, etcd's database stays locked until the process exits. */
int etcd_takeover(const struct etcd_takeover *t, struct why *why);
/* Verifies that etcd's files have not changed since the import, but never imports them. Does
 * nothing unless both those files and `datadir` exist. */
int etcd_takeover_check(const struct etcd_takeover *t, struct why *why);

#endif
