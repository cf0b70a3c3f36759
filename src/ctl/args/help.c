/* The usage and the help. */
#include "ctl/args/help.h"

#include <stdbool.h>
#include <string.h>

#include "ctl/args/options.h"

#define NAME_WIDTH   16
#define OPTION_WIDTH 26

#define OUTLINE     "usage: raftctl SUBCOMMAND [OPERAND...] [OPTION...]\n"
#define ABOUT_WHEN  "WHEN is a revision (4711), a time ago (10m) or a time (14:30, \"2026-12-26 14:30:05\")\n"
#define ABOUT_RIGHT "RIGHT is read:PREFIX, write:PREFIX (which includes read), read, write or admin\n"
#define ABOUT_TIME  "TIME has the units w, d, h, m, s and ms, as in 30s or 1h30m\n"

void help_print_outline(FILE *out)
{
    fputs(OUTLINE "raftctl help lists the subcommands and their options.\n", out);
}

static void print_form(FILE *out, const char *label, const struct subcommand *s)
{
    fprintf(out, "%s raftctl %s", label, s->name);
    if (s->usage != NULL)
        fprintf(out, " %s", s->usage);
    fputc('\n', out);
}

void help_print_usage(FILE *out, const struct subcommand *table, const char *name)
{
    const char *label = "usage:";

    for (const struct subcommand *s = table; s->name != NULL; s++) {
        if (name != NULL && !subcommand_belongs_to(s, name))
            continue;
        print_form(out, label, s);
        label = "      ";
    }
    if (name != NULL) {
        fprintf(out, "raftctl help %s says more.\n", name);
        return;
    }
    fputs("each with [-servers HOST:PORT,...] [-token-file FILE] [-ca FILE] [-cert FILE [-key FILE]]\n", out);
    fputs("          [-timeout TIME] [-json]\n", out);
    fputs(ABOUT_WHEN, out);
    fputs("raftctl help says what each does, and raftctl help SUBCOMMAND has an example.\n", out);
}

static void print_option(const struct ctl_option *o)
{
    const int width = printf("  -%s %s", o->name, o->value != NULL ? o->value : "");

    printf("%*s%s", width < OPTION_WIDTH ? OPTION_WIDTH - width : 1, "", o->text);
    if (o->variable != NULL)
        printf(" (%s)", o->variable);
    putchar('\n');
}

void help_print_overview(const struct subcommand *table)
{
    puts("raftctl uses and administers a raftd cluster.\n");
    puts(OUTLINE);
    puts("Subcommands:");
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (s == table || strcmp(s->name, s[-1].name) != 0)
            printf("  %-*s %s\n", NAME_WIDTH, s->name, s->summary);
    puts("\nOptions of all subcommands, and the variables that stand for them:");
    for (enum option_id id = 0; id < OPTION_COUNT; id++)
        if (ctl_options[id].own == 0)
            print_option(&ctl_options[id]);
    puts("\nraftctl help SUBCOMMAND has its options and an example; man raftctl has all.");
}

void help_print_subcommand(const struct subcommand *table, const char *name)
{
    unsigned own_options = 0;
    bool takes_rights = false;

    for (const struct subcommand *s = table; s->name != NULL; s++) {
        if (!subcommand_belongs_to(s, name))
            continue;
        print_form(stdout, "usage:", s);
        printf("  %s\n  Example: %s\n\n", s->summary, s->example);
        own_options |= s->own_options;
        if (s->usage != NULL && strstr(s->usage, "RIGHT") != NULL)
            takes_rights = true;
    }
    if (own_options != 0) {
        puts("Options:");
        for (enum option_id id = 0; id < OPTION_COUNT; id++)
            if ((ctl_options[id].own & own_options) != 0)
                print_option(&ctl_options[id]);
        putchar('\n');
    }
    if ((own_options & (TAKES_AT | TAKES_SEARCH | TAKES_TO)) != 0)
        fputs(ABOUT_WHEN, stdout);
    if ((own_options & TAKES_TTL) != 0)
        fputs(ABOUT_TIME, stdout);
    if (takes_rights)
        fputs(ABOUT_RIGHT, stdout);
    puts("raftctl help lists the options of all subcommands; man raftctl has the details.");
}
