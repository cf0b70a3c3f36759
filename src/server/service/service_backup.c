/* service_backup.c -- a backup: the store in a file of its own, written from one view at the disk's
 * speed. A slow client reads that file and pins no pages of the store. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "server/service/service_private.h"
#include "store/dump_reader.h"

#define BACKUPS_MAX 2u /* at a time: each takes as much disk space as the store */

struct service_backup {
    struct node *node;
    struct dump_file *file;
    struct dump_reader *reader; /* of service_backup_next */
    struct service_backup_info info;
    uint64_t given; /* bytes, by service_backup_read */
    bool failed;
};

/* The code for an error of writing or reading the file. */
static enum service_code code_of(struct node *n, int err, struct service_result *r)
{
    if (err == ERR_CORRUPT || err == ERR_NO_RESOURCES || err == 0)
        return service_of_store(n, err, view_of(NULL, 0), r);
    snprintf(r->text, sizeof r->text, "the backup cannot be written: %s", err_text(err));
    return err == ERR_NO_SPACE ? SERVICE_NO_SPACE : err == ERR_STOPPED ? SERVICE_STOPPING : SERVICE_FAILED;
}

/* Writes the backup to a file whose name is removed before its first byte. */
static void write_file(struct service_backup *b, struct service_result *r)
{
    struct node *n = b->node;
    struct dump_id id = {.size = 0};
    int err = dump_file_create_nameless(b->file);

    b->info.cluster = service_cluster_id(n);
    if (err == 0)
        err = kv_store_backup(n->kv, b->info.cluster, b->file, &n->leaving, &id);
    b->info.index = id.pos.index;
    b->info.term = id.pos.term;
    b->info.size = id.size;
    r->stamp.index = id.pos.index;
    r->code = code_of(n, err, r);
}

void service_backup_open(struct node *n, enum service_consistency c, unsigned deadline_ms, struct service_backup **out,
                         struct service_result *r)
{
    struct service_backup *b = NULL;

    *r = (struct service_result){.code = SERVICE_OK};
    if (atomic_fetch_add(&n->backups, 1) >= BACKUPS_MAX) {
        atomic_fetch_sub(&n->backups, 1);
        service_stamp(n, &r->stamp);
        r->code = SERVICE_BUSY;
        return;
    }
    b = xcalloc(1, sizeof *b);
    b->node = n;
    b->file = dump_file_new(datadir_path(n->datadir, DATADIR_SCRATCH));
    b->reader = dump_reader_new(b->file);
    service_get(n, view_of_text(""), c, deadline_ms, NULL, r);
    if (r->code == SERVICE_OK)
        write_file(b, r);
    if (r->code == SERVICE_OK)
        *out = b;
    else
        service_backup_close(b);
}

const struct service_backup_info *service_backup_info(const struct service_backup *b)
{
    return &b->info;
}

bool service_backup_read(struct service_backup *b, size_t size, struct bytes *out)
{
    uint64_t left = b->info.size - b->given;
    uint8_t *room = NULL;

    if (left == 0 || b->failed)
        return false;
    if (size > left)
        size = (size_t)left;
    room = bytes_reserve(out, size);
    if (room == NULL || dump_file_read(b->file, b->given, room, size) != 0) {
        b->failed = true;
        return false;
    }
    out->size += size;
    b->given += size;
    return true;
}

bool service_backup_next(struct service_backup *b, struct record *out)
{
    int err = b->failed ? ERR_IO : dump_reader_record(b->reader, out);

    b->failed = err != 0 && err != ERR_NOT_FOUND;
    return err == 0;
}

bool service_backup_failed(const struct service_backup *b)
{
    return b->failed;
}

void service_backup_close(struct service_backup *b)
{
    if (b == NULL)
        return;
    atomic_fetch_sub(&b->node->backups, 1);
    dump_reader_free(b->reader);
    dump_file_free(b->file);
    free(b);
}
