/* The subcommand backup: downloads a new or a scheduled backup, and verifies it. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/args/consent.h"
#include "ctl/backup/from_archive.h"
#include "ctl/backup/member_progress.h"
#include "ctl/backup/trailer.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/members/backup_search.h"
#include "ctl/rebuild/draft.h"

struct download {
    struct backup_draft draft;
    struct trailer_check check;
};

static void take_piece(void *context, struct view piece)
{
    struct download *d = context;

    trailer_check_add(&d->check, piece);
    backup_draft_append(&d->draft, piece);
}

/* Returns the request that fills *d. */
static struct http_request begin_download(struct download *d, const struct ctl *ctl, const char *target)
{
    backup_draft_open(&d->draft, target);
    trailer_check_init(&d->check);
    return (struct http_request){
        .take = take_piece,
        .context = d,
        .progress = &d->draft.progress,
        .limit_ms = MAX(ctl->client.options.timeout_ms, BACKUP_SILENCE_MIN_MS),
        .wants = ctl->args.lines ? WANTS_LINES : WANTS_JSON,
    };
}

/* Commits the draft if it is whole, and otherwise discards it and returns false. */
static bool end_download(struct download *d, const struct ctl *ctl, const char *target)
{
    const bool is_whole = ctl->args.lines ? trailer_check_ends_lines(&d->check) : trailer_check_ends_dump(&d->check);

    trailer_check_clear(&d->check);
    progress_end(&d->draft.progress);
    if (is_whole)
        backup_draft_commit(&d->draft, target);
    else
        backup_draft_discard(&d->draft);
    return is_whole;
}

[[noreturn]]
static void exit_unsaved(const char *cause, const char *target)
{
    if (backup_goes_to_stdout(target))
        errx(EXIT_NOT_APPLIED, "%s: discard the output", cause);
    errx(EXIT_NOT_APPLIED, "%s: %s is unchanged", cause, target);
}

static void warn_of_missing_users(const struct ctl *ctl, const char *target)
{
    if (ctl->client.response.leaves_out_users)
        warnx("%s contains only keys: to include users, roles and rate limits, take the backup as an administrator and "
              "without -lines",
              backup_goes_to_stdout(target) ? "the backup" : target);
}

static void save_present(struct ctl *ctl, const char *target)
{
    struct client *client = &ctl->client;
    struct download download;
    struct request r = {.http = begin_download(&download, ctl, target)};

    r.http.while_waiting = member_progress_of_backup;
    http_set_path(&r.http, "/backup?stale=%d", ctl->args.stale);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);

    const bool is_saved = end_download(&download, ctl, target);
    if (!is_saved && outcome != OUTCOME_DONE)
        client_exit(client, outcome);
    if (!is_saved)
        exit_unsaved("the backup was truncated or altered in transit", target);
    warn_of_missing_users(ctl, target);
}

/* ---- a scheduled backup ---- */

/* False, after a warning, if it does not arrive whole. */
static bool fetch(struct ctl *ctl, const json_t *backup, const char *target)
{
    const struct http_response *response = &ctl->client.response;
    struct download download;
    struct http_request get = begin_download(&download, ctl, target);

    http_set_path(&get, "/backups/%s", field_text(backup, "name"));
    client_request_member(&ctl->client, backup_search_server(backup), &get);
    http_request_clear(&get);
    if (end_download(&download, ctl, target)) {
        warn_of_missing_users(ctl, target);
        return true;
    }
    warnx("the backup of revision %ld at %s is skipped: %s", field_number(backup, "revision"),
          field_text(backup, "client"),
          response->status == HTTP_OK ? "it is incomplete or corrupt" : response->why.text);
    return false;
}

static void print_fetched(const struct ctl *ctl, const json_t *backup, FILE *out)
{
    bytes_auto_t member = {.limit = BYTES_NO_LIMIT};

    visible_append(&member, view_of_text(field_text(backup, "member")));
    if (ctl->args.json)
        json_dumpf(backup, out, JSON_COMPACT);
    else
        fprintf(out, "saved the backup of %s: revision %ld, %s, by %.*s",
                when_with_zone(field_text(backup, "time")).text, field_number(backup, "revision"),
                output_keys((uint64_t)field_number(backup, "keys")).text, (int)member.size, member.data);
    fputc('\n', out);
}

static int save_scheduled(struct ctl *ctl, const char *target)
{
    bool is_partial = false;
    json_auto_t *backups = backup_search_all(ctl, &is_partial);

    if (json_array_size(backups) == 0) {
        warnx("the members have no such backup: raftctl backup -list shows the available backups");
        return EXIT_UNMET;
    }
    for (size_t i = 0; i < json_array_size(backups); i++) {
        const long revision = field_number(json_array_get(backups, i), "revision");
        const bool is_older = revision < field_number(json_array_get(backups, 0), "revision");

        /* A restore of an older backup than necessary loses writes. */
        if (ctl->args.revision == 0 && (is_partial || is_older))
            consent_object_unless_forced(&ctl->args, PROBLEM_INCOMPLETE,
                                         "the best available backup has revision %ld, but there may be a newer one. "
                                         "Try again",
                                         revision);
        consent_exit_if_objected();
        if (fetch(ctl, json_array_get(backups, i), target)) {
            print_fetched(ctl, json_array_get(backups, i), backup_report_stream(target));
            return EXIT_DONE;
        }
    }
    exit_unsaved("no matching backup could be downloaded completely", target);
}

/* A rename would replace a device, a pipe or a link, where the user meant to write into it. */
static void check_target(const char *target)
{
    struct stat old;

    if (backup_goes_to_stdout(target)) {
        if (isatty(STDOUT_FILENO))
            errx(EXIT_USAGE, "standard output is a terminal: redirect it, or give a file name");
    } else if (lstat(target, &old) == 0 && !S_ISREG(old.st_mode)) {
        errx(EXIT_USAGE, "%s is not a regular file: to write into it, give - and redirect the output", target);
    }
}

int run_backup(struct ctl *ctl)
{
    const char *target = ctl->args.operands[0];

    if (ctl->args.dry_run && (ctl->args.archive == NULL || ctl->args.json))
        errx(EXIT_USAGE, "backup takes -dry-run only with -archive, and without -json");
    if (ctl->args.cluster != 0 && ctl->args.archive == NULL)
        errx(EXIT_USAGE, "backup takes -cluster only with -archive");
    if (ctl->args.keys_only && ctl->args.archive == NULL)
        errx(EXIT_USAGE, "backup takes -keys-only only with -archive; -lines has only keys, too");
    if (!ctl->args.dry_run)
        check_target(target);
    if (ctl->args.archive != NULL)
        return from_archive_save(&ctl->args);
    if (ctl->args.before.when.text[0] != '\0' || ctl->args.revision != 0)
        return save_scheduled(ctl, target);
    save_present(ctl, target);
    return EXIT_DONE;
}
