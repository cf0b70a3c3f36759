/* Tables with long keys: they are a sorted list, leave nothing behind, and notice corruption. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "store/kv/key_table.h"
#include "store_test.h"
#include "wire/old/old_lease.h"

#define HEAD      (OLD_KEY_MAX + 1u) /* the sizes of the segments */
#define TAIL      503u
#define MODEL_MAX 600u
#define KEY_ROOM  (KEY_TABLE_PREFIX_MAX + COMMAND_KEY_MAX + 2 * TAIL)

enum { HEADS, TAILS };

static const struct env_options options = {.kind = "testkeys",
                                           .format = 1,
                                           .oldest = 1,
                                           .newest = 1,
                                           .map_size = 1u << 30,
                                           .flags = MDB_NOSYNC,
                                           .readers = 1,
                                           .table_count = 2,
                                           .tables = {{"heads", 0, 1}, {"tails", 0, 1}}};

static struct key_table table;
static struct key_cursor cursor;

static void begin(void)
{
    ck_assert_int_eq(env_write_begin(table.env, &table.txn), 0);
    cursor = (struct key_cursor){.table = table};
}

static void commit(void)
{
    key_cursor_close(&cursor);
    ck_assert_int_eq(env_write_end(table.env, table.txn, 0), 0);
}

static void setup(void)
{
    struct why why = {};

    temp_make();
    table = (struct key_table){.heads = HEADS, .tails = TAILS};
    ck_assert_msg(env_open(temp_path("env"), &options, &table.env, &why) == 0, "%s", why.text);
    begin();
}

static void teardown(void)
{
    commit();
    env_close(table.env);
    temp_remove(temp_path(""));
}

static void put(struct view key, uint32_t value)
{
    uint8_t *room = NULL;

    CHECK(key_cursor_put(&cursor, key, sizeof value, &room) == 0);
    memcpy(room, &value, sizeof value);
}

static enum err append(struct view key, uint32_t value)
{
    uint8_t *room = NULL;
    const enum err err = key_cursor_append(&cursor, key, sizeof value, &room);

    if (err == 0)
        memcpy(room, &value, sizeof value);
    return err;
}

static bool is_value(const MDB_val *value, uint32_t expected)
{
    return view_equal(view_of(value->mv_data, value->mv_size), view_of(&expected, sizeof expected));
}

static uint64_t rows(unsigned which)
{
    uint64_t count = 0;

    ck_assert_int_eq(env_count(table.env, table.txn, which, &count), 0);
    return count;
}

static uint64_t keys(void)
{
    uint64_t count = 0;

    ck_assert_int_eq(key_table_count(&table, &count), 0);
    return count;
}

static enum err accept_any(void *, struct view, const MDB_val *)
{
    return 0;
}

/* As a reader does it. */
static enum err get(struct view key, MDB_val *value)
{
    const enum err err = key_table_get(&table, key, value);

    return err == ERR_NOT_FOUND ? key_table_confirm_absent(&table, key, accept_any, NULL) : err;
}

/* ---- against a sorted list ---- */

struct item {
    size_t size;
    uint32_t value;
    uint8_t key[KEY_ROOM];
};

static struct item *model[MODEL_MAX];
static unsigned model_count;

static struct view key_of(const struct item *item)
{
    return view_of(item->key, item->size);
}

/* Of the least item that is not less. */
static unsigned place_of(struct view key)
{
    unsigned at = 0;

    while (at < model_count && view_compare(key_of(model[at]), key) < 0)
        at++;
    return at;
}

static size_t near_end_of_segment(size_t most)
{
    const size_t end = table.prefix_size + HEAD + TAIL * random_below(10), near = end + random_below(5) - 2;

    return MIN(near, most);
}

/* Most keys have much in common with another, and end or differ near the end of a segment. */
static void choose_key(struct item *out, size_t most)
{
    static const uint8_t bytes[] = {0, 1, 'a', 0xfe, 0xff};

    memset(out->key, bytes[random_below(sizeof bytes)], sizeof out->key);
    if (model_count > 0 && random_below(8) != 0)
        *out = *model[random_below(model_count)];
    else
        out->size = 1 + random_below(3);
    if (random_below(2) == 0)
        out->size = random_below(4) == 0 ? 1 + random_below((uint32_t)most) : near_end_of_segment(most);
    if (random_below(2) == 0) {
        const size_t at = random_below(2) == 0 ? out->size - 1 : near_end_of_segment(most - 1);

        out->key[at] = bytes[random_below(sizeof bytes)];
    }
}

