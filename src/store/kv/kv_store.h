/* kv_store.h -- the replicated key-value store on disk, with the log position that it has reached.
 *
 * One thread (the applier) calls the functions that change it; any thread may read. Close a read
 * transaction before waiting for anything: an open one keeps old pages from being reused. The log
 * position and the configuration are written in the same LMDB transaction as the data, so each
 * entry is applied exactly once. The store uses MDB_NOMETASYNC, so a power cut may undo the last
 * transactions, each as a whole; the log is then applied again. Applied entries may therefore be
 * deleted from the log only after kv_store_sync. */
#ifndef STORE_KV_KV_STORE_H
#define STORE_KV_KV_STORE_H

#include <stdatomic.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/limits.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/compression.h"
#include "wire/dump.h"
#include "wire/entry.h"
#include "wire/members.h"
#include "wire/metadata.h"
#include "wire/snapshot_transfer.h"

/* A new store has the format KV_STORE_OLDEST until it applies a COMMAND_FORMAT. */
#define KV_STORE_OLDEST FORMAT_OLDEST
#define KV_STORE_FORMAT COMMAND_FORMAT_NEWEST

struct kv_store;
struct dump_file;
struct reader;

/* Opens or creates the store. `max_size` is -max-db-size, which only lowers the free space that
 * kv_store_space reports: a committed entry is applied even if it exceeds the limit. `readers` is
 * the maximum number of open read transactions. The errors are as for log_store_open. ERR_CORRUPT
 * means that the store is unusable (see kv_store_set_aside). */
enum err kv_store_open(const char *path, uint64_t max_size, unsigned readers, struct kv_store **out, struct why *why);
void kv_store_close(struct kv_store *s); /* `s` may be NULL; nothing may be open or uncommitted */
/* Removes a closed store and all files that belong to it. Returns 0 if there is none. */
enum err kv_store_remove(const char *path);

struct kv_position {
    struct raft_pos applied;
    raft_index config_index; /* 0: no configuration yet */
    struct members members;
    struct metadata metadata;
    raft_index restoring; /* index at which a restore in progress began; 0: none */
    bool has_queue;       /* true if the update queue is not empty */
    /* True if the store was loaded from a snapshot, and has applied nothing since. The log might
     * not reach the position `applied` yet. */
    bool installed;
    /* True if the store must not be read, because it is corrupt or differs from other members'
     * stores. */
    bool quarantined;
    char quarantine_reason[KV_REASON_MAX];
    /* The hash of the store's replicated content. At the same position, it must be equal on all
     * members. */
    uint64_t hash;
};
enum err kv_store_position(struct kv_store *s, struct kv_position *out);

/* Applies entries in the open transaction, and begins one if there is none. The entries must be
 * consecutive, and follow the last applied entry.
 *
 * - results[i] receives the result of entry i, if that is a command. The result is final: after a
 *   crash, the log gives the same result again.
 * - awaited[i] is false if no client of this member waits for entry i. The reads that serve only to
 *   build its response are then skipped (kv_command.h).
 * - Unless `hashes` is NULL, hashes[i] receives the store's hash (kv_position) after entry i.
 * - Unless `changes` is NULL, *changes receives a reference to the change list.
 *
 * kv_store_get and overlays see a change immediately, read transactions only after kv_store_commit.
 * The function stops early once the entries have read too much data for their responses
 * (changes_outputs_are_full), and after changes of users. (*changes)->last is the last entry that
 * it has applied.
 *
 * Any error rolls back everything uncommitted, including earlier calls, and those entries must be
 * applied again: immediately after ERR_AGAIN, and once the disk has space after ERR_NO_SPACE. After
 * any other error, such as ERR_IO or ERR_CORRUPT, the store cannot continue. A conditional command
 * whose outcome depends on a corrupt record also causes ERR_CORRUPT. */
enum err kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count, const bool *awaited,
                            struct command_result *results, uint64_t *hashes, struct changes **changes);
