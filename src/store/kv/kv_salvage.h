/* kv_salvage.h -- copies the intact records of a corrupt store into a new store, and reports what
 * is lost. The corrupt store is only read. */
#ifndef STORE_KV_KV_SALVAGE_H
#define STORE_KV_KV_SALVAGE_H

#include "base/err.h"
#include "store/kv/kv_store.h"

enum kv_loss_kind {
    KV_LOSS_KEY,      /* the record of `key` is corrupt; the corruption may be in the key itself */
    KV_LOSS_RANGE,    /* keys in key..end may be missing; an empty bound means unbounded */
    KV_LOSS_LONG_KEY, /* keys of more than 480 bytes may be missing */
    /* `key` was copied with an earlier value, because the update queue is corrupt. If `key` is
     * empty, this may also be true of keys whose changes are not in the history. */
    KV_LOSS_UPDATES,
    KV_LOSS_LEASES, /* leases may be missing */
    KV_LOSS_EXPIRY, /* `key` was copied without its lease, which is missing */
    /* The user, role or rate limit whose struct auth_key is `key` is corrupt. If `key` is empty, an
     * unknown number of such records may be missing. */
    KV_LOSS_AUTH,
    KV_LOSS_RESTORE, /* records of a restore in progress may be missing */
    KV_LOSS_HISTORY  /* the history was not copied */
};

struct kv_loss {
    enum kv_loss_kind kind;
    struct view key, end;
};
typedef void kv_loss_visitor(void *context, const struct kv_loss *loss);

#define KV_SALVAGE_UNKNOWN UINT64_MAX

struct kv_salvage_counts {
    /* `keys` is the number of keys that were copied, and `original_keys` is the number that the
     * corrupt store had. The next two fields count leases in the same way. An original count is
     * KV_SALVAGE_UNKNOWN if the stored count is itself corrupt. */
    uint64_t keys, original_keys;
    uint64_t leases, original_leases;
};

struct kv_salvage;

/* Opens the corrupt store at `path`, even if kv_store_set_aside has renamed it. Returns ERR_CORRUPT
 * or ERR_FORMAT if the store's metadata is lost. Such a store cannot be salvaged safely, because
 * only the metadata shows whether authentication was required. The other errors are as for
 * kv_store_open. */
enum err kv_salvage_open(const char *path, struct kv_salvage **out, struct kv_position *position, struct why *why);
void kv_salvage_close(struct kv_salvage *s); /* `s` may be NULL */

/* Copies the intact records into the new store `to`, which gets the corrupt store's log position.
 * Calls `on_loss` for each loss. The errors are as for kv_store_apply. */
enum err kv_salvage_copy(struct kv_salvage *s, struct kv_store *to, kv_loss_visitor *on_loss, void *context,
                         struct kv_salvage_counts *counts);
/* Deletes the history of the new store, sets its other metadata to `metadata`, and flushes it.
 * Apply any remaining log entries to the new store first, because they may read the history. */
enum err kv_salvage_finish(struct kv_store *to, struct metadata metadata);

#endif
