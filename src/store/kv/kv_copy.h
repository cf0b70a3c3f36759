/* kv_copy.h -- replaces the store's file by a new one with the same content, while the store is in
 * use. The new file has no free pages and no compacted history, and so no old values.
 *
 * The copy is a second store in a shadow environment (store/lmdb/env.h). It is loaded from a
 * snapshot, and the caller then applies the log to it until it is as far as the original. A store
 * cannot load another snapshot while it has a copy. */
#ifndef STORE_KV_KV_COPY_H
#define STORE_KV_KV_COPY_H

#include <stdatomic.h>

#include "base/err.h"
#include "store/kv/kv_store.h"

/* Copies the published state of `s`, on any thread. The snapshot is an unnamed file, whose name
 * would begin with `scratch`. The errors are those of kv_store_dump and kv_store_load. */
enum err kv_copy_open(struct kv_store *s, const char *scratch, const atomic_bool *cancel, struct kv_store **copy);
/* Merges the update queue of the copy, and flushes it. Call it after applying entries. */
enum err kv_copy_settle(struct kv_store *copy);
/* Gives the file of the settled copy to `s`, atomically and durably. Only the applier may call it,
 * with nothing uncommitted. Returns ERR_CORRUPT if the two stores differ. The other errors are as
 * for env_swap. */
enum err kv_copy_swap(struct kv_store *s, struct kv_store *copy);
/* Frees the copy, and whichever file `s` does not use. That can take seconds. */
void kv_copy_close(struct kv_store *s, struct kv_store *copy);

#endif
