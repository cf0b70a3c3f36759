/* kv_rows.c -- the history in LMDB: two tables that grow at their end and lose their beginning.
 *
 * "history.rows" has a row for each change, under its revision and number, both as
 * big-endian u64. "history.records" has the old records, as they were stored (kv_record.c), one
 * after the other in a stream. The stream is cut into pieces of one page, each under its number.
 * So a walk over the rows reads no values, and the history never needs adjacent free pages. From
 * format 7 on, while the disk has space, several whole pieces are joined in one value, under the
 * number of the last. The disk then writes them with one request. An old record may refer to a
 * large value, which is not in the stream (kv_values.h).
 *
 * A row has a checksum of its own bytes, and an old record its hash. Offsets in the stream, like
 * the rows that are left below the compact revision, differ between members. */
#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"

#define NUMBER_SIZE   8u
#define PLACE_SIZE    (2 * NUMBER_SIZE)
#define CHECKSUM_SIZE 8u

/* New rows are held in memory, and go to the tables together. One by one, their pages would lie
 * between those of the keys. Since they are freed much later, the free pages would soon be single
 * ones, and each commit would take several times as many writes to the disk. A held row is its key
 * in the table, u32 size, and its bytes. */
#define HELD_HEAD_SIZE (PLACE_SIZE + 4)

/* ---- bytes ---- */

static MDB_val number_key(uint64_t number, uint8_t *buffer)
{
    const uint64_t big_endian = htobe64(number);

    memcpy(buffer, &big_endian, NUMBER_SIZE);
    return env_val(view_of(buffer, NUMBER_SIZE));
}

static uint64_t number_at(const uint8_t *bytes)
{
    uint64_t big_endian = 0;

    memcpy(&big_endian, bytes, NUMBER_SIZE);
    return be64toh(big_endian);
}

static MDB_val place_key(struct history_position place, uint8_t buffer[PLACE_SIZE])
{
    number_key(place.revision, buffer);
    number_key(place.number, buffer + NUMBER_SIZE);
    return env_val(view_of(buffer, PLACE_SIZE));
}

/* A row is: u64 checksum of the rest, u8 kind, u64 revision of the old record, u64 its offset in
 * the stream (where the stream ended, if there is none), u32 its size; if it is the first of its
 * revision, u64 bytes and u64 sum of all earlier rows, and the origin; then the key. Walks decode
 * millions of rows, so the fixed part does without a codec. */
enum { KIND_AT = CHECKSUM_SIZE, OLD_REVISION_AT = 9, OLD_AT_AT = 17, OLD_SIZE_AT = 25, FIXED_SIZE = 29 };
#define TOTALS_SIZE 16u

static void walk_first_row(struct codec *c, struct history_row *row)
{
    codec_u64(c, &row->before.bytes);
    codec_u64(c, &row->before.sum);
    origin_walk(c, &row->origin);
}

static uint64_t checksum_of(struct history_position place, const uint8_t *row, size_t size)
{
    return checksum(row + CHECKSUM_SIZE, size - CHECKSUM_SIZE, place.revision ^ place.number << 32);
}

static size_t encoded_size(const struct history_row *row)
{
    const size_t of_first = row->position.number == 0 ? TOTALS_SIZE + origin_size(&row->origin) : 0;

    return FIXED_SIZE + of_first + row->key.size;
}

static void encode_row(struct history_row *row, uint8_t *out, size_t size)
{
    struct bytes rest = {.data = out, .size = FIXED_SIZE, .capacity = size, .limit = size};
    struct codec c = codec_encoder(&rest);

    out[KIND_AT] = (uint8_t)row->kind;
    codec_put_u64(out + OLD_REVISION_AT, row->old.revision);
    codec_put_u64(out + OLD_AT_AT, row->old.at);
    codec_put_u32(out + OLD_SIZE_AT, row->old.size);
    if (row->position.number == 0)
        walk_first_row(&c, row);
    CHECK(rest.size + row->key.size == size);
    memcpy(out + rest.size, row->key.data, row->key.size);
    codec_put_u64(out, checksum_of(row->position, out, size));
}

