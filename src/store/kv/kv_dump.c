/* kv_dump.c -- writes the store to a snapshot file, and loads one. */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "store/disk/dump_file.h"
#include "store/disk/limits.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "store/kv/queue/queue_items.h"
#include "wire/auth/auth.h"
#include "wire/compression.h"

void kv_dump_pause(uint64_t began, const atomic_bool *cancel)
{
    const uint64_t pause_ms = KV_DUMP_PAUSE_FACTOR * (clock_now_ms() - began);

    if (pause_ms > 0 && cancel != NULL)
        nanosleep(&(struct timespec){.tv_nsec = (long)MIN(pause_ms, KV_DUMP_PAUSE_MS) * 1000000L}, NULL);
}

/* ---- to a file ---- */

struct dumping {
    struct dump_encoder encoder;
    struct dump_file *file;
    const atomic_bool *cancel;
    uint64_t piece_began; /* ms */
    const struct kv_store *store;
    /* The applier's progress counter (kv_store_steps) after the previous piece of the dump. If the
     * counter has changed since, writes are being applied. */
    uint64_t steps;
    int pauses_left;    /* the pieces until the pauses stop, unless another write is applied */
    struct bytes value; /* of the last record that a backup has expanded */
    /* The hashes of the expanded records minus those of their stored forms. */
    uint64_t hash_excess;
};

/* The pauses protect the latency of writes. While none are applied, they would only triple the
 * time, and the cluster may well be waiting for a snapshot to get a majority. */
static bool needs_pause(struct dumping *d)
{
    const uint64_t steps = kv_store_steps(d->store);

    if (steps != d->steps)
        d->pauses_left = KV_DUMP_PAUSE_PIECES;
    else if (d->pauses_left > 0)
        d->pauses_left--;
    d->steps = steps;
    return d->pauses_left > 0;
}

static enum err write_full_piece(struct dumping *d)
{
    if (d->encoder.out->size < DUMP_FILE_PIECE)
        return 0;
    const bool pauses = needs_pause(d);
    dump_file_set_pace(d->file, pauses ? DUMP_FILE_WAITS : DUMP_FILE_OVERLAPS);

    const enum err err = dump_file_append(d->file, d->encoder.out, d->cancel);
    if (err == 0 && pauses)
        kv_dump_pause(d->piece_began, d->cancel);
    d->piece_began = clock_now_ms();
    return err;
}

static enum err write_row(void *context, const struct history_row *row, const struct record *old)
{
    struct dumping *d = context;

    dump_encode_row(&d->encoder, row, old);
    return write_full_piece(d);
}

static enum err write_auth(void *context, const struct record *r)
{
    struct dumping *d = context;

    dump_encode_auth(&d->encoder, r);
    return write_full_piece(d);
}

static enum err write_auth_of_backup(void *context, const struct record *r)
{
    const struct record saved = auth_record_for_backup(r);

    return write_auth(context, &saved);
}

/* Replaces *r, which is all zero at first, by the record that follows it: the keys, then the
 * leases. */
static enum err next_record(struct kv_read_txn *t, struct record *r)
{
    if (r->is_lease)
        return kv_read_txn_next_lease(t, r->key, r);
    const enum err err = kv_read_txn_next(t, r);
    return err == ERR_NOT_FOUND ? kv_read_txn_next_lease(t, view_of(NULL, 0), r) : err;
}

static void encode_record(struct dumping *d, const struct record *stored)
{
    const uint64_t hash_before = d->encoder.hash;
    struct record plain = *stored;

    if (d->encoder.may_be_compressed || !record_is_compressed(stored)) {
        dump_encode_record(&d->encoder, stored);
        return;
    }
    compression_expand(&plain, &d->value);
    dump_encode_record(&d->encoder, &plain);
    d->hash_excess += d->encoder.hash - hash_before - content_record_hash(stored);
}

