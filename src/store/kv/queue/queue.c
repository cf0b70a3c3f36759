/* queue.c -- the table "queue" has the records back to back, in pieces of up to
 * KV_PIECE_PAGES_MAX pages. A piece's key is the position at which it ends, as a big-endian u64.
 * No record spans two pieces, so reads need no copy, and no piece is ever rewritten. A record is:
 *
 *      0  u64  checksum of the fields up to the end of the key, seeded with the record's position
 *      8  u64  the hash of an update's base, the revision of a deletion's base, or else 0
 *     16  u32  size of the key
 *     20  u32  size of the value; 0 for a deletion or a cancellation
 *     24  the key, and then the value as in kv_record.c, which has its own hash */
#include "store/kv/queue/queue.h"

#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/kv/kv_private.h"

enum { BASE_AT = 8, KEY_SIZE_AT = 16, VALUE_SIZE_AT = 20, KEY_AT = QUEUE_RECORD_HEAD };

static_assert(KV_QUEUE_MAX <= UINT32_MAX / 4, "the low bits in an item identify a position, even in an overfull queue");

static uint64_t checksum_of(const uint8_t *record, size_t key_size, uint64_t position)
{
    return checksum(record + BASE_AT, KEY_AT - BASE_AT + key_size, position);
}

static uint64_t encode_base(struct queue_effect effect)
{
    switch (effect.kind) {
    case QUEUE_UPDATE:
        CHECK(effect.base.hash != 0);
        return effect.base.hash;
    case QUEUE_DELETION:
        CHECK(effect.base.revision != 0);
        return effect.base.revision;
    case QUEUE_CREATION:
    case QUEUE_CANCELLATION:
        break;
    }
    return 0;
}

static struct queue_effect decode_effect(const uint8_t *record)
{
    const uint64_t base = codec_get_u64(record + BASE_AT);
    const bool has_value = codec_get_u32(record + VALUE_SIZE_AT) > 0;

    if (base == 0)
        return (struct queue_effect){.kind = has_value ? QUEUE_CREATION : QUEUE_CANCELLATION};
    if (has_value)
        return (struct queue_effect){.kind = QUEUE_UPDATE, .base.hash = base};
    return (struct queue_effect){.kind = QUEUE_DELETION, .base.revision = base};
}

/* Returns 0 if the key is invalid. */
static uint64_t end_of_piece(const MDB_val *key)
{
    uint64_t big_endian = 0;

    if (key->mv_size == sizeof big_endian)
        memcpy(&big_endian, key->mv_data, sizeof big_endian);
    return be64toh(big_endian);
}

static enum err open_cursor(struct queue *q)
{
    if (q->pieces != NULL)
        return 0;
    return env_error(q->env, mdb_cursor_open(q->txn, env_table(q->env, QUEUE), &q->pieces));
}

void queue_close(struct queue *q)
{
    mdb_cursor_close(q->pieces); /* NULL is fine */
    q->pieces = NULL;
    bytes_clear(&q->held);
}

/* ---- reading ---- */

/* Finds the stored piece that has the position, and the position at which that piece ends. */
static enum err find_piece(struct queue *q, uint64_t position, MDB_val *piece, uint64_t *end)
{
    uint64_t after = htobe64(position + 1);
    MDB_val key = {sizeof after, &after};
    enum err err = open_cursor(q);

    if (err == 0)
        err = env_error(q->env, mdb_cursor_get(q->pieces, &key, piece, MDB_SET_RANGE));
    if (err == ERR_NOT_FOUND)
        return ERR_CORRUPT;
    if (err != 0)
        return err;
    *end = end_of_piece(&key);
    return 0;
}

/* Sets *rest to the bytes from the position to the end of its piece. */
static enum err locate(struct queue *q, uint64_t position, struct view *rest)
{
    MDB_val piece = env_val(bytes_view(&q->held));
    uint64_t end = q->extent->end;

    if (!queue_is_held(q, position)) {
        const enum err err = find_piece(q, position, &piece, &end);

        if (err != 0)
            return err;
    }
    if (position >= end)
        return ERR_CORRUPT;
    const uint64_t size = end - position;
    if (size > piece.mv_size)
        return ERR_CORRUPT;
    if (!queue_is_in_file(q, &piece))
        return ERR_CORRUPT;
    *rest = view_of((const uint8_t *)piece.mv_data + piece.mv_size - size, size);
    return 0;
}

