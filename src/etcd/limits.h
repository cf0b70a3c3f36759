/* limits.h -- limits and tuning of the etcd API, for all subdirectories.
 *
 * An "item" is one comparison or operation in a Txn request. A "step" is one comparison, read or
 * write in the store transaction that a request is translated into (kv/kv_plan.h). A "claim" is a
 * reservation in the memory budget (front/memory.h). The "gateway" is the API's JSON form. */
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
/* If the options allow values or Txns larger than ETCD_REQUEST_BYTES, the request size limit is
 * that larger size plus this margin. */
#define ETCD_REQUEST_MARGIN_BYTES (512u << 10)

_Static_assert(ETCD_REQUEST_BYTES <= OPTIONS_VALUE_SIZE_DEFAULT,
               "a member takes by default each value that etcd takes");
_Static_assert(3 * COMMAND_KEY_MAX < ETCD_REQUEST_KEYS_BYTES, "a request has space for the longest key, three times");
_Static_assert(ETCD_REQUEST_KEYS_BYTES <= ETCD_REQUEST_MARGIN_BYTES,
               "a larger -max-value-size allows no smaller request");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < FRAME_QUEUE_MAX,
               "the largest request can be forwarded");

/* Request bytes that each item of -max-txn-ops allows. Raising that option therefore raises the
 * request size limit, but at most to OPTIONS_VALUE_SIZE_MAX plus the margin. */
#define ETCD_REQUEST_BYTES_AN_ITEM (ETCD_REQUEST_BYTES / OPTIONS_TXN_OPS_DEFAULT)
/* A whole request may have ETCD_TXN_STEPS_AN_ITEM steps for each item of -max-txn-ops, but at least
 * ETCD_TXN_STEPS_MIN. As in etcd, that option limits each of a Txn's three lists. A nested Txn gets
 * the remainder: if the limit is 128 and the parent's longest list has 100 items, each list of the
 * nested Txn may have 28. */
#define ETCD_TXN_STEPS_MIN     2048u
#define ETCD_TXN_STEPS_AN_ITEM 6u
/* Limit on the costly steps in a Txn that writes. A step is costly if its work depends on the
 * contents of the store: it compares or reads a range, reads a past revision, or copies a value.
 * Other writes must wait while the Txn is applied, so -max-txn-ops does not raise this limit.
 * Deleting a range is not counted, because each key can be deleted only once. */
#define ETCD_TXN_COSTLY_MAX ETCD_TXN_STEPS_MIN
/* Number of times that a Txn may compare or read the same key for free. Further such steps count as
 * costly, because each one verifies the key's whole value. */
#define ETCD_TXN_FREE_READS 4u
/* Nesting depth of Txns: as deep as the default -max-txn-ops allows. Each level uses stack
 * space. */
#define ETCD_TXN_DEPTH_MAX OPTIONS_TXN_OPS_DEFAULT
/* Limit on the JSON values in a request, because jansson needs a few hundred bytes for each. The
 * limit is GATEWAY_VALUES_AN_ITEM for each item of -max-txn-ops, but at least GATEWAY_VALUES_MIN.
 * The number per item suffices for one comparison, and one operation in each branch. */
#define GATEWAY_VALUES_MIN     50000u
#define GATEWAY_VALUES_AN_ITEM 20u
/* Nesting depth of arrays and objects in a JSON request. */
#define GATEWAY_DEPTH_MAX 400

_Static_assert(ETCD_TXN_STEPS_MIN <= TXN_OLD_STEPS_MAX, "by default a plan needs no format upgrade");
_Static_assert(TXN_STEPS_MAX >= ETCD_TXN_STEPS_AN_ITEM * OPTIONS_TXN_OPS_MAX, "the store takes every plan");
_Static_assert(3 * ETCD_TXN_DEPTH_MAX < GATEWAY_DEPTH_MAX, "the gateway takes the deepest Txn, of three levels each");

/* ---- memory of RPCs ---- */

