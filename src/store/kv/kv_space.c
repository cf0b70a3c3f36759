/* kv_space.c -- how much the store can still take.
 *
 * Keys and values may take max_size bytes; the history is kept within the rest by the leader
 * (server/state/retention.h). The last sixteenth of it (KV_RESERVE_MIN .. KV_RESERVE_MAX
 * bytes) is a reserve, which kv_store_space does not offer for new sets, since the cost of an entry
 * is an estimate. A nearly full disk is treated likewise.
 *
 * The limit belongs to admission alone. The store applies each committed entry, also if that takes
 * it beyond the limit: otherwise no later delete could be applied. */
#include <stdatomic.h>
#include <sys/param.h>

#include "base/clock.h"
#include "store/disk/limits.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"

struct kv_usage kv_usage_of(struct env *e, MDB_txn *txn, const struct kv_state *state)
{
    const struct queue_extent *extent = &state->queue;
    const uint64_t retired = MIN(state->values.retired_bytes, env_table_used(e, txn, VALUES));
    const uint64_t history = kv_rows_used(e, txn) + env_table_used(e, txn, RETIRED_VALUES) + retired;
    const uint64_t queue = env_table_used(e, txn, QUEUE);
    const uint64_t tables = env_used(e, txn) - history - queue;
    const uint64_t deleted = MIN(extent->deleted.bytes, tables);

    return (struct kv_usage){.data = tables - deleted + extent->created.bytes,
                             .history = history,
                             .queue = queue + deleted - MIN(extent->created.bytes, queue)};
}

void kv_update_used(struct kv_store *s, struct kv_usage usage)
{
    atomic_store(&s->used, usage.data);
    atomic_store(&s->history_used, usage.history);
}

void kv_update_committed(struct kv_store *s, struct kv_usage usage)
{
    s->committed = usage.data;
    s->history_committed = usage.history;
    atomic_store(&s->queue_committed, usage.queue);
    kv_update_used(s, usage);
}

uint64_t kv_store_used(const struct kv_store *s)
{
    return atomic_load(&s->used);
}

uint64_t kv_store_max_size(const struct kv_store *s)
{
    return s->max_size;
}

uint64_t kv_reserve_of(uint64_t max_size)
{
    return MIN(MAX(max_size / 16, KV_RESERVE_MIN), KV_RESERVE_MAX);
}

uint64_t kv_store_history_used(const struct kv_store *s)
{
    return atomic_load(&s->history_used);
}

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t all_used(const struct kv_store *s)
{
    return kv_store_used(s) + kv_store_history_used(s) + atomic_load(&s->queue_committed);
}

static uint64_t possible_growth(const struct kv_store *s)
{
    return MIN(atomic_load(&s->disk_free), atomic_load(&s->file_growth));
}

uint64_t kv_spare_disk(const struct kv_store *s)
{
    return minus(possible_growth(s), KV_DISK_NEAR_BYTES);
}

uint64_t kv_spare_space(const struct kv_store *s)
{
    const uint64_t on_disk = kv_spare_disk(s);
    const uint64_t in_file = minus(atomic_load(&s->file_blocks), kv_all_committed(s));

    return on_disk + MIN(in_file, on_disk);
}

uint64_t kv_merge_budget(const struct kv_store *s)
{
    return minus(possible_growth(s), KV_DISK_RESERVE) / KV_MERGE_DISK_PART;
}

/* The space that writes must leave for the merges that may run before they are applied. */
static uint64_t space_for_merges(const struct kv_store *s)
{
    return atomic_load(&s->queue_committed) > 0 ? KV_MERGE_RESERVED_COMMITS * kv_merge_budget(s) : 0;
}

static uint64_t space_in_run(const struct kv_store *s)
{
    return minus(atomic_load(&s->file_run), atomic_load(&s->pending) + KV_SET_PAGES * s->env->page_size);
}

