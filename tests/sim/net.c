/* net.c -- the network between the machines: connections break; frames are lost, delayed,
 * duplicated and reordered, and wait for the bandwidth of their link. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "server/incoming.h"
#include "server/limits.h"
#include "sim.h"
#include "wire/entry_pieces.h"
#include "wire/message.h"

#define HELD_MAX          8 /* a frame is lost after so many delays by a cut link */
#define SEND_BUFFER_BYTES (256u << 10)

bool net_open(const struct world *w, unsigned from, unsigned to)
{
    return !w->cut[from][to];
}

void net_heal(struct world *w)
{
    memset(w->cut, 0, sizeof w->cut);
    memset(w->clog, 0, sizeof w->clog);
    w->partition++;
}

static uint64_t frame_delay(struct world *w, unsigned from, unsigned to)
{
    uint64_t delay = sim_between(w, w->config.delay_min, w->config.delay_max);

    if (w->clog[from][to] != 0)
        delay += sim_below(w, w->clog[from][to]);
    if (sim_random_event(w, w->config.straggle))
        delay += sim_below(w, 4 * 1000 * w->config.election_ms);
    return delay;
}

/* ---- connections ---- */

static struct conn *conn_new(struct world *w)
{
    struct conn *c = w->conn_free;

    if (c == NULL)
        c = xmalloc(sizeof *c);
    else
        w->conn_free = c->next;
    c->refs = 1;
    c->last_arrival = 0;
    c->closed = false;
    c->broken_at = SIM_NEVER;
    c->refused_at = SIM_NEVER;
    bytes_init(&c->entry_pieces, BYTES_NO_LIMIT);
    return c;
}

void conn_unref(struct world *w, struct conn *c)
{
    if (--c->refs > 0)
        return;
    bytes_clear(&c->entry_pieces);
    c->next = w->conn_free;
    w->conn_free = c;
}

/* The sender notices it when a packet gets there and back, or else by a timeout. */
static void conn_break(struct world *w, struct conn *c)
{
    bool open = net_open(w, c->from, c->to) && net_open(w, c->to, c->from);
    uint64_t at = w->now + (open ? w->config.delay_max : 2000000);

    c->closed = true;
    if (at < c->broken_at)
        c->broken_at = at;
}

static struct machine *machine_at(struct world *w, const struct address *to)
{
    for (unsigned i = 0; i < w->machine_count; i++)
        if (w->machines[i].port == to->port)
            return &w->machines[i];
    return NULL;
}

enum err net_connect(struct world *w, unsigned from, const struct address *to, const struct hello *h, int timeout_ms,
                     struct conn **out, struct welcome *welcome, struct refusal *refusal)
{
    struct machine *m = machine_at(w, to);
    enum err err = 0;

    w->work_extra += frame_delay(w, from, from) + frame_delay(w, from, from);
    if (m == NULL || (!m->up && net_open(w, from, m->slot) && net_open(w, m->slot, from)))
        return ERR_UNREACHABLE;
    if (!m->up || m->paused || !net_open(w, from, m->slot) || !net_open(w, m->slot, from)) {
        w->work_extra += (uint64_t)timeout_ms * 1000;
        return ERR_TIMEOUT;
    }
    err = deliver_hello(&m->shared, h, welcome, refusal);
    machine_touched(m);
    if (err != 0)
        return err;
    *out = conn_new(w);
    (*out)->from = from;
    (*out)->to = m->slot;
    (*out)->to_generation = m->generation;
    (*out)->hello = *h;
    return 0;
}

/* ---- frames ---- */

static uint32_t packet_new(struct world *w)
{
    uint32_t number = w->packet_free;

    if (number != 0) {
        w->packet_free = w->packets[number - 1].next;
        return number - 1;
    }
    if (w->packet_count == w->packet_capacity) {
        w->packet_capacity = 2 * w->packet_capacity + 256;
        w->packets = xrealloc(w->packets, w->packet_capacity * sizeof *w->packets);
    }
    memset(&w->packets[w->packet_count], 0, sizeof *w->packets);
    return w->packet_count++;
}

