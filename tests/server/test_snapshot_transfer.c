/* Both sides of a snapshot transfer: which chunk is sent when, and what happens after a lost chunk,
 * with a silent receiver, a full disk or a new leader. No bytes leave this program. */
#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server/incoming.h"
#include "server/limits.h"
#include "server_test.h"
#include "tail_bytes.h"
#include "wire/dump.h"

static struct test_member m;

/* ---- the leader's side ---- */

static struct peer *peer(raft_id id)
{
    return &m.s.peers[slot_of(&m, id)];
}

/* Leads with a log that is compacted beyond the end of member 3's log, and has a snapshot file. */
static void begin_sending(void)
{
    lead_with_entries(&m, 200);
    m.now += ELECTION_MS + 1; /* a peer that is silent for longer gets no snapshot */
    deliver_ack(&m, 2, status_of(&m).last);
    raft_compact(m.s.raft, status_of(&m).applied, 1u << 20);
    ck_assert_uint_gt(status_of(&m).first, 100);
    deliver_append_refusal(&m, 3, 1);
    snapshot_poll(&m.s, m.now, peer(3));
    ck_assert(peer(3)->out.wanted);
    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert(m.s.snapshot.dump.ready);
    /* member 2 may report another hash ... */
    ck_assert_uint_gt(snapshot_due(&m.s, peer(3)), m.now + m.s.report_ms);
    m.s.snapshot.dump.offer_at = m.now; /* ... and does not */
    m.s.snapshot.chunk_size = 1000;
}

/* Member 3 has its log, but is quarantined: it can still use the snapshot when the leader's log is
 * compacted. */
START_TEST(a_quarantined_member_with_its_log_needs_no_entries)
{
    struct hello h = hello_from(3, 1);
    struct hash_report r = {.from = 3, .to = 1, .version = INTEGRITY_VERSION, .quarantined = true};
    raft_index written = 0;

    lead_with_entries(&m, 200);
    deliver_ack(&m, 3, status_of(&m).last);
    r.term = status_of(&m).term;
    r.applied.index = 150;
    ck_assert_int_eq(integrity_reported(&m.s, &h, &r), 0);
    snapshot_poll(&m.s, m.now, peer(3));
    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert(m.s.snapshot.dump.ready);
    written = m.s.snapshot.dump.id.pos.index;
    for (unsigned i = 0; i < 200; i++)
        propose_set(&m, "k", "v");
    run_all(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    deliver_ack(&m, 3, status_of(&m).last);
    run_all(&m);
    raft_compact(m.s.raft, status_of(&m).applied, 0);
    ck_assert_uint_gt(status_of(&m).base.index, written);
    run_task(&m, &snapshotter_ops, 0, m.snapshotter);
    ck_assert(m.s.snapshot.dump.ready);
    ck_assert_uint_eq(m.s.snapshot.dump.id.pos.index, written);
    member_destroy(&m);
}
END_TEST

static void respond_from(raft_id from, uint64_t offset)
{
    struct hello h = hello_from(from, 1);
    struct chunk_taken t = {.from = from, .to = 1, .dump = m.s.snapshot.dump.id, .offset = offset};

    ck_assert_int_eq(snapshot_handle_response(&m.s, m.now, &h, &t), 0);
}

/* The next chunk for member 3: its offset and size; false: none is due. */
static bool next(uint64_t *offset, size_t *size)
{
    struct chunk c;

    if (snapshot_due(&m.s, peer(3)) > m.now || !snapshot_next(&m.s, m.now, peer(3), &c, size))
        return false;
    *offset = c.offset;
    ck_assert_uint_eq(c.dump.pos.index, m.s.snapshot.dump.id.pos.index);
    snapshot_sent(&m.s, m.now, 0, peer(3), &c, *size, 0);
    return true;
}

static void commit_a_write(void)
{
    propose_set(&m, "k", "v");
    run_all(&m);
    deliver_ack(&m, 2, status_of(&m).last);
}

START_TEST(a_transfer_resumes_where_the_receiver_is)
{
    uint64_t offset = 1;
    size_t size = 1;

    begin_sending();
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(size, 0); /* a probe: it asks for the receiver's position */
    ck_assert(!next(&offset, &size));
    respond_from(3, 2500);
    commit_a_write();

    ck_assert(next(&offset, &size));

    ck_assert_uint_eq(offset, 2500);
    ck_assert_uint_eq(size, 1000);
    ck_assert(!next(&offset, &size)); /* there is a pause after each chunk */
    m.now++;
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 3500);
    member_destroy(&m);
}
END_TEST

