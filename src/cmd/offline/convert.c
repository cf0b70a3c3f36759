/* raftd convert: writes a snapshot in etcd's format (etcd_files/export.h), from a backup, from
 * another such snapshot, or from the data directory of a stopped member. */
#include "cmd/subcommand.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "auth/limits.h"
#include "auth/passwords.h"
#include "auth/users.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/limits.h"
#include "cmd/offline/datadir_backup.h"
#include "cmd/offline/etcd_file.h"
#include "cmd/offline/progress.h"
#include "etcd_files/export.h"
#include "store/disk/file.h"
#include "store/lmdb/guard.h"

struct conversion {
    const char *source, *target;
    const char *password_file, *users_file; /* NULL: not given */
    bool ignores_auth;
    /* The target's name until it is complete, and the prefix of temporary files. */
    struct path draft;
    struct bytes root_password; /* a bcrypt hash, or empty */
    struct bytes file_users;    /* wire/auth/file_users.h */

    FILE *stream;
    struct reader *input;      /* reads `stream` or `dump` */
    struct dump_file *dump;    /* NULL unless the source is a data directory or a dump in a file */
    struct etcd_file *of_etcd; /* NULL unless the source is a snapshot in etcd's format */
    struct reader *backup;     /* `input`, or the reader of `of_etcd` */

    struct export *export;
    struct bytes token_users; /* their names, for the report */
    struct progress_line progress;
};

/* ---- the options ---- */

static enum err load_users_file(struct conversion *c, struct why *why)
{
    struct users *users = users_new();
    uint8_t hash[USERS_HASH_SIZE];

    users_take_certificates(users, hash); /* so that a user needs no token */
    const enum err err = users_load(users, c->users_file, hash, why);
    if (err == 0)
        users_list_file(users, &c->file_users);
    users_free(users);
    return err;
}

static enum err hash_password_file(const char *path, struct bytes *hash, struct why *why)
{
    text_file_auto_t file = {};
    struct why cause;

    if (text_file_load(&file, path, CONVERT_PASSWORD_FILE_MAX_BYTES, TEXT_FILE_STRICT, &cause) != 0)
        return why_set(why, ERR_INVALID, "cannot read %.200s: %s", path, cause.text);
    const struct view password = text_trim(file.text, "\r\n");

    if (password.size == 0 || memchr(password.data, '\n', password.size) != NULL || !password_hash_now(password, hash))
        return why_set(why, ERR_INVALID, "%.200s must contain one line, with a password of 1 to %u bytes", path,
                       (unsigned)PASSWORD_MAX_BYTES);
    return 0;
}

/* ---- the source; these functions return errors without its name ---- */

static enum err error_of(const struct reader *r, struct why *why)
{
    *why = r->why;
    return r->err;
}

static void report_dumping(void *context, uint64_t)
{
    struct conversion *c = context;

    progress_line_count(&c->progress, "reading the store", dump_file_size(c->dump), 0);
}

static enum err open_datadir(struct conversion *c, const char *path, struct why *why)
{
    c->dump = dump_file_new(c->draft.text);
    enum err err = file_explain(why, dump_file_create_nameless(c->dump), "create", c->draft.text);

    dump_file_observe(c->dump, report_dumping, c);
    if (err == 0)
        err = datadir_backup(path, c->draft.text, c->dump, &c->progress, why);
    if (err != 0)
        return err;
    c->backup = c->input = dump_file_reader(c->dump);
    (void)dump_read_header(c->backup);
    return error_of(c->backup, why);
}

static enum err open_file(struct conversion *c, const char *path, struct why *why)
{
    c->stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (c->stream == NULL)
        return why_set(why, ERR_IO, "%s", strerror(errno));
    c->backup = c->input = dump_stream_reader(c->stream);
    if (reader_has_bbolt(c->input)) {
        c->of_etcd = etcd_file_open(&(struct etcd_file_source){
            .name = path, .stream = c->stream, .peeked = c->input, .scratch = c->draft.text});
        c->backup = etcd_file_reader(c->of_etcd);
        return error_of(c->backup, why);
    }
    if (!reader_begin_backup(c->backup) || c->backup->in_lines || c->backup->size == 0 || c->stream == stdin)
        return error_of(c->backup, why);
    c->dump = dump_file_new(path);
    return file_explain(why, dump_file_open(c->dump, NULL), "read", path);
}

static void report_reading(void *context)
{
    struct conversion *c = context;
    const struct reader *r = c->backup;

    if (r->size >= PROGRESS_QUIET_BYTES)
        progress_line_update(&c->progress, "reading the backup", (unsigned)(MIN(r->offset, r->size) * 100 / r->size));
    else if (r->offset >= PROGRESS_QUIET_BYTES && c->of_etcd == NULL) /* a pipe */
        progress_line_count(&c->progress, "reading the backup", r->offset, 0);
}

static void add_token_user(void *context, struct view name)
{
    struct conversion *c = context;

    bytes_append_text(&c->token_users, "    ");
    text_percent_encode(&c->token_users, name);
    bytes_append_char(&c->token_users, '\n');
}

