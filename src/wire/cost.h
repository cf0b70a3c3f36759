/* cost.h -- the disk space that an entry needs. The leader uses it to decide whether to admit the
 * entry (server/state/space.h).
 *
 * A cost is an estimate that exists only in memory. It is not part of any format, and does not
 * change an entry's effect. */
#ifndef WIRE_COST_H
#define WIRE_COST_H

#include <stdint.h>
#include <sys/param.h>

struct command;
struct record;

/* The cost of an entry, in bytes. It excludes the history, which has its own limit
 * (envelope.history_limit in command.h). */
struct cost {
    uint64_t logged; /* the size of the entry in the log */
    /* The space that the entry's records take in the store if its pages are full. This counts
     * towards -max-db-size. */
    uint64_t stored;
    /* The space that the records take if their pages are only half full, as after a split. It is 0
     * if the entry adds no record. Such an entry may use the space that is reserved for deletes. */
    uint64_t written;
    /* The size of the existing pages that the store copies or splits. Only the store can compute
     * this part (kv_cost.h). The store frees the original pages after its LMDB commit. */
    uint64_t copied;
};

/* Sets cost->stored and cost->written for the command, given the store's page size. */
void cost_count_records(struct cost *cost, const struct command *c, uint64_t page_size);
/* Returns how much one record adds to cost.written, if its key and value fit in a leaf page of
 * LMDB's B-tree. Returns 0 for a larger record. */
uint64_t cost_in_leaf(const struct record *r, uint64_t page_size);
/* Returns the bytes that a record takes in a store that is loaded from a dump. The estimate assumes
 * full pages for the keys, which arrive sorted, but not for the lease index. */
uint64_t cost_when_loaded(const struct record *r, uint64_t page_size);
/* Returns the bytes of a whole leaf page plus its share of the branch pages. This is an upper bound
 * for cost_in_leaf. */
uint64_t cost_of_leaf(uint64_t key_size, uint64_t page_size);
/* Returns the combined cost of two entries. Only the larger `copied` counts: a store that is short
 * of space commits each entry separately, and so frees the first entry's original pages before it
 * copies pages for the second. */
static inline struct cost cost_sum(struct cost a, struct cost b)
{
    return (struct cost){.logged = a.logged + b.logged,
                         .stored = a.stored + b.stored,
                         .written = a.written + b.written,
                         .copied = MAX(a.copied, b.copied)};
}

/* Returns the disk space that the log needs or that the store needs, whichever is larger. */
uint64_t cost_per_file(struct cost cost);

#endif
