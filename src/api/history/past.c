#include "api/history/past.h"

#include "api/exchange/query.h"
#include "base/text.h"
#include "front/http_response.h"

bool past_take_as_of(struct exchange *x, const char *name, struct service_as_of *out)
{
    struct view value;
    struct why why;

    if (!text_query(x->head->query, name, &value)) {
        *out = (struct service_as_of){.kind = AS_OF_CURRENT};
        return true;
    }
    if (query_as_of(value, out, &why) == 0)
        return true;
    response_send_invalid(x->request, "%s takes a revision or a time: %s", name, why.text);
    return false;
}

bool past_take_revision(struct exchange *x, const char *name, uint64_t *out)
{
    if (query_number(x->head->query, name, INT64_MAX, out) == 0)
        return true;
    response_send_invalid(x->request, "%s takes a revision from 1, in digits without quotes", name);
    return false;
}

void past_add_header(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (result->code == SERVICE_OK || result->code == SERVICE_NOT_FOUND)
        http_response_number(x->request, "Raftd-At", result->at);
}
