/* loop.h -- the event loop: one thread that waits in epoll for all client sockets.
 *
 * Each iteration of the loop has the same stages. First, the registered modules (struct loop_part)
 * do the work that other threads have left for them. Next, new output is sent to clients, and new
 * connections are accepted. The thread then waits, and handles the events. A "tick" is an iteration
 * that also checks timeouts.
 *
 * Nothing in this thread may block. Only this thread calls these functions, except where noted. */
#ifndef FRONT_LOOP_H
#define FRONT_LOOP_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "base/err.h"
#include "front/http.h"
#include "front/limits.h"

/* Special times at which a module can request the next iteration: immediately, or never. */
#define LOOP_AT_ONCE 0
#define LOOP_NEVER   UINT64_MAX

/* The callbacks of a module whose work in the event loop does not come from a client socket. Each
 * may be NULL. */
struct loop_part {
    void (*run)(void *state); /* called at the beginning of each iteration */
    /* Called before each wait. Returns the clock_now_us time by which the next iteration of the
     * loop must begin. */
    uint64_t (*due_us)(const void *state);
    /* Submits the work that the module has collected in order to batch it, such as writes. Called
     * after a wait that returned no events. If the loop is always busy, it is called at least once
     * per millisecond. */
    void (*flush)(void *state);
    void (*tick)(void *state); /* called in each tick; ticks occur only while there are clients */
    void (*stop)(void *state); /* called at shutdown, after all clients are closed */
};

/* The callback for a descriptor in the epoll set. epoll is edge-triggered, so `ready` is called
 * only when the descriptor's state changes. */
struct event_source {
    void (*ready)(void *owner, uint32_t events);
    void *owner;
};

/* A link in the list of memory that is freed at the end of the loop's iteration. */
struct garbage {
    struct garbage *next;
    void *memory;
};

struct loop {
    struct http *http;
    struct notifier *notifier;
    uint64_t now_ms;       /* the time at the end of the last wait */
    uint64_t next_tick_ms; /* when the next tick is due */
    unsigned event_count;  /* the number of events that the last wait returned */
    /* The number of wake-ups that other threads had sent through `notifier` when this iteration of
     * the loop began. */
    unsigned notified;
    atomic_bool stopping;
    enum http_stage stage; /* http.stage at the beginning of this iteration */

    /* The state of other modules in src/front. Each module owns its own field. */
    struct acceptors *acceptors;
    struct clients *clients;
    struct relays *relays;
    struct pushers *pushers;

    /* Fields that are private to loop.c. */
    pthread_t thread;
    bool has_thread;
    int epoll, timer;
    struct event_source timer_source;
    uint64_t timer_at_us; /* when `timer` expires; LOOP_NEVER if it is not set */
    struct garbage *garbage;
    unsigned part_count;
    struct {
        const struct loop_part *hooks;
        void *state;
    } parts[LOOP_PARTS_MAX];
};

/* ---- for the thread that starts and stops the server ---- */

struct loop *loop_new(struct http *h, struct notifier *notifier);
/* Registers a module's callbacks. Call it only before loop_start. */
void loop_add_part(struct loop *l, const struct loop_part *hooks, void *state);
/* Starts the event loop's thread. Returns ERR_NO_RESOURCES on failure. */
enum err loop_start(struct loop *l, struct why *why);
void loop_stop(struct loop *l); /* closes all connections, and joins the thread */
void loop_free(struct loop *l);

/* ---- within the event loop ---- */

/* Returns whether the caller is the event loop's thread, for use in CHECK. Any thread may call
 * it. */
bool loop_is_this_thread(const struct loop *l);
/* Adds a descriptor to the epoll set. If the descriptor is already in the set, epoll reports its
 * current state again. An owner with unfinished work can use this to be called in the next
 * iteration of the loop. Returns false if the kernel is out of memory. */
bool loop_poll(struct loop *l, int fd, struct event_source *source);
/* Removes a descriptor from the epoll set, and closes it. */
void loop_close(struct loop *l, int fd);
/* Frees `memory` at the end of the loop's iteration, because other events or callers further up the
 * stack may point to it until then. `link` must be a field within `memory`. */
void loop_free_later(struct loop *l, struct garbage *link, void *memory);

#endif
