#include "front/http_response.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/text.h"
#include "front/client.h"
#include "front/limits.h"
#include "front/workers.h"
#include "net/http_head.h"

#define DIGITS_SIZE       21 /* of a uint64_t, with the NUL */
#define STATUS_LINE_START "HTTP/1.1 "

static const char *const reasons[] = {
    [200] = "OK",
    [201] = "Created",
    [204] = "No Content",
    [304] = "Not Modified",
    [307] = "Temporary Redirect",
    [400] = "Bad Request",
    [401] = "Unauthorized",
    [403] = "Forbidden",
    [404] = "Not Found",
    [405] = "Method Not Allowed",
    [408] = "Request Timeout",
    [409] = "Conflict",
    [410] = "Gone",
    [412] = "Precondition Failed",
    [413] = "Content Too Large",
    [414] = "URI Too Long",
    [417] = "Expectation Failed",
    [421] = "Misdirected Request",
    [428] = "Precondition Required",
    [429] = "Too Many Requests",
    [431] = "Request Header Fields Too Large",
    [500] = "Internal Server Error",
    [501] = "Not Implemented",
    [503] = "Service Unavailable",
    [504] = "Gateway Timeout",
    [505] = "HTTP Version Not Supported",
    [507] = "Insufficient Storage",
};

const char *http_status_reason(int status)
{
    /* A leader of a newer release may send an unknown status (http_response_pass_on). */
    if ((size_t)status >= countof(reasons))
        return "";
    if (reasons[status] == NULL)
        return "";
    return reasons[status];
}

int http_response_status(const struct http_request *r)
{
    return atomic_load(&r->shared.status);
}

/* ---- header lines: every response has several, so they are made without printf ---- */

