/* redo.h -- applies the WAL entries that etcd's database lacks, as etcd does when it restarts.
 *
 * etcd logs requests and not their results, so this module repeats etcd's comparisons, permission
 * checks and revision numbering. It cannot use raftd's own state machine, which checks permissions
 * and numbers revisions differently. If the effect of an entry cannot be determined from the files,
 * the import fails. */
#ifndef ETCD_FILES_REDO_H
#define ETCD_FILES_REDO_H

#include "base/err.h"
#include "etcd_files/import_history.h"
#include "etcd_files/redo_auth.h"
#include "etcd_files/redo_table.h"
#include "etcd_files/wal.h"

/* Advice for the operator on how to bring etcd's database up to date. It includes a write, because
 * etcd 3.4 records its applied index only when it writes. */
#define REDO_REMEDY "start etcd, write any key, and stop etcd with SIGTERM"

struct redo_source {
    struct view db; /* the content of etcd's database file */
    const struct wal *wal;
    uint64_t applied; /* the index of the last entry that the database contains */
    redo_hasher *hash;
};

struct redo {
    const struct redo_source *source;
    struct redo_table *table;
    struct redo_auth *auth;
    uint64_t revision, compact_revision;
    struct import_history *history; /* receives the changes of keys; may be NULL */

    /* Private: */
    struct bytes full_members; /* the IDs (uint64_t) of the members with a NOSPACE alarm */
    bool has_corrupt_alarm;
    uint64_t unknown_entry; /* the index of an entry whose effect is unknown; 0: none */
    /* `caller`, `writes` and `changes` describe the request that is being applied. */
    struct redo_caller caller;
    /* A struct pb_item for each Put or DeleteRange that the request executes. */
    struct bytes writes;
    uint64_t changes; /* the number of changes of keys so far */
};

/* Creates the state for applying the WAL entries in `source`. `scratch` is the path prefix for a
 * temporary file (file_create_nameless). */
struct redo *redo_new(const struct redo_source *source, const char *scratch);
void redo_free(struct redo *r); /* `r` may be NULL */
/* Loads the users and alarms from etcd's database `file`. On failure it sets file->err. The caller
 * must set r->revision and r->compact_revision itself, and append the database's keys and leases to
 * r->table. */
void redo_load(struct redo *r, struct bbolt *file);
/* Applies the entries. Returns ERR_FORMAT if the effect of an entry is unknown. The other errors
 * are ERR_CORRUPT, ERR_TOO_LONG and those of file.h. */
enum err redo_run(struct redo *r, struct why *why);

#endif
