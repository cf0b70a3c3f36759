/* queue_items.h -- fills and searches the queue's index (queue_index.h), by whole keys.
 *
 * The index is limited in size, so long keys would keep the queue too short to be of use. It
 * therefore has only their beginnings, called abbreviations, and the rest is read from the queued
 * records. No abbreviation is a prefix of another key in the index, so abbreviations sort like the
 * whole keys. All functions return ERR_CORRUPT if they need a record that does not verify. */
#ifndef STORE_KV_QUEUE_QUEUE_ITEMS_H
#define STORE_KV_QUEUE_QUEUE_ITEMS_H

#include "base/err.h"
#include "store/kv/queue/queue.h"

/* Returns ERR_NOT_FOUND if the key has no item. */
enum err queue_items_find(struct queue *q, struct view key, struct queue_item *out);
/* Sets *out in front of the first item whose whole key is not less than `key`. */
enum err queue_items_seek(struct queue *q, struct view key, struct queue_iterator *out);
/* Completes a key that an iterator has returned together with `item`. */
enum err queue_items_expand(struct queue *q, struct queue_item item, struct bytes *key);

enum err queue_items_set(struct queue *q, struct view key, struct queue_item item);
enum err queue_items_remove(struct queue *q, struct view key); /* the key need not have an item */

/* `row` is NULL if the table lacks the key. It sets *out even if it returns ERR_CORRUPT. */
enum err queue_look_up(struct queue *q, struct view key, const MDB_val *row, struct key_state *out);
/* Reads all records into a new version, and sets q->index to it. After ERR_CORRUPT it has the
 * intact records that precede the corruption, and also the later ones if they are in q->held. */
enum err queue_build_index(struct queue *q, struct queue_versions *versions);
/* Appends a record whose value is `head` and `rest`, and indexes it. Its revision must exceed that
 * of its base. */
enum err queue_append(struct queue *q, struct view key, struct queue_effect effect, struct view head, struct view rest);

#endif