static void check_at(enum err err, unsigned at)
{
    CHECK(err == (at < model_count ? 0 : ERR_NOT_FOUND));
    if (at < model_count) {
        CHECK(view_equal(cursor.key, key_of(model[at])));
        CHECK(is_value(&cursor.value, model[at]->value));
    }
}

static void check_walk(struct view from, unsigned steps)
{
    const unsigned first = place_of(from);

    check_at(key_cursor_seek(&cursor, from), first);
    for (unsigned at = first + 1; at <= model_count && at <= first + steps; at++)
        check_at(key_cursor_next(&cursor), at);
}

/* A place before the first item wraps round, and so is none. */
static void check_walk_back(struct view end, unsigned steps)
{
    unsigned at = (end.size > 0 ? place_of(end) : model_count) - 1;

    check_at(key_cursor_seek_before(&cursor, end), at);
    for (unsigned i = 0; i < steps && at < model_count; i++)
        check_at(key_cursor_previous(&cursor), --at);
}

static void model_put(const struct item *item, unsigned at, bool exists)
{
    if (!exists) {
        memmove(model + at + 1, model + at, (model_count++ - at) * sizeof(struct item *));
        model[at] = xmalloc(sizeof *item);
    }
    *model[at] = *item;
}

static void delete_at(unsigned at)
{
    const struct view key = key_of(model[at]);

    check_at(random_below(2) == 0 ? key_cursor_find(&cursor, key) : key_cursor_seek(&cursor, key), at);
    CHECK(key_cursor_delete(&cursor) == 0);
    free(model[at]);
    memmove(model + at, model + at + 1, (--model_count - at) * sizeof(struct item *));
}

static void write_something(uint32_t value)
{
    static struct item item;
    unsigned at = 0;
    bool exists = false;

    choose_key(&item, table.prefix_size + COMMAND_KEY_MAX);
    item.value = value;
    at = place_of(key_of(&item));
    exists = at < model_count && view_equal(key_of(model[at]), key_of(&item));
    if (random_below(MODEL_MAX) < model_count) {
        delete_at(random_below(model_count));
    } else if (random_below(4) != 0) {
        put(key_of(&item), value);
        model_put(&item, at, exists);
    } else {
        CHECK(append(key_of(&item), value) == (at == model_count ? 0 : ERR_EXISTS));
        if (at == model_count)
            model_put(&item, at, exists);
    }
}

static void read_something(void)
{
    static struct item item;
    struct view key;
    unsigned at = 0;
    MDB_val value;

    choose_key(&item, KEY_ROOM); /* also longer than any key */
    key = key_of(&item);
    at = place_of(key);
    check_walk(key, 3);
    check_walk_back(key, 3);
    if (at == model_count || !view_equal(key_of(model[at]), key)) {
        CHECK(get(key, &value) == ERR_NOT_FOUND);
        CHECK(key_cursor_find(&cursor, key) == ERR_NOT_FOUND);
        return;
    }
    CHECK(get(key, &value) == 0);
    CHECK(is_value(&value, model[at]->value));
    check_at(key_cursor_find(&cursor, key), at);
    check_at(key_cursor_seek(&cursor, cursor.key), at); /* its own key as the argument */
    check_at(key_cursor_next(&cursor), at + 1);
}

