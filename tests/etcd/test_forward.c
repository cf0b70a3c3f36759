/* A member that does not lead hands requests to its leader (forward.c). The member and its link are
 * real. The test stands for the leader's event loop, and so chooses when a response comes. */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../suite.h"
#include "auth/users.h"
#include "base/clock.h"
#include "etcd/limits.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"
#include "etcd_test.h"
#include "net/link.h"
#include "net/link_private.h"
#include "wire/base64.h"
#include "wire/protobuf.h"

#define KEEP_ALIVE "/etcdserverpb.Lease/LeaseKeepAlive"
#define TXN        "/etcdserverpb.KV/Txn"
#define A_WRITE    "{'success':[{'request_put':{'key':<a>}}]}"
#define NOT_LEADER (-1) /* as a status between members */

/* ---- the leader's part ---- */

static struct bytes inbox;
static struct view unread; /* of the inbox */

/* The next request that reaches the leader. Its views are valid until the next call. */
static struct etcd_envelope take_request(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct etcd_envelope request;
    struct view encoded;

    while (unread.size == 0) {
        ck_assert_msg(clock_now_ms() < until, "no request is forwarded");
        sleep_ms(1);
        bytes_clear(&inbox);
        inbox = service_receive(leader->node);
        unread = bytes_view(&inbox);
    }
    ck_assert(pb_take(&unread, &encoded));
    ck_assert(pb_decode(etcd_envelope, encoded, &request));
    return request;
}

static int64_t lease_of(const struct etcd_envelope *renewal)
{
    struct etcd_lease_request request;

    ck_assert(view_equal(renewal->method, view_of_text(KEEP_ALIVE)));
    ck_assert(pb_decode(etcd_lease_request, renewal->message, &request));
    return request.ID;
}

/* The link back to the member may still be opening. */
static void respond(const struct etcd_envelope *message)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    const uint64_t to = datadir_identity(member->datadir)->id;
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};
    bool is_sent = false;

    while (!is_sent) {
        ck_assert_uint_lt(clock_now_ms(), until);
        pb_nest(&encoded, etcd_envelopes, message);
        is_sent = service_send(leader->node, to, &encoded);
        service_flush(leader->node);
        bytes_clear(&encoded);
    }
}

static void respond_to_renewal(int64_t id, int64_t lease)
{
    struct bytes response = {.limit = BYTES_NO_LIMIT};

    pb_encode(&response, etcd_lease_response, &(struct etcd_lease_response){.ID = lease, .TTL = 60});
    respond(&(struct etcd_envelope){.id = id, .message = bytes_view(&response)});
    bytes_clear(&response);
}

static void response_send_error(int64_t id, int status, const char *error)
{
    respond(&(struct etcd_envelope){.id = id, .status = status, .error = view_of_text(error)});
}

static void stop(void)
{
    stop_member();
    bytes_clear(&inbox);
    unread = bytes_view(&inbox);
}

/* ---- single requests ---- */

/* Links are not encrypted without -secret. */
START_TEST(the_leader_gets_only_the_hash_of_a_password)
{
    static const char *const methods[] = {"/etcdserverpb.Auth/UserAdd", "/etcdserverpb.Auth/UserChangePassword"};

    start_follower();
    for (size_t i = 0; i < countof(methods); i++) {
        struct etcd_envelope request;

        open_stream(methods[i]);
        send_message("{'name':'web', 'password':'confidential', 'hashedPassword':'confidential'}");
        for (int try = 0; try < 2; try++) {
            request = take_request();
            ck_assert_ptr_nonnull(memmem(request.message.data, request.message.size, "$10$", 4));
            ck_assert_ptr_null(memmem(request.message.data, request.message.size, "confidential", 12));
            response_send_error(request.id, try == 0 ? NOT_LEADER : FAILED_PRECONDITION, "etcdserver: no");
        }
        receive_message();
        expect_error(FAILED_PRECONDITION, "no");
    }
    stop();
}
END_TEST

