/* progress.c -- tracks the leader's knowledge of one peer's log, and decides which append to send
 * to that peer next. A peer is in one of three states (README has a diagram):
 *
 *   PROBE           The leader searches for the last matching entry. It sends one append at a time,
 *                   and retries after a heartbeat interval.
 *   REPLICATE       The logs match. Several appends may be in flight, so `next` advances without
 *                   waiting for responses.
 *   NEEDS_SNAPSHOT  The next entry was compacted. The leader sends only heartbeats until the peer
 *                   has a snapshot at or after the base of the leader's log.
 *
 * Every append, even an empty one, identifies the entry before `next`. A peer that missed an append
 * therefore rejects the next heartbeat, which is how the leader detects the loss. */
#include "raft/core.h"
#include "raft/limits.h"

/* ---- the window of appends in flight ---- */

static bool window_open(const struct window *w)
{
    return w->count < RAFT_WINDOW_MESSAGES_MAX && w->bytes < RAFT_WINDOW_BYTES_MAX;
}

static void window_clear(struct window *w)
{
    w->head = 0;
    w->count = 0;
    w->bytes = 0;
}

static void window_push(struct window *w, raft_index last, uint32_t bytes)
{
    /* If the window is full, a retry is merged into the window's newest element. */
    if (w->count == RAFT_WINDOW_MESSAGES_MAX) {
        struct in_flight *newest = &w->ring[(w->head + w->count - 1) % RAFT_WINDOW_MESSAGES_MAX];

        newest->last = max(newest->last, last);
        return;
    }
    w->ring[(w->head + w->count) % RAFT_WINDOW_MESSAGES_MAX] = (struct in_flight){.last = last, .bytes = bytes};
    w->count++;
    w->bytes += bytes;
}

static void window_pop(struct window *w, raft_index acked)
{
    while (w->count > 0 && w->ring[w->head].last <= acked) {
        w->bytes -= w->ring[w->head].bytes;
        w->head = (w->head + 1) % RAFT_WINDOW_MESSAGES_MAX;
        w->count--;
    }
}

/* ---- transitions ---- */

static void need_snapshot(struct raft *r, struct progress *p)
{
    p->next = r->terms.base.index + 1;
    window_clear(&p->window);
    if (p->state == RAFT_NEEDS_SNAPSHOT)
        return;
    thrifty_suspend(r);
    p->state = RAFT_NEEDS_SNAPSHOT;
    p->snapshot = (struct raft_pos){};
    p->recovering = false;
    raft_queue_event(r, RAFT_EVENT_SNAPSHOT, p->id, p->next);
}

static void progress_probe(struct raft *r, struct progress *p, raft_index next)
{
    if (next <= r->terms.base.index) {
        need_snapshot(r, p);
        return;
    }
    p->state = RAFT_PROBE;
    p->next = next;
    p->probed = false;
    p->append_at = 0;
    p->snapshot = (struct raft_pos){};
    window_clear(&p->window);
    thrifty_suspend(r);
}

/* Enters RAFT_REPLICATE. The logs match up to p->match, so appends can be pipelined. */
static void replicate(struct raft *r, struct progress *p)
{
    if (p->snapshot.index != 0)
        p->recovering = true;
    p->state = RAFT_REPLICATE;
    p->snapshot = (struct raft_pos){};
    raft_queue_event(r, RAFT_EVENT_REPLICATE, p->id, p->match);
}

void progress_begin(struct raft *r, struct progress *p)
{
    p->match = 0;
    p->question = 0;
    p->forgot = false;
    p->since = r->now;
    p->heard = 0;
    p->full = false;
    p->commit_at = 0;
    p->timeout_now_at = 0;
    p->commit_sent = 0;
    p->round = 0;
    p->round_sent = 0;
    p->read_ticket = 0;
    p->removed_at = 0;
    p->goal = r->terms.last;
    p->goal_since = r->now;
    p->caught_up = false;
    p->recovering = false;
    progress_probe(r, p, r->terms.last + 1);
    raft_queue_event(r, RAFT_EVENT_PEER, p->id, r->terms.last);
}