void net_drop_packet(struct world *w, uint32_t packet)
{
    struct packet *p = &w->packets[packet];

    if (--p->refs > 0)
        return;
    conn_unref(w, p->conn);
    p->next = w->packet_free;
    w->packet_free = packet + 1;
}

static void packet_fill(struct packet *p, const struct iovec *parts, int count)
{
    size_t size = 0;

    for (int i = 0; i < count; i++)
        size += parts[i].iov_len;
    if (size > p->capacity) {
        p->capacity = 2 * size;
        p->data = xrealloc(p->data, p->capacity);
    }
    p->size = 0;
    for (int i = 0; i < count; i++) {
        memcpy(p->data + p->size, parts[i].iov_base, parts[i].iov_len);
        p->size += parts[i].iov_len;
    }
}

static uint64_t transfer_time(const struct world *w, uint64_t bytes)
{
    return w->config.bandwidth == 0 ? 0 : 1000 * bytes / w->config.bandwidth;
}

/* When the link will have transferred the frames that were sent so far. */
static uint64_t idle_at(const struct world *w, const struct conn *c)
{
    return w->config.bandwidth == 0 ? w->now : MAX(w->now, w->busy_until[c->from][c->to]);
}

uint64_t net_send_wait(const struct world *w, const struct conn *c)
{
    const uint64_t backlog = idle_at(w, c) - w->now;

    return backlog - MIN(backlog, transfer_time(w, SEND_BUFFER_BYTES));
}

static void send_one(struct world *w, uint32_t packet)
{
    struct packet *p = &w->packets[packet];
    struct conn *c = p->conn;
    const uint64_t period = 1000 * w->config.election_ms / RECEIVER_CONTACTS_A_TIMEOUT;
    const uint64_t duration = transfer_time(w, FRAME_HEADER_SIZE + p->size);
    const uint64_t transferred = idle_at(w, c) + duration;
    uint64_t at = transferred + frame_delay(w, c->from, c->to);

    w->busy_until[c->from][c->to] = transferred;
    if (w->config.stream && at < c->last_arrival)
        at = c->last_arrival;
    c->last_arrival = at;
    for (uint64_t part_at = at - duration + period; part_at < at; part_at += period) {
        p->refs++;
        sim_push(w, part_at - w->now, EVENT_BYTES, c->to, c->to_generation, packet);
    }
    p->refs++;
    sim_push(w, at - w->now, EVENT_PACKET, c->to, c->to_generation, packet);
}

static void undecodable(struct world *w, const struct conn *c, enum err err)
{
    sim_fail(w, "wire", "m%u sent m%u a frame that does not decode: %s", c->from + 1, c->to + 1, err_text(err));
}

/* This frame is sent once, as the first of a connection, so it relies on the order of TCP. It
 * arrives with the greeting. */
static void deliver_about(struct world *w, const struct conn *c, struct view payload)
{
    struct machine *m = &w->machines[c->to];
    struct about about;
    enum err err = about_decode(payload, &about);

    if (err != 0) {
        undecodable(w, c, err);
    } else if (m->generation == c->to_generation) {
        peer_record_about(&m->shared, c->hello.from, &about);
        m->formats.told[c->from] = about.store_format;
    }
}

void net_transmit(struct world *w, struct conn *c, enum frame_type type, const struct iovec *parts, int count)
{
    uint32_t packet = 0;

    if (type == FRAME_ABOUT) {
        CHECK(count == 1);
        deliver_about(w, c, view_of(parts[0].iov_base, parts[0].iov_len));
        return;
    }
    /* Connections that had long delays before the healing are replaced. */
    if (c->closed || (w->healed && c->last_arrival > w->now + 100000)) {
        conn_break(w, c); /* answered by a reset, if a packet gets there and back */
        return;
    }
    if (sim_random_event(w, w->config.loss) ||
        (type == FRAME_CHUNK && w->machines[c->to].loses_chunks && sim_random_event(w, 700))) {
        trace(w, TRACE_LOST, &w->machines[c->from], c->to + 1, 0, 0, 0);
        if (w->config.stream)
            conn_break(w, c);
        return;
    }
    packet = packet_new(w);
    w->packets[packet].refs = 1;
    w->packets[packet].sent_at = w->now;
    w->packets[packet].held = 0;
    w->packets[packet].conn = c;
    w->packets[packet].type = type;
    c->refs++;
    packet_fill(&w->packets[packet], parts, count);
    send_one(w, packet);
    if (!w->config.stream && sim_random_event(w, w->config.duplicate))
        send_one(w, packet);
    net_drop_packet(w, packet);
}

