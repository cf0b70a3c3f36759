#include "http/api/json_body.h"

#include <string.h>

#include "http/front/http_parse.h"

#define DEPTH_MAX 8 /* jansson recurses, and its own limit, 2048, would overflow the stack */

bool json_body_refuse(struct exchange *x, const char *name, const char *must)
{
    return exchange_error(x, 400, "bad_request", "bad request: \"%s\" must be %s", name, must);
}

json_t *json_body_object(struct exchange *x)
{
    json_error_t error;
    json_t *value;

    if (!exchange_body(x, JSON_BODY_MAX, NULL))
        return NULL;
    if (parse_json_depth(x->body) > DEPTH_MAX) {
        exchange_error(x, 400, "bad_request", "bad request: the JSON nests deeper than %d", DEPTH_MAX);
        return NULL;
    }
    value =
        json_loadb(x->body.size == 0 ? "" : (const char *)x->body.data, x->body.size, JSON_REJECT_DUPLICATES, &error);
    if (json_is_object(value))
        return value;
    exchange_error(x, 400, "bad_request", "bad request: the body is not a JSON object%s%s", value == NULL ? ": " : "",
                   value == NULL ? error.text : "");
    json_decref(value);
    return NULL;
}

bool json_body_string(struct exchange *x, const json_t *object, const char *name, char *out, size_t size)
{
    const json_t *value = json_object_get(object, name);

    out[0] = '\0';
    if (value == NULL || json_is_null(value))
        return true;
    if (!json_is_string(value) || json_string_length(value) >= size)
        return exchange_error(x, 400, "bad_request", "bad request: \"%s\" must be a string of at most %zu bytes", name,
                              size - 1);
    memcpy(out, json_string_value(value), json_string_length(value) + 1);
    return true;
}

bool json_body_address(struct exchange *x, const json_t *object, const char *name, uint16_t default_port,
                       char out[ADDRESS_MAX])
{
    if (!json_body_string(x, object, name, out, ADDRESS_MAX))
        return false;
    return out[0] == '\0' || address_normalise(out, default_port, out) == 0 || json_body_refuse(x, name, "HOST:PORT");
}

bool json_body_id(struct exchange *x, const json_t *object, const char *name, uint64_t *out)
{
    const json_t *value = json_object_get(object, name);
    json_int_t id;

    *out = 0;
    if (value == NULL || json_is_null(value))
        return true;
    id = json_integer_value(value);
    if (!json_is_integer(value) || id < 0 || (uint64_t)id > JSON_NUMBER_MAX)
        return json_body_refuse(x, name, "a number from 0 to 2^53 - 1");
    *out = (uint64_t)id;
    return true;
}

bool json_body_check_fields(struct exchange *x, json_t *object, const char *known)
{
    char fault[120];
    const char *name;
    json_t *value;

    json_object_foreach(object, name, value) if (!parse_field(name, known, fault, sizeof fault))
    {
        exchange_refuse_unknown(x, fault);
        return false;
    }
    return true;
}

void json_body_add(json_t *object, const char *name, uint64_t number)
{
    json_object_set_new(object, name, json_integer((json_int_t)number));
}
