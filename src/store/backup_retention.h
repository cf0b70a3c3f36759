/* backup_retention.h -- which of a member's scheduled backups are kept.
 *
 * The rules use only the names of the files, and never the current time. So no backup expires
 * because a clock jumps, or because the member was down or idle. */
#ifndef STORE_BACKUP_RETENTION_H
#define STORE_BACKUP_RETENTION_H

#include "wire/backup_name.h"

struct backup_retention {
    uint64_t recent;      /* how many of the newest are kept; at least 1 */
    uint64_t days, weeks; /* in UTC; only those that have a backup with keys count */
    uint64_t every_ms;    /* -backup-every */
    /* Of the store. Backups above it exist if all members have returned to older copies of their
     * disks. They have changes that the cluster has lost, so they are kept, and do not count. */
    uint64_t revision;
    uint64_t in_use; /* the serial number of the file that is being uploaded; 0: none */
};

/* In the order in which backups are removed from a full disk. */
enum backup_rank {
    BACKUP_EXPIRED,
    BACKUP_RECENT,
    BACKUP_LONG_TERM, /* the first of a day or week, or the idle state before it */
    BACKUP_PINNED     /* never removed */
};

/* Sorts by the age of the data, the oldest first. The other functions need this order. */
void backup_retention_sort(struct backup_files *files);
/* How many are not above the store's revision. The last of these is the newest backup. */
size_t backup_retention_end(const struct backup_files *files, uint64_t revision);
/* Returns a rank for each file; free it. While the newest has no keys, none with keys expires. */
enum backup_rank *backup_retention_rank(const struct backup_files *files, const struct backup_retention *rules);

#endif
