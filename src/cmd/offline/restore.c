/* raftd restore: makes a new cluster with one member from a backup, or from a snapshot of etcd,
 * which is read as a backup whose index is etcd's revision.
 *
 * Members of the old and the new cluster cannot be mistaken for each other:
 * - The cluster has a new random id of 53 bits. Members send it when they connect, and a connection
 *   with another id is refused (net/link).
 * - The member has a new random id, so its votes and acknowledgements count for no other member.
 * - Term and index continue above those of the backup. If its last entry is at (I, T), the new log
 *   begins after (an index far above I, T + 1), which is the configuration with this member alone;
 *   the store contains it like an installed snapshot, in the newest format. So a Raftd-Index or an
 *   ETag that a client remembers does not refer to another entry (new_cluster.c). The keys keep
 *   their ETags and attributes.
 * - It has a new key for hashes, so the tokens of logins end. Users and their passwords stay.
 *
 * The identity is written last: a DATADIR that a crash has left incomplete does not start
 * (datadir_create). */
#include "cmd/offline/restore.h"
#include "cmd/subcommand.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/offline/etcd_file.h"
#include "cmd/offline/new_cluster.h"
#include "cmd/offline/progress.h"
#include "store/datadir.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_store.h"
#include "wire/entry.h"
#include "wire/members.h"
#include "wire/reader.h"

/* The wishes of the command line. */
struct order {
    const char *path;              /* of DATADIR */
    const char *name;              /* of the member; NULL: any */
    const struct members *members; /* NULL: only a member with that name */
    raft_index above;
    bool ignores_auth;
    bool keeps_history; /* only if no client can have seen a later revision than the backup's */
};

struct restoration {
    const struct order *order;
    struct reader *backup;
    struct etcd_file *of_etcd; /* NULL, or it owns `backup` */
    struct datadir *datadir;
    struct kv_position position; /* of the new store */
    struct identity identity;
    struct progress_line progress;
};

/* The first start sets the member's addresses. */
static void make_only_member(struct members *members, const char *name)
{
    struct member *self = &members->list[0];

    members->count = 1;
    *self = (struct member){
        .id = clock_random_id(), .role = RAFT_VOTER, .client = "localhost:4001", .peer = "localhost:14001"};
    if (name != NULL)
        snprintf(self->name, sizeof self->name, "%s", name);
    else
        member_name_generate(clock_random(), self->name);
    self->created_ns = clock_wall_ns();
}

static void make_identity(struct restoration *r, struct raft_pos last)
{
    struct members *members = &r->position.members;

    if (r->order->members != NULL)
        *members = *r->order->members;
    else
        make_only_member(members, r->order->name);
    r->identity.cluster = clock_random_id();
    r->identity.id = members->list[0].id;
    memcpy(r->identity.name, members->list[0].name, sizeof r->identity.name);
    r->identity.is_taking_over = members->count > 1;
    r->identity.has_etcd_data = r->order->members != NULL || r->of_etcd != NULL;
    r->identity.is_restored = true;
    /* Enabled authentication is restored with the store, and needs no option. */
    if (!r->order->ignores_auth && !r->backup->header.metadata.auth.is_on)
        r->identity.required_auth = dump_auth_mode(&r->backup->header);
    r->position.applied =
        (struct raft_pos){.index = new_cluster_first_index(last.index, r->order->above), .term = last.term + 1};
    r->position.config_index = r->position.applied.index;
    r->position.metadata.format = KV_STORE_FORMAT;
    metadata_restart(&r->position.metadata, r->position.applied.index, clock_wall_ms());
    if (r->order->keeps_history)
        metadata_continue_history(&r->position.metadata, &r->backup->header.metadata);
    r->position.metadata.elapsed_ms = r->backup->header.metadata.elapsed_ms;
    r->position.metadata.times_from_ms = r->position.metadata.elapsed_ms;
    r->position.metadata.hash_key = (struct hash_key){clock_random(), clock_random()};
    r->position.metadata.auth = r->backup->header.metadata.auth;
    r->position.metadata.auth.revision = MAX(r->position.metadata.auth.revision, AUTH_FIRST_REVISION);
    r->identity.joined = r->position.applied.index;
}

static enum err write_store(struct restoration *r, struct why *why)
{
    struct kv_store *kv = NULL;
    enum err err = kv_store_open(datadir_path(r->datadir, DATADIR_KV), KV_NO_QUOTA, OFFLINE_READERS, &kv, why);

    if (err != 0)
        return err;
    err = kv_store_restore(kv, r->backup, &r->position);
    kv_store_close(kv);
    if (err != 0)
        return why_set(why, err, "the store cannot be written: %s", err_text(err));
    return 0;
}

