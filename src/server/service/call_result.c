/* call_result.c -- makes the result of a call whose request is done: takes a write's outcome, reads
 * the key from the store, or renews its TTL. */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "server/service/call.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/state/space.h"
#include "store/kv/kv_store.h"

/* ---- writes ---- */

static void refuse_auth(enum auth_outcome outcome, struct service_result *r)
{
    r->code = SERVICE_CONFLICT;
    r->applied.auth = outcome;
    snprintf(r->text, sizeof r->text, "%s", auth_outcome_text(outcome));
}

static void refuse_increment(enum counter_outcome outcome, struct service_result *r)
{
    r->code = SERVICE_CONFLICT;
    r->applied.counter = outcome;
    snprintf(r->text, sizeof r->text, "%s", counter_outcome_text(outcome));
}

void call_explain_conflict(const struct service_call *c, struct service_result *r)
{
    if (c->increments)
        refuse_increment(COUNTER_OLD_FORMAT, r);
    else if (c->auth_refusal != AUTH_DONE)
        refuse_auth(c->auth_refusal, r);
    else
        refuse_auth(AUTH_OLD_FORMAT, r);
}

static void take_outcome(struct request *q, struct bytes *output, struct service_result *r)
{
    FAILPOINT("answer-known");
    r->stamp.index = q->index;
    r->revision = q->result.key_revision;
    r->store_revision = q->result.store_revision;
    r->applied = q->result;
    if (output != NULL && q->output.size > 0) {
        bytes_clear(output);
        *output = bytes_move(&q->output);
    }
    r->created = q->result.outcome == COMMAND_CREATED;
    if (q->result.auth != AUTH_DONE)
        refuse_auth(q->result.auth, r);
    else if (q->result.counter != COUNTER_DONE)
        refuse_increment(q->result.counter, r);
    else if (q->result.outcome == COMMAND_ABSENT)
        r->code = SERVICE_NOT_FOUND;
    else if (q->result.outcome == COMMAND_FAILED_CONDITION)
        r->code = SERVICE_CONDITION_FAILED;
}

/* ---- reads ---- */

static void note_as_of(struct service_result *r, struct kv_as_of as_of)
{
    r->stamp.index = as_of.applied;
    r->store_revision = as_of.store_revision;
    r->compact_revision = as_of.compact_revision;
    r->applied = (struct command_result){};
}

static void read_key(struct node *n, const struct service_call *c, struct bytes *value, struct service_result *r)
{
    struct kv_as_of as_of = {};
    enum err err = 0;

    CHECK(value != NULL);
    bytes_reset(value);
    r->found = (struct record){};
    if (c->is_lease)
        err = kv_store_get_lease(n->kv, call_key(c), value, &r->found, &as_of);
    else if (c->kind == CALL_RENEW) /* it needs only the space that the value takes */
        err = kv_store_get_stored(n->kv, call_key(c), value, &r->found, &as_of);
    else
        err = kv_store_get(n->kv, call_key(c), value, &r->found, &as_of);
    r->code = service_of_store(n, err, call_key(c), r);
    r->revision = r->found.revision;
    note_as_of(r, as_of);
}

static bool may_lack_renewals(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool may_lack = countdowns_may_lack_renewals(s);

    node_unlock_unchanged(n, &s);
    return may_lack;
}

static bool has_logged_renewals(struct node *n, const struct record *found)
{
    struct shared *s = node_lock(n);
    const bool is_logged = countdowns_renewal_needs_entry(s, found);

    node_unlock_unchanged(n, &s);
    return is_logged;
}

static void read_key_with_renewals(struct node *n, struct service_call *c, struct bytes *value,
                                   struct service_result *r)
{
    const bool is_too_early = may_lack_renewals(n); /* before the read, which a commit may follow */

    read_key(n, c, value, r);
    if (r->code != SERVICE_OK || !is_too_early)
        return;
    if (!has_logged_renewals(n, &r->found)) /* a short TTL restarts in full */
        return;
    c->code = SERVICE_NOT_READY;
    r->code = SERVICE_NOT_READY;
    snprintf(r->text, sizeof r->text, "the new leader has not yet written the last renewals to its store; try again");
}

static void read_revision(struct node *n, struct bytes *value, struct service_result *r)
{
    struct kv_as_of as_of = {};
    enum err err = kv_store_as_of(n->kv, &as_of);

    if (value != NULL)
        bytes_reset(value);
    r->found = (struct record){};
    r->code = service_of_store(n, err, view_of(NULL, 0), r);
    note_as_of(r, as_of);
}

/* ---- renewals ---- */

/* Starts the countdown of the key in r->found again. */
static enum service_code renew_found(struct shared *s, const struct service_call *c, struct service_result *r)
{
    struct command_result ignored;

