/* queue_check.h -- verifies the invariants of the update queue (store/kv/queue/queue.h).
 *
 * A test that is linked with $(check_queue) verifies them after each successful kv_store_open and
 * kv_store_commit. A violation aborts the test. */
#ifndef QUEUE_CHECK_H
#define QUEUE_CHECK_H

/* Limits the checks to the invariants that hold for a corrupt file, until queue_check_reset. */
void queue_check_expect_corruption(void);
void queue_check_reset(void);

#endif