/* TCP repeats frames that a cut link swallows, so they may arrive long after, until it gives up. */
static bool hold_back(struct world *w, uint32_t packet, unsigned generation)
{
    struct packet *p = &w->packets[packet];

    if (net_open(w, p->conn->from, p->conn->to))
        return false;
    if (p->held++ < HELD_MAX && sim_random_event(w, 700)) {
        sim_push(w, sim_between(w, 1000, 1000 * w->config.election_ms), EVENT_PACKET, p->conn->to, generation, packet);
        return true;
    }
    trace(w, TRACE_LOST, &w->machines[p->conn->from], p->conn->to + 1, 1, 0, 0);
    conn_break(w, p->conn);
    net_drop_packet(w, packet);
    return true;
}

static void deliver_one_message(struct world *w, struct machine *m, struct packet *p)
{
    struct refusal refusal;
    struct view data = view_of(p->data, p->size);
    struct conn *c = p->conn;
    enum err err = p->type == FRAME_MESSAGE ? message_decode(data, w->incoming)
                                            : entry_pieces_decode_append(&c->entry_pieces, data, w->incoming);

    if (err == ERR_NOT_FOUND) /* the first pieces went with an earlier connection */
        return;
    if (err != 0) {
        sim_fail(w, "wire", "m%u sent m%u a frame that does not decode: %s", c->from + 1, c->to + 1, err_text(err));
        return;
    }
    trace(w, TRACE_PACKET, m, c->from + 1, w->incoming->message.type, w->incoming->message.term,
          w->incoming->message.type == RAFT_APPEND_ENTRIES ? w->incoming->message.append.count : 0);
    if (w->incoming->message.term > m->formats.heard[c->from])
        m->formats.heard[c->from] = w->incoming->message.term;
    if (w->incoming->message.type == RAFT_APPEND_ENTRIES_RESPONSE) /* as receiver.c does */
        bytes_clear(&c->entry_pieces);
    for (unsigned i = 0; i < w->incoming->count; i++)
        check_understood(m, w->incoming->entries[i]);
    w->asks_again = check_repeats_vote(m, &w->incoming->message) ? w->incoming->message.from : 0;
    err = deliver_message(&m->shared, machine_ms(m), &c->hello, w->incoming, &refusal);
    incoming_clear(w->incoming);
    if (err == ERR_REFUSED) {
        c->refusal = refusal;
        c->refused_at = w->now + frame_delay(w, c->to, c->from);
        c->closed = true;
    } else if (err != 0)
        conn_break(w, c);
}

static bool is_another(const struct snapshot_in *now, const struct snapshot_in *before)
{
    return now->state == SNAPSHOT_RECEIVING &&
           (before->state != SNAPSHOT_RECEIVING || !dump_id_equal(&now->id, &before->id));
}

/* As receiver.c does it. */
static void deliver_chunk(struct world *w, struct machine *m, struct packet *p)
{
    struct snapshot_in before = m->shared.snapshot.incoming;
    struct chunk chunk;
    enum err err = chunk_decode(view_of(p->data, p->size), &chunk);
    bool wanted = false;

    if (err != 0) {
        undecodable(w, p->conn, err);
        return;
    }
    trace(w, TRACE_CHUNK, m, p->conn->from + 1, chunk.dump.pos.index, chunk.offset, chunk.bytes.size);
    wanted = snapshot_receive_chunk(&m->shared, machine_ms(m), &p->conn->hello, &chunk) == SNAPSHOT_WRITE;
    m->snapshots_begun += p->sent_at > w->healed_at && is_another(&m->shared.snapshot.incoming, &before);
    if (wanted)
        snapshot_wrote(&m->shared, &chunk, incoming_write(SIM_INCOMING, &chunk, incoming_pace(&m->shared)));
}

