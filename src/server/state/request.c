#include "server/state/request.h"

#include <stdatomic.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/mutants.h"
#include "server/state/shared.h"

#define LONG_AGO_US 1u /* as `since` of a batch, for which 0 means "not yet" */

static void append(struct request_list *l, struct request *r)
{
    r->next = NULL;
    r->previous = l->last;
    if (l->last != NULL)
        l->last->next = r;
    else
        l->first = r;
    l->last = r;
}

static void take_out(struct request_list *l, struct request *r)
{
    if (r->previous != NULL)
        r->previous->next = r->next;
    else
        l->first = r->next;
    if (r->next != NULL)
        r->next->previous = r->previous;
    else
        l->last = r->previous;
}

/* ---- batches ---- */

static unsigned take_eventcount(struct requests *q)
{
    return q->eventcounts_taken++ % REQUEST_EVENTCOUNTS;
}

static void join_batch(struct requests *q, struct request_batch *g, struct request *r)
{
    CHECK(!r->queued);
    if (g->list.first == NULL) {
        g->since = 0;
        g->eventcount = take_eventcount(q);
    }
    r->poll_at = 0;
    r->times = (struct request_times){};
    r->state = REQUEST_WAITING;
    r->eventcount = g->eventcount;
    r->index = 0;
    r->ticket = 0;
    r->batch = g;
    append(&g->list, r);
    g->count++;
    r->queued = true;
    q->waiting++;
}

static void leave_batch(struct request_batch *g, struct request *r)
{
    take_out(&g->list, r);
    g->count--;
    if (g->count == 0)
        g->cost = (struct cost){};
    r->poll_at = 0;
}

static bool is_in_batch(const struct request *r)
{
    return r->index == 0 && r->ticket == 0;
}

static unsigned expected_clients(const struct request_batch *g)
{
    return (g->expected + BATCH_EXPECTED_UNIT / 2) / BATCH_EXPECTED_UNIT;
}

static unsigned window_us(const struct request_batch *g)
{
    unsigned per_client = g->list.first->renews ? BATCH_RENEWAL_US : BATCH_CLIENT_US;

    return MIN(BATCH_SPREAD_US + per_client * expected_clients(g), BATCH_WINDOW_MAX_US);
}

/* For a batch that is sent: moves the estimate of expected clients an eighth of the way to their
 * present number. Rounded down it would stay one short, and the last client would always wait. */
static void update_estimate(struct request_batch *g)
{
    const unsigned present = BATCH_EXPECTED_UNIT * (g->count + g->under_way);

    g->expected = howmany(7 * g->expected + present, 8);
}

/* Whether the batch is to be sent now. If not, the thread of its first request looks again when the
 * time has come. */
static bool is_due(struct request_batch *g, uint64_t now_us)
{
    uint64_t window_ends = 0;

    if (g->list.first == NULL)
        return false;
    if (g->since == 0)
        g->since = now_us;
    window_ends = g->since + window_us(g);
    if (g->count >= expected_clients(g) || now_us >= window_ends)
        return true;
    g->list.first->poll_at = window_ends;
    return false;
}

/* ---- all requests ---- */

static void dequeue(struct shared *s, struct request *r)
{
    struct requests *q = &s->requests;

    CHECK(r->queued);
    if (r->is_local) {
        take_out(&q->local_reads, r);
        r->is_local = false;
    } else if (is_in_batch(r)) {
        leave_batch(r->batch, r);
    } else {
        if (r->batch != NULL)
            r->batch->under_way--;
        if (q->unconfirmed == r)
            q->unconfirmed = r->next;
        take_out(r->ticket != 0 ? &q->reads : &q->writes[r->index % REQUEST_BUCKETS], r);
    }
    r->queued = false;
    q->waiting--;
    if (r->entry == NULL)
        return;
    entry_unref(r->entry);
    r->entry = NULL;
}

void request_end(struct shared *s, struct request *r, enum request_state state)
{
    bool notifies = r->notifies;

    if (r->queued)
        dequeue(s, r);
    if (state == REQUEST_DONE)
        r->times.done_us = s->requests.clock.now_us;
    s->requests.finished |= 1u << (notifies ? REQUEST_NOTIFIER : r->eventcount);
    r->state = state; /* from here on r belongs to its thread, and may be gone */
    if (!notifies)
        return;
    /* The event loop uses r only after it has taken it from this stack. It may empty the stack
     * meanwhile; the exchange then fails, and puts the new top into r->next. */
    r->next = s->requests.ended;
    while (!atomic_compare_exchange_weak(&s->requests.ended, &r->next, r))
        continue;
}

void requests_wake_loop(struct shared *s)
{
    s->requests.finished |= 1u << REQUEST_NOTIFIER;
}

