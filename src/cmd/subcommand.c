#include "cmd/subcommand.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"

static void print_help(const struct subcommand *c)
{
    printf("raftd %s %s\n\n%s Options:\n\n", c->name, c->usage, c->about);
    for (const struct suboption *o = c->options; o->name != NULL; o++) {
        char left[48];

        snprintf(left, sizeof left, "%s%s%s", o->name, o->argument != NULL ? " " : "",
                 o->argument != NULL ? o->argument : "");
        printf("  -%-20s %s\n", left, o->text);
    }
    printf("  -%-20s %s\n", "help", "print this and exit");
    printf("\nExit status: 0 success, 1 failure, 64 wrong usage. raftd(8) has the rest.\n");
}

/* Parses the option at argv[*i]. If its argument is the next word, *i moves there. */
static int take_option(const struct subcommand *c, int argc, char **argv, int *i, struct why *why)
{
    const char *name = argv[*i] + (argv[*i][1] == '-' ? 2 : 1);
    size_t size = strcspn(name, "=");
    const struct suboption *o = c->options;

    if (strcmp(name, "help") == 0) {
        print_help(c);
        return EXIT_SUCCESS;
    }
    while (o->name != NULL && !view_equal(view_of_text(o->name), view_of(name, size)))
        o++;
    if (o->name == NULL || (o->argument == NULL && name[size] == '='))
        return why_set(why, SUBCOMMAND_USAGE, "unknown option %s; raftd %s -help lists them", argv[*i], c->name);
    if (o->argument == NULL)
        *o->flag = true;
    else if (name[size] == '=')
        *o->text_out = name + size + 1;
    else if (*i + 1 < argc)
        *o->text_out = argv[++*i];
    else
        return why_set(why, SUBCOMMAND_USAGE, "option %s wants an argument, %s", argv[*i], o->argument);
    return SUBCOMMAND_RUNS;
}

int subcommand_parse(const struct subcommand *c, int argc, char **argv, const char **arguments)
{
    struct why why = {""};
    size_t count = 0;
    int status = SUBCOMMAND_RUNS;

    for (int i = 1; i < argc && status == SUBCOMMAND_RUNS; i++) {
        if (argv[i][0] == '-' && argv[i][1] != '\0')
            status = take_option(c, argc, argv, &i, &why);
        else if (c->operands[count] == NULL)
            status =
                why_set(&why, SUBCOMMAND_USAGE, "unexpected argument \"%.300s\": see raftd %s -help", argv[i], c->name);
        else
            arguments[count++] = argv[i];
    }
    if (status == SUBCOMMAND_RUNS && c->operands[count] != NULL)
        status = why_set(&why, SUBCOMMAND_USAGE,
                         "%s is missing: see raftd %s -help (to start a server in a directory of that name, "
                         "write it as a path)",
                         c->operands[count], c->name);
    if (status == SUBCOMMAND_USAGE)
        fprintf(stderr, "raftd: %s\n", why.text);
    return status;
}

/* ---- command names given as DATADIR ---- */

static const char *const own[] = {"recover", "replay", "restore", "verify"};

/* Commands of etcdctl, consul and systemctl, and their equivalents here. */
static const struct {
    const char *words; /* with a space before and after each */
    const char *instead;
} others[] = {
    {" help ", "raftd -help prints help"},
    {" version ", "raftd -version prints the version"},
    {" agent enable reenable restart start ", "raftd DATADIR starts a server"},
    {" daemon-reload halt kill reload stop ", "SIGTERM stops a server, SIGHUP reads its secret and certificates"},
    {" cluster-health endpoint info is-active is-failed is-system-running monitor show status ",
     "curl localhost:4001/status shows the state of a server"},
    {" list-machines member members operator ", "curl localhost:4001/cluster lists the members"},
    {" join ", "raftd -join HOST:PORT DATADIR joins a cluster"},
    {" force-leave leave ", "curl -L -X DELETE localhost:4001/cluster/members/NAME removes a member"},
    {" move-leader ", "curl -L -X POST localhost:4001/cluster/leader hands leadership over"},
    {" backup snapshot ", "curl -fOJ localhost:4001/backup saves a backup"},
    {" del elect exec-watch get kv lease lock ls mk mkdir put rm rmdir set setdir txn update updatedir watch ",
     "curl localhost:4001/db/KEY reads a key, and raftd-http(7) has the other requests"},
    {" acl add-requires add-wants alarm auth bind cancel cat catalog check clean compaction completion config connect "
     "daemon-reexec debug default defrag disable downgrade edit emergency event exec exit freeze get-default hibernate "
     "hybrid-sleep import import-environment intention is-enabled isolate kexec keygen keyring link list-automounts "
     "list-dependencies list-jobs list-paths list-sockets list-timers list-unit-files list-units log-level log-target "
     "login logout maint make-mirror mask migrate mount-image peering poweroff preset preset-all reboot "
     "reload-or-restart rescue reset-failed resource revert role rtt service-log-level service-log-target "
     "service-watchdogs services set-default set-environment set-property show-environment sleep soft-reboot suspend "
     "suspend-then-hibernate switch-root thaw tls troubleshoot try-reload-or-restart try-restart unmask "
     "unset-environment user validate whoami ",
     "raftd has no such command, and raftd -help lists what it has"},
};

int subcommand_check_datadir(const char *word, struct why *why)
{
    const char *instead = NULL;
    char identity[PATH_MAX], usage[48], spaced[48]; /* longer than any word above */

    snprintf(spaced, sizeof spaced, " %.40s ", word);
    for (size_t i = 0; i < sizeof others / sizeof others[0] && instead == NULL; i++)
        if (strchr(word, ' ') == NULL && strstr(others[i].words, spaced) != NULL)
            instead = others[i].instead;
    for (size_t i = 0; i < sizeof own / sizeof own[0] && instead == NULL; i++) {
        if (text_is_almost(view_of_text(word), view_of_text(own[i]))) {
            snprintf(usage, sizeof usage, "raftd %s -help explains that command", own[i]);
            instead = usage;
        }
    }
    if (instead == NULL || path_join(identity, sizeof identity, word, "raftd") != 0 || access(identity, F_OK) == 0)
        return 0;
    return why_set(why, ERR_INVALID,
                   "\"%s\" looks like a command, not like a DATADIR: %s; to start a server in a directory of that "
                   "name, write ./%s",
                   word, instead, word);
}