/* Works like kv_store_apply_for, as if clients waited for all entries, but does not stop early. */
static inline enum err kv_store_apply(struct kv_store *s, struct entry *const *entries, unsigned count,
                                      struct command_result *results, uint64_t *hashes, struct changes **changes)
{
    return kv_store_apply_for(s, entries, count, NULL, results, hashes, changes);
}
/* Returns the metadata after the last applied entry. Only the applier may call it. */
struct metadata kv_store_metadata(const struct kv_store *s);
/* Appends all users, roles and rate limits to *records, with auth_update_add. Only the applier may
 * call it. Returns ERR_CORRUPT if it has omitted corrupt records, and ERR_NO_RESOURCES as for
 * kv_read_txn_open. */
enum err kv_store_read_auth(struct kv_store *s, struct bytes *records);
/* Commits the applied entries, with the position and configuration, so that read transactions show
 * them. Returns 0 if there is nothing to commit. It also deletes some of the history below the
 * compact revision, and merges some of the update queue, even if nothing was applied. The errors
 * are as for kv_store_apply, plus ERR_CORRUPT if the store has been quarantined meanwhile. Only the
 * applier may call it. */
enum err kv_store_commit(struct kv_store *s);
/* Explains the error that kv_store_apply or kv_store_commit has just returned: fills *why with the
 * failed entry and with LMDB's or the system's own message. If an earlier error has stopped the
 * store, it names the entry of that error. Returns `err`. Only the applier may call it. */
enum err kv_store_explain(const struct kv_store *s, enum err err, struct why *why);
/* Returns whether a commit has cleanup to do: deleting history rows below the compact revision, or
 * releasing free pages or merging the update queue because the disk needs the space. Only the
 * applier may call it. */
bool kv_store_needs_trim(const struct kv_store *s);
/* Returns whether a commit without entries would shorten the update queue. For the applier only. */
bool kv_queue_can_shrink(const struct kv_store *s);
/* Returns the bytes of the pages that the open transaction has added to the history. Only the
 * applier may call it. */
uint64_t kv_store_history_pending(const struct kv_store *s);
/* Computes in advance the results and changes that kv_store_apply will produce, and makes the
 * changes visible to kv_store_get. Clients then need not wait for the applier. The decider task, a
 * second thread that exists for this purpose, calls it while the applier is in kv_store_commit, or
 * is applying entries whose changes kv_store_get already shows.
 *
 * Of *metadata it reads `format` and `latest_ms`, which must be as of the entry before the first.
 * It advances `latest_ms` to the last entry decided.
 *
 * Returns the number of entries decided. It stops at the first entry that affects more than single
 * keys, at any error, and once the entries have read too much data for their responses
 * (changes_outputs_are_full). */
unsigned kv_store_decide(struct kv_store *s, struct metadata *metadata, struct entry *const *entries, unsigned count,
                         struct command_result *results, struct changes **changes);

/* The state of the store that a read has seen. */
struct kv_as_of {
    raft_index applied;        /* the entry as of which a read is valid */
    raft_index store_revision; /* the store's revision after that entry */
    /* The compact revision as of that entry or a slightly later one; 0 if there is no history. */
    raft_index compact_revision;
};

/* Reads the newest record of one key, without waiting for a commit. The stored form of its value is
 * put in the empty buffer *value, and out->value points to it. *as_of is set even on ERR_NOT_FOUND.
 * ERR_NO_RESOURCES and ERR_CORRUPT are as for read transactions (below). Any thread may call it. */
enum err kv_store_get_stored(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                             struct kv_as_of *as_of);
/* Works like kv_store_get_stored, but returns the plain value. */
static inline enum err kv_store_get(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                                    struct kv_as_of *as_of)
{
    const enum err err = kv_store_get_stored(s, key, value, out, as_of);

    if (err == 0 && record_is_compressed(out)) {
        bytes_auto_t stored = bytes_move(value);

        compression_expand(out, value);
    }
    return err;
}
/* Works like kv_store_get, for the lease whose record has this key (wire/record.h). */
enum err kv_store_get_lease(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                            struct kv_as_of *as_of);
/* Sets *as_of as kv_store_get would, without reading a key. Returns 0, ERR_NO_RESOURCES or
 * ERR_CORRUPT. */
