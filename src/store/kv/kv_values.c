/* kv_values.c -- the table "values" has each value under its number. A row is: u16 size of the key,
 * the key, and the value. The record's hash protects the value, and the key leads to the owner.
 *
 * The table "values.retired" has a row for each retired value, under the revision and the number.
 * The row is: u64 size of the value's pages, and u64 checksum of the row's key, seeded with that
 * size. Numbers in keys are big-endian u64. */
#include "store/kv/kv_values.h"

#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "store/kv/kv_private.h"
#include "wire/limits.h"

#define KEY_SIZE_SIZE    2u
#define RETIRED_ROW_SIZE 16u

struct retired_key {
    uint64_t revision, id; /* big-endian */
};

static struct retired_key retired_key_of(raft_index revision, uint64_t id)
{
    return (struct retired_key){htobe64(revision), htobe64(id)};
}

static uint64_t pages_of_row(const struct kv_values *v, size_t size)
{
    return roundup(v->env->file->page_header + size, v->env->page_size);
}

static size_t row_size_of(const struct record *r)
{
    return KEY_SIZE_SIZE + r->key.size + r->value.size;
}

/* ---- rows ---- */

static enum err open_cursor(const struct kv_values *v, unsigned table, MDB_cursor **out)
{
    return env_error(v->env, mdb_cursor_open(v->txn, env_table(v->env, table), out));
}

static enum err put_row(const struct kv_values *v, unsigned table, MDB_val key, MDB_val *data, unsigned flags)
{
    MDB_cursor *c = NULL;
    const enum err err = open_cursor(v, table, &c);

    if (err != 0)
        return err;
    const int rc = env_put(v->env, c, &key, data, flags);
    mdb_cursor_close(c);
    return rc == MDB_KEYEXIST ? ERR_CORRUPT : env_error(v->env, rc);
}

static enum err delete_row(const struct kv_values *v, unsigned table, MDB_val key)
{
    MDB_cursor *c = NULL;
    MDB_val data;
    enum err err = open_cursor(v, table, &c);

    if (err == 0)
        err = env_error(v->env, mdb_cursor_get(c, &key, &data, MDB_SET));
    if (err == 0)
        err = env_error(v->env, env_delete(v->env, c));
    mdb_cursor_close(c);
    return err;
}

static enum err split_row(const struct kv_values *v, const MDB_val *row, struct record *out)
{
    struct codec c = codec_decoder(view_of(row->mv_data, row->mv_size));
    uint16_t key_size = 0;

    if (v->reader != NULL && !env_holds(v->reader, row->mv_data, row->mv_size))
        return ERR_CORRUPT;
    codec_u16(&c, &key_size);
    codec_bytes(&c, &out->key, key_size);
    out->value = c.in;
    return c.err == 0 && record_name_is_valid((struct record_name){.key = out->key}) ? 0 : ERR_CORRUPT;
}

enum err kv_values_load(const struct kv_values *v, struct record *r)
{
    uint64_t id = htobe64(r->value_id);
    struct record found;
    MDB_val row;

    if (r->value_id == 0)
        return 0;
    enum err err = env_error(v->env, mdb_get(v->txn, env_table(v->env, VALUES), &(MDB_val){sizeof id, &id}, &row));
    if (err == 0)
        err = split_row(v, &row, &found);
    if (err != 0)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    if (!view_equal(found.key, r->key) || found.value.size != r->value.size)
        return ERR_CORRUPT;
    r->value = found.value;
    return 0;
}

/* ---- the life of a value ---- */

void kv_values_assign(struct kv_values_state *state, struct record *r)
{
    CHECK(!r->is_lease);
    if (r->value_id == 0 && r->value.size > LARGE_VALUE_BYTES)
        r->value_id = ++state->last_id;
}

enum err kv_values_put(const struct kv_values *v, const struct record *r)
{
    uint64_t id = htobe64(r->value_id);
    MDB_val row = {.mv_size = row_size_of(r)};

    CHECK(r->value_id == v->state->last_id);
    const enum err err = put_row(v, VALUES, (MDB_val){sizeof id, &id}, &row, MDB_APPEND | MDB_RESERVE);
    if (err != 0)
        return err;

