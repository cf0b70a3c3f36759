/* Reads and writes of keys for handlers. A worker waits for the result. The event loop has many
 * under way: those of one turn begin together and share a batch. */
#include <stdlib.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/clock.h"
#include "front/loop.h"
#include "front/routes.h"

#define COLD_MS 1000 /* workers do the reads for so long after one of the loop's had to wait */

struct call *call_new(void *owner, void (*ended)(struct loop *l, struct call *call), struct bytes *value)
{
    struct call *call = xmalloc(sizeof *call);

    *call = (struct call){.service = service_call_new(call), .ended = ended, .value = value, .owner = owner};
    return call;
}

void call_free(struct call *call)
{
    service_call_free(call->service);
    free(call);
}

void call_begin(struct loop *l, struct call *call, struct call_list *list)
{
    LIST_INSERT_HEAD(list, call, link);
    l->calls[l->call_count++] = call->service;
    if (l->call_count == CALLS_MAX)
        calls_begin(l);
}

void call_abandon(struct loop *l, struct call *call)
{
    calls_begin(l); /* this one may be among them */
    service_call_abandon(l->http->node, call->service);
    LIST_REMOVE(call, link);
}

static void begin(struct exchange *x, void (*then)(struct exchange *x))
{
    struct loop *l = x->http->loop;

    x->then = then;
    call_begin(l, x->call, x->waits ? &l->changes : &l->calling);
}

void exchange_get(struct exchange *x, struct view key, enum service_consistency c, void (*then)(struct exchange *x))
{
    if (x->connection != NULL) {
        if (key.size == 0)
            service_commit_barrier(x->http->node, c, SERVICE_DEADLINE_MS, x->worker->result);
        else
            service_get(x->http->node, key, c, SERVICE_DEADLINE_MS, &x->worker->value, x->worker->result);
        then(x);
    } else if (x->http->loop->now < x->http->loop->cold_until) {
        x->to_worker = true;
    } else {
        if (key.size == 0)
            service_call_commit_barrier(x->call->service, c);
        else
            service_call_get(x->call->service, key, c);
        begin(x, then);
    }
}

void exchange_wait(struct exchange *x, struct view key, uint64_t etag, unsigned ms, void (*then)(struct exchange *x))
{
    if (x->connection != NULL) { /* the wait has ended, and the value is long */
        exchange_get(x, key, SERVICE_LINEARIZABLE, then);
        return;
    }
    x->waits = !x->client->half_closed;
    service_call_wait(x->call->service, key, etag, x->waits ? ms : 0);
    begin(x, then);
}

void exchange_write(struct exchange *x, const struct service_write *w, void (*then)(struct exchange *x))
{
    if (x->connection != NULL) {
        service_write(x->http->node, w, SERVICE_DEADLINE_MS, x->worker->result);
        then(x);
    } else {
        service_call_write(x->call->service, w);
        begin(x, then);
    }
}

static void note_due(struct loop *l, const struct service_call *c)
{
    uint64_t due = service_call_due(c);

    l->due = due < l->due ? due : l->due;
}

void calls_begin(struct loop *l)
{
    if (l->call_count == 0)
        return;
    service_calls_begin(l->http->node, l->calls, l->call_count, &l->self->result->stamp);
    for (unsigned i = 0; i < l->call_count; i++)
        note_due(l, l->calls[i]);
    l->call_count = 0;
}

/* A read that waits for the disk delays all clients. Then the store is larger than the memory, and
 * workers read for a while. */
static void note_faults(struct loop *l)
{
    struct rusage usage;

    if (getrusage(RUSAGE_THREAD, &usage) != 0 || usage.ru_majflt == l->faults)
        return;
    l->faults = usage.ru_majflt;
    l->cold_until = l->now + COLD_MS;
}

void exchange_call_ended(struct loop *l, struct call *call)
{
    struct exchange *x = call->owner;
    struct client *c = x->client;
    void (*then)(struct exchange * x) = x->then;

    x->then = NULL;
    l->has_read = l->has_read || x->method == METHOD_GET;
    then(x);
    client_handled(l, c);
    client_advance(l, c);
}

/* Some have more to do when their time has come, such as to propose a batch. */
static void look_at_due(struct loop *l, const struct call_list *list)
{
    uint64_t now = clock_now_us();

    for (const struct call *c = LIST_FIRST(list); c != NULL; c = LIST_NEXT(c, link)) {
        if (service_call_due(c->service) <= now)
            service_call_look(l->http->node, c->service);
        note_due(l, c->service);
    }
}

void calls_tick(struct loop *l)
{
    for (struct call *call = LIST_FIRST(&l->changes), *next; call != NULL && users_in_use(); call = next) {
        struct client *c = ((struct exchange *)call->owner)->client;

        next = LIST_NEXT(call, link);
        if (kv_may_wait(c->x))
            continue;
        call_abandon(l, call);
        c->x->then = NULL;
        client_handled(l, c);
        client_advance(l, c);
    }
    look_at_due(l, &l->changes);
}

void calls_answer(struct loop *l)
{
    struct service_call *call;

    if (clock_now_us() >= l->due) {
        l->due = UINT64_MAX;
        look_at_due(l, &l->calling);
    }
    while ((call = service_calls_take(l->http->node)) != NULL) {
        struct call *c = service_call_owner(call);

        if (service_call_ended(l->http->node, call, c->value, l->self->result)) {
            LIST_REMOVE(c, link);
            c->ended(l, c);
        } else {
            note_due(l, call);
        }
    }
    if (l->has_read)
        note_faults(l);
    l->has_read = false;
}
