/* exchange.h -- one HTTP API request and its response, as the request's handler sees them.
 *
 * A handler is a chain of callbacks. Each callback runs once: it examines the request, and then
 * either responds (api_common/response.h, refusal.h) or schedules the next callback, for example
 * with exchange_get, exchange_write or exchange_in_worker. The first callback runs in a worker
 * thread if the route requires that, or if the request body has not arrived yet. Otherwise it runs
 * in the event loop, where it must not block.
 *
 * Unless its comment says otherwise, a function in this header that returns false has already sent
 * an error response, so the caller only has to return. */
#ifndef API_EXCHANGE_EXCHANGE_H
#define API_EXCHANGE_EXCHANGE_H

#include <stdint.h>

#include "api/api.h"
#include "api_common/calls.h"
#include "api_common/context.h"
#include "api_common/forwarding.h"
#include "api_common/request_notes.h"
#include "api_common/response.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "front/request.h"
#include "server/service/service.h"
#include "server/service/service_history.h"

/* IDs and indexes stay below 2^53, so that JSON parsers in all languages represent them exactly. */
#define JSON_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

struct exchange;
typedef void exchange_callback(struct exchange *x);

/* A permission that a request needs, for one key or for a prefix. */
struct requested_permission {
    enum permission_type permission;
    struct view key;
    bool is_prefix;
};

/* The state of a request to a health endpoint while the request runs its checks. */
struct health_progress {
    unsigned selected; /* the checks to run, as one bit per check */
    unsigned current;
    bool has_failed;
    struct bytes report;
};

struct exchange {
    struct http_request *request;
    const struct request_head *head; /* the request's method, path, query and headers */
    struct api_context *api;
    const struct api_port *port;
    struct scratch *scratch; /* the buffers of the thread that runs the current callback */

    /* dispatch.c and access.c set the fields of this group before the handler runs. Later
     * permission checks update some of them. */
    const struct action *action;
    /* The group of similar requests under which this request is counted and logged. The group comes
     * from `action`, unless the handler sets another. */
    enum request_family type;
    /* The part of the path that follows the route's path, as received (not percent-decoded). */
    struct view rest;
    struct user user;
    struct request_notes notes;
    bool is_forwardable;  /* true if a follower forwards this request instead of redirecting it */
    bool asks_to_forward; /* true if the request has the header Raftd-Forward */
    struct forwarding forwarding;
    /* The callback that restarts the request from its admission check, for example after the users
     * have changed. */
    exchange_callback *begin_again;
    /* The version number of the user table when the request was admitted. The number increases with
     * each user change. */
    uint64_t users_version;
    /* The permission that the request's last successful permission check was for. */
    struct requested_permission last_permission;
    /* The inquiry (auth/inquiry.h) that the request is waiting for. */
    struct inquiry *inquiry;
    bool has_inquired; /* true if the request has made its inquiry; it makes at most one */
    /* True if authentication was disabled when the request was admitted, so no password was
     * verified. */
    bool began_without_auth;

    /* rate_limits.c maintains the fields of this group. */
    bool is_within_rate_limits;
    struct exceeded_limit exceeded; /* the rate limit that the request has exceeded, if any */
    /* For a write, the number of bytes that had arrived when the rate limits were checked. */
    uint64_t throttled_bytes;
    /* For a watch, the user's usage record (auth/throttle.h), which counts the watch against the
     * user's limit on watches. The watch must be removed from that count when it ends. The exchange
     * does that when the request ends, unless it has passed the record on to the watch's stream. */
    struct meter *watch_meter;

    /* The key or prefix that the request refers to. The handler sets it. */
    struct view key;

    /* Handlers keep the fields of this group between their callbacks. */
    /* The revision or time as of which keys are read (kv.c, listing.c). */
    struct service_as_of at;
    /* The number of times that a conditional write has failed because the key had another revision
     * (kv.c). */
    unsigned write_tries;
    /* The index up to which the client of a watch already has all changes (watch.c). */
    uint64_t watch_since;
    bool watch_has_details; /* the value of the query parameter `details` (watch.c) */
    bool watch_has_users;   /* the request has the header Raftd-Users (watch.c) */
    /* The revision in the query parameter `seen` of a transaction, or 0 if that parameter is
     * absent. The transaction fails if a key that begins with the parameter `prefix` has been
     * written after this revision. Keys with a TTL or a lease are ignored (txn.c). */
    uint64_t txn_seen;
    bool txn_is_dry_run;
    /* A copy of the key in the first line of a transaction's body, which has one operation per
     * line. The field `key` points to this copy (txn.c). */
    struct bytes txn_key;
    /* The conditions in a transaction's lines, encoded as comparisons (TXN_COMPARE in wire/txn.h)
     * by txn.c. */
    struct bytes txn_conditions;
    /* The conditions of a transaction that did not hold (txn.c). */
    struct command_failures txn_failed;
    struct health_progress health; /* the progress of a health request (health_checks.c) */

    /* The fields of this group are internal to the functions in this header. */
    exchange_callback *worker_callback; /* the callback that is waiting for a worker */
    struct call *call;
    /* The callback that runs first when `call` has ended, before `after_call`. */
    http_callback *on_resume;
    exchange_callback *after_call;        /* runs after the read or write */
    enum service_consistency consistency; /* the consistency of the last read */

