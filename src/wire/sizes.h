/* sizes.h -- adds up the keys and bytes of each directory below a prefix, for GET /sizes and
 * raftctl du. A directory is a prefix of a key that ends with a slash. The bytes are those of the
 * keys and their values.
 *
 * The keys arrive in order, so each directory is complete when the first key outside it arrives.
 * Only the largest directories are kept, and memory therefore does not depend on their number. */
#ifndef WIRE_SIZES_H
#define WIRE_SIZES_H

#include "base/bytes.h"
#include "base/quota.h"

struct sizes_query {
    struct view prefix; /* must stay valid until sizes_free */
    uint64_t depth;     /* the levels of directories below the prefix: 1 to SIZES_DEPTH_MAX */
    uint64_t limit;     /* the number of directories to keep: 1 to SIZES_LIMIT_MAX */
};

/* Whether the caller has passed all keys of the prefix, or only those that a user may read. */
enum sizes_scope { SIZES_OF_ALL_KEYS, SIZES_OF_PERMITTED_KEYS };

struct sizes;
struct sizes *sizes_new(struct sizes_query query);
/* Adds a prefix quota to the result, unless it shares no key with the query. The result also has
 * its size, if all its keys belong to the query. Call it before sizes_add, which must then get all
 * keys that the quota and the query share. *q must stay valid until sizes_free. */
void sizes_add_quota(struct sizes *s, const struct quota *q);
/* The key must begin with the prefix, and be greater than the previous one. */
void sizes_add(struct sizes *s, struct view key, uint64_t value_size);
uint64_t sizes_keys(const struct sizes *s);
/* Appends the result as a line of JSON, which raftd-http(7) specifies. Call it only once. */
void sizes_append_json(struct sizes *s, enum sizes_scope scope, struct bytes *out);
void sizes_free(struct sizes *s);

#endif