static enum err write_records(struct dumping *d, struct kv_read_txn *t)
{
    struct record record = {};
    enum err err = kv_read_txn_seek(t, view_of(NULL, 0), false);

    while (err == 0) {
        err = next_record(t, &record);
        if (err == ERR_NOT_FOUND)
            return 0;
        if (err != 0)
            return err;
        encode_record(d, &record);
        err = write_full_piece(d);
    }
    return err;
}

/* A snapshot has the history and the records of a restore in progress, and a backup has not. */
enum dump_kind { DUMP_OF_SNAPSHOT, DUMP_OF_KEYS, DUMP_OF_KEYS_AND_USERS };

/* The key for hashes stays among the members. */
static struct metadata metadata_of_backup(struct metadata m, enum dump_kind kind)
{
    metadata_record_restore(&m, m.store_revision);
    m.hash_key = (struct hash_key){0, 0};
    m.erased = 0;
    metadata_set_auth_of_backup(&m, kind == DUMP_OF_KEYS ? (struct auth_metadata){} : m.auth);
    return m;
}

static enum err raise_format_for_user(void *metadata, const struct record *r)
{
    const struct record saved = auth_record_for_backup(r);
    struct metadata *m = metadata;

    m->format = MAX(m->format, auth_record_format(&saved));
    return 0;
}

/* Closes the read transaction as soon as the last record is encoded. */
static enum err dump_to(struct kv_store *s, uint64_t cluster, struct dump_file *file, const atomic_bool *cancel,
                        enum dump_kind kind, enum auth_mode auth, struct dump_id *out)
{
    bytes_auto_t piece = {.limit = DUMP_FILE_PIECE + 2 * ENTRY_PAYLOAD_MAX};
    struct kv_read_txn *t = NULL;
    struct kv_position p = {};
    struct dump_header *h = NULL;
    struct dumping d = {.file = file,
                        .cancel = cancel,
                        .piece_began = clock_now_ms(),
                        .store = s,
                        .steps = kv_store_steps(s),
                        .value.limit = BYTES_NO_LIMIT};
    uint64_t sum = 0;
    enum err err = kv_read_txn_open(s, &t);

    if (err == 0)
        err = kv_read_position(s, t->reader->txn, &p);
    if (err != 0) {
        kv_read_txn_close(t);
        return err;
    }
    h = xcalloc(1, sizeof *h);
    h->cluster = cluster;
    h->position = p.applied;
    h->config_index = p.config_index;
    h->metadata = kind == DUMP_OF_SNAPSHOT ? p.metadata : metadata_of_backup(p.metadata, kind);
    if (kind != DUMP_OF_SNAPSHOT && h->metadata.format >= FORMAT_USERS)
        err = kv_auth_visit_all(t, raise_format_for_user, &h->metadata);
    if (kind != DUMP_OF_SNAPSHOT)
        dump_set_auth_mode(h, p.metadata.auth.is_on ? AUTH_MODE_USERS : auth);
    h->members = p.members;
    h->restoring = kind == DUMP_OF_SNAPSHOT ? t->state.restoring.begin : 0;
    d.encoder = dump_encode_header(h, &piece);
    if (kind == DUMP_OF_SNAPSHOT)
        err = kv_rows_visit_all(t, write_row, &d);
    else /* a backup has plain values in every format */
        d.encoder.may_be_compressed = false;
    if (err == 0 && h->metadata.format >= FORMAT_USERS)
        err = kv_auth_visit_all(t, kind == DUMP_OF_SNAPSHOT ? write_auth : write_auth_of_backup, &d);
    if (err == 0)
        err = write_records(&d, t);
    /* A store whose content does not match its hash is not given to other members. */
    if (err == 0 && d.encoder.hash - d.hash_excess + content_metadata_hash(&p.metadata) != p.hash)
        err = ERR_CORRUPT;
    /* With the records of a restore in progress, a member that gets the snapshot continues it. */
    if (err == 0 && h->restoring != 0) {
        struct kv_read_txn staged = {
            .store = t->store, .reader = t->reader, .state = t->state, .table = kv_staging_table(&t->state.restoring)};

        kv_cursors_open(&staged.cursors, s->env, t->reader->txn, staged.table);
        staged.keys = (struct queue_cursor){.queue = &staged.queue, .rows = &staged.cursors.records};
        staged.queue.reader = t->reader;
        dump_encode_staged(&d.encoder);
        err = write_records(&d, &staged);
        kv_cursors_close(&staged.cursors);
    }
    kv_read_txn_close(t);
    bytes_clear(&d.value);
    sum = dump_encode_end(&d.encoder);
    if (err == 0)
        err = dump_file_append(file, &piece, cancel);
    if (err == 0)
        *out = (struct dump_id){.pos = p.applied, .size = dump_file_size(file), .checksum = sum};
    free(h);
    return err;
}

