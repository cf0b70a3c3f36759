/* user.h -- code that the subcommands of raftctl user share. */
#ifndef CTL_USERS_USER_H
#define CTL_USERS_USER_H

#include <jansson.h>

#include "ctl/args/arguments.h"
#include "ctl/client/client.h"

/* Sends a request for /users or a path below it, with the usual retries (client_request). If the
 * member is too old to have these paths, the error message says so. */
enum outcome user_send_request(struct client *client, const struct request *request);
/* Prints a warning with the command that enables authentication, unless the member's response says
 * that authentication is enabled. */
void user_warn_if_auth_disabled(const struct arguments *args, const json_t *response);

#endif
