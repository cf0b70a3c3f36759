/* kv_compact.c -- compacts the history, and finds the compact revision for a size limit. Neither
 * needs a scan, because the first row of each revision holds the totals of all earlier rows. */
#include "store/kv/history/kv_compact.h"

#include <sys/param.h>

#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/history/kv_history.h"

enum err kv_compact_find_revision(const struct kv_rows *rows, raft_index revision, struct history_row *out)
{
    enum err err = rows->find(rows->context, (struct history_position){revision, 0}, ROW_FROM, out);

    if (err == 0 && out->position.number != 0)
        return ERR_CORRUPT;
    return err;
}

/* Returns the totals of all rows before `revision`, which must be at least metadata->first. */
static enum err totals_before(const struct kv_rows *rows, const struct metadata *metadata, raft_index revision,
                              struct history_totals *out)
{
    struct history_row row;
    enum err err = kv_compact_find_revision(rows, revision, &row);

    if (err == ERR_NOT_FOUND) {
        *out = history_totals_of_all(metadata);
        return 0;
    }
    if (err != 0)
        return err;
    *out = row.before;
    return 0;
}

static enum err describe(const struct kv_rows *rows, const struct metadata *metadata, raft_index revision,
                         struct history_revision *out)
{
    struct history_row last, first;
    struct history_totals after;
    enum err err = rows->find(rows->context, (struct history_position){revision, UINT64_MAX}, ROW_BEFORE, &last);

    if (err == 0 && last.position.revision < metadata->first)
        return ERR_NOT_FOUND;
    if (err == 0)
        err = kv_compact_find_revision(rows, last.position.revision, &first);
    if (err == 0)
        err = totals_before(rows, metadata, last.position.revision + 1, &after);
    if (err != 0)
        return err;
    *out = (struct history_revision){.revision = last.position.revision,
                                     .time_ms = first.origin.time_ms,
                                     .changes = last.position.number + 1,
                                     .bytes = after.bytes - first.before.bytes};
    return 0;
}

/* ---- the commands ---- */

/* Discards the rows before the revision `first`. */
static enum err drop_before(const struct kv_rows *rows, struct metadata *m, raft_index first)
{
    struct history_totals dropped;
    const enum err err = totals_before(rows, m, first, &dropped);

    if (err != 0)
        return err;
    m->kept.bytes -= dropped.bytes - m->dropped.bytes;
    m->kept.sum -= dropped.sum - m->dropped.sum;
    m->dropped = dropped;
    m->first = first;
    return 0;
}

static enum err raise_compact_revision(const struct kv_rows *rows, struct metadata *m, raft_index compact_revision)
{
    struct history_revision last = {.time_ms = m->compact_time_ms};
    enum err err = 0;

    if (compact_revision <= m->compact_revision)
        return 0;
    err = kv_rows_settle(rows);
    if (err == 0)
        err = describe(rows, m, compact_revision, &last);
    if (err == 0 || err == ERR_NOT_FOUND)
        err = drop_before(rows, m, compact_revision);
    if (err != 0)
        return err;
    if (BROKEN(COMPACT_REVISION_DROPS_ITS_CHANGES))
        m->first++;
    m->compact_revision = compact_revision;
    m->compact_time_ms = last.time_ms;
    return 0;
}

/* Discards the whole history without reading it, so this also works if rows are corrupt. */
static void drop_all(struct metadata *m)
{
    m->dropped = history_totals_of_all(m);
    m->kept = (struct history_totals){0, 0};
    m->compact_revision = m->store_revision + 1;
    m->first = m->compact_revision;
    m->compact_time_ms = m->changed_ms;
}

enum err kv_compact_by_retention(struct kv_applying *a, raft_index compact_revision)
{
    struct metadata *m = a->metadata;
    enum err err = 0;

    if (compact_revision > m->store_revision)
        drop_all(m);
    else
        err = raise_compact_revision(&a->tables->rows, m, compact_revision);
    if (m->first > m->store_revision)
        m->store_revision = a->index;
    return err;
}

enum err kv_compact_by_request(struct kv_applying *a, raft_index compact_revision)
{
    struct metadata *m = a->metadata;

