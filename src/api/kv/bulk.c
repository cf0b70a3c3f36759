/* POST /db/ with Content-Type: application/x-ndjson: writes many keys, given as lines like those of
 * a listing (jsonl.h).
 *
 * - The lines are written in order and in batches. Each batch is atomic, the request is not. Every
 *   response but a redirection has Raftd-Written: the number of lines, from the first, that are
 *   written. An error names the next line, from which the client can continue.
 * - "etag" and unknown fields are ignored. If a key is repeated, its last value counts. Empty lines
 *   count as lines.
 * - 413 refers to a single value. The body may have any length: it is not kept.
 * - Content-Type is required: a body without it was probably meant for a key that is missing in the
 *   path.
 * - With dry-run (dry_run.h) the response counts the lines that would be written. */
#include "api/kv/bulk.h"

#include <jansson.h>
#include <stdcountof.h>
#include <string.h>

#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/kv/dry_run.h"
#include "front/http_response.h"
#include "net/http_list.h"
#include "server/service/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/reader.h"

#define COMMAND "curl -L -H 'Content-Type: application/x-ndjson' --data-binary @FILE .../db/"

/* Hands the lines to the service, up to the first that is invalid or cannot be written. False: that
 * is *pair, which the user may not write. */
static bool submit_lines(struct exchange *x, struct reader *in, struct service_bulk *bulk, struct record *pair)
{
    while (jsonl_read_bulk(in, (size_t)x->api->options.max_value_size, pair)) {
        if (!users_may_key(x->api->users, &x->user, PERMISSION_WRITE, pair->key))
            return false;
        if (!service_bulk_set(bulk, pair, in->line))
            break;
    }
    return true;
}

static void respond(struct exchange *x, uint64_t count, const struct dry_run_query *dry_run)
{
    const struct service_stamp *stamp = &x->scratch->result.stamp;
    json_t *growth = dry_run->is_requested ? dry_run_describe(x, dry_run) : NULL;

    response_send_json(x->request, 200,
                       json_pack("{s:I, s:I, s:o*}", "written", (json_int_t)count, "index", (json_int_t)stamp->index,
                                 "growth", growth),
                       stamp);
}

/* The lines before an invalid one are written nevertheless. */
static void write_lines(struct exchange *x, struct service_bulk *bulk, const struct dry_run_query *dry_run)
{
    struct service_result *result = &x->scratch->result;
    struct body_stream body = {.x = x, .limit.bytes = UINT64_MAX};
    struct reader *in = body_stream_reader(&body);
    struct record last_pair;
    const bool is_allowed = submit_lines(x, in, bulk, &last_pair);
    uint64_t written = 0;

    service_bulk_close(bulk, &written, result);
    const char *effect = dry_run->is_requested ? "" : "; the lines before it were written";
    http_response_number(x->request, "Raftd-Written", written);
    if (in->err == ERR_CLOSED)
        body_stream_refuse(&body);
    else if (result->code != SERVICE_OK)
        refuse_from_line(x, written + 1);
    else if (!is_allowed)
        access_forbid(x, PERMISSION_WRITE, last_pair.key);
    else if (in->err == ERR_TOO_LONG)
        refuse_value_of_line(x, in->line, effect);
    else if (in->err != 0)
        response_send_invalid(x->request, "%s%s", in->why.text, written > 0 ? effect : "");
    else
        respond(x, in->count, dry_run);
    reader_free(in);
}

static bool is_type_of_lines(struct view content_type)
{
    static const char *const types[] = {TYPE_NDJSON, "application/ndjson", "application/jsonl",
                                        "application/x-jsonlines", "application/jsonlines"};

    for (size_t i = 0; i < countof(types); i++)
        if (http_list_has(content_type, types[i]))
            return true;
    return false;
}

void api_bulk_write(struct exchange *x)
{
    struct service_bulk *bulk = NULL;
    struct dry_run_query dry_run;

    if (x->head->method != METHOD_POST || !is_type_of_lines(x->head->fields.headers[HEADER_CONTENT_TYPE])) {
        response_send_invalid(x->request,
                              "there is no key after /db/. To write JSON Lines with one key per line, use " COMMAND);
        return;
    }
    if (!dry_run_take(x, &dry_run))
        return;
    if (dry_run.is_requested)
        service_bulk_open_dry_run(x->api->node, &dry_run.growth, &bulk, &x->scratch->result);
    else
        service_bulk_open(x->api->node, exchange_origin(x), SERVICE_DEADLINE_MS, &bulk, &x->scratch->result);
    if (result_is_ok(x, OPERATION_WRITE))
        write_lines(x, bulk, &dry_run);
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
    return ". curl -T FILE .../db/ writes a file as one key, named after the file. To write one key per line, "
           "use: " COMMAND;
}
