/* import.h -- converts a snapshot of etcd, 3.4 or later, into a dump (wire/dump.h) with its current
 * keys, its leases, and its users and roles. The dump of a data directory can also have a history
 * (import_history.h).
 *
 * The snapshot is a bbolt file (bbolt.h). etcdctl snapshot save appends a SHA-256, which the file
 * member/snap/db lacks. buckets.h describes the content. A snapshot that raftd has exported also
 * has an "extra bucket", with the data that etcd cannot express. The import restores that data too,
 * unless etcd has changed the snapshot since the export.
 *
 * The changes of keys are in chronological order, whereas a dump needs the last change of each key,
 * in key order. The import sorts the keys together with the file offsets of their values, and reads
 * the values afterwards. */
#ifndef ETCD_FILES_IMPORT_H
#define ETCD_FILES_IMPORT_H

#include <stdatomic.h>

#include "etcd_files/import_auth.h"
#include "etcd_files/redo.h"
#include "wire/reader.h"

enum import_step { IMPORT_CHECKSUM, IMPORT_REVISIONS, IMPORT_KEYS };

struct import_options {
    int fd; /* a regular file; the caller keeps ownership */
    uint64_t size;
    /* A stream whose remaining bytes are the snapshot, or NULL. If a stream is given, `fd` and
     * `size` are unused. */
    struct reader *stream;
    const struct redo_source *redo; /* WAL entries to apply to the file's data; may be NULL */
    /* The maximum size of the history in the dump, in bytes; 0: none. It requires `redo`. */
    uint64_t history_size;
    const char *scratch;       /* the path prefix for temporary files */
    size_t sort_memory;        /* bytes; 0 means SORTER_MEMORY_BYTES */
    const atomic_bool *cancel; /* the import fails once this is true; may be NULL */
    /* Reports the current step and its progress. It is called very often, and may be NULL. */
    void (*on_progress)(void *context, enum import_step step, unsigned percent);
    /* Called for each current record whose key or value is too long for raftd; may be NULL. If
     * there is such a record, the import fails when it finishes. */
    void (*on_over_limit)(void *context, const struct record *record);
    void *context;
};

/* The state of the extra bucket (buckets.h). */
enum import_extra {
    IMPORT_EXTRA_NONE,  /* the data has never been in raftd */
    IMPORT_EXTRA_STALE, /* etcd has changed the data since raftd exported it */
    IMPORT_EXTRA_USED
};

/* Information about the import. It is complete once the reader has reached the end. */
struct import_info {
    bool has_checksum;
    enum import_extra extra;
    uint64_t size;     /* the size of the snapshot, as soon as the import has begun */
    uint64_t revision; /* the revision of etcd's store */
    /* The oldest revision that can be read, in etcd and in the dump. */
    uint64_t etcd_compact_revision, compact_revision;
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
/* Returns whether the dump of an import has a history, which may be empty. A store that continues
 * this history can resume the watches of etcd's clients. */
bool import_has_history(const struct dump_header *h);

#endif
