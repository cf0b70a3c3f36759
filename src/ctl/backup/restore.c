/* The subcommand restore: it checks a backup, shows what that will replace, and sends it, or the
 * part of it that differs from the keys of a prefix. */
#include <err.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>

#include "ctl/args/confirm.h"
#include "ctl/args/operand.h"
#include "ctl/backup/backup_file.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/spool.h"
#include "ctl/keys/difference.h"
#include "ctl/limits.h"

/* ---- the whole store ---- */

/* A backup, or the store that it is to replace. */
struct content {
    uint64_t cluster; /* 0: a backup from another tool does not name it */
    uint64_t keys;
    bool has_users; /* of a backup */
};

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
    if (backup.has_users)
        puts("The cluster's users stay as they are: only raftd restore takes those of the backup.");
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
    struct backup_file file;

    backup_file_open(&file, ctl->args.operands[0], view_of_text(""), BACKUP_TO_RESTORE);
    const struct content backup = {.cluster = file.cluster, .keys = file.keys, .has_users = file.has_users};
    const struct content present = ask_for_present(&ctl->client);
    print_plan(&ctl->args, backup, present);
    confirm_or_exit(&ctl->args, "Restore");
    send_backup(&ctl->client, &file.spool, present.cluster);
    backup_file_close(&file);
    if (ctl->args.json)
        output_write(&ctl->client.body);
    else
        printf("Restored %s.\n", output_keys(backup.keys).text);
    return EXIT_DONE;
}

/* ---- the keys of a prefix ---- */

static bool next_key(void *file, struct record *out)
{
    return backup_file_next(file, out);
}

/* A user may have the right to the keys, but not to /status. */
static bool is_of_other_cluster(struct client *client, const struct backup_file *file)
{
    const enum outcome outcome = client_ask(client, &(struct request){.http.path = "/status"});

    if (outcome == OUTCOME_NOT_APPLIED)
        client_exit(client, outcome);
    if (outcome != OUTCOME_DONE || file->cluster == 0)
        return false;
    json_auto_t *status = fields_parse(&client->body);
    return (uint64_t)field_number(status, "cluster") != file->cluster;
}

static void describe_backup(struct client *client, const struct backup_file *file, const struct operand *prefix)
{
    const bool is_foreign = is_of_other_cluster(client, file);

    printf("The backup has %s", output_keys(file->keys_of_prefix).text);
    if (prefix->decoded_size > 0)
        printf(" with the prefix %s", prefix->encoded);
    if (file->revision != 0)
        printf(", as of revision %" PRIu64, file->revision);
    puts(".");
    if (is_foreign)
        printf("It is of another cluster, %" PRIu64 ".\n", file->cluster);
}

int run_restore_part(struct ctl *ctl)
{
    struct operand prefix = operand_parse_prefix(&ctl->args);
    struct backup_file file;

    backup_file_open(&file, ctl->args.operands[0], view_of(prefix.decoded, prefix.decoded_size), BACKUP_TO_RESTORE);
    if (file.keys_of_prefix == 0) /* it would only delete, and is probably the wrong backup */
        errx(EXIT_UNMET, "nothing was changed: %s has no such keys; raftctl ls -from FILE shows those that it has",
             file.spool.name);
    if (!ctl->args.json)
        describe_backup(&ctl->client, &file, &prefix);
    difference_apply(ctl, &(struct wanted_keys){.prefix = &prefix,
                                                .source = file.spool.name,
                                                .question = "Restore",
                                                .next = next_key,
                                                .context = &file,
                                                .prunes = true});
    backup_file_close(&file);
    operand_clear(&prefix);
    return EXIT_DONE;
}
