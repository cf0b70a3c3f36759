/* rpc_counts.h -- counts the rpcs of clients for /metrics, by their method and their status.
 *
 * As in etcd, the gateway's rpcs count, too, and one whose path names no method does not. An rpc
 * counts once, at the member that its client has asked: those without a client are left out. */
#ifndef ETCD_RPC_RPC_COUNTS_H
#define ETCD_RPC_RPC_COUNTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "api_common/call_counts.h"
#include "base/histogram.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/rpc.h"

#define GRPC_CODES 17 /* gRPC has the status codes 0 to 16 */
extern const char *const grpc_code_names[GRPC_CODES];

struct method_counts {
    struct call_type *type; /* for the metrics that both APIs have */
    _Atomic uint64_t started;
    _Atomic uint64_t handled[GRPC_CODES];
    struct histogram durations; /* histogram_call_scale */
};

/* The event loop writes them, and threads of the pools add to sent_bytes. Any thread may read. */
struct rpc_counts {
    const struct method_table *table;
    struct method_counts *methods;               /* one for each row of the table */
    _Atomic uint64_t received_bytes, sent_bytes; /* of messages in protobuf, without frames */
    struct call_type *unknown;                   /* of rpcs whose path names no method */
};

/* Adds a type for each method to `common`. */
void rpc_counts_init(struct rpc_counts *counts, const struct method_table *table, struct call_counts *common);
void rpc_counts_clear(struct rpc_counts *counts);
bool rpc_counts_has_durations(const struct rpc_method *method);

struct call_type *rpc_counts_type(const struct rpc *r);
/* For an rpc that ends: the status by which it is counted. */
enum grpc_status rpc_counts_status(const struct rpc *r);

/* For an rpc that has a client and a method. */
void rpc_counts_note_start(const struct rpc *r);
void rpc_counts_note_request(const struct rpc *r);  /* r->request_bytes */
void rpc_counts_note_response(const struct rpc *r); /* r->answer; also in an offloaded step */
void rpc_counts_note_end(const struct rpc *r);

#endif
