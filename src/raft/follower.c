/* follower.c -- the follower: appends the leader's entries, and acknowledges those that are
 * durable. */
#include "raft/core.h"
#include "raft/limits.h"

/* Follows `from`, the leader of the current term. Returns false if another leader of this term is
 * known, which cannot happen among correct members. */
static bool follow(struct raft *r, raft_id from)
{
    if (r->role == RAFT_LEADER || (r->leader != 0 && r->leader != from))
        return false;
    become_follower(r, r->term, from); /* a candidate steps down, too [paper 5.2] */
    r->heard = r->now;
    timer_reset(r);
    return true;
}

/* ---- responses ---- */

static void respond_ok(struct progress *p)
{
    p->ack.pending = true;
    p->ack.ok = true;
}

/* Queues a rejection with a hint [paper 5.3, end]. The hint is the last entry at or before `index`
 * that can match the leader's log, whose terms up to `index` are at most `term`. Committed entries
 * always match. */
static void respond_refused(struct raft *r, struct progress *p, raft_index index, raft_term term)
{
    p->ack.pending = true;
    p->ack.ok = false;
    p->ack.index = max(terms_find(&r->terms, index, term), r->terms.base.index);
    if (MUTANT(HINT_STUCK))
        p->ack.index = index + 1;
    p->ack.hint = terms_at(&r->terms, p->ack.index);
}

/* A leader of an old term steps down when it receives any response with a newer term
 * [paper 5.1]. */
void follower_refuse_term(struct raft *r, raft_id from)
{
    struct progress *p = progress_slot(r, from);

    p->ack.pending = true;
    p->ack.ok = false;
    p->ack.index = 0;
    p->ack.hint = 0;
    /* `from` may also be the leader of the current term, and must not take this rejection for a
     * response to its check for lost entries (progress_contradicted). */
    p->ack.round = 0;
}

static raft_index acknowledged(const struct raft *r)
{
    return min(MUTANT(ACK_LAST) ? r->terms.last : r->durable, r->matched); /* D2 */
}

void follower_make_response(const struct raft *r, const struct progress *p, struct raft_message *m)
{
    m->append_response.ok = p->ack.ok;
    m->append_response.index = p->ack.ok ? acknowledged(r) : p->ack.index;
    m->append_response.hint = p->ack.ok ? 0 : p->ack.hint;
    m->append_response.round = p->ack.round;
    m->append_response.full = r->full;
}

void follower_wrote(struct raft *r)
{
    struct progress *leader;

    if (r->role != RAFT_FOLLOWER || r->leader == 0)
        return;
    leader = progress_find(r, r->leader);
    if (leader == NULL)
        return;
    if (leader->ack.pending && !leader->ack.ok)
        return; /* a pending rejection must be sent first */
    if (acknowledged(r) > leader->ack.acked)
        respond_ok(leader);
}

/* The follower responds to contact, because the leader needs responses for its quorum check. If the
 * last append was rejected, the rejection is repeated, because an acknowledgement would end the
 * leader's search for the matching entry. */
void follower_contact(struct raft *r, raft_id from)
{
    struct progress *p;

    if (from == 0 || from != r->leader)
        return;
    r->heard = r->now;
    timer_reset(r);
    p = progress_slot(r, from);
    if (r->now < p->ack.at + r->heartbeat_ms)
        return;
    if (r->refused == r->term)
        p->ack.pending = true;
    else
        respond_ok(p);
}

/* ---- entries ---- */

/* Checks the properties of an append that message_decode does not check, so that no message from a
 * peer can corrupt the log. */
static bool is_valid(const struct raft_message *m)
{
    raft_term term = m->append.prev.term;

    if (m->append.count > RAFT_APPEND_MAX || m->append.prev.index > RAFT_INDEX_MAX || term > m->term)
        return false;
    for (unsigned i = 0; i < m->append.count; i++) {
        const struct raft_head *h = &m->append.heads[i];

        if (h->term < term || h->term > m->term || h->term == 0)
            return false;
        if (h->type == RAFT_CONFIG && !config_valid(h->config))
            return false;
        term = h->term;
    }
    return true;
}