    uint8_t *space = row.mv_data;
    codec_put_u16(space, (uint16_t)r->key.size);
    memcpy(mempcpy(space + KEY_SIZE_SIZE, r->key.data, r->key.size), r->value.data, r->value.size);
    return 0;
}

static enum err list_as_retired(const struct kv_values *v, struct retired_key key, uint64_t bytes)
{
    uint8_t encoded[RETIRED_ROW_SIZE];

    codec_put_u64(encoded, bytes);
    codec_put_u64(encoded + sizeof bytes, checksum(&key, sizeof key, bytes));
    v->state->retired_bytes += bytes;
    return put_row(v, RETIRED_VALUES, (MDB_val){sizeof key, &key}, &(MDB_val){sizeof encoded, encoded}, 0);
}

static void uncount(const struct kv_values *v, uint64_t bytes)
{
    v->state->retired_bytes -= MIN(v->state->retired_bytes, bytes);
}

enum err kv_values_retire(const struct kv_values *v, const struct record *old, raft_index revision)
{
    CHECK(old->value_id != 0);
    return list_as_retired(v, retired_key_of(revision, old->value_id), pages_of_row(v, row_size_of(old)));
}

struct retired_row {
    struct retired_key key;
    uint64_t bytes;
};

/* A corrupt row reads as all zeros. It thus frees no value, and stops no commit, but leaves a value
 * without an owner for kv_values_check to find. */
static enum err read_retired(const struct kv_values *v, MDB_cursor *c, MDB_cursor_op op, struct retired_row *out)
{
    MDB_val key, row;
    const enum err err = env_error(v->env, mdb_cursor_get(c, &key, &row, op));

    *out = (struct retired_row){};
    if (err != 0 || key.mv_size != sizeof out->key || row.mv_size != RETIRED_ROW_SIZE)
        return err;
    const uint64_t bytes = codec_get_u64(row.mv_data);
    if (codec_get_u64((const uint8_t *)row.mv_data + sizeof bytes) != checksum(key.mv_data, key.mv_size, bytes))
        return 0;
    memcpy(&out->key, key.mv_data, sizeof out->key);
    out->bytes = bytes;
    return 0;
}

/* Frees the value of the row at the cursor, and deletes that row. */
static enum err free_value(const struct kv_values *v, MDB_cursor *c, uint64_t id, uint64_t bytes)
{
    enum err err = env_error(v->env, env_delete(v->env, c));

    uncount(v, bytes);
    if (err == 0)
        err = delete_row(v, VALUES, (MDB_val){sizeof id, &id});
    return err == ERR_NOT_FOUND ? 0 : err;
}

enum err kv_values_trim(const struct kv_values *v, raft_index first, uint64_t max, bool *has_more)
{
    MDB_cursor *c = NULL;
    enum err err = open_cursor(v, RETIRED_VALUES, &c);

    for (uint64_t freed = 0; err == 0; freed++) {
        struct retired_row row;

        err = read_retired(v, c, MDB_FIRST, &row);
        if (err != 0 || be64toh(row.key.revision) >= first)
            break;
        if (freed == max) {
            *has_more = true;
            break;
        }
        err = free_value(v, c, row.key.id, row.bytes);
    }
    mdb_cursor_close(c);
    return err == ERR_NOT_FOUND ? 0 : err;
}

enum err kv_values_clear(const struct kv_values *v)
{
    const enum err err = env_error(v->env, mdb_drop(v->txn, env_table(v->env, VALUES), 0));

    v->state->retired_bytes = 0;
    return err == 0 ? env_error(v->env, mdb_drop(v->txn, env_table(v->env, RETIRED_VALUES), 0)) : err;
}

/* ---- salvage ---- */

enum err kv_values_adopt(const struct kv_values *v, struct view row_key, struct view row)
{
    MDB_val key = env_val(row_key), data = env_val(row), earlier;
    struct retired_key retired = {};
    struct record r;

