/* kv_dump.c -- writes the store to a snapshot file, and loads one. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "store/dump_reader.h"
#include "store/dump_writer.h"
#include "store/kv_private.h"

#define PIECE_BYTES  (1u << 20) /* of the file, loaded in one transaction */
#define DISK_RESERVE (8u << 20) /* left free by a load, as by dump_file.c */

/* ---- to a file ---- */

static int write_records(struct dump_writer *w, struct kv_view *v, uint64_t *sum)
{
    struct record record;
    int err = kv_view_seek(v, view_of(NULL, 0), false);

    while (err == 0 && (err = kv_view_next(v, &record)) == 0) {
        *sum += content_record_hash(&record);
        err = dump_writer_record(w, &record);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int write_all(struct dump_writer *w, struct kv_view *v, uint64_t cluster, raft_index restoring)
{
    struct kv_position *position = xcalloc(1, sizeof *position);
    struct dump_header *header = xcalloc(1, sizeof *header);
    struct kv_view staged = {.store = v->store, .reader = v->reader, .table = kv_staging_table(&v->state.restoring)};
    uint64_t sum = 0;
    int err = kv_read_position(v->store, v->reader->txn, position);

    if (err != 0)
        goto out;
    header->cluster = cluster;
    header->position = position->applied;
    header->config_index = position->config_index;
    header->restoring = restoring;
    header->changed = position->changed;
    header->members = position->members;
    dump_writer_header(w, header);
    err = write_records(w, v, &sum);
    /* A store whose content does not match its hash is not given to other members. */
    if (err == 0 && sum + content_config_hash(position->config_index, &position->members) != position->hash)
        err = ERR_CORRUPT;
    /* With the records of a restore in progress, a member that gets the snapshot continues it. */
    if (err == 0 && restoring != 0) {
        dump_writer_staged(w);
        err = write_records(w, &staged, &sum);
    }
out:
    free(header);
    free(position);
    return err;
}

/* Closes the view as soon as the last record is written. */
static int dump_to(struct kv_store *s, uint64_t cluster, struct dump_file *file, const atomic_bool *cancel, bool all,
                   struct dump_id *out)
{
    struct dump_writer *w = NULL;
    struct kv_view *view = NULL;
    int err = kv_view_open(s, &view);

    if (err != 0)
        return err;
    w = dump_writer_new(file, cancel);
    err = write_all(w, view, cluster, all ? view->state.restoring.begin : 0);
    kv_view_close(view);
    if (err == 0)
        err = dump_writer_end(w, out);
    dump_writer_free(w);
    return err;
}

int kv_store_backup(struct kv_store *s, uint64_t cluster, struct dump_file *file, const atomic_bool *cancel,
                    struct dump_id *out)
{
    return dump_to(s, cluster, file, cancel, false, out);
}

int kv_store_dump(struct kv_store *s, uint64_t cluster, const char *fresh, const char *path, const atomic_bool *cancel,
                  struct dump_id *out)
{
    struct dump_file *file = dump_file_new(fresh);
    struct dump_id id;
    int err = dump_file_create(file);

    if (err == 0)
        err = dump_to(s, cluster, file, cancel, true, &id);
    if (err == 0)
        err = dump_file_publish(file, path);
    dump_file_free(file);
    if (err == 0)
        *out = id;
    else
        (void)dump_file_remove(fresh); /* the next attempt begins again anyway */
    return err;
}

/* ---- from a file ---- */

/* Writes position and members, which do not come from the log, and notes them in *state. */
static int put_installed(struct kv_store *s, MDB_txn *txn, const struct kv_position *p, struct kv_state *state)
{
    struct bytes members;
    int err = 0;

    state->applied = p->applied;
    state->changed = p->changed;
    state->config = content_config_hash(p->config_index, &p->members);
    err = kv_put_state(s, txn, state);
    bytes_init(&members, MEMBERS_SIZE_MAX);
    members_encode(&p->members, &members);
    if (err == 0)
        err = kv_put_members(s, txn, p->config_index, bytes_view(&members));
    if (err == 0)
        err = env_numbers_put(s->env, txn, "installed", &p->applied.index, 1);
    bytes_clear(&members);
    return err;
}

struct loading {
    struct kv_store *store;
    struct dump_reader *r;
    const atomic_bool *cancel; /* NULL: nothing else needs the disk */
    struct kv_position as;     /* position and members that the store will have */
    struct env *fresh;         /* the shadow environment being filled */
    enum dump_step step;
    struct kv_state state;
    uint64_t used; /* bytes, once all is loaded */
};

static int load_record(struct loading *l, MDB_cursor *live, MDB_cursor *partial, const struct record *r)
{
    uint64_t *sum = r->staged ? &l->state.restoring.sum : &l->state.records;

    l->state.restoring.count += r->staged;
    return env_error(l->fresh, kv_record_append(r->staged ? partial : live, r, sum));
}

/* Loads records up to the end of a piece of the file, in one transaction. The last transaction also
 * writes position and members. TABLE_1 becomes the live table. */
static int load_piece(struct loading *l)
{
    uint64_t end = dump_reader_offset(l->r) + PIECE_BYTES;
    struct record record;
    MDB_cursor *live = NULL, *partial = NULL; /* they end with the transaction */
    MDB_txn *txn;
    int err = env_write_begin(l->fresh, &txn);

    if (err != 0)
        return err;
    err = env_error(l->fresh, mdb_cursor_open(txn, env_table(l->fresh, TABLE_1), &live));
    if (err == 0)
        err = env_error(l->fresh, mdb_cursor_open(txn, env_table(l->fresh, TABLE_2), &partial));
    if (err == 0 && l->step == DUMP_HEADER && l->as.changed != 0)
        err = env_put_format(l->fresh, txn, KV_STORE_FORMAT);
    while (err == 0 && l->step != DUMP_END && dump_reader_offset(l->r) < end) {
        err = dump_reader_next(l->r, &l->step, &record);
        if (err == 0 && l->step == DUMP_RECORD)
            err = load_record(l, live, partial, &record);
    }
    if (err == 0 && l->step == DUMP_END)
        err = put_installed(l->store, txn, &l->as, &l->state);
    l->used = env_used(l->fresh, txn);
    return env_write_end(l->fresh, txn, err);
}

/* Loads all records; only the trailer shows whether the snapshot is valid. */
static int load_all(struct loading *l)
{
    int err = 0;

    while (err == 0 && l->step != DUMP_END) {
        uint64_t began = clock_now_ms();

        if (l->cancel != NULL && atomic_load(l->cancel))
            return ERR_STOPPED;
        err = env_disk_free(l->fresh) < DISK_RESERVE ? ERR_NO_SPACE : load_piece(l);
        if (err == 0)
            err = env_write_out(l->fresh);
        if (err == 0 && l->cancel != NULL)
            dump_rest_since(began);
    }
    return err;
}

/* Reads the header, which must be of `cluster`. The store gets position and members from it, or
 * from *as if that is given. */
static int read_header(struct loading *l, uint64_t cluster, const struct kv_position *as)
{
    const struct dump_header *h = dump_reader_header(l->r);
    struct record record;
    int err = dump_reader_next(l->r, &l->step, &record);

    if (err != 0)
        return err;
    l->state.restoring = (struct kv_restoring){.live = TABLE_1, .begin = h->restoring};
    if (as != NULL) {
        l->as = *as;
        return h->restoring != 0 ? ERR_FORMAT : 0; /* a snapshot between members, not a backup */
    }
    l->as = (struct kv_position){
        .applied = h->position, .config_index = h->config_index, .members = h->members, .changed = h->changed};
    return h->cluster != cluster ? ERR_INVALID : 0;
}

static int replace(struct loading *l, uint64_t cluster, const struct kv_position *as)
{
    struct kv_store *s = l->store;
    int err = read_header(l, cluster, as);

    if (err == 0)
        err = env_open_shadow(s->env, &l->fresh);
    if (err == 0)
        err = load_all(l);
    if (err == 0)
        err = env_swap(s->env, l->fresh);
    env_discard_shadow(s->env, l->fresh);
    if (err != 0)
        return err;
    s->state = l->state;
    s->committed = l->used;
    atomic_store(&s->used, l->used);
    kv_recent_restart(s->recent, s->state.applied.index);
    kv_update_free_space(s);
    return atomic_load(&s->quarantined) ? kv_store_end_quarantine(s) : 0;
}

int kv_store_load(struct kv_store *s, uint64_t cluster, const char *path, const atomic_bool *cancel)
{
    struct dump_file *file = dump_file_new(path);
    struct loading l = {.store = s, .r = dump_reader_new(file), .cancel = cancel};
    int err = dump_file_open(file, NULL);

    CHECK(s->open.txn == NULL);
    if (err == 0)
        err = replace(&l, cluster, NULL);
    dump_reader_free(l.r);
    dump_file_free(file);
    return err;
}

int kv_store_restore(struct kv_store *s, struct dump_file *file, const struct kv_position *as, struct why *why)
{
    struct loading l = {.store = s, .r = dump_reader_new(file)};
    int err = 0;

    CHECK(s->open.txn == NULL);
    err = replace(&l, 0, as);
    if (err == ERR_FORMAT || err == ERR_CORRUPT)
        err = why_set(why, ERR_FORMAT, "the backup is damaged at byte %llu: %s",
                      (unsigned long long)dump_reader_offset(l.r), dump_reader_fault(l.r));
    else if (err != 0)
        why_set(why, err, "the store cannot be written: %s", err_text(err));
    dump_reader_free(l.r);
    return err;
}

int kv_store_move(struct kv_store *s, const struct kv_position *as)
{
    MDB_txn *txn;
    int err = env_write_begin(s->env, &txn);

    if (err == 0)
        err = env_write_end(s->env, txn, put_installed(s, txn, as, &s->state));
    return err == 0 ? env_sync(s->env) : err;
}
