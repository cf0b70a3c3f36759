#include "etcd_test.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../filler.h"
#include "api_common/context.h"
#include "base/clock.h"
#include "base/text.h"
#include "cmd/apis.h"
#include "etcd/limits.h"
#include "etcd/message/message_json.h"
#include "etcd/message/messages.h"
#include "etcd/methods.h"
#include "server/state/integrity.h"
#include "wire/base64.h"

#define NO_LIMIT      (SIZE_MAX / 2)
#define RECEIVE_BYTES 65536
#define GRPC_PREFIX   5 /* bytes before a message: 0, and its size, big-endian */

struct server *const member = &servers[0];
struct server *const leader = &servers[1];

static struct apis *apis;
static struct sockaddr_in address;
static int reserved_port = -1;
static const char *token;
static bool requires_leader;
static unsigned leaderless_ms = TIMEOUT_MS;
static json_t *response;
static struct bytes filler = {.limit = NO_LIMIT};

/* The last post. */
static struct {
    int fd;
    struct bytes received;
    enum { IN_HEAD, BETWEEN_CHUNKS, IN_CHUNK } place;
    struct bytes message; /* as far as earlier chunks have had it */
} posted = {.fd = -1, .received.limit = NO_LIMIT, .message.limit = NO_LIMIT};

/* The gRPC stream, on a connection of its own. */
static struct {
    int fd;
    nghttp2_session *session;
    int32_t id;
    const struct pb_field *request, *response;
    struct bytes unsent, received;
    bool is_held, ended;
    int status;
    char error[256];
} stream = {.fd = -1, .unsent.limit = NO_LIMIT, .received.limit = NO_LIMIT};

/* ---- the member ---- */

static struct users *users;

struct users *member_users(void)
{
    if (users == NULL)
        users = users_new();
    return users;
}

/* After a linearizable read the member leads, and has applied all of its log. */
static void await_member(void)
{
    char value[1];

    node_await_own_leadership(member->node, TIMEOUT_MS);
    ck_assert_int_eq(get(member, "no such key", SERVICE_LINEARIZABLE, value, sizeof value), SERVICE_NOT_FOUND);
}

static void start_http(void)
{
    struct apis_options options = {.server = &(struct options){.listen = "127.0.0.1", .port = ntohs(address.sin_port)},
                                   .workers = 1,
                                   .users = member_users(),
                                   .limits = http_limits_default,
                                   .api = {.max_value_size = VALUE_MAX,
                                           .max_txn_ops = (unsigned)member->options.max_txn_ops,
                                           .progress_notify_ms = 20,
                                           .watch_progress_ms = 20}};
    struct why why = {};

    options.limits.tick_ms = 10;
    options.limits.leaderless_ms = leaderless_ms;
    ck_assert_msg(apis_start(&options, member->node, &apis, &why) == 0, "%s", why.text);
}

static void close_post(void)
{
    if (posted.fd >= 0)
        close(posted.fd);
    posted.fd = -1;
    posted.place = IN_HEAD;
    bytes_clear(&posted.received);
    bytes_clear(&posted.message);
}

static void close_member(void)
{
    close_post();
    close_stream();
    apis_stop(apis);
    close_server(member);
}

static void configure_member(void)
{
    begin_test();
    reserved_port = reserve_port(&address);
    new_server(0);
    member->options.profile = PROFILE_RAFTD;
    member->options.max_db_size = 256u << 20;
    member->options.max_value_size = VALUE_MAX;
    member->options.max_txn_ops = OPTIONS_TXN_OPS_DEFAULT;
    snprintf(member->options.client, ADDRESS_MAX, "127.0.0.1:%u", ntohs(address.sin_port));
}

void start_member(void)
{
    configure_member();
    bootstrap(member);
    await_member();
    start_http();
}

void start_follower(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    configure_member();
    bootstrap(new_server(1));
    set_until_accepted(leader, "first", "1");
    join(leader, member);
    while (voters_of(member) < 2 && clock_now_ms() < until)
        sleep_ms(5);
    ck_assert_value(member, "first", "1");
    start_http();
}