static enum err decode_row(const MDB_val *key, const MDB_val *data, struct history_row *out)
{
    const uint8_t *bytes = data->mv_data;

    if (key->mv_size != PLACE_SIZE || data->mv_size <= FIXED_SIZE)
        return ERR_CORRUPT;
    out->position.revision = number_at(key->mv_data);
    out->position.number = number_at((const uint8_t *)key->mv_data + NUMBER_SIZE);
    if (out->position.number > UINT32_MAX || codec_get_u64(bytes) != checksum_of(out->position, bytes, data->mv_size))
        return ERR_CORRUPT;
    out->kind = (enum key_event)bytes[KIND_AT];
    out->old.revision = codec_get_u64(bytes + OLD_REVISION_AT);
    out->old.at = codec_get_u64(bytes + OLD_AT_AT);
    out->old.size = codec_get_u32(bytes + OLD_SIZE_AT);
    out->key = view_of(bytes + FIXED_SIZE, data->mv_size - FIXED_SIZE);
    if (out->position.number != 0)
        return 0;
    struct codec c = codec_decoder(out->key);
    walk_first_row(&c, out);
    out->key = c.in;
    return c.err == 0 ? 0 : ERR_CORRUPT;
}

/* ---- reading ---- */

/* A transaction of either kind. */
struct source {
    struct env *env;
    MDB_txn *txn;
    struct env_reader *reader; /* NULL: it is the write transaction */
};

static bool is_in_file(const struct source *from, const MDB_val *data)
{
    return from->reader == NULL || env_holds(from->reader, data->mv_data, data->mv_size);
}

/* Returns LMDB's code. */
static int move_cursor(const struct kv_row_reader *r, struct history_position place, enum row_side side, MDB_val *key,
                       MDB_val *data)
{
    const bool is_at_revision = r->is_at_row && r->at.revision == place.revision;
    int rc = 0;

    if (side == ROW_FROM && is_at_revision && r->at.number + 1 == place.number)
        return mdb_cursor_get(r->cursor, key, data, MDB_NEXT);
    if (side == ROW_BEFORE && is_at_revision && r->at.number == place.number)
        return mdb_cursor_get(r->cursor, key, data, MDB_PREV);
    rc = mdb_cursor_get(r->cursor, key, data, MDB_SET_RANGE);
    if (side == ROW_FROM)
        return rc;
    if (rc == MDB_NOTFOUND)
        return mdb_cursor_get(r->cursor, key, data, MDB_LAST);
    return rc == 0 ? mdb_cursor_get(r->cursor, key, data, MDB_PREV) : rc;
}

static enum err find_row(const struct source *from, struct kv_row_reader *r, struct history_position place,
                         enum row_side side, struct history_row *out)
{
    uint8_t buffer[PLACE_SIZE];
    MDB_val key = place_key(place, buffer), data;
    int rc = 0;
    enum err err = 0;

    if (r->cursor == NULL)
        rc = mdb_cursor_open(from->txn, env_table(from->env, HISTORY_ROWS), &r->cursor);
    if (rc == 0)
        rc = move_cursor(r, place, side, &key, &data);
    r->is_at_row = false;
    if (rc != 0)
        return env_error(from->env, rc);
    err = is_in_file(from, &data) ? decode_row(&key, &data, out) : ERR_CORRUPT;
    if (err != 0)
        return err;
    /* A corrupt tree may lead to the wrong side, and a walk would then never end. */
    if ((history_position_compare(out->position, place) < 0) != (side == ROW_BEFORE))
        return ERR_CORRUPT;
    r->is_at_row = true;
    r->at = out->position;
    return 0;
}

