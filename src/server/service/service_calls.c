/* service_calls.c -- writes and reads of one key, as a state machine that never blocks.
 *
 * A call makes tries. Each try is a struct request (state/request.h), which ends when its entry is
 * applied or its read may be served. A try that fails for want of a leader or of space is repeated
 * after a pause. A wait for a change sleeps between two reads. The try of a renewal is a read, and
 * for a long time a write after it (state/countdowns.h). call_result.c makes the result of a try.
 *
 * The event loop has many calls open; service_write and service_get make one each and wait for it.
 * All of them share batches. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/service/call.h"
#include "server/service/limits.h"
#include "server/service/service_auth.h"
#include "server/service/service_private.h"
#include "server/state/space.h"
#include "wire/txn.h"

#define LEADERLESS_PAUSE_US (1000u * SERVICE_LEADERLESS_PAUSE_MS)

struct service_call *service_call_new(void *owner)
{
    struct service_call *c = xcalloc(1, sizeof *c);

    c->owner = owner;
    c->vouched_version = SERVICE_OF_NO_CLIENT;
    c->request.notifies = true;
    c->request.output.limit = BYTES_NO_LIMIT;
    return c;
}

void *service_call_owner(const struct service_call *c)
{
    return c->owner;
}

void service_call_set_stopwatch(struct service_call *c, struct stopwatch *stopwatch)
{
    c->stopwatch = stopwatch;
}

void service_auth_vouch_for_call(struct service_call *c, uint64_t version)
{
    c->vouched_version = version;
}

static void forget_key(struct service_call *c)
{
    free(c->long_key);
    c->long_key = NULL;
    c->key_size = 0;
}

void service_call_free(struct service_call *c)
{
    if (c != NULL)
        forget_key(c);
    free(c);
}

/* ---- what a call does ---- */

static void prepare(struct service_call *c, enum call_kind kind, enum service_consistency consistency)
{
    CHECK(!c->request.queued); /* the call is not open */
    CHECK(!c->renewal.waits);
    c->kind = kind;
    c->consistency = consistency;
    c->deadline_ms = SERVICE_DEADLINE_MS;
    c->is_limited = false;
    c->wait_until = 0;
    c->is_lease = false;
    c->changes_users = false;
    c->increments = false;
    c->format = 0;
    c->making_us = 0;
    c->auth_refusal = AUTH_DONE;
    forget_key(c);
    c->request.renews = false;
    c->request.of_key = kind != CALL_SCAN_BARRIER;
}

static void copy_key(struct service_call *c, struct view key)
{
    CHECK(key.size > 0);
    CHECK(key.size <= COMMAND_KEY_MAX);
    if (key.size <= sizeof c->short_key)
        memcpy(c->short_key, key.data, key.size);
    else
        c->long_key = memcpy(xmalloc(key.size), key.data, key.size);
    c->key_size = key.size;
}

/* A long entry takes long to reach the disks of a majority. */
static unsigned time_for_size_ms(const struct service_write *w)
{
    return (unsigned)(w->steps.size / SERVICE_TXN_BYTES_A_MS);
}

static void prepare_write(struct node *n, struct service_call *c, const struct command *command)
{
    prepare(c, CALL_WRITE, SERVICE_LINEARIZABLE);
    c->entry = service_make_entry(n, command);
}

static void prepare_auth(struct node *n, struct service_call *c, const struct service_write *w)
{
    const enum auth_outcome outcome = auth_change_check(w->auth);
    struct command command = {.op = COMMAND_AUTH, .envelope.origin = w->origin};
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    if (outcome != AUTH_DONE) {
        prepare(c, CALL_WRITE, SERVICE_LINEARIZABLE);
        c->auth_refusal = outcome;
        return;
    }
    auth_change_encode(w->auth, &encoded);
    command.value = bytes_view(&encoded);
    prepare_write(n, c, &command);
    c->format = auth_change_format(w->auth);
    c->restricts_users = auth_change_restricts(w->auth);
    c->changes_users = true;
}

static void drop_entry(struct service_call *c)
{
    entry_unref(c->entry);
    c->entry = NULL;
}