static enum err read_source(struct conversion *c, struct why *why)
{
    const struct path path = as_etcd_find_datadir(c->source);
    struct stat st;
    const bool is_directory = stat(path.text, &st) == 0 && S_ISDIR(st.st_mode);
    enum err err = is_directory ? open_datadir(c, path.text, why) : open_file(c, c->source, why);
    const struct export_options options = {.backup = c->backup,
                                           .dump = c->dump,
                                           .scratch = c->draft.text,
                                           .seed = clock_random(),
                                           .auth = {.file_users = bytes_view(&c->file_users),
                                                    .root_password = bytes_view(&c->root_password),
                                                    .on_token_user = add_token_user,
                                                    .context = c},
                                           .on_progress = report_reading,
                                           .context = c};

    if (err == 0)
        err = export_open(&options, &c->export, why);
    if (c->of_etcd != NULL)
        (void)etcd_file_finish(c->of_etcd);
    return err;
}

static enum err check_auth(const struct conversion *c, struct why *why)
{
    const struct export_auth_info *auth = &export_info(c->export)->auth;
    const bool lacks_users = auth->mode == AUTH_MODE_USERS && !c->backup->header.metadata.auth.is_on;

    if (c->ignores_auth)
        return 0;
    if (lacks_users && c->users_file == NULL)
        return why_set(why, ERR_REFUSED,
                       "users would be missing, because the cluster had a users file, or the backup has only keys. "
                       "Stored users that the file shadows could log in again. Add -users FILE, or accept this with "
                       "-ignore-backup-auth");
    if (auth->is_enabled || !auth_mode_needs_credentials(auth->mode))
        return 0;
    /* etcd's files cannot require client certificates; only its flags do. */
    return why_set(why, ERR_REFUSED,
                   "the cluster required client certificates, which a snapshot cannot require: enable authentication "
                   "with -users FILE or -root-password FILE, or convert with -ignore-backup-auth and start etcd with "
                   "--client-cert-auth");
}

/* ---- the target ---- */

static enum err write_pages(struct conversion *c, struct dump_file *file)
{
    struct reader *pages = export_reader(c->export);
    EVP_MD_CTX *sha256 = EVP_MD_CTX_new();
    uint8_t digest[DUMP_SEAL_SIZE];
    enum err err = 0;

    CHECK_ALLOC(sha256 != NULL);
    CHECK_ALLOC(EVP_DigestInit(sha256, EVP_sha256()) == 1);
    while (err == 0 && pages->offset < pages->size) {
        const size_t size = (size_t)MIN(CONVERT_PIECE_BYTES, pages->size - pages->offset);

        if (!reader_has(pages, size))
            break;
        const struct view piece = reader_take(pages, size);
        CHECK(EVP_DigestUpdate(sha256, piece.data, piece.size) == 1);
        err = dump_file_write(file, dump_file_size(file), piece);
        if (pages->size >= PROGRESS_QUIET_BYTES)
            progress_line_update(&c->progress, "writing the snapshot", (unsigned)(pages->offset * 100 / pages->size));
    }
    CHECK(EVP_DigestFinal(sha256, digest, NULL) == 1);
    EVP_MD_CTX_free(sha256);
    if (err == 0)
        err = pages->err;
    return err == 0 ? dump_file_write(file, dump_file_size(file), view_of(digest, sizeof digest)) : err;
}

static enum err write_target(struct conversion *c, struct why *why)
{
    struct dump_file *file = dump_file_new(c->draft.text);
    enum err err = file_remove(c->draft.text);

    if (err == 0)
        err = dump_file_create_new(file);
    if (err == 0)
        err = write_pages(c, file);
    if (err == 0)
        err = dump_file_publish(file, c->target);
    dump_file_free(file);
    if (err == 0)
        return 0;
    (void)file_remove(c->draft.text);
    return why_set(why, err, "cannot write %.200s, which needs %" PRIu64 " bytes: %s", c->target,
                   export_reader(c->export)->size + DUMP_SEAL_SIZE, err_text(err));
}

static bool is_snapshot_or_empty(const char *path)
{
    uint8_t head[READER_BBOLT_MAGIC_END];
    const int size = file_load(path, head, sizeof head);
    struct reader *r = reader_of_view(view_of(head, (size_t)MAX(size, 0)));
    const bool is_snapshot = reader_has_bbolt(r);

    reader_free(r);
    return is_snapshot || size == 0;
}

/* Swapped arguments must not destroy a backup. The rename would also replace a device, a pipe or a
 * link, where the user meant to write into it. */
static enum err check_target(const struct conversion *c, struct why *why)
{
    const char *target = c->target;
    struct stat st;
    const bool exists = lstat(target, &st) == 0;

    if (strcmp(target, "-") == 0 || (exists && !S_ISREG(st.st_mode)))
        return why_set(why, ERR_INVALID, "%.200s is not a regular file: specify the name of the new snapshot", target);
    if (path_is_within(target, c->source) || path_is_within(c->draft.text, c->source))
        return why_set(why, ERR_INVALID, "writing %.200s would change the source: specify another name", target);
    if (exists && !is_snapshot_or_empty(target))
        return why_set(why, ERR_EXISTS,
                       "%.200s exists, and is not an etcd snapshot: specify the source first, and then a new name",
                       target);
    return 0;
}

