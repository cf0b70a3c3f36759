/* The subcommand watch. A member sends JSON Lines: changes, and after each group of them a line
 * with their revision. When a stream breaks, the next server continues after the last revision. */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/process/watch_stream.h"

struct watch {
    const struct arguments *args;
    struct watch_stream stream; /* all changes up to its revision have been delivered */
    /* The changes whose revision has not come yet. If the stream breaks, the next repeats them. */
    json_t *pending;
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

static void run_command(char **command, const json_t *change)
{
    const sigset_t signals = job_signals();

    setenv("RAFTD_EVENT", event_of(change), 1);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    job_set_key(field_text(change, "key"), (uint64_t)field_number(change, "etag"));
    const pid_t job = job_start(command, environ, JOB_IN_OUR_SESSION);
    if (job == JOB_NOT_STARTED)
        exit(EXIT_NO_COMMAND);
    (void)job_await(job, JOB_NO_DEADLINE);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
}

static void print_as_text(const json_t *change)
{
    const json_t *value = json_object_get(change, "value");

    printf("%s %s %ld", event_of(change), field_text(change, "key"), field_number(change, "etag"));
    if (value == NULL)
        return;

    char *quoted = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    CHECK_ALLOC(quoted != NULL);
    putchar(' ');
    if (isatty(STDOUT_FILENO))
        visible_print_json(view_of_text(quoted));
    else /* a script may compare the bytes */
        fputs(quoted, stdout);
    free(quoted);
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
    w->stream.resumes = false;
}

/* ---- from the members ---- */

static void take_line(void *context, json_t *line)
{
    struct watch *w = context;

    if (field_exists(line, "key")) {
        json_array_append(w->pending, line);
    } else if (field_exists(line, "revision")) {
        for (size_t i = 0; i < json_array_size(w->pending); i++)
            deliver(w, json_array_get(w->pending, i));
        json_array_clear(w->pending);
        w->stream.revision = field_number(line, "revision");
        w->stream.resumes = true;
    }
}

/* A watch ends only by an error or a signal. */
int run_watch(struct ctl *ctl)
{
    struct client *client = &ctl->client;
    struct watch w = {.args = &ctl->args, .pending = json_array()};
    bool has_begun = false;
    unsigned gone_in_a_row = 0; /* servers that do not know the changes after the revision */

    w.stream =
        (struct watch_stream){.prefix = operand_parse(ctl->args.operands[0]), .take_line = take_line, .context = &w};
    for (;;) {
        enum outcome outcome = watch_stream_read(&w.stream, client);
        bool is_gone = client->response.status == HTTP_GONE;

        json_array_clear(w.pending);
        gone_in_a_row = is_gone ? gone_in_a_row + 1 : 0;
        if (gone_in_a_row == client->options.server_count)
            begin_again(&w);
        else if (outcome == OUTCOME_NOT_APPLIED && has_begun)
            warnx("still trying: %s", client->response.why.text);
        else if (outcome != OUTCOME_DONE && !is_gone)
            client_exit(client, outcome);
        has_begun = true;
        client_next_server(client);
        usleep(WATCH_RESUME_PAUSE_US);
    }
}
