/* Access-Control-Allow-Credentials is never sent, so a page must supply its own token. Browsers
 * honour the wildcards below only for requests without the visitor's credentials. */
#include "api_common/cors.h"

#include "api_common/context.h"
#include "api_common/limits.h"
#include "base/text.h"
#include "front/http_response.h"

bool cors_allows(const struct http_request *r)
{
    const char *origins = scratch_of(r)->api->options.cors;
    struct view rest = view_of_text(origins != NULL ? origins : "");

    while (rest.size > 0) {
        if (view_equal(text_cut(&rest, ','), r->head.fields.headers[HEADER_ORIGIN]))
            return true;
    }
    return false;
}

bool cors_is_allowed_preflight(const struct http_request *r)
{
    return r->head.method == METHOD_OPTIONS && cors_allows(r);
}

void cors_add_headers(struct http_request *r)
{
    if (scratch_of(r)->api->options.cors == NULL)
        return;
    http_response_header(r, "Vary", "Origin");
    if (!cors_allows(r))
        return;
    http_response_header(r, "Access-Control-Allow-Origin", http_request_header(r, HEADER_ORIGIN));
    http_response_header(r, "Access-Control-Expose-Headers", "*");
    if (r->head.method != METHOD_OPTIONS)
        return;
    http_response_header(r, "Access-Control-Allow-Methods", "*");
    /* The Fetch standard excludes Authorization from the wildcard. */
    http_response_header(r, "Access-Control-Allow-Headers", "Authorization, *");
    http_response_number(r, "Access-Control-Max-Age", PAGE_PREFLIGHT_KEPT_S);
}