/* Returns whether the log already has this entry. Only an entry with a different term at the same
 * index is a conflict, so a delayed append truncates nothing [paper 5.3, figure 2]. */
static bool holds_entry(const struct raft *r, raft_index index, raft_term term)
{
    if (index > r->terms.last)
        return false;
    if (index <= r->terms.base.index)
        return true; /* compacted entries were committed, so they match the leader's */
    if (MUTANT(TRUNCATE_MATCHING) && index > r->commit)
        return false;
    return terms_at(&r->terms, index) == term;
}

/* Returns how many entries at the beginning of an append are already in the log. */
static unsigned entries_known(const struct raft *r, const struct raft_message *m)
{
    const raft_index first = m->append.prev.index + 1;
    unsigned known = 0;

    while (known < m->append.count && holds_entry(r, first + known, m->append.heads[known].term))
        known++;
    return known;
}

/* Appends the entries from heads[skip] on while there is capacity, and returns how many it
 * appended. */
static unsigned take_entries(struct raft *r, const struct raft_message *m, unsigned skip)
{
    unsigned taken = 0;

    while (skip + taken < m->append.count) {
        const struct raft_head *h = &m->append.heads[skip + taken];

        if (r->terms.last - r->durable >= RAFT_UNFINISHED_MAX || !log_reserve_term(r, h->term))
            break; /* the next append will be rejected, and the leader will resend the rest */
        terms_append(&r->terms, h->term);
        if (h->type == RAFT_CONFIG)
            config_adopt(r, r->terms.last, h->config);
        taken++;
    }
    return taken;
}

static bool holds_previous(const struct raft *r, struct raft_pos prev)
{
    if (prev.index < r->terms.base.index)
        return true; /* compacted entries were committed, so they match the leader's */
    if (MUTANT(SKIP_PREVIOUS) && prev.index <= r->terms.last)
        return true;
    return terms_match(&r->terms, prev);
}

static void follow_commit(struct raft *r, raft_index commit)
{
    /* After `matched` the log may differ from the leader's [paper figure 2, AppendEntries 5]. */
    commit_to(r, min(commit, MUTANT(COMMIT_BEYOND) ? r->terms.last : r->matched));
}

/* Returns whether to respond to an append before its entries are durable. An immediate response
 * shows that this member is alive, and confirms the read round. If neither is needed, one response
 * after the disk write is enough. */
static bool responds_at_once(const struct raft *r, const struct raft_message *m, const struct progress *p,
                             unsigned took)
{
    if (p->ack.pending)
        return true; /* a response is about to be sent anyway */
    if (took == 0)
        return true; /* no disk write follows */
    if (m->append.round > p->ack.round)
        return true; /* reads wait for this round */
    return r->now >= p->ack.at + r->heartbeat_ms;
}

/* Returns whether truncating the log at `first` would delete an entry that is committed, or that
 * has already matched this leader's log. A correct leader never requires such a truncation. */
static bool conflicts_with_committed(const struct raft *r, raft_index first)
{
    if (MUTANT(TRUNCATE_MATCHING) || MUTANT(SKIP_PREVIOUS))
        return first <= r->commit;
    return first <= r->commit || first <= r->committed.index || first <= r->matched;
}

static void refuse(struct raft *r, const struct raft_message *m)
{
    struct progress *p = progress_slot(r, m->from);

    if (m->append.prev.index <= r->commit)
        return; /* that entry is committed, so every valid leader has it */
    if (r->refused != r->term)
        raft_queue_event(r, RAFT_EVENT_MISSING, m->from, m->append.prev.index);
    r->refused = r->term;
    p->ack.round = max(p->ack.round, m->append.round);
    respond_refused(r, p, m->append.prev.index - 1, m->append.prev.term);
}

