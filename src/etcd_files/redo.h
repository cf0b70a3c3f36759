/* redo.h -- applies the WAL entries that etcd's database lacks, as etcd does when it restarts.
 *
 * etcd logs requests and not their results, so this module repeats etcd's comparisons, permission
 * checks and revision numbering. raftd's own state machine has different rules for the last two. If
 * the effect of an entry is unknown (REDO_UNKNOWN), the import fails. */
#ifndef ETCD_FILES_REDO_H
#define ETCD_FILES_REDO_H

#include "etcd_files/redo_auth.h"
#include "etcd_files/redo_table.h"
#include "etcd_files/wal.h"

/* The remedy that brings the database up to date. etcd 3.4 records its applied index only with a
 * write. */
#define REDO_REMEDY "start etcd, write any key, and stop etcd with SIGTERM"

struct redo_source {
    struct view db; /* the whole file */
    const struct wal *wal;
    uint64_t applied; /* the index of the last entry that the database contains */
    redo_hasher *hash;
};

struct redo {
    const struct redo_source *source;
    struct redo_table *table;
    struct redo_auth *auth;
    uint64_t revision, compact_revision;

    /* Private: */
    struct bytes full_members; /* the uint64_t IDs with a NOSPACE alarm */
    bool has_corrupt_alarm;
    uint64_t unknown_entry;    /* the index of an entry whose effect is unknown; 0: none */
    struct redo_caller caller; /* this and the following fields describe the current request */
    struct bytes writes;       /* a struct pb_item for each selected Put or DeleteRange */
    bool has_changed_keys;
};

/* `scratch` is for file_create_nameless. */
struct redo *redo_new(const struct redo_source *source, const char *scratch);
void redo_free(struct redo *r); /* `r` may be NULL */
/* Loads users and alarms, and leaves errors in `file`. The caller sets both revisions, and appends
 * the database's keys and leases to the table. */
void redo_load(struct redo *r, struct bbolt *file);
/* Applies the entries. Returns ERR_FORMAT if the effect of an entry is unknown. The other errors
 * are ERR_CORRUPT, ERR_TOO_LONG and those of file.h. */
int redo_run(struct redo *r, struct why *why);

#endif
