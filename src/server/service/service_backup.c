/* service_backup.c -- makes a backup, or opens a scheduled one. A new one is written to a file
 * without a name, from one read transaction and at the disk's speed. A slow client reads that file,
 * and so pins no pages of the store. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "etcd_files/export.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/service/service_range.h"
#include "store/backup_directory.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"
#include "wire/dump.h"
#include "wire/old/old_lease.h"
#include "wire/reader.h"

void service_backup_file_failed(struct service_result *r, enum err err)
{
    if (err == ERR_NO_SPACE)
        r->code = SERVICE_NO_SPACE;
    else if (err == ERR_STOPPED)
        r->code = SERVICE_STOPPING;
    else
        r->code = SERVICE_FAILED;
    snprintf(r->text, sizeof r->text, "the backup cannot be written: %s", err_text(err));
}

struct service_backup {
    struct node *node;
    struct dump_file *file;
    struct reader *reader; /* of the file */
    struct export *export; /* NULL unless the backup is sent in etcd's format */
    struct service_backup_info info;
};

/* NULL: too many are open. */
static struct service_backup *backup_new(struct node *n, const char *path, struct service_result *r)
{
    struct service_backup *b = NULL;

    *r = (struct service_result){.code = SERVICE_OK};
    service_stamp(n, &r->stamp);
    if (atomic_fetch_add(&n->backups, 1) >= SERVICE_BACKUPS_MAX) {
        atomic_fetch_sub(&n->backups, 1);
        r->code = SERVICE_BUSY;
        return NULL;
    }
    b = xcalloc(1, sizeof *b);
    b->node = n;
    b->file = dump_file_new(path);
    return b;
}

static void hand_out(struct service_backup *b, struct service_backup **out, const struct service_result *r)
{
    b->reader = dump_file_reader(b->file);
    if (r->code == SERVICE_OK)
        *out = b;
    else
        service_backup_close(b);
}

/* Of an open file. If its header is corrupt, reading the backup fails later. */
static struct service_backup_info info_of(struct dump_file *file, uint64_t cluster, struct dump_id id)
{
    struct service_backup_info info = {
        .cluster = cluster, .index = id.pos.index, .term = id.pos.term, .size = id.size, .auth = AUTH_MODE_UNKNOWN};
    struct reader *r = dump_file_reader(file);

    if (dump_read_header(r)) {
        info.cluster_has_users = auth_metadata_is_used(&r->header.metadata.auth);
        info.auth = dump_auth_mode(&r->header);
    }
    reader_free(r);
    return info;
}

static void count_progress(void *node, uint64_t added)
{
    struct node *n = node;

    atomic_fetch_add(&n->backup_bytes, added);
}

/* The backup of compressed values can be far larger than the store. A file that does not fit would
 * first fill the disk, and make the member reject writes and drop its history. */
static bool may_fit(struct node *n)
{
    const uint64_t available = dir_free(n->options.datadir);

    if (available / COMPRESSION_RATIO_MAX > kv_store_used(n->kv))
        return true;
    return available >= service_range_size(n, view_of_text("")) + DUMP_FILE_RESERVE;
}

static void write_file(struct service_backup *b, enum backup_scope scope, struct service_result *r)
{
    struct node *n = b->node;
    struct dump_id id = {};
    struct kv_stats stats = {};
    struct service_stamp now;
    enum err err = may_fit(n) ? dump_file_create_nameless(b->file) : ERR_NO_SPACE;

    service_stamp(n, &now);
    dump_file_observe(b->file, count_progress, n);
    if (err == 0)
        err = kv_store_backup(n->kv, now.cluster, scope, auth_mode_of_options(&n->options), b->file, &n->leaving, &id);
    atomic_fetch_sub(&n->backup_bytes, dump_file_size(b->file));
    if (err == 0)
        err = kv_store_stats(n->kv, &stats);
    if (err == 0)
        b->info = info_of(b->file, now.cluster, id);
    b->info.cluster_has_users = stats.has_users; /* even if the file has only the keys */
    r->stamp.index = id.pos.index;
    if (err == ERR_CORRUPT || err == ERR_NO_RESOURCES || err == 0)
        r->code = service_of_store(n, err, view_of(NULL, 0), r);
    else
        service_backup_file_failed(r, err);
}

