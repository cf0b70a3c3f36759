/* call.h -- the state of one call, which service_calls.c takes through its tries, and from which
 * call_result.c makes the result. */
#ifndef SERVER_SERVICE_CALL_H
#define SERVER_SERVICE_CALL_H

#include "base/clock.h"
#include "server/node.h"
#include "server/service/limits.h"
#include "server/service/service.h"

enum call_kind {
    CALL_WRITE,
    CALL_RENEW,
    CALL_GET, /* also a wait for a change */
    CALL_BARRIER,
    CALL_SCAN_BARRIER
};

enum call_phase {
    CALL_TRYING, /* or it is not open */
    CALL_PAUSED, /* between two tries */
    CALL_ASLEEP  /* a wait has found the key as before */
};

struct service_call {
    struct request request; /* first, so that one of requests_take is a call */
    void *owner;
    struct stopwatch *stopwatch; /* NULL: the call is not timed */
    enum call_kind kind;
    unsigned deadline_ms;
    bool is_limited;          /* by its owner, so the deadline is not extended */
    uint64_t vouched_version; /* see service_auth_vouch_for_call */

    /* The tries. */
    enum call_phase phase;
    uint64_t resume_at_us;  /* the end of the pause or of the sleep */
    enum service_code code; /* OK: the last try has begun; else why it has failed */
    raft_time began;        /* deadlines count from here: the first try, or the end of the sleep */
    bool retried;           /* so the stamp of the first try is outdated */
    bool may_pause;
    unsigned room_tries; /* for service_poll_for_space */

    struct entry *entry;            /* CALL_WRITE: until the call has ended */
    uint64_t making_us;             /* that the last try took to make it again */
    quota_set quotas;               /* CALL_WRITE: towards which it sets keys ... */
    quota_set full_quotas;          /* ... and those that have rejected it */
    unsigned format;                /* CALL_WRITE: that the cluster must have; 0: any */
    bool increments;                /* CALL_WRITE: a COMMAND_INCREMENT, of the key below */
    bool awaits_expiry;             /* the last try has found that counter overdue */
    bool restricts_users;           /* so the reserve for deletes takes it */
    bool changes_users;             /* CALL_WRITE: a COMMAND_AUTH ... */
    enum auth_outcome auth_refusal; /* ... or no entry, for this reason */

    /* All kinds but CALL_WRITE. */
    enum service_consistency consistency;
    struct renewal renewal; /* CALL_RENEW */
    struct record renewed;  /* CALL_RENEW: the record whose entry it awaits; revision 0: it reads */
    uint64_t renewed_bytes; /* CALL_RENEW: of its value; 0: the reserve for deletes takes it */
    raft_time wait_until;   /* CALL_GET: 0 unless it waits for a change ... */
    uint64_t wait_revision; /* ... of the key from this revision */
    bool is_lease;          /* `key` is that of a lease */
    size_t key_size;
    uint8_t *long_key; /* NULL: the key is in `short_key` */
    uint8_t short_key[SERVICE_SHORT_KEY_MAX];
};

static inline struct view call_key(const struct service_call *c)
{
    return view_of(c->long_key != NULL ? c->long_key : c->short_key, c->key_size);
}

static inline struct cost call_cost_of_renewal(const struct service_call *c)
{
    return (struct cost){.stored = c->renewed_bytes, .written = c->renewed_bytes};
}

static inline void call_time_from_now(const struct service_call *c, enum time_use use)
{
    if (c->stopwatch != NULL)
        stopwatch_switch(c->stopwatch, use, clock_now_us());
}

/* Makes the result of a try whose request is done. Returns false if the try goes on with another
 * request. Call this function and the next without the mutex. */
bool call_complete(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r);
/* Ends a renewal that has failed or was abandoned. */
void call_give_up_renewal(struct node *n, struct service_call *c);
/* Sets the reason and the text in *r for a write that was refused with CONFLICT before it had an
 * entry in the log. */
void call_explain_conflict(const struct service_call *c, struct service_result *r);

#endif
