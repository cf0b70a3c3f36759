#include "server/state/snapshot_transfer.h"

#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

/* ---- the leader's side ---- */

/* Whether the peer is a member whose log or store only a snapshot can mend. If so, it sets
 * *status. */
static bool needs_snapshot(const struct shared *s, raft_time now, const struct peer *p, struct raft_progress *status)
{
    if (p->id == 0 || p->non_member)
        return false;
    if (!raft_progress(s->raft, now, p->id, status))
        return false;
    return status->state == RAFT_NEEDS_SNAPSHOT || integrity_needs_snapshot(s, p);
}

bool snapshot_is_needed(const struct shared *s, raft_time now, raft_id id)
{
    const struct peer *p = peer_find(s, id);
    struct raft_progress status;

    return p != NULL && needs_snapshot(s, now, p, &status);
}

const struct member *snapshot_blocked_member(const struct shared *s)
{
    if (s->snapshot.dump.failure == 0 || !raft_is_leader(s->raft))
        return NULL;
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (p->out.wanted)
            return membership_find(&s->membership, p->id);
    return NULL;
}

/* Each replacement restarts the transfers. It requires a smaller store than the last one did, so
 * this cannot go on forever. */
bool snapshot_is_oversized(const struct shared *s)
{
    const uint64_t before = s->snapshot.dump.store_bytes;

    if (s->store.published_bytes >= before - before / SNAPSHOT_SHRUNK_PART)
        return false;
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (p->out.wanted && !p->out.is_full)
            return false;
    return true;
}

raft_time snapshot_retry_delay(raft_time took)
{
    return MAX(SNAPSHOT_RETRY_MIN_MS, MIN(SNAPSHOT_RETRY_FACTOR * took, SNAPSHOT_RETRY_MAX_MS));
}

void snapshot_poll(struct shared *s, raft_time now, struct peer *p)
{
    struct raft_progress status;
    const bool needed = needs_snapshot(s, now, p, &status);

    p->out.wanted = needed && status.active && !integrity_is_disputed(s);
    p->out.lacks_log = needed && status.state == RAFT_NEEDS_SNAPSHOT;
    p->out.is_full = needed && status.full;
    if (!needed)
        p->out.begun = false;
    /* When the peer is back, the leader asks it again how many bytes it has. */
    if (!p->out.wanted)
        p->out.known = false;
    if (needed && !p->out.wanted && p->out.begun) /* it fell silent during its transfer */
        p->out.awaits_it = status.heard + SNAPSHOT_AWAIT_FACTOR * s->snapshot.response_ms;
    else
        p->out.awaits_it = 0;
}

bool snapshot_has_come(const struct shared *s)
{
    if (s->snapshot.incoming.state != SNAPSHOT_COMPLETE || shared_is_ending(s))
        return false;
    if (s->erasure.has_copy) /* it occupies the shadow environment, and is about to be closed */
        return false;
    /* Loading removes the quarantine marker, so the scrubber must have written it before. */
    return !s->integrity.quarantined || s->integrity.is_recorded;
}

raft_index snapshot_min_index(const struct shared *s)
{
    raft_index min = 0;

    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (p->out.wanted && p->out.lacks_log)
            min = MAX(min, raft_status(s->raft).base.index);
        if (p->out.wanted && integrity_needs_snapshot(s, p))
            min = MAX(min, p->reported.applied);
    }
    return min;
}

static bool sends_current(const struct shared *s, const struct snapshot_out *t)
{
    return t->begun && dump_id_equal(&t->id, &s->snapshot.dump.id);
}

/* Whether there are bytes that may be sent without another response. */
static bool window_is_open(const struct snapshot_out *t)
{
    return t->known && t->sent < t->id.size && t->sent - t->acked < t->window;
}

raft_time snapshot_due(const struct shared *s, const struct peer *p)
{
    const struct snapshot_out *t = &p->out;

    if (p->response_owed)
        return 0;
    if (!t->wanted || !s->snapshot.dump.ready)
        return RAFT_NEVER;
    if (!sends_current(s, t))
        return s->snapshot.dump.offer_at;
    return window_is_open(t) ? MIN(t->send_at, t->query_at) : t->query_at;
}

