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
#include "front/routes.h"
#include "wire/pairs.h"

/* These two return false if the connection has ended. */
static bool stream_dump(struct exchange *x, struct service_backup *b, struct bytes *out)
{
    while (service_backup_read(b, STREAM_PIECE, out))
        if (!exchange_stream_write(x, out))
            return false;
    return true;
}

static bool stream_pairs(struct exchange *x, struct service_backup *b, struct bytes *out)
{
    const struct service_backup_info *info = service_backup_info(b);
    struct checksum_stream *sum = checksum_stream_new(0);
    struct record pair;
    uint64_t count = 0;
    bool connected = true, more = true;

    pairs_append_header(out, info->cluster, info->index, info->term);
    while (connected && more) {
        for (; out->size < STREAM_PIECE && (more = service_backup_next(b, &pair)); count++)
            pairs_append_backup(out, &pair);
        checksum_stream_add(sum, out->data, out->size);
        if (!more && !service_backup_failed(b))
            pairs_append_trailer(out, count, checksum_stream_value(sum));
        connected = exchange_stream_write(x, out);
    }
    checksum_stream_free(sum);
    return connected;
}

static void send_backup(struct exchange *x, struct service_backup *b)
{
    const struct service_backup_info *info = service_backup_info(b);
    bool pairs = parse_prefers(x->headers[HEADER_ACCEPT], "application/x-ndjson", "application/octet-stream");
    struct bytes *extra = &x->worker->extra, *out = &x->worker->text;
    bool connected = true;
    struct stream head = {
        .type = pairs ? "application/x-ndjson" : "application/octet-stream", .has_length = !pairs, .size = info->size};

    bytes_reset(extra);
    bytes_printf(extra,
                 "Raftd-Cluster: %" PRIu64 "\r\nContent-Disposition: attachment; filename=\"raftd-%" PRIu64 "-%" PRIu64
                 ".%s\"\r\n",
                 info->cluster, info->cluster, info->index, pairs ? "ndjson" : "dump");
    head.extra = bytes_view(extra);
    exchange_stream_begin(x, &head, &x->worker->result->stamp);
    bytes_reset(out);
    connected = x->method == METHOD_HEAD || (pairs ? stream_pairs(x, b, out) : stream_dump(x, b, out));
    exchange_stream_end(x, connected && !service_backup_failed(b));
}

static void get(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    enum service_consistency consistency = SERVICE_LINEARIZABLE;
    struct service_backup *b = NULL;

    if (!exchange_may(x, RIGHT_READ, NO_KEY) || !exchange_consistency(x, &consistency))
        return;
    service_backup_open(x->http->node, consistency, SERVICE_DEADLINE_MS, &b, result);
    if (!exchange_succeeded(x, REQUEST_READ))
        return;
    send_backup(x, b);
    service_backup_close(b);
}

/* ---- PUT ---- */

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
    if (parse_write_condition(match, NULL, &condition, &cluster) != 0 || condition != COMMAND_IF_REVISION)
        return exchange_invalid(x, "If-Match takes the id of the cluster, in quotes");
    service_status(x->http->node, &status);
    if (status.cluster == cluster)
        return true;
    return exchange_error(x, 412, "condition_failed",
                          "this is cluster %" PRIu64 ", not %" PRIu64 ": nothing was changed", status.cluster, cluster);
}

static void put(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct body_stream body = {x, service_upload_limit(x->http->node), "-max-db-size"};
    struct reader *in = exchange_body_reader(&body);

    service_upload(x->http->node, in, result);
    if (in->err != 0)
        snprintf(result->text, sizeof result->text, "the backup is no good: %s; nothing was changed", in->fault.text);
    if (in->err == ERR_CLOSED)
        exchange_refuse_body(x);
    else if (exchange_succeeded(x, REQUEST_WRITE))
        exchange_send_json(
            x, 200, json_pack("{s:I, s:I}", "keys", (json_int_t)in->count, "index", (json_int_t)result->stamp.index),
            &result->stamp);
    reader_free(in);
}

void backup_handle(struct exchange *x)
{
    if (x->method != METHOD_PUT)
        get(x);
    else if (check_cluster(x))
        put(x);
}
