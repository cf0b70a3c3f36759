/* export.h -- converts a backup into a snapshot in etcd's format (buckets.h), which etcd 3.4 and
 * later can restore. It has the keys with their revisions and versions, the leases, and the users
 * and roles. It has no history: the snapshot is compacted up to its revision.
 *
 * etcd has no TTLs for single keys, so each key with a TTL gets a lease of its own. export_auth.h
 * describes how users are mapped. An extra bucket, which etcd ignores (buckets.h), lets an import
 * reverse both conversions.
 *
 * A backup is ordered by key, and a snapshot by revision. The export sorts the positions of the
 * values in a temporary file, and reads each value only when the caller reads the snapshot page
 * that contains it. The snapshot is thus never stored, and memory does not depend on the number of
 * keys. */
#ifndef ETCD_FILES_EXPORT_H
#define ETCD_FILES_EXPORT_H

#include <stdatomic.h>

#include "base/err.h"
#include "etcd_files/export_auth.h"
#include "store/disk/dump_file.h"
#include "wire/reader.h"

struct export_options {
    struct reader *backup; /* the backup, of which only the header has been read */
    /* The dump file from which `backup` reads, or NULL if the backup is not in a dump file. The
     * file must stay open until export_close. Without a dump file, the export copies the keys and
     * values to a temporary file. */
    struct dump_file *dump;
    const char *scratch; /* the path prefix for temporary files */
    /* A random number, so that no client can predict the generated lease IDs. */
    uint64_t seed;
    struct export_auth_options auth;
    const atomic_bool *cancel;          /* export_open fails once this is true; may be NULL */
    void (*on_progress)(void *context); /* called for each record of the backup; may be NULL */
    void *context;
};

struct export_info {
    uint64_t revision;
    uint64_t keys, leases; /* `leases` excludes those generated for keys with a TTL */
    uint64_t keys_with_ttl;
    struct export_auth_info auth;
};

struct export;

/* Reads and verifies the whole backup, and computes the size of the snapshot. Returns the error of
 * the backup, ERR_STOPPED, or an error of file.h for a temporary file. */
enum err export_open(const struct export_options *options, struct export **out, struct why *why);
void export_close(struct export *e); /* `e` may be NULL */
const struct export_info *export_info(const struct export *e);
/* Returns the reader of the snapshot's pages, which belongs to the export. The reader's `size` is a
 * multiple of 512 bytes (DUMP_SEAL_BLOCK). etcd's restore also needs the SHA-256 of the pages,
 * which the caller appends. */
struct reader *export_reader(struct export *e);

#endif
