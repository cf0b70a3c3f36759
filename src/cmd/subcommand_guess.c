/* subcommand_guess.c -- recognises a command that stands where DATADIR belongs, so that "raftd
 * status" gets advice instead of a new cluster in ./status. */
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/text.h"
#include "cmd/subcommand.h"

#define WORD_MAX 40 /* longer than any command below */

static const char *const own[] = {"recover", "replay", "restore", "verify"};

/* Commands of etcdctl, consul and systemctl, and their equivalents here. */
static const struct {
    const char *words; /* with a space before and after each */
    const char *instead;
} others[] = {
    {" help ", "raftd -help prints help"},
    {" version ", "raftd -version prints the version"},
    {" agent enable reenable restart start ", "raftd DATADIR starts a server"},
    {" daemon-reload halt kill reload stop ", "SIGTERM stops a server, SIGHUP reloads its secret and certificates"},
    {" cluster-health endpoint info is-active is-failed is-system-running monitor show status ",
     "curl localhost:4001/status shows the state of a server"},
    {" list-machines member members operator ", "curl localhost:4001/cluster lists the members"},
    {" join ", "raftd -join HOST:PORT DATADIR joins a cluster"},
    {" force-leave leave ", "curl -L -X DELETE localhost:4001/cluster/members/NAME removes a member"},
    {" move-leader ", "curl -L -X POST localhost:4001/cluster/leader transfers leadership"},
    {" backup snapshot ", "curl -fOJ localhost:4001/backup saves a backup"},
    {" del elect exec-watch get kv lease lock ls mk mkdir put rm rmdir set setdir txn update updatedir watch ",
     "curl localhost:4001/db/KEY reads a key, and raftd-http(7) describes the other requests"},
    {" acl add-requires add-wants alarm auth bind cancel cat catalog check clean compaction completion config connect "
     "daemon-reexec debug default defrag disable downgrade edit emergency event exec exit freeze get-default hibernate "
     "hybrid-sleep import import-environment intention is-enabled isolate kexec keygen keyring link list-automounts "
     "list-dependencies list-jobs list-paths list-sockets list-timers list-unit-files list-units log-level log-target "
     "login logout maint make-mirror mask migrate mount-image peering poweroff preset preset-all reboot "
     "reload-or-restart rescue reset-failed resource revert role rtt service-log-level service-log-target "
     "service-watchdogs services set-default set-environment set-property show-environment sleep soft-reboot suspend "
     "suspend-then-hibernate switch-root thaw tls troubleshoot try-reload-or-restart try-restart unmask "
     "unset-environment user validate whoami ",
     "raftd has no such command, and raftd -help lists the commands"},
};

/* The advice for a command of another program; NULL: the word is none. */
static const char *find_instead(const char *word)
{
    char spaced[WORD_MAX + sizeof "  "];

    if (strlen(word) > WORD_MAX || strchr(word, ' ') != NULL)
        return NULL;
    snprintf(spaced, sizeof spaced, " %s ", word);
    for (size_t i = 0; i < countof(others); i++)
        if (strstr(others[i].words, spaced) != NULL)
            return others[i].instead;
    return NULL;
}

/* The command of raftd that the word resembles, or NULL. */
static const char *find_own(const char *word)
{
    for (size_t i = 0; i < countof(own); i++)
        if (text_is_almost(view_of_text(word), view_of_text(own[i])))
            return own[i];
    return NULL;
}

enum err subcommand_check_datadir(const char *word, struct why *why)
{
    const char *instead = find_instead(word);
    char identity[PATH_MAX], usage[48];

    if (instead == NULL) {
        const char *command = find_own(word);

        if (command == NULL)
            return 0;
        snprintf(usage, sizeof usage, "raftd %s -help explains that command", command);
        instead = usage;
    }
    if (path_join(identity, sizeof identity, word, "raftd") != 0 || access(identity, F_OK) == 0)
        return 0; /* it is a data directory after all */
    return why_set(why, ERR_INVALID,
                   "\"%s\" looks like a command, not like a DATADIR: %s; to start a server in a directory of that "
                   "name, write ./%s",
                   word, instead, word);
}
