/* log_journal.h -- a write-ahead journal in front of the log's LMDB tables: a small preallocated
 * file, to which each write is appended with one flush. Private to log_store.c and verify.c.
 *
 * An LMDB commit needs two flushes and several writes; an append to allocated blocks needs one of
 * each. So a write becomes durable here, and a checkpoint later moves many writes to LMDB at once.
 *
 * The file has two halves. Records are written in generations 1, 2, 3, ...; generation g is in half
 * g % 2 and overwrites generation g - 2, which must be checkpointed before. Each write is one
 * record and begins at a new block:
 *
 *      0  u64  checksum of everything after it, up to the end of the entries
 *      8  u64  magic "raftdjnl"
 *     16  u64  generation
 *     24  u64  salt: random, chosen with the file and also kept in the tables, so that no client's
 *              value can pass for a record
 *     32  u64  sequence number: one more than in the record before, across generations
 *     40  u64  term, u64 vote: the hard state
 *     56  u64  index, u64 term: the base
 *     72  u64  index of the first entry
 *     80  u32  number of entries; they replace everything from the first one's index on
 *     84  u32  bytes of all entries
 *     88  the entries, as in entry.h
 *
 * In the file, every 504 bytes of this are followed by their checksum, seeded with the salt. A disk
 * writes a sector of 512 bytes completely or not at all, so every sector has a valid checksum, old
 * or new, or was never written and is all zeros.
 *
 * One write is in flight at a time, so a crash can leave only the last record incomplete: some of
 * its sectors are older, but all are valid, and it was never acknowledged. An invalid sector is
 * corruption, and so is an invalid record before a valid one. Corruption is an error, because a
 * member that has lost entries or votes that it acknowledged must not vote.
 *
 * A write that failed for lack of space may still be in the file, in part or completely. A crash
 * may bring it back as long as it is the last one; the next append or a checkpoint of the
 * generation removes it (`unsure`). Not thread-safe. */
#ifndef STORE_LOG_LOG_JOURNAL_H
#define STORE_LOG_LOG_JOURNAL_H

#include "store/log/log_store.h"

/* Only log_journal.c changes it. */
struct log_journal {
    uint64_t salt;
    uint64_t generation, sequence; /* of the next record */
    uint32_t end;                  /* end of the present generation's records, in its half */
    bool failed;                   /* after ERR_IO no other write may become durable either */
    /* The last append ended in ERR_NO_SPACE, so a crash may bring it back. The generation must be
     * checkpointed, unless the next write is appended to it. */
    bool unsure;
    int fd;
    uint8_t *block; /* aligned; a whole record is written from here; NULL: not open */
};

/* Makes the file in the environment's directory, allocated and durable; replaces an existing one.
 * ERR_NO_SPACE, ERR_IO, ERR_PERMISSION. */
int log_journal_make(const char *directory, struct why *why);
/* Ensures that a replay finds only durable records. A member acknowledges the entries that it has
 * replayed, but its previous process may have been killed between a write and its flush. A missing
 * file is left for the replay to report. */
int log_journal_flush(const char *directory, struct why *why);
/* The state of the journal as noted in the tables. */
struct log_journal_id {
    uint64_t checkpointed; /* they have everything up to this generation */
    uint64_t salt;         /* not 0 */
};

/* Calls `take` for each record that is not checkpointed, in order: as a write with keep_from 0, its
 * base, and its generation. The entries are valid during the call, unless `take` takes references.
 * Initialises *j. ERR_CORRUPT: the file is missing or corrupt; or the first error of `take`. */
typedef int log_journal_take(void *context, uint64_t generation, const struct log_write *w, struct raft_pos base);
int log_journal_replay(struct log_journal *j, const char *directory, struct log_journal_id id, log_journal_take *take,
                       void *context, struct why *why);
/* Opens a journal that was replayed without an error, for appends. */
int log_journal_open(struct log_journal *j, const char *directory, struct why *why);
void log_journal_close(struct log_journal *j); /* if it is open */

/* Whether the present generation has space for a record with that many bytes of entries. */
bool log_journal_has_space(const struct log_journal *j, uint64_t bytes);
/* Whether its file still has a name. */
bool log_journal_is_there(const struct log_journal *j);
/* Begins the next generation; the one before the present must be checkpointed. Writes nothing. */
void log_journal_next(struct log_journal *j);

/* Appends the write and its new base; durable on return. There must be space, and a write with
 * reset is not allowed. ERR_NO_SPACE: this write or another one can be tried (`unsure`).
 * ERR_IO is permanent, because the state on the disk is unknown. */
int log_journal_append(struct log_journal *j, const struct log_write *w, struct raft_pos base);

#endif
