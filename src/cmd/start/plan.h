/* plan.h -- decides what a start does, from the data directory and the options alone.
 *
 * Steps 1 and 2 apply only to a start as etcd. In step 3, the first matching action applies.
 *
 *  1. Choose the data by the marker, a file with an ID in etcd's directory `member`
 *     (cmd/as_etcd/member_dir.h). Data is stale, and is set aside, if its marker was deleted or
 *     replaced. A missing `member` does not count as that if the data was copied or moved since its
 *     last start and was not removed, or if `member` had etcd's database and the member is alone.
 *     Data without an ID, as from release 0.5.0 or raftd restore, is never stale. Unless there is
 *     current data, data that was set aside is brought back when its marker is back. If that leaves
 *     no data, a marker or an empty `member` refuses the start before anything is moved, except
 *     for a marker that was left behind: it has stayed in place while raftd-data was moved away.
 *  2. --force-new-cluster makes the chosen data the only member of a new cluster, even if it is
 *     fenced, removed or an old copy. The flag is ignored if the data is blank, was last started
 *     with the flag, has been set aside since its last start, or is restored and still alone.
 *  3. Act on the state of that data (enum identity_standing). No data counts as blank.
 *
 * Only step 3 erases anything: a blank directory, a fenced member without writes, a removed member
 * with -join, and an old copy with -rejoin if another member responds (otherwise the start fails).
 * These continue as blank.
 *
 * Carrying out a plan can still fail, for example on a lock, a corrupt file, or an etcd database
 * beside raftd's data that is not the imported one. raftd(8), STARTING, has these rules too. */
#ifndef CMD_START_PLAN_H
#define CMD_START_PLAN_H

#include "store/datadir.h"

struct start_disk {
    /* raftd's files in --data-dir. DATA_BEGUN has an identity file, but no ID, log or store. */
    enum start_data { DATA_NONE, DATA_BEGUN, DATA_CURRENT, DATA_STALE } data;
    enum start_marker { MARKER_NONE, MARKER_PRESENT, MARKER_LEFT_BEHIND, MARKER_OF_DATA_SET_ASIDE } marker;
    /* The directory `member`. It counts as missing if it has raftd's guard but no database. */
    enum start_etcd { ETCD_MISSING, ETCD_EMPTY, ETCD_DATABASE } etcd;
    /* The remaining fields describe the data that step 1 chooses. */
    bool has_identity;
    enum identity_standing standing;
    bool was_forced, is_restored_alone;
    bool has_no_writes; /* it is fenced, and its log shows that no client has written */
    bool lacks_auth;    /* its backup needs credentials, and the options need fewer */
};

struct start_request {
    enum start_peers {
        PEERS_NONE, /* also a list of this server alone */
        PEERS_LIST, /* -cluster, or --initial-cluster */
        PEERS_JOIN  /* -join, or --initial-cluster-state=existing */
    } peers;
    bool is_etcd, has_rejoin, has_force_flag;
};

enum start_action {
    /* Step 1 has found no data. */
    START_REFUSE_MISSING_DATA,   /* MARKER_PRESENT alone, even beside etcd's database */
    START_REFUSE_FOREIGN_MARKER, /* a marker beside stale data */
    START_REFUSE_EMPTY_MEMBER,   /* ETCD_EMPTY, which may be a volume that is not mounted */
    /* The data is not blank. */
    START_REFUSE_OLD_COPY, /* unless it has -rejoin and peers */
    START_REFUSE_REMOVED,  /* unless a blank directory would give START_JOIN */
    START_REFUSE_NO_AUTH,  /* a member with `lacks_auth` */
    START_RESUME,          /* any other member, whatever its options; fenced, if it has writes */
    /* The data is blank. */
    START_TAKE_OVER,     /* etcd's database and no identity file; alone with --force-new-cluster */
    START_JOIN_TAKEOVER, /* etcd's database, without -rejoin: join through etcd's members */
    START_FORM,          /* PEERS_LIST: join their cluster, or the first by address bootstraps it */
    START_REJOIN,        /* PEERS_JOIN and -rejoin: replace the member of the same name */
    START_CLAIM,         /* PEERS_JOIN as etcd: wait for etcdctl member add */
    START_JOIN,          /* PEERS_JOIN */
    START_BOOTSTRAP
};

struct start_plan {
    bool sets_aside, brings_back, forces, erases;
    enum start_action action;
};

bool start_brings_back(const struct start_disk *d);
bool start_has_data(const struct start_disk *d); /* after step 1 */
bool start_lacks_data(enum start_action action); /* true for the refusals of step 1 */
struct start_plan start_plan_for(const struct start_disk *d, struct start_request r);

#endif
