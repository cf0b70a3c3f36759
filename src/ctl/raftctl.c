/* raftctl(1), the client: the table of its subcommands, and main. */
#include <stddef.h>

#include "ctl/ctl.h"
#include "ctl/output.h"

/* In the order of the usage. Lines with the same name differ in their number of operands. A new
 * subcommand also belongs into man/raftctl.1 and scripts/completion. */
static const struct subcommand subcommands[] = {
    /* name, function, least and most operands, its own options, traits, usage */
    {"status", run_status, 0, 0, 0, 0, ""},
    {"get", run_get, 1, 1, TAKES_STALE | TAKES_AT, 0, "KEY [-at WHEN] [-stale]"},
    {"put", run_put, 1, 2, TAKES_TTL | TAKES_IF_ETAG | TAKES_IF_ABSENT, READS_INPUT,
     "KEY [VALUE | -] [-ttl TIME] [-if-etag N | -if-absent]"},
    {"del", run_del, 1, 1, TAKES_IF_ETAG, 0, "KEY [-if-etag N]"},
    {"ls", run_ls, 0, 1, TAKES_STALE | TAKES_AT, ALLOWS_EMPTY_OPERAND, "[PREFIX] [-at WHEN] [-stale]"},
    {"history", run_history, 0, 1, TAKES_PREFIX | TAKES_REVISION | TAKES_DIFF | TAKES_LIMIT | TAKES_BEFORE, 0,
     "[KEY | -prefix PREFIX] [-revision N] [-diff] [-limit N] [-before N]"},
    {"undo", run_undo_revision, 1, 1, TAKES_YES, 0, "REVISION [-yes]"},
    {"undo", run_undo_prefix, 0, 0, TAKES_PREFIX | TAKES_ALL | TAKES_TO | TAKES_YES | TAKES_FORCE, 0,
     "{-prefix PREFIX | -all} -to WHEN [-yes] [-force]"},
    {"watch", run_watch, 1, 1, 0, ALLOWS_EMPTY_OPERAND | ALLOWS_COMMAND, "PREFIX [-- COMMAND...]"},
    {"lock", run_lock, 1, 1, TAKES_TTL, NEEDS_COMMAND, "NAME [-ttl TIME] -- COMMAND..."},
    {"members", run_list_members, 0, 0, 0, 0, ""},
    {"members", run_reconfigure, 2, 2, TAKES_YES | TAKES_FORCE, 0,
     "add HOST:PORT | remove|promote|demote|lead NAME [-yes] [-force]"},
    {"members", run_reconfigure, 3, 3, TAKES_YES | TAKES_FORCE, 0, "replace NAME HOST:PORT [-yes] [-force]"},
    {"backup", run_backup, 1, 1, TAKES_STALE, 0, "FILE [-stale]"},
    {"token", run_token, 1, 1, TAKES_OUT, ASKS_NO_SERVER, "NAME [-out FILE]"},
    {.name = NULL},
};

int main(int argc, char **argv)
{
    struct ctl ctl;
    struct client_options options;
    const struct subcommand *subcommand = command_line_parse(argc, argv, subcommands, &ctl.args, &options);

    client_init(&ctl.client, &options);
    int status = subcommand->run(&ctl);
    output_flush();
    client_clear(&ctl.client);
    arguments_clear(&ctl.args);
    return status;
}
