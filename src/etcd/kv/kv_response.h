/* kv_response.h -- builds the response to a KV request from the output of its store transaction.
 * The output consists of the records that the transaction has read (kv_plan.h,
 * wire/txn_output.h). */
#ifndef ETCD_KV_KV_RESPONSE_H
#define ETCD_KV_KV_RESPONSE_H

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "wire/protobuf.h"
#include "wire/record.h"

/* Fails the RPC and returns false if the transaction needed a key, lease or revision that does not
 * exist. In that case the store has run no part of the transaction. */
bool kv_response_check_absent(struct rpc *r);

/* Each of these appends the response for r->request to r->response. It may run in the event loop or
 * in a pool thread (rpc/offload.h). r->fetched must hold the transaction's whole output. */
void kv_response_to_range(struct rpc *r);
void kv_response_to_put(struct rpc *r);
void kv_response_to_delete(struct rpc *r);
void kv_response_to_reading_txn(struct rpc *r);
void kv_response_to_writing_txn(struct rpc *r);

/* kv_response_filters returns whether the request has revision filters, which may omit records.
 * kv_response_sorts returns whether the request asks for an order other than key order. Filters and
 * sorting are applied before the request's limit. */
bool kv_response_filters(const struct etcd_range_request *q);
bool kv_response_sorts(const struct etcd_range_request *q);
bool kv_response_passes_filters(const struct etcd_range_request *q, const struct record *record);

/* Converts a record to an etcd_key_value, whose views point to the record's data. */
struct etcd_key_value kv_response_key_value(const struct record *record);
/* Appends the record as `field`, whose type must be etcd_key_value. */
void kv_response_append_record(struct bytes *out, const struct pb_field *field, const struct record *record);
size_t kv_response_record_size(const struct pb_field *field, const struct record *record);

#endif