void progress_compacted(struct raft *r)
{
    for (unsigned i = 0; i < r->peer_count; i++)
        if (leader_serves(r, &r->peers[i]) && r->peers[i].next <= r->terms.base.index)
            need_snapshot(r, &r->peers[i]);
}

/* Probes all peers after the leader's log has restarted at a revision bump. A peer that has the
 * revision bump entry performs the bump itself, and the other peers reject the probe. */
void progress_bumped(struct raft *r)
{
    for (unsigned i = 0; i < r->peer_count; i++)
        if (leader_serves(r, &r->peers[i]))
            progress_probe(r, &r->peers[i], r->terms.last + 1);
}

/* Tracks catch-up rounds [thesis 4.2.1]. A round ends when the peer has all entries that the
 * leader's log had when the round began. */
static void catch_up_round(struct raft *r, struct progress *p)
{
    if (p->match < p->goal)
        return;
    p->caught_up = r->now - p->goal_since < r->election_ms;
    if (p->caught_up)
        p->recovering = false;
    p->goal = r->terms.last;
    p->goal_since = r->now;
}

void progress_acked(struct raft *r, struct progress *p, raft_index index)
{
    if (index < p->match)
        return; /* the response is old, or the peer has not made all entries durable yet */
    p->match = index;
    p->question = 0;
    p->next = max(p->next, index + 1);
    catch_up_round(r, p);
    switch (p->state) {
    case RAFT_PROBE:
        /* The peer accepted the probe's entries, even if they are not durable yet, so continue
         * after them. */
        if (p->window.count > 0)
            p->next = max(p->next, p->window.ring[p->window.head].last + 1);
        replicate(r, p);
        break;
    case RAFT_REPLICATE:
        break;
    case RAFT_NEEDS_SNAPSHOT:
        if (index < r->terms.base.index)
            return;
        p->next = index + 1;
        replicate(r, p);
        break;
    }
    window_pop(&p->window, p->match);
}

/* Handles a rejection: the peer's log lacks the entry that precedes the append. `index` is the last
 * index at which the logs may match, and `hint` is the peer's term there, so the leader skips a
 * whole term at a time instead of one entry [paper 5.3, end]. A late or repeated rejection changes
 * nothing. */
void progress_refused(struct raft *r, struct progress *p, raft_index index, raft_term hint)
{
    raft_index guess;

    if (p->state == RAFT_NEEDS_SNAPSHOT || index + 1 >= p->next)
        return;
    guess = terms_find(&r->terms, index, hint);
    if (!MUTANT(NEXT_BACK))
        guess = max(guess, p->match);
    progress_probe(r, p, guess + 1);
    raft_queue_event(r, RAFT_EVENT_PROBE, p->id, guess);
}

/* Acknowledged entries are durable, so a rejection below `match` must be older than the
 * acknowledgement, unless the peer runs on an older copy of its disk. The leader starts a read
 * round to tell the two cases apart: a response that carries this round was created after the round
 * began, and therefore after the acknowledgement.
 *
 * A peer that has lost entries may also have lost votes [thesis 3.8]. The leader therefore does not
 * lower `match` to let it catch up. The peer must be replaced by a member with a new ID. */
void progress_contradicted(struct raft *r, struct progress *p, uint64_t round)
{
    if (p->question == 0) {
        p->question = reads_new_ticket(r);
        p->append_at = 0;
        return;
    }
    if (round < p->question && !MUTANT(LATE_REFUSAL_PROVES))
        return;
    p->forgot = true;
    thrifty_suspend(r);
    raft_queue_event(r, RAFT_EVENT_FORGOT, p->id, p->match);
}

/* ---- what to send ---- */

static bool may_send_entries(const struct progress *p)
{
    switch (p->state) {
    case RAFT_PROBE:
        return !p->probed;
    case RAFT_REPLICATE:
        return window_open(&p->window);
    case RAFT_NEEDS_SNAPSHOT:
        break;
    }
    return false;
}