/* This member has not heard of any password yet, and one of the two has the form of a token. */
START_TEST(the_leader_gets_no_hash_of_a_login_password)
{
    static const char *const logins[] = {"a:secret",
                                         "a:0000000000000000000000000000000000000000000000000000000000000000"};

    start_follower();
    for (size_t i = 0; i < countof(logins); i++) {
        struct bytes basic = {.limit = BYTES_NO_LIMIT};
        uint8_t hash[USERS_HASH_SIZE];

        bytes_append_text(&basic, "Basic ");
        base64_encode(&basic, view_of_text(logins[i]));
        bytes_append_char(&basic, '\0');
        use_token((const char *)basic.data);
        open_stream(TXN);
        send_message(A_WRITE);
        const struct etcd_envelope request = take_request();

        users_hash_token(view_of_text(logins[i] + strlen("a:")), hash);
        ck_assert_uint_eq(request.user.size, sizeof hash);
        ck_assert_mem_ne(request.user.data, hash, sizeof hash);
        use_token(NULL);
        bytes_clear(&basic);
    }
    stop();
}
END_TEST

START_TEST(the_client_gets_the_response_or_the_error_of_the_leader)
{
    struct etcd_envelope request;

    start_follower();
    open_stream(KEEP_ALIVE);
    send_message("{'ID':7}");
    request = take_request();
    ck_assert_int_eq(request.from, 101);
    ck_assert_int_eq(lease_of(&request), 7);
    respond_to_renewal(request.id + 1000, 8); /* to no request */
    respond_to_renewal(request.id, 7);
    expect_message("{'ID':7, 'TTL':60}");

    open_stream(TXN);
    send_message(A_WRITE);
    while (!view_equal(request.method, view_of_text(TXN)))
        request = take_request();
    response_send_error(request.id, RESOURCE_EXHAUSTED, "etcdserver: too many requests");
    receive_message();
    expect_error(RESOURCE_EXHAUSTED, "too many requests");
    stop();
}
END_TEST

/* The leader is slow, and the member cannot tell that from a lost message. */
START_TEST(a_renewal_is_repeated_and_the_response_to_the_first_try_counts)
{
    struct etcd_envelope repeated;
    int64_t first;

    start_follower();
    open_stream(KEEP_ALIVE);
    send_message("{'ID':7}");
    first = take_request().id;
    repeated = take_request();
    ck_assert_int_eq(lease_of(&repeated), 7);
    respond_to_renewal(first, 7);
    expect_message("{'ID':7, 'TTL':60}");
    stop();
}
END_TEST

START_TEST(a_write_is_sent_again_if_it_was_refused)
{
    struct etcd_envelope again;

    start_follower();
    open_stream(TXN);
    send_message(A_WRITE);
    response_send_error(take_request().id, NOT_LEADER, "etcdserver: not leader");
    again = take_request();
    ck_assert(view_equal(again.method, view_of_text(TXN)));
    response_send_error(again.id, NOT_FOUND, "etcdserver: requested lease not found");
    receive_message();
    expect_error(NOT_FOUND, "requested lease not found");
    stop();
}
END_TEST

/* The member may lead by the next try, and the calls of leases ask for no permission to a key. */
START_TEST(a_request_is_not_tried_again_for_a_client_that_is_shut_out)
{
    const struct auth_update checks_on = {.status = {.is_known = true, .is_on = true, .revision = 2}};
    int64_t id = 0;

    start_follower();
    open_stream("/etcdserverpb.Lease/LeaseRevoke");
    send_message("{'ID':7}");
    id = take_request().id;
    users_follow_store(member_users(), &checks_on);
    response_send_error(id, NOT_LEADER, "etcdserver: not leader");
    receive_message();
    expect_error(INVALID_ARGUMENT, "user name is empty");
    stop();
}
END_TEST

START_TEST(the_outcome_of_a_write_is_unknown_if_its_leader_is_lost)
{
    start_follower();
    open_stream(TXN);
    send_message(A_WRITE);
    (void)take_request();
    close_server(leader);
    receive_message();
    ck_assert_int_eq(number_at("code"), UNAVAILABLE);
    ck_assert_ptr_nonnull(strstr(json_string_value(field_at("message")), "etcdserver: request timed out"));
    stop();
}
END_TEST

