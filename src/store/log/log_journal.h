/* log_journal.h -- a write-ahead journal in front of the log's LMDB tables: a small preallocated
 * file, to which each write is appended with one flush. Private to store/log and verify.c.
 *
 * An LMDB commit needs two flushes and several writes; an append to allocated blocks needs one of
 * each. So a write becomes durable here, and a "checkpoint" later moves many writes to LMDB at
 * once.
 *
 * The file has two halves. A "generation" is one pass of records through a half. Generation g uses
 * half g % 2, and overwrites generation g - 2, which must have been checkpointed by then. Each
 * write is one record, and begins at a new disk block:
 *
 *      0  u64  checksum of everything after it, up to the end of the entries
 *      8  u64  magic "raftdjnl"
 *     16  u64  generation
 *     24  u64  salt: a random number that is also stored in the tables. It prevents a client's
 *              value from being mistaken for a record
 *     32  u64  sequence number: one more than in the record before, across generations
 *     40  u64  term, u64 vote: the hard state
 *     56  u64  index, u64 term: the log's "base", the position before its first entry
 *     72  u64  index of the record's first entry
 *     80  u32  number of entries; they replace all log entries from that index on
 *     84  u32  bytes of all entries
 *     88  the entries, as in entry.h
 *         padding to the block's end, ending with the applied position (log_applied.h) if it fits
 *
 * In the file, every 504 bytes of a record are followed by their checksum, seeded with the salt.
 * Together they fill a sector of 512 bytes, which a disk writes atomically. Even after a crash,
 * every sector therefore has a valid checksum, or is all zeros because it was never written.
 *
 * One write is in flight at a time, so a crash can leave only the last record incomplete: some of
 * its sectors still hold older data, but all have valid checksums. Such a record was never
 * acknowledged. An invalid sector, or an invalid record before a valid one, can only be corruption.
 * The journal then cannot be opened, because a member that has lost entries or votes that it
 * acknowledged must not vote.
 *
 * A write that failed for lack of space may still be in the file, in part or completely. After a
 * crash, the replay of the journal at startup could apply that write. The next append, or a
 * checkpoint of the generation, invalidates it. The module is not thread-safe. */
#ifndef STORE_LOG_LOG_JOURNAL_H
#define STORE_LOG_LOG_JOURNAL_H

#include "base/err.h"
#include "store/log/log_applied.h"
#include "store/log/log_store.h"

/* The state of the journal. Only log_journal.c modifies it, except for `applied`. */
struct log_journal {
    uint64_t salt;
    uint64_t generation, sequence; /* the numbers that the next record will carry */
    /* The offset, within its half of the file, at which the current generation's records end. */
    uint32_t end;
    /* True if an append has failed with ERR_IO. All later appends then fail too. */
    bool failed;
    /* True if the last append ended in ERR_NO_SPACE. A replay after a crash might still find that
     * failed write. To prevent that, the caller must either append the next write to the same
     * generation, which overwrites the failed one, or checkpoint the generation. */
    bool unsure;
    /* The applied position for the next record. After a replay, the last one that was found. */
    struct log_applied_bytes applied;
    int fd;
    uint8_t *block; /* an aligned buffer that holds a whole record for writing; NULL: not open */
};

/* Creates the journal file in `directory`, next to the log's LMDB files, preallocated and durable,
 * and replaces any existing file. Returns 0, ERR_NO_SPACE, ERR_IO or ERR_PERMISSION. */
enum err log_journal_make(const char *directory, struct why *why);
/* Flushes the journal file. Call it before a replay, because the previous process may have been
 * killed between a write and its flush. Without this call, the member could replay and acknowledge
 * entries that are not durable. A missing file is not an error here, because the replay reports
 * it. */
enum err log_journal_flush(const char *directory, struct why *why);
/* The information about the journal that is stored in the log's LMDB tables. */
struct log_journal_id {
    uint64_t checkpointed; /* the tables contain all writes up to this generation */
    uint64_t salt;         /* the salt that the journal's records must carry; never 0 */
};

/* log_journal_replay reads the journal back at startup, and initializes *j. It calls the callback
 * `take` for each record that is not checkpointed, in order. The callback receives:
 * - `generation`, the record's generation;
 * - `w`, the record's hard state and entries (w->keep_from is unused, and is 0);
 * - `base`, the position before the log's first entry after that write.
 *
 * The entries are valid only during the call, unless `take` adds references to them.
 * log_journal_replay returns the first error of `take`, or ERR_CORRUPT if the file is missing or
 * corrupt. */
typedef enum err log_journal_take(void *context, uint64_t generation, const struct log_write *w, struct raft_pos base);
enum err log_journal_replay(struct log_journal *j, const char *directory, struct log_journal_id id,
                            log_journal_take *take, void *context, struct why *why);
/* Opens the journal for appending, after a successful replay. */
enum err log_journal_open(struct log_journal *j, const char *directory, struct why *why);
void log_journal_close(struct log_journal *j); /* does nothing if the journal is not open */

/* Returns whether the current generation has space for a record with `bytes` bytes of entries. */
bool log_journal_has_space(const struct log_journal *j, uint64_t bytes);
/* Returns false if the journal's file has been deleted (unlinked) while it is open. */
bool log_journal_is_linked(const struct log_journal *j);
/* Begins the next generation, without writing anything. The generation before the current one must
 * have been checkpointed. */
void log_journal_next(struct log_journal *j);

/* Overwrites the whole file with zeros, durably. All generations must have been checkpointed. */
enum err log_journal_clear(struct log_journal *j);

/* Appends a record for the write *w, which is durable on return. `base` is the position before the
 * log's first entry after that write. The current generation must have space for the record, and
 * w->reset must be false. After ERR_NO_SPACE, the caller may retry this write or try another (see
 * log_journal.unsure). ERR_IO is permanent, because the state on the disk is unknown. */
enum err log_journal_append(struct log_journal *j, const struct log_write *w, struct raft_pos base);

#endif
