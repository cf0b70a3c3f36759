/* exchange.h -- one request of the HTTP API and its answer, as its handler sees it.
 *
 * A handler is a chain of steps, and each step runs once. A step reads the request, and then
 * answers (api_common/answer.h, refusal.h) or names the next step: exchange_get, exchange_write,
 * exchange_in_worker. The first step runs in a worker if its route says so, or if the body has not
 * come yet; otherwise in the event loop, where it must not block.
 *
 * A function here that returns false has answered with an error, so the step just returns. */
#ifndef API_EXCHANGE_EXCHANGE_H
#define API_EXCHANGE_EXCHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "api_common/answer.h"
#include "api_common/calls.h"
#include "api_common/context.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "front/request.h"
#include "server/service/service.h"
#include "server/service/service_history.h"

/* Ids and indexes stay below 2^53, so that JSON parsers in every language keep them exactly. */
#define JSON_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

struct exchange;
typedef void exchange_step(struct exchange *x);

/* The reason why a request may administer the cluster, if users are checked. It is logged. */
enum privilege { PRIVILEGE_NONE, PRIVILEGE_ADMIN, PRIVILEGE_SECRET };

struct asked_right {
    enum right right;
    struct view key;
    bool is_prefix;
};

struct health_progress {
    unsigned selected; /* one bit per check */
    unsigned current;
    bool has_failed;
    struct bytes report;
};

struct exchange {
    struct http_request *request;
    const struct request_head *head; /* of the request */
    struct api_context *api;
    const struct api_port *port;
    struct scratch *scratch; /* of the thread that runs the present step */

    /* Set before the handler runs (dispatch.c, access.c). */
    const struct action *action;
    enum request_family type; /* that of the action, unless the handler knows better */
    struct view rest;         /* of the path, after that of the route, as received */
    struct user user;
    enum privilege privilege;
    exchange_step *begin_again; /* from its admission on, because users have changed */
    uint64_t users_version;     /* as of which its rights were checked */
    struct asked_right asked;   /* the last one that it was found to have */
    struct inquiry *inquiry;    /* that it waits for */
    bool has_inquired;          /* it does so once */
    bool began_unchecked;       /* no user counted then, so no password was looked at */

    /* For rate_limits.c. */
    bool is_within_rate_limits;
    struct excess excess;
    uint64_t throttled_bytes;  /* of a write, that had come when it began */
    struct meter *watch_meter; /* until the stream of a watch takes it over */

    /* Set by the handler: the key or prefix that the request is about. */
    struct view key;

    /* Kept by a handler between its steps. */
    struct service_moment at;           /* kv.c, listing.c: as of which keys are read */
    unsigned write_tries;               /* kv.c */
    uint64_t watch_since;               /* watch.c: it has had all changes up to this entry */
    uint64_t txn_seen;                  /* txn.c: the parameter; 0: it is missing */
    struct bytes txn_key;               /* txn.c: that of its first line, for `key` */
    struct bytes txn_conditions;        /* txn.c: the COMPARE steps of its lines ... */
    struct command_failures txn_failed; /* ... and those that did not hold */
    struct health_progress health;      /* health_checks.c */

    /* For exchange.c and key_calls.c. */
    exchange_step *worker_step; /* waits for a worker */
    struct call *call;
    http_step *on_resume;                 /* of key_calls.c, when the call has ended ... */
    exchange_step *after_call;            /* ... and the handler's step after that */
    enum service_consistency consistency; /* of the last read */

    /* For `key`: room for any key that the head of this request can have. */
    size_t key_room;
    uint8_t key_bytes[];
};

/* ---- exchange.c ---- */

struct exchange *exchange_new(struct http_request *request);
void exchange_reset(struct exchange *x); /* forgets what the handler has set */
void exchange_free(struct http_request *request);

/* Names a step that may block. It runs at once if this is a worker. */
void exchange_in_worker(struct exchange *x, exchange_step *step);
/* The same with a claim on the memory budget, for which the request waits without a worker. If that
 * takes too long, it gets 429. In a worker `bytes` must be 0. */
void exchange_in_worker_with_memory(struct exchange *x, uint64_t bytes, exchange_step *step);
/* Claims the memory of the value that was just read. False: it is not available at present. */
bool exchange_claim_value(struct exchange *x);
/* The bytes of a body or value that a worker may hold without a claim. */
uint64_t exchange_worker_allowance(const struct exchange *x);
/* Raises the claim of a chunked transaction, in its worker, and may block. False: it is refused. */
bool exchange_claim_txn(struct exchange *x, uint64_t received_bytes);
void exchange_refuse_for_memory(struct exchange *x);

/* User and client, for the history. The views last as the exchange does. */
struct origin exchange_origin(const struct exchange *x);

/* A parameter that is true or false. */
bool exchange_flag(struct exchange *x, const char *name, bool *out);
/* The consistency that the parameter `stale` asks for. */
bool exchange_consistency(struct exchange *x, enum service_consistency *out);
/* The parameter `limit`; without it *out is unchanged. */
bool exchange_limit(struct exchange *x, uint64_t *out);
/* Whether it has If-Match or If-None-Match. This one never answers. */
bool exchange_has_condition(const struct exchange *x);
/* These two set x->key: to the rest of the path, and to the parameter `prefix`, or to nothing. */
bool exchange_key_of_path(struct exchange *x);
bool exchange_prefix(struct exchange *x);
/* Another parameter that is a key; empty if it is missing. */
bool exchange_key_parameter(struct exchange *x, const char *name, uint8_t buffer[COMMAND_KEY_MAX], struct view *out);
/* The same for the value `raw` of a parameter that comes several times. */
bool exchange_decode_key(struct exchange *x, const char *name, struct view raw, uint8_t buffer[COMMAND_KEY_MAX],
                         struct view *out);

/* ---- key_calls.c: `next` finds the outcome in x->scratch->result, and a value in ->value ---- */

/* The first reads x->key, as of x->at. A worker waits for these two; the event loop serves others
 * meanwhile. exchange_write sets the origin of the write. */
void exchange_get(struct exchange *x, enum service_consistency consistency, exchange_step *next);
void exchange_write(struct exchange *x, const struct service_write *w, exchange_step *next);
/* Reads a key for the member's own use: it checks no permission, and stays in the event loop. */
void exchange_peek(struct exchange *x, struct view key, enum service_consistency consistency, http_step *next);

/* Only in the event loop. Reads x->key as soon as it has another revision, or else after `ms`. The
 * user must still have the right to read it then. */
void exchange_wait(struct exchange *x, uint64_t revision, unsigned ms, exchange_step *next);
/* Only in the event loop. Reads nothing, but waits until scans are as new as `consistency` asks. */
void exchange_barrier(struct exchange *x, enum service_consistency consistency, exchange_step *next);

#endif
