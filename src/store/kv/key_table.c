/* key_table.c -- a long key is cut into segments, each of which is a row. All but the last are
 * links: they have the full size for their table, and their value is an id. The rows that have
 * this id before their segment are the ways in which the key goes on. The last segment is shorter,
 * maybe empty, and has the value.
 *
 *     heads   segment                     -> value
 *             segment of full size        -> u64 checksum, u64 id
 *     tails   id, segment                 -> u64 checksum, value
 *             id, segment of full size    -> u64 checksum, u64 id
 *
 * A segment that is shorter than a link cannot begin with it, so it compares with the link as with
 * each key behind that. A walk in depth therefore meets the keys in their order, and keys that
 * begin alike share their links. A link is deleted with the last row of its id.
 *
 * Ids are big-endian, so that new ones come last. They differ between members, and nothing outside
 * this file sees them. The checksum is of the row's key, with its id as the seed: a flipped bit
 * there would hide keys, and their own hashes would never be looked at. */
#include "store/kv/key_table.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"
#include "wire/old/old_lease.h"

#define ID_SIZE       8u
#define CHECKSUM_SIZE 8u
#define LINK_SIZE     (CHECKSUM_SIZE + ID_SIZE) /* of its value */
#define HEAD_SEGMENT  (OLD_KEY_MAX + 1u)        /* of a link, besides the table's prefix */
#define TAIL_SEGMENT  (ENV_KEY_MAX - ID_SIZE)
#define DEPTH_MAX     (1 + (COMMAND_KEY_MAX - HEAD_SEGMENT) / TAIL_SEGMENT)

static_assert(KEY_TABLE_PREFIX_MAX + HEAD_SEGMENT <= ENV_KEY_MAX, "a head must fit into LMDB's key");

struct key_path {
    MDB_cursor *tails;
    uint64_t ids[DEPTH_MAX];     /* of the links that lead to the row, from the head on */
    uint8_t wanted[ENV_KEY_MAX]; /* the key of a row that is looked for */
    /* the segments of those links, and that of the row */
    uint8_t key[KEY_TABLE_PREFIX_MAX + HEAD_SEGMENT + DEPTH_MAX * TAIL_SEGMENT];
};

struct row {
    struct view key;
    MDB_val value;
};

/* ---- rows ---- */

static size_t head_size(const struct key_table *t)
{
    return t->prefix_size + HEAD_SEGMENT;
}

static bool is_short(const struct key_table *t, struct view key)
{
    return key.size < head_size(t);
}

/* The offset in a key of the segment at the cursor's depth. */
static size_t segment_at(const struct key_cursor *c)
{
    return c->depth == 0 ? 0 : head_size(&c->table) + (c->depth - 1) * TAIL_SEGMENT;
}

static size_t link_size(const struct key_cursor *c)
{
    return c->depth == 0 ? head_size(&c->table) : ENV_KEY_MAX;
}

static bool is_link(const struct key_cursor *c, struct view row_key)
{
    return row_key.size == link_size(c);
}

static uint64_t id_of(const struct row *link)
{
    return codec_get_u64((const uint8_t *)link->value.mv_data + CHECKSUM_SIZE);
}

/* The key of the row that `key` has at the cursor's depth. Valid until the next call. */
static struct view row_key_of(struct key_cursor *c, struct view key)
{
    const size_t at = segment_at(c);
    uint64_t id = 0;
    size_t size = 0;

    if (c->depth == 0)
        return view_of(key.data, MIN(key.size, head_size(&c->table)));
    id = htobe64(c->path->ids[c->depth - 1]);
    size = MIN(key.size - at, TAIL_SEGMENT);
    memcpy(c->path->wanted, &id, ID_SIZE);
    memcpy(c->path->wanted + ID_SIZE, key.data + at, size);
    return view_of(c->path->wanted, ID_SIZE + size);
}

/* Whether it is a row of the last link that leads to the cursor. */
static bool has_present_id(const struct key_cursor *c, const struct row *r)
{
    const uint64_t id = htobe64(c->path->ids[c->depth - 1]);

    return view_starts_with(r->key, view_of(&id, ID_SIZE));
}

