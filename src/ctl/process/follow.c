/* A watch covers one prefix and blocks, so each prefix has a watcher process. A watcher wakes the
 * parent; the update reads the keys itself, from the mirror or the cluster, and therefore always
 * sees whole revisions. Each stream begins with a new listing, so compaction, a restore and a
 * re-created cluster are not special cases.
 * The parent never waits for the network, and handles signals promptly during an outage. */
#include "ctl/process/follow.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/process/watch_stream.h"

/* Pending instances merge into one. Its value is the index of the watcher's server. */
#define WAKE_SIGNAL SIGURG

void follow_update_at(struct follow *f, uint64_t due_ms)
{
    f->due_ms = MIN(f->due_ms, due_ms);
}

/* Retries are splayed too, because an outage ends at the same instant for all machines. */
static void schedule(struct follow *f, uint64_t delay_ms)
{
    follow_update_at(f, clock_now_ms() + delay_ms + f->splay_ms);
}

/* ---- watchers ---- */

struct watcher {
    struct client *client;
    struct mirror *mirror; /* may be NULL */
    pid_t parent;
    bool has_changes; /* since the last revision line */
};

static void wake_parent(const struct watcher *w)
{
    sigqueue(w->parent, WAKE_SIGNAL, (union sigval){.sival_int = (int)w->client->current});
}

/* A stream cannot be interrupted, so the watcher exits, and the parent starts another. */
[[noreturn]]
static void start_over(const struct watcher *w)
{
    mirror_drop(w->mirror);
    wake_parent(w);
    _exit(EXIT_DONE);
}

static void take_line(void *context, struct view line)
{
    struct watcher *w = context;

    if (w->mirror != NULL)
        mirror_take_line(w->mirror, line);
    if (change_file_is_change(line)) {
        w->has_changes = true;
        return;
    }
    if (w->mirror != NULL && mirror_is_overgrown(w->mirror))
        start_over(w);
    if (w->has_changes)
        wake_parent(w);
    w->has_changes = false;
}

static enum outcome watch_with_mirror(struct watcher *w, const struct watch_stream *plain)
{
    struct watch_stream detailed = *plain;
    enum outcome outcome = mirror_list(w->mirror, w->client, &plain->prefix, &detailed.revision);

    detailed.resumes = true;
    detailed.has_details = true;
    if (outcome == OUTCOME_DONE)
        outcome = watch_stream_read(&detailed, w->client);
    mirror_drop(w->mirror);
    return outcome;
}

/* A failed watch also wakes the parent, whose update then reports the outage or the refusal. */
[[noreturn]]
static void watch_prefix(const struct follow *f, const char *prefix)
{
    struct client *client = &f->ctl->client;
    struct watcher w = {.client = client, .mirror = f->mirror, .parent = getppid()};
    const struct watch_stream stream = {.prefix = operand_parse(prefix), .take_text = take_line, .context = &w};
    bool was_limited = false;

    setlinebuf(stderr); /* the messages of several watchers must not interleave */
    for (;;) {
        w.has_changes = true; /* keys may have been deleted between two streams */
        const enum outcome outcome =
            w.mirror != NULL ? watch_with_mirror(&w, &stream) : watch_stream_read(&stream, client);
        const bool is_limited = client->response.status == HTTP_TOO_MANY_REQUESTS;

        if (is_limited && !was_limited)
            warnx("polling \"%s\" until it can be watched: %s", stream.prefix.encoded, client->response.why.text);
        was_limited = is_limited;
        client_next_server(client);
        wake_parent(&w);
        usleep(outcome == OUTCOME_DONE ? WATCH_RESUME_PAUSE_US : FOLLOW_RETRY_MIN_MS * 1000);
    }
}

static void start_missing_watchers(struct follow *f)
{
    for (int i = 0; i < f->prefix_count; i++) {
        if (f->watchers[i] != 0)
            continue;
        const pid_t child = job_fork();
        if (child == 0)
            watch_prefix(f, f->prefixes[i]);
        if (child > 0)
            f->watchers[i] = child;
        else
            schedule(f, FOLLOW_RETRY_MAX_MS);
    }
}

/* False: the child was not a watcher. */
static bool forget_watcher(struct follow *f, pid_t child)
{
    for (int i = 0; i < f->prefix_count; i++) {
        if (f->watchers[i] == child) {
            f->watchers[i] = 0;
            if (f->mirror != NULL)
                mirror_abandon(f->mirror);
            schedule(f, FOLLOW_RETRY_MIN_MS);
            return true;
        }
    }
    return false;
}

/* ---- updates ---- */

static void start_update(struct follow *f)
{
    /* Otherwise every update after a token rotation would begin with a rejected request. */
    (void)client_reread_credentials(&f->ctl->client.options);
    f->due_ms = JOB_NO_DEADLINE;
    f->splay_ms = clock_random() % (f->ctl->args.splay_ms + 1);
    const pid_t child = job_fork();
    if (child == 0) {
        dup2(f->messages_fd, STDERR_FILENO);
        f->update(f);
        output_flush();
        _exit(EXIT_DONE);
    }
    if (child < 0) {
        warn("cannot start a process to read the keys; retrying");
        schedule(f, FOLLOW_RETRY_MAX_MS);
        return;
    }
    f->updater = child;
}

