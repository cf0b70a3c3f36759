/* receiver.c -- the threads that serve connections from other members: handshake, read, decode,
 * deliver.
 *
 * Idle receivers take turns at the accept queue (net/accept_queue.h). So a connection takes a
 * thread only after its peer has sent its hello, and only NODE_NON_MEMBERS threads serve
 * non-members at a time. The last idle receiver starts another when it takes a connection. */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "base/thread.h"
#include "net/accept_queue.h"
#include "net/link.h"
#include "server/incoming.h"
#include "server/join/peer_http.h"
#include "server/limits.h"
#include "server/node.h"
#include "server/state/deliver.h"
#include "wire/entry_pieces.h"

/* The receiver of the peer's newest connection, or NULL. */
static struct receiver *find_serving(struct node *n, raft_id peer)
{
    for (unsigned i = 0; i < n->receiver_count; i++)
        if (n->receivers[i].peer == peer)
            return &n->receivers[i];
    return NULL;
}

/* Whether the member speaks on another link at this moment, from another address than the hello
 * has. A process that ended closes its link or falls silent. So two processes run as this member,
 * of which one has a copy of the other's DATADIR. */
static bool is_duplicate(struct receiver *old, const struct shared *s, const struct hello *h, struct refusal *refusal)
{
    if (old == NULL || h->peer[0] == '\0' || h->cluster != s->self.cluster)
        return false;
    if (strcmp(old->hello.peer, h->peer) == 0)
        return false; /* the same process connects again */
    if (atomic_load(&old->heard_at) + old->node->options.election_ms < clock_now_ms())
        return false; /* the other link has fallen silent */
    if (!old->duplicate_logged)
        log_error("two processes run as one member, a copied DATADIR perhaps, and the second is refused: member=%s "
                  "first=%s second=%s",
                  h->name, old->hello.peer, h->peer);
    old->duplicate_logged = true;
    *refusal = (struct refusal){.reason = REFUSAL_DUPLICATE};
    snprintf(refusal->text, sizeof refusal->text, "member %s is already connected from %.100s", h->name,
             old->hello.peer);
    return true;
}

/* Whether r may serve a non-member: whether fewer than NODE_NON_MEMBERS threads do so. */
static bool admit_non_member(struct receiver *r, const struct shared * /* the lock is held */)
{
    unsigned non_members = 0;

    for (unsigned i = 0; i < r->node->receiver_count; i++)
        non_members += r->node->receivers[i].non_member;
    r->non_member = non_members < NODE_NON_MEMBERS;
    return r->non_member;
}

static void refuse_other_cluster(struct receiver *r, const struct refusal *refusal, int timeout_ms)
{
    /* A shared client address would not identify the caller. */
    const char *from = strcmp(r->hello.client, r->node->options.client) == 0 ? r->hello.peer : r->hello.client;
    struct foreign_call call = {.member = r->hello.to};
    struct shared *s = NULL;

    snprintf(call.from, sizeof call.from, "%s", from[0] != '\0' ? from : "-");
    link_refuse_cluster(r->link, refusal, timeout_ms, &call.expected);
    s = node_lock(r->node);
    split_brain_record_call(s, clock_now_ms(), &call);
    node_unlock(r->node, &s);
}

static void count_link(struct shared *s, raft_id from)
{
    struct peer *p = peer_slot(s, from);

    if (p != NULL)
        p->counters.links_accepted++;
}

/* Answers a hello. 0: *idle_ms is how long the link may be idle. ERR_REFUSED: the refusal was
 * sent. */
static enum err greet(struct receiver *r, int timeout_ms, int *idle_ms)
{
    const struct hello *hello = &r->hello;
    struct shared *s = node_lock(r->node);
    struct receiver *old = find_serving(r->node, hello->from);
    struct welcome welcome;
    struct refusal refusal;
    bool known = membership_find(&s->membership, hello->from) != NULL;
    /* An authenticated peer is trusted. A member that has just joined has no configuration yet and
     * trusts all. */
    bool trusted = known || shared_authenticates_peers(s) || s->membership.latest.count == 0;
    enum err err = is_duplicate(old, s, hello, &refusal) ? ERR_REFUSED : deliver_hello(s, hello, &welcome, &refusal);

