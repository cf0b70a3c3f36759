/* The subcommand restore: it checks a backup, shows what that will replace, and sends it, or the
 * part of it that differs from the keys of a prefix. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/backup/member_progress.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/shell.h"
#include "ctl/io/spool.h"
#include "ctl/key_sets/backup_file.h"
#include "ctl/key_sets/difference.h"
#include "ctl/limits.h"

/* For another, empty cluster, which was probably created for this restore. */
static void explain_users(const struct backup_file *file, const char *path)
{
    bytes_auto_t word = {.limit = BYTES_NO_LIMIT};

    if (!file->has_users)
        return;
    shell_quote(&word, strcmp(path, "-") == 0 ? "FILE" : path);
    output_flush();
    warnx("this cluster is empty, and the backup's users and permissions will not be restored. To restore them too, "
          "stop all members, move their data directories away, and run this on one machine instead:\n"
          "  raftd restore -name NAME %.*s DATADIR\n"
          "Then start the members: see \"Restoring to a new cluster\" in raftd-recovery(7).",
          (int)word.size, word.data);
}

/* ---- the whole store ---- */

/* A backup, or the store that it is to replace. */
struct content {
    uint64_t cluster; /* 0: a backup from another tool does not name it */
    uint64_t keys;
    bool has_users;      /* of a backup */
    enum auth_mode auth; /* of the store; releases up to 0.9.0 do not report it */
};

static struct content content_of_status(const struct client *client)
{
    json_auto_t *status = fields_parse(&client->body);

    return (struct content){.cluster = (uint64_t)field_number(status, "cluster"),
                            .keys = (uint64_t)field_number(status, "keys"),
                            .auth = auth_mode_of_name(field_view(status, "auth"))};
}

/* The server checks only a whole backup, and only after the upload. */
static void check_auth(const struct arguments *args, const struct backup_file *file, struct content present)
{
    if (args->ignore_backup_auth || !auth_mode_is_weaker(present.auth, file->auth))
        return;
    output_flush();
    errx(EXIT_REFUSED,
         "nothing was changed, because the backup's cluster required authentication by %s, and this one does not: "
         "enable it first (see raftd-security(7)), or add -ignore-backup-auth",
         auth_mode_name(file->auth));
}

static void check_checksum(const struct arguments *args, const struct backup_file *file)
{
    if (file->lacks_checksum)
        consent_object_unless_forced(args, PROBLEM_UNVERIFIED, "restore a file from etcdctl snapshot save instead");
}

static struct content ask_for_present(struct client *client)
{
    client_request_or_exit(client, &(struct request){.http.path = "/status"});
    const struct content present = content_of_status(client);

    if (present.cluster == 0)
        errx(EXIT_NOT_APPLIED, "%s has not joined a cluster yet", client->options.servers[client->current]);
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
    printf("Cluster %" PRIu64 " has %s. A restore replaces all keys with the backup's %s.\n", present.cluster,
           output_keys(present.keys).text, output_keys(backup.keys).text);
    if (backup.cluster != 0 && backup.cluster != present.cluster)
        printf("The backup is from another cluster, %" PRIu64 ".\n", backup.cluster);
    if (backup.has_users)
        puts("The cluster's users are not changed: only raftd restore restores the backup's users.");
    puts("A restore also discards the history, so it cannot be undone.");
}

/* The id binds the restore to the cluster that was shown, whichever server gets it. With -dry-run
 * the leader only checks the backup. */
