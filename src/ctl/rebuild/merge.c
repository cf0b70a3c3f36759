/* The base backup and the sorted changes are merged in one pass. */
#include "ctl/rebuild/merge.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

static void note_scratch_result(struct merge *m, enum err error)
{
    if (error != 0)
        m->scratch_errno = errno != 0 ? errno : EIO;
}

static bool has_failed(const struct merge *m)
{
    return m->base.in->err != 0 || m->changes.walk.is_corrupt || m->scratch_errno != 0;
}

/* ---- keys ---- */

static void yield_key(struct merge *m, const struct record *r)
{
    if (has_failed(m))
        return;
    m->sink.take(m->sink.context, r);
    note_scratch_result(m, lease_index_add_use(&m->leases, r->lease));
    m->result.keys++;
}

static bool has_old_key(const struct merge *m)
{
    return !has_failed(m) && m->base.has_record && !m->base.record.is_lease;
}

static void apply_change(struct merge *m, const struct change_line *change)
{
    const struct record *old = &m->base.record;

    while (has_old_key(m) && view_compare(old->key, change->record.key) < 0) {
        yield_key(m, old);
        base_file_advance(&m->base);
    }
    if (has_old_key(m) && view_equal(old->key, change->record.key))
        base_file_advance(&m->base);
    if (!change->is_deletion)
        yield_key(m, &change->record);
}

static void merge_keys(struct merge *m)
{
    base_file_advance(&m->base);
    while (!has_failed(m) && change_index_next(&m->changes))
        apply_change(m, &m->changes.walk.change);
    while (has_old_key(m)) {
        yield_key(m, &m->base.record);
        base_file_advance(&m->base);
    }
}

/* ---- leases ---- */

/* A client may grant a lease's id again, so the later of two records counts. */
static void yield_lease(struct merge *m, struct record lease)
{
    const struct record *old = &m->base.record;

    while (m->base.has_record && view_compare(old->key, lease.key) < 0)
        base_file_advance(&m->base);

    const bool is_in_base = m->base.has_record && view_equal(old->key, lease.key);
    m->is_guess = !is_in_base && !record_exists(&lease);
    if (is_in_base && old->revision >= lease.revision) {
        m->sink.take(m->sink.context, old);
        return;
    }
    if (m->is_guess) {
        lease.revision = m->changes.last.revision;
        lease.ttl_ms = REBUILD_GUESSED_TTL_MS;
        m->result.guessed_leases++;
    }
    lease.created = lease.revision;
    lease.version = 1;
    m->sink.take(m->sink.context, &lease);
}

static void merge_leases(struct merge *m)
{
    enum err error = lease_index_rewind(&m->leases);

    while (error == 0) {
        error = lease_index_next(&m->leases);
        if (error == 0)
            yield_lease(m, m->leases.lease);
    }
    if (error != ERR_NOT_FOUND)
        note_scratch_result(m, error);
}

/* ---- the whole ---- */

struct merge *merge_open(struct catalogue *c, struct rebuild_plan plan, const char *scratch)
{
    struct merge *m = xcalloc(1, sizeof *m);

    base_file_open(&m->base, c, plan.base);
    if (has_failed(m)) {
        base_file_close(&m->base);
        free(m);
        return NULL;
    }
    if (lease_index_open(&m->leases, scratch) != 0)
        err(EXIT_LOCAL_ERROR, "%s", scratch);
    change_index_build(&m->changes, c, plan, &m->leases, scratch);
    if (has_failed(m)) {
        merge_close(m);
        return NULL;
    }
    m->result.point = m->changes.last;
    return m;
}

enum merge_end merge_run(struct merge *m, struct merge_sink sink)
{
    m->sink = sink;
    merge_keys(m);
    if (!has_failed(m))
        merge_leases(m);
    if (m->scratch_errno != 0) {
        errno = m->scratch_errno;
        return MERGE_SCRATCH_FAILED;
    }
    if (has_failed(m))
        return MERGE_CORRUPT;
    return base_file_finish(&m->base) ? MERGE_WHOLE : MERGE_CORRUPT;
}

void merge_close(struct merge *m)
{
    change_index_clear(&m->changes);
    lease_index_close(&m->leases);
    base_file_close(&m->base);
    free(m);
}