    if (err == 0 && !trusted && !admit_non_member(r, s)) {
        refusal = (struct refusal){.reason = REFUSAL_NOT_READY, .text = "busy with other servers that are not members"};
        err = ERR_REFUSED;
    }
    /* A member that connects again has lost its old connection, even if this server has not
     * noticed. The receiver of that one ends. */
    if (err == 0 && old != NULL) {
        link_interrupt(old->link);
        old->peer = 0;
    }
    if (err == 0) {
        count_link(s, hello->from);
        r->peer = hello->from;
        r->duplicate_logged = false;
        atomic_store(&r->heard_at, 0);
        *idle_ms = known ? RECEIVER_IDLE_MS : RECEIVER_NON_MEMBER_IDLE_MS;
    }
    /* A hello for no particular member only tests the credentials, before an invitation. */
    const bool is_call = err != 0 && refusal.reason == REFUSAL_CLUSTER && hello->to != 0;
    /* Waiting for the caller's expectation occupies this thread. */
    const bool hears_call = is_call && admit_non_member(r, s);
    node_unlock(r->node, &s);
    if (err == 0)
        return link_welcome(r->link, &welcome, timeout_ms);
    log_limited(LOG_LEVEL_DEBUG, "refused peers", "peer refused: peer=%llu name=%s address=%s reason=\"%s\"",
                (unsigned long long)hello->from, hello->name, hello->peer, refusal.text);
    if (hears_call)
        refuse_other_cluster(r, &refusal, timeout_ms);
    else
        link_refuse(r->link, &refusal, timeout_ms);
    return err;
}

/* A short frame that concerns only what the lock guards. */
static enum err deliver_short_frame(struct shared *s, const struct hello *h, enum frame_type type, struct view payload)
{
    struct chunk_taken response;
    struct hash_report report;
    struct hash_mismatch mismatch;
    struct space_report space;
    struct about about;

    if (type == FRAME_CHUNK_TAKEN && chunk_taken_decode(payload, &response) == 0)
        return snapshot_handle_response(s, clock_now_ms(), h, &response);
    if (type == FRAME_HASH && hash_report_decode(payload, &report) == 0)
        return integrity_reported(s, h, &report);
    if (type == FRAME_HASH_MISMATCH && hash_mismatch_decode(payload, &mismatch) == 0)
        return integrity_mismatched(s, h, &mismatch);
    if (type == FRAME_SPACE && space_report_decode(payload, &space) == 0) {
        retention_reported(s, clock_now_ms(), h->from, &space);
        return 0;
    }
    if (type != FRAME_ABOUT)
        return ERR_MALFORMED;                 /* so are the frames of the handshake */
    if (about_decode(payload, &about) != 0) { /* 0.7.0 and 0.8.0 have the same protocol version */
        log_limited(LOG_LEVEL_ERROR, "peers of old releases",
                    "a peer runs a release before 0.9.0, so restart it with this version, or this member with its "
                    "previous release: name=%s",
                    h->name);
        return ERR_MALFORMED;
    }
    peer_record_about(s, h->from, &about);
    return 0;
}

static bool is_forwarded(enum frame_type type)
{
    return type == FRAME_FORWARD_PART || type == FRAME_FORWARD;
}

/* A leader answers forwarded requests even if this member's configuration lacks it: this member
 * may be new or behind, or the leader may have removed itself. */
static bool may_forward(const struct shared *s, const struct receiver *r)
{
    return r->peer_has_led || membership_find(&s->membership, r->hello.from) != NULL;
}

/* Requests that do not fit into the inbox time out. */
static enum err deliver_forwarded(struct shared *s, struct receiver *r, enum frame_type type)
{
    if (!may_forward(s, r) || r->forwarded.overflow)
        return ERR_MALFORMED;
    if (type == FRAME_FORWARD && frame_queue(&s->inbox, &r->forwarded)) {
        atomic_store(&r->node->inbox_filled, true);
        requests_wake_loop(s);
    }
    return 0;
}

static enum err deliver_survey(struct shared *s, struct receiver *r, enum frame_type type, struct view payload)
{
    const enum err err = surveys_receive(s, r->hello.from, type, payload);

    if (err == 0 && type == FRAME_SURVEY) {
        atomic_store(&r->node->is_surveyed, true);
        requests_wake_loop(s);
    }
    return err;
}

static unsigned contact_period_ms(const struct receiver *r)
{
    return (unsigned)r->node->options.election_ms / RECEIVER_CONTACTS_A_TIMEOUT;
}

static void report_contact(void *receiver)
{
    struct receiver *r = receiver;
    struct shared *s = node_lock(r->node);
    const raft_time now = clock_now_ms();

    atomic_store(&r->heard_at, now);
    deliver_contact(s, now, r->hello.from);
    node_unlock(r->node, &s);
}

/* The append of an entry that has come in pieces. */
struct decoding {
    struct bytes *pieces;
    struct view append;
    struct incoming *in;
    enum err err;
    sem_t ended;
};

static void *decode_pieces(void *decoding)
{
    struct decoding *d = decoding;

    d->err = entry_pieces_decode_append(d->pieces, d->append, d->in);
    sem_post(&d->ended);
    return NULL;
}