void service_call_write(struct node *n, struct service_call *c, const struct service_write *w)
{
    struct command command = {.condition = w->condition,
                              .expected = w->expected,
                              .key = w->key,
                              .value = w->value,
                              .envelope.origin = w->origin};

    c->quotas = service_quotas_of(n, w);
    switch (w->op) {
    case SERVICE_SET:
        command.op = w->ttl_ms != 0 ? COMMAND_SET_TTL : COMMAND_SET;
        command.ttl_ms = w->ttl_ms;
        prepare_write(n, c, &command);
        break;
    case SERVICE_DELETE:
        command.op = COMMAND_DELETE;
        prepare_write(n, c, &command);
        break;
    case SERVICE_INCREMENT:
        command.op = COMMAND_INCREMENT;
        command.ttl_ms = w->ttl_ms;
        command.delta = w->delta;
        prepare_write(n, c, &command);
        copy_key(c, w->key);
        c->format = FORMAT_COMPRESSED;
        c->increments = true;
        break;
    case SERVICE_TXN:
        CHECK(w->value.size == 0);
        command.op = COMMAND_TXN;
        command.value = w->steps;
        prepare_write(n, c, &command);
        c->deadline_ms += time_for_size_ms(w);
        break;
    case SERVICE_COMPACT:
    case SERVICE_ERASE:
        command.op = w->op == SERVICE_ERASE ? COMMAND_ERASE : COMMAND_COMPACT;
        command.compact_revision = w->compact_revision;
        prepare_write(n, c, &command);
        break;
    case SERVICE_AUTH:
        prepare_auth(n, c, w);
        break;
    case SERVICE_RENEW:
        prepare(c, CALL_RENEW, SERVICE_CAUGHT_UP);
        copy_key(c, w->key);
        c->is_lease = w->is_lease;
        c->renewal =
            (struct renewal){.name = {call_key(c), c->is_lease},
                             .command = {.op = COMMAND_SET, .condition = w->condition, .expected = w->expected}};
        break;
    }
}

void service_call_get(struct service_call *c, struct view key, enum service_consistency consistency)
{
    prepare(c, CALL_GET, consistency);
    copy_key(c, key);
}

void service_call_get_lease(struct service_call *c, uint64_t id, enum service_consistency consistency)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];

    service_call_get(c, record_lease_key(id, buffer), consistency);
    c->is_lease = true;
}

void service_call_barrier(struct service_call *c, enum service_consistency consistency)
{
    prepare(c, CALL_BARRIER, consistency);
}

void service_call_scan_barrier(struct service_call *c, enum service_consistency consistency)
{
    prepare(c, CALL_SCAN_BARRIER, consistency);
}

void service_call_wait(struct service_call *c, struct view key, uint64_t revision, unsigned ms)
{
    service_call_get(c, key, SERVICE_LINEARIZABLE);
    c->wait_revision = revision;
    c->wait_until = clock_now_ms() + ms;
}

void service_call_limit(struct service_call *c, uint64_t ms)
{
    c->deadline_ms = (unsigned)MIN(c->deadline_ms, ms);
    c->is_limited = ms != UINT64_MAX;
}

/* ---- where the time goes ---- */

static void time_try(const struct service_call *c)
{
    if (c->stopwatch != NULL)
        request_times_replay(&c->request.times, c->stopwatch);
}

/* ---- tries ---- */

static enum service_code may_change_users(const struct shared *s, struct service_call *c)
{
    if (c->restricts_users || s->store.metadata.auth.totals.bytes < SERVICE_AUTH_FREE_BYTES) {
        c->entry->cost.stored = 0;
        c->entry->cost.written = 0;
    }
    return SERVICE_OK;
}

/* Another try would not help a call whose permissions are outdated. */
static enum service_code may_begin(const struct shared *s, struct service_call *c)
{
    const enum service_code code = service_may_propose(s, USE_WRITE);

    if (code != SERVICE_OK && code != SERVICE_LOST)
        return code;
    if (!service_permissions_are_outdated(s, c->vouched_version))
        return code;
    c->may_pause = false;
    return SERVICE_LOST;
}

static bool reads_records(const struct entry *e)
{
    struct command command;
    struct txn_step step;

    CHECK(command_decode(entry_payload(e), &command) == 0);
    if (command.op != COMMAND_TXN)
        return command.op == COMMAND_INCREMENT;
    while (txn_take(&command.value, &step)) {
        if (step.kind == TXN_READ && step.limit > 0)
            return true;
        if (step.kind == TXN_COMPARE && step.target == TXN_VALUE)
            return true;
    }
    return false;
}

