/* rpc_output.h -- the responses that a handler makes. They wait in r->output until the transport
 * takes them. */
#ifndef ETCD_RPC_RPC_OUTPUT_H
#define ETCD_RPC_RPC_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

#define RPC_STORE_CHANGED "the store of this member changed while the response was being sent: try again"

/* Appends the header and a response of the method (NULL: no other field) to r->answer. That is sent
 * when the step returns, so a handler may append repeated fields after this call. */
void rpc_answer(struct rpc *r, const void *response);
/* Sends r->answer at once, for a step that makes several responses. */
void rpc_send(struct rpc *r);
/* The only response of an rpc may be sent in parts, with its fields in the order of their table.
 * After rpc_begin_parts, r->answer is one part each time that it is sent; after rpc_end_parts it is
 * the last. If they do not add up to `size`, the rpc fails. */
bool rpc_can_send_parts(const struct rpc *r);
void rpc_begin_parts(struct rpc *r, uint64_t size);
void rpc_end_parts(struct rpc *r);

/* ---- streams ---- */

/* Whether the client has taken enough for another response. */
bool rpc_output_has_room(const struct rpc *r);
/* The same, and memory allows one. If not, the hook `drained` or the next tick is the time to ask
 * again. */
bool rpc_may_send(const struct rpc *r);
/* Begins a response of `size` bytes in the client's own encoding. The handler appends those to
 * rpc_encoded_output in any number of parts, and sends nothing else meanwhile. */
void rpc_begin_encoded(struct rpc *r, uint64_t size);
struct bytes *rpc_encoded_output(struct rpc *r);

#endif
