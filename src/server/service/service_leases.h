/* service_leases.h -- lists the leases that expire soonest, and the locks, with their remaining
 * TTLs. Only the leader knows those times. Both functions block, and use a fixed amount of
 * memory. */
#ifndef SERVER_SERVICE_SERVICE_LEASES_H
#define SERVER_SERVICE_SERVICE_LEASES_H

#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "server/service/limits.h"
#include "server/service/service.h"

/* A key, user name or value, truncated for display. */
struct listed_bytes {
    size_t size;
    uint8_t data[SERVICE_EXCERPT_BYTES];
};

static inline struct view listed_bytes_part(struct view whole)
{
    return view_of(whole.data, whole.size < SERVICE_EXCERPT_BYTES ? whole.size : SERVICE_EXCERPT_BYTES);
}

static inline void listed_bytes_set(struct listed_bytes *listed, struct view whole)
{
    listed->size = listed_bytes_part(whole).size;
    if (listed->size > 0)
        memcpy(listed->data, whole.data, listed->size);
}

static inline struct view listed_bytes_view(const struct listed_bytes *listed)
{
    return view_of(listed->data, listed->size);
}

struct service_lease {
    uint64_t id;              /* 0 if the item is a key with its own TTL */
    struct listed_bytes key;  /* for a lease, its first key, if it has any */
    struct listed_bytes user; /* the user that created the lease */
    uint64_t ttl_ms, left_ms;
};
struct service_leases {
    uint64_t total;
    unsigned count;
    struct service_lease list[SERVICE_LISTED_MAX]; /* in ascending order of remaining TTL */
};

/* A lock, in one of two forms:
 * - A key below "lock/" with a TTL, as `raftctl lock` creates it, and its waiters' tickets.
 * - A set of keys NAME/LEASE, each attached to the lease LEASE, as in etcd's locks and
 *   elections. */
struct service_lock {
    struct listed_bytes name;
    /* The value of the key that holds the lock, or the user of that key's lease. */
    struct listed_bytes holder;
    uint64_t lease;   /* the lease of the key that holds the lock, or 0 */
    uint64_t waiting; /* the number of other keys for the same lock */
    uint64_t ttl_ms, left_ms;
};
struct service_locks {
    /* The total number of locks. The number can be too high: for a lock that is not in `list`, each
     * waiting key is counted as another lock. */
    uint64_t total;
    unsigned count;
    struct service_lock list[SERVICE_LISTED_MAX]; /* the first locks, in order of name */
};

/* Call service_scan_barrier before these functions. They return false if this member is not the
 * leader, has not finished scanning its store for TTLs since its election, or cannot read its
 * store. */
bool service_list_leases(struct node *n, struct service_leases *out);
bool service_list_locks(struct node *n, struct service_locks *out);

#endif
