/* A base backup is an ordinary backup. A child process downloads, verifies and names it. */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/archive/archiver.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "wire/auth/auth_step.h"
#include "wire/reader.h"

static struct path path_of_draft(const struct bases *b)
{
    return path_add(b->catalogue->directory, "/archive.draft");
}

/* ---- the child ---- */

struct download {
    const char *directory;
    struct dump_file *file;
    struct bytes piece;
};

/* The child's exit status if the disk is full. No other failure has it. */
#define EXIT_LACKS_SPACE 28

[[noreturn]]
static void fail_with(int status, const char *cause)
{
    warnx("cannot take a base, and will try again: %s", cause);
    _exit(status);
}

[[noreturn]]
static void fail(const char *cause)
{
    fail_with(EXIT_NOT_APPLIED, cause);
}

static void fail_unless_written(const struct download *d, enum err err)
{
    struct why why;

    if (err == 0)
        return;
    why_printf(&why, "%s: %s", d->directory, err_text(err));
    fail_with(err == ERR_NO_SPACE ? EXIT_LACKS_SPACE : EXIT_NOT_APPLIED, why.text);
}

static void take_piece(void *download, struct view piece)
{
    struct download *d = download;

    bytes_append(&d->piece, piece.data, piece.size);
    if (d->piece.size >= DUMP_FILE_PIECE)
        fail_unless_written(d, dump_file_append(d->file, &d->piece, NULL));
}

/* The reserve keeps a base backup that does not fit from taking the space of the change files. */
static void download(struct download *d, struct client *client)
{
    const struct request get = {
        .http = {.path = "/backup", .take = take_piece, .context = d, .limit_ms = BACKUP_SILENCE_MIN_MS}};

    dump_file_set_reserve(d->file, MIN(ARCHIVE_RESERVE_BYTES, dir_disk_size(d->directory) / ARCHIVE_RESERVE_SHARE));
    fail_unless_written(d, dump_file_create_new(d->file));
    if (client_request(client, &get) != OUTCOME_DONE)
        fail(client->response.why.text);
    fail_unless_written(d, dump_file_append(d->file, &d->piece, NULL));
}

/* Completes *name, which has the series. `watched` is the watch's last point. Unless a key has
 * changed since, the cluster had no later state at that point's time. */
static void verify(const struct download *d, struct archive_point watched, struct archive_name *name)
{
    struct reader *in = dump_file_reader(d->file);
    struct record record;
    bool has_more = dump_read_header(in);

    while (has_more)
        has_more = reader_next(in, &record);
    if (!in->ended)
        fail("the backup was truncated or altered in transit");
    if (in->header.cluster != name->cluster)
        fail("the server belongs to another cluster");
    name->first = in->header.metadata.store_revision;
    name->last = (struct archive_point){in->header.position.index, in->header.metadata.latest_ms};
    if (name->first <= watched.revision)
        name->last.time_ms = MAX(name->last.time_ms, watched.time_ms);
    name->count = in->keys;
    reader_free(in);
}

/* An unchanged store's name repeats while its last change has a time in the future. Only a new
 * name is uploaded. */
static void make_unique(struct catalogue *c, struct archive_name *name)
{
    while (catalogue_find(c, name) != NULL)
        name->last.time_ms++;
}

[[noreturn]]
static void run_child(const struct bases *b, const struct change_stream *s)
{
    struct download d = {.directory = b->catalogue->directory,
                         .file = dump_file_new(path_of_draft(b).text),
                         .piece.limit = BYTES_NO_LIMIT};
    struct archive_name name = {
        .kind = ARCHIVE_BASE, .series_ms = s->writer.name.series_ms, .cluster = s->writer.name.cluster};

    for (unsigned i = 0; i < b->failures % b->client->options.server_count; i++)
        client_next_server(b->client);
    download(&d, b->client);
    verify(&d, (struct archive_point){s->revision, s->time_ms}, &name);
    make_unique(b->catalogue, &name);
    fail_unless_written(&d, dump_file_publish(d.file, archive_name_path(d.directory, &name).text));
    warnx("saved a base of revision %" PRIu64 ", with %s", name.first, output_keys(name.count).text);
    if (b->client->response.leaves_out_users)
        warnx("the base contains only keys: to include users, roles and rate limits, run as an administrator");
    _exit(EXIT_DONE);
}

/* ---- when a base backup is due ---- */

/* Returns 0 if the base backup cannot be read. */
static uint64_t read_users_state(const struct bases *b, const struct archive_name *base)
{
    struct dump_file *file = dump_file_new(archive_name_path(b->catalogue->directory, base).text);
    uint64_t state = 0;

    if (dump_file_open(file, NULL) == 0) {
        struct reader *in = dump_file_reader(file);

        if (dump_read_header(in))
            state = auth_state_of(&in->header.metadata.auth);
        reader_free(in);
    }
    dump_file_free(file);
    return state;
}

