/* datadir.h -- the data directory: its files, its lock, and the identity of the member.
 *
 *     DATADIR/            mode 0700, made with its parents
 *         raftd           text: format, cluster, id, name, joined, removed (replaced atomically)
 *         lock            process id, host and port of the owner
 *         ballast         space for log and store on a full disk (ballast.h)
 *         log/            LMDB environment of the log (log_store.h)
 *         kv/             LMDB environment of the key-value store (kv_store.h)
 *         kv.doubt        why the store is quarantined, until a snapshot or a salvage
 *         kv.damaged/     a store that cannot be read, until then
 *         dump, dump.new  a snapshot to be sent, and one being written (dump_file.h)
 *         kv.next/        the store being loaded from a snapshot (env.h)
 *         scratch.XXXXXX  a backup, or one to be restored, until its name is removed
 *         incoming        a snapshot being received; a start continues its transfer
 *         etcd-checksum   of the etcd files that were imported (cmd/as_etcd/etcd_takeover.c)
 *         recover-TIME/   copy of what raftd recover changed; never removed by raftd
 *
 * A start removes dump, dump.new, kv.next and scratch.XXXXXX. The owner holds a flock on DATADIR
 * itself, which cannot be removed while it has files, and one on the file "lock". Directories are
 * synced after each file that is made or renamed in them, and so is the parent of a new DATADIR.
 * A start repeats these syncs, which a killed process may have left undone. */
#ifndef STORE_DATADIR_H
#define STORE_DATADIR_H

#include "base/err.h"
#include "raft/raft.h"
#include "wire/auth/auth.h"
#include "wire/members.h"

#define DATADIR_FORMAT 1

struct identity {
    uint64_t cluster; /* 0: not in a cluster yet */
    /* random, below 2^53, never reused: a member with a wiped DATADIR is a new member */
    raft_id id;
    char name[MEMBER_NAME_MAX];
    /* index of the configuration entry that added this member; 0: not a member */
    raft_index joined;
    bool removed; /* the member was removed and must never start again as this member */
    /* with `removed`, which earlier releases heed: DATADIR lacks what the member acknowledged */
    bool is_old_copy;
    bool is_restored; /* raftd restore has founded the cluster with this member */
    /* Of the backup from which the cluster was restored; AUTH_MODE_NONE once it is dropped. */
    enum auth_mode backup_auth;
    bool is_fenced; /* it was started empty in place of another cluster's member */
    /* The size of the -cluster list from which this member bootstraps; 0 once that is complete. */
    unsigned bootstrap_size;
};

struct datadir;

/* Makes the directory if needed, locks it and reads the identity. A new one has id 0, cluster 0 and
 * an empty name. ERR_LOCKED: *why names the owner if known. ERR_FORMAT: it has files of something
 * else, or a newer format (*why has both numbers). ERR_PERMISSION, ERR_NO_SPACE, ERR_IO. */
int datadir_open(const char *path, const char *owner, struct datadir **out, struct why *why);
/* The same for a directory that is missing or empty (else ERR_EXISTS) and will be filled. It has no
 * identity until datadir_save. A directory with a log or store but no identity never starts, so a
 * crash in between leaves nothing that could. */
int datadir_create(const char *path, const char *owner, struct datadir **out, struct why *why);
/* Opens the directory for reading only: makes, finishes and removes nothing. ERR_CORRUPT,
 * ERR_FORMAT: the identity cannot be used. ERR_NOT_FOUND: no data directory. ERR_LOCKED as for
 * datadir_open. */
int datadir_look(const char *path, struct datadir **out, struct why *why);
/* ERR_FORMAT if the directory has no identity, but files that a start does not make before it. */
int datadir_check_foreign(const char *path, struct why *why);
/* Removes, as far as possible, what was made since datadir_create, and closes. */
void datadir_discard(struct datadir *d);
void datadir_close(struct datadir *d); /* releases the lock; NULL is fine */

const struct identity *datadir_identity(const struct datadir *d);
enum datadir_path {
    DATADIR_LOG,
    DATADIR_KV,
    DATADIR_BALLAST,
    DATADIR_DUMP,
    DATADIR_DUMP_FRESH,
    DATADIR_INCOMING,
    DATADIR_SCRATCH, /* for dump_file_create_nameless */
    DATADIR_IDENTITY,
    DATADIR_IDENTITY_FRESH,
    DATADIR_LOCK
};
#define DATADIR_PATHS (DATADIR_LOCK + 1)
const char *datadir_path(const struct datadir *d, enum datadir_path which);

/* Of the file system that has the directory. Any thread. Both are 0 if it does not tell. */
struct datadir_disk {
    uint64_t free_bytes, size_bytes;
};
struct datadir_disk datadir_disk(const struct datadir *d);
/* ERR_CORRUPT if a member has no log. With an empty log it could vote twice in a term and would
 * have forgotten entries that it acknowledged [paper 5.1, figure 2: persistent state]. To be called
 * before log_store_open, which makes a missing log. */
int datadir_check_log(const struct datadir *d, struct why *why);
/* Checks, several times a second and on the thread that opened it, that the files of a running
 * member are still there. ERR_IO: directory, identity, log or store was removed, moved or replaced.
 * `store_is_replaced` is the result of kv_store_is_replaced. A missing lock file is made again;
 * ERR_LOCKED: another process was faster. */
int datadir_check_files(struct datadir *d, bool store_is_replaced, struct why *why);
/* Replaces the identity atomically and durably: a crash leaves the old one or the new one. A
 * change that only sets `removed` creates no file, and succeeds if the identity was deleted. */
int datadir_save(struct datadir *d, const struct identity *identity, struct why *why);
/* Copies identity and log durably to a new directory DATADIR/recover-TIME, and its path to `out`.
 * Nothing may write to them meanwhile. ERR_NO_SPACE, ERR_IO. */
int datadir_keep_log(struct datadir *d, char *out, size_t size, struct why *why);
/* Adds the store to that copy, if it takes less than half of the free space. */
int datadir_keep_store(struct datadir *d, const char *copy, bool *is_kept, struct why *why);
/* For a command that root may run in the directory of a service: what belongs to root there gets
 * the user and group of the directory. It does nothing for any other user. *why names a remedy. */
int datadir_give_to_owner(const struct datadir *d, struct why *why);
bool datadir_belongs_to_root(const struct datadir *d);
/* Removes log and store, before an unused member joins another cluster or a removed one joins
 * again. Both must be closed. The identity is saved first, with cluster 0, so the next open
 * finishes an interrupted call. */
int datadir_wipe(struct datadir *d, const struct identity *fresh, struct why *why);

#endif
