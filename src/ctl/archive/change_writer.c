#include "ctl/archive/change_writer.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/limits.h"
#include "store/disk/file.h"
#include "wire/metadata.h"

void change_writer_init(struct change_writer *w, struct catalogue *catalogue)
{
    *w = (struct change_writer){
        .catalogue = catalogue, .fd = -1, .sum = checksum_stream_new(0), .pending.limit = BYTES_NO_LIMIT};
}

void change_writer_clear(struct change_writer *w)
{
    change_writer_abandon(w);
    checksum_stream_free(w->sum);
    bytes_clear(&w->pending);
}

/* ---- the file ---- */

static struct path path_of(const struct change_writer *w)
{
    return archive_name_path(w->catalogue->directory, &w->name);
}

/* `err` is the result of an operation that has just set errno. The message names the directory,
 * so that it stays the same while the cause does. */
static void note_result(struct change_writer *w, enum err err, const char *what)
{
    if (err != 0)
        w->err = file_explain(&w->why, err, what, w->catalogue->directory);
}

static void write_at(struct change_writer *w, uint64_t offset, struct view data)
{
    if (w->err == 0)
        note_result(w, file_write(w->fd, offset, data.data, data.size), "write changes to");
}

static void sync_file(struct change_writer *w)
{
    if (w->err == 0)
        note_result(w, file_result(fdatasync(w->fd)), "write changes to");
}

static void cut_after_checkpoint(struct change_writer *w)
{
    if (w->err == 0)
        note_result(w, file_result(ftruncate(w->fd, (off_t)w->flushed.end)), "truncate a change file in");
    checksum_stream_reset(w->sum, w->flushed.sum);
    w->spilled = 0;
}

/* Sets w->flushed, which stays all zeros if the file has no valid header, or cannot be read. */
static void find_last_checkpoint(struct change_writer *w)
{
    struct change_file file;

    change_file_init(&file, w->fd, &w->name);
    change_file_verify(&file);
    if (file.in->err == 0 || file.in->err == ERR_CORRUPT)
        w->flushed = file.verified;
    else
        w->err = why_set(&w->why, file.in->err, "%s, %s", path_of(w).text, file.in->why.text);
    change_file_clear(&file);
}

static void write_header(struct change_writer *w)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};
    const uint64_t sum = change_file_append_header(&line, w->sum, &w->name);

    write_at(w, 0, bytes_view(&line));
    if (w->err == 0)
        w->flushed = (struct checkpoint){.point.revision = w->name.first, .end = line.size, .sum = sum};
}

static uint64_t find_closed_ms(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;

    for (size_t i = c->count; i-- > 0;) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_CLOSED && name->count > 0 && archive_name_shares_series(name, &w->name))
            return name->last.time_ms;
    }
    return 0;
}

void change_writer_open(struct change_writer *w, const struct archive_name *name)
{
    CHECK(!change_writer_is_open(w));
    CHECK(name->kind == ARCHIVE_OPEN);
    if (w->err != 0)
        return;
    w->name = *name;
    w->closed_ms = find_closed_ms(w);
    w->flushed = (struct checkpoint){};
    w->before_idle = (struct checkpoint){};
    w->fd = open(path_of(w).text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    note_result(w, file_result(w->fd), "write changes to");
    if (w->err != 0)
        return;

    find_last_checkpoint(w);
    cut_after_checkpoint(w);
    if (w->flushed.end == 0)
        write_header(w);
    sync_file(w);
    if (w->err == 0)
        note_result(w, dir_sync(w->catalogue->directory), "flush");
    w->changes += w->flushed.changes;
}

/* ---- changes ---- */

/* Writes the first `size` bytes of w->pending. */
static void spill(struct change_writer *w, size_t size)
{
    if (size == 0)
        return;
    write_at(w, w->flushed.end + w->spilled, view_of(w->pending.data, size));
    checksum_stream_add(w->sum, w->pending.data, size);
    w->spilled += size;
    bytes_consume(&w->pending, size);
}

void change_writer_add(struct change_writer *w, struct view text)
{
    CHECK(text.size > 0);
    if (w->err != 0)
        return;
    CHECK(change_writer_is_open(w));
    bytes_append(&w->pending, text.data, text.size);
    if (text.data[text.size - 1] == '\n')
        w->changes++;
    if (w->pending.size >= ARCHIVE_PENDING_BYTES)
        change_writer_flush(w);
    if (w->pending.size >= ARCHIVE_PENDING_BYTES)
        spill(w, w->pending.size);
}

static bool is_set_back(const struct change_writer *w, uint64_t time_ms)
{
    const uint64_t last_ms = w->has_mark ? w->mark.point.time_ms : w->flushed.point.time_ms;

    return time_ms != 0 && time_ms + METADATA_DISORDER_MS < MAX(last_ms, w->closed_ms);
}

/* `c` has its point, and the fields of the users. */
static void set_mark(struct change_writer *w, struct checkpoint c)
{
    const bool needs_own_file = is_set_back(w, c.point.time_ms);

    if (needs_own_file)
        (void)change_writer_rotate(w);
    w->mark = c;
    w->mark.changes = w->changes;
    w->mark.end = w->pending.size;
    if (w->wall_ms != 0 && c.point.time_ms > w->wall_ms + REBUILD_CLOCK_SKEW_MS)
        w->mark.recorded_ms = w->wall_ms;
    w->has_mark = true;
    if (needs_own_file)
        (void)change_writer_rotate(w);
}

void change_writer_mark(struct change_writer *w, struct archive_point point)
{
    set_mark(w, (struct checkpoint){.point = point, .auth_state = w->auth_state});
}

/* The revision follows the last part, so after a crash the watch sends the whole step again. */
void change_writer_add_step(struct change_writer *w, struct archive_point point, struct view step)
{
    struct checkpoint part = {.point = {point.revision - 1, point.time_ms}};

    while (step.size > 0 && w->err == 0) {
        part.step.text = view_of(step.data, MIN(step.size, CHECKPOINT_STEP_MAX));
        step = view_of(step.data + part.step.text.size, step.size - part.step.text.size);
        if (step.size == 0) {
            part.point = point;
            part.auth_state = w->auth_state;
        }
        set_mark(w, part);
        change_writer_flush(w);
        part.step.is_continued = true;
    }
}

/* Returns the checkpoint for w->mark, which it writes after `previous` and the spilled bytes. */
static struct checkpoint write_checkpoint(struct change_writer *w, struct checkpoint previous)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};
    struct checkpoint next = w->mark;

    next.follows_step = previous.follows_step || next.step.text.size > 0;
    next.sum = change_file_append_checkpoint(&line, w->sum, &next);
    next.end = previous.end + w->spilled + line.size;
    write_at(w, previous.end + w->spilled, bytes_view(&line));
    return next;
}