/* Space under a limit on the size of files. New values can take the place of deleted ones, but the
 * pages of a value must be adjacent: at the end of the file, or in a run of free pages. */
static uint64_t space_in_file(const struct kv_store *s)
{
    const uint64_t growth = atomic_load(&s->file_growth), pending = atomic_load(&s->pending);
    const uint64_t at_end = minus(growth, pending + space_for_merges(s) + KV_DISK_RESERVE / 4);
    const uint64_t in_all = minus(atomic_load(&s->file_size) + growth, all_used(s) + KV_DISK_RESERVE);

    return growth == UINT64_MAX ? UINT64_MAX : MIN(MAX(at_end, space_in_run(s)), in_all);
}

/* Space in free pages that cannot become holes, and so never show as free space of the disk. A
 * value also passes the log, which may have to take its blocks from the ballast. */
static uint64_t space_in_kept_pages(const struct kv_store *s)
{
    if (!s->env->no_holes || space_in_run(s) == 0)
        return 0;
    if (ballast_level(s->env->ballast) != BALLAST_AMPLE)
        return 0;
    return MIN(space_in_run(s), minus(env_disk_size(s->env), all_used(s) + KV_DISK_RESERVE));
}

bool kv_file_is_near_limit(const struct kv_store *s)
{
    if (s->env->no_holes && atomic_load(&s->disk_free) < KV_DISK_NEAR_BYTES)
        return true;
    return atomic_load(&s->file_growth) < 2 * KV_DISK_RESERVE;
}

void kv_store_use_ballast(struct kv_store *s, struct ballast *b)
{
    env_use_ballast(s->env, b);
}

static void inspect_disk(struct kv_store *s)
{
    atomic_store(&s->disk_free, env_disk_free(s->env));
    atomic_store(&s->disk_checked_at, clock_now_ms());
}

void kv_update_free_space(struct kv_store *s)
{
    const uint64_t size = env_file_size(s->env);

    ballast_fill(s->env->ballast);
    inspect_disk(s);
    atomic_store(&s->file_size, size);
    atomic_store(&s->file_blocks, env_disk_size(s->env));
    atomic_store(&s->file_limit, file_growth(0));
    atomic_store(&s->file_growth, file_growth(size));
    atomic_store(&s->file_run, kv_file_is_near_limit(s) ? env_free_run(s->env, size) : 0);
}

uint64_t kv_store_history_pending(const struct kv_store *s)
{
    if (s->open.txn == NULL)
        return 0;
    /* A retired value moves to the history without being written. */
    const uint64_t retired = minus(s->open.state.values.retired_bytes, s->state.values.retired_bytes);
    return minus(kv_store_history_used(s), s->history_committed + retired);
}

/* The values that the open transaction has set, the pages that lead to them, and its history.
 * Until the commit neither the disk nor the file shows any of it. */
void kv_update_pending(struct kv_store *s)
{
    const uint64_t pages = (s->open.state.applied.index - s->state.applied.index) * s->env->page_size;
    const uint64_t used = kv_store_used(s), grown = minus(used, s->committed);
    const uint64_t data = MAX(s->open.bytes + MIN(pages, used), grown);

    atomic_store(&s->pending, s->open.txn != NULL ? data + kv_store_history_pending(s) : 0);
}

/* Pages can be returned only two commits after they were freed, a short reader may hold them, and
 * one call of env_trim is brief. So a store that has shrunk goes on for some commits, also without
 * entries: writes may be waiting for that space. */
void kv_return_pages(struct kv_store *s, uint64_t used_before, uint64_t held)
{
    const uint64_t used = kv_all_committed(s);
    /* The history's single pages break up runs of free ones, so the file creeps up for long. */
    const uint64_t max = MIN(s->max_size + atomic_load(&s->queue_committed), used + used / KV_FREE_PART);
    const enum env_trimmed trimmed = env_trim(s->env, used, max + held);

    if (trimmed == ENV_TRIM_NEEDLESS)
        s->returns_left = 0;
    else if (used + KV_RETURN_MIN_BYTES <= used_before)
        s->returns_left = KV_RETURN_TRIES;
    else if (trimmed == ENV_TRIM_IN_VAIN && s->returns_left > 0)
        s->returns_left--;
    if (ballast_level(s->env->ballast) != BALLAST_AMPLE)
        env_trim_all(s->env, used, ENV_ANY_SIZE);
}

