/* sender.c -- the task that sends one peer what the core has for it. There is one for each peer
 * slot.
 *
 * One `work` does one I/O: it sends a frame (and connects first where needed), or reads entries
 * that left memory from the log. These are sent in the next round, after the core has confirmed
 * under the lock that they are still wanted. While this member leads a term its log only grows, so
 * entries read without the lock are right if it still leads that term.
 *
 * A long entry goes ahead of its append, in pieces (wire/entry_pieces.h). After each piece the core
 * is told that an append without entries was sent, which is a heartbeat. */
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/check.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "net/link.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/disk/dump_file.h"
#include "store/log/log_store.h"
#include "wire/entry_pieces.h"
#include "wire/message.h"

enum sender_step {
    SENDER_NOTHING,
    SENDER_CLOSE,
    SENDER_GREET,
    SENDER_ANNOUNCE, /* sends this member's description (struct about), with no other frame */
    SENDER_LOAD,
    SENDER_CHUNK,   /* reads the bytes of a chunk into the frame, and sends it */
    SENDER_FORWARD, /* a piece of the outbox, by turns with other frames */
    SENDER_SURVEY,  /* a question or a response, by turns with other frames */
    SENDER_PIECE,   /* of a long entry, by turns with heartbeats */
    SENDER_SEND,
    SENDER_REST /* of a frame that the socket did not take at once */
};

struct long_entry {
    struct entry *entry; /* NULL: none is being sent */
    raft_term term;      /* in which this member sends it */
    bool heartbeat_owed;
};

/* The pieces that the peer has collected on the open link. They outlast a term, so that an entry
 * arrives even if elections interrupt it again and again. */
struct pieces_sent {
    struct raft_pos entry;
    uint32_t bytes;
};

struct sender_job {
    struct task_context c;
    enum sender_step step;
    struct link *link;
    unsigned links_opened; /* attempts that are still to be counted */
    char address[ADDRESS_MAX];
    struct hello hello;
    struct expectation expectation;
    struct about about;
    bool about_owed; /* it has changed, and precedes the next frame */
    struct refusal refusal;
    enum frame_type type;
    struct bytes frame; /* its payload; in a message `entries` follow it */
    size_t bytes;       /* of these entries, or of the chunk */
    struct entry *entries[RAFT_APPEND_MAX];
    unsigned count;
    raft_index first;   /* of entries[0] */
    raft_index load_to; /* the last entry that may be read from disk */
    raft_term term;     /* in which the entries were requested */
    struct long_entry long_entry;
    struct pieces_sent pieces;
    struct bytes outbox;
    size_t forwarded; /* bytes of that */
    struct chunk chunk;
    uint64_t survey; /* the number of the one that the frame belongs to */
    raft_time began;
    raft_time round_trip_due;
    struct round_trip round_trip; /* that is still to be counted; zeros: none */
    enum err dump_err;            /* of the snapshot file, for which the peer is not to blame */
    int err;
};

static void sender_init(void *job)
{
    struct sender_job *j = job;

    j->link = link_new();
    link_set_expectation(j->link, &j->expectation);
    bytes_init(&j->frame, SEND_HEAD_BYTES_MAX + MAX(SNAPSHOT_CHUNK_BYTES_MAX, SURVEY_RESPONSE_MAX_BYTES));
}

static void drop_long_entry(struct sender_job *j)
{
    entry_unref(j->long_entry.entry);
    j->long_entry = (struct long_entry){};
}

static void sender_clear(void *job)
{
    struct sender_job *j = job;

    drop_long_entry(j);
    tail_return(j->entries, &j->count);
    link_free(j->link);
    bytes_clear(&j->outbox);
    bytes_clear(&j->frame);
}

static void sender_interrupt(void *job)
{
    const struct sender_job *j = job;

    link_interrupt(j->link);
}

/* Whether p must learn this member's new address. A non-member must if it leads: its configuration
 * may be one that this member lacks. */
static bool is_greeted(const struct shared *s, const struct peer *p)
{
    return (!p->non_member || p->leads) && peers_must_greet(s);
}

/* A member that was removed during its candidacy would go on asking for votes until its process
 * ends. */
static bool is_removed_candidate(const struct shared *s)
{
    return deliver_is_removed(s) && raft_status(s->raft).role != RAFT_FOLLOWER;
}

