/* A whole member without threads, disks and sockets: arbitrary frames in any order between the
 * rounds of its tasks. No frame ends it, and its parts stay consistent. As in fuzz_core.c, a
 * snapshot holds committed entries. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "choices.h"
#include "fake_disk.h"
#include "fuzz.h"
#include "others.h"
#include "server/event.h"
#include "server/start.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "wire/message.h"

#define CLUSTER   7
#define LINKS     4
#define SENDERS   6 /* of the slots */
#define TASKS     (4 + SENDERS)
#define REQUESTS  4
#define BATCH_MAX 6

static struct world {
    struct choices in;
    raft_time now;
    struct log_store log;
    struct kv_store kv;
    struct shared s;
    struct {
        const struct task_ops *ops;
        unsigned which;
        void *job;
        bool busy;
    } tasks[TASKS];
    struct {
        bool greeted;
        struct hello hello;
    } links[LINKS];
    struct request requests[REQUESTS];
    struct chunk chunk; /* being written */
} w;

static struct raft_status status(void)
{
    struct raft_status s = raft_status(w.s.raft);

    return s;
}

/* ---- members ---- */

static void choose_address(raft_id id, char *out)
{
    static const char *const hosts[] = {"h", "moved", "127.0.0.1"};
    uint8_t which = choose_byte(&w.in);

    snprintf(out, ADDRESS_MAX, "%s:%u", hosts[which < 0xc0 ? 0 : which % 3], (unsigned)(id % 1000 + 1));
}

static void add_member(struct members *m, raft_id id, uint8_t how)
{
    struct member *new = &m->list[m->count++];

    *new = (struct member){.id = id, .role = how % 4 == 3 ? RAFT_LEARNER : RAFT_VOTER};
    new->stays_learner = how % 64 == 63;
    new->replaces = how % 32 == 31 && id != 2 ? 2 : 0;
    snprintf(new->name, sizeof new->name, "n%u", (unsigned)id);
    if (how % 8 != 5)
        choose_address(id, new->client); /* otherwise it has not arrived yet */
    choose_address(id, new->peer);
}

/* Some of the members 1 to 6, as the input chooses; the first three more often. */
static void choose_members(struct members *m)
{
    uint8_t who = choose_byte(&w.in);

    memset(m, 0, sizeof *m);
    for (raft_id id = 1; id <= 6; id++)
        if ((who >> (id - 1) & 1) == (id > 3))
            add_member(m, id, choose_byte(&w.in));
}

/* Encodes and decodes *m, as a log or snapshot would have it; false: it is invalid. */
static bool members_can_be(struct members *m)
{
    struct bytes out;
    bool voter = false;
    enum err err;

    bytes_init(&out, MEMBERS_SIZE_MAX);
    members_encode(m, FORMAT_OLDEST, &out);
    err = members_decode(bytes_view(&out), m);
    bytes_clear(&out);
    for (unsigned i = 0; i < m->count; i++)
        voter = voter || m->list[i].role == RAFT_VOTER;
    return err == 0 && voter;
}

/* ---- start and stop ---- */

/* The cluster is established, so no unauthenticated message may stop it. */
static uint64_t read_wall_ms(const void *)
{
    return PROVISIONAL_MS + w.now;
}

