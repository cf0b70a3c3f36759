/* Observe: a response for the present leader of an election, and for each later leader or value.
 *
 * The observer reads the first candidate, and then watches its key until that is deleted. Without a
 * candidate it watches all keys of the name, and the first that is set leads. As in etcd, it misses
 * a leader that has come and gone before such a read. */
#include <stdlib.h>

#include "base/check.h"
#include "etcd/kv/kv_response.h"
#include "etcd/lock/election.h"
#include "etcd/lock/key_watch.h"
#include "etcd/lock/recipe.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/rpc_waits.h"
#include "wire/protobuf.h"

struct observer {
    struct rpc *rpc;
    struct recipe_keys keys;
    struct internal_request internal_request;
    struct key_watch watch;
    /* The mod_revision of the last response. 0: there was none, or its key is deleted. */
    int64_t sent_revision;
};

static void after_read(void *observer, const struct internal_request_outcome *outcome)
{
    struct observer *o = observer;
    struct rpc *r = o->rpc;
    struct etcd_key_value leader;
    struct view first;

    if (!recipe_check_outcome(r, outcome)) {
        rpc_resume(r);
        return;
    }
    first = recipe_first_of(outcome->response);
    if (first.size == 0) {
        o->sent_revision = 0;
        key_watch_open(&o->watch, bytes_view(&o->keys.prefix), bytes_view(&o->keys.end), outcome->index);
        return;
    }
    CHECK(pb_decode(etcd_key_value, first, &leader));
    key_watch_open(&o->watch, leader.key, NO_KEY, outcome->index);
    if (leader.mod_revision == o->sent_revision)
        return;
    o->sent_revision = leader.mod_revision;
    rpc_respond(r, &(struct etcd_leader_response){.kv = first});
    rpc_send(r);
    rpc_advance(r);
}

static void read_leader(struct observer *o)
{
    recipe_encode_first_request(&o->internal_request.request, &o->keys);
    internal_request_begin(&o->internal_request, PATH_OF_RANGE, after_read);
}

/* The permission can be taken away at any time. */
static bool has_permission(const struct observer *o)
{
    if (!recipe_may(o->rpc, &o->keys, PERMISSION_READ))
        return false;
    bytes_reset(&o->rpc->stats.notes.reads); /* the read was recorded when the observer began */
    return true;
}

static void send_set(struct observer *o, const struct record *set)
{
    struct rpc *r = o->rpc;
    const bool is_new_leader = o->sent_revision == 0;

    if (!has_permission(o))
        return;
    o->sent_revision = (int64_t)set->revision;
    r->header.revision = o->sent_revision;
    rpc_respond(r, NULL);
    kv_response_append_record(&r->response, pb_field(etcd_leader_response, "kv"), set);
    rpc_send(r);
    if (is_new_leader)
        key_watch_open(&o->watch, set->key, NO_KEY, set->revision);
}

static void on_watch_due(struct key_watch *w)
{
    struct observer *o = w->owner;
    struct record set;

    if (!rpc_may_send(o->rpc))
        return;
    switch (key_watch_next(w, &set)) {
    case KEY_WATCH_NONE:
        break;
    case KEY_WATCH_SET:
        send_set(o, &set);
        rpc_advance(o->rpc);
        break;
    case KEY_WATCH_DELETED:
        o->sent_revision = 0;
        read_leader(o);
        break;
    case KEY_WATCH_UNKNOWN:
        read_leader(o);
        break;
    }
}

/* ---- the hooks of the rpc ---- */

static void wake_for_room(struct rpc *r)
{
    struct observer *o = r->kept;

    key_watch_make_due(&o->watch);
}

static void tick(struct rpc *r)
{
    if (has_permission(r->kept))
        wake_for_room(r); /* it may have waited for memory */
}

static void free_observer(struct rpc *r)
{
    struct observer *o = r->kept;

    key_watch_close(&o->watch);
    internal_request_clear(&o->internal_request);
    recipe_keys_clear(&o->keys);
    free(o);
}

void election_handle_observe(struct rpc *r)
{
    static const struct rpc_hooks hooks = {.tick = tick, .drained = wake_for_room, .end = free_observer};
    struct recipe_keys keys;
    struct observer *o = NULL;

    if (!recipe_keys_init(&keys, r, r->request.leader.name, PERMISSION_READ))
        return;
    rpc_stats_record_watch(r, (struct key_span){bytes_view(&keys.prefix), bytes_view(&keys.end)});
    o = xmalloc(sizeof *o);
    *o = (struct observer){.rpc = r, .keys = keys};
    o->watch = (struct key_watch){.watches = &r->api->watches, .on_due = on_watch_due, .owner = o};
    internal_request_init(&o->internal_request, r, o);
    rpc_keep(r, &hooks, o);
    rpc_suspend(r);
    read_leader(o);
}