enum err queue_read(struct queue *q, uint64_t position, struct queued *out)
{
    struct view rest;
    const enum err err = locate(q, position, &rest);

    if (err != 0)
        return err;
    if (rest.size < KEY_AT)
        return ERR_CORRUPT;
    const uint64_t key_size = codec_get_u32(rest.data + KEY_SIZE_AT);
    const uint64_t value_size = codec_get_u32(rest.data + VALUE_SIZE_AT);
    const uint64_t size = KEY_AT + key_size + value_size;
    if (key_size == 0 || key_size > RECORD_KEY_MAX)
        return ERR_CORRUPT;
    if (size > rest.size)
        return ERR_CORRUPT;
    if (codec_get_u64(rest.data) != checksum_of(rest.data, key_size, position))
        return ERR_CORRUPT;
    *out = (struct queued){.position = position,
                           .size = size,
                           .effect = decode_effect(rest.data),
                           .key = view_of(rest.data + KEY_AT, key_size),
                           .value = env_val(view_of(rest.data + KEY_AT + key_size, value_size))};
    return 0;
}

enum presence queue_presence(const struct queue *q, const struct key_state *k)
{
    struct record row;
    uint64_t hash = 0;

    if (!k->has_row)
        return key_has_creation(k) ? PRESENCE_CREATED : PRESENCE_NONE;
    if (!k->has_item || k->item.effect.kind != QUEUE_DELETION)
        return PRESENCE_STORED;
    if (!queue_is_in_file(q, &k->row))
        return PRESENCE_STORED;
    if (kv_record_head(k->key, &k->row, &row, &hash) != 0)
        return PRESENCE_STORED;
    return row.revision == k->item.effect.base.revision ? PRESENCE_DELETED : PRESENCE_STORED;
}

enum err queue_read_item(struct queue *q, struct queue_item item, struct queued *out)
{
    /* The item has only the low bits of the position, so the subtraction may wrap around. */
    const uint32_t offset = (uint32_t)(item.position - q->extent->begin);

    return queue_read(q, q->extent->begin + offset, out);
}

/* A flipped bit must not make an obsolete update current, so the hash identifies the base. The
 * revisions are compared as well, because a client could construct a value with the same hash. If a
 * flipped bit hides a current record, the reader gets the corrupt base, and notices that. */
static enum err find_update(struct queue *q, const struct key_state *k, struct queued *out)
{
    struct record base, update;
    uint64_t base_hash = 0, update_hash = 0;
    enum err err = kv_record_head(k->key, &k->row, &base, &base_hash);

    if (err != 0)
        return err;
    if (base_hash != k->item.effect.base.hash)
        return ERR_NOT_FOUND;
    err = queue_read_item(q, k->item, out);
    if (err == 0)
        err = kv_record_head(k->key, &out->value, &update, &update_hash);
    if (err != 0)
        return err;
    if (update.revision > base.revision)
        return 0;
    /* The update is obsolete, unless its revision is corrupt. */
    if (kv_record_verify(&update, update_hash) != 0)
        return ERR_CORRUPT;
    return ERR_NOT_FOUND;
}

enum err queue_find_current(struct queue *q, const struct key_state *k, struct queued *out)
{
    if (k->presence == PRESENCE_CREATED || k->presence == PRESENCE_DELETED)
        return queue_read_item(q, k->item, out);
    if (!k->has_row)
        return ERR_NOT_FOUND;
    if (!k->has_item || k->item.effect.kind != QUEUE_UPDATE)
        return ERR_NOT_FOUND;
    return find_update(q, k, out);
}

enum err queue_value(struct queue *q, struct key_state *k, MDB_val *value)
{
    struct queued current;

    if (!key_exists(k))
        return ERR_NOT_FOUND;
    if (k->has_row && !queue_is_in_file(q, &k->row))
        return ERR_CORRUPT;
    const enum err err = queue_find_current(q, k, &current);
    if (err != 0) {
        *value = k->row;
        return err == ERR_NOT_FOUND ? 0 : err;
    }
    *value = current.value;
    if (!k->has_row)
        k->key = current.key;
    return 0;
}

