/* kv_restore.c -- replaces the whole store by commands of the log (wire/command.h), for PUT
 * /backup.
 *
 * There are two tables. One is live; the other takes the records of a restore in progress. The
 * command that ends the restore makes that table live and empties the first, in one transaction and
 * without copying a record. The record "restoring" says which table is live: u64 table, u64 index
 * of the command that began the restore (0: none), u64 number of its records so far, u64 sum of
 * their hashes. All members have the same state at the same index; snapshots include it.
 *
 * A restore of which a part was lost with a leader cannot end, because each part says how many
 * records came before it. */
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_private.h"
#include "wire/old/old_rules.h"

unsigned kv_staging_table(const struct kv_restoring *r)
{
    return r->live == TABLE_1 ? TABLE_2 : TABLE_1;
}

/* Discards the records of a restore in progress, if there is one. */
static enum err discard_partial(struct kv_store *s)
{
    struct kv_restoring *r = &s->open.state.restoring;
    const struct kv_leases leases = kv_open_leases(s, kv_staging_table(r));
    struct kv_cursors staged;
    enum err err = 0;

    kv_cursors_open(&staged, s->env, s->open.txn, kv_staging_table(r));
    err = key_table_clear(&staged.records.table);
    if (err == 0 && kv_has_index(&s->open.state))
        err = key_table_clear(&staged.index.table);
    if (err == 0)
        err = kv_leases_clear(&leases);
    kv_cursors_close(&staged);
    *r = (struct kv_restoring){.live = r->live};
    return err;
}

/* ERR_EXISTS: it is not greater than the record before it. */
static enum err append_record(struct kv_store *s, struct kv_cursors *staged, const struct record *record)
{
    struct kv_restoring *r = &s->open.state.restoring;
    const struct kv_leases leases = kv_open_leases(s, kv_staging_table(r));

    if (record->is_lease)
        return kv_leases_append(&leases, record, &r->sum);
    return kv_record_append(staged, record, &r->sum);
}

static enum err append_part(struct kv_store *s, const struct command *c, raft_index index,
                            struct command_result *result)
{
    struct kv_restoring *r = &s->open.state.restoring;
    struct view rest = c->value;
    struct kv_cursors staged;
    struct record record;
    enum err err = 0;

    kv_cursors_open(&staged, s->env, s->open.txn, kv_staging_table(r));
    while (err == 0 && rest.size > 0) {
        if (command_part_take(&rest, &record) != 0) {
            err = ERR_CORRUPT; /* as for any command that does not decode */
            break;
        }
        record.revision = index;
        record.created = MIN(record.created, index);
        if (s->open.state.metadata.format < FORMAT_HISTORY)
            old_rules_limit_record(&s->open.state.metadata, &record);
        err = append_record(s, &staged, &record);
        if (err == 0)
            r->count++;
    }
    kv_cursors_close(&staged);
    if (err != ERR_EXISTS)
        return err;
    /* A key is not greater than the one before it. All members find that, and abandon the
     * restore. */
    *result = (struct command_result){.outcome = COMMAND_ABANDONED};
    return discard_partial(s);
}

/* Makes the restored records the live table. */
static enum err switch_tables(struct kv_store *s)
{
    struct kv_restoring *r = &s->open.state.restoring;
    const struct kv_values values = kv_open_values(s);

    kv_cursors_close(&s->open.cursors);
    queue_clear(&s->open.queue);
    s->open.state.records = r->sum;
    metadata_record_restore(&s->open.state.metadata, s->open.state.applied.index);
    r->live = kv_staging_table(r);
    kv_cursors_open(&s->open.cursors, s->env, s->open.txn, r->live);

    const enum err err = values.state->last_id != 0 ? kv_values_clear(&values) : 0;
    return err == 0 ? discard_partial(s) : err; /* the records that were live */
}

enum err kv_apply_restore(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result)
{
    struct kv_restoring *r = &s->open.state.restoring;

    CHECK(s->open.txn != NULL);
    CHECK(command_is_restore(c));
    command_record_time(c, &s->open.state.metadata);
    command_decide_restore(c, index, r->begin, r->count, result);
    if (c->op == COMMAND_RESTORE_BEGIN) {
        enum err err = discard_partial(s);

        r->begin = index;
        return err;
    }
    if (result->outcome == COMMAND_FAILED_CONDITION)
        return 0;
    if (result->outcome == COMMAND_ABANDONED)
        return discard_partial(s);
    if (c->op == COMMAND_RESTORE_PART)
        return append_part(s, c, index, result);
    CHECK(result->outcome == COMMAND_RESTORED);
    return switch_tables(s);
}
