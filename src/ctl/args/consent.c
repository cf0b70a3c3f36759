/* Objections, -force, and the question on the terminal. */
#include "ctl/args/consent.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"

#define NOT_CONFIRMED "nothing was changed: answer y on a terminal, or give -yes"

static bool has_objection;
static enum problem bare_problem = PROBLEM_COUNT; /* PROBLEM_COUNT: a bare -force is still unused */

bool consent_is_forced(const struct arguments *args, enum problem problem)
{
    if (args->forced.is_named[problem])
        return true;
    if (args->forced.is_bare && bare_problem == PROBLEM_COUNT)
        bare_problem = problem;
    return bare_problem == problem;
}

void consent_object(const char *format, ...)
{
    va_list words;

    output_flush();
    va_start(words, format);
    vwarnx(format, words);
    va_end(words);
    has_objection = true;
}

void consent_object_unless_forced(const struct arguments *args, enum problem problem, const char *format, ...)
{
    va_list words;
    char *message = NULL;

    if (consent_is_forced(args, problem))
        return;
    va_start(words, format);
    const int size = vasprintf(&message, format, words);
    va_end(words);
    CHECK(size >= 0);
    consent_object("%s, or add -force=%s", message, problem_name(problem));
    free(message);
}

void consent_exit_if_objected(void)
{
    output_flush();
    if (!has_objection)
        return;
    if (bare_problem != PROBLEM_COUNT)
        errx(EXIT_REFUSED, "nothing was changed; -force without a name accepts one problem, here -force=%s",
             problem_name(bare_problem));
    errx(EXIT_REFUSED, "nothing was changed");
}

static bool response_is_yes(void)
{
    char response[8];

    if (fputs(has_objection ? " despite these problems? [y/N] " : "? [y/N] ", stderr) == EOF)
        return false;
    if (fgets(response, sizeof response, stdin) == NULL)
        return false;
    return rpmatch(response) == 1;
}

static bool can_ask(const struct arguments *args)
{
    return !args->yes && !args->dry_run && isatty(STDIN_FILENO);
}

void consent_confirm_or_exit(const struct arguments *args, const char *question, ...)
{
    va_list words;

    output_flush();
    if (!can_ask(args))
        consent_exit_if_objected();
    if (args->dry_run)
        exit(EXIT_DONE);
    if (args->yes)
        return;
    if (!can_ask(args))
        errx(EXIT_NOT_APPLIED, NOT_CONFIRMED);
    va_start(words, question);
    vfprintf(stderr, question, words);
    va_end(words);
    if (!response_is_yes())
        errx(EXIT_NOT_APPLIED, NOT_CONFIRMED);
    has_objection = false;
}