static void end_all(struct shared *s, struct request_list *l, enum request_state state)
{
    while (l->first != NULL)
        request_end(s, l->first, state);
}

/* Reverses the stack of ended requests, and puts them after those that were collected before. */
static void collect_ended(struct requests *q)
{
    struct request **end = &q->collected, *next = NULL;

    while (*end != NULL)
        end = &(*end)->next;
    for (struct request *r = atomic_exchange(&q->ended, NULL); r != NULL; r = next) {
        next = r->next;
        r->next = *end;
        *end = r;
    }
}

struct request *requests_take(struct requests *q)
{
    struct request *r = NULL;

    if (q->collected == NULL)
        collect_ended(q);
    r = q->collected;
    if (r != NULL)
        q->collected = r->next;
    return r;
}

static void await_entry(struct shared *s, struct request *r, raft_index index, raft_term term)
{
    const uint64_t transit_ms = space_in_flight(s).logged / REQUEST_SLOW_LINK_BYTES_A_MS;

    r->index = index;
    r->term = term;
    r->arrives_by = s->requests.clock.now_us / 1000 + MIN(transit_ms, REQUEST_TRANSIT_MAX_MS);
    r->ticket = 0;
    request_times_record_proposed(s, r);
    append(&s->requests.writes[index % REQUEST_BUCKETS], r);
    r->queued = true;
    s->requests.waiting++;
}

void request_begin_write(struct shared *s, struct request *r, raft_index index, raft_term term)
{
    r->state = REQUEST_WAITING;
    r->eventcount = take_eventcount(&s->requests);
    r->batch = NULL;
    await_entry(s, r, index, term);
}

void request_begin_batched_write(struct shared *s, struct request *r, struct entry *e)
{
    join_batch(&s->requests, &s->requests.new_writes, r);
    r->entry = e;
    r->batch->cost = cost_sum(r->batch->cost, e->cost);
}

static void propose(struct shared *s, raft_time now, struct request *r, raft_term term)
{
    struct entry *e = r->entry;
    raft_index index = shared_propose(s, now, e, NULL);

    if (index == 0) {
        request_end(s, r, REQUEST_BUSY);
        return;
    }
    leave_batch(&s->requests.new_writes, r);
    r->entry = NULL; /* the tail has it */
    s->requests.waiting--;
    s->requests.new_writes.under_way++;
    await_entry(s, r, index, term);
}

static void propose_batch(struct shared *s, uint64_t now_us)
{
    struct request_batch *g = &s->requests.new_writes;
    struct raft_status status;

    if (g->list.first == NULL)
        return;
    status = raft_status(s->raft);
    if (status.role != RAFT_LEADER || status.transferring || revision_bump_is_pending(s))
        end_all(s, &g->list, REQUEST_LOST);
    if (!is_due(g, now_us))
        return;
    update_estimate(g);
    while (g->list.first != NULL)
        propose(s, now_us / 1000, g->list.first, status.term);
}

bool request_begin_read(struct shared *s, struct request *r)
{
    if (raft_leader(s->raft) == 0 || (integrity_is_quarantined(s) && !BROKEN(DOUBT_READS)))
        return false;
    s->counters.reads++;
    join_batch(&s->requests, r->renews ? &s->requests.new_renewals : &s->requests.new_reads, r);
    /* No thread looks at the window of a wait that a change has woken. So its batch goes at
     * once. */
    if (request_waits_for_change(r))
        s->requests.new_reads.since = LONG_AGO_US;
    return true;
}

static void ask(struct requests *q, struct request *r, uint64_t ticket)
{
    leave_batch(r->batch, r);
    r->ticket = ticket;
    r->times.sent_us = q->clock.now_us;
    append(&q->reads, r);
    if (q->unconfirmed == NULL)
        q->unconfirmed = r;
    r->batch->under_way++;
}

/* One ticket for the whole batch: it is drawn after each of the reads came. */
static void ask_batch(struct shared *s, struct request_batch *g, uint64_t now_us)
{
    uint64_t ticket;

    if (!is_due(g, now_us))
        return;
    update_estimate(g);
    ticket = raft_read(s->raft, now_us / 1000);
    if (ticket == 0)
        end_all(s, &g->list, REQUEST_LOST);
    while (g->list.first != NULL)
        ask(&s->requests, g->list.first, ticket);
}

/* ---- local reads ---- */

void requests_record_response(struct shared *s, raft_index index)
{
    s->requests.responded = MAX(s->requests.responded, index);
}

