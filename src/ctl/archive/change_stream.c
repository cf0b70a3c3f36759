/* A child process makes one attempt to watch, and copies the response to a pipe. The lines of
 * changes go to the change file unparsed. A revision line tells that the revision is whole. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/archive/archiver.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "wire/auth/auth_step.h"
#include "wire/auth/auth_update.h"
#include "wire/jsonl/json_line.h"

enum watch_end {
    WATCH_INTERRUPTED,   /* the child was stopped */
    WATCH_ENDED,         /* the watch had begun */
    WATCH_UNAVAILABLE,   /* no server has responded in time */
    WATCH_REFUSED,       /* a server has refused the request */
    WATCH_COMPACTED,     /* the history lacks the next changes */
    WATCH_SERVER_BEHIND, /* the server's cluster has not reached the archive's revision */
    WATCH_OTHER_HISTORY  /* the cluster's history contradicts the archive */
};

/* How the attempt ended. It lies in memory that the child shares with its parent. */
struct watch_report {
    enum watch_end end;
    struct http_response response;
    unsigned server;
};

/* ---- the child ---- */

static void copy_to_pipe(void *pipe, struct view piece)
{
    while (piece.size > 0) {
        const ssize_t written = TEMP_FAILURE_RETRY(write(*(const int *)pipe, piece.data, piece.size));

        if (written < 0)
            _exit(EXIT_LOCAL_ERROR);
        piece = view_of(piece.data + written, piece.size - (size_t)written);
    }
}

static enum watch_end end_of(const struct client *client, enum outcome outcome)
{
    if (outcome == OUTCOME_DONE)
        return WATCH_ENDED;
    if (client->response.status != HTTP_GONE)
        return outcome == OUTCOME_REFUSED ? WATCH_REFUSED : WATCH_UNAVAILABLE;

    json_auto_t *error = fields_parse(&client->body);
    return field_exists(error, "floor") ? WATCH_COMPACTED : WATCH_SERVER_BEHIND;
}

static enum watch_end watch_since(struct client *client, uint64_t revision, int pipe)
{
    struct request r = {
        .http = {.asks_for_users = true, .take = copy_to_pipe, .context = &pipe, .limit_ms = ARCHIVE_SILENCE_MAX_MS}};

    http_set_path(&r.http, "/db/?watch&details&since=%" PRIu64, revision);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    return end_of(client, outcome);
}

/* A new series begins at the present revision, and its base backup follows. In the other order, a
 * compaction during a long download could keep the watch from ever beginning. */
static enum watch_end watch_from_now(struct client *client, int pipe)
{
    const enum outcome outcome = client_request(client, &(struct request){.http.path = "/db/?limit=1"});

    if (outcome != OUTCOME_DONE)
        return end_of(client, outcome);
    return watch_since(client, client->response.index, pipe);
}

static enum watch_end resume_watch(const struct change_stream *s, int pipe)
{
    switch (continuity_check(&s->writer, s->client)) {
    case CONTINUITY_PRESUMED:
        break;
    case CONTINUITY_BROKEN:
        return WATCH_OTHER_HISTORY;
    case CONTINUITY_BEHIND:
        return WATCH_SERVER_BEHIND;
    case CONTINUITY_REFUSED:
        return WATCH_REFUSED;
    case CONTINUITY_UNAVAILABLE:
        return WATCH_UNAVAILABLE;
    }
    return watch_since(s->client, s->writer.flushed.point.revision, pipe);
}

[[noreturn]]
static void run_child(const struct change_stream *s, int pipe)
{
    const enum watch_end end = s->needs_series ? watch_from_now(s->client, pipe) : resume_watch(s, pipe);

    s->report->response = s->client->response;
    s->report->server = s->client->current;
    s->report->end = end;
    _exit(EXIT_DONE);
}

/* ---- series ---- */

/* Returns the name of the open file that continues the newest series. */
static struct archive_name find_open_name(const struct catalogue *c)
{
    const struct archive_name *last = &c->entries[c->count - 1].name;
    struct archive_name open = {.kind = ARCHIVE_OPEN, .series_ms = last->series_ms, .cluster = last->cluster};
    bool has_changes = false;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_BASE || !archive_name_shares_series(name, last))
            continue;
        open.first = MAX(open.first, name->last.revision);
        has_changes = true;
    }
    if (!has_changes)
        open.first = last->last.revision;
    open.last.revision = open.first;
    return open;
}

static void resume_from_directory(struct change_stream *s)
{
    struct change_writer *w = &s->writer;

    w->err = catalogue_read(w->catalogue, &w->why);
    if (w->err != 0)
        return;
    if (w->catalogue->count == 0) {
        s->needs_series = true;
        return;
    }

    const struct archive_name name = find_open_name(w->catalogue);
    change_writer_open(w, &name);
    /* An archiver that is restarted often must still close its files. */
    s->rotate_ms = checkpoint_is_idle(&w->flushed) ? clock_now_ms() + s->every_ms : 0;
}

