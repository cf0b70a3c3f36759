#include "store/kv/kv_command.h"

#include "base/check.h"
#include "base/err.h"
#include "store/kv/history/kv_compact.h"
#include "store/kv/history/kv_undo.h"
#include "store/kv/kv_applying.h"
#include "store/kv/kv_auth.h"
#include "store/kv/kv_txn.h"

/* A SET, SET_TTL or DELETE. */
static enum err apply_one(struct kv_applying *a, const struct command *c)
{
    /* Without a condition a corrupt record can be replaced or deleted. */
    unsigned flags = c->condition != COMMAND_ALWAYS ? KV_FIND_VERIFIED : 0;
    struct record old;
    enum err err = kv_applying_find(a, c->key, flags, &old);

    if (err != 0)
        return err;
    if (!command_decide(c, a->index, old.revision, a->result))
        return 0;
    if (c->op == COMMAND_DELETE)
        return kv_applying_erase(a, c->key, &old);
    return kv_applying_set(a, &old, command_record_of(c));
}

/* Finds a key that will keep its lease, whose grant watches must learn. */
static enum err find_with_grant(struct kv_applying *a, struct view key, struct record *out)
{
    enum err err = kv_applying_find(a, key, KV_FIND_VERIFIED, out);

    if (err != 0 || out->lease == 0)
        return err;
    err = kv_applying_note_lease(a, out->lease);
    if (err != 0)
        return err;
    return kv_applying_find(a, key, KV_FIND_VERIFIED, out);
}

static enum err apply_increment(struct kv_applying *a, const struct command *c)
{
    struct record old, next = command_record_of(c);
    const enum err err = find_with_grant(a, c->key, &old);

    if (err != 0)
        return err;
    if (!command_decide(c, a->index, old.revision, a->result))
        return 0;
    a->result->counter = counter_add(&old, c->delta, &a->result->sum);
    if (a->result->counter != COUNTER_DONE) {
        a->result->outcome = COMMAND_FAILED_CONDITION;
        a->result->key_revision = old.revision;
        return 0;
    }

    const struct counter_text sum = counter_text_of(a->result->sum);
    next.value = view_of_text(sum.text);
    if (record_exists(&old)) {
        next.lease = old.lease;
        next.ttl_ms = old.ttl_ms;
        a->keeps_deadline = old.ttl_ms != 0;
    }
    return kv_applying_set(a, &old, next);
}

/* The record gets a new hash, so corruption of it must be found before. */
static enum err apply_renewal(struct kv_applying *a, const struct command *c)
{
    const unsigned flags = KV_FIND_VERIFIED | (c->op == COMMAND_RENEW_LEASE ? KV_FIND_LEASE : 0);
    struct record old;
    enum err err = kv_applying_find(a, c->key, flags, &old);

    if (err != 0)
        return err;
    if (!command_decide(c, a->index, old.revision, a->result))
        return 0;
    *a->result = (struct command_result){.outcome = COMMAND_DONE, .key_revision = old.revision};
    if (old.ttl_ms == 0)
        return kv_applying_lacks(a, COMMAND_NO_KEY);
    return kv_applying_renew(a, c->key, &old);
}

static enum err set_record(struct kv_applying *a, const struct record *r)
{
    struct record old;
    enum err err = kv_applying_find(a, r->key, r->is_lease ? KV_FIND_LEASE : 0, &old);

    if (err != 0)
        return err;
    return kv_applying_set(a, &old, *r);
}

/* The leader sorts the records, so those of one key are neighbours. Only the last of them is set,
 * so that the key has one change. */
static enum err apply_many(struct kv_applying *a, struct view records)
{
    struct record pending, next;

    a->result->outcome = COMMAND_ALL_SET;
    if (records.size == 0)
        return 0;
    if (command_part_take(&records, &pending) != 0)
        return ERR_CORRUPT;
    while (records.size > 0) {
        if (command_part_take(&records, &next) != 0)
            return ERR_CORRUPT;
        if (!view_equal(pending.key, next.key)) {
            enum err err = set_record(a, &pending);

            if (err != 0)
                return err;
        }
        pending = next;
    }
    return set_record(a, &pending);
}

static enum err apply(struct kv_applying *a, const struct command *c)
{
    switch (c->op) {
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_DELETE:
        return apply_one(a, c);
    case COMMAND_INCREMENT:
        return apply_increment(a, c);
    case COMMAND_SET_MANY:
        return apply_many(a, c->value);
    case COMMAND_FORMAT:
        if (c->format > a->metadata->format) /* a second format upgrade has no effect */
            metadata_upgrade_format(a->metadata, (unsigned)c->format, a->index, c->envelope.origin.time_ms,
                                    c->hash_key);
        return 0;
    case COMMAND_TXN:
    case COMMAND_EXPIRE:
        return kv_txn_apply(a, c->value);
    case COMMAND_AUTO_COMPACT:
        return kv_compact_by_retention(a, c->compact_revision);
    case COMMAND_COMPACT:
        return kv_compact_by_request(a, c->compact_revision);
    case COMMAND_ERASE:
        return kv_compact_for_erasure(a, c->compact_revision);
    case COMMAND_UNDO:
        return kv_undo_apply(a, &c->undo);
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
        return apply_renewal(a, c);
    case COMMAND_AUTH:
        return kv_auth_apply(a, c->value);
    case COMMAND_ELAPSED:
    /* A member calls kv_store_bump instead; raftd recover makes its own revision bump. */
    case COMMAND_BUMP:
        return 0;
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
        break; /* kv_restore.c applies these */
    }
    return ERR_CORRUPT;
}

/* No leader proposes a command before the format upgrade to its format. If one is in the log all
 * the same, it has no effect. */
static bool comes_too_early(const struct kv_applying *a, const struct command *c)
{
    return c->op != COMMAND_FORMAT && command_format(a->entry) > a->metadata->format;
}

enum err kv_command_apply(const struct kv_tables *tables, const struct entry *e, const struct command *c,
                          struct metadata *metadata, struct changes *changes, struct bytes *output,
                          struct command_result *result)
{
    struct kv_applying a = {
        .tables = tables,
        .metadata = metadata,
        .result = result,
        .output = output,
        .entry = e,
        .index = entry_pos(e).index,
        .deletion = c->op == COMMAND_EXPIRE ? KEY_EXPIRED : KEY_DELETED,
        .changes = changes,
        .origin = c->envelope.origin,
        .history_limit = c->has_envelope ? c->envelope.history_limit : UINT64_MAX,
    };
    enum err err = 0;

    CHECK(!command_is_restore(c));
    *result = (struct command_result){.outcome = COMMAND_DONE, .key_revision = a.index};
    command_record_time(c, metadata);
    a.origin.time_ms = metadata->latest_ms;
    if (comes_too_early(&a, c))
        result->outcome = COMMAND_FAILED_CONDITION;
    else
        err = apply(&a, c);
    changes->store_revision = metadata->store_revision;
    result->store_revision = metadata->store_revision;
    return err;
}
