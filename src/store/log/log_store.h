/* log_store.h -- hard state and log entries on disk: an LMDB database with a write-ahead journal.
 *
 * A write for which log_store_write returned 0 survives a power cut. It is in the journal
 * (log_journal.h: one flush for each write) or, if it bypasses the journal, in LMDB (log_table.h).
 * A checkpoint moves many writes from the journal to LMDB at once; until then their entries are
 * also kept in memory. The module also stores the first index of each term and the indexes of
 * configuration entries, so that startup reads only a few records and the journal, however long the
 * log is.
 *
 * The writer task calls log_store_write, the checkpointer task calls log_store_checkpoint, and any
 * thread may read. There are two locks: table_lock is held while LMDB is written, and memory_lock
 * guards the in-memory state. No other lock is taken while memory_lock is held. */
#ifndef STORE_LOG_LOG_STORE_H
#define STORE_LOG_LOG_STORE_H

#include <inttypes.h>

#include "base/check.h"
#include "base/err.h"
#include "store/log/limits.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/members.h"

/* The oldest and the newest format that a log can have. A log's format rises when a command that
 * needs a higher format (command_format) is written to it, or with log_write.format. */
#define LOG_STORE_FIRST  3
#define LOG_STORE_FORMAT 9
static_assert(LOG_STORE_FIRST == FORMAT_OLDEST, "a new log has the format of the oldest commands");
static_assert(LOG_STORE_FORMAT == COMMAND_FORMAT_NEWEST, "a log can have the format of the newest commands");

struct ballast;
struct log_store;

/* Opens or creates the log in `path`. `max_size` limits LMDB's memory map in bytes, which
 * costs address space but no disk space. Returns ERR_FORMAT for a newer format, with both format
 * numbers in *why, and ERR_NO_RESOURCES for a lack of address space (see ulimit -v). The other
 * errors are ERR_CORRUPT, ERR_IO, ERR_NO_SPACE and ERR_PERMISSION. */
enum err log_store_open(const char *path, uint64_t max_size, struct log_store **out, struct why *why);
/* Opens the log even if it has an invalid page, so that its entries can be rescued. Do not write to
 * a log that was opened this way. */
enum err log_store_open_read_only(const char *path, uint64_t max_size, struct log_store **out, struct why *why);
void log_store_close(struct log_store *s); /* `s` may be NULL */
/* Sets the ballast, a file of reserved disk space that writes use when the disk is full
 * (disk/ballast.h). `b` must outlive `s`. Call this function before other threads use `s`. */
void log_store_use_ballast(struct log_store *s, struct ballast *b);
/* Makes the log release its free pages to the file system whenever its file occupies much more than
 * `bytes`. Call it before other threads use `s`. */
void log_store_limit_disk(struct log_store *s, uint64_t bytes);

/* The state of a log, without its entries. */
struct log_state {
    struct raft_hard_state hard;
    /* The position before the log's first entry. Both fields are 0 if no entry was ever deleted. */
    struct raft_pos base;
    raft_index last; /* the index of the last entry; base.index if there are none */
    unsigned run_count;
    struct raft_pos *runs; /* the first entry of each term after base, ascending */
    unsigned config_count;
    raft_index *configs; /* indexes of configuration entries after base, ascending */
};
/* Fills *out with the log's state. The arrays belong to `s`, and are valid until the next write or
 * log_store_close. */
enum err log_store_state(struct log_store *s, struct log_state *out);

static inline raft_term log_term(const struct log_state *log, raft_index index)
{
    CHECK(index >= log->base.index);
    for (unsigned i = log->run_count; i-- > 0;)
        if (log->runs[i].index <= index)
            return log->runs[i].term;
    return log->base.term;
}

/* Returns whether the log contains the entry `pos`, or begins directly after it. */
static inline bool log_holds(const struct log_state *log, struct raft_pos pos)
{
    return pos.index >= log->base.index && pos.index <= log->last && log_term(log, pos.index) == pos.term;
}

/* Returns whether the log must be reset to continue after a snapshot that ends at the entry
 * `snapshot`. That is the case if the log lacks that entry, unless the snapshot ends before the log
 * begins. A reset deletes all entries, and would then lose acknowledged ones. */
static inline bool log_is_superseded(const struct log_state *log, struct raft_pos snapshot)
{
    return snapshot.index >= log->base.index && !log_holds(log, snapshot);
}

/* One atomic write, which is durable when log_store_write returns. The write:
 * - sets the hard state;
 * - if `reset` is set, deletes all entries, so that the log begins after `base`;
 * - replaces everything from `first` on with the entries first..last (none if first > last);
 * - may delete entries before the index `keep_from`. It deletes only a limited number, and leaves
 *   the rest to later writes.
 *
 * After ERR_NO_SPACE nothing has changed, and the caller may retry. After ERR_IO or ERR_CORRUPT the
 * log cannot continue. */
