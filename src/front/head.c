/* The head of a request: request line and header lines [RFC 9112].
 *
 * A proxy in front of raftd may parse the same bytes. If the two disagreed about where a request
 * ends, the body of one client would become the request of another (request smuggling). So all that
 * could be read in two ways is refused, and the connection is closed:
 *
 * - a line that does not end with CR LF, a folded line, a blank before the colon, a control
 *   character, more than one space in the request line: 400
 * - Content-Length with Transfer-Encoding, either of them twice, any coding but chunked, two Hosts,
 *   or no Host in HTTP/1.1: 400
 * - more than 64 header lines, or a head above 16 KiB: 431
 *
 * Other refusals leave the connection open: If-Match or If-None-Match twice, Content-Range with a
 * body, as the part would be stored as the whole value [RFC 9110 14.5]: 400. Any Expect but
 * 100-continue: 417. */
#include <string.h>
#include <strings.h>

#include "front/exchange.h"

#define HEADER_LINES_MAX 64

static const char *const header_names[HEADERS] = {
    [HEADER_HOST] = "Host",
    [HEADER_CONTENT_LENGTH] = "Content-Length",
    [HEADER_TRANSFER_ENCODING] = "Transfer-Encoding",
    [HEADER_EXPECT] = "Expect",
    [HEADER_CONNECTION] = "Connection",
    [HEADER_ACCEPT] = "Accept",
    [HEADER_CONTENT_TYPE] = "Content-Type",
    [HEADER_CONTENT_RANGE] = "Content-Range",
    [HEADER_IF_MATCH] = "If-Match",
    [HEADER_IF_NONE_MATCH] = "If-None-Match",
    [HEADER_ACCEPT_LANGUAGE] = "Accept-Language",
    [HEADER_ORIGIN] = "Origin",
    [HEADER_AUTHORIZATION] = "Authorization",
    [HEADER_SEC_FETCH_SITE] = "Sec-Fetch-Site",
};

bool head_refuse(struct exchange *x, int status, const char *fault)
{
    x->fault = fault;
    x->fault_status = status;
    x->close = true;
    return false;
}

/* ---- the request line ---- */

/* Takes scheme, host and port from the front of an absolute URI. A port must be that of the
 * listener. */
static bool take_authority(struct exchange *x, struct view *target)
{
    const char *scheme = x->http->speaks_tls ? "https://" : "http://";
    const char *text = (const char *)target->data, *end, *port;
    uint64_t number = 0;

    if (strncasecmp(text, scheme, strlen(scheme)) != 0)
        return head_refuse(x, strstr(text, "://") != NULL ? 421 : 400,
                           "the target is neither a path nor a URI of this server");
    text += strlen(scheme);
    end = text + strcspn(text, "/?");
    port = memrchr(text, ':', (size_t)(end - text));
    if (port != NULL && memchr(port, ']', (size_t)(end - port)) == NULL) {
        for (const char *p = port + 1; p < end && number <= UINT16_MAX; p++)
            number = *p >= '0' && *p <= '9' ? 10 * number + (uint64_t)(*p - '0') : UINT64_MAX / 16;
        if (number != x->listener->port)
            return head_refuse(x, 421, "this server listens on another port than the URI names");
    }
    *target = view_of(end, target->size - (size_t)(end - (const char *)target->data));
    return true;
}

/* The target is NUL-terminated. */
static bool parse_target(struct exchange *x, struct view target)
{
    for (size_t i = 0; i < target.size; i++)
        if (target.data[i] <= ' ' || target.data[i] > '~')
            return head_refuse(x, 400,
                               "the request line must have a method, a target and a version, with single spaces");
    if (target.size == 1 && target.data[0] == '*') {
        x->path = target;
        return x->method == METHOD_OPTIONS || head_refuse(x, 400, "only OPTIONS can have the target *");
    }
    if (target.data[0] != '/' && !take_authority(x, &target))
        return false;
    x->path = text_cut(&target, '?');
    if (x->path.data[x->path.size] == '?')
        x->query = target;
    if (x->path.size == 0)
        x->path = view_of_text("/");
    return true;
}

static bool parse_request_line(struct exchange *x, char *line, size_t size)
{
    char *target = memchr(line, ' ', size), *version = target;

    if (target != NULL)
        version = memchr(target + 1, ' ', size - (size_t)(target + 1 - line));
    if (version == NULL || target == line || version == target + 1 || line + size - version != 9 ||
        strncmp(version, " HTTP/", 6) != 0)
        return head_refuse(x, 400, "the request line must have a method, a target and a version, with single spaces");
    for (const char *p = line; p < target; p++)
        if (*p < 'A' || *p > 'Z')
            return head_refuse(x, 400, "the method is not known");
    *target++ = *version++ = '\0';
    for (x->method = METHOD_GET; x->method < METHOD_OTHER && strcmp(line, method_names[x->method]) != 0;)
        x->method++;
    if (strncmp(version, "HTTP/1.", 7) != 0 || (version[7] != '0' && version[7] != '1'))
        return head_refuse(x, 505, "this server speaks HTTP/1.1");
    x->http_1_0 = version[7] == '0';
    return parse_target(x, view_of(target, (size_t)(version - 1 - target)));
}

