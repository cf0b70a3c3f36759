/* /backup: the whole store as one file.
 *
 * - GET is answered by every member, and the backup contains all writes that were acknowledged
 *   before the request. With ?stale it is what this member has applied. It is a dump
 *   (raftd-protocol(7)), or with `Accept: application/x-ndjson` JSON Lines (jsonl.h).
 * - A dump has a Content-Length; lines are chunked. Both end with a checksum. If a backup cannot be
 *   completed, the connection ends before that.
 * - Raftd-Index is the index of the last entry in the backup, Raftd-Cluster the cluster's id.
 *   Content-Disposition has the file name, raftd-CLUSTER-INDEX.dump or .ndjson. HEAD makes the
 *   backup, too, to get its length.
 * - An administrator's dump has the users, roles, rate limits and the authentication setting; lines
 *   never have. If the cluster has any, Raftd-Users says "included" or "left-out".
 * - A member makes at most two backups at a time; others are 429.
 * - PUT replaces all keys and values by those of a backup in either form, and leaves the users
 *   alone. If-Match must have the cluster's id (428, 412). Only the leader accepts it (307).
 *   The whole body is checked before anything is changed; 400 names the position of an error. 200
 *   with {"keys":N,"index":N} when it is done. A backup that required stronger credentials than
 *   the cluster is 409, unless the query has ignore-backup-auth=1. With dry-run it only checks.
 *
 * /backups lists the scheduled backups, and /backups/NAME sends one in the same way.
 * POST /backups requests one, and /backups/requests/ID reports its progress. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/etag.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/past.h"
#include "base/checksum.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "front/http_response.h"
#include "server/service/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/reader.h"

/* ---- GET ---- */

/* These three return false if the client has gone. */
static bool send_piece(struct exchange *x, struct bytes *piece)
{
    const bool is_connected = http_response_write(x->request, bytes_view(piece));

    bytes_reset(piece);
    return is_connected;
}

static bool send_dump(struct exchange *x, struct service_backup *b, struct bytes *piece)
{
    while (service_backup_read(b, RESPONSE_PIECE_BYTES, piece))
        if (!send_piece(x, piece))
            return false;
    return true;
}

static bool send_pairs(struct exchange *x, struct service_backup *b, struct bytes *piece)
{
    const struct service_backup_info *info = service_backup_info(b);
    /* Older releases, and programs that were written for them, read only the old format. */
    const enum jsonl_format format = service_backup_has_long_key(b) ? JSONL_FORMAT : JSONL_FORMAT_OLD;
    struct checksum_stream *sum = checksum_stream_new(0);
    struct record pair;
    uint64_t count = 0;
    bool is_connected = true;

    jsonl_append_header(piece, format, info->cluster, info->index, info->term, info->auth);
    while (is_connected && service_backup_next(b, &pair)) {
        jsonl_append_backup(piece, format, &pair);
        count++;
        if (piece->size >= RESPONSE_PIECE_BYTES) {
            checksum_stream_add(sum, piece->data, piece->size);
            is_connected = send_piece(x, piece);
        }
    }
    checksum_stream_add(sum, piece->data, piece->size);
    if (!service_backup_failed(b))
        jsonl_append_trailer(piece, count, checksum_stream_value(sum));
    checksum_stream_free(sum);
    return is_connected && send_piece(x, piece);
}

static void add_headers(struct exchange *x, const struct service_backup_info *info, const char *type,
                        const char *extension)
{
    char disposition[100];

    snprintf(disposition, sizeof disposition, "attachment; filename=\"raftd-%" PRIu64 "-%" PRIu64 ".%s\"",
             info->cluster, info->index, extension);
    response_add_headers(x->request, type, &x->scratch->result.stamp);
    http_response_number(x->request, "Raftd-Cluster", info->cluster);
    http_response_header(x->request, "Content-Disposition", disposition);
}

static bool wants_lines(const struct exchange *x)
{
    return client_prefers(x->request, TYPE_NDJSON, TYPE_BYTES);
}

static enum backup_scope scope_of(const struct exchange *x)
{
    return !wants_lines(x) && users_may(x->api->users, &x->user, PERMISSION_ADMIN, NO_KEY) ? BACKUP_WITH_USERS
                                                                                           : BACKUP_OF_KEYS;
}

static void send_backup(struct exchange *x, struct service_backup *b, enum backup_scope scope)
{
    const struct service_backup_info *info = service_backup_info(b);
    const bool wants_body = x->head->method != METHOD_HEAD;
    struct bytes *piece = &x->scratch->text;
    bool is_connected = true;

    bytes_reset(piece);
    if (info->cluster_has_users)
        http_response_header(x->request, "Raftd-Users", scope == BACKUP_WITH_USERS ? "included" : "left-out");
    if (wants_lines(x)) {
        add_headers(x, info, TYPE_NDJSON, "ndjson");
        http_response_begin(x->request, 200);
        if (wants_body)
            is_connected = send_pairs(x, b, piece);
    } else {
        add_headers(x, info, TYPE_BYTES, "dump");
        http_response_begin_sized(x->request, 200, info->size);
        if (wants_body)
            is_connected = send_dump(x, b, piece);
    }
    if (is_connected && !service_backup_failed(b))
        http_response_end(x->request);
    else
        http_response_break_off(x->request);
}