void follow_output(const struct follow *f, struct view data)
{
    if (data.size > 0 && write(f->output_fd, data.data, data.size) != (ssize_t)data.size)
        err(EXIT_LOCAL_ERROR, "a temporary file in memory");
}

/* Appends the data that a child has written, and rewinds the file for the next child. */
static void drain(int fd, struct bytes *out)
{
    const off_t size = lseek(fd, 0, SEEK_CUR);

    if (size <= 0)
        return;
    if (pread(fd, bytes_reserve(out, (size_t)size), (size_t)size, 0) != size)
        err(EXIT_LOCAL_ERROR, "a temporary file in memory");
    out->size += (size_t)size;
    lseek(fd, 0, SEEK_SET);
}

static void print_new_messages(const struct follow *f, struct view messages)
{
    while (messages.size > 0) {
        const struct view line = text_cut(&messages, '\n');

        if (f->messages.size == 0 || memmem(f->messages.data, f->messages.size, line.data, line.size) == NULL)
            fprintf(stderr, "%.*s\n", (int)line.size, (const char *)line.data);
    }
}

static void report(struct follow *f, int status)
{
    /* The message varies during an outage, with the member that was asked. */
    const bool is_same_outage = status == EXIT_NOT_APPLIED && f->last_status == status;
    struct bytes messages = {.limit = BYTES_NO_LIMIT};

    drain(f->messages_fd, &messages);
    if (!is_same_outage)
        print_new_messages(f, bytes_view(&messages));
    bytes_clear(&f->messages);
    f->messages = messages;
    if (status != EXIT_DONE && f->last_status == EXIT_DONE && f->has_succeeded)
        warnx("keeping the last good configuration, and retrying");
    if (status == EXIT_DONE && f->last_status != EXIT_DONE)
        warnx("the configuration is current again");
    f->last_status = status;
}

static struct follow_event finish_update(struct follow *f, int status)
{
    f->updater = 0;
    report(f, status);
    if (status != EXIT_DONE && !f->has_succeeded)
        exit(status);
    bytes_reset(&f->output);
    drain(f->output_fd, &f->output);
    start_missing_watchers(f);
    if (status != EXIT_DONE) {
        schedule(f, f->retry_ms);
        f->retry_ms = MIN(2 * f->retry_ms, FOLLOW_RETRY_MAX_MS);
        return (struct follow_event){.kind = FOLLOW_FAILED};
    }
    f->has_succeeded = true;
    f->retry_ms = FOLLOW_RETRY_MIN_MS;
    return (struct follow_event){.kind = FOLLOW_UPDATED};
}

/* ---- the parent ---- */

void follow_open(struct follow *f)
{
    CHECK(f->mirror == NULL || f->prefix_count == 1);
    f->output_fd = memfd_create("output", MFD_CLOEXEC);
    f->messages_fd = memfd_create("messages", MFD_CLOEXEC);
    if (f->output_fd < 0 || f->messages_fd < 0)
        err(EXIT_LOCAL_ERROR, "a temporary file in memory");
    f->watchers = xcalloc((size_t)f->prefix_count, sizeof *f->watchers);
    bytes_init(&f->output, BYTES_NO_LIMIT);
    bytes_init(&f->messages, BYTES_NO_LIMIT);
    signal(SIGCHLD, SIG_DFL); /* waitpid needs it */
    sigaddset(&f->signals, SIGCHLD);
    sigaddset(&f->signals, WAKE_SIGNAL);
    sigprocmask(SIG_BLOCK, &f->signals, NULL);
}

/* Handles the signals of this module. Returns true if the signal is for the caller instead. */
static bool filter_signal(struct follow *f, const siginfo_t *signal)
{
    struct client *client = &f->ctl->client;

    if (signal->si_signo != WAKE_SIGNAL)
        return signal->si_signo != SIGCHLD;
    client->current = (unsigned)signal->si_value.sival_int % client->options.server_count;
    schedule(f, FOLLOW_BATCH_MS);
    return false;
}

struct follow_event follow_next(struct follow *f)
{
    uint64_t deadline_ms = 0;

    for (;;) {
        siginfo_t info;
        int status = 0;

        while (job_await_signal(&f->signals, &info, deadline_ms) > 0) {
            if (filter_signal(f, &info))
                return (struct follow_event){.kind = FOLLOW_SIGNAL, .signal = info};
            deadline_ms = 0;
        }
        for (pid_t child = 0; (child = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (child == f->updater)
                return finish_update(f, job_exit_status(status));
            if (!forget_watcher(f, child))
                return (struct follow_event){
                    .kind = FOLLOW_CHILD_EXITED, .child = child, .exit_status = job_exit_status(status)};
        }
        if (f->updater == 0 && clock_now_ms() >= f->due_ms)
            start_update(f);
        deadline_ms = f->updater == 0 ? f->due_ms : JOB_NO_DEADLINE;
    }
}

void follow_close(struct follow *f)
{
    job_stop_child(f->updater);
    for (int i = 0; i < f->prefix_count; i++)
        job_stop_child(f->watchers[i]);
    free(f->watchers);
    bytes_clear(&f->messages);
    bytes_clear(&f->output);
    close(f->messages_fd);
    close(f->output_fd);
}