static unsigned entries_to_send(const struct raft *r, const struct progress *p)
{
    if (p->forgot || !may_send_entries(p))
        return 0;
    return (unsigned)min(r->terms.last + 1 - p->next, RAFT_APPEND_MAX);
}

void progress_message(const struct raft *r, const struct progress *p, struct raft_message *m)
{
    m->append.prev.index = p->next - 1;
    m->append.prev.term = terms_at(&r->terms, p->next - 1);
    m->append.commit = r->commit;
    /* Send the newest ticket, so that one response confirms all waiting reads. */
    m->append.round = r->ticket;
    m->append.count = entries_to_send(r, p);
}

bool progress_sending(struct raft *r, struct progress *p, const struct raft_message *m, uint32_t bytes)
{
    raft_index last = m->append.prev.index + m->append.count;

    if (m->append.prev.index + 1 != p->next)
        return false; /* a response has moved `next` since the append was made */
    /* A leader only appends to its log, so the entries that the caller read from it have not
     * changed. */
    if (last > r->terms.last || m->append.prev.term != terms_at(&r->terms, m->append.prev.index))
        return false;
    if (p->state == RAFT_NEEDS_SNAPSHOT && m->append.count > 0)
        return false;
    p->append_at = r->now + r->heartbeat_ms;
    p->commit_at = r->now + RAFT_COMMIT_DELAY_MS;
    p->commit_sent = max(p->commit_sent, min(m->append.commit, last));
    p->round_sent = max(p->round_sent, m->append.round);
    if (p->state == RAFT_PROBE) {
        p->probed = true;
        window_clear(&p->window); /* a response is taken to refer to the newest probe */
    }
    if (m->append.count > 0)
        window_push(&p->window, last, bytes);
    if (p->state == RAFT_REPLICATE)
        p->next = last + 1;
    thrifty_sending(r, p);
    return true;
}

static bool lacks_read_round(const struct raft *r, const struct progress *p)
{
    return p->round_sent < r->round && peer_is_voter(r, p);
}

static bool lacks_newest_ticket(const struct raft *r, const struct progress *p)
{
    return max(p->round_sent, r->confirmed) < r->ticket && peer_is_voter(r, p);
}

static bool lacks_entries(const struct raft *r, const struct progress *p)
{
    return p->next <= r->terms.last;
}

static bool lacks_commit(const struct raft *r, const struct progress *p)
{
    return p->commit_sent < min(r->commit, p->next - 1);
}

/* An append is due at the next heartbeat (append_at), or earlier if the peer lacks a read round,
 * entries or the commit index. */
raft_time progress_due(const struct raft *r, const struct progress *p)
{
    if (!leader_serves(r, p))
        return RAFT_NEVER;
    if (p->forgot)
        return p->append_at; /* send only heartbeats, which keep the peer from starting elections */
    if (lacks_read_round(r, p))
        return min(p->append_at, thrifty_due(p));
    if (p->state != RAFT_REPLICATE)
        return p->append_at;
    if (lacks_entries(r, p) && window_open(&p->window))
        return min(p->append_at, thrifty_due(p));
    if (lacks_newest_ticket(r, p)) {
        const raft_time wanted_at = min(reads_overlap_at(r, p->append_at), p->commit_at);

        return min(p->append_at, max(wanted_at, thrifty_due(p)));
    }
    if (lacks_commit(r, p))
        return min(p->append_at, max(p->commit_at, thrifty_due(p)));
    return p->append_at;
}

void raft_unreachable(struct raft *r, raft_time now, raft_id peer)
{
    struct progress *p = progress_find(r, peer);

    INPUT(r, .verb = RAFT_DO_UNREACHABLE, .now = now, .peer = peer);
    if (p == NULL)
        return;
    p->not_before = r->now + r->heartbeat_ms;
    /* Appends in flight may be lost. */
    if (leader_serves(r, p) && p->state == RAFT_REPLICATE) {
        progress_probe(r, p, p->match + 1);
        raft_queue_event(r, RAFT_EVENT_RETRY, p->id, p->match);
    }
}
