/* raftd replay: passes a recording (raftd -record) to the Raft core again, checks that it reaches
 * the same states, and prints the events. */

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cmd/subcommand.h"
#include "server/event.h"
#include "server/replay.h"
#include "store/recording_file.h"

#define TIME_SIZE 32

/* Selects the output. */
struct report {
    const char *from, *to; /* prefixes of times; NULL: no limit */
    bool debug, trace;
    raft_index commit; /* the last commit index printed */
};

static const struct replay *current; /* for on_abort */

#define VERB_TEXT(name, text, has) [RAFT_DO_##name] = (text),
static const char *const verb_texts[RAFT_VERB_END] = {RAFT_VERBS(VERB_TEXT)};
#undef VERB_TEXT

/* ---- output ---- */

/* Whether this moment is to be printed; `time` gets its text. */
static bool is_in_range(const struct report *s, const struct replay *p, char time[TIME_SIZE])
{
    clock_text(p->wall_ns, time, TIME_SIZE);
    return (s->from == NULL || strcmp(time, s->from) >= 0) &&
           (s->to == NULL || strncmp(time, s->to, strlen(s->to)) <= 0);
}

static void print_message(const struct raft_message *m)
{
    /* 0: a sender asked for a message, and there was none */
    static const char *const names[] = {
        "none", "vote", "voted", "append", "appended", "snapshot", "read-index", "read-index-response", "timeout-now"};

    printf(" message=%s from=%" PRIu64 " to=%" PRIu64 " term=%" PRIu64, names[m->type], m->from, m->to, m->term);
    if (m->type == RAFT_APPEND)
        printf(" previous-index=%" PRIu64 " entries=%u commit=%" PRIu64, m->append.prev.index, m->append.count,
               m->append.commit);
    else if (m->type == RAFT_APPENDED)
        printf(" ok=%d index=%" PRIu64, m->appended.ok, m->appended.index);
    else if (m->type == RAFT_VOTED)
        printf(" granted=%d pre=%d", m->voted.granted, m->voted.pre);
    else if (m->type == RAFT_VOTE)
        printf(" last-index=%" PRIu64 " pre=%d", m->vote.last.index, m->vote.pre);
}

static void print_input(const char *time, const struct replay *p, const struct raft_input *in)
{
    printf("%s  %" PRIu64 " %s", time, p->next - 1, verb_texts[in->verb]);
    if (in->peer != 0)
        printf(" peer=%" PRIu64, in->peer);
    if (in->pos.index != 0)
        printf(" position=%" PRIu64 " position-term=%" PRIu64, in->pos.index, in->pos.term);
    if (in->index != 0)
        printf(" index=%" PRIu64, in->index);
    if (in->amount != 0)
        printf(" amount=%" PRIu64, in->amount);
    if (in->write != NULL)
        printf(" first=%" PRIu64 " last=%" PRIu64 " term=%" PRIu64, in->write->first, in->write->last,
               in->write->hard.term);
    if (in->message != NULL)
        print_message(in->message);
    printf("\n");
}

static void on_input(void *context, const struct replay *p, const struct raft_input *in)
{
    struct report *s = context;
    struct raft_status status;
    char time[TIME_SIZE];

    if (!s->debug || !is_in_range(s, p, time))
        return;
    if (s->trace)
        print_input(time, p, in);
    status = raft_status(p->raft);
    if (status.commit > s->commit)
        printf("%s committed: index=%" PRIu64 " term=%" PRIu64 "\n", time, status.commit, status.term);
    s->commit = status.commit;
}

/* Prints the members of the latest configuration, by name if that is known. */
static void print_servers(const struct replay *p)
{
    const struct raft_config *c = raft_config_latest(p->raft);
    struct members now = {.count = c->count};
    char line[EVENT_LINE_MAX];

    for (unsigned i = 0; i < c->count; i++) {
        const struct member *known = member_find(&p->members, c->members[i].id);
        struct member *m = &now.list[i];

        snprintf(m->name, sizeof m->name, "%" PRIu64, c->members[i].id);
        if (known != NULL)
            *m = *known;
        m->role = c->members[i].role;
    }
    event_servers(&now, line, sizeof line);
    printf(" servers=\"%s\"", line);
}

