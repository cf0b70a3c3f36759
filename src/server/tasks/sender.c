/* sender.c -- the task that sends one peer what the core has for it. There is one for each peer
 * slot.
 *
 * One `work` does one I/O: it sends a frame (and connects first where needed), or reads entries
 * that left memory from the log. These are sent in the next round, after the core has confirmed
 * under the lock that they are still wanted. While this member leads a term its log only grows, so
 * entries read without the lock are right if it still leads that term. */
#include <stdlib.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "net/link.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/dump_file.h"
#include "store/log_store.h"
#include "wire/message.h"

#define SEND_BYTES_MAX     (256u << 10)
#define SEND_NOW_BYTES_MAX (32u << 10) /* more is left to the sender's own thread */
#define SEND_BYTES_PER_MS  1024u       /* more time for large messages; a slower link is given up */
/* After entries were sent, the sender looks again by itself after so long. They will soon be
 * committed, and the new commit index must follow them unless other entries carry it; so no commit
 * has to wake the sender to shorten its sleep. */
#define LOOK_MS  2
#define GREET_MS 500 /* between two hellos of a member that moved, until all know its address */

enum sender_step {
    SENDER_CLOSE,
    SENDER_LOAD,
    SENDER_SEND,
    SENDER_REST, /* the rest of a message that the socket did not take at once */
    SENDER_DROP,
    SENDER_GREET,
    SENDER_CHUNK, /* of a snapshot, when no message is due */
    SENDER_FRAME, /* the answer to a chunk, or a frame about state hashes */
    SENDER_FORGET /* closes the snapshot file: the peer has all of it */
};

struct sender_job {
    unsigned slot; /* of shared.peers */
    struct log_store *log;
    struct link *link;
    int timeout_ms;
    enum sender_step step;
    struct address address;
    struct hello hello;
    struct about about;
    struct refusal refusal;
    struct raft_message message;
    struct bytes head;  /* the message's fixed part, encoded */
    struct bytes frame; /* of SENDER_FRAME, encoded */
    enum frame_type frame_type;
    struct entry *entries[RAFT_APPEND_MAX];
    raft_index first;   /* of entries[0] */
    raft_index load_to; /* the last entry that may be read from disk */
    raft_term term;     /* in which the entries were requested */
    unsigned count;
    uint64_t bytes; /* of the entries in the message */
    struct dump_file *dump;
    struct dump_id dump_open; /* the snapshot in the open file */
    struct chunk chunk;
    uint8_t *piece; /* the chunk's bytes, CHUNK_BYTES_MAX at most */
    size_t piece_size;
    raft_time began;
    int dump_err; /* of the snapshot file, for which the peer is not to blame */
    int err;
};

static void *sender_job_new(const struct task_context *c)
{
    struct sender_job *j = xcalloc(1, sizeof *j);

    j->slot = c->which;
    j->log = c->log;
    j->link = link_new();
    j->timeout_ms = (int)c->election_ms;
    j->dump = dump_file_new(c->dump_path);
    bytes_init(&j->head, 4096);
    bytes_init(&j->frame, 4096);
    return j;
}

static void sender_job_free(void *job)
{
    struct sender_job *j = job;

    tail_return(j->entries, &j->count);
    link_free(j->link);
    bytes_clear(&j->head);
    bytes_clear(&j->frame);
    dump_file_free(j->dump);
    free(j->piece);
    free(j);
}

static void sender_interrupt(void *job)
{
    const struct sender_job *j = job;

    link_interrupt(j->link);
}

/* Whether p must learn this member's new address. */
static bool is_greeted(const struct peer *p)
{
    return !p->non_member || p->leads;
}

/* A member that was removed during its candidacy would go on asking for votes until its process
 * ends. */
static bool is_removed_candidate(const struct shared *s)
{
    struct raft_status status;

    if (!s->lifecycle.removed)
        return false;
    status = raft_status(s->raft);
    return status.role == RAFT_PRECANDIDATE || status.role == RAFT_CANDIDATE;
}

