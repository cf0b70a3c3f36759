/* long_read.h -- a read transaction of the store that a worker keeps open for a while: for a scan,
 * for changes of the history, or for the plan of an undo.
 *
 * It keeps old pages of the store from reuse. So only a few can be open, each for SERVICE_SCAN_MS.
 * A function that returns false has set the error in *r. */
#ifndef SERVER_SERVICE_LONG_READ_H
#define SERVER_SERVICE_LONG_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "server/service/service.h"
#include "server/service/service_history.h"

struct long_read {
    struct node *node;
    struct kv_read_txn *txn; /* NULL: it is not open */
    struct budget budget;
    unsigned slot;
};

/* Waits as service_scan_barrier does. Sets all of *r, with the index and the metadata of the
 * store. */
bool long_read_open(struct long_read *l, struct node *n, enum service_consistency c, unsigned deadline_ms,
                    struct service_result *r);
/* The same for a store that has reached that index. */
bool long_read_open_history(struct long_read *l, struct node *n, enum service_consistency c, uint64_t index,
                            struct service_result *r);
/* The same for a store that can be read as of that moment. Sets r->at. */
bool long_read_open_at(struct long_read *l, struct node *n, enum service_consistency c, struct service_moment at,
                       struct service_result *r);
/* These two look at *r of one that is open. */
bool long_read_has_reached(uint64_t index, struct service_result *r);
bool long_read_has_changes_of(uint64_t revision, struct service_result *r);
/* Whether `err` of a read is 0. A damaged record, of `key` if that is known, quarantines the
 * store. */
bool long_read_check(struct long_read *l, int err, struct view key, struct service_result *r);
void long_read_close(struct long_read *l); /* also if it is not open */

/* Adds those that are open to the status, as scans. */
void long_reads_count(struct service_status *out);

#endif