START_TEST(only_a_cluster_with_writes_pauses_between_chunks)
{
    uint64_t offset = 1;
    size_t size = 1;

    begin_sending();
    m.s.snapshot.dump.id.size = 10000; /* the file is not read here */
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(peer(3)->out.send_at, m.now);

    commit_a_write();
    ck_assert(next(&offset, &size));
    ck_assert(!next(&offset, &size));
    ck_assert_uint_eq(peer(3)->out.pauses_until, m.now + SNAPSHOT_PAUSE_PERIOD_MS);

    peer(3)->out.pauses_until = ++m.now; /* as after SNAPSHOT_PAUSE_PERIOD_MS without a write */
    ck_assert(next(&offset, &size));
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 3000);
    member_destroy(&m);
}
END_TEST

/* A broken connection loses chunks, and the next connection carries those after them. The receiver
 * answers each of these with its old position. The first such response makes the leader go back;
 * the others are about the same loss. */
START_TEST(a_repeated_response_resends_a_lost_chunk_at_once)
{
    uint64_t offset = 1;
    size_t size = 1;

    begin_sending();
    m.s.snapshot.dump.id.size = 10000; /* the file is not read here */
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    for (unsigned i = 0; i < 3; i++, m.now++)
        ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 2000);

    respond_from(3, 0); /* the second chunk came, the first did not */
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 0);
    ck_assert_uint_eq(size, 1000);
    m.now++;
    respond_from(3, 0); /* nor had it when the third came */
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 1000);
    member_destroy(&m);
}
END_TEST

START_TEST(no_more_is_in_flight_than_the_window)
{
    uint64_t offset = 0, sent = 0;
    size_t size = 0;

    begin_sending();
    m.s.snapshot.dump.id.size = 1u << 30; /* the file is not read here */
    m.s.snapshot.chunk_size = SNAPSHOT_CHUNK_BYTES_MAX;
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    for (unsigned i = 0; i < 100; i++, m.now++)
        if (next(&offset, &size))
            sent += size;
    ck_assert_uint_le(sent, 100u << 10);
    respond_from(3, 64u << 10);
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, sent);
    member_destroy(&m);
}
END_TEST

/* Sends what is due within 2 ms, then has all of it answered `ms` later; returns how much that
 * was. */
static uint64_t burst(raft_time ms)
{
    uint64_t offset = 0, first = 0, end = 0;
    size_t size = 0;

    for (unsigned i = 0; i < 200; i++) {
        m.now += i % 4 == 0;
        if (!next(&offset, &size))
            continue;
        first = end == 0 ? offset : first;
        end = offset + size;
    }
    m.now += ms;
    deliver_ack(&m, 2, status_of(&m).last);
    respond_from(3, end);
    return end - first;
}

/* A fast link is fully used. On a slow one no more is in flight than lets heartbeats through in
 * time (D5). */
START_TEST(the_window_follows_the_link)
{
    uint64_t offset = 0, before = 0, now = 0;
    size_t size = 0;

    begin_sending();
    m.s.snapshot.dump.id.size = 1u << 30;
    m.s.snapshot.chunk_size = SNAPSHOT_CHUNK_BYTES_MAX;
    /* So that half a second is slow, and the time that this takes is nothing. */
    m.s.snapshot.response_ms = 4000;
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    before = burst(1);
    for (unsigned i = 0; i < 10; i++)
        now = burst(1);
    ck_assert_uint_gt(now, 8 * before);
    ck_assert_uint_ge(now, 1u << 20);
    for (unsigned i = 0; i < 20; i++)
        now = burst(1500);
    ck_assert_uint_le(now, 8u << 10);
    ck_assert_uint_gt(now, 0);
    /* The same delay does not limit the window if it is only the distance. */
    peer(3)->round_trip_us = 1500 * 1000;
    for (unsigned i = 0; i < 20; i++)
        now = burst(1500);
    ck_assert_uint_ge(now, 1u << 20);
    member_destroy(&m);
}
END_TEST