/* Repeats all bytes after the last response. */
static void go_back(struct snapshot_out *t)
{
    if (t->sent > t->acked)
        t->again = t->sent + 1;
    t->sent = t->acked;
    t->mark = 0;
}

/* The core keeps the entries after the snapshot, as long as it is told of each chunk. */
static bool core_agrees(struct shared *s, raft_time now, const struct peer *p, raft_term term)
{
    struct raft_message m = {.type = RAFT_SNAPSHOT, .from = s->self.id, .to = p->id, .term = term};
    struct raft_progress progress;

    /* A member that only has a quarantined store has the log: it needs no entries. */
    if (integrity_needs_snapshot(s, p) && raft_progress(s->raft, now, p->id, &progress) &&
        progress.state != RAFT_NEEDS_SNAPSHOT)
        return s->snapshot.dump.id.pos.index >= p->reported.applied;
    m.snapshot.pos = s->snapshot.dump.id.pos;
    return raft_sending(s->raft, now, &m, 0);
}

/* Bytes under way delay the heartbeats and entries that follow them. So their number is limited to
 * what the link and the receiver's disk handle in a quarter of the response timeout, which is half
 * an election timeout. */
static void fit_window(const struct shared *s, struct snapshot_out *t, raft_time took)
{
    raft_time goal = s->snapshot.response_ms / 4;

    if (took > goal && t->window / 2 >= SNAPSHOT_WINDOW_MIN)
        t->window /= 2;
    else if (took <= goal / 2 && t->window * 2 <= SNAPSHOT_WINDOW_MAX)
        t->window *= 2;
}

/* The part of a response time that a smaller window would shorten. */
static raft_time queueing_ms(const struct peer *p, raft_time took)
{
    return took - MIN(took, p->round_trip_us / 1000);
}

/* TCP's slow start spreads a chunk over several round trips. */
static raft_time response_timeout_ms(const struct shared *s, const struct peer *p)
{
    return s->snapshot.response_ms + (raft_time)SNAPSHOT_CHUNK_ROUND_TRIPS * (p->round_trip_us / 1000);
}

bool snapshot_next(struct shared *s, raft_time now, struct peer *p, struct chunk *c, size_t *size)
{
    struct snapshot_out *t = &p->out;
    const raft_term term = raft_current_term(s->raft);

    if (!t->wanted || !s->snapshot.dump.ready || snapshot_due(s, p) > now)
        return false;
    if (!core_agrees(s, now, p, term)) {
        t->wanted = false; /* until snapshot_poll; a snapshot too old for it is replaced */
        return false;
    }
    if (!sends_current(s, t))
        *t = (struct snapshot_out){.wanted = true,
                                   .lacks_log = t->lacks_log,
                                   .is_full = t->is_full,
                                   .begun = true,
                                   .id = s->snapshot.dump.id,
                                   .window = SNAPSHOT_WINDOW_FIRST,
                                   .commit = raft_status(s->raft).commit};
    if (t->query_at <= now) {
        if (t->sent > t->acked)
            fit_window(s, t, s->snapshot.response_ms);
        t->known = false;
        go_back(t);
        t->query_at = now + response_timeout_ms(s, p);
    }
    /* A chunk without bytes asks the peer how many it has. */
    *size = t->known ? (size_t)MIN(MIN(t->id.size - t->sent, t->window / 2), s->snapshot.chunk_size) : 0;
    *c = (struct chunk){.from = s->self.id, .to = p->id, .term = term, .dump = t->id, .offset = t->sent};
    t->sent += *size;
    if (*size > 0 && t->mark == 0) {
        t->mark = t->sent;
        t->marked_at = now;
    }
    return true;
}

