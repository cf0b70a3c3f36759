/* etcd_dir.h -- reads the data directory of a stopped etcd, release 3.4 or later.
 *
 *     member/snap/db                 the database (import.h); meta/consistent_index is the index of
 *                                    its last applied entry
 *     member/snap/TERM-INDEX.snap    a Raft snapshot: the members, and the v2 store in JSON
 *     member/wal/SEQUENCE-INDEX.wal  the WAL (wal.h), unless --wal-dir names another directory
 *
 * No function changes these files. */
#ifndef ETCD_FILES_ETCD_DIR_H
#define ETCD_FILES_ETCD_DIR_H

#include "base/err.h"
#include "etcd_files/etcd_membership.h"
#include "etcd_files/wal.h"
#include "store/disk/file.h"

struct etcd_dir {
    bool is_in_use; /* true if etcd may be running, so that no file is locked */
    struct path member_path, db_path, wal_path;
    /* The database file, or -1 if there is none. The file is locked, which makes a starting etcd
     * wait. */
    int db_fd;
    struct view db;
    struct dirent **segment_names;
    struct view *segments;
    size_t segment_count;
    uint64_t checksum; /* the checksum of the database and the WAL's segment files */

    /* Set by etcd_dir_read: */
    struct wal wal;
    uint64_t applied; /* the index of the last entry that the database contains */
    struct etcd_membership members;
};

/* Locks and maps the files that exist. `wal_path` may be NULL. Returns ERR_LOCKED if etcd is
 * running. Call etcd_dir_close even after an error. */
enum err etcd_dir_open(struct etcd_dir *d, const char *path, const char *wal_path, struct why *why);
/* Reads the WAL and the members. Returns ERR_REFUSED if this etcd has v2 keys. */
enum err etcd_dir_read(struct etcd_dir *d, struct why *why);
/* Fails unless the WAL continues the database, as an import requires. The database of a follower
 * that was killed while it installed a snapshot is older. Its WAL still has its true position. */
enum err etcd_dir_check_complete(const struct etcd_dir *d, struct why *why);
/* Makes the database and the WAL durable as they were read. A killed etcd may have left writes that
 * a power failure would undo. */
enum err etcd_dir_sync(const struct etcd_dir *d, struct why *why);
/* Returns a checksum of the WAL and of the database's applied index. These determine the data, and
 * a defragmentation changes neither. */
uint64_t etcd_dir_data_checksum(const struct etcd_dir *d);
void etcd_dir_close(struct etcd_dir *d);

/* Returns whether the file at `path` is a valid database that etcd has never used. */
bool etcd_dir_is_empty_db(const char *path);

/* Works like etcd_dir_open and etcd_dir_read together, but while etcd may be running. It takes no
 * locks, and reads `snapshot` in place of the database. d->members is also set after
 * ERR_REFUSED. */
enum err etcd_dir_read_running(struct etcd_dir *d, const char *path, const char *wal_path, struct bbolt *snapshot,
                               struct why *why);

#endif