static void set_phase(enum phase phase)
{
    struct shared *s = node_lock(member->node);

    s->lifecycle.phase = phase;
    node_unlock(member->node, &s);
}

static bool a_local_read_waits(void)
{
    struct shared *s = node_lock(member->node);
    const bool waits = s->requests.local_reads.first != NULL;

    node_unlock(member->node, &s);
    return waits;
}

/* The key "a" must have been written once. */
static void expect_read_to_wait_for_next_write(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    open_stream(TXN);
    send_message("{'success':[{'request_range':{'key':<a>, 'serializable':true}}]}");
    while (!a_local_read_waits()) {
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(1);
    }
    set_until_accepted(leader, "a", "new");
    receive_message();
    ck_assert_int_eq(number_at("responses.0.response_range.kvs.0.version"), 2);
}

/* As on a disk that hangs, the member's barrier fails, and it gets the write only later. */
START_TEST(a_serializable_read_waits_for_a_write_that_the_member_lacks)
{
    struct bytes response = {.limit = BYTES_NO_LIMIT};
    int64_t id = 0;

    start_follower();
    set_until_accepted(leader, "a", "old");
    pb_nest(&response, etcd_empty, &(struct etcd_header){.revision = (int64_t)result.stamp.index + 1});
    open_stream(TXN);
    send_message(A_WRITE);
    id = take_request().id;
    set_phase(PHASE_INVITED); /* refuses the barrier at once */
    respond(&(struct etcd_envelope){.id = id, .message = bytes_view(&response)});
    bytes_clear(&response);
    expect_message("{}");
    set_phase(PHASE_SERVING);
    expect_read_to_wait_for_next_write();
    stop();
}
END_TEST

static void hold_applier_until(raft_time until)
{
    struct shared *s = node_lock(member->node);

    s->space.retry_apply_at = until;
    node_unlock(member->node, &s);
}

static atomic_bool responds_late;
static _Atomic uint64_t last_limit_ms, last_allowed_ms;
static atomic_uint linearizable_barriers;

/* The linker sends the calls of rpc_barrier and service_call_limit here (Makefile.inc). */
typedef void barrier(struct rpc *r, enum service_consistency consistency, rpc_callback *next);
barrier real_barrier __asm__("__real_rpc_barrier");
barrier late_barrier __asm__("__wrap_rpc_barrier");
typedef void limit(struct service_call *c, uint64_t ms);
limit real_limit __asm__("__real_service_call_limit");
limit noted_limit __asm__("__wrap_service_call_limit");

void late_barrier(struct rpc *r, enum service_consistency consistency, rpc_callback *next)
{
    if (atomic_exchange(&responds_late, false))
        r->execution.began_us -= 8000000;
    linearizable_barriers += service_is_linearizable(consistency);
    last_allowed_ms = r->forwarding.allowed_ms;
    real_barrier(r, consistency, next);
}

void noted_limit(struct service_call *c, uint64_t ms)
{
    last_limit_ms = ms;
    real_limit(c, ms);
}

/* The leader answers after 8 s, and the member does not get the write, as when it is cut off then.
 * Its wait for the write has what is left of the 7 s, and no deadline of its own. */
START_TEST(a_forwarded_write_has_one_deadline_for_all_its_waits)
{
    struct bytes response = {.limit = BYTES_NO_LIMIT};
    int64_t id = 0;

    start_follower();
    hold_applier_until(RAFT_NEVER);
    set_until_accepted(leader, "a", "1");
    open_stream(TXN);
    send_message(A_WRITE);
    id = take_request().id;
    responds_late = true;
    pb_nest(&response, etcd_empty, &(struct etcd_header){.revision = (int64_t)result.stamp.index});
    respond(&(struct etcd_envelope){.id = id, .message = bytes_view(&response)});
    bytes_clear(&response);
    expect_message("{}");
    ck_assert(!responds_late);
    ck_assert_uint_eq(last_limit_ms, 0);
    hold_applier_until(0);
    stop();
}
END_TEST

