/* client_many.c -- bulk writes and restores, entry by entry as a server does them: a bulk write is
 * one entry (service_bulk.c); a restore replaces the whole store with a begin, parts and an end,
 * each proposed when the one before it is applied (service_restore.c). */
#include <string.h>

#include "base/check.h"
#include "sim.h"

#define ROOM (CLIENT_BATCH * (SIM_VALUE_MAX + 64u))

/* As service_propose. */
static bool propose(struct machine *m, struct request *r, const struct command *c)
{
    struct entry *e = envelopes_entry(&m->shared.envelopes, c);
    struct raft_status status = raft_status(m->shared.raft);
    raft_index index = 0;

    if (status.role == RAFT_LEADER)
        index = shared_propose(&m->shared, machine_ms(m), e, NULL);
    if (index == 0)
        entry_unref(e);
    else
        request_begin_write(&m->shared, r, index, status.term);
    return index != 0;
}

/* A lease is only an attribute here: nobody grants or revokes it. */
static void append_record(struct machine *m, struct bytes *records, unsigned key, uint64_t value)
{
    struct record r = {.key = key_name(key), .value = value_bytes(m->world, value)};

    r.ttl_ms = ttl_draw(m);
    if (r.ttl_ms == 0)
        r.lease = sim_below(m->world, 3);
    command_part_append(records, &r);
}

/* ---- a bulk write ---- */

/* Some keys in a random order. A few keys occur twice; the later value counts. */
static void many_records(struct world *w, struct client *c, struct machine *m, struct bytes *records)
{
    unsigned first = (unsigned)sim_below(w, w->config.keys);
    unsigned count = (unsigned)sim_between(w, 1, w->config.keys);

    for (unsigned i = 0; i < count; i++) {
        unsigned key = (first + i) % (unsigned)w->config.keys;

        if (key + 1 == w->quiet)
            continue;
        if (sim_random_event(w, 100))
            append_record(m, records, key, w->next_value++);
        append_record(m, records, key, op_new(w, c, OP_PUT, key)->value);
    }
}

bool many_begin(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    struct command command = {.op = COMMAND_SET_MANY};
    struct bytes records;
    bool begun = false;

    bytes_init(&records, ROOM);
    p->op = w->op_count;
    many_records(w, c, m, &records);
    p->ops = (unsigned)(w->op_count - p->op);
    command.value = bytes_view(&records);
    begun = p->ops > 0 && propose(m, &p->request, &command);
    bytes_clear(&records);
    if (!begun)
        w->op_count = p->op;
    return begun;
}

/* ---- a backup ---- */

/* As for a backup of another cluster. The revision bump is the shortest, since the checker has a
 * fact for each index. */
static bool begins_with_bump(const struct world *w, const struct machine *m)
{
    return w->tally.bumps < w->config.bumps && m->shared.format_upgrade.format >= FORMAT_USERS;
}

bool restore_begin(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    const struct command first = {.op = begins_with_bump(w, m) ? COMMAND_BUMP : COMMAND_RESTORE_BEGIN};

    if (m->shared.store.client_restores || w->quiet != 0 || !propose(m, &p->request, &first))
        return false;
    m->shared.store.client_restores = true;
    c->restore = (struct restore){.goes_on = true, .bumps = first.op == COMMAND_BUMP};
    p->op = w->op_count;
    p->ops = (unsigned)w->config.keys;
    for (unsigned key = 0; key < p->ops; key++)
        op_new(w, c, sim_random_event(w, 300) ? OP_DROP : OP_PUT, key);
    return true;
}

/* The next part has some of the remaining keys. */
static void next_part(struct client *c, struct machine *m, struct pending *p, struct bytes *records, uint64_t *count)
{
    struct world *w = m->world;
    unsigned max = (unsigned)sim_between(w, 1, w->config.keys);

    for (; c->restore.next < p->ops && *count < max; c->restore.next++) {
        const struct op *op = &w->ops[p->op + c->restore.next];

        if (op->kind == OP_DROP)
            continue;
        append_record(m, records, op->key, op->value);
        (*count)++;
    }
}

static bool next_entry(struct client *c, struct machine *m, struct pending *p)
{
    struct restore *r = &c->restore;
    struct command command = {.op = COMMAND_RESTORE_PART, .restore_begin = r->begin, .records = r->count};
    struct bytes records;
    uint64_t count = 0;
    bool begun = false;

    bytes_init(&records, ROOM);
    next_part(c, m, p, &records, &count);
    if (count == 0)
        command.op = COMMAND_RESTORE_END;
    r->ends = count == 0;
    r->count += count;
    command.value = bytes_view(&records);
    begun = propose(m, &p->request, &command);
    bytes_clear(&records);
    return begun;
}

/* Only an applied end changes the store, whatever happened to the other entries. */
static void restore_over(struct client *c, struct machine *m, struct pending *p, bool took_place)
{
    if (!took_place)
        p->request.state = REQUEST_LOST;
    c->restore.goes_on = false;
    m->shared.store.client_restores = false;
}

bool restore_goes_on(struct client *c, struct machine *m, struct pending *p)
{
    const struct request *q = &p->request;
    bool staged = q->state == REQUEST_DONE && q->result.outcome == COMMAND_STAGED;

    if (c->restore.bumps && q->state == REQUEST_DONE) {
        c->restore.bumps = false;
        if (propose(m, &p->request, &(struct command){.op = COMMAND_RESTORE_BEGIN}))
            return true;
    }
    if (c->restore.begin == 0)
        c->restore.begin = q->index;
    if (staged && next_entry(c, m, p))
        return true;
    restore_over(c, m, p, c->restore.ends && (q->state != REQUEST_DONE || q->result.outcome == COMMAND_RESTORED));
    return false;
}

void restore_given_up(struct client *c, struct machine *m, struct pending *p)
{
    restore_over(c, m, p, c->restore.ends);
}