/* ---- header lines ---- */

static bool is_token(const char *name, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (name[i] <= ' ' || name[i] > '~' || strchr("\"(),/:;<=>?@[\\]{}", name[i]) != NULL)
            return false;
    return size > 0;
}

static bool keep_header(struct exchange *x, struct view name, const char *value)
{
    for (unsigned k = 0; k < HEADERS; k++) {
        if ((name.data[0] | 0x20) != (header_names[k][0] | 0x20) || strlen(header_names[k]) != name.size ||
            strncasecmp((const char *)name.data, header_names[k], name.size) != 0)
            continue;
        if (k == HEADER_CONNECTION) {
            x->close = x->close || parse_has_token(value, "close");
            x->keeps_alive = x->keeps_alive || parse_has_token(value, "keep-alive");
        } else if (x->headers[k] == NULL) {
            x->headers[k] = value;
        } else if (k <= HEADER_TRANSFER_ENCODING) {
            return head_refuse(x, 400, "Host, Content-Length and Transfer-Encoding must not be repeated");
        } else if (k == HEADER_IF_MATCH || k == HEADER_IF_NONE_MATCH) {
            x->repeated = header_names[k];
        }
        break;
    }
    return true;
}

static bool parse_header_line(struct exchange *x, char *line, size_t size)
{
    char *colon = memchr(line, ':', size), *value;
    size_t length;

    if (colon == NULL || !is_token(line, (size_t)(colon - line)))
        return head_refuse(x, 400, "a header line must begin with a name that is followed directly by a colon");
    value = colon + 1 + strspn(colon + 1, " \t");
    length = size - (size_t)(value - line);
    for (size_t i = 0; i < length; i++)
        if (((uint8_t)value[i] < ' ' && value[i] != '\t') || value[i] == 0x7f)
            return head_refuse(x, 400, "a header has a control character, or its line does not end with CR LF");
    while (length > 0 && (value[length - 1] == ' ' || value[length - 1] == '\t'))
        length--;
    value[length] = '\0';
    return keep_header(x, view_of(line, (size_t)(colon - line)), value);
}

/* ---- the whole head ---- */

/* How long the body is, and whether the connection stays open. */
static bool parse_framing(struct exchange *x)
{
    const char *length = x->headers[HEADER_CONTENT_LENGTH], *coding = x->headers[HEADER_TRANSFER_ENCODING];

    x->close = x->close || (x->http_1_0 && !x->keeps_alive);
    if (coding != NULL && length != NULL)
        return head_refuse(x, 400, "Content-Length and Transfer-Encoding exclude each other");
    if (coding != NULL && (strcasecmp(coding, "chunked") != 0 || x->http_1_0))
        return head_refuse(x, 400, "the only transfer coding is chunked, in HTTP/1.1");
    if (length != NULL && text_u64(length, JSON_NUMBER_MAX, &x->content_length) != 0)
        return head_refuse(x, 400, "Content-Length is not a number");
    if (!x->http_1_0 && x->headers[HEADER_HOST] == NULL)
        return head_refuse(x, 400, "there is no Host header");
    x->chunked = coding != NULL;
    x->body_taken = !x->chunked && x->content_length == 0;
    x->expects = !x->body_taken && !x->http_1_0 && x->headers[HEADER_EXPECT] != NULL;
    return true;
}

bool head_parse(struct exchange *x, char *text, size_t size)
{
    char *end = text + size, *next;
    unsigned lines = 0;

    for (char *line = text; line < end; line = next) {
        char *feed = memchr(line, '\n', (size_t)(end - line));
        size_t length = (size_t)(feed - line);

        next = feed + 1;
        if (length == 0 || feed[-1] != '\r')
            return head_refuse(x, 400, "each line of a head must end with CR LF");
        if (--length == 0)
            break;
        if (lines++ == 0 ? !parse_request_line(x, line, length) : !parse_header_line(x, line, length))
            return false;
        if (lines > HEADER_LINES_MAX + 1)
            return head_refuse(x, 431, "more than 64 header lines");
    }
    x->wants_json = parse_prefers(x->headers[HEADER_ACCEPT], "application/json", "text/plain");
    return parse_framing(x);
}

/* A head ends with an empty line. A line feed alone ends a line, too, so that the error can be
 * told. */
size_t head_find_end(const char *text, size_t size, size_t *looked)
{
    for (const char *p = text + *looked; (p = memchr(p, '\n', (size_t)(text + size - p))) != NULL; p++)
        if ((p > text && p[-1] == '\n') || (p - text >= 2 && p[-1] == '\r' && p[-2] == '\n'))
            return (size_t)(p + 1 - text);
    *looked = size;
    return 0;
}