/* A read within a transaction is linearizable, and a comparison of values or an increment would
 * have different results on the members. Other writes continue, because they repair keys. */
static enum service_code may_read_records(const struct shared *s, const struct entry *e)
{
    const enum service_code code = availability_for(s, USE_AGREED_DATA);

    return code != SERVICE_OK && reads_records(e) ? code : SERVICE_OK;
}

static enum service_code may_use_format(const struct shared *s, unsigned format)
{
    if (format <= s->format_upgrade.format)
        return SERVICE_OK;
    return format_upgrade_may_be_in_log(s) ? SERVICE_NOT_READY : SERVICE_CONFLICT;
}

static enum service_code begin_write(struct shared *s, struct service_call *c)
{
    enum service_code code = SERVICE_OK;

    if (c->auth_refusal != AUTH_DONE)
        return SERVICE_CONFLICT;
    CHECK(c->entry != NULL);
    if (s->lifecycle.phase == PHASE_JOINING)
        c->may_pause = false; /* it may take long until this server has a leader */
    code = may_begin(s, c);
    if (code == SERVICE_OK)
        code = may_use_format(s, c->format);
    if (code == SERVICE_OK)
        code = may_read_records(s, c->entry);
    if (code == SERVICE_OK && c->changes_users)
        code = may_change_users(s, c);
    if (code != SERVICE_OK)
        return code;
    if (quotas_full(s, c->quotas) != 0)
        return SERVICE_PREFIX_FULL; /* for now: see is_spared_by_quotas */
    if (!space_allows(s, c->entry->cost))
        return SERVICE_NO_SPACE;
    c->awaits_expiry = c->increments && countdowns_is_overdue(s, call_key(c));
    if (c->awaits_expiry)
        return SERVICE_NOT_READY;
    request_begin_batched_write(s, &c->request, entry_ref(c->entry));
    return SERVICE_OK;
}

/* Whether a local read should wait for a store that is not ready. A new cluster's first member and
 * a joining member both open their ports before they have applied anything. */
static bool will_soon_be_ready(const struct shared *s)
{
    if (raft_is_leader(s->raft))
        return true;
    if (s->format_upgrade.format > s->store.published_format)
        return true;
    return raft_leader(s->raft) != 0 && !availability_has_published_join(s);
}

/* A stale or serializable read. */
static enum service_code begin_local_read(struct shared *s, struct service_call *c)
{
    const enum service_code code = availability_for(s, USE_LOCAL_READ);

    if (code == SERVICE_NOT_READY)
        c->may_pause = will_soon_be_ready(s);
    if (code != SERVICE_OK)
        return code;
    if (c->consistency == SERVICE_STALE) {
        request_end(s, &c->request, REQUEST_DONE);
        return SERVICE_OK;
    }
    CHECK(c->request.of_key);
    request_begin_local_read(s, &c->request);
    return SERVICE_OK;
}

static enum service_code begin_linearizable_read(struct shared *s, struct service_call *c)
{
    enum service_code code = availability_for(s, USE_READ);

    if (code == SERVICE_OK && c->consistency != SERVICE_CAUGHT_UP)
        code = availability_for(s, USE_AGREED_DATA);
    if (code != SERVICE_OK)
        return code;
    if (c->wait_until != 0) /* before the read, so that no change falls between the two */
        request_wait(s, &c->request, call_key(c));
    return request_begin_read(s, &c->request) ? SERVICE_OK : SERVICE_NO_QUORUM;
}

static enum service_code begin_read(struct shared *s, struct service_call *c)
{
    c->request.term = raft_current_term(s->raft);
    c->request.renews = c->kind == CALL_RENEW;
    c->renewed.revision = 0;
    if (c->kind == CALL_RENEW)
        countdowns_renewal_begins(s, &c->renewal);
    if (c->kind == CALL_RENEW && may_begin(s, c) != SERVICE_OK) /* only a leader renews */
        return may_begin(s, c);
    if (service_is_linearizable(c->consistency))
        return begin_linearizable_read(s, c);
    return begin_local_read(s, c);
}

