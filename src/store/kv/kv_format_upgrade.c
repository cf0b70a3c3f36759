/* kv_format_upgrade.c -- what a format upgrade does to the store's tables. metadata_upgrade_format
 * does the rest. */
#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"

/* Moves the first lease of `from`. ERR_NOT_FOUND: none is left. A corrupt one is ERR_CORRUPT, since
 * its new record would have a hash that fits the corruption. */
static enum err transfer_first(const struct kv_leases *from, const struct kv_leases *to, struct bytes *copy)
{
    struct key_change deletion = {.kind = KEY_DELETED};
    struct view rest;
    struct record r;
    uint64_t sum = 0; /* the two writes cancel each other */
    enum err err = kv_leases_find(from, view_of(NULL, 0), KV_FIND_FROM | KV_FIND_VERIFIED, &r);

    if (err != 0)
        return err;
    bytes_reset(copy);
    record_append(copy, &r); /* a write may move the original */
    rest = bytes_view(copy);
    CHECK(record_take(&rest, &r));
    record_set_name(&deletion.record, record_name_of(&r));
    err = kv_leases_write(from, &deletion, &sum);
    return err == 0 ? kv_leases_append(to, &r, &sum) : err;
}

static struct kv_leases in_new_table(struct kv_leases l)
{
    l.format = FORMAT_HISTORY;
    return l;
}

static enum err transfer_all(struct kv_store *s, unsigned table)
{
    const struct kv_leases from = kv_open_leases(s, table), to = in_new_table(from);
    bytes_auto_t copy = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    while (err == 0) {
        kv_count_step(s);
        err = transfer_first(&from, &to, &copy);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* Into their own tables; their hashes stay. A restore in progress loses none, because its later
 * parts count the records before them. */
static enum err move_leases(struct kv_store *s)
{
    const enum err err = transfer_all(s, TABLE_1);

    return err == 0 ? transfer_all(s, TABLE_2) : err;
}

enum err kv_change_tables(struct kv_store *s, unsigned format)
{
    const unsigned before = s->open.state.metadata.format;
    enum err err = 0;

    CHECK(format > before);
    err = env_put_format(s->env, s->open.txn, format); /* makes the tables that it brings */
    if (err == 0 && before < FORMAT_HISTORY && format >= FORMAT_HISTORY)
        err = move_leases(s);
    return err;
}
