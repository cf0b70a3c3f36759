/* POST /syntax applies raftctl's check of a value for the console, and POST /syntax/yaml only
 * parses YAML. They neither read nor write a key. */
#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/handlers.h"
#include "api_common/json_text.h"
#include "base/text.h"
#include "base/value_syntax.h"
#include "base/yaml_syntax.h"

static void send_fault(struct exchange *x, struct value_fault fault)
{
    struct bytes *out = &x->scratch->text;

    bytes_reset(out);
    json_text_begin(out);
    if (fault.line != 0) {
        json_text_number(out, "line", fault.line);
        json_text_string(out, "problem", view_of_text(fault.problem));
    }
    json_text_end_line(out);
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_JSON, .body = bytes_view(out)});
}

void api_syntax_check(struct exchange *x)
{
    struct view query = x->head->query, format = view_of_text("");

    if (!body_receive_value(x))
        return;
    (void)query_take(&query, "format", &format);
    if (view_equal(format, view_of_text("json")))
        send_fault(x, value_syntax_check_json(x->request->body.received));
    else if (view_equal(format, view_of_text("yaml")))
        send_fault(x, value_syntax_check_yaml(x->request->body.received));
    else
        response_send_invalid(x->request, "format takes json or yaml");
}

void api_syntax_check_yaml(struct exchange *x)
{
    struct yaml_fault fault = {};

    if (!body_receive_value(x))
        return;
    if (!text_is_utf8(x->request->body.received)) {
        response_send_invalid(x->request, "the body must be UTF-8 text");
        return;
    }
    (void)yaml_syntax_find_fault(x->request->body.received, &fault);
    send_fault(x, (struct value_fault){fault.line, fault.problem});
}
