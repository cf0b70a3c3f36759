/* backup_retention.h -- decides which of a member's scheduled backups are kept.
 *
 * The rules use only the names of the files, and never the current time. So no backup expires
 * because a clock jumps, or because the member was down or idle.
 *
 * A backup is extra if the schedule did not need it: it was written early, or is another copy of an
 * unchanged store. The rules are applied to all backups, and again to those that are not extra. So
 * an extra backup expires like any other, but displaces no scheduled one. */
#ifndef STORE_BACKUP_RETENTION_H
#define STORE_BACKUP_RETENTION_H

#include "wire/backup_name.h"

struct backup_retention {
    uint64_t recent; /* the number of newest backups to keep; at least 1 */
    /* The first backup of each of the last `days` days is kept, and so is the first backup of each
     * of the last `weeks` weeks. Days and weeks are in UTC. A day or week counts only if a backup
     * with keys was written in it. */
    uint64_t days, weeks;
    uint64_t every_ms; /* the interval between backups (-backup-every) */
    /* The store's revision. Backups with a higher revision exist if all members were rolled back to
     * older copies of their disks. Such backups contain changes that the cluster has lost, so they
     * are kept, and do not count towards the limits. */
    uint64_t revision;
    uint64_t in_use;    /* the serial number of the file that is being uploaded; 0: none */
    uint64_t requested; /* that of the file whose upload a client awaits; 0: none */
};

/* How important a backup is. On a full disk, backups are removed in this order. */
enum backup_rank {
    BACKUP_EXPIRED,
    BACKUP_EXTRA,
    BACKUP_RECENT,
    /* The first backup of a day or week. The last backup before an idle period also has this rank
     * if such a backup follows the period. It shows the data during that period, in which no
     * backups were written. */
    BACKUP_LONG_TERM,
    BACKUP_PINNED /* never removed */
};

/* Sorts the files by the age of their data, oldest first. The other functions need this order. */
void backup_retention_sort(struct backup_files *files);
/* Returns the number of backups whose revision is at most `revision`, the store's revision. The
 * retention rules treat the last of these backups as the newest one. */
size_t backup_retention_end(const struct backup_files *files, uint64_t revision);
/* Returns whether an upload needs the file, which must then not be removed. */
bool backup_retention_pins(const struct backup_retention *rules, const struct backup_name *name);
/* Returns an array with the rank of each file, which the caller frees. If the newest backup has no
 * keys, all backups that have keys are kept. */
enum backup_rank *backup_retention_rank(const struct backup_files *files, const struct backup_retention *rules);

#endif
