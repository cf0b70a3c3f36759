/* Only the end of the base backup shows that it is intact, so the result is a draft until then. */
#include "ctl/rebuild/rebuild.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/limits.h"
#include "ctl/rebuild/draft.h"
#include "ctl/rebuild/merge.h"
#include "store/disk/dump_file.h"
#include "wire/dump.h"
#include "wire/reader.h"

struct writing {
    struct reader *base;
    struct backup_draft draft;
    struct bytes piece;
    struct dump_encoder encoder;
};

static void write_piece(struct writing *w)
{
    backup_draft_append(&w->draft, bytes_view(&w->piece));
    bytes_reset(&w->piece);
    progress_update(&w->draft.progress, (struct progress_count){w->base->offset, w->base->size});
}

static void write_record(void *writing, const struct record *r)
{
    struct writing *w = writing;

    dump_encode_record(&w->encoder, r);
    if (w->piece.size >= DUMP_FILE_PIECE)
        write_piece(w);
}

static void write_header_and_users(struct writing *w, struct archive_point last)
{
    struct dump_header *header = xmalloc(sizeof *header);
    struct record user;

    *header = w->base->header;
    header->position.index = MAX(header->position.index, last.revision);
    metadata_restart(&header->metadata, last.revision, last.time_ms);
    w->encoder = dump_encode_header(header, &w->piece);
    free(header);
    while (dump_read_auth(w->base, &user))
        dump_encode_auth(&w->encoder, &user);
}

static bool write_backup(struct merge *m, const char *target)
{
    struct writing w = {.base = m->base.in, .piece.limit = BYTES_NO_LIMIT};

    backup_draft_open(&w.draft, target);
    w.draft.progress.label = "writing";
    write_header_and_users(&w, m->result.point);

    const enum merge_end end = merge_run(m, (struct merge_sink){write_record, &w});
    if (end == MERGE_SCRATCH_FAILED)
        backup_draft_fail(&w.draft, w.draft.path);
    (void)dump_encode_end(&w.encoder);
    write_piece(&w);
    bytes_clear(&w.piece);
    progress_end(&w.draft.progress);
    if (end == MERGE_CORRUPT) {
        backup_draft_discard(&w.draft);
        return false;
    }
    backup_draft_commit(&w.draft, target);
    return true;
}

bool rebuild_backup(struct catalogue *c, struct rebuild_plan plan, const char *target, struct rebuilt *out)
{
    const struct path temporary = path_add(dir_temporary(), "/raftctl");
    struct merge *m = merge_open(c, plan, backup_goes_to_stdout(target) ? temporary.text : target);

    if (m == NULL)
        return false;

    const bool is_written = write_backup(m, target);
    if (is_written)
        *out = m->result;
    merge_close(m);
    return is_written;
}
