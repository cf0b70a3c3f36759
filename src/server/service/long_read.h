/* long_read.h -- the read transaction of every read of more than a key's present value: a range,
 * txn steps, a hash, changes of the history, the plan of an undo.
 *
 * It keeps old pages of the store from reuse, so it lasts SERVICE_READ_MS at most, and the status
 * counts it. A function that returns false has set the error in *r. */
#ifndef SERVER_SERVICE_LONG_READ_H
#define SERVER_SERVICE_LONG_READ_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/budget.h"
#include "server/service/service.h"
#include "server/service/service_range.h"

struct shared;

/* It must stay at its address while it is open. */
struct long_read {
    struct node *node;
    struct kv_read_txn *txn; /* NULL: it is not open */
    uint64_t opened_ms;      /* of the transaction */
    struct budget *budget;   /* the caller's, or `own_budget` */
    struct budget own_budget;
    raft_index reached;         /* an entry that this member has applied */
    LIST_ENTRY(long_read) link; /* in shared.long_reads */
};

/* The state that a read has to see. The last three fields can spare the store a commit. */
struct read_need {
    raft_index index;            /* an applied entry, and all before it */
    raft_index oldest, newest;   /* it reads only revisions between these; 0: also the present */
    const struct key_span *keys; /* it reads only these; NULL: any */
};

/* Waits for the applier's commit if the read needs one. Sets the index, metadata, store_revision
 * and compact revision of *r to those of the transaction. `budget` NULL: SERVICE_READ_MS from now
 * on. */
bool long_read_open(struct long_read *l, struct node *n, struct read_need need, struct budget *budget,
                    struct service_result *r);
/* For a worker: first waits as service_scan_barrier does, and sets all of *r. INVALID: the cluster
 * has not reached `revision`, which may be 0. */
bool long_read_await(struct long_read *l, struct node *n, enum service_consistency c, uint64_t revision,
                     struct service_result *r);
/* Goes on in another transaction, which it takes over. */
void long_read_exchange(struct long_read *l, struct kv_read_txn *t);
void long_read_close(struct long_read *l); /* also if it is not open */

/* Whether `err` of a read is 0. A corrupt record, of `key` if that is known, quarantines the
 * store. */
bool long_read_check(struct long_read *l, int err, struct view key, struct service_result *r);

/* These three are for one that is open, with *r as from its opening. */
bool long_read_has_reached(const struct long_read *l, uint64_t index, struct service_result *r);
bool long_read_has_changes_of(uint64_t revision, struct service_result *r);
/* Sets r->at to the revision that the moment means. GONE: it is below the compact revision. */
bool long_read_find_moment(struct long_read *l, struct service_moment at, struct service_result *r);

/* Adds those that are open to the status, as scans. */
void long_reads_count(const struct shared *s, struct service_status *out);

#endif
