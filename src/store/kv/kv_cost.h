/* kv_cost.h -- estimates the existing pages that a command makes the store copy (wire/cost.h).
 *
 * LMDB writes each changed page to a new place, and frees the original only after the commit. So
 * even a delete needs disk space: one page for each key if the keys are scattered, and almost none
 * if they are adjacent. Any thread. */
#ifndef STORE_KV_KV_COST_H
#define STORE_KV_KV_COST_H

#include "store/kv/kv_store.h"

/* Completes e->cost of a command that is about to be proposed. It reads keys only if the copies of
 * the worst case exceed `negligible` bytes, and stops at KV_COST_WORK_MAX. */
void kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible);

/* The same key by key, for a command that does not name its keys. */
struct kv_copies;
struct kv_copies *kv_copies_new(struct kv_read_txn *t);
void kv_copies_add_put(struct kv_copies *c, struct view key);
void kv_copies_add_delete(struct kv_copies *c, struct view key);
/* Returns the bytes and frees c, before the read transaction is closed. */
uint64_t kv_copies_finish(struct kv_copies *c);

#endif