/* Not inline: every unlock asks all slots, and the empty ones would pay for this stack frame. */
[[gnu::noinline]]
static raft_time peer_due(const struct shared *s, unsigned which)
{
    const struct peer *p = &s->peers[which];
    raft_time due = RAFT_NEVER;

    if (shared_is_ending(s) || s->lifecycle.phase == PHASE_JOINING || is_removed_candidate(s))
        return RAFT_NEVER;
    if (p->loaded || p->forwarding || s->outboxes[which].size > 0 || surveys_have_frame(s, which))
        return 0;
    if (p->announcement_owed)
        return 0;
    due = raft_send_due(s->raft, p->id);
    if (p->poll_at != 0 && p->poll_at < due)
        due = p->poll_at;
    due = MIN(snapshot_due(s, p), due);
    due = MIN(integrity_due(s, p), due);
    due = MIN(retention_report_due(s, p), due);
    return p->greet_at < due && is_greeted(s, p) ? p->greet_at : due;
}

static raft_time sender_due(const struct shared *s, unsigned which)
{
    const struct peer *p = &s->peers[which];

    if (p->stale_link)
        return 0;
    return p->id == 0 ? RAFT_NEVER : peer_due(s, which);
}

/* Whether the job has entries, and they are those with which this append begins. */
static bool has_entries_for(const struct sender_job *j, const struct raft_message *m)
{
    return j->count > 0 && j->first == m->append.prev.index + 1 && j->term == m->term;
}

/* Whether the job's long entry is the first of this append, which has entries. */
static bool has_long_entry_for(const struct sender_job *j, const struct raft_message *m)
{
    const struct long_entry *l = &j->long_entry;

    return l->entry != NULL && entry_pos(l->entry).index == m->append.prev.index + 1 && l->term == m->term;
}

static bool has_entry_for_pieces(const struct shared *s, const struct sender_job *j)
{
    return j->count > 0 && j->entries[0]->size > SEND_WHOLE_ENTRY_MAX && s->format_upgrade.format >= FORMAT_USERS;
}

static void begin_long_entry(struct sender_job *j, raft_term term)
{
    const struct raft_pos pos = entry_pos(j->entries[0]);

    j->long_entry = (struct long_entry){.entry = entry_ref(j->entries[0]), .term = term};
    if (j->pieces.entry.index != pos.index || j->pieces.entry.term != pos.term)
        j->pieces = (struct pieces_sent){.entry = pos};
}

/* The next frame for the append *m of the long entry: a piece, a heartbeat, or at last *m. */
static enum sender_step take_long_entry(struct shared *s, raft_time now, struct raft_message *m, struct sender_job *j)
{
    struct long_entry *l = &j->long_entry;
    const uint32_t size = l->entry->size;
    const bool is_heartbeat = l->heartbeat_owed;

    tail_return(j->entries, &j->count);
    if (!is_heartbeat && j->pieces.bytes < size) {
        j->bytes = MIN(size - j->pieces.bytes, SEND_BYTES_MAX);
        entry_pieces_encode_offset(j->pieces.bytes, &j->frame);
        return SENDER_PIECE;
    }
    l->heartbeat_owed = false;
    if (!is_heartbeat) {
        drop_long_entry(j);
        j->pieces.bytes = 0;
    }
    m->append.count = is_heartbeat ? 0 : 1;
    if (!raft_sending(s->raft, now, m, is_heartbeat ? 0 : size))
        return SENDER_NOTHING;
    j->type = is_heartbeat ? FRAME_MESSAGE : FRAME_APPEND_OF_PIECES;
    message_encode(m, &j->frame);
    return SENDER_SEND;
}

/* The core's next message. Its entries are those that the last round read from disk, or come from
 * the tail, or must be read first. Entries read for an earlier term are dropped: they may have been
 * replaced, even if this member leads again. */