/* Until format 5 the heads end with the leases, which are no keys. There are no links then. */
static bool is_old_lease(const struct key_cursor *c, struct view row_key)
{
    const size_t prefix = c->table.prefix_size;

    if (c->depth > 0 || row_key.size <= link_size(c))
        return false;
    return old_lease_is_key(view_of(row_key.data + prefix, row_key.size - prefix));
}

/* For a link, or any row of the tails. */
static bool is_intact(const struct key_cursor *c, const struct row *r)
{
    const bool links = is_link(c, r->key);

    if (r->key.size > link_size(c) || r->value.mv_size < CHECKSUM_SIZE)
        return false;
    if (links && r->value.mv_size != LINK_SIZE)
        return false;
    return codec_get_u64(r->value.mv_data) == checksum(r->key.data, r->key.size, links ? id_of(r) : 0);
}

bool key_row_decode_head_link(struct view key, struct view value, struct key_row *out)
{
    const struct row r = {key, env_val(value)};

    if (key.size != HEAD_SEGMENT || value.size != LINK_SIZE)
        return false;
    *out = (struct key_row){.segment = key, .link = id_of(&r), .is_intact = is_intact(&(struct key_cursor){}, &r)};
    return true;
}

bool key_row_decode_tail(struct view key, struct view value, struct key_row *out)
{
    const struct key_cursor among_tails = {.depth = 1};
    const struct row r = {key, env_val(value)};
    const bool links = is_link(&among_tails, key);
    uint64_t parent = 0;

    if (key.size < ID_SIZE || key.size > ENV_KEY_MAX || value.size < (links ? LINK_SIZE : CHECKSUM_SIZE))
        return false;
    memcpy(&parent, key.data, ID_SIZE);
    *out = (struct key_row){.parent = be64toh(parent),
                            .segment = view_of(key.data + ID_SIZE, key.size - ID_SIZE),
                            .link = links ? id_of(&r) : 0,
                            .value = view_of(value.data + CHECKSUM_SIZE, value.size - CHECKSUM_SIZE),
                            .is_intact = is_intact(&among_tails, &r)};
    return true;
}

/* ---- one step, at the cursor's depth ---- */

static MDB_cursor *level(const struct key_cursor *c)
{
    return c->depth == 0 ? c->heads : c->path->tails;
}

static enum err error_of(const struct key_cursor *c, int rc)
{
    return rc == 0 ? 0 : env_error(c->table.env, rc);
}

static enum err go_to_heads(struct key_cursor *c)
{
    c->depth = 0;
    if (c->heads != NULL)
        return 0;
    return error_of(c, mdb_cursor_open(c->table.txn, env_table(c->table.env, c->table.heads), &c->heads));
}

/* As mdb_cursor_get; r->key is also the argument. */
static inline enum err get_row(struct key_cursor *c, MDB_cursor_op op, struct row *r)
{
    MDB_val key = env_val(r->key);
    const int rc = mdb_cursor_get(level(c), &key, &r->value, op);

    r->key = view_of(key.mv_data, key.mv_size);
    return error_of(c, rc);
}

static bool is_short_key(const struct key_cursor *c, const struct row *r)
{
    return c->depth == 0 && is_short(&c->table, r->key);
}

/* For a row that is no short key. ERR_NOT_FOUND: it belongs to another link, or is a lease. */
static enum err check_row(const struct key_cursor *c, const struct row *r)
{
    if (is_old_lease(c, r->key))
        return ERR_NOT_FOUND;
    if (!is_intact(c, r))
        return ERR_CORRUPT;
    return c->depth == 0 || has_present_id(c, r) ? 0 : ERR_NOT_FOUND;
}

/* Gets a row and checks it. It is inline, as get_row and arrive are, because a scan of short keys
 * does little else. */
static inline enum err step(struct key_cursor *c, MDB_cursor_op op, struct row *r)
{
    const enum err err = get_row(c, op, r);

    return err != 0 || is_short_key(c, r) ? err : check_row(c, r);
}

/* To the first row of the last link that leads to the cursor. It comes there from the row before,
 * since corruption in that one may have led the search past some rows. */
static enum err step_to_first(struct key_cursor *c, struct row *r)
{
    const struct view min = row_key_of(c, view_of(c->path->key, segment_at(c)));
    enum err err = 0;