static raft_time sender_due(const struct shared *s, unsigned which)
{
    const struct peer *p = &s->peers[which];
    raft_time due = RAFT_NEVER;

    if (p->stale_link)
        return 0;
    if (p->id == 0 || s->lifecycle.stopping || s->lifecycle.phase == PHASE_JOINING || s->lifecycle.failure != 0 ||
        is_removed_candidate(s))
        return RAFT_NEVER;
    if (p->loaded)
        return 0;
    due = raft_send_due(s->raft, p->id);
    if (p->look_at != 0 && p->look_at < due)
        due = p->look_at;
    if (due > 0 && snapshot_due(s, p) < due)
        due = snapshot_due(s, p);
    if (due > 0 && integrity_due(s, p) < due)
        due = integrity_due(s, p);
    return p->greet_at < due && is_greeted(p) && peers_must_greet(s) ? p->greet_at : due;
}

static void sender_address(struct shared *s, const struct peer *p, struct sender_job *j)
{
    CHECK(address_parse(p->address, &j->address) == 0);
    deliver_our_hello(s, p->id, &j->hello);
    j->about = s->self.about;
    link_set_secret(j->link, &s->self.secret);
}

/* Only durable entries are read from disk. Behind them the disk may have entries that were
 * replaced: without space they stay until their successors, which are in the tail, can be
 * written. */
static void note_end_of_load(const struct shared *s, struct sender_job *j)
{
    const struct raft_message *m = &j->message;

    j->load_to = m->append.prev.index + m->append.count;
    if (j->load_to > raft_durable_index(s->raft))
        j->load_to = raft_durable_index(s->raft);
    CHECK(j->load_to > m->append.prev.index);
}

/* Takes the entries of an append from the tail, or from what the last round read from disk. False:
 * they must be read first. Entries read for an earlier term are dropped: they may have been
 * replaced, even if this member leads again. */
static bool sender_gather(struct shared *s, struct sender_job *j)
{
    struct raft_message *m = &j->message;
    raft_index first = m->append.prev.index + 1;

    j->bytes = 0;
    if (j->count > 0 && (m->type != RAFT_APPEND || m->append.count == 0 || j->first != first || j->term != m->term))
        tail_return(j->entries, &j->count);
    if (m->type != RAFT_APPEND || m->append.count == 0)
        return true;
    if (j->count == 0) {
        j->first = first;
        j->term = m->term;
        j->count = tail_borrow(&s->tail, first, m->append.count, SEND_BYTES_MAX, j->entries, &j->bytes);
    }
    if (j->count == 0) {
        note_end_of_load(s, j);
        return false;
    }
    j->bytes = 0;
    if (j->count < m->append.count)
        m->append.count = j->count;
    for (unsigned i = 0; i < m->append.count; i++)
        j->bytes += j->entries[i]->size;
    return true;
}

/* The next step sends a frame of this type, to be encoded into the result. */
static struct bytes *sender_frame(struct sender_job *j, enum frame_type type)
{
    j->step = SENDER_FRAME;
    j->frame_type = type;
    bytes_reset(&j->frame);
    return &j->frame;
}

/* The next step of a snapshot transfer, for when no message is due. */
static bool sender_take_transfer(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    j->began = now;
    if (p->answer.owed) {
        p->answer.owed = false; /* if it is lost, the leader asks again */
        chunk_taken_encode(
            &(struct chunk_taken){.from = s->self.id, .to = p->id, .dump = p->answer.id, .offset = p->answer.offset},
            sender_frame(j, FRAME_CHUNK_TAKEN));
    } else if (p->out.open && !p->out.wanted) {
        p->out.open = false;
        j->step = SENDER_FORGET;
        return true;
    } else if (snapshot_next(s, now, p, &j->chunk, &j->piece_size)) {
        p->out.open = true;
        j->step = SENDER_CHUNK;
    } else {
        return false;
    }
    sender_address(s, p, j);
    return true;
}

