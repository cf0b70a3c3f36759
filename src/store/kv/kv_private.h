/* kv_private.h -- the fields of the key-value store, shared by kv_*.c and verify.c. */
#ifndef STORE_KV_KV_PRIVATE_H
#define STORE_KV_KV_PRIVATE_H

#include "base/err.h"
#include "store/kv/key_table.h"
#include "store/kv/kv_leases.h"
#include "store/kv/kv_recent.h"
#include "store/kv/kv_store.h"
#include "store/kv/kv_tables.h"
#include "store/kv/kv_values.h"
#include "store/kv/limits.h"
#include "store/kv/queue/adjacency.h"
#include "store/kv/queue/queue_cursor.h"
#include "store/lmdb/env.h"
#include "wire/content.h"

/* The numbers of the LMDB tables. There are two tables of keys, TABLE_1 and TABLE_2. One is live,
 * and a restore fills the other (struct kv_restoring). For each table of keys T:
 * - LEASES + T is its lease index, which lists the keys that expire (kv_record.c).
 * - LEASE_RECORDS + T holds its leases, from format 5 on (kv_leases.c).
 *
 * A key that is too long for LMDB is split into segments, both in a table of keys and in a lease
 * index. The first segment stays in that table. If the table's number is N, the other segments are
 * in the table TAILS + N (key_table.h). */
enum { TABLE_1, TABLE_2, LEASES, TAILS = LEASES + 2, HISTORY_ROWS = TAILS + 4, HISTORY_RECORDS, LEASE_RECORDS };
/* The table of users, roles and rate limits, from format 6 on (kv_auth_table.c). */
enum { AUTH_RECORDS = LEASE_RECORDS + 2 };
/* The update queue, from format 7 on (queue/queue.h). */
enum { QUEUE = AUTH_RECORDS + 1 };
/* The large values, from format 9 on (kv_values.h). */
enum { VALUES = QUEUE + 1, RETIRED_VALUES };
/* The options for opening the store with env_open, except for the sizes. */
extern const struct env_options kv_env_options;

#define INDEX_SIZE 8u
/* The size of the header that precedes each stored value: u64 revision, u64 hash (kv_record.c). */
#define RECORD_HEAD 16u
/* The sizes of the prefix of a record with a compressed or large value, and of the reference that
 * takes the place of a large value. */
#define RECORD_PREFIX    8u
#define RECORD_REFERENCE 20u

/* The state of a restore, which replaces the store through commands in the log (kv_restore.c). */
struct kv_restoring {
    /* The table of keys that clients use: TABLE_1 or TABLE_2. The other table holds the records of
     * a restore in progress. */
    unsigned live;
    raft_index begin;    /* the index of the COMMAND_RESTORE_BEGIN; 0: no restore in progress */
    uint64_t count, sum; /* the number of records restored so far, and their hash sum */
};

/* The state of the store as of one entry, excluding its records and members. */
struct kv_state {
    struct raft_pos applied;
    /* The sum of the hashes of all records, and the hash of the cluster configuration. */
    uint64_t records, config;
    struct metadata metadata;
    struct kv_restoring restoring;
    /* The offset at which the history's stream of replaced records ends. The history stores these
     * records one after another, as a stream of bytes that is cut into pieces of one page
     * (kv_rows.c). */
    uint64_t stream_end;
    struct queue_extent queue;
    struct kv_values_state values;
};

static inline uint64_t kv_state_hash(const struct kv_state *state)
{
    return state->records + state->config + content_metadata_hash(&state->metadata);
}

/* The state for reading history rows in one transaction (kv_rows.c). Each row is one change of a
 * key. The struct is initially all zeros. */
struct kv_row_reader {
    MDB_cursor *cursor;
    bool is_at_row;
    struct history_position at; /* the position of the cursor's row */
};

/* The state for appending history rows in a write transaction. The struct is initially all
 * zeros. */
struct kv_row_writer {
    /* The numbers of rows, and of page-sized pieces of replaced records, that were added so far. */
    uint64_t rows, pieces;
    /* The rows that are buffered in memory and not written to LMDB yet, and the records that those
     * rows have replaced. */
    struct bytes held_rows, held_stream;
    raft_index first_held; /* the revision of the first buffered row */
};

