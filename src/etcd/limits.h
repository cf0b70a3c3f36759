/* limits.h -- limits and tunings of etcd's API, for all folders below this one. */
#ifndef ETCD_LIMITS_H
#define ETCD_LIMITS_H

#include <stdint.h>

#include "base/limits.h"
#include "front/limits.h"
#include "server/service/limits.h"
#include "wire/limits.h"

/* ---- the size of a request ---- */

/* The most that etcd takes by default. */
#define ETCD_REQUEST_BYTES (1536u << 10)
/* Beyond that, for a Txn that compares, puts and reads the longest key. */
#define ETCD_REQUEST_KEYS_BYTES (16u << 10)
/* Beyond a value that is larger than etcd's request. */
#define ETCD_REQUEST_MARGIN_BYTES (512u << 10)

_Static_assert(ETCD_REQUEST_BYTES <= OPTIONS_VALUE_SIZE_DEFAULT,
               "a member takes by default each value that etcd takes");
_Static_assert(3 * COMMAND_KEY_MAX < ETCD_REQUEST_KEYS_BYTES, "a request has room for the longest key, three times");
_Static_assert(ETCD_REQUEST_KEYS_BYTES <= ETCD_REQUEST_MARGIN_BYTES,
               "a larger -max-value-size allows no smaller request");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < FRAME_QUEUE_MAX,
               "the largest request can be forwarded");

/* With a greater -max-txn-ops a request grows in proportion, up to the largest value. */
#define ETCD_REQUEST_BYTES_AN_ITEM (ETCD_REQUEST_BYTES / OPTIONS_TXN_OPS_DEFAULT)
/* As in etcd, -max-txn-ops limits the items in each list of a Txn, and a nested Txn has what the
 * longest list leaves. The whole request may make so many steps, or so many for each such item. */
#define ETCD_TXN_STEPS_LEAST   2048u
#define ETCD_TXN_STEPS_AN_ITEM 6u
/* The steps of a Txn that writes whose work depends on the store, not on the request: they compare
 * or read a range, read the past, or copy a value. Other writes wait for them, so a greater
 * -max-txn-ops allows no more. Deletions are not counted, since a key goes only once. */
#define ETCD_TXN_COSTLY_MAX ETCD_TXN_STEPS_LEAST
/* Each comparison or read of a key checks its whole value. After so many of one key they count as
 * such steps. */
#define ETCD_TXN_FREE_LOOKS 4u
/* Txns around another one: as many as the default allows. Each takes some of the stack. */
#define ETCD_TXN_DEPTH_MAX OPTIONS_TXN_OPS_DEFAULT
/* Of a request in JSON; jansson needs some hundred bytes for each. It may have so many, or so many
 * for each item that -max-txn-ops allows: a comparison, and an operation in each branch. */
#define GATEWAY_VALUES_LEAST   50000u
#define GATEWAY_VALUES_AN_ITEM 20u
/* Its arrays and objects within each other. */
#define GATEWAY_DEPTH_MAX 400

_Static_assert(ETCD_TXN_STEPS_LEAST <= TXN_OLD_STEPS_MAX, "by default a plan needs no changeover");
_Static_assert(TXN_STEPS_MAX >= ETCD_TXN_STEPS_AN_ITEM * OPTIONS_TXN_OPS_MAX, "the store takes every plan");
_Static_assert(3 * ETCD_TXN_DEPTH_MAX < GATEWAY_DEPTH_MAX, "the gateway takes the deepest Txn, of three levels each");

/* ---- memory of rpcs ---- */

/* Small rpcs and streams have no claim on the memory budget. If all rpcs together exceed it by the
 * first amount, large input without a claim is refused; by the second, all input is. */
#define RPC_EXCESS_INPUT_BYTES (128u << 20)
#define RPC_EXCESS_MAX_BYTES   (768u << 20)
/* A response is in memory as read from the store, and encoded. */
#define RPC_RESPONSE_COPIES 2u
/* The size of a read is not known in advance. It may yield so much before it has a claim. If that
 * is too little, it claims so many times more, and begins again. */
#define RPC_READ_FIRST_BYTES (1u << 20)
#define RPC_READ_GROWTH      4u
/* An rpc makes no more responses while so many bytes of earlier ones wait for its client. */
#define RPC_UNSENT_MAX_BYTES 16384u
/* Of output that a client may leave unread for ever. */
#define RPC_UNREAD_BYTES (256u << 10)
/* Of the renewals that are under way, for one stream and for all. The first limit allows some
 * thousands. */
#define PIPELINE_STREAM_MAX_BYTES (8u << 20)
#define PIPELINE_MEMBER_MAX_BYTES (64u << 20)

_Static_assert(RPC_EXCESS_INPUT_BYTES < RPC_EXCESS_MAX_BYTES, "small rpcs go on when large ones are refused");
_Static_assert(OPTIONS_VALUE_SIZE_MAX + ETCD_REQUEST_MARGIN_BYTES < RPC_EXCESS_INPUT_BYTES,
               "an idle member takes the largest request");
_Static_assert(PIPELINE_STREAM_MAX_BYTES < PIPELINE_MEMBER_MAX_BYTES, "one stream leaves room for others");

/* ---- long responses ---- */

