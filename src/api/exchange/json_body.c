#include "api/exchange/json_body.h"

#include <stdio.h>

#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/limits.h"
#include "base/text.h"

static bool check_names(struct exchange *x, json_t *object, const char *known)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        const struct view meant = query_name_meant(view_of_text(name), known);
        char fault[120];

        if (meant.size == 0)
            continue;
        snprintf(fault, sizeof fault, "unknown field \"%.40s\": did you mean %.*s?", name, (int)meant.size,
                 (const char *)meant.data);
        refuse_unknown(x, fault);
        return false;
    }
    return true;
}

json_t *json_body_object(struct exchange *x, const char *known)
{
    json_auto_t *value = NULL;
    json_error_t error;
    struct view body;

    if (!body_receive(x, (struct body_limit){.bytes = JSON_BODY_MAX_BYTES}))
        return NULL;
    body = x->request->body.received;
    if (text_json_depth(body) > JSON_DEPTH_MAX) {
        response_send_invalid(x->request, "the JSON nests deeper than %u", JSON_DEPTH_MAX);
        return NULL;
    }
    value = json_loadb(body.size == 0 ? "" : (const char *)body.data, body.size, JSON_REJECT_DUPLICATES, &error);
    if (value == NULL) {
        response_send_invalid(x->request, "the body is not a JSON object: %s", error.text);
        return NULL;
    }
    if (!json_is_object(value)) {
        response_send_invalid(x->request, "the body is not a JSON object");
        return NULL;
    }
    if (known != NULL && !check_names(x, value, known))
        return NULL;
    return json_incref(value);
}