/* Returns whether each table of keys has a lease index. */
static inline bool kv_has_index(const struct kv_state *state)
{
    return state->metadata.format >= FORMAT_ATTRIBUTES;
}

/* A table of keys and its index of leases, in one transaction. */
struct kv_cursors {
    struct key_cursor records, index;
    bool has_placeholder; /* the index has a row that must not be committed (kv_record.c) */
};

struct kv_read_txn {
    struct kv_store *store;
    struct env_reader *reader;
    struct kv_cursors cursors;
    struct queue queue; /* holds a reference to its index */
    struct kv_state state;
    /* Identifies the commit from which `state` was read (env_reader.state_number). */
    uint64_t state_number;
    unsigned file;  /* changes when a snapshot replaces the store's file */
    unsigned table; /* the table of keys that this transaction reads */
    /* True if a seek has just positioned the cursor, so that kv_read_txn_next must return the
     * current key instead of advancing. */
    bool waiting;
    bool at_end;
    struct queue_cursor keys;

    /* The remaining fields implement struct kv_tables for this transaction (kv_read_txn_tables). */
    struct kv_tables tables;
    struct kv_row_reader rows;
    struct budget *budget;
    uint64_t only_lease; /* restricts ranges to the keys of this lease; 0: no restriction */
};

/* A key's record in the table, which a queued record may supersede (queue/queue.h). */
struct kv_base {
    uint64_t hash; /* all fields are 0 if the key has no row */
    raft_index revision;
    size_t value_size;
};

/* The progress of the merge (queue/kv_merge.c). It is not stored, but it is rolled back, so that a
 * transaction that is repeated after ERR_AGAIN makes the same changes. */
struct kv_merge {
    uint8_t key[RECORD_KEY_MAX]; /* where the sweep continues */
    size_t key_size;             /* 0: at the key of the oldest queued record */
    uint64_t debt;               /* the weight of the updates that are due to be merged */
};

