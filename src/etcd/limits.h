/* limits.h -- limits and tuning of the etcd API, for all subdirectories.
 *
 * An "item" is one comparison or operation in a Txn request. A "step" is one comparison, read or
 * write in the store transaction that a request is translated into (kv/kv_plan.h). A "claim" is a
 * reservation in the memory budget that large requests and responses share (front/memory.h). The
 * "gateway" is the API's JSON form. */
#ifndef ETCD_LIMITS_H
#define ETCD_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "api_common/limits.h"
#include "base/limits.h"
#include "front/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- the size of a request ---- */

/* Maximum size of a request in etcd, by default. raftd accepts at least this size. */
constexpr size_t ETCD_REQUEST_BYTES = 1536 << 10;
/* Bytes by which a request may exceed ETCD_REQUEST_BYTES. They suffice for a Txn that names the
 * longest key three times: to compare, put and read it. */
constexpr size_t ETCD_REQUEST_KEYS_BYTES = 16 << 10;
/* If the options allow a value or a Txn larger than ETCD_REQUEST_BYTES, the maximum size of a
 * request is the size of the largest such value or Txn plus this margin. */
constexpr size_t ETCD_REQUEST_MARGIN_BYTES = 512 << 10;

static_assert(ETCD_REQUEST_BYTES <= OPTIONS_VALUE_SIZE_DEFAULT, "a member takes by default each value that etcd takes");
static_assert(3 * COMMAND_KEY_MAX < ETCD_REQUEST_KEYS_BYTES, "a request has space for the longest key, three times");
static_assert(ETCD_REQUEST_KEYS_BYTES <= ETCD_REQUEST_MARGIN_BYTES,
              "a larger -max-value-size allows no smaller request");
static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < FRAME_QUEUE_MAX,
              "the largest request can be forwarded");

/* Bytes that a request may have for each item that -max-txn-ops allows. Raising that option
 * therefore raises the maximum size of a request, but at most to OPTIONS_VALUE_SIZE_MAX plus
 * ETCD_REQUEST_MARGIN_BYTES. */
constexpr size_t ETCD_REQUEST_BYTES_AN_ITEM = ETCD_REQUEST_BYTES / OPTIONS_TXN_OPS_DEFAULT;
/* Number of steps that a request may always have, however low -max-txn-ops is. */
constexpr unsigned ETCD_TXN_STEPS_MIN = 2048;
/* The maximum number of steps in a request is -max-txn-ops times this number, if that exceeds
 * ETCD_TXN_STEPS_MIN.
 *
 * As in etcd, -max-txn-ops itself limits the items in each of a Txn's three lists: compare, success
 * and failure. A nested Txn gets the remainder. For example, if the limit is 128 and the parent's
 * longest list has 100 items, each list of the nested Txn may have 28. */
constexpr unsigned ETCD_TXN_STEPS_AN_ITEM = 6;
/* Maximum number of costly steps in a Txn that writes. A step is costly if its work depends on the
 * contents of the store: it compares or reads a range, reads a past revision, or copies a value.
 * Other writes must wait while the Txn is applied, so -max-txn-ops does not raise this limit.
 * Deleting a range is not counted, because each key can be deleted only once. */
constexpr unsigned ETCD_TXN_COSTLY_MAX = ETCD_TXN_STEPS_MIN;
/* Maximum number of times that a Txn may compare or read the same key before such steps count as
 * costly. They are limited because each of them verifies the key's whole value. */
constexpr unsigned ETCD_TXN_FREE_READS = 4;
/* Maximum nesting depth of Txns. The default -max-txn-ops allows no deeper nesting. The depth is
 * limited because each level uses stack space. */
constexpr unsigned ETCD_TXN_DEPTH_MAX = OPTIONS_TXN_OPS_DEFAULT;
/* Number of JSON values that a gateway request may always have. The number is limited because the
 * JSON parser (jansson) needs a few hundred bytes for each value. */
constexpr unsigned GATEWAY_VALUES_MIN = 50000;
/* The maximum number of JSON values in a request is -max-txn-ops times this number, if that exceeds
 * GATEWAY_VALUES_MIN. This many values suffice for one comparison, and one operation in each
 * branch. */
