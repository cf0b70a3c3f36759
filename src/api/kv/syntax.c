/* POST /syntax/yaml: checks a text for the console, because browsers have no YAML parser. It
 * neither reads nor writes a key. */
#include "api/exchange/body.h"
#include "api/handlers.h"
#include "api_common/json_text.h"
#include "base/text.h"
#include "base/yaml_syntax.h"

void api_syntax_check_yaml(struct exchange *x)
{
    struct bytes *out = &x->scratch->text;
    struct yaml_fault fault;

    if (!body_receive_value(x))
        return;
    if (!text_is_utf8(x->request->body.received)) {
        response_send_invalid(x->request, "the body must be UTF-8 text");
        return;
    }
    bytes_reset(out);
    json_text_begin(out);
    if (yaml_syntax_find_fault(x->request->body.received, &fault)) {
        json_text_number(out, "line", fault.line);
        json_text_string(out, "problem", view_of_text(fault.problem));
    }
    json_text_end_line(out);
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_JSON, .body = bytes_view(out)});
}