START_TEST(a_table_is_a_sorted_list_and_ends_without_rows)
{
    random_seed(1 + (uint32_t)_i);
    table.prefix_size = _i == 0 ? 0 : KEY_TABLE_PREFIX_MAX;
    cursor.table = table;
    for (uint32_t round = 0; round < 20000; round++) {
        write_something(round);
        read_something();
        if (round % 200 != 0)
            continue;
        commit();
        begin();
        check_walk(view_of(NULL, 0), MODEL_MAX);
        check_walk_back(view_of(NULL, 0), MODEL_MAX);
        ck_assert_uint_eq(keys(), model_count);
    }
    ck_assert_uint_gt(rows(TAILS), model_count);
    while (model_count > 0)
        delete_at(random_below(model_count));
    ck_assert_uint_eq(keys(), 0);
    ck_assert_uint_eq(rows(HEADS), 0);
    ck_assert_uint_eq(rows(TAILS), 0);
}
END_TEST

/* ---- costs ---- */

/* `size` bytes that end with the number. Valid until the next call. */
static struct view numbered(size_t size, uint32_t number)
{
    static char key[KEY_ROOM];

    memset(key, 'k', size);
    snprintf(key + size - 6, 7, "%06u", number % 1000000);
    return view_of(key, size);
}

START_TEST(a_short_key_is_one_row_as_in_format_4)
{
    MDB_val key = env_val(numbered(OLD_KEY_MAX, 1)), value;

    put(numbered(OLD_KEY_MAX, 1), 7);
    ck_assert_int_eq(mdb_get(table.txn, env_table(table.env, HEADS), &key, &value), 0);
    ck_assert(is_value(&value, 7));
    ck_assert_uint_eq(rows(HEADS), 1);
    ck_assert_uint_eq(rows(TAILS), 0);
    ck_assert_ptr_null(cursor.path);
}
END_TEST

START_TEST(keys_that_begin_alike_share_their_links)
{
    const uint32_t count = 100000;

    for (uint32_t i = 0; i < count; i++)
        put(numbered(606, i * 7919 % count), i * 7919 % count);
    ck_assert_uint_eq(keys(), count);
    ck_assert_uint_eq(rows(HEADS), 1);
    ck_assert_uint_eq(rows(TAILS), count);
    for (uint32_t i = 0; i < count; i++) {
        CHECK((i == 0 ? key_cursor_seek(&cursor, view_of(NULL, 0)) : key_cursor_next(&cursor)) == 0);
        CHECK(view_equal(cursor.key, numbered(606, i)));
        CHECK(is_value(&cursor.value, i));
    }
    ck_assert_int_eq(key_cursor_next(&cursor), ERR_NOT_FOUND);
}
END_TEST

START_TEST(clearing_removes_all_rows)
{
    put(numbered(10, 1), 1);
    put(numbered(COMMAND_KEY_MAX, 2), 2);
    ck_assert_int_eq(key_table_clear(&table), 0);
    ck_assert_uint_eq(rows(HEADS) + rows(TAILS), 0);
    ck_assert_uint_eq(keys(), 0);
    put(numbered(COMMAND_KEY_MAX, 3), 3);
    ck_assert_uint_eq(keys(), 1);
}
END_TEST

START_TEST(a_lease_of_format_4_is_no_key_but_a_key_may_have_its_bytes)
{
    uint8_t id[RECORD_LEASE_KEY_SIZE], buffer[OLD_LEASE_KEY_SIZE];
    const struct view bytes = old_lease_encode((struct record_name){record_lease_key(7, id), true}, buffer);
    MDB_val key = env_val(bytes), value = env_val(view_of_text("of a lease"));

    ck_assert_int_eq(mdb_put(table.txn, env_table(table.env, HEADS), &key, &value, 0), 0);
    put(view_of_text("a"), 1);
    ck_assert_int_eq(get(bytes, &value), ERR_NOT_FOUND);
    ck_assert_int_eq(key_cursor_seek(&cursor, bytes), ERR_NOT_FOUND);
    ck_assert_int_eq(key_cursor_seek(&cursor, view_of(NULL, 0)), 0);
    ck_assert_int_eq(key_cursor_next(&cursor), ERR_NOT_FOUND);
    ck_assert_int_eq(key_cursor_seek_before(&cursor, view_of(NULL, 0)), 0);
    ck_assert(view_equal(cursor.key, view_of_text("a")));

    ck_assert_int_eq(mdb_del(table.txn, env_table(table.env, HEADS), &key, NULL), 0);
    put(bytes, 2);
    ck_assert_int_eq(key_cursor_seek(&cursor, view_of_text("b")), 0);
    ck_assert(view_equal(cursor.key, bytes));
}
END_TEST

