/* long_read.h -- manages the LMDB read transaction of a long read. That is any read except that of
 * one key's current value: a range, a read-only transaction, a hash, changes from the history, or
 * the search for the keys that an undo would change.
 *
 * A read transaction prevents the reuse of the store's old pages, so it lasts at most
 * SERVICE_READ_MS, and the member's status shows the number of open transactions. A function that
 * returns false has set the error in *r. */
#ifndef SERVER_SERVICE_LONG_READ_H
#define SERVER_SERVICE_LONG_READ_H

#include <stdint.h>
#include <sys/queue.h>

#include "base/budget.h"
#include "base/err.h"
#include "server/service/service.h"
#include "server/service/service_range.h"

struct kv_overlay;
struct shared;

/* The state of one long read. Do not move this struct while the read is open. */
struct long_read {
    struct node *node;
    struct kv_read_txn *txn; /* NULL if the read is not open */
    /* A copy of the unpublished changes of the keys that are read, or NULL if none was made. The
     * copy is made before `txn` is opened. If a commit has published those changes in between, or
     * before long_read_exchange, the overlay is still set but unused. */
    struct kv_overlay *overlay;
    uint64_t opened_ms; /* when the transaction was opened */
    /* Limits the read's work and time. It points to the caller's budget, or to `own_budget`. */
    struct budget *budget;
    struct budget own_budget;
    raft_index reached;         /* an index that this member is known to have applied */
    LIST_ENTRY(long_read) link; /* in shared.long_reads */
};

/* A description of what a read must see in the store. Only `index` is required. The read normally
 * waits until the store has published that entry, which may need an LMDB commit. The optional
 * fields say which revisions and keys are read. The read needs no commit if those revisions are
 * already published, or if an overlay can serve those keys (store/kv/kv_overlay.h). */
struct read_need {
    raft_index index; /* the read must reflect this applied entry and all earlier entries */
    /* The oldest and newest revision that are read. Both are 0 for a read of the current
     * state. */
    raft_index oldest, newest;
    const struct key_span *spans; /* the keys that are read */
    size_t span_count;            /* 0: any keys, or the history */
};

/* Opens a read transaction, after waiting for the applier to commit if the read requires that. Sets
 * the index, metadata, store_revision and compact revision in *r to those of the state that it
 * reads. If `budget` is NULL, the read may last for SERVICE_READ_MS from now. */
bool long_read_open(struct long_read *l, struct node *n, struct read_need need, struct budget *budget,
                    struct service_result *r);
/* Waits until the store has published all entries that the consistency `c` requires, opens a read
 * transaction, and sets all fields of *r. If `revision` is not 0 and the cluster has not reached
 * it, the call fails with SERVICE_INVALID. The call blocks, so make it only in a worker thread. */
bool long_read_await(struct long_read *l, struct node *n, enum service_consistency c, uint64_t revision,
                     struct service_result *r);
/* Works like long_read_await for a range, but avoids the commit if it can. */
bool long_read_await_keys(struct long_read *l, struct node *n, enum service_consistency c, struct key_span keys,
                          uint64_t revision, struct service_result *r);
/* Continues the read in the transaction `t`, and takes ownership of `t`. */
void long_read_exchange(struct long_read *l, struct kv_read_txn *t);
void long_read_close(struct long_read *l); /* may be called for a read that is not open */

/* Returns whether `err`, the result of a read from the store, is 0. If the error is a corrupt
 * record, the member stops using its store (quarantines it). `key` is the key that was read, if it
 * is known. */
bool long_read_check(struct long_read *l, enum err err, struct view key, struct service_result *r);

/* The next three functions require an open read. Pass the same *r that long_read_open or
 * long_read_await has set. */
bool long_read_has_reached(const struct long_read *l, uint64_t index, struct service_result *r);
bool long_read_has_changes_of(uint64_t revision, struct service_result *r);
/* Sets r->at to the revision that `at` specifies. Fails with SERVICE_COMPACTED if that revision is
 * below the compact revision. */
bool long_read_resolve_as_of(struct long_read *l, struct service_as_of at, struct service_result *r);

/* Counts the open long reads in out->scans, and sets out->oldest_scan_ms. */
void long_reads_count(const struct shared *s, struct service_status *out);

#endif