static void begin_series(struct change_stream *s, uint64_t cluster, uint64_t revision)
{
    struct change_writer *w = &s->writer;
    const struct catalogue *c = w->catalogue;
    struct archive_name name = {.kind = ARCHIVE_OPEN,
                                .series_ms = clock_wall_ms() / 1000 * 1000,
                                .cluster = cluster,
                                .first = revision,
                                .last.revision = revision};

    if (change_writer_is_open(w)) {
        name.series_ms = MAX(name.series_ms, w->name.series_ms + 1000);
        change_writer_end_series(w);
    }
    if (c->count > 0)
        name.series_ms = MAX(name.series_ms, c->entries[c->count - 1].name.series_ms + 1000);
    if (w->err != 0)
        return;
    change_writer_open(w, &name);
    s->needs_series = false;
    s->rotate_ms = clock_now_ms() + s->every_ms;
}

static void give_up_series(struct change_stream *s, const char *cause)
{
    if (s->needs_series)
        return;
    warnx("the archive has a gap after revision %" PRIu64 ", and continues with a new base: %s",
          s->writer.flushed.point.revision, cause);
    s->needs_series = true;
}

/* One such server may be a stray one, such as a member that has lost its data, while the real
 * cluster is only down. A restored or recovered cluster has a higher revision instead. */
static void note_server_behind(struct change_stream *s)
{
    const struct client_options *options = &s->client->options;

    s->servers_behind |= UINT64_C(1) << s->report->server;
    if (s->servers_behind == (UINT64_C(1) << options->server_count) - 1) {
        give_up_series(s, "the servers belong to a new cluster, or were rolled back");
        return;
    }
    archiver_report(
        &s->problem,
        "some servers belong to a new cluster, so the archive waits for the others; to archive the new cluster, "
        "give -servers only its members");
    s->watch_ms = clock_now_ms() + ARCHIVE_RETRY_MS;
}

/* ---- lines ---- */

enum { REVISION, CLUSTER, TIME, AUTH_REVISION, AUTH_ENABLED, AUTH_STATE, AUTH_CHANGE, FIELDS };
static const char *const field_names[FIELDS] = {"revision",     "cluster",    "time",       "auth_revision",
                                                "auth_enabled", "auth_state", "auth_change"};

static void take_first_line(struct change_stream *s, uint64_t cluster, uint64_t revision)
{
    if (!s->needs_series && cluster != s->writer.name.cluster)
        give_up_series(s, "the cluster was replaced");

    const bool is_news = !s->has_watched || s->needs_series || s->problem.text[0] != '\0';
    if (s->needs_series)
        begin_series(s, cluster, revision);
    if (s->writer.err != 0)
        return;
    if (is_news)
        warnx("following cluster %" PRIu64 " from revision %" PRIu64, cluster, revision);
    s->problem.text[0] = '\0';
    s->has_begun = true;
    s->has_watched = true;
    s->servers_behind = 0;
    s->refusals = 0;
}

static void expect_users(struct change_stream *s, uint64_t state)
{
    if (state != s->users.last)
        s->users.after_gap = state;
    s->users.last = state;
}

/* Members of 0.9.0 send no steps, so each change that they announce is a gap. So is the loss of the
 * admin permission, after which a base backup has no users. */
static void take_users(struct change_stream *s, const struct json_line_field *fields)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_step step;
    uint64_t revision = 0;
    const bool expects_users = !s->has_begun || s->writer.auth_state != 0;

    s->writer.auth_state = 0;
    if (!json_line_number(&fields[AUTH_STATE], &s->writer.auth_state)) {
        if (json_line_number(&fields[AUTH_REVISION], &revision))
            expect_users(s, auth_version(revision, view_equal(fields[AUTH_ENABLED].text, view_of_text("true"))));
        else if (expects_users)
            expect_users(s, auth_state_of(&(struct auth_metadata){}));
        return;
    }
    if (!auth_step_parse(fields[AUTH_CHANGE].text, &buffer, &step)) {
        expect_users(s, s->writer.auth_state);
        return;
    }
    expect_users(s, step.previous_state);
    s->users.last = s->writer.auth_state;
}

static void take_revision(struct change_stream *s, const struct json_line_field *fields, uint64_t revision)
{
    const bool has_new_changes = s->writer.changes > s->writer.flushed.changes;
    const uint64_t lowest = s->writer.flushed.point.revision + (fields[AUTH_CHANGE].kind == LINE_STRING ? 1 : 0);

    if (revision < lowest) {
        s->must_restart = true;
        return;
    }
    s->revision = revision;
    if (fields[TIME].kind == LINE_STRING)
        (void)timestamp_parse(fields[TIME].text, &s->time_ms, NULL);

    const struct archive_point point = {revision, s->time_ms};
    if (fields[AUTH_CHANGE].kind == LINE_STRING)
        change_writer_add_step(&s->writer, point, fields[AUTH_CHANGE].text);
    else if (s->time_ms != 0 || has_new_changes)
        change_writer_mark(&s->writer, point);
}

