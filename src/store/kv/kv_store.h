/* kv_store.h -- the replicated key-value store on disk, with the log position that it has reached.
 *
 * One thread (the applier) calls the functions that change it; any thread may read. Close a
 * read transaction before waiting for anything: an open one keeps old pages from being reused.
 * Position and configuration are written in the transaction of the data, so each entry is applied
 * exactly once. With MDB_NOMETASYNC a power cut may undo the last transactions, each as a whole;
 * the log is then applied again. So a prefix of the log may be deleted only after kv_store_sync. */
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
#include "wire/dump.h"
#include "wire/entry.h"
#include "wire/members.h"
#include "wire/metadata.h"
#include "wire/snapshot_transfer.h"

/* The format of a new store, until it applies COMMAND_FORMAT. */
#define KV_STORE_OLDEST FORMAT_OLDEST
#define KV_STORE_FORMAT COMMAND_FORMAT_NEWEST

struct kv_store;
struct dump_file;
struct reader;

/* Errors as for log_store_open; ERR_CORRUPT: the store is unusable, see kv_store_set_aside.
 * max_size is -max-db-size: it limits only what kv_store_space offers. `readers`: how many read
 * transactions may be open at once. */
int kv_store_open(const char *path, uint64_t max_size, unsigned readers, struct kv_store **out, struct why *why);
void kv_store_close(struct kv_store *s); /* NULL is fine; nothing may be open or uncommitted */
/* Removes a closed store and all files that belong to it; 0 if there is none. */
int kv_store_remove(const char *path);

struct kv_position {
    struct raft_pos applied;
    raft_index config_index; /* 0: no configuration yet */
    struct members members;
    struct metadata metadata;
    raft_index restoring; /* index at which a restore in progress began; 0: none */
    /* loaded from a snapshot, and nothing applied since: the log may not include that position
     * yet */
    bool installed;
    bool quarantined;                      /* it may not be read (below) */
    char quarantine_reason[KV_REASON_MAX]; /* why */
    /* of all content that members must have in common at this position */
    uint64_t hash;
};
int kv_store_position(struct kv_store *s, struct kv_position *out);

/* Applies entries (consecutive, following the last one applied) in the open transaction, and begins
 * one if there is none.
 *
 * results[i], set for commands only, is final: after a crash the log gives the same result again.
 * kv_store_get sees the change at once, read transactions only after kv_store_commit. hashes[i]
 * (`hashes` may be NULL) is the hash of the store after entry i (kv_position). *changes (may be
 * NULL, too) gets a reference to what they changed. awaited[i] is false if no client of this member
 * waits for entry i: then nothing is read that only its answer needs (kv_command.h).
 * It stops early if the outputs are full; (*changes)->last is the last entry that it has applied.
 *
 * Any error undoes everything uncommitted, earlier calls included; those entries must be applied
 * again. ERR_AGAIN: do so at once. ERR_NO_SPACE: when the disk has space. ERR_IO, ERR_CORRUPT (also
 * if a condition depends on a corrupt record), and any other: the store cannot continue. */
int kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count, const bool *awaited,
                       struct command_result *results, uint64_t *hashes, struct changes **changes);
/* The same, as if clients waited for all entries, but it does not stop early. */
static inline int kv_store_apply(struct kv_store *s, struct entry *const *entries, unsigned count,
                                 struct command_result *results, uint64_t *hashes, struct changes **changes)
{
    return kv_store_apply_for(s, entries, count, NULL, results, hashes, changes);
}
struct metadata kv_store_metadata(const struct kv_store *s); /* after the last entry; same thread */
/* Appends all users, roles and rate limits, with auth_update_add; likewise. ERR_CORRUPT: it has
 * left out some that are corrupt. ERR_NO_RESOURCES as for read transactions. */
int kv_store_read_auth(struct kv_store *s, struct bytes *records);
/* Commits what was applied, with position and configuration, so that read transactions show it; 0
 * if there is nothing to commit. It also deletes some of the rows below the history's compact
 * revision, even if nothing was applied. Errors as for kv_store_apply, and ERR_CORRUPT if the store
 * has been quarantined meanwhile; same thread. */
int kv_store_commit(struct kv_store *s);
/* For the error that one of these two has just returned: fills *why with the entry, and with the
 * error in LMDB's or the system's own words. Returns err; same thread. */
