/* backup_name.h -- the file name of a scheduled backup, which contains everything that a listing of
 * backups shows:
 *
 *     raftd-20261227T101300Z-cCLUSTER-nSERIAL-rREVISION-kKEYS-MEMBER.dump
 *
 * CLUSTER and MEMBER identify the member that wrote the file. SERIAL counts that member's backups,
 * and starts again if its backup directory is lost. */
#ifndef WIRE_BACKUP_NAME_H
#define WIRE_BACKUP_NAME_H

#include <stddef.h>
#include <stdint.h>

#include "wire/limits.h"

struct backup_name {
    /* Unix time in milliseconds, rounded to whole seconds. The backup contains no later change. */
    uint64_t time_ms;
    uint64_t cluster;
    uint64_t serial;   /* the backup's number among this member's backups, from 1 */
    uint64_t revision; /* the store's revision */
    uint64_t keys;
    char member[MEMBER_NAME_MAX];
};

struct backup_file_name {
    char text[sizeof "raftd-20261227T101300Z-c-n-r-k-.dump" + 4 * sizeof "18446744073709551615" + MEMBER_NAME_MAX];
};
struct backup_file_name backup_name_format(const struct backup_name *name);
/* Parses a file name. Returns false for any string that backup_name_format cannot produce, so an
 * accepted name contains no slash. */
bool backup_name_parse(const char *text, struct backup_name *out);

/* A backup file, with its parsed name. */
struct backup_file {
    struct backup_name name;
    uint64_t size;
    bool is_extra; /* store/backup_retention.h; known only to the member that has the file */
};
struct backup_files {
    struct backup_file *all; /* the caller frees this array */
    size_t count;
};

#endif
