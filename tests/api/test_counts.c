/* The table of counts: where the end of one request shows, in /metrics and in the load of the last
 * minute. The times are those that the test puts into the requests. */
#include "api_common/counts.h"

#include <string.h>

#include "../suite.h"
#include "api/monitoring/metrics_requests.h"
#include "base/clock.h"

#define SLOW_MS    100
#define CANCELED   1
#define PUT        "{api=\"etcd\",call=\"Put\",kind=\"write\""
#define GRPC_PUT   "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}"
#define RENEW      "{api=\"etcd\",call=\"LeaseKeepAlive\",kind=\"other\""
#define GRPC_RENEW "grpc_method=\"LeaseKeepAlive\",grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"}"

static const struct request_type put = {.api = "etcd",
                                        .name = "Put",
                                        .kind = REQUEST_KIND_WRITE,
                                        .grpc_path = "/etcdserverpb.KV/Put",
                                        .grpc_type = "unary"};
static const struct request_type renew = {.api = "etcd",
                                          .name = "LeaseKeepAlive",
                                          .grpc_path = "/etcdserverpb.Lease/LeaseKeepAlive",
                                          .grpc_type = "bidi_stream",
                                          .is_stream = true};
static const struct time_spent slow_client = {
    .us = {[TIME_RECEIVING] = 100000, [TIME_DISK] = 2000, [TIME_SENDING] = 400000}};

static struct ended_request responded(struct counts *counts, struct request_type type, enum ended_unit unit)
{
    return (struct ended_request){.type = counts_define(counts, type),
                                  .unit = unit,
                                  .method = METHOD_POST,
                                  .ip = "192.0.2.7",
                                  .http_status = 200,
                                  .ended_us = clock_now_us(),
                                  .duration_us = time_spent_total_us(&slow_client),
                                  .spent = &slow_client};
}

static bool shows(const struct counts *counts, const char *text)
{
    struct bytes metrics = {.limit = BYTES_NO_LIMIT};
    bool is_found;

    metrics_append_requests(&metrics, counts);
    is_found = memmem(metrics.data, metrics.size, text, strlen(text)) != NULL;
    bytes_clear(&metrics);
    return is_found;
}

static struct load load_of(struct counts *counts)
{
    static struct activity_sums sums;

    activity_sum_up(counts->last_minute, clock_now_us(), &sums);
    return sums.total;
}

START_TEST(one_end_shows_in_every_view_and_etcd_leaves_out_the_time_of_the_client)
{
    struct counts *counts = counts_new(SLOW_MS);
    const struct ended_request request = responded(counts, put, ENDED_REQUEST);

    counts_add_end(counts, &request);

    ck_assert(shows(counts, "\nraftd_calls_total" PUT ",outcome=\"ok\"} 1\n"));
    ck_assert(shows(counts, "\nraftd_slow_calls_total" PUT "} 1\n"));
    ck_assert(shows(counts, "\nraftd_call_duration_seconds_sum" PUT "} 0.502000\n"));
    ck_assert(shows(counts, "\nraftd_call_phase_seconds_total" PUT ",phase=\"disk\"} 0.002000\n"));
    ck_assert(shows(counts, "\nraftd_http_requests_total{method=\"POST\",code=\"2xx\"} 1\n"));
    ck_assert(shows(counts, "\nraftd_http_request_duration_seconds_sum 0.502000\n"));
    ck_assert(shows(counts, "\ngrpc_server_handled_total{grpc_code=\"OK\"," GRPC_PUT " 1\n"));
    ck_assert(shows(counts, "\ngrpc_server_handling_seconds_sum{" GRPC_PUT " 0.002000\n"));
    ck_assert_uint_eq(load_of(counts).time_us, 502000);
    ck_assert_uint_eq(slow_requests_count(&counts->last_slow), 1);
    counts_free(counts);
}
END_TEST

START_TEST(a_request_whose_client_has_gone_is_counted_but_not_as_answered)
{
    struct counts *counts = counts_new(SLOW_MS);
    struct ended_request request = responded(counts, put, ENDED_REQUEST);

    request.outcome = OUTCOME_ABANDONED;
    request.grpc_code = CANCELED;
    request.http_status = 0;
    counts_add_end(counts, &request);

    ck_assert(shows(counts, "\nraftd_calls_total" PUT ",outcome=\"abandoned\"} 1\n"));
    ck_assert(shows(counts, "\ngrpc_server_handled_total{grpc_code=\"Canceled\"," GRPC_PUT " 1\n"));
    ck_assert(shows(counts, "\nraftd_http_request_duration_seconds_count 0\n"));
    ck_assert_uint_eq(load_of(counts).failed, 1);
    counts_free(counts);
}
END_TEST

START_TEST(a_stream_has_many_requests_but_one_status_and_no_time)
{
    struct counts *counts = counts_new(SLOW_MS);
    const struct ended_request renewal = responded(counts, renew, ENDED_REQUEST_IN_STREAM);
    const struct ended_request stream = responded(counts, renew, ENDED_STREAM_OF_REQUESTS);

    for (unsigned i = 0; i < 3; i++)
        counts_add_end(counts, &renewal);
    counts_add_end(counts, &stream);

    ck_assert(shows(counts, "\nraftd_calls_total" RENEW ",outcome=\"ok\"} 3\n"));
    ck_assert_uint_eq(load_of(counts).requests, 3);
    ck_assert(shows(counts, "\ngrpc_server_handled_total{grpc_code=\"OK\"," GRPC_RENEW " 1\n"));
    ck_assert(shows(counts, "\nraftd_http_requests_total{method=\"POST\",code=\"2xx\"} 1\n"));
    ck_assert(shows(counts, "\nraftd_http_request_duration_seconds_sum 0.000000\n"));
    ck_assert(!shows(counts, "\ngrpc_server_handling_seconds_count"));
    counts_free(counts);
}
END_TEST

TEST_MAIN("counts", one_end_shows_in_every_view_and_etcd_leaves_out_the_time_of_the_client,
          a_request_whose_client_has_gone_is_counted_but_not_as_answered,
          a_stream_has_many_requests_but_one_status_and_no_time)