struct kv_store {
    struct env *env;
    /* The path of the file that marks the store as quarantined. A quarantined store is corrupt or
     * differs from other members' stores, and must not be read. */
    struct path quarantine_path;
    /* True if the quarantine is recorded on the disk (kv_quarantine.c). */
    atomic_bool quarantined;
    uint64_t max_size, reserve;
    const struct kv_observer *observer; /* may be NULL */
    struct kv_state state;              /* as of the last commit; for the applier only */
    struct {
        MDB_txn *txn; /* NULL if everything that was applied is committed to LMDB */
        struct kv_cursors cursors;
        struct kv_state state; /* after the last entry applied */
        /* The record that the last lookup found. The next write of that key replaces or deletes
         * this record. */
        struct record found;
        uint64_t found_hash; /* the hash of `found`; 0: the key is absent */
        size_t found_size;   /* of its stored value, or of a row that the queue has deleted */
        struct kv_base base; /* of the key that the last lookup found */
        uint64_t bytes;      /* the size of the records that were set */
        uint64_t changes;    /* records that were set or deleted */
        uint64_t retired;    /* large values that were replaced */
        bool is_disk_tight;  /* true if kv_spare_disk was 0 when the transaction began */
        struct queue queue;
        struct queue_cursor keys; /* at the key of the last lookup */
        bool is_index_pinned;     /* true if readers keep too many versions of the index */
        uint64_t queue_limit;     /* the length at which the queue is full */
        uint64_t offered_weight;  /* of the writes for the queue, even if it was full */
        uint64_t direct_weight;   /* of the other writes, including leases */
        struct adjacency adjacency;
        struct kv_merge merge;
        uint64_t merged_bytes; /* of the pages that the merge has written, approximately */
        struct kv_row_reader row_reader;
        struct kv_row_writer row_writer;
    } open; /* the open transaction; for the applier only */
    /* The range of entries that the last error concerned: one entry that could not be applied, or
     * all entries of a failed commit. Both are 0 if the error concerned no entry. */
    raft_index failed_first, failed_last;
    struct kv_recent *recent; /* the open transaction's changes, for kv_store_get */
    atomic_ullong steps;      /* counts the applier's progress, to detect a hung disk */
    atomic_bool is_urgent;    /* true if commits flush at full speed, without pauses */
    atomic_llong open_keys;   /* the number of keys in the open transaction, or -1 */
    atomic_ullong used;       /* bytes in use, including the open transaction */
    uint64_t committed;       /* bytes in use as of the last commit; for the applier only */
    /* Bytes that the history uses. `history_used` includes the open transaction, and
     * `history_committed` is as of the last commit. `used` and `committed` do not include the
     * history. */
    atomic_ullong history_used;
    uint64_t history_committed;
    /* Bytes that the update queue uses as of the last commit. `used` and `committed` do not include
     * them either. */
    atomic_ullong queue_committed;
    struct queue_versions *queue_versions;
    struct kv_merge merge; /* as of the last commit; for the applier only */
    /* True if history rows below the compact revision remain to be deleted. */
    bool needs_trim;
    unsigned returns_left; /* how many more commits try to release free pages to the file system */
    /* The highest compact revision that an applied entry has set. Single-key reads report it. */
    atomic_ullong compact_revision;
    /* Free bytes on the disk, measured at disk_checked_at (clock_now_ms). */
    atomic_ullong disk_free;
    atomic_ullong disk_checked_at;
    /* These three sizes are in bytes, as of the last commit.
     * - `file_size` is the part of the file that LMDB uses.
     * - `file_growth` is how much the file may still grow under ulimit -f, or UINT64_MAX for no
     *   limit.
     * - `file_run` is the longest run of adjacent free pages. It is 0 unless
     *   kv_file_is_near_limit returns true. */
    atomic_ullong file_size, file_growth, file_run;
    atomic_ullong file_blocks;     /* bytes that the file takes on the disk */
    atomic_ullong file_limit;      /* the file size limit (ulimit -f) */
    atomic_ullong pending;         /* bytes that the open transaction may add to the file */
    struct kv_read_txn *read_txns; /* one for each struct env_reader of `env` */
    struct kv_bookmarks *bookmarks;
    /* Cached cursors for the next pages of history listings (kv_bookmarks.h). They are kept
     * separately, so that they do not evict the cursors of key listings in `bookmarks`. */
    struct kv_bookmarks *history_bookmarks;
};

static inline void kv_count_step(struct kv_store *s)
{
    atomic_fetch_add_explicit(&s->steps, 1, memory_order_relaxed);
}

static inline uint64_t kv_all_committed(const struct kv_store *s)
{
    return s->committed + s->history_committed + atomic_load(&s->queue_committed);
}

/* Records a new compact revision. The applier calls it before readers can see the store with that
 * compact revision. */
static inline void kv_update_compact_revision(struct kv_store *s, raft_index compact_revision)
{
    if (compact_revision > atomic_load(&s->compact_revision))
        atomic_store(&s->compact_revision, compact_revision);
}

/* Returns the leases that belong to the table of keys `table`, in the open transaction. */
static inline struct kv_leases kv_open_leases(const struct kv_store *s, unsigned table)
{
    return (struct kv_leases){
        .env = s->env, .txn = s->open.txn, .table = table, .format = s->open.state.metadata.format};
}

/* Returns the leases that belong to the table that a read transaction reads. */
static inline struct kv_leases kv_read_leases(const struct kv_read_txn *t)
{
    return (struct kv_leases){.env = t->store->env,
                              .txn = t->reader->txn,
                              .reader = t->reader,
                              .table = t->table,
                              .format = t->state.metadata.format};
}

static inline struct kv_values kv_open_values(struct kv_store *s)
{
    return (struct kv_values){.env = s->env, .txn = s->open.txn, .state = &s->open.state.values};
}

static inline struct kv_values kv_read_values(struct kv_read_txn *t)
{
    return (struct kv_values){
        .env = t->store->env, .txn = t->reader->txn, .reader = t->reader, .state = &t->state.values};
}

/* ---- kv_record.c ---- */

