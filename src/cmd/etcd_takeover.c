#include "cmd/etcd_takeover.h"

#include <unistd.h>

#include "store/disk/file.h"

int etcd_takeover(const struct etcd_takeover *t, struct why *why)
{
    if (access(path_add(t->etcd_dir, "/member").text, F_OK) != 0)
        return 0;
    return why_set(why, ERR_EXISTS, "%s contains etcd's data: see raftd-etcd(7), MIGRATING FROM ETCD", t->etcd_dir);
}