constexpr unsigned GATEWAY_VALUES_AN_ITEM = 20;
/* Maximum nesting depth of arrays and objects in a JSON request. */
constexpr unsigned GATEWAY_DEPTH_MAX = 400;

static_assert(ETCD_TXN_STEPS_MIN <= TXN_OLD_STEPS_MAX, "by default a plan needs no format upgrade");
static_assert(TXN_STEPS_MAX >= ETCD_TXN_STEPS_AN_ITEM * OPTIONS_TXN_OPS_MAX, "the store takes every plan");
static_assert(3 * ETCD_TXN_DEPTH_MAX < GATEWAY_DEPTH_MAX, "the gateway takes the deepest Txn, of three levels each");

/* ---- memory of RPCs ---- */

/* Small RPCs and streams use memory without claiming it from the memory budget, so all RPCs
 * together can exceed the budget. Once they exceed it by more than this many bytes, a large
 * request, or a large response to a write, is rejected unless its RPC has claimed memory. */
constexpr size_t RPC_OVER_BUDGET_INPUT_BYTES = 128 << 20;
/* Maximum bytes by which all RPCs together may exceed the budget. Beyond it, all requests are
 * rejected. */
constexpr size_t RPC_OVER_BUDGET_MAX_BYTES = 768 << 20;
/* A response claims this many times its size, because it is in memory in two forms: as read from
 * the store, and encoded. */
constexpr unsigned RPC_RESPONSE_COPIES = 2;
/* Maximum output of the first attempt at a read. The size of the output is not known in advance, so
 * this attempt makes no claim. */
constexpr size_t RPC_READ_FIRST_BYTES = 1 << 20;
/* If a read's output does not fit, the read restarts with a claim for this many times as much
 * output: 4 MiB, then 16 MiB, and so on. */
constexpr unsigned RPC_READ_GROWTH = 4;
/* Unsent bytes at which an RPC stops producing responses. */
constexpr size_t RPC_UNSENT_MAX_BYTES = 16384;
/* Maximum output of an RPC that its client may leave unread indefinitely. With more unread output,
 * the timeout for slow clients applies. */
constexpr size_t RPC_UNREAD_BYTES = 256 << 10;
/* Maximum memory for the unfinished lease renewals of one stream, which run concurrently
 * (rpc/pipeline.h). It allows a few thousand renewals. */
constexpr size_t PIPELINE_STREAM_MAX_BYTES = 8 << 20;
/* Maximum memory for the unfinished lease renewals of all streams together. */
constexpr size_t PIPELINE_MEMBER_MAX_BYTES = 64 << 20;

static_assert(RPC_OVER_BUDGET_INPUT_BYTES < RPC_OVER_BUDGET_MAX_BYTES, "small rpcs go on when large ones are refused");
static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < RPC_OVER_BUDGET_INPUT_BYTES,
              "an idle member takes the largest request");
static_assert(PIPELINE_STREAM_MAX_BYTES < PIPELINE_MEMBER_MAX_BYTES, "one stream leaves space for others");

/* ---- long responses ---- */

/* Maximum size of a response that is built in the event loop. A larger response would delay other
 * clients, and is built in a pool thread. */
constexpr size_t RPC_LOOP_RESPONSE_MAX_BYTES = 65536;
/* Maximum size of any protobuf message. */
constexpr size_t RPC_RESPONSE_MAX_BYTES = INT32_MAX;
/* A large Range response is produced and sent in parts. Records are added to a part until it has at
 * least this many bytes. */
constexpr size_t LIST_PART_BYTES = 256 << 10;
/* Initial size of the buffer for one part of a Range response. It leaves space for the last record,
 * which takes the part beyond LIST_PART_BYTES. */
constexpr unsigned LIST_PART_CAPACITY = LIST_PART_BYTES + (16u << 10);
/* Maximum size of a protobuf response that the gateway converts to JSON all at once. */
constexpr size_t GATEWAY_WHOLE_MAX_BYTES = 4 << 20;
/* Bytes of JSON that the gateway produces at a time for a larger response. */
constexpr size_t GATEWAY_PART_BYTES = 256 << 10;
/* Maximum time for which the Snapshot call waits for a quorum to confirm that this member's store
 * is current. After that, it sends the store unconfirmed. The time covers an election with etcd's
 * default timeout, and is shorter than etcdctl's usual timeout of 5 s. */