void api_backup_get(struct exchange *x)
{
    enum service_consistency consistency = SERVICE_LINEARIZABLE;
    enum backup_scope scope;
    struct service_backup *b = NULL;

    if (!access_may(x, PERMISSION_READ, ALL_KEYS) || !exchange_consistency(x, &consistency))
        return;
    x->notes.is_backup = true;
    if (consistency == SERVICE_LINEARIZABLE)
        access_catch_up(x);
    scope = scope_of(x);
    service_backup_open(x->api->node, scope, consistency, SERVICE_DEADLINE_MS, &b, &x->scratch->result);
    if (!result_is_ok(x, OPERATION_READ))
        return;
    /* The barrier of the backup may have brought a revocation. */
    if (access_may(x, scope == BACKUP_WITH_USERS ? PERMISSION_ADMIN : PERMISSION_READ, ALL_KEYS))
        send_backup(x, b, scope);
    service_backup_close(b);
}

/* ---- scheduled backups ---- */

static bool is_before(const struct backup_name *name, struct service_as_of moment)
{
    switch (moment.kind) {
    case AS_OF_REVISION:
        return name->revision < moment.revision;
    case AS_OF_TIME:
        return name->time_ms <= moment.time_ms;
    case AS_OF_CURRENT:
        break;
    }
    return true;
}

static json_t *description_of(const struct backup_name *name)
{
    json_t *item = json_pack("{s:s, s:s, s:s}", "name", backup_name_format(name).text, "member", name->member, "time",
                             timestamp_of(name->time_ms).text);

    json_add_number(item, "revision", name->revision);
    json_add_number(item, "keys", name->keys);
    return item;
}

static json_t *item_of(const struct backup_file *file, const char *self, const struct service_uploads *uploads)
{
    json_t *item = description_of(&file->name);

    json_add_number(item, "size", file->size);
    if (uploads->has_command && strcmp(file->name.member, self) == 0)
        json_add_flag(item, "uploaded", service_uploads_include(uploads, &file->name));
    return item;
}

/* Scheduled backups are served without a leader, too, but none that is newer than the users by
 * which this member decides. Those of the users file do not depend on the log. The caller checks
 * the permission afterwards, since the member may have caught up meanwhile. */
static bool is_withheld(const struct exchange *x, const struct backup_name *name)
{
    if (users_source_of(x->api->users, view_of_text(users_proven_name(&x->user))) == USER_OF_FILE)
        return false;
    return service_scheduled_is_ahead(x->api->node, name);
}

void api_backup_list(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct service_scheduled found;
    struct service_status status;
    struct service_as_of before;
    bool is_complete = true;

    if (!past_take_as_of(x, "before", &before))
        return;
    service_scheduled_list(x->api->node, &found, result);
    if (!result_is_ok(x, OPERATION_READ))
        return;
    service_status(x->api->node, &status);
    access_catch_up(x);
    json_auto_t *list = json_array();
    for (size_t i = found.files.count; i-- > 0;) {
        const struct backup_file *file = &found.files.all[i];

        if (is_withheld(x, &file->name))
            is_complete = false;
        else if (is_before(&file->name, before))
            json_array_append_new(list, item_of(file, result->stamp.node, &status.backups.uploads));
    }
    free(found.files.all);
    if (!access_still_holds(x))
        return;
    response_send_json(x->request, 200,
                       json_pack("{s:I, s:s, s:b, s:I, s:O, s:b}", "cluster", (json_int_t)result->stamp.cluster,
                                 "member", result->stamp.node, "scheduled", found.has_directory, "of_other_clusters",
                                 (json_int_t)found.of_other_clusters, "backups", list, "incomplete", !is_complete),
                       &result->stamp);
}

static void send_scheduled(struct exchange *x, const struct backup_name *name, struct service_backup *b)
{
    if (is_withheld(x, name))
        response_send_error(
            x->request, 503, "no_quorum",
            "this member is behind that backup, so it cannot check your permission: try another member, or "
            "copy the file from -backup-dir");
    else if (access_still_holds(x))
        send_backup(x, b, wants_lines(x) ? BACKUP_OF_KEYS : BACKUP_WITH_USERS);
}

void api_backup_get_scheduled(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct service_backup *b = NULL;
    struct backup_file_name typed;
    struct backup_name name;

    access_catch_up(x); /* a file is read without a barrier, which could bring a revocation */
    if (!access_still_holds(x))
        return;
    x->notes.is_backup = true;
    access_record_read(x, ALL_KEYS);
    result->code = SERVICE_NOT_FOUND;
    if (text_copy(typed.text, sizeof typed.text, x->rest) == 0 && backup_name_parse(typed.text, &name))
        service_scheduled_open(x->api->node, &name, &b, result);
    if (result->code == SERVICE_NOT_FOUND)
        response_send_error(x->request, 404, "no_such_backup",
                            "this member has no such backup: GET /backups lists them");
    else if (result_is_ok(x, OPERATION_READ))
        send_scheduled(x, &name, b);
    service_backup_close(b);
}