/* After a lost chunk or answer the leader asks for the receiver's position, and continues there. */
START_TEST(a_silent_receiver_is_asked_again)
{
    uint64_t offset = 0;
    size_t size = 0;

    begin_sending();
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    ck_assert(next(&offset, &size));
    m.now += m.s.snapshot.response_ms;
    deliver_append_refusal(&m, 3, 1); /* it answers the core's messages */

    ck_assert(next(&offset, &size));

    ck_assert_uint_eq(size, 0);
    respond_from(3, 0);
    ck_assert(next(&offset, &size));
    ck_assert_uint_eq(offset, 0);
    ck_assert_uint_eq(size, 1000);
    member_destroy(&m);
}
END_TEST

/* A receiver that restarts refuses connections for a moment. It is asked again soon, and not only
 * when a response would be overdue. */
START_TEST(a_failed_send_is_followed_by_a_probe)
{
    struct chunk c;
    uint64_t offset = 0;
    size_t size = 0;

    begin_sending();
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    ck_assert(snapshot_next(&m.s, m.now, peer(3), &c, &size));
    ck_assert_uint_eq(size, 1000);
    snapshot_sent(&m.s, m.now, 0, peer(3), &c, size, ERR_UNREACHABLE);
    ck_assert(!next(&offset, &size)); /* not in a busy loop */
    m.now += ELECTION_MS / 2;

    ck_assert(next(&offset, &size));

    ck_assert_uint_eq(size, 0);
    member_destroy(&m);
}
END_TEST

/* The sender's thread may have been paused for minutes in the middle of a chunk: that is no measure
 * of the link. */
START_TEST(a_paused_sender_does_not_slow_the_transfer)
{
    uint64_t offset = 0;
    size_t size = 0;
    struct chunk c;

    begin_sending();
    ck_assert(next(&offset, &size));
    respond_from(3, 0);
    ck_assert(snapshot_next(&m.s, m.now, peer(3), &c, &size));
    m.now += 100000;
    snapshot_sent(&m.s, m.now, 100000, peer(3), &c, size, 0);
    respond_from(3, size);
    deliver_append_refusal(&m, 3, 1);

    m.now += m.s.snapshot.response_ms;
    ck_assert(next(&offset, &size)); /* a probe */
    respond_from(3, size);
    m.now++;
    ck_assert(next(&offset, &size));

    ck_assert_uint_eq(size, 1000);
    member_destroy(&m);
}
END_TEST

/* rqlite#2642: a silent receiver gets no more chunks. The file stays a while, because the receiver
 * may have restarted, and is then deleted. */
START_TEST(a_receiver_that_is_gone_pins_nothing)
{
    uint64_t offset = 0;
    size_t size = 0;

    begin_sending();
    ck_assert(next(&offset, &size));
    ck_assert(path_exists(m.dump));
    m.now += ELECTION_MS + 1;
    deliver_ack(&m, 2, status_of(&m).last); /* the others answer */
    m.now = m.s.snapshot.dump.check_at > m.now ? m.s.snapshot.dump.check_at : m.now;
    deliver_ack(&m, 2, status_of(&m).last);

    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert(!peer(3)->out.wanted);
    ck_assert_uint_eq(snapshot_due(&m.s, peer(3)), RAFT_NEVER);
    while (run_task(&m, &snapshotter_ops, 0, m.snapshotter))
        ;
    ck_assert(m.s.snapshot.dump.ready);
    m.now += 100 * ELECTION_MS;
    deliver_ack(&m, 2, status_of(&m).last);
    while (run_task(&m, &snapshotter_ops, 0, m.snapshotter))
        ;
    ck_assert(!m.s.snapshot.dump.ready);
    ck_assert(!path_exists(m.dump));
    member_destroy(&m);
}
END_TEST

START_TEST(responses_of_others_change_nothing)
{
    struct hello h = hello_from(2, 1);
    struct chunk_taken t = {.from = 3, .to = 1, .offset = 5};
    uint64_t offset = 0;
    size_t size = 0;

    begin_sending();
    ck_assert(next(&offset, &size));
    t.dump = m.s.snapshot.dump.id;
    /* A false sender. */
    ck_assert_int_eq(snapshot_handle_response(&m.s, m.now, &h, &t), ERR_MALFORMED);
    h = hello_from(3, 1);
    t.dump.checksum++;
    ck_assert_int_eq(snapshot_handle_response(&m.s, m.now, &h, &t), 0); /* of another file */

    ck_assert(!peer(3)->out.known);
    ck_assert(!next(&offset, &size));
    member_destroy(&m);
}
END_TEST

