/* The subcommand token: it makes a token, and its line for the file of -users. */
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/token.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

/* The file has no line end, since some programs put all of it into their header. An existing file
 * stays, because it may have the only copy of a token that is in use. */
static void save_token(const char *path, const char *token)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);

    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "-out %s", path);
    if (dprintf(fd, "%s", token) != TOKEN_DIGITS || fsync(fd) != 0) {
        warn("-out %s", path);
        unlink(path);
        exit(EXIT_LOCAL_ERROR);
    }
    close(fd);
}

int run_token(struct ctl *ctl)
{
    const char *name = ctl->args.operands[0];
    const struct token token = token_new();

    if (ctl->args.out != NULL && strcmp(ctl->args.out, "-") == 0)
        errx(EXIT_USAGE, "-out takes a file; without it the token is printed");
    if (!token_is_user_name(name))
        errx(EXIT_USAGE, "a name has up to %d letters, digits and -_.@", USER_NAME_MAX);
    if (ctl->args.out != NULL) {
        save_token(ctl->args.out, token.text);
        printf(ctl->args.json ? "{\"line\":\"%s - sha256:%s\"}\n" : "%s - sha256:%s\n", name, token.hash);
        return EXIT_DONE;
    }
    if (ctl->args.json)
        printf("{\"token\":\"%s\",\"line\":\"%s - sha256:%s\"}\n", token.text, name, token.hash);
    else
        printf("%s\n%s - sha256:%s\n", token.text, name, token.hash);
    return EXIT_DONE;
}