static void begin_try(struct shared *s, struct service_call *c, raft_time now)
{
    CHECK(c->phase != CALL_ASLEEP);
    c->retried = c->phase == CALL_PAUSED;
    c->phase = CALL_TRYING;
    c->request.times = (struct request_times){};
    c->awaits_expiry = false;
    if (!c->retried) {
        c->began = now;
        c->may_pause = true;
        c->room_tries = SERVICE_SPACE_TRIES;
    }
    if (c->kind == CALL_WRITE)
        c->code = begin_write(s, c);
    else
        c->code = begin_read(s, c);
    if (c->code != SERVICE_OK) /* the owner learns of this end as of any other */
        request_end(s, &c->request, REQUEST_LOST);
}

void service_calls_begin(struct node *n, struct service_call *const *calls, unsigned count, struct service_stamp *stamp)
{
    const raft_time now = clock_now_ms();
    struct shared *s = service_lock_with_space(n);

    for (unsigned i = 0; i < count; i++)
        begin_try(s, calls[i], now);
    service_fill_stamp(s, stamp);
    node_unlock(n, &s); /* proposes the batch, if its time has come */
}

static bool lacks_leader(enum service_code code)
{
    return code == SERVICE_NO_LEADER || code == SERVICE_LOST || code == SERVICE_NO_QUORUM;
}

/* The time after which a call begins no more pauses. A read gives up on a leader sooner than a
 * write, since its client may ask another member, or for a stale value. */
static raft_time pauses_until(const struct node *n, const struct service_call *c)
{
    const bool needs_this_leader = c->kind == CALL_WRITE || c->kind == CALL_RENEW;
    const bool is_patient = needs_this_leader || c->code == SERVICE_NOT_READY;
    const raft_time max = is_patient ? SERVICE_DEADLINE_MS : SERVICE_READ_ELECTIONS * n->options.election_ms;

    return c->began + MIN(max, c->deadline_ms);
}

/* Has a call whose try has failed pause before the next one. False: it gives up. */
static bool begin_pause(const struct node *n, struct service_call *c)
{
    uint64_t pause_us = 0;

    CHECK(c->code != SERVICE_OK);
    if (!c->may_pause || clock_now_ms() >= pauses_until(n, c))
        return false;
    if (lacks_leader(c->code) || c->code == SERVICE_NOT_READY)
        pause_us = LEADERLESS_PAUSE_US;
    else if (c->code == SERVICE_NO_SPACE && c->room_tries > 0)
        pause_us =
            MAX(SERVICE_SPACE_PAUSE_US, MIN(SERVICE_SPACE_PAUSE_FACTOR * c->making_us, SERVICE_SPACE_PAUSE_MAX_US));
    else
        return false;
    c->phase = CALL_PAUSED;
    c->resume_at_us = clock_now_us() + pause_us;
    call_time_from_now(c, c->code == SERVICE_NO_SPACE ? TIME_DISK : TIME_MAJORITY);
    return true;
}

/* Each try has an entry of its own. The log may still have the last one, with its position; and
 * the envelope is to have the time of this try. */
static void remake_entry(struct node *n, struct service_call *c)
{
    const uint64_t began_us = clock_now_us();
    struct entry *last = c->entry;
    struct command command;

    CHECK(command_decode(entry_payload(last), &command) == 0);
    c->entry = service_make_entry(n, &command);
    entry_unref(last);
    c->making_us = clock_now_us() - began_us;
}

static void try_again(struct node *n, struct service_call *c)
{
    struct service_stamp outdated;

    CHECK(c->phase == CALL_PAUSED);
    if (c->code == SERVICE_NO_SPACE)
        service_poll_for_space(n, c->entry != NULL ? c->entry->cost : call_cost_of_renewal(c), &c->room_tries);
    if (c->kind == CALL_WRITE)
        remake_entry(n, c);
    service_calls_begin(n, &c, 1, &outdated);
}

uint64_t service_call_due(const struct service_call *c)
{
    uint64_t poll_at = atomic_load_explicit(&c->request.poll_at, memory_order_relaxed);

    if (c->phase != CALL_TRYING)
        return c->resume_at_us;
    if (poll_at != 0) /* the window of its batch ends */
        return poll_at;
    return 1000 * (c->began + c->deadline_ms);
}

/* Thousands of calls may wait for a leader. When one has found none, the others pause again without
 * taking the lock. */
