/* service_calls.c -- writes and reads of one key, as a state machine that never blocks.
 *
 * The event loop has many calls open; service_write and service_get make one each and wait for it.
 * All of them share batches. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "server/service/service_private.h"
#include "server/state/space.h"
#include "wire/txn.h"

#define ROOM_PAUSE_US       2000u /* before another look whether there is space */
#define TXN_KEY_BYTES       4096u /* each key of a transaction may split a page */
#define LEADERLESS_PAUSE_US (1000u * LEADERLESS_PAUSE_MS)

struct service_call {
    struct request request; /* first, so that one of requests_take is a call */
    void *owner;
    enum service_code code; /* OK: it has begun; else the last try has failed */
    struct entry *entry;    /* of a write, until that has ended; NULL: a read */
    uint64_t size;          /* of a set: bytes of key and value; 0: a delete */
    enum service_consistency consistency;
    unsigned deadline_ms;
    raft_time began;
    /* us: end of the pause before the next try, or of a wait that sleeps; 0: it does neither */
    uint64_t retry_at;
    bool retried;
    unsigned room_tries;    /* for service_look_for_room */
    raft_time wait_until;   /* 0: it does not wait for a change */
    uint64_t etag;          /* of a wait: the key must have another one */
    struct command renewal; /* its condition */
    size_t key_size;        /* of a read */
    uint8_t key[RECORD_KEY_MAX];
};

struct service_call *service_call_new(void *owner)
{
    struct service_call *c = xcalloc(1, sizeof *c);

    c->owner = owner;
    c->request.notifies = true;
    c->request.output.limit = SIZE_MAX / 2;
    return c;
}

void *service_call_owner(const struct service_call *c)
{
    return c->owner;
}

void service_call_free(struct service_call *c)
{
    free(c);
}

/* Deletions need no space. A key with a time to live is in an index, too. */
static uint64_t space_needed(const struct service_write *w)
{
    uint64_t size = w->op == SERVICE_SET ? (w->ttl_ms != 0 ? 2 : 1) * w->key.size + w->value.size : 0;
    struct txn_step step;

    for (struct view rest = w->steps; w->op == SERVICE_TXN && txn_take(&rest, &step);)
        size += step.kind == TXN_PUT ? step.key.size + step.value.size + TXN_KEY_BYTES : 0;
    return size;
}

void service_call_write(struct service_call *c, const struct service_write *w)
{
    enum command_op set = w->ttl_ms != 0 ? COMMAND_SET_TTL : COMMAND_SET;
    const struct command command = {
        .op = w->op == SERVICE_TXN      ? COMMAND_TXN
              : w->op == SERVICE_DELETE ? COMMAND_DELETE
                                        : set,
        .condition = w->condition,
        .expected = w->expected,
        .key = w->key,
        .value = w->op == SERVICE_TXN ? w->steps : w->value,
        .ttl_ms = w->ttl_ms,
    };

    CHECK(w->op != SERVICE_TXN || w->value.size == 0);
    if (w->op == SERVICE_RENEW) {
        service_call_get(c, w->key, SERVICE_LINEARIZABLE);
        c->renewal = command;
        c->request.renews = true;
        return;
    }
    c->entry = command_entry(&command);
    c->request.renews = false;
    c->size = space_needed(w);
    c->deadline_ms = SERVICE_DEADLINE_MS;
}

static void prepare_read(struct service_call *c, enum service_consistency consistency)
{
    c->key_size = 0;
    c->request.of_key = true;
    c->consistency = consistency;
    c->deadline_ms = SERVICE_DEADLINE_MS;
    c->wait_until = 0;
    c->request.renews = false;
}

void service_call_get(struct service_call *c, struct view key, enum service_consistency consistency)
{
    CHECK(key.size > 0);
    CHECK(key.size <= sizeof c->key);
    prepare_read(c, consistency);
    memcpy(c->key, key.data, key.size);
    c->key_size = key.size;
}

void service_call_barrier(struct service_call *c, enum service_consistency consistency)
{
    prepare_read(c, consistency);
}

void service_call_commit_barrier(struct service_call *c, enum service_consistency consistency)
{
    prepare_read(c, consistency);
    c->request.of_key = false;
}