    if (!command_decide(&c->renewal.command, 0, r->found.revision, &ignored))
        return SERVICE_CONDITION_FAILED;
    if (r->found.ttl_ms == 0) {
        snprintf(r->text, sizeof r->text, "this key has no TTL to renew: write it with ?ttl=30s to set a TTL");
        return SERVICE_CONFLICT;
    }
    /* The key is being deleted, or this leader is new. The next try knows more. */
    if (!countdowns_renew(s, clock_now_ms(), c->request.term, &r->found, r->stamp.index))
        return SERVICE_NO_QUORUM;
    return SERVICE_OK;
}

/* A read of the store would be a fifth of a renewal's cost, so the key's countdown is asked first.
 * But the response about a lease has the store's revision, and an entry needs the value's size. */
static bool recall(struct shared *s, const struct service_call *c, struct record *out)
{
    if (c->is_lease || !countdowns_recall(s, c->request.index, call_key(c), out))
        return false;
    return !countdowns_renewal_needs_entry(s, out);
}

/* The renewal's read is done. Sets c->renewed if an entry has to follow. */
static void renew(struct node *n, struct service_call *c, struct service_result *r)
{
    struct shared *s = node_lock(n);

    r->stamp.index = raft_applied_index(s->raft);
    if (!recall(s, c, &r->found)) {
        struct bytes value = {.limit = ENTRY_PAYLOAD_MAX};

        node_unlock_unchanged(n, &s);
        read_key(n, c, &value, r);
        c->renewed_bytes = value.size > SERVICE_RENEWAL_FREE_BYTES ? value.size : 0;
        record_omit_value(&r->found);
        bytes_clear(&value); /* outside the mutex */
        s = node_lock(n);
    }
    r->revision = r->found.revision;
    if (r->code == SERVICE_OK)
        r->code = renew_found(s, c, r);
    if (r->code == SERVICE_OK && countdowns_renewal_needs_entry(s, &r->found))
        c->renewed = r->found;
    else
        countdowns_renewal_ends(s, &c->renewal);
    node_unlock_unchanged(n, &s); /* the countdown has only moved to a later slot */
}

/* The second part of the try. Like the first, it ends with its request. */
static void begin_renewal_entry(struct node *n, struct service_call *c)
{
    const struct command command = countdowns_renewal_command(&c->renewed);
    struct entry *e = envelopes_entry(&n->shared.envelopes, &command);
    struct shared *s = service_lock_with_space(n);

    e->cost = cost_sum(e->cost, call_cost_of_renewal(c));
    if (countdowns_may_log_renewal(s, c->request.term))
        c->code = service_may_propose(s, USE_WRITE);
    else
        c->code = SERVICE_NO_QUORUM;
    if (c->code == SERVICE_OK && !space_allows(s, e->cost))
        c->code = SERVICE_NO_SPACE;
    call_time_from_now(c, TIME_QUEUE);
    c->request.renews = false; /* it is a write like the others of its batch */
    if (c->code == SERVICE_OK)
        request_begin_batched_write(s, &c->request, entry_ref(e));
    else
        request_end(s, &c->request, REQUEST_LOST);
    node_unlock(n, &s);
    entry_unref(e);
}

static void end_renewal_entry(struct node *n, struct service_call *c, struct service_result *r)
{
    struct shared *s = NULL;

    if (c->request.result.outcome != COMMAND_DONE) {
        r->code = SERVICE_NO_QUORUM; /* the key has changed since the read: the next try sees how */
        return;
    }
    take_outcome(&c->request, NULL, r);
    r->found = c->renewed;
    s = node_lock(n);
    countdowns_renewal_ends(s, &c->renewal);
    node_unlock_unchanged(n, &s);
}

/* As call_complete. */
static bool complete_renewal(struct node *n, struct service_call *c, struct service_result *r)
{
    if (record_exists(&c->renewed)) {
        end_renewal_entry(n, c, r);
        c->code = r->code;
        return true;
    }
    renew(n, c, r);
    c->code = r->code;
    if (!record_exists(&c->renewed))
        return true;
    begin_renewal_entry(n, c);
    return false;
}

void call_give_up_renewal(struct node *n, struct service_call *c)
{
    struct shared *s = node_lock(n);

    countdowns_renewal_fails(s, clock_now_ms(), &c->renewal);
    node_unlock_unchanged(n, &s); /* the countdown has only moved to a later slot */
}

/* ---- all kinds ---- */

bool call_complete(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r)
{
    CHECK(c->code == SERVICE_OK);
    switch (c->kind) {
    case CALL_WRITE:
        take_outcome(&c->request, value, r);
        break;
    case CALL_RENEW:
        return complete_renewal(n, c, r);
    case CALL_GET:
        if (c->consistency == SERVICE_WITH_RENEWALS)
            read_key_with_renewals(n, c, value, r);
        else
            read_key(n, c, value, r);
        break;
    case CALL_BARRIER:
        read_revision(n, value, r);
        break;
    case CALL_SCAN_BARRIER:
        break;
    }
    return true;
}
