#include "api_common/response.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_common/context.h"
#include "api_common/json_text.h"
#include "api_common/limits.h"
#include "base/advice.h"
#include "base/check.h"
#include "front/http_response.h"
#include "net/http_list.h"

#define ERROR_TEXT_SIZE 512 /* enough, as callers shorten the texts that come from clients */

bool client_prefers(const struct http_request *r, const char *type, const char *other)
{
    return http_list_prefers(r->head.fields.headers[HEADER_ACCEPT], type, other);
}

bool client_is_browser(const struct http_request *r)
{
    if (http_request_header(r, HEADER_ACCEPT_LANGUAGE) != NULL)
        return true;
    return view_starts_with(r->head.fields.headers[HEADER_USER_AGENT], view_of_text("Mozilla/"));
}

/* A page of another site needs no Access-Control header to load a value as a script, a style or an
 * image. It would learn whether the key exists, and of a value such as "name=1" all. */
static void forbid_embedding(struct http_request *r)
{
    http_response_header(r, "Cross-Origin-Resource-Policy", "same-origin");
    http_response_header(r, "X-Content-Type-Options", "nosniff");
}

void response_add_headers(struct http_request *r, const char *type, const struct service_stamp *stamp)
{
    struct service_stamp present;

    if (stamp == NULL) {
        service_stamp(scratch_of(r)->api->node, &present);
        stamp = &present;
    }
    http_response_header(r, "Raftd-Node", stamp->node);
    http_response_header(r, "Raftd-Leader", stamp->leader);
    http_response_number(r, "Raftd-Term", stamp->term);
    http_response_number(r, "Raftd-Index", stamp->index);
    if (http_request_reads(r))
        http_response_header(r, "Cache-Control", "no-cache");
    if (client_is_browser(r))
        forbid_embedding(r);
    if (type != NULL)
        http_response_header(r, "Content-Type", type);
}

void response_add_no_buffering(struct http_request *r)
{
    http_response_header(r, "X-Accel-Buffering", "no");
}

void response_add_location(struct http_request *r, bool tls, const char *address)
{
    bytes_auto_t url = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&url, "%s://%s", tls ? "https" : "http", address);
    bytes_append(&url, r->head.path.data, r->head.path.size);
    if (r->head.query.data != NULL)
        bytes_printf(&url, "?%s", (const char *)r->head.query.data);
    bytes_append_char(&url, '\0');
    http_response_header(r, "Location", (const char *)url.data);
}

void response_send(struct http_request *r, const struct response *a)
{
    response_add_headers(r, a->type, a->stamp);
    if (a->etag != 0)
        http_response_etag(r, a->etag);
    http_response_send(r, a->status, a->body);
}

void response_send_json(struct http_request *r, int status, json_t *value, const struct service_stamp *stamp)
{
    struct bytes *body = &scratch_of(r)->text;
    char *text = json_dumps(value, JSON_COMPACT);

    CHECK(text != NULL);
    bytes_reset(body);
    bytes_append_text(body, text);
    bytes_append_char(body, '\n');
    free(text);
    json_decref(value);
    response_send(r, &(struct response){.status = status, .type = TYPE_JSON, .body = bytes_view(body), .stamp = stamp});
}

/* ---- errors ---- */

void response_add_cause(struct http_request *r, const char *cause)
{
    http_response_header(r, "Raftd-Cause", cause);
}

void response_send_error_as(struct http_request *r, const struct error_response *e)
{
    struct bytes *body = &scratch_of(r)->text;
    struct response a = {.status = e->status, .stamp = e->stamp};

    bytes_reset(body);
    if (client_prefers(r, TYPE_JSON, "text/plain")) {
        a.type = TYPE_JSON;
        json_text_begin(body);
        json_text_string(body, "error", view_of_text(e->code));
        json_text_string(body, "message", view_of_text(e->text));
        bytes_append(body, e->fields.data, e->fields.size);
        json_text_end_line(body);
    } else {
        a.type = TYPE_TEXT;
        bytes_printf(body, "%s\n", e->text);
    }
    http_response_header(r, "Raftd-Error", e->code);
    if (e->may_retry)
        http_response_number(r, "Retry-After", RESPONSE_RETRY_AFTER_S);
    a.body = bytes_view(body);
    response_send(r, &a);
}

void response_send_error(struct http_request *r, int status, const char *code, const char *format, ...)
{
    char text[ERROR_TEXT_SIZE] = "raftd: ";
    const size_t used = strlen(text);
    const bool may_retry = status == 429 || status == 503;
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, sizeof text - used, advice(format), args);
    va_end(args);
    response_send_error_as(
        r, &(struct error_response){.status = status, .code = code, .text = text, .may_retry = may_retry});
}

void response_send_other_method(struct http_request *r, const char *allow)
{
    http_response_header(r, "Allow", allow);
    if (r->head.method == METHOD_OPTIONS)
        response_send(r, &(struct response){.status = 204});
    else
        response_send_error(r, 405, "method_not_allowed", "method not allowed for this path");
}