/* Hash reports are rare and short, so entries may wait for them. */
static bool sender_take_hash(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    struct hash_report report;
    struct hash_mismatch mismatch;

    switch (integrity_next(s, now, p, &report, &mismatch)) {
    case INTEGRITY_NOTHING:
        return false;
    case INTEGRITY_REPORT:
        hash_report_encode(&report, sender_frame(j, FRAME_HASH));
        break;
    case INTEGRITY_MISMATCH:
        hash_mismatch_encode(&mismatch, sender_frame(j, FRAME_HASH_MISMATCH));
        break;
    }
    sender_address(s, p, j);
    return true;
}

static void sender_take(struct shared *s, raft_time now, void *job)
{
    struct sender_job *j = job;
    struct peer *p = &s->peers[j->slot];

    if (p->stale_link) {
        p->stale_link = false;
        p->loaded = false;
        j->step = SENDER_CLOSE;
        return;
    }
    /* A non-member gets a hello too if it leads: its configuration may be one that this member
     * lacks. */
    if (p->greet_at <= now && is_greeted(p) && !p->loaded && peers_must_greet(s)) {
        p->greet_at = now + GREET_MS;
        j->step = SENDER_GREET;
        sender_address(s, p, j);
        return;
    }
    p->look_at = 0;
    if (!p->loaded && integrity_due(s, p) <= now && sender_take_hash(s, now, p, j))
        return;
    snapshot_look(s, now, p);
    if (!p->loaded && raft_send_due(s->raft, p->id) > now && sender_take_transfer(s, now, p, j))
        return;
    raft_next_message(s->raft, now, p->id, &j->message);
    if (!sender_gather(s, j)) {
        j->step = SENDER_LOAD;
        return;
    }
    p->loaded = false;
    if (!raft_sending(s->raft, now, &j->message, (uint32_t)j->bytes)) {
        j->step = SENDER_DROP;
        return;
    }
    j->step = SENDER_SEND;
    if (j->message.type == RAFT_APPEND && j->message.append.count > 0)
        p->look_at = now + LOOK_MS;
    sender_address(s, p, j);
}

static int sender_begin_message(struct sender_job *j)
{
    struct iovec parts[LINK_PARTS_MAX];
    int count = 0;

    bytes_reset(&j->head);
    message_encode(&j->message, &j->head);
    parts[count++] = (struct iovec){j->head.data, j->head.size};
    if (j->message.type == RAFT_APPEND)
        for (unsigned i = 0; i < j->message.append.count; i++)
            parts[count++] = (struct iovec){j->entries[i]->bytes, j->entries[i]->size};
    return link_send_now(j->link, FRAME_MESSAGE, parts, count, &j->refusal);
}

static int sender_end_message(struct sender_job *j)
{
    return link_send_rest(j->link, j->timeout_ms + (int)(j->bytes / SEND_BYTES_PER_MS), &j->refusal);
}

static int sender_transmit_chunk(struct sender_job *j)
{
    struct iovec parts[2];

    bytes_reset(&j->head);
    chunk_encode(&j->chunk, &j->head);
    parts[0] = (struct iovec){j->head.data, j->head.size};
    parts[1] = (struct iovec){j->piece, j->piece_size};
    return link_send(j->link, FRAME_CHUNK, parts, j->piece_size > 0 ? 2 : 1,
                     j->timeout_ms + (int)(j->piece_size / SEND_BYTES_PER_MS), &j->refusal);
}

static int sender_transmit_bytes(struct sender_job *j, enum frame_type type, const struct bytes *frame)
{
    struct iovec part = {frame->data, frame->size};

    return link_send(j->link, type, &part, 1, j->timeout_ms, &j->refusal);
}

