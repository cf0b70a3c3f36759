/* limits.h -- limits and tuning of the etcd API, for all subdirectories. */
#ifndef ETCD_LIMITS_H
#define ETCD_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "front/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- the size of a request ---- */

/* Largest request that etcd accepts by default. */
#define ETCD_REQUEST_BYTES (1536u << 10)
/* Additional bytes for a Txn that compares, puts and reads the longest key. */
#define ETCD_REQUEST_KEYS_BYTES (16u << 10)
/* Margin added to a value size limit that exceeds etcd's request limit. */
#define ETCD_REQUEST_MARGIN_BYTES (512u << 10)

_Static_assert(ETCD_REQUEST_BYTES <= OPTIONS_VALUE_SIZE_DEFAULT,
               "a member takes by default each value that etcd takes");
_Static_assert(3 * COMMAND_KEY_MAX < ETCD_REQUEST_KEYS_BYTES, "a request has room for the longest key, three times");
_Static_assert(ETCD_REQUEST_KEYS_BYTES <= ETCD_REQUEST_MARGIN_BYTES,
               "a larger -max-value-size allows no smaller request");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < FRAME_QUEUE_MAX,
               "the largest request can be forwarded");

/* Request bytes per item: the limit grows with -max-txn-ops, up to the largest value. */
#define ETCD_REQUEST_BYTES_AN_ITEM (ETCD_REQUEST_BYTES / OPTIONS_TXN_OPS_DEFAULT)
/* Txn steps allowed in a whole request: a minimum, or a number per item of -max-txn-ops. As in
 * etcd, that option limits each list of a Txn, and a nested Txn may use only the items that the
 * longest list of its parent leaves unused. */
#define ETCD_TXN_STEPS_MIN     2048u
#define ETCD_TXN_STEPS_AN_ITEM 6u
/* Costly steps in a Txn that writes. Their work depends on the store, not on the request: they
 * compare or read a range, read a past revision, or copy a value. Other writes wait for them, so
 * -max-txn-ops does not raise this limit. Deletions do not count, since a key is deleted only
 * once. */
#define ETCD_TXN_COSTLY_MAX ETCD_TXN_STEPS_MIN
/* Comparisons or reads of one key before they count as costly. Each verifies the whole value. */
#define ETCD_TXN_FREE_READS 4u
/* Nesting depth of Txns: as deep as the default allows. Each level uses stack space. */
#define ETCD_TXN_DEPTH_MAX OPTIONS_TXN_OPS_DEFAULT
/* JSON values in a request; jansson needs a few hundred bytes for each. The limit is a minimum, or
 * a number per item of -max-txn-ops, which covers a comparison and an operation in each branch. */
#define GATEWAY_VALUES_MIN     50000u
#define GATEWAY_VALUES_AN_ITEM 20u
/* Nesting depth of arrays and objects in a JSON request. */
#define GATEWAY_DEPTH_MAX 400

_Static_assert(ETCD_TXN_STEPS_MIN <= TXN_OLD_STEPS_MAX, "by default a plan needs no format upgrade");
_Static_assert(TXN_STEPS_MAX >= ETCD_TXN_STEPS_AN_ITEM * OPTIONS_TXN_OPS_MAX, "the store takes every plan");
_Static_assert(3 * ETCD_TXN_DEPTH_MAX < GATEWAY_DEPTH_MAX, "the gateway takes the deepest Txn, of three levels each");

/* ---- memory of RPCs ---- */

/* Amounts by which all RPCs together may exceed the memory budget, on which small RPCs and streams
 * make no claim. Beyond the first amount, large input and large responses to writes are rejected
 * unless they have a claim. Beyond the second amount, all input is rejected. */
#define RPC_OVER_BUDGET_INPUT_BYTES (128u << 20)
#define RPC_OVER_BUDGET_MAX_BYTES   (768u << 20)
/* Copies of a response in memory: as read from the store, and encoded. */
#define RPC_RESPONSE_COPIES 2u
/* Bytes that a read may return without a memory claim, since its size is not known in advance. If
 * its output does not fit, the read multiplies its claim by the growth factor and restarts. */
