/* log_store.h -- hard state and log entries on disk: an LMDB environment with a write-ahead
 * journal.
 *
 * A write for which log_store_write returned 0 survives a power cut. It is in the journal
 * (log_journal.h: one flush for each write) or, if it does not suit that, in LMDB (log_table.h). A
 * checkpoint moves many writes from the journal to LMDB at once; until then their entries are also
 * kept in memory. The store also keeps the first index of each term and the indexes of
 * configuration entries, so that a start reads only a few records and the journal, however long the
 * log is.
 *
 * The writer's thread calls log_store_write, the checkpointer's log_store_checkpoint; any thread
 * may read. There are two locks: memory_lock, a leaf, for what is in memory, and table_lock, held
 * while LMDB is written. */
#ifndef STORE_LOG_LOG_STORE_H
#define STORE_LOG_LOG_STORE_H

#include <inttypes.h>

#include "base/check.h"
#include "base/err.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/members.h"

/* The format of a log is the highest that a command written to it has needed (command_format). */
#define LOG_STORE_FIRST  3
#define LOG_STORE_FORMAT 6

struct ballast;
struct log_store;

/* Opens or makes the environment in `path`. max_size: bytes of address space, not of disk.
 * ERR_FORMAT (newer format: *why has both numbers), ERR_CORRUPT, ERR_NO_RESOURCES (address space:
 * see ulimit -v), ERR_IO, ERR_NO_SPACE, ERR_PERMISSION. */
int log_store_open(const char *path, uint64_t max_size, struct log_store **out, struct why *why);
/* Also opens a log with an invalid page, to rescue its entries. Do not write to it. */
int log_store_open_read_only(const char *path, uint64_t max_size, struct log_store **out, struct why *why);
void log_store_close(struct log_store *s); /* NULL is fine */
/* Before other threads use s. The ballast must live as long as s. */
void log_store_use_ballast(struct log_store *s, struct ballast *b);
/* Likewise. A file that takes much more than so many bytes returns its free pages to the disk. */
void log_store_limit_disk(struct log_store *s, uint64_t bytes);

/* Everything about a log but its entries. */
struct log_state {
    struct raft_hard_state hard;
    struct raft_pos base; /* position before the first entry; 0, 0 if none was ever deleted */
    raft_index last;      /* base.index if there are no entries */
    unsigned run_count;
    struct raft_pos *runs; /* the first entry of each term after base, ascending */
    unsigned config_count;
    raft_index *configs; /* indexes of configuration entries after base, ascending */
};
/* The store owns the arrays; they are valid until the next write or log_store_close. */
int log_store_state(struct log_store *s, struct log_state *out);

static inline raft_term log_term(const struct log_state *log, raft_index index)
{
    CHECK(index >= log->base.index);
    for (unsigned i = log->run_count; i-- > 0;)
        if (log->runs[i].index <= index)
            return log->runs[i].term;
    return log->base.term;
}

/* Whether the log has that entry, or begins just after it. */
static inline bool log_holds(const struct log_state *log, struct raft_pos pos)
{
    return pos.index >= log->base.index && pos.index <= log->last && log_term(log, pos.index) == pos.term;
}

/* Whether the log must be reset to follow a snapshot that was installed at that entry. A reset to
 * an entry before the log would discard acknowledged entries. */
static inline bool log_is_superseded(const struct log_state *log, struct raft_pos snapshot)
{
    return snapshot.index >= log->base.index && !log_holds(log, snapshot);
}

/* One atomic write, durable on return: sets the hard state; with reset deletes all entries, so that
 * the log begins after `base`; replaces everything from `first` on by entries first .. last (first
 * > last: no entries); deletes entries before keep_from, but only a limited number at once
 * (keep_from permits the deletion, but does not demand it). ERR_NO_SPACE: nothing was changed, try
 * again. ERR_IO, ERR_CORRUPT: the store cannot continue. */
struct log_write {
    struct raft_hard_state hard;
    bool reset;
    struct raft_pos base; /* used with reset */
    raft_index first, last, keep_from;
    /* Deletions bypass the journal, so that LMDB frees their pages at once. */
    bool frees_space;
    /* Space is ample: deletes little more than it writes, so that checkpoints stay short. */
    bool paced;
    struct entry *const *entries; /* entries[0] has index `first` */
};
static inline bool log_write_has_entries(const struct log_write *w)
{
    return w->first <= w->last;
}
int log_store_write(struct log_store *s, const struct log_write *w);

/* After a write with this keep_from: returns keep_from if another such write would delete nothing,
 * else the first entry of the log. For the writer's thread. */
raft_index log_store_kept_from(const struct log_store *s, raft_index keep_from);

/* Whether half the journal awaits a checkpoint. If log_store_checkpoint does not come before the
 * other half is full, a write has to do its work. Any thread. */
bool log_store_wants_checkpoint(struct log_store *s);
/* Moves that half to LMDB, in one transaction; 0 also if there is none. In either case it returns
 * free pages to a disk that needs them. ERR_NO_SPACE: try again. Other errors as for
 * log_store_write. */
int log_store_checkpoint(struct log_store *s);

/* Reads entries first .. last, at most max_count and max_bytes, but at least one; the caller gets a
 * reference to each. May return fewer, where entries in LMDB and in memory meet. Verifies
 * checksums: ERR_CORRUPT. ERR_NOT_FOUND: `first` was deleted or is beyond the end. */
int log_store_read(struct log_store *s, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count);

/* Reads the configuration entry with that index. */
static inline int log_read_members(struct log_store *log, raft_index index, struct members *out, struct why *why)
{
    struct entry *e = NULL;
    unsigned count = 0;
    int err = log_store_read(log, index, index, UINT64_MAX, 1, &e, &count);

    if (err != 0)
        return why_set(why, err, "the log's configuration entry %" PRIu64 " cannot be read: %s", index, err_text(err));
    err = members_decode(entry_payload(e), out);
    entry_unref(e);
    if (err != 0)
        return why_set(why, ERR_CORRUPT, "the log's configuration entry %" PRIu64 " cannot be decoded", index);
    return 0;
}

/* Reads the revision bump among the entries after `applied`; *out is NULL if there is none. Only
 * no-ops can follow one (server/state/revision_bump.h). */
static inline int log_read_bump(struct log_store *log, raft_index applied, raft_index last, struct entry **out,
                                struct why *why)
{
    bool is_noop = true;

    *out = NULL;
    for (raft_index i = last; is_noop && i > applied; i--) {
        struct entry *e = NULL;
        unsigned count = 0;
        const int err = log_store_read(log, i, i, UINT64_MAX, 1, &e, &count);

        if (err != 0)
            return why_set(why, err,
                           "the log's entry %" PRIu64 " cannot be read: %s; see raftd-operations(7), DATA CORRUPTION",
                           i, err_text(err));
        is_noop = entry_type(e) == RAFT_NOOP;
        if (command_bump_of(e) != 0)
            *out = e;
        else
            entry_unref(e);
    }
    return 0;
}

uint64_t log_store_disk_size(struct log_store *s); /* bytes that LMDB's file takes on the disk */
/* Bytes used by entries as of the last write (pages are reused, the file does not shrink), and the
 * number of entries. For the writer's thread. */
void log_store_used(const struct log_store *s, uint64_t *bytes, uint64_t *entries);

#endif
