/* follower.c -- the follower: takes the leader's entries, and acknowledges what is durable. */
#include "raft/core.h"

/* `from` leads the current term: follow it. False: another leader of this term is known, which is
 * impossible. */
static bool follow(struct raft *r, raft_id from)
{
    if (r->role == RAFT_LEADER || (r->leader != 0 && r->leader != from))
        return false;
    become_follower(r, r->term, from); /* a candidate steps down, too [paper 5.2] */
    r->heard = r->now;
    timer_reset(r);
    return true;
}

/* ---- answers ---- */

static void respond_ok(struct progress *p)
{
    p->ack.pending = true;
    p->ack.ok = true;
}

/* The hint of a refusal [paper 5.3, end]: the last entry at or before `index` that can match the
 * leader's log, whose entry there is of `term`. Committed entries match in any case. */
static void respond_refused(struct raft *r, struct progress *p, raft_index index, raft_term term)
{
    p->ack.pending = true;
    p->ack.ok = false;
    p->ack.index = most(terms_find(&r->terms, index, term), r->terms.base.index);
    if (MUTANT(HINT_STUCK))
        p->ack.index = index + 1;
    p->ack.hint = terms_at(&r->terms, p->ack.index);
}

/* A leader of an old term steps down after any response of a newer one [paper 5.1]. */
void follower_refuse_term(struct raft *r, raft_id from)
{
    struct progress *p = progress_slot(r, from);

    p->ack.pending = true;
    p->ack.ok = false;
    p->ack.index = 0;
    p->ack.hint = 0;
}

static raft_index acknowledged(const struct raft *r)
{
    return least(MUTANT(ACK_LAST) ? r->terms.last : r->durable, r->matched); /* D2 */
}

void follower_answer(const struct raft *r, const struct progress *p, struct raft_message *m)
{
    m->appended.ok = p->ack.ok;
    m->appended.index = p->ack.ok ? acknowledged(r) : p->ack.index;
    m->appended.hint = p->ack.ok ? 0 : p->ack.hint;
    m->appended.round = p->ack.round;
    m->appended.full = r->full;
}

void follower_wrote(struct raft *r)
{
    struct progress *p = r->role == RAFT_FOLLOWER && r->leader != 0 ? progress_find(r, r->leader) : NULL;

    if (p == NULL || (p->ack.pending && !p->ack.ok)) /* a refusal goes first */
        return;
    if (acknowledged(r) > p->ack.acked)
        respond_ok(p);
}

/* ---- entries ---- */