START_TEST(the_watches_of_an_unauthenticated_client_cost_the_leader_no_round)
{
    start_member();
    post("auth/user/add", "{'name':'root', 'password':'root'}");
    post("auth/user/grant", "{'user':'root', 'role':'root'}");
    post("auth/enable", "{}");
    linearizable_barriers = 0;
    open_stream("/etcdserverpb.Watch/Watch");
    for (unsigned i = 0; i < 3; i++) {
        send_message("{'create_request':{'key':<a>}}");
        receive_message();
        ck_assert(json_is_true(field_at("canceled")));
        send_message("{'progress_request':{}}");
        expect_message("{'watch_id':-1}");
    }
    ck_assert_uint_eq(linearizable_barriers, 0);
    stop();
}
END_TEST

START_TEST(a_large_write_has_as_much_more_time_as_at_the_leader)
{
    struct bytes response = {.limit = BYTES_NO_LIMIT};

    start_follower();
    open_stream(TXN);
    send_message("{'success':[{'request_put':{'key':<a>, 'value':<%s>}}]}", letters(20 * SERVICE_TXN_BYTES_A_MS));
    pb_nest(&response, etcd_empty, &(struct etcd_header){.revision = 1});
    respond(&(struct etcd_envelope){.id = take_request().id, .message = bytes_view(&response)});
    bytes_clear(&response);
    expect_message("{}");
    ck_assert_uint_eq(last_allowed_ms, FORWARD_DEADLINE_MS + 20);
    stop();
}
END_TEST

/* ---- requests of the HTTP API ---- */

static int send_http(const char *method_and_path)
{
    const int fd = connect_to_member();

    ck_assert_int_gt(dprintf(fd, "%s HTTP/1.0\r\nRaftd-Forward: 1\r\n\r\n", method_and_path), 0);
    return fd;
}

static void respond_to_http(const struct etcd_envelope *request, uint64_t index)
{
    char text[100];

    snprintf(text, sizeof text, "HTTP/1.1 200 OK\r\nRaftd-Index: %" PRIu64 "\r\nContent-Length: 0\r\n\r\n", index);
    respond(&(struct etcd_envelope){.id = request->id, .message = view_of_text(text)});
}

/* Closes the socket. */
static void expect_http(int fd, const char *part)
{
    char text[2000] = "";

    ck_assert_int_gt(recv(fd, text, sizeof text - 1, MSG_WAITALL), 0);
    ck_assert_msg(strstr(text, part) != NULL, "\"%s\" is missing in %s", part, text);
    close(fd);
}

START_TEST(the_status_and_not_the_text_decides_whether_an_http_write_may_have_been_applied)
{
    static const struct {
        int status;
        const char *error, *expected;
    } cases[] = {
        {UNAVAILABLE, "etcdserver: server stopped", "HTTP/1.1 503"},
        {UNAVAILABLE, "etcdserver: no leader", "HTTP/1.1 503"}, /* the text that 0.7.0 compares */
        {UNAVAILABLE, "", "HTTP/1.1 503"},
        {INTERNAL, "etcdserver: no leader", "HTTP/1.1 504"},
        {RESOURCE_EXHAUSTED, "etcdserver: too many requests", "Raftd-Cause: memory"},
    };

    start_follower();
    for (size_t i = 0; i < countof(cases); i++) {
        const int fd = send_http("PUT /db/a");

        response_send_error(take_request().id, cases[i].status, cases[i].error);
        expect_http(fd, cases[i].expected);
    }
    stop();
}
END_TEST

START_TEST(a_serializable_read_waits_for_a_forwarded_http_write)
{
    start_follower();
    set_until_accepted(leader, "a", "old");
    const int fd = send_http("POST /db/a");
    const struct etcd_envelope request = take_request();
    respond_to_http(&request, result.stamp.index + 1);
    expect_http(fd, "HTTP/1.1 200");
    expect_read_to_wait_for_next_write();
    stop();
}
END_TEST