static enum err fill_datadir(struct restoration *r, struct why *why)
{
    enum err err = 0;

    make_identity(r, r->backup->header.position);
    err = write_store(r, why);
    if (err == 0)
        err = new_cluster_write_log(datadir_path(r->datadir, DATADIR_LOG), r->position.applied, why);
    if (err == 0)
        err = datadir_save(r->datadir, &r->identity, why);
    return err;
}

enum err restore_dump(struct reader *dump, struct datadir *datadir, const struct members *members, struct why *why)
{
    /* etcd would enforce users with these files, but certificates only by its own flags. */
    const struct order order = {.members = members,
                                .ignores_auth = dump_auth_mode(&dump->header) != AUTH_MODE_USERS,
                                .keeps_history = import_has_history(&dump->header)};
    struct restoration r = {.order = &order, .backup = dump, .datadir = datadir};

    return fill_datadir(&r, why);
}

/* These two read the header of the backup, and make DATADIR. */
static enum err begin_with_backup(struct restoration *r, struct why *why)
{
    struct raft_pos *last = &r->backup->header.position;

    progress_line_follow(&r->progress, "restoring the backup", r->backup);
    if (reader_begin_backup(r->backup) &&
        (last->index >= RESTORED_POSITION_LIMIT || last->term >= RESTORED_POSITION_LIMIT))
        reader_fail(r->backup, ERR_FORMAT, "its index or term is out of range");
    if (r->backup->err != 0)
        return r->backup->err;
    if (last->index == 0) /* lines need not have one */
        last->index = 1;
    return datadir_create(r->order->path, "raftd restore", &r->datadir, why);
}

/* DATADIR comes first, since the temporary files are there. */
static enum err begin_with_etcd(struct restoration *r, FILE *file, const char *from, struct why *why)
{
    const enum err err = datadir_create(r->order->path, "raftd restore", &r->datadir, why);

    if (err != 0)
        return err;
    r->of_etcd = etcd_file_open(&(struct etcd_file_source){
        .name = from, .stream = file, .peeked = r->backup, .scratch = datadir_path(r->datadir, DATADIR_SCRATCH)});
    r->backup = etcd_file_reader(r->of_etcd);
    return r->backup->err;
}

/* *why describes all errors but those of the backup. */
static enum err restore(struct restoration *r, FILE *file, const char *from, struct why *why)
{
    const enum err err = reader_has_bbolt(r->backup) ? begin_with_etcd(r, file, from, why) : begin_with_backup(r, why);

    return err != 0 ? err : fill_datadir(r, why);
}

/* A failure here leaves a complete DATADIR, so it is only a warning. */
static void settle_owner(const struct restoration *r)
{
    struct why why = {};

    if (datadir_give_to_owner(r->datadir, &why) != 0)
        fprintf(stderr, "raftd: %s\n", why.text);
    else if (datadir_files_belong_to_root(r->datadir))
        printf("The files belong to root. If the server runs as another user, first: chown -R USER: %s\n",
               r->order->path);
}

static void print_users(const struct restoration *r)
{
    const struct reader *backup = r->backup;
    const struct auth_metadata *auth = &backup->header.metadata.auth;
    const bool needs_option = auth_mode_needs_credentials(r->identity.required_auth);

    if (auth_metadata_is_used(auth) && needs_option) /* print_next_step names it */
        printf("Imported: %s.\n", auth_census_in_words(&backup->census).text);
    else if (auth_metadata_is_used(auth))
        printf("Imported: %s%s.\n", auth_summarise(&backup->census, auth->is_on).text,
               auth->is_on ? "" : " unless raftd has -users or -tls-client-ca");
    else if (needs_option)
        printf("The backup has no users.\n");
    else
        printf("The backup has no users, so authentication is disabled unless raftd has -users or -tls-client-ca.\n");
}

static void print_next_step(const struct restoration *r)
{
    const enum auth_mode mode = r->identity.required_auth;
    char option[64] = "";

    if (mode == AUTH_MODE_UNKNOWN)
        printf("Warning: the file does not record whether its cluster required authentication. Without -users\n"
               "or -tls-client-ca every client has full access; -ignore-backup-auth confirms that.\n");
    if (auth_mode_needs_credentials(mode)) {
        printf("The original cluster required authentication, so each member starts only with %s,\n"
               "or with -ignore-backup-auth to drop the requirement.\n",
               auth_mode_option(mode));
        snprintf(option, sizeof option, "%s%s FILE ", mode == AUTH_MODE_CERTIFICATES ? "-tls-cert FILE " : "",
                 auth_mode_option(mode));
    }
    printf("Start it: raftd %s%s; the others join it with an empty DATADIR and -join.\n", option, r->order->path);
}