void service_call_wait(struct service_call *c, struct view key, uint64_t etag, unsigned ms)
{
    service_call_get(c, key, SERVICE_LINEARIZABLE);
    c->etag = etag;
    c->wait_until = clock_now_ms() + ms;
}

/* ---- tries ---- */

static enum service_code begin_write(struct shared *s, struct service_call *c, uint64_t room, uint64_t used)
{
    enum service_code code = service_may_begin(s);

    if (s->lifecycle.phase == PHASE_JOINING)
        c->began = 0; /* a leader may take long, so it does not wait for one */
    if (code == SERVICE_OK && command_needs_format(c->entry))
        code = changeover_state(s);
    /* An older leader would ignore a time to live. */
    if (code == SERVICE_NOT_LEADER && command_needs_format(c->entry) && changeover_awaits(s, 0, raft_leader(s->raft)))
        code = SERVICE_OLD_FORMAT;
    if (code == SERVICE_OK && !space_allows(s, c->size, room, used))
        code = SERVICE_NO_SPACE;
    if (code == SERVICE_OK)
        request_begin_batched_write(s, &c->request, entry_ref(c->entry));
    return code;
}

static enum service_code begin_read(struct shared *s, struct service_call *c)
{
    c->request.term = raft_current_term(s->raft);
    if (c->request.renews && service_may_begin(s) != SERVICE_OK)
        return service_may_begin(s);
    if (integrity_is_quarantined(s))
        return SERVICE_QUARANTINED;
    if (c->consistency == SERVICE_STALE) {
        request_end(s, &c->request, REQUEST_DONE);
        return SERVICE_OK;
    }
    if (s->lifecycle.phase == PHASE_DRAINING || s->lifecycle.phase == PHASE_INVITED || s->lifecycle.failure != 0)
        return SERVICE_STOPPING;
    if (c->wait_until != 0)
        request_wait(s, &c->request, view_of(c->key, c->key_size));
    return s->lifecycle.phase == PHASE_SERVING && request_begin_read(s, &c->request) ? SERVICE_OK : SERVICE_NO_QUORUM;
}

void service_calls_begin(struct node *n, struct service_call *const *calls, unsigned count, struct service_stamp *stamp)
{
    uint64_t used = 0, room = kv_store_space(n->kv, &used);
    raft_time now = clock_now_ms();
    struct shared *s = node_lock(n);

    for (unsigned i = 0; i < count; i++) {
        struct service_call *c = calls[i];

        c->retried = c->retry_at != 0;
        c->retry_at = 0;
        if (!c->retried) {
            c->began = now;
            c->room_tries = SERVICE_ROOM_TRIES;
        }
        c->code = c->entry != NULL ? begin_write(s, c, room, used) : begin_read(s, c);
        if (c->code != SERVICE_OK)
            request_end(s, &c->request, REQUEST_LOST);
    }
    service_fill_stamp(s, stamp);
    node_unlock(n, &s); /* proposes the batch, if its time has come */
}

/* Whether the call, which has failed, pauses and tries again: for want of a leader or of space. */
static bool pauses(const struct node *n, struct service_call *c)
{
    bool leaderless = c->code == SERVICE_NO_LEADER || c->code == SERVICE_LOST || c->code == SERVICE_NO_QUORUM;
    raft_time most = c->entry != NULL || c->request.renews ? SERVICE_DEADLINE_MS : 4 * n->options.election_ms;

    if (clock_now_ms() >= c->began + (most < c->deadline_ms ? most : c->deadline_ms) ||
        (!leaderless && (c->code != SERVICE_NO_SPACE || c->room_tries == 0)))
        return false;
    c->retry_at = clock_now_us() + (leaderless ? LEADERLESS_PAUSE_US : ROOM_PAUSE_US);
    return true;
}

static void try_again(struct node *n, struct service_call *c)
{
    struct service_stamp outdated;
    struct entry *copy = NULL;

    if (c->code == SERVICE_NO_SPACE)
        service_look_for_room(n, &c->room_tries);
    /* An entry that was proposed has a position, and the log may still have it. */
    if (c->code == SERVICE_LOST && entry_decode(&(struct view){c->entry->bytes, c->entry->size}, &copy) == 0) {
        entry_unref(c->entry);
        c->entry = copy;
    }
    service_calls_begin(n, &c, 1, &outdated);
}

