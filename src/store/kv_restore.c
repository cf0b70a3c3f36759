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
#include "base/check.h"
#include "base/err.h"
#include "store/kv_private.h"

unsigned kv_staging_table(const struct kv_restoring *r)
{
    return r->live == TABLE_1 ? TABLE_2 : TABLE_1;
}

/* Discards the records of a restore in progress, if there is one. */
static int discard_partial(struct kv_store *s)
{
    struct kv_restoring *r = &s->open.state.restoring;
    int rc = mdb_drop(s->open.txn, env_table(s->env, kv_staging_table(r)), 0);

    if (rc == 0 && kv_is_changed_over(&s->open.state))
        rc = mdb_drop(s->open.txn, env_table(s->env, LEASES + kv_staging_table(r)), 0);
    *r = (struct kv_restoring){.live = r->live};
    return env_error(s->env, rc);
}

static int append_part(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result)
{
    struct kv_restoring *r = &s->open.state.restoring;
    const struct kv_leases leases = kv_open_leases(s, kv_staging_table(r));
    struct view rest = c->value;
    struct record record;
    MDB_cursor *cursor = NULL;
    int rc = mdb_cursor_open(s->open.txn, env_table(s->env, kv_staging_table(r)), &cursor);

    s->open.grows = true;
    while (rc == 0 && rest.size > 0) {
        if (command_part_take(&rest, &record) != 0) /* as for any command that does not decode */
            return ERR_CORRUPT;                     /* the cursor ends with the transaction */
        record.revision = index;
        if (!kv_is_changed_over(&s->open.state)) {
            record.lease = 0;
            record.ttl_ms = 0;
        }
        if (record.is_lease)
            rc = kv_leases_append(&leases, &record, &r->sum);
        else
            rc = kv_record_append(cursor, &record, &r->sum);
        if (rc == 0)
            r->count++;
    }
    mdb_cursor_close(cursor);
    if (rc != MDB_KEYEXIST)
        return env_error(s->env, rc);
    /* A key is not greater than the one before it. All members find that, and abandon the
     * restore. */
    *result = (struct command_result){.outcome = COMMAND_ABANDONED};
    return discard_partial(s);
}

/* Makes the restored records the live table. */
static int switch_tables(struct kv_store *s)
{
    struct kv_restoring *r = &s->open.state.restoring;
    int err;

    mdb_cursor_close(s->open.cursor);
    s->open.state.records = r->sum;
    if (kv_is_changed_over(&s->open.state))
        s->open.state.store_revision = s->open.state.applied.index;
    r->live = kv_staging_table(r);
    err = discard_partial(s); /* the records that were live */
    if (err != 0)
        return err;
    return env_error(s->env, mdb_cursor_open(s->open.txn, env_table(s->env, r->live), &s->open.cursor));
}

int kv_apply_restore(struct kv_store *s, const struct command *c, raft_index index, struct command_result *result)
{
    struct kv_restoring *r = &s->open.state.restoring;

    CHECK(s->open.txn != NULL);
    CHECK(command_is_restore(c));
    command_decide_restore(c, index, r->begin, r->count, result);
    if (c->op == COMMAND_RESTORE_BEGIN) {
        int err = discard_partial(s);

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
