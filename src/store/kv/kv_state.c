/* kv_state.c -- the records that say how far the store is, and which members it knows.
 *
 *     "position"    u64 index and u64 term of the last entry applied, u64 sum of the hashes of all
 *                   records, from format 4 on u64 revision of the store
 *     "members"     u64 index of the configuration entry, then its payload (wire/members.h)
 *     "installed"   u64 index of the snapshot loaded last
 *     "restoring"   see kv_restore.c
 *     "queue.extent" from format 7 on: the u64 of struct queue_extent, from format 8 on with totals
 *     "values.state" from format 9 on: the u64 of struct kv_values_state
 *     "history"     from format 5 on: the metadata (wire/metadata.h), u64 bytes and u64 sum of the
 *                   dropped rows, u64 end of the stream of old records, from format 6 on the hash
 *                   key and struct auth_metadata */
#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "store/kv/kv_private.h"

#define HISTORY_STATE_SIZE (METADATA_HISTORY_SIZE + 3 * 8 + HASH_KEY_SIZE + AUTH_METADATA_SIZE_MAX)

/* The numbers of the records "position", "restoring", "queue.extent" and "values.state". */
enum { APPLIED_INDEX, APPLIED_TERM, RECORDS_HASH, STORE_REVISION, POSITION_NUMBERS };
enum { LIVE_TABLE, RESTORE_BEGIN, STAGED_COUNT, STAGED_HASH, RESTORING_NUMBERS };
enum { QUEUE_BEGIN, QUEUE_END, QUEUE_COUNT, CREATED_KEYS, CREATED_BYTES, DELETED_KEYS, DELETED_BYTES, QUEUE_NUMBERS };
enum { LAST_VALUE_ID, RETIRED_BYTES, VALUES_NUMBERS };

static size_t queue_numbers(unsigned format)
{
    return format >= FORMAT_QUEUED ? QUEUE_NUMBERS : QUEUE_COUNT + 1;
}

static size_t position_numbers(unsigned format)
{
    return format >= FORMAT_ATTRIBUTES ? POSITION_NUMBERS : STORE_REVISION;
}

static void walk_history_state(struct codec *c, struct kv_state *state)
{
    metadata_walk_history(c, &state->metadata);
    codec_u64(c, &state->metadata.dropped.bytes);
    codec_u64(c, &state->metadata.dropped.sum);
    codec_u64(c, &state->stream_end);
    if (state->metadata.format >= FORMAT_USERS) {
        hash_key_walk(c, &state->metadata.hash_key);
        auth_metadata_walk(c, state->metadata.format, &state->metadata.auth);
    }
}

static enum err read_history_state(struct kv_store *s, MDB_txn *txn, struct kv_state *state)
{
    struct view value;
    struct codec c;
    enum err err = env_meta_get(s->env, txn, "history", &value);

    if (err != 0)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    c = codec_decoder(value);
    walk_history_state(&c, state);
    return codec_finish(&c) == 0 ? 0 : ERR_CORRUPT;
}

static enum err put_history_state(struct kv_store *s, MDB_txn *txn, struct kv_state state)
{
    bytes_auto_t value = {.limit = HISTORY_STATE_SIZE};
    struct codec c = codec_encoder(&value);

    walk_history_state(&c, &state);
    CHECK(!value.overflow);
    return env_meta_put(s->env, txn, "history", bytes_view(&value));
}

enum err kv_read_state(struct kv_store *s, MDB_txn *txn, struct kv_state *out)
{
    uint64_t p[POSITION_NUMBERS] = {}, r[RESTORING_NUMBERS] = {}, q[QUEUE_NUMBERS] = {}, v[VALUES_NUMBERS] = {};
    unsigned format = 0;
    enum err err = env_get_format(s->env, txn, &format);