uint64_t service_call_due(const struct service_call *c)
{
    uint64_t look_at = atomic_load_explicit(&c->request.look_at, memory_order_relaxed);

    if (c->retry_at != 0)
        return c->retry_at;
    return look_at != 0 ? look_at : 1000 * (c->began + c->deadline_ms);
}

void service_call_look(struct node *n, struct service_call *c)
{
    struct shared *s = NULL;

    if (c->retry_at != 0 && c->code != SERVICE_OK) {
        /* Of thousands that wait for a leader, one looks for all. */
        if (c->code != SERVICE_NO_SPACE && clock_now_us() < n->leaderless_until && pauses(n, c))
            return;
        try_again(n, c);
        if (c->code == SERVICE_NO_LEADER || c->code == SERVICE_NO_QUORUM)
            n->leaderless_until = clock_now_us() + LEADERLESS_PAUSE_US;
        return;
    }
    s = node_lock(n);
    if (c->retry_at != 0)
        request_wake(s, &c->request);
    else if (clock_now_ms() >= c->began + c->deadline_ms)
        request_abandon(s, &c->request);
    c->retry_at = 0;
    node_unlock(n, &s); /* proposes a batch whose window is over */
}

/* ---- the end ---- */

struct notifier *service_notifier(struct node *n)
{
    return &n->notifier;
}

struct service_call *service_calls_take(struct node *n)
{
    return (struct service_call *)requests_take(&n->shared.requests);
}

/* Fills stamp and text. */
static void explain(struct node *n, struct service_result *r)
{
    struct shared *s = node_lock(n);

    service_fill_stamp(s, &r->stamp);
    if (r->code == SERVICE_QUARANTINED)
        snprintf(r->text, sizeof r->text,
                 "the store of this member is quarantined (%s) until a leader has sent it a snapshot: ask another "
                 "member",
                 s->integrity.reason);
    node_unlock(n, &s);
}

static void take_outcome(struct request *q, struct bytes *report, struct service_result *r)
{
    FAILPOINT("answer-known");
    r->stamp.index = q->index;
    r->revision = q->result.key_revision;
    r->store_revision = q->result.store_revision;
    r->applied = q->result;
    if (report != NULL && q->output.size > 0) {
        bytes_clear(report);
        *report = bytes_move(&q->output);
    }
    r->created = q->result.outcome == COMMAND_CREATED;
    if (q->result.outcome == COMMAND_ABSENT)
        r->code = SERVICE_NOT_FOUND;
    else if (q->result.outcome == COMMAND_FAILED_CONDITION)
        r->code = SERVICE_CONDITION_FAILED;
}

static void read_key(struct node *n, const struct service_call *c, struct bytes *value, struct service_result *r)
{
    struct view key = view_of(c->key, c->key_size);
    struct kv_as_of as_of = {r->stamp.index, 0};

    bytes_reset(value);
    r->found = (struct record){.revision = 0};
    r->code = service_of_store(n, kv_store_get(n->kv, key, value, &r->found, &as_of), key, r);
    r->revision = r->found.revision;
    r->stamp.index = as_of.applied;
    r->store_revision = MAX(as_of.store_revision, 1);
    r->applied = (struct command_result){.deleted = 0};
    if (key.size == 0 && r->code == SERVICE_NOT_FOUND)
        r->code = SERVICE_OK;
}

/* A read of the store would be a fifth of the cost, so it asks the clock first; but not for a
 * lease, whose answer has the revision. NO_QUORUM has the call try again: the key is being deleted,
 * or the leader is new. */
static enum service_code renew(struct node *n, const struct service_call *c, struct service_result *r)
{
    struct view key = view_of(c->key, c->key_size);
    struct bytes none = {.limit = 0};
    struct command_result ignored;
    struct shared *s = node_lock(n);

