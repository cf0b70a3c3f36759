/* etcd_release.h -- the etcd releases that raftd can report (-etcd-version). Clients use the
 * version to decide which calls to make, and they parse it, so it is always numeric. */
#ifndef BASE_ETCD_RELEASE_H
#define BASE_ETCD_RELEASE_H

/* The etcd release series that a server can report, in ascending order. */
enum etcd_series { ETCD_3_5, ETCD_3_6 };

struct etcd_release {
    const char *series;  /* as in the option and in the metric etcd_cluster_version */
    const char *server;  /* the version of a member */
    const char *cluster; /* the cluster version in /version */
    const char *storage; /* the storage version; empty before 3.6 */
};

const struct etcd_release *etcd_release_of(enum etcd_series series);
/* Finds the series that `text` names, such as "3.6". Returns false if there is none. */
bool etcd_release_parse_series(const char *text, enum etcd_series *out);

#endif
