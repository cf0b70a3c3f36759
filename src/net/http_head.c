#include "net/http_head.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "net/http_list.h"
#include "net/limits.h"

#define ASCII_DELETE 0x7f

/* Each begins with a capital, on which find_header relies. */
const char *const http_header_names[HEADERS] = {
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
    [HEADER_USER_AGENT] = "User-Agent",
    [HEADER_ORIGIN] = "Origin",
    [HEADER_AUTHORIZATION] = "Authorization",
    [HEADER_SEC_FETCH_SITE] = "Sec-Fetch-Site",
    [HEADER_REQUESTED_WITH] = "X-Requested-With",
    [HEADER_FORWARD] = "Raftd-Forward",
    [HEADER_USERS] = "Raftd-Users",
    [HEADER_TE] = "TE",
    [HEADER_GRPC_TIMEOUT] = "Grpc-Timeout",
    [HEADER_METADATA_TOKEN] = "Grpc-Metadata-Token",
    [HEADER_METADATA_AUTHORIZATION] = "Grpc-Metadata-Authorization",
    [HEADER_METADATA_HASLEADER] = "Grpc-Metadata-Hasleader",
    [HEADER_PEER_URLS] = "X-PeerURLs",
    [HEADER_LOCATION] = "Location",
    [HEADER_INDEX] = "Raftd-Index",
    [HEADER_WWW_AUTHENTICATE] = "WWW-Authenticate",
};

static const struct http_head_error no_fault = {0, NULL};

static struct http_head_error bad_request(const char *text)
{
    return (struct http_head_error){400, text};
}

/* ---- the end of a head ---- */

/* A line feed alone counts as the end of a line here, so that a strict parse can name the fault. */
static bool ends_empty_line(struct view input, size_t line_feed)
{
    if (line_feed >= 1 && input.data[line_feed - 1] == '\n')
        return true;
    return line_feed >= 2 && input.data[line_feed - 1] == '\r' && input.data[line_feed - 2] == '\n';
}

size_t http_head_size(struct view input, size_t *searched)
{
    while (*searched < input.size) {
        const uint8_t *found = memchr(input.data + *searched, '\n', input.size - *searched);
        size_t line_feed;

        if (found == NULL)
            break;
        line_feed = (size_t)(found - input.data);
        if (ends_empty_line(input, line_feed))
            return line_feed + 1;
        *searched = line_feed + 1;
    }
    *searched = input.size;
    return 0;
}

/* ---- header lines ---- */

static bool is_visible(uint8_t c)
{
    return c > ' ' && c < ASCII_DELETE;
}

/* [RFC 9110 5.6.2] */
static bool is_token_character(uint8_t c)
{
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');

    if (is_letter || c == '-') /* nearly all are, which saves the search */
        return true;
    return is_visible(c) && strchr("\"(),/:;<=>?@[\\]{}", c) == NULL;
}

static bool is_token(struct view name)
{
    for (size_t i = 0; i < name.size; i++)
        if (!is_token_character(name.data[i]))
            return false;
    return name.size > 0;
}

static bool has_control_character(struct view value)
{
    for (size_t i = 0; i < value.size; i++)
        if ((value.data[i] < ' ' && value.data[i] != '\t') || value.data[i] == ASCII_DELETE)
            return true;
    return false;
}

/* `name` is not empty. The first letter rules most headers out, for much less than a comparison. */
static bool find_header(struct view name, enum http_header *out)
{
    const int initial = toupper(name.data[0]);

    for (unsigned header = 0; header < HEADERS; header++) {
        if (http_header_names[header][0] != initial)
            continue;
        if (text_equals_in_any_case(name, http_header_names[header])) {
            *out = (enum http_header)header;
            return true;
        }
    }
    return false;
}

static struct http_head_error note_repetition(struct http_head *head, enum http_rules rules, enum http_header header,
                                              struct view value)
{
    const bool decides_framing =
        header == HEADER_HOST || header == HEADER_CONTENT_LENGTH || header == HEADER_TRANSFER_ENCODING;
    const bool is_tolerated = rules == HTTP_TOLERANT && view_equal(value, head->headers[header]);

