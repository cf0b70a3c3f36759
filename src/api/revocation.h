/* revocation.h -- the sentences about a revocation that has failed, or has left the user some of
 * those keys. Both are due to other rights of the user, its own or those of its roles. */
#ifndef API_REVOCATION_H
#define API_REVOCATION_H

#include <stdbool.h>

#include "api/user_request.h"
#include "base/bytes.h"

/* For a user that lacks one of the rights as its own. Appends the cause and the next step. True:
 * it has that right from a role. */
bool revocation_explain_failure(struct node *node, const struct user_request *r, struct bytes *out);
/* After one that has succeeded. It appends nothing if the user has lost all those keys. */
void revocation_name_rest(struct node *node, const struct user_request *r, struct bytes *out);

#endif
