#include "api/exchange/pieces.h"

#include "front/http_response.h"

static bool has_begun(const struct exchange *x)
{
    return http_response_status(x->request) != 0;
}

bool pieces_send_if_full(struct exchange *x, const char *type)
{
    struct bytes *text = &x->scratch->text;
    bool is_connected;

    if (text->size < RESPONSE_PIECE_BYTES)
        return true;
    if (!has_begun(x)) {
        response_add_headers(x->request, type, &x->scratch->result.stamp);
        http_response_begin(x->request, 200);
    }
    is_connected = http_response_write(x->request, bytes_view(text));
    bytes_reset(text);
    return is_connected && x->head->method != METHOD_HEAD;
}

void pieces_end(struct exchange *x, const char *type)
{
    const struct view rest = bytes_view(&x->scratch->text);

    if (!has_begun(x))
        response_send(x->request, &(struct response){
                                      .status = 200, .type = type, .body = rest, .stamp = &x->scratch->result.stamp});
    else if (http_response_write(x->request, rest))
        http_response_end(x->request);
    else
        http_response_break_off(x->request);
}

void pieces_break_off(struct exchange *x, const char *text)
{
    if (!has_begun(x)) {
        response_send_error(x->request, 503, "interrupted", "%s", text);
        return;
    }
    (void)http_response_write(x->request, bytes_view(&x->scratch->text));
    http_response_break_off(x->request);
}