/* The new line replaces the previous one, unless it is shorter, or says something else about the
 * users. It is not flushed, because its loss loses no change. */
static void write_idle_checkpoint(struct change_writer *w)
{
    const bool is_shorter = w->flushed.recorded_ms != 0 && w->mark.recorded_ms == 0;

    if (w->before_idle.end == 0 || is_shorter || w->flushed.auth_state != w->mark.auth_state)
        w->before_idle = w->flushed;
    checksum_stream_reset(w->sum, w->before_idle.sum);

    const struct checkpoint next = write_checkpoint(w, w->before_idle);
    CHECK(next.end >= w->flushed.end);
    if (w->err == 0)
        w->flushed = next;
}

static void write_changes(struct change_writer *w)
{
    spill(w, w->mark.end);

    const struct checkpoint next = write_checkpoint(w, w->flushed);
    sync_file(w);
    if (w->err != 0)
        return;
    w->flushed = next;
    w->before_idle = (struct checkpoint){};
    w->spilled = 0;
}

void change_writer_flush(struct change_writer *w)
{
    if (w->err != 0 || !w->has_mark)
        return;
    CHECK(w->mark.point.revision >= w->flushed.point.revision);
    w->has_mark = false;
    if (w->mark.changes == w->flushed.changes && w->mark.step.text.size == 0)
        write_idle_checkpoint(w);
    else
        write_changes(w);
}

void change_writer_discard_partial(struct change_writer *w)
{
    change_writer_flush(w);
    bytes_reset(&w->pending);
    w->changes = w->flushed.changes;
    if (w->spilled > 0)
        cut_after_checkpoint(w);
}

void change_writer_update_catalogue(const struct change_writer *w)
{
    if (!change_writer_is_open(w))
        return;
    if (catalogue_find(w->catalogue, &w->name) == NULL)
        catalogue_add(w->catalogue, &w->name);
    catalogue_find(w->catalogue, &w->name)->reach = w->flushed.point;
}

/* ---- closing ---- */

/* A rename needs no free space, and the last checkpoint already serves as the trailer. */
static void close_file(struct change_writer *w)
{
    struct archive_name closed = w->name;

    CHECK(w->spilled == 0);
    closed.kind = ARCHIVE_CLOSED;
    closed.last = w->flushed.point;
    closed.count = w->flushed.changes;
    sync_file(w);
    if (w->err != 0)
        return;

    const struct path target = archive_name_path(w->catalogue->directory, &closed);
    note_result(w, file_result(rename(path_of(w).text, target.text)), "rename a change file in");
    if (w->err != 0)
        return;
    close(w->fd);
    w->fd = -1;
    w->changes -= closed.count;
    note_result(w, dir_sync(w->catalogue->directory), "flush");
    catalogue_remove(w->catalogue, &w->name);
    catalogue_add(w->catalogue, &closed);
}

static void begin_next_file(struct change_writer *w)
{
    struct archive_name next = w->name;

    close_file(w);
    if (w->err != 0)
        return;
    next.first = w->flushed.point.revision;
    next.last.revision = next.first;
    change_writer_open(w, &next);
}

bool change_writer_rotate(struct change_writer *w)
{
    change_writer_flush(w);
    if (w->err != 0 || checkpoint_is_idle(&w->flushed) || w->spilled > 0)
        return false;
    begin_next_file(w);
    return true;
}

bool change_writer_rotate_idle(struct change_writer *w)
{
    change_writer_flush(w);
    if (w->err != 0 || !checkpoint_is_idle(&w->flushed) || w->spilled > 0)
        return false;
    if (w->flushed.point.time_ms == 0)
        return false;
    begin_next_file(w);
    return true;
}

void change_writer_end_series(struct change_writer *w)
{
    change_writer_discard_partial(w);
    if (w->err != 0)
        return;

    const bool has_only_header = w->flushed.changes == 0 && w->flushed.point.time_ms == 0;
    if (!has_only_header) {
        close_file(w);
        return;
    }
    (void)file_remove(path_of(w).text);
    catalogue_remove(w->catalogue, &w->name);
    change_writer_abandon(w);
}

/* After a failed flush, the page cache can have lines that the disk lacks, so they are removed. */
void change_writer_abandon(struct change_writer *w)
{
    w->err = 0;
    if (change_writer_is_open(w)) {
        if (w->flushed.end != 0)
            cut_after_checkpoint(w);
        close(w->fd);
    }
    w->err = 0;
    w->fd = -1;
    w->spilled = 0;
    w->changes = 0;
    w->has_mark = false;
    bytes_reset(&w->pending);
}