void start_joiner(void)
{
    configure_member();
    open_node(member);
    start_http();
}

void allow_leaderless_ms(unsigned ms)
{
    leaderless_ms = ms;
}

void restart_member(void)
{
    close_member();
    reopen_at_new_port(member);
    await_member();
    start_http();
}

void reject_new_requests(void)
{
    http_drain(apis->http, 0);
}

void stop_member(void)
{
    close_member();
    if (leader->node != NULL)
        close_server(leader);
    close(reserved_port);
    token = NULL;
    requires_leader = false;
    leaderless_ms = TIMEOUT_MS;
    json_decref(response);
    response = NULL;
    bytes_clear(&filler);
    end_test();
    users_free(users);
    users = NULL;
}

void quarantine_store(void)
{
    struct shared *s = node_lock(member->node);

    integrity_quarantine(s, "a test says so");
    node_unlock(member->node, &s);
}

uint64_t counted_response_bytes(void)
{
    return atomic_load(&apis->context->counts->message_bytes_out);
}

void await_watches(unsigned count)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (atomic_load(&apis->context->watches.count) != count) {
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(5);
    }
}

/* ---- the notation ---- */

/* Returns real JSON, for the caller to clear. */
[[gnu::format(printf, 1, 0)]]
static struct bytes expand(const char *format, va_list arguments)
{
    struct bytes json = {.limit = NO_LIMIT};
    char *text = NULL;

    ck_assert_int_ge(vasprintf(&text, format, arguments), 0);
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '<') {
            size_t size = strcspn(at + 1, ">");

            bytes_append_char(&json, '"');
            base64_encode(&json, view_of(at + 1, size));
            bytes_append_char(&json, '"');
            at += size + 1;
        } else if (*at == '\'') {
            bytes_append_char(&json, '"');
        } else {
            bytes_append_char(&json, *at);
        }
    }
    free(text);
    return json;
}

static json_t *parse(struct view json)
{
    json_error_t error;
    json_t *value = json_loadb((const char *)json.data, json.size, JSON_REJECT_DUPLICATES, &error);

    ck_assert_msg(value != NULL, "%s: %.*s", error.text, json.size < 500 ? (int)json.size : 500, json.data);
    return value;
}

const char *letters(size_t count)
{
    bytes_reset(&filler);
    fill_incompressible(bytes_reserve(&filler, count + 1), count, 1);
    filler.data[0] = 'x';
    filler.data[count] = '\0';
    return (const char *)filler.data;
}

/* ---- sockets ---- */