/* Opens cursors for TABLE_1 or TABLE_2. They must be closed before the transaction ends. */
void kv_cursors_open(struct kv_cursors *c, struct env *env, MDB_txn *txn, unsigned table);
void kv_cursors_close(struct kv_cursors *c);
/* Writes the record of a key, and adds its hash to *sum. It does not update the lease index. */
enum err kv_record_set(struct kv_cursors *c, const struct record *r, uint64_t *sum);
/* Writes a record like kv_record_set, and also updates the lease index. Returns ERR_EXISTS unless
 * the key is greater than all existing keys. */
enum err kv_record_append(struct kv_cursors *c, const struct record *r, uint64_t *sum);
/* Deletes a row that the caller has seen. It does not update the lease index. */
enum err kv_record_delete(struct key_cursor *records, struct view key);
/* Writes a record under the LMDB key `key` with env_put, and adds its hash to *sum. */
int kv_record_put(struct env *e, MDB_cursor *c, MDB_val key, const struct record *r, unsigned flags, uint64_t *sum);
/* A record as it is stored, except for its key: `bytes`, followed by `value`. If the record refers
 * to a large value, `value` is empty. */
struct kv_head {
    uint8_t bytes[RECORD_PREFIX + RECORD_HEAD + RECORD_EXTENSION_SIZE + RECORD_REFERENCE];
    size_t size;
    struct view value;
};
void kv_record_encode_head(const struct record *r, uint64_t hash, struct kv_head *out);
/* Decodes a record, and sets *hash to its stored hash without verifying it. Of a large value it
 * knows only the size, and a number that has been verified (kv_values_load). Returns ERR_CORRUPT if
 * the data is too short. */
enum err kv_record_head(struct view key, const MDB_val *data, struct record *out, uint64_t *hash);
/* Verifies a record from kv_record_head against its hash, except for a large value that has not
 * been loaded. Returns 0 or ERR_CORRUPT. */
enum err kv_record_verify(const struct record *r, uint64_t hash);
/* Decodes and verifies a record, with kv_record_head and kv_record_verify. */
enum err kv_record_split(struct view key, const MDB_val *data, struct record *out);
/* Works like kv_record_split, but also loads and verifies a large value. */
enum err kv_record_read(const struct kv_values *v, struct view key, const MDB_val *data, struct record *out);
/* The kv_values_owner_test for a struct key_table. No record with a large value is ever queued. */
kv_values_owner_test kv_record_owns_value;
/* Searches the lease index for the first key at or after `from` that is attached to `lease`. A
 * `lease` of 0 selects the keys that have their own TTL. *key is valid until the next use of the
 * index. */
enum err kv_record_find_leased(struct kv_cursors *c, uint64_t lease, struct view from, struct view *key);
/* Updates the lease index for a key whose record changes from `old` to `next`. */
enum err kv_record_update_index(struct kv_cursors *c, const struct record *old, const struct record *next);
/* Completes the updates of the lease index. Call it before the transaction commits. */
enum err kv_record_finish_index(struct kv_cursors *c);

/* ---- kv_write_txn.c ---- */

/* Returns the interface through which commands access the open transaction (kv_tables.h). */
struct kv_tables kv_write_txn_tables(struct kv_store *s);

/* ---- kv_queue.c ---- */

/* Returns the weight of queued records, which measures the queue's length and the merge's work. It
 * bounds both the queue's disk space and the memory of its index. */
uint64_t kv_queue_weight(uint64_t bytes, uint64_t records);
uint64_t kv_queue_length(const struct queue_extent *extent, const struct queue_index *index);
/* Returns whether the committed queue exceeds its limit, for example on a filling disk. */
bool kv_queue_is_too_long(const struct kv_store *s);
/* Returns the size of the free pages that the file should keep for the merge; 0 on a tight disk. */
uint64_t kv_queue_held_bytes(const struct kv_store *s);
/* Sets up s->open.queue for a transaction that has just begun. */
void kv_queue_begin(struct kv_store *s);
/* Writes the key that was found last to the queue or the table, and adds its hash to the sum. Sets
 * *offered_weight to the weight of the write, or to 0 if it was not meant for the queue. */
