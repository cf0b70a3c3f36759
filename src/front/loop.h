/* loop.h -- the event loop: one thread that waits in epoll for all sockets of clients.
 *
 * One turn: the parts do the work that other threads have left for them, clients with new output
 * send it, new connections are accepted, the thread waits, and then it handles the events. A tick
 * is a turn in which it also looks for things that take too long.
 *
 * Nothing in this thread may block. Only this thread calls these functions, except where noted. */
#ifndef FRONT_LOOP_H
#define FRONT_LOOP_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "front/http.h"
#include "front/limits.h"

#define LOOP_AT_ONCE 0 /* as a time that is due */
#define LOOP_NEVER   UINT64_MAX

/* Work in the event loop that does not come from a client's socket. Each may be NULL. */
struct loop_part {
    void (*turn)(void *state); /* at the beginning of each turn */
    /* Before each wait: when the next turn has to begin at the latest, by clock_now_us. */
    uint64_t (*due_us)(const void *state);
    /* After a wait that brought no event, and at least once a millisecond if there always are
     * some: the time to start what was collected for a batch. */
    void (*flush)(void *state);
    void (*tick)(void *state); /* every limits.tick_ms, while there are clients */
    void (*stop)(void *state); /* at the end, when all clients are closed */
};

/* A descriptor in the epoll set. It is edge-triggered: `ready` is told of each change once. */
struct event_source {
    void (*ready)(void *owner, uint32_t events);
    void *owner;
};

/* A link in the list of memory that is freed at the end of the turn. */
struct garbage {
    struct garbage *next;
    void *memory;
};

struct loop {
    struct http *http;
    struct notifier *notifier;
    uint64_t now_ms;       /* as of the end of the last wait */
    uint64_t next_tick_ms; /* when the next tick is due */
    unsigned event_count;  /* that the last wait brought */
    unsigned notified;     /* the notifier's count at the beginning of this turn */
    atomic_bool stopping;

    /* The state of the other files of src/front. */
    struct acceptors *acceptors;
    struct clients *clients;
    struct relays *relays;
    struct pushers *pushers;

    /* For loop.c alone. */
    pthread_t thread;
    bool has_thread;
    int epoll, timer;
    struct event_source timer_source;
    uint64_t timer_at_us; /* LOOP_NEVER: the timer is not set */
    struct garbage *garbage;
    unsigned part_count;
    struct {
        const struct loop_part *hooks;
        void *state;
    } parts[LOOP_PARTS_MAX];
};

/* ---- for the thread that starts and stops the server ---- */

struct loop *loop_new(struct http *h, struct notifier *notifier);
/* Only before the start. */
void loop_add_part(struct loop *l, const struct loop_part *hooks, void *state);
int loop_start(struct loop *l, struct why *why); /* ERR_NO_RESOURCES */
void loop_stop(struct loop *l);                  /* closes all connections, and joins the thread */
void loop_free(struct loop *l);

/* ---- within the event loop ---- */

/* Whether the caller is the event loop's thread, for CHECKs. Any thread. */
bool loop_is_this_thread(const struct loop *l);
/* Adds a descriptor. For one that it has already, epoll reports the present state again, so its
 * owner goes on in the next turn. False: no memory in the kernel. */
bool loop_poll(struct loop *l, int fd, struct event_source *source);
/* Removes a descriptor and closes it. */
void loop_close(struct loop *l, int fd);
/* Frees `memory`, of which `link` is a part, at the end of the turn: until then other events, or
 * callers further up the stack, may still point to it. */
void loop_free_later(struct loop *l, struct garbage *link, void *memory);

#endif