/* `etcd` is NULL for a backup. */
static void print_result(const struct restoration *r, const struct import_info *etcd)
{
    const bool is_one_key = etcd == NULL && r->backup->keys == 1;

    if (etcd != NULL)
        printf("%" PRIu64 " key%s and %" PRIu64 " lease%s as of revision %" PRIu64 " of etcd", etcd->keys,
               text_plural(etcd->keys), etcd->leases, text_plural(etcd->leases), etcd->revision);
    else
        printf("%" PRIu64 " key%s as of entry %" PRIu64 " of cluster %" PRIu64, r->backup->keys,
               text_plural(r->backup->keys), r->backup->header.position.index, r->backup->header.cluster);
    printf(" %s now cluster %" PRIu64 ", whose only member is %s.\n", is_one_key ? "is" : "are", r->identity.cluster,
           r->identity.name);
    if (etcd != NULL)
        etcd_file_print_notes(etcd);
    else
        print_users(r);
    if (etcd == NULL && r->of_etcd != NULL)
        etcd_file_print_warnings(etcd_file_finish(r->of_etcd));
    print_next_step(r);
    if ((etcd != NULL ? etcd->keys : r->backup->keys) == 0)
        fprintf(stderr,
                "raftd: warning: the backup is empty: it has no keys. If you expected some, empty %s and restore "
                "an earlier backup; raftd verify FILE counts the keys\n",
                r->order->path);
}

static int restore_from(FILE *file, const char *from, const struct order *order)
{
    struct reader *in = dump_stream_reader(file);
    struct restoration r = {.order = order, .backup = in};
    struct why why = {};
    const enum err err = restore(&r, file, from, &why);
    const struct import_info *etcd = r.of_etcd != NULL ? etcd_file_finish(r.of_etcd) : NULL;

    progress_line_erase(&r.progress);
    if (etcd != NULL && etcd->extra == IMPORT_EXTRA_USED)
        etcd = NULL; /* it is raftd's own backup in etcd's format */
    if (err == 0)
        print_result(&r, etcd);
    else if (r.backup->err != 0)
        fprintf(stderr, "raftd: %s: %s\n", from, r.backup->why.text);
    else
        fprintf(stderr, "raftd: %s\n", why.text);
    if (err == 0) {
        settle_owner(&r);
        datadir_close(r.datadir);
    } else {
        datadir_discard(r.datadir);
    }
    etcd_file_close(r.of_etcd);
    reader_free(in);
    return err == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int restore_main(int argc, char **argv)
{
    struct order order = {};
    const char *above = NULL, *arguments[2] = {NULL, NULL};
    const struct subcommand command = {
        .name = "restore",
        .usage = "[options] FILE DATADIR",
        .about = "Creates a new single-member cluster in DATADIR, which must be missing or\n"
                 "empty, from a backup (GET /backup) or an etcd snapshot (etcdctl snapshot save)\n"
                 "in FILE, or - for standard input.",
        .options = {{"name", "NAME", "name of the member (generated)", NULL, &order.name},
                    {"above", "REVISION", NEW_CLUSTER_ABOVE_HELP, NULL, &above},
                    {"ignore-backup-auth", NULL, "allow the cluster to start without -users or -tls-client-ca",
                     &order.ignores_auth, NULL}},
        .operands = {"FILE", "DATADIR"},
    };
    int status = subcommand_parse(&command, argc, argv, arguments);
    FILE *file = NULL;

    if (status != SUBCOMMAND_RUNS)
        return status;
    order.path = arguments[1];
    if (!new_cluster_parse_above(above, &order.above))
        return SUBCOMMAND_USAGE;
    if (order.name != NULL && !member_name_valid(order.name)) {
        fprintf(stderr, "raftd: \"%s\" is not a valid name: use 1 to %u letters, digits, \"-\", \"_\" and \".\"\n",
                order.name, MEMBER_NAME_MAX - 1);
        return SUBCOMMAND_USAGE;
    }
    if (strcmp(arguments[0], "-") == 0)
        return restore_from(stdin, "the standard input", &order);
    if (etcd_file_refuse_directory(arguments[0]))
        return EXIT_FAILURE;
    file = fopen(arguments[0], "re");
    if (file == NULL) {
        fprintf(stderr, "raftd: cannot open %s: %s\n", arguments[0], strerror(errno));
        return EXIT_FAILURE;
    }
    status = restore_from(file, arguments[0], &order);
    fclose(file);
    return status;
}