void service_backup_open(struct node *n, enum backup_scope scope, enum service_consistency c, unsigned deadline_ms,
                         struct service_backup **out, struct service_result *r)
{
    struct service_backup *b = backup_new(n, datadir_path(n->datadir, DATADIR_SCRATCH), r);

    if (b == NULL)
        return;
    service_scan_barrier(n, service_is_linearizable(c) ? SERVICE_CAUGHT_UP : c, deadline_ms, r);
    if (r->code == SERVICE_OK)
        write_file(b, scope, r);
    hand_out(b, out, r);
}

void service_scheduled_list(struct node *n, struct service_scheduled *out, struct service_result *r)
{
    struct backup_files found = {};
    struct why why = {};

    *r = (struct service_result){.code = SERVICE_OK};
    service_stamp(n, &r->stamp);
    if (n->options.backup_dir != NULL && backup_directory_list(n->options.backup_dir, &found, &why) != 0) {
        r->code = SERVICE_FAILED;
        snprintf(r->text, sizeof r->text, "%s", why.text);
        return;
    }
    *out = (struct service_scheduled){.has_directory = n->options.backup_dir != NULL, .files.all = found.all};
    for (size_t i = 0; i < found.count; i++)
        if (found.all[i].name.cluster == r->stamp.cluster)
            out->files.all[out->files.count++] = found.all[i];
    out->of_other_clusters = found.count - out->files.count;
}

/* The name alone is not enough: a change of users has no revision. */
bool service_scheduled_is_ahead(struct node *n, const struct backup_name *name)
{
    struct shared *s = node_lock(n);
    const raft_index applied = raft_applied_index(s->raft), revision = s->store.metadata.store_revision;
    struct dump_id id = {};
    bool is_ahead = name->revision > applied; /* if the file cannot be read */

    node_unlock_unchanged(n, &s);
    if (name->revision < revision)
        return false;
    const struct path path = backup_directory_path(n->options.backup_dir, name);
    struct dump_file *file = dump_file_new(path.text);
    if (dump_file_open(file, &id) == 0)
        is_ahead = id.pos.index > applied && info_of(file, name->cluster, id).auth != AUTH_MODE_NONE;
    dump_file_free(file);
    return is_ahead;
}

static void open_scheduled(struct service_backup *b, const char *path, struct service_result *r)
{
    struct dump_id id = {};
    struct stat st;
    enum err err = 0;

    if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
        r->code = SERVICE_NOT_FOUND;
        return;
    }
    err = dump_file_open(b->file, &id);
    if (err == ERR_NOT_FOUND) { /* it has just expired; once open, it stays readable */
        r->code = SERVICE_NOT_FOUND;
        return;
    }
    if (err != 0) {
        r->code = SERVICE_FAILED;
        snprintf(r->text, sizeof r->text, "the backup cannot be read: %s", err_text(err));
        return;
    }
    b->info = info_of(b->file, r->stamp.cluster, id);
    r->stamp.index = id.pos.index;
}

void service_scheduled_open(struct node *n, const struct backup_name *name, struct service_backup **out,
                            struct service_result *r)
{
    const char *directory = n->options.backup_dir;
    const struct path path = backup_directory_path(directory != NULL ? directory : "", name);
    struct service_backup *b = backup_new(n, path.text, r);

    if (b == NULL)
        return;
    if (directory == NULL || name->cluster != r->stamp.cluster)
        r->code = SERVICE_NOT_FOUND;
    else
        open_scheduled(b, path.text, r);
    hand_out(b, out, r);
}

