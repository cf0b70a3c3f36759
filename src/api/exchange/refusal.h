/* refusal.h -- sends the error response for each enum service_code: status, code, message and
 * headers. The functions take the error from x->scratch->result, the result of the request's last
 * service call. */
#ifndef API_EXCHANGE_REFUSAL_H
#define API_EXCHANGE_REFUSAL_H

#include <stdint.h>

#include "api/exchange/exchange.h"

/* The kind of operation that failed. It selects the wording of the error message, because a client
 * needs to know whether a write may have happened. */
enum operation { OPERATION_READ, OPERATION_WRITE, OPERATION_MEMBERS };

/* Returns the error code as it appears in the Raftd-Error header. */
const char *refusal_code(enum service_code code);
void refuse_result(struct exchange *x, enum operation operation);
/* Sends the error response for a bulk write, whose body has one key per line. The lines before
 * `line` have been written. */
void refuse_from_line(struct exchange *x, uint64_t line);
/* Responds with status 413, because the value in line number `line` of the request body is too
 * large. `effect` ends the message. */
void refuse_value_of_line(struct exchange *x, uint64_t line, const char *effect);
/* Returns whether the result is SERVICE_OK. If not, it sends the error response. */
bool result_is_ok(struct exchange *x, enum operation operation);
/* Sends the error response or, if there is no error, a response with `status` and no body. */
void respond_with_result(struct exchange *x, enum operation operation, int status);

/* Rejects a parameter or field that this version does not know. Only the leader rejects a write for
 * that reason. Other members redirect the write to the leader, which may run a newer version. */
void refuse_unknown(struct exchange *x, const char *error);

/* Returns whether the member that produced a service result, as named in its `stamp`, is the
 * leader. */
bool stamp_is_leader(const struct service_stamp *stamp);

#endif
