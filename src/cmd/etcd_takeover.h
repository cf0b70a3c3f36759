/* etcd_takeover.h -- handles a data directory that contains etcd's own files. */
#ifndef CMD_ETCD_TAKEOVER_H
#define CMD_ETCD_TAKEOVER_H

#include "base/err.h"

struct etcd_takeover {
    const char *etcd_dir, *wal_dir; /* wal_dir NULL: the default */
    const char *datadir, *name;
};

/* ERR_EXISTS if the directory contains etcd's data. */
int etcd_takeover(const struct etcd_takeover *t, struct why *why);

#endif
