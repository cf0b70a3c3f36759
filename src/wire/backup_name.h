/* backup_name.h -- the name of a scheduled backup's file, which says all that a list of them shows:
 *
 *     raftd-20261227T101300Z-cCLUSTER-nSERIAL-rREVISION-kKEYS-MEMBER.dump
 *
 * Cluster and member say whose it is. The serial numbers count a member's backups, and begin
 * again if its directory is lost. */
#ifndef WIRE_BACKUP_NAME_H
#define WIRE_BACKUP_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/limits.h"

struct backup_name {
    uint64_t time_ms; /* since 1970, in whole seconds: the backup has no later change */
    uint64_t cluster;
    uint64_t serial;   /* from 1 */
    uint64_t revision; /* of the store */
    uint64_t keys;
    char member[MEMBER_NAME_MAX];
};

struct backup_file_name {
    char text[sizeof "raftd-20261227T101300Z-c-n-r-k-.dump" + 4 * sizeof "18446744073709551615" + MEMBER_NAME_MAX];
};
struct backup_file_name backup_name_format(const struct backup_name *name);
/* False for each text that backup_name_format does not make. So a name has no slash. */
bool backup_name_parse(const char *text, struct backup_name *out);

/* A file with such a name. */
struct backup_file {
    struct backup_name name;
    uint64_t size;
};
struct backup_files {
    struct backup_file *all; /* free it */
    size_t count;
};

#endif