enum err kv_store_as_of(struct kv_store *s, struct kv_as_of *as_of);
/* Returns an index up to which kv_store_get shows all changes. This is normally the last applied
 * entry. However, an entry that changes many keys, and all entries after it, become visible only
 * after kv_store_commit. */
raft_index kv_store_readable(const struct kv_store *s);

/* Sets or clears the urgent flag. Normally a commit flushes in small pieces, so that writes to the
 * log can reach the disk in between. While the flag is set, a commit flushes at full speed, even if
 * it is already in progress. Any thread may call this function. */
void kv_store_set_urgent(struct kv_store *s, bool is_urgent);

/* Returns a progress counter, which increases with each record that the applier looks up, and with
 * each piece of a long flush or of a snapshot. A caller can use it to distinguish long work from a
 * hung disk. Any thread may call it. */
uint64_t kv_store_steps(const struct kv_store *s);

/* Flushes the store, and sets *synced to the index up to which it is durable. If an error has
 * stopped the store (kv_store_apply_for), it returns that error. */
enum err kv_store_sync(struct kv_store *s, raft_index *synced);

/* Returns whether the store's file was replaced by something other than raftd. Any thread may call
 * it. */
bool kv_store_is_replaced(struct kv_store *s);

/* ---- snapshots (kv_dump.c; format: wire/dump.h) ---- */

/* Writes a snapshot of the current state to the temporary path `fresh`, and renames that file to
 * `path` once it is durable. Any thread may call it. Once the applier makes progress, it pauses
 * often, because the log also needs the disk. Returns ERR_STOPPED if *cancel becomes true, and may
 * return ERR_IO or ERR_CORRUPT. On ERR_NO_SPACE, it sets out->size if the size is known. An error
 * leaves no file. */
enum err kv_store_dump(struct kv_store *s, uint64_t cluster, const char *fresh, const char *path,
                       const atomic_bool *cancel, struct dump_id *out);
/* Writes a backup to `file`. A backup is like a snapshot, but omits the records of any restore in
 * progress. `file` must be empty and open for writing. It is not synced, and the caller keeps
 * ownership of it. `auth` is the authentication mode according to this member's options. It pauses
 * like kv_store_dump. */
enum err kv_store_backup(struct kv_store *s, uint64_t cluster, enum backup_scope scope, enum auth_mode auth,
                         struct dump_file *file, const atomic_bool *cancel, struct dump_id *out);
/* Computes the hash of records and configuration that a backup would have. It reads all keys,
 * because a backup's values are plain. The errors are as for kv_store_dump. */
enum err kv_store_hash_as_backup(struct kv_store *s, const atomic_bool *cancel, uint64_t *out);
/* Replaces the whole store by a snapshot, atomically: open read transactions keep their state, a
 * crash leaves the old store or the new one, and on return the new one is durable. The snapshot is
 * loaded into a second LMDB file, which replaces the old file only when all of the snapshot has
 * been verified. So after ERR_CORRUPT, ERR_FORMAT or ERR_INVALID (another cluster's snapshot) the
 * old store is unchanged. Loading needs little memory, but needs disk space for both stores, and
 * pauses often unless the store is new. The old store is not read, so it may be corrupt. If it was
 * quarantined, the new store is not.
 *
 * Only the applier may call it, with nothing uncommitted. Returns ERR_STOPPED if *cancel becomes
 * true. The other errors are as for kv_store_apply. */
enum err kv_store_load(struct kv_store *s, uint64_t cluster, const char *path, const atomic_bool *cancel);
/* Removes a snapshot file if possible. That can take seconds, which kv_store_steps shows. */
void kv_store_remove_snapshot(struct kv_store *s, const char *path);
/* Fills a new store durably with the records of a backup whose header has been read. The position,
 * members and metadata come from *as. The backup's users are restored only if as->metadata.auth
 * equals metadata.auth in the backup's header. After an error, which may be backup->err, the store
 * stays empty. */
enum err kv_store_restore(struct kv_store *s, struct reader *backup, const struct kv_position *as);

/* Moves the store ahead to the position and members of *as, durably, as if it had been loaded from
 * a snapshot. Nothing may be uncommitted. Errors as for kv_store_apply. */