static bool ends_within(struct decoding *d, raft_time ms)
{
    const struct timespec until = clock_timespec((clock_now_ms() + ms) * 1000);

    return TEMP_FAILURE_RETRY(sem_clockwait(&d->ended, CLOCK_MONOTONIC, &until)) == 0;
}

/* To decode a long entry may take more than an election timeout, and the leader's heartbeats wait
 * behind it. So another thread decodes, and this one reports contact meanwhile. */
static enum err decode_long_append(struct receiver *r, struct view append, struct incoming *in)
{
    struct decoding d = {.pieces = &r->entry_pieces, .append = append, .in = in};
    pthread_t thread;

    sem_init(&d.ended, 0, 0);
    if (thread_start(&thread, "decoder", NODE_STACK_BYTES, decode_pieces, &d) == 0) {
        while (!ends_within(&d, contact_period_ms(r)))
            report_contact(r);
        pthread_join(thread, NULL);
    } else {
        (void)decode_pieces(&d);
    }
    sem_destroy(&d.ended);
    return d.err;
}

static void note_frame(struct shared *s, struct receiver *r, enum frame_type type, size_t size)
{
    peer_record_received(s, r->hello.from, size);
    if (deliver_is_bulk(type, size))
        deliver_contact(s, clock_now_ms(), r->hello.from);
    if (raft_leader(s->raft) == r->hello.from)
        r->peer_has_led = true;
}

/* Receives and delivers one frame. Large ones are decoded, and written, without the lock. */
static enum err receive_one(struct receiver *r, struct incoming *in, int timeout_ms, int idle_ms)
{
    enum frame_type type = FRAME_MESSAGE;
    struct view payload = {NULL, 0};
    struct refusal refusal;
    struct chunk chunk;
    struct shared *s;
    int err = link_receive(r->link, idle_ms, &type, &payload);

    if (err != 0)
        return err;
    atomic_store(&r->heard_at, clock_now_ms());
    FAILPOINT("message-received");
    if (type == FRAME_MESSAGE)
        err = message_decode(payload, in);
    else if (type == FRAME_ENTRY_PIECE)
        err = entry_pieces_add(&r->entry_pieces, payload);
    else if (type == FRAME_APPEND_OF_PIECES)
        err = decode_long_append(r, payload, in);
    else if (type == FRAME_CHUNK)
        err = chunk_decode(payload, &chunk);
    else if (is_forwarded(type))
        bytes_append(&r->forwarded, payload.data, payload.size);
    if (err == ERR_NOT_FOUND) /* the first pieces went with an earlier connection */
        return 0;
    if (err == ERR_CORRUPT) /* an entry's checksum, which was valid when the peer read its log */
        return ERR_IN_TRANSIT;
    if (err != 0)
        return err;
    /* The peer leads no more. */
    if (type == FRAME_MESSAGE && in->message.type == RAFT_APPEND_ENTRIES_RESPONSE)
        bytes_clear(&r->entry_pieces);
    s = node_lock(r->node);
    note_frame(s, r, type, payload.size);
    if (type == FRAME_MESSAGE || type == FRAME_APPEND_OF_PIECES)
        err = deliver_message(s, clock_now_ms(), &r->hello, in, &refusal);
    else if (type == FRAME_CHUNK)
        err = snapshot_receive_chunk(s, clock_now_ms(), &r->hello, &chunk);
    else if (is_forwarded(type))
        err = deliver_forwarded(s, r, type);
    else if (type == FRAME_SURVEY || type == FRAME_SURVEY_RESPONSE)
        err = deliver_survey(s, r, type, payload);
    else if (type != FRAME_ENTRY_PIECE)
        err = deliver_short_frame(s, &r->hello, type, payload);
    const enum dump_file_pace pace = incoming_pace(s);
    node_unlock(r->node, &s);
    incoming_clear(in);
    if (err == ERR_REFUSED)
        link_refuse(r->link, &refusal, timeout_ms);
    if (err != SNAPSHOT_WRITE)
        return err;
    err = incoming_write(datadir_path(r->node->datadir, DATADIR_INCOMING), &chunk, pace);
    s = node_lock(r->node);
    snapshot_wrote(s, &chunk, err);
    node_unlock(r->node, &s);
    return 0;
}

static void log_rejection(const struct pending_connection *c, const char *reason)
{
    log_limited(LOG_LEVEL_WARN, "rejected peer connections", "peer connection rejected: from=%s reason=\"%s\"",
                c->from.address, reason);
}

static enum err read_hello(struct receiver *r, const struct pending_connection *c, int timeout_ms)
{
    struct why why = {};

    if (c->tls == NULL)
        return link_accept(r->link, c->fd, c->challenged ? &c->nonces : NULL, timeout_ms, &r->hello);
    const enum err err = link_accept_tls(r->link, c->fd, c->tls, timeout_ms, &r->hello, &why);
    if (err == ERR_PERMISSION)
        log_rejection(c, why.text);
    return err;
}

