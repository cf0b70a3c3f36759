/* The subcommand token: it makes a token, and its line for the file of -users. */
#include <err.h>
#include <stdio.h>

#include "ctl/client/token.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

int run_token(struct ctl *ctl)
{
    const char *name = ctl->args.operands[0];
    const struct token token = token_new();

    if (!token_is_user_name(name))
        errx(EXIT_USAGE, "a name must be at most %u letters, digits and -_.@", USER_NAME_MAX);
    if (ctl->args.out != NULL) {
        token_file_fill(ctl->args.out, token_file_create(ctl->args.out), token.text);
        printf(ctl->args.json ? "{\"line\":\"%s - sha256:%s\"}\n" : "%s - sha256:%s\n", name, token.hash);
        return EXIT_DONE;
    }
    if (ctl->args.json)
        printf("{\"token\":\"%s\",\"line\":\"%s - sha256:%s\"}\n", token.text, name, token.hash);
    else
        printf("%s\n%s - sha256:%s\n", token.text, name, token.hash);
    return EXIT_DONE;
}
