/* The subcommand backup: downloads a new or a scheduled backup, and verifies it. */
#include <endian.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/checksum.h"
#include "ctl/archive/from_archive.h"
#include "ctl/backup/draft.h"
#include "ctl/backup/scheduled.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/spool.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "wire/dump.h"
#include "wire/reader.h"

/* A dump ends with the checksum of all bytes before it (wire/dump.h). No more is read of it, so
 * that the format of a later release is saved, too. */
static bool is_whole_dump(struct view dump)
{
    uint64_t stated = 0;

    if (dump.size < DUMP_BYTES_MIN)
        return false;
    const size_t summed_size = dump.size - sizeof stated;
    memcpy(&stated, dump.data + summed_size, sizeof stated);
    return le64toh(stated) == checksum(dump.data, summed_size, 0);
}

static bool are_whole_lines(struct view lines)
{
    struct reader *backup = reader_of_view(lines);
    struct record record;
    bool has_more = reader_begin_backup(backup);

    while (has_more)
        has_more = reader_next(backup, &record);
    const bool is_whole = backup->err == 0 && backup->in_lines;
    reader_free(backup);
    return is_whole;
}

static bool draft_is_whole(const struct backup_draft *draft, const struct arguments *args)
{
    struct spool written;

    spool_open_file(&written, draft->path);
    const bool is_whole = args->lines ? are_whole_lines(written.content) : is_whole_dump(written.content);
    spool_close(&written);
    return is_whole;
}

/* A rename would replace a device, a pipe or a link, where the user meant to write into it. */
static bool may_be_replaced(const char *target)
{
    struct stat old;

    if (strcmp(target, "-") == 0)
        return false;
    return lstat(target, &old) != 0 || S_ISREG(old.st_mode);
}

static struct http_request request_into(struct backup_draft *draft, const struct ctl *ctl)
{
    return (struct http_request){
        .take = backup_draft_append,
        .context = draft,
        .progress = &draft->progress,
        .limit_ms = MAX(ctl->client.options.timeout_ms, BACKUP_SILENCE_MIN_MS),
        .wants = ctl->args.lines ? WANTS_LINES : WANTS_JSON,
    };
}

static void warn_of_missing_users(const struct ctl *ctl, const char *target)
{
    if (ctl->client.response.leaves_out_users)
        warnx("%s contains only keys: to include users, roles and rate limits, take the backup as an administrator and "
              "without -lines",
              target);
}

static void save_present(struct ctl *ctl, const char *target)
{
    struct client *client = &ctl->client;
    struct backup_draft draft;

    backup_draft_open(&draft, target);
    struct request r = {.http = request_into(&draft, ctl)};
    http_set_path(&r.http, "/backup?stale=%d", ctl->args.stale);
    enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    progress_end(&draft.progress);
    if (outcome != OUTCOME_DONE) {
        backup_draft_discard(&draft);
        client_exit(client, outcome);
    }
    if (!draft_is_whole(&draft, &ctl->args)) {
        backup_draft_discard(&draft);
        errx(EXIT_NOT_APPLIED, "the backup was truncated or altered in transit: %s is unchanged", target);
    }
    backup_draft_commit(&draft, target);
    warn_of_missing_users(ctl, target);
}

/* ---- a scheduled backup ---- */

/* False, after a warning, if it does not arrive whole. */
static bool fetch(struct ctl *ctl, const json_t *backup, const char *target)
{
    const struct http_response *response = &ctl->client.response;
    struct backup_draft draft;

    backup_draft_open(&draft, target);
    struct http_request get = request_into(&draft, ctl);
    http_set_path(&get, "/backups/%s", field_text(backup, "name"));
    client_request_member(&ctl->client, scheduled_server(backup), &get);
    http_request_clear(&get);
    progress_end(&draft.progress);
    if (response->status == HTTP_OK && draft_is_whole(&draft, &ctl->args)) {
        backup_draft_commit(&draft, target);
        warn_of_missing_users(ctl, target);
        return true;
    }
    backup_draft_discard(&draft);
    warnx("the backup of revision %ld at %s is skipped: %s", field_number(backup, "revision"),
          field_text(backup, "client"),
          response->status == HTTP_OK ? "it is incomplete or corrupt" : response->why.text);
    return false;
}

static void print_fetched(const struct ctl *ctl, const json_t *backup)
{
    if (ctl->args.json) {
        json_dumpf(backup, stdout, JSON_COMPACT);
    } else {
        printf("saved the backup of %s: revision %ld, %s, by ", when_with_zone(field_text(backup, "time")).text,
               field_number(backup, "revision"), output_keys((uint64_t)field_number(backup, "keys")).text);
        visible_print_text(field_text(backup, "member"));
    }
    putchar('\n');
}

static int save_scheduled(struct ctl *ctl, const char *target)
{
    json_auto_t *backups = scheduled_find(ctl);

    if (json_array_size(backups) == 0) {
        warnx("the members have no such backup: raftctl backup -list shows the available backups");
        return EXIT_UNMET;
    }
    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (fetch(ctl, json_array_get(backups, i), target)) {
            print_fetched(ctl, json_array_get(backups, i));
            return EXIT_DONE;
        }
    }
    warnx("no matching backup could be downloaded completely: %s is unchanged", target);
    return EXIT_NOT_APPLIED;
}

int run_backup(struct ctl *ctl)
{
    const char *target = ctl->args.operands[0];

    if (!may_be_replaced(target))
        errx(EXIT_USAGE, "%s is not a regular file", target);
    if (ctl->args.archive != NULL)
        return from_archive_save(&ctl->args, target);
    if (ctl->args.before_when.text[0] != '\0' || ctl->args.revision != 0)
        return save_scheduled(ctl, target);
    save_present(ctl, target);
    return EXIT_DONE;
}
