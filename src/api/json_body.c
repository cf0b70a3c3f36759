#include "api/json_body.h"

#define DEPTH_MAX 8 /* jansson recurses, and its own limit, 2048, would overflow the stack */

bool json_body_check(struct exchange *x, bool valid, const struct why *why)
{
    return valid || exchange_invalid(x, "%s", why->text);
}

json_t *json_body_object(struct exchange *x, const char *known)
{
    json_auto_t *value = NULL;
    json_error_t error;
    char fault[120];

    if (!exchange_body(x, JSON_BODY_MAX, NULL))
        return NULL;
    if (parse_json_depth(x->body) > DEPTH_MAX) {
        exchange_invalid(x, "the JSON nests deeper than %d", DEPTH_MAX);
        return NULL;
    }
    value =
        json_loadb(x->body.size == 0 ? "" : (const char *)x->body.data, x->body.size, JSON_REJECT_DUPLICATES, &error);
    for (void *at = json_object_iter(value); at != NULL && known != NULL; at = json_object_iter_next(value, at)) {
        if (!parse_field(json_object_iter_key(at), known, fault, sizeof fault)) {
            exchange_refuse_unknown(x, fault);
            return NULL;
        }
    }
    if (json_is_object(value))
        return json_incref(value);
    exchange_invalid(x, "the body is not a JSON object%s%s", value == NULL ? ": " : "",
                     value == NULL ? error.text : "");
    return NULL;
}

void json_body_add(json_t *object, const char *name, uint64_t number)
{
    json_object_set_new(object, name, json_integer((json_int_t)number));
}
