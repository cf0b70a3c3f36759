/* auth_update.h -- the changes that log entries or a snapshot have made to users, roles, rate
 * limits and the authentication setting. An update never leaves this process. */
#ifndef WIRE_AUTH_AUTH_UPDATE_H
#define WIRE_AUTH_AUTH_UPDATE_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth.h"
#include "wire/content.h"

#define AUTH_LOGIN_KEY_SIZE CONTENT_LOGIN_KEY_SIZE

struct auth_status {
    /* False if this member has lost its store and is waiting for a snapshot. In that state it has
     * no records, and does not know whether authentication is enabled. */
    bool is_known;
    bool is_on; /* true if authentication is enabled */
    /* The auth revision. As in etcd, it begins at 1 and increases with every change except enabling
     * authentication. */
    uint64_t revision;
    /* The auth revision at which authentication was last disabled; 0: never. */
    uint64_t disabled_revision;
    uint64_t inactive_revision; /* see struct auth_metadata */
    /* `login_key` is the cluster's secret for signing login tokens. Backups do not include it, so a
     * restored cluster has a different key. There is no key before the upgrade to FORMAT_USERS. */
    bool has_login_key;
    uint8_t login_key[AUTH_LOGIN_KEY_SIZE];
};
struct auth_status auth_status_of(const struct metadata *m);

/* Returns a number that increases with every change. Unlike the auth revision, it also increases
 * when authentication is enabled. */
static inline uint64_t auth_version(uint64_t revision, bool is_on)
{
    return 2 * revision + is_on;
}

struct auth_update {
    struct auth_status status; /* the status after the update */
    /* True if `records` is the complete set of records, and not only the changed ones. That is the
     * case in the first update, and after a snapshot. */
    bool is_whole;
    /* The changed records, in the order of their changes, to be read with auth_update_take. The
     * list may be empty. A role is added before the users that have it, and is removed after it has
     * been revoked from them. */
    struct view records;
};
/* A callback that receives updates. The views in `update` are valid only during the call. */
typedef void auth_follower(void *context, const struct auth_update *update);

struct auth_item {
    struct auth_record record; /* the new state; only kind and name if the record was removed */
    bool is_removed;
};
/* Decodes the first record and advances *rest. Returns false if *rest is empty. */
bool auth_update_take(struct view *rest, struct auth_item *out);
/* Appends a stored user, role or rate limit to the list `records`. A revision of 0 marks a removed
 * record. Records of the store's internal index of users by role (AUTH_HOLDER) are skipped. */
void auth_update_add(struct bytes *records, const struct record *r);

#endif