static void start(void)
{
    struct task_context context = {
        .log = &w.log, .kv = &w.kv, .envelopes = &w.s.envelopes, .election_ms = ELECTION_MS, .dump_path = "dump"};
    struct identity self = {.id = SELF, .name = "n1", .cluster = CLUSTER, .joined = 1};
    struct options options = {.client = "h:2",
                              .peer = "h:2",
                              .election_ms = ELECTION_MS,
                              .heartbeat_ms = HEARTBEAT_MS,
                              .log_max_entries = 16,
                              .log_max_size = UINT64_MAX};
    struct why why;

    CHECK(shared_recover(&w.s, &options, &self, choose_byte(&w.in), &w.log, &w.kv, w.now, &why) == 0);
    w.s.envelopes.wall_ms = read_wall_ms;
    w.s.format_upgrade.hash_key = (struct hash_key){1, 2};
    for (unsigned i = 0; i < TASKS; i++) {
        static const struct task_ops *const first[] = {&timer_ops, &writer_ops, &applier_ops, &snapshotter_ops};

        w.tasks[i].ops = i < 4 ? first[i] : &sender_ops;
        w.tasks[i].which = i < 4 ? 0 : i - 4;
        context.which = w.tasks[i].which;
        w.tasks[i].job = task_job_new(w.tasks[i].ops, &context);
        w.tasks[i].busy = false;
    }
}

static void stop(void)
{
    for (unsigned i = 0; i < TASKS; i++)
        task_job_free(w.tasks[i].ops, w.tasks[i].job);
    shared_close(&w.s);
    w.kv.now = w.kv.committed;
    memset(w.links, 0, sizeof w.links);
    memset(w.requests, 0, sizeof w.requests);
}

/* ---- greetings ---- */

static void greet(unsigned link)
{
    struct hello h = {
        .version_min = PROTOCOL_VERSION_MIN, .version_max = PROTOCOL_VERSION_MAX, .cluster = CLUSTER, .to = SELF};
    struct welcome welcome;
    struct refusal refusal;
    struct bytes out;

    h.from = choose_member(&w.in);
    h.config_index = choose_near(&w.in, status().config_committed_index, POSITION_LIMIT);
    h.profile = choose(&w.in, 8) == 7;
    snprintf(h.name, sizeof h.name, "n%u", (unsigned)h.from);
    if (choose(&w.in, 8) != 7) {
        choose_address(h.from, h.client);
        choose_address(h.from, h.peer);
    }
    bytes_init(&out, FRAME_GREETING_MAX);
    hello_encode(&h, &out);
    if (hello_decode(bytes_view(&out), &w.links[link].hello) == 0)
        w.links[link].greeted = deliver_hello(&w.s, &w.links[link].hello, &welcome, &refusal) == 0;
    bytes_clear(&out);
}

static void lose(unsigned link)
{
    if (w.links[link].greeted)
        raft_link_lost(w.s.raft, w.now, w.links[link].hello.from);
    w.links[link].greeted = false;
}

/* ---- messages ---- */

static struct entry *choose_entry(raft_index index, raft_term term)
{
    static const char *const keys[] = {"a", "b", "key"};
    uint8_t kind = choose_byte(&w.in);
    struct entry *e;

    if (kind < 0x40) {
        e = entry_new(RAFT_NOOP, 0);
        entry_finish(e);
    } else if (kind < 0xb0) {
        struct command c = {.op = kind % 8 == 7 ? COMMAND_DELETE : COMMAND_SET, .key = view_of_text(keys[kind % 3])};

        e = command_entry(&c);
    } else if (kind < 0xc0) {
        e = entry_new(kind % 2 == 0 ? RAFT_COMMAND : RAFT_CONFIG, kind % 16);
        for (unsigned i = 0; i < kind % 16; i++)
            entry_payload_buffer(e)[i] = choose_byte(&w.in);
        entry_finish(e);
    } else {
        struct members m;

        choose_members(&m);
        e = members_entry(&m, FORMAT_OLDEST);
    }
    entry_stamp(e, (struct raft_pos){index, term});
    return e;
}

static void encode_append(struct raft_message *m, struct bytes *out)
{
    raft_term term;

    choose_append(&w.in, w.s.raft, BATCH_MAX, m);
    message_encode(m, out);
    term = m->append.prev.term == 0 ? 1 : m->append.prev.term;
    for (unsigned i = 1; i <= m->append.count; i++) {
        raft_index index = m->append.prev.index + i;
        uint8_t jump = choose_byte(&w.in);
        struct entry *e;

        if (jump % 2 == 0 && raft_term_at(w.s.raft, index) > term)
            term = raft_term_at(w.s.raft, index);
        else if (jump >= 0xe0)
            term += jump % 4;
        e = choose_entry(index, term);
        bytes_append(out, e->bytes, e->size);
        entry_unref(e);
    }
}