static enum sender_step take_message(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    struct raft_message m;
    uint64_t borrowed = 0;
    unsigned wanted;

    raft_next_message(s->raft, now, p->id, &m);
    if (m.type == RAFT_APPEND_ENTRIES_RESPONSE) /* it makes the peer discard its pieces */
        j->pieces.bytes = 0;
    wanted = m.type == RAFT_APPEND_ENTRIES ? m.append.count : 0;
    if (wanted > 0 && has_long_entry_for(j, &m))
        return take_long_entry(s, now, &m, j);
    if (wanted > 0)
        drop_long_entry(j);
    while (j->count > wanted)
        entry_unref(j->entries[--j->count]);
    if (wanted > 0 && !has_entries_for(j, &m)) {
        tail_return(j->entries, &j->count);
        j->first = m.append.prev.index + 1;
        j->term = m.term;
        j->count = tail_borrow(&s->tail, j->first, wanted, SEND_BYTES_MAX, j->entries, &borrowed);
    }
    if (wanted > 0 && j->count == 0) {
        /* Only durable entries are read. After them the disk may have entries that were replaced:
         * without space they stay until their successors, which are in the tail, can be written. */
        j->load_to = MIN(m.append.prev.index + wanted, raft_durable_index(s->raft));
        CHECK(j->load_to >= j->first);
        return SENDER_LOAD;
    }
    if (has_entry_for_pieces(s, j)) {
        begin_long_entry(j, m.term);
        return take_long_entry(s, now, &m, j);
    }
    if (wanted > 0)
        m.append.count = j->count;
    for (unsigned i = 0; i < j->count; i++)
        j->bytes += j->entries[i]->size;
    if (!raft_sending(s->raft, now, &m, (uint32_t)j->bytes))
        return SENDER_NOTHING;
    p->poll_at = wanted > 0 ? now + SENDER_POLL_MS : 0;
    j->type = FRAME_MESSAGE;
    message_encode(&m, &j->frame);
    return SENDER_SEND;
}

static enum sender_step take_forwarded(struct shared *s, struct peer *p, struct sender_job *j)
{
    if (!p->forwarding) {
        bytes_clear(&j->outbox);
        j->outbox = bytes_move(&s->outboxes[j->c.which]);
        j->forwarded = 0;
    }
    return SENDER_FORWARD;
}

/* Pieces of the outbox take turns with messages and chunks, so that neither holds up the other. */
static bool is_turn_of_outbox(const struct shared *s, raft_time now, const struct peer *p, const struct sender_job *j)
{
    if (!p->forwarding && s->outboxes[j->c.which].size == 0)
        return false;
    if (j->step != SENDER_FORWARD) /* the last round sent something else */
        return true;
    return raft_send_due(s->raft, p->id) > now && snapshot_due(s, p) > now;
}

static bool is_turn_of_survey(const struct shared *s, raft_time now, const struct peer *p, const struct sender_job *j)
{
    if (!surveys_have_frame(s, j->c.which))
        return false;
    return j->step != SENDER_SURVEY || raft_send_due(s->raft, p->id) > now;
}

/* Chooses the most urgent step, and encodes its frame. */
static enum sender_step take_step(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    if (p->stale_link) {
        p->forwarding = false;
        bytes_clear(&s->outboxes[j->c.which]);
        surveys_clear_slot(s, j->c.which);
        return SENDER_CLOSE;
    }
    if (!p->loaded && p->greet_at <= now && is_greeted(s, p))
        return SENDER_GREET;
    if (!p->loaded && is_turn_of_outbox(s, now, p, j))
        return take_forwarded(s, p, j);
    if (!p->loaded && is_turn_of_survey(s, now, p, j)) {
        j->survey = surveys_next_frame(s, j->c.which, &j->type, &j->frame);
        return SENDER_SURVEY;
    }
    p->poll_at = 0;
    /* Hash reports are rare and short, so entries may wait for them. */
    if (!p->loaded && integrity_due(s, p) <= now && integrity_next(s, now, p, &j->type, &j->frame))
        return SENDER_SEND;
    /* Before a message, which may tell the leader that this member is full. */
    if (!p->loaded && retention_report_due(s, p) <= now) {
        j->type = FRAME_SPACE;
        retention_next_report(s, now, s->envelopes.wall_ms(s->envelopes.clock), p, &j->frame);
        return SENDER_SEND;
    }
    snapshot_poll(s, now, p);
    if (p->loaded || raft_send_due(s->raft, p->id) <= now)
        return take_message(s, now, p, j);
    if (p->response_owed) {
        p->response_owed = false; /* if it is lost, the leader asks again */
        j->type = FRAME_CHUNK_TAKEN;
        chunk_taken_encode(&p->response, &j->frame);
        return SENDER_SEND;
    }
    if (p->announcement_owed)
        return SENDER_ANNOUNCE;
    if (!snapshot_next(s, now, p, &j->chunk, &j->bytes))
        return take_message(s, now, p, j);
    j->type = FRAME_CHUNK;
    chunk_encode(&j->chunk, &j->frame);
    return SENDER_CHUNK;
}

