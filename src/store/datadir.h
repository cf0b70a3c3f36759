/* datadir.h -- the data directory: its files, its lock, and the identity of the member.
 *
 *     DATADIR/          mode 0700, created with its parents
 *       raftd           text: format, cluster, id, name, joined, removed (replaced atomically)
 *       lock            process id, host and port of the owner
 *       ballast         reserved space for the log and store on a full disk (ballast.h)
 *       log/            LMDB environment of the log (log_store.h)
 *       log.applied     the last applied entry, which the store may lack (log_store.h)
 *       kv/             LMDB environment of the key-value store (kv_store.h)
 *       kv.doubt        why the store must not be read, until it is replaced or repaired
 *       kv.damaged/     an unreadable store, kept until it is replaced or repaired
 *       dump, dump.new  a snapshot to be sent, and one being written (dump_file.h)
 *       kv.next/        the store being loaded from a snapshot (env.h)
 *       log.next/       the log being copied for an erasure
 *       erased          text: the revision up to which old values are erased from these files
 *       scratch.XXXXXX  a temporary file for a backup or a restore, until it is unlinked
 *       incoming        a snapshot being received; the transfer resumes after a restart
 *       etcd-checksum   checksum of the imported etcd files (cmd/as_etcd/etcd_takeover.c)
 *       etcd-forced     the last start had --force-new-cluster (cmd/as_etcd/as_etcd.c)
 *       etcd-peer       the advertised and the recorded peer address (cmd/as_etcd/peer_file.h)
 *       etcd-reset      this directory replaces a missing one (cmd/as_etcd/member_dir.h)
 *       scratch.etcd-marker  ties this data to etcd's directory (see DATADIR_MARKER_ID)
 *       recover-TIME/   copy of what raftd recover changed; never removed by raftd
 *
 * Startup removes dump, dump.new, *.next and scratch.XXXXXX. The process that owns the directory
 * holds one flock on the file "lock", and another on DATADIR itself. The second lock survives if
 * the file "lock" is deleted, since a directory cannot be removed while it has files. Directories
 * are synced after each file that is created or renamed in them, and so is the parent of a new
 * DATADIR. Startup repeats these syncs, in case a killed process did not complete them. */
#ifndef STORE_DATADIR_H
#define STORE_DATADIR_H

#include "base/err.h"
#include "raft/raft.h"
#include "wire/auth/auth.h"
#include "wire/members.h"

#define DATADIR_FORMAT 1
/* The file with a copy of the ID of the marker in etcd's directory (cmd/as_etcd/member_dir.h).
 * It is named like a temporary file so that a downgrade from 0.6.0 to 0.5.0 removed it. */
#define DATADIR_MARKER_ID "scratch.etcd-marker"

struct identity {
    uint64_t cluster; /* the cluster's id; 0: not in a cluster yet */
    /* The member's id. It is random, below 2^53, and never reused: a member with a wiped DATADIR is
     * a new member. */
    raft_id id;
    char name[MEMBER_NAME_MAX];
    /* The index of the configuration entry that added this member, or 0 if it is not a member. */
    raft_index joined;
    bool removed; /* true if the member was removed; it must never start again with this id */
    /* True if DATADIR is an outdated copy, which lacks data that the member has acknowledged.
     * `removed` is set as well, because earlier releases check only that field. */
    bool is_old_copy;
    bool is_restored; /* true if a restore or an import founded the cluster with this member */
    /* The authentication mode with which this member has run, or that of the backup from which it
     * was restored. The member refuses to start with options that require weaker credentials. The
     * field is AUTH_MODE_NONE while the store enables authentication. */
    enum auth_mode required_auth;
    /* True if this member was started empty at an address where another cluster still expects one
     * of its own members. A fenced member serves no keys (server/state/split_brain.h). */
    bool is_fenced;
    /* The number of members that the cluster needs while this member is forming it, or 0. */
    unsigned bootstrap_size;
    /* True if this blank server has found that its cluster exists. It has then lost its data, and
     * an absent member may have the only copy, so a majority does not suffice for a bootstrap. */
    bool has_seen_cluster;
    /* True if this member has imported the data of an etcd cluster, and a majority of that
     * cluster's voters have yet to receive the data. */
    bool is_taking_over;
    /* True if the cluster's data came from etcd, which raises the quota (options.h). Servers that
     * join inherit the flag. */
    bool has_etcd_data;
};

