/* backup_file.h -- a backup in either form that the user names, and the keys in it. */
#ifndef CTL_BACKUP_BACKUP_FILE_H
#define CTL_BACKUP_BACKUP_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/io/spool.h"
#include "wire/reader.h"
#include "wire/record.h"

struct backup_file {
    struct spool spool;
    uint64_t cluster, revision; /* 0: a backup from another tool does not name them */
    uint64_t keys, keys_of_prefix;
    bool has_users; /* or roles or rate limits, or authentication is enabled */

    struct view prefix;
    struct bytes leases;   /* their ids and times, sorted */
    struct reader *reader; /* NULL: no key has been asked for */
};

enum backup_use { BACKUP_TO_READ, BACKUP_TO_RESTORE };

/* Reads and checks the whole file; "-" is standard input. If it is no valid backup, the process
 * ends with EXIT_REFUSED. `prefix` has to last until backup_file_close. */
void backup_file_open(struct backup_file *f, const char *path, struct view prefix, enum backup_use use);
/* The keys of the prefix, in their order, each valid until the next call. False: there is no
 * other. */
bool backup_file_next(struct backup_file *f, struct record *out);
/* The full time of a lease; 0: the backup has none with this id. */
uint64_t backup_file_lease_ttl_ms(const struct backup_file *f, uint64_t lease);
void backup_file_close(struct backup_file *f);

#endif