constexpr uint64_t SNAPSHOT_QUORUM_MS = 3000;
/* Maximum bytes of the backup in one response of the Snapshot call. */
constexpr size_t BACKUP_BLOB_BYTES = 224 << 10;
static_assert(BACKUP_BLOB_BYTES < BYTES_DISCARDED_MIN, "the response's buffer keeps its pages for the next blob");

/* ---- thread pools (offload.c) ---- */

/* Maximum number of threads in each of the three pools for reads. Every read starts in the short
 * pool. A read that exceeds the work limit of its pool restarts in the next pool: medium, and then
 * long. Short reads therefore do not queue behind long reads. */
constexpr unsigned POOL_SHORT_THREADS = 3;
constexpr unsigned POOL_MEDIUM_THREADS = 2;
constexpr unsigned POOL_LONG_THREADS = 2;
/* Maximum work of one read in the short pool, enough for about 4000 small keys. Work is measured in
 * bytes (base/budget.h). */
constexpr unsigned POOL_SHORT_WORK_MAX = 2 << 20;
/* Maximum work of one read in the medium pool, enough for about 250 000 small keys. */
constexpr unsigned POOL_MEDIUM_WORK_MAX = 128 << 20;
/* Maximum number of threads for calls that change the membership or the leader. */
constexpr unsigned POOL_MEMBERS_THREADS = 2;
/* Maximum number of threads for the Snapshot call: one for each backup that may run at a time, and
 * one more to reject further calls immediately. */
constexpr unsigned POOL_BACKUP_THREADS = SERVICE_BACKUPS_MAX + 1;

static_assert(POOL_SHORT_WORK_MAX < POOL_MEDIUM_WORK_MAX, "a read that begins again gets further");
static_assert(POOL_BACKUP_THREADS <= POOL_THREADS_MAX, "a pool has space for the thread that refuses backups");

/* ---- forwarding to the leader ---- */

/* Maximum time for which a member waits for the response to a request that it has forwarded. It
 * exceeds the leader's own timeout, so that the leader's more precise error can arrive. */
constexpr uint64_t FORWARD_DEADLINE_MS = SERVICE_DEADLINE_MS + 2000;
/* Maximum time for which a forwarded request waits for memory on the leader. */
constexpr uint64_t FORWARD_MEMORY_WAIT_MS = 1500;
/* Time without a response after which a forwarded read or lease renewal is sent again. The delay
 * doubles after each retry. */
constexpr uint64_t FORWARD_FIRST_REPEAT_MS = 500;
/* Maximum time for which a forwarded write still waits for a response after the member that it was
 * sent to has lost leadership. */
constexpr uint64_t FORWARD_DEPOSED_MS = 1000;
/* Maximum time for which the Alarm call waits for the leader, before this member responds by
 * itself. Tools that install clusters allow only 2 s for the whole call. */
constexpr uint64_t FORWARD_CONSULT_MS = 750;
/* Maximum time for which a member waits for a large change, such as an undo, while its leader and
 * the links to that leader remain the same. raftctl waits equally long. */
constexpr uint64_t FORWARD_LARGE_CHANGE_MS = 600000;
/* Number of buckets in the hash table of RPCs that wait for the leader. */
constexpr unsigned FORWARD_BUCKETS = 256;

static_assert(FORWARD_MEMORY_WAIT_MS + SERVICE_DEADLINE_MS < FORWARD_DEADLINE_MS,
              "a request that has waited for memory is answered in time");
static_assert(FORWARD_FIRST_REPEAT_MS < FORWARD_DEADLINE_MS, "a lost read is sent again before its deadline");
static_assert(FORWARD_DEPOSED_MS < FORWARD_DEADLINE_MS, "a write learns of a new leader before its deadline");

/* ---- watches ---- */

/* Maximum number of watches on one member, for both APIs together. */
constexpr unsigned WATCHES_MAX = 1000000;
/* Maximum size of a "fragment". A client may allow the events of a large revision to be split over
 * several responses, which etcd calls fragments. The size is the same as in etcd. It is measured in
 * protobuf, even for a client that receives JSON. */
