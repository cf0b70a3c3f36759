/* service.c -- the stamp of every response, and what all writes have in common. */
#include "server/service/service.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/node.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/state/space.h"
#include "store/kv/kv_cost.h"
#include "store/kv/kv_store.h"

void service_fill_stamp(const struct shared *s, struct service_stamp *out)
{
    const struct member *leader = NULL;
    const struct peer *peer = NULL;

    memset(out, 0, sizeof *out);
    out->cluster = s->self.cluster;
    out->id = s->self.id;
    out->leader_id = raft_leader(s->raft);
    out->term = raft_current_term(s->raft);
    out->index = raft_applied_index(s->raft);
    memcpy(out->node, s->self.name, sizeof out->node);
    leader = membership_find(&s->membership, raft_leader(s->raft));
    if (raft_leader(s->raft) == 0 || leader == NULL)
        return;
    memcpy(out->leader, leader->name, sizeof out->leader);
    memcpy(out->leader_client, leader->client, sizeof out->leader_client);
    peer = leader->id != s->self.id ? peer_find(s, leader->id) : NULL;
    out->leader_tls = peer != NULL ? peer->about.tls : s->self.about.tls;
    out->leader_profile = leader->profile;
    /* After MemberUpdate, the leader may not listen at its configured address yet. */
    const bool uses_link = peer != NULL && peer->connected && peer->about.keeps_peer;
    memcpy(out->leader_peer, uses_link ? peer->address : leader->peer, sizeof out->leader_peer);
}

void service_stamp(struct node *n, struct service_stamp *out)
{
    struct shared *s = node_lock(n);

    service_fill_stamp(s, out);
    node_unlock(n, &s);
}

uint64_t service_cluster_time(struct node *n)
{
    struct shared *s = node_lock(n);
    const uint64_t time_ms = clocks_time_of_leader(s, clock_now_ms(), s->envelopes.wall_ms(s->envelopes.clock));

    node_unlock_unchanged(n, &s);
    return time_ms;
}

static bool is_new_leader(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool is_new = raft_is_leader(s->raft) && !availability_has_applied_own_term(s) && !integrity_needs_salvage(s);

    node_unlock_unchanged(n, &s);
    return is_new;
}

void service_await_own_term(struct node *n, raft_time until)
{
    while (is_new_leader(n) && service_try_again(n, SERVICE_NO_LEADER, until))
        continue;
}

bool service_permissions_are_outdated(const struct shared *s, uint64_t version)
{
    return version < s->leader.inherited_users;
}

enum service_code service_may_propose(const struct shared *s, enum service_use use)
{
    const bool is_outdated = service_permissions_are_outdated(s, service_vouched_version());

    if (is_outdated && availability_for(s, USE_PROPOSAL) == SERVICE_OK)
        return SERVICE_LOST;
    return availability_for(s, use);
}

bool service_allows(struct node *n, enum service_use use, struct why *why)
{
    struct shared *s = node_lock(n);
    const enum service_code code = availability_explain(s, use, clock_now_ms(), why);

    node_unlock(n, &s);
    return code == SERVICE_OK;
}

static void explain_closed_gate(struct node *n, struct service_result *r)
{
    struct why why = {"its store has only just caught up: try again"};

    (void)service_allows(n, USE_READYZ, &why);
    snprintf(r->text, sizeof r->text, "this member is not ready: %s", why.text);
}

void service_explain(struct node *n, struct service_result *r)
{
    struct shared *s = node_lock(n);

    service_fill_stamp(s, &r->stamp);
    if (r->code == SERVICE_QUARANTINED)
        snprintf(
            r->text, sizeof r->text,
            "the store of this member is quarantined (%s) until a leader has sent it a snapshot: try another member",
            integrity_public_reason(s).text);
    node_unlock(n, &s);
    if (r->code == SERVICE_NOT_READY)
        explain_closed_gate(n, r);
}

bool service_needs_salvage(struct node *n, struct why *why)
{
    struct shared *s = node_lock(n);
    const bool is_needed = integrity_needs_salvage(s);

    if (is_needed)
        why_printf(why, "the store is quarantined (%s); %s", integrity_public_reason(s).text, integrity_advice(s));
    node_unlock_unchanged(n, &s);
    return is_needed;
}

enum service_code service_request_code(const struct request *q)
{
    switch (atomic_load(&q->state)) {
    case REQUEST_DONE:
        return SERVICE_OK;
    case REQUEST_LOST:
        return SERVICE_LOST;
    case REQUEST_BUSY:
        return SERVICE_BUSY;
    case REQUEST_WAITING:
    case REQUEST_UNKNOWN:
        break;
    }
    return SERVICE_UNKNOWN;
}

enum service_code service_await_entry(struct node *n, struct request *q, raft_time until)
{
    const enum time_use before = stopwatch_switch_thread(TIME_QUEUE);

    node_await(n, q, until);
    if (stopwatch_of_thread() != NULL)
        request_times_replay(&q->times, stopwatch_of_thread());
    (void)stopwatch_switch_thread(before);
    return service_request_code(q);
}