int kv_store_explain(const struct kv_store *s, int err, struct why *why);
/* Whether such rows are left, or free pages that the disk needs; same thread. */
bool kv_store_needs_trim(const struct kv_store *s);
/* Bytes of the pages that the open transaction has added to the history; same thread. */
uint64_t kv_store_history_pending(const struct kv_store *s);
/* For another thread, during kv_store_commit or while entries are applied that readers see already:
 * gives results and changes as kv_store_apply will for a store of that format, and shows them to
 * kv_store_get. Returns for how many entries: it stops at the first that is not about single keys,
 * at any error, and when the outputs are full. */
unsigned kv_store_decide(struct kv_store *s, unsigned format, struct entry *const *entries, unsigned count,
                         struct command_result *results, struct changes **changes);

struct kv_as_of {
    raft_index applied;          /* the entry as of which a read holds */
    raft_index store_revision;   /* after that entry */
    raft_index compact_revision; /* of the history then, or a little later; 0: the store has none */
};

/* Reads the newest record of one key without waiting for a commit. Its value is appended to *value,
 * which out->value shows. ERR_NOT_FOUND (*as_of is set); ERR_NO_RESOURCES and ERR_CORRUPT
 * as for read transactions (below). Any thread. */
int kv_store_get(struct kv_store *s, struct view key, struct bytes *value, struct record *out, struct kv_as_of *as_of);
/* The same for the lease with that key (wire/record.h). */
int kv_store_get_lease(struct kv_store *s, struct view key, struct bytes *value, struct record *out,
                       struct kv_as_of *as_of);
/* Gives only *as_of of such a read. ERR_NO_RESOURCES, ERR_CORRUPT. */
int kv_store_as_of(struct kv_store *s, struct kv_as_of *as_of);
/* kv_store_get shows at least everything up to this entry. That is the last one applied, unless an
 * entry has changed many keys; then it and later ones are shown after kv_store_commit. */
raft_index kv_store_readable(const struct kv_store *s);

/* While this is set, a commit, even one in progress, does not yield the disk to the log. Any
 * thread; it only sets a flag. */
void kv_store_set_urgent(struct kv_store *s, bool is_urgent);

/* Grows while the applier works: with each record that it looks for, and each piece of a long flush
 * or of a snapshot. So it tells long work from a disk that hangs. Any thread. */
uint64_t kv_store_steps(const struct kv_store *s);

/* Flushes; everything up to *synced is then durable. */
int kv_store_sync(struct kv_store *s, raft_index *synced);

/* Whether the name of its file has another file than raftd put there. Any thread. */
bool kv_store_is_replaced(struct kv_store *s);

/* ---- snapshots (kv_dump.c; format: wire/dump.h) ---- */

/* Writes a snapshot of the present state to `fresh`, and renames it to `path` once it is durable.
 * Any thread. Pauses often, because the log needs the disk, too. ERR_STOPPED: *cancel became true.
 * ERR_IO, ERR_CORRUPT. ERR_NO_SPACE sets out->size if the size is known. An error leaves no
 * file. */
int kv_store_dump(struct kv_store *s, uint64_t cluster, const char *fresh, const char *path, const atomic_bool *cancel,
                  struct dump_id *out);
/* Writes a backup, which is a snapshot without a restore in progress, to `file`, which must be
 * empty and open for writing; the caller keeps it. It is not synced. `auth` is the mode by this
 * member's options. */
int kv_store_backup(struct kv_store *s, uint64_t cluster, enum backup_scope scope, enum auth_mode auth,
                    struct dump_file *file, const atomic_bool *cancel, struct dump_id *out);
/* Replaces the whole store by a snapshot, atomically: open read transactions keep their state, a
 * crash leaves the old store or the new one, and on return the new one is durable. The snapshot is
 * loaded into a shadow environment (env.h), which is swapped in once all of it was verified, so
 * after ERR_CORRUPT, ERR_FORMAT or ERR_INVALID (another cluster's) the old store is unchanged.
 * Needs little memory and disk space for both stores, and pauses like kv_store_dump. The old store
 * is not read; its quarantine (below) ends.
 *
 * For the applier's thread, with nothing uncommitted. ERR_STOPPED: *cancel became true; other
 * errors as for kv_store_apply. */
int kv_store_load(struct kv_store *s, uint64_t cluster, const char *path, const atomic_bool *cancel);
/* Fills a new store with the records of a backup whose header was read, durably. Position, members
 * and metadata come from *as; its users are taken if as->metadata.auth is that of the backup.
 * After an error, which may be backup->err, the store stays empty. */
int kv_store_restore(struct kv_store *s, struct reader *backup, const struct kv_position *as);

/* Moves the store ahead to the position and members of *as, durably, as if it had been loaded from
 * a snapshot. Nothing may be uncommitted. Errors as for kv_store_apply. */
