#include "api_common/calls.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/clock.h"

/* ---- the beginning ---- */

static struct call *allocate(struct calls *all)
{
    struct call *call = xmalloc(sizeof *call);

    *call = (struct call){.all = all, .service = service_call_new(call)};
    return call;
}

static void deallocate(struct call *call)
{
    service_call_free(call->service);
    free(call);
}

static struct call *take_spare(struct calls *all)
{
    struct call *call = LIST_FIRST(&all->spares);

    LIST_REMOVE(call, link);
    all->spare_count--;
    return call;
}

struct call *call_new(struct calls *all, void (*ended)(void *owner), void *owner, struct bytes *value,
                      struct stopwatch *stopwatch)
{
    struct call *call = all->spare_count > 0 ? take_spare(all) : allocate(all);

    call->ended = ended;
    call->owner = owner;
    call->value = value;
    call->stopwatch = stopwatch;
    service_call_set_stopwatch(call->service, stopwatch);
    return call;
}

void call_free(struct call *call)
{
    if (call == NULL)
        return;
    CHECK(!call->is_open);
    if (call->all->spare_count == CALLS_SPARES_MAX) {
        deallocate(call);
        return;
    }
    LIST_INSERT_HEAD(&call->all->spares, call, link);
    call->all->spare_count++;
}

void calls_free_spares(struct calls *all)
{
    while (all->spare_count > 0)
        deallocate(take_spare(all));
}

static void note_due(struct calls *all, const struct service_call *call)
{
    uint64_t due_us = service_call_due(call);

    all->due_us = MIN(all->due_us, due_us);
}

static void begin_all(void *calls)
{
    struct calls *all = calls;

    if (all->unbegun_count == 0)
        return;
    service_calls_begin(all->node, all->unbegun, all->unbegun_count, &all->result->stamp);
    for (unsigned i = 0; i < all->unbegun_count; i++)
        note_due(all, all->unbegun[i]);
    all->unbegun_count = 0;
}

static void open_in(struct call_list *list, struct call *call)
{
    struct calls *all = call->all;

    CHECK(loop_is_this_thread(all->loop));
    CHECK(!call->is_open);
    call->is_open = true;
    stopwatch_switch_from_last(call->stopwatch, TIME_QUEUE);
    LIST_INSERT_HEAD(list, call, link);
    all->unbegun[all->unbegun_count++] = call->service;
    if (all->unbegun_count == CALLS_BEGUN_TOGETHER)
        begin_all(all);
}

void call_begin(struct call *call)
{
    open_in(&call->all->open, call);
}

void call_begin_wait(struct call *call)
{
    open_in(&call->all->waits, call);
}

/* ---- the end ---- */

static void close_call(struct call *call)
{
    CHECK(call->is_open);
    call->is_open = false;
    LIST_REMOVE(call, link);
}

void call_abandon(struct call *call)
{
    begin_all(call->all); /* the service can only abandon a call that it knows */
    service_call_abandon(call->all->node, call->service);
    close_call(call);
}

/* A call has something to do when its time has come, such as to propose a batch or to give up. */
static void inspect_due(struct calls *all, const struct call_list *list)
{
    const uint64_t now_us = clock_now_us();

    for (const struct call *call = LIST_FIRST(list); call != NULL; call = LIST_NEXT(call, link)) {
        if (service_call_due(call->service) <= now_us)
            service_call_poll(all->node, call->service);
        note_due(all, call->service);
    }
}

/* Ends the call that has finished first, unless that goes on with another try. False: there is
 * none. */
static bool end_next(struct calls *all)
{
    struct service_call *taken = service_calls_take(all->node);
    struct call *call = NULL;

    if (taken == NULL)
        return false;
    call = service_call_owner(taken);
    if (service_call_ended(all->node, taken, call->value, all->result)) {
        close_call(call);
        call->ended(call->owner);
    } else {
        note_due(all, taken);
    }
    return true;
}

/* ---- reads that wait for the disk ---- */

void calls_record_read(struct calls *all)
{
    all->has_read = true;
}

bool calls_store_is_cold(const struct calls *all)
{
    return all->loop->now_ms < all->cold_until_ms;
}

static void count_disk_faults(struct calls *all)
{
    struct rusage usage;

    if (getrusage(RUSAGE_THREAD, &usage) != 0 || usage.ru_majflt == all->disk_faults)
        return;
    all->disk_faults = usage.ru_majflt;
    all->cold_until_ms = all->loop->now_ms + CALLS_COLD_MS;
}

/* ---- as a part of the event loop ---- */

static void run_iteration(void *calls)
{
    struct calls *all = calls;
    const uint64_t now_us = clock_now_us();

    service_record_iteration(all->node);
    if (now_us >= all->due_us) {
        all->due_us = LOOP_NEVER;
        inspect_due(all, &all->open);
    }
    while (end_next(all))
        continue;
    if (all->has_read)
        count_disk_faults(all);
    all->has_read = false;
}

static uint64_t due_us(const void *calls)
{
    const struct calls *all = calls;

    if (all->unbegun_count > 0)
        return LOOP_AT_ONCE;
    return all->due_us;
}

static void tick(void *calls)
{
    struct calls *all = calls;

    inspect_due(all, &all->waits);
}

void calls_init(struct calls *all, struct node *node, struct loop *loop, struct service_result *result)
{
    static const struct loop_part part = {.run = run_iteration, .due_us = due_us, .flush = begin_all, .tick = tick};

    *all = (struct calls){.node = node, .loop = loop, .result = result, .due_us = LOOP_NEVER};
    service_stamp(node, &result->stamp);
    loop_add_part(loop, &part, all);
}
