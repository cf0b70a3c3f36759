/* options_help.c -- raftd -help. */
#include <stdio.h>

#include "base/profile.h"
#include "cmd/options/options.h"
#include "cmd/options/options_table.h"

static const char *const abouts[PROFILES] = {
    [PROFILE_RAFTD] = ("raftd [options] DATADIR\n\n"
                       "A replicated key-value server based on Raft. DATADIR is created if it is missing; "
                       "with a new DATADIR\n"
                       "and no -join, raftd bootstraps a single-member cluster.\n\n"
                       "raftd dev -help       try three members in one terminal\n"
                       "raftd etcd -help      start with etcd's flags or configuration file\n"
                       "raftd preflight -help check whether raftd can take over a running etcd\n"
                       "raftd restore -help   create a new cluster from a backup\n"
                       "raftd verify -help    check a backup, or the DATADIR of a stopped server\n"
                       "raftd convert -help   write a snapshot that etcd can restore\n"
                       "raftd replay -help    replay and check a member's recording\n"
                       "raftd recover -help   recover from permanent quorum loss\n"),
    [PROFILE_RAFTEXAMPLE] = ("raftexample --id N --cluster URL[,URL...] --port PORT [--join]\n\n"
                             "raftd with the interface of etcd's raftexample: PUT and GET /KEY, POST and DELETE "
                             "/MEMBER-ID; data in raftexample-N.\n"),
    [PROFILE_SHAJ13] = ("raft -raft ADDR -api ADDR -state_dir DIR [-join ADDR]\n\n"
                        "raftd with the interface of shaj13/raft's example: PUT /, GET /KEY, GET /mgmt/nodes, DELETE "
                        "/mgmt/nodes/ID.\n"),
    [PROFILE_BALSA] =
        ("HTTP_SERVER_PORT=PORT RAFT_SERVER_PORT=PORT RAFT_NODE_ID=NAME RAFT_VOLUME_DIR=DIR raftd\n\n"
         "raftd with the interface of balchua/balsa: /join, /set, /get, /remove by query, on 127.0.0.1.\n"),
};

static void print_option(const struct option *o)
{
    char left[60];

    snprintf(left, sizeof left, "  -%s%s%s%s%s", o->alias != NULL ? o->alias : "", o->alias != NULL ? ", -" : "",
             o->name, o->argument != NULL ? " " : "", o->argument != NULL ? o->argument : "");
    printf("%-28s %s", left, o->text);
    if (o->default_text != NULL)
        printf(" (%s)", o->default_text);
    else if (o->kind == KIND_SIZE && o->default_value % GIB == 0)
        printf(" (%llu GiB)", (unsigned long long)(o->default_value / GIB));
    else if (o->kind == KIND_SIZE)
        printf(" (%llu MiB)", (unsigned long long)(o->default_value / MIB));
    else if (o->default_value != 0)
        printf(" (%llu)", (unsigned long long)o->default_value);
    printf("\n");
}

void options_help(const struct options *o)
{
    printf(
        "%s\n"
        "Options take one or two dashes, as -x VALUE or -x=VALUE. Each can also be set as environment variable %s:\n\n",
        abouts[o->profile],
        o->profile == PROFILE_BALSA
            ? "(http-server-port as\nHTTP_SERVER_PORT, -admin and later options like RAFTD_ADMIN)"
            : "RAFTD_NAME\n(RAFTD_MAX_DB_SIZE for -max-db-size)");
    for (const struct option *each = option_first(o->profile); each != NULL; each = option_next(o->profile, each))
        print_option(each);
    printf(
        "\nExit status: 0 stopped by a signal or removed from the cluster, 1 error, 64 usage error.\n"
        "More: raftd(8), raftd-operations(7) for a cluster on several machines, raftd-http(7) for the HTTP API, and\n"
        "raftd-profiles(7) for the other profiles.\n");
}
