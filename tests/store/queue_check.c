/* This file uses CHECK, because each ck_assert that holds makes a system call. */
#include "queue_check.h"

#include <endian.h>
#include <string.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/queue/queue_items.h"

static bool expects_corruption;

void queue_check_expect_corruption(void)
{
    expects_corruption = true;
}

void queue_check_reset(void)
{
    expects_corruption = false;
}

/* Q5, for the rows of the queue's table. */
static void check_pieces(const struct queue *q)
{
    MDB_cursor *pieces = NULL;
    MDB_val key, piece;

    CHECK(mdb_cursor_open(q->txn, env_table(q->env, QUEUE), &pieces) == 0);
    while (mdb_cursor_get(pieces, &key, &piece, MDB_NEXT) == 0) {
        uint64_t end = 0;

        CHECK(key.mv_size == sizeof end);
        memcpy(&end, key.mv_data, sizeof end);
        CHECK(be64toh(end) > q->extent->begin);
        CHECK(be64toh(end) <= q->extent->end);
    }
    mdb_cursor_close(pieces);
}

static void check_same_item(struct queue_item item, struct queue_item newest)
{
    CHECK(item.position == newest.position);
    CHECK(item.effect.kind == newest.effect.kind);
    if (item.effect.kind == QUEUE_UPDATE)
        CHECK(item.effect.base.hash == newest.effect.base.hash);
    if (item.effect.kind == QUEUE_DELETION)
        CHECK(item.effect.base.revision == newest.effect.base.revision);
}

/* Q6: each item describes its key's newest record; and Q9. */
static void check_items(const struct queue_index *index, struct queue *rebuilt)
{
    struct queue_iterator it = queue_index_before(index, view_of_text(""));
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t abbreviation = {.limit = BYTES_NO_LIMIT}; /* of the previous item, if it has one */
    struct queue_item item, newest;

    while (queue_index_next(&it, &key, &item)) {
        CHECK(abbreviation.size == 0 || !view_starts_with(bytes_view(&key), bytes_view(&abbreviation)));
        bytes_reset(&abbreviation);
        if (item.is_abbreviated)
            bytes_append(&abbreviation, key.data, key.size);
        CHECK(queue_items_expand(rebuilt, item, &key) == 0);
        CHECK(view_starts_with(bytes_view(&key), bytes_view(&abbreviation)));
        CHECK(queue_items_find(rebuilt, bytes_view(&key), &newest) == 0);
        check_same_item(item, newest);
    }
}

static struct key_state look_up(struct queue *q, const struct key_table *table, struct view key)
{
    struct key_state k;
    MDB_val row;
    const enum err err = key_table_get(table, key, &row);

    CHECK(err == 0 || err == ERR_NOT_FOUND);
    CHECK(queue_look_up(q, key, err == 0 ? &row : NULL, &k) == 0);
    return k;
}

/* Q6: no required item is missing; and Q7. */
static void check_newest_records(struct kv_read_txn *t, struct queue *rebuilt)
{
    struct queue_iterator it = queue_index_before(rebuilt->index, view_of_text(""));
    struct queue_totals created = {0, 0}, deleted = {0, 0};
    struct bytes key = {.limit = BYTES_NO_LIMIT};
    struct queue_item item;

    while (queue_index_next(&it, &key, &item)) {
        CHECK(queue_items_expand(rebuilt, item, &key) == 0);
        const struct key_state k = look_up(rebuilt, &t->cursors.records.table, bytes_view(&key));
        struct queued current;
        const enum err err = queue_find_current(rebuilt, &k, &current);

        CHECK(err == 0 || err == ERR_NOT_FOUND);
        if (err == 0 || key_has_creation(&k))
            CHECK(queue_items_find(&t->queue, k.key, &item) == 0);
        if (err == 0)
            CHECK(!item.is_merged);
        if (k.presence == PRESENCE_CREATED) {
            created.keys++;
            created.bytes += current.size;
        }
        if (k.presence == PRESENCE_DELETED) {
            deleted.keys++;
            deleted.bytes += current.size + k.row.mv_size;
        }
    }
    bytes_clear(&key);
    CHECK(created.keys == t->state.queue.created.keys);
    CHECK(created.bytes == t->state.queue.created.bytes);
    CHECK(deleted.keys == t->state.queue.deleted.keys);
    CHECK(deleted.bytes == t->state.queue.deleted.bytes);
}

/* Q5 to Q7, and Q9. An index that is rebuilt from the file has the newest record of each key. */
static void check_records(struct kv_read_txn *t)
{
    struct queue rebuilt = {.env = t->queue.env, .txn = t->queue.txn, .reader = t->reader, .extent = &t->state.queue};
    struct queue_versions *versions = queue_versions_new();

    CHECK(queue_build_index(&rebuilt, versions) == 0);
    check_items(queue_versions_committed(t->store->queue_versions), &rebuilt);
    check_newest_records(t, &rebuilt);
    queue_close(&rebuilt);
    queue_versions_free(versions);
}

/* Q8. */
static void check_deleted_runs(struct queue_cursor *c)
{
    unsigned run = 0;
    enum err err = queue_cursor_seek(c, view_of_text(""), QUEUE_WITH_DELETED);

    for (; err == 0; err = queue_cursor_step(c)) {
        run = key_exists(&c->at) ? 0 : run + 1;
        CHECK(run < KV_QUEUE_DELETED_RUN);
    }
    CHECK(err == ERR_NOT_FOUND);
}

static void check_store(struct kv_store *s)
{
    struct kv_read_txn *t = NULL;

    queue_versions_check(s->queue_versions);
    if (expects_corruption)
        return;
    if (s->state.metadata.format < FORMAT_PACKED)
        return;
    CHECK(kv_read_txn_open(s, &t) == 0);
    check_pieces(&t->queue);
    check_records(t);
    if (t->state.queue.deleted.keys > 0)
        check_deleted_runs(&t->keys);
    kv_read_txn_close(t);
}

/* The linker redirects these calls (Makefile.inc). */
typeof(kv_store_open) real_kv_store_open __asm__("__real_kv_store_open");
typeof(kv_store_open) wrap_kv_store_open __asm__("__wrap_kv_store_open");
typeof(kv_store_commit) real_kv_store_commit __asm__("__real_kv_store_commit");
typeof(kv_store_commit) wrap_kv_store_commit __asm__("__wrap_kv_store_commit");

enum err wrap_kv_store_open(const char *path, uint64_t max_size, unsigned readers, struct kv_store **out,
                            struct why *why)
{
    const enum err err = real_kv_store_open(path, max_size, readers, out, why);

    if (err == 0)
        check_store(*out);
    return err;
}

enum err wrap_kv_store_commit(struct kv_store *s)
{
    const enum err err = real_kv_store_commit(s);

    if (err == 0)
        check_store(s);
    return err;
}
