/* The rules for the head of a client's request, beyond those of net/http_head.h: its first line,
 * and the headers that its version demands. */
#include <string.h>

#include "base/text.h"
#include "front/http1.h"
#include "net/http_head.h"

const char *const method_names[METHODS] = {"GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "other"};

static const struct http_head_error no_fault = {0, NULL};
static const struct http_head_error malformed_line = {
    400, "the request line must have a method, a target and a version, with single spaces"};

/* Replaces the blank or CR after a part of the head by a NUL, so that the part is a C string. */
static void end_with_nul(struct request_head *head, struct view part)
{
    head->text.data[part.data + part.size - head->text.data] = '\0';
}

/* ---- the target ---- */

/* `authority`: HOST, HOST:PORT, or the same with an IPv6 address in brackets. */
static bool names_another_port(struct view authority, uint16_t ours)
{
    const uint8_t *colon = memrchr(authority.data, ':', authority.size);
    struct view port;
    uint64_t number = 0;

    if (colon == NULL)
        return false;
    port = view_of(colon + 1, (size_t)(authority.data + authority.size - colon) - 1);
    if (memchr(port.data, ']', port.size) != NULL) /* the colon is part of the address */
        return false;
    if (text_digits(port, UINT16_MAX, &number) != 0)
        return true;
    return number != ours;
}

/* Removes scheme, host and port from the front of a whole URI, which ends with a NUL. */
static struct http_head_error skip_authority(struct view *target, struct http1_origin origin)
{
    struct view authority;

    if (!text_skip(target, origin.tls ? "https://" : "http://")) {
        const bool has_scheme = strstr((const char *)target->data, "://") != NULL;

        return (struct http_head_error){has_scheme ? 421 : 400,
                                        "the target is neither a path nor a URI of this server"};
    }
    authority = view_of(target->data, strcspn((const char *)target->data, "/?"));
    if (names_another_port(authority, origin.port))
        return (struct http_head_error){421, "the port in the URI is not the port of this server"};
    *target = view_of(target->data + authority.size, target->size - authority.size);
    return no_fault;
}

static struct http_head_error parse_target(struct request_head *head, struct view target, struct http1_origin origin)
{
    struct view query;

    if (!http_target_is_safe(target))
        return malformed_line;
    end_with_nul(head, target);
    if (view_equal(target, view_of_text("*"))) {
        head->path = target;
        if (head->method != METHOD_OPTIONS)
            return (struct http_head_error){400, "only OPTIONS can have the target *"};
        return no_fault;
    }
    if (target.data[0] != '/') {
        struct http_head_error fault = skip_authority(&target, origin);

        if (fault.text != NULL)
            return fault;
    }
    query = target;
    head->path = text_cut(&query, '?');
    if (head->path.size < target.size)
        head->query = query;
    if (head->path.size == 0)
        head->path = view_of_text("/");
    return no_fault;
}

/* ---- the first line ---- */

static bool has_only_capitals(struct view name)
{
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < 'A' || name.data[i] > 'Z')
            return false;
    return true;
}

static enum http_method method_of(struct view name)
{
    for (unsigned method = 0; method < METHOD_OTHER; method++)
        if (view_equal(name, view_of_text(method_names[method])))
            return (enum http_method)method;
    return METHOD_OTHER;
}

static bool looks_like_version(struct view version)
{
    return version.size == strlen("HTTP/1.1") && view_starts_with(version, view_of_text("HTTP/"));
}

static struct http_head_error parse_request_line(struct request_head *head, struct http1_origin origin)
{
    const struct http_request_line line = http_request_line_split(head->fields.first_line);

    if (line.method.size == 0 || line.target.size == 0 || !looks_like_version(line.version))
        return malformed_line;
    if (!has_only_capitals(line.method))
        return (struct http_head_error){400, "the method is not known"};
    head->method = method_of(line.method);
    head->is_http_1_0 = view_equal(line.version, view_of_text("HTTP/1.0"));
    if (!head->is_http_1_0 && !view_equal(line.version, view_of_text("HTTP/1.1")))
        return (struct http_head_error){505, "unsupported HTTP version: use HTTP/1.1"};
    return parse_target(head, line.target, origin);
}

/* ---- the whole head ---- */

static struct http_head_error check_headers_of_version(const struct request_head *head)
{
    if (head->is_http_1_0 && head->fields.is_chunked)
        return (struct http_head_error){400, "the only transfer coding is chunked, in HTTP/1.1"};
    if (!head->is_http_1_0 && head->fields.headers[HEADER_HOST].data == NULL)
        return (struct http_head_error){400, "there is no Host header"};
    return no_fault;
}

static bool expects_continue(const struct request_head *head)
{
    const bool has_body = head->fields.is_chunked || head->fields.content_length > 0;

    return has_body && !head->is_http_1_0 && head->fields.headers[HEADER_EXPECT].data != NULL;
}

/* Of several faults the client is told the one that comes first in its head. */
void http1_parse_head(struct request_head *head, struct http1_origin origin)
{
    const struct http_head_error of_lines = http_head_parse(bytes_view(&head->text), HTTP_STRICT, &head->fields);

    for (unsigned i = 0; i < HEADERS; i++)
        if (head->fields.headers[i].data != NULL)
            end_with_nul(head, head->fields.headers[i]);
    if (head->fields.first_line.data != NULL)
        head->error = parse_request_line(head, origin);
    if (head->error.text == NULL)
        head->error = of_lines;
    if (head->error.text == NULL)
        head->error = check_headers_of_version(head);
    if (head->error.text == NULL)
        head->expects_continue = expects_continue(head);
}