enum err kv_store_backup(struct kv_store *s, uint64_t cluster, enum backup_scope scope, enum auth_mode auth,
                         struct dump_file *file, const atomic_bool *cancel, struct dump_id *out)
{
    return dump_to(s, cluster, file, cancel, scope == BACKUP_WITH_USERS ? DUMP_OF_KEYS_AND_USERS : DUMP_OF_KEYS, auth,
                   out);
}

enum err kv_dump_snapshot(struct kv_store *s, uint64_t cluster, struct dump_file *file, const atomic_bool *cancel,
                          struct dump_id *out)
{
    return dump_to(s, cluster, file, cancel, DUMP_OF_SNAPSHOT, AUTH_MODE_UNKNOWN, out);
}

enum err kv_store_hash_as_backup(struct kv_store *s, const atomic_bool *cancel, uint64_t *out)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct kv_read_txn *t = NULL;
    struct kv_position p = {};
    struct record r = {};
    enum err err = kv_read_txn_open(s, &t);

    if (err == 0)
        err = kv_read_position(s, t->reader->txn, &p);
    if (err == 0)
        err = kv_read_txn_seek(t, view_of(NULL, 0), false);

    uint64_t hash = content_config_hash(p.config_index, &p.members);
    while (err == 0) {
        err = atomic_load(cancel) ? ERR_STOPPED : next_record(t, &r);
        if (err != 0)
            break;
        compression_expand(&r, &value);
        hash += content_record_hash(&r);
    }
    kv_read_txn_close(t);
    if (err != ERR_NOT_FOUND)
        return err;
    *out = hash;
    return 0;
}

/* A file that turns out not to fit would first fill the disk, and make the member reject writes and
 * drop its history. So a snapshot that may not fit is measured first. */
static enum err check_space(struct kv_store *s, uint64_t cluster, const atomic_bool *cancel, uint64_t *required)
{
    const uint64_t available = env_disk_free(s->env);
    struct dump_file *counter = NULL;
    struct dump_id id;
    enum err err = 0;

    if (available > 2 * (kv_store_used(s) + kv_store_history_used(s) + s->queue_committed) + DUMP_FILE_RESERVE)
        return 0;
    counter = dump_file_new_counter();
    err = kv_dump_snapshot(s, cluster, counter, cancel, &id);
    dump_file_free(counter);
    if (err != 0 || available >= id.size + DUMP_FILE_RESERVE)
        return err;
    *required = id.size;
    return ERR_NO_SPACE;
}