/* Other lines, such as "gone", need no action: the next attempt learns the cause. */
static void take_other_line(struct change_stream *s, struct view line)
{
    struct json_line_field fields[FIELDS] = {{.kind = LINE_ABSENT}};
    struct json_line json = {.names = field_names, .fields = fields, .count = FIELDS, .known = FIELDS};
    uint64_t revision = 0;
    uint64_t number = 0;

    json.texts = bytes_reserve(&s->texts, line.size);
    if (!json_line_parse(&json, text_trim(line, "\n")) || !json_line_number(&fields[REVISION], &revision))
        return;
    take_users(s, fields);
    if (s->has_begun)
        take_revision(s, fields, revision);
    else if (json_line_number(&fields[CLUSTER], &number))
        take_first_line(s, number, revision);
    else
        s->must_restart = true;
}

/* `part` ends at a newline, or where the received bytes do. */
static void take_part_of_line(struct change_stream *s, struct view part)
{
    const bool ends_line = part.data[part.size - 1] == '\n';

    if (s->is_in_change) {
        change_writer_add(&s->writer, part);
        s->is_in_change = !ends_line;
        return;
    }
    bytes_append(&s->line, part.data, part.size);

    const struct view line = bytes_view(&s->line);
    if (s->has_begun && change_file_is_change(line)) {
        change_writer_add(&s->writer, line);
        s->is_in_change = !ends_line;
    } else if (line.size > ARCHIVE_OTHER_LINE_BYTES || change_file_is_change(line)) {
        s->must_restart = true;
    } else if (ends_line) {
        take_other_line(s, line);
    } else {
        return;
    }
    bytes_reset(&s->line);
}

static void take_piece(struct change_stream *s, struct view piece)
{
    while (piece.size > 0 && !s->must_restart && s->writer.err == 0) {
        const uint8_t *newline = memchr(piece.data, '\n', piece.size);
        const size_t size = newline != NULL ? (size_t)(newline - piece.data) + 1 : piece.size;

        take_part_of_line(s, view_of(piece.data, size));
        piece = view_of(piece.data + size, piece.size - size);
    }
}

/* ---- the attempts ---- */

static void start_watch(struct change_stream *s)
{
    int ends[2];

    s->watch_ms = clock_now_ms() + ARCHIVE_RETRY_MS;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        archiver_report(&s->problem, "cannot create a pipe for the watch; retrying");
        return;
    }
    (void)client_reread_credentials(&s->client->options);
    s->report->end = WATCH_INTERRUPTED;

    const pid_t child = job_fork();
    if (child == 0)
        run_child(s, ends[1]);
    close(ends[1]);
    if (child < 0) {
        archiver_report(&s->problem, "cannot start a process for the watch; retrying");
        close(ends[0]);
        return;
    }
    s->child = child;
    s->pipe = ends[0];
}

static void end_watch(struct change_stream *s)
{
    if (s->child == 0)
        return;
    job_stop_child(s->child);
    close(s->pipe);
    s->child = 0;
    s->pipe = -1;
    bytes_reset(&s->line);
    s->is_in_change = false;
    s->has_begun = false;
    s->must_restart = false;
    s->revision = 0;
    s->time_ms = 0;
    if (change_writer_is_open(&s->writer))
        change_writer_discard_partial(&s->writer);
    if (s->report->end != WATCH_INTERRUPTED)
        s->client->current = s->report->server;
    client_next_server(s->client);
    s->watch_ms = clock_now_ms() + WATCH_RESUME_PAUSE_US / 1000;
}

static void report_failure(struct change_stream *s)
{
    struct why message;

    why_printf(&message, "cannot watch, and will keep trying: %s", s->report->response.why.text);
    archiver_report(&s->problem, message.text);
    s->watch_ms = clock_now_ms() + ARCHIVE_RETRY_MS;
}

/* Later refusals are retried, because the credentials may be in the middle of a rotation. */
static void note_refusal(struct change_stream *s)
{
    if (s->has_watched) {
        report_failure(s);
        return;
    }
    s->refusals++;
    if (s->refusals < s->client->options.server_count)
        return;
    s->client->response = s->report->response;
    client_exit(s->client, OUTCOME_REFUSED);
}

/* The new series begins at the server that has ended the old one. */
static void note_gap(struct change_stream *s, const char *cause)
{
    s->client->current = s->report->server;
    give_up_series(s, cause);
}