static void on_event(void *context, const struct replay *p, const struct raft_event *e)
{
    const struct report *s = context;
    struct event_names names = {.members = &p->members, .self = "?"};
    struct raft_status status;
    char time[TIME_SIZE], line[EVENT_LINE_MAX];

    if (!is_in_range(s, p, time))
        return;
    status = raft_status(p->raft);
    names.last = status.last;
    for (unsigned i = 0; i < p->members.count; i++)
        if (p->members.list[i].id == status.self)
            names.self = p->members.list[i].peer;
    if (event_format(e, &names, line, sizeof line) >= LOG_LEVEL_DEBUG && !s->debug)
        return;
    printf("%s %s", time, line);
    if (e->type == RAFT_EVENT_CONFIG)
        print_servers(p);
    printf("\n");
}

static void on_remark(void *context, const struct replay *p, const char *text)
{
    (void)context;
    (void)p;
    printf("(%s)\n", text);
}

static void on_fault(void *context, const struct replay *p, const char *text)
{
    char time[TIME_SIZE];

    (void)context;
    clock_text(p->wall_ns, time, sizeof time);
    printf("%s WRONG: %s\n", time, text);
}

/* raft_check or an assertion has printed which invariant is violated. */
static void on_abort(int number)
{
    (void)number;
    fflush(stdout);
    dprintf(STDERR_FILENO, "raftd: an invariant is violated at input %" PRIu64 " (%s) of life %016" PRIx64 "\n",
            current->next, verb_texts[current->verb], current->run);
    _exit(EXIT_FAILURE);
}

/* ---- input ---- */

static int run_file(struct replay *p, const char *path, struct why *why)
{
    struct bytes recording;
    int err = recording_file_read(path, &recording, why);

    if (err != 0)
        return err;
    replay_run(p, bytes_view(&recording));
    bytes_clear(&recording);
    return 0;
}

/* The older file, which was full, comes first if it exists. */
static int run_files(struct replay *p, const char *path, struct why *why)
{
    char older[PATH_MAX];
    int err = recording_file_older(path, older, sizeof older);

    if (err != 0)
        return why_set(why, err, "%s is too long a name", path);
    if (access(older, F_OK) == 0)
        err = run_file(p, older, why);
    return err == 0 ? run_file(p, path, why) : err;
}

static void summarize(struct replay *p, const char *path)
{
    struct raft_status status = {.term = 0};

    if (p->raft != NULL)
        status = raft_status(p->raft);
    printf("%s: %s: %" PRIu64 " inputs in %" PRIu64 " runs, %" PRIu64 " whole states compared; in the end term %" PRIu64
           ", entry %" PRIu64 " committed, state %016" PRIx64 "\n",
           path, p->faults == 0 ? "every state is as recorded" : "NOT as recorded", p->inputs, p->runs, p->compared,
           status.term, status.commit, replay_hash(p));
}

/* Returns the exit status. */
static int replay(const char *path, struct report *report)
{
    const struct replay_watch watch = {
        .context = report, .input = on_input, .event = on_event, .fault = on_fault, .remark = on_remark};
    struct replay p;
    struct why why = {""};
    int err, status;

    replay_init(&p, &watch);
    current = &p;
    (void)signal(SIGABRT, on_abort);
    err = run_files(&p, path, &why);
    if (err == 0 && p.runs == 0)
        err = why_set(&why, ERR_CORRUPT, "%s is no recording of raftd -record", path);
    if (err == 0)
        summarize(&p, path);
    else
        fprintf(stderr, "raftd: %s\n", why.text);
    status = err == 0 && p.faults == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    (void)signal(SIGABRT, SIG_DFL);
    replay_clear(&p);
    return status;
}

int replay_main(int argc, char **argv)
{
    struct report report = {.from = NULL};
    const struct subcommand command = {
        .name = "replay",
        .usage = "[options] FILE",
        .about = "Passes a recording (raftd -record FILE) to the Raft core again, checks every invariant and\nthat it "
                 "reaches the same states, and prints the events.",
        .options = {{"from", "TIME", "print events from this time on: 2026-11-21T02:07, or more of it", NULL,
                     &report.from},
                    {"to", "TIME", "print events until this time", NULL, &report.to},
                    {"debug", NULL, "print votes and commits, too", &report.debug, NULL},
                    {"trace", NULL, "print each input", &report.trace, NULL}},
        .operands = {"FILE"},
    };
    const char *path = NULL;
    int status = subcommand_parse(&command, argc, argv, &path);

    report.debug = report.debug || report.trace;
    return status == SUBCOMMAND_RUNS ? replay(path, &report) : status;
}