    if (err == 0)
        err = env_numbers_get(s->env, txn, "position", p, position_numbers(format));
    if (err == 0)
        err = env_numbers_get(s->env, txn, "restoring", r, RESTORING_NUMBERS);
    if (err == 0)
        err = env_numbers_get(s->env, txn, "queue.extent", q, queue_numbers(format));
    if (err == 0)
        err = env_numbers_get(s->env, txn, "values.state", v, VALUES_NUMBERS);
    *out = (struct kv_state){
        .applied = {p[APPLIED_INDEX], p[APPLIED_TERM]},
        .records = p[RECORDS_HASH],
        .metadata = {.format = format, .store_revision = p[STORE_REVISION]},
        .restoring = {(unsigned)r[LIVE_TABLE], r[RESTORE_BEGIN], r[STAGED_COUNT], r[STAGED_HASH]},
        .queue = {.begin = q[QUEUE_BEGIN],
                  .end = q[QUEUE_END],
                  .count = q[QUEUE_COUNT],
                  .created = {q[CREATED_KEYS], q[CREATED_BYTES]},
                  .deleted = {q[DELETED_KEYS], q[DELETED_BYTES]}},
        .values = {v[LAST_VALUE_ID], v[RETIRED_BYTES]},
    };
    if (err == 0 && format >= FORMAT_HISTORY)
        err = read_history_state(s, txn, out);
    return r[LIVE_TABLE] > TABLE_2 ? ERR_CORRUPT : err;
}

enum err kv_read_position(struct kv_store *s, MDB_txn *txn, struct kv_position *out)
{
    struct kv_state state;
    struct view value;
    raft_index installed = 0;
    enum err err = kv_read_state(s, txn, &state);

    *out =
        (struct kv_position){.applied = state.applied, .metadata = state.metadata, .restoring = state.restoring.begin};
    if (err == 0)
        err = env_numbers_get(s->env, txn, "installed", &installed, 1);
    if (err == 0)
        err = env_meta_get(s->env, txn, "members", &value);
    if (err == 0) {
        struct codec c = codec_decoder(value);

        codec_u64(&c, &out->config_index);
        if (c.err != 0 || members_decode(c.in, &out->members) != 0)
            return ERR_CORRUPT;
    }
    out->has_queue = state.queue.count > 0;
    out->installed = installed != 0 && installed == out->applied.index;
    state.config = content_config_hash(out->config_index, &out->members);
    out->hash = kv_state_hash(&state);
    return err == ERR_NOT_FOUND ? 0 : err; /* there is no configuration yet */
}

enum err kv_put_state(struct kv_store *s, MDB_txn *txn, const struct kv_state *state)
{
    const struct kv_restoring *r = &state->restoring;
    const uint64_t position[POSITION_NUMBERS] = {state->applied.index, state->applied.term, state->records,
                                                 state->metadata.store_revision};
    const uint64_t restoring[RESTORING_NUMBERS] = {r->live, r->begin, r->count, r->sum};
    const struct queue_extent *q = &state->queue;
    const uint64_t queue[QUEUE_NUMBERS] = {q->begin,         q->end,          q->count,        q->created.keys,
                                           q->created.bytes, q->deleted.keys, q->deleted.bytes};
    const uint64_t values[VALUES_NUMBERS] = {state->values.last_id, state->values.retired_bytes};
    enum err err = env_numbers_put(s->env, txn, "position", position, position_numbers(state->metadata.format));

    if (err == 0)
        err = env_numbers_put(s->env, txn, "restoring", restoring, RESTORING_NUMBERS);
    if (err == 0 && state->metadata.format >= FORMAT_PACKED)
        err = env_numbers_put(s->env, txn, "queue.extent", queue, queue_numbers(state->metadata.format));
    if (err == 0 && state->values.last_id != 0)
        err = env_numbers_put(s->env, txn, "values.state", values, VALUES_NUMBERS);
    if (err == 0 && metadata_has_history(&state->metadata))
        err = put_history_state(s, txn, *state);
    return err;
}

enum err kv_put_members(struct kv_store *s, MDB_txn *txn, raft_index index, struct view payload)
{
    bytes_auto_t value = {.limit = INDEX_SIZE + ENTRY_PAYLOAD_MAX};
    struct codec c = codec_encoder(&value);

    codec_u64(&c, &index);
    bytes_append(&value, payload.data, payload.size);
    return env_meta_put(s->env, txn, "members", bytes_view(&value));
}
