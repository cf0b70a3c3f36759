/* A byzantine peer: it sends false messages in valid frames. Members trust each other, so it may
 * mislead them, but no message ends the process or breaks an invariant of the core. The messages
 * are random, and the same in each run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "server/incoming.h"
#include "server_test.h"
#include "wire/command.h"
#include "wire/dump.h"
#include "wire/integrity.h"
#include "wire/snapshot_transfer.h"

#define NON_MEMBER 9
#define RUNS       30  /* RAFTD_BYZANTINE_RUNS sets another number */
#define MESSAGES   200 /* of each run */

static uint64_t state;

static uint64_t below(uint64_t limit)
{
    state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (state >> 33) % limit;
}

/* Usually close to `value`, sometimes at the limits of the encoding; not 0. */
static uint64_t near_value(uint64_t value)
{
    uint64_t found = value + below(5);

    switch (below(12)) {
    case 0:
        return ENTRY_POSITION_LIMIT - 1 - below(3);
    case 1:
        return 1 + below(4);
    case 2:
        found = value + below(10000);
        break;
    default:
        found = below(2) == 0 ? value : found > 2 ? found - 2 : found;
        break;
    }
    return found == 0 ? 1 : found < ENTRY_POSITION_LIMIT ? found : ENTRY_POSITION_LIMIT - 1;
}

static void change_members(struct members *m)
{
    make_members(m, 1 + (unsigned)below(RAFT_MEMBERS_MAX), CLOSED_PORT);
    for (unsigned i = 0; i < m->count; i++) {
        m->list[i].id += below(3) == 0 ? 100 : 0;
        m->list[i].role = below(3) == 0 ? RAFT_LEARNER : RAFT_VOTER;
        if (below(8) == 0)
            m->list[i].client[0] = '\0';
    }
    m->list[0].role = RAFT_VOTER;
}

static struct entry *a_payload(void)
{
    struct entry *e = entry_new(RAFT_COMMAND, (uint32_t)below(40));

    for (uint32_t i = 0; i < entry_payload(e).size; i++)
        entry_payload_buffer(e)[i] = (uint8_t)below(i == 0 ? 9 : 4);
    entry_finish(e);
    return e;
}

static struct entry *an_entry(void)
{
    struct command c = {.op = (enum command_op)(1 + below(7)), .expected = below(20), .records = below(3)};
    struct members members;
    struct entry *e = NULL;

    c.restore_begin = c.expected;
    switch (below(6)) {
    case 0:
        change_members(&members);
        return members_entry(&members, FORMAT_OLDEST);
    case 1:
        e = entry_new(RAFT_NOOP, 0);
        entry_finish(e);
        return e;
    case 2:
        return a_payload();
    default:
        if (c.op == COMMAND_SET || c.op == COMMAND_DELETE)
            c.key = view_of_text(below(2) == 0 ? "k" : "l");
        return command_entry(&c);
    }
}

/* Delivers the message in its wire format. A message that does not decode ends the connection, and
 * is not tested here. */
static void deliver_encoded(struct test_member *m, struct hello *h, struct raft_message *message)
{
    struct incoming *in = incoming_new();
    struct refusal refusal;
    struct bytes out;
    raft_term term = message->append.prev.term;
    unsigned count = message->type == RAFT_APPEND_ENTRIES ? message->append.count : 0;

    bytes_init(&out, 1 << 26);
    message_encode(message, &out);
    for (unsigned i = 0; i < count; i++) {
        struct entry *e = an_entry();

        if (term < message->term && below(3) == 0)
            term += 1 + below(message->term - term);
        entry_stamp(e, (struct raft_pos){message->append.prev.index + 1 + i, term});
        bytes_append(&out, e->bytes, e->size);
        entry_unref(e);
    }
    if (!out.overflow && message_decode(bytes_view(&out), in) == 0)
        (void)deliver_message(&m->s, m->now, h, in, &refusal);
    incoming_free(in);
    bytes_clear(&out);
}

static void send_false_message(struct test_member *m, struct hello *h)
{
    struct raft_status s = status_of(m);
    struct raft_message x = {.from = h->from, .to = 1, .term = near_value(s.term)};
    struct raft_pos place = {.index = below(12) == 0 ? 0 : near_value(s.last)};

    place.term = below(4) == 0 ? near_value(s.term) : raft_term_at(m->s.raft, place.index);
    x.type = (enum raft_message_type)(RAFT_REQUEST_VOTE + below(RAFT_TIMEOUT_NOW));
    switch (x.type) {
    case RAFT_REQUEST_VOTE:
        x.vote.last = place;
        x.vote.pre = below(2) == 0;
        x.vote.transfer = below(2) == 0;
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        x.vote_response.pre = below(2) == 0;
        x.vote_response.granted = below(4) != 0;
        break;
    case RAFT_APPEND_ENTRIES:
        x.append.prev = place;
        x.append.commit = near_value(s.last);
        x.append.round = near_value(1);
        x.append.count = (unsigned)below(6);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        x.append_response.ok = below(2) == 0;
        x.append_response.index = near_value(s.last);
        x.append_response.hint = near_value(s.term);
        x.append_response.round = near_value(1);
        x.append_response.full = below(5) == 0;
        break;
    case RAFT_SNAPSHOT:
        x.snapshot.pos = place;
        break;
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
        x.read.ticket = near_value(1);
        x.read.index = near_value(s.last);
        break;
    case RAFT_TIMEOUT_NOW:
        break;
    }
    deliver_encoded(m, h, &x);
}