static size_t piece_size_in(const struct env_file *file)
{
    return KV_PIECE_PAGE - file->page_header;
}

static size_t piece_size_of(const struct source *from)
{
    return piece_size_in(from->reader != NULL ? from->reader->file : from->env->file);
}

/* Finds the bytes from the start of a piece to the end of the value that contains it. */
static enum err find_piece(const struct source *from, uint64_t number, struct view *out)
{
    const size_t piece_size = piece_size_of(from);
    uint8_t buffer[NUMBER_SIZE];
    MDB_val key = number_key(number, buffer), data = {};
    MDB_cursor *c = NULL;
    uint64_t count = 0, later = 0;
    int rc = mdb_cursor_open(from->txn, env_table(from->env, HISTORY_RECORDS), &c);

    if (rc == 0)
        rc = mdb_cursor_get(c, &key, &data, MDB_SET_RANGE);
    mdb_cursor_close(c);
    if (rc != 0)
        return rc == MDB_NOTFOUND ? ERR_CORRUPT : env_error(from->env, rc);
    if (key.mv_size != NUMBER_SIZE || !is_in_file(from, &data))
        return ERR_CORRUPT;
    count = howmany(data.mv_size, piece_size);
    later = number_at(key.mv_data) - number;
    if (later >= count)
        return ERR_CORRUPT;
    const size_t skipped = (count - 1 - later) * piece_size;
    *out = view_of((const uint8_t *)data.mv_data + skipped, data.mv_size - skipped);
    return 0;
}

/* A view of the value would not outlast the writes of an undo. */
static void copy_large_value(struct record *r, struct bytes *buffer)
{
    bytes_reset(buffer);
    bytes_append(buffer, r->value.data, r->value.size);
    CHECK(!buffer->overflow);
    r->value = bytes_view(buffer);
}

static enum err read_old(const struct source *from, struct view key, struct history_old old, struct bytes *buffer,
                         struct record *out)
{
    const size_t piece_size = piece_size_of(from);
    const struct kv_values values = {.env = from->env, .txn = from->txn, .reader = from->reader};
    MDB_val stored;

    CHECK(old.revision != 0);
    bytes_reset(buffer);
    while (buffer->size < old.size) {
        const uint64_t at = old.at + buffer->size;
        const size_t offset = at % piece_size;
        struct view piece;
        enum err err = find_piece(from, at / piece_size, &piece);

        if (err != 0)
            return err;
        if (piece.size <= offset)
            return ERR_CORRUPT;
        bytes_append(buffer, piece.data + offset, MIN(old.size - buffer->size, piece.size - offset));
        CHECK(!buffer->overflow);
    }
    stored = env_val(bytes_view(buffer));
    if (kv_record_read(&values, key, &stored, out) != 0 || out->revision != old.revision)
        return ERR_CORRUPT;
    if (out->value_id != 0)
        copy_large_value(out, buffer);
    return 0;
}

/* ---- appending ---- */

void kv_rows_hold(struct kv_row_sink sink, const struct history_row *row, const struct record *old, uint64_t old_hash)
{
    struct kv_row_writer *w = sink.writer;
    const size_t size = encoded_size(row);
    struct history_row placed = *row;
    uint8_t *room = NULL;

    if (w->held_rows.size == 0) {
        w->held_rows.limit = BYTES_NO_LIMIT;
        w->held_stream.limit = BYTES_NO_LIMIT;
        w->first_held = row->position.revision;
    }
    placed.old.at = *sink.stream_end;
    placed.old.size = 0;
    if (record_exists(old)) {
        struct kv_head head;

        kv_record_encode_head(old, old_hash, &head);
        bytes_append(&w->held_stream, head.bytes, head.size);
        bytes_append(&w->held_stream, head.value.data, head.value.size);
        placed.old.size = (uint32_t)(head.size + head.value.size);
    }
    *sink.stream_end += placed.old.size;

    room = bytes_reserve(&w->held_rows, HELD_HEAD_SIZE + size);
    place_key(row->position, room);
    codec_put_u32(room + PLACE_SIZE, (uint32_t)size);
    encode_row(&placed, room + HELD_HEAD_SIZE, size);
    w->held_rows.size += HELD_HEAD_SIZE + size;
}

