/* store.c -- the core's view of the store (the paper's state machine): applying entries, installing
 * snapshots, revision bumps and log compaction. */
#include "raft/core.h"
#include "raft/limits.h"

/* ---- applying entries ---- */

static raft_index apply_limit(const struct raft *r)
{
    if (MUTANT(APPLY_UNCOMMITTED))
        return r->durable;
    if (MUTANT(APPLY_BEYOND_DURABLE))
        return r->commit;
    return min(r->commit, r->durable); /* D3 */
}

raft_time raft_apply_due(const struct raft *r)
{
    if (r->apply_in_flight || apply_limit(r) <= r->applied)
        return RAFT_NEVER;
    return 0;
}

void raft_next_apply(struct raft *r, raft_index *first, raft_index *last)
{
    INPUT(r, .verb = RAFT_DO_NEXT_APPLY);
    assert(!r->apply_in_flight);
    *first = r->applied + 1;
    *last = max(apply_limit(r), r->applied);
    r->apply_in_flight = *first <= *last;
    r->applying = *last;
}

void raft_applied(struct raft *r, raft_time now, raft_index index)
{
    INPUT(r, .verb = RAFT_DO_APPLIED, .now = now, .index = index);
    assert(index <= r->applying);
    r->apply_in_flight = false;
    r->applied = max(r->applied, index);
}

/* ---- an installed snapshot [paper 7] ---- */

/* A log that has the snapshot's last entry keeps the entries after it. */
static bool log_continues_snapshot(const struct raft *r, struct raft_pos pos)
{
    if (MUTANT(INSTALL_KEEPS_LOG) && pos.index <= r->terms.last)
        return true;
    return terms_match(&r->terms, pos) && !MUTANT(INSTALL_DROPS_NEWER);
}

static void keep_log_after(struct raft *r, struct raft_pos pos)
{
    terms_forget(&r->terms, pos.index);
    /* This member may be the leader: a member whose store is quarantined can win an election before
     * its snapshot is installed. Its peers may then need the entries that were just deleted. */
    progress_compacted(r);
    if (r->durable < pos.index)
        disk_reset_log(r, pos);
}

static void discard_log(struct raft *r, struct raft_pos pos)
{
    assert(r->commit <= pos.index);
    terms_reset(&r->terms, pos);
    /* Earlier acknowledgements are void if they were sent to a leader whose log conflicts with the
     * snapshot, which is committed. */
    r->matched = 0;
    for (unsigned i = 0; i < r->peer_count; i++)
        r->peers[i].ack.acked = min(r->peers[i].ack.acked, pos.index);
    disk_reset_log(r, pos);
}

/* Records that the store is at `pos` and is durable. */
static void move_store(struct raft *r, struct raft_pos pos)
{
    r->keep = pos;
    r->applied = pos.index;
    r->applying = pos.index;
    r->store_durable = pos.index;
    /* A snapshot is committed, so every later leader has it. */
    r->matched = max(r->matched, pos.index);
    r->commit = max(r->commit, pos.index);
}

void raft_installed(struct raft *r, raft_time now, struct raft_pos pos, const struct raft_config *c,
                    raft_index config_index)
{
    INPUT(r, .verb = RAFT_DO_INSTALLED, .now = now, .pos = pos, .config = c, .index = config_index);
    r->apply_in_flight = false;
    if (pos.index == r->applied && config_index > r->committed.index)
        /* The position is unchanged, but only a store that was lost had this configuration. */
        config_installed(r, c, config_index);
    if (pos.index <= r->applied)
        return;
    if (log_continues_snapshot(r, pos)) {
        keep_log_after(r, pos);
    } else {
        /* A leader's log has all committed entries, so it can lack the snapshot's position only if
         * the last of those entries is a revision bump. */
        assert(r->role != RAFT_LEADER || pos.index > r->terms.last + RAFT_BUMP_MIN / 2);
        discard_log(r, pos);
        progress_bumped(r);
    }
    move_store(r, pos);
    if (!MUTANT(INSTALL_OLD_CONFIG))
        config_installed(r, c, config_index);
    raft_queue_event(r, RAFT_EVENT_INSTALLED, r->leader, pos.index);
    follower_wrote(r);
}

/* ---- a revision bump ---- */

void raft_bumped(struct raft *r, raft_time now, raft_index index)
{
    const raft_index entry = r->applied + 1;
    const struct raft_pos pos = {.index = index, .term = terms_at(&r->terms, entry)};

    INPUT(r, .verb = RAFT_DO_BUMPED, .now = now, .index = index);
    assert(r->apply_in_flight);
    assert(index >= entry + RAFT_BUMP_MIN);
    assert(r->latest.index < entry);
    r->apply_in_flight = false;
    discard_log(r, pos);
    move_store(r, pos);
    progress_bumped(r);
    follower_wrote(r);
}

/* ---- log compaction ---- */

/* Returns the maximum number of entries to retain for a peer. A snapshot can take half an hour to
 * arrive, and the peer then needs all entries after it. If those were deleted first, the peer would
 * need a second snapshot, and then a third. A receiver that restarts resumes its snapshot transfer,
 * so it is allowed to be silent for a while. */
static uint64_t entries_kept_for(const struct raft *r, const struct progress *p, uint64_t keep_max)
{
    if (p->snapshot.index != 0 || p->recovering) {
        const raft_time silent_ms = r->now - max(p->heard, p->since);

        return silent_ms < RAFT_SNAPSHOT_TIMEOUTS * r->election_ms ? keep_max : 0;
    }
    if (p->state == RAFT_NEEDS_SNAPSHOT || !leader_heard(r, p))
        return 0;
    return min(keep_max, RAFT_KEEP_BEHIND_MAX);
}

/* Returns the first entry to retain. The entries that are durable in the store may be deleted,
 * except those that spare a peer another snapshot if it is slightly behind or is receiving one. */
static raft_index log_begin(const struct raft *r, uint64_t keep_max)
{
    const uint64_t tail = min(RAFT_KEEP_TAIL, keep_max);
    raft_index from = r->store_durable + 1 > tail ? r->store_durable + 1 - tail : 1;

    if (r->role != RAFT_LEADER)
        return from;
    for (unsigned i = 0; i < r->peer_count; i++) {
        const struct progress *p = &r->peers[i];
        const raft_index needs = max(p->match, p->snapshot.index) + 1;
        const uint64_t lag = r->store_durable - min(r->store_durable, needs);

        if (p->member && lag < entries_kept_for(r, p, keep_max))
            from = min(from, needs);
    }
    return from;
}

void raft_compact(struct raft *r, raft_index index, uint64_t keep_max)
{
    raft_index before;

    INPUT(r, .verb = RAFT_DO_COMPACT, .index = index, .keep_max = keep_max);
    assert(index <= r->applied);
    r->store_durable = max(r->store_durable, index);
    before = log_begin(r, keep_max) - 1;
    if (before <= r->keep.index)
        return;
    if (before < r->terms.base.index)
        /* The term of that entry is unknown, and the log on disk needs the term of its base. */
        return;
    r->keep = (struct raft_pos){.index = before, .term = terms_at(&r->terms, before)};
    terms_forget(&r->terms, before);
    progress_compacted(r);
}
