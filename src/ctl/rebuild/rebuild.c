/* The base backup and the sorted changes are merged in one pass. Only the end of the base backup
 * shows that it is intact, so the result is a draft until then. */
#include "ctl/rebuild/rebuild.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/rebuild/change_index.h"
#include "ctl/rebuild/draft.h"
#include "ctl/rebuild/lease_index.h"
#include "store/disk/dump_file.h"
#include "wire/dump.h"
#include "wire/reader.h"

struct merge {
    struct change_index changes;
    struct lease_index leases;

    struct reader *base;
    struct record old; /* the base backup's next record, if `has_old` */
    bool has_old;

    struct backup_draft draft;
    struct bytes piece;
    struct dump_encoder encoder;
    struct rebuilt result;
};

static void exit_if_unsorted(struct merge *m, int error)
{
    if (error != 0)
        backup_draft_fail(&m->draft, m->draft.path);
}

static void advance_base(struct merge *m)
{
    m->has_old = reader_next(m->base, &m->old);
}

static void write_piece(struct merge *m)
{
    backup_draft_append(&m->draft, bytes_view(&m->piece));
    bytes_reset(&m->piece);
    progress_update(&m->draft.progress, (struct progress_count){m->base->offset, m->base->size});
}

static void write_record(struct merge *m, const struct record *r)
{
    dump_encode_record(&m->encoder, r);
    if (m->piece.size >= DUMP_FILE_PIECE)
        write_piece(m);
}

/* ---- the header and the users ---- */

static void begin_backup(struct merge *m)
{
    const struct archive_point last = m->changes.last;
    struct dump_header *header = xmalloc(sizeof *header);
    struct record user;

    *header = m->base->header;
    header->position.index = MAX(header->position.index, last.revision);
    metadata_restart(&header->metadata, last.revision, last.time_ms);
    m->encoder = dump_encode_header(header, &m->piece);
    free(header);
    while (dump_read_auth(m->base, &user))
        dump_encode_auth(&m->encoder, &user);
}

/* ---- keys ---- */

static void write_key(struct merge *m, const struct record *r)
{
    write_record(m, r);
    exit_if_unsorted(m, lease_index_add_use(&m->leases, r->lease));
    m->result.keys++;
}

static bool has_old_key(const struct merge *m)
{
    return m->has_old && !m->old.is_lease;
}

static void apply_change(struct merge *m, const struct change_line *change)
{
    while (has_old_key(m) && view_compare(m->old.key, change->record.key) < 0) {
        write_key(m, &m->old);
        advance_base(m);
    }
    if (has_old_key(m) && view_equal(m->old.key, change->record.key))
        advance_base(m);
    if (!change->is_deletion)
        write_key(m, &change->record);
}

static void merge_keys(struct merge *m)
{
    advance_base(m);
    while (m->base->err == 0 && change_index_next(&m->changes))
        apply_change(m, &m->changes.walk.change);
    while (has_old_key(m) && !m->changes.walk.is_corrupt) {
        write_key(m, &m->old);
        advance_base(m);
    }
}

/* ---- leases ---- */

/* A client may grant a lease's id again, so the later of two records counts. */
static void write_lease(struct merge *m, struct record lease)
{
    while (m->has_old && view_compare(m->old.key, lease.key) < 0)
        advance_base(m);

    const bool is_in_base = m->has_old && view_equal(m->old.key, lease.key);
    if (is_in_base && m->old.revision >= lease.revision) {
        write_record(m, &m->old);
        return;
    }
    if (!record_exists(&lease)) {
        lease.revision = m->changes.last.revision;
        lease.ttl_ms = REBUILD_GUESSED_TTL_MS;
        m->result.guessed_leases++;
    }
    lease.created = lease.revision;
    lease.version = 1;
    write_record(m, &lease);
}

static void merge_leases(struct merge *m)
{
    int error = lease_index_rewind(&m->leases);

    while (error == 0) {
        error = lease_index_next(&m->leases);
        if (error == 0)
            write_lease(m, m->leases.lease);
    }
    if (error != ERR_NOT_FOUND)
        exit_if_unsorted(m, error);
    while (m->has_old)
        advance_base(m);
}

/* ---- the whole ---- */

static void check_base_header(struct reader *base, const struct archive_name *name)
{
    const struct dump_header *h = &base->header;

    if (!dump_read_header(base))
        return;

    const bool is_backup = metadata_has_history(&h->metadata) && h->restoring == 0;
    const bool has_revisions = h->metadata.store_revision == name->first && h->position.index == name->last.revision;
    if (!is_backup || !has_revisions || h->cluster != name->cluster)
        (void)reader_fail(base, ERR_CORRUPT, "its header does not match its name");
}

static bool write_backup(struct merge *m, const char *target)
{
    backup_draft_open(&m->draft, target);
    m->draft.progress.label = "writing";
    begin_backup(m);
    merge_keys(m);
    if (!m->changes.walk.is_corrupt)
        merge_leases(m);
    (void)dump_encode_end(&m->encoder);
    write_piece(m);
    progress_end(&m->draft.progress);
    if (m->changes.walk.is_corrupt || !m->base->ended) {
        backup_draft_discard(&m->draft);
        return false;
    }
    backup_draft_commit(&m->draft, target);
    return true;
}

static bool merge_with_changes(struct merge *m, struct catalogue *c, struct rebuild_plan plan, const char *target)
{
    const struct path temporary = path_add(dir_temporary(), "/raftctl");
    const char *scratch = backup_goes_to_stdout(target) ? temporary.text : target;

    if (lease_index_open(&m->leases, scratch) != 0)
        err(EXIT_LOCAL_ERROR, "%s", scratch);
    change_index_build(&m->changes, c, plan, &m->leases, scratch);
    m->result.point = m->changes.last;

    const bool is_written = !m->changes.walk.is_corrupt && write_backup(m, target);
    change_index_clear(&m->changes);
    lease_index_close(&m->leases);
    return is_written;
}

bool rebuild_backup(struct catalogue *c, struct rebuild_plan plan, const char *target, struct rebuilt *out)
{
    struct catalogue_entry *base = &c->entries[plan.base];
    const struct path path = archive_name_path(c->directory, &base->name);
    struct dump_file *file = dump_file_new(path.text);
    struct merge *m = xcalloc(1, sizeof *m);
    const int error = dump_file_open(file, NULL);
    bool is_written = false;

    CHECK(base->name.kind == ARCHIVE_BASE);
    if (error == ERR_PERMISSION)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    bytes_init(&m->piece, BYTES_NO_LIMIT);
    m->base = dump_file_reader(file);
    m->base->err = error;
    check_base_header(m->base, &base->name);
    if (m->base->err == 0)
        is_written = merge_with_changes(m, c, plan, target);
    if (m->base->err != 0) {
        warnx("%s, %s", path.text, m->base->why.text[0] != '\0' ? m->base->why.text : err_text(m->base->err));
        base->health = FILE_UNUSABLE;
    }
    if (is_written)
        *out = m->result;
    reader_free(m->base);
    dump_file_free(file);
    bytes_clear(&m->piece);
    free(m);
    return is_written;
}
