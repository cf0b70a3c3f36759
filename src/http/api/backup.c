/* /backup: the whole store as one file.
 *
 * - GET is answered by every member, and the backup contains all writes that were acknowledged
 *   before the request. With ?stale it is what this member has applied. It is a dump
 *   (raftd-protocol(7)), or with `Accept: application/x-ndjson` lines of JSON (pairs.h).
 * - A dump has a Content-Length; lines are chunked. Both end with a checksum. If a backup cannot be
 *   completed, the connection ends before that.
 * - Raftd-Index is the index of the last entry in the backup, Raftd-Cluster the cluster's id.
 *   Content-Disposition has the file name, raftd-CLUSTER-INDEX.dump or .ndjson. HEAD makes the
 *   backup, too, to get its length.
 * - A member makes at most two backups at a time; others are 429.
 * - PUT replaces all keys and values by those of a backup in either form. If-Match must have the
 *   cluster's id (428, 412). Only the leader accepts it (307). The whole body is checked before
 *   anything is changed; 400 names the position of an error. 200 with {"keys":N,"index":N} when it
 *   is done. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#include "base/checksum.h"
#include "http/front/http_parse.h"
#include "http/front/routes.h"
#include "wire/pairs.h"

#define STREAM_PIECE 65536 /* bytes sent at a time */

static void stream_dump(struct exchange *x, struct service_backup *b)
{
    struct bytes *out = &x->worker->text;

    bytes_reset(out);
    while (x->method != METHOD_HEAD && service_backup_read(b, STREAM_PIECE, out))
        if (!exchange_stream_write(x, out))
            return;
    exchange_stream_end(x, !service_backup_failed(b));
}

/* Sends the buffer if it has at least `least` bytes, and adds it to the checksum. False: the
 * connection has ended. */
static bool send_lines(struct exchange *x, struct checksum_stream *sum, struct bytes *out, size_t least)
{
    if (out->size < least)
        return true;
    checksum_stream_add(sum, out->data, out->size);
    return exchange_stream_write(x, out);
}

static void stream_pairs(struct exchange *x, struct service_backup *b)
{
    const struct service_backup_info *info = service_backup_info(b);
    struct checksum_stream *sum = checksum_stream_new(0);
    struct bytes *out = &x->worker->text;
    struct record pair;
    uint64_t count = 0;
    bool connected = true;

    bytes_reset(out);
    pairs_append_header(out, info->cluster, info->index, info->term);
    while (connected && x->method != METHOD_HEAD && service_backup_next(b, &pair)) {
        pairs_append_backup(out, &pair);
        count++;
        connected = send_lines(x, sum, out, STREAM_PIECE);
    }
    connected = connected && send_lines(x, sum, out, 0);
    if (connected && !service_backup_failed(b)) {
        pairs_append_trailer(out, count, checksum_stream_value(sum));
        connected = exchange_stream_write(x, out);
    }
    exchange_stream_end(x, connected && !service_backup_failed(b));
    checksum_stream_free(sum);
}

static void send_backup(struct exchange *x, struct service_backup *b)
{
    const struct service_backup_info *info = service_backup_info(b);
    bool pairs = parse_prefers(x->headers[HEADER_ACCEPT], "application/x-ndjson", "application/octet-stream");
    struct bytes *extra = &x->worker->extra;
    struct stream head = {
        .type = pairs ? "application/x-ndjson" : "application/octet-stream", .has_length = !pairs, .size = info->size};

    bytes_reset(extra);
    bytes_printf(extra,
                 "Raftd-Cluster: %" PRIu64 "\r\nContent-Disposition: attachment; filename=\"raftd-%" PRIu64 "-%" PRIu64
                 ".%s\"\r\n",
                 info->cluster, info->cluster, info->index, pairs ? "ndjson" : "dump");
    head.extra = bytes_view(extra);
    exchange_stream_begin(x, &head, &x->worker->result->stamp);
    if (pairs)
        stream_pairs(x, b);
    else
        stream_dump(x, b);
}

