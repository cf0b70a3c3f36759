/* backup_directory.h -- the directory of -backup-dir, and one member's files in it.
 *
 *     DIR/                           mode 0700, created with its parents; files have mode 0600
 *       raftd-TIME-...dump           a verified backup (wire/backup_name.h)
 *       .raftd-TIME-...dump.extra    an empty file that marks it as extra (backup_retention.h)
 *       .raftd-CLUSTER-NAME.draft    a backup that is being written or verified
 *       .raftd-CLUSTER-NAME.sent     the progress of -backup-command (struct backup_sent)
 *
 * Other members, clusters and programs may share the directory. A member changes only the files
 * whose names contain both the cluster's id and the member's name. A cluster that was restored,
 * recovered or re-created has a new id, so it does not touch the backups of its predecessor. All
 * calls may block for a long time. */
#ifndef STORE_BACKUP_DIRECTORY_H
#define STORE_BACKUP_DIRECTORY_H

#include <stdatomic.h>

#include "base/err.h"
#include "store/backup_retention.h"
#include "store/disk/file.h"
#include "wire/auth/auth.h"
#include "wire/backup_name.h"

struct kv_store;

/* ---- the backups of all members ---- */

/* Returns ERR_INVALID if `directory` is a URL instead of a path. */
enum err backup_directory_check_path(const char *directory, struct why *why);
/* Lists the backups that are regular files, sorted by name. A missing directory has none. */
enum err backup_directory_list(const char *directory, struct backup_files *out, struct why *why);
struct path backup_directory_path(const char *directory, const struct backup_name *name);

/* ---- the backups of one member ---- */

struct backup_directory {
    const char *path;
    uint64_t cluster;
    char member[MEMBER_NAME_MAX];
    const atomic_bool *cancel; /* when it becomes true, long calls end with ERR_STOPPED */
};

/* Creates the directory if needed, and removes any unfinished backup that a crash has left. */
enum err backup_directory_prepare(const struct backup_directory *f, struct why *why);
/* Lists this member's backups by the age of their data, oldest first. */
enum err backup_directory_list_own(const struct backup_directory *f, struct backup_files *out, struct why *why);
/* Returns whether the backup contains keys or users. */
bool backup_directory_has_data(const struct backup_directory *f, const struct backup_name *name);
/* Returns whether a new backup would be the same as the existing backup `name`. That is the case if
 * the existing backup is intact and has the store's current content. `auth` is the authentication
 * mode that this member's options select. If `auth` requires credentials while authentication is
 * off in the store, the backup must also have been written with the same mode. */
bool backup_directory_is_current(const struct backup_directory *f, const struct backup_name *name, struct kv_store *kv,
                                 enum auth_mode auth);

/* The parameters for writing one backup. */
struct backup_order {
    struct kv_store *kv;
    const char *datadir;
    enum auth_mode auth; /* the authentication mode that this member's options select */
    /* The size limits of the log and the history, added together, in bytes. A backup on the same
     * disk as DATADIR leaves space for this growth. */
    uint64_t to_grow;
    uint64_t serial;
    uint64_t wall_ms;
    bool is_extra;
    uint64_t written; /* set by backup_directory_add, even on failure: the bytes written */
};
/* Writes a backup under a temporary name (a draft), reads it back from the disk as raftd verify
 * would, and only then gives it its final name. If the directory is on the same disk as DATADIR,
 * the function returns ERR_NO_SPACE instead of using space that the log and the store may need.
 * ERR_CORRUPT means that the store is corrupt. An error leaves no draft. */
enum err backup_directory_add(const struct backup_directory *f, struct backup_order *order, struct backup_name *out,
                              struct why *why);

/* Turns an extra backup into a scheduled one. */
enum err backup_directory_promote(const struct backup_directory *f, struct backup_file *file, struct why *why);

/* Removes the expired backups from the directory and from *own, and the marks of missing ones. */
enum err backup_directory_prune(const struct backup_directory *f, const struct backup_retention *rules,
                                struct backup_files *own, struct why *why);
/* To be called after a backup was added although the store may be unchanged. If the two backups
 * before it have the same content, and the later of them is extra, removes it from the directory
 * and from *own. So any number of such backups takes only one place in the retention. */
void backup_directory_drop_repeat(const struct backup_directory *f, const struct backup_retention *rules,
                                  struct kv_store *kv, enum auth_mode auth, struct backup_files *own);
/* Frees space for the backup `order`, after backup_directory_add has returned ERR_NO_SPACE. Removes
 * backups from the directory and from *own: the least important first (enum backup_rank), and among
 * equally important ones the oldest first. It removes as many as needed, or none if it cannot free
 * enough space. It always keeps the newest valid backup, and the newest valid backup with keys.
 * For an extra backup, it keeps all scheduled ones. Returns the number of removed files. */
size_t backup_directory_free_space(const struct backup_directory *f, const struct backup_order *order,
                                   const struct backup_retention *rules, struct backup_files *own);

/* The content of the .sent file. Its first line is `serial`, which is all that releases up to 0.8.0
 * read and write. The other fields are on the second line, and are 0 if it is missing. */
struct backup_sent {
    uint64_t serial;      /* -backup-command has completed for the backups up to this one */
    uint64_t destination; /* base/upload_destination.h */
    uint64_t elsewhere;   /* the backups up to this serial number went to an earlier destination */
    uint64_t written_ms;  /* this member's wall clock when it wrote its last backup */
};
/* If the file is lost, all fields are 0, which causes the backups to be uploaded again. */
struct backup_sent backup_directory_sent(const struct backup_directory *f);
enum err backup_directory_record_sent(const struct backup_directory *f, const struct backup_sent *sent,
                                      struct why *why);

#endif