    if (decides_framing && !is_tolerated)
        return bad_request("Host, Content-Length and Transfer-Encoding must not be repeated");
    if (header == HEADER_IF_MATCH || header == HEADER_IF_NONE_MATCH)
        head->repeated = http_header_names[header];
    return no_fault;
}

static struct http_head_error keep_header(struct http_head *head, enum http_rules rules, enum http_header header,
                                          struct view value)
{
    struct view scheme = value;

    if (header == HEADER_WWW_AUTHENTICATE && !text_skip(&scheme, "Raftd "))
        return no_fault;
    if (header == HEADER_CONNECTION && http_list_has(value, "close"))
        head->says_close = true;
    if (header == HEADER_CONNECTION && http_list_has(value, "keep-alive"))
        head->says_keep_alive = true;
    if (head->headers[header].data != NULL)
        return note_repetition(head, rules, header, value);
    head->headers[header] = value;
    return no_fault;
}

/* A folded line begins with a blank, so it has no valid name. */
static struct http_head_error parse_header_line(struct http_head *head, enum http_rules rules, struct view line)
{
    struct view value = line;
    const struct view name = text_cut(&value, ':');
    const bool has_colon = name.size < line.size;
    enum http_header header;

    if (!has_colon || !is_token(name))
        return bad_request("a header line must begin with a name that is followed directly by a colon");
    if (has_control_character(value))
        return bad_request("a header has a control character, or its line does not end with CR LF");
    if (!find_header(name, &header))
        return no_fault;
    return keep_header(head, rules, header, text_trim(value, " \t"));
}

/* ---- the whole head ---- */

/* How long the body is. */
static struct http_head_error parse_framing(struct http_head *head, enum http_rules rules)
{
    const struct view length = head->headers[HEADER_CONTENT_LENGTH];
    const struct view coding = head->headers[HEADER_TRANSFER_ENCODING];

    if (coding.data != NULL && length.data != NULL && rules == HTTP_STRICT)
        return bad_request("Content-Length and Transfer-Encoding are mutually exclusive");
    if (coding.data != NULL && !text_equals_in_any_case(coding, "chunked"))
        return bad_request("the only transfer coding is chunked, in HTTP/1.1");
    if (length.data != NULL && text_digits(length, HTTP_CONTENT_LENGTH_MAX, &head->content_length) != 0)
        return bad_request("Content-Length is not a number");
    head->is_chunked = coding.data != NULL;
    return no_fault;
}

/* Takes a line from the front of *rest, without its end. */
static struct http_head_error take_line(struct view *rest, enum http_rules rules, struct view *out)
{
    struct view line = text_cut(rest, '\n');

    if (line.size > 0 && line.data[line.size - 1] == '\r')
        line.size--;
    else if (rules == HTTP_STRICT)
        return bad_request("each header line must end with CR LF");
    *out = line;
    return no_fault;
}

struct http_head_error http_head_parse(struct view text, enum http_rules rules, struct http_head *out)
{
    struct http_head_error fault;

    *out = (struct http_head){};
    fault = take_line(&text, rules, &out->first_line);
    for (unsigned count = 1; fault.text == NULL; count++) {
        struct view line = {NULL, 0};

        fault = take_line(&text, rules, &line);
        if (fault.text != NULL)
            break;
        if (line.size == 0)
            return parse_framing(out, rules);
        if (count > HTTP_HEADER_LINES_MAX && rules == HTTP_STRICT)
            return (struct http_head_error){431, "more than 64 header lines"};
        fault = parse_header_line(out, rules, line);
    }
    return fault;
}

/* ---- the first line ---- */

struct http_request_line http_request_line_split(struct view line)
{
    struct http_request_line parts;

    parts.method = text_cut(&line, ' ');
    parts.target = text_cut(&line, ' ');
    parts.version = line;
    return parts;
}

bool http_target_is_safe(struct view target)
{
    for (size_t i = 0; i < target.size; i++)
        if (!is_visible(target.data[i]))
            return false;
    return true;
}

bool http_status_has_body(int status)
{
    return status != 204 && status != 304;
}