enum err queue_count_keys(const struct queue *q, const struct key_table *table, uint64_t *keys)
{
    const enum err err = key_table_count(table, keys);

    if (err == 0 && q->index != NULL)
        *keys += q->extent->created.keys - q->extent->deleted.keys;
    return err;
}

void queue_hold_piece(struct queue *q, struct view key, struct view piece)
{
    const MDB_val piece_key = env_val(key);
    const uint64_t end = end_of_piece(&piece_key);

    CHECK(q->held.size == q->extent->end - q->extent->begin);
    if (piece.size == 0)
        return;
    if (end <= q->extent->begin || end > q->extent->end)
        return;
    const size_t held_end = end - q->extent->begin;
    const size_t size = MIN(piece.size, held_end); /* the first piece may begin before the extent */
    memcpy(q->held.data + held_end - size, piece.data + piece.size - size, size);
}

/* ---- writing ---- */

static enum err write_held(struct queue *q)
{
    uint64_t end = htobe64(q->extent->end);
    MDB_val key = {sizeof end, &end};
    MDB_val piece = env_val(bytes_view(&q->held));

    if (q->held.size == 0)
        return 0;
    const enum err err = open_cursor(q);
    if (err != 0)
        return err;
    const int rc = env_put(q->env, q->pieces, &key, &piece, MDB_APPEND);
    bytes_reset(&q->held);
    if (rc == MDB_KEYEXIST) /* the key of the last piece is corrupt */
        return ERR_CORRUPT;
    return env_error(q->env, rc);
}

enum err queue_add_record(struct queue *q, struct view key, struct queue_effect effect, struct view head,
                          struct view rest)
{
    const size_t size = KEY_AT + key.size + head.size + rest.size;
    uint8_t *bytes = NULL;

    CHECK(q->reader == NULL);
    if (q->held.size + size > KV_PIECE_PAGES_MAX * KV_PIECE_PAGE - q->env->file->page_header) {
        const enum err err = write_held(q);

        if (err != 0)
            return err;
    }
    q->held.limit = BYTES_NO_LIMIT;
    bytes = bytes_reserve(&q->held, size);
    codec_put_u64(bytes + BASE_AT, encode_base(effect));
    codec_put_u32(bytes + KEY_SIZE_AT, (uint32_t)key.size);
    codec_put_u32(bytes + VALUE_SIZE_AT, (uint32_t)(head.size + rest.size));
    memcpy(bytes + KEY_AT, key.data, key.size);
    codec_put_u64(bytes, checksum_of(bytes, key.size, q->extent->end));
    CHECK(decode_effect(bytes).kind == effect.kind);
    q->held.size += KEY_AT + key.size;
    bytes_append(&q->held, head.data, head.size);
    bytes_append(&q->held, rest.data, rest.size);
    q->extent->end += size;
    q->extent->count++;
    return 0;
}

/* A corrupt row may have another size than when it was counted. */
void queue_uncount(struct queue *q, const struct key_state *k, size_t value_size)
{
    struct queue_totals *totals = k->presence == PRESENCE_CREATED ? &q->extent->created : &q->extent->deleted;

    if (k->presence != PRESENCE_CREATED && k->presence != PRESENCE_DELETED)
        return;
    totals->keys -= MIN(totals->keys, 1);
    totals->bytes -= MIN(totals->bytes, KEY_AT + k->key.size + value_size);
}

void queue_clear(struct queue *q)
{
    *q->extent = (struct queue_extent){.begin = q->extent->end, .end = q->extent->end};
    queue_index_clear(q->index);
}

static enum err delete_passed_pieces(struct queue *q)
{
    enum err err = open_cursor(q);

    while (err == 0) {
        MDB_val key, piece;

        err = env_error(q->env, mdb_cursor_get(q->pieces, &key, &piece, MDB_FIRST));
        if (err != 0 || end_of_piece(&key) > q->extent->begin)
            break;
        err = env_error(q->env, env_delete(q->env, q->pieces));
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

enum err queue_finish(struct queue *q)
{
    const enum err err = write_held(q);

    return err == 0 ? delete_passed_pieces(q) : err;
}