uint64_t kv_rows_held_bytes(const struct kv_row_writer *w)
{
    return w->held_rows.size + w->held_stream.size;
}

void kv_rows_clear(struct kv_row_writer *w)
{
    bytes_clear(&w->held_rows);
    bytes_clear(&w->held_stream);
}

static enum err put_piece(struct kv_row_sink sink, uint64_t number, struct view piece, unsigned flags)
{
    uint8_t buffer[NUMBER_SIZE];
    MDB_val key = number_key(number, buffer), data = env_val(piece);
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(sink.txn, env_table(sink.env, HISTORY_RECORDS), &c);

    if (rc == 0)
        rc = env_put(sink.env, c, &key, &data, flags);
    mdb_cursor_close(c);
    sink.writer->pieces += howmany(piece.size, KV_PIECE_PAGE);
    return rc == MDB_KEYEXIST ? ERR_CORRUPT : env_error(sink.env, rc);
}

/* Adds `more` to the last piece, which ends at the offset `at` of the stream. */
static enum err extend_piece(struct kv_row_sink sink, uint64_t at, struct view more)
{
    const struct source from = {.env = sink.env, .txn = sink.txn};
    const size_t piece_size = piece_size_in(sink.env->file);
    uint8_t whole[KV_PIECE_PAGE];
    struct view begun;
    enum err err = find_piece(&from, at / piece_size, &begun);

    if (err != 0)
        return err;
    if (begun.size != at % piece_size)
        return ERR_CORRUPT;
    memcpy(mempcpy(whole, begun.data, begun.size), more.data, more.size);
    return put_piece(sink, at / piece_size, view_of(whole, begun.size + more.size), 0);
}

static enum err put_held_stream(struct kv_row_sink sink)
{
    const size_t piece_size = piece_size_in(sink.env->file);
    struct view rest = bytes_view(&sink.writer->held_stream);
    enum err err = 0;

    while (err == 0 && rest.size > 0) {
        const uint64_t at = *sink.stream_end - rest.size;
        const size_t joined = MIN(rest.size / piece_size, sink.joins_pieces ? KV_PIECE_PAGES_MAX : 1);
        struct view part = view_of(rest.data, MIN(rest.size, piece_size - at % piece_size));

        if (at % piece_size != 0) {
            err = extend_piece(sink, at, part);
        } else {
            part.size = MAX(part.size, joined * piece_size);
            err = put_piece(sink, (at + part.size - 1) / piece_size, part, MDB_APPEND);
        }
        rest = view_of(rest.data + part.size, rest.size - part.size);
    }
    return err;
}

static enum err put_held_rows(struct kv_row_sink sink)
{
    const struct bytes *held = &sink.writer->held_rows;
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(sink.txn, env_table(sink.env, HISTORY_ROWS), &c);

    for (size_t at = 0; rc == 0 && at < held->size; sink.writer->rows++) {
        const size_t size = codec_get_u32(held->data + at + PLACE_SIZE);
        MDB_val key = {PLACE_SIZE, held->data + at}, data = {size, held->data + at + HELD_HEAD_SIZE};

        rc = env_put(sink.env, c, &key, &data, MDB_APPEND);
        at += HELD_HEAD_SIZE + size;
    }
    mdb_cursor_close(c);
    /* With MDB_KEYEXIST the place of the last row is corrupt. */
    return rc == MDB_KEYEXIST ? ERR_CORRUPT : env_error(sink.env, rc);
}

enum err kv_rows_flush(struct kv_row_sink sink)
{
    struct kv_row_writer *w = sink.writer;
    enum err err = 0;

