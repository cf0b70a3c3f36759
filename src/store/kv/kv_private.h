/* kv_private.h -- the fields of the key-value store, shared by kv_*.c and verify.c. */
#ifndef STORE_KV_KV_PRIVATE_H
#define STORE_KV_KV_PRIVATE_H

#include "store/kv/key_table.h"
#include "store/kv/kv_leases.h"
#include "store/kv/kv_recent.h"
#include "store/kv/kv_store.h"
#include "store/kv/kv_tables.h"
#include "store/kv/limits.h"
#include "store/lmdb/env.h"
#include "wire/content.h"

/* Which table is live is in struct kv_restoring. Table T has the index LEASES + T (kv_record.c).
 * Each of these four has the tails of its long keys in the table that is TAILS further on.
 * From format 5 on, the leases that belong to table T are in LEASE_RECORDS + T (kv_leases.c). */
enum { TABLE_1, TABLE_2, LEASES, TAILS = LEASES + 2, HISTORY_ROWS = TAILS + 4, HISTORY_RECORDS, LEASE_RECORDS };
enum { AUTH_RECORDS = LEASE_RECORDS + 2 };      /* from format 6 on (kv_auth_table.c) */
extern const struct env_options kv_env_options; /* sizes excepted */

#define INDEX_SIZE  8u
#define RECORD_HEAD 16u /* before a stored value: u64 revision, u64 hash (kv_record.c) */

/* The replacement of the store by commands of the log (kv_restore.c). */
struct kv_restoring {
    /* the live table; the other one has the records of a restore in progress */
    unsigned live;
    raft_index begin;    /* index of its COMMAND_RESTORE_BEGIN; 0: no restore in progress */
    uint64_t count, sum; /* of its records so far: their number, and the sum of their hashes */
};

/* The store as of one entry, besides its records and members. */
struct kv_state {
    struct raft_pos applied;
    uint64_t records, config; /* its hash is the sum of these two and that of the metadata */
    struct metadata metadata;
    struct kv_restoring restoring;
    uint64_t stream_end; /* of the history's old records (kv_rows.c) */
};

static inline uint64_t kv_state_hash(const struct kv_state *state)
{
    return state->records + state->config + content_metadata_hash(&state->metadata);
}

/* Reads the rows of the history in one transaction (kv_rows.c). All zero: it has not begun. */
struct kv_row_reader {
    MDB_cursor *cursor;
    bool is_at_row;
    struct history_place at; /* the place of that row */
};

/* Appends them in a write transaction. All zero: it has not begun. */
struct kv_row_writer {
    uint64_t rows, pieces; /* that it has added to the tables */
    /* The rows that are not in the tables yet, and the end of the stream with their old records. */
    struct bytes held_rows, held_stream;
    raft_index first_held; /* the revision of the first of them */
};

/* Whether each table of keys has an index of leases. */
static inline bool kv_has_index(const struct kv_state *state)
{
    return state->metadata.format >= FORMAT_ATTRIBUTES;
}

/* A table of keys and its index of leases, in one transaction. */
struct kv_cursors {
    struct key_cursor records, index;
};

struct kv_read_txn {
    struct kv_store *store;
    struct env_reader *reader;
    struct kv_cursors cursors;
    struct kv_state state;
    uint64_t state_number; /* of the reader, when `state` was read */
    unsigned file;         /* as in struct kv_version (kv_bookmarks.h) */
    unsigned table;        /* the table that it reads */
    bool waiting;          /* the cursor is at the pair that kv_read_txn_next returns next */
    bool at_end;

    /* kv_read_txn_tables */
    struct kv_tables tables;
    struct kv_row_reader rows;
    struct budget *budget;
    uint64_t only_lease; /* ranges have only the keys of this lease; 0: they have all keys */
};

