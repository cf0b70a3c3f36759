/* kv_response.h -- makes the response to a request of the service KV from the output of its steps
 * (kv_plan.h, wire/txn_output.h). */
#ifndef ETCD_KV_KV_RESPONSE_H
#define ETCD_KV_KV_RESPONSE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "wire/protobuf.h"
#include "wire/record.h"

/* The store runs no step if one of them lacks something. Then this fails the rpc, and returns
 * false. */
bool kv_response_check_absent(struct rpc *r);

/* Each is a step that appends the response for r->request to r->answer, in the event loop or
 * offloaded. r->fetched must have the whole output. */
void kv_response_to_range(struct rpc *r);
void kv_response_to_put(struct rpc *r);
void kv_response_to_delete(struct rpc *r);
void kv_response_to_reading_txn(struct rpc *r);
void kv_response_to_writing_txn(struct rpc *r);

/* Whether the response leaves out some records of the range, and whether it has them in another
 * order than that of their keys. It does both before it applies the limit. */
bool kv_response_filters(const struct etcd_range_request *q);
bool kv_response_sorts(const struct etcd_range_request *q);
bool kv_response_passes_filters(const struct etcd_range_request *q, const struct record *record);

struct etcd_key_value kv_response_key_value(const struct record *record); /* with views of it */
/* Appends the record as that field, which is an etcd_key_value. */
void kv_response_append_record(struct bytes *out, const struct pb_field *field, const struct record *record);
size_t kv_response_record_size(const struct pb_field *field, const struct record *record);

#endif
