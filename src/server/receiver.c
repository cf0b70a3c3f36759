/* receiver.c -- the threads that serve connections from other members: handshake, read, decode,
 * deliver.
 *
 * Idle receivers take turns at the accept queue (net/accept_queue.h). So a connection takes a
 * thread only after its peer has sent its hello, and only NODE_NON_MEMBERS threads serve
 * non-members at a time. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "net/accept_queue.h"
#include "net/link.h"
#include "net/socket.h"
#include "server/incoming.h"
#include "server/join/peer_http.h"
#include "server/node.h"
#include "server/state/deliver.h"

/* A link without a frame for so long is closed; its sender opens it again when needed. */
#define IDLE_MS               60000
#define NON_MEMBER_IDLE_MS    5000 /* the same for non-members: their links hold threads, too */
#define OUT_OF_DESCRIPTORS_MS 50
/* between two log lines: a server without the secret tries again and again */
#define UNAUTHENTICATED_LOG_MS 10000

/* The next receiver behind `other` (NULL: the first), except r, that serves this peer; or NULL. */
static struct receiver *next_serving(const struct receiver *r, raft_id peer, struct receiver *other)
{
    struct receiver *all = r->node->receivers;

    for (other = other == NULL ? all : other + 1; other < all + r->node->receiver_count; other++)
        if (other != r && other->peer == peer)
            return other;
    return NULL;
}

/* Whether the member speaks on another link at this moment, from another address than the hello
 * has. A process that ended closes its link or falls silent. So two processes run as this member,
 * of which one has a copy of the other's DATADIR. */
static bool is_duplicate(struct receiver *r, const struct shared *s, const struct hello *hello, struct refusal *refusal)
{
    raft_time now = clock_now_ms();

    for (struct receiver *other = NULL; (other = next_serving(r, hello->from, other)) != NULL;) {
        if (hello->peer[0] == '\0' || hello->cluster != s->self.cluster || strcmp(other->address, hello->peer) == 0 ||
            atomic_load(&other->heard_at) + r->node->options.election_ms < now)
            continue;
        if (!other->duplicate_logged)
            log_error("two processes run as one member, a copied DATADIR perhaps, and the second is refused: member=%s "
                      "first=%s second=%s",
                      hello->name, other->address, hello->peer);
        other->duplicate_logged = true;
        *refusal = (struct refusal){.reason = REFUSAL_DUPLICATE};
        snprintf(refusal->text, sizeof refusal->text, "member %s speaks from %.100s at this moment", hello->name,
                 other->address);
        return true;
    }
    return false;
}

/* Whether r may serve a non-member: whether fewer than NODE_NON_MEMBERS threads do so. */
static bool admit_non_member(struct receiver *r, const struct shared *s)
{
    unsigned non_members = 0;

    (void)s; /* the lock is held */
    for (unsigned i = 0; i < r->node->receiver_count; i++)
        non_members += r->node->receivers[i].non_member;
    r->non_member = non_members < NODE_NON_MEMBERS;
    return r->non_member;
}

/* Answers a hello. 0: *idle_ms is how long the link may be idle. ERR_REFUSED: the refusal was
 * sent. */
static int greet(struct receiver *r, const struct hello *hello, int timeout_ms, int *idle_ms)
{
    struct shared *s = node_lock(r->node);
    struct welcome welcome;
    struct refusal refusal;
    bool known = membership_find(&s->membership, hello->from) != NULL;
    /* A peer with the secret is trusted. A member that has just joined has no configuration yet and
     * trusts all. */
    bool trusted = known || s->self.secret.count > 0 || s->membership.latest.count == 0;
    int err = is_duplicate(r, s, hello, &refusal) ? ERR_REFUSED : deliver_hello(s, hello, &welcome, &refusal);

    if (err == 0 && !trusted && !admit_non_member(r, s)) {
        refusal = (struct refusal){.reason = REFUSAL_NOT_READY, .text = "busy with other servers that are not members"};
        err = ERR_REFUSED;
    }
    if (err == 0) {
        /* A member that connects again has lost its old connection, even if this server has not
 * noticed. The receiver of that one ends. */
        for (struct receiver *other = NULL; (other = next_serving(r, hello->from, other)) != NULL;)
            if (other->link != NULL)
                link_interrupt(other->link);
        r->peer = hello->from;
        r->duplicate_logged = false;
        atomic_store(&r->heard_at, 0);
        memcpy(r->address, hello->peer, sizeof r->address);
        *idle_ms = known ? IDLE_MS : NON_MEMBER_IDLE_MS;
    }
    node_unlock(r->node, &s);
    if (err == 0)
        return link_welcome(r->link, &welcome, timeout_ms);
    log_debug("peer refused: peer=%llu name=%s address=%s reason=\"%s\"", (unsigned long long)hello->from, hello->name,
              hello->peer, refusal.text);
    link_refuse(r->link, &refusal, timeout_ms);
    return err;
}