static void deliver_taken(struct world *w, struct machine *m, struct packet *p)
{
    struct chunk_taken taken;
    enum err err = chunk_taken_decode(view_of(p->data, p->size), &taken);

    if (err != 0) {
        undecodable(w, p->conn, err);
        return;
    }
    trace(w, TRACE_CHUNK_TAKEN, m, p->conn->from + 1, taken.dump.pos.index, taken.offset, 0);
    (void)snapshot_handle_response(&m->shared, machine_ms(m), &p->conn->hello, &taken);
}

static void deliver_report(struct world *w, struct machine *m, struct packet *p)
{
    struct hash_report report;
    enum err err = hash_report_decode(view_of(p->data, p->size), &report);

    if (err != 0) {
        undecodable(w, p->conn, err);
        return;
    }
    trace(w, TRACE_HASH, m, p->conn->from + 1, report.applied.index, report.applied.hash, report.quarantined);
    (void)integrity_reported(&m->shared, &p->conn->hello, &report);
}

static void deliver_mismatch(struct world *w, struct machine *m, struct packet *p)
{
    struct hash_mismatch mismatch;
    bool whole = false;
    enum err err = hash_mismatch_decode(view_of(p->data, p->size), &mismatch);

    if (err != 0) {
        undecodable(w, p->conn, err);
        return;
    }
    trace(w, TRACE_HASH_MISMATCH, m, p->conn->from + 1, mismatch.yours.index, mismatch.yours.hash, mismatch.ours);
    whole = disk_store_is_intact(&m->kv);
    (void)integrity_mismatched(&m->shared, &p->conn->hello, &mismatch);
    if (whole && m->shared.integrity.quarantined)
        check_mismatch(m, &w->machines[p->conn->from], &mismatch);
}

static void deliver_space(struct world *w, struct machine *m, struct packet *p)
{
    struct space_report report;
    enum err err = space_report_decode(view_of(p->data, p->size), &report);

    if (err != 0) {
        undecodable(w, p->conn, err);
        return;
    }
    retention_reported(&m->shared, machine_ms(m), p->conn->hello.from, &report);
}

static void deliver_piece(struct world *w, struct packet *p)
{
    enum err err = entry_pieces_add(&p->conn->entry_pieces, view_of(p->data, p->size));

    if (err != 0)
        undecodable(w, p->conn, err);
}

static void deliver(struct world *w, struct machine *m, struct packet *p)
{
    if (deliver_is_bulk(p->type, p->size))
        deliver_contact(&m->shared, machine_ms(m), p->conn->hello.from);
    if (p->type == FRAME_CHUNK)
        deliver_chunk(w, m, p);
    else if (p->type == FRAME_CHUNK_TAKEN)
        deliver_taken(w, m, p);
    else if (p->type == FRAME_HASH)
        deliver_report(w, m, p);
    else if (p->type == FRAME_HASH_MISMATCH)
        deliver_mismatch(w, m, p);
    else if (p->type == FRAME_SPACE)
        deliver_space(w, m, p);
    else if (p->type == FRAME_ENTRY_PIECE)
        deliver_piece(w, p);
    else
        deliver_one_message(w, m, p);
}

void net_arrive_in_part(struct world *w, uint32_t packet, unsigned generation)
{
    const struct conn *c = w->packets[packet].conn;
    struct machine *m = &w->machines[c->to];
    const bool is_read = !c->closed && m->up && !m->paused && m->generation == generation;

    if (is_read && net_open(w, c->from, c->to)) {
        w->current = m;
        deliver_contact(&m->shared, machine_ms(m), c->hello.from);
        machine_touched(m);
    }
    net_drop_packet(w, packet);
}

void net_arrive(struct world *w, uint32_t packet, unsigned generation)
{
    struct conn *c = w->packets[packet].conn;
    struct machine *m = &w->machines[c->to];

    if (c->closed || !m->up || m->generation != generation) {
        conn_break(w, c);
        net_drop_packet(w, packet);
        return;
    }
    if (hold_back(w, packet, generation))
        return;
    w->current = m;
    deliver(w, m, &w->packets[packet]);
    net_drop_packet(w, packet);
    machine_touched(m);
    w->asks_again = 0;
}