/* The pauses protect the latency of writes, so an idle cluster needs none. */
static raft_time pause_after_chunk(const struct shared *s, raft_time now, raft_time took, struct snapshot_out *t)
{
    const raft_index commit = raft_status(s->raft).commit;

    if (commit != t->commit)
        t->pauses_until = now + SNAPSHOT_PAUSE_PERIOD_MS;
    t->commit = commit;
    if (now >= t->pauses_until)
        return 0;
    /* With a limit: this member may have been held up, not the link. */
    return 1 + MIN(SNAPSHOT_PAUSE_FACTOR * took, s->snapshot.response_ms);
}

void snapshot_sent(struct shared *s, raft_time now, raft_time took, struct peer *p, const struct chunk *c, size_t size,
                   enum err err)
{
    struct snapshot_out *t = &p->out;

    if (!t->begun || !dump_id_equal(&t->id, &c->dump))
        return;
    if (err != 0) {
        t->known = false;
        /* The peer may have restarted and be back soon. */
        t->query_at = now + s->snapshot.response_ms / SNAPSHOT_RETRY_PART;
    } else if (size > 0) {
        t->send_at = now + pause_after_chunk(s, now, took, t);
    }
}

enum err snapshot_handle_response(struct shared *s, raft_time now, const struct hello *h, const struct chunk_taken *a)
{
    struct peer *p = peer_slot(s, a->from);
    struct snapshot_out *t = p != NULL ? &p->out : NULL;

    if (a->from != h->from || a->to != s->self.id)
        return ERR_MALFORMED;
    if (t == NULL || !t->begun || !dump_id_equal(&t->id, &a->dump))
        return 0;
    /* The first response tells where to begin. A response that goes back: the peer had to begin
     * again. A response that repeats: a chunk was lost. */
    if (!t->known || a->offset < t->acked || a->offset > t->sent)
        t->sent = a->offset;
    else if (a->offset == t->acked && a->offset >= t->again)
        go_back(t);
    if (!t->known || a->offset != t->acked)
        t->query_at = now + response_timeout_ms(s, p);
    if (a->offset == t->id.size && t->acked != a->offset)
        s->counters.snapshots_sent++;
    t->known = true;
    t->acked = a->offset;
    if (t->mark != 0 && t->acked >= t->mark) {
        fit_window(s, t, queueing_ms(p, now - t->marked_at));
        t->mark = 0;
    }
    return 0;
}

/* ---- the receiving side ---- */

/* Has the sender tell a leader how much of the incoming snapshot is here. */
static void owe_response(struct shared *s, raft_id to)
{
    const struct snapshot_in *t = &s->snapshot.incoming;
    struct peer *p = peer_slot(s, to);

    if (p == NULL)
        return;
    p->response = (struct chunk_taken){.from = s->self.id, .to = to, .dump = t->id, .offset = t->have};
    p->response_owed = true;
}

void snapshot_resumed(struct shared *s, uint64_t good, enum err err)
{
    struct snapshot_in *t = &s->snapshot.incoming;

    t->writing = false;
    t->have = err == 0 && good <= t->id.size ? good : 0;
    t->state = t->have == t->id.size ? SNAPSHOT_COMPLETE : SNAPSHOT_RECEIVING;
    log_info("snapshot transfer continues: index=%llu bytes=%llu of=%llu", (unsigned long long)t->id.pos.index,
             (unsigned long long)t->have, (unsigned long long)t->id.size);
    owe_response(s, t->offered_by);
}

bool snapshot_replaces_store(const struct shared *s, const struct raft_status *status)
{
    raft_index index = s->snapshot.incoming.id.pos.index;

    return index > status->applied || (index == status->applied && integrity_is_quarantined(s));
}

void snapshot_dropped(struct shared *s, raft_time now)
{
    const struct snapshot_in dropped = s->snapshot.incoming;

    s->snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_IDLE};
    if (dropped.state != SNAPSHOT_TOO_LARGE)
        return;
    if (snapshot_rejected_size(s) != dropped.id.size)
        log_error("no space for the snapshot from the leader: member=%s bytes=%llu", s->self.name,
                  (unsigned long long)dropped.id.size);
    s->snapshot.rejected =
        (struct snapshot_rejected){.id = dropped.id, .until = now + snapshot_retry_delay(now - dropped.began_at)};
    s->space.retry_apply_at = now; /* the member is full until its store advances */
    space_changed(s);
}

