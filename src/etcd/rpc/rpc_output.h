/* rpc_output.h -- queues a handler's responses in r->output until the transport (gRPC or the JSON
 * gateway) sends them. */
#ifndef ETCD_RPC_RPC_OUTPUT_H
#define ETCD_RPC_RPC_OUTPUT_H

#include <stdint.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

#define RPC_STORE_CHANGED "the store of this member changed while the response was being sent: try again"

/* Encodes r->header and `response` into r->response. `response` must be the response struct of the
 * RPC's method. If `response` is NULL, only the header is appended. r->response is sent when the
 * handler's current callback returns, so a handler may append repeated fields after this call. */
void rpc_respond(struct rpc *r, const void *response);
/* Sends r->response immediately, for a callback that produces several responses. */
void rpc_send(struct rpc *r);
/* These send one large response in parts. rpc_can_send_parts returns whether that is possible: the
 * RPC must come from a client, and its method must have a single response. Pass the response's
 * total size to rpc_begin_parts. Each r->response that is sent from then on is one part. Call
 * rpc_end_parts when r->response is the last part. The fields must be sent in the order in which
 * messages.h lists them. If the parts do not add up to `size`, the RPC fails. */
bool rpc_can_send_parts(const struct rpc *r);
void rpc_begin_parts(struct rpc *r, uint64_t size);
void rpc_end_parts(struct rpc *r);

/* ---- streams ---- */

/* Returns whether the client has read enough of the output to allow another response. */
bool rpc_output_has_space(const struct rpc *r);
/* Like rpc_output_has_space, but also returns false while all RPCs together hold too much memory.
 * After a false result, check again when the output has been sent, or periodically (the `drained`
 * and `tick` callbacks of struct rpc_hooks). */
bool rpc_may_send(const struct rpc *r);
/* Begins a response of `size` bytes that the handler encodes itself, in protobuf or JSON as the
 * client requires. The handler appends the bytes to rpc_encoded_output in any number of parts, and
 * must send nothing else in the meantime. */
void rpc_begin_encoded(struct rpc *r, uint64_t size);
struct bytes *rpc_encoded_output(struct rpc *r);

#endif