static int receive_message(struct receiver *r, const struct hello *hello, struct view payload, struct incoming *in,
                           int timeout_ms)
{
    struct refusal refusal;
    struct shared *s = NULL;
    int err = message_decode(payload, in);

    if (err != 0)
        return err;
    s = node_lock(r->node);
    err = deliver_message(s, clock_now_ms(), hello, in, &refusal);
    node_unlock(r->node, &s);
    incoming_clear(in);
    if (err == ERR_REFUSED)
        link_refuse(r->link, &refusal, timeout_ms);
    return err;
}

static int receive_chunk(struct receiver *r, const struct hello *hello, struct view payload)
{
    struct shared *s = NULL;
    struct chunk chunk;
    int err = chunk_decode(payload, &chunk);

    if (err != 0)
        return err;
    s = node_lock(r->node);
    err = snapshot_came(s, clock_now_ms(), hello, &chunk);
    node_unlock(r->node, &s);
    if (err != SNAPSHOT_WRITE)
        return err;
    err = incoming_write(datadir_path(r->node->options.datadir, DATADIR_INCOMING), &chunk);
    s = node_lock(r->node);
    snapshot_wrote(s, &chunk, err);
    node_unlock(r->node, &s);
    return 0;
}

/* A short frame that concerns only what the lock guards. */
static int receive_report(struct receiver *r, const struct hello *hello, enum frame_type type, struct view payload)
{
    struct shared *s = node_lock(r->node);
    struct chunk_taken answer;
    struct hash_report report;
    struct hash_mismatch mismatch;
    struct about about;
    int err = 0;

    if (type == FRAME_CHUNK_TAKEN) {
        err = chunk_taken_decode(payload, &answer);
        err = err == 0 ? snapshot_answered(s, clock_now_ms(), hello, &answer) : err;
    } else if (type == FRAME_HASH) {
        err = hash_report_decode(payload, &report);
        err = err == 0 ? integrity_reported(s, hello, &report) : err;
    } else if (type == FRAME_HASH_MISMATCH) {
        err = hash_mismatch_decode(payload, &mismatch);
        err = err == 0 ? integrity_mismatched(s, hello, &mismatch) : err;
    } else {
        err = about_decode(payload, &about);
        if (err == 0)
            peer_note_about(s, hello->from, &about);
    }
    node_unlock(r->node, &s);
    return err;
}

static int receive_one(struct receiver *r, const struct hello *hello, struct incoming *in, int timeout_ms, int idle_ms)
{
    enum frame_type type = FRAME_MESSAGE;
    struct view payload = {NULL, 0};
    int err = link_receive(r->link, idle_ms, &type, &payload);

    if (err != 0)
        return err;
    atomic_store(&r->heard_at, clock_now_ms());
    FAILPOINT("message-received");
    switch (type) {
    case FRAME_MESSAGE:
        return receive_message(r, hello, payload, in, timeout_ms);
    case FRAME_CHUNK:
        return receive_chunk(r, hello, payload);
    case FRAME_CHUNK_TAKEN:
    case FRAME_HASH:
    case FRAME_HASH_MISMATCH:
    case FRAME_ABOUT:
        return receive_report(r, hello, type, payload);
    case FRAME_HELLO:
    case FRAME_WELCOME:
    case FRAME_REFUSED:
    case FRAME_CHALLENGE:
    case FRAME_UNAUTHENTICATED:
        break;
    }
    return ERR_MALFORMED;
}