static void fill_message(struct raft_message *m)
{
    struct raft_status s = status();
    bool yes = choose(&w.in, 4) != 0;

    if (m->type == RAFT_REQUEST_VOTE) {
        m->vote.last.index = choose_near(&w.in, s.last, POSITION_LIMIT);
        m->vote.last.term = choose_near(&w.in, s.term, POSITION_LIMIT);
        m->vote.pre = yes;
        m->vote.transfer = choose(&w.in, 4) == 0;
    } else if (m->type == RAFT_REQUEST_VOTE_RESPONSE) {
        m->vote_response.pre = s.role == RAFT_PRECANDIDATE;
        m->vote_response.granted = yes;
        m->term += m->vote_response.pre;
    } else {
        choose_rest(&w.in, w.s.raft, yes, w.requests[0].ticket, m);
    }
}

static void deliver_one_message(unsigned link)
{
    static const enum raft_message_type types[] = {RAFT_APPEND_ENTRIES,
                                                   RAFT_APPEND_ENTRIES_RESPONSE,
                                                   RAFT_REQUEST_VOTE_RESPONSE,
                                                   RAFT_REQUEST_VOTE,
                                                   RAFT_READ_INDEX,
                                                   RAFT_READ_INDEX_RESPONSE,
                                                   RAFT_SNAPSHOT,
                                                   RAFT_TIMEOUT_NOW,
                                                   RAFT_APPEND_ENTRIES,
                                                   RAFT_APPEND_ENTRIES_RESPONSE,
                                                   RAFT_REQUEST_VOTE_RESPONSE,
                                                   RAFT_APPEND_ENTRIES};
    struct raft_message m = {
        .type = types[choose(&w.in, countof(types))], .from = w.links[link].hello.from, .to = SELF};
    static struct incoming *in;
    struct refusal refusal;
    struct bytes out;

    if (in == NULL)
        in = incoming_new();
    bytes_init(&out, FRAME_PAYLOAD_MAX);
    m.term = choose_near(&w.in, status().term, POSITION_LIMIT - 1);
    if (m.type == RAFT_APPEND_ENTRIES) {
        encode_append(&m, &out);
    } else {
        fill_message(&m);
        message_encode(&m, &out);
    }
    if (message_decode(bytes_view(&out), in) == 0 &&
        deliver_message(&w.s, w.now, &w.links[link].hello, in, &refusal) != 0)
        w.links[link].greeted = false;
    incoming_clear(in);
    bytes_clear(&out);
}

/* ---- other frames ---- */

static struct raft_pos choose_pos(void)
{
    struct raft_status s = status();
    raft_index index = choose_near(&w.in, s.last, POSITION_LIMIT);
    raft_term term = raft_term_at(w.s.raft, index);

    return (struct raft_pos){index, term != 0 && choose(&w.in, 4) != 3 ? term : choose_near(&w.in, s.term, s.term + 1)};
}

static void deliver_chunk(unsigned link)
{
    static const uint8_t bytes[FAKE_DUMP_SIZE];
    struct chunk c = {.from = w.links[link].hello.from, .to = SELF, .dump = {.size = FAKE_DUMP_SIZE}};

    if (choose(&w.in, 4) != 0 && w.s.snapshot.incoming.state != SNAPSHOT_IDLE)
        c.dump = w.s.snapshot.incoming.id;
    else
        c.dump.pos = choose_pos();
    c.term = choose_near(&w.in, status().term, POSITION_LIMIT);
    c.offset = choose(&w.in, 3) * (FAKE_DUMP_SIZE / 2);
    c.bytes = view_of(bytes, choose(&w.in, 2) * (FAKE_DUMP_SIZE / 2));
    if (c.offset + c.bytes.size > c.dump.size || c.dump.pos.index == 0 || c.dump.pos.term == 0 || c.term == 0)
        return; /* chunk_decode refuses them */
    if (snapshot_receive_chunk(&w.s, w.now, &w.links[link].hello, &c) == SNAPSHOT_WRITE)
        w.chunk = c;
}

