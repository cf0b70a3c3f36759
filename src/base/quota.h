/* quota.h -- the prefix quotas of -max-prefix-size. server/state/quotas.h enforces them. */
#ifndef BASE_QUOTA_H
#define BASE_QUOTA_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

struct quota {
    uint64_t max_bytes; /* of the keys with this prefix, and their current values */
    size_t prefix_size;
    uint8_t prefix[QUOTA_PREFIX_MAX];
};

/* The prefixes are distinct and in ascending order. One may begin with another. */
struct quota_list {
    unsigned count;
    struct quota items[QUOTAS_MAX];
};

/* Some items of a list, with one bit for each position. */
typedef uint32_t quota_set;
static_assert(QUOTAS_MAX <= 8 * sizeof(quota_set), "a set has a bit for each quota");

static inline quota_set quota_bit(unsigned position)
{
    return (quota_set)1 << position;
}

static inline struct view quota_prefix(const struct quota *q)
{
    return view_of(q->prefix, q->prefix_size);
}

/* The prefix, percent-encoded. It needs no escaping in a message, a label or JSON. */
struct quota_name {
    char text[3 * QUOTA_PREFIX_MAX + 1];
};
struct quota_name quota_name(const struct quota *q);

/* Returns the quotas towards which the key counts. */
quota_set quota_list_match(const struct quota_list *list, struct view key);
/* Returns a checksum by which members compare their lists. It is 0 for an empty list. */
uint64_t quota_list_checksum(const struct quota_list *list);

#endif
