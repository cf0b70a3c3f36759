#include "server/tasks/commit_policy.h"

#include <sys/param.h>

#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/state/space.h"
#include "server/tasks/limits.h"

uint64_t commit_size_of(uint64_t entries, uint64_t entry_bytes)
{
    return entries * COMMIT_PAGE_BYTES + COMMIT_VALUE_COPIES * entry_bytes;
}

uint64_t commit_size(const struct shared *s)
{
    const uint64_t entries = s->store.applied - s->store.published;

    return entries > 0 ? commit_size_of(entries, s->store.unpublished_bytes) : 0;
}

bool commit_is_full(const struct shared *s)
{
    /* The changed pages never take more memory than the whole store. */
    if (MIN(commit_size(s), s->store.bytes) >= COMMIT_BYTES)
        return true;
    /* The history has its own limit, since earlier commits would write the same keys more often. */
    if (s->store.unpublished_history >= COMMIT_HISTORY_BYTES)
        return true;
    return commit_size(s) >= commit_pace_limit(&s->store.pace);
}

static bool is_unpublished(const struct shared *s, raft_index index)
{
    return index > s->store.published && index <= s->store.applied;
}

/* Whether a reader waits for a read transaction that shows what is applied. */
static bool commit_is_awaited(const struct shared *s)
{
    /* Directly after an apply, read_needs may belong to a read that the next unlock finishes. */
    const bool is_unserved = s->requests.read_is_scan || s->requests.read_needs > s->store.readable;

    if (is_unserved && is_unpublished(s, s->requests.read_needs))
        return true;
    if (is_unpublished(s, s->store.wanted))
        return true;
    if (deliver_awaits_commit(s))
        return true;
    return s->countdowns.search_at > s->store.published;
}

static bool is_small(const struct shared *s)
{
    if (commit_size(s) + s->store.unpublished_history >= COMMIT_DEFERRED_BYTES)
        return false;
    /* An entry that changes many keys is not readable before its commit. */
    return s->store.readable >= s->store.applied;
}

static bool changes_more_than_keys(const struct shared *s)
{
    if (s->store.metadata.format != s->store.published_format || s->store.restoring != 0)
        return true;
    return s->membership.latest_index > s->store.published;
}

/* Only a commit frees pages, and the history and the log are compacted as of the last commit. */
static bool delays_cleanup(const struct shared *s)
{
    if (space_budget(s).log_deletes_at_once || s->store.needs_trim)
        return true;
    if (s->store.metadata.compact_revision != s->store.published_compact_revision)
        return true;
    if (raft_is_leader(s->raft) && retention_is_exceeded(s))
        return true;
    return s->store.applied - s->store.published >= s->log.max_entries / 4;
}

/* The published keys of a lease decide who may renew it, and a renewal must not wait for the disk
 * (etcd/lease/lease_permissions.c). */
static bool changes_lease_permissions(const struct shared *s)
{
    const bool has_users = s->self.has_users_file || auth_metadata_is_used(&s->store.metadata.auth);

    return has_users && s->store.leased_keys_changed > s->store.published;
}

static bool may_defer(const struct shared *s)
{
    if (!is_small(s))
        return false;
    if (changes_more_than_keys(s) || changes_lease_permissions(s))
        return false;
    if (delays_cleanup(s))
        return false;
    if (shared_expects_scan(s) || s->countdowns.search_at != 0)
        return false;
    if (integrity_is_quarantined(s))
        return false;
    return snapshot_min_index(s) <= s->store.published;
}

/* Returns the time of a prompt commit, for the entries that were applied from `since` on. */
static raft_time prompt_due(const struct shared *s, raft_time since)
{
    const raft_time latest = since + (shared_expects_scan(s) ? COMMIT_SCANNING_MS : COMMIT_MS);

    if (raft_apply_due(s->raft) == RAFT_NEVER) /* no entry waits */
        return MIN(s->store.unpublished_last + COMMIT_IDLE_MS, latest);
    return latest;
}

static raft_time deferral_end(const struct shared *s)
{
    const raft_time next_backup = s->backups.every_ms != 0 ? s->backups.writing.next_at : RAFT_NEVER;

    return MIN(s->store.unpublished_since + s->deferral_ms, next_backup);
}

raft_time commit_due(const struct shared *s)
{
    if (s->store.applied == s->store.published)
        return RAFT_NEVER;
    if (space_budget(s).commits_early || commit_is_full(s))
        return 0;
    if (shared_is_ending(s) || snapshot_has_come(s) || revision_bump_is_next(s))
        return 0;
    if (commit_is_awaited(s) || s->erasure.stage == ERASURE_SWAP)
        return 0;
    const raft_time prompt = prompt_due(s, s->store.unpublished_since);
    return may_defer(s) ? MAX(prompt, deferral_end(s)) : prompt;
}

raft_time commit_deferral_due(const struct shared *s)
{
    return s->store.applied > s->store.deferred ? prompt_due(s, s->store.undeferred_since) : RAFT_NEVER;
}
