/* auth_mirror.h -- the "mirror": an in-memory copy of the users, roles, rate limits and
 * authentication setting. The mirror shows a change as soon as its entry has been applied, before
 * the result is returned. The store shows the change only after its LMDB commit. If that commit
 * fails, the mirror is not rolled back.
 *
 * The applier writes the mirror, without holding the member's mutex, and any thread may read it.
 * The mirror has its own lock, which it holds while it calls the callback that was registered with
 * auth_mirror_follow. */
#ifndef STORE_KV_AUTH_MIRROR_H
#define STORE_KV_AUTH_MIRROR_H

#include "base/bytes.h"
#include "base/err.h"
#include "wire/auth/auth_update.h"
#include "wire/changes.h"
#include "wire/metadata.h"

struct auth_mirror;
struct kv_store;

/* Returns an empty mirror. Its auth_status.is_known is false until the mirror is loaded. */
struct auth_mirror *auth_mirror_new(void);
void auth_mirror_free(struct auth_mirror *m); /* `m` may be NULL */

/* ---- for the applier and for startup. ERR_CORRUPT means that some records are corrupt and are
 * missing from the mirror. The other errors are as for kv_store_read_auth ---- */

/* Replaces the mirror's content with the store's. */
enum err auth_mirror_load(struct auth_mirror *m, struct kv_store *kv);
/* Updates the mirror from changes->auth, the user records that a batch of entries has written, and
 * from changes->auth_steps, and empties both. Call it just after the store has applied the batch.
 * Do not call it again if the batch is reapplied after a rollback. */
enum err auth_mirror_apply(struct auth_mirror *m, struct kv_store *kv, struct changes *changes);

/* ---- reading; server/service/service_auth.h describes the corresponding functions ---- */

struct auth_status auth_mirror_status(struct auth_mirror *m);
bool auth_mirror_get(struct auth_mirror *m, enum auth_kind kind, struct view name, struct bytes *buffer,
                     struct auth_record *out);
void auth_mirror_list(struct auth_mirror *m, enum auth_kind kind, struct bytes *records);
uint64_t auth_mirror_steps(struct auth_mirror *m, raft_index after, struct bytes *steps);
void auth_mirror_follow(struct auth_mirror *m, auth_follower *follow, void *context);

#endif
