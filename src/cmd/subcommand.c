#include "cmd/subcommand.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/err.h"

static void print_help(const struct subcommand *c)
{
    printf("raftd %s %s\n\n%s Options:\n\n", c->name, c->usage, c->about);
    for (const struct suboption *o = c->options; o->name != NULL; o++) {
        char left[48];

        snprintf(left, sizeof left, "%s%s%s", o->name, o->argument != NULL ? " " : "",
                 o->argument != NULL ? o->argument : "");
        printf("  -%-20s %s\n", left, o->text);
    }
    printf("  -%-20s %s\n", "help", "print this help and exit");
    printf("\nExit status: 0 success, 1 failure, 64 usage error. See raftd(8) for details.\n");
}

static const struct suboption *find(const struct subcommand *c, struct view name)
{
    for (const struct suboption *o = c->options; o->name != NULL; o++)
        if (view_equal(view_of_text(o->name), name))
            return o;
    return NULL;
}

/* Parses the option at argv[*i]. If its argument is the next word, *i moves there. */
static int take_option(const struct subcommand *c, int argc, char **argv, int *i, struct why *why)
{
    const char *name = argv[*i] + (argv[*i][1] == '-' ? 2 : 1);
    size_t size = strcspn(name, "=");
    const struct suboption *o = find(c, view_of(name, size));

    if (strcmp(name, "help") == 0) {
        print_help(c);
        return EXIT_SUCCESS;
    }
    if (o == NULL || (o->argument == NULL && name[size] == '=')) {
        why_printf(why, "unknown option %s; raftd %s -help lists them", argv[*i], c->name);
        return SUBCOMMAND_USAGE;
    }
    if (o->argument != NULL && name[size] != '=' && *i + 1 == argc) {
        why_printf(why, "option %s requires an argument, %s", argv[*i], o->argument);
        return SUBCOMMAND_USAGE;
    }
    if (o->argument == NULL)
        *o->flag = true;
    else if (name[size] == '=')
        *o->text_out = name + size + 1;
    else
        *o->text_out = argv[++*i];
    return SUBCOMMAND_RUNS;
}

int subcommand_parse(const struct subcommand *c, int argc, char **argv, const char **arguments)
{
    struct why why = {};
    size_t count = 0;
    int status = SUBCOMMAND_RUNS;

    for (int i = 1; i < argc && status == SUBCOMMAND_RUNS; i++) {
        if (argv[i][0] == '-' && argv[i][1] != '\0') {
            status = take_option(c, argc, argv, &i, &why);
        } else if (c->operands[count] == NULL) {
            why_printf(&why, "unexpected argument \"%.300s\": see raftd %s -help", argv[i], c->name);
            status = SUBCOMMAND_USAGE;
        } else {
            arguments[count++] = argv[i];
        }
    }
    if (status == SUBCOMMAND_RUNS && c->operands[count] != NULL) {
        status = SUBCOMMAND_USAGE;
        why_printf(&why,
                   "%s is missing: see raftd %s -help (to start a server in a directory of that name, "
                   "write it as a path)",
                   c->operands[count], c->name);
    }
    if (status == SUBCOMMAND_USAGE)
        fprintf(stderr, "raftd: %s\n", why.text);
    return status;
}