/* The states that these fields encode. Each transition is the function datadir_record_NAME.
 *
 *              bootstrap of a list              formed
 *     BLANK ------------------------> FORMING ---------> MEMBER <--- recovery, from any state
 *       |                                                 ^
 *       +--- bootstrap alone, join -----------------------+
 *
 *     FORMING, MEMBER          --- fence ---> FENCED
 *     FORMING, MEMBER, FENCED  --- removal ---> REMOVED,   --- old_copy ---> OLD_COPY
 *
 * datadir_wipe leads back to BLANK. A restore or an import creates a directory as MEMBER, or as
 * FORMING if other members of etcd's cluster have yet to receive the data. */
enum identity_state {
    IDENTITY_BLANK,
    IDENTITY_FORMING,
    IDENTITY_MEMBER,
    IDENTITY_FENCED,
    IDENTITY_REMOVED,
    IDENTITY_OLD_COPY
};
enum identity_state identity_state(const struct identity *i);

struct datadir;

/* Creates the directory if needed, locks it and reads the identity. `owner` describes this server
 * in the lock file. A new directory has id 0, cluster 0 and an empty name. On ERR_LOCKED, *why
 * names the process that holds the lock, if it is known. ERR_FORMAT means that the directory
 * contains unrelated files, or has a newer format, in which case *why gives both format numbers.
 * The other errors are ERR_PERMISSION, ERR_NO_SPACE and ERR_IO. */
enum err datadir_open(const char *path, const char *owner, struct datadir **out, struct why *why);
/* Opens a directory like datadir_open, for the caller to fill. Returns ERR_EXISTS unless the
 * directory is missing or empty. The directory has no identity until the caller calls datadir_save.
 * raftd refuses to start from a log or store without an identity, so it never starts from a
 * directory that a crash has left half-filled. */
enum err datadir_create(const char *path, const char *owner, struct datadir **out, struct why *why);
/* Opens the directory read-only: it creates and removes nothing, and completes no interrupted
 * operation. Returns ERR_CORRUPT or ERR_FORMAT if the identity is unusable, ERR_NOT_FOUND if there
 * is no data directory, and ERR_LOCKED as for datadir_open. */
enum err datadir_open_read_only(const char *path, struct datadir **out, struct why *why);
/* Returns ERR_FORMAT if the directory has no identity file, but contains files other than those
 * that raftd creates before it writes the identity. */
enum err datadir_check_foreign(const char *path, struct why *why);
/* Returns whether raftd creates a file or directory of this name in a data directory. */
bool datadir_owns_name(const char *name);
/* Removes everything that was created since datadir_create, as far as possible, and closes `d`. */
void datadir_discard(struct datadir *d);
void datadir_close(struct datadir *d); /* releases the lock; `d` may be NULL */

const struct identity *datadir_identity(const struct datadir *d);
enum datadir_path {
    DATADIR_LOG,
    DATADIR_KV,
    DATADIR_BALLAST,
    DATADIR_DUMP,
    DATADIR_DUMP_FRESH,
    DATADIR_INCOMING,
    DATADIR_APPLIED,
    DATADIR_ERASED,
    DATADIR_SCRATCH, /* the prefix of the names of temporary files */
    DATADIR_IDENTITY,
    DATADIR_IDENTITY_FRESH,
    DATADIR_LOCK
};
#define DATADIR_PATHS (DATADIR_LOCK + 1)
const char *datadir_path(const struct datadir *d, enum datadir_path which);