/* A larger answer would hold the event loop up, so an offloaded step makes it. */
#define RPC_LOOP_ANSWER_MAX_BYTES 65536u
/* Of any message of protobuf. */
#define RPC_RESPONSE_MAX_BYTES INT32_MAX
/* A part of a list ends with the record that reaches this size. Its buffer has some more. */
#define LIST_PART_BYTES (256u << 10)
#define LIST_PART_ROOM  (LIST_PART_BYTES + (16u << 10))
/* A longer response in protobuf is converted to JSON in parts of this size. */
#define GATEWAY_WHOLE_MAX_BYTES (4u << 20)
#define GATEWAY_PART_BYTES      (256u << 10)
/* Of a backup, in one response. */
#define BACKUP_BLOB_BYTES (256u << 10)

/* ---- pools of threads (offload.c) ---- */

/* A read that outgrows its pool begins again in the next, so short reads pass long ones. */
#define POOL_SHORT_THREADS  3
#define POOL_MEDIUM_THREADS 2
#define POOL_LONG_THREADS   2
/* The work of one read, in bytes (base/budget.h): about 4000 small keys, and about 250 000. */
#define POOL_SHORT_WORK_MAX  (2u << 20)
#define POOL_MEDIUM_WORK_MAX (128u << 20)
/* For the calls about members. */
#define POOL_MEMBERS_THREADS 2
/* One more than the service makes backups at a time, which refuses others at once. */
#define POOL_BACKUP_THREADS (SERVICE_BACKUPS_MAX + 1)

_Static_assert(POOL_SHORT_WORK_MAX < POOL_MEDIUM_WORK_MAX, "a read that begins again gets further");
_Static_assert(POOL_BACKUP_THREADS <= POOL_THREADS_MAX, "a pool has room for the thread that refuses backups");

/* ---- forwarding to the leader ---- */

/* Longer than the leader's own deadline, so that its more exact error has the time to arrive. */
#define FORWARD_DEADLINE_MS (SERVICE_DEADLINE_MS + 2000)
/* A forwarded request waits so long for memory at the leader. */
#define FORWARD_MEMORY_WAIT_MS 1500
/* Without an answer, until a read or renewal is sent again; then the pauses double. */
#define FORWARD_FIRST_REPEAT_MS 500
/* A write waits so long for a member that has lost the lead. */
#define FORWARD_DEPOSED_MS 1000
/* Of the table of rpcs that wait for the leader. */
#define FORWARD_BUCKETS 256

_Static_assert(FORWARD_MEMORY_WAIT_MS + SERVICE_DEADLINE_MS < FORWARD_DEADLINE_MS,
               "a request that has waited for memory is answered in time");
_Static_assert(FORWARD_FIRST_REPEAT_MS < FORWARD_DEADLINE_MS, "a lost read is sent again before its deadline");
_Static_assert(FORWARD_DEPOSED_MS < FORWARD_DEADLINE_MS, "a write learns of a new leader before its deadline");

/* ---- watches ---- */

/* Of both APIs on this member. */
#define WATCHES_MAX 1000000
/* As in etcd, and in protobuf at the gateway, too. */
#define WATCH_FRAGMENT_BYTES ETCD_REQUEST_BYTES
/* Of one response, without its head. */
#define WATCH_EVENTS_BYTES_MAX (RPC_RESPONSE_MAX_BYTES - 1024u)
/* Of the events of unfinished revisions, for all watches together. */
#define WATCH_PARTIAL_BYTES_MAX (8u << 20)

/* A turn lets other clients in after so many revisions, or runs of other keys. Within a revision it
 * also ends after so many changes. */
#define WATCH_TURN_STEPS_MAX   64u
#define WATCH_TURN_CHANGES_MAX 4096u
/* A client that reads nothing keeps the output of two turns. So turns are long only while all rpcs
 * together hold less than WATCH_AMPLE_HELD_BYTES. */
#define WATCH_LONG_TURN_BYTES  (1u << 20)
#define WATCH_SHORT_TURN_BYTES RPC_UNSENT_MAX_BYTES
#define WATCH_AMPLE_HELD_BYTES (8u << 20)

_Static_assert(WATCH_AMPLE_HELD_BYTES < RPC_EXCESS_INPUT_BYTES, "turns get short before requests are refused");

/* ---- leases, locks and elections ---- */

/* As in etcd, which grants this much to a client that asks for less. */
#define LEASE_TTL_MIN_S 2
/* As for any key. */
#define LEASE_TTL_MAX_S ((int64_t)(RECORD_TTL_MAX_MS / 1000))
/* Of a candidate that brings no lease, as in etcd. */
#define LOCK_OWN_LEASE_S 60
/* So many keys of a lease are checked one by one. For more, the user's ranges are listed first, and
 * one key is read in each. */
#define LEASE_SINGLE_KEYS_MAX 8
/* The work of that check in the event loop (base/budget.h): 32 keys. A longer one is offloaded. */
#define LEASE_LOOP_WORK_MAX (16u << 10)
/* After its beginning no further try is made. */
#define INTERNAL_REQUEST_PATIENCE_MS 10000
/* The same for deleting a candidate's key: one that stays keeps all others out for as long as its
 * lease is renewed. */
#define LOCK_WITHDRAWAL_PATIENCE_MS 60000
/* In one turn of the event loop; then other clients have their turn. */
#define TURN_INTERNAL_REQUESTS_MAX 256

_Static_assert(1000 * LEASE_TTL_MIN_S >= RECORD_TTL_MIN_MS, "a lease has a valid time to live");
_Static_assert(FORWARD_DEADLINE_MS < INTERNAL_REQUEST_PATIENCE_MS, "an internal request that times out is tried again");
_Static_assert(INTERNAL_REQUEST_PATIENCE_MS <= LOCK_WITHDRAWAL_PATIENCE_MS, "a withdrawal adds to the usual patience");

#endif