int connect_to_member(void)
{
    const struct timeval patience = {.tv_sec = TIMEOUT_MS / 1000};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void send_all(int fd, struct view bytes)
{
    ck_assert_int_eq(send(fd, bytes.data, bytes.size, MSG_NOSIGNAL), (ssize_t)bytes.size);
}

/* False: the member has closed the connection. */
static bool receive_more(int fd, struct bytes *out)
{
    ssize_t size = TEMP_FAILURE_RETRY(recv(fd, bytes_reserve(out, RECEIVE_BYTES), RECEIVE_BYTES, 0));

    ck_assert_msg(size >= 0, "the member does not answer");
    out->size += (size_t)size;
    return size > 0;
}

/* ---- the gateway ---- */

void use_token(const char *text)
{
    token = text;
}

/* In a stream the gateway wraps each message in "result", and an error in "error". */
static void set_response(json_t *line)
{
    json_t *inner = json_object_get(line, "result");

    if (json_is_object(json_object_get(line, "error")))
        inner = json_object_get(line, "error");
    json_decref(response);
    response = json_incref(inner != NULL ? inner : line);
    json_decref(line);
}

/* For a line that ends with CR LF, without these. */
static void take_framing(struct view line)
{
    switch (posted.place) {
    case IN_HEAD:
        if (line.size == 0)
            posted.place = BETWEEN_CHUNKS;
        break;
    case BETWEEN_CHUNKS:
        posted.place = IN_CHUNK;
        break;
    case IN_CHUNK:
        bytes_append(&posted.message, line.data, line.size);
        posted.place = BETWEEN_CHUNKS;
        break;
    }
}

/* The lines of the head and those around chunks end with CR LF; each other one ends a message. */
bool receive_line(void)
{
    struct bytes *in = &posted.received;
    bool found = false;

    while (!found) {
        const uint8_t *end = in->size > 0 ? memchr(in->data, '\n', in->size) : NULL;

        if (end == NULL && !receive_more(posted.fd, in))
            return false;
        if (end == NULL)
            continue;
        found = end > in->data && end[-1] != '\r';
        if (found) {
            bytes_append(&posted.message, in->data, (size_t)(end - in->data));
            set_response(parse(bytes_view(&posted.message)));
            bytes_reset(&posted.message);
        } else if (end > in->data) {
            take_framing(view_of(in->data, (size_t)(end - in->data) - 1));
        }
        bytes_consume(in, (size_t)(end - in->data) + 1);
    }
    return true;
}

void post(const char *path, const char *format, ...)
{
    struct bytes request = {.limit = NO_LIMIT};
    struct bytes body;
    va_list arguments;

    va_start(arguments, format);
    body = expand(format, arguments);
    va_end(arguments);
    bytes_printf(&request, "POST /v3/%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n", path);
    if (token != NULL)
        bytes_printf(&request, "Authorization: %s\r\n", token);
    if (requires_leader)
        bytes_printf(&request, "Grpc-Metadata-Hasleader: true\r\n");
    bytes_printf(&request, "Content-Length: %zu\r\n\r\n", body.size);
    bytes_append(&request, body.data, body.size);

    close_post();
    posted.fd = connect_to_member();
    send_all(posted.fd, bytes_view(&request));
    bytes_clear(&request);
    bytes_clear(&body);
    ck_assert_msg(receive_line(), "the answer to %s has no message", path);
}

long put(const char *key, const char *value)
{
    post("kv/put", "{'key':<%s>, 'value':<%s>}", key, value);
    expect("{}");
    return number_at("header.revision");
}

long erase(const char *key)
{
    post("kv/deleterange", "{'key':<%s>}", key);
    expect("{'deleted':1}");
    return number_at("header.revision");
}

long put_with_ttl(const char *key, const char *value, unsigned ttl_ms)
{
    const struct service_write set = {
        .op = SERVICE_SET, .key = view_of_text(key), .value = view_of_text(value), .ttl_ms = ttl_ms};

    service_write(member->node, &set, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    return (long)result.stamp.index;
}

/* ---- gRPC ---- */

static ssize_t give_data(nghttp2_session *, int32_t, uint8_t *buffer, size_t size, uint32_t *, nghttp2_data_source *,
                         void *)
{
    if (stream.unsent.size == 0)
        return NGHTTP2_ERR_DEFERRED;
    if (size > stream.unsent.size)
        size = stream.unsent.size;
    memcpy(buffer, stream.unsent.data, size);
    bytes_consume(&stream.unsent, size);
    return (ssize_t)size;
}

static int take_data(nghttp2_session *, uint8_t, int32_t, const uint8_t *data, size_t size, void *)
{
    bytes_append(&stream.received, data, size);
    return 0;
}

static int take_header(nghttp2_session *, const nghttp2_frame *, const uint8_t *name, size_t, const uint8_t *value,
                       size_t, uint8_t, void *)
{
    if (strcmp((const char *)name, "grpc-status") == 0) {
        stream.ended = true;
        stream.status = (int)strtol((const char *)value, NULL, 10);
    }
    if (strcmp((const char *)name, "grpc-message") == 0)
        snprintf(stream.error, sizeof stream.error, "%s", (const char *)value);
    return 0;
}

static void send_frames(void)
{
    const uint8_t *frame = NULL;
    ssize_t size = nghttp2_session_mem_send(stream.session, &frame);

    while (size > 0) {
        send_all(stream.fd, view_of(frame, (size_t)size));
        size = nghttp2_session_mem_send(stream.session, &frame);
    }
    ck_assert_int_eq(size, 0);
}

void require_leader(void)
{
    requires_leader = true;
}

static void choose_messages(const char *grpc_path)
{
    const struct rpc_method *method = method_of_grpc_path(&etcd_methods, view_of_text(grpc_path));

    ck_assert_ptr_nonnull(method);
    stream.request = method->request;
    stream.response = method->response;
}

void open_stream(const char *grpc_path)
{
    char lines[][2][TIMED_TOKEN_SIZE] = {{":path", ""},       {":method", "POST"},
                                         {":scheme", "http"}, {"content-type", "application/grpc"},
                                         {"hasleader", ""},   {"token", ""}};
    enum { PATH_LINE = 0, LEADER_LINE = 4, TOKEN_LINE, LINES };
    nghttp2_nv fields[LINES];
    nghttp2_session_callbacks *on = NULL;

    close_stream();
    choose_messages(grpc_path);
    snprintf(lines[PATH_LINE][1], sizeof lines[0][1], "%s", grpc_path);
    snprintf(lines[LEADER_LINE][1], sizeof lines[0][1], "%s", requires_leader ? "true" : "false");
    if (token != NULL)
        snprintf(lines[TOKEN_LINE][1], sizeof lines[0][1], "%s", token);
    for (size_t i = 0; i < LINES; i++)
        fields[i] = (nghttp2_nv){(uint8_t *)lines[i][0], (uint8_t *)lines[i][1], strlen(lines[i][0]),
                                 strlen(lines[i][1]), NGHTTP2_NV_FLAG_NONE};

    ck_assert_int_eq(nghttp2_session_callbacks_new(&on), 0);
    nghttp2_session_callbacks_set_on_header_callback(on, take_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, take_data);
    ck_assert_int_eq(nghttp2_session_client_new(&stream.session, on, NULL), 0);
    nghttp2_session_callbacks_del(on);
    ck_assert_int_eq(nghttp2_submit_settings(stream.session, NGHTTP2_FLAG_NONE, NULL, 0), 0);
    stream.id = nghttp2_submit_request(stream.session, NULL, fields, token != NULL ? LINES : TOKEN_LINE,
                                       &(nghttp2_data_provider){.read_callback = give_data}, NULL);
    stream.fd = connect_to_member();
    ck_assert_int_eq(setsockopt(stream.fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)), 0);
    send_frames();
}

void close_stream(void)
{
    if (stream.fd < 0)
        return;
    close(stream.fd);
    stream.fd = -1;
    nghttp2_session_del(stream.session);
    bytes_clear(&stream.unsent);
    bytes_clear(&stream.received);
    stream.is_held = false;
    stream.ended = false;
    stream.error[0] = '\0';
}

void send_protobuf(struct view message)
{
    const uint32_t size = htonl((uint32_t)message.size);

    bytes_append_char(&stream.unsent, 0);
    bytes_append(&stream.unsent, &size, sizeof size);
    bytes_append(&stream.unsent, message.data, message.size);
    (void)nghttp2_session_resume_data(stream.session, stream.id);
    if (!stream.is_held)
        send_frames();
}

void hold_messages(void)
{
    stream.is_held = true;
}

void send_message(const char *format, ...)
{
    struct bytes message = {.limit = NO_LIMIT};
    struct why why = {};
    struct bytes json;
    va_list arguments;

    va_start(arguments, format);
    json = expand(format, arguments);
    va_end(arguments);
    ck_assert_msg(message_from_json(stream.request, bytes_view(&json), GATEWAY_VALUES_MIN, &message, &why) == 0, "%s",
                  why.text);
    send_protobuf(bytes_view(&message));
    bytes_clear(&message);
    bytes_clear(&json);
}

/* False: the stream has not received a whole message. */
static bool first_message(struct view *out)
{
    uint32_t size = 0;

    if (stream.received.size < GRPC_PREFIX)
        return false;
    memcpy(&size, stream.received.data + 1, sizeof size);
    *out = view_of(stream.received.data + GRPC_PREFIX, ntohl(size));
    return stream.received.size >= GRPC_PREFIX + out->size;
}

void receive_message(void)
{
    struct bytes buffer = {.limit = NO_LIMIT};
    struct view message;

    stream.is_held = false;
    send_frames();
    while (!first_message(&message) && !stream.ended) {
        ck_assert(receive_more(stream.fd, &buffer));
        ck_assert_int_eq(nghttp2_session_mem_recv(stream.session, buffer.data, buffer.size), (ssize_t)buffer.size);
        bytes_reset(&buffer);
        send_frames();
    }
    if (first_message(&message)) {
        message_to_json(stream.response, message, &buffer);
        bytes_consume(&stream.received, GRPC_PREFIX + message.size);
        set_response(parse(bytes_view(&buffer)));
    } else {
        set_response(json_pack("{s:i, s:s}", "code", stream.status, "message", stream.error));
    }
    bytes_clear(&buffer);
}

/* ---- responses ---- */

json_t *field_at(const char *path)
{
    struct view rest = view_of_text(path);
    json_t *value = response;

    while (rest.size > 0) {
        char name[32];

        ck_assert_int_eq(text_copy(name, sizeof name, text_cut(&rest, '.')), 0);
        if (json_is_array(value))
            value = json_array_get(value, strtoul(name, NULL, 10));
        else
            value = json_object_get(value, name);
    }
    return value;
}

static long number_of(const json_t *value)
{
    if (json_is_string(value))
        return strtol(json_string_value(value), NULL, 10);
    return (long)json_integer_value(value);
}

long number_at(const char *path)
{
    return number_of(field_at(path));
}

/* The last four are the gateway's other ways to say an error's code and message. */
static bool may_be_left_out(const char *name)
{
    static const char *const names[] = {"header",    "cluster_id",      "member_id",    "revision",
                                        "raft_term", "create_revision", "mod_revision", "version",
                                        "error",     "grpc_code",       "http_code",    "http_status"};

    for (size_t i = 0; i < countof(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static bool matches(json_t *got, json_t *expected);

static bool object_matches(json_t *got, json_t *expected)
{
    const char *name = NULL;
    json_t *value = NULL;

    json_object_foreach(expected, name, value)
    {
        if (!matches(json_object_get(got, name), value))
            return false;
    }
    json_object_foreach(got, name, value)
    {
        if (json_object_get(expected, name) == NULL && !may_be_left_out(name))
            return false;
    }
    return true;
}

static bool array_matches(json_t *got, json_t *expected)
{
    for (size_t i = 0; i < json_array_size(expected); i++)
        if (!matches(json_array_get(got, i), json_array_get(expected, i)))
            return false;
    return json_array_size(got) == json_array_size(expected);
}

static bool matches(json_t *got, json_t *expected)
{
    if (got == NULL)
        return false;
    if (json_is_object(expected))
        return json_is_object(got) && object_matches(got, expected);
    if (json_is_array(expected))
        return json_is_array(got) && array_matches(got, expected);
    if (json_is_integer(expected))
        return number_of(got) == number_of(expected);
    return json_equal(got, expected);
}

const char *difference(const char *format, ...)
{
    static char text[2000];
    json_auto_t *expected = NULL;
    char *dumps[2];
    struct bytes json;
    va_list arguments;

    va_start(arguments, format);
    json = expand(format, arguments);
    va_end(arguments);
    expected = parse(bytes_view(&json));
    bytes_clear(&json);
    if (matches(response, expected))
        return NULL;
    dumps[0] = json_dumps(expected, JSON_COMPACT);
    dumps[1] = json_dumps(response, JSON_COMPACT);
    snprintf(text, sizeof text, "\nexpected %.900s\n     got %.900s", dumps[0], dumps[1]);
    free(dumps[0]);
    free(dumps[1]);
    return text;
}
