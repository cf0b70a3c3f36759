/* member_dir.h -- ties raftd's data to the directory `member` of --data-dir, which installers test
 * for, delete to reset a member, or replace with a restored one.
 *
 *     member/snap/raftd-marker        the marker, which contains a random ID
 *     member/snap/.touch/             the guard, an empty directory that keeps etcd from starting
 *     raftd-data/                     raftd's data
 *     raftd-data/scratch.etcd-marker  the ID of the marker that this data belongs to
 *     raftd-data.old-ID/              data that was set aside because its marker was gone
 *
 * etcd tests whether member/snap is writable by writing the file .touch, so it exits on the guard
 * before it changes anything. Data without an ID does not depend on `member`, as in release 0.5.0.
 * After `raftd restore`, raftd's files may be in --data-dir itself instead of in raftd-data. */
#ifndef CMD_AS_ETCD_MEMBER_DIR_H
#define CMD_AS_ETCD_MEMBER_DIR_H

#include <stdbool.h>

#include "store/disk/file.h"

#define MEMBER_DIR_DATA "/raftd-data"
/* If raftd's data directory contains this file, --force-new-cluster has no effect: the last start
 * had that flag, or the data has been set aside since then. */
#define MEMBER_DIR_FORCED "/etcd-forced"

/* The state of a --data-dir, and what a start does with it. */
struct member_dir {
    struct path top;     /* --data-dir */
    struct path current; /* the location of raftd's files before the start */
    struct path datadir; /* and after it */
    /* The location, before the start, of the data that will be served; "": there is none. */
    struct path source;
    uint64_t marker_id, data_id; /* 0: none */
    bool is_stale;               /* the data in `current` has lost its marker */
    bool brings_back;            /* `source` was set aside, and its marker is back */
};

/* Fills *m even on failure, which means that raftd must not start. Changes nothing. */
int member_dir_inspect(struct member_dir *m, const char *top, struct why *why);
/* Sets stale data aside, and moves `source` to `datadir`. Returns ERR_LOCKED if a member is running
 * on the stale data. The next start completes an interrupted call. */
int member_dir_arrange(const struct member_dir *m, struct why *why);
/* Creates the marker for data that no member has served yet, and ties data without an ID to an
 * existing marker. Creates the guard if a marker lacks it. Creates `datadir` if it is missing, so
 * call it after any import. */
int member_dir_mark(const struct member_dir *m, struct why *why);

/* Returns raftd's data directory if `path` is a --data-dir that contains one, and otherwise `path`.
 * If that data has lost its marker, describes the repair in *warning, which may be NULL. */
struct path member_dir_find_data(const char *path, struct why *warning);
/* Returns the marker that must stay in place while `datadir` is served, or "". */
struct path member_dir_required_marker(const char *top, const char *datadir);
/* Describes the data that was set aside, for the operator. The text is empty if there is none. */
struct why member_dir_describe_old(const char *top);

#endif