enum err kv_store_move(struct kv_store *s, const struct kv_position *as);
/* Applies the next entry, which must be a COMMAND_BUMP, durably like kv_store_move. The store's
 * position jumps to the index that the entry names (command_bump_of), and the keys and the history
 * are unchanged. Sets *hash to the store's new hash. After an error, retry with the same entry. */
enum err kv_store_bump(struct kv_store *s, const struct entry *e, uint64_t *hash);

/* Pauses between two pieces of a snapshot or backup, to leave the disk and the processor to other
 * work. `began` is the clock_now_ms time at which the last piece began. The pause is twice as long
 * as that piece took, but at most KV_DUMP_PAUSE_MS. Pass NULL for `cancel` if there is no other
 * work; the function then does not pause. */
void kv_dump_pause(uint64_t began, const atomic_bool *cancel);

/* ---- quarantine (kv_quarantine.c): a store that differs from others, or is corrupt ---- */

/* Quarantines the store: creates a marker file, which records that the store must not be read until
 * a snapshot is loaded, even after a restart. Any thread may call it. If the file cannot be written
 * (ERR_NO_SPACE, ERR_IO), the quarantine lasts only until the process ends. */
enum err kv_store_quarantine(struct kv_store *s, const char *reason);
/* Works like kv_store_quarantine, for the closed store at `path`. */
enum err kv_store_quarantine_closed(const char *path, const char *reason);
/* Returns true if the closed store at `path` is quarantined, or if its quarantine file cannot be
 * read. */
bool kv_store_is_quarantined_closed(const char *path);
/* Ends the quarantine of a store that is known to be valid, by removing the marker file. Do not
 * call it during kv_store_quarantine or kv_store_load. */
enum err kv_store_end_quarantine(struct kv_store *s);
/* Renames a store for which kv_store_open has returned ERR_CORRUPT, so that the next open creates
 * an empty store that is quarantined with `reason`. A call interrupted by a crash can be
 * repeated. */
enum err kv_store_set_aside(const char *path, const char *reason, struct why *why);
/* Reverses kv_store_set_aside, so that the next kv_store_open uses the original store again. This
 * is useful if an intact store was taken to be corrupt, for example because a log entry crashed the
 * process. The function also works if the quarantine's marker file calls the store unreadable, but
 * the store has not been renamed yet. The store stays quarantined. Returns 0 if there is nothing to
 * reverse. */
enum err kv_store_take_back(const char *path, struct why *why);
/* Checks the structure of all pages, unless the store uses more than max_bytes. Returns true if a
 * page is invalid or unreadable, and sets *page to its number. Call it before any other thread uses
 * the store. */
bool kv_store_find_corrupt_page(struct kv_store *s, uint64_t max_bytes, uint64_t *page);
/* kv_store_scrub_pages checks pages like kv_store_find_corrupt_page, but only one part of the file
 * in each call. It works for a store of any size, and on any thread. Begin with a zeroed struct,
 * and repeat the call until it returns ERR_NOT_FOUND, at the end of the file. ERR_CORRUPT means
 * that the page pass->page is corrupt. After any other error, retry later. */
struct kv_page_pass {
    uint64_t offset, page;
};
enum err kv_store_scrub_pages(struct kv_store *s, struct kv_page_pass *pass, const atomic_bool *cancel);
/* Verifies the records after the key *after, or from the first key if *after is empty. It checks at
 * most `max` records and not much more than `bytes`, and sets *after to the last key checked.
 * Returns ERR_NOT_FOUND at the end of the store. ERR_CORRUPT means that the record *after is
 * corrupt, or that a page is corrupt, in which case *after is unchanged. Retry later after
 * ERR_NO_RESOURCES. Any thread may call it. */
enum err kv_store_scrub(struct kv_store *s, struct bytes *after, unsigned max, uint64_t bytes, unsigned *checked);
/* Verifies the leases, like kv_store_scrub. */
enum err kv_store_scrub_leases(struct kv_store *s, struct bytes *after, unsigned max, unsigned *checked);
/* Verifies all users, roles and rate limits, like kv_store_scrub but in one call. It therefore
 * returns ERR_NOT_FOUND on success, and never 0. */