/* ---- the receiving side ---- */

static struct chunk a_chunk(uint64_t offset, const char *text)
{
    return (struct chunk){.from = 2,
                          .to = 1,
                          .term = 5,
                          .dump = {.pos = {100, 4}, .size = 12, .checksum = 77},
                          .offset = offset,
                          .bytes = view_of_text(text)};
}

/* The result for a chunk that member 2 sends as the leader. */
static int came(const struct chunk *c)
{
    struct hello h = hello_from(2, 1);
    int err = snapshot_receive_chunk(&m.s, m.now, &h, c);

    if (err != SNAPSHOT_WRITE)
        return err;
    snapshot_wrote(&m.s, c, incoming_write(m.incoming, c, incoming_pace(&m.s)));
    return SNAPSHOT_WRITE;
}

static void owes(uint64_t offset)
{
    struct peer *p = peer(2);

    ck_assert(p->response_owed);
    ck_assert_uint_eq(p->response.offset, offset);
    p->response_owed = false;
}

START_TEST(only_a_member_without_a_log_leaves_chunks_in_the_page_cache)
{
    member_open(&m, 1, 0, CLOSED_PORT);
    ck_assert_int_eq(incoming_pace(&m.s), DUMP_FILE_DEFERS);
    m.s.snapshot.incoming.id.size = INCOMING_DEFERRED_MAX_BYTES + 1;
    ck_assert_int_eq(incoming_pace(&m.s), DUMP_FILE_OVERLAPS);
    member_destroy(&m);

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(incoming_pace(&m.s), DUMP_FILE_OVERLAPS);
    member_destroy(&m);
}
END_TEST

START_TEST(chunks_become_a_file)
{
    struct chunk ask = a_chunk(0, ""), one = a_chunk(0, "hello "), two = a_chunk(6, "world!");
    char found[32] = "";
    FILE *f = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(came(&ask), 0);
    owes(0);
    ck_assert_int_eq(came(&two), 0); /* the first one was lost */
    owes(0);
    ck_assert_int_eq(came(&one), SNAPSHOT_WRITE);
    owes(6);
    ck_assert_int_eq(came(&one), 0); /* again */
    owes(6);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_RECEIVING);
    ck_assert_int_eq(came(&two), SNAPSHOT_WRITE);
    owes(12);

    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_COMPLETE);
    f = fopen(m.incoming, "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_ptr_nonnull(fgets(found, sizeof found, f));
    fclose(f);
    ck_assert_str_eq(found, "hello world!");
    ck_assert_int_eq(came(&ask), 0); /* asked meanwhile, it answers that it has all */
    owes(12);
    member_destroy(&m);
}
END_TEST

/* etcd, camunda#6092: a chunk of an older snapshot, or of a leader of an earlier term, changes
 * nothing. */
START_TEST(a_newer_snapshot_restarts_the_transfer_and_an_older_one_does_not)
{
    struct chunk one = a_chunk(0, "hello "), newer = a_chunk(0, "HELLO "), late = a_chunk(6, "world!");

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(came(&one), SNAPSHOT_WRITE);
    newer.dump.pos.index = 101;
    newer.term = 6;
    ck_assert_int_eq(came(&newer), SNAPSHOT_WRITE);
    ck_assert_uint_eq(m.s.snapshot.incoming.id.pos.index, 101);
    peer(2)->response_owed = false;
    ck_assert_int_eq(came(&late), 0);

    ck_assert(!peer(2)->response_owed);
    ck_assert_uint_eq(m.s.snapshot.incoming.id.pos.index, 101);
    ck_assert_uint_eq(m.s.snapshot.incoming.have, 6);
    member_destroy(&m);
}
END_TEST

