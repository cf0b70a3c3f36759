#include "front/loop.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/notifier.h"
#include "base/thread.h"
#include "front/acceptors.h"
#include "front/client.h"
#include "front/relay.h"
#include "front/shedding.h"
#include "front/stream_private.h"

static thread_local const struct loop *loop_of_this_thread;

bool loop_is_this_thread(const struct loop *l)
{
    return loop_of_this_thread == l;
}

/* ---- descriptors and memory ---- */

bool loop_poll(struct loop *l, int fd, struct event_source *source)
{
    struct epoll_event e = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data.ptr = source};

    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &e) == 0)
        return true;
    return epoll_ctl(l->epoll, EPOLL_CTL_MOD, fd, &e) == 0;
}

/* close alone leaves a descriptor in the epoll set while it has another reference: of a child
 * process, or of a reader of /proc. */
void loop_close(struct loop *l, int fd)
{
    (void)epoll_ctl(l->epoll, EPOLL_CTL_DEL, fd, NULL);
    close(fd);
}

void loop_free_later(struct loop *l, struct garbage *link, void *memory)
{
    *link = (struct garbage){.next = l->garbage, .memory = memory};
    l->garbage = link;
}

static void free_garbage(struct loop *l)
{
    while (l->garbage != NULL) {
        void *memory = l->garbage->memory;

        l->garbage = l->garbage->next;
        free(memory);
    }
}

/* ---- waiting ---- */

/* A server without clients sleeps through its ticks. */
static bool needs_ticks(const struct loop *l)
{
    if (!TAILQ_EMPTY(&l->clients->all))
        return true;
    if (l->http->crowding.connections > 0)
        return true;
    return acceptors_are_paused(l->acceptors) || l->stage == HTTP_CLOSING;
}

static uint64_t due_us(const struct loop *l)
{
    uint64_t due = LOOP_NEVER;

    if (acceptors_have_more(l->acceptors))
        return LOOP_AT_ONCE;
    if (needs_ticks(l))
        due = 1000 * l->next_tick_ms;
    due = MIN(due, relays_due_us(l->relays));
    if (atomic_load(&l->http->memory.waiting) > 0)
        due = MIN(due, 1000 * l->http->memory.due_ms);
    for (unsigned i = 0; i < l->part_count; i++) {
        if (l->parts[i].hooks->due_us != NULL) {
            uint64_t of_part = l->parts[i].hooks->due_us(l->parts[i].state);

            due = MIN(due, of_part);
        }
    }
    return due;
}

static void on_timer(void *loop, uint32_t)
{
    struct loop *l = loop;

    l->timer_at_us = LOOP_NEVER;
}

/* Has the timer end the next wait at that time or earlier. It is never set later: a system call for
 * each wait would cost more than an iteration without work, above all in a virtual machine. False:
 * the time has come. */
static bool set_timer(struct loop *l, uint64_t at_us)
{
    struct itimerspec setting = {.it_interval = {0, 0}};
    uint64_t now_us;

    if (at_us >= l->timer_at_us)
        return true;
    now_us = clock_now_us();
    if (at_us <= now_us)
        return false;
    setting.it_value = clock_timespec(at_us - now_us);
    CHECK(timerfd_settime(l->timer, 0, &setting, NULL) == 0);
    l->timer_at_us = at_us;
    return true;
}

/* If so, the timer and the notifier are ready to end the sleep. */
static bool may_sleep(struct loop *l)
{
    uint64_t due = due_us(l);

    if (due == LOOP_AT_ONCE)
        return false;
    if (!set_timer(l, due))
        return false;
    return notifier_arm(l->notifier, l->notified);
}

static void wait_for_events(struct loop *l, struct epoll_event events[LOOP_EVENTS_MAX])
{
    int timeout_ms = may_sleep(l) ? -1 : 0;
    int count = epoll_wait(l->epoll, events, LOOP_EVENTS_MAX, timeout_ms);

    l->event_count = count > 0 ? (unsigned)count : 0;
}

/* ---- an iteration ---- */

static void run_parts(struct loop *l)
{
    pushers_take_back(l->pushers);
    for (unsigned i = 0; i < l->part_count; i++)
        if (l->parts[i].hooks->run != NULL)
            l->parts[i].hooks->run(l->parts[i].state);
}

/* While events keep coming, they may bring more requests that can share a batch. */
static void flush_parts(struct loop *l)
{
    if (l->event_count > 0 && clock_now_ms() == l->now_ms)
        return;
    for (unsigned i = 0; i < l->part_count; i++)
        if (l->parts[i].hooks->flush != NULL)
            l->parts[i].hooks->flush(l->parts[i].state);
}

