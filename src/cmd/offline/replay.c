/* raftd replay: passes a recording (raftd -record) to the Raft core again, checks that it reaches
 * the same states, and prints the events. */

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/err.h"
#include "base/text.h"
#include "cmd/subcommand.h"
#include "raft/raft.h"
#include "server/replay.h"
#include "store/disk/file.h"
#include "wire/recording.h"

static struct replay replay = {.verb = "none"}; /* on_abort reads it */

/* raft_check or an assertion has printed which invariant is violated. */
static void on_abort(int)
{
    fflush(stdout);
    dprintf(STDERR_FILENO, "raftd: an invariant is violated at input %" PRIu64 " (%s) of run %016" PRIx64 "\n",
            replay.next, replay.verb, replay.run);
    _exit(EXIT_FAILURE);
}

/* The older file, which was full, comes first if it exists. */
static enum err run_files(const char *path, struct why *why)
{
    const struct path older = path_add(path, RECORDING_OLDER);
    enum err err = access(older.text, F_OK) == 0 ? replay_run_file(&replay, older.text, why) : 0;

    if (err == 0)
        err = replay_run_file(&replay, path, why);
    if (err == 0 && replay.runs == 0)
        return why_set(why, ERR_CORRUPT, "%s is not a recording from raftd -record", path);
    return err;
}

static void summarize(const struct replay *p, const char *path)
{
    struct raft_status status = {};

    if (p->raft != NULL)
        status = raft_status(p->raft);
    printf("%s: %s: %" PRIu64 " input%s in %" PRIu64 " run%s, %" PRIu64
           " whole state%s compared; in the end term %" PRIu64 ", entry %" PRIu64 " committed, state %016" PRIx64 "\n",
           path, p->errors == 0 ? "every state is as recorded" : "NOT as recorded", p->inputs, text_plural(p->inputs),
           p->runs, text_plural(p->runs), p->compared, text_plural(p->compared), status.term, status.commit,
           replay_hash(p));
}

int replay_main(int argc, char **argv)
{
    const struct subcommand command = {
        .name = "replay",
        .usage = "[options] FILE",
        .about = "Passes a recording (raftd -record FILE) to the Raft core again, checks every invariant and\nthat it "
                 "reaches the same states, and prints the events.",
        .options = {{"from", "TIME", "print events from this time on: 2026-11-21T02:07, optionally more precise", NULL,
                     &replay.from},
                    {"to", "TIME", "print events until this time", NULL, &replay.to},
                    {"debug", NULL, "print votes and commits, too", &replay.debug, NULL},
                    {"trace", NULL, "print each input", &replay.trace, NULL}},
        .operands = {"FILE"},
    };
    const char *path = NULL;
    struct why why = {};
    int status = subcommand_parse(&command, argc, argv, &path);
    enum err err;

    if (status != SUBCOMMAND_RUNS)
        return status;
    replay.debug = replay.debug || replay.trace;
    (void)signal(SIGABRT, on_abort);
    err = run_files(path, &why);
    if (err == 0)
        summarize(&replay, path);
    else
        fprintf(stderr, "raftd: %s\n", why.text);
    replay_clear(&replay);
    return err == 0 && replay.errors == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
