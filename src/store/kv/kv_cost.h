/* kv_cost.h -- estimates how many existing LMDB pages the store must copy to apply a command
 * (wire/cost.h).
 *
 * LMDB writes each changed page to a new location, and frees the original only after the commit. So
 * even a delete needs disk space: one page for each key if the keys are scattered, and almost none
 * if they are adjacent. Any thread may call these functions. */
#ifndef STORE_KV_KV_COST_H
#define STORE_KV_KV_COST_H

#include "store/kv/kv_store.h"

/* Adds the estimate of the copied pages to e->cost, the disk space that a command needs. Call it
 * before the command is proposed. It first assumes the worst case. If that estimate exceeds
 * `negligible` bytes, it gets a better one by looking up the command's keys in the store, with at
 * most KV_COST_WORK_MAX of work. */
void kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible);

/* Estimates the copied pages key by key, for a command that does not list its keys. */
struct kv_copies;
struct kv_copies *kv_copies_new(struct kv_read_txn *t);
void kv_copies_add_put(struct kv_copies *c, struct view key);
void kv_copies_add_delete(struct kv_copies *c, struct view key);
/* Returns the estimate in bytes, and frees `c`. Call it before closing the read transaction. */
uint64_t kv_copies_finish(struct kv_copies *c);

#endif