struct kv_store {
    struct env *env;
    struct path note;        /* of the quarantine */
    atomic_bool quarantined; /* there is a note of that on the disk (kv_quarantine.c) */
    uint64_t max_size, reserve;
    struct kv_state state; /* as of the last commit; for the applier only */
    struct {
        MDB_txn *txn; /* NULL: everything applied is committed */
        struct kv_cursors cursors;
        struct kv_state state; /* after the last entry applied */
        struct record found;   /* at the cursor, for a write of that key */
        uint64_t found_hash;   /* of that record; 0: the key is absent */
        uint64_t bytes;        /* of the records that were set */
        uint64_t changes;      /* records that were set or deleted */
        struct kv_row_reader row_reader;
        struct kv_row_writer row_writer;
    } open; /* the open transaction; for the applier only */
    /* The entry that has failed last, or those of the commit; 0: the error had none. */
    raft_index failed_first, failed_last;
    struct kv_recent *recent; /* its changes, for kv_store_get */
    atomic_ullong steps;      /* kv_store_steps */
    atomic_bool is_urgent;    /* kv_store_set_urgent */
    atomic_ullong used;       /* bytes, including the open transaction */
    uint64_t committed;       /* the same without it; for the applier only */
    /* The same two for the history, which those leave out. */
    atomic_ullong history_used;
    uint64_t history_committed;
    bool needs_trim;       /* rows below the compact revision are left */
    unsigned returns_left; /* further commits that may return free pages to the disk */
    /* The highest that an applied entry has set, for struct kv_as_of. */
    atomic_ullong compact_revision;
    atomic_ullong disk_free; /* bytes, at the time disk_looked_at (clock_now_ms) */
    atomic_ullong disk_looked_at;
    /* As of the last commit: bytes of the file that LMDB uses, by how many more it may grow under
     * the limit on the size of files (UINT64_MAX: no limit), and, where these are few, its longest
     * run of free pages. */
    atomic_ullong file_size, file_growth, file_run;
    atomic_ullong file_limit;      /* that limit itself */
    atomic_ullong pending;         /* bytes that the open transaction may add to the file */
    struct kv_read_txn *read_txns; /* one for each reader of the environment */
    struct kv_bookmarks *bookmarks;
    struct kv_bookmarks *history_bookmarks; /* apart, so that they displace none of a range */
};

static inline void kv_count_step(struct kv_store *s)
{
    atomic_fetch_add_explicit(&s->steps, 1, memory_order_relaxed);
}

static inline uint64_t kv_all_committed(const struct kv_store *s)
{
    return s->committed + s->history_committed;
}

/* For the applier, before readers can see the store with that compact revision. */
static inline void kv_note_compact_revision(struct kv_store *s, raft_index compact_revision)
{
    if (compact_revision > atomic_load(&s->compact_revision))
        atomic_store(&s->compact_revision, compact_revision);
}

/* The leases that belong to that table of keys, in the open transaction. */
static inline struct kv_leases kv_open_leases(const struct kv_store *s, unsigned table)
{
    return (struct kv_leases){
        .env = s->env, .txn = s->open.txn, .table = table, .format = s->open.state.metadata.format};
}

/* The same in a read transaction, for the table that it reads. */
static inline struct kv_leases kv_read_leases(const struct kv_read_txn *t)
{
    return (struct kv_leases){.env = t->store->env,
                              .txn = t->reader->txn,
                              .reader = t->reader,
                              .table = t->table,
                              .format = t->state.metadata.format};
}

/* ---- kv_record.c ---- */

/* For TABLE_1 or TABLE_2. They must be closed before the transaction ends. */
void kv_cursors_open(struct kv_cursors *c, struct env *env, MDB_txn *txn, unsigned table);
void kv_cursors_close(struct kv_cursors *c);
/* Writes the record of a key, and adds its hash to *sum. The index of leases stays as it is. */
int kv_record_set(struct kv_cursors *c, const struct record *r, uint64_t *sum);
/* The same with the index, for a key that must be greater than all that are there: ERR_EXISTS. */
int kv_record_append(struct kv_cursors *c, const struct record *r, uint64_t *sum);
/* Writes the value of a record under that key of LMDB, as env_put does, and adds its hash to
 * *sum. */
int kv_record_put(struct env *e, MDB_cursor *c, MDB_val key, const struct record *r, unsigned flags, uint64_t *sum);
/* The bytes of a stored value before those of the client. */
struct kv_head {
    uint8_t bytes[RECORD_HEAD + RECORD_EXTENSION_SIZE];
    size_t size;
};
void kv_record_encode_head(const struct record *r, uint64_t hash, struct kv_head *out);
/* Reads a record without verifying its hash. ERR_CORRUPT: too short. */
int kv_record_head(struct view key, const MDB_val *data, struct record *out, uint64_t *hash);
/* ERR_CORRUPT if a record that was read so is corrupt. */
int kv_record_verify(const struct record *r, uint64_t hash);
/* Both in one. */
int kv_record_split(struct view key, const MDB_val *data, struct record *out);
/* The least key from `from` on that has this lease; 0: a time of its own. It is valid until the
 * next use of the index. */
int kv_record_find_leased(struct kv_cursors *c, uint64_t lease, struct view from, struct view *key);
/* For a key whose record changes from `old` to `next`. */
int kv_record_update_index(struct key_cursor *index, const struct record *old, const struct record *next);

