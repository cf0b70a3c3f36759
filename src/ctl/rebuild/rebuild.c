/* Only the end of the base backup shows that it is intact, so the result is a draft until then. */
#include "ctl/rebuild/rebuild.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/limits.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/draft.h"
#include "ctl/rebuild/merge.h"
#include "ctl/rebuild/moment_users.h"
#include "store/disk/dump_file.h"
#include "wire/dump.h"
#include "wire/reader.h"

struct writing {
    struct reader *base;
    const struct moment_users *users;
    unsigned users_format; /* see moment_users_format; 0 without users */
    struct rebuild_options options;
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

/* Without its users, a backup must not reach a server that admits more clients than they did. */
static void leave_out_users(struct dump_header *h, const struct moment_users *users)
{
    if (users->auth.is_on || !users->is_certain)
        dump_set_auth_mode(h, AUTH_MODE_USERS);
    metadata_set_auth_of_backup(&h->metadata, (struct auth_metadata){});
}

static void write_header(struct writing *w, struct archive_point last)
{
    struct dump_header *header = xmalloc(sizeof *header);

    *header = w->base->header;
    header->position.index = MAX(w->users->index, last.revision);
    metadata_restart(&header->metadata, last.revision, last.time_ms);
    if (w->options.scope == BACKUP_WITH_USERS)
        metadata_set_auth_of_backup(&header->metadata, w->users->auth);
    else
        leave_out_users(header, w->users);
    header->metadata.format = MAX(header->metadata.format, w->users_format);
    w->encoder = dump_encode_header(header, &w->piece);
    free(header);
}

static enum rebuild_end write_content(struct writing *w, struct merge *m)
{
    const bool has_users = w->options.scope == BACKUP_WITH_USERS;
    const bool are_users_right = !has_users || moment_users_encode(w->users, w->base, &w->encoder);
    const enum merge_end end = merge_run(m, (struct merge_sink){write_record, w});

    if (end == MERGE_SCRATCH_FAILED)
        backup_draft_fail(&w->draft, w->draft.path);
    if (end == MERGE_CORRUPT)
        return REBUILD_CORRUPT;
    if (!are_users_right)
        return REBUILD_LACKS_USERS;
    if (m->result.guessed_leases > 0 && !w->options.may_guess_leases)
        return REBUILD_LACKS_LEASES;
    return REBUILD_SAVED;
}

/* Standard output gets no trailer after a failure, so that no reader accepts the backup. */
static enum rebuild_end write_backup(struct writing *w, struct merge *m, const char *target)
{
    backup_draft_open(&w->draft, target);
    w->draft.progress.label = "writing";
    write_header(w, m->result.point);

    const enum rebuild_end end = write_content(w, m);
    (void)dump_encode_end(&w->encoder);
    if (end == REBUILD_SAVED)
        write_piece(w);
    bytes_clear(&w->piece);
    progress_end(&w->draft.progress);
    if (end == REBUILD_SAVED)
        backup_draft_commit(&w->draft, target);
    else
        backup_draft_discard(&w->draft);
    return end;
}

/* The header precedes the users but depends on them, so they are read twice. */
static enum rebuild_end prepare_users(struct writing *w, struct catalogue *c, size_t base)
{
    struct base_file file;

    if (w->options.scope != BACKUP_WITH_USERS)
        return REBUILD_SAVED;
    if (!w->users->is_certain)
        return REBUILD_LACKS_USERS;
    base_file_open(&file, c, base);
    w->users_format = moment_users_format(w->users, file.in);
    const bool is_readable = file.in->err == 0;
    base_file_close(&file);
    return is_readable ? REBUILD_SAVED : REBUILD_CORRUPT;
}

enum rebuild_end rebuild_backup(struct catalogue *c, const struct period *period, struct rebuild_plan plan,
                                struct rebuild_options options, const char *target, struct rebuilt *out)
{
    const struct path temporary = path_add(dir_temporary(), "/raftctl");
    struct merge *m = merge_open(c, plan, backup_goes_to_stdout(target) ? temporary.text : target);

    if (m == NULL)
        return REBUILD_CORRUPT;

    struct moment_users users = moment_users_find(c, period, plan, &m->base.in->header);
    struct writing w = {.base = m->base.in, .users = &users, .options = options, .piece.limit = BYTES_NO_LIMIT};
    enum rebuild_end end = prepare_users(&w, c, plan.base);
    if (end == REBUILD_SAVED)
        end = write_backup(&w, m, target);
    *out = m->result;
    moment_users_clear(&users);
    merge_close(m);
    return end;
}