    r->key = min;
    err = get_row(c, MDB_SET_RANGE, r);
    if (err == 0)
        err = get_row(c, MDB_PREV, r);
    else if (err == ERR_NOT_FOUND) /* no row is greater */
        err = get_row(c, MDB_LAST, r);
    if (err == ERR_NOT_FOUND) /* no row is less */
        return step(c, MDB_FIRST, r);
    if (err != 0)
        return err;
    if (!is_intact(c, r) || view_compare(r->key, min) >= 0)
        return ERR_CORRUPT;
    return step(c, MDB_NEXT, r);
}

/* ---- from one depth to another ---- */

/* Copies the row's segment behind those of the links, and returns all of them. The row may be
 * corrupt, and may be a view of the copy. */
static struct view assemble(struct key_cursor *c, struct view row_key)
{
    const size_t at = segment_at(c), skipped = c->depth == 0 ? 0 : MIN(ID_SIZE, row_key.size);
    const size_t size = MIN(row_key.size - skipped, TAIL_SEGMENT);

    memmove(c->path->key + at, row_key.data + skipped, size);
    return view_of(c->path->key, at + size);
}

static enum err enter(struct key_cursor *c, struct view link, uint64_t id)
{
    enum err err = 0;

    if (c->depth == DEPTH_MAX)
        return ERR_CORRUPT;
    if (c->path == NULL) {
        c->path = xmalloc(sizeof *c->path);
        c->path->tails = NULL;
    }
    if (c->path->tails == NULL)
        err = error_of(c, mdb_cursor_open(c->table.txn, env_table(c->table.env, c->table.tails), &c->path->tails));
    if (err != 0)
        return err;
    assemble(c, link);
    c->path->ids[c->depth++] = id;
    return 0;
}

/* Back to the last link that leads to the cursor. If corruption hides that, back to the first one,
 * where the cursor of the heads has stayed: so a walk never meets a row again. */
static enum err leave(struct key_cursor *c, struct row *link)
{
    const struct view links = view_of(c->path->key, segment_at(c));
    enum err err = 0;

    c->depth--;
    if (c->depth == 0)
        return get_row(c, MDB_GET_CURRENT, link);
    link->key = row_key_of(c, links);
    err = step(c, MDB_SET, link);
    if (err != ERR_NOT_FOUND && err != ERR_CORRUPT)
        return err;
    c->depth = 0;
    link->key = row_key_of(c, links);
    return ERR_CORRUPT;
}

/* Follows the links that `key` begins with. `op` finds each row: MDB_SET or MDB_SET_RANGE. */
static enum err descend(struct key_cursor *c, struct view key, MDB_cursor_op op, struct row *r)
{
    enum err err = go_to_heads(c);

    while (err == 0) {
        const struct view wanted = row_key_of(c, key);

        r->key = wanted;
        err = step(c, op, r);
        if (err != 0 || !is_link(c, wanted) || !view_equal(r->key, wanted))
            break;
        err = enter(c, r->key, id_of(r));
    }
    return err;
}

/* Sets key and value from the row, for which a step has returned `err`; returns that. */
static inline enum err arrive(struct key_cursor *c, enum err err, const struct row *r)
{
    if (err != 0 && err != ERR_CORRUPT)
        return err;
    c->key = c->depth == 0 ? r->key : assemble(c, r->key);
    c->value = r->value;
    if (err == 0 && c->depth > 0)
        c->value = (MDB_val){r->value.mv_size - CHECKSUM_SIZE, (uint8_t *)r->value.mv_data + CHECKSUM_SIZE};
    return err;
}

/* To the first row of a link. A link without any is corruption, and the cursor stays at it. */
static enum err enter_first(struct key_cursor *c, struct row *r)
{
    enum err err = enter(c, r->key, id_of(r));

    if (err == 0)
        err = step_to_first(c, r);
    if (err != ERR_NOT_FOUND)
        return err;
    (void)leave(c, r); /* it fails only for more corruption */
    return ERR_CORRUPT;
}

/* Goes on from a step that has returned `err` to the first key: into a link, and out of one whose
 * rows have ended. */
static enum err settle(struct key_cursor *c, enum err err, struct row *r)
{
    while (err == ERR_NOT_FOUND && c->depth > 0) {
        err = leave(c, r);
        if (err == 0)
            err = step(c, MDB_NEXT, r);
    }
    while (err == 0 && is_link(c, r->key))
        err = enter_first(c, r);
    return arrive(c, err, r);
}

