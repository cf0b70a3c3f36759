/* rpc_output.h -- queues a handler's responses in r->output until the transport takes them. */
#ifndef ETCD_RPC_RPC_OUTPUT_H
#define ETCD_RPC_RPC_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

#define RPC_STORE_CHANGED "the store of this member changed while the response was being sent: try again"

/* Appends the header and `response`, a response struct of the RPC's method, to r->response. If
 * `response` is NULL, only the header is appended. r->response is sent when the step returns, so a
 * handler may append repeated fields after this call. */
void rpc_respond(struct rpc *r, const void *response);
/* Sends r->response immediately, for a step that produces several responses. */
void rpc_send(struct rpc *r);
/* An RPC's only response may be sent in parts, with its fields in table order. After
 * rpc_begin_parts, each r->response that is sent is one part. After rpc_end_parts, r->response is
 * the last part. If the parts do not add up to `size`, the RPC fails. */
bool rpc_can_send_parts(const struct rpc *r);
void rpc_begin_parts(struct rpc *r, uint64_t size);
void rpc_end_parts(struct rpc *r);

/* ---- streams ---- */

/* Returns whether the client has read enough of the output to allow another response. */
bool rpc_output_has_space(const struct rpc *r);
/* Returns whether both the unsent output and the memory limit allow another response. If not, check
 * again in the `drained` hook or at the next tick. */
bool rpc_may_send(const struct rpc *r);
/* Begins a response of `size` bytes in the client's own encoding. The handler appends the bytes to
 * rpc_encoded_output in any number of parts, and must send nothing else in the meantime. */
void rpc_begin_encoded(struct rpc *r, uint64_t size);
struct bytes *rpc_encoded_output(struct rpc *r);

#endif