/* Returns ERR_CORRUPT if the directory belongs to a member but has no log. With an empty log, the
 * member could vote twice in a term, and would have forgotten entries that it acknowledged [paper
 * 5.1, figure 2: persistent state]. Call it before log_store_open, which creates a missing log. */
enum err datadir_check_log(const struct datadir *d, struct why *why);
/* Makes datadir_check_files also check that the file `path` stays in place. That file is the marker
 * in etcd's directory (see DATADIR_MARKER_ID). An empty `path` adds no check. */
void datadir_require_marker(struct datadir *d, const char *path);
/* Checks that the files of a running member are still in place. Call it several times a second, on
 * the thread that opened the directory, with the results of kv_store_is_replaced and
 * log_store_is_replaced. Returns ERR_IO if the directory, identity, log or store was removed, moved
 * or replaced. It recreates a missing lock file, or returns ERR_LOCKED if another process has done
 * so first. */
struct replaced_files {
    bool store, log;
};
enum err datadir_check_files(struct datadir *d, struct replaced_files replaced, struct why *why);
/* These read and write the file "erased", on any thread. A missing or torn file reads as 0. */
raft_index datadir_erased(const struct datadir *d);
enum err datadir_record_erased(const struct datadir *d, raft_index revision);
/* Replaces the identity atomically and durably: a crash leaves the old one or the new one. A
 * change that only sets `removed` creates no file, and succeeds if the identity was deleted. */
enum err datadir_save(struct datadir *d, const struct identity *identity, struct why *why);
/* Sets `has_seen_cluster`. */
enum err datadir_record_seen_cluster(struct datadir *d, struct why *why);
/* The transitions of enum identity_state. Each is one atomic datadir_save. */
enum err datadir_record_bootstrap(struct datadir *d, unsigned quorum, struct why *why);
/* Takes `cluster`, `id`, `joined` and `has_etcd_data` from `given`. */
enum err datadir_record_join(struct datadir *d, const struct identity *given, struct why *why);
enum err datadir_record_formed(struct datadir *d, struct why *why);
enum err datadir_record_fence(struct datadir *d, struct why *why);
enum err datadir_record_removal(struct datadir *d, struct why *why);
enum err datadir_record_old_copy(struct datadir *d, struct why *why);
enum err datadir_record_recovery(struct datadir *d, raft_index joined, struct why *why);
/* Copies the identity and the log durably to a new directory DATADIR/recover-TIME, and writes that
 * path to `out`. Nothing may change the identity or the log meanwhile. Returns 0, ERR_NO_SPACE or
 * ERR_IO. */
enum err datadir_keep_log(struct datadir *d, char *out, size_t size, struct why *why);
/* Copies the store into `copy`, the directory that datadir_keep_log has created, if the store needs
 * less than half of the free space. *is_kept tells whether the store was copied. */
enum err datadir_keep_store(struct datadir *d, const char *copy, bool *is_kept, struct why *why);
/* Changes the owner of root's files in the directory to the user and group that own the directory.
 * Use it in commands that root may run in a service's directory. It does nothing unless the process
 * runs as root. On failure, *why names a remedy. */
enum err datadir_give_to_owner(const struct datadir *d, struct why *why);
/* Returns whether root owns the files, judging by the identity file. The directory's owner proves
 * nothing: a Kubernetes volume belongs to root, and the pod's user writes to it through a group. */
bool datadir_files_belong_to_root(const struct datadir *d);
/* Removes the log and the store, which must be closed, before an unused member joins another
 * cluster or a removed member rejoins. It first saves the identity `fresh`, whose cluster must be
 * 0, with a flag for the removal. If a crash interrupts the call, the next open sees that flag and
 * completes the removal. */
enum err datadir_wipe(struct datadir *d, const struct identity *fresh, struct why *why);

#endif