/* Compares the fields that change while a member runs. */
static bool about_differs(const struct about *a, const struct about *b)
{
    if (memcmp(a->users, b->users, sizeof a->users) != 0)
        return true;
    if (memcmp(a->unreachable, b->unreachable, sizeof a->unreachable) != 0)
        return true;
    if (a->keeps_peer != b->keeps_peer)
        return true;
    if (a->resigned_term != b->resigned_term)
        return true;
    if (a->erased != b->erased || a->is_erasure_blocked != b->is_erasure_blocked)
        return true;
    return a->wants_to_lead != b->wants_to_lead || a->chosen_term != b->chosen_term;
}

static void take_about(const struct shared *s, raft_time now, const struct peer *p, struct sender_job *j)
{
    struct about about = s->self.about;

    priority_describe(s, now, p, &about);
    erasure_describe(s, &about);
    if (about_differs(&j->about, &about))
        j->about_owed = true;
    j->about = about;
}

static void sender_take(struct shared *s, raft_time now, void *job)
{
    struct sender_job *j = job;
    struct peer *p = &s->peers[j->c.which];

    bytes_reset(&j->frame);
    j->bytes = 0;
    j->began = now;
    if (p->stale_link || !raft_is_leader(s->raft))
        drop_long_entry(j);
    if (!link_is_open(j->link))
        j->pieces.bytes = 0;
    j->step = take_step(s, now, p, j);
    if (j->long_entry.entry != NULL) /* so that it is dropped if this member stops leading */
        p->poll_at = now + j->c.election_ms;
    p->stale_link = false;
    p->loaded = false;
    /* For the case that the link has to be opened. */
    memcpy(j->address, p->address, sizeof j->address);
    deliver_our_hello(s, p->id, &j->hello);
    j->expectation.name[0] = '\0';
    if (!link_is_open(j->link))
        split_brain_expect(s, p->id, &j->expectation);
    take_about(s, now, p, j);
    link_set_secret(j->link, &s->self.secret);
}

static void inspect_round_trip(struct sender_job *j)
{
    if (j->began < j->round_trip_due)
        return;
    j->round_trip_due = j->began + SENDER_ROUND_TRIP_MS;
    j->round_trip = link_round_trip(j->link);
}

/* Sends as much of the frame as the socket takes at once. */
static int send_now(struct sender_job *j)
{
    struct iovec parts[LINK_PARTS_MAX];

    FAILPOINT("message-ready");
    inspect_round_trip(j);
    parts[0] = (struct iovec){j->frame.data, j->frame.size};
    for (unsigned i = 0; i < j->count; i++)
        parts[1 + i] = (struct iovec){j->entries[i]->bytes, j->entries[i]->size};
    return link_send_now(j->link, j->type, parts, 1 + (int)j->count, &j->refusal);
}

/* Sends what send_now, which returned `result`, has left. */
static enum err send_rest(struct sender_job *j, int result)
{
    return result == LINK_UNSENT ? link_send_rest(j->link, (int)j->c.election_ms, &j->refusal) : result;
}

/* Opens the link unless it is open, and tells about this member. */
static enum err open_link(struct sender_job *j)
{
    bytes_auto_t about = {.limit = SEND_HEAD_BYTES_MAX};
    struct address address;
    int timeout_ms = (int)j->c.election_ms;
    enum err err = 0;

    CHECK(address_parse(j->address, &address) == 0);
    j->about_owed = false;
    if (!link_is_open(j->link)) {
        if (j->forwarded > 0) /* the first pieces of the outbox went with the old link */
            bytes_clear(&j->outbox);
        j->pieces.bytes = 0;
        j->links_opened++;
        err = link_open(j->link, &address, &j->hello, timeout_ms, &j->refusal);
    }
    if (err != 0)
        return err;
    about_encode(&j->about, &about);
    return link_send(j->link, FRAME_ABOUT, &(struct iovec){about.data, about.size}, 1, timeout_ms, &j->refusal);
}

static enum err send_on_link(struct sender_job *j)
{
    if (!link_is_open(j->link))
        return ERR_CLOSED;
    if (j->step == SENDER_REST) /* sender_work_now has sent the beginning */
        return send_rest(j, LINK_UNSENT);
    return send_rest(j, send_now(j));
}

/* The peer closes a link that was idle for long, and so does its restart: then a new one is opened
 * at once. The message may arrive twice, which the core expects. */
static enum err send_frame(struct sender_job *j)
{
    enum err err = j->about_owed ? open_link(j) : 0;

    if (err == 0)
        err = send_on_link(j);
    if (err != ERR_CLOSED)
        return err;
    err = open_link(j);
    return err == 0 ? send_rest(j, send_now(j)) : err;
}

