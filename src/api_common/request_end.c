#include "api_common/request_end.h"

#include <inttypes.h>

#include "api_common/audit_requests.h"
#include "api_common/counts.h"
#include "base/log_field.h"
#include "base/log_limit.h"
#include "base/logger.h"

#define SHOWN_MIN_US 50 /* a shorter part of the time would be shown as 0.0 */

static void append_outcome(struct bytes *line, const struct ended_request *request)
{
    const struct formatted_status status = ended_request_status(request);

    bytes_printf(line, " outcome=%s", outcome_names[request->outcome]);
    if (status.text[0] != '\0')
        bytes_printf(line, " status=%s", status.text);
    bytes_printf(line, " bytes_in=%" PRIu64 " bytes_out=%" PRIu64, request->bytes_in, request->bytes_out);
}

static void append_times(struct bytes *line, const struct ended_request *request)
{
    bytes_printf(line, " took=%.1fms", (double)request->duration_us / 1000);
    if (!request_type_is_timed(request->type))
        return;
    for (unsigned use = 0; use < TIME_USES; use++)
        if (request->spent->us[use] >= SHOWN_MIN_US)
            bytes_printf(line, " %s=%.1fms", time_use_names[use], (double)request->spent->us[use] / 1000);
}

static void append_subject(struct bytes *line, const struct ended_request *request)
{
    if (request->lease != 0)
        bytes_printf(line, " lease=\"%" PRIx64 "\"", request->lease);
    if (request->key.size > 0)
        log_field_append(line, "key", request->key);
    else if (request->path.size > 0)
        log_field_append(line, "path", request->path);
    if (request->range_end.size > 0)
        log_field_append(line, "range_end", request->range_end);
}

static void log_request(enum log_level level, const char *event, const struct ended_request *request)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&line, "call=%s", request->type->name);
    append_times(&line, request);
    bytes_printf(&line, " address=%s user=%s", request->address, users_log_name(request->user).text);
    append_outcome(&line, request);
    append_subject(&line, request);
    log_at(level, "%s: %.*s", event, (int)line.size, (const char *)line.data);
}

/* A disk that hangs makes all requests slow. So their lines are limited. */
static void log_slow_request(const struct ended_request *request)
{
    static struct log_limit limit = {.level = LOG_LEVEL_WARN, .subject = "slow requests"};

    if (log_limit_admits(&limit, request->ended_us / 1000, request->duration_us))
        log_request(limit.level, "slow request", request);
}

static void log_limited_request(const struct ended_request *request)
{
    static struct log_limit limit = {.level = LOG_LEVEL_INFO, .subject = "limited requests"};

    if (log_limit_admits(&limit, request->ended_us / 1000, 0))
        log_request(limit.level, "request limited", request);
}

/* ---- denials and administrative requests ---- */

static void log_access(const char *event, const struct ended_request *request)
{
    const struct request_notes *notes = request->notes;
    const struct formatted_status status = ended_request_status(request);
    const struct view path = ended_request_path(request);
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&line, "user=%s address=%s status=%s", users_log_name(request->user).text, request->address,
                 status.text[0] != '\0' ? status.text : "-");
    if (notes->denial.size > 0)
        bytes_printf(&line, " reason=\"%.*s\"", (int)notes->denial.size, (const char *)notes->denial.data);
    if (notes->name.size > 0)
        log_field_append(&line, "name", bytes_view(&notes->name));
    if (request->member != 0)
        bytes_printf(&line, " member=\"%" PRIx64 "\"", request->member);
    bytes_printf(&line, " method=%s path=", method_names[request->method]);
    bytes_append(&line, path.data, path.size);
    log_info("%s: %.*s", event, (int)line.size, (const char *)line.data);
}

/* Each API has its own limit, so that a misconfigured client of one does not hide the other's. */
static void log_denial(const struct ended_request *request)
{
    static struct log_limit of_http = {.level = LOG_LEVEL_INFO, .subject = "refused requests"};
    static struct log_limit of_etcd = {.level = LOG_LEVEL_INFO, .subject = "refused requests"};

    if (log_limit_admits(request->type->grpc_path != NULL ? &of_etcd : &of_http, request->ended_us / 1000, 0))
        log_access("request refused", request);
}

/* The method says nothing, since a GET changes the members in the profile balsa. The etcd API
 * reports an unknown outcome in the same way as other failures. */
static bool may_have_had_effect(const struct ended_request *request)
{
    if (request->notes->is_dry_run)
        return false;
    if (request->outcome == OUTCOME_FAILED)
        return request->http_status == 504 || request->grpc_code != NO_GRPC_CODE;
    return request->outcome == OUTCOME_OK || request->outcome == OUTCOME_ABANDONED;
}

static void log_privileged(const char *event, const struct ended_request *request)
{
    static struct log_limit without_effect = {.level = LOG_LEVEL_INFO, .subject = "administrative requests"};

    if (may_have_had_effect(request) || log_limit_admits(&without_effect, request->ended_us / 1000, 0))
        log_access(event, request);
}

/* The request that disables authentication still has its user. */
static bool has_proved_privilege(struct api_context *api, const struct ended_request *request)
{
    return users_need_credentials(api->users) || users_proven_name(request->user)[0] != '\0';
}

static void log_notes(struct api_context *api, const struct ended_request *request)
{
    const struct request_notes *notes = request->notes;

    if (notes->denial.size > 0) {
        log_denial(request);
        return;
    }
    if (notes->privilege == PRIVILEGE_SECRET)
        log_privileged("request of a server", request);
    if (notes->privilege == PRIVILEGE_ADMIN && has_proved_privilege(api, request))
        log_privileged("request of an administrator", request);
    if (notes->is_backup)
        log_privileged("backup requested", request);
}

void request_ended(struct api_context *api, const struct ended_request *request)
{
    counts_add_end(api->counts, request);
    log_notes(api, request);
    audit_request(api, request);
    if (request->unit == ENDED_STREAM_OF_REQUESTS)
        return;
    if (counts_deem_slow(api->counts, request))
        log_slow_request(request);
    if (request->outcome == OUTCOME_LIMITED)
        log_limited_request(request);
    if (logger_enabled(LOG_LEVEL_TRACE))
        log_request(LOG_LEVEL_TRACE, "request ended", request);
}
