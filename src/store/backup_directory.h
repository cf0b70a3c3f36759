/* backup_directory.h -- the directory of -backup-dir, and one member's files in it.
 *
 *     DIR/                           mode 0700, made with its parents; its files have 0600
 *         raftd-TIME-...dump         a backup that was checked (wire/backup_name.h)
 *         .raftd-CLUSTER-NAME.draft  one that is being written or checked
 *         .raftd-CLUSTER-NAME.sent   the serial number up to which -backup-command is done
 *
 * Other members, clusters and programs may share the directory. A member changes only the files
 * that have its cluster's id and its name. A cluster that was restored, recovered or re-created
 * has another id, so it leaves the backups of its predecessor alone. All calls may block for
 * long. */
#ifndef STORE_BACKUP_DIRECTORY_H
#define STORE_BACKUP_DIRECTORY_H

#include <stdatomic.h>

#include "base/err.h"
#include "store/backup_retention.h"
#include "store/disk/file.h"
#include "wire/auth/auth.h"
#include "wire/backup_name.h"

struct kv_store;

/* ---- anybody's backups ---- */

/* ERR_INVALID for a URL, unless a directory of that name exists: 0.4.0 created one. */
int backup_directory_check_path(const char *directory, struct why *why);
/* Regular files, in the order of their names; none if there is no such directory. */
int backup_directory_list(const char *directory, struct backup_files *out, struct why *why);
struct path backup_directory_path(const char *directory, const struct backup_name *name);

/* ---- those of one member ---- */

struct backup_directory {
    const char *path;
    uint64_t cluster;
    char member[MEMBER_NAME_MAX];
    const atomic_bool *cancel; /* when it becomes true, long calls end with ERR_STOPPED */
};

/* Makes the directory if needed, and removes a draft that a crash has left. */
int backup_directory_prepare(const struct backup_directory *f, struct why *why);
/* In the order of backup_retention_sort. */
int backup_directory_list_own(const struct backup_directory *f, struct backup_files *out, struct why *why);
/* Whether that backup has keys or users. */
bool backup_directory_has_data(const struct backup_directory *f, const struct backup_name *name);
/* Whether that file is whole, and has what the store has now, and requires the credentials that the
 * options do (`auth`). */
bool backup_directory_is_current(const struct backup_directory *f, const struct backup_name *name, struct kv_store *kv,
                                 enum auth_mode auth);

struct backup_order {
    struct kv_store *kv;
    const char *datadir;
    enum auth_mode auth; /* by the options */
    uint64_t to_grow;    /* bytes by which log and history may grow, by the options */
    uint64_t serial;
    uint64_t wall_ms;
    uint64_t written; /* set by backup_directory_add: the bytes written, also if it fails */
};
/* Writes a draft, reads it back from the disk as raftd verify would, and only then gives it its
 * name. On the disk of DATADIR it leaves the space that log and store may need (ERR_NO_SPACE).
 * ERR_CORRUPT: the store is corrupt. An error leaves no draft. */
int backup_directory_add(const struct backup_directory *f, struct backup_order *order, struct backup_name *out,
                         struct why *why);

/* These two remove files from the directory and from *own. This one removes the expired. */
int backup_directory_prune(const struct backup_directory *f, const struct backup_retention *rules,
                           struct backup_files *own, struct why *why);
/* After ERR_NO_SPACE: removes as many as that backup needs, by rank and then by age, or none if
 * that cannot free enough. The newest valid backup stays, and so does the newest valid one with
 * keys. Returns how many were removed. */
size_t backup_directory_make_room(const struct backup_directory *f, const struct backup_order *order,
                                  const struct backup_retention *rules, struct backup_files *own);

/* 0: none, or the note is lost; then files are sent again. */
uint64_t backup_directory_sent(const struct backup_directory *f);
int backup_directory_note_sent(const struct backup_directory *f, uint64_t serial, struct why *why);

#endif