    if (compact_revision <= m->compacted ||
        (compact_revision < m->compact_revision && BROKEN(COMPACT_AT_ANY_COMPACT_REVISION)))
        return kv_applying_lacks(a, COMMAND_PAST_REVISION);
    if (compact_revision > m->store_revision)
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    m->compacted = compact_revision;
    return raise_compact_revision(&a->tables->rows, m, compact_revision);
}

/* The rows of `revision` hold the values that it has replaced, so they must go too. */
enum err kv_compact_for_erasure(struct kv_applying *a, raft_index revision)
{
    const struct kv_rows *rows = &a->tables->rows;
    struct metadata *m = a->metadata;

    if (revision > m->store_revision)
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    enum err err = kv_rows_settle(rows);
    if (err == 0)
        err = raise_compact_revision(rows, m, revision);
    if (err == 0 && m->first == revision)
        err = drop_before(rows, m, revision + 1);
    if (err != 0)
        return err;
    m->erased = MAX(m->erased, revision);
    if (m->first > m->store_revision) /* as for COMMAND_AUTO_COMPACT */
        m->store_revision = a->index;
    return 0;
}

/* ---- searches ---- */

/* Finds the last revision that is preceded by less than `bytes` of rows, or 0 if there is none. */
static enum err find_last_before(struct kv_read_txn *t, uint64_t bytes, raft_index *out)
{
    const struct kv_rows *rows = &kv_read_txn_tables(t, NULL)->rows;
    const struct metadata *metadata = kv_read_txn_metadata(t);
    raft_index begin = metadata->first, end = metadata->store_revision + 1;
    raft_index last = 0;

    while (begin < end) {
        const raft_index middle = begin + (end - begin) / 2;
        struct history_row row;
        enum err err = kv_compact_find_revision(rows, middle, &row);

        if (err != 0 && err != ERR_NOT_FOUND)
            return err;
        if (err == 0 && row.position.revision < end && row.before.bytes < bytes) {
            last = row.position.revision;
            begin = last + 1;
        } else {
            end = middle;
        }
    }
    *out = last;
    return 0;
}

enum err kv_history_compact_revision_for_size(struct kv_read_txn *t, uint64_t bytes, raft_index *out)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    raft_index last = 0;
    enum err err = 0;

    if (metadata->kept.bytes > bytes)
        err = find_last_before(t, history_totals_of_all(metadata).bytes - bytes, &last);
    if (err == 0)
        *out = last != 0 ? last + 1 : metadata->compact_revision;
    return err;
}

enum err kv_history_overhang(struct kv_read_txn *t, uint64_t bytes, struct history_revision *out)
{
    raft_index compact_revision = 0;
    enum err err = kv_history_compact_revision_for_size(t, bytes, &compact_revision);

    return err != 0 ? err : kv_history_describe(t, compact_revision - 1, out);
}

enum err kv_history_describe(struct kv_read_txn *t, raft_index revision, struct history_revision *out)
{
    return describe(&kv_read_txn_tables(t, NULL)->rows, kv_read_txn_metadata(t), revision, out);
}

static enum err count_changes(const struct kv_rows *rows, raft_index first, raft_index last, uint64_t *count)
{
    struct history_position next = {first, 0};

    for (;;) {
        struct history_row row;
        const enum err err = kv_rows_take(rows, &next, &row);

        if (err != 0)
            return err == ERR_NOT_FOUND ? 0 : err;
        if (row.position.revision > last)
            return 0;
        (*count)++;
    }
}

enum err kv_history_measure(struct kv_read_txn *t, struct budget *budget, raft_index last, struct history_extent *out)
{
    const struct metadata *m = kv_read_txn_metadata(t);
    struct history_revision newest;
    struct history_row oldest;
    enum err err = kv_history_describe(t, last, &newest);

    *out = (struct history_extent){.is_counted = true};
    if (err != 0)
        return err == ERR_NOT_FOUND ? 0 : err;
    err = kv_compact_find_revision(&kv_read_txn_tables(t, NULL)->rows, m->first, &oldest);
    if (err != 0)
        return err;
    out->first_ms = oldest.origin.time_ms;
    out->last_ms = newest.time_ms;
    err = count_changes(&kv_read_txn_tables(t, budget)->rows, m->first, last, &out->changes);
    out->is_counted = err == 0;
    return err == ERR_TIMEOUT ? 0 : err;
}