/* ---- backwards ---- */

/* As step, for MDB_PREV or MDB_LAST. */
static enum err step_back(struct key_cursor *c, MDB_cursor_op op, struct row *r)
{
    enum err err = get_row(c, op, r);

    while (err == 0 && is_old_lease(c, r->key))
        err = get_row(c, MDB_PREV, r);
    return err != 0 || is_short_key(c, r) ? err : check_row(c, r);
}

/* To the last row whose key is less than r->key. */
static enum err step_before(struct key_cursor *c, struct row *r)
{
    const enum err err = get_row(c, MDB_SET_RANGE, r);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    return step_back(c, err == 0 ? MDB_PREV : MDB_LAST, r);
}

/* To the last row of a link. A link without any is corruption. */
static enum err enter_last(struct key_cursor *c, struct row *r)
{
    const uint64_t next_id = htobe64(id_of(r) + 1);
    enum err err = enter(c, r->key, id_of(r));

    if (err != 0)
        return err;
    memcpy(c->path->wanted, &next_id, ID_SIZE);
    r->key = view_of(c->path->wanted, ID_SIZE);
    err = step_before(c, r);
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

/* As settle, to the last key. */
static enum err settle_back(struct key_cursor *c, enum err err, struct row *r)
{
    while (err == ERR_NOT_FOUND && c->depth > 0) {
        err = leave(c, r);
        if (err == 0)
            err = step_back(c, MDB_PREV, r);
    }
    while (err == 0 && is_link(c, r->key))
        err = enter_last(c, r);
    return arrive(c, err, r);
}

/* ---- reading ---- */

enum err key_cursor_find(struct key_cursor *c, struct view key)
{
    struct row r = {.key = key};

    if (key.size == 0) /* LMDB has no empty key */
        return ERR_NOT_FOUND;
    return arrive(c, descend(c, key, MDB_SET, &r), &r);
}

enum err key_cursor_seek(struct key_cursor *c, struct view from)
{
    static const uint8_t min = 0;
    struct row r = {.key = from};
    const enum err err = descend(c, from.size > 0 ? from : view_of(&min, 1), MDB_SET_RANGE, &r);

    return settle(c, err, &r);
}

enum err key_cursor_next(struct key_cursor *c)
{
    struct row r = {.key = c->key};
    enum err err = 0;

    CHECK(c->heads != NULL); /* a search must come first */
    err = step(c, MDB_NEXT, &r);
    if (err == 0 && is_short_key(c, &r))
        return arrive(c, 0, &r);
    return settle(c, err, &r);
}

uint64_t key_cursor_link(const struct key_cursor *c)
{
    return c->depth > 0 ? c->path->ids[c->depth - 1] : 0;
}

enum err key_cursor_seek_before(struct key_cursor *c, struct view end)
{
    struct row r = {.key = end};
    enum err err = end.size > 0 ? descend(c, end, MDB_SET, &r) : go_to_heads(c);

    if (err != 0 && err != ERR_NOT_FOUND)
        return arrive(c, err, &r);
    if (end.size == 0)
        return settle_back(c, step_back(c, MDB_LAST, &r), &r);
    r.key = row_key_of(c, end);
    return settle_back(c, step_before(c, &r), &r);
}

enum err key_cursor_previous(struct key_cursor *c)
{
    struct row r = {.key = c->key};

    CHECK(c->heads != NULL); /* a search must come first */
    return settle_back(c, step_back(c, MDB_PREV, &r), &r);
}

void key_cursor_close(struct key_cursor *c)
{
    if (c->path != NULL) {
        mdb_cursor_close(c->path->tails); /* NULL is fine */
        free(c->path);
    }
    mdb_cursor_close(c->heads);
    c->heads = NULL;
    c->path = NULL;
}

static enum err get_long(const struct key_table *t, struct view key, MDB_val *value)
{
    struct key_cursor c = {.table = *t};
    const enum err err = key_cursor_find(&c, key);

    if (err == 0)
        *value = c.value;
    key_cursor_close(&c);
    return err;
}

enum err key_table_get(const struct key_table *t, struct view key, MDB_val *value)
{
    MDB_val k = env_val(key);

