/* fake_dump.c -- dump_file.h and the snapshots of kv_store.h, in memory: two files for each
 * machine. They have the real format (wire/dump.c), so a wrong chunk is detected as in a server. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/codec.h"
#include "sim.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_copy.h"
#include "wire/dump.h"

struct dump_file {
    char path[16];
    bool reading;
    struct bytes copy; /* the content when it was opened: the file may be replaced meanwhile */
};

/* ---- files ---- */

static struct bytes *file_at(const char *path)
{
    struct machine *m = sim_world()->current;

    return strcmp(path, SIM_DUMP) == 0 ? &m->dump : &m->incoming;
}

void disk_files_clear(struct machine *m)
{
    bytes_clear(&m->dump);
    bytes_clear(&m->incoming);
    bytes_init(&m->dump, SIM_FILE_MAX);
    bytes_init(&m->incoming, SIM_FILE_MAX);
}

/* A start deletes the own snapshot, and finds of the incoming one what a crash has left. */
void disk_files_start(struct machine *m)
{
    m->world->current = m;
    if (m->dump.limit == 0)
        disk_files_clear(m);
    bytes_reset(&m->dump);
    if (m->incoming.size > 0 && sim_random_event(m->world, 300))
        m->incoming.size = sim_below(m->world, m->incoming.size);
}

struct dump_file *dump_file_new(const char *path)
{
    struct dump_file *f = xcalloc(1, sizeof *f);

    CHECK(strlen(path) < sizeof f->path);
    memcpy(f->path, path, strlen(path) + 1);
    bytes_init(&f->copy, SIM_FILE_MAX);
    return f;
}

void dump_file_close(struct dump_file *f)
{
    f->reading = false;
    bytes_clear(&f->copy);
}

void dump_file_free(struct dump_file *f)
{
    if (f == NULL)
        return;
    dump_file_close(f);
    free(f);
}

enum err dump_file_peek(const char *path, uint64_t *cluster, struct raft_pos *pos)
{
    struct reader *r = reader_of_view(bytes_view(file_at(path)));
    enum err err = r->size == 0 ? ERR_NOT_FOUND : dump_read_header(r) ? 0 : r->err;

    if (err == 0) {
        *cluster = r->header.cluster;
        *pos = r->header.position;
    }
    reader_free(r);
    return err;
}

enum err dump_file_valid_size(const char *path, const atomic_bool *, uint64_t *whole)
{
    struct reader *r = reader_of_view(bytes_view(file_at(path)));
    bool valid = dump_read_header(r);
    struct history_row row;
    struct record record;

    while (valid) {
        *whole = r->offset;
        valid = dump_read_row(r, &row, &record) || dump_read_auth(r, &record) || reader_next(r, &record);
    }
    if (r->ended)
        *whole = r->offset;
    /* The file may be incomplete, but no fault corrupts it. */
    CHECK(r->ended || strstr(r->why.text, "is truncated") != NULL || strstr(r->why.text, "it is empty") != NULL);
    reader_free(r);
    return 0;
}

static enum err read_id(const struct dump_file *f, struct dump_id *id)
{
    struct reader *r = reader_of_view(bytes_view(&f->copy));

    CHECK(dump_read_header(r));
    *id = (struct dump_id){
        .pos = r->header.position, .size = f->copy.size, .checksum = codec_get_u64(f->copy.data + f->copy.size - 8)};
    reader_free(r);
    return 0;
}

enum err dump_file_open(struct dump_file *f, struct dump_id *id)
{
    struct bytes *file = file_at(f->path);

    dump_file_close(f);
    if (file->size == 0)
        return ERR_NOT_FOUND;
    bytes_append(&f->copy, file->data, file->size);
    f->reading = true;
    return read_id(f, id);
}

enum err dump_file_read(struct dump_file *f, uint64_t offset, void *out, size_t size)
{
    CHECK(offset + size <= f->copy.size);
    memcpy(out, f->copy.data + offset, size);
    return 0;
}

enum err dump_file_create(struct dump_file *f)
{
    bytes_reset(file_at(f->path));
    return 0;
}

void dump_file_set_pace(struct dump_file *, enum dump_file_pace)
{
}

enum err dump_file_write(struct dump_file *f, uint64_t offset, struct view bytes)
{
    struct bytes *file = file_at(f->path);
    struct machine *m = sim_world()->current;

    if (m->disk_full && sim_random_event(m->world, 500))
        return ERR_NO_SPACE;
    if (disk_fails(m))
        return ERR_IO;
    CHECK(offset <= file->size); /* no gaps */
    file->size = (size_t)offset;
    bytes_append(file, bytes.data, bytes.size);
    return 0;
}

void kv_store_remove_snapshot(struct kv_store *, const char *path)
{
    (void)dump_file_remove(path);
}

enum err dump_file_remove(const char *path)
{
    bytes_reset(file_at(path));
    return 0;
}

/* ---- dumps ---- */

/* A wrong record is sent with its correct value. If it were sent wrong while the members that would
 * object are silent, two members would have it, and no majority could tell which is right. */
static void encode_slot(struct dump_encoder *e, unsigned key, struct store_record slot)
{
    uint8_t value[SIM_KEPT_MAX];
    struct record r = store_record_show(key, &slot, value);

    if (slot.revision != 0)
        dump_encode_record(e, &r);
}

