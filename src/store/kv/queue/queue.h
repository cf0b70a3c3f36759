/* queue.h -- the update queue: changes of keys, which are written to the disk in the order of their
 * arrival, and merged into the table of keys later, in key order (kv_merge.c).
 *
 * Changing a key in the table would rewrite pages at random places, which costs up to three disk
 * requests for each write. Cloud disks allow only a few thousand requests per second.
 *
 * Each queued record names its "base", the key's row in the table; a creation has none. A key's
 * newest record is "current" while the table has that base, and reads then obey it. Any write of
 * the key in the table, including the merge, makes it obsolete. Only a creation could become
 * current again, so a deletion in the table withdraws it with a queued cancellation.
 *
 * The queue is a table in the store's file, and is committed together with the other tables. It is
 * used from FORMAT_QUEUED on; FORMAT_PACKED may have left updates in it. Its content differs
 * between members, and no hash or dump depends on it.
 *
 * These invariants hold after each commit and after a restart. Q1 to Q4 concern only memory, and
 * hold whatever the file contains. queue_versions_check verifies them.
 *
 * Q1  Key order. The keys of the index's items ascend strictly. No item is a cancellation.
 * Q2  Lower bounds. A leaf's keys are not less than its lower bound, and are less than that of the
 *     next leaf. The first leaf has the empty bound, and only that leaf may have no items.
 * Q3  Summaries. A version's size is the sum over its leaves, and it flags exactly the leaves that
 *     have a creation.
 * Q4  Ownership. Only the open version changes. Each leaf has one owner, the newest version that
 *     has it, and is freed when no version has it.
 *
 * A corrupt file can violate the others, so raftd must not assert them. tests/store/queue_check.c
 * verifies them.
 *
 * Q5  Extent. Exactly `count` records lie back to back from `begin` to `end`, and no piece of the
 *     queue's table lies entirely outside that range.
 * Q6  Items. Each item describes the newest record of its key. That record has an item if it is
 *     current or a creation. Other items are optional; a restart brings them back.
 * Q7  Totals. `created` and `deleted` are the sums over the current creations and deletions.
 * Q8  Deleted runs. Fewer than KV_QUEUE_DELETED_RUN hidden rows lie between two existing keys.
 *     That bounds the work of a seek or a step, since cursors jump over obsolete items.
 * Q9  Abbreviations. Each is a prefix of its record's key, and of no other key in the index. */
#ifndef STORE_KV_QUEUE_QUEUE_H
#define STORE_KV_QUEUE_QUEUE_H

#include "base/err.h"
#include "store/kv/key_table.h"
#include "store/kv/queue/queue_index.h"
#include "store/lmdb/env.h"

#define QUEUE_RECORD_HEAD 24u /* the bytes before a record's key */

/* The part of the queue that exists in one transaction. A position is a byte offset in the sequence
 * of all records that were ever queued in the store's file. */
struct queue_extent {
    uint64_t begin, end;
    uint64_t count; /* the number of records */
    /* The current creations, and the rows that current deletions hide, each as large as queued. */
    struct queue_totals {
        uint64_t keys, bytes;
    } created, deleted;
};

/* The queue as one transaction sees it. If `index` is NULL, no record is current. */
struct queue {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader; /* NULL in a write transaction */
    struct queue_extent *extent;
    struct queue_index *index; /* not owned */
    struct bytes held;         /* the newest records, which are in memory instead of in LMDB */
    MDB_cursor *pieces;        /* opened at its first use */
};
/* Frees `held` and the cursor. Call it before the transaction ends. */
void queue_close(struct queue *q);

struct queued {
    uint64_t position, size; /* in the queue */
    struct queue_effect effect;
    struct view key;
    MDB_val value; /* as it is stored in the table (kv_record.c); empty unless it sets the key */
};

enum presence {
    PRESENCE_NONE,
    PRESENCE_STORED, /* the key has a row, and perhaps a current update */
    PRESENCE_CREATED,
    PRESENCE_DELETED /* a current deletion hides its row */
};

/* The state of one key in the table and the index. */
struct key_state {
    struct view key;
    enum presence presence;
    bool has_row, has_item;
    MDB_val row;
    struct queue_item item;
};

static inline bool key_exists(const struct key_state *k)
{
    return k->presence == PRESENCE_STORED || k->presence == PRESENCE_CREATED;
}

static inline bool key_has_creation(const struct key_state *k) /* current or obsolete */
{
    return k->has_item && k->item.effect.kind == QUEUE_CREATION;
}

/* Whether the key's index item is an update or a deletion, current or obsolete. */
static inline bool key_has_item_with_base(const struct key_state *k)
{
    return k->has_item && k->item.effect.kind != QUEUE_CREATION;
}

static inline bool queue_is_held(const struct queue *q, uint64_t position)
{
    return position >= q->extent->end - q->held.size;
}

static inline bool queue_is_in_file(const struct queue *q, const MDB_val *data)
{
    return q->reader == NULL || env_holds(q->reader, data->mv_data, data->mv_size);
}

/* ---- reading. Views are valid until the next write or the end of the transaction ---- */

/* Reads the record at a position. Returns ERR_CORRUPT unless everything but its value verifies. */
enum err queue_read(struct queue *q, uint64_t position, struct queued *out);
enum err queue_read_item(struct queue *q, struct queue_item item, struct queued *out);
enum presence queue_presence(const struct queue *q, const struct key_state *k);
/* Reads the key's current record. Returns ERR_NOT_FOUND if the table is up to date. */
enum err queue_find_current(struct queue *q, const struct key_state *k, struct queued *out);
/* Sets *value to the key's stored value, or returns ERR_NOT_FOUND. It may repoint k->key. */
enum err queue_value(struct queue *q, struct key_state *k, MDB_val *value);
enum err queue_count_keys(const struct queue *q, const struct key_table *table, uint64_t *keys);

/* Copies a row of the queue's table to its place in q->held, which must span the whole extent. It
 * ignores a row that does not belong there. This is for salvaging a corrupt store. */
void queue_hold_piece(struct queue *q, struct view key, struct view piece);

/* ---- writing ---- */

/* Works like queue_append (queue_items.h), but does not update the index. */
enum err queue_add_record(struct queue *q, struct view key, struct queue_effect effect, struct view head,
                          struct view rest);
/* Takes a key out of the extent's totals, when its current record becomes obsolete. `value_size` is
 * that of its creation or hidden row. */
void queue_uncount(struct queue *q, const struct key_state *k, size_t value_size);
void queue_clear(struct queue *q);
/* Writes the held records to LMDB, and deletes the rows that precede the queue's beginning. Call it
 * before the transaction commits. */
enum err queue_finish(struct queue *q);

#endif
