#include "server/state/shared.h"

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "server/state/space.h"
#include "store/kv/auth_mirror.h"

bool shared_is_ending(const struct shared *s)
{
    return s->lifecycle.stopping || s->lifecycle.failure != 0;
}

bool shared_is_only_voter(const struct shared *s)
{
    const struct member *self = membership_find(&s->membership, s->self.id);

    return self != NULL && self->role == RAFT_VOTER && !shared_has_other_voter(s);
}

bool shared_has_other_voter(const struct shared *s)
{
    const struct member *self = membership_find(&s->membership, s->self.id);

    return member_voters(&s->membership.latest) > (self != NULL && self->role == RAFT_VOTER ? 1u : 0u);
}

void shared_fail_for(struct shared *s, enum err err, const struct why *why)
{
    if (s->lifecycle.failure != 0)
        return;
    s->lifecycle.failure = err;
    s->lifecycle.failure_why = *why;
    requests_give_up(s);
}

void shared_fail(struct shared *s, enum err err, const char *what)
{
    struct why why;

    why_printf(&why, "%s: %s", what, err_text(err));
    shared_fail_for(s, err, &why);
}

raft_index shared_propose(struct shared *s, raft_time now, struct entry *e, const struct members *members)
{
    enum raft_entry_type type = entry_type(e);
    struct raft_config config;
    struct raft_status status = raft_status(s->raft);
    raft_index index = 0;

    if (!tail_has_space(&s->tail, status.durable, e->size))
        return 0;
    if (type != RAFT_NOOP && revision_bump_is_pending(s) && !BROKEN(WRITE_AFTER_BUMP))
        return 0;
    if (members != NULL)
        members_config(members, &config);
    index = raft_propose(s->raft, now, type, members != NULL ? &config : NULL);
    if (index == 0)
        return 0;
    retention_begin_term(s, now);
    command_amend(e, (struct amendment){.history_limit = retention_history_capacity(s, cost_per_file(e->cost)),
                                        .elapsed_ms = elapsed_log(s, now, e),
                                        .time_ms = clocks_time(&s->clocks, now, command_time_of(e))});
    entry_stamp(e, (struct raft_pos){index, status.term});
    space_promise(s, index, e->cost);
    CHECK(e->cost.logged > 0);                          /* S1 in space.h */
    CHECK(space_in_flight(s).logged >= e->cost.logged); /* S3 */
    revision_bump_record_entry(s, e);
    tail_put(&s->tail, index, e);
    s->counters.proposals++;
    if (members != NULL) {
        membership_append(&s->membership, members, index);
        peers_assign(s);
    }
    return index;
}

void shared_published(struct shared *s)
{
    s->store.published = s->store.applied;
    s->store.deferred = s->store.applied;
    s->store.published_format = s->store.metadata.format;
    s->store.published_compact_revision = s->store.metadata.compact_revision;
    s->store.published_bytes = s->store.bytes + s->store.metadata.kept.bytes;
}

void shared_installed(struct shared *s, raft_time now, const struct kv_position *p)
{
    struct raft_config config;
    struct raft_status status;

    members_config(&p->members, &config);
    raft_installed(s->raft, now, p->applied, &config, p->config_index);
    status = raft_status(s->raft);
    /* The applier checked that the old store was older. */
    CHECK(status.applied == p->applied.index);
    if (status.last == p->applied.index)
        tail_reset(&s->tail, status.last);
    else
        tail_trim(&s->tail, status.durable); /* what the store has is on disk with it */
    /* The core keeps the entries that follow the snapshot, if the log agrees with it; then a
     * configuration among them stays in force. */
    if (status.config_index == p->config_index) {
        membership_init(&s->membership, &p->members, p->config_index);
    } else if (s->membership.previous_index < p->config_index) {
        s->membership.previous = p->members;
        s->membership.previous_index = p->config_index;
    }
    peers_assign(s);
    s->timeline.applied = p->members;
    s->store.applied = p->applied.index;
    s->store.readable = p->applied.index;
    s->snapshot.rejected = (struct snapshot_rejected){};
    integrity_installed(s, p);
    s->store.restoring = p->restoring;
    s->store.metadata = p->metadata;
    s->erasure.of_store = p->metadata.erased;
    shared_published(s);
    format_upgrade_record_format(s, p->metadata.format);
    change_lists_reset(s, p->applied.index);
    requests_superseded(s, p->applied.index);
    if (p->config_index > s->self.joined && membership_find(&s->membership, s->self.id) == NULL)
        s->lifecycle.removed = true; /* for good: ids are never reused */
}

void shared_close(struct shared *s)
{
    requests_give_up(s);
    if (s->tail.ring != NULL)
        tail_clear(&s->tail);
    change_lists_reset(s, 0);
    countdowns_free(countdowns_reset(s, 0));
    bytes_clear(&s->inbox);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        bytes_clear(&s->outboxes[i]);
    for (unsigned i = 0; i <= SURVEYS_OWN_SLOT; i++)
        surveys_clear_slot(s, i);
    timeline_clear(&s->timeline);
    auth_mirror_free(s->auth);
    s->auth = NULL;
    raft_free(s->raft);
    s->raft = NULL;
}

void shared_end_deferral(struct shared *s)
{
    if (s->store.wanted < s->store.deferred)
        s->store.wanted = s->store.deferred;
}

bool shared_scan_waits(const struct shared *s)
{
    if (s->requests.read_is_scan && s->requests.read_needs > s->store.published)
        return true;
    return s->store.wanted > s->store.published;
}

bool shared_expects_scan(const struct shared *s)
{
    return s->store.unpublished_since < s->store.scanning_until;
}

bool shared_has_long_writes(const struct shared *s)
{
    return s->lifecycle.bulks > 0 || s->store.client_restores;
}
