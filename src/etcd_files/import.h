/* import.h -- turns a snapshot of etcd, 3.4 or later, into a dump (wire/dump.h) with its present
 * keys, its leases, and its users and roles.
 *
 * The file is one of bbolt (bbolt.h). etcdctl snapshot save adds its SHA-256, which the file
 * member/snap/db lacks. Of its buckets these are read; their integers are big-endian:
 *
 *     key        u64 revision, "_", u64 number of the change in it, and "t" for a deletion
 *                -> the protobuf KeyValue of etcd's API; that of a deletion has only the key;
 *                nothing, for the revision that a restore of etcd has jumped to
 *     lease      u64 id -> protobuf: 1 id, 2 time to live in seconds
 *     meta       scheduledCompactRev, finishedCompactRev -> a revision as in `key`
 *     auth, authUsers, authRoles   see import_auth.h
 *
 * So the changes are in the order of time, and a dump needs the last of each key in the order of
 * keys. Keys are sorted with the places of their values, which stay in the file until then. */
#ifndef STORE_IMPORT_IMPORT_H
#define STORE_IMPORT_IMPORT_H

#include "etcd_files/import_auth.h"
#include "etcd_files/redo.h"
#include "wire/reader.h"

enum import_step { IMPORT_CHECKSUM, IMPORT_REVISIONS, IMPORT_KEYS };

struct import_options {
    int fd; /* of a regular file; the caller keeps it */
    uint64_t size;
    const struct redo_source *redo; /* WAL entries to apply to the file's data; may be NULL */
    const char *scratch;            /* for file_create_nameless */
    size_t sort_memory;             /* bytes */
    /* Called very often. */
    void (*on_progress)(void *context, enum import_step step, unsigned percent);
    /* Called for each present key that is beyond a limit. The import then fails at its end. */
    void (*on_excess)(void *context, const struct record *record);
    void *context;
};

/* Complete when the reader has ended. */
struct import_facts {
    bool has_checksum;
    uint64_t revision; /* of etcd's store */
    uint64_t keys, leases;
    uint64_t old_revisions; /* changes that are not the present value of a key */
    struct import_auth_facts auth;
    uint64_t lost_leases; /* keys whose lease is not in the file; they get none */
    size_t largest_value;
};

struct import;

struct import *import_new(const struct import_options *options);
void import_free(struct import *i); /* NULL is fine */
/* The one reader of the dump, for dump_read_header; the caller frees it. It does all the work, and
 * has all errors: ERR_CORRUPT, ERR_FORMAT, ERR_TOO_LONG, and those of files. */
struct reader *import_reader(struct import *i);
const struct import_facts *import_facts(const struct import *i);

#endif