/* Returns the first digit, which is somewhere in `digits`. */
static const char *format_number(char digits[DIGITS_SIZE], uint64_t number)
{
    size_t first = DIGITS_SIZE - 1;

    digits[first] = '\0';
    do {
        first--;
        digits[first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return &digits[first];
}

static void append_line(struct bytes *out, const char *name, const char *value)
{
    const size_t name_size = strlen(name), value_size = strlen(value);
    const size_t size = name_size + strlen(": ") + value_size + strlen("\r\n");
    uint8_t *end = bytes_reserve(out, size);

    end = mempcpy(end, name, name_size);
    end = mempcpy(end, ": ", strlen(": "));
    end = mempcpy(end, value, value_size);
    (void)mempcpy(end, "\r\n", strlen("\r\n"));
    out->size += size;
}

void http_response_header(struct http_request *r, const char *name, const char *value)
{
    append_line(&r->response.headers, name, value);
}

void http_response_number(struct http_request *r, const char *name, uint64_t value)
{
    char digits[DIGITS_SIZE];

    append_line(&r->response.headers, name, format_number(digits, value));
}

void http_response_etag(struct http_request *r, uint64_t tag)
{
    char digits[DIGITS_SIZE];

    bytes_append_text(&r->response.headers, "ETag: \"");
    bytes_append_text(&r->response.headers, format_number(digits, tag));
    bytes_append_text(&r->response.headers, "\"\r\n");
}

void http_response_line(struct http_request *r, const char *line)
{
    bytes_append_text(&r->response.headers, line);
    bytes_append_text(&r->response.headers, "\r\n");
}

/* ---- the head ---- */

/* It is formatted once a second. raftd sets no locale, so the names are English. */
static const char *date_of(struct http_thread *thread)
{
    time_t now = time(NULL);
    struct tm parts;

    if (thread->date_s != now) {
        strftime(thread->date, sizeof thread->date, "%a, %d %b %Y %T GMT", gmtime_r(&now, &parts));
        thread->date_s = now;
    }
    return thread->date;
}

static void append_status(struct bytes *out, int status)
{
    char digits[DIGITS_SIZE];

    bytes_append_text(out, format_number(digits, (uint64_t)status));
    bytes_append_char(out, ' ');
    bytes_append_text(out, http_status_reason(status));
    bytes_append_text(out, "\r\n");
}

/* Leaves the head in r->thread->out. */
static void make_head(struct http_request *r, int status, enum response_framing framing)
{
    struct bytes *out = &r->thread->out;

    CHECK(http_response_status(r) == 0);
    atomic_store(&r->shared.status, status);
    r->response.framing = framing;
    if (!r->body.is_whole || framing == FRAMING_UNTIL_CLOSE)
        r->response.closes = true;
    bytes_reset(out);
    if (!r->response.is_probed)
        bytes_append_text(out, STATUS_LINE_START);
    append_status(out, status);
    append_line(out, "Date", date_of(r->thread));
    if (r->response.closes)
        append_line(out, "Connection", "close");
    else if (r->head.is_http_1_0)
        append_line(out, "Connection", "keep-alive");
    bytes_append(out, r->response.headers.data, r->response.headers.size);
    bytes_append_text(out, "\r\n");
}

/* ---- sending ---- */

static bool write_all(struct http_request *r, struct view data)
{
    r->response.bytes += data.size;
    if (http_request_is_in_worker(r))
        return worker_write(r, data);
    client_write(r->client, data);
    return true;
}

void http_response_send(struct http_request *r, int status, struct view body)
{
    struct bytes *out = &r->thread->out;

    if (http_status_has_body(status))
        http_response_number(r, "Content-Length", body.size);
    make_head(r, status, FRAMING_LENGTH);
    if (r->head.method == METHOD_HEAD) {
        (void)write_all(r, bytes_view(out));
    } else if (body.size <= RESPONSE_SMALL_BYTES) {
        bytes_append(out, body.data, body.size);
        (void)write_all(r, bytes_view(out));
    } else if (write_all(r, bytes_view(out))) {
        (void)write_all(r, body);
    }
}

static bool is_whole(const struct http_request *r, const struct injected_response *response)
{
    const struct view body = response->body;
    const size_t end = strlen(HTTP_LAST_CHUNK);

    if (r->head.method == METHOD_HEAD)
        return true;
    if (!response->head.is_chunked)
        return response->head.content_length == body.size;
    if (body.size < end)
        return false;
    return memcmp(body.data + body.size - end, HTTP_LAST_CHUNK, end) == 0;
}

bool http_response_parse_injected(const struct http_request *r, struct view encoded, struct injected_response *out)
{
    size_t searched = 0;
    const size_t head_size = http_head_size(encoded, &searched);
    struct injected_response response = {.header_lines = view_of(encoded.data, head_size)};
    uint64_t status = 0;

    if (head_size == 0)
        return false;
    if (http_head_parse(response.header_lines, HTTP_TOLERANT, &response.head).text != NULL)
        return false;
    const struct view status_line = text_cut(&response.header_lines, '\n');
    if (text_digits(http_request_line_split(status_line).target, 599, &status) != 0)
        return false;
    if (status < 200)
        return false;
    response.status = (int)status;
    if (response.head.headers[HEADER_INDEX].size > 0)
        (void)text_digits(response.head.headers[HEADER_INDEX], INT64_MAX, &response.index);
    response.body = view_of(encoded.data + head_size, encoded.size - head_size);
    response.is_whole = is_whole(r, &response);
    *out = response;
    return true;
}

/* make_head writes these headers itself. */
static bool is_own_header(struct view line)
{
    if (text_skip(&line, "Date:"))
        return true;
    return text_skip(&line, "Connection:");
}

void http_response_pass_on(struct http_request *r, const struct injected_response *response)
{
    struct view lines = response->header_lines;

    for (;;) {
        const struct view line = text_word(&lines, "\r\n");

        if (line.size == 0)
            break;
        if (!is_own_header(line))
            bytes_printf(&r->response.headers, "%.*s\r\n", (int)line.size, (const char *)line.data);
    }
    make_head(r, response->status, response->is_whole ? FRAMING_LENGTH : FRAMING_UNTIL_CLOSE);
    bytes_append(&r->thread->out, response->body.data, response->body.size);
    r->response.is_passed_on = true;
    (void)write_all(r, bytes_view(&r->thread->out));
}

void http_response_begin(struct http_request *r, int status)
{
    if (r->head.is_http_1_0) {
        make_head(r, status, FRAMING_UNTIL_CLOSE);
    } else {
        http_response_header(r, "Transfer-Encoding", "chunked");
        make_head(r, status, FRAMING_CHUNKS);
    }
    (void)write_all(r, bytes_view(&r->thread->out));
}

void http_response_begin_sized(struct http_request *r, int status, uint64_t size)
{
    http_response_number(r, "Content-Length", size);
    make_head(r, status, FRAMING_LENGTH);
    (void)write_all(r, bytes_view(&r->thread->out));
}

struct view http_chunk(struct bytes *buffer, struct view piece)
{
    CHECK(piece.size > 0); /* an empty chunk would end the body */
    bytes_reset(buffer);
    bytes_printf(buffer, "%zx\r\n", piece.size);
    bytes_append(buffer, piece.data, piece.size);
    bytes_append_text(buffer, "\r\n");
    return bytes_view(buffer);
}

bool http_response_write(struct http_request *r, struct view piece)
{
    CHECK(http_response_status(r) != 0);
    if (piece.size == 0 || r->head.method == METHOD_HEAD)
        return true;
    if (r->response.framing == FRAMING_CHUNKS)
        piece = http_chunk(&r->thread->out, piece);
    return write_all(r, piece);
}

void http_response_write_part(struct http_request *r, struct view part, uint64_t size)
{
    const bool has_chunks = r->response.framing == FRAMING_CHUNKS;
    struct bytes *out = &r->thread->out;

    CHECK(http_response_status(r) != 0);
    bytes_reset(out);
    if (r->response.chunk_left == 0) {
        r->response.chunk_left = size;
        if (has_chunks)
            bytes_printf(out, "%" PRIx64 "\r\n", size);
    }
    CHECK(part.size <= r->response.chunk_left);
    r->response.chunk_left -= part.size;
    bytes_append(out, part.data, part.size);
    if (has_chunks && r->response.chunk_left == 0)
        bytes_append_text(out, "\r\n");
    (void)write_all(r, bytes_view(out));
}

void http_response_end(struct http_request *r)
{
    if (r->response.framing == FRAMING_CHUNKS && r->head.method != METHOD_HEAD)
        (void)write_all(r, view_of_text(HTTP_LAST_CHUNK));
}

void http_response_break_off(struct http_request *r)
{
    r->response.closes = true;
}

void http_response_probe(struct http_request *r)
{
    CHECK(r->deferral != NULL);
    CHECK(http_response_status(r) == 0);
    if (r->response.is_probed || !http_request_is_half_closed(r))
        return;
    r->response.is_probed = true;
    client_write(r->client, view_of_text(STATUS_LINE_START));
    http_request_wake(r);
}

bool http_response_flush(struct http_request *r)
{
    CHECK(!http_request_is_in_worker(r));
    return client_flush(r->client);
}

bool http_response_memory_is_short(const struct http_request *r)
{
    CHECK(!http_request_is_in_worker(r));
    return r->client->loop->clients->buffered_bytes > RESPONSE_BUFFERED_MAX_BYTES;
}
