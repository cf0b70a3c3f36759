/* The subcommand watch. A member sends lines of JSON: changes, and after each group of them a line
 * with their revision. When a stream breaks, the next server continues after the last revision. */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/jobs/job.h"
#include "ctl/jobs/process_tree.h"
#include "ctl/limits.h"

struct watch {
    const struct arguments *args;
    struct operand prefix;
    bool resumes;  /* false: the next stream begins with the keys that exist */
    long revision; /* if it resumes: all changes up to this one have been delivered */
    /* These two are dropped when a stream breaks, because the next stream sends them again. */
    struct bytes line; /* the beginning of a line */
    json_t *pending;   /* an array of the changes whose revision has not come yet */
};

/* ---- to the user ---- */

static const char *event_of(const json_t *change)
{
    if (field_is_true(change, "gone"))
        return "gone";
    if (field_is_true(change, "deleted"))
        return "del";
    return "put";
}

/* SIGCHLD, and the signals that ask raftctl to end, unless it ignores them, as under nohup. */
static sigset_t signals_to_await(void)
{
    static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    for (size_t i = 0; i < sizeof ending / sizeof ending[0]; i++) {
        struct sigaction action;

        if (sigaction(ending[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset(&signals, ending[i]);
    }
    return signals;
}

static void end_family_of(pid_t job, int signal)
{
    struct process_tree family;

    process_tree_init(&family, job);
    process_tree_signal(&family, signal);
    if (!process_tree_await_end(&family, WATCH_GRACE_MS))
        process_tree_kill(&family);
    process_tree_clear(&family);
}

/* The signals are blocked. One that ends the job is raised again, to end raftctl afterwards. */
static void await_job(pid_t job, const sigset_t *signals)
{
    while (waitpid(job, NULL, WNOHANG) == 0) {
        int caught = sigwaitinfo(signals, NULL);

        if (caught > 0 && caught != SIGCHLD) {
            end_family_of(job, caught);
            raise(caught);
            return;
        }
    }
}

static void run_command(char **command, const json_t *change)
{
    const sigset_t signals = signals_to_await();

    setenv("RAFTD_EVENT", event_of(change), 1);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    pid_t job =
        job_start(command, field_text(change, "key"), (uint64_t)field_number(change, "etag"), JOB_IN_OUR_SESSION);
    if (job == JOB_NOT_STARTED)
        exit(EXIT_NO_COMMAND);
    await_job(job, &signals);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
}

static void print_as_text(const json_t *change)
{
    const json_t *value = json_object_get(change, "value");

    printf("%s %s %ld", event_of(change), field_text(change, "key"), field_number(change, "etag"));
    if (value != NULL) {
        putchar(' ');
        json_dumpf(value, stdout, JSON_COMPACT | JSON_ENCODE_ANY);
    }
}

static void deliver(const struct watch *w, const json_t *change)
{
    if (w->args->command != NULL) {
        run_command(w->args->command, change);
        return;
    }
    if (w->args->json)
        json_dumpf(change, stdout, JSON_COMPACT);
    else
        print_as_text(change);
    putchar('\n');
    output_flush();
}

/* Tells the user to forget all keys. Those that exist follow with the next stream. */
static void begin_again(struct watch *w)
{
    json_auto_t *gone = json_pack("{s:b}", "gone", true);

    deliver(w, gone);
    w->resumes = false;
}

/* ---- from the members ---- */

static void take_line(struct watch *w)
{
    json_auto_t *line = fields_parse(&w->line);

    if (field_exists(line, "key")) {
        json_array_append(w->pending, line);
    } else if (field_exists(line, "revision")) {
        for (size_t i = 0; i < json_array_size(w->pending); i++)
            deliver(w, json_array_get(w->pending, i));
        json_array_clear(w->pending);
        w->revision = field_number(line, "revision");
        w->resumes = true;
    }
}

static void take_piece(void *context, struct view piece)
{
    struct watch *w = context;

    while (piece.size > 0 && memchr(piece.data, '\n', piece.size) != NULL) {
        struct view end_of_line = text_cut(&piece, '\n');

        bytes_append(&w->line, end_of_line.data, end_of_line.size);
        take_line(w);
        bytes_reset(&w->line);
    }
    bytes_append(&w->line, piece.data, piece.size);
}

/* Returns OUTCOME_DONE when a stream has begun and has broken. */
static enum outcome follow_stream(struct watch *w, struct client *client)
{
    struct request r = {.http = {.take = take_piece, .context = w, .limit_ms = WATCH_SILENCE_MAX_MS}};

    if (w->resumes)
        http_set_path(&r.http, "/db/?watch&prefix=%s&since=%ld", w->prefix.encoded, w->revision);
    else
        http_set_path(&r.http, "/db/?watch&prefix=%s", w->prefix.encoded);
    enum outcome outcome = client_ask(client, &r);
    http_request_clear(&r.http);
    json_array_clear(w->pending);
    bytes_reset(&w->line);
    return outcome;
}

/* A watch ends only by an error or a signal. */
int run_watch(struct ctl *ctl)
{
    struct client *client = &ctl->client;
    struct watch w = {.args = &ctl->args, .prefix = operand_parse(ctl->args.operands[0]), .pending = json_array()};
    bool has_begun = false;
    unsigned gone_in_a_row = 0; /* servers that do not know the changes after w.revision */

    bytes_init(&w.line, BYTES_NO_LIMIT);
    for (;;) {
        enum outcome outcome = follow_stream(&w, client);
        bool is_gone = client->answer.status == HTTP_GONE;

        gone_in_a_row = is_gone ? gone_in_a_row + 1 : 0;
        if (gone_in_a_row == client->options.server_count)
            begin_again(&w);
        else if (outcome == OUTCOME_NOT_APPLIED && has_begun)
            warnx("still trying: %s", client->answer.why.text);
        else if (outcome != OUTCOME_DONE && !is_gone)
            client_exit(client, outcome);
        has_begun = true;
        client_next_server(client);
        usleep(WATCH_RESUME_PAUSE_US);
    }
}
