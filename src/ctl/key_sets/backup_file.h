/* backup_file.h -- reads the keys from a backup file, which may be in raftd's binary format, in
 * JSON Lines, or an etcd snapshot. */
#ifndef CTL_KEY_SETS_BACKUP_FILE_H
#define CTL_KEY_SETS_BACKUP_FILE_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/io/spool.h"
#include "wire/auth/auth.h"
#include "wire/reader.h"
#include "wire/record.h"

struct backup_file {
    struct spool spool;
    /* The ID of the cluster and the revision at which the backup was made. Both are 0 in a backup
     * from another tool, which lacks these values. */
    uint64_t cluster, revision;
    uint64_t keys, keys_of_prefix;
    /* True if the backup has users, roles or rate limits, or enables authentication. */
    bool lacks_checksum; /* a file of etcd; opening it has printed a warning */
    bool has_users;
    enum auth_mode auth; /* the credentials that its cluster required */

    struct view prefix;
    struct bytes leases;   /* the IDs and TTLs of the leases, sorted */
    struct reader *reader; /* NULL until the first key is requested */
};

enum backup_use { BACKUP_TO_READ, BACKUP_TO_RESTORE };

/* Reads and validates the whole file, or standard input for "-". Exits with EXIT_REFUSED if it is
 * not a valid backup. `prefix` must stay valid until backup_file_close. */
void backup_file_open(struct backup_file *f, const char *path, struct view prefix, enum backup_use use);
/* Sets *out to the next key that begins with f->prefix, in key order, or returns false at the end.
 * The record is valid until the next call. */
bool backup_file_next(struct backup_file *f, struct record *out);
/* Returns the full TTL of a lease, or 0 if the backup has no lease with this ID. */
uint64_t backup_file_lease_ttl_ms(const struct backup_file *f, uint64_t lease);
void backup_file_close(struct backup_file *f);

#endif
