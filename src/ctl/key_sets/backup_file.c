/* The file is read twice, since only its end shows that its records are right. */
#include "ctl/key_sets/backup_file.h"

#include <err.h>
#include <stdlib.h>

#include "ctl/io/exit_status.h"
#include "ctl/io/progress.h"
#include "etcd_files/import.h"
#include "store/disk/file.h"
#include "wire/jsonl/jsonl.h"

struct lease_time {
    uint64_t id, ttl_ms;
};

static int compare_leases(const void *first, const void *second)
{
    const struct lease_time *a = first, *b = second;

    return (a->id > b->id) - (a->id < b->id);
}

static size_t count_leases(const struct backup_file *f)
{
    return f->leases.size / sizeof(struct lease_time);
}

static bool begins_with_pair(struct spool *file)
{
    struct reader *lines = spool_reader(file);
    struct record pair;
    const bool has_pair = jsonl_read_bulk(lines, OPTIONS_VALUE_SIZE_MAX, &pair);

    reader_free(lines);
    return has_pair;
}

static bool is_of_prefix(const struct backup_file *f, const struct record *r)
{
    return !r->is_lease && !r->staged && view_starts_with(r->key, f->prefix);
}

static void note_record(struct backup_file *f, const struct record *r)
{
    if (is_of_prefix(f, r))
        f->keys_of_prefix++;
    if (r->is_lease && !r->staged)
        bytes_append(&f->leases, &(struct lease_time){record_lease_id(r->key), r->ttl_ms}, sizeof(struct lease_time));
}

static void exit_if_invalid(const struct reader *backup, const struct spool *file, enum backup_use use)
{
    const bool is_local = backup->err == ERR_NO_SPACE || backup->err == ERR_IO || backup->err == ERR_PERMISSION;

    if (backup->err != 0)
        errx(is_local ? EXIT_LOCAL_ERROR : EXIT_REFUSED, "%s%s, %s",
             use == BACKUP_TO_RESTORE ? "nothing was changed: " : "", file->name, backup->why.text);
}

static bool is_etcd_snapshot(struct spool *file)
{
    struct reader *in = spool_reader(file);
    const bool is_bbolt = reader_has_bbolt(in);

    reader_free(in);
    return is_bbolt;
}

/* Replaces the user's file by a temporary dump, which servers of every release can restore. */
static void convert_etcd_snapshot(struct backup_file *f, enum backup_use use)
{
    struct spool *file = &f->spool;
    const struct path scratch = path_add(dir_temporary(), "/raftctl");
    struct progress progress = {.label = "converting", .unit = PROGRESS_BYTES};
    struct reader *in = spool_reader(file);
    struct import *import = import_new(&(struct import_options){.fd = file->fd,
                                                                .size = file->content.size,
                                                                .stream = file->content.data == NULL ? in : NULL,
                                                                .scratch = scratch.text});
    struct reader *dump = import_reader(import);
    struct spool converted;

    spool_open(&converted);
    while (reader_has(dump, 1)) {
        (void)reader_has(dump, READER_PIECE_BYTES); /* the import returns one record at a time */
        spool_append(&converted, reader_take(dump, dump->rest.size));
        progress_update(&progress, (struct progress_count){dump->offset, 0});
    }
    progress_end(&progress);
    exit_if_invalid(dump, file, use);
    f->lacks_checksum = !import_info(import)->has_checksum;
    if (f->lacks_checksum)
        warnx("%s has no checksum, so corruption can go undetected; a member/snap/db also lacks the writes that were "
              "only in etcd's log",
              file->name);
    reader_free(dump);
    import_free(import);
    reader_free(in);
    spool_replace(file, &converted);
}

static void check(struct backup_file *f, enum backup_use use)
{
    struct progress progress = {.label = "checking", .unit = PROGRESS_BYTES};
    struct reader *backup = spool_reader(&f->spool);
    const bool has_header = reader_begin_backup(backup);
    struct record record;

    while (has_header && reader_next(backup, &record)) {
        note_record(f, &record);
        progress_update(&progress, (struct progress_count){backup->offset, f->spool.content.size});
    }
    progress_update(&progress, (struct progress_count){backup->offset, f->spool.content.size});
    progress_end(&progress);
    exit_if_invalid(backup, &f->spool, use);
    f->cluster = backup->header.cluster;
    f->revision = backup->header.metadata.store_revision;
    if (f->revision == 0) /* lines and old dumps name only an entry of the log */
        f->revision = backup->header.position.index;
    f->keys = backup->keys;
    f->has_users = auth_metadata_is_used(&backup->header.metadata.auth);
    f->auth = dump_auth_mode(&backup->header);
    reader_free(backup);
}

void backup_file_open(struct backup_file *f, const char *path, struct view prefix, enum backup_use use)
{
    *f = (struct backup_file){.prefix = prefix, .leases.limit = BYTES_NO_LIMIT};
    spool_open_file(&f->spool, path);
    if (is_etcd_snapshot(&f->spool))
        convert_etcd_snapshot(f, use);
    if (begins_with_pair(&f->spool))
        errx(EXIT_REFUSED, "%s contains keys but is not a backup: use raftctl import", f->spool.name);
    check(f, use);
    spool_map_file(&f->spool);
    if (count_leases(f) > 0)
        qsort(f->leases.data, count_leases(f), sizeof(struct lease_time), compare_leases);
}

bool backup_file_next(struct backup_file *f, struct record *out)
{
    if (f->reader == NULL) {
        f->reader = spool_reader(&f->spool);
        (void)reader_begin_backup(f->reader);
    }
    while (f->reader->err == 0 && reader_next(f->reader, out)) {
        if (is_of_prefix(f, out))
            return true;
        if (view_compare(out->key, f->prefix) > 0)
            return false;
    }
    if (f->reader->err != 0)
        errx(EXIT_LOCAL_ERROR, "%s has changed while it was read", f->spool.name);
    return false;
}

uint64_t backup_file_lease_ttl_ms(const struct backup_file *f, uint64_t lease)
{
    const struct lease_time wanted = {.id = lease};
    const struct lease_time *found = NULL;

    if (count_leases(f) > 0)
        found = bsearch(&wanted, f->leases.data, count_leases(f), sizeof wanted, compare_leases);
    return found != NULL ? found->ttl_ms : 0;
}

void backup_file_close(struct backup_file *f)
{
    if (f->reader != NULL)
        reader_free(f->reader);
    bytes_clear(&f->leases);
    spool_close(&f->spool);
}
