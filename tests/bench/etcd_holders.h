/* etcd_holders.h -- verifies that each lock of etcd_load has one holder at a time.
 *
 * A caller holds a lock from the revision of its Lock response until the revision of its Unlock
 * response, and these intervals must not overlap. A caller holds one lock at most. */
#ifndef BENCH_ETCD_HOLDERS_H
#define BENCH_ETCD_HOLDERS_H

#include <stdint.h>

/* The part of a caller that this module uses. The caller only sets `lock`. */
struct holder {
    unsigned lock; /* numbered from 0 */
    int64_t locked_revision;
    int64_t successor_revision; /* at which the next holder got the lock, or INT64_MAX */
};

void holders_init(unsigned lock_count);

/* Call them for each response, in the order of arrival. They return false for an overlap. */
bool holders_note_lock(struct holder *holder, int64_t revision);
bool holders_note_unlock(struct holder *holder, int64_t revision);

#endif