enum err kv_store_dump(struct kv_store *s, uint64_t cluster, const char *fresh, const char *path,
                       const atomic_bool *cancel, struct dump_id *out)
{
    struct dump_file *file = dump_file_new(fresh);
    struct dump_id id;
    enum err err = check_space(s, cluster, cancel, &out->size);

    if (err == 0)
        err = dump_file_create(file);
    if (err == 0)
        err = kv_dump_snapshot(s, cluster, file, cancel, &id);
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

/* Writes a position that the log need not have: a start then resets the log. */
static enum err put_position(struct kv_store *s, MDB_txn *txn, const struct kv_state *state)
{
    const enum err err = kv_put_state(s, txn, state);

    return err == 0 ? env_numbers_put(s->env, txn, "installed", &state->applied.index, 1) : err;
}

/* Writes position and members, which do not come from the log, and notes them in *state. */
static enum err put_installed(struct kv_store *s, MDB_txn *txn, const struct kv_position *p, struct kv_state *state)
{
    bytes_auto_t members = {.limit = MEMBERS_SIZE_MAX};
    enum err err = 0;

    state->applied = p->applied;
    state->metadata = p->metadata;
    state->config = content_config_hash(p->config_index, &p->members);
    err = put_position(s, txn, state);
    members_encode(&p->members, p->metadata.format, &members);
    if (err == 0)
        err = kv_put_members(s, txn, p->config_index, bytes_view(&members));
    return err;
}

struct loading {
    struct kv_store *store;
    struct reader *r;
    const atomic_bool *cancel;    /* NULL: nothing else needs the disk */
    const struct kv_position *as; /* position and members that the store will have */
    struct env *fresh;            /* the shadow environment being filled */
    struct kv_state state;
    struct kv_usage usage; /* once all is loaded */
    bool is_backup;
    bool shares_disk; /* with a log, which a new member does not have */
};

static enum err load_record(struct loading *l, struct kv_cursors *live, struct kv_cursors *partial, struct record *r)
{
    const struct kv_values values = {.env = l->fresh, .txn = live->records.table.txn, .state = &l->state.values};
    const struct kv_leases leases = {.env = l->fresh,
                                     .txn = live->records.table.txn,
                                     .table = r->staged ? TABLE_2 : TABLE_1,
                                     .format = l->as->metadata.format};
    uint64_t *sum = r->staged ? &l->state.restoring.sum : &l->state.records;

    if (r->staged)
        l->state.restoring.count++;
    if (r->is_lease)
        return kv_leases_append(&leases, r, sum);
    if (r->staged)
        return kv_record_append(partial, r, sum);
    if (l->as->metadata.format >= FORMAT_COMPRESSED)
        kv_values_assign(values.state, r);

    const enum err err = r->value_id != 0 ? kv_values_put(&values, r) : 0;
    return err == 0 ? kv_record_append(live, r, sum) : err;
}

/* Loads the rows of the history up to the offset `end` of the file. A store that is made from a
 * backup begins without history, so it passes over those of a snapshot. */
static enum err load_rows(struct loading *l, MDB_txn *txn, uint64_t end)
{
    struct kv_row_writer writer = {};
    const struct kv_row_sink sink = {l->fresh, txn, &writer, &l->state.stream_end, false};
    struct history_row row;
    struct record old;
    enum err err = 0;

    if (l->as->metadata.kept.bytes == 0)
        return 0;
    while (l->r->offset < end && dump_read_row(l->r, &row, &old))
        kv_rows_hold(sink, &row, &old, content_record_hash(&old));
    err = l->r->err == 0 ? kv_rows_flush(sink) : l->r->err;
    kv_rows_clear(&writer);
    return err;
}

/* The same for users, roles and rate limits. */
static enum err load_auth(struct loading *l, MDB_txn *txn, uint64_t end)
{
    struct record r;
    enum err err = 0;

    if (l->as->metadata.auth.totals.bytes == 0)
        return 0;
    CHECK(auth_totals_equal(l->as->metadata.auth.totals, l->r->header.metadata.auth.totals));
    while (err == 0 && l->r->offset < end && dump_read_auth(l->r, &r))
        err = kv_auth_append(l->fresh, txn, &r);
    return err == 0 ? l->r->err : err;
}

/* A snapshot must keep the stored form of its values, but a user's file is compressed again. */
static bool read_record(const struct loading *l, struct bytes *buffer, struct record *out)
{
    if (!l->is_backup)
        return reader_next_stored(l->r, out);
    if (!reader_next(l->r, out))
        return false;
    if (l->as->metadata.format >= FORMAT_COMPRESSED)
        compression_compress(out, buffer);
    return true;
}

/* Loads records up to the end of a piece of the file, in one transaction. The last transaction also
 * writes position and members. TABLE_1 becomes the live table. */
static enum err load_piece(struct loading *l)
{
    uint64_t end = l->r->offset + DUMP_FILE_PIECE;
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct record record;
    struct kv_cursors live, partial;
    MDB_txn *txn;
    enum err err = env_write_begin(l->fresh, &txn);

    if (err != 0)
        return err;
    kv_cursors_open(&live, l->fresh, txn, TABLE_1);
    kv_cursors_open(&partial, l->fresh, txn, TABLE_2);
    if (l->r->count == 0)
        err = env_put_format(l->fresh, txn, l->as->metadata.format);
    if (err == 0)
        err = load_rows(l, txn, end);
    if (err == 0)
        err = load_auth(l, txn, end);
    while (err == 0 && !l->r->ended && l->r->offset < end) {
        if (read_record(l, &value, &record))
            err = load_record(l, &live, &partial, &record);
        else
            err = l->r->err;
    }
    kv_cursors_close(&live);
    kv_cursors_close(&partial);
    if (err == 0 && l->r->ended)
        err = put_installed(l->store, txn, l->as, &l->state);
    l->usage = kv_usage_of(l->fresh, txn, &l->state);
    return env_write_end(l->fresh, txn, err);
}

/* Keeps the sync at the end short. */
static enum err write_out(const struct loading *l, unsigned pieces)
{
    if (pieces % KV_LOAD_SYNC_PIECES == 0)
        return env_sync(l->fresh);
    return l->shares_disk ? file_write_out(l->fresh->file->fd, 0, 0) : file_write_behind(l->fresh->file->fd);
}

/* Loads all records; only the trailer shows whether the snapshot is valid. */
static enum err load_all(struct loading *l)
{
    enum err err = 0;

    for (unsigned pieces = 1; err == 0 && !l->r->ended; pieces++) {
        uint64_t began = clock_now_ms();

        if (l->cancel != NULL && atomic_load(l->cancel))
            return ERR_STOPPED;
        if (env_disk_free(l->fresh) < DUMP_FILE_RESERVE)
            return ERR_NO_SPACE;
        kv_count_step(l->store);
        err = load_piece(l);
        if (err == 0)
            err = write_out(l, pieces);
        if (err == 0 && l->shares_disk)
            kv_dump_pause(began, l->cancel);
    }
    return err;
}

static enum err load_shadow(struct loading *l)
{
    const enum err err = env_open_shadow(l->store->env, &l->fresh);

    l->state.restoring = (struct kv_restoring){.live = TABLE_1, .begin = l->r->header.restoring};
    return err == 0 ? load_all(l) : err;
}

static struct kv_position position_of(const struct dump_header *h)
{
    return (struct kv_position){
        .applied = h->position, .config_index = h->config_index, .members = h->members, .metadata = h->metadata};
}

enum err kv_dump_load_shadow(struct kv_store *s, struct reader *r, const atomic_bool *cancel, struct env **shadow)
{
    if (!dump_read_header(r))
        return r->err;

    const struct kv_position as = position_of(&r->header);
    struct loading l = {.store = s, .r = r, .cancel = cancel, .as = &as, .shares_disk = true};
    const enum err err = load_shadow(&l);

    *shadow = l.fresh;
    return err;
}

void kv_adopt_state(struct kv_store *s, const struct kv_state *state, struct kv_usage usage)
{
    CHECK(state->queue.count == 0);
    s->state = *state;
    CHECK(queue_build_index(&(struct queue){.extent = &s->state.queue}, s->queue_versions) == 0);
    kv_update_committed(s, usage);
    kv_update_free_space(s);
}

static enum err replace(struct loading *l)
{
    struct kv_store *s = l->store;

    CHECK(s->open.txn == NULL);
    l->shares_disk = s->state.applied.index != 0;
    enum err err = load_shadow(l);
    if (err == 0) {
        kv_update_compact_revision(s, l->state.metadata.compact_revision);
        err = env_swap(s->env, l->fresh);
    }
    env_discard_shadow(s->env, l->fresh, &s->steps);
    if (err != 0)
        return err;
    kv_adopt_state(s, &l->state, l->usage);
    s->needs_trim = false;
    kv_recent_restart(s->recent, s->state.applied.index);
    return atomic_load(&s->quarantined) ? kv_store_end_quarantine(s) : 0;
}

enum err kv_store_load(struct kv_store *s, uint64_t cluster, const char *path, const atomic_bool *cancel)
{
    struct dump_file *file = dump_file_new(path);
    enum err err = dump_file_open(file, NULL);
    struct reader *r = dump_file_reader(file);
    const struct dump_header *h = &r->header;

    if (err == 0 && !dump_read_header(r))
        err = r->err;
    if (err == 0 && h->cluster != cluster)
        err = ERR_INVALID;
    if (err == 0 && h->metadata.format >= FORMAT_USERS && !hash_key_is_set(h->metadata.hash_key))
        err = ERR_FORMAT; /* a backup */
    if (err == 0) {
        const struct kv_position as = position_of(h);

        err = replace(&(struct loading){.store = s, .r = r, .cancel = cancel, .as = &as});
    }
    if (err == 0 && s->observer != NULL)
        s->observer->loaded(s->observer->context, h->position.index);
    reader_free(r);
    dump_file_free(file);
    return err;
}

void kv_store_remove_snapshot(struct kv_store *s, const char *path)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);

    (void)dump_file_remove(path);
    if (fd < 0)
        return;
    file_free_deleted(fd, &s->steps);
    close(fd);
}

