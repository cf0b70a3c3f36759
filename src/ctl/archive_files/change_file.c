#include "ctl/archive_files/change_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/err.h"
#include "base/timestamp.h"
#include "wire/jsonl/json_line.h"
#include "wire/limits.h"

#define SUM_FORMAT "%016" PRIx64 "\"}\n"
#define SUM_SIZE   (16 + sizeof "\"}\n" - 1) /* the end of a checkpoint, from its digits on */

bool change_file_is_change(struct view line)
{
    return view_starts_with(line, view_of_text("{\"key\":"));
}

/* ---- writing ---- */

/* Ends the line that begins at the offset `begin` of *out. */
static uint64_t append_sum(struct bytes *out, size_t begin, struct checksum_stream *sum)
{
    bytes_append_text(out, ",\"xxh3\":\"");
    checksum_stream_add(sum, out->data + begin, out->size - begin);

    const uint64_t value = checksum_stream_value(sum);
    bytes_printf(out, SUM_FORMAT, value);
    checksum_stream_reset(sum, value);
    return value;
}

uint64_t change_file_append_header(struct bytes *out, struct checksum_stream *sum, const struct archive_name *name)
{
    const size_t begin = out->size;

    checksum_stream_reset(sum, 0);
    bytes_printf(out, "{\"raftd_archive\":%d,\"cluster\":%" PRIu64 ",\"revision\":%" PRIu64, ARCHIVE_FORMAT,
                 name->cluster, name->first);
    return append_sum(out, begin, sum);
}

uint64_t change_file_append_checkpoint(struct bytes *out, struct checksum_stream *sum, const struct checkpoint *c)
{
    const size_t begin = out->size;

    bytes_printf(out, "{\"revision\":%" PRIu64 ",\"time\":\"%s\"", c->point.revision,
                 timestamp_of(c->point.time_ms).text);
    if (c->recorded_ms != 0)
        bytes_printf(out, ",\"recorded\":\"%s\"", timestamp_of(c->recorded_ms).text);
    if (c->auth_state != 0)
        bytes_printf(out, ",\"auth_state\":%" PRIu64, c->auth_state);
    if (c->step.text.size > 0)
        bytes_printf(out, ",\"%s\":\"%.*s\"", c->step.is_continued ? "auth_more" : "auth_change",
                     (int)c->step.text.size, (const char *)c->step.text.data);
    return append_sum(out, begin, sum);
}

/* ---- reading ---- */

static size_t read_piece(struct reader *r, void *out, size_t size)
{
    const struct change_file *f = r->context;
    const ssize_t got = TEMP_FAILURE_RETRY(pread(f->fd, out, size, (off_t)r->received));

    if (got >= 0)
        return (size_t)got;
    (void)reader_fail(r, ERR_IO, strerror(errno));
    return 0;
}

void change_file_init(struct change_file *f, int fd, const struct archive_name *name)
{
    *f = (struct change_file){
        .fd = fd, .name = *name, .in = reader_new(read_piece, f, 0), .sum = checksum_stream_new(0)};
}

void change_file_clear(struct change_file *f)
{
    reader_free(f->in);
    checksum_stream_free(f->sum);
}

static bool fail(struct change_file *f, const char *fault)
{
    return reader_fail(f->in, ERR_CORRUPT, fault);
}

/* Takes the next line with its newline. */
static bool take_line(struct change_file *f, struct view *line)
{
    struct reader *in = f->in;
    size_t searched = 0;

    in->line++;
    while (reader_has(in, searched + 1)) {
        const uint8_t *newline = memchr(in->rest.data + searched, '\n', in->rest.size - searched);

        if (newline != NULL) {
            *line = reader_take(in, (size_t)(newline - in->rest.data) + 1);
            return true;
        }
        searched = in->rest.size;
        if (searched > JSON_LINE_MAX_BYTES)
            return fail(f, "the line is too long");
    }
    return false;
}

