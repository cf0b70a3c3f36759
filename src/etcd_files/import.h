/* import.h -- converts a snapshot of etcd, 3.4 or later, into a dump (wire/dump.h) with its current
 * keys, its leases, and its users and roles.
 *
 * The snapshot is a bbolt file (bbolt.h). etcdctl snapshot save appends a SHA-256, which the file
 * member/snap/db lacks. The import reads the following buckets, whose integers are big-endian:
 *
 *     key     u64 revision, "_", u64 number of the change in it, and "t" for a deletion
 *             -> the protobuf KeyValue of etcd's API, which for a deletion has only the key;
 *             or an empty value, for the revision to which an etcd restore has jumped
 *     lease   u64 id -> protobuf: 1 id, 2 TTL in seconds
 *     meta    scheduledCompactRev, finishedCompactRev -> a revision as in `key`
 *     auth, authUsers, authRoles   see import_auth.h
 *
 * The changes are thus in chronological order, whereas a dump needs the last change of each key, in
 * key order. The import sorts the keys together with the file offsets of their values, and reads
 * the values afterwards. */
#ifndef ETCD_FILES_IMPORT_H
#define ETCD_FILES_IMPORT_H

#include "etcd_files/import_auth.h"
#include "etcd_files/redo.h"
#include "wire/reader.h"

enum import_step { IMPORT_CHECKSUM, IMPORT_REVISIONS, IMPORT_KEYS };

struct import_options {
    int fd; /* a regular file; the caller keeps ownership */
    uint64_t size;
    const struct redo_source *redo; /* WAL entries to apply to the file's data; may be NULL */
    const char *scratch;            /* for file_create_nameless */
    size_t sort_memory;             /* bytes */
    /* Called very often. */
    void (*on_progress)(void *context, enum import_step step, unsigned percent);
    /* Called for each current key that exceeds a limit. The import then fails when it finishes. */
    void (*on_over_limit)(void *context, const struct record *record);
    void *context;
};

/* Information about the import. It is complete once the reader has reached the end. */
struct import_info {
    bool has_checksum;
    uint64_t revision; /* the revision of etcd's store */
    uint64_t keys, leases;
    uint64_t old_revisions; /* changes that are not the current value of a key */
    struct import_auth_info auth;
    /* Keys whose lease is not in the file; they are imported without a lease. */
    uint64_t lost_leases;
    size_t largest_value;
};

struct import;

struct import *import_new(const struct import_options *options);
void import_free(struct import *i); /* `i` may be NULL */
/* Returns the only reader of the dump, for dump_read_header. The caller frees it. The import runs
 * as the dump is read, so the reader reports all errors: ERR_CORRUPT, ERR_FORMAT, ERR_TOO_LONG and
 * those of file.h. */
struct reader *import_reader(struct import *i);
const struct import_info *import_info(const struct import *i);

#endif