enum err kv_queue_write(struct kv_store *s, const struct key_change *change, uint64_t *offered_weight);

/* ---- kv_merge.c ---- */

/* If the queue is nearly full, merges several times the weight of a write that has just ended. Like
 * the write, it invalidates the cursors and all views. */
enum err kv_merge_if_crowded(struct kv_store *s, uint64_t weight);
/* Merges the part of the queue that is due, and writes the rest to LMDB. Call it before committing
 * a transaction that has entries. In a transaction without entries, it merges one slice. */
enum err kv_merge(struct kv_store *s);

/* ---- kv_rows.c ---- */

/* These functions return the history rows of the open transaction, or of a read transaction. */
struct kv_rows kv_rows_of_store(struct kv_store *s);
struct kv_rows kv_rows_of_read_txn(struct kv_read_txn *t);
/* A write transaction that appends history rows. It belongs to the store, or to the new file into
 * which a snapshot is being loaded. */
struct kv_row_sink {
    struct env *env;
    MDB_txn *txn;
    struct kv_row_writer *writer;
    uint64_t *stream_end;
    /* True if several pieces may be stored in one LMDB value, which then needs adjacent pages. */
    bool joins_pieces;
};
/* Adds a history row to the in-memory buffer of sink.writer. `old` is the record that the change
 * has replaced, and `old_hash` is the hash that is stored with that record. */
void kv_rows_hold(struct kv_row_sink sink, const struct history_row *row, const struct record *old, uint64_t old_hash);
uint64_t kv_rows_held_bytes(const struct kv_row_writer *w);
/* Writes the buffered history rows to LMDB. Call it before the transaction commits. */
enum err kv_rows_flush(struct kv_row_sink sink);
/* Writes the buffered history rows to LMDB if there are many. Call it after writing a key, when no
 * view of a record is in use. */
enum err kv_rows_flush_if_many(struct kv_store *s);
void kv_rows_clear(struct kv_row_writer *w);
/* Writes the buffered history rows of the open transaction to LMDB, and deletes some of the rows
 * below the compact revision. Sets *has_more if more such rows remain. */
enum err kv_rows_finish(struct kv_store *s, bool *has_more);
/* kv_rows_visit_all passes each row from the compact revision on, with its old record, to `visit`,
 * until that returns an error. It returns ERR_CORRUPT if a row is corrupt, or if the rows do not
 * add up to the totals in the store's metadata. */
typedef enum err kv_row_visitor(void *context, const struct history_row *row, const struct record *old);
enum err kv_rows_visit_all(struct kv_read_txn *t, kv_row_visitor *visit, void *context);
/* Returns the bytes that the history uses, in its table of rows and its table of replaced
 * records. */
uint64_t kv_rows_used(struct env *e, MDB_txn *txn);

/* ---- kv_auth_table.c ---- */

/* Returns the table of users, roles and rate limits in the open transaction. */
struct kv_auth_table kv_auth_table_of_store(struct kv_store *s);
/* Adds a record to the table of users, roles and rate limits. Its key must be greater than all
 * existing keys. */
enum err kv_auth_append(struct env *env, MDB_txn *txn, const struct record *r);
/* kv_auth_visit_all passes each intact user, role and rate limit record to `visit`, until that
 * returns an error. At the end it returns ERR_CORRUPT if the records do not add up to the totals in
 * the store's metadata. */
typedef enum err kv_auth_visitor(void *context, const struct record *r);
enum err kv_auth_visit_all(struct kv_read_txn *t, kv_auth_visitor *visit, void *context);

/* ---- kv_format_upgrade.c ---- */

/* Creates the tables of a higher format in the open transaction. Call it before upgrading the
 * metadata. */
enum err kv_change_tables(struct kv_store *s, unsigned format);

/* ---- kv_restore.c ---- */

/* Returns the table of keys that a restore fills, which is the one that clients do not use. */
unsigned kv_staging_table(const struct kv_restoring *r);
/* Applies a restore command (command_is_restore) as the entry `index`, in the open transaction. */
enum err kv_apply_restore(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result);

