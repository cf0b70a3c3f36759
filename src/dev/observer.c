#include "dev/observer.h"

#include <errno.h>
#include <error.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/thread.h"
#include "cmd/options/options.h"
#include "dev/limits.h"
#include "dev/network.h"
#include "dev/raft_json.h"
#include "net/dev_channel.h"
#include "wire/limits.h"
#include "wire/recording.h"

static const struct {
    const char *name;
    const char *process; /* its state after the action; NULL: the action concerns a link */
} actions[] = {
    [ACTION_REMOVE] = {"remove", "absent"},  [ACTION_START] = {"start", "running"},
    [ACTION_EXIT] = {"exit", "stopped"},     [ACTION_PAUSE] = {"pause", "paused"},
    [ACTION_RESUME] = {"resume", "running"}, [ACTION_CUT] = {"cut", NULL},
    [ACTION_RESTORE] = {"restore", NULL},
};

struct viewer {
    bool is_used;
    struct bytes backlog;
};

struct observed_member {
    enum action_type last_action; /* on its process; initially ACTION_REMOVE, which is 0 */
    struct raft *core;            /* NULL: its state is unknown */
};

struct observer {
    int reading_end, writing_end;
    uint16_t first_port;
    pthread_t thread;

    pthread_mutex_t lock; /* guards the remaining fields */
    struct network network;
    struct observed_member members[DEV_MEMBERS_MAX];
    raft_time election_ms;
    struct viewer viewers[LESSON_VIEWERS_MAX];
    unsigned viewer_count;
    struct bytes payload;
    struct recording_input decoded;
    uint64_t state[RAFT_STATE_MAX];
};

/* ---- updates ---- */

static json_t *name_of(unsigned member)
{
    return json_sprintf("%c", 'a' + member);
}

static json_t *scene_of(const struct observer *o)
{
    json_t *members = json_array(), *cuts = json_array();

    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++) {
        const struct observed_member *m = &o->members[i];

        if (m->last_action == ACTION_REMOVE)
            continue;
        json_array_append_new(members,
                              json_pack("{so ss so*}", "name", name_of(i), "process", actions[m->last_action].process,
                                        "state", m->core != NULL ? raft_json_state(m->core) : NULL));
        for (unsigned peer = i + 1; peer < DEV_MEMBERS_MAX; peer++)
            if (o->network.is_cut[i][peer])
                json_array_append_new(cuts, json_sprintf("%c %c", 'a' + i, 'a' + peer));
    }
    return json_pack("{so so sI si}", "members", members, "cuts", cuts, "latency",
                     (json_int_t)(o->election_ms / LESSON_LATENCY_PART), "port", o->first_port);
}

/* Sends the update to `count` viewers, and frees it. The members' timers use the same clock. */
static void send_update(struct viewer *viewers, unsigned count, json_t *update)
{
    json_object_set_new(update, "time", json_integer((json_int_t)clock_now_ms()));
    char *text = json_dumps(update, JSON_COMPACT);

    CHECK(text != NULL);
    for (unsigned i = 0; i < count; i++)
        if (viewers[i].is_used)
            bytes_printf(&viewers[i].backlog, "%s\n", text);
    free(text);
    json_decref(update);
}

static void publish(struct observer *o, unsigned member, json_t *update)
{
    json_object_set_new(update, "member", name_of(member));
    send_update(o->viewers, LESSON_VIEWERS_MAX, update);
}

/* ---- packets ---- */

static void forget_core(struct observed_member *m)
{
    raft_free(m->core);
    m->core = NULL;
}

static void set_cut(struct observer *o, struct action a)
{
    o->network.is_cut[a.member][a.peer] = a.type == ACTION_CUT;
    o->network.is_cut[a.peer][a.member] = a.type == ACTION_CUT;
}

static void take_action(struct observer *o, struct action a)
{
    if (actions[a.type].process != NULL)
        o->members[a.member].last_action = a.type;
    else
        set_cut(o, a);
    /* The last state of a process, which may have been the leader, is not that of the next one. */
    if (a.type == ACTION_START)
        forget_core(&o->members[a.member]);
    if (a.type == ACTION_REMOVE)
        for (unsigned peer = 0; peer < DEV_MEMBERS_MAX; peer++)
            set_cut(o, (struct action){ACTION_RESTORE, a.member, peer});
    publish(o, a.member,
            json_pack("{ss so so}", "verb", actions[a.type].name, "peer", name_of(a.peer), "scene", scene_of(o)));
}

static bool take_state(struct observer *o, unsigned member, const struct recording_head *head)
{
    struct observed_member *m = &o->members[member];

    forget_core(m);
    m->core = raft_new(1, 0, 2, 1); /* any values: the recorded state replaces them */
    if (m->core == NULL || !raft_load(m->core, o->state, head->numbers))
        return false;
    o->election_ms = raft_election(m->core).timeout_ms;
    publish(o, member, json_pack("{ss so}", "verb", "recover", "scene", scene_of(o)));
    return true;
}