/* The sender names the snapshot, but the file may contain another one. */
START_TEST(a_snapshot_that_was_not_offered_is_dropped)
{
    struct entry *e[2] = {set_at(2, 2, "a", "1", 1), set_at(3, 2, "b", "2", 1)};
    atomic_bool cancel = false;
    struct dump_id id;

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 2, e, 1);
    run_all(&m);
    ck_assert_int_eq(kv_store_dump(m.kv, CLUSTER, m.dump_fresh, m.incoming, &cancel, &id), 0);
    deliver_append(&m, 2, 2, (struct raft_pos){2, 2}, 3, &e[1], 1);
    m.now += 10; /* a follower applies no more often than that */
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).applied, 3);
    m.s.snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_COMPLETE, .id = id, .have = id.size};
    m.s.snapshot.incoming.id.pos.index = 100;
    run_all(&m);

    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_IDLE);
    ck_assert_uint_eq(status_of(&m).applied, 3);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    unref_all(e, 2);
    member_destroy(&m);
}
END_TEST

/* One thread writes at a time. A chunk that arrives meanwhile is dropped, and sent again. */
START_TEST(a_chunk_that_comes_while_one_is_written_is_dropped)
{
    struct hello h = hello_from(2, 1);
    struct chunk one = a_chunk(0, "hello ");

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &one), SNAPSHOT_WRITE);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &one), 0);
    ck_assert(!peer(2)->response_owed);
    snapshot_wrote(&m.s, &one, 0);
    owes(6);
    member_destroy(&m);
}
END_TEST

static void run_out_of_space(void)
{
    struct hello h = hello_from(2, 1);
    struct chunk one = a_chunk(0, "hello "), two = a_chunk(6, "world!");

    ck_assert_int_eq(came(&one), SNAPSHOT_WRITE);
    owes(6);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &two), SNAPSHOT_WRITE);
    snapshot_wrote(&m.s, &two, ERR_NO_SPACE);
    ck_assert_int_eq(came(&two), 0);
    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert_int_ne(access(m.incoming, F_OK), 0);
    ck_assert(space_budget(&m.s).lacks_space);
    ck_assert_int_eq(came(&one), 0);
    ck_assert(!peer(2)->response_owed);
}

START_TEST(after_a_snapshot_that_did_not_fit_only_a_smaller_one_is_accepted_at_once)
{
    struct chunk smaller = a_chunk(0, "hello ");

    member_open(&m, 1, 3, CLOSED_PORT);
    run_out_of_space();
    m.now += SNAPSHOT_RETRY_MIN_MS;
    run_out_of_space();
    smaller.dump.size--;
    ck_assert_int_eq(came(&smaller), SNAPSHOT_WRITE);
    member_destroy(&m);
}
END_TEST

START_TEST(a_disk_that_is_gone_or_broken)
{
    struct hello h = hello_from(2, 1);
    struct chunk one = a_chunk(0, "hello "), two = a_chunk(6, "world!");

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(came(&one), SNAPSHOT_WRITE);
    owes(6);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &two), SNAPSHOT_WRITE);
    snapshot_wrote(&m.s, &two, ERR_NOT_FOUND); /* somebody removed the file */
    owes(0);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &one), SNAPSHOT_WRITE);
    snapshot_wrote(&m.s, &one, ERR_IO);
    ck_assert_int_eq(m.s.lifecycle.failure, ERR_IO);
    member_destroy(&m);
}
END_TEST

/* A snapshot with one record, for the cluster of the member. */
static uint64_t make_dump(struct bytes *out, struct raft_pos pos)
{
    struct dump_encoder e;
    struct dump_header *h = calloc(1, sizeof *h);
    uint64_t sum = 0;

    h->cluster = m.s.self.cluster;
    h->position = pos;
    h->metadata.format = FORMAT_OLDEST;
    bytes_init(out, 1u << 16);
    e = dump_encode_header(h, out);
    dump_encode_record(&e, &(struct record){.key = view_of_text("key"), .value = view_of_text("value"), .revision = 1});
    sum = dump_encode_end(&e);
    free(h);
    return sum;
}

/* After a restart a transfer from the same leader continues where the receiver was; a byte that was
 * not written yet is sent again. Another leader's snapshot, or one that we do not need any more, is
 * replaced. */