struct log_write {
    struct raft_hard_state hard;
    bool reset;
    struct raft_pos base; /* with `reset`: the position after which the log begins */
    raft_index first, last, keep_from;
    /* True if the deletions must bypass the journal, so that LMDB frees their pages at once. */
    bool frees_space;
    /* True if disk space is ample. The write then deletes only slightly more entries than it adds,
     * which keeps checkpoints short. */
    bool paced;
    /* The cluster's format, or 0. A write with entries raises the log to this format, because a log
     * that begins after a snapshot or a restore never receives the format upgrade entry. */
    unsigned format;
    struct entry *const *entries; /* entries[0] has index `first` */
};
static inline bool log_write_has_entries(const struct log_write *w)
{
    return w->first <= w->last;
}
enum err log_store_write(struct log_store *s, const struct log_write *w);

/* Deletes all entries before `keep_from`, and leaves no trace of them or of other deleted entries
 * in the log's files: it clears the journal, and copies the other entries to a new LMDB file. A
 * crash or an error may leave traces, but loses nothing. Only the writer task may call it. */
enum err log_store_erase(struct log_store *s, raft_index keep_from);
/* Returns whether the log's LMDB file was replaced by something other than raftd. Any thread may
 * call it. */
bool log_store_is_replaced(struct log_store *s);

/* Reports the progress of deleting the entries before `keep_from`, which may take several writes.
 * Returns the index of the log's first entry while there is more to delete, and `keep_from` once
 * the deletion is finished. Only the writer task may call this function. */
raft_index log_store_kept_from(const struct log_store *s, raft_index keep_from);

/* Returns whether one half of the journal is waiting for a checkpoint. If log_store_checkpoint is
 * not called before the other half is full, a write has to perform the checkpoint. Any thread may
 * call it. */
bool log_store_wants_checkpoint(struct log_store *s);
/* Moves the half of the journal that awaits a checkpoint, if there is one, to LMDB in one
 * transaction. With or without a checkpoint, it releases LMDB's free pages if the disk needs the
 * space. Retry after ERR_NO_SPACE. The other errors are as for log_store_write. */
enum err log_store_checkpoint(struct log_store *s);

/* Reads the entries first..last, limited by `max_count` and `max_bytes`, but always at least one.
 * The caller receives a reference to each entry. The function may stop early at the boundary
 * between the entries in LMDB and those in memory. Returns ERR_CORRUPT for a wrong checksum, and
 * ERR_NOT_FOUND if `first` was deleted or is beyond the end. */
enum err log_store_read(struct log_store *s, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                        struct entry **out, unsigned *count);

/* Reads the configuration entry with that index. */
static inline enum err log_read_members(struct log_store *log, raft_index index, struct members *out, struct why *why)
{
    struct entry *e = NULL;
    unsigned count = 0;
    enum err err = log_store_read(log, index, index, UINT64_MAX, 1, &e, &count);

    if (err != 0)
        return why_set(why, err, "the log's configuration entry %" PRIu64 " cannot be read: %s", index, err_text(err));
    err = members_decode(entry_payload(e), out);
    entry_unref(e);
    if (err != 0)
        return why_set(why, ERR_CORRUPT, "the log's configuration entry %" PRIu64 " cannot be decoded", index);
    return 0;
}

/* Reads the revision bump among the entries after `applied`; *out is NULL if there is none. The
 * search goes backwards from `last`, and ends at the first entry that is not a no-op, since only
 * no-ops can follow a revision bump. */
static inline enum err log_read_bump(struct log_store *log, raft_index applied, raft_index last, struct entry **out,
                                     struct why *why)
{
    bool is_noop = true;

    *out = NULL;
    for (raft_index i = last; is_noop && i > applied; i--) {
        struct entry *e = NULL;
        unsigned count = 0;
        const enum err err = log_store_read(log, i, i, UINT64_MAX, 1, &e, &count);

        if (err != 0)
            return why_set(why, err,
                           "the log's entry %" PRIu64 " cannot be read: %s; see raftd-recovery(7), DATA CORRUPTION", i,
                           err_text(err));
        is_noop = entry_type(e) == RAFT_NOOP;
        if (command_bump_of(e) != 0)
            *out = e;
        else
            entry_unref(e);
    }
    return 0;
}

/* The file lies beside the log's directory, which release 0.6.0 could otherwise not remove. */
#define LOG_APPLIED_SUFFIX ".applied"
struct log_applied {
    struct raft_pos pos;  /* the last entry in the store's open transaction */
    raft_index published; /* the last one that the store has committed */
};
/* Records how far the log was applied, so that a start can repeat that without a quorum. The record
 * may get lost (log_applied.h). Only the applier may call it. */
void log_store_record_applied(struct log_store *s, struct log_applied applied);
/* Returns the last entry that is recorded as applied, or 0. `published` is the store's position. A
 * result beyond the log's end proves that the log has lost entries. Call it before any write. */
raft_index log_store_applied(const struct log_store *s, raft_index published);

/* Returns the bytes that LMDB's file occupies on the disk. */
uint64_t log_store_disk_size(struct log_store *s);
/* Reports the bytes that the entries use as of the last write, and the number of entries. The file
 * may be larger, because it reuses pages and does not shrink. Only the writer task may call it. */
void log_store_used(const struct log_store *s, uint64_t *bytes, uint64_t *entries);

#endif