/* Serves a connection without the lock, and returns why it has ended. */
static enum err serve(struct receiver *r, const struct pending_connection *c)
{
    const struct options *o = &r->node->options;
    int timeout_ms = (int)o->election_ms, idle_ms = 0;
    enum err err;
    struct incoming *in = NULL;

    if (c->speaks_http) {
        peer_http_serve(r->node, c, link_wait(r->link, timeout_ms));
        return 0;
    }
    err = read_hello(r, c, timeout_ms);
    if (err != 0)
        return err;
    if (greet(r, timeout_ms, &idle_ms) != 0)
        return ERR_REFUSED;
    in = incoming_new();
    bytes_init(&r->forwarded, FRAME_QUEUE_MAX);
    bytes_init(&r->entry_pieces, BYTES_NO_LIMIT);
    r->peer_has_led = false;
    link_report_progress(r->link, (struct link_progress){report_contact, r, contact_period_ms(r)});
    while (err == 0)
        err = receive_one(r, in, timeout_ms, idle_ms);
    if (err != ERR_CLOSED && err != ERR_TIMEOUT && err != ERR_REFUSED)
        log_limited(LOG_LEVEL_WARN, "dropped connections of peers", "peer connection dropped: peer=%llu error=\"%s\"",
                    (unsigned long long)r->hello.from, err_text(err));
    bytes_clear(&r->forwarded);
    bytes_clear(&r->entry_pieces);
    incoming_free(in);
    return err;
}

/* Registers the link while the connection is served, so that other threads can interrupt it. */
static void take_connection(struct receiver *r, struct link *link, const struct pending_connection *c)
{
    struct node *n = r->node;
    struct shared *s = node_lock(n);
    /* Clients that speak HTTP here are joining servers, or clients that have the wrong port. */
    bool admitted = !s->lifecycle.stopping && (!c->speaks_http || admit_non_member(r, s));
    enum err err = 0;

    r->link = link;
    n->receivers_busy++;
    link_set_secret(link, &s->self.secret);
    node_unlock(n, &s);
    if (admitted)
        err = serve(r, c);
    else
        accept_queue_close_connection(c);
    s = node_lock(n);
    /* The peer closed its newest connection: most likely its process has ended. */
    if (err == ERR_CLOSED && r->peer != 0 && !s->lifecycle.stopping) {
        raft_link_lost(s->raft, clock_now_ms(), r->peer);
        timeline_record_link_lost(s, clock_now_ms(), r->peer);
    }
    s->counters.peers_refused += err == ERR_PERMISSION;
    if (err == ERR_PERMISSION && !s->self.has_peer_tls && clock_now_ms() >= n->unauthenticated_logged_at) {
        log_warn("refused a server that does not have the same secret (-secret): from=%s", c->from.address);
        n->unauthenticated_logged_at = clock_now_ms() + RECEIVER_REFUSAL_LOG_MS;
    }
    r->peer = 0;
    r->non_member = false;
    r->link = NULL;
    n->receivers_busy--;
    node_unlock(n, &s);
    link_reset(link);
}

static void note_rejection(struct node *n, const struct pending_connection *c)
{
    struct shared *s = node_lock(n);

    s->counters.peers_refused++;
    node_unlock_unchanged(n, &s);
    log_rejection(c, c->rejection);
}

static void *receiver_run(void *arg)
{
    struct receiver *r = arg;
    struct pending_connection connection;
    enum err err = 0;

    /* Without descriptors the listener does not notice a stop. */
    while (err != ERR_CLOSED && !atomic_load(&r->node->stopping)) {
        pthread_mutex_lock(&r->node->accept_mutex);
        err = accept_queue_next(r->node->accept_queue, &connection);
        pthread_mutex_unlock(&r->node->accept_mutex);
        if (err == 0)
            take_connection(r, r->own_link, &connection);
        else if (err == ERR_PERMISSION)
            note_rejection(r->node, &connection);
        else if (err == ERR_NO_RESOURCES)
            nanosleep(&(struct timespec){.tv_nsec = RECEIVER_NO_FILES_PAUSE_MS * 1000000L}, NULL);
    }
    return NULL;
}

enum err receivers_keep_one_idle(struct node *n)
{
    struct receiver *r = NULL;
    enum err err = 0;

    if (n->receivers_busy < n->receiver_count || n->receiver_count == NODE_RECEIVERS)
        return 0;
    r = &n->receivers[n->receiver_count];
    err = thread_start(&r->thread, "receiver", NODE_STACK_BYTES, receiver_run, r);
    if (err == 0)
        n->receiver_count++;
    return err;
}
