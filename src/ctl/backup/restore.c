/* The subcommand restore: it checks a backup, shows what that will replace, and sends it. */
#include <err.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/options.h"
#include "ctl/args/confirm.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/spool.h"
#include "ctl/limits.h"
#include "wire/pairs.h"
#include "wire/reader.h"

/* A backup, or the store that it is to replace. */
struct content {
    uint64_t cluster; /* 0: a backup from another tool does not name it */
    uint64_t keys;
};

static bool begins_with_pair(struct spool *file)
{
    struct reader *lines = spool_reader(file);
    struct record pair;
    const bool has_pair = pairs_read_bulk(lines, OPTIONS_VALUE_SIZE_MAX, &pair);

    reader_free(lines);
    return has_pair;
}

static struct content check_backup(struct spool *file)
{
    struct progress progress = {.label = "checking", .unit = PROGRESS_BYTES};
    struct record record;

    if (begins_with_pair(file))
        errx(EXIT_REFUSED, "%s is no backup, but has keys: raftctl import writes them", file->name);
    struct reader *backup = spool_reader(file);
    if (reader_begin_backup(backup))
        while (reader_next(backup, &record))
            progress_note(&progress, (struct progress_count){backup->offset, file->content.size});
    progress_note(&progress, (struct progress_count){backup->offset, file->content.size});
    progress_end(&progress);
    if (backup->err != 0)
        errx(EXIT_REFUSED, "nothing was changed: %s, %s", file->name, backup->fault.text);

    const struct content content = {.cluster = backup->header.cluster, .keys = backup->keys};
    reader_free(backup);
    return content;
}

static struct content ask_for_present(struct client *client)
{
    client_ask_or_exit(client, &(struct request){.http.path = "/status"});
    json_auto_t *status = fields_parse(&client->body);
    const struct content present = {.cluster = (uint64_t)field_number(status, "cluster"),
                                    .keys = (uint64_t)field_number(status, "keys")};

    if (present.cluster == 0)
        errx(EXIT_NOT_APPLIED, "%s is in no cluster yet", client->options.servers[client->current]);
    return present;
}

static void print_plan(const struct arguments *args, struct content backup, struct content present)
{
    if (args->json) {
        printf("{\"cluster\":%" PRIu64 ",\"keys\":%" PRIu64 ",\"backup\":{\"cluster\":%" PRIu64 ",\"keys\":%" PRIu64
               "}}\n",
               present.cluster, present.keys, backup.cluster, backup.keys);
        return;
    }
    printf("Cluster %" PRIu64 " has %s. A restore replaces all by the backup's %s.\n", present.cluster,
           output_keys(present.keys).text, output_keys(backup.keys).text);
    if (backup.cluster != 0 && backup.cluster != present.cluster)
        printf("The backup is of another cluster, %" PRIu64 ".\n", backup.cluster);
    puts("It also ends the history, so it cannot be undone.");
}

/* The id binds the restore to the cluster that was shown, whichever server gets it. */
static void send_backup(struct client *client, const struct spool *file, uint64_t cluster)
{
    struct progress progress = {.label = "sending", .unit = PROGRESS_BYTES};
    struct request r = {
        .http = {.method = "PUT", .path = "/backup", .body = file->content, .progress = &progress},
        .at_most_once = true,
        .answer_ms = RESTORE_ANSWER_MIN_MS + file->content.size / RESTORE_SLOWEST_BYTES_A_MS,
    };

    http_set_if_match(&r.http, cluster);
    const enum outcome outcome = client_ask(client, &r);
    progress_end(&progress);
    if (outcome == OUTCOME_UNKNOWN)
        errx(EXIT_UNKNOWN, "the outcome is unknown: %s; after a restore, raftctl info shows a history that begins then",
             client->answer.why.text);
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);
}

int run_restore(struct ctl *ctl)
{
    struct spool file;

    spool_open_file(&file, ctl->args.operands[0]);
    const struct content backup = check_backup(&file);
    spool_map(&file);
    const struct content present = ask_for_present(&ctl->client);
    print_plan(&ctl->args, backup, present);
    confirm_or_exit(&ctl->args, "Restore");
    send_backup(&ctl->client, &file, present.cluster);
    spool_close(&file);
    if (ctl->args.json)
        output_write(&ctl->client.body);
    else
        printf("Restored %s.\n", output_keys(backup.keys).text);
    return EXIT_DONE;
}
