/* lock_ticket.h -- a waiter's place in the queue of a fair lock (wire/lock_key.h).
 *
 * The queue only decides who tries to take the lock next, and the lock's own key decides who holds
 * it. A lost ticket therefore costs its waiter's place, but never admits a second holder. */
#ifndef CTL_JOBS_LOCK_TICKET_H
#define CTL_JOBS_LOCK_TICKET_H

#include <stdint.h>
#include <sys/types.h>

#include "ctl/client/client.h"

enum lock_ticket_state {
    LOCK_TICKET_ABSENT,   /* the key has not been created yet, or has expired */
    LOCK_TICKET_UNPLACED, /* the queue must be listed to find the ticket's place */
    LOCK_TICKET_BEHIND,   /* the ticket waits until its predecessor is deleted */
    LOCK_TICKET_FIRST
};

struct lock_place {
    uint64_t id;
    uint64_t etag; /* orders the queue; a renewal does not change it */
};

struct lock_ticket {
    /* The caller sets these fields, and zeroes the others. */
    struct client *client;
    const char *lock_key; /* percent-encoded */
    const char *value;
    uint64_t id;
    uint64_t ttl_ms;

    enum lock_ticket_state state;
    uint64_t renewed_ms;           /* when the last successful creation or renewal was sent */
    struct lock_place predecessor; /* in LOCK_TICKET_BEHIND */
    pid_t cleaner;
    int cleaner_socket;
};

/* Starts the "cleaner", a process that deletes the ticket if raftctl is interrupted or killed. */
void lock_ticket_open(struct lock_ticket *t);
/* Joins the queue if necessary, and returns OUTCOME_DONE once the ticket is first. To keep that
 * place, call it again after lock_ticket_wait_ms. Returns OUTCOME_UNMET if there are still earlier
 * tickets at the deadline. */
enum outcome lock_ticket_await_turn(struct lock_ticket *t, uint64_t deadline_ms);
/* Returns the time until the next renewal is due, but at least 1. */
uint64_t lock_ticket_wait_ms(const struct lock_ticket *t);
/* Leaves the queue. If that fails, the ticket expires. The client's `response` is preserved. */
void lock_ticket_close(struct lock_ticket *t);

#endif
