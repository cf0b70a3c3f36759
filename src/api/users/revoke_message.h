/* revoke_message.h -- the sentences about a revocation that has failed, or has left the user some
 * of those keys. Both are due to other rights of the user, its own or those of its roles. */
#ifndef API_USERS_REVOKE_MESSAGE_H
#define API_USERS_REVOKE_MESSAGE_H

#include <stdbool.h>

#include "api/users/user_request.h"
#include "base/bytes.h"

/* For a user that lacks one of the rights as its own. Appends the cause and the next step. True:
 * it has that right from a role. */
bool revoke_message_failure(struct node *node, const struct user_request *r, struct bytes *out);
/* After one that has succeeded. It appends nothing if the user has lost all those keys. */
void revoke_message_remaining(struct node *node, const struct user_request *r, struct bytes *out);

#endif
