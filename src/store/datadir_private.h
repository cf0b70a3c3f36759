/* datadir_private.h -- declarations shared by the files datadir*.c. */
#ifndef STORE_DATADIR_PRIVATE_H
#define STORE_DATADIR_PRIVATE_H

#include <limits.h>
#include <sys/stat.h>

#include "base/err.h"
#include "store/datadir.h"

#define IDENTITY_FILE "raftd"
#define OWNER_SIZE    200

struct datadir {
    char path[PATH_MAX], paths[DATADIR_PATHS][PATH_MAX];
    char owner[OWNER_SIZE]; /* the line in the lock file, which names this process */
    int directory, lock;    /* file descriptors, both locked; -1: not open */
    /* The status of the log's journal when datadir_check_files first saw it, for detecting that it
     * was replaced. st_ino is 0 until then. */
    struct stat log_journal;
    /* The path of the marker file, or "" if there is none. The marker is a file in etcd's directory
     * that has the same ID as raftd's data (cmd/as_etcd/member_dir.h). It must stay in place while
     * the member runs. */
    char marker[PATH_MAX];
    /* The status of the file `marker` when first seen, for detecting that it was replaced. */
    struct stat marker_status;
    /* The number of consecutive calls of datadir_check_files that found the lock file missing. */
    unsigned checks_without_lock;
    struct identity identity;
    bool wipe;               /* true if the log and the store are to be removed */
    bool has_directory_lock; /* false if the file system cannot lock directories */
    bool made;               /* true if datadir_create created the directory itself */
};

/* Returns whether `name` is ".", ".." or "lost+found", which even a new file system has. */
bool datadir_is_name_of_file_system(const char *name);

/* Sets d->identity and d->wipe from the identity file, which names the member and its cluster.
 * Returns ERR_NOT_FOUND, without setting *why, if there is no such file. */
enum err datadir_read_identity(struct datadir *d, struct why *why);

/* Whether the log and the store are to be kept or removed (wiped). The identity file records this,
 * so that the next start can complete a removal that a crash has interrupted. */
enum data_fate { DATA_STAYS, DATA_IS_WIPED };
/* Replaces the identity file atomically and durably. */
enum err datadir_write_identity(struct datadir *d, const struct identity *identity, enum data_fate fate,
                                struct why *why);

#endif
