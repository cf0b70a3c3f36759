/* login.h -- interprets -user and -password-file. A usage error exits with EXIT_USAGE. */
#ifndef CTL_ARGS_LOGIN_H
#define CTL_ARGS_LOGIN_H

#include "ctl/args/options.h"
#include "ctl/args/subcommand.h"
#include "ctl/client/client.h"

/* Decides whether each -user is OPTION_LOGIN or the filter OPTION_USER of history, and whether a
 * login or a token is used if both are given. Afterwards `typed` has at most one of the two. */
void login_resolve_options(const struct subcommand *s, struct user_input *typed);
/* Obtains the password of client->user, unless the environment has supplied it. */
void login_read_password(const struct subcommand *s, const struct user_input *typed, struct client_options *client);

#endif