#define RPC_READ_FIRST_BYTES (1u << 20)
#define RPC_READ_GROWTH      4u
/* Unsent bytes at which an RPC stops producing responses. */
#define RPC_UNSENT_MAX_BYTES 16384u
/* Output that a client may leave unread indefinitely. */
#define RPC_UNREAD_BYTES (256u << 10)
/* Memory for renewals in flight, per stream and per member. The stream limit allows a few
 * thousand. */
#define PIPELINE_STREAM_MAX_BYTES (8u << 20)
#define PIPELINE_MEMBER_MAX_BYTES (64u << 20)

_Static_assert(RPC_OVER_BUDGET_INPUT_BYTES < RPC_OVER_BUDGET_MAX_BYTES, "small rpcs go on when large ones are refused");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < RPC_OVER_BUDGET_INPUT_BYTES,
               "an idle member takes the largest request");
_Static_assert(PIPELINE_STREAM_MAX_BYTES < PIPELINE_MEMBER_MAX_BYTES, "one stream leaves room for others");

/* ---- long responses ---- */

/* Largest response built in the event loop. A larger response would block it, and is offloaded. */
#define RPC_LOOP_RESPONSE_MAX_BYTES 65536u
/* Maximum size of any protobuf message. */
#define RPC_RESPONSE_MAX_BYTES INT32_MAX
/* Size of one part of a streamed listing, and capacity of the part's buffer. A part ends with the
 * first record that reaches the size. */
#define LIST_PART_BYTES    (256u << 10)
#define LIST_PART_CAPACITY (LIST_PART_BYTES + (16u << 10))
/* Largest protobuf response that is converted to JSON whole, and the part size for larger
 * responses. */
#define GATEWAY_WHOLE_MAX_BYTES (4u << 20)
#define GATEWAY_PART_BYTES      (256u << 10)
/* Backup bytes per response. */
#define BACKUP_BLOB_BYTES (256u << 10)

/* ---- thread pools (offload.c) ---- */

/* Threads per read pool. A read that outgrows its pool restarts in the next pool, so that short
 * reads overtake long reads. */
#define POOL_SHORT_THREADS  3
#define POOL_MEDIUM_THREADS 2
#define POOL_LONG_THREADS   2
/* Work limit of one read in the short and medium pools, in bytes (base/budget.h). The limits
 * correspond to about 4000 and 250 000 small keys. */
#define POOL_SHORT_WORK_MAX  (2u << 20)
#define POOL_MEDIUM_WORK_MAX (128u << 20)
/* Threads for membership calls. */
#define POOL_MEMBERS_THREADS 2
/* Backup threads: one per concurrent backup, and one that rejects further backups immediately. */
#define POOL_BACKUP_THREADS (SERVICE_BACKUPS_MAX + 1)

_Static_assert(POOL_SHORT_WORK_MAX < POOL_MEDIUM_WORK_MAX, "a read that begins again gets further");
_Static_assert(POOL_BACKUP_THREADS <= POOL_THREADS_MAX, "a pool has room for the thread that refuses backups");

/* ---- forwarding to the leader ---- */

/* Deadline of a forwarded request. It exceeds the leader's own deadline, so that the leader's more
 * precise error can arrive. */
#define FORWARD_DEADLINE_MS (SERVICE_DEADLINE_MS + 2000)
/* Time for which a forwarded request waits for memory on the leader. */
#define FORWARD_MEMORY_WAIT_MS 1500
/* Time without a response until a read or renewal is first retried. The delay then doubles. */
#define FORWARD_FIRST_REPEAT_MS 500
/* Time for which a write waits for a deposed leader. */
#define FORWARD_DEPOSED_MS 1000
/* Time for which Alarm waits for the leader. Installers allow 2 s for the whole call. */
#define FORWARD_CONSULT_MS 750
/* Buckets in the hash table of RPCs that wait for the leader. */
#define FORWARD_BUCKETS 256

