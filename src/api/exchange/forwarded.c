#include "api/exchange/forwarded.h"

#include <stdcountof.h>

#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/limits.h"
#include "api_common/forwarding.h"
#include "base/check.h"
#include "front/body.h"
#include "front/http_response.h"

/* ---- failures get the same responses as without forwarding ---- */

static enum operation operation_of(const struct exchange *x)
{
    if (x->type == FAMILY_MEMBERS)
        return OPERATION_MEMBERS;
    return OPERATION_WRITE;
}

static void refuse(struct exchange *x, enum service_code code)
{
    struct service_result *result = &x->scratch->result;

    service_stamp(x->api->node, &result->stamp);
    result->code = code;
    refuse_result(x, operation_of(x));
}

static void redirect(struct exchange *x)
{
    x->is_forwardable = false;
    refuse(x, SERVICE_NOT_LEADER);
}

static void refuse_body(struct exchange *x)
{
    if (!http_body_exceeds(x->request, FORWARD_HTTP_BODY_MAX_BYTES))
        body_refuse_incomplete(x->request);
    else if (x->asks_to_forward)
        response_send_error(x->request, 413, "too_large", "a follower forwards at most %u MiB: send this to the leader",
                            FORWARD_HTTP_BODY_MAX_BYTES >> 20);
    else
        redirect(x);
}

/* ---- the leader's response ---- */

static bool is_dry_run(const struct exchange *x)
{
    bool is_set = false;

    if (query_flag(x->head->query, "dry-run", &is_set) != 0)
        return false;
    return is_set;
}

/* A redirected client repeats its request, so the first one must have changed nothing. */
static bool needs_redirect(const struct exchange *x, const struct injected_response *response)
{
    if (x->asks_to_forward)
        return false;
    if (response->is_whole)
        return false;
    if (response->body.size <= FORWARD_HTTP_RESPONSE_SAFE_BYTES)
        return false;
    if (response->status == 412)
        return true;
    return is_dry_run(x);
}

static void pass_on(struct exchange *x, struct view encoded)
{
    struct injected_response response;

    if (!http_response_parse_injected(x->request, encoded, &response)) {
        refuse(x, SERVICE_UNKNOWN);
        return;
    }
    if (needs_redirect(x, &response)) {
        redirect(x);
        return;
    }
    /* An error counts too, because a bulk write that fails acknowledges its first lines. */
    if (!http_request_reads(x->request))
        service_record_response(x->api->node, response.index);
    http_response_pass_on(x->request, &response);
}

static void respond(struct http_request *request, enum forwarding_outcome outcome, struct view response)
{
    struct exchange *x = request->state;

    switch (outcome) {
    case FORWARDING_RESPONDED:
        pass_on(x, response);
        break;
    case FORWARDING_UNKNOWN:
        refuse(x, SERVICE_UNKNOWN);
        break;
    case FORWARDING_BAD_BODY:
        refuse_body(x);
        break;
    case FORWARDING_NO_MEMORY:
        exchange_refuse_for_memory(x);
        break;
    case FORWARDING_NO_LEADER:
        refuse(x, SERVICE_NO_LEADER);
        break;
    }
}

/* ---- the request ---- */

/* The time of such a change depends on its number of keys, which the request does not show. */
static bool may_be_large_change(const struct exchange *x)
{
    static const enum request_family of_many_keys[] = {FAMILY_BULK, FAMILY_DELETE_PREFIX, FAMILY_RESTORE, FAMILY_UNDO};

    for (size_t i = 0; i < countof(of_many_keys); i++)
        if (x->type == of_many_keys[i])
            return true;
    if (x->type != FAMILY_TXN)
        return false;
    if (query_has(x->head->query, "prefix"))
        return true;
    if (http_body_is_pending(x->request))
        return true;
    return http_body_exceeds(x->request, TXN_LOOP_BODY_MAX_BYTES);
}

void forwarded_begin(struct exchange *x)
{
    CHECK(x->is_forwardable);
    x->forwarding = (struct forwarding){
        .user = &x->user,
        .is_large_change = may_be_large_change(x),
        .respond = respond,
    };
    x->api->forwarding.begin(x->api->forwarding.context, x->request, &x->forwarding);
}
