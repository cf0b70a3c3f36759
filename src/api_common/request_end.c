#include "api_common/request_end.h"

#include <inttypes.h>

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
    struct bytes line = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&line, "call=%s", request->type->name);
    append_times(&line, request);
    bytes_printf(&line, " address=%s user=%s", request->address, users_log_name(request->user).text);
    append_outcome(&line, request);
    append_subject(&line, request);
    log_at(level, "%s: %.*s", event, (int)line.size, (const char *)line.data);
    bytes_clear(&line);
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

void request_ended(struct api_context *api, const struct ended_request *request)
{
    counts_add_end(api->counts, request);
    if (request->unit == ENDED_STREAM_OF_REQUESTS)
        return;
    if (counts_deem_slow(api->counts, request))
        log_slow_request(request);
    if (request->outcome == OUTCOME_LIMITED)
        log_limited_request(request);
    if (logger_enabled(LOG_LEVEL_TRACE))
        log_request(LOG_LEVEL_TRACE, "request ended", request);
}