    if (w->held_rows.size == 0)
        return 0;
    err = put_held_stream(sink);
    if (err == 0)
        err = put_held_rows(sink);
    bytes_reset(&w->held_rows);
    bytes_reset(&w->held_stream);
    return err;
}

uint64_t kv_rows_used(struct env *e, MDB_txn *txn)
{
    return env_table_used(e, txn, HISTORY_ROWS) + env_table_used(e, txn, HISTORY_RECORDS);
}

/* ---- struct kv_rows of the open transaction ---- */

static struct source source_of_store(struct kv_store *s)
{
    const struct kv_row_writer *w = &s->open.row_writer;

    /* Else a reader would miss rows of earlier entries, and its member would differ. */
    CHECK(w->held_rows.size == 0 || w->first_held == s->open.state.applied.index);
    return (struct source){.env = s->env, .txn = s->open.txn};
}

static struct kv_row_sink sink_of_store(struct kv_store *s)
{
    const bool joins_pieces = s->open.state.metadata.format >= FORMAT_PACKED && !s->open.is_disk_tight;

    return (struct kv_row_sink){s->env, s->open.txn, &s->open.row_writer, &s->open.state.stream_end, joins_pieces};
}

static enum err find_in_store(void *context, struct history_position place, enum row_side side, struct history_row *out)
{
    struct kv_store *s = context;
    const struct source from = source_of_store(s);

    kv_count_step(s);
    return find_row(&from, &s->open.row_reader, place, side, out);
}

static enum err read_old_in_store(void *context, struct view key, struct history_old old, struct bytes *buffer,
                                  struct record *out)
{
    const struct source from = source_of_store(context);

    return read_old(&from, key, old, buffer, out);
}

/* The old record keeps its stored hash, so that corruption stays corruption. */
static enum err append_in_store(void *context, const struct history_row *row, const struct record *old)
{
    struct kv_store *s = context;

    kv_rows_hold(sink_of_store(s), row, old, s->open.found_hash);
    return 0;
}

static enum err flush_in_store(void *context)
{
    return kv_rows_flush(sink_of_store(context));
}

enum err kv_rows_flush_if_many(struct kv_store *s)
{
    return kv_rows_held_bytes(&s->open.row_writer) >= KV_ROWS_HELD_BYTES_MAX ? flush_in_store(s) : 0;
}

struct kv_rows kv_rows_of_store(struct kv_store *s)
{
    return (struct kv_rows){s, find_in_store, read_old_in_store, append_in_store, flush_in_store};
}

/* ---- struct kv_rows of a read transaction ---- */

static struct source source_of_read_txn(const struct kv_read_txn *t)
{
    return (struct source){.env = t->store->env, .txn = t->reader->txn, .reader = t->reader};
}

static enum err spend(struct kv_read_txn *t, uint64_t work)
{
    return t->budget == NULL || budget_spend(t->budget, work) ? 0 : ERR_TIMEOUT;
}

static enum err find_in_read_txn(void *context, struct history_position place, enum row_side side,
                                 struct history_row *out)
{
    struct kv_read_txn *t = context;
    const struct source from = source_of_read_txn(t);
    enum err err = 0;

    CHECK(metadata_has_history(&t->state.metadata));
    env_work_begin(from.env);
    err = find_row(&from, &t->rows, place, side, out);
    env_work_end(from.env);
    return err == 0 ? spend(t, KV_ROW_WORK) : err;
}

static enum err read_old_in_read_txn(void *context, struct view key, struct history_old old, struct bytes *buffer,
                                     struct record *out)
{
    struct kv_read_txn *t = context;
    const struct source from = source_of_read_txn(t);
    enum err err = 0;

    env_work_begin(from.env);
    err = read_old(&from, key, old, buffer, out);
    env_work_end(from.env);
    return err == 0 ? spend(t, KV_ROW_WORK + MAX(old.size, record_plain_size(out))) : err;
}

