/* cost.h -- the space that an entry needs, by which a leader admits it (server/state/space.h).
 *
 * A cost is an estimate in memory. It is in no format, and does not change an entry's effect. */
#ifndef WIRE_COST_H
#define WIRE_COST_H

#include <stdint.h>
#include <sys/param.h>

struct command;
struct record;

/* In bytes. The history has its own bound, in the envelope. */
struct cost {
    uint64_t logged;  /* the entry itself */
    uint64_t stored;  /* its records, in full pages; this counts towards -max-db-size */
    uint64_t written; /* the same in half-empty pages; 0: it may use the reserve for deletes */
    /* Existing pages that the store copies or splits. Only the store knows them (kv_cost.h), and it
     * frees the originals after its commit. */
    uint64_t copied;
};

/* Sets `stored` and `written`, for a store with pages of that size. */
void cost_count_records(struct cost *cost, const struct command *c, uint64_t page_size);
/* The bytes of `written` for a record's row, if one leaf holds its key and value; otherwise 0. */
uint64_t cost_in_leaf(const struct record *r, uint64_t page_size);
/* The bytes of a whole leaf and its share of the branch pages. No cost_in_leaf is larger. */
uint64_t cost_of_leaf(uint64_t key_size, uint64_t page_size);
/* The cost of two entries. A store that is short of space commits them one by one, so only the
 * larger number of copies counts. */
static inline struct cost cost_sum(struct cost a, struct cost b)
{
    return (struct cost){.logged = a.logged + b.logged,
                         .stored = a.stored + b.stored,
                         .written = a.written + b.written,
                         .copied = MAX(a.copied, b.copied)};
}

/* The larger of what the log and the store need on the disk. */
uint64_t cost_per_file(struct cost cost);

#endif