/* A piece is never sent again, since a write must not be made twice. So the link is checked first:
 * that to a new leader has been idle, and the peer may have closed it or restarted. */
static enum err send_forwarded(struct sender_job *j)
{
    enum err err = link_is_open(j->link) ? link_check(j->link, &j->refusal) : ERR_CLOSED;

    if (err == ERR_CLOSED)
        err = open_link(j);
    if (err == 0 && j->outbox.size > 0) {
        struct iovec piece = {j->outbox.data + j->forwarded, MIN(j->outbox.size - j->forwarded, SEND_BYTES_MAX)};

        j->bytes = piece.iov_len;
        j->forwarded += piece.iov_len;
        j->type = j->forwarded < j->outbox.size ? FRAME_FORWARD_PART : FRAME_FORWARD;
        err = send_rest(j, link_send_now(j->link, j->type, &piece, 1, &j->refusal));
    }
    if (err != 0 || j->forwarded == j->outbox.size)
        bytes_clear(&j->outbox);
    return err;
}

static enum err send_piece(struct sender_job *j)
{
    struct long_entry *l = &j->long_entry;
    struct iovec parts[] = {{j->frame.data, j->frame.size}, {l->entry->bytes + j->pieces.bytes, j->bytes}};
    enum err err = link_is_open(j->link) ? 0 : open_link(j);

    if (err == 0)
        err = send_rest(j, link_send_now(j->link, FRAME_ENTRY_PIECE, parts, 2, &j->refusal));
    j->pieces.bytes += (uint32_t)j->bytes;
    l->heartbeat_owed = true;
    return err;
}

/* Appends the chunk's bytes to the frame. ERR_NOT_FOUND: the file is another snapshot's by now. */
static enum err read_chunk(struct sender_job *j)
{
    struct dump_file *f = dump_file_new(j->c.dump_path);
    struct dump_id id;
    enum err err = dump_file_open(f, &id);

    if (err == 0 && !dump_id_equal(&id, &j->chunk.dump))
        err = ERR_NOT_FOUND;
    if (err == 0)
        err = dump_file_read(f, j->chunk.offset, bytes_reserve(&j->frame, j->bytes), j->bytes);
    if (err == 0)
        j->frame.size += j->bytes;
    dump_file_free(f);
    return err;
}

/* Sends a frame of moderate size on a link that is open, which is most of what a sender does. */
static bool sender_work_now(void *job)
{
    struct sender_job *j = job;

    if (j->step != SENDER_SEND || j->bytes > SEND_NOW_BYTES_MAX || j->about_owed || !link_is_open(j->link))
        return false;
    j->err = send_now(j);
    if (j->err == LINK_UNSENT)
        j->step = SENDER_REST;
    return j->err != LINK_UNSENT && j->err != ERR_CLOSED;
}

static void sender_work(void *job)
{
    struct sender_job *j = job;

    switch (j->step) {
    case SENDER_NOTHING:
        break;
    case SENDER_CLOSE:
        link_close(j->link);
        break;
    case SENDER_GREET:
        link_close(j->link); /* only the hello that begins a link has our address */
        j->err = open_link(j);
        break;
    case SENDER_ANNOUNCE:
        j->err = open_link(j);
        if (j->err == ERR_CLOSED) /* the peer may have restarted since the link was opened */
            j->err = open_link(j);
        break;
    case SENDER_LOAD:
        j->err = log_store_read(j->c.log, j->first, j->load_to, SEND_BYTES_MAX, RAFT_APPEND_MAX, j->entries, &j->count);
        break;
    case SENDER_CHUNK:
        j->dump_err = read_chunk(j);
        j->err = j->dump_err == 0 ? send_frame(j) : j->dump_err;
        bytes_clear(&j->frame); /* other frames need little memory */
        break;
    case SENDER_FORWARD:
        j->err = send_forwarded(j);
        break;
    case SENDER_PIECE:
        j->err = send_piece(j);
        break;
    case SENDER_SURVEY:
    case SENDER_SEND:
    case SENDER_REST:
        j->err = send_frame(j);
        break;
    }
}

static void note_attempt(struct shared *s, struct peer *p, const struct sender_job *j)
{
    p->announcement_owed = false;
    p->links.is_unreachable = j->err != 0;
    if (j->err != 0)
        peer_record_miss(s, p);
}