static void end_pause(struct node *n, struct service_call *c)
{
    bool known_leaderless = c->code != SERVICE_NO_SPACE && clock_now_us() < n->leaderless_until;

    if (known_leaderless && begin_pause(n, c))
        return;
    try_again(n, c);
    if (c->code == SERVICE_NO_LEADER || c->code == SERVICE_NO_QUORUM)
        n->leaderless_until = clock_now_us() + LEADERLESS_PAUSE_US;
}

static void reach_deadline(struct shared *s, struct service_call *c)
{
    if (!c->is_limited && request_is_in_transit(s, &c->request, clock_now_ms()))
        c->deadline_ms += STALL_POLL_MS;
    else
        request_abandon(s, &c->request);
}

void service_call_poll(struct node *n, struct service_call *c)
{
    struct shared *s = NULL;

    if (c->phase == CALL_PAUSED) {
        end_pause(n, c);
        return;
    }
    s = node_lock(n);
    if (c->phase == CALL_ASLEEP)
        request_wake(s, &c->request);
    else if (clock_now_ms() >= c->began + c->deadline_ms)
        reach_deadline(s, c);
    c->phase = CALL_TRYING;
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

/* A write that is refused, or sent on to the leader, is no failure of the consensus. */
static void count_if_failed(struct node *n, const struct service_call *c)
{
    struct shared *s = NULL;

    if (c->kind != CALL_WRITE)
        return;
    if (!lacks_leader(c->code) && c->code != SERVICE_UNKNOWN)
        return;
    s = node_lock(n);
    s->counters.writes_failed++;
    node_unlock_unchanged(n, &s);
}

/* If the key is as before and there is time left, the wait sleeps, and ends with another read.
 * False: the wait is over. */
static bool begin_sleep(struct node *n, struct service_call *c, const struct service_result *r)
{
    const bool was_read = r->code == SERVICE_OK || r->code == SERVICE_NOT_FOUND;
    const bool sleeps = was_read && r->revision == c->wait_revision && clock_now_ms() < c->wait_until;
    struct shared *s = node_lock(n);

    if (sleeps) {
        c->phase = CALL_ASLEEP;
        c->resume_at_us = 1000 * c->wait_until;
        c->began = c->wait_until;
        c->retried = true;
        request_sleep(s, &c->request);
    } else {
        request_end_wait(s, &c->request);
    }
    node_unlock(n, &s);
    return sleeps;
}

/* The code of a try that has ended. */
static enum service_code code_of_try(const struct service_call *c)
{
    enum service_code code = c->code != SERVICE_OK ? c->code : service_request_code(&c->request);

    /* A read has no effect that could be lost or unknown, and a renewal may be repeated. */
    if (c->kind != CALL_WRITE && (code == SERVICE_LOST || code == SERVICE_UNKNOWN))
        return SERVICE_NO_QUORUM;
    return code;
}

/* The leader can change between a follower's refusal and the stamp that names the leader. */
static bool lacks_redirect_target(const struct service_result *r)
{
    if (r->code != SERVICE_NOT_LEADER)
        return false;
    return r->stamp.leader_id == 0 || r->stamp.leader_id == r->stamp.id;
}

/* A renewal, or a read with SERVICE_WITH_RENEWALS, can find that it has read too early. */
static bool must_read_again(const struct service_call *c)
{
    return c->code == SERVICE_NO_QUORUM || c->code == SERVICE_NOT_READY;
}

/* Only the store tells whether a write makes a full prefix grow, and a try cannot read it under the
 * mutex. A write that is spared tries again at once. */
static bool is_spared_by_quotas(struct node *n, struct service_call *c)
{
    c->full_quotas = service_quotas_reject_entry(n, c->quotas, c->entry);
    if (c->full_quotas != 0)
        return false;
    c->quotas = 0;
    c->phase = CALL_PAUSED;
    c->resume_at_us = clock_now_us();
    return true;
}

bool service_call_ended(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r)
{
    if (atomic_load(&c->request.state) == REQUEST_WAITING)
        return false;
    c->phase = CALL_TRYING;
    c->code = code_of_try(c);
    time_try(c);
    if (c->code == SERVICE_PREFIX_FULL && is_spared_by_quotas(n, c))
        return false;
    if (c->code != SERVICE_OK && begin_pause(n, c))
        return false;

    call_time_from_now(c, TIME_STORE);
    r->code = c->code;
    r->revision = 0;
    r->created = false;
    r->text[0] = '\0';
    if (c->code != SERVICE_OK || c->retried)
        service_explain(n, r);
    if (lacks_redirect_target(r)) {
        c->code = SERVICE_NO_LEADER;
        r->code = SERVICE_NO_LEADER;
        if (begin_pause(n, c))
            return false;
    }
    if (c->code == SERVICE_PREFIX_FULL)
        service_quotas_explain(n, c->full_quotas, r);
    if (c->awaits_expiry)
        snprintf(r->text, sizeof r->text, "the counter has expired, but is not deleted yet: try again");
    if (c->code == SERVICE_CONFLICT)
        call_explain_conflict(c, r);
    if (c->code == SERVICE_OK && !call_complete(n, c, value, r))
        return false;
    if (must_read_again(c) && begin_pause(n, c))
        return false;
    if (request_waits_for_change(&c->request) && begin_sleep(n, c, r))
        return false;
    if (c->renewal.waits)
        call_give_up_renewal(n, c);
    count_if_failed(n, c);
    drop_entry(c);
    return true;
}

void service_call_abandon(struct node *n, struct service_call *c)
{
    struct shared *s = node_lock(n);

    if (c->kind == CALL_WRITE)
        s->counters.writes_failed++;
    time_try(c);
    request_forget(s, &c->request, clock_now_ms());
    node_unlock(n, &s);
    if (c->renewal.waits)
        call_give_up_renewal(n, c);
    bytes_clear(&c->request.output);
    drop_entry(c);
    c->phase = CALL_TRYING;
}

/* ---- threads that wait for one call ---- */

static void run(struct node *n, struct service_call *c, unsigned deadline_ms, struct bytes *value,
                struct service_result *r)
{
    c->deadline_ms = deadline_ms;
    c->stopwatch = stopwatch_of_thread();
    c->vouched_version = service_vouched_version();
    call_time_from_now(c, TIME_QUEUE);
    service_calls_begin(n, &c, 1, &r->stamp);
    while (!service_call_ended(n, c, value, r)) {
        if (c->phase == CALL_TRYING) {
            node_await(n, &c->request, c->began + deadline_ms);
            continue;
        }
        nanosleep(&(struct timespec){.tv_nsec = 1000 * (long)(c->resume_at_us - clock_now_us())}, NULL);
        try_again(n, c);
    }
    forget_key(c);
}

void service_write(struct node *n, const struct service_write *w, unsigned deadline_ms, struct service_result *r)
{
    struct service_call c = {};

    service_call_write(n, &c, w);
    run(n, &c, deadline_ms + time_for_size_ms(w), NULL, r);
}

void service_get(struct node *n, struct view key, enum service_consistency consistency, unsigned deadline_ms,
                 struct bytes *value, struct service_result *r)
{
    struct service_call c = {};

    service_call_get(&c, key, consistency);
    run(n, &c, deadline_ms, value, r);
}

void service_get_lease(struct node *n, uint64_t id, enum service_consistency consistency, unsigned deadline_ms,
                       struct bytes *value, struct service_result *r)
{
    struct service_call c = {};

    service_call_get_lease(&c, id, consistency);
    run(n, &c, deadline_ms, value, r);
}

void service_barrier(struct node *n, enum service_consistency consistency, unsigned deadline_ms,
                     struct service_result *r)
{
    struct service_call c = {};

    service_call_barrier(&c, consistency);
    run(n, &c, deadline_ms, NULL, r);
}

void service_await_commit_briefly(struct node *n, raft_index index)
{
    struct shared *s = node_lock(n);
    const raft_index needed = MAX(index, s->store.deferred);
    const raft_index published = s->store.published;

    node_unlock_unchanged(n, &s);
    if (needed > published)
        (void)node_await_published(n, needed, clock_now_ms() + SERVICE_DEFERRED_MS);
}

void service_scan_barrier(struct node *n, enum service_consistency consistency, unsigned deadline_ms,
                          struct service_result *r)
{
    struct service_call c = {};

    if (consistency == SERVICE_STALE)
        service_await_commit_briefly(n, 0);
    service_call_scan_barrier(&c, consistency);
    run(n, &c, deadline_ms, NULL, r);
}
