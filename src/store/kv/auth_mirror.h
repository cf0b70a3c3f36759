/* auth_mirror.h -- users, roles, rate limits and the authentication setting in memory, as of the
 * last entry that was answered. So they can be read at once, although the store shows them only
 * after its commit, and they never go back when that commit fails.
 *
 * The applier writes it, without the member's mutex; any thread reads. It has a lock of its own,
 * under which it calls the follower. */
#ifndef STORE_KV_AUTH_MIRROR_H
#define STORE_KV_AUTH_MIRROR_H

#include <stdbool.h>

#include "base/bytes.h"
#include "wire/auth/auth_update.h"
#include "wire/changes.h"
#include "wire/metadata.h"

struct auth_mirror;
struct kv_store;

struct auth_mirror *auth_mirror_new(void);    /* its status is not known */
void auth_mirror_free(struct auth_mirror *m); /* NULL is fine */

/* ---- for the applier, and for the start. ERR_CORRUPT: records are corrupt, and the mirror lacks
 * them; else as kv_store_read_auth ---- */

/* Replaces all by what the store has. */
int auth_mirror_load(struct auth_mirror *m, struct kv_store *kv);
/* The store has just applied the entries of that list, for the first time. It empties
 * changes->auth. */
int auth_mirror_apply(struct auth_mirror *m, struct kv_store *kv, struct changes *changes);

/* ---- as in server/service/service_auth.h ---- */

struct auth_status auth_mirror_status(struct auth_mirror *m);
bool auth_mirror_get(struct auth_mirror *m, enum auth_kind kind, struct view name, struct bytes *buffer,
                     struct auth_record *out);
void auth_mirror_list(struct auth_mirror *m, enum auth_kind kind, struct bytes *records);
void auth_mirror_follow(struct auth_mirror *m, auth_follower *follow, void *context);

#endif