    /* Storage for the field `key`. Its size, `key_capacity`, suffices for any key that the path or
     * query of this request can contain. */
    size_t key_capacity;
    uint8_t key_bytes[];
};

/* ---- exchange.c and exchange_memory.c ---- */

struct exchange *exchange_new(struct http_request *request);
/* Prepares the exchange for a restart of its handler, by clearing the fields `key`, `at`, `txn_key`
 * and `txn_conditions`. */
void exchange_reset(struct exchange *x);
void exchange_free(struct http_request *request);

/* Schedules a callback that may block to run in a worker. If the caller is already in a worker, the
 * callback runs immediately. */
void exchange_in_worker(struct exchange *x, exchange_callback *callback);
/* All requests together may use a limited amount of memory, the request memory budget
 * (front/memory.h). This function reserves `bytes` of that budget, and then runs `callback` in a
 * worker. The request occupies no worker while it waits for the memory, and is rejected with status
 * 429 if the wait takes too long. If the caller is already in a worker, `bytes` must be 0. */
void exchange_in_worker_with_memory(struct exchange *x, uint64_t bytes, exchange_callback *callback);
/* Reserves request memory for the value that has just been read. Returns false, without sending a
 * response, if the memory is not available at present. */
bool exchange_claim_value(struct exchange *x);
/* Returns how many bytes of a body or value a worker may hold without reserving request memory. */
uint64_t exchange_worker_allowance(const struct exchange *x);
/* Increases the request's reservation of request memory to cover `received_bytes`, for a
 * transaction whose body has no Content-Length. Call it in the request's worker, because it may
 * block. Returns false, without sending a response, if the memory is not granted. */
bool exchange_claim_txn(struct exchange *x, uint64_t received_bytes);
/* Responds with status 429, because the request memory budget is exhausted. */
void exchange_refuse_for_memory(struct exchange *x);

/* Returns the user name and the client address, which the history records for a write. The views
 * are valid for the lifetime of the exchange. */
struct origin exchange_origin(const struct exchange *x);

/* Parses the boolean query parameter `name`. */
bool exchange_flag(struct exchange *x, const char *name, bool *out);
/* Sets *out to the read consistency that the query parameter `stale` selects. */
bool exchange_consistency(struct exchange *x, enum service_consistency *out);
/* Parses the query parameter `limit`. Leaves *out unchanged if the parameter is absent. */
bool exchange_limit(struct exchange *x, uint64_t *out);
/* Returns whether the request has an If-Match or If-None-Match header. Never sends a response. */
bool exchange_has_condition(const struct exchange *x);
/* Sets x->key to the percent-decoded rest of the path (x->rest). */
bool exchange_key_of_path(struct exchange *x);
/* Sets x->key to the decoded query parameter `prefix`, or to an empty view if that is absent. */
bool exchange_prefix(struct exchange *x);
/* Decodes the key in the query parameter `name` into `buffer`, and points *out at it. *out is empty
 * if the parameter is absent. */
bool exchange_key_parameter(struct exchange *x, const char *name, uint8_t buffer[COMMAND_KEY_MAX], struct view *out);
/* Decodes the key `raw` into `buffer`, and points *out at it. `raw` is one value of the query
 * parameter `name`, which may occur several times. */
bool exchange_decode_key(struct exchange *x, const char *name, struct view raw, uint8_t buffer[COMMAND_KEY_MAX],
                         struct view *out);

/* ---- key_calls.c ---- */

/* Each of the following functions starts an operation, and runs the callback `next` when the
 * operation has ended. The outcome is then in x->scratch->result, and any value that was read is in
 * x->scratch->value. `next` does not run if the request is rejected or restarted in the meantime,
 * for example because its user has lost a permission. */

/* Reads x->key as of x->at. In a worker, the call blocks. In the event loop it returns at once, and
 * other requests are served until the read ends. The read may move the request to a worker, where
 * `next` then runs. */
void exchange_get(struct exchange *x, enum service_consistency consistency, exchange_callback *next);
/* Performs the write `w`, with the user and client from exchange_origin. In a worker, the call
 * blocks. In the event loop it returns at once, and other requests are served until the write
 * ends. */
void exchange_write(struct exchange *x, const struct service_write *w, exchange_callback *next);
/* Reads `key` for the member's own use, without checking any permission. Call it only in the event
 * loop, where `next` also runs. */
void exchange_peek(struct exchange *x, struct view key, enum service_consistency consistency, http_callback *next);

/* Reads x->key as soon as its revision differs from `revision`, or else after `ms` milliseconds.
 * The request is rejected if the user has lost the permission to read the key by then. Call it only
 * in the event loop. */
void exchange_wait(struct exchange *x, uint64_t revision, unsigned ms, exchange_callback *next);
/* Waits until the published store is as recent as `consistency` requires, without reading any key.
 * Call it only in the event loop. */
void exchange_barrier(struct exchange *x, enum service_consistency consistency, exchange_callback *next);

#endif
