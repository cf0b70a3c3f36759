/* user.h -- what the subcommands of "user" share. */
#ifndef CTL_USERS_USER_H
#define CTL_USERS_USER_H

#include <jansson.h>

#include "ctl/args/command_line.h"
#include "ctl/client/client.h"

/* client_ask for /users and the paths below it, which older members lack. */
enum outcome user_ask(struct client *client, const struct request *request);
/* Names the command that enables authentication, unless the member's answer says that it is on. */
void user_warn_if_unchecked(const struct arguments *args, const json_t *answer);

#endif
