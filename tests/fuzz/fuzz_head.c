/* The head of a request (net/http_head.c, front/http1_head.c) and bodies in chunks (base/chunks.c).
 * This file has a slow, simple model of a head: where raftd accepts one, the model must find the
 * same method and the same length of the body, or a proxy could, too, be of another opinion. Chunks
 * must decode to the same body, however they arrive.
 *
 * The input is a request. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/chunks.h"
#include "front/http1.h"
#include "fuzz.h"

/* ---- heads ---- */

/* The value of the only field with this name; size 0: there is none. */
static struct view only_field(struct view head, const char *name)
{
    size_t length = strlen(name);
    struct view found = {NULL, 0};

    for (size_t at = 0; at + length < head.size; at++) {
        const char *p = (const char *)head.data + at, *end;

        if (p[0] != '\n' || strncasecmp(p + 1, name, length) != 0 || p[1 + length] != ':')
            continue;
        CHECK(found.data == NULL); /* raftd accepts one */
        p += 2 + length;
        end = memchr(p, '\r', head.size - (size_t)(p - (const char *)head.data));
        CHECK(end != NULL);
        while (p < end && (*p == ' ' || *p == '\t'))
            p++;
        while (end > p && (end[-1] == ' ' || end[-1] == '\t'))
            end--;
        found = view_of(p, (size_t)(end - p));
    }
    return found;
}

static void check_head(struct view head, const struct request_head *x)
{
    struct view length = only_field(head, "Content-Length"), coding = only_field(head, "Transfer-Encoding");
    uint64_t expected = 0;

    CHECK(memmem(head.data, head.size, "\r\n\r\n", 4) == head.data + head.size - 4);
    for (size_t i = 0; i < head.size; i++)
        CHECK(head.data[i] != '\n' || (i > 0 && head.data[i - 1] == '\r'));
    for (size_t i = 0; i < length.size; i++) {
        CHECK(length.data[i] >= '0' && length.data[i] <= '9');
        expected = 10 * expected + length.data[i] - '0';
    }
    CHECK(x->fields.content_length == expected);
    CHECK(x->fields.is_chunked == (coding.data != NULL));
    CHECK(!x->fields.is_chunked ||
          (length.data == NULL && coding.size == 7 && strncasecmp((const char *)coding.data, "chunked", 7) == 0));
    CHECK(x->path.size > 0 && (x->path.data[0] == '/' || x->path.data[0] == '*'));
    CHECK(x->method == METHOD_OTHER || (x->method == METHOD_GET) == (memcmp(head.data, "GET ", 4) == 0));
    CHECK(x->is_http_1_0 || only_field(head, "Host").data != NULL);
}

static void parse_head(struct view text)
{
    struct request_head head = {.text.limit = HTTP_HEAD_MAX_BYTES};

    bytes_append(&head.text, text.data, text.size);
    http1_parse_head(&head, (struct http1_origin){.tls = false, .port = 4001});
    if (head.error.text == NULL)
        check_head(text, &head);
    bytes_clear(&head.text);
}

/* Parses the head at the front. The size of it, or 0. */
static size_t try_head(struct view request)
{
    size_t searched = 0, size = http_head_size(request, &searched), again = 0;

    CHECK(searched <= request.size);
    searched = 0;
    for (size_t part = 0; part <= request.size && again == 0; part++) /* byte by byte */
        again = http_head_size(view_of(request.data, part), &searched);
    CHECK(again == size);
    if (size > 0)
        parse_head(view_of(request.data, size));
    return size;
}

/* ---- chunks ---- */

/* Decodes in pieces of `step` bytes, and returns the state at the end. */
static int decode(struct view input, size_t step, struct bytes *out, size_t *total)
{
    struct chunks c = {};
    uint8_t *piece = xmalloc(step);

    bytes_init(out, input.size + 1);
    *total = 0;
    while (*total < input.size && c.state != CHUNKS_DONE && c.state != CHUNKS_MALFORMED) {
        size_t size = input.size - *total < step ? input.size - *total : step, used = 0, body;

        memcpy(piece, input.data + *total, size);
        body = chunks_decode(&c, piece, size, &used);
        CHECK(body <= used && used <= size);
        bytes_append(out, piece, body);
        *total += used;
    }
    free(piece);
    return (int)c.state;
}

static void try_chunks(struct view body)
{
    struct bytes whole, parts;
    size_t whole_used, parts_used;
    int state = decode(body, body.size + 1, &whole, &whole_used);

    CHECK(decode(body, 3, &parts, &parts_used) == state);
    CHECK(whole_used == parts_used);
    CHECK(view_equal(bytes_view(&whole), bytes_view(&parts)));
    bytes_clear(&whole);
    bytes_clear(&parts);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct view request = view_of(data, size);
    size_t head = size > 0 && size < 4096 ? try_head(request) : 0;

    if (head < size)
        try_chunks(view_of(data + head, size - head));
    return 0;
}