/* ---- corruption ---- */

#define CORRUPT_KEYS 9u

/* Three links in the heads, each with one in the tails that has three keys. */
static struct view corrupt_key(unsigned i)
{
    static uint8_t key[HEAD + TAIL + 1];

    memset(key, 'a' + (int)(i / 3) * 4, sizeof key);
    key[sizeof key - 1] = (uint8_t)('a' + i % 3 * 4);
    return view_of(key, sizeof key);
}

/* No key is absent or has another's value, and a walk that meets no corruption has all keys. */
static void check_corruption_is_noticed(void)
{
    unsigned noticed = 0, walked = 0;
    enum err err = 0;

    for (unsigned i = 0; i < CORRUPT_KEYS; i++) {
        MDB_val value;

        err = get(corrupt_key(i), &value);
        CHECK(err == ERR_CORRUPT || (err == 0 && is_value(&value, i)));
        noticed += err == ERR_CORRUPT;
    }
    CHECK(noticed > 0);
    for (err = key_cursor_seek(&cursor, view_of(NULL, 0)); err == 0; err = key_cursor_next(&cursor))
        CHECK(view_equal(cursor.key, corrupt_key(walked++)));
    CHECK(err == ERR_CORRUPT);
    for (unsigned steps = 0; err != ERR_NOT_FOUND; steps++) {
        CHECK(steps < 4 * CORRUPT_KEYS); /* the walk goes on to an end */
        err = key_cursor_next(&cursor);
    }
}

/* The pages of the open transaction are in memory, where they can be written. */
static void flip_each_bit(uint8_t *bytes, size_t size)
{
    for (size_t bit = 0; bit < 8 * size; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        check_corruption_is_noticed();
        bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

START_TEST(a_flipped_bit_in_a_segment_or_an_id_hides_no_key)
{
    unsigned flipped = 0;

    for (unsigned i = 0; i < CORRUPT_KEYS; i++)
        put(corrupt_key(i), i);
    for (unsigned which = HEADS; which <= TAILS; which++) {
        MDB_cursor *raw = NULL;
        MDB_val key, value;

        ck_assert_int_eq(mdb_cursor_open(table.txn, env_table(table.env, which), &raw), 0);
        for (; mdb_cursor_get(raw, &key, &value, MDB_NEXT) == 0; flipped++) {
            flip_each_bit(key.mv_data, MIN(key.mv_size, 10));
            flip_each_bit((uint8_t *)key.mv_data + key.mv_size - 1, 1);
            flip_each_bit(value.mv_data, key.mv_size >= HEAD ? value.mv_size : 8);
        }
        mdb_cursor_close(raw);
    }
    ck_assert_uint_eq(flipped, 3 + 3 + CORRUPT_KEYS);
}
END_TEST

START_TEST(a_link_without_rows_is_corruption)
{
    put(numbered(600, 1), 1);
    put(view_of_text("z"), 2);
    ck_assert_int_eq(mdb_drop(table.txn, env_table(table.env, TAILS), 0), 0);
    ck_assert_int_eq(key_cursor_seek(&cursor, view_of(NULL, 0)), ERR_CORRUPT);
    ck_assert_int_eq(key_cursor_next(&cursor), 0);
    ck_assert(view_equal(cursor.key, view_of_text("z")));
}
END_TEST

static void tests(TCase *c)
{
    tcase_add_loop_test(c, a_table_is_a_sorted_list_and_ends_without_rows, 0, 2);
    tcase_add_test(c, a_short_key_is_one_row_as_in_format_4);
    tcase_add_test(c, keys_that_begin_alike_share_their_links);
    tcase_add_test(c, clearing_removes_all_rows);
    tcase_add_test(c, a_lease_of_format_4_is_no_key_but_a_key_may_have_its_bytes);
    tcase_add_test(c, a_flipped_bit_in_a_segment_or_an_id_hides_no_key);
    tcase_add_test(c, a_link_without_rows_is_corruption);
}

int main(void)
{
    return run_tests("key_table", setup, teardown, tests);
}
