/* The callbacks of an rpc that would hold the event loop up: ranges, large responses, backups. They
 * run in pools of threads.
 *
 * The length of a read is not known before it runs. So each begins in the pool for short ones, and
 * begins again in the next pool when it has done the work that its pool allows. A read thus waits
 * only for reads of about its own length, and a long one loses only a small part of its work. */
#include "etcd/rpc/offload.h"

#include <sys/param.h>

#include "base/budget.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "etcd/limits.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/transport.h"
#include "front/pool.h"
#include "server/service/service_auth.h"

static const struct {
    const char *name;
    unsigned threads;
    uint64_t read_work_max; /* base/budget.h */
} pool_kinds[RPC_POOLS] = {
    [RPC_POOL_SHORT] = {"etcd-short", POOL_SHORT_THREADS, POOL_SHORT_WORK_MAX},
    [RPC_POOL_MEDIUM] = {"etcd-medium", POOL_MEDIUM_THREADS, POOL_MEDIUM_WORK_MAX},
    /* Without it, medium reads take 30 times as long beside reads of half a million keys. */
    [RPC_POOL_LONG] = {"etcd-long", POOL_LONG_THREADS, BUDGET_NO_LIMIT},
    /* These wait for a majority, for seconds if there is none, and must hold up no read. */
    [RPC_POOL_MEMBERS] = {"etcd-members", POOL_MEMBERS_THREADS, BUDGET_NO_LIMIT},
    /* A backup has its own pool, so that it does not queue behind long reads. */
    [RPC_POOL_BACKUPS] = {"etcd-backup", POOL_BACKUP_THREADS, BUDGET_NO_LIMIT},
};

void offload_init(struct etcd *e)
{
    for (unsigned i = 0; i < RPC_POOLS; i++)
        pool_init(&e->pools[i], pool_kinds[i].name, pool_kinds[i].threads, e->api->loop->notifier);
}

void offload_serve(struct etcd *e)
{
    for (unsigned i = 0; i < RPC_POOLS; i++)
        pool_serve(&e->pools[i]);
}

void offload_stop(struct etcd *e)
{
    for (unsigned i = 0; i < RPC_POOLS; i++)
        pool_stop(&e->pools[i]);
}

/* ---- the way to the pool and back ---- */

static struct budget budget_of(const struct rpc *r)
{
    struct budget budget = {.work_max = pool_kinds[r->execution.pool].read_work_max,
                            .arrived_ms = r->execution.began_us / 1000,
                            .is_cancelled = &r->execution.is_closed};

    if (r->parts.sent > 0) /* the client's pace is not the read's */
        budget.arrived_ms = clock_now_ms();
    budget.until_ms = budget.arrived_ms + SERVICE_READ_MS;
    if (r->caller.deadline_us != 0)
        budget.until_ms = MIN(budget.until_ms, howmany(r->caller.deadline_us, 1000));
    return budget;
}

/* In a thread of the pool, which also encodes the response. */
static void run_callback(void *rpc)
{
    struct service_result result = {.code = SERVICE_OK}; /* the event loop goes on using its own */
    struct rpc *r = rpc;
    rpc_callback *callback = r->execution.next;

    r->execution.next = NULL;
    r->execution.budget = budget_of(r);
    r->result = &result;
    rpc_switch_time(r, r->execution.pool == RPC_POOL_MEMBERS ? TIME_MAJORITY : TIME_STORE);
    stopwatch_set_for_thread(&r->stats.stopwatch);
    service_auth_vouch_for_thread(r->execution.users_version);
    if (!atomic_load(&r->execution.is_closed))
        callback(r);
    r->result = &r->api->scratch->result;
    bytes_clear(&r->fetched);
    if (r->execution.outgrows_pool || r->execution.wanted_bytes > 0)
        r->execution.next = callback;
    else
        rpc_send(r);
    stopwatch_set_for_thread(NULL);
    rpc_switch_time(r, TIME_QUEUE);
}

static void offload_next(struct rpc *r)
{
    rpc_offload(r, r->execution.next);
}

static void move_to_next_pool(struct rpc *r)
{
    CHECK(r->execution.pool < RPC_POOL_LONG);
    r->execution.outgrows_pool = false;
    r->execution.pool = r->execution.pool == RPC_POOL_SHORT ? RPC_POOL_MEDIUM : RPC_POOL_LONG;
    rpc_offload(r, r->execution.next);
}

static void run_next_in_loop(struct rpc *r)
{
    rpc_callback *callback = r->execution.next_in_loop;

    r->execution.next_in_loop = NULL;
    if (callback != NULL && r->status == GRPC_OK)
        callback(r);
}

/* In the event loop. */
static void take_back(void *rpc)
{
    struct rpc *r = rpc;

    CHECK(rpc_is_offloaded(r));
    r->execution.state = RPC_IDLE;
    r->output.progress_ms = r->api->loop->now_ms;
    rpc_switch_time(r, r->execution.next != NULL ? TIME_SENDING : TIME_STORE);
    if (atomic_load(&r->execution.is_closed)) {
        rpc_close(r);
        return;
    }
    if (r->execution.outgrows_pool) {
        move_to_next_pool(r);
    } else if (r->execution.wanted_bytes > 0) {
        rpc_await_memory(r, r->execution.wanted_bytes, offload_next);
        r->execution.wanted_bytes = 0;
    } else {
        if (r->execution.pool != RPC_POOL_BACKUPS)
            r->execution.pool = RPC_POOL_SHORT;
        run_next_in_loop(r);
    }
    rpc_advance(r);
}

/* Ends an rpc that is overdue and still waits for a thread. That may close it. */
static void tick(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    if (!rpc_is_overdue(r))
        return;
    if (!pool_withdraw(&r->etcd->pools[r->execution.pool], &r->execution.job))
        return;
    r->execution.next = NULL;
    rpc_fail_as_overdue(r);
    take_back(r);
}

static uint64_t tenant_of(const struct rpc *r)
{
    const char *user = users_proven_name(&r->caller.user);
    const struct view name = view_of_text(user[0] != '\0' ? user : r->caller.ip);

    return checksum(name.data, name.size, 0);
}

void rpc_offload(struct rpc *r, rpc_callback *callback)
{
    static const struct rpc_wait for_pool = {.tick = tick};

    CHECK(r->execution.state == RPC_IDLE);
    rpc_count_bytes(r);
    rpc_switch_time(r, TIME_QUEUE);
    r->execution.state = RPC_OFFLOADED;
    r->execution.wait = &for_pool;
    r->execution.when_sent = NULL;
    r->execution.next = callback;
    r->execution.job = (struct job){.tenant = tenant_of(r), .owner = r, .work = run_callback, .done = take_back};
    pool_add(&r->etcd->pools[r->execution.pool], &r->execution.job);
}

void rpc_offload_member_change(struct rpc *r, rpc_callback *callback)
{
    r->execution.pool = RPC_POOL_MEMBERS;
    rpc_offload(r, callback);
}

void rpc_offload_backup(struct rpc *r, rpc_callback *callback)
{
    r->execution.pool = RPC_POOL_BACKUPS;
    rpc_offload(r, callback);
}

void rpc_offload_when_sent(struct rpc *r, rpc_callback *callback)
{
    CHECK(rpc_is_offloaded(r) || rpc_is_idle(r));
    r->execution.next = callback;
    r->execution.when_sent = offload_next;
}

void rpc_continue_in_loop(struct rpc *r, rpc_callback *callback)
{
    CHECK(rpc_is_offloaded(r));
    r->execution.next_in_loop = callback;
}