/* False: the copy no longer has the member's state. */
static bool take_block(struct observer *o, unsigned member)
{
    struct raft *core = o->members[member].core;
    struct recording_reader reader;
    struct recording_head head;
    struct raft_event event;

    if (recording_open(&reader, bytes_view(&o->payload), &head, o->state) != 0)
        return false;
    if (head.numbers > 0)
        return take_state(o, member, &head);
    if (core == NULL)
        return true;
    if (recording_next(&reader, &o->decoded) != 0 || o->decoded.digest != raft_digest(core))
        return false;
    if (o->viewer_count == 0) {
        (void)raft_repeat(core, &o->decoded.input);
        while (raft_next_event(core, &event))
            continue;
        return true;
    }
    json_t *update = raft_json_apply(core, &o->decoded.input);

    json_object_set_new(update, "input", json_integer((json_int_t)head.first));
    publish(o, member, update);
    return true;
}

static void take_packet(struct observer *o, const struct dev_packet *p)
{
    struct action action;

    CHECK(p->member < DEV_MEMBERS_MAX);
    switch (p->type) {
    case DEV_PACKET_BLOCK:
        if (take_block(o, p->member))
            break;
        forget_core(&o->members[p->member]);
        publish(o, p->member, json_pack("{ss so}", "verb", "diverge", "scene", scene_of(o)));
        break;
    case DEV_PACKET_CONNECTION:
        network_add(&o->network,
                    (struct network_route){.from = p->member, .to = p->port - PEER_PORT_OFFSET - o->first_port},
                    p->fds);
        break;
    case DEV_PACKET_ACTION:
        CHECK(o->payload.size == sizeof action);
        memcpy(&action, o->payload.data, sizeof action);
        take_action(o, action);
        break;
    }
}

/* ---- the thread ---- */

/* False: the channel was shut down. */
static bool take_packets(struct observer *o)
{
    struct dev_packet packet;
    enum err err = 0;

    for (unsigned i = 0; i < DEV_REPORTS_AT_ONCE_MAX && err == 0; i++) {
        err = dev_channel_receive(o->reading_end, &packet, &o->payload);
        if (err == 0)
            take_packet(o, &packet);
    }
    return err != ERR_CLOSED;
}

static void *observe(void *observer)
{
    struct observer *o = observer;
    struct pollfd fds[1 + 2 * NETWORK_CONNECTIONS_MAX] = {{.fd = o->reading_end, .events = POLLIN}};

    pthread_mutex_lock(&o->lock);
    while (take_packets(o)) {
        const int timeout_ms = network_prepare_poll(&o->network, clock_now_ms(), fds + 1);
        const nfds_t count = 1 + 2 * o->network.count;

        pthread_mutex_unlock(&o->lock);
        (void)poll(fds, count, timeout_ms);
        pthread_mutex_lock(&o->lock);
        o->network.latency_ms = o->viewer_count > 0 ? o->election_ms / LESSON_LATENCY_PART : 0;
        network_advance(&o->network, clock_now_ms(), fds + 1);
    }
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

struct observer *observer_open(uint16_t first_port)
{
    struct observer *o = xcalloc(1, sizeof *o);
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        error(EXIT_FAILURE, errno, "cannot create a socket");
    o->reading_end = ends[0];
    o->writing_end = ends[1];
    o->first_port = first_port;
    bytes_init(&o->payload, RECORDING_BLOCK_MAX);
    pthread_mutex_init(&o->lock, NULL);
    if (thread_start(&o->thread, "observer", 0, observe, o) != 0)
        error(EXIT_FAILURE, 0, "no thread can be started: see ulimit -u");
    return o;
}

void observer_close(struct observer *o)
{
    (void)shutdown(o->writing_end, SHUT_WR);
    pthread_join(o->thread, NULL);
    close(o->reading_end);
    close(o->writing_end);
    network_clear(&o->network);
    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++)
        forget_core(&o->members[i]);
    bytes_clear(&o->payload);
    pthread_mutex_destroy(&o->lock);
    free(o);
}

int observer_channel(const struct observer *o)
{
    return o->writing_end;
}

void observer_announce(const struct observer *o, struct action action)
{
    if (dev_channel_send(o->writing_end, (struct dev_packet){.type = DEV_PACKET_ACTION},
                         view_of(&action, sizeof action)) != 0)
        error(EXIT_FAILURE, errno, "cannot write to a socket");
}

/* ---- viewers ---- */

struct viewer *observer_add_viewer(struct observer *o)
{
    struct viewer *v = NULL;

    pthread_mutex_lock(&o->lock);
    for (unsigned i = 0; i < LESSON_VIEWERS_MAX; i++)
        if (!o->viewers[i].is_used)
            v = &o->viewers[i];
    if (v != NULL) {
        *v = (struct viewer){.is_used = true, .backlog.limit = LESSON_BACKLOG_BYTES};
        o->viewer_count++;
        send_update(v, 1, json_pack("{ss so}", "verb", "open", "scene", scene_of(o)));
    }
    pthread_mutex_unlock(&o->lock);
    return v;
}

bool observer_read(struct observer *o, struct viewer *v, struct bytes *out)
{
    bytes_clear(out);
    pthread_mutex_lock(&o->lock);
    send_update(v, 1, json_object());
    const bool is_complete = !v->backlog.overflow;

    *out = bytes_move(&v->backlog);
    pthread_mutex_unlock(&o->lock);
    return is_complete;
}

void observer_remove_viewer(struct observer *o, struct viewer *v)
{
    pthread_mutex_lock(&o->lock);
    bytes_clear(&v->backlog);
    v->is_used = false;
    o->viewer_count--;
    pthread_mutex_unlock(&o->lock);
}
