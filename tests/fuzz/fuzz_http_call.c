/* The parser of HTTP answers. The first byte sets where the first piece of the response ends, and
 * whether the peer has closed the connection: a result for the first piece must not change with the
 * rest. */
#include "base/check.h"
#include "base/err.h"
#include "fuzz.h"
#include "net/http_message.h"
#include "net/limits.h"

/* The same bytes as a request at the port for members. */
static void check_request(struct view raw)
{
    struct http_peer_request request;
    int err = http_request_parse(raw, &request);

    CHECK(http_is_target(request.target));
    CHECK(err != HTTP_INCOMPLETE || raw.size < HTTP_REQUEST_MAX);
    CHECK(err != 0 || request.body.data + request.body.size <= raw.data + raw.size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_response part = {};
    struct http_response whole = {};
    struct bytes body, body_again;
    struct view raw;
    int err, first;

    if (size == 0)
        return 0;
    raw = view_of(data + 1, size - 1);
    check_request(raw);
    bytes_init(&body, HTTP_RESPONSE_BODY_MAX);
    bytes_init(&body_again, HTTP_RESPONSE_BODY_MAX);
    first = http_response_parse(view_of(raw.data, raw.size * (data[0] >> 1) / 127), false, &part, &body);
    err = http_response_parse(raw, data[0] & 1, &whole, &body_again);
    CHECK(err == 0 || err == HTTP_INCOMPLETE || err == ERR_MALFORMED);
    CHECK(first == HTTP_INCOMPLETE || first == err);
    if (err == 0) {
        CHECK(whole.status >= 200);
        CHECK(whole.status < 600);
        CHECK(body_again.size <= HTTP_RESPONSE_BODY_MAX);
    }
    if (first == 0) {
        CHECK(part.status == whole.status);
        CHECK(view_equal(bytes_view(&body), bytes_view(&body_again)));
    }
    bytes_clear(&body);
    bytes_clear(&body_again);
    return 0;
}
