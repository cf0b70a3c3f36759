/* Asks the user on the terminal. */
#include "ctl/args/confirm.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"

#define NOT_CONFIRMED "nothing was changed: answer y on a terminal, or give -yes"

static bool response_is_yes(void)
{
    char response[8];

    if (fputs("? [y/N] ", stderr) == EOF)
        return false;
    if (fgets(response, sizeof response, stdin) == NULL)
        return false;
    return rpmatch(response) == 1;
}

void confirm_or_exit(const struct arguments *args, const char *question, ...)
{
    va_list words;

    output_flush();
    if (args->dry_run)
        exit(EXIT_DONE);
    if (args->yes)
        return;
    if (!isatty(STDIN_FILENO))
        errx(EXIT_NOT_APPLIED, NOT_CONFIRMED);
    va_start(words, question);
    vfprintf(stderr, question, words);
    va_end(words);
    if (!response_is_yes())
        errx(EXIT_NOT_APPLIED, NOT_CONFIRMED);
}
