/* service_leases.h -- the leases that end soonest, and the locks, with the time that they have
 * left. Only a leader knows that. Both functions block, and their memory is fixed. */
#ifndef SERVER_SERVICE_SERVICE_LEASES_H
#define SERVER_SERVICE_SERVICE_LEASES_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "server/service/limits.h"
#include "server/service/service.h"

/* The beginning of a key, a user or a value. */
struct shown_bytes {
    size_t size;
    uint8_t data[SERVICE_SHOWN_BYTES];
};

static inline struct view shown_part(struct view whole)
{
    return view_of(whole.data, whole.size < SERVICE_SHOWN_BYTES ? whole.size : SERVICE_SHOWN_BYTES);
}

static inline void shown_set(struct shown_bytes *shown, struct view whole)
{
    shown->size = shown_part(whole).size;
    if (shown->size > 0)
        memcpy(shown->data, whole.data, shown->size);
}

static inline struct view shown_view(const struct shown_bytes *shown)
{
    return view_of(shown->data, shown->size);
}

struct service_lease {
    uint64_t id;             /* 0: it is a key with a time to live of its own */
    struct shown_bytes key;  /* of a lease: the first of its keys, if it has any */
    struct shown_bytes user; /* that has made the lease */
    uint64_t ttl_ms, left_ms;
};
struct service_leases {
    uint64_t total;
    unsigned count;
    struct service_lease list[SERVICE_LISTED_MAX]; /* the least time first */
};

/* A lock is a key below "lock/" with a time to live, as raftctl lock makes it. Or it is NAME, if
 * there are keys NAME/LEASE with that lease, as for etcd's locks and elections. */
struct service_lock {
    struct shown_bytes name;
    struct shown_bytes holder; /* the value of the key that holds it, or the user of its lease */
    uint64_t lease;            /* of that key; 0: it has none */
    uint64_t waiting;          /* the other keys of that name */
    uint64_t ttl_ms, left_ms;
};
struct service_locks {
    uint64_t total; /* each key that waits for a lock that is not listed counts, too */
    unsigned count;
    struct service_lock list[SERVICE_LISTED_MAX]; /* the first by name */
};

/* Call service_scan_barrier before them. False: this member does not lead, or has not found all
 * leases since its election, or cannot read its store. */
bool service_list_leases(struct node *n, struct service_leases *out);
bool service_list_locks(struct node *n, struct service_locks *out);

#endif
