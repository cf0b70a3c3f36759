/* user.h -- code that the subcommands of raftctl user share. */
#ifndef CTL_USERS_USER_H
#define CTL_USERS_USER_H

#include <jansson.h>

#include "ctl/args/arguments.h"
#include "ctl/args/operand.h"

/* Returns whether a row of /users has this name. The member may have encoded it differently. */
bool user_has_name(const json_t *user, const struct operand *name);
/* Prints a warning with the command that enables authentication, unless the member's response says
 * that authentication is enabled. */
void user_warn_if_auth_disabled(const struct arguments *args, const json_t *response);

#endif