START_TEST(a_receiver_that_restarts_goes_on)
{
    struct chunk c = a_chunk(0, "");
    struct bytes dump;
    uint64_t all = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    c.dump.checksum = make_dump(&dump, c.dump.pos);
    c.dump.size = all = dump.size;
    c.bytes = view_of(dump.data, all - 33); /* the trailer takes 30 */
    ck_assert_int_eq(came(&c), SNAPSHOT_WRITE);
    owes(all - 33);

    m.s.snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_IDLE};
    incoming_recover(&m.s, m.incoming);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_LEFT);
    while (run_task(&m, &snapshotter_ops, 0, m.snapshotter))
        ;
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_LEFT); /* until a leader sends that */
    c.bytes = view_of(NULL, 0);
    ck_assert_int_eq(came(&c), 0);
    ck_assert(run_task(&m, &snapshotter_ops, 0, m.snapshotter));
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_RECEIVING);
    ck_assert_uint_gt(m.s.snapshot.incoming.have, 0);
    ck_assert_uint_lt(m.s.snapshot.incoming.have, all - 33); /* the record was incomplete */
    owes(m.s.snapshot.incoming.have);
    c.offset = m.s.snapshot.incoming.have;
    c.bytes = view_of(dump.data + c.offset, all - c.offset);
    ck_assert_int_eq(came(&c), SNAPSHOT_WRITE);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_COMPLETE);

    m.s.snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_IDLE};
    incoming_recover(&m.s, m.incoming);
    c.dump.pos.index++;
    c.offset = 0;
    c.bytes = view_of(NULL, 0);
    ck_assert_int_eq(came(&c), 0);
    owes(0);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_RECEIVING);

    m.s.self.cluster++;
    m.s.snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_IDLE};
    incoming_recover(&m.s, m.incoming);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_IDLE);
    ck_assert(!path_exists(m.incoming));
    m.s.self.cluster--;
    bytes_clear(&dump);
    member_destroy(&m);
}
END_TEST

START_TEST(chunks_with_a_false_sender_are_malformed)
{
    struct hello h = hello_from(3, 1);
    struct chunk one = a_chunk(0, "hello ");

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &one), ERR_MALFORMED);
    one.from = 3;
    one.to = 2;
    ck_assert_int_eq(snapshot_receive_chunk(&m.s, m.now, &h, &one), ERR_MALFORMED);
    ck_assert_int_eq(m.s.snapshot.incoming.state, SNAPSHOT_IDLE);
    member_destroy(&m);
}
END_TEST

/* The snapshot may reach beyond entries that have arrived but are not on disk yet. */
START_TEST(an_installed_snapshot_takes_its_entries_out_of_memory)
{
    static uint8_t value[100000];
    struct entry *e[40];
    struct kv_position p = {.applied = {31, 2}, .config_index = 1};
    uint64_t following = 0;

    for (raft_index i = 0; i < 40; i++)
        e[i] = set_at(i + 2, 2, "k", value, sizeof value);
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, e, 40);
    ck_assert_uint_gt(m.s.tail.bytes, 40 * sizeof value);
    p.members = m.s.membership.latest;
    shared_installed(&m.s, m.now, &p);

    following = tail_bytes_from(&m.s.tail, 32);
    ck_assert_uint_ge(following, 10 * sizeof value);
    ck_assert_uint_le(m.s.tail.bytes, TAIL_WINDOW_BYTES);
    unref_all(e, 40);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("transfer", only_a_cluster_with_writes_pauses_between_chunks, a_failed_send_is_followed_by_a_probe,
          a_paused_sender_does_not_slow_the_transfer, an_installed_snapshot_takes_its_entries_out_of_memory,
          a_receiver_that_restarts_goes_on, a_transfer_resumes_where_the_receiver_is,
          a_repeated_response_resends_a_lost_chunk_at_once, a_quarantined_member_with_its_log_needs_no_entries,
          no_more_is_in_flight_than_the_window, the_window_follows_the_link, a_silent_receiver_is_asked_again,
          a_receiver_that_is_gone_pins_nothing, responses_of_others_change_nothing,
          only_a_member_without_a_log_leaves_chunks_in_the_page_cache, chunks_become_a_file,
          a_newer_snapshot_restarts_the_transfer_and_an_older_one_does_not,
          a_chunk_that_comes_while_one_is_written_is_dropped, a_snapshot_that_was_not_offered_is_dropped,
          after_a_snapshot_that_did_not_fit_only_a_smaller_one_is_accepted_at_once, a_disk_that_is_gone_or_broken,
          chunks_with_a_false_sender_are_malformed)