static unsigned tick_ms(const struct loop *l)
{
    if (l->stage == HTTP_SERVING)
        return l->http->limits.tick_ms;
    return MIN(l->http->limits.tick_ms, HTTP_STOP_TICK_MS);
}

/* The tick of a new stage follows a full interval, in which TCP handshakes can finish. */
static void follow_stage(struct loop *l)
{
    const enum http_stage stage = atomic_load(&l->http->stage);

    if (stage == l->stage)
        return;
    l->stage = stage;
    l->next_tick_ms = clock_now_ms() + tick_ms(l);
}

static bool has_closed(const struct loop *l)
{
    if (l->stage != HTTP_CLOSING)
        return false;
    if (acceptors_have_more(l->acceptors))
        return false;
    return clients_only_wait(l->clients);
}

static void tick(struct loop *l)
{
    l->next_tick_ms = l->now_ms + tick_ms(l);
    acceptors_resume(l->acceptors);
    for (unsigned i = 0; i < l->part_count; i++)
        if (l->parts[i].hooks->tick != NULL)
            l->parts[i].hooks->tick(l->parts[i].state);
    clients_tick(l->clients);
    shedding_tick(l);
    if (has_closed(l))
        atomic_store(&l->http->has_closed, true);
}

static void run_iteration(struct loop *l)
{
    struct epoll_event events[LOOP_EVENTS_MAX];

    follow_stage(l);
    memory_serve(&l->http->memory, l->now_ms);
    relays_retry_next(l->relays);
    run_parts(l);
    clients_advance_woken(l->clients);
    acceptors_accept(l->acceptors);
    wait_for_events(l, events);
    flush_parts(l);
    l->now_ms = clock_now_ms();
    for (unsigned i = 0; i < l->event_count; i++) {
        struct event_source *source = events[i].data.ptr;

        if (source != NULL) /* the notifier has none: it only ends the wait */
            source->ready(source->owner, events[i].events);
    }
    if (l->now_ms >= l->next_tick_ms)
        tick(l);
    free_garbage(l);
}

static void *run(void *loop)
{
    struct loop *l = loop;

    loop_of_this_thread = l;
    for (;;) {
        /* The count is read before the flag, because loop_stop notifies after it has set that. */
        l->notified = notifier_read(l->notifier);
        if (atomic_load(&l->stopping))
            break;
        run_iteration(l);
    }
    pushers_stop(l->pushers);
    clients_close_all(l->clients);
    for (unsigned i = 0; i < l->part_count; i++)
        if (l->parts[i].hooks->stop != NULL)
            l->parts[i].hooks->stop(l->parts[i].state);
    return NULL;
}

/* ---- start and stop ---- */

struct loop *loop_new(struct http *h, struct notifier *notifier)
{
    struct loop *l = xcalloc(1, sizeof *l);

    l->http = h;
    l->notifier = notifier;
    l->now_ms = clock_now_ms();
    l->epoll = -1;
    l->timer = -1;
    l->timer_source = (struct event_source){.ready = on_timer, .owner = l};
    l->timer_at_us = LOOP_NEVER;
    l->acceptors = acceptors_new(l);
    l->clients = clients_new();
    l->relays = relays_new(l);
    l->pushers = pushers_new(l);
    return l;
}

void loop_add_part(struct loop *l, const struct loop_part *hooks, void *state)
{
    CHECK(!l->has_thread);
    CHECK(l->part_count < LOOP_PARTS_MAX);
    l->parts[l->part_count].hooks = hooks;
    l->parts[l->part_count].state = state;
    l->part_count++;
}

static bool open_descriptors(struct loop *l)
{
    struct epoll_event notified = {.events = EPOLLIN | EPOLLET, .data.ptr = NULL};

    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    if (l->epoll < 0 || l->timer < 0)
        return false;
    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, l->notifier->descriptor, &notified) != 0)
        return false;
    if (!loop_poll(l, l->timer, &l->timer_source))
        return false;
    return acceptors_start(l->acceptors);
}

enum err loop_start(struct loop *l, struct why *why)
{
    if (!open_descriptors(l) || thread_start(&l->thread, "http-loop", 0, run, l) != 0)
        return why_set(why, ERR_NO_RESOURCES, "no thread or no descriptor for the event loop: see ulimit -u and -n");
    l->has_thread = true;
    return 0;
}

void loop_stop(struct loop *l)
{
    atomic_store(&l->stopping, true);
    if (!l->has_thread)
        return;
    notifier_notify(l->notifier);
    pthread_join(l->thread, NULL);
}

void loop_free(struct loop *l)
{
    free_garbage(l);
    pushers_free(l->pushers);
    relays_free(l->relays);
    clients_free(l->clients);
    acceptors_free(l->acceptors);
    if (l->epoll >= 0)
        close(l->epoll);
    if (l->timer >= 0)
        close(l->timer);
    free(l);
}