/* The peer closed the connection: most likely its process has ended. */
static void report_loss(struct receiver *r, raft_id peer)
{
    struct shared *s = node_lock(r->node);

    if (!s->lifecycle.stopping && next_serving(r, peer, NULL) == NULL) /* no newer connection */
        raft_link_lost(s->raft, clock_now_ms(), peer);
    node_unlock(r->node, &s);
}

/* Clients that speak HTTP here are joining servers, or clients that have the wrong port. */
static bool admit_http(struct receiver *r)
{
    struct shared *s = node_lock(r->node);
    bool admitted = admit_non_member(r, s);

    node_unlock(r->node, &s);
    return admitted;
}

static void log_unauthenticated(struct node *n, const char *from)
{
    struct shared *s = node_lock(n);
    raft_time now = clock_now_ms();
    bool tells = now >= n->unauthenticated_logged_at;

    s->counters.peers_refused++;
    if (tells)
        n->unauthenticated_logged_at = now + UNAUTHENTICATED_LOG_MS;
    node_unlock(n, &s);
    if (tells)
        log_warn("refused a server that does not have the same secret (-secret): from=%s", from);
}

static void serve(struct receiver *r, const struct pending_connection *c)
{
    const struct node_options *o = &r->node->options;
    int timeout_ms = (int)o->election_ms;
    struct hello hello;
    struct incoming *in = NULL;
    char from[ADDRESS_MAX];
    int idle_ms = 0, err = 0;

    if (c->speaks_http) {
        if (admit_http(r))
            peer_http_serve(r->node, c->fd, link_wait(r->link, timeout_ms));
        else
            socket_close(c->fd);
        return;
    }
    socket_peer(c->fd, from);
    err = link_accept(r->link, c->fd, c->challenged ? &c->nonces : NULL, timeout_ms, &hello);
    if (err == ERR_PERMISSION)
        log_unauthenticated(r->node, from);
    if (err == 0)
        err = greet(r, &hello, timeout_ms, &idle_ms);
    if (err != 0)
        return;
    in = incoming_new();
    while (err == 0)
        err = receive_one(r, &hello, in, timeout_ms, idle_ms);
    if (err == ERR_CLOSED)
        report_loss(r, hello.from);
    if (err != ERR_CLOSED && err != ERR_TIMEOUT && err != ERR_REFUSED)
        log_warn("peer connection dropped: peer=%llu error=\"%s\"", (unsigned long long)hello.from, err_text(err));
    incoming_free(in);
}

/* Registers the link (or with NULL removes it), so that other threads can interrupt it. False: the
 * server is stopping. */
static bool set_link(struct receiver *r, struct link *link)
{
    struct shared *s = node_lock(r->node);
    bool stopping = s->lifecycle.stopping;

    r->peer = 0;
    r->non_member = false;
    r->link = link;
    if (link != NULL)
        link_set_secret(link, &s->self.secret);
    node_unlock(r->node, &s);
    return !stopping;
}

void *receiver_run(void *arg)
{
    struct receiver *r = arg;
    /* The thread keeps its link, so that no connection needs more descriptors when they are
     * short. */
    struct link *link = link_new();
    struct pending_connection connection;

    for (;;) {
        int err;

        pthread_mutex_lock(&r->node->accept_mutex);
        err = accept_queue_next(r->node->accept_queue, &connection);
        pthread_mutex_unlock(&r->node->accept_mutex);
        if (err == ERR_CLOSED)
            break;
        /* Without descriptors the listener does not report a stop. */
        if (err == ERR_NO_RESOURCES) {
            nanosleep(&(struct timespec){.tv_nsec = OUT_OF_DESCRIPTORS_MS * 1000000L}, NULL);
            if (!set_link(r, NULL))
                break;
        }
        if (err != 0)
            continue;
        if (set_link(r, link))
            serve(r, &connection);
        else
            socket_close(connection.fd);
        set_link(r, NULL);
        link_reset(link);
    }
    link_free(link);
    return NULL;
}
