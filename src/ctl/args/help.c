/* The usage and the help. */
#include "ctl/args/help.h"

#include <string.h>

#include "ctl/args/options.h"

#define NAME_WIDTH   16
#define OPTION_WIDTH 26

#define OUTLINE          "usage: raftctl SUBCOMMAND [OPERAND...] [OPTION...]\n"
#define ABOUT_WHEN       "WHEN is a revision (4711), a time ago (10m) or a time (14:30, \"2026-12-26 14:30:05\")\n"
#define ABOUT_PERMISSION "PERMISSION is read:PREFIX, write:PREFIX (includes read), read, write or admin\n"
#define ABOUT_TIME       "TIME accepts the units w, d, h, m, s and ms, as in 30s or 1h30m\n"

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
        fprintf(out, "Run raftctl help %s for details.\n", name);
        return;
    }
    fputs("options:  [-servers HOST:PORT,...] [-token-file FILE] [-ca FILE] [-cert FILE [-key FILE]]\n", out);
    fputs("          [-user NAME [-password-file FILE]] [-timeout TIME] [-json]\n", out);
    fputs(ABOUT_WHEN, out);
    fputs("Run raftctl help for descriptions, or raftctl help SUBCOMMAND for an example.\n", out);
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
    puts("raftctl is the command-line client for raftd.\n");
    fputs(OUTLINE, stdout);
    for (const struct subcommand *s = table; s->name != NULL; s++) {
        if (s->group != NULL)
            printf("\n%s:\n", s->group);
        if (s == table || strcmp(s->name, s[-1].name) != 0)
            printf("  %-*s %s\n", NAME_WIDTH, s->name, s->summary);
    }
    puts("\nGlobal options, with their environment variables:");
    for (enum option_id id = 0; option_is_global(id); id++)
        print_option(&ctl_options[id]);
    puts("\nRun raftctl help SUBCOMMAND for its options and an example, or see man raftctl.");
}

void help_print_subcommand(const struct subcommand *table, const char *name)
{
    bool has_options = false, takes_when = false;
    bool takes_permissions = false;

    for (const struct subcommand *s = table; s->name != NULL; s++) {
        if (!subcommand_belongs_to(s, name))
            continue;
        print_form(stdout, "usage:", s);
        printf("  %s\n  Example: %s\n\n", s->summary, s->example);
        if (!option_is_global(s->options[0]))
            has_options = true;
        if (s->usage != NULL && strstr(s->usage, "WHEN") != NULL)
            takes_when = true;
        if (s->usage != NULL && strstr(s->usage, "PERMISSION") != NULL)
            takes_permissions = true;
    }
    if (has_options) {
        puts("Options:");
        for (enum option_id id = 0; id < OPTION_COUNT; id++)
            if (!option_is_global(id) && subcommand_any_takes(table, name, id))
                print_option(&ctl_options[id]);
        putchar('\n');
    }
    if (takes_when)
        fputs(ABOUT_WHEN, stdout);
    if (subcommand_any_takes(table, name, OPTION_TTL))
        fputs(ABOUT_TIME, stdout);
    if (takes_permissions)
        fputs(ABOUT_PERMISSION, stdout);
    puts("Run raftctl help for the global options, or see man raftctl for details.");
}
