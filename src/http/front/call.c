/* Reads and writes of keys for handlers. A worker waits for the result. The event loop has many
 * under way: those of one turn begin together and share a batch. */
#include <sys/resource.h>

#include "base/clock.h"
#include "http/front/loop.h"
#include "http/front/routes.h"

#define COLD_MS 1000 /* workers do the reads for so long after one of the loop's had to wait */

static void begin(struct exchange *x, void (*then)(struct exchange *x))
{
    struct loop *l = x->http->loop;

    x->then = then;
    LIST_INSERT_HEAD(x->waits ? &l->changes : &l->calling, x->client, calling);
    l->calls[l->call_count++] = x->call;
    if (l->call_count == CALLS_MAX)
        calls_begin(l);
}

void exchange_get(struct exchange *x, struct view key, enum service_consistency c, void (*then)(struct exchange *x))
{
    if (x->connection != NULL) {
        service_get(x->http->node, key, c, SERVICE_DEADLINE_MS, &x->worker->value, x->worker->result);
        then(x);
    } else if (x->http->loop->now < x->http->loop->cold_until) {
        x->to_worker = true;
    } else {
        service_call_get(x->call, key, c);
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
    service_call_wait(x->call, key, etag, x->waits ? ms : 0);
    begin(x, then);
}

void exchange_write(struct exchange *x, const struct service_write *w, void (*then)(struct exchange *x))
{
    if (x->connection != NULL) {
        service_write(x->http->node, w, SERVICE_DEADLINE_MS, x->worker->result);
        then(x);
    } else {
        service_call_write(x->call, w);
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

static void answer(struct loop *l, struct client *c)
{
    struct exchange *x = c->x;
    void (*then)(struct exchange * x) = x->then;

    if (!service_call_ended(l->http->node, x->call, &l->self->value, l->self->result)) {
        note_due(l, x->call);
        return;
    }
    LIST_REMOVE(c, calling);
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

    for (const struct client *c = LIST_FIRST(list); c != NULL; c = LIST_NEXT(c, calling)) {
        if (service_call_due(c->x->call) <= now)
            service_call_look(l->http->node, c->x->call);
        note_due(l, c->x->call);
    }
}

void calls_tick(struct loop *l)
{
    for (struct client *c = LIST_FIRST(&l->changes), *next; c != NULL && users_in_use(); c = next) {
        next = LIST_NEXT(c, calling);
        if (kv_may_wait(c->x))
            continue;
        calls_begin(l); /* this one may be among them */
        service_call_abandon(l->http->node, c->x->call);
        LIST_REMOVE(c, calling);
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
    while ((call = service_calls_take(l->http->node)) != NULL)
        answer(l, ((const struct exchange *)service_call_owner(call))->client);
    if (l->has_read)
        note_faults(l);
    l->has_read = false;
}

uint64_t calls_due(struct loop *l, uint64_t soon)
{
    if (l->due >= soon)
        return l->due;
    l->due = UINT64_MAX; /* it may have been that of a call that has ended */
    for (const struct client *c = LIST_FIRST(&l->calling); c != NULL; c = LIST_NEXT(c, calling))
        note_due(l, c->x->call);
    return l->due;
}