constexpr size_t WATCH_FRAGMENT_BYTES = ETCD_REQUEST_BYTES;
/* Maximum bytes of events in one response, excluding the response's header. */
constexpr size_t WATCH_EVENTS_BYTES_MAX = RPC_RESPONSE_MAX_BYTES - 1024u;
/* A watch collects all events of a revision before it sends them. This is the maximum memory that
 * all watches together may hold for revisions that they have not finished collecting. */
constexpr size_t WATCH_PARTIAL_BYTES_MAX = 8 << 20;

/* Maximum number of revisions that a watch processes in one time slice. A watch works in time
 * slices, and the event loop serves other clients between them. Skipping a series of changes to
 * unwatched keys counts as one revision. */
constexpr unsigned WATCH_SLICE_REVISIONS_MAX = 64;
/* Maximum number of changed keys that a watch processes in one time slice, within a large
 * revision. */
constexpr unsigned WATCH_SLICE_CHANGES_MAX = 4096;
/* Bytes of values that count as one more such key, because they may have to be expanded. */
constexpr unsigned WATCH_SLICE_CHANGE_BYTES = 2048;
/* Maximum output of a watch in one time slice, while memory is plentiful. */
constexpr size_t WATCH_LONG_SLICE_BYTES = 1 << 20;
/* Maximum output of a watch in one time slice, while memory is scarce. It is lower because the
 * output of two time slices stays in memory if a client stops reading. */
constexpr size_t WATCH_SHORT_SLICE_BYTES = RPC_UNSENT_MAX_BYTES;
/* Memory counts as scarce for watches once all RPCs together hold this many bytes. */
constexpr size_t WATCH_AMPLE_HELD_BYTES = 8 << 20;

static_assert(WATCH_AMPLE_HELD_BYTES < RPC_OVER_BUDGET_INPUT_BYTES,
              "time slices get short before requests are refused");

/* ---- leases, locks and elections ---- */

/* Shortest lease TTL. As in etcd, a client that asks for less is granted this TTL. */
constexpr int LEASE_TTL_MIN_S = 2;
/* Longest lease TTL, the same as for any key. */
constexpr int64_t LEASE_TTL_MAX_S = (int64_t)(RECORD_TTL_MAX_MS / 1000);
/* TTL of the lease that is created for a Lock or Campaign call that supplies none, as in etcd. */
constexpr uint64_t LOCK_OWN_LEASE_S = 60;
/* Maximum number of a lease's keys whose permissions are checked one by one. To use a lease, a user
 * may need write permission for all of its keys. The remaining keys are checked by range: if a key
 * lies in a range that the user may write, the check skips to the end of that range. */
constexpr unsigned LEASE_SINGLE_KEYS_MAX = 8;
/* Maximum work, in bytes (base/budget.h), that the event loop spends on checking the permissions
 * for a lease's keys. It is enough for 32 keys. A longer check moves to a pool thread. */
constexpr unsigned LEASE_LOOP_WORK_MAX = 16 << 10;
/* To serve a Lock or Election call, the member makes "internal requests", such as a Txn, on the
 * client's behalf (rpc/internal_request.h). This is the maximum time for which a failed internal
 * request is retried, counted from its first attempt. */
constexpr uint64_t INTERNAL_REQUEST_RETRY_LIMIT_MS = 10000;
/* Maximum time for which a member keeps trying to delete the key of a client that no longer waits
 * for a lock or election. A leftover key would block all other clients for as long as its lease is
 * renewed. */
constexpr uint64_t LOCK_WITHDRAWAL_RETRY_LIMIT_MS = 60000;
/* Maximum number of internal requests that the event loop handles in one iteration. */
constexpr unsigned INTERNAL_REQUESTS_AT_ONCE_MAX = 256;

static_assert(1000 * LEASE_TTL_MIN_S >= RECORD_TTL_MIN_MS, "a lease has a valid TTL");
static_assert(FORWARD_DEADLINE_MS < INTERNAL_REQUEST_RETRY_LIMIT_MS,
              "an internal request that times out is tried again");
static_assert(INTERNAL_REQUEST_RETRY_LIMIT_MS <= LOCK_WITHDRAWAL_RETRY_LIMIT_MS,
              "a withdrawal adds to the usual patience");

#endif
