/* Compares the estimated size of etcd's data with raftd's quota and with the free disk space. */
#include <inttypes.h>
#include <sys/param.h>

#include "cmd/limits.h"
#include "cmd/rehearsal/rehearsal.h"
#include "etcd_files/limits.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"
#include "store/kv/limits.h"

static_assert(BALLAST_BYTES_MAX + KV_DISK_RESERVE < REHEARSAL_WORKING_BYTES, "the estimate leaves space for writes");

#define MIB (1u << 20)

static uint64_t mib(uint64_t bytes)
{
    return howmany(bytes, MIB);
}

static void check_quota(struct rehearsal *r)
{
    const struct options *o = r->options;
    const uint64_t limit = MAX(o->max_db_size, o->imported_max_db_size);
    const uint64_t quota = limit - kv_reserve_of(limit);
    const uint64_t percent = 100 * r->sizes.store / quota;

    if (r->sizes.store + o->max_value_size > quota)
        rehearsal_report(r, FINDING_TOO_LARGE,
                         "the data needs up to %" PRIu64 " MiB, and writes are rejected at %" PRIu64
                         " MiB; raise --quota-backend-bytes",
                         mib(r->sizes.store), quota / MIB);
    else
        rehearsal_report(r, FINDING_DIFFERENT,
                         "the quota is %" PRIu64 " MiB, of which the data uses up to %" PRIu64 " MiB (%" PRIu64 "%%)",
                         quota / MIB, mib(r->sizes.store), percent);
    if (r->sizes.history > o->history_size)
        rehearsal_report(r, FINDING_DIFFERENT,
                         "etcd's old revisions need up to %" PRIu64 " MiB, so the oldest may be compacted to fit in "
                         "%" PRIu64 " MiB; RAFTD_HISTORY_SIZE changes that",
                         mib(r->sizes.history), mib(o->history_size));
}

/* Any member may be the one that imports, so each needs the larger of the two amounts. */
static void check_disk(struct rehearsal *r)
{
    const uint64_t available = dir_free(r->options->etcd_dir), spare = available - MIN(available, r->sizes.store);
    const uint64_t history_max = MIN(r->options->history_size, spare / IMPORT_HISTORY_SPACE_PART);
    const uint64_t history = MIN(r->sizes.history, history_max);
    const uint64_t store = mib(r->sizes.store + history), temporary = mib(r->sizes.temporary);
    const uint64_t file = r->members == 1 ? 0 : mib(r->sizes.dump + history), working = mib(REHEARSAL_WORKING_BYTES);
    const uint64_t needed = store + temporary + file + working;

    r->needed_mib = needed;
    rehearsal_report(r, FINDING_NOTE,
                     "the member that imports needs up to %" PRIu64 " MiB beside etcd's files: store %" PRIu64
                     ", temporary files %" PRIu64 ", snapshot for other members %" PRIu64 ", log and reserve %" PRIu64,
                     needed, store, temporary, file, working);
    if (r->members != 1)
        rehearsal_report(r, FINDING_NOTE,
                         "a member that receives the data needs up to %" PRIu64
                         " MiB beside etcd's files: store %" PRIu64 ", incoming snapshot %" PRIu64
                         ", log and reserve %" PRIu64,
                         store + file + working, store, file, working);
    if (available == UINT64_MAX)
        rehearsal_report(r, FINDING_NOTE, "the free space of %s is unknown", r->options->etcd_dir);
    else if (available / MIB < needed)
        rehearsal_report(r, FINDING_TOO_LARGE, "%s has only %" PRIu64 " MiB free, and needs %" PRIu64 " MiB",
                         r->options->etcd_dir, available / MIB, needed);
    else
        rehearsal_report(r, FINDING_NOTE, "%s has %" PRIu64 " MiB free, which is enough", r->options->etcd_dir,
                         available / MIB);
}

void rehearsal_check_space(struct rehearsal *r)
{
    check_quota(r);
    check_disk(r);
    rehearsal_report(r, FINDING_NOTE,
                     "expect a pause of roughly %" PRIu64
                     " s, or more with a slow disk or network; clients give up locks whose TTL is not well above that",
                     REHEARSAL_PAUSE_BASE_S + r->snapshot_size / REHEARSAL_PAUSE_BYTES_A_S);
}
