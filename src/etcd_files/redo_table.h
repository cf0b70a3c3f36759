/* redo_table.h -- etcd's keys and leases while redo.c applies WAL entries to them.
 *
 * The table is a sorted array in a mapped temporary file, so it needs no heap memory. Rows never
 * move: a row is reserved in advance for every key and lease that the entries could create. Keys
 * and values are views, which must stay valid as long as the table. */
#ifndef ETCD_FILES_REDO_TABLE_H
#define ETCD_FILES_REDO_TABLE_H

#include "base/bytes.h"
#include "base/err.h"

/* Identifies either a key or a lease. As in a dump, leases sort after all keys, by their
 * little-endian IDs. */
struct redo_name {
    struct view key;
    uint64_t lease;
};

struct redo_row {
    struct redo_name name;
    bool exists;
    /* `value`, `created`, `revision`, `version` and `lease` are used only in the row of a key. If
     * an entry has deleted the key, `revision` is that of the deletion. */
    struct view value;
    uint64_t created, revision, version, lease;
    uint64_t ttl_ms; /* applies to leases */
    /* Each lease and its keys form a doubly linked list, which begins at the lease's row. */
    struct redo_row *previous, *next;
};

struct redo_table;

/* These functions build the table, and must be called in this order. `scratch` is the path prefix
 * for the temporary file (file_create_nameless). Rows must be appended in ascending order. Only
 * redo_table_finish reports errors: ERR_INVALID for a wrong order, or a file error, for which it
 * also sets errno. */
struct redo_table *redo_table_new(const char *scratch);
void redo_table_reserve(struct redo_table *t, struct redo_name name);
void redo_table_append(struct redo_table *t, const struct redo_row *row);
enum err redo_table_finish(struct redo_table *t);
void redo_table_free(struct redo_table *t);

struct redo_rows {
    struct redo_row *begin, *end; /* the range includes rows whose `exists` is false */
};

struct redo_rows redo_table_all(const struct redo_table *t);
/* Returns the rows of a key range. As in etcd's API, an empty `end` selects one key, and "\0"
 * selects all keys from `key` on. */
struct redo_rows redo_table_range(const struct redo_table *t, struct view key, struct view end);
/* Returns the row for `name`, which must have been passed to redo_table_reserve. */
struct redo_row *redo_table_row(const struct redo_table *t, struct redo_name name);
/* Returns the row of the lease `id`, or NULL if no such lease exists. */
struct redo_row *redo_table_lease(const struct redo_table *t, uint64_t id);
void redo_table_set_lease(const struct redo_table *t, struct redo_row *key, uint64_t id);

#endif