/* Small RPCs and streams make no claim, so all RPCs together can hold more than the memory budget.
 * These constants limit the excess. Beyond the first amount, large input and large responses to
 * writes are rejected unless they have a claim. Beyond the second amount, all input is rejected. */
#define RPC_OVER_BUDGET_INPUT_BYTES (128u << 20)
#define RPC_OVER_BUDGET_MAX_BYTES   (768u << 20)
/* Copies of a response in memory: as read from the store, and encoded. */
#define RPC_RESPONSE_COPIES 2u
/* The size of a read's output is not known in advance, so the first attempt may return
 * RPC_READ_FIRST_BYTES without a claim. If the output does not fit, the read restarts with a claim
 * that is RPC_READ_GROWTH times as large: 4 MiB, then 16 MiB, and so on. */
#define RPC_READ_FIRST_BYTES (1u << 20)
#define RPC_READ_GROWTH      4u
/* Unsent bytes at which an RPC stops producing responses. */
#define RPC_UNSENT_MAX_BYTES 16384u
/* Output that a client may leave unread indefinitely. */
#define RPC_UNREAD_BYTES (256u << 10)
/* Memory for the lease renewals in flight (rpc/pipeline.h), per stream and per member. The stream
 * limit allows a few thousand renewals. */
#define PIPELINE_STREAM_MAX_BYTES (8u << 20)
#define PIPELINE_MEMBER_MAX_BYTES (64u << 20)

_Static_assert(RPC_OVER_BUDGET_INPUT_BYTES < RPC_OVER_BUDGET_MAX_BYTES, "small rpcs go on when large ones are refused");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < RPC_OVER_BUDGET_INPUT_BYTES,
               "an idle member takes the largest request");
_Static_assert(PIPELINE_STREAM_MAX_BYTES < PIPELINE_MEMBER_MAX_BYTES, "one stream leaves space for others");

/* ---- long responses ---- */

/* Largest response built in the event loop. A larger response would delay other clients, and is
 * built in a pool thread. */
#define RPC_LOOP_RESPONSE_MAX_BYTES 65536u
/* Maximum size of any protobuf message. */
#define RPC_RESPONSE_MAX_BYTES INT32_MAX
/* A large Range response is produced in parts. A part ends with the record that takes it to
 * LIST_PART_BYTES, so its buffer has a somewhat larger capacity. */
#define LIST_PART_BYTES    (256u << 10)
#define LIST_PART_CAPACITY (LIST_PART_BYTES + (16u << 10))
/* Largest protobuf response that is converted to JSON whole, and the part size for larger
 * responses. */
#define GATEWAY_WHOLE_MAX_BYTES (4u << 20)
#define GATEWAY_PART_BYTES      (256u << 10)
/* Time for which Snapshot waits for a quorum before it sends the member's own data. It covers an
 * election with etcd's default timeout, and is shorter than etcdctl's usual timeout of 5 s. */
#define SNAPSHOT_QUORUM_MS 3000
/* Backup bytes per response. */
#define BACKUP_BLOB_BYTES (256u << 10)

/* ---- thread pools (offload.c) ---- */

/* Threads in each of the three pools for reads. Every read starts in the short pool. If it exceeds
 * that pool's work limit, it restarts in the medium pool, and then in the long pool. Short reads
 * therefore do not queue behind long reads. */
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
_Static_assert(POOL_BACKUP_THREADS <= POOL_THREADS_MAX, "a pool has space for the thread that refuses backups");

/* ---- forwarding to the leader ---- */

/* Deadline of a forwarded request. It exceeds the leader's own deadline, so that the leader's more
 * precise error can arrive. */
#define FORWARD_DEADLINE_MS (SERVICE_DEADLINE_MS + 2000)
/* Time for which a forwarded request waits for memory on the leader. */
#define FORWARD_MEMORY_WAIT_MS 1500
/* Time without a response until a read or renewal is first retried. The delay then doubles. */
#define FORWARD_FIRST_REPEAT_MS 500
/* Time for which a forwarded write still waits for a response after its leader has lost
 * leadership. */