struct entry *service_make_entry(struct node *n, const struct command *c)
{
    struct entry *e = envelopes_entry(&n->shared.envelopes, c);
    const uint64_t negligible = n->shared.space.negligible;

    kv_cost_complete(n->kv, e, UINT64_MAX);
    if (e->cost.copied <= negligible)
        return e;
    /* An estimate below the worst case looks up keys, and the write has not passed the gate yet. */
    if (service_allows(n, USE_LOCAL_READ, NULL))
        kv_cost_complete(n->kv, e, negligible);
    return e;
}

struct shared *service_lock_with_space(struct node *n)
{
    const struct kv_space measured = kv_store_space(n->kv); /* may ask the disk */
    struct shared *s = node_lock(n);

    space_record_measurement(s, &measured);
    return s;
}

enum service_code service_propose(struct node *n, struct entry *e, struct request *q, struct service_stamp *stamp)
{
    struct shared *s = service_lock_with_space(n);
    enum service_code code = service_may_propose(s, USE_PROPOSAL);
    raft_index index = 0;

    if (code == SERVICE_OK && !space_allows(s, e->cost))
        code = SERVICE_NO_SPACE;
    if (code == SERVICE_OK) {
        index = shared_propose(s, clock_now_ms(), e, NULL);
        code = index != 0 ? SERVICE_OK : SERVICE_BUSY;
    }
    if (code == SERVICE_OK)
        request_begin_write(s, q, index, raft_current_term(s->raft));
    service_fill_stamp(s, stamp);
    node_unlock(n, &s);
    return code;
}

bool service_try_again(struct node *n, enum service_code code, raft_time until)
{
    struct shared *s = NULL;
    bool serves = false;

    if ((code != SERVICE_NO_LEADER && code != SERVICE_LOST) || clock_now_ms() >= until)
        return false;
    s = node_lock(n);
    serves = s->lifecycle.phase == PHASE_SERVING && !service_permissions_are_outdated(s, service_vouched_version());
    node_unlock(n, &s);
    if (serves)
        nanosleep(&(struct timespec){.tv_nsec = SERVICE_LEADERLESS_PAUSE_MS * 1000000L}, NULL);
    return serves;
}

bool service_await_leadership(struct node *n, struct service_result *r)
{
    const raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;

    *r = (struct service_result){.code = SERVICE_OK};
    do {
        struct shared *s = node_lock(n);

        r->code = service_may_propose(s, USE_WRITE);
        service_fill_stamp(s, &r->stamp);
        node_unlock(n, &s);
    } while (service_try_again(n, r->code, until));
    return r->code == SERVICE_OK;
}

/* Returns how many tries are left. */
static unsigned poll_for_space(struct shared *s, struct cost cost, unsigned tries)
{
    /* The snapshotter is about to look at the disk, or a commit of the store may free pages. */
    const bool may_find_more = s->space.check_at == 0 || s->store.applied != s->store.published;

    CHECK(tries > 0);
    shared_end_deferral(s);
    if (space_is_coming(s, clock_now_ms(), cost))
        return tries;
    if (may_find_more && tries > 1)
        return tries - 1;
    if (space_take_from_history(s, cost))
        return tries;
    return 0; /* the next try sees all the space that has come, and is the last */
}

void service_poll_for_space(struct node *n, struct cost cost, unsigned *tries)
{
    struct shared *s = service_lock_with_space(n);

    *tries = poll_for_space(s, cost, *tries);
    node_unlock(n, &s);
}

bool service_await_space(struct node *n, uint64_t size)
{
    const raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    unsigned tries = SERVICE_SPACE_TRIES;

    while (kv_store_space(n->kv).for_set < size) {
        if (tries == 0 || clock_now_ms() >= until)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = SERVICE_SPACE_PAUSE_US * 1000L}, NULL);
        service_poll_for_space(n, (struct cost){.stored = size, .written = size}, &tries);
    }
    return true;
}

void service_record_response(struct node *n, uint64_t store_revision)
{
    struct shared *s = node_lock(n);

    requests_record_response(s, store_revision); /* a revision is the index of an entry */
    node_unlock_unchanged(n, &s);
}

bool service_send(struct node *n, uint64_t member, struct bytes *message)
{
    struct shared *s = node_lock(n);
    const struct peer *p = member != 0 ? peer_find(s, member) : NULL;
    bool queued = false;

    if (p != NULL && p->connected && !p->stale_link)
        queued = frame_queue(&s->outboxes[p - s->peers], message);
    node_unlock_unchanged(n, &s); /* service_flush wakes the sender */
    return queued;
}

void service_flush(struct node *n)
{
    struct shared *s = node_lock(n);

    node_unlock(n, &s);
}

struct bytes service_receive(struct node *n)
{
    struct bytes messages = {};

    if (atomic_exchange(&n->inbox_filled, false)) {
        struct shared *s = node_lock(n);

        messages = bytes_move(&s->inbox);
        node_unlock(n, &s);
    }
    return messages;
}
