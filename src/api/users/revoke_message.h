/* revoke_message.h -- explains a revocation that has failed, or that has left the user with access
 * to some of the keys. In both cases, the user's access comes from another permission, which the
 * user has directly or through a role. */
#ifndef API_USERS_REVOKE_MESSAGE_H
#define API_USERS_REVOKE_MESSAGE_H

#include "api/users/user_request.h"
#include "base/bytes.h"

/* Appends the cause and the remedy for a revocation that failed because the user does not have one
 * of the permissions directly. Returns true if the user has that permission through a role. */
bool revoke_message_failure(struct node *node, const struct user_request *r, struct bytes *out);
/* Appends a message about the access that remains after a successful revocation. Appends nothing if
 * the user has lost access to all the keys concerned. */
void revoke_message_remaining(struct node *node, const struct user_request *r, struct bytes *out);

#endif
