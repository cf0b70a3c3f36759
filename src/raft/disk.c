/* disk.c -- decides what the caller must write to disk next, and updates the core when a write
 * completes (D1 to D4 in raft.h) [thesis 3.8]. */
#include "raft/core.h"
#include "raft/limits.h"

bool hard_state_saved(const struct raft *r)
{
    return r->saved.term == r->term && r->saved.vote == r->vote;
}

bool disk_hangs(const struct raft *r)
{
    return r->write_in_flight && r->now >= r->write_since + RAFT_HANG_TIMEOUTS * r->election_ms;
}

bool raft_is_saved(const struct raft *r)
{
    return hard_state_saved(r) && r->durable == r->terms.last && !r->reset;
}

raft_time raft_write_due(const struct raft *r)
{
    if (r->write_in_flight)
        return RAFT_NEVER;
    if (raft_is_saved(r) && r->kept == r->keep.index)
        return RAFT_NEVER; /* there is nothing to write, and nothing to delete */
    return 0;
}

bool raft_saves_alone(const struct raft *r)
{
    return r->write_failed && !r->reset && !hard_state_saved(r);
}

void raft_next_write(struct raft *r, raft_time now, struct raft_write *w)
{
    INPUT(r, .verb = RAFT_DO_NEXT_WRITE, .now = now);
    assert(!r->write_in_flight);
    r->write_in_flight = true;
    r->write_since = r->now;
    r->writing = r->terms.last;
    if (raft_saves_alone(r))
        r->writing = r->durable;
    *w = (struct raft_write){
        .hard = {.term = r->term, .vote = r->vote},
        .reset = r->reset,
        .base = r->reset_base,
        .first = r->durable + 1,
        .last = r->writing,
        .keep_from = r->keep.index + 1,
    };
}

void raft_long_write(struct raft *r, raft_time more_ms)
{
    INPUT(r, .verb = RAFT_DO_LONG_WRITE, .more_ms = more_ms);
    assert(r->write_in_flight);
    r->write_since += more_ms;
}

void raft_wrote(struct raft *r, raft_time now, const struct raft_write *w)
{
    INPUT(r, .verb = RAFT_DO_WROTE, .now = now, .write = w);
    assert(r->write_in_flight);
    assert(r->writing >= r->durable);
    r->write_in_flight = false;
    r->write_failed = false;
    r->saved = w->hard;
    r->kept = w->keep_from - 1;
    /* The reset is complete, unless another snapshot was installed during the write. */
    if (w->reset && w->base.index == r->reset_base.index)
        r->reset = false;
    if (MUTANT(LATE_WRITE_VOUCHES))
        r->durable = min(w->last, r->terms.last);
    else
        r->durable = max(r->durable, min(w->last, r->writing)); /* D4 */
    election_count(r);
    if (r->role == RAFT_LEADER)
        leader_advance(r);
    else
        follower_wrote(r);
}

void raft_write_failed(struct raft *r, raft_time now)
{
    INPUT(r, .verb = RAFT_DO_WRITE_FAILED, .now = now);
    assert(r->write_in_flight);
    r->write_in_flight = false;
    r->write_failed = true;
    r->writing = r->durable;
}

void raft_set_full(struct raft *r, bool full)
{
    INPUT(r, .verb = RAFT_DO_SET_FULL, .full = full);
    r->full = full;
}

/* The log on disk does not contain the snapshot's position, so later entries cannot be appended to
 * it. A write that is in flight makes no entry durable, because the reset also deletes its
 * entries. */
void disk_reset_log(struct raft *r, struct raft_pos pos)
{
    r->durable = pos.index;
    r->writing = pos.index;
    if (MUTANT(INSTALL_KEEPS_DISK))
        return;
    r->reset = true;
    r->reset_base = pos;
}