static bool txn_is_large(const struct kv_store *s)
{
    const uint64_t growth = atomic_load(&s->file_growth), run = atomic_load(&s->file_run);
    const uint64_t in_file = MAX(growth, run), disk = atomic_load(&s->disk_free);

    return atomic_load(&s->pending) > MIN(disk, in_file) / KV_EARLY_PART;
}

/* The free space of the disk, which other programs may also use, as of a moment ago. */
static uint64_t disk_left(struct kv_store *s)
{
    if (atomic_load(&s->disk_free) < KV_DISK_NEAR_BYTES ||
        clock_now_ms() - atomic_load(&s->disk_checked_at) > KV_DISK_POLL_MS)
        inspect_disk(s);
    return atomic_load(&s->disk_free);
}

/* Without holes a deletion finds free pages that have blocks. */
static bool lacks_ballast(const struct kv_store *s)
{
    if (s->env->no_holes || atomic_load(&s->disk_free) >= KV_DISK_RESERVE)
        return false;
    return ballast_level(s->env->ballast) == BALLAST_SPENT;
}

/* A small delete always fits while there is ballast (lacks_ballast). */
static uint64_t space_for_delete(const struct kv_store *s, uint64_t disk_free)
{
    const uint64_t limit = atomic_load(&s->file_limit);
    const uint64_t in_files = MIN(minus(limit, all_used(s)), limit / 2);
    const uint64_t ballast = disk_free < KV_DISK_NEAR_BYTES ? ballast_left(s->env->ballast) : 0;
    const uint64_t on_disk = minus(disk_free + ballast, atomic_load(&s->pending) + space_for_merges(s));

    return MAX(MIN(on_disk, in_files), BALLAST_BYTES_MIN);
}

/* A value is written to the log and to the store. A committed entry must be applied, or reads would
 * wait for it for ever, so the disk counts as full while some space is left. */
struct kv_space kv_store_space(struct kv_store *s)
{
    const uint64_t fixed = KV_SET_PAGES * s->env->page_size;
    const uint64_t taken = kv_store_used(s);
    const uint64_t in_limit = minus(s->max_size - s->reserve, taken + fixed);
    const uint64_t disk_free = disk_left(s);
    const uint64_t free = minus(disk_free, atomic_load(&s->pending) + space_for_merges(s));
    const uint64_t in_file = space_in_file(s);
    const uint64_t in_free = minus(free / 2, KV_DISK_RESERVE / 2 + fixed);
    const uint64_t on_disk = MIN(MAX(in_free, space_in_kept_pages(s)), in_file);
    const uint64_t for_set = MIN(in_limit, on_disk);

    return (struct kv_space){
        .for_set = for_set,
        .on_disk = on_disk,
        .for_delete = space_for_delete(s, disk_free),
        .for_all_sets = s->max_size - s->reserve,
        .sets = for_set / fixed,
        .beside_data = minus(s->max_size, taken),
        /* The log's file has the same limit as any other, and grows beyond its content. */
        .disk_left = MIN(disk_free, atomic_load(&s->file_limit) / 4),
        .used = taken,
        .queued = atomic_load(&s->queue_committed),
        .txn_is_large = txn_is_large(s),
        .lacks_ballast = lacks_ballast(s),
        .keeps_free_pages = s->env->no_holes,
    };
}

struct kv_space kv_store_measure_space(struct kv_store *s)
{
    kv_update_free_space(s);
    return kv_store_space(s);
}
