/* Imports JSON Lines. It checks the whole file with the members' own reader, and then with a dry
 * run on the leader, so a problem in the last line writes nothing. Then it sends the file in parts,
 * and a change of leader costs one. */
#include <err.h>
#include <inttypes.h>

#include "ctl/args/consent.h"
#include "ctl/import/import.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/progress.h"
#include "ctl/io/spool.h"
#include "ctl/key_sets/syntax.h"
#include "ctl/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/reader.h"

struct part {
    struct view text;
    uint64_t lines_before; /* in the file */
};

static bool read_pair(struct reader *lines, struct record *out)
{
    return jsonl_read_bulk(lines, OPTIONS_VALUE_SIZE_MAX, out);
}

static bool is_backup(struct spool *file)
{
    struct reader *backup = spool_reader(file);
    const bool has_header = reader_begin_backup(backup);

    reader_free(backup);
    return has_header;
}

/* Returns the number of keys. */
static uint64_t check_file(const struct arguments *args, struct spool *file)
{
    struct progress progress = {.label = "checking", .unit = PROGRESS_BYTES};

    if (is_backup(file))
        errx(EXIT_REFUSED, "%s is a backup: use raftctl restore to replace all keys with its contents", file->name);
    struct reader *lines = spool_reader(file);
    for (struct record pair; read_pair(lines, &pair);) {
        syntax_object_to_fault(args, &pair);
        progress_update(&progress, (struct progress_count){lines->offset, file->content.size});
    }
    progress_update(&progress, (struct progress_count){lines->offset, file->content.size});
    progress_end(&progress);
    if (lines->err != 0 && lines->count == 0)
        warnx("import expects JSON Lines, unless you add -prefix PREFIX and -format " IMPORT_FORMATS);
    if (lines->err != 0)
        errx(EXIT_REFUSED, "nothing was written: %s, %s", file->name, lines->why.text);
    if (lines->count == 0)
        errx(EXIT_UNMET, "%s has no keys", file->name);

    const uint64_t count = lines->count;
    reader_free(lines);
    return count;
}

/* The caller knows that another key follows. */
static struct part take_part(struct reader *lines, struct view content)
{
    const uint64_t begin = lines->offset;
    struct part part = {.lines_before = lines->line};
    bool has_more = true;

    while (has_more && lines->offset - begin < IMPORT_PART_BYTES)
        has_more = read_pair(lines, &(struct record){});
    part.text = view_of(content.data + begin, (size_t)(lines->offset - begin));
    return part;
}

enum pass { PASS_DRY_RUN, PASS_WRITE };

[[noreturn]]
static void exit_in_part(struct client *client, enum outcome outcome, const struct spool *file, const struct part *part,
                         enum pass pass)
{
    const uint64_t written = part->lines_before + client->response.lines_written;
    const struct why cause = client->response.why;

    why_printf(&client->response.why, "%s, from line %" PRIu64 " on: %s", file->name, written + 1, cause.text);
    if (pass == PASS_DRY_RUN)
        warnx("nothing was written");
    else if (written > 0)
        warnx("the import is incomplete: the lines up to %" PRIu64 " are written", written);
    client_exit(client, outcome);
}

static void send_file(struct client *client, const struct spool *file, uint64_t count, enum pass pass)
{
    struct progress progress = {.label = pass == PASS_WRITE ? "importing" : "dry run", .unit = PROGRESS_KEYS};
    struct reader *lines = reader_of_view(file->content);
    bytes_auto_t growth = {.limit = BYTES_NO_LIMIT};

    progress_update(&progress, (struct progress_count){0, count});
    while (lines->count < count) {
        const struct part part = take_part(lines, file->content);
        const struct request r = {
            .http = {.method = "POST", .path = "/db/", .body = part.text, .body_type = "application/x-ndjson"},
            .is_repeatable_write = true,
            .is_part = true,
            .response_ms = IMPORT_PART_RESPONSE_MS,
        };

        if (lines->err != 0 || part.text.size == 0) {
            progress_end(&progress);
            errx(EXIT_LOCAL_ERROR, "%s has changed during the import", file->name);
        }
        const enum outcome outcome =
            pass == PASS_WRITE ? client_request(client, &r) : client_predict(client, &r, &growth);
        if (outcome != OUTCOME_DONE) {
            progress_end(&progress);
            exit_in_part(client, outcome, file, &part, pass);
        }
        progress_update(&progress, (struct progress_count){lines->count, count});
    }
    progress_end(&progress);
    reader_free(lines);
}

uint64_t import_lines(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct spool file;

    spool_open_file(&file, args->operands[0]);
    const uint64_t count = check_file(args, &file);
    consent_exit_if_objected();
    spool_map_file(&file);
    if (args->dry_run ? client_can_predict_or_warn(&ctl->client) : client_can_predict(&ctl->client))
        send_file(&ctl->client, &file, count, PASS_DRY_RUN);
    if (!args->dry_run)
        send_file(&ctl->client, &file, count, PASS_WRITE);
    spool_close(&file);
    return count;
}