    if (key.size == 0 || !is_short(t, key))
        return get_long(t, key, value);
    return env_error(t->env, mdb_get(t->txn, env_table(t->env, t->heads), &k, value));
}

/* ---- absent keys ---- */

struct absence {
    struct key_cursor cursor;
    struct view wanted; /* the key of the row that is not there */
    key_table_check *check;
    void *context;
};

/* MDB_SET_RANGE finds the neighbour after the place, and any other `op` the one before it. */
static enum err check_neighbour(struct absence *a, MDB_cursor_op op)
{
    struct key_cursor *c = &a->cursor;
    struct row r = {.key = a->wanted};
    const enum err err = get_row(c, op, &r);

    if (err != 0)
        return err;
    if (r.key.size > ENV_KEY_MAX)
        return ERR_CORRUPT;
    if (op == MDB_SET_RANGE && view_compare(r.key, a->wanted) <= 0)
        return ERR_CORRUPT;
    if (op != MDB_SET_RANGE && view_compare(r.key, a->wanted) >= 0)
        return ERR_CORRUPT;
    if (is_short_key(c, &r))
        return a->check(a->context, r.key, &r.value);
    return is_old_lease(c, r.key) || is_intact(c, &r) ? 0 : ERR_CORRUPT;
}

static enum err check_neighbours(struct absence *a)
{
    enum err err = check_neighbour(a, MDB_SET_RANGE);

    if (err == 0)
        err = check_neighbour(a, MDB_PREV);
    else if (err == ERR_NOT_FOUND) /* no row is greater */
        err = check_neighbour(a, MDB_LAST);
    return err == 0 ? ERR_NOT_FOUND : err;
}

enum err key_table_confirm_absent(const struct key_table *t, struct view key, key_table_check *check, void *context)
{
    struct absence a = {.cursor.table = *t, .check = check, .context = context};
    enum err err = 0;

    if (key.size == 0)
        return ERR_NOT_FOUND;
    /* The row of a short key would be among the heads, and needs no search for its depth. */
    err = is_short(t, key) ? go_to_heads(&a.cursor) : key_cursor_find(&a.cursor, key);
    if (err == 0 || err == ERR_NOT_FOUND) {
        a.wanted = row_key_of(&a.cursor, key);
        err = check_neighbours(&a);
    }
    key_cursor_close(&a.cursor);
    return err;
}

/* ---- the count of links ---- */

/* A record of the environment, named after the table of heads. There is none until the first long
 * key, so it also says that the table of tails exists. */
enum { LINK_COUNT, LAST_ID, LINKS_NUMBERS };

struct links {
    char name[32];
    uint64_t numbers[LINKS_NUMBERS];
};

static enum err links_get(const struct key_table *t, struct links *out)
{
    snprintf(out->name, sizeof out->name, "%s.links", t->env->options.tables[t->heads].name);
    return env_numbers_get(t->env, t->txn, out->name, out->numbers, LINKS_NUMBERS);
}

static enum err links_put(const struct key_table *t, const struct links *links)
{
    return env_numbers_put(t->env, t->txn, links->name, links->numbers, LINKS_NUMBERS);
}

enum err key_table_count(const struct key_table *t, uint64_t *keys)
{
    uint64_t heads = 0, tails = 0;
    struct links links;
    enum err err = links_get(t, &links);

    if (err == 0)
        err = env_count(t->env, t->txn, t->heads, &heads);
    if (err == 0 && links.numbers[LINK_COUNT] > 0)
        err = env_count(t->env, t->txn, t->tails, &tails);
    if (err == 0)
        *keys = heads + tails - links.numbers[LINK_COUNT];
    return err;
}

enum err key_table_clear(const struct key_table *t)
{
    struct links links;
    enum err err = links_get(t, &links);

    if (err == 0)
        err = env_error(t->env, mdb_drop(t->txn, env_table(t->env, t->heads), 0));
    if (err != 0 || links.numbers[LINK_COUNT] == 0)
        return err;
    links.numbers[LINK_COUNT] = 0;
    err = links_put(t, &links);
    return err == 0 ? env_error(t->env, mdb_drop(t->txn, env_table(t->env, t->tails), 0)) : err;
}

/* ---- writing ---- */

/* At the cursor's depth; the caller fills the `size` bytes at *room. */
static enum err put_row(struct key_cursor *c, struct view row_key, unsigned flags, size_t size, uint8_t **room)
{
    MDB_val key = env_val(row_key), value = {.mv_size = size};
    const int rc = env_put(c->table.env, level(c), &key, &value, flags | MDB_RESERVE);

