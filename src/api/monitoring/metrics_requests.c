/* By call, counts of 0 are shown, too: a rate does not see the first step of a series that is new.
 * Times take many series, so those with raftd's names are shown from their first request on. */
#include "api/monitoring/metrics_requests.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <string.h>

#include "api/monitoring/metrics_text.h"

/* ---- by call, with raftd's names ---- */

static struct metric_labels call_labels(const struct request_type *type)
{
    static const char *const kinds[] = {[REQUEST_KIND_OTHER] = "other",
                                        [REQUEST_KIND_READ] = "read",
                                        [REQUEST_KIND_WRITE] = "write",
                                        [REQUEST_KIND_WAIT] = "wait"};

    return metric_labels("api=\"%s\",call=\"%s\",kind=\"%s\"", type->api, type->name, kinds[type->kind]);
}

static void append_outcomes(struct bytes *out, const char *name, const struct type_counts *row)
{
    const struct metric_labels labels = call_labels(&row->type);

    for (unsigned outcome = 0; outcome < OUTCOMES; outcome++)
        bytes_printf(out, "%s{%s,outcome=\"%s\"} %" PRIu64 "\n", name, labels.text, outcome_names[outcome],
                     row->outcomes[outcome]);
}

static void append_slow(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (request_type_is_timed(&row->type))
        metric_sample(out, name, call_labels(&row->type).text, row->slow);
}

static void append_durations(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (row->durations.sum_us > 0)
        metric_histogram(out, name, call_labels(&row->type).text, &row->durations, &histogram_own_scale);
}

static void append_phases(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (row->durations.sum_us == 0)
        return;
    for (unsigned use = 0; use < TIME_USES; use++)
        bytes_printf(out, "%s{%s,phase=\"%s\"} %.6f\n", name, call_labels(&row->type).text, time_use_names[use],
                     (double)row->spent.us[use] / 1e6);
}

/* ---- by call, with etcd's names ---- */

static struct metric_labels grpc_labels(const struct request_type *type)
{
    const char *service = type->grpc_path + 1;

    return metric_labels("grpc_method=\"%s\",grpc_service=\"%.*s\",grpc_type=\"%s\"", type->name,
                         (int)strcspn(service, "/"), service, type->grpc_type);
}

static void append_started(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (row->type.grpc_path != NULL)
        metric_sample(out, name, grpc_labels(&row->type).text, row->started);
}

static void append_handled(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (row->type.grpc_path == NULL)
        return;

    const struct metric_labels labels = grpc_labels(&row->type);
    for (unsigned code = 0; code < GRPC_CODES; code++)
        bytes_printf(out, "%s{grpc_code=\"%s\",%s} %" PRIu64 "\n", name, grpc_code_names[code], labels.text,
                     row->handled[code]);
}

static void append_handling(struct bytes *out, const char *name, const struct type_counts *row)
{
    if (counts_have_handling(&row->type))
        metric_histogram(out, name, grpc_labels(&row->type).text, &row->handling, &histogram_call_scale);
}

/* ---- all ---- */

static void append_by_type(struct bytes *out, const struct counts *counts)
{
    static const struct {
        const char *name, *type;
        void (*append_row)(struct bytes *out, const char *name, const struct type_counts *row);
        const char *help;
    } families[] = {
        {"raftd_calls_total", "counter", append_outcomes,
         "Finished requests of both APIs, including requests whose client disconnected."},
        {"raftd_slow_calls_total", "counter", append_slow, "Requests that took at least -slow-request."},
        {"raftd_call_duration_seconds", "histogram", append_durations,
         "Request latency, until the response is sent or the client disconnects."},
        {"raftd_call_phase_seconds_total", "counter", append_phases, "Time spent in requests, by phase."},
        {"grpc_server_started_total", "counter", append_started, "etcd API calls started."},
        {"grpc_server_handled_total", "counter", append_handled, "etcd API calls completed, by status."},
        {"grpc_server_handling_seconds", "histogram", append_handling, "Time from a request to its response."},
    };

    for (size_t f = 0; f < countof(families); f++) {
        metric_family(out, families[f].name, families[f].type, families[f].help);
        for (unsigned row = 0; row < counts->type_count; row++)
            families[f].append_row(out, families[f].name, &counts->by_type[row]);
    }
}

static void append_responses(struct bytes *out, const struct method_counts rows[METHODS])
{
    static const char name[] = "raftd_http_requests_total";

    metric_family(out, name, "counter", "HTTP requests completed.");
    for (unsigned method = 0; method < METHODS; method++)
        for (unsigned status_class = 0; status_class < STATUS_CLASSES; status_class++)
            if (rows[method].responses[status_class] > 0)
                bytes_printf(out, "%s{method=\"%s\",code=\"%uxx\"} %" PRIu64 "\n", name, method_names[method],
                             status_class, rows[method].responses[status_class]);
}

static void append_method_durations(struct bytes *out, const struct method_counts rows[METHODS])
{
    static const char name[] = "raftd_http_method_duration_seconds";
    struct histogram all = {};

    metric_family(out, name, "histogram", "HTTP request latency, by method.");
    for (unsigned method = 0; method < METHODS; method++) {
        histogram_add(&all, &rows[method].durations);
        if (rows[method].durations.sum_us > 0)
            metric_histogram(out, name, metric_labels("method=\"%s\"", method_names[method]).text,
                             &rows[method].durations, &histogram_own_scale);
    }
    metric_durations(out, "raftd_http_request_duration_seconds", &all, &histogram_own_scale,
                     "HTTP request latency, from the request headers to the end of the response.");
}

/* etcd's Go client reports its version in a header, which raftd does not read. */
static void append_client_requests(struct bytes *out, const struct counts *counts)
{
    static const char name[] = "etcd_server_client_requests_total";
    uint64_t unary = 0, streams = 0;

    for (const struct type_counts *row = counts->by_type; row < counts->by_type + counts->type_count; row++) {
        if (row->type.is_stream)
            streams += row->started;
        else
            unary += row->started;
    }
    metric_family(out, name, "counter", "etcd API calls started.");
    metric_sample(out, name, "client_api_version=\"unknown\",type=\"stream\"", streams);
    metric_sample(out, name, "client_api_version=\"unknown\",type=\"unary\"", unary);
}

void metrics_append_requests(struct bytes *out, const struct counts *counts)
{
    append_by_type(out, counts);
    append_responses(out, counts->by_method);
    append_method_durations(out, counts->by_method);
    append_client_requests(out, counts);
    metric_counter(out, "etcd_mvcc_range_total", counts->served.reads, "Read requests that this member served.");
    metric_counter(out, "etcd_debugging_mvcc_events_total", counts->watch_events, "Events sent to watches.");
    metric_counter(out, "etcd_network_client_grpc_received_bytes_total", counts->message_bytes_in,
                   "Size of etcd API requests, encoded as protobuf.");
    metric_counter(out, "etcd_network_client_grpc_sent_bytes_total", atomic_load(&counts->message_bytes_out),
                   "Size of etcd API responses, encoded as protobuf.");
}