struct kv_rows kv_rows_of_read_txn(struct kv_read_txn *t)
{
    return (struct kv_rows){.context = t, .find = find_in_read_txn, .read_old = read_old_in_read_txn};
}

/* ---- deleting what is below the compact revision ---- */

/* Deletes about `max` rows or pieces from the beginning of a table, as far as the number at the
 * beginning of their keys is less than `end`. Sets *has_more if one of those is left. */
static enum err trim_table(struct kv_store *s, unsigned table, uint64_t end, uint64_t max, bool *has_more)
{
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(s->open.txn, env_table(s->env, table), &c);

    for (uint64_t deleted = 0; rc == 0;) {
        MDB_val key, data;

        rc = mdb_cursor_get(c, &key, &data, MDB_FIRST);
        if (rc != 0 || key.mv_size < NUMBER_SIZE || number_at(key.mv_data) >= end)
            break;
        if (deleted >= max) {
            *has_more = true;
            break;
        }
        kv_count_step(s);
        deleted += MAX(howmany(data.mv_size, KV_PIECE_PAGE), 1);
        rc = env_delete(s->env, c);
    }
    mdb_cursor_close(c);
    return rc == MDB_NOTFOUND ? 0 : env_error(s->env, rc);
}

/* The number of the first piece that a row from the compact revision on needs. If they need none,
 * the stream goes on with a new piece, so that no old value stays in the last one. */
static enum err find_first_piece(struct kv_store *s, uint64_t *number)
{
    struct kv_state *state = &s->open.state;
    struct history_row row;
    enum err err = find_in_store(s, (struct history_position){state->metadata.first, 0}, ROW_FROM, &row);

    if (err == ERR_NOT_FOUND) {
        state->stream_end = roundup(state->stream_end, piece_size_in(s->env->file));
        row.old.at = state->stream_end;
    } else if (err != 0) {
        return err;
    }
    *number = row.old.at / piece_size_in(s->env->file);
    return 0;
}

enum err kv_rows_finish(struct kv_store *s, bool *has_more)
{
    const struct kv_row_writer *added = &s->open.row_writer;
    const raft_index first = s->open.state.metadata.first;
    uint64_t first_piece = 0;
    enum err err = kv_rows_flush(sink_of_store(s));

    *has_more = false;
    if (err != 0 || (first == s->state.metadata.first && !s->needs_trim))
        return err;
    err = find_first_piece(s, &first_piece);
    if (err == 0)
        err = trim_table(s, HISTORY_RECORDS, first_piece, KV_TRIM_PIECES + 2 * added->pieces, has_more);
    if (err == 0)
        err = trim_table(s, HISTORY_ROWS, first, KV_TRIM_ROWS + 2 * added->rows, has_more);
    return err;
}

/* ---- all rows ---- */

enum err kv_rows_visit_all(struct kv_read_txn *t, kv_row_visitor *visit, void *context)
{
    const struct metadata *metadata = &t->state.metadata;
    const struct kv_rows rows = kv_rows_of_read_txn(t);
    struct metadata counted = {.dropped = metadata->dropped};
    struct history_position next = {metadata->first, 0};
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    enum err err = metadata_has_history(metadata) ? 0 : ERR_NOT_FOUND;

    while (err == 0) {
        struct history_row row;
        struct record old;

        err = kv_rows_take(&rows, &next, &row);
        if (err == 0)
            err = kv_rows_old(&rows, row.key, row.old, &buffer, &old);
        if (err == 0)
            err = visit(context, &row, &old);
        if (err == 0)
            history_count_row(&counted, &row, &old);
    }
    if (err != ERR_NOT_FOUND)
        return err;
    return counted.kept.bytes == metadata->kept.bytes && counted.kept.sum == metadata->kept.sum ? 0 : ERR_CORRUPT;
}