    if (rc == MDB_KEYEXIST)
        return ERR_EXISTS;
    if (rc == 0)
        *room = value.mv_data;
    return error_of(c, rc);
}

static enum err add_link(struct key_cursor *c, struct view link, uint64_t id)
{
    uint8_t *room = NULL;
    const enum err err = put_row(c, link, 0, LINK_SIZE, &room);

    if (err != 0)
        return err;
    codec_put_u64(room, checksum(link.data, link.size, id));
    codec_put_u64(room + CHECKSUM_SIZE, id);
    return enter(c, link, id);
}

/* Adds the links that the key lacks from the cursor's depth on, and follows them. */
static enum err add_links(struct key_cursor *c, struct view key)
{
    struct links links;
    enum err err = links_get(&c->table, &links);

    while (err == 0 && is_link(c, row_key_of(c, key))) {
        links.numbers[LINK_COUNT]++;
        links.numbers[LAST_ID]++;
        err = add_link(c, row_key_of(c, key), links.numbers[LAST_ID]);
    }
    return err == 0 ? links_put(&c->table, &links) : err;
}

static enum err put_long(struct key_cursor *c, struct view key, size_t size, uint8_t **room)
{
    struct row r = {.key = key};
    struct view last;
    enum err err = descend(c, key, MDB_SET, &r);

    CHECK(key.size <= c->table.prefix_size + COMMAND_KEY_MAX);
    if (err == ERR_NOT_FOUND)
        err = is_link(c, row_key_of(c, key)) ? add_links(c, key) : 0;
    if (err != 0)
        return err;
    last = row_key_of(c, key);
    err = put_row(c, last, 0, CHECKSUM_SIZE + size, room);
    if (err != 0)
        return err;
    codec_put_u64(*room, checksum(last.data, last.size, 0));
    *room += CHECKSUM_SIZE;
    return 0;
}

static enum err put_short(struct key_cursor *c, struct view key, unsigned flags, size_t size, uint8_t **room)
{
    const enum err err = go_to_heads(c);

    return err == 0 ? put_row(c, key, flags, size, room) : err;
}

enum err key_cursor_put(struct key_cursor *c, struct view key, size_t size, uint8_t **space)
{
    return is_short(&c->table, key) ? put_short(c, key, 0, size, space) : put_long(c, key, size, space);
}

enum err key_cursor_append(struct key_cursor *c, struct view key, size_t size, uint8_t **space)
{
    struct key_cursor greater;
    enum err err = 0;

    if (is_short(&c->table, key))
        return put_short(c, key, MDB_APPEND, size, space);
    /* The tails are in the order of their ids, so LMDB cannot tell what comes last. */
    greater = (struct key_cursor){.table = c->table};
    err = key_cursor_seek(&greater, key);
    key_cursor_close(&greater);
    if (err == ERR_NOT_FOUND)
        return put_long(c, key, size, space);
    return err == 0 ? ERR_EXISTS : err;
}

/* Deletes the links that lead to the cursor and to nothing else, from the last one on. */
static enum err delete_empty_links(struct key_cursor *c)
{
    const unsigned depth = c->depth;
    struct links links;
    struct row r;
    enum err err = 0;

    while (err == 0 && c->depth > 0) {
        err = step_to_first(c, &r);
        if (err != ERR_NOT_FOUND)
            break;
        err = leave(c, &r);
        if (err == 0)
            err = error_of(c, env_delete(c->table.env, level(c)));
    }
    if (err != 0 || c->depth == depth)
        return err;
    err = links_get(&c->table, &links);
    links.numbers[LINK_COUNT] -= depth - c->depth;
    return err == 0 ? links_put(&c->table, &links) : err;
}

enum err key_cursor_delete(struct key_cursor *c)
{
    const enum err err = error_of(c, env_delete(c->table.env, level(c)));

    return err == 0 && c->depth > 0 ? delete_empty_links(c) : err;
}