static void send_backup(struct ctl *ctl, const struct spool *file, struct content present)
{
    struct client *client = &ctl->client;
    const bool checks_auth = present.auth != AUTH_MODE_UNKNOWN; /* 0.9.0 rejects the parameter */
    struct progress progress = {.label = "sending", .unit = PROGRESS_BYTES};
    struct request r = {
        .http = {.method = "PUT", .body = file->content, .progress = &progress},
        .at_most_once = !ctl->args.dry_run,
        .response_ms = RESTORE_RESPONSE_MIN_MS + file->content.size / RESTORE_SLOWEST_BYTES_A_MS,
    };

    http_set_path(&r.http, "/backup%s", ctl->args.dry_run ? "?dry-run" : "");
    if (ctl->args.ignore_backup_auth && checks_auth)
        http_add_to_path(&r.http, "%signore-backup-auth=1", ctl->args.dry_run ? "&" : "?");
    r.http.while_waiting = member_progress_of_restore;
    http_set_if_match(&r.http, present.cluster);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    progress_end(&progress);
    if (outcome == OUTCOME_UNKNOWN)
        errx(EXIT_UNKNOWN,
             "the outcome is unknown: %s; if the restore succeeded, raftctl info shows that the history begins at the "
             "restore",
             client->response.why.text);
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
    output_flush();
    if (backup.keys == 0 && present.keys > 0)
        consent_object_unless_forced(
            &ctl->args, PROBLEM_EMPTY,
            "the backup is empty: it has no keys. If a reinstalled cluster made it, choose an older backup");
    if (present.keys == 0 && present.cluster != backup.cluster)
        explain_users(&file, ctl->args.operands[0]);
    check_auth(&ctl->args, &file, present);
    check_checksum(&ctl->args, &file);
    if (ctl->args.dry_run && client_can_predict_or_warn(&ctl->client))
        send_backup(ctl, &file.spool, present);
    consent_confirm_or_exit(&ctl->args, "Restore");
    send_backup(ctl, &file.spool, present);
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
    if (!backup_file_next(file, out))
        return false;
    /* The lease is not restored, so its TTL becomes the key's own. */
    if (out->lease != 0)
        out->ttl_ms = MAX(backup_file_lease_ttl_ms(file, out->lease), 1);
    return true;
}

/* A user may have permission for the keys, but not for /status: the cluster is then 0. */
static struct content try_for_present(struct client *client)
{
    const enum outcome outcome = client_request(client, &(struct request){.http.path = "/status"});

    if (outcome == OUTCOME_NOT_APPLIED)
        client_exit(client, outcome);
    return outcome == OUTCOME_DONE ? content_of_status(client) : (struct content){.auth = AUTH_MODE_UNKNOWN};
}

static void describe_backup(struct ctl *ctl, const struct backup_file *file, const struct operand *prefix,
                            struct content present)
{
    const bool is_foreign = present.cluster != 0 && file->cluster != 0 && present.cluster != file->cluster;

    printf("The backup has %s", output_keys(file->keys_of_prefix).text);
    if (prefix->decoded_size > 0)
        printf(" with the prefix %s", prefix->encoded);
    if (file->revision != 0)
        printf(", as of revision %" PRIu64, file->revision);
    puts(".");
    if (is_foreign)
        printf("It is from another cluster, %" PRIu64 ".\n", file->cluster);
    if (is_foreign && present.keys == 0)
        explain_users(file, ctl->args.operands[0]);
}

static enum txn_conditions choose_conditions(const struct arguments *args)
{
    if (args->missing) /* it never overwrites, even with -force */
        return TXN_CONDITIONAL;
    return consent_is_forced(args, PROBLEM_CHANGED) ? TXN_FORCED : TXN_FORCEABLE;
}

int run_restore_part(struct ctl *ctl)
{
    const enum txn_conditions conditions = choose_conditions(&ctl->args);
    struct operand prefix = operand_parse_prefix(&ctl->args);
    struct backup_file file;

    backup_file_open(&file, ctl->args.operands[0], view_of(prefix.decoded, prefix.decoded_size), BACKUP_TO_RESTORE);
    if (file.keys_of_prefix == 0) /* it would only delete, and is probably the wrong backup */
        errx(EXIT_UNMET, "nothing was changed: %s has no such keys; raftctl ls -from FILE lists its keys",
             file.spool.name);
    const struct content present = try_for_present(&ctl->client);
    if (!ctl->args.json)
        describe_backup(ctl, &file, &prefix, present);
    check_auth(&ctl->args, &file, present);
    check_checksum(&ctl->args, &file);
    difference_apply(ctl, &(struct wanted_keys){.prefix = &prefix,
                                                .source = file.spool.name,
                                                .question = "Restore",
                                                .next = next_key,
                                                .context = &file,
                                                .conditions = conditions,
                                                .is_backup = true,
                                                .only_missing = ctl->args.missing,
                                                .prunes = !ctl->args.missing});
    backup_file_close(&file);
    operand_clear(&prefix);
    return EXIT_DONE;
}
