/* send.c -- selects the next message for a peer, and records that it was sent.
 *
 * There is no queue: each message is built from the current state when it is sent. */
#include "raft/core.h"

#include <stdcountof.h>

/* Responses come before entries, because other members wait for them. */
static const enum raft_message_type by_priority[] = {RAFT_REQUEST_VOTE_RESPONSE, RAFT_APPEND_ENTRIES_RESPONSE,
                                                     RAFT_READ_INDEX_RESPONSE,   RAFT_TIMEOUT_NOW,
                                                     RAFT_REQUEST_VOTE,          RAFT_READ_INDEX,
                                                     RAFT_APPEND_ENTRIES};

static raft_time snapshot_due(const struct raft *r, const struct progress *p)
{
    if (!leader_serves(r, p) || p->state != RAFT_NEEDS_SNAPSHOT)
        return RAFT_NEVER;
    return 0;
}

static raft_time type_due(const struct raft *r, const struct progress *p, enum raft_message_type type)
{
    switch (type) {
    case RAFT_REQUEST_VOTE_RESPONSE:
        return p->voted.pending ? 0 : RAFT_NEVER;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        return p->ack.pending ? 0 : RAFT_NEVER;
    case RAFT_READ_INDEX_RESPONSE:
        return reads_response_due(r, p);
    case RAFT_TIMEOUT_NOW:
        return leader_timeout_now_due(r, p);
    case RAFT_REQUEST_VOTE:
        return election_due(r, p);
    case RAFT_READ_INDEX:
        return reads_request_due(r, p);
    case RAFT_APPEND_ENTRIES:
        return progress_due(r, p);
    case RAFT_SNAPSHOT: /* the caller builds this message, so it is not in by_priority */
        return snapshot_due(r, p);
    }
    return RAFT_NEVER;
}

/* No message may be sent while a crash could forget the current term or vote (D1 in raft.h). */
static bool may_speak(const struct raft *r)
{
    return hard_state_saved(r) || MUTANT(SPEAK_BEFORE_SAVED);
}

raft_time raft_send_due(const struct raft *r, raft_id peer)
{
    const struct progress *p = progress_find_const(r, peer);
    raft_time due = RAFT_NEVER;

    if (p == NULL || !may_speak(r))
        return RAFT_NEVER;
    for (unsigned i = 0; i < countof(by_priority) && due > 0; i++)
        due = min(due, type_due(r, p, by_priority[i]));
    return due == RAFT_NEVER ? RAFT_NEVER : max(due, p->not_before);
}

static void make(const struct raft *r, const struct progress *p, enum raft_message_type type, struct raft_message *m)
{
    *m = (struct raft_message){.type = type, .from = r->self, .to = p->id, .term = r->term};
    switch (type) {
    case RAFT_REQUEST_VOTE_RESPONSE:
        m->term = p->voted.term;
        m->vote_response.pre = p->voted.pre;
        m->vote_response.granted = p->voted.granted;
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        follower_make_response(r, p, m);
        break;
    case RAFT_READ_INDEX_RESPONSE:
        m->read.ticket = p->read_ticket;
        (void)reads_request_state(r, p, &m->read.index);
        break;
    case RAFT_REQUEST_VOTE:
        election_request(r, m);
        break;
    case RAFT_READ_INDEX:
        m->read.ticket = r->ticket;
        break;
    case RAFT_APPEND_ENTRIES:
        progress_message(r, p, m);
        break;
    case RAFT_TIMEOUT_NOW:
    case RAFT_SNAPSHOT:
        break;
    }
}

void raft_next_message(const struct raft *r, raft_time now, raft_id peer, struct raft_message *m)
{
    const struct progress *p = progress_find_const(r, peer);

    *m = (struct raft_message){.from = r->self, .to = peer};
    if (raft_send_due(r, peer) > now)
        return;
    for (unsigned i = 0; i < countof(by_priority); i++) {
        if (type_due(r, p, by_priority[i]) <= now) {
            make(r, p, by_priority[i], m);
            return;
        }
    }
}

/* Returns whether this member would still send `m` in its current state. */
static bool is_current(const struct raft *r, const struct progress *p, const struct raft_message *m)
{
    struct raft_message now;

    if (type_due(r, p, m->type) == RAFT_NEVER)
        return false;
    make(r, p, m->type, &now);
    if (m->term != now.term)
        return false;
    switch (m->type) {
    case RAFT_REQUEST_VOTE_RESPONSE:
        return m->vote_response.pre == now.vote_response.pre && m->vote_response.granted == now.vote_response.granted;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        return m->append_response.ok == now.append_response.ok &&
               m->append_response.index == now.append_response.index &&
               m->append_response.hint == now.append_response.hint &&
               m->append_response.round == now.append_response.round &&
               m->append_response.full == now.append_response.full;
    case RAFT_READ_INDEX_RESPONSE:
        return m->read.ticket == now.read.ticket;
    case RAFT_READ_INDEX:
        return m->read.ticket <= now.read.ticket;
    case RAFT_REQUEST_VOTE:
        return m->vote.pre == now.vote.pre && m->vote.transfer == now.vote.transfer &&
               m->vote.last.index == now.vote.last.index && m->vote.last.term == now.vote.last.term;
    case RAFT_TIMEOUT_NOW:
    case RAFT_APPEND_ENTRIES:
        return true;
    case RAFT_SNAPSHOT:
        /* A snapshot before the base is useless, because the entries that follow it were
         * compacted. */
        return m->snapshot.pos.index >= r->terms.base.index;
    }
    return false;
}

/* Records that `m` is being sent. Returns false if `m` is an append that progress_sending finds to
 * be out of date. */
static bool mark_sent(struct raft *r, struct progress *p, const struct raft_message *m, uint32_t bytes)
{
    switch (m->type) {
    case RAFT_REQUEST_VOTE_RESPONSE:
        p->voted.pending = false;
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        p->ack.pending = false;
        p->ack.at = r->now;
        if (m->append_response.ok)
            p->ack.acked = m->append_response.index;
        break;
    case RAFT_READ_INDEX_RESPONSE:
        p->read_ticket = 0;
        p->commit_at = 0;  /* the peer's read also needs the commit index without delay */
        p->thrifty_at = 0; /* the peer's read also needs all entries up to that index */
        break;
    case RAFT_TIMEOUT_NOW:
        p->timeout_now = false;
        p->timeout_now_at = r->now + r->heartbeat_ms;
        break;
    case RAFT_REQUEST_VOTE:
        p->vote_at = r->now + r->heartbeat_ms;
        break;
    case RAFT_READ_INDEX:
        r->requested = m->read.ticket;
        r->request_at = r->now + r->heartbeat_ms;
        break;
    case RAFT_APPEND_ENTRIES:
        return progress_sending(r, p, m, bytes);
    case RAFT_SNAPSHOT:
        /* The entries after the snapshot are retained for the peer (store.c). */
        p->snapshot = m->snapshot.pos;
        break;
    }
    return true;
}

bool raft_sending(struct raft *r, raft_time now, const struct raft_message *m, uint32_t bytes)
{
    struct progress *p = progress_find(r, m->to);

    INPUT(r, .verb = RAFT_DO_SENDING, .now = now, .message = m, .bytes = bytes);
    if (p == NULL || m->from != r->self || !may_speak(r))
        return false;
    if (p->removed_at != 0 && r->now >= p->removed_until)
        p->removed_at = 0; /* the peer has had enough time to learn of its removal */
    if (!is_current(r, p, m))
        return false;
    return mark_sent(r, p, m, bytes);
}
