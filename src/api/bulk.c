/* POST /db/ with Content-Type: application/x-ndjson: writes many keys, given as lines like those of
 * a listing (pairs.h).
 *
 * - The lines are written in order and in batches. Each batch is atomic, the request is not. Every
 *   answer but a redirection has Raftd-Written: the number of lines, from the first, that are
 *   written. An error names the next line, from which the client can continue.
 * - "etag" and unknown fields are ignored. If a key is repeated, its last value counts. Empty lines
 *   count as lines.
 * - 413 refers to a single value. The body may have any length: it is not kept.
 * - Content-Type is required: a body without it was probably meant for a key that is missing in the
 *   path. */
#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#include "front/routes.h"
#include "wire/pairs.h"

#define COMMAND "curl -L -H 'Content-Type: application/x-ndjson' --data-binary @FILE .../db/"

/* The lines before an invalid one are written nevertheless. */
static void write_lines(struct exchange *x, struct service_bulk *to)
{
    struct service_result *result = x->worker->result;
    struct body_stream body = {.x = x, .limit = UINT64_MAX};
    struct reader *in = exchange_body_reader(&body);
    struct record pair;
    bool allowed = true;

    x->bulk = true;
    while (pairs_read_bulk(in, (size_t)x->http->max_value_size, &pair) &&
           (allowed = users_may(&x->user, RIGHT_WRITE, pair.key)) && service_bulk_set(to, &pair, in->line))
        ;
    service_bulk_close(to, &x->written, result);
    if (in->err == ERR_CLOSED) {
        exchange_refuse_body(x);
    } else if (result->code != SERVICE_OK) {
        exchange_refuse(x, REQUEST_WRITE);
    } else if (!allowed) {
        exchange_forbid(x, RIGHT_WRITE, pair.key);
    } else if (in->err == ERR_TOO_LONG) {
        exchange_error(x, 413, "too_large",
                       "line %" PRIu64 ": the value is longer than %" PRIu64
                       " bytes, the limit set by -max-value-size; the lines before it were written",
                       in->line, x->http->max_value_size);
    } else if (in->err != 0) {
        exchange_invalid(x, "%s%s", in->fault.text, x->written > 0 ? "; the lines before it were written" : "");
    } else {
        exchange_send_json(
            x, 200, json_pack("{s:I, s:I}", "written", (json_int_t)in->count, "index", (json_int_t)result->stamp.index),
            &result->stamp);
    }
    reader_free(in);
}

static bool is_type(const char *content_type)
{
    static const char *const types[] = {"application/x-ndjson", "application/ndjson", "application/jsonl",
                                        "application/x-jsonlines", "application/jsonlines"};
    bool is = false;

    for (size_t i = 0; i < sizeof types / sizeof types[0] && content_type != NULL; i++)
        is = is || parse_has_token(content_type, types[i]);
    return is;
}

static bool ends_with(struct view name, const char *ending)
{
    size_t size = strlen(ending);

    return name.size > size && memcmp(name.data + name.size - size, ending, size) == 0;
}

const char *bulk_hint(struct view path)
{
    if (!ends_with(path, ".jsonl") && !ends_with(path, ".ndjson"))
        return "";
    return ". curl -T FILE .../db/ writes a file as one key, with its name. This writes a key for each line: " COMMAND;
}

void bulk_handle(struct exchange *x)
{
    struct service_bulk *to = NULL;

    if (x->method != METHOD_POST || !is_type(x->headers[HEADER_CONTENT_TYPE])) {
        exchange_invalid(x, "there is no key after /db/. Lines of JSON with a key each are written by " COMMAND);
        return;
    }
    service_bulk_open(x->http->node, SERVICE_DEADLINE_MS, &to, x->worker->result);
    if (exchange_succeeded(x, REQUEST_WRITE))
        write_lines(x, to);
}