/* Checks what message_decode does not: no message of a peer may damage the log. */
static bool is_valid(const struct raft_message *m)
{
    raft_term term = m->append.prev.term;

    if (m->append.count > RAFT_APPEND_MAX || m->append.prev.index > UINT64_MAX / 2 || term > m->term)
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

/* How many entries the log has already. Only an entry with another term at the same index is a
 * conflict; an old append truncates nothing [paper 5.3, figure 2]. */
static unsigned entries_known(const struct raft *r, const struct raft_message *m)
{
    unsigned known = 0;

    while (known < m->append.count) {
        raft_index index = m->append.prev.index + 1 + known;

        if (index > r->terms.last)
            break;
        if (index > r->terms.base.index && (terms_at(&r->terms, index) != m->append.heads[known].term ||
                                            (MUTANT(TRUNCATE_MATCHING) && index > r->commit)))
            break;
        known++;
    }
    return known;
}

/* Appends heads[skip] and those after it while there is capacity; returns how many. */
static unsigned take_entries(struct raft *r, const struct raft_message *m, unsigned skip)
{
    unsigned taken = 0;

    while (skip + taken < m->append.count) {
        const struct raft_head *h = &m->append.heads[skip + taken];

        if (r->terms.last - r->durable >= RAFT_UNFINISHED_MAX || !log_room_for_term(r, h->term))
            break; /* the leader's next append is refused, and it sends them again */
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
        return true; /* compacted entries were committed, so the leader has the same */
    if (MUTANT(SKIP_PREVIOUS) && prev.index <= r->terms.last)
        return true;
    return terms_match(&r->terms, prev);
}

static void follow_commit(struct raft *r, raft_index commit)
{
    /* After `matched` the log may differ from the leader's [paper figure 2, AppendEntries 5]. */
    commit_to(r, least(commit, MUTANT(COMMIT_BEYOND) ? r->terms.last : r->matched));
}

/* No valid leader conflicts with a committed entry, nor with one that matched its own log
 * before. */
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
        raft_note(r, RAFT_EVENT_MISSING, m->from, m->append.prev.index);
    r->refused = r->term;
    p->ack.round = most(p->ack.round, m->append.round);
    respond_refused(r, p, m->append.prev.index - 1, m->append.prev.term);
}

static void acknowledge(struct raft *r, const struct raft_message *m, bool took)
{
    struct progress *p = progress_slot(r, m->from);
    /* An immediate response shows that this member is alive and confirms the read round. Otherwise
     * one response after the disk write is enough. */
    bool at_once = p->ack.pending || !took || m->append.round > p->ack.round || r->now >= p->ack.at + r->heartbeat_ms;

    r->refused = 0;
    p->ack.round = most(p->ack.round, m->append.round);
    if (at_once)
        respond_ok(p);
    else
        follower_wrote(r); /* durable already, but not acknowledged yet */
}

/* Terms never decrease along a log. Compacted entries cannot be compared, so entries after them may
 * have an invalid term if the sender is faulty. */
static bool terms_grow(const struct raft *r, const struct raft_message *m, unsigned known)
{
    return known == m->append.count || m->append.heads[known].term >= terms_at(&r->terms, m->append.prev.index + known);
}

void follower_append(struct raft *r, const struct raft_message *m, struct raft_taken *taken)
{
    raft_index first;
    unsigned known, took;

    if (!is_valid(m) || !follow(r, m->from))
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
    r->matched = most(r->matched, most(first - 1 + took, r->terms.base.index));
    follow_commit(r, m->append.commit);
    acknowledge(r, m, took > 0);
}

/* ---- snapshots [paper 7] ---- */

bool follower_offered(struct raft *r, raft_id from, raft_term term, struct raft_pos pos)
{
    if (from == 0 || from == r->self || term < r->term || term - r->term > RAFT_TERM_JUMP_MAX)
        return false;
    if (term > r->term)
        become_follower(r, term, 0);
    if (!follow(r, from) || pos.index <= r->commit)
        return false;
    if (terms_match(&r->terms, pos)) { /* the log has its entries: commit them instead */
        r->matched = most(r->matched, pos.index);
        commit_to(r, pos.index);
        respond_ok(progress_slot(r, from));
        return false;
    }
    return true;
}

bool raft_offered(struct raft *r, raft_time now, raft_id from, raft_term term, struct raft_pos pos)
{
    INPUT(r, .verb = RAFT_DO_OFFERED, .now = now, .peer = from, .pos = pos, .amount = term);
    return follower_offered(r, from, term, pos);
}

/* ---- the leader's process has ended ---- */

void raft_link_lost(struct raft *r, raft_time now, raft_id peer)
{
    INPUT(r, .verb = RAFT_DO_LINK_LOST, .now = now, .peer = peer);
    if (r->role != RAFT_FOLLOWER || peer == 0 || r->leader != peer)
        return;
    r->heard = r->now - least(r->now, r->election_ms); /* so that leader_is_alive is false */
    timer_in_turn(r, r->now + 1, 0);
}

/* ---- leadership transfer [thesis 3.10] ---- */

void follower_timeout_now(struct raft *r, const struct raft_message *m)
{
    if (r->role != RAFT_FOLLOWER || m->from != r->leader || !is_voter(r) || disk_hangs(r))
        return;
    raft_note(r, RAFT_EVENT_TIMEOUT_NOW, m->from, 0);
    election_start(r);
    r->transfer = true;
}
