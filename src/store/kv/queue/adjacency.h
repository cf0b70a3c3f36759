/* adjacency.h -- recognizes runs of changes to adjacent keys within one write transaction.
 *
 * A change continues a run if no row of the table lies between its key and the run's last key. Such
 * changes share pages, so they are cheap to write to the table. Several runs may be interleaved,
 * and each may span any number of entries. A run is identified by the row that follows its last
 * key, since the next adjacent change either replaces that row or comes just before it. */
#ifndef STORE_KV_QUEUE_ADJACENCY_H
#define STORE_KV_QUEUE_ADJACENCY_H

#include "store/kv/limits.h"
#include "store/kv/queue/queue.h"

/* The struct is initially all zeros. A new run may displace an older one, which then starts
 * again. */
struct adjacency {
    struct adjacent_run {
        uint32_t next_row; /* the hash of the key of the row that follows the run */
        uint32_t changes;
    } runs[KV_ADJACENT_RUNS];
};

/* Records a change before it is written, and returns the number of earlier changes in its run. The
 * cursor must have just searched for k->key. The call moves it, and so invalidates that view. */
unsigned adjacency_add(struct adjacency *a, struct key_cursor *rows, const struct key_state *k);

#endif