uint64_t snapshot_rejected_size(const struct shared *s)
{
    const struct dump_id *id = &s->snapshot.rejected.id;

    return s->space.retry_apply_at != 0 && id->pos.index >= s->store.applied ? id->size : 0;
}

static bool is_rejected(const struct shared *s, raft_time now, const struct dump_id *offered)
{
    return now < s->snapshot.rejected.until && offered->size >= s->snapshot.rejected.id.size;
}

/* Whether the snapshot is wanted although the log is as long. */
static bool ends_quarantine(const struct shared *s, const struct chunk *c)
{
    struct raft_status status = raft_status(s->raft);

    if (!integrity_is_quarantined(s))
        return false;
    if (status.leader != c->from || status.term != c->term)
        return false;
    return c->dump.pos.index >= status.applied && c->dump.pos.index <= status.commit;
}

int snapshot_receive_chunk(struct shared *s, raft_time now, const struct hello *h, const struct chunk *c)
{
    struct snapshot_in *t = &s->snapshot.incoming;

    if (c->from != h->from || c->to != s->self.id)
        return ERR_MALFORMED;
    peers_add_non_member(s, h->from, h->peer);
    if (!raft_offered(s->raft, now, c->from, c->term, c->dump.pos) && !ends_quarantine(s, c))
        return 0; /* of an old leader, or a store that this member has: the core's own responses say
                   * so */
    if (t->writing || t->state == SNAPSHOT_TOO_LARGE || is_rejected(s, now, &c->dump))
        return 0; /* the leader will ask again */
    if (t->state == SNAPSHOT_COMPLETE || t->state == SNAPSHOT_LOADING) {
        if (dump_id_equal(&t->id, &c->dump))
            owe_response(s, c->from);
        return 0;
    }
    /* A snapshot as of one position has the same bytes on each member. So the file from before the
     * start is the beginning of what is offered; if it were not, the checksum at the end would
     * tell, and the transfer would begin again. */
    if (t->state == SNAPSHOT_LEFT && t->id.pos.index == c->dump.pos.index && t->id.pos.term == c->dump.pos.term) {
        t->id = c->dump;
        t->offered_by = c->from;
        t->began_at = now;
        return 0; /* snapshot_resumed answers */
    }
    if (t->state == SNAPSHOT_IDLE || !dump_id_equal(&t->id, &c->dump)) {
        log_info("snapshot transfer begins: from=%llu index=%llu bytes=%llu", (unsigned long long)c->from,
                 (unsigned long long)c->dump.pos.index, (unsigned long long)c->dump.size);
        *t = (struct snapshot_in){.state = SNAPSHOT_RECEIVING, .id = c->dump, .began_at = now};
    }
    if (c->bytes.size == 0 || c->offset != t->have) {
        owe_response(s, c->from);
        return 0;
    }
    t->writing = true;
    return SNAPSHOT_WRITE;
}

void snapshot_wrote(struct shared *s, const struct chunk *c, enum err err)
{
    struct snapshot_in *t = &s->snapshot.incoming;

    CHECK(t->writing);
    t->writing = false;
    switch ((int)err) {
    case 0:
        t->have = c->offset + c->bytes.size;
        if (t->have == t->id.size || (BROKEN(HALF_MAP) && t->have >= t->id.size / 2))
            t->state = SNAPSHOT_COMPLETE;
        break;
    case ERR_NO_SPACE:
        t->state = SNAPSHOT_TOO_LARGE;
        return;
    case ERR_NOT_FOUND:
        t->have = 0;
        break;
    default:
        shared_fail(s, err, "the snapshot that a leader sends cannot be written to a file");
        return;
    }
    owe_response(s, c->from);
}