/* ---- kv_write_txn.c ---- */

struct kv_tables kv_write_txn_tables(struct kv_store *s); /* of the open transaction */

/* ---- kv_rows.c ---- */

struct kv_rows kv_rows_of_store(struct kv_store *s); /* of the open transaction */
struct kv_rows kv_rows_of_read_txn(struct kv_read_txn *t);
/* A write transaction that appends rows, of the store or of its shadow. */
struct kv_row_sink {
    struct env *env;
    MDB_txn *txn;
    struct kv_row_writer *writer;
    uint64_t *stream_end;
};
/* As `append` of struct kv_rows. `old_hash` is the one that is stored with the old record. */
void kv_rows_hold(struct kv_row_sink sink, const struct history_row *row, const struct record *old, uint64_t old_hash);
uint64_t kv_rows_held_bytes(const struct kv_row_writer *w);
int kv_rows_flush(struct kv_row_sink sink);    /* before the transaction commits */
int kv_rows_flush_if_many(struct kv_store *s); /* after a write, when no view of a record is left */
void kv_rows_clear(struct kv_row_writer *w);
/* Flushes the rows of the open transaction, and deletes some of those below the compact revision.
 * *has_more: others are left. */
int kv_rows_finish(struct kv_store *s, bool *has_more);
/* Shows each row from the compact revision on, with its old record, until `visit` returns an error.
 * ERR_CORRUPT: one is corrupt, or they do not add up to the metadata. */
typedef int kv_row_visitor(void *context, const struct history_row *row, const struct record *old);
int kv_rows_visit_all(struct kv_read_txn *t, kv_row_visitor *visit, void *context);
uint64_t kv_rows_used(struct env *e, MDB_txn *txn); /* bytes of both tables */

/* ---- kv_auth_table.c ---- */

struct kv_auth_table kv_auth_table_of_store(struct kv_store *s); /* of the open transaction */
/* For a record whose key is greater than all that are there. */
int kv_auth_append(struct env *env, MDB_txn *txn, const struct record *r);
/* Shows each record that is intact, until `visit` returns an error. ERR_CORRUPT: afterwards, if
 * they do not add up to the metadata. */
typedef int kv_auth_visitor(void *context, const struct record *r);
int kv_auth_visit_all(struct kv_read_txn *t, kv_auth_visitor *visit, void *context);

/* ---- kv_format_upgrade.c ---- */

/* Gives the store the tables of a higher format, in the open transaction, before its metadata
 * follow. */
int kv_change_tables(struct kv_store *s, unsigned format);

/* ---- kv_restore.c ---- */

unsigned kv_staging_table(const struct kv_restoring *r); /* the one that is not live */
/* Applies entry `index`, a command for which command_is_restore, in the open transaction. */
int kv_apply_restore(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result);

/* ---- kv_space.c ---- */

/* Bytes of the pages in use. */
struct kv_usage {
    uint64_t data, history;
};
struct kv_usage kv_usage_of(struct env *e, MDB_txn *txn);
/* For the applier only: with its open transaction, and after a commit. */
void kv_note_used(struct kv_store *s, struct kv_usage usage);
void kv_note_committed(struct kv_store *s, struct kv_usage usage);

void kv_update_free_space(struct kv_store *s); /* any thread */
/* Notes what the open transaction may add to the file; only for the applier. */
void kv_note_pending(struct kv_store *s);
/* After a commit: returns free pages to the disk if that needs them. The store took `used_before`
 * bytes before it, with its history. */
void kv_return_pages(struct kv_store *s, uint64_t used_before);
/* Whether the file can hardly grow any more, so that free pages in it count. */
bool kv_file_ends(const struct kv_store *s);

/* ---- kv_quarantine.c ---- */

struct kv_quarantine {
    bool there, unreadable;
    char reason[KV_REASON_MAX];
};
#define KV_NOTE ".doubt" /* the note is the file with this suffix */
int kv_quarantine_read(const char *path, struct kv_quarantine *out);
/* The place of the store that was at `path`: it may have been set aside. */
struct path kv_quarantine_original(const char *path);

/* ---- kv_state.c: records besides the key-value pairs, as of a transaction ---- */

int kv_read_state(struct kv_store *s, MDB_txn *txn, struct kv_state *out); /* without `config` */
int kv_read_position(struct kv_store *s, MDB_txn *txn, struct kv_position *out);
int kv_put_state(struct kv_store *s, MDB_txn *txn, const struct kv_state *state);
int kv_put_members(struct kv_store *s, MDB_txn *txn, raft_index index, struct view payload);

#endif
