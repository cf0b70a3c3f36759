/* records.h -- for tests that look only at key, value and index of a record. */
#ifndef TESTS_RECORDS_H
#define TESTS_RECORDS_H

#include "base/err.h"
#include "store/kv/kv_store.h"

static inline enum err view_get(struct kv_read_txn *v, struct view key, struct view *value, raft_index *index)
{
    struct record r = {};
    enum err err = kv_read_txn_get(v, key, &r);

    *value = r.value;
    *index = r.revision;
    return err;
}

static inline enum err read_txn_next(struct kv_read_txn *v, struct view *key, struct view *value, raft_index *index)
{
    struct record r = {};
    enum err err = kv_read_txn_next(v, &r);

    *key = r.key;
    *value = r.value;
    *index = r.revision;
    return err;
}

static inline enum err store_get(struct kv_store *s, struct view key, struct bytes *value, raft_index *index,
                                 raft_index *applied)
{
    struct record r = {};
    struct kv_as_of as_of = {};
    enum err err = kv_store_get(s, key, value, &r, &as_of);

    *applied = as_of.applied;
    *index = r.revision;
    return err;
}

static inline void part_append(struct bytes *out, struct view key, struct view value)
{
    command_part_append(out, &(struct record){.key = key, .value = value});
}

static inline enum err part_take(struct view *rest, struct view *key, struct view *value)
{
    struct record r = {};
    enum err err = command_part_take(rest, &r);

    *key = r.key;
    *value = r.value;
    return err;
}

#endif