void request_begin_local_read(struct shared *s, struct request *r)
{
    struct requests *q = &s->requests;

    CHECK(!r->queued);
    if (q->responded <= s->store.readable || BROKEN(LOCAL_READ_AT_ONCE)) {
        request_end(s, r, REQUEST_DONE);
        return;
    }
    r->state = REQUEST_WAITING;
    r->eventcount = take_eventcount(q);
    r->index = q->responded;
    r->is_local = true;
    request_times_record_local(s, r);
    append(&q->local_reads, r);
    r->queued = true;
    q->waiting++;
}

static void note_needs(struct requests *q, const struct request *r)
{
    q->read_needs = r->index;
    q->read_is_scan = !r->of_key;
}

/* After advance_reads, which sets read_needs again. */
static void advance_local_reads(struct shared *s)
{
    struct requests *q = &s->requests;
    struct request *r = q->local_reads.first;

    while (r != NULL && r->index <= s->store.readable) {
        request_end(s, r, REQUEST_DONE);
        r = q->local_reads.first;
    }
    if (r != NULL && (q->read_needs == 0 || r->index < q->read_needs))
        note_needs(q, r);
}

/* ---- reads that wait for a change ---- */

/* The seed is a private address, so that clients cannot choose keys that share a bucket. */
static uint64_t hash_of(const struct shared *s, struct view key)
{
    return checksum(key.data, key.size, (uintptr_t)s) | 1;
}

/* The lowest bit of a hash is always set, so that it is never 0. */
static struct wait_list *waits_of(struct shared *s, uint64_t hash)
{
    return &s->requests.waits[hash / 2 % REQUEST_WAIT_BUCKETS];
}

void request_wait(struct shared *s, struct request *r, struct view key)
{
    request_end_wait(s, r);
    r->key_hash = hash_of(s, key);
    r->changed = false;
    r->sleeps = false; /* its last user may have gone while it slept */
    LIST_INSERT_HEAD(waits_of(s, r->key_hash), r, waits);
    s->requests.waits_open++;
}

bool request_waits_for_change(const struct request *r)
{
    return r->key_hash != 0;
}

void request_end_wait(struct shared *s, struct request *r)
{
    if (r->key_hash == 0)
        return;
    LIST_REMOVE(r, waits);
    r->key_hash = 0;
    s->requests.waits_open--;
}

void request_sleep(struct shared *s, struct request *r)
{
    r->sleeps = true;
    if (r->changed)
        request_wake(s, r);
}

void request_wake(struct shared *s, struct request *r)
{
    if (!r->sleeps) {
        r->changed = true; /* its read may have come too early for this change */
        return;
    }
    r->changed = false;
    if (!request_begin_read(s, r))
        request_end(s, r, REQUEST_LOST);
    r->sleeps = false;
}

static void wake_key(struct shared *s, struct view key)
{
    uint64_t hash = hash_of(s, key);

    for (struct request *r = LIST_FIRST(waits_of(s, hash)); r != NULL; r = LIST_NEXT(r, waits))
        if (r->key_hash == hash)
            request_wake(s, r);
}

static void wake_all(struct shared *s)
{
    for (unsigned i = 0; i < REQUEST_WAIT_BUCKETS && s->requests.waits_open > 0; i++)
        for (struct request *r = LIST_FIRST(&s->requests.waits[i]); r != NULL; r = LIST_NEXT(r, waits))
            request_wake(s, r);
}

void requests_changed(struct shared *s, const struct changes *changes)
{
    struct key_change change;
    size_t at = 0;

    if (s->requests.waits_open == 0)
        return;
    if (changes->unlisted != 0 || changes->list.size > REQUEST_WAKE_BYTES_MAX) {
        wake_all(s);
        return;
    }
    while (changes_next(changes, &at, &change)) {
        if (!change.record.is_lease)
            wake_key(s, change.record.key);
    }
}

/* ---- how requests end ---- */

static bool is_proposed_write(const struct request *r)
{
    return r->queued && !r->is_local && !is_in_batch(r) && r->ticket == 0;
}

bool request_awaits_applier(const struct shared *s, const struct request *r)
{
    if (!is_proposed_write(r))
        return false;
    if (r->index > raft_commit_index(s->raft))
        return false;
    return availability_for(s, USE_DEADLINE_EXTENSION) == SERVICE_OK;
}

bool request_is_in_transit(const struct shared *s, const struct request *r, raft_time now)
{
    if (!is_proposed_write(r))
        return false;
    if (now >= r->arrives_by)
        return false;
    if (!raft_is_leader(s->raft)) /* a leader that has lost its majority steps down */
        return false;
    return availability_for(s, USE_DEADLINE_EXTENSION) == SERVICE_OK;
}

void request_abandon(struct shared *s, struct request *r)
{
    /* A write that still has its entry was not proposed, so it is certain to have no effect. */
    if (r->queued)
        request_end(s, r, r->entry != NULL ? REQUEST_LOST : REQUEST_UNKNOWN);
}