/* Acknowledges an accepted append, now or after the disk write. `took` is the number of new entries
 * that it added to the log. */
static void acknowledge(struct raft *r, const struct raft_message *m, unsigned took)
{
    struct progress *p = progress_slot(r, m->from);
    bool at_once = responds_at_once(r, m, p, took);

    r->refused = 0;
    p->ack.round = max(p->ack.round, m->append.round);
    if (at_once)
        respond_ok(p);
    else
        follower_wrote(r); /* acknowledge any entries that are already durable */
}

/* Checks that the new entries keep the log's terms from decreasing. The consistency check cannot
 * compare compacted entries, so a faulty sender could follow them with an entry of a lower term. */
static bool terms_grow(const struct raft *r, const struct raft_message *m, unsigned known)
{
    if (known == m->append.count)
        return true;
    return m->append.heads[known].term >= terms_at(&r->terms, m->append.prev.index + known);
}

void follower_append(struct raft *r, const struct raft_message *m, struct raft_taken *taken)
{
    raft_index first;
    unsigned known, took;

    if (!is_valid(m))
        return;
    if (!follow(r, m->from))
        return;
    if (!holds_previous(r, m->append.prev)) {
        refuse(r, m);
        return;
    }
    known = entries_known(r, m);
    if (!terms_grow(r, m, known))
        return;
    first = m->append.prev.index + 1 + known;
    if (known < m->append.count && first <= r->terms.last) {
        if (conflicts_with_committed(r, first))
            return;
        log_truncate(r, first, m->from);
    }
    took = take_entries(r, m, known);
    *taken = (struct raft_taken){.first = first, .skip = known, .count = took};
    r->matched = max(r->matched, max(first - 1 + took, r->terms.base.index));
    follow_commit(r, m->append.commit);
    acknowledge(r, m, took);
}

/* ---- snapshots [paper 7] ---- */

bool follower_offered(struct raft *r, raft_id from, raft_term term, struct raft_pos pos)
{
    if (from == 0 || from == r->self)
        return false;
    if (term < r->term || term_jumps_too_far(r, term))
        return false;
    if (term > r->term)
        become_follower(r, term, 0);
    if (!follow(r, from))
        return false;
    if (pos.index <= r->commit)
        return false;                  /* the snapshot has nothing new */
    if (terms_match(&r->terms, pos)) { /* the log has the snapshot's entries, so commit them */
        r->matched = max(r->matched, pos.index);
        commit_to(r, pos.index);
        respond_ok(progress_slot(r, from));
        return false;
    }
    return true;
}

bool raft_offered(struct raft *r, raft_time now, raft_id from, raft_term term, struct raft_pos pos)
{
    INPUT(r, .verb = RAFT_DO_OFFERED, .now = now, .peer = from, .pos = pos, .term = term);
    return follower_offered(r, from, term, pos);
}

/* ---- loss of the leader's connection ---- */

void raft_link_lost(struct raft *r, raft_time now, raft_id peer)
{
    INPUT(r, .verb = RAFT_DO_LINK_LOST, .now = now, .peer = peer);
    if (r->role != RAFT_FOLLOWER || peer == 0 || r->leader != peer)
        return;
    r->heard = r->now - min(r->now, r->election_ms); /* so that leader_is_alive is false */
    timer_stagger(r, r->now + 1, 0);
}

/* ---- leadership transfer [thesis 3.10] ---- */

void follower_timeout_now(struct raft *r, const struct raft_message *m)
{
    if (r->role != RAFT_FOLLOWER || m->from != r->leader)
        return;
    if (!is_voter(r) || disk_hangs(r))
        return;
    raft_queue_event(r, RAFT_EVENT_TIMEOUT_NOW, m->from, 0);
    election_start(r);
    r->transfer = true;
}