static void write_chunk(void)
{
    if (w.s.snapshot.incoming.writing)
        snapshot_wrote(&w.s, &w.chunk,
                       choose(&w.in, 4) != 3   ? 0
                       : choose(&w.in, 2) == 0 ? ERR_NO_SPACE
                                               : ERR_NOT_FOUND);
}

static void deliver_chunk_response(unsigned link)
{
    struct chunk_taken t = {.from = w.links[link].hello.from, .to = SELF, .dump = w.s.snapshot.dump.id};

    t.offset = choose(&w.in, 5) * (FAKE_DUMP_SIZE / 4);
    if (t.offset <= t.dump.size)
        (void)snapshot_handle_response(&w.s, w.now, &w.links[link].hello, &t);
}

static void deliver_hash(unsigned link)
{
    const struct hash_at *last = &w.s.integrity.last;
    struct raft_status s = status();
    struct hash_report r = {.from = w.links[link].hello.from, .to = SELF, .term = s.term, .version = INTEGRITY_VERSION};
    struct hash_mismatch v = {.from = r.from, .to = SELF, .term = s.term, .yours = *last};

    v.ours = last->hash + choose(&w.in, 3);
    r.quarantined = choose(&w.in, 4) == 3;
    r.applied.index = choose_near(&w.in, last->index, POSITION_LIMIT);
    r.applied.hash = last->hash + r.applied.index - last->index + choose(&w.in, 2);
    if (choose(&w.in, 4) == 3)
        (void)integrity_mismatched(&w.s, &w.links[link].hello, &v);
    else
        (void)integrity_reported(&w.s, &w.links[link].hello, &r);
}

/* ---- its tasks ---- */

static void choose_faults(void)
{
    static const enum refusal_reason reasons[] = {REFUSAL_NOT_READY, REFUSAL_CLUSTER, REFUSAL_WRONG_ID, REFUSAL_VERSION,
                                                  REFUSAL_NOT_A_MEMBER};
    uint8_t what = choose_byte(&w.in);

    memset(&fake_faults, 0, sizeof fake_faults);
    fake_faults.log = what % 16 == 15 ? ERR_NO_SPACE : 0;
    fake_faults.store = what % 16 == 14 ? ERR_NO_SPACE : 0;
    fake_faults.link = what % 16 == 13 ? ERR_CLOSED : what % 16 == 12 ? ERR_REFUSED : 0;
    fake_faults.refusal.reason = reasons[what / 16 % 5];
    fake_faults.refusal.config_index = what / 16;
    fake_faults.welcome = (struct welcome){.version = PROTOCOL_VERSION_MAX, .id = 2, .leader = what / 16 % 8};
    if (fake_faults.welcome.leader != 0)
        choose_address(fake_faults.welcome.leader, fake_faults.welcome.leader_peer);
}

/* The received file is either the committed state of its position, or invalid. */
static void choose_incoming(void)
{
    struct kv_position *p = &fake_faults.incoming;
    struct raft_status s = status();
    raft_term ours;

    p->applied = w.s.snapshot.incoming.id.pos;
    if (choose(&w.in, 8) == 7)
        p->applied.index = choose_near(&w.in, p->applied.index, POSITION_LIMIT);
    ours = raft_term_at(w.s.raft, p->applied.index);
    p->config_index = choose_near(&w.in, s.config_index, p->applied.index + 1);
    choose_members(&p->members);
    if (!members_can_be(&p->members) || p->config_index == 0 || p->applied.term == 0 ||
        (ours != p->applied.term && (s.role == RAFT_LEADER || p->applied.index <= s.commit)))
        fake_faults.load = ERR_CORRUPT;
}