static void note_end(struct change_stream *s)
{
    switch (s->report->end) {
    case WATCH_INTERRUPTED:
    case WATCH_ENDED:
        break;
    case WATCH_UNAVAILABLE:
        s->refusals = 0;
        report_failure(s);
        break;
    case WATCH_REFUSED:
        note_refusal(s);
        break;
    case WATCH_COMPACTED:
        note_gap(s, "the cluster's history does not have the next changes, after a compaction or a restore");
        break;
    case WATCH_SERVER_BEHIND:
        note_server_behind(s);
        break;
    case WATCH_OTHER_HISTORY:
        note_gap(s, "the cluster lacks the archive's last change, so it was rolled back or replaced");
        break;
    }
}

void change_stream_receive(struct change_stream *s)
{
    uint8_t piece[ARCHIVE_PIECE_BYTES];
    const ssize_t size = TEMP_FAILURE_RETRY(read(s->pipe, piece, sizeof piece));

    if (size > 0) {
        s->writer.wall_ms = clock_wall_ms();
        take_piece(s, view_of(piece, (size_t)size));
        return;
    }
    end_watch(s);
    note_end(s);
}

/* Without such files, the uploads of an idle cluster would look like those of one that has
 * ended. */
static bool is_idle_file_due(const struct change_stream *s, uint64_t now_ms)
{
    const bool is_idle = s->has_begun && checkpoint_is_idle(&s->writer.flushed) && !s->writer.has_mark;

    if (!s->closes_idle_files || !is_idle)
        return false;
    return now_ms >= MAX(s->rotate_ms, s->idle_ms) + ARCHIVE_IDLE_FILE_MS;
}

static void tend_file(struct change_stream *s)
{
    struct change_writer *w = &s->writer;
    const uint64_t now_ms = clock_now_ms();

    if (w->has_mark && now_ms >= s->flush_ms) {
        const bool has_changes = w->mark.changes > w->flushed.changes;

        change_writer_flush(w);
        s->flush_ms = now_ms + ARCHIVE_FLUSH_MS;
        if (has_changes && w->err == 0 && s->write_problem.text[0] != '\0') {
            warnx("changes are being written again");
            s->write_problem.text[0] = '\0';
        }
    }
    if (!checkpoint_is_idle(&w->flushed) && now_ms >= s->rotate_ms && change_writer_rotate(w))
        s->rotate_ms = now_ms + s->every_ms;
    if (is_idle_file_due(s, now_ms) && change_writer_rotate_idle(w))
        s->idle_ms = now_ms;
}

static void recover_from_write_error(struct change_stream *s)
{
    struct why message;

    if (s->writer.err == ERR_FORMAT)
        errx(EXIT_REFUSED, "%s", s->writer.why.text);
    why_printf(&message, "%s; retrying", s->writer.why.text);
    archiver_report(&s->write_problem, message.text);
    end_watch(s);
    change_writer_abandon(&s->writer);
    s->watch_ms = clock_now_ms() + ARCHIVE_RETRY_MS;
}

void change_stream_tend(struct change_stream *s)
{
    struct change_writer *w = &s->writer;
    const bool wants_watch = s->child == 0 && clock_now_ms() >= s->watch_ms;

    if (s->must_restart)
        end_watch(s);
    if (wants_watch && !change_writer_is_open(w) && w->err == 0)
        resume_from_directory(s);
    if (change_writer_is_open(w))
        tend_file(s);
    if (w->err != 0)
        recover_from_write_error(s);
    else if (wants_watch)
        start_watch(s);
}

bool change_stream_continues(const struct change_stream *s, const struct period *period)
{
    const struct change_writer *w = &s->writer;

    if (period == NULL || !change_writer_is_open(w))
        return false;
    if (!archive_name_shares_series(&w->catalogue->entries[period->first_base].name, &w->name))
        return false;
    return w->name.first <= period->end.revision;
}

void change_stream_init(struct change_stream *s, struct client *client, struct catalogue *catalogue, uint64_t every_ms)
{
    void *shared = mmap(NULL, sizeof *s->report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    CHECK_ALLOC(shared != MAP_FAILED);
    *s = (struct change_stream){.client = client,
                                .every_ms = every_ms,
                                .pipe = -1,
                                .report = shared,
                                .line.limit = BYTES_NO_LIMIT,
                                .texts.limit = BYTES_NO_LIMIT};
    change_writer_init(&s->writer, catalogue);
}

void change_stream_stop(struct change_stream *s)
{
    end_watch(s);
    if (change_writer_is_open(&s->writer))
        (void)change_writer_rotate(&s->writer);
    if (s->writer.err != 0)
        warnx("%s", s->writer.why.text);
    change_writer_clear(&s->writer);
    bytes_clear(&s->line);
    bytes_clear(&s->texts);
    munmap(s->report, sizeof *s->report);
}