int kv_store_move(struct kv_store *s, const struct kv_position *as);
/* The same for the next entry, a COMMAND_BUMP: the position becomes that of command_bump_of, and
 * keys and history stay. *hash is that of the store afterwards. After an error call it again. */
int kv_store_bump(struct kv_store *s, const struct entry *e, uint64_t *hash);

/* Sleeps twice as long as the work took that began at `began` (ms), within limits, so that disk and
 * processor are free for others most of the time. `cancel` NULL: there are no others. */
void kv_dump_rest(uint64_t began, const atomic_bool *cancel);

/* ---- quarantine (kv_quarantine.c): a store that differs from others, or is corrupt ---- */

/* Notes on disk that the store may not be read, until a snapshot is loaded, also after a restart.
 * Any thread. If the note cannot be written (ERR_NO_SPACE, ERR_IO) the quarantine lasts until the
 * process ends. */
int kv_store_quarantine(struct kv_store *s, const char *reason);
int kv_store_quarantine_closed(const char *path, const char *reason); /* the same by its path */
/* Removes the note, for a store that is known to be valid; not during kv_store_quarantine or
 * _load. */
int kv_store_end_quarantine(struct kv_store *s);
/* For a store that kv_store_open calls ERR_CORRUPT: renames it, so that the next open makes an
 * empty one, quarantined for that reason. A call interrupted by a crash can be repeated. */
int kv_store_set_aside(const char *path, const char *reason, struct why *why);
/* The reverse, for a store that was set aside, or would be, because an entry crashed the process.
 * It stays quarantined. 0 if there is no such store. */
int kv_store_take_back(const char *path, struct why *why);
/* Checks the structure of all pages, unless the store uses more than max_bytes. If it returns
 * true, *page is invalid or unreadable. Call it before any other thread uses the store. */
bool kv_store_find_corrupt_page(struct kv_store *s, uint64_t max_bytes, uint64_t *page);
/* One step of the same check for a store of any size, on any thread. A pass begins with all zero,
 * and ends with ERR_NOT_FOUND, or with ERR_CORRUPT for pass->page. Other errors: retry later. */
struct kv_page_pass {
    uint64_t offset, page;
};
int kv_store_scrub_pages(struct kv_store *s, struct kv_page_pass *pass, const atomic_bool *cancel);
/* Verifies the records after the key *after (empty: from the first): at most `most`, and not many
 * more than `bytes`. Sets *after to the last one checked. ERR_NOT_FOUND: the end of the store.
 * ERR_CORRUPT: the record of *after, or a page, is corrupt (for a page *after is unchanged).
 * ERR_NO_RESOURCES: try later. Any thread. */
int kv_store_scrub(struct kv_store *s, struct bytes *after, unsigned most, uint64_t bytes, unsigned *looked);
/* The same for the leases. */
int kv_store_scrub_leases(struct kv_store *s, struct bytes *after, unsigned most, unsigned *looked);
/* The same for all users, roles and rate limits at once, so it never returns 0. */
int kv_store_scrub_auth(struct kv_store *s, unsigned *looked);
/* The same for the rows of the history with their old records. A pass begins with all zero, and
 * ends with the revision that the store had then. After ERR_CORRUPT the corruption is in the
 * revision pass->corrupt or in the next one with changes; the next call goes on after the
 * former. */
struct kv_history_pass {
    struct history_place next;
    raft_index last, corrupt;
};
int kv_store_scrub_history(struct kv_store *s, struct kv_history_pass *pass, unsigned most, uint64_t bytes,
                           unsigned *looked);

struct kv_stats {
    uint64_t keys, leases; /* before format 5 the leases count as keys */
    bool has_users;        /* auth_metadata_is_used */
    uint64_t bytes_used, bytes_file, bytes_max;
    uint64_t bytes_for_sets; /* bytes_max without the reserve */
    unsigned readers;        /* open read transactions */
};
int kv_store_stats(struct kv_store *s, struct kv_stats *out);
/* Only bytes_used, with what is applied but not committed. Any thread. */
uint64_t kv_store_used(const struct kv_store *s);
/* The same for the history, which bytes_used leaves out, with the rows below its compact
 * revision. */