static _Atomic uint64_t age_ms; /* is added to the age of a request at each try */
static atomic_uint tries;

/* The linker sends the calls of forward_request here (Makefile.inc). */
typedef void forward(struct rpc *r, uint64_t to);
forward real_forward __asm__("__real_forward_request");
forward aged_forward __asm__("__wrap_forward_request");

void aged_forward(struct rpc *r, uint64_t to)
{
    r->execution.began_us -= 1000 * age_ms;
    tries++;
    real_forward(r, to);
}

/* The timeout of the later, small write shows that the member has checked the deadlines. */
START_TEST(a_large_change_outlasts_the_deadline_of_a_small_write)
{
    static const char *const changes[] = {"POST /undo?revision=1", "DELETE /db/?all", "PUT /backup", "POST /db/",
                                          "POST /txn?prefix=a&seen=1"};

    start_follower();
    age_ms = FORWARD_DEADLINE_MS;
    for (size_t i = 0; i < countof(changes); i++) {
        const int fd = send_http(changes[i]);
        const struct etcd_envelope request = take_request();

        expect_http(send_http("POST /txn"), "HTTP/1.1 504");
        (void)take_request();
        respond_to_http(&request, 1);
        expect_http(fd, "HTTP/1.1 200");
    }
    age_ms = 0;
    stop();
}
END_TEST

START_TEST(a_large_change_times_out_if_its_response_may_have_been_lost_with_a_link)
{
    start_follower();
    age_ms = FORWARD_DEADLINE_MS;
    const int fd = send_http("POST /undo?revision=1");
    const struct etcd_envelope request = take_request();
    struct shared *s = node_lock(leader->node);
    peer_slot(s, (raft_id)request.from)->stale_link = true;
    node_unlock(leader->node, &s);
    expect_http(fd, "HTTP/1.1 504");
    age_ms = 0;
    stop();
}
END_TEST

/* A receiver clears the interruption after it has closed its link. */
static void close_links_to_leader(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    const struct receiver *receivers = leader->node->receivers;
    struct shared *s = node_lock(leader->node);

    for (unsigned i = 0; i < NODE_RECEIVERS; i++)
        if (receivers[i].peer != 0)
            link_interrupt(receivers[i].link);
    node_unlock(leader->node, &s);
    for (unsigned i = 0; i < NODE_RECEIVERS; i++) {
        while (atomic_load(&receivers[i].own_link->interrupted)) {
            ck_assert_uint_lt(clock_now_ms(), until);
            sleep_ms(1);
        }
    }
}

/* In most rounds the write precedes the next heartbeat response, which also reopens the link. */
START_TEST(a_write_is_not_lost_on_a_link_that_the_leader_had_closed)
{
    start_follower();
    for (int round = 0; round < 5; round++) {
        close_links_to_leader();

        const int fd = send_http("PUT /db/a");
        const struct etcd_envelope request = take_request();

        respond_to_http(&request, 1);
        expect_http(fd, "HTTP/1.1 200");
    }
    stop();
}
END_TEST

/* The member opens a new link at once, so no send fails. */
START_TEST(a_large_change_times_out_if_its_request_may_have_been_lost_with_a_link)
{
    start_follower();
    age_ms = FORWARD_DEADLINE_MS;
    const int fd = send_http("POST /undo?revision=1");
    const struct etcd_envelope request = take_request();
    struct shared *s = node_lock(leader->node);
    for (unsigned i = 0; i < NODE_RECEIVERS; i++)
        if (leader->node->receivers[i].peer == (raft_id)request.from)
            link_interrupt(leader->node->receivers[i].link);
    node_unlock(leader->node, &s);
    expect_http(fd, "HTTP/1.1 504");
    age_ms = 0;
    stop();
}
END_TEST

START_TEST(an_http_write_waits_no_longer_for_a_leader_than_without_forwarding)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct service_stamp stamp;

    start_follower();
    close_server(leader);
    do {
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(1);
        service_stamp(member->node, &stamp);
    } while (stamp.leader_id != 0);
    age_ms = SERVICE_DEADLINE_MS + 100;
    tries = 0;
    expect_http(send_http("PUT /db/a"), "HTTP/1.1 503");
    ck_assert_uint_eq(tries, 1);
    age_ms = 0;
    stop();
}
END_TEST