void request_forget(struct shared *s, struct request *r, raft_time now)
{
    struct request **at = &s->requests.collected;

    request_end_wait(s, r);
    if (r->queued && r->entry != NULL)
        propose(s, now, r, raft_current_term(s->raft));
    if (r->queued)
        dequeue(s, r);
    collect_ended(&s->requests);
    while (*at != NULL && *at != r)
        at = &(*at)->next;
    if (*at == r)
        *at = r->next;
}

bool requests_await(const struct shared *s, raft_index index)
{
    for (const struct request *r = s->requests.writes[index % REQUEST_BUCKETS].first; r != NULL; r = r->next)
        if (r->index == index)
            return true;
    return false;
}

void requests_applied(struct shared *s, raft_index index, raft_term term, const struct command_result *result,
                      struct bytes *outputs)
{
    struct request *next = NULL;

    for (struct request *r = s->requests.writes[index % REQUEST_BUCKETS].first; r != NULL; r = next) {
        next = r->next;
        if (r->index != index)
            continue;
        if (r->term != term && !BROKEN(RESPOND_IN_ANY_TERM)) {
            s->counters.proposals_lost++;
            request_end(s, r, REQUEST_LOST);
            continue;
        }
        if (result != NULL)
            r->result = *result;
        if (result != NULL && result->output_size > 0)
            bytes_append_and_discard(&r->output, view_of(outputs->data + result->output_at, result->output_size));
        requests_record_response(s, index);
        request_end(s, r, REQUEST_DONE);
    }
}

void requests_superseded(struct shared *s, raft_index index)
{
    struct request *next = NULL;

    wake_all(s);
    for (unsigned i = 0; i < REQUEST_BUCKETS; i++)
        for (struct request *r = s->requests.writes[i].first; r != NULL; r = next) {
            next = r->next;
            if (r->index <= index)
                request_end(s, r, REQUEST_UNKNOWN);
        }
}

void requests_repeat_reads(struct shared *s)
{
    end_all(s, &s->requests.reads, REQUEST_LOST);
}

void requests_give_up(struct shared *s)
{
    wake_all(s);
    end_all(s, &s->requests.reads, REQUEST_UNKNOWN);
    end_all(s, &s->requests.local_reads, REQUEST_UNKNOWN);
    end_all(s, &s->requests.new_reads.list, REQUEST_UNKNOWN);
    end_all(s, &s->requests.new_renewals.list, REQUEST_UNKNOWN);
    end_all(s, &s->requests.new_writes.list, REQUEST_LOST);
    for (unsigned i = 0; i < REQUEST_BUCKETS; i++)
        end_all(s, &s->requests.writes[i], REQUEST_UNKNOWN);
}

/* Notes the index that a read needs as soon as it is known. The core names ever later indexes for
 * the same ticket: a read that followed them would never be served while a leader writes all the
 * time. */
static void confirm_reads(struct shared *s)
{
    while (s->requests.unconfirmed != NULL) {
        struct request *r = s->requests.unconfirmed;

        switch (raft_read_poll(s->raft, r->ticket, &r->index)) {
        case RAFT_READ_WAIT:
            return;
        case RAFT_READ_LOST:
            request_end(s, r, REQUEST_LOST);
            break;
        case RAFT_READ_READY:
            request_times_record_confirmed(s, r);
            s->requests.unconfirmed = r->next;
            break;
        }
    }
}

static bool is_shown(const struct shared *s, const struct request *r)
{
    bool of_key = r->of_key || BROKEN(SCAN_TOO_SOON);

    return r->index <= (of_key ? s->store.readable : s->store.published) || BROKEN(READ_UNCOMMITTED);
}

/* Tickets and their indexes only rise: after a read whose index is not even readable, none can be
 * served. */
static void advance_reads(struct shared *s)
{
    struct request *next = NULL;

    confirm_reads(s);
    s->requests.read_needs = 0;
    for (struct request *r = s->requests.reads.first; r != s->requests.unconfirmed; r = next) {
        next = r->next;
        if (is_shown(s, r)) {
            request_end(s, r, REQUEST_DONE);
            continue;
        }
        if (s->requests.read_needs == 0)
            note_needs(&s->requests, r);
        if (r->index > s->store.readable)
            break;
    }
}

void requests_advance(struct shared *s, uint64_t now_us)
{
    request_times_advance(s, now_us);
    propose_batch(s, now_us);
    ask_batch(s, &s->requests.new_reads, now_us);
    ask_batch(s, &s->requests.new_renewals, now_us);
    advance_reads(s);
    advance_local_reads(s);
}