    r->stamp.index = raft_applied_index(s->raft);
    if (record_lease_id(key) != 0 || !countdowns_recall(s, c->request.index, key, &r->found)) {
        node_unlock_unchanged(n, &s);
        read_key(n, c, &none, r);
        bytes_clear(&none);
        s = node_lock(n);
    }
    r->revision = r->found.revision;
    if (r->code == SERVICE_OK && !command_decide(&c->renewal, 0, r->found.revision, &ignored))
        r->code = SERVICE_CONDITION_FAILED;
    if (r->code == SERVICE_OK && r->found.ttl_ms == 0) {
        snprintf(r->text, sizeof r->text, "this key has no time to renew: write it with ?ttl=30s to give it one");
        r->code = SERVICE_CONFLICT;
    }
    if (r->code == SERVICE_OK && !countdowns_renew(s, clock_now_ms(), c->request.term, &r->found, r->stamp.index))
        r->code = SERVICE_NO_QUORUM;
    node_unlock_unchanged(n, &s); /* the clock has only moved to a later slot */
    return r->code;
}

/* Whether the key is as before and there is time left: then the wait sleeps, and ends with another
 * read. */
static bool sleeps(struct node *n, struct service_call *c, const struct service_result *r)
{
    bool is_read = r->code == SERVICE_OK || r->code == SERVICE_NOT_FOUND;
    bool goes_on = is_read && r->revision == c->etag && clock_now_ms() < c->wait_until;
    struct shared *s = node_lock(n);

    if (goes_on) {
        c->retried = true;
        c->began = c->wait_until;
        c->retry_at = 1000 * c->wait_until;
        request_sleep(s, &c->request);
    } else {
        request_end_wait(s, &c->request);
    }
    node_unlock(n, &s);
    return goes_on;
}

bool service_call_ended(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r)
{
    if (atomic_load(&c->request.state) == REQUEST_WAITING)
        return false;
    c->retry_at = 0;
    if (c->code == SERVICE_OK)
        c->code = service_request_code(&c->request);
    if (c->entry == NULL && (c->code == SERVICE_LOST || c->code == SERVICE_UNKNOWN))
        c->code = SERVICE_NO_QUORUM;
    if (c->code != SERVICE_OK && pauses(n, c))
        return false;
    r->code = c->code;
    r->revision = 0;
    r->created = false;
    r->text[0] = '\0';
    if (c->code != SERVICE_OK || c->retried)
        explain(n, r);
    if (c->code == SERVICE_OK && c->entry != NULL)
        take_outcome(&c->request, value, r);
    else if (c->code == SERVICE_OK && c->request.renews)
        c->code = renew(n, c, r);
    else if (c->code == SERVICE_OK && c->request.of_key)
        read_key(n, c, value, r);
    if ((c->code == SERVICE_NO_QUORUM && pauses(n, c)) || (c->request.key_hash != 0 && sleeps(n, c, r)))
        return false;
    entry_unref(c->entry);
    c->entry = NULL;
    return true;
}

void service_call_abandon(struct node *n, struct service_call *c)
{
    struct shared *s = node_lock(n);

    request_forget(s, &c->request, clock_now_ms());
    node_unlock(n, &s);
    bytes_clear(&c->request.output);
    entry_unref(c->entry);
    c->entry = NULL;
    c->retry_at = 0;
}

/* ---- threads that wait for one call ---- */

static void run(struct node *n, struct service_call *c, unsigned deadline_ms, struct bytes *value,
                struct service_result *r)
{
    c->deadline_ms = deadline_ms;
    service_calls_begin(n, &c, 1, &r->stamp);
    while (!service_call_ended(n, c, value, r)) {
        if (c->retry_at == 0) {
            node_await(n, &c->request, c->began + deadline_ms);
            continue;
        }
        nanosleep(&(struct timespec){.tv_nsec = 1000 * (long)(c->retry_at - clock_now_us())}, NULL);
        try_again(n, c);
    }
}

void service_write(struct node *n, const struct service_write *w, unsigned deadline_ms, struct service_result *r)
{
    struct service_call c = {.owner = NULL};

    service_call_write(&c, w);
    run(n, &c, deadline_ms, NULL, r);
}

void service_get(struct node *n, struct view key, enum service_consistency consistency, unsigned deadline_ms,
                 struct bytes *value, struct service_result *r)
{
    struct service_call c = {.owner = NULL};

    service_call_get(&c, key, consistency);
    run(n, &c, deadline_ms, value, r);
}

void service_commit_barrier(struct node *n, enum service_consistency consistency, unsigned deadline_ms,
                            struct service_result *r)
{
    struct service_call c = {.owner = NULL};

    service_call_commit_barrier(&c, consistency);
    run(n, &c, deadline_ms, NULL, r);
}