/* ---- requests for a scheduled backup ---- */

static void send_request(struct exchange *x, int status, const struct backup_request *request)
{
    static const char *const states[] = {
        [BACKUP_REQUEST_UNKNOWN] = "unknown",     [BACKUP_REQUEST_WRITING] = "writing",
        [BACKUP_REQUEST_UPLOADING] = "uploading", [BACKUP_REQUEST_DONE] = "done",
        [BACKUP_REQUEST_FAILED] = "failed",
    };
    const struct service_stamp *stamp = &x->scratch->result.stamp;
    json_t *report = json_pack("{s:I, s:s, s:I, s:s}", "cluster", (json_int_t)stamp->cluster, "member", stamp->node,
                               "id", (json_int_t)request->id, "state", states[request->state]);

    if (request->name.serial != 0) {
        json_t *backup = description_of(&request->name);

        if (request->has_command)
            json_add_flag(backup, "uploaded", request->state == BACKUP_REQUEST_DONE);
        json_object_set_new(report, "backup", backup);
    }
    if (request->state == BACKUP_REQUEST_FAILED)
        json_add_text(report, "error", request->why.text);
    response_send_json(x->request, status, report, stamp);
}

void api_backup_request(struct exchange *x)
{
    struct backup_request request;

    access_catch_up(x); /* which could bring a revocation */
    if (!access_still_holds(x))
        return;
    service_scheduled_request(x->api->node, &request, &x->scratch->result);
    if (result_is_ok(x, OPERATION_WRITE))
        send_request(x, 202, &request);
}

void api_backup_get_request(struct exchange *x)
{
    struct backup_request request;
    uint64_t id = 0;

    if (text_digits(x->rest, INT64_MAX, &id) != 0) {
        response_send_invalid(x->request, "the path must end with the id that POST /backups has returned");
        return;
    }
    service_scheduled_progress(x->api->node, id, &request, &x->scratch->result);
    if (result_is_ok(x, OPERATION_READ))
        send_request(x, 200, &request);
}

/* ---- PUT ---- */

/* PUT /backup must name the cluster whose data it replaces. False, and answered, if it names none
 * or another one. */
static bool check_cluster(struct exchange *x)
{
    const char *if_match = http_request_header(x->request, HEADER_IF_MATCH);
    enum command_condition condition;
    struct service_status status;
    uint64_t cluster = 0;

    if (if_match == NULL) {
        response_send_error(
            x->request, 428, "precondition_required",
            "PUT /backup replaces all data of a cluster: confirm the cluster with If-Match: \"ID\" (GET "
            "/cluster returns the id)");
        return false;
    }
    /* The id is written as the tag of a key would be. */
    if (etag_write_condition(if_match, NULL, &condition, &cluster) != 0 || condition != COMMAND_IF_REVISION) {
        response_send_invalid(x->request, "If-Match must be the cluster id, in quotes");
        return false;
    }
    service_status(x->api->node, &status);
    if (status.cluster != cluster) {
        response_send_error(x->request, 412, "condition_failed",
                            "this is cluster %" PRIu64 ", not %" PRIu64 ": nothing was changed", status.cluster,
                            cluster);
        return false;
    }
    return true;
}

void api_backup_put(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct body_stream body = {.x = x};
    struct reader *in;
    bool ignores_auth = false, is_dry_run = false;

    if (query_flag(x->head->query, "ignore-backup-auth", &ignores_auth) != 0) {
        response_send_invalid(x->request, "ignore-backup-auth must be 1 or 0");
        return;
    }
    if (!exchange_flag(x, "dry-run", &is_dry_run) || !check_cluster(x))
        return;
    body.limit = (struct body_limit){.bytes = service_upload_limit(x->api->node), .option = "-max-db-size"};
    in = body_stream_reader(&body);
    const enum upload_auth auth = ignores_auth ? UPLOAD_IGNORES_AUTH : UPLOAD_KEEPS_AUTH;
    if (is_dry_run)
        service_upload_dry_run(x->api->node, in, auth, result);
    else
        service_upload(x->api->node, exchange_origin(x), in, auth, result);
    if (in->err != 0)
        snprintf(result->text, sizeof result->text, "the backup is invalid: %s; nothing was changed", in->why.text);
    if (in->err == ERR_CLOSED)
        body_stream_refuse(&body);
    else if (result_is_ok(x, OPERATION_WRITE))
        response_send_json(
            x->request, 200,
            json_pack("{s:I, s:I}", "keys", (json_int_t)in->keys, "index", (json_int_t)result->stamp.index),
            &result->stamp);
    reader_free(in);
}