static int sender_transmit(struct sender_job *j)
{
    FAILPOINT("message-ready");
    if (j->step == SENDER_CHUNK)
        return sender_transmit_chunk(j);
    if (j->step != SENDER_FRAME) {
        int err = sender_begin_message(j);

        return err == LINK_UNSENT ? sender_end_message(j) : err;
    }
    /* A peer of an older version would treat a frame about hashes as an error. */
    if (j->frame_type != FRAME_CHUNK_TAKEN && link_welcomed(j->link)->version < PROTOCOL_VERSION_HASHES)
        return 0;
    return sender_transmit_bytes(j, j->frame_type, &j->frame);
}

/* Reads the chunk's bytes from the snapshot that it belongs to. ERR_NOT_FOUND: the file is another
 * snapshot's by now. */
static int sender_read_chunk(struct sender_job *j)
{
    int err = 0;

    if (!dump_file_is_open(j->dump) || !dump_id_equal(&j->dump_open, &j->chunk.dump)) {
        err = dump_file_open(j->dump, &j->dump_open);
        if (err == 0 && !dump_id_equal(&j->dump_open, &j->chunk.dump))
            err = ERR_NOT_FOUND;
    }
    if (err != 0 || j->piece_size == 0)
        return err;
    if (j->piece == NULL)
        j->piece = xmalloc(CHUNK_BYTES_MAX);
    return dump_file_read(j->dump, j->chunk.offset, j->piece, j->piece_size);
}

static int sender_open(struct sender_job *j)
{
    int err = link_open(j->link, &j->address, &j->hello, j->timeout_ms, &j->refusal);

    if (err != 0 || link_welcomed(j->link)->version < PROTOCOL_VERSION_ABOUT)
        return err;
    bytes_reset(&j->head);
    about_encode(&j->about, &j->head);
    return sender_transmit_bytes(j, FRAME_ABOUT, &j->head);
}

/* The peer closes a link that was idle for long, and so does its restart: then a new one is opened
 * at once. The message may arrive twice, which the core expects. */
static void sender_send(struct sender_job *j)
{
    j->err = link_is_open(j->link) ? sender_transmit(j) : ERR_CLOSED;
    if (j->err != ERR_CLOSED)
        return;
    j->err = sender_open(j);
    if (j->err == 0)
        j->err = sender_transmit(j);
}

/* Sends a message of moderate size on a link that is open, which is most of what a sender does. */
static bool sender_work_now(void *job)
{
    struct sender_job *j = job;

    if (j->step != SENDER_SEND || j->bytes > SEND_NOW_BYTES_MAX || !link_is_open(j->link))
        return false;
    FAILPOINT("message-ready");
    j->err = sender_begin_message(j);
    if (j->err == LINK_UNSENT)
        j->step = SENDER_REST;
    return j->err != LINK_UNSENT && j->err != ERR_CLOSED;
}

static void sender_work(void *job)
{
    struct sender_job *j = job;

    j->err = 0;
    j->dump_err = 0;
    switch (j->step) {
    case SENDER_CLOSE:
        tail_return(j->entries, &j->count);
        link_close(j->link);
        break;
    case SENDER_LOAD:
        j->err = log_store_read(j->log, j->message.append.prev.index + 1, j->load_to, SEND_BYTES_MAX, RAFT_APPEND_MAX,
                                j->entries, &j->count);
        break;
    case SENDER_SEND:
    case SENDER_FRAME:
        sender_send(j);
        break;
    case SENDER_REST:
        j->err = sender_end_message(j);
        if (j->err == ERR_CLOSED)
            sender_send(j);
        break;
    case SENDER_DROP:
        break;
    case SENDER_GREET:
        link_close(j->link); /* only the hello that begins a link has our address */
        j->err = sender_open(j);
        break;
    case SENDER_CHUNK:
        j->dump_err = sender_read_chunk(j);
        if (j->dump_err == 0)
            sender_send(j);
        break;
    case SENDER_FORGET:
        dump_file_close(j->dump);
        free(j->piece);
        j->piece = NULL;
        break;
    }
}

