/* The leases that end soonest, from the leader's wheel of countdowns.
 *
 * The wheel has short times in order, so the walk ends as soon as the list is full of them. Long
 * times are spread over all slots. The lock is held for one slot at a time, as by the expirer. */
#include "server/service/service_leases.h"

#include <sys/param.h>

#include "base/clock.h"
#include "server/service/service_private.h"
#include "store/kv/kv_store.h"

struct walk {
    struct service_leases *out;
    raft_time began; /* left_ms is as of this time */
};

static bool is_full(const struct service_leases *leases)
{
    return leases->count == SERVICE_LISTED_MAX;
}

static uint64_t most_left_ms(const struct service_leases *leases)
{
    return leases->list[leases->count - 1].left_ms;
}

/* A renewal between two slots moves a countdown to a place that the walk has still to come to. A
 * key that is cut is never taken for another. */
static bool is_listed(const struct service_leases *leases, uint64_t id, struct view key)
{
    for (unsigned i = 0; i < leases->count; i++)
        if (leases->list[i].id == id && view_equal(listed_bytes_view(&leases->list[i].key), key))
            return true;
    return false;
}

static void consider(void *walk, const struct record *r, raft_time end)
{
    const struct walk *w = walk;
    struct service_leases *leases = w->out;
    const uint64_t left_ms = end > w->began ? MIN(end - w->began, r->ttl_ms) : 0;

    /* A slot has its latest countdowns first. Without this margin each would replace another. */
    if (is_full(leases) && left_ms + COUNTDOWNS_SLOT_MS > most_left_ms(leases))
        return;

    const uint64_t id = r->is_lease ? record_lease_id(r->key) : 0;
    const struct view key = r->is_lease ? view_of(NULL, 0) : r->key;
    if (is_listed(leases, id, key))
        return;
    if (!is_full(leases))
        leases->count++;

    unsigned place = leases->count - 1;
    for (; place > 0 && leases->list[place - 1].left_ms > left_ms; place--)
        leases->list[place] = leases->list[place - 1];
    leases->list[place] = (struct service_lease){.id = id, .ttl_ms = r->ttl_ms, .left_ms = left_ms};
    listed_bytes_set(&leases->list[place].key, key);
}

static bool has_all_countdowns(const struct shared *s)
{
    if (!raft_is_leader(s->raft))
        return false;
    return s->countdowns.term == raft_current_term(s->raft) && s->countdowns.search_at == 0;
}

/* Whether no countdown from this tick on can enter the list. */
static bool is_complete_at(const struct walk *w, uint64_t tick)
{
    return is_full(w->out) && tick * COUNTDOWNS_SLOT_MS > w->began + most_left_ms(w->out);
}

static bool walk_wheel(struct node *n, struct service_leases *out)
{
    struct walk w = {.out = out, .began = clock_now_ms()};
    struct shared *s = node_lock(n);
    const uint64_t first_tick = s->countdowns.next_tick;
    const bool is_known = has_all_countdowns(s);

    out->count = 0;
    out->total = s->countdowns.count;
    node_unlock_unchanged(n, &s);
    if (!is_known || out->total == 0)
        return is_known;
    for (uint64_t tick = first_tick; tick < first_tick + COUNTDOWNS_SLOTS && !is_complete_at(&w, tick); tick++) {
        s = node_lock(n);
        countdowns_visit_slot(s, tick, consider, &w);
        node_unlock_unchanged(n, &s);
    }
    out->total = MAX(out->total, out->count);
    return true;
}

/* A lease that is newer than the read transaction stays without user and key. */
static void add_user_and_key(struct kv_read_txn *t, struct service_lease *lease)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct leased_key first;
    struct record record;

    if (kv_read_txn_get_lease(t, record_lease_key(lease->id, buffer), &record) == 0)
        listed_bytes_set(&lease->user, record.value);
    if (kv_read_txn_seek_leased(t, (struct leased_key){.lease = lease->id}, &first) == 0 && first.lease == lease->id)
        listed_bytes_set(&lease->key, first.key);
}

bool service_list_leases(struct node *n, struct service_leases *out)
{
    struct service_result result = {.code = SERVICE_OK};
    struct kv_read_txn *t = NULL;

    if (!walk_wheel(n, out))
        return false;
    t = service_open_store(n, &result);
    if (t == NULL)
        return false;
    for (unsigned i = 0; i < out->count; i++)
        if (out->list[i].id != 0)
            add_user_and_key(t, &out->list[i]);
    kv_read_txn_close(t);
    return true;
}