/* ---- the report ---- */

static void print_authentication(const struct conversion *c, const struct export_auth_info *auth)
{
    if (auth->is_enabled || auth->users + auth->roles > 0)
        printf(
            "It has %s.\n",
            auth_summarise(&(struct auth_census){.users = auth->users, .roles = auth->roles}, auth->is_enabled).text);
    if (c->token_users.size > 0)
        printf("etcd has no tokens. These users need a password (etcdctl user passwd) or a certificate:\n%.*s",
               (int)c->token_users.size, (const char *)c->token_users.data);
    if (auth->has_added_root)
        printf("etcd needs an administrator named root, so the snapshot has one, without a password.\n");
    if (auth->inactive_users > 0)
        printf("Omitted: %" PRIu64 " user%s of an etcd that had authentication disabled.\n", auth->inactive_users,
               text_plural(auth->inactive_users));
    if (auth->is_enabled && !auth->has_administrator)
        printf("Warning: no administrator has a password. Unless one has a client certificate, convert again\n"
               "with -root-password FILE.\n");
    if (c->root_password.size > 0)
        printf("With -root-password, raftd does not recover tokens, rate limits and lease owners from this file.\n");
    else if (auth->mode == AUTH_MODE_CERTIFICATES)
        printf("The cluster required client certificates. Start etcd with --client-cert-auth to keep that.\n");
    else if (auth->mode == AUTH_MODE_UNKNOWN)
        printf("Warning: the source does not record whether its cluster had -users or -tls-client-ca. etcd will\n"
               "admit every client, unless you start it with --client-cert-auth, or convert with -users FILE.\n");
}

static void print_result(const struct conversion *c)
{
    const struct export_info *info = export_info(c->export);

    printf("%s is an etcd snapshot with %" PRIu64 " key%s and %" PRIu64 " lease%s as of revision %" PRIu64 ".\n",
           c->target, info->keys, text_plural(info->keys), info->leases, text_plural(info->leases), info->revision);
    if (info->keys_with_ttl > 0)
        printf("Keys with a TTL, each of which gets a lease of its own: %" PRIu64 ".\n", info->keys_with_ttl);
    print_authentication(c, &info->auth);
    if (c->of_etcd != NULL)
        etcd_file_print_warnings(etcd_file_finish(c->of_etcd));
    printf("Restore it with etcdutl snapshot restore; see raftd-migration(7), RETURNING TO ETCD.\n");
}

/* ---- the command ---- */

static void conversion_clear(struct conversion *c)
{
    export_close(c->export);
    etcd_file_close(c->of_etcd);
    if (c->input != NULL)
        reader_free(c->input);
    dump_file_free(c->dump);
    if (c->stream != NULL)
        fclose(c->stream);
    bytes_clear(&c->file_users);
    bytes_clear(&c->root_password);
    bytes_clear(&c->token_users);
}

static enum err convert(struct conversion *c, struct why *why)
{
    struct why cause = {};
    enum err err = check_target(c, why);

    if (err == 0 && c->users_file != NULL)
        err = load_users_file(c, why);
    if (err == 0 && c->password_file != NULL)
        err = hash_password_file(c->password_file, &c->root_password, why);
    if (err != 0)
        return err;
    err = read_source(c, &cause);
    if (err != 0)
        return why_set(why, err, "%.150s: %s", c->source, cause.text);
    err = check_auth(c, why);
    if (err != 0)
        return err;
    return write_target(c, why);
}

int convert_main(int argc, char **argv)
{
    struct conversion c = {
        .file_users.limit = BYTES_NO_LIMIT, .root_password.limit = BYTES_NO_LIMIT, .token_users.limit = BYTES_NO_LIMIT};
    const char *arguments[2] = {NULL, NULL};
    const struct subcommand command = {
        .name = "convert",
        .usage = "[options] BACKUP|DATADIR FILE",
        .about = "Writes FILE, a snapshot that etcd can restore, from a backup (- for standard\n"
                 "input) or from the DATADIR of a stopped server, which it does not change.",
        .options = {{"users", "FILE", "enable authentication, and include the users of this file", NULL, &c.users_file},
                    {"root-password", "FILE", "enable authentication, with this password for root", NULL,
                     &c.password_file},
                    {"ignore-backup-auth", NULL, "convert even if users or required certificates are lost",
                     &c.ignores_auth, NULL}},
        .operands = {"BACKUP or DATADIR", "FILE"},
    };
    const int status = subcommand_parse(&command, argc, argv, arguments);
    struct why why = {};

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (etcd_file_refuse_directory(member_dir_find_data(arguments[0], NULL).text))
        return EXIT_FAILURE;
    c.source = arguments[0];
    c.target = arguments[1];
    c.draft = path_add(c.target, ".part");
    guard_install();
    const enum err err = convert(&c, &why);

    progress_line_erase(&c.progress);
    if (err == 0)
        print_result(&c);
    else
        fprintf(stderr, "raftd: %s\n", why.text);
    conversion_clear(&c);
    return err == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