static void sender_refused(struct shared *s, raft_time now, struct peer *p, raft_id to, const struct refusal *r)
{
    if (p->refused != r->reason)
        p->refused_since = now;
    deliver_refusal(s, to, r, p->refused, now - p->refused_since);
    p->refused = r->reason;
}

static void sender_sent(struct shared *s, raft_time now, struct peer *p, const struct sender_job *j)
{
    const raft_id to = j->hello.to;

    if (j->err == 0) {
        s->counters.messages_sent++;
        if (!p->connected)
            log_info("peer reached: peer=%llu address=%s", (unsigned long long)to, p->address);
        p->connected = true;
        p->refused = 0;
        return;
    }
    if (j->err == ERR_REFUSED)
        sender_refused(s, now, p, to, &j->refusal);
    else if (p->connected)
        log_warn("peer lost: peer=%llu address=%s error=\"%s\"", (unsigned long long)to, p->address, err_text(j->err));
    p->connected = false;
    peer_note_miss(s, p);
    raft_unreachable(s->raft, now, to);
}

/* A snapshot file that cannot be read, or is another one than expected, is written again
 * (snapshotter.c). */
static void sender_sent_chunk(struct shared *s, raft_time now, struct peer *p, struct sender_job *j)
{
    snapshot_sent(s, now, now - j->began, p, &j->chunk, j->piece_size, j->dump_err != 0 ? j->dump_err : j->err);
    if (j->dump_err == 0) {
        sender_sent(s, now, p, j);
        return;
    }
    if (s->snapshot.dump.ready && dump_id_equal(&s->snapshot.dump.id, &j->chunk.dump)) {
        log_warn("the snapshot file cannot be read and will be written again: error=\"%s\"", err_text(j->dump_err));
        s->snapshot.dump.ready = false;
    }
}

static void sender_greeted(struct shared *s, raft_time now, struct peer *p, const struct sender_job *j)
{
    p->connected = j->err == 0;
    if (j->err == 0)
        peers_note_leader(s, link_welcomed(j->link)->leader, link_welcomed(j->link)->leader_peer);
    else
        peer_note_miss(s, p);
    if (j->err == ERR_REFUSED)
        sender_refused(s, now, p, j->hello.to, &j->refusal);
    else
        p->refused = 0;
}

static void sender_done(struct shared *s, raft_time now, void *job)
{
    struct sender_job *j = job;
    struct peer *p = &s->peers[j->slot];

    switch (j->step) {
    case SENDER_CLOSE:
        p->connected = false;
        p->refused = 0; /* that was by the peer that had this slot before */
        break;
    case SENDER_LOAD:
        if (j->err == 0)
            p->loaded = true;
        else if (j->err == ERR_NOT_FOUND)
            /* truncated or compacted meanwhile: the core decides again */
            raft_unreachable(s->raft, now, j->message.to);
        else
            shared_fail(s, j->err, "the log cannot be read");
        break;
    case SENDER_SEND:
    case SENDER_REST:
    case SENDER_FRAME:
        tail_return(j->entries, &j->count);
        sender_sent(s, now, p, j);
        break;
    case SENDER_DROP:
        tail_return(j->entries, &j->count);
        break;
    case SENDER_GREET:
        sender_greeted(s, now, p, j);
        break;
    case SENDER_CHUNK:
        sender_sent_chunk(s, now, p, j);
        break;
    case SENDER_FORGET:
        break;
    }
}

const struct task_ops sender_ops = {
    .name = "sender",
    .job_new = sender_job_new,
    .job_free = sender_job_free,
    .due = sender_due,
    .take = sender_take,
    .work = sender_work,
    .work_now = sender_work_now,
    .done = sender_done,
    .interrupt = sender_interrupt,
};
