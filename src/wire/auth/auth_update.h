/* auth_update.h -- what some entries or a snapshot have done to users, roles, rate limits and the
 * authentication setting. It stays in this process. */
#ifndef WIRE_AUTH_UPDATE_H
#define WIRE_AUTH_UPDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth.h"
#include "wire/content.h"

#define AUTH_LOGIN_KEY_SIZE CONTENT_LOGIN_KEY_SIZE

struct auth_status {
    /* False: this member has lost its store, and waits for a snapshot. Until then it has no
     * records, and does not know whether authentication is enabled. */
    bool is_known;
    bool is_on; /* the authentication setting */
    /* The auth revision. As in etcd it begins at 1, and rises with each change but that of
     * enabling authentication. */
    uint64_t revision;
    /* The auth revision at which authentication was last disabled; 0: never. */
    uint64_t disabled_revision;
    /* The cluster's secret for the tokens of logins. It is in no backup, and a restored cluster has
     * another. There is none before the format upgrade. */
    bool has_login_key;
    uint8_t login_key[AUTH_LOGIN_KEY_SIZE];
};
struct auth_status auth_status_of(const struct metadata *m);

/* Unlike the auth revision it rises with each change, also with enabling authentication. */
static inline uint64_t auth_version(uint64_t revision, bool is_on)
{
    return 2 * revision + is_on;
}

struct auth_update {
    struct auth_status status; /* afterwards */
    bool is_whole;             /* `records` are all that there are: at first, and by a snapshot */
    /* For auth_update_take, in the order of their changes; there may be none. A role comes before
     * the users that have it, and is removed after they have lost it. */
    struct view records;
};
/* The views of the update end with the call. */
typedef void auth_follower(void *context, const struct auth_update *update);

struct auth_item {
    struct auth_record record; /* as it is now; of a removed one only kind and name */
    bool is_removed;
};
/* Takes the first record from *rest, which moves on. False: it is empty. */
bool auth_update_take(struct view *rest, struct auth_item *out);
/* Appends a record of the store, unless it is an AUTH_HOLDER. One with revision 0 is removed. */
void auth_update_add(struct bytes *records, const struct record *r);

#endif