enum err kv_store_scrub_auth(struct kv_store *s, unsigned *checked);
/* kv_store_scrub_history verifies the history rows and their old records, like kv_store_scrub. A
 * pass over the whole history begins with a zeroed struct, and ends at the revision that was
 * current when the pass began. After ERR_CORRUPT, the corruption is in the revision pass->corrupt
 * or in the next revision with changes, and the next call continues after pass->corrupt. */
struct kv_history_pass {
    struct history_position next;
    raft_index last, corrupt;
};
enum err kv_store_scrub_history(struct kv_store *s, struct kv_history_pass *pass, unsigned max, uint64_t bytes,
                                unsigned *checked);
/* Verifies that each large value belongs to a key or to the history (kv_values.h), like
 * kv_store_scrub. A pass begins with *after set to 0. */
enum err kv_store_scrub_values(struct kv_store *s, uint64_t *after, unsigned max);

struct kv_stats {
    uint64_t keys, leases; /* before format 5 the leases count as keys */
    uint64_t applied_keys; /* `keys`, including uncommitted changes */
    /* True if authentication is enabled, or the store has any user, role or rate limit. */
    bool has_users;
    uint64_t bytes_used, bytes_file, bytes_max;
    uint64_t bytes_queued;   /* the size of the update queue, which bytes_used does not include */
    uint64_t bytes_for_sets; /* bytes_max without the reserve that only deletes may use */
    unsigned readers;        /* open read transactions */
};
/* If the store cannot be read, this returns the error, but still sets the sizes. */
enum err kv_store_stats(struct kv_store *s, struct kv_stats *out);
/* Returns the bytes that the store uses without its history (kv_stats.bytes_used), including
 * applied but uncommitted changes. Any thread may call it. */
uint64_t kv_store_used(const struct kv_store *s);
/* Returns the bytes that the history uses, which kv_store_used excludes. They include uncommitted
 * changes, and compacted changes that have not been deleted yet. */
uint64_t kv_store_history_used(const struct kv_store *s);
uint64_t kv_store_max_size(const struct kv_store *s); /* returns the size limit in bytes */
/* Returns the bytes of a size limit that only deletes may use. */
uint64_t kv_reserve_of(uint64_t max_size);
/* Returns whether the store has any key, lease or user. */
bool kv_store_has_client_data(struct kv_store *s);
/* The space that is left for the store, in bytes. server/state/space.h uses it to admit entries. */
struct kv_space {
    /* The space for commands that set keys. It is limited by -max-db-size, and by half of the
     * disk's free space, because a value is written to both the log and the store. It excludes a
     * reserve for deletes and for entries that are proposed but not yet applied. */
    uint64_t for_set;
    uint64_t on_disk; /* the value that `for_set` would have without -max-db-size */
    /* The space for deletes, in the log and the store together. It includes the reserve that
     * `for_set` excludes, and the ballast (a file that holds disk space for this purpose, see
     * disk/ballast.h). */
    uint64_t for_delete;
    uint64_t for_all_sets; /* -max-db-size minus the reserve for deletes */
    /* The number of keys that one entry can set within `for_set`, even if each key is in a
     * different page. Their values are not counted. */
    uint64_t sets;
    uint64_t beside_data; /* the part of -max-db-size that is left for the history */
    /* The space for other files, mainly the log, within quotas and file size limits. */
    uint64_t disk_left;
    uint64_t used; /* kv_store_used at the time of the measurement */
    /* The size of the update queue (queue/queue.h), which `used` does not include. */
    uint64_t queued;
    /* True if the open transaction takes much of the remaining space, and should be committed. Only
     * a commit shows how much space the transaction really takes, and makes the pages that it has
     * freed reusable. */
    bool txn_is_large;
    /* True if the disk is full and the ballast's reserved space is used up, so that even a deletion
     * might fail. */
    bool lacks_ballast;
    bool keeps_free_pages; /* true if the file system cannot punch holes to release free pages */
};
struct ballast;
/* Sets the ballast, a file of reserved space that writes use when the disk is full. `b` must
 * outlive `s`. Call this function before other threads use `s`. */
