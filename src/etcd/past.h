/* past.h -- whether the present store can answer for an older revision.
 *
 * etcd keeps old values until a client has it compact them, and raftd keeps none. So raftd answers
 * for an older revision only if it can show that the keys have not changed since. Otherwise it says
 * that the revision is compacted, which clients of etcd must expect at any time. */
#ifndef ETCD_PAST_H
#define ETCD_PAST_H

#include <stdbool.h>
#include <stdint.h>

#include "etcd/rpc.h"
#include "wire/txn.h"

/* The texts of GRPC_OUT_OF_RANGE. Clients compare the whole text. */
#define ETCD_COMPACTED "mvcc: required revision has been compacted"
#define ETCD_FUTURE    "mvcc: required revision is a future revision"

/* Whether the field `revision` of a request names one. With 0 or less it asks for the present. */
static inline bool past_is_asked_for(int64_t revision)
{
    return revision > 0;
}

/* In the step after rpc_get: whether that has found the key, and the key has not changed since
 * `revision`. This needs no history. */
bool past_key_is_unchanged(const struct rpc *r, uint64_t revision);

/* In an offloaded step, after a read: whether the member's history shows that no key of the range
 * has changed between `revision` and that of the read. */
bool past_range_is_unchanged(const struct rpc *r, const struct txn_step *range, uint64_t revision);

#endif