#define FORWARD_DEPOSED_MS 1000
/* Time for which the Alarm call waits for the leader, before this member responds by itself.
 * Cluster installers allow only 2 s for the whole call. */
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
/* Size of a fragment, which is one of several responses that share the events of a large revision.
 * The size is the same as in etcd. It is measured in protobuf, even for a client that receives
 * JSON. */
#define WATCH_FRAGMENT_BYTES ETCD_REQUEST_BYTES
/* Event bytes in one response, excluding its header. */
#define WATCH_EVENTS_BYTES_MAX (RPC_RESPONSE_MAX_BYTES - 1024u)
/* Memory for the events of revisions that watches have read only in part, for all watches
 * together. */
#define WATCH_PARTIAL_BYTES_MAX (8u << 20)

/* A watch works in "turns", between which the event loop serves other clients. A turn ends at
 * either of these limits. The first counts each revision, and each skipped series of changes to
 * unwatched keys. The second counts the changes within one revision. */
#define WATCH_TURN_STEPS_MAX   64u
#define WATCH_TURN_CHANGES_MAX 4096u
/* Output of a watch per turn. If a client stops reading, the output of two turns stays in memory.
 * The long size therefore applies only while all RPCs together hold less than
 * WATCH_AMPLE_HELD_BYTES, and the short size applies otherwise. */
#define WATCH_LONG_TURN_BYTES  (1u << 20)
#define WATCH_SHORT_TURN_BYTES RPC_UNSENT_MAX_BYTES
#define WATCH_AMPLE_HELD_BYTES (8u << 20)

_Static_assert(WATCH_AMPLE_HELD_BYTES < RPC_OVER_BUDGET_INPUT_BYTES, "turns get short before requests are refused");

/* ---- leases, locks and elections ---- */

/* Shortest lease TTL. As in etcd, a client that asks for less is granted this TTL. */
#define LEASE_TTL_MIN_S 2
/* Longest lease TTL, the same as for any key. */
#define LEASE_TTL_MAX_S ((int64_t)(RECORD_TTL_MAX_MS / 1000))
/* TTL of the lease that is created for a Lock or Campaign call that supplies none, as in etcd. */
#define LOCK_OWN_LEASE_S 60
/* To use a lease, a user may need write permission for all of its keys. This many keys are checked
 * one by one. For further keys, the check lists the ranges that the user may write, and skips the
 * rest of a range once it has found one key in it. */
#define LEASE_SINGLE_KEYS_MAX 8
/* Work limit for checking a lease's keys in the event loop (base/budget.h), enough for 32 keys. A
 * longer check moves to a pool thread. */
#define LEASE_LOOP_WORK_MAX (16u << 10)
/* Lock and Election calls make "internal requests" on their clients' behalf
 * (rpc/internal_request.h). Such a request is retried for this long after its start. */
#define INTERNAL_REQUEST_RETRY_LIMIT_MS 10000
/* Time for which a member keeps trying to delete the key of a client that no longer waits for a
 * lock or election. A leftover key would block all other clients for as long as its lease is
 * renewed. */
#define LOCK_WITHDRAWAL_RETRY_LIMIT_MS 60000
/* Internal requests per iteration of the event loop, before it serves other clients. */
#define TURN_INTERNAL_REQUESTS_MAX 256

_Static_assert(1000 * LEASE_TTL_MIN_S >= RECORD_TTL_MIN_MS, "a lease has a valid TTL");
_Static_assert(FORWARD_DEADLINE_MS < INTERNAL_REQUEST_RETRY_LIMIT_MS,
               "an internal request that times out is tried again");
_Static_assert(INTERNAL_REQUEST_RETRY_LIMIT_MS <= LOCK_WITHDRAWAL_RETRY_LIMIT_MS,
               "a withdrawal adds to the usual patience");

/* The etcd release that raftd reports. Clients use it to decide which calls to make. */
#define ETCD_VERSION "3.5.30"

#endif