static void get(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    enum service_consistency consistency = SERVICE_LINEARIZABLE;
    struct service_backup *b = NULL;

    if (!exchange_consistency(x, &consistency))
        return;
    service_backup_open(x->http->node, consistency, SERVICE_DEADLINE_MS, &b, result);
    if (!exchange_succeeded(x, REQUEST_READ))
        return;
    send_backup(x, b);
    service_backup_close(b);
}

/* ---- PUT ---- */

struct upload {
    struct exchange *x;
    struct service_upload *to;
    bool begun;                 /* the first bytes have come */
    struct pairs_reader *lines; /* NULL: the body is a dump */
};

/* PUT /backup must name the cluster whose data it replaces. False, and answered, if it names none
 * or another one. */
static bool check_cluster(struct exchange *x)
{
    const char *match = x->headers[HEADER_IF_MATCH];
    enum command_condition condition;
    struct service_status status;
    uint64_t cluster = 0;

    if (match == NULL)
        return exchange_error(
            x, 428, "precondition_required",
            "PUT /backup replaces all data of a cluster: name the cluster, with If-Match: \"ID\" (GET "
            "/cluster has the id)");
    if (parse_write_condition(match, NULL, &condition, &cluster) != 0 || condition != COMMAND_IF_INDEX)
        return exchange_error(x, 400, "bad_request", "bad request: If-Match takes the id of the cluster, in quotes");
    service_status(x->http->node, &status);
    if (status.cluster == cluster)
        return true;
    return exchange_error(x, 412, "condition_failed",
                          "this is cluster %" PRIu64 ", not %" PRIu64 ": nothing was changed", status.cluster, cluster);
}

static bool refuse_lines(struct upload *u, const char *fault)
{
    struct service_result *result = u->x->worker->result;

    result->code = SERVICE_INVALID;
    snprintf(result->text, sizeof result->text, "the backup is no good: %s; nothing was changed", fault);
    return false;
}

static bool take_lines(struct upload *u)
{
    struct pairs_item item;
    enum pairs_step step;

    do {
        if (pairs_reader_next(u->lines, &step, &item) != 0)
            return refuse_lines(u, pairs_reader_fault(u->lines));
        if (step == PAIRS_PAIR && !service_upload_pair(u->to, &item.pair, u->x->worker->result))
            return false;
    } while (step != PAIRS_WANTS_MORE);
    return true;
}

static bool take_piece(void *context, struct view piece)
{
    struct upload *u = context;

    if (!u->begun && piece.size == 0)
        return refuse_lines(u, "the body is empty");
    if (!u->begun && pairs_expected(piece))
        u->lines = pairs_reader_new();
    u->begun = true;
    if (u->lines == NULL)
        return piece.size == 0 || service_upload_bytes(u->to, piece, u->x->worker->result);
    if (piece.size > 0)
        pairs_reader_feed(u->lines, piece);
    else
        pairs_reader_end(u->lines);
    return take_lines(u);
}

static void put(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct upload u = {.x = x};
    uint64_t keys = 0;

    if (!check_cluster(x))
        return;
    service_upload_open(x->http->node, &u.to, result);
    if (!exchange_succeeded(x, REQUEST_WRITE))
        return;
    if (exchange_body_pieces(x, service_upload_limit(x->http->node), "-max-db-size", take_piece, &u))
        service_upload_restore(u.to, SERVICE_DEADLINE_MS, &keys, result);
    if (x->status == 0 && exchange_succeeded(x, REQUEST_WRITE))
        exchange_send_json(x, 200,
                           json_pack("{s:I, s:I}", "keys", (json_int_t)keys, "index", (json_int_t)result->stamp.index),
                           &result->stamp);
    pairs_reader_free(u.lines);
    service_upload_close(u.to);
}

void backup_handle(struct exchange *x)
{
    if (x->method == METHOD_PUT)
        put(x);
    else
        get(x);
}
