#include "cmd/offline/etcd_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/offline/progress.h"
#include "store/disk/file.h"

struct etcd_file {
    const char *name;
    struct import *import;
    struct reader *reader;

    struct progress_line progress;
    uint64_t excesses;
};

static void show_progress(void *context, enum import_step step, unsigned percent)
{
    static const char *const steps[] = {[IMPORT_CHECKSUM] = "checking the SHA-256",
                                        [IMPORT_REVISIONS] = "reading the revisions",
                                        [IMPORT_KEYS] = "importing the keys"};
    struct etcd_file *f = context;

    if (import_info(f->import)->size >= PROGRESS_QUIET_BYTES)
        progress_line_update(&f->progress, steps[step], percent);
}

static void show_excess(void *context, const struct record *r)
{
    struct etcd_file *f = context;
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    if (++f->excesses > ETCD_FILE_OVER_LIMIT_LISTED)
        return;
    text_percent_encode(&key, view_of(r->key.data, MIN(r->key.size, ETCD_FILE_KEY_QUOTED_BYTES)));
    progress_line_erase(&f->progress);
    fprintf(stderr, "raftd: %s: too large: the key %.*s%s of revision %" PRIu64 " has %zu bytes, and its value %zu\n",
            f->name, (int)key.size, (const char *)key.data, r->key.size > ETCD_FILE_KEY_QUOTED_BYTES ? "..." : "",
            r->revision, r->key.size, r->value.size);
}

/* etcd holds an exclusive flock on the file that it writes. */
static enum err check_unused(int fd, struct why *why)
{
    if (flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return why_set(why, ERR_LOCKED, "it is in use by a running etcd: stop etcd, or use etcdctl snapshot save");
    return 0;
}

struct etcd_file *etcd_file_open(const struct etcd_file_source *source)
{
    struct etcd_file *f = xcalloc(1, sizeof *f);
    struct import_options o = {.fd = fileno(source->stream),
                               .size = source->peeked->size,
                               .scratch = source->scratch,
                               .on_progress = show_progress,
                               .on_over_limit = show_excess,
                               .context = f};
    struct why why = {};
    enum err err = 0;

    f->name = source->name;
    if (o.size != 0) {
        err = check_unused(o.fd, &why);
    } else {
        o.stream = source->peeked;
        progress_line_follow(&f->progress, "copying the snapshot", o.stream);
    }
    f->import = import_new(&o);
    f->reader = import_reader(f->import);
    f->reader->err = err;
    f->reader->why = why;
    (void)dump_read_header(f->reader);
    return f;
}

void etcd_file_close(struct etcd_file *f)
{
    if (f == NULL)
        return;
    reader_free(f->reader);
    import_free(f->import);
    free(f);
}

struct reader *etcd_file_reader(struct etcd_file *f)
{
    return f->reader;
}

const struct import_info *etcd_file_finish(struct etcd_file *f)
{
    progress_line_erase(&f->progress);
    return import_info(f->import);
}

static void print_users(const struct import_auth_info *auth)
{
    const struct auth_census *lost = &auth->too_large;

    if (auth_metadata_is_used(&auth->metadata))
        printf("Imported: %s.\n", auth_summarise(&auth->taken, auth->metadata.is_on).text);
    if (auth->metadata.is_on)
        printf("Clients log in with their etcd passwords.\n");
    else if (auth->taken.users > 0)
        printf("Authentication was disabled in etcd, so these users cannot log in, even with -users.\n"
               "\"raftctl auth enable\" activates all of them, and \"etcdctl user passwd\" activates a single user.\n");
    if (auth->without_password > 0)
        printf("Users without a password: %" PRIu64
               ". To accept their certificates, start raftd with -tls-client-ca.\n",
               auth->without_password);
    if (lost->users + lost->roles > 0)
        printf("Also skipped: %" PRIu64 " user%s and %" PRIu64
               " role%s with a name of more than %u bytes, or with thousands of permissions.\n",
               lost->users, text_plural(lost->users), lost->roles, text_plural(lost->roles), AUTH_NAME_MAX);
    if (auth->invalid_permissions > 0)
        printf("Also skipped: %" PRIu64 " permission%s whose range is empty, or longer than the maximum key size.\n",
               auth->invalid_permissions, text_plural(auth->invalid_permissions));
}

void etcd_file_print_warnings(const struct import_info *info)
{
    if (info->extra == IMPORT_EXTRA_STALE)
        printf("etcd has changed the data since raftd exported it, so tokens, rate limits and lease owners are not "
               "restored.\n");
    if (!info->has_checksum)
        printf("The file has no checksum, so corruption within a key or value cannot be detected. If it is a "
               "member/snap/db,\n"
               "it lacks the writes that were only in etcd's log when etcd stopped.\n");
}

void etcd_file_print_notes(const struct import_info *info)
{
    printf("Skipped: %" PRIu64 " old revision%s, and etcd's members.\n", info->old_revisions,
           text_plural(info->old_revisions));
    print_users(&info->auth);
    if (info->lost_leases == 1)
        printf("1 key has a lease that etcd has lost. It is kept without a lease, and does not expire.\n");
    if (info->lost_leases > 1)
        printf("%" PRIu64 " keys have a lease that etcd has lost. They are kept without a lease, and do not expire.\n",
               info->lost_leases);
    if (info->largest_value > OPTIONS_VALUE_SIZE_DEFAULT)
        printf("The largest value has %zu bytes. To write such values, raftd needs a higher -max-value-size.\n",
               info->largest_value);
    etcd_file_print_warnings(info);
}

bool etcd_file_refuse_directory(const char *path)
{
    const struct path file = path_add(path, "/member/snap/db");

    if (access(file.text, F_OK) != 0)
        return false;
    fprintf(stderr, "raftd: %s is an etcd data directory: specify its file %s, or a file from etcdctl snapshot save\n",
            path, file.text);
    return true;
}
