/* last_uses.h -- determines when each user last sent a request to any member. Each member knows
 * only the requests that it has received. One member therefore queries all members for their
 * activity. That query is the "activity survey" (activity_response.c). */
#ifndef API_USERS_LAST_USES_H
#define API_USERS_LAST_USES_H

#include <jansson.h>

#include "auth/users.h"
#include "base/bytes.h"

struct node;

/* Adds the time of each user's last request to `response`, which is this member's response to a
 * survey. Only requests to this member count. */
void last_uses_add_to_response(struct users *users, json_t *response);

struct last_uses {
    /* `ages` has the time since each user's last request. For a user whose token is being replaced
     * (rotated), the other two have the time since the last request with each token. Read them with
     * last_uses_of. */
    json_t *ages, *old_token_ages, *new_token_ages;
    json_t *unheard; /* the names of the members whose data is missing */
};
/* Sends the activity survey to all members, and merges their responses. The call blocks. */
struct last_uses last_uses_gather(struct node *node);
/* Returns a new reference to the milliseconds since the user's last use, or to JSON null if `ages`
 * does not have the user. */
json_t *last_uses_of(const json_t *ages, struct view name);
void last_uses_clear(struct last_uses *uses);

#endif