static void check_availability(const struct shared *s, struct service_result *r)
{
    struct why obstacle;

    r->code = availability_explain(s, USE_BACKUP, clock_now_ms(), &obstacle);
    if (r->code != SERVICE_OK)
        snprintf(r->text, sizeof r->text, "no backup can be written now: %.200s", obstacle.text);
}

void service_scheduled_request(struct node *n, struct backup_request *out, struct service_result *r)
{
    if (n->options.backup_dir == NULL) {
        *r = (struct service_result){.code = SERVICE_CONFLICT};
        snprintf(r->text, sizeof r->text, "%s", advice("this member has no -backup-dir"));
        service_stamp(n, &r->stamp);
        return;
    }
    service_scan_barrier(n, SERVICE_CAUGHT_UP, SERVICE_DEADLINE_MS, r);
    if (r->code != SERVICE_OK)
        return;
    service_stamp(n, &r->stamp);

    struct shared *s = node_lock(n);
    check_availability(s, r);
    if (r->code == SERVICE_OK)
        *out = backup_schedule_find_request(&s->backups, backup_schedule_request(&s->backups, clock_now_ms()));
    node_unlock(n, &s);
}

void service_scheduled_progress(struct node *n, uint64_t id, struct backup_request *out, struct service_result *r)
{
    *r = (struct service_result){.code = SERVICE_OK};
    service_stamp(n, &r->stamp);

    struct shared *s = node_lock(n);
    const struct backup_request found = backup_schedule_find_request(&s->backups, id);
    if (found.state == BACKUP_REQUEST_WRITING && s->backups.active.id == 0)
        check_availability(s, r);
    node_unlock_unchanged(n, &s);
    if (r->code == SERVICE_OK)
        *out = found;
}

void service_backup_use_etcd_format(struct service_backup *b, struct view file_users, struct service_result *r)
{
    const struct export_options options = {.backup = b->reader,
                                           .dump = b->file,
                                           .scratch = datadir_path(b->node->datadir, DATADIR_SCRATCH),
                                           .seed = clock_random(),
                                           .auth.file_users = file_users,
                                           .cancel = &b->node->leaving};
    const enum err err = dump_read_header(b->reader) ? export_open(&options, &b->export, NULL) : b->reader->err;

    if (err != 0)
        service_backup_file_failed(r, err);
    else
        b->info.size = export_reader(b->export)->size;
}

static struct reader *output_of(const struct service_backup *b)
{
    return b->export != NULL ? export_reader(b->export) : b->reader;
}

const struct service_backup_info *service_backup_info(const struct service_backup *b)
{
    return &b->info;
}

bool service_backup_read(struct service_backup *b, size_t size, struct bytes *out)
{
    struct reader *output = output_of(b);

    size = (size_t)MIN(size, b->info.size - output->offset);
    if (size == 0 || !reader_has(output, size))
        return false;
    bytes_append(out, reader_take(output, size).data, size);
    if (out->overflow)
        return reader_fail(output, ERR_TOO_LONG, "the buffer is full");
    return true;
}

/* If the file cannot be read, service_backup_next fails at the same place. */
bool service_backup_has_long_key(const struct service_backup *b)
{
    struct reader *r = dump_file_reader(b->file);
    const bool is_open = dump_read_header(r);
    struct record record;
    bool has = false;

    while (is_open && !has && reader_next(r, &record))
        has = record.key.size > OLD_KEY_MAX;
    reader_free(r);
    return has;
}

bool service_backup_next(struct service_backup *b, struct record *out)
{
    if (b->reader->offset == 0 && !dump_read_header(b->reader))
        return false;
    return reader_next(b->reader, out);
}

bool service_backup_failed(const struct service_backup *b)
{
    return output_of(b)->err != 0;
}

void service_backup_close(struct service_backup *b)
{
    if (b == NULL)
        return;
    atomic_fetch_sub(&b->node->backups, 1);
    export_close(b->export);
    reader_free(b->reader);
    dump_file_free(b->file);
    free(b);
}