static bool is_due_for_users(struct bases *b, const struct change_stream *s, const struct archive_name *base)
{
    if (s->users.after_gap == b->saved_users_state)
        return false;
    if (s->users.after_gap != read_users_state(b, base))
        return true;
    b->saved_users_state = s->users.after_gap;
    return false;
}

static bool has_changes_after(const struct change_stream *s, const struct archive_name *base)
{
    const struct catalogue *c = s->writer.catalogue;

    if (s->writer.flushed.changes > 0 && s->writer.flushed.point.revision > base->last.revision)
        return true;
    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;
        const bool has_changes = name->kind == ARCHIVE_CLOSED && name->count > 0;

        if (has_changes && archive_name_shares_series(name, base) && name->last.revision > base->last.revision)
            return true;
    }
    return false;
}

/* A base backup whose time is far ahead comes from a wrong clock, and must not postpone the next
 * one. */
static bool is_due_by_age(const struct change_stream *s, const struct archive_name *base)
{
    const uint64_t distance_ms = MAX(s->time_ms, base->last.time_ms) - MIN(s->time_ms, base->last.time_ms);

    return distance_ms >= ARCHIVE_BASE_EVERY_MS && has_changes_after(s, base);
}

/* A lifecycle rule must not delete the only uploaded base backup of an unchanged store. Each base
 * backup of the period counts, so a clock that jumps back and forth causes only one. */
static bool is_due_for_refresh(const struct bases *b, const struct change_stream *s, const struct period *newest)
{
    if (b->uploads->program == NULL || clock_now_ms() < b->refresh_ms)
        return false;
    for (size_t i = newest->first_base; i <= newest->last_base; i++) {
        const struct archive_name *name = &b->catalogue->entries[i].name;
        const bool is_from_future = name->last.time_ms > s->time_ms + ARCHIVE_BASE_EVERY_MS;

        if (name->kind != ARCHIVE_BASE || is_from_future)
            continue;
        if (name->last.time_ms + UPLOAD_REFRESH_MS > s->time_ms)
            return false;
    }
    return true;
}

static bool is_due(struct bases *b, const struct change_stream *s, const struct period *newest)
{
    if (!change_stream_continues(s, newest))
        return true;
    if (clock_now_ms() < b->pause.due_ms)
        return false;
    if (uploads_need_base(b->uploads) || is_due_for_refresh(b, s, newest))
        return true;

    const struct archive_name *base = &b->catalogue->entries[newest->last_base].name;
    return is_due_by_age(s, base) || is_due_for_users(b, s, base);
}

/* ---- the parent ---- */

void bases_init(struct bases *b, struct client *client, struct catalogue *catalogue, const struct uploads *uploads)
{
    *b = (struct bases){.client = client, .catalogue = catalogue, .uploads = uploads};
    (void)file_remove(path_of_draft(b).text);
}

static void note_failure(struct bases *b)
{
    (void)file_remove(path_of_draft(b).text);
    b->failures++;
    backoff_extend(&b->retry, ARCHIVE_BASE_RETRY_MAX_MS);
}

/* While steps keep being lost, or the clock keeps jumping, the pause doubles, or the base backups
 * would fill the disk. */
static void extend_pause(struct bases *b)
{
    const bool was_quiet = clock_now_ms() > b->pause.due_ms + ARCHIVE_BASE_PAUSE_MAX_MS;

    if (was_quiet)
        b->pause.delay_ms = 0;
    backoff_extend(&b->pause, ARCHIVE_BASE_PAUSE_MAX_MS);
}

bool bases_collect(struct bases *b)
{
    int status = 0;

    if (b->child == 0 || waitpid(b->child, &status, WNOHANG) == 0)
        return false;
    b->child = 0;
    b->lacks_space = job_exit_status(status) == EXIT_LACKS_SPACE;
    if (job_exit_status(status) != EXIT_DONE) {
        note_failure(b);
        return false;
    }
    b->failures = 0;
    b->retry = (struct backoff){.due_ms = clock_now_ms() + ARCHIVE_RETRY_MS};
    b->refresh_ms = clock_now_ms() + ARCHIVE_BASE_EVERY_MS;
    b->saved_users_state = b->pending_users_state;
    if (b->is_further_base)
        extend_pause(b);
    return true;
}

void bases_tend(struct bases *b, const struct change_stream *s, const struct period *newest)
{
    const bool knows_cluster_time = s->has_begun && s->time_ms != 0;

    if (b->child != 0 || !knows_cluster_time || clock_now_ms() < b->retry.due_ms)
        return;
    if (!is_due(b, s, newest))
        return;
    b->pending_users_state = s->users.after_gap;
    b->is_further_base = change_stream_continues(s, newest);

    const pid_t child = job_fork();
    if (child == 0)
        run_child(b, s);
    if (child > 0) {
        b->child = child;
        return;
    }
    warn("cannot start a process to take a base; retrying");
    note_failure(b);
}

void bases_stop(struct bases *b)
{
    job_stop_child(b->child);
    b->child = 0;
    (void)file_remove(path_of_draft(b).text);
}