/* ---- the renewals of a stream ---- */

#define LEASES 600

/* Sends renewals of the leases 1..count. ids[lease] becomes the id of its forwarded request. */
static void forward_renewals(int64_t *ids, int count)
{
    open_stream(KEEP_ALIVE);
    for (int lease = 1; lease <= count; lease++)
        send_message("{'ID':%d}", lease);
    for (int missing = count; missing > 0;) {
        const struct etcd_envelope request = take_request();
        const int64_t lease = lease_of(&request);

        if (ids[lease] == 0) /* else it is a copy */
            missing--;
        ids[lease] = request.id;
    }
}

START_TEST(renewals_do_not_wait_for_each_other_and_are_answered_in_order)
{
    int64_t ids[LEASES + 1] = {};

    start_follower();
    forward_renewals(ids, LEASES);
    for (int lease = LEASES; lease >= 1; lease--)
        respond_to_renewal(ids[lease], lease);
    for (int lease = 1; lease <= LEASES; lease++)
        expect_message("{'ID':%d, 'TTL':60}", lease);
    stop();
}
END_TEST

START_TEST(a_renewal_that_fails_ends_its_stream_after_the_earlier_responses)
{
    int64_t ids[5] = {};

    start_follower();
    forward_renewals(ids, 4); /* the last gets no response */
    respond_to_renewal(ids[3], 3);
    response_send_error(ids[2], UNAVAILABLE, "etcdserver: no leader");
    respond_to_renewal(ids[1], 1);
    expect_message("{'ID':1, 'TTL':60}");
    receive_message();
    expect_error(UNAVAILABLE, "no leader");
    stop();
}
END_TEST

/* ---- Alarm ---- */

/* The leader keeps sending heartbeats, so only the consultation's own timeout can end the wait. */
START_TEST(alarms_are_listed_although_the_leader_fails_the_request_or_ignores_it)
{
    start_follower();
    open_stream("/etcdserverpb.Maintenance/Alarm");
    send_message("{}");
    response_send_error(take_request().id, UNAVAILABLE, "etcdserver: no");
    expect_message("{'header':{'member_id':101}}");
    post("maintenance/alarm", "{}");
    expect("{'header':{'member_id':101}}");
    stop();
}
END_TEST

TEST_MAIN("etcd forward", alarms_are_listed_although_the_leader_fails_the_request_or_ignores_it,
          the_leader_gets_only_the_hash_of_a_password, the_leader_gets_no_hash_of_a_login_password,
          the_client_gets_the_response_or_the_error_of_the_leader,
          a_renewal_is_repeated_and_the_response_to_the_first_try_counts, a_write_is_sent_again_if_it_was_refused,
          a_request_is_not_tried_again_for_a_client_that_is_shut_out,
          the_outcome_of_a_write_is_unknown_if_its_leader_is_lost,
          a_serializable_read_waits_for_a_write_that_the_member_lacks,
          a_forwarded_write_has_one_deadline_for_all_its_waits,
          the_watches_of_an_unauthenticated_client_cost_the_leader_no_round,
          a_large_write_has_as_much_more_time_as_at_the_leader,
          the_status_and_not_the_text_decides_whether_an_http_write_may_have_been_applied,
          a_serializable_read_waits_for_a_forwarded_http_write, a_large_change_outlasts_the_deadline_of_a_small_write,
          a_large_change_times_out_if_its_response_may_have_been_lost_with_a_link,
          a_large_change_times_out_if_its_request_may_have_been_lost_with_a_link,
          a_write_is_not_lost_on_a_link_that_the_leader_had_closed,
          an_http_write_waits_no_longer_for_a_leader_than_without_forwarding,
          renewals_do_not_wait_for_each_other_and_are_answered_in_order,
          a_renewal_that_fails_ends_its_stream_after_the_earlier_responses)
