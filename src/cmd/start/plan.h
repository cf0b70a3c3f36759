/* plan.h -- decides what a start does, from facts about the data directory and from the options.
 * This module does no I/O; survey.h gathers the facts.
 *
 * Invalid options refuse a start before it has a plan. Only a start as etcd has steps 1 and 2, and
 * only such a start takes over etcd's files. Under its own name, raftd ignores markers: it serves
 * the directory that it is given, and refuses one that has files but no identity file.
 *
 * STEP 1 chooses the data. etcd's --data-dir has two directories that belong together: `member`,
 * with the marker, and raftd-data, with a copy of the marker's ID (cmd/as_etcd/member_dir.h).
 *
 *     Since the last start, the operator has        Result
 *     -------------------------------------------   ----------------------------------------------
 *     kept the marker and raftd-data, in any place  the data is served
 *     deleted or moved away `member`                the data is set aside; but see A and B
 *     emptied `member`, including the guard         the start is refused; but see A and B
 *     deleted the marker, and left the guard or     the data is set aside
 *       etcd's database
 *     replaced `member` by a restored one of etcd   the data is set aside
 *     replaced either by that of another member     the start is refused
 *     put back an earlier `member` whose data was   the data is set aside, if there is any, and
 *       set aside                                   the earlier data is served
 *     deleted, moved away or emptied raftd-data     the start is refused
 *     deleted both raftd-data and the marker        there is no data
 *
 *  A  The data is served if it has moved since the last start, unless its member was removed. A
 *     directory has moved if it is a copy, is on another file system, or is in another --data-dir.
 *     Renaming --data-dir itself moves nothing.
 *  B  The data is served if it is a lone import, and its member is still alone and not removed. A
 *     lone import was its cluster's only member at the last start, and still had etcd's database.
 *
 * Data without an ID, as from release 0.5.0 or raftd restore, is served whatever `member` has. A
 * refused start moves nothing. If the data is set aside or there is none, the member is reset: it
 * continues as blank, without its keys and users. It therefore imports etcd's database if `member`
 * has one, however old that is. If that database lists other members, it first waits for them
 * (cmd/as_etcd/takeover_rules.h), and serves nothing if they have already taken over with it. The
 * condition data_set_aside reports data that was set aside.
 *
 * STEP 2: --force-new-cluster makes the chosen data the only member of a new cluster, even if it is
 * fenced, removed or an old copy. The flag is ignored if the data is blank, was last started with
 * the flag, has been set aside since its last start, or is restored and still alone.
 *
 * STEP 3 takes the first action of enum start_action that matches the state of the chosen data.
 * Only this step erases anything: a blank directory, a fenced member without writes, a removed
 * member with -join, and an old copy with -rejoin if another member responds (otherwise the start
 * fails). These continue as blank.
 *
 * Carrying out a plan can still fail: on a lock, on a corrupt file or marker, or on an etcd
 * database beside the served data that is not the imported one. The cluster can also refuse a
 * planned join, as it does for a wiped member that is started as etcd under its old name.
 * raftd(8), STARTING, has these rules too. */
#ifndef CMD_START_PLAN_H
#define CMD_START_PLAN_H

#include "store/datadir.h"

/* The facts for step 1. They are all zero unless the server is started as etcd. */
struct start_directory {
    /* The directory `member`. */
    bool has_member;
    bool has_guard;
    bool has_etcd_database;
    uint64_t marker_id;       /* 0 if there is no marker */
    bool marker_has_old_data; /* true if data with that ID was set aside */

    /* raftd's files, in raftd-data or in --data-dir itself. */
    enum start_files {
        FILES_NO_DIRECTORY,
        FILES_EMPTY_DIRECTORY, /* also a dangling link; it may be a volume that is not mounted */
        FILES_ONLY_IDENTITY,   /* an interrupted first start has left no ID, log or store */
        FILES_DATA
    } files;
    uint64_t data_id;         /* 0 if the data has no ID */
    bool is_partly_set_aside; /* true if a crash has interrupted that */
    bool has_unreadable_id;   /* true if the marker or its copy cannot be read */

    /* The remaining facts are needed only if start_member_is_gone. */
    enum start_place { PLACE_MOVED, PLACE_UNMOVED, PLACE_OF_LONE_IMPORT } place;
    bool is_removed;
    bool has_other_members; /* needed only for a lone import */
};

/* The result of step 1. */
struct start_choice {
    enum start_source { SOURCE_NONE, SOURCE_CURRENT, SOURCE_SET_ASIDE } source;
    bool is_stale; /* true if there is data that no longer belongs to `member` */
};

/* The facts for steps 2 and 3, about the data that step 1 has chosen. */
struct start_member {
    bool has_identity;
    enum identity_state state;
    bool was_forced; /* true if it was last started with the flag, or has been set aside since */
    bool is_restored_alone;
    bool has_no_writes; /* true if it is fenced, and its log shows that no client has written */
    bool lacks_auth;    /* true if its data has required credentials, and the options need fewer */
};

struct start_request {
    enum start_peers {
        PEERS_NONE, /* also a list of this server alone */
        PEERS_LIST, /* -cluster, or --initial-cluster */
        PEERS_JOIN  /* -join, or --initial-cluster-state=existing */
    } peers;
    bool is_etcd;
    bool has_rejoin;
    bool has_force_flag;
};

enum start_action {
    /* Step 1 refuses. */
    START_REFUSE_MISSING_DATA,   /* a marker without its data */
    START_REFUSE_FOREIGN_MARKER, /* `member` belongs to other data */
    START_REFUSE_EMPTY_MEMBER,   /* it may be a volume that is not mounted */
    /* The data is not blank. */
    START_REFUSE_OLD_COPY, /* unless it has -rejoin and peers */
    START_REFUSE_REMOVED,  /* unless a blank directory would give START_JOIN; so always as etcd */
    START_REFUSE_NO_AUTH,  /* a member with `lacks_auth` */
    START_RESUME,          /* any other member, whatever its options; fenced, if it has writes */
    /* The data is blank, or there is none. */
    START_TAKE_OVER,     /* etcd's database and no identity file; alone with --force-new-cluster */
    START_JOIN_TAKEOVER, /* etcd's database, without -rejoin: join through etcd's members */
    START_FORM,          /* PEERS_LIST: join their cluster, or the first by address bootstraps it */
    START_REJOIN,        /* PEERS_JOIN and -rejoin: replace the member of the same name */
    START_CLAIM,         /* PEERS_JOIN as etcd: wait for etcdctl member add */
    START_JOIN,          /* PEERS_JOIN */
    START_BOOTSTRAP
};

struct start_plan {
    bool sets_aside;
    bool brings_back;
    bool forces;
    enum start_action action;
};

/* Returns whether the data has an ID, and `member` has no marker, guard or database. */
bool start_member_is_gone(const struct start_directory *d);
/* Step 1 alone. */
struct start_choice start_choose_data(const struct start_directory *d);
/* Step 3 alone, for a directory on which the other steps have been carried out. */
enum start_action start_action_for(const struct start_directory *d, const struct start_member *m,
                                   struct start_request r);
/* All three steps. */
struct start_plan start_plan_for(const struct start_directory *d, const struct start_member *m, struct start_request r);

bool start_lacks_data(enum start_action action); /* true for the refusals of step 1 */
bool start_erases(enum start_action action);

#endif
