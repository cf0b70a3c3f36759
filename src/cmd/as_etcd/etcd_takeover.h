/* etcd_takeover.h -- imports the data directory of a single-member etcd cluster at the first start,
 * and verifies at later starts that etcd has not used that directory since. */
#ifndef CMD_AS_ETCD_ETCD_TAKEOVER_H
#define CMD_AS_ETCD_ETCD_TAKEOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* The file in raftd's data directory that holds a checksum of etcd's files as they were
 * imported. */
#define ETCD_TAKEOVER_FILE "/etcd-checksum"

struct etcd_takeover {
    const char *etcd_dir; /* etcd's data directory (--data-dir) */
    const char *wal_dir;  /* etcd's log directory (--wal-dir), or NULL for the default */
    const char *datadir;  /* raftd's data directory */
    const char *name;     /* the member's name */
    /* The maximum size of the imported history, in bytes. It is 0 if the files may lack writes that
     * clients have seen, so that their watches are cancelled. */
    uint64_t history_size;
    /* True to import even if etcd's cluster has other members (--force-new-cluster). */
    bool ignores_members;
};

/* Imports etcd's files at the first start. At later starts, verifies that they have not changed
 * since the import. Does nothing if there are no such files, and never changes them. Call it at
 * every start, before opening `datadir`. After success, etcd's database stays locked until the
 * process exits. */
int etcd_takeover(const struct etcd_takeover *t, struct why *why);
/* Verifies that etcd's files have not changed since the import, but never imports them. Does
 * nothing unless both those files and `datadir` exist. */
int etcd_takeover_check(const struct etcd_takeover *t, struct why *why);

#endif