_Static_assert(FORWARD_MEMORY_WAIT_MS + SERVICE_DEADLINE_MS < FORWARD_DEADLINE_MS,
               "a request that has waited for memory is answered in time");
_Static_assert(FORWARD_FIRST_REPEAT_MS < FORWARD_DEADLINE_MS, "a lost read is sent again before its deadline");
_Static_assert(FORWARD_DEPOSED_MS < FORWARD_DEADLINE_MS, "a write learns of a new leader before its deadline");

/* ---- watches ---- */

/* Watches per member, for both APIs together. */
#define WATCHES_MAX 1000000
/* Size of a watch fragment, as in etcd. The gateway also measures it in protobuf. */
#define WATCH_FRAGMENT_BYTES ETCD_REQUEST_BYTES
/* Event bytes in one response, excluding its header. */
#define WATCH_EVENTS_BYTES_MAX (RPC_RESPONSE_MAX_BYTES - 1024u)
/* Memory for the events of unfinished revisions, for all watches together. */
#define WATCH_PARTIAL_BYTES_MAX (8u << 20)

/* Work after which a watch ends its turn and yields to other clients. The first limit counts
 * revisions and runs of unwatched keys, and the second counts changes within one revision. */
#define WATCH_TURN_STEPS_MAX   64u
#define WATCH_TURN_CHANGES_MAX 4096u
/* Output of a watch per turn. The output of two turns stays in memory for a client that reads
 * nothing, so turns are long only while all RPCs together hold less than WATCH_AMPLE_HELD_BYTES. */
#define WATCH_LONG_TURN_BYTES  (1u << 20)
#define WATCH_SHORT_TURN_BYTES RPC_UNSENT_MAX_BYTES
#define WATCH_AMPLE_HELD_BYTES (8u << 20)

_Static_assert(WATCH_AMPLE_HELD_BYTES < RPC_OVER_BUDGET_INPUT_BYTES, "turns get short before requests are refused");

/* ---- leases, locks and elections ---- */

/* Shortest lease TTL. As in etcd, a client that asks for less is granted this TTL. */
#define LEASE_TTL_MIN_S 2
/* Longest lease TTL, the same as for any key. */
#define LEASE_TTL_MAX_S ((int64_t)(RECORD_TTL_MAX_MS / 1000))
/* Lease TTL for a candidate that supplies no lease, as in etcd. */
#define LOCK_OWN_LEASE_S 60
/* Keys of a lease whose permissions are checked individually. With more keys, the user's ranges are
 * listed first, and one key is read in each. */
#define LEASE_SINGLE_KEYS_MAX 8
/* Work limit for checking a lease's keys in the event loop (base/budget.h), enough for 32 keys. A
 * longer check is offloaded. */
#define LEASE_LOOP_WORK_MAX (16u << 10)
/* Time from the start of an internal request after which it is no longer retried. */
#define INTERNAL_REQUEST_RETRY_LIMIT_MS 10000
/* Retry period for deleting a candidate's key. A leftover key blocks all other candidates for as
 * long as its lease is renewed. */
#define LOCK_WITHDRAWAL_RETRY_LIMIT_MS 60000
/* Internal requests per turn of the event loop, before it serves other clients. */
#define TURN_INTERNAL_REQUESTS_MAX 256

_Static_assert(1000 * LEASE_TTL_MIN_S >= RECORD_TTL_MIN_MS, "a lease has a valid time to live");
_Static_assert(FORWARD_DEADLINE_MS < INTERNAL_REQUEST_RETRY_LIMIT_MS,
               "an internal request that times out is tried again");
_Static_assert(INTERNAL_REQUEST_RETRY_LIMIT_MS <= LOCK_WITHDRAWAL_RETRY_LIMIT_MS,
               "a withdrawal adds to the usual patience");

/* The etcd release that raftd reports. Clients use it to decide which calls to make. */
#define ETCD_VERSION "3.5.30"

#endif
