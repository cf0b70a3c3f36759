/* status.c -- read-only access to the state of a member. */
#include "raft/core.h"

struct raft_status raft_status(const struct raft *r)
{
    return (struct raft_status){
        .role = r->role,
        .self = r->self,
        .leader = r->leader,
        .term = r->term,
        .first = r->terms.base.index + 1,
        .last = r->terms.last,
        .durable = r->durable,
        .commit = r->commit,
        .applied = r->applied,
        .applying = r->apply_in_flight ? r->applying : r->applied,
        .base = r->terms.base,
        .config_index = r->latest.index,
        .config_committed_index = r->committed.index,
        .transferring = r->transfer_to != 0,
    };
}

bool raft_is_leader(const struct raft *r)
{
    return r->role == RAFT_LEADER;
}

raft_id raft_transfer_target(const struct raft *r)
{
    return r->transfer_to;
}

bool raft_is_transferring(const struct raft *r)
{
    return r->transfer_to != 0;
}

raft_id raft_leader(const struct raft *r)
{
    return r->leader;
}

raft_term raft_current_term(const struct raft *r)
{
    return r->term;
}

raft_index raft_last_index(const struct raft *r)
{
    return r->terms.last;
}

raft_index raft_durable_index(const struct raft *r)
{
    return r->durable;
}

raft_index raft_commit_index(const struct raft *r)
{
    return r->commit;
}

raft_index raft_applied_index(const struct raft *r)
{
    return r->applied;
}

raft_term raft_term_at(const struct raft *r, raft_index index)
{
    return index == r->keep.index ? r->keep.term : terms_at(&r->terms, index);
}