enum err kv_store_restore(struct kv_store *s, struct reader *backup, const struct kv_position *as)
{
    if (backup->header.restoring != 0)
        reader_fail(backup, ERR_FORMAT, DUMP_NO_BACKUP);
    if (backup->err != 0)
        return backup->err;
    return replace(&(struct loading){.store = s, .r = backup, .as = as, .is_backup = true});
}

struct moving {
    struct kv_store *store;
    const struct kv_position *as;
};

static enum err write_move(void *context, MDB_txn *txn)
{
    const struct moving *m = context;

    return put_installed(m->store, txn, m->as, &m->store->state);
}

enum err kv_store_move(struct kv_store *s, const struct kv_position *as)
{
    const enum err err = env_write(s->env, write_move, &(struct moving){s, as});

    s->needs_trim = metadata_has_history(&as->metadata);
    return err == 0 ? env_sync(s->env) : err;
}

struct bumping {
    struct kv_store *store;
    const struct kv_state *state;
};

static enum err write_bump(void *context, MDB_txn *txn)
{
    const struct bumping *l = context;

    return put_position(l->store, txn, l->state);
}

enum err kv_store_bump(struct kv_store *s, const struct entry *e, uint64_t *hash)
{
    struct kv_state state = s->state;
    struct command c;
    enum err err = 0;

    CHECK(s->open.txn == NULL);
    CHECK(command_decode(entry_payload(e), &c) == 0);
    command_record_time(&c, &state.metadata);
    state.applied = (struct raft_pos){.index = command_bump_of(e), .term = entry_pos(e).term};
    env_work_begin(s->env);
    err = env_write(s->env, write_bump, &(struct bumping){s, &state});
    env_work_end(s->env);
    if (err != 0)
        return err;
    s->state = state;
    kv_recent_restart(s->recent, state.applied.index);
    *hash = kv_state_hash(&state);
    return env_sync(s->env);
}