static void run_task(void)
{
    unsigned i = choose(&w.in, TASKS);
    bool loads = i == 2 && w.s.snapshot.incoming.state == SNAPSHOT_COMPLETE;

    if (w.tasks[i].busy) {
        w.tasks[i].busy = false;
        w.tasks[i].ops->done(&w.s, w.now, w.tasks[i].job);
        return;
    }
    if (w.tasks[i].ops->due(&w.s, w.tasks[i].which) > w.now)
        return;
    choose_faults();
    if (loads)
        choose_incoming();
    w.tasks[i].ops->take(&w.s, w.now, w.tasks[i].job);
    w.tasks[i].ops->work(w.tasks[i].job);
    w.tasks[i].busy = true;
    if (!loads && choose(&w.in, 4) == 3)
        return; /* the others come first */
    w.tasks[i].busy = false;
    w.tasks[i].ops->done(&w.s, w.now, w.tasks[i].job);
}

/* ---- its clients ---- */

static void ask(void)
{
    struct request *r = &w.requests[choose(&w.in, REQUESTS)];
    struct command c = {.op = COMMAND_SET, .key = view_of_text("mine")};

    request_abandon(&w.s, r);
    memset(r, 0, sizeof *r);
    if (choose(&w.in, 2) == 0)
        request_begin_batched_write(&w.s, r, command_entry(&c));
    else
        request_begin_read(&w.s, r);
}

/* The work of node_unlock. */
static void unlock(void)
{
    const struct event_names names = {.members = &w.s.membership.latest, .self = "h:2"};
    char line[EVENT_LINE_MAX];
    struct raft_event e;

    raft_check(w.s.raft);
    requests_advance(&w.s, 1000 * w.now);
    w.s.requests.finished = 0;
    while (raft_next_event(w.s.raft, &e))
        event_format(&e, &names, line, sizeof line);
}

static void check_agreement(void)
{
    const struct raft_config *core = raft_config_latest(w.s.raft);
    struct raft_status s = status();
    struct raft_config c;

    members_config(&w.s.membership.latest, &c);
    CHECK(c.count == core->count);
    for (unsigned i = 0; i < c.count; i++)
        CHECK(c.members[i].id == core->members[i].id && c.members[i].role == core->members[i].role);
    CHECK(w.s.membership.latest_index == s.config_index);
    CHECK(w.s.lifecycle.failure == 0);
    CHECK(w.s.store.applied >= w.s.store.published);
}

static void step(void)
{
    unsigned link = choose(&w.in, LINKS);
    unsigned what = choose(&w.in, 32);
    uint8_t by;

    if (!w.links[link].greeted && what >= 16) {
        greet(link);
        return;
    }
    switch (what) {
    case 0:
        stop();
        start();
        break;
    case 1:
        greet(link);
        break;
    case 2:
        lose(link);
        break;
    case 3:
    case 4:
        by = choose_byte(&w.in);
        w.now += by < 0x80 ? by / 16 : by;
        break;
    case 5:
    case 6:
        ask();
        break;
    case 7:
        write_chunk();
        break;
    case 16:
    case 17:
    case 18:
        deliver_chunk(link);
        break;
    case 19:
        deliver_chunk_response(link);
        break;
    case 20:
        deliver_hash(link);
        break;
    default:
        if (what < 16)
            run_task();
        else
            deliver_one_message(link);
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct members m;

    memset(&w, 0, sizeof w);
    w.in = (struct choices){data, size};
    w.now = 1000;
    choose_members(&m);
    if (!members_can_be(&m))
        return 0;
    fake_disk_begin(&w.log, &w.kv, &m);
    start();
    while (w.in.left > 0 && !w.s.lifecycle.removed) {
        step();
        unlock();
        check_agreement();
    }
    stop();
    fake_disk_end(&w.log);
    return 0;
}