/* Notes whether the peer has taken the hello or frame, and why it has refused. */
static void note_link(struct shared *s, raft_time now, struct peer *p, const struct sender_job *j)
{
    if (j->err == ERR_REFUSED) {
        if (p->refused != j->refusal.reason)
            p->refused_since = now;
        deliver_refusal(s, j->hello.to, &j->refusal, p->refused, now - p->refused_since);
        p->refused = j->refusal.reason;
    } else if (j->err == 0 || j->step == SENDER_GREET) {
        p->refused = 0;
    }
    p->connected = j->err == 0;
    note_attempt(s, p, j);
}

static void count_sent(struct shared *s, struct peer *p, struct sender_job *j)
{
    s->counters.messages_sent++;
    s->counters.bytes_sent += j->frame.size + j->bytes;
    p->counters.bytes_sent += j->frame.size + j->bytes;
    if (j->round_trip.smoothed_us == 0)
        return;
    histogram_count(&p->counters.round_trips, &histogram_network_scale, j->round_trip.smoothed_us);
    p->round_trip_us = j->round_trip.min_us;
    j->round_trip = (struct round_trip){};
}

static void note_sent(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    const unsigned long long to = j->hello.to;

    if (j->err == 0 && !p->connected)
        log_info("peer reached: peer=%llu address=%s", to, p->address);
    if (j->err != 0 && j->err != ERR_REFUSED && p->connected)
        log_warn("peer lost: peer=%llu address=%s error=\"%s\"", to, p->address, err_text(j->err));
    note_link(s, now, p, j);
    if (j->err != 0) {
        drop_long_entry(j); /* its first pieces have gone with the link */
        p->counters.sends_failed++;
        raft_unreachable(s->raft, now, to);
        return;
    }
    count_sent(s, p, j);
}

static void sender_done(struct shared *s, raft_time now, void *job)
{
    struct sender_job *j = job;
    struct peer *p = &s->peers[j->c.which];

    p->counters.links_opened += j->links_opened;
    j->links_opened = 0;
    switch (j->step) {
    case SENDER_NOTHING:
        break;
    case SENDER_CLOSE:
        p->connected = false;
        p->refused = 0; /* that was by the peer that had this slot before */
        break;
    case SENDER_GREET:
        p->greet_at = now + SENDER_GREET_MS; /* from its end, since a handshake can take longer */
        note_link(s, now, p, j);
        if (j->err == 0)
            peers_record_leader(s, link_welcomed(j->link)->leader, link_welcomed(j->link)->leader_peer);
        break;
    case SENDER_ANNOUNCE:
        /* A refusal means nothing yet: this member may have missed changes of the members. */
        note_attempt(s, p, j);
        break;
    case SENDER_LOAD:
        p->loaded = j->err == 0;
        if (j->err == ERR_NOT_FOUND) /* truncated or compacted meanwhile: the core decides again */
            raft_unreachable(s->raft, now, j->hello.to);
        else if (j->err != 0)
            shared_fail(s, j->err, "the log cannot be read");
        break;
    case SENDER_CHUNK:
        snapshot_sent(s, now, now - j->began, p, &j->chunk, j->bytes, j->err);
        if (j->dump_err == 0) {
            note_sent(s, now, p, j);
        } else if (j->dump_err != ERR_NO_RESOURCES && s->snapshot.dump.ready &&
                   dump_id_equal(&s->snapshot.dump.id, &j->chunk.dump)) {
            log_warn("the snapshot file cannot be read and will be written again: error=\"%s\"", err_text(j->err));
            s->snapshot.dump.ready = false;
        }
        break;
    case SENDER_FORWARD:
        p->forwarding = j->outbox.size > 0;
        note_sent(s, now, p, j);
        break;
    case SENDER_SURVEY:
        if (j->type == FRAME_SURVEY && j->err != 0) /* the survey need not wait for this member */
            surveys_miss(s, j->c.which, j->survey);
        note_sent(s, now, p, j);
        break;
    case SENDER_PIECE:
    case SENDER_SEND:
    case SENDER_REST:
        note_sent(s, now, p, j);
        break;
    }
    if (!p->loaded)
        tail_return(j->entries, &j->count);
}

const struct task_ops sender_ops = {
    .name = "sender",
    .job_size = sizeof(struct sender_job),
    .init = sender_init,
    .clear = sender_clear,
    .due = sender_due,
    .take = sender_take,
    .work = sender_work,
    .work_now = sender_work_now,
    .done = sender_done,
    .interrupt = sender_interrupt,
};