    if (row_key.size != sizeof retired.id || split_row(v, &data, &r) != 0)
        return 0;
    memcpy(&retired.id, row_key.data, sizeof retired.id);
    if (retired.id == 0 || be64toh(retired.id) > v->state->last_id) /* no record refers to it */
        return 0;
    if (mdb_get(v->txn, env_table(v->env, VALUES), &key, &earlier) == 0)
        return 0;
    const enum err err = put_row(v, VALUES, key, &data, 0);
    return err == 0 ? list_as_retired(v, retired, pages_of_row(v, row.size)) : err;
}

enum err kv_values_claim(const struct kv_values *v, const struct record *r, raft_index revision)
{
    struct retired_key key = retired_key_of(0, r->value_id);

    if (r->value_id == 0)
        return 0;
    const enum err err = delete_row(v, RETIRED_VALUES, (MDB_val){sizeof key, &key});
    if (err != 0)
        return err;
    uncount(v, pages_of_row(v, row_size_of(r)));
    return revision != 0 ? kv_values_retire(v, r, revision) : 0;
}

/* ---- checks ---- */

/* A set of values, which is compared by the count and the sum of their numbers. */
struct id_set {
    uint64_t count, sum;
};

static void add_id(struct id_set *set, uint64_t id)
{
    set->count++;
    set->sum += id;
}

/* The table is not sorted by number, so each call reads all of it. It has 42 bytes per value. */
static enum err find_retired(const struct kv_values *v, uint64_t after, uint64_t last, struct id_set *out)
{
    MDB_cursor *c = NULL;
    uint64_t rows = 0;
    enum err err = env_count(v->env, v->txn, RETIRED_VALUES, &rows);

    if (err == 0)
        err = open_cursor(v, RETIRED_VALUES, &c);
    for (uint64_t i = 0; err == 0 && i < rows; i++) {
        struct retired_row row;

        err = read_retired(v, c, MDB_NEXT, &row);
        if (be64toh(row.key.id) > after && be64toh(row.key.id) <= last)
            add_id(out, be64toh(row.key.id));
    }
    mdb_cursor_close(c);
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

/* Reads the first value after *id, and sets *id to its number. */
static enum err read_next(const struct kv_values *v, MDB_cursor *c, uint64_t *id, struct record *out)
{
    const uint64_t after = *id;
    uint64_t big_endian = htobe64(after + 1);
    MDB_val key = {sizeof big_endian, &big_endian}, row;
    const enum err err = env_error(v->env, mdb_cursor_get(c, &key, &row, MDB_SET_RANGE));

    if (err != 0)
        return err;
    if (key.mv_size != sizeof big_endian)
        return ERR_CORRUPT;
    memcpy(&big_endian, key.mv_data, sizeof big_endian);
    *id = be64toh(big_endian);
    if (*id <= after || *id > v->state->last_id)
        return ERR_CORRUPT;
    return split_row(v, &row, out);
}

enum err kv_values_check(const struct kv_values *v, kv_values_owner_test *test, void *context, uint64_t *after,
                         unsigned max)
{
    const uint64_t before = *after;
    struct id_set not_live = {}, retired = {};
    MDB_cursor *c = NULL;

    if (before == UINT64_MAX || v->state->last_id == 0)
        return ERR_NOT_FOUND;
    enum err err = open_cursor(v, VALUES, &c);
    for (unsigned i = 0; err == 0 && i < max; i++) {
        struct record r;
        bool is_live = false;

        err = read_next(v, c, after, &r);
        if (err == 0)
            err = test(context, r.key, *after, &is_live);
        if (err == 0 && !is_live)
            add_id(&not_live, *after);
    }
    mdb_cursor_close(c);
    if (err != 0)
        *after = UINT64_MAX;
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;

    const enum err found = find_retired(v, before, *after, &retired);
    if (found != 0)
        return found;
    return retired.count == not_live.count && retired.sum == not_live.sum ? err : ERR_CORRUPT;
}

enum err kv_values_check_retired(const struct kv_values *v, const struct record *old, raft_index revision)
{
    struct retired_key key = retired_key_of(revision, old->value_id);
    MDB_val row;

    if (old->value_id == 0)
        return 0;
    const int rc = mdb_get(v->txn, env_table(v->env, RETIRED_VALUES), &(MDB_val){sizeof key, &key}, &row);
    return rc == MDB_NOTFOUND ? ERR_CORRUPT : env_error(v->env, rc);
}