static void encode_rows(struct dump_encoder *e, const struct kv_store *s)
{
    for (uint64_t i = 0; i < s->committed.row_count; i++) {
        uint8_t value[SIM_KEPT_MAX];
        const struct history_row row = sim_row_show(s, i);
        const struct record old = store_record_show(s->rows[i].key, &s->rows[i].old, value);

        if (row.position.revision >= s->committed.metadata.first)
            dump_encode_row(e, &row, &old);
    }
}

static void encode_users(struct dump_encoder *e, const struct store_users *users)
{
    struct record r;

    for (unsigned row = 0; row < SIM_USER_ROWS; row++)
        if (users_show_row(users, row, &r))
            dump_encode_auth(e, &r);
}

static void encode(const struct kv_store *s, uint64_t cluster, struct bytes *out)
{
    const struct store_state *state = &s->committed;
    struct dump_encoder e;
    struct dump_header *h = xcalloc(1, sizeof *h);

    h->cluster = cluster;
    h->position = state->applied;
    h->config_index = state->config_index;
    h->metadata = state->metadata;
    if (h->metadata.format == 0) /* an empty store is all zero here */
        h->metadata.format = FORMAT_OLDEST;
    h->restoring = state->staged.begin;
    if (state->config != NULL)
        CHECK(members_decode(entry_payload(state->config), &h->members) == 0);
    e = dump_encode_header(h, out);
    encode_rows(&e, s);
    encode_users(&e, &state->users);
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++)
        encode_slot(&e, key, store_true_record(state, key));
    if (state->staged.begin != 0) {
        dump_encode_staged(&e);
        for (unsigned key = 0; key < SIM_KEYS_MAX; key++)
            encode_slot(&e, key, state->staged.records[key]);
    }
    dump_encode_end(&e);
    free(h);
}

/* A run's chunks are so small that a few records make many of them. They grow with the history, or
 * a snapshot would take longer than the run. */
static void fit_chunks(struct machine *m)
{
    const uint64_t times = 1 + m->kv.committed.metadata.kept.bytes / 2048;

    m->shared.snapshot.chunk_size = (uint32_t)MIN(m->world->config.chunk * times, SNAPSHOT_CHUNK_BYTES_MAX);
}

enum err kv_store_dump(struct kv_store *s, uint64_t cluster, const char *, const char *path, const atomic_bool *,
                       struct dump_id *out)
{
    struct machine *m = s->machine;
    struct dump_file *f = NULL;

    if (m->disk_full && sim_random_event(m->world, 500))
        return ERR_NO_SPACE;
    if (s->committed.corrupt != 0)
        return ERR_CORRUPT;
    bytes_reset(&m->dump);
    encode(s, cluster, &m->dump);
    fit_chunks(m);
    f = dump_file_new(path);
    CHECK(dump_file_open(f, out) == 0);
    dump_file_free(f);
    trace(m->world, TRACE_DUMP, m, out->pos.index, out->size, 0, 0);
    return 0;
}

static void take_record(struct store_state *state, const struct record *r)
{
    unsigned key = key_number(r->key);
    struct store_record slot = store_record_of(r);

    CHECK(key < SIM_KEYS_MAX);
    if (r->staged) {
        state->staged.records[key] = slot;
        state->staged.count++;
        return;
    }
    state->records[key] = slot;
    state->hash += store_record_hash(key, &slot);
}

/* The rows replace those of the store at once, since the caller does not survive an error. */
static enum err decode(struct kv_store *s, struct view in, struct store_state *state)
{
    struct reader *r = reader_of_view(in);
    struct history_row row;
    struct record record;
    enum err err = 0;

    dump_read_header(r);
    while (dump_read_row(r, &row, &record))
        sim_row_append(s, state, &row, &record);
    while (dump_read_auth(r, &record))
        users_write_row(&state->users, &record);
    while (reader_next_stored(r, &record))
        take_record(state, &record);
    err = r->err;
    if (err == 0) {
        const struct dump_header *h = &r->header;

        state->applied = h->position;
        state->installed = h->position.index;
        state->config_index = h->config_index;
        state->metadata = h->metadata;
        state->staged.begin = h->restoring;
        state->config = members_entry(&h->members, h->metadata.format);
    }
    reader_free(r);
    return err;
}

enum err kv_store_load(struct kv_store *s, uint64_t, const char *, const atomic_bool *)
{
    struct machine *m = s->machine;
    struct store_state state = {};
    enum err err = 0;

    CHECK(s->now.applied.index == s->committed.applied.index);
    if (m->disk_full && sim_random_event(m->world, 500))
        return ERR_NO_SPACE;
    if (disk_fails(m))
        return ERR_IO;
    err = decode(s, bytes_view(&m->incoming), &state);
    if (err != 0) {
        sim_fail(m->world, "dump", "m%u received an invalid snapshot: %s", m->slot + 1, err_text(err));
        return err;
    }
    disk_store_clear(s); /* it is synced: no power cut undoes it */
    s->committed = state;
    s->quarantined = false;
    disk_store_crash(s, 0);
    m->world->installs++;
    trace(m->world, TRACE_INSTALL, m, state.applied.index, state.hash, 0, 0);
    check_installed(s);
    return 0;
}

enum err kv_copy_settle(struct kv_store *)
{
    DIE("the simulator has no eraser");
}

enum err kv_copy_swap(struct kv_store *, struct kv_store *)
{
    DIE("the simulator has no eraser");
}

enum err kv_store_sync(struct kv_store *s, raft_index *synced)
{
    struct machine *m = s->machine;

    if (disk_fails(m))
        return ERR_IO;
    disk_store_synced(s);
    *synced = s->committed.applied.index;
    return 0;
}
