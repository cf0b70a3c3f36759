/* refusal.h -- the answers for the errors of the service: status, code, text and headers of each
 * enum service_code. The functions take the error from x->scratch->result. */
#ifndef API_EXCHANGE_REFUSAL_H
#define API_EXCHANGE_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"

/* The texts differ: a client needs to know whether a write has happened. */
enum operation { OPERATION_READ, OPERATION_WRITE, OPERATION_MEMBERS };

const char *refusal_code(enum service_code code); /* as in the Raftd-Error header */
void refuse_result(struct exchange *x, enum operation operation);
/* For a bulk write: the lines before `line` are written. */
void refuse_from_line(struct exchange *x, uint64_t line);
void refuse_value_of_line(struct exchange *x, uint64_t line); /* 413 */
/* Whether the result is SERVICE_OK. If not, the request is answered. */
bool result_is_ok(struct exchange *x, enum operation operation);
/* Answers with the error or, if there is none, with that status and no body. */
void answer_result(struct exchange *x, enum operation operation, int status);

/* Refuses a parameter or field that this version does not know. In a write only the leader refuses
 * it; other members redirect to the leader, which may run a newer version. */
void refuse_unknown(struct exchange *x, const char *fault);

/* Whether the member that made the stamp is the leader. */
bool stamp_is_leader(const struct service_stamp *stamp);

#endif
