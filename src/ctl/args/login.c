/* The choice of the user and of the source of its password. */
#include "ctl/args/login.h"

#include <err.h>
#include <string.h>

#include "ctl/client/password.h"
#include "ctl/io/exit_status.h"

static void move_option(struct user_input *typed, enum option_id from, enum option_id to)
{
    typed->values[to] = typed->values[from];
    typed->values[from] = NULL;
}

/* An option overrides the variable of the other kind of credentials. */
static void choose_login_or_token(struct user_input *typed)
{
    const bool prefers_login = option_is_on_command_line(typed, OPTION_LOGIN);

    if (prefers_login == option_is_on_command_line(typed, OPTION_TOKEN_FILE))
        errx(EXIT_USAGE, "%s cannot be combined",
             prefers_login ? "-user and -token-file" : "RAFTCTL_USER and RAFTCTL_TOKEN_FILE");
    typed->values[prefers_login ? OPTION_TOKEN_FILE : OPTION_LOGIN] = NULL;
}

static void check_name(const char *name)
{
    if (name != NULL && strchr(name, ':') != NULL) /* etcdctl's NAME:PASSWORD */
        errx(EXIT_USAGE, "-user takes a name without a colon: other users can see a command line, so enter the "
                         "password at the prompt, or use -password-file or " PASSWORD_VARIABLE);
    if (name != NULL && name[0] == '\0')
        errx(EXIT_USAGE, "-user takes NAME, but the value is empty");
}

void login_resolve_options(const struct subcommand *s, struct user_input *typed)
{
    if (!subcommand_takes(s, OPTION_USER) && option_is_given(typed, OPTION_USER))
        move_option(typed, OPTION_USER, OPTION_LOGIN);
    check_name(typed->values[OPTION_LOGIN]);
    if (option_is_given(typed, OPTION_LOGIN) && option_is_given(typed, OPTION_TOKEN_FILE))
        choose_login_or_token(typed);
    if (option_is_on_command_line(typed, OPTION_PASSWORD_FILE) && !option_is_given(typed, OPTION_LOGIN))
        errx(EXIT_USAGE, "-password-file requires -user%s",
             option_is_given(typed, OPTION_USER) ? " before the subcommand" : "");
}

static const char *advice_on_filter(const struct subcommand *s)
{
    if (subcommand_takes(s, OPTION_USER))
        return "; to select a user's changes, write -user after the subcommand";
    return subcommand_takes(s, OPTION_BY) ? "; to select a user's changes, use -by" : "";
}

void login_read_password(const struct subcommand *s, const struct user_input *typed, struct client_options *client)
{
    if (client->password[0] != '\0' && !option_is_on_command_line(typed, OPTION_PASSWORD_FILE))
        return;
    client->password_file = typed->values[OPTION_PASSWORD_FILE];
    if (client->password_file != NULL)
        password_read(client->password_file, "the file in -password-file", client->password);
    else if (password_can_prompt())
        password_prompt(client->user, client->password);
    else
        errx(EXIT_USAGE,
             "-user needs a password, and there is no terminal: use -password-file or " PASSWORD_VARIABLE "%s",
             advice_on_filter(s));
}