uint64_t kv_store_history_used(const struct kv_store *s);
uint64_t kv_store_max_size(const struct kv_store *s); /* only bytes_max */
bool kv_store_has_client_data(struct kv_store *s);    /* whether it has any key, lease or user */
/* The bytes that the store can still take; server/state/space.h makes the budget of them. */
struct kv_space {
    /* Bytes of pages that fit, in the store and twice on the disk, without the reserve for
     * deletes and entries in flight. */
    uint64_t for_set;
    uint64_t on_disk;      /* the same if there were no -max-db-size */
    uint64_t for_delete;   /* for log and store together, with the reserve and the ballast */
    uint64_t for_all_sets; /* -max-db-size without that reserve */
    uint64_t sets;         /* how many fit in one entry, wherever their keys are, without values */
    uint64_t beside_data;  /* what -max-db-size leaves to the history */
    uint64_t disk_left;    /* for other files, mainly the log, under quotas and limits on files */
    uint64_t used;         /* kv_store_used at that time */
    /* The open transaction takes much of the space that is left, and should be committed. Only a
     * commit shows how much that is, and lets later ones use the pages that were freed. */
    bool txn_is_large;
    /* The disk is full and the ballast spent, so even a deletion might not be applied. */
    bool lacks_ballast;
    bool keeps_free_pages; /* the file system cannot punch holes */
};
struct ballast;
/* Before other threads use s. The ballast must live as long as s. */
void kv_store_use_ballast(struct kv_store *s, struct ballast *b);
/* To be asked before a command is proposed. Any thread; may ask the file system. */
struct kv_space kv_store_space(struct kv_store *s);
/* The same, but it first refills the ballast, and measures disk and file as a commit does. */
struct kv_space kv_store_look_at_space(struct kv_store *s);

/* ---- read transactions: the store as of one commit ---- */
struct kv_read_txn;
/* ERR_NO_RESOURCES: too many open. */
int kv_read_txn_open(struct kv_store *s, struct kv_read_txn **out);
void kv_read_txn_close(struct kv_read_txn *t); /* NULL is fine */
raft_index kv_read_txn_applied(const struct kv_read_txn *t);
raft_index kv_read_txn_store_revision(const struct kv_read_txn *t);
const struct metadata *kv_read_txn_metadata(const struct kv_read_txn *t); /* see kv_history.h */
/* The sum of the hashes of all records. */
uint64_t kv_read_txn_records_hash(const struct kv_read_txn *t);
/* Reads one key; its value is valid until kv_read_txn_close. ERR_NOT_FOUND; ERR_CORRUPT: the record
 * is corrupt. */
int kv_read_txn_get(struct kv_read_txn *t, struct view key, struct record *out);
/* kv_read_txn_seek goes to the first key >= from, or > from if `after`. kv_read_txn_next then
 * returns key after key in the order of memcmp; ERR_NOT_FOUND at the end. ERR_CORRUPT as above: the
 * key is set, and the next call continues after it. A record's key is valid only until the next
 * seek or next, or transaction that runs. */
int kv_read_txn_seek(struct kv_read_txn *t, struct view from, bool after);
int kv_read_txn_next(struct kv_read_txn *t, struct record *out);
/* Reads the lease with that key (wire/record.h), or the first one after it; empty: the first of
 * all. Errors as above. */
int kv_read_txn_get_lease(struct kv_read_txn *t, struct view key, struct record *out);
int kv_read_txn_next_lease(struct kv_read_txn *t, struct view after, struct record *out);
/* The first key with a time to live that is not less than `from`; errors as above.
 * Its key is valid until the next call. */
int kv_read_txn_find_ttl(struct kv_read_txn *t, struct view from, struct record *out);
/* A walk over the index of leases, which reads no record. First come the keys with a time to live
 * of their own, as of the lease 0, and then those of each lease, from KV_FIRST_LEASE on. The seek
 * finds the first that is not less. Errors as above; a key is valid until the next call. */
#define KV_FIRST_LEASE (UINT64_C(1) << 56) /* ids are in the order of their little-endian bytes */
struct leased_key {
    uint64_t lease;
    struct view key;
};
int kv_read_txn_seek_leased(struct kv_read_txn *t, struct leased_key from, struct leased_key *out);
int kv_read_txn_next_leased(struct kv_read_txn *t, struct leased_key *out);

/* Runs a client's transaction that only reads (kv_txn_read). Each record costs its
 * size and a little more. ERR_TIMEOUT: the budget allows no more. */
int kv_read_txn_run(struct kv_read_txn *t, struct view steps, struct budget *budget, struct bytes *output,
                    struct command_result *result);
/* The same for one READ, without values, of all keys that have this lease (not 0). */
int kv_read_txn_leased(struct kv_read_txn *t, uint64_t lease, struct budget *budget, struct bytes *output,
                       struct command_result *result);

#endif