/* ---- kv_space.c ---- */

/* The bytes of the LMDB pages in use, for the table's data, the history and the update queue.
 * Retired values count as history. Queued creations count as data, and the rows of queued deletions
 * as part of the queue. */
struct kv_usage {
    uint64_t data, history, queue;
};
struct kv_usage kv_usage_of(struct env *e, MDB_txn *txn, const struct kv_state *state);
/* These functions record the usage of the open transaction, and the usage after a commit. Only the
 * applier may call them. */
void kv_update_used(struct kv_store *s, struct kv_usage usage);
void kv_update_committed(struct kv_store *s, struct kv_usage usage);

void kv_update_free_space(struct kv_store *s); /* any thread may call it */
/* Returns the bytes by which the file can grow before the disk counts as tight. On a tight disk the
 * store must not rely on finding adjacent pages, or use space that admission has not counted. */
uint64_t kv_spare_disk(const struct kv_store *s);
/* Adds the file's free pages to kv_spare_disk, but at most doubles it. For the applier only. */
uint64_t kv_spare_space(const struct kv_store *s);
/* Returns the bytes of pages that one commit may write to merge the update queue. kv_store_space
 * keeps several times as much free. */
uint64_t kv_merge_budget(const struct kv_store *s);
/* Records how much the open transaction may add to the file. Only the applier may call it. */
void kv_update_pending(struct kv_store *s);
/* Releases free pages after a commit, if the disk needs the space. `used_before` is the store's
 * size before the commit, including its history. The file may keep `held` more free bytes. */
void kv_return_pages(struct kv_store *s, uint64_t used_before, uint64_t held);
/* Returns whether the file is near its maximum size, so that new data must fit in its free pages.
 * This is the case if ulimit -f allows less than 2 * KV_DISK_RESERVE bytes of growth. On a file
 * system that cannot release free pages, it is also the case if less than KV_DISK_NEAR_BYTES of the
 * disk is free. */
bool kv_file_is_near_limit(const struct kv_store *s);

/* ---- kv_store.c and kv_dump.c, for kv_copy.c ---- */

/* Opens a store in an environment that is already open, and that it then owns. */
enum err kv_store_open_in(struct env *env, uint64_t max_size, struct kv_store **out);
/* Writes a snapshot to the open, empty `file`, like kv_store_backup. */
enum err kv_dump_snapshot(struct kv_store *s, uint64_t cluster, struct dump_file *file, const atomic_bool *cancel,
                          struct dump_id *out);
/* Loads a snapshot into a shadow of `s`. The caller discards *shadow, even after an error. */
enum err kv_dump_load_shadow(struct kv_store *s, struct reader *r, const atomic_bool *cancel, struct env **shadow);
/* Records the state of the file that env_swap has just put in place. Its queue must be empty. */
void kv_adopt_state(struct kv_store *s, const struct kv_state *state, struct kv_usage usage);

/* ---- kv_quarantine.c ---- */

/* The content of the file that marks the store as quarantined. `there` is true if the file exists,
 * and `unreadable` is true if LMDB must not open the store again. */
struct kv_quarantine {
    bool there, unreadable;
    char reason[KV_REASON_MAX];
};
#define KV_QUARANTINE_SUFFIX ".doubt" /* the suffix of the quarantine marker file */
enum err kv_quarantine_read(const char *path, struct kv_quarantine *out);
/* Returns the current path of the store that was at `path`. The two differ if the store was corrupt
 * and has been renamed (kv_store_set_aside). */
struct path kv_quarantine_original(const char *path);

/* ---- kv_state.c: the records other than keys and leases, as of a transaction ---- */

/* Reads the store's state, except for the hash of the configuration, out->config. */
enum err kv_read_state(struct kv_store *s, MDB_txn *txn, struct kv_state *out);
enum err kv_read_position(struct kv_store *s, MDB_txn *txn, struct kv_position *out);
enum err kv_put_state(struct kv_store *s, MDB_txn *txn, const struct kv_state *state);
enum err kv_put_members(struct kv_store *s, MDB_txn *txn, raft_index index, struct view payload);

#endif
