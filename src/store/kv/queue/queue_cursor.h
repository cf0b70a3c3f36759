/* queue_cursor.h -- walks the table of keys and the queue (queue.h) as one table. The functions and
 * their errors are those of struct key_cursor. A step must follow a seek in the same direction. */
#ifndef STORE_KV_QUEUE_QUEUE_CURSOR_H
#define STORE_KV_QUEUE_QUEUE_CURSOR_H

#include "base/err.h"
#include "store/kv/queue/queue.h"

/* The keys at which a seek and the following steps stop. */
enum queue_stops {
    QUEUE_EXISTING,
    QUEUE_WITH_DELETED /* also the rows that current deletions hide */
};

/* To initialize it, set `queue` and `rows`, and zero the rest. */
struct queue_cursor {
    struct queue *queue;
    struct key_cursor *rows; /* at the key's row, or else at the next one; not owned */
    bool is_row_verified;    /* true if it has verified the record at `rows` */
    struct key_state at;     /* its key is valid until the next call */

    /* For queue_cursor.c: */
    enum queue_stops stops;
    bool is_backward;
    enum err row_err; /* the result of the last move of `rows` */
    /* An abbreviated key could not be read. The order of the remaining keys is then unknown, so all
     * steps fail until the next seek. */
    enum err item_err;
    /* The cursor reads one index item ahead, into at.item. That item may belong to a later key. */
    bool has_item; /* false at the end of the index */
    struct bytes item_key;
    struct queue_iterator items; /* just past that item */
};

enum err queue_cursor_find(struct queue_cursor *c, struct view key); /* it always sets c->at */
enum err queue_cursor_seek(struct queue_cursor *c, struct view from, enum queue_stops stops);
enum err queue_cursor_seek_before(struct queue_cursor *c, struct view end, enum queue_stops stops);
enum err queue_cursor_step(struct queue_cursor *c);
/* Reads the current value, as queue_value does. */
enum err queue_cursor_value(struct queue_cursor *c, MDB_val *value);
void queue_cursor_close(struct queue_cursor *c);

#endif