enum { FORMAT, CLUSTER, REVISION, TIME, RECORDED, AUTH_STATE, AUTH_CHANGE, AUTH_MORE, FIELDS };
static const char *const field_names[FIELDS] = {"raftd_archive", "cluster",    "revision",    "time",
                                                "recorded",      "auth_state", "auth_change", "auth_more"};

static bool check_sum(struct change_file *f, struct view line, uint64_t *sum)
{
    char expected[SUM_SIZE + 1];

    if (line.size < SUM_SIZE)
        return false;
    checksum_stream_add(f->sum, line.data, line.size - SUM_SIZE);
    *sum = checksum_stream_value(f->sum);
    checksum_stream_reset(f->sum, *sum);
    snprintf(expected, sizeof expected, SUM_FORMAT, *sum);
    return memcmp(line.data + line.size - SUM_SIZE, expected, SUM_SIZE) == 0;
}

static bool check_header(struct change_file *f, const struct json_line_field *fields, uint64_t revision)
{
    uint64_t format = 0;
    uint64_t cluster = 0;

    if (!json_line_number(&fields[FORMAT], &format))
        return fail(f, "it does not begin with the header of a change file");
    if (format != ARCHIVE_FORMAT)
        return reader_fail(f->in, ERR_FORMAT, "this version of raftctl does not support its format");
    (void)json_line_number(&fields[CLUSTER], &cluster);
    if (cluster != f->name.cluster || revision != f->name.first)
        return fail(f, "its header does not match its name");
    return true;
}

static void take_users(const struct change_file *f, const struct json_line_field *fields, struct checkpoint *next)
{
    (void)json_line_number(&fields[AUTH_STATE], &next->auth_state);
    next->step.is_continued = fields[AUTH_MORE].kind == LINE_STRING;
    next->step.text = fields[next->step.is_continued ? AUTH_MORE : AUTH_CHANGE].text;
    next->follows_step = f->verified.follows_step || next->step.text.size > 0;
}

static bool take_checkpoint(struct change_file *f, struct view line)
{
    struct json_line_field fields[FIELDS] = {{.kind = LINE_ABSENT}};
    struct json_line json = {
        .names = field_names, .fields = fields, .count = FIELDS, .known = FIELDS, .texts = f->texts};
    struct checkpoint next = {.changes = f->changes, .end = f->in->offset};
    const bool is_header = f->verified.end == 0;

    if (line.size > sizeof f->texts || !check_sum(f, line, &next.sum))
        return fail(f, "the checksum does not match the preceding lines");
    if (!json_line_parse(&json, view_of(line.data, line.size - 1)))
        return fail(f, "the checkpoint is not a JSON object");
    if (!json_line_number(&fields[REVISION], &next.point.revision))
        return fail(f, "the checkpoint has no revision");
    if (next.point.revision < f->verified.point.revision)
        return fail(f, "the checkpoints are out of order");
    if (is_header && !check_header(f, fields, next.point.revision))
        return false;
    if (!is_header && timestamp_parse(fields[TIME].text, &next.point.time_ms, NULL) != 0)
        return fail(f, "the checkpoint has no time");
    if (fields[RECORDED].kind == LINE_STRING)
        (void)timestamp_parse(fields[RECORDED].text, &next.recorded_ms, NULL);
    take_users(f, fields, &next);
    f->verified = next;
    return true;
}

enum change_file_item change_file_next(struct change_file *f, struct view *line)
{
    if (!take_line(f, line))
        return ITEM_NONE;
    if (!change_file_is_change(*line))
        return take_checkpoint(f, *line) ? ITEM_CHECKPOINT : ITEM_NONE;
    checksum_stream_add(f->sum, line->data, line->size);
    f->changes++;
    return ITEM_CHANGE;
}

void change_file_verify(struct change_file *f)
{
    struct view line;
    enum change_file_item item = ITEM_CHANGE;

    while (item != ITEM_NONE)
        item = change_file_next(f, &line);
}

bool change_file_continues_after_corruption(struct change_file *f)
{
    struct view line;

    f->in->err = 0;
    while (take_line(f, &line)) {
        if (view_starts_with(line, view_of_text("{\"revision\":")))
            return true;
    }
    return false;
}