static void send_false_snapshot(struct test_member *m, const struct hello *h)
{
    static const uint8_t bytes[64] = {1};
    struct raft_status s = status_of(m);
    struct chunk c = {.from = h->from, .to = 1, .term = near_value(s.term)};
    struct chunk_taken t = {.from = h->from, .to = 1};
    struct chunk decoded;
    struct bytes out;

    c.dump = (struct dump_id){
        .pos = {near_value(s.last), near_value(s.term)}, .size = DUMP_BYTES_MIN + below(3) * 64, .checksum = below(2)};
    c.offset = below(3) == 0 ? below(c.dump.size + 1) : 0;
    bytes_init(&out, 4096);
    chunk_encode(&c, &out);
    bytes_append(&out, bytes, below(sizeof bytes + 1));
    if (chunk_decode(bytes_view(&out), &decoded) == 0 &&
        snapshot_receive_chunk(&m->s, m->now, h, &decoded) == SNAPSHOT_WRITE)
        snapshot_wrote(&m->s, &decoded, incoming_write(m->incoming, &decoded, incoming_pace(&m->s)));
    t.dump = below(2) == 0 ? m->s.snapshot.dump.id : c.dump;
    t.offset = t.dump.size > 0 ? below(t.dump.size + 1) : 0;
    (void)snapshot_handle_response(&m->s, m->now, h, &t);
    bytes_clear(&out);
}

static void send_false_hashes(struct test_member *m, const struct hello *h)
{
    struct raft_status s = status_of(m);
    struct hash_report r = {.from = h->from, .to = 1, .term = near_value(s.term), .version = INTEGRITY_VERSION};
    struct hash_mismatch v = {.from = h->from, .to = 1, .term = near_value(s.term), .ours = below(3)};

    r.quarantined = below(5) == 0;
    r.applied = (struct hash_at){near_value(s.applied), below(3)};
    r.checkpoint = (struct hash_at){near_value(s.applied), below(3)};
    v.yours = below(2) == 0 ? m->s.integrity.last : r.applied;
    (void)integrity_reported(&m->s, h, &r);
    (void)integrity_mismatched(&m->s, h, &v);
}

static void greet(struct test_member *m, struct hello *h)
{
    struct welcome welcome;
    struct refusal refusal;

    *h = hello_from(below(5) == 0 ? NON_MEMBER + below(20) : 2 + below(2), near_value(1));
    if (below(5) == 0)
        snprintf(h->peer, sizeof h->peer, "127.0.0.1:%u", 1 + (unsigned)below(3));
    if (below(9) == 0)
        h->client[0] = '\0';
    if (below(9) == 0)
        h->peer[0] = '\0';
    (void)deliver_hello(&m->s, h, &welcome, &refusal);
}

/* Runs the tasks that the messages made due. An entry that cannot be stored or applied may stop the
 * member in an orderly way. */
static void run_tasks(struct test_member *m)
{
    m->now += below(3) == 0 ? 2 * ELECTION_MS : below(HEARTBEAT_MS);
    run_task(m, &timer_ops, 0, m->timer);
    run_task(m, &writer_ops, 0, m->writer);
    run_task(m, &applier_ops, 0, m->applier);
    if (below(4) == 0)
        run_task(m, &snapshotter_ops, 0, m->snapshotter);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (below(3) == 0)
            run_task(m, &sender_ops, i, m->senders[i]);
    if (status_of(m).role == RAFT_LEADER)
        propose_set(m, "k", "v");
    requests_advance(&m->s, 1000 * m->now);
    raft_check(m->s.raft);
}

static void byzantine_run(uint64_t seed)
{
    struct test_member m;
    struct hello h;

    state = seed;
    member_open(&m, 1, 3, CLOSED_PORT);
    greet(&m, &h);
    for (unsigned i = 0; i < MESSAGES && m.s.lifecycle.failure == 0; i++) {
        switch (below(8)) {
        case 0:
            greet(&m, &h);
            break;
        case 1:
            send_false_snapshot(&m, &h);
            break;
        case 2:
            send_false_hashes(&m, &h);
            break;
        default:
            send_false_message(&m, &h);
            break;
        }
        raft_check(m.s.raft);
        run_tasks(&m);
    }
    member_destroy(&m);
}

START_TEST(no_byzantine_peer_ends_a_member)
{
    const char *wanted = getenv("RAFTD_BYZANTINE_RUNS"), *first = getenv("RAFTD_BYZANTINE_SEED");
    unsigned long from = first != NULL ? strtoul(first, NULL, 10) : 1;
    unsigned long runs = wanted != NULL ? strtoul(wanted, NULL, 10) : RUNS;

    for (unsigned long i = from; i < from + runs; i++) {
        fprintf(stderr, "\rrun %lu", i); /* repeat the last one: RAFTD_BYZANTINE_SEED=N */
        byzantine_run(i);
    }
}
END_TEST

TEST_MAIN("byzantine peer", no_byzantine_peer_ends_a_member)