void kv_store_use_ballast(struct kv_store *s, struct ballast *b);
/* Returns the remaining space. Call it before proposing a command. Any thread may call it, and it
 * may query the file system. */
struct kv_space kv_store_space(struct kv_store *s);
/* Works like kv_store_space, but uses no cached values: it first refills the ballast, and measures
 * the disk's free space and the size of the store's file. */
struct kv_space kv_store_measure_space(struct kv_store *s);

/* ---- read transactions: the store as of one commit. Their records may be compressed
 * (wire/compression.h); a range (kv_range.h) and a transaction's output have plain values ---- */
struct kv_read_txn;
/* Opens a read transaction. Returns ERR_NO_RESOURCES if too many are open. */
enum err kv_read_txn_open(struct kv_store *s, struct kv_read_txn **out);
void kv_read_txn_close(struct kv_read_txn *t); /* `t` may be NULL */
raft_index kv_read_txn_applied(const struct kv_read_txn *t);
raft_index kv_read_txn_store_revision(const struct kv_read_txn *t);
/* Returns the store's metadata, such as its compact revision, as of the transaction. */
const struct metadata *kv_read_txn_metadata(const struct kv_read_txn *t);
/* Returns the sum of the hashes of all records. */
uint64_t kv_read_txn_records_hash(const struct kv_read_txn *t);
/* Reads one key, whose value is valid until kv_read_txn_close. Returns ERR_NOT_FOUND if the key is
 * absent, and ERR_CORRUPT if its record is corrupt. */
enum err kv_read_txn_get(struct kv_read_txn *t, struct view key, struct record *out);
/* kv_read_txn_seek goes to the first key >= from, or > from if `after`. kv_read_txn_next then
 * returns the keys in memcmp order, and ERR_NOT_FOUND at the end. For a corrupt record it returns
 * ERR_CORRUPT and sets out->key, and the next call continues after that key, or fails again if the
 * order of the keys is unknown. A record's key is valid only until the next seek, next or
 * kv_read_txn_run. */
enum err kv_read_txn_seek(struct kv_read_txn *t, struct view from, bool after);
enum err kv_read_txn_next(struct kv_read_txn *t, struct record *out);
/* These functions read the lease with this key (wire/record.h), or the first lease after `after`.
 * An empty `after` finds the first of all leases. The errors are as for kv_read_txn_next. */
enum err kv_read_txn_get_lease(struct kv_read_txn *t, struct view key, struct record *out);
enum err kv_read_txn_next_lease(struct kv_read_txn *t, struct view after, struct record *out);
/* Finds the first key from `from` on that has a TTL. The errors are as for kv_read_txn_next.
 * out->key is valid until the next call. */
enum err kv_read_txn_find_ttl(struct kv_read_txn *t, struct view from, struct record *out);
/* The following functions scan the lease index, which lists all keys that expire, without reading
 * records. The keys with their own TTL come first, under the lease id 0. They are followed by the
 * keys of each lease, from KV_FIRST_LEASE on. The seek finds the first item that is not less than
 * `from`. The errors are as for kv_read_txn_next. A key is valid until the next call. */
#define KV_FIRST_LEASE (UINT64_C(1) << 56) /* sorts first: ids compare as little-endian bytes */
struct leased_key {
    uint64_t lease;
    struct view key;
};
enum err kv_read_txn_seek_leased(struct kv_read_txn *t, struct leased_key from, struct leased_key *out);
enum err kv_read_txn_next_leased(struct kv_read_txn *t, struct leased_key *out);

/* Runs a client's read-only transaction (kv_txn_read). `budget` limits the work, and each record
 * that is read counts as slightly more than its size. Returns ERR_TIMEOUT if the budget is
 * exhausted. */
enum err kv_read_txn_run(struct kv_read_txn *t, struct view steps, struct budget *budget, struct bytes *output,
                         struct command_result *result);
/* Lists all keys that are attached to `lease`, without their values. It works like kv_read_txn_run
 * with a single READ step. `lease` must not be 0. */
enum err kv_read_txn_leased(struct kv_read_txn *t, uint64_t lease, struct budget *budget, struct bytes *output,
                            struct command_result *result);

#endif
