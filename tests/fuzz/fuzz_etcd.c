/* etcd's API of a real member that is alone in its cluster. The first byte chooses what the input
 * is: frames of HTTP/2, actions of a gRPC client, or a request to the gateway. Answers must be well
 * formed, each call but a watch must end, and nothing may stay of a client that has gone. */
#include <arpa/inet.h>
#include <errno.h>
#include <ftw.h>
#include <jansson.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdcountof.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/logger.h"
#include "choices.h"
#include "cmd/apis.h"
#include "etcd/rpc/transport.h"
#include "fuzz.h"
#include "scratch.h"
#include "server/node.h"
#include "wire/txn.h"

#define PATIENCE_MS      60000
#define MESSAGE_MAX      16384
#define GRPC_FRAME_BYTES 5  /* before each message */
#define CALLS            16 /* of one input */
#define FRAME_HEAD       9
#define PB               "/etcdserverpb."

static const struct method_paths {
    const char *grpc, *gateway;
    const struct pb_field *response;
} methods[] = {
    {PB "KV/Range", "kv/range", etcd_range_response},
    {PB "KV/Put", "kv/put", etcd_put_response},
    {PB "KV/DeleteRange", "kv/deleterange", etcd_delete_response},
    {PB "KV/Txn", "kv/txn", etcd_txn_response},
    {PB "KV/Compact", "kv/compaction", etcd_empty},
    {PB "Watch/Watch", "watch", etcd_watch_response},
    {PB "Lease/LeaseGrant", "lease/grant", etcd_lease_response},
    {PB "Lease/LeaseRevoke", "kv/lease/revoke", etcd_empty},
    {PB "Lease/LeaseKeepAlive", "lease/keepalive", etcd_lease_response},
    {PB "Lease/LeaseTimeToLive", "lease/timetolive", etcd_lease_response},
    {PB "Lease/LeaseLeases", "lease/leases", etcd_leases_response},
    {PB "Cluster/MemberList", "cluster/member/list", etcd_members_response},
    {PB "Maintenance/Status", "maintenance/status", etcd_status_response},
    {PB "Maintenance/Alarm", "maintenance/alarm", etcd_alarm_response},
    {PB "Maintenance/HashKV", "maintenance/hashkv", etcd_hash_kv_response},
    {PB "Maintenance/Snapshot", "maintenance/snapshot", etcd_snapshot_response},
    {PB "Auth/Authenticate", "auth/authenticate", etcd_authenticate_response},
    {"/grpc.health.v1.Health/Check", "health", etcd_health_response},
    {PB "Cluster/MemberAdd", "cluster/member/add", etcd_member_add_response},
    {"/v3lockpb.Lock/Unlock", "lock/unlock", etcd_empty},
    {"/v3electionpb.Election/Proclaim", "election/proclaim", etcd_empty},
    {"/v3electionpb.Election/Resign", "election/resign", etcd_empty},
    {"/v3electionpb.Election/Leader", "election/leader", etcd_leader_response},
    {PB "Cluster/MemberRemove", "cluster/member/remove", etcd_members_response},
    {PB "Cluster/MemberPromote", "cluster/member/promote", etcd_members_response},
    {PB "Maintenance/MoveLeader", "maintenance/transfer-leadership", etcd_empty},
    /* Not AuthEnable, which would shut all later inputs out. */
    {PB "Auth/AuthDisable", "auth/disable", etcd_empty},
    {PB "Auth/AuthStatus", "auth/status", etcd_auth_status_response},
    {PB "Auth/UserAdd", "auth/user/add", etcd_empty},
    {PB "Auth/UserChangePassword", "auth/user/changepw", etcd_empty},
    {PB "Auth/UserDelete", "auth/user/delete", etcd_empty},
    {PB "Auth/UserGrantRole", "auth/user/grant", etcd_empty},
    {PB "Auth/UserRevokeRole", "auth/user/revoke", etcd_empty},
    {PB "Auth/UserGet", "auth/user/get", etcd_roles_response},
    {PB "Auth/UserList", "auth/user/list", etcd_users_response},
    {PB "Auth/RoleAdd", "auth/role/add", etcd_empty},
    {PB "Auth/RoleDelete", "auth/role/delete", etcd_empty},
    {PB "Auth/RoleGrantPermission", "auth/role/grant", etcd_empty},
    {PB "Auth/RoleRevokePermission", "auth/role/revoke", etcd_empty},
    {PB "Auth/RoleGet", "auth/role/get", etcd_permissions_response},
    {PB "Auth/RoleList", "auth/role/list", etcd_roles_response},
};

static struct datadir *datadir;
static struct node *node;
static struct users *users;
static struct apis *apis;
static struct sockaddr_in address;
static struct bytes received = {.limit = SIZE_MAX / 2};

/* ---- the member ---- */

/* The socket stays bound and does not listen, which keeps the port for the member. */
static uint16_t reserve_port(char text[ADDRESS_MAX])
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    socklen_t size = sizeof address;

    address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    CHECK(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0);
    CHECK(bind(fd, (struct sockaddr *)&address, size) == 0);
    CHECK(getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    snprintf(text, ADDRESS_MAX, "127.0.0.1:%u", ntohs(address.sin_port));
    return ntohs(address.sin_port);
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static void stop_member(void)
{
    apis_stop(apis);
    users_free(users);
    node_close(node);
    datadir_close(datadir);
    CHECK(nftw(scratch, remove_one, 4, FTW_DEPTH | FTW_PHYS) == 0);
}

static void start_member(void)
{
    struct apis_options h = {.workers = 2,
                             .limits = http_limits_default,
                             .api = {.max_value_size = 1024,
                                     .max_txn_ops = OPTIONS_TXN_OPS_DEFAULT,
                                     .progress_notify_ms = API_WATCH_PROGRESS_MS,
                                     .watch_progress_ms = API_WATCH_PROGRESS_MS}};
    struct options o = {.listen = "127.0.0.1",
                        .election_ms = 1000,
                        .heartbeat_ms = 100,
                        .max_db_size = 256u << 20,
                        .max_value_size = h.api.max_value_size,
                        .log_max_entries = 1000,
                        .log_max_size = 4u << 20,
                        .threads = 2};
    static char path[512];
    struct why why = {};

    signal(NODE_SIGNAL, SIG_IGN); /* the next write shows a failure */
    logger_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "one");
    o.peer_port = reserve_port(o.peer);
    o.port = reserve_port(o.client);
    snprintf(path, sizeof path, "%s", scratch_path(""));
    o.datadir = path;
    CHECK(datadir_open(path, o.client, &datadir, &why) == 0);
    if (datadir_wipe(datadir, &(struct identity){.id = 1, .name = "one"}, &why) != 0 ||
        node_bootstrap(&o, "", datadir, &why) != 0 || node_open(&o, datadir, &(struct node_setup){}, &node, &why) != 0)
        DIE("%s", why.text);
    node_await_own_leadership(node, PATIENCE_MS);
    users = users_new();
    h.users = users;
    h.server = &o;
    CHECK(apis_start(&h, node, &apis, &why) == 0);
    /* OpenSSL registers its cleanup, which then runs after the threads have ended. */
    CHECK(OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL) == 1);
    atexit(stop_member);
}

/* Deletes all keys and leases, so that only revisions depend on earlier inputs. */
static void empty_store(void)
{
    struct bytes steps = {.limit = MESSAGE_MAX};
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct txn_step all = {.kind = TXN_DELETE, .end = TXN_END_OF_KEYS};
    struct service_result result;

    txn_append(&steps, &all);
    all.key = record_lease_key(0, buffer);
    all.is_lease = true;
    txn_append(&steps, &all);
    service_write(node, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, PATIENCE_MS, &result);
    CHECK(result.code == SERVICE_OK);
    bytes_clear(&steps);
}

/* Appends to `received`. False: the connection has ended. */
static bool receive(int fd)
{
    ssize_t n = TEMP_FAILURE_RETRY(recv(fd, bytes_reserve(&received, MESSAGE_MAX), MESSAGE_MAX, 0));

    CHECK(n >= 0 || errno == ECONNRESET); /* instead of no response */
    received.size += n > 0 ? (size_t)n : 0;
    return n > 0;
}

/* ---- frames ---- */

static void send_frames(int fd, struct choices *c)
{
    static const char preface[] = NGHTTP2_CLIENT_MAGIC "\0\0\0\4\0\0\0\0\0"; /* with SETTINGS */
    size_t at = 0;

    CHECK(send(fd, preface, sizeof preface - 1, MSG_NOSIGNAL) > 0);
    CHECK(receive(fd));
    (void)send(fd, c->at, c->left, MSG_NOSIGNAL);
    empty_store(); /* meanwhile some calls end; the others lose their client */
    (void)shutdown(fd, SHUT_WR);
    while (receive(fd))
        ;
    while (at + FRAME_HEAD <= received.size) {
        const uint8_t *head = received.data + at;

        CHECK(at == 0 ? head[3] == NGHTTP2_SETTINGS : head[3] <= NGHTTP2_CONTINUATION);
        at += FRAME_HEAD + (size_t)(head[0] << 16 | head[1] << 8 | head[2]);
    }
    CHECK(at == received.size);
}

/* ---- gRPC, with nghttp2 as the client, which checks the frames ---- */

static struct client_call {
    const struct method_paths *method;
    struct bytes out, in;
    bool ended, cancelled, has_status, succeeded;
} calls[CALLS];
static unsigned call_count;
static bool pinged;

static ssize_t read_body(nghttp2_session *, int32_t stream, uint8_t *buffer, size_t size, uint32_t *flags,
                         nghttp2_data_source *, void *)
{
    struct client_call *call = &calls[stream / 2];

    size = MIN(size, call->out.size);
    if (size > 0)
        memcpy(buffer, call->out.data, size);
    bytes_consume(&call->out, size);
    *flags = call->ended && call->out.size == 0 ? NGHTTP2_DATA_FLAG_EOF : 0;
    return size > 0 || call->ended ? (ssize_t)size : NGHTTP2_ERR_DEFERRED;
}

static int on_data(nghttp2_session *, uint8_t, int32_t stream, const uint8_t *data, size_t size, void *)
{
    bytes_append(&calls[stream / 2].in, data, size);
    return 0;
}

static int on_header(nghttp2_session *, const nghttp2_frame *frame, const uint8_t *name, size_t, const uint8_t *value,
                     size_t size, uint8_t, void *)
{
    struct client_call *call = &calls[frame->hd.stream_id / 2];

    if (strcmp((const char *)name, "grpc-status") == 0) {
        CHECK(!call->has_status && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0);
        call->has_status = true;
        call->succeeded = view_equal(view_of(value, size), view_of_text("0"));
    }
    return 0;
}

static int on_frame(nghttp2_session *, const nghttp2_frame *frame, void *)
{
    if (frame->hd.type == NGHTTP2_GOAWAY)
        DIE("GOAWAY %u: %.*s", frame->goaway.error_code, (int)frame->goaway.opaque_data_len,
            (const char *)frame->goaway.opaque_data);
    pinged = pinged && frame->hd.type != NGHTTP2_PING;
    return 0;
}

static int on_invalid(nghttp2_session *, const nghttp2_frame *, int error, void *)
{
    DIE("invalid frame: %s", nghttp2_strerror(error));
}

static bool awaits_response(void)
{
    for (const struct client_call *c = calls; c < calls + call_count; c++)
        if (c->ended && !c->cancelled && !c->has_status && c->method->response != etcd_watch_response)
            return true;
    return pinged;
}

/* Sends what is queued, and waits for the calls whose request is complete. */
static void settle(int fd, nghttp2_session *s)
{
    const uint8_t *frame = NULL;

    pinged = nghttp2_submit_ping(s, NGHTTP2_FLAG_NONE, NULL) == 0;
    while (awaits_response()) {
        for (ssize_t n; (n = nghttp2_session_mem_send(s, &frame)) != 0;)
            CHECK(n > 0 && send(fd, frame, (size_t)n, MSG_NOSIGNAL) == n);
        bytes_reset(&received);
        CHECK(receive(fd));
        CHECK(nghttp2_session_mem_recv(s, received.data, received.size) >= 0);
    }
}

static void open_call(nghttp2_session *s, const struct method_paths *method)
{
    char lines[][2][48] = {{":path", ""},
                           {":method", "POST"},
                           {":scheme", "http"},
                           {"content-type", "application/grpc"},
                           {"hasleader", "true"}};
    nghttp2_nv fields[countof(lines)];
    const size_t count = countof(fields);

    snprintf(lines[0][1], sizeof lines[0][1], "%s", method->grpc);
    for (size_t i = 0; i < count; i++)
        fields[i] = (nghttp2_nv){(uint8_t *)lines[i][0], (uint8_t *)lines[i][1], strlen(lines[i][0]),
                                 strlen(lines[i][1]), NGHTTP2_NV_FLAG_NONE};
    calls[call_count++] = (struct client_call){method, .out.limit = SIZE_MAX / 2, .in.limit = SIZE_MAX / 2};
    CHECK(nghttp2_submit_request(s, NULL, fields, count - call_count % 2,
                                 &(nghttp2_data_provider){.read_callback = read_body}, NULL) > 0);
}

/* An action is one byte; its high bits count the calls back from the newest. */
static void act(int fd, nghttp2_session *s, struct choices *c)
{
    enum { OPEN, MESSAGE, LAST_MESSAGE, MANY_MESSAGES, BYTES, END, CANCEL, SETTLE, ACTIONS };
    unsigned byte = choose_byte(c), action = call_count > 0 ? byte % ACTIONS : OPEN;
    unsigned which = call_count > 0 ? call_count - 1 - byte / ACTIONS % call_count : 0;
    struct client_call *call = &calls[which];

    if (action == OPEN && call_count < CALLS) {
        open_call(s, &methods[choose(c, countof(methods))]);
    } else if (action == OPEN || action == SETTLE) {
        settle(fd, s);
    } else if (action == CANCEL && !call->cancelled) {
        call->cancelled = true;
        (void)nghttp2_submit_rst_stream(s, NGHTTP2_FLAG_NONE, (int32_t)(2 * which + 1), NGHTTP2_CANCEL);
    } else if (!call->ended && !call->cancelled) {
        uint8_t message[GRPC_FRAME_BYTES + UINT8_MAX] = {[GRPC_FRAME_BYTES - 1] = action != END ? choose_byte(c) : 0};
        size_t size = GRPC_FRAME_BYTES + (size_t)message[GRPC_FRAME_BYTES - 1],
               from = action >= BYTES ? GRPC_FRAME_BYTES : 0;

        for (size_t i = GRPC_FRAME_BYTES; i < size; i++)
            message[i] = choose_byte(c);
        for (unsigned i = 0; i < (action == MANY_MESSAGES ? 64u : 1); i++)
            bytes_append(&call->out, message + from, size - from);
        call->ended = action == LAST_MESSAGE || action == END;
        (void)nghttp2_session_resume_data(s, (int32_t)(2 * which + 1));
    }
}

static void check_message(const struct pb_field *fields, struct view in)
{
    for (struct pb_item item; pb_next(&in, &item);) {
        const struct pb_field *f = fields;

        while (f->number != 0 && f->number != item.number)
            f++;
        CHECK(f->number != 0);
        CHECK((f->type > PB_ENUMS) == (item.bytes.data != NULL));
        if (f->type == PB_MESSAGE)
            check_message(f->fields, item.bytes);
    }
    CHECK(in.size == 0);
}

static void check_call(const struct client_call *call)
{
    const struct method_paths *m = call->method;
    bool streams = m->response == etcd_watch_response || m->response == etcd_snapshot_response ||
                   strstr(m->grpc, "KeepAlive") != NULL;
    size_t at = 0, count = 0;

    for (uint32_t size = 0; at + GRPC_FRAME_BYTES <= call->in.size; at += GRPC_FRAME_BYTES + size, count++) {
        CHECK(call->in.data[at] == 0);
        memcpy(&size, call->in.data + at + 1, sizeof size);
        size = ntohl(size);
        if (size <= call->in.size - at - GRPC_FRAME_BYTES)
            check_message(m->response, view_of(call->in.data + at + GRPC_FRAME_BYTES, size));
    }
    CHECK(!call->has_status || at == call->in.size);
    CHECK(!call->has_status || streams || count == (call->succeeded ? 1 : 0));
}

static void make_calls(int fd, struct choices *c)
{
    const nghttp2_settings_entry window = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 65536u >> choose(c, 12)};
    nghttp2_session_callbacks *on = NULL;
    nghttp2_session *s = NULL;

    CHECK(nghttp2_session_callbacks_new(&on) == 0);
    nghttp2_session_callbacks_set_on_header_callback(on, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(on, on_invalid);
    CHECK(nghttp2_session_client_new(&s, on, NULL) == 0);
    nghttp2_session_callbacks_del(on);
    CHECK(nghttp2_submit_settings(s, NGHTTP2_FLAG_NONE, &window, 1) == 0);
    for (unsigned i = 0; i < 4 * CALLS && c->left > 0; i++)
        act(fd, s, c);
    settle(fd, s);
    nghttp2_session_del(s);
    while (call_count > 0) {
        check_call(&calls[--call_count]);
        bytes_clear(&calls[call_count].out);
        bytes_clear(&calls[call_count].in);
    }
}

/* ---- the gateway ---- */

/* etcd gives these the status Unknown, and so its gateway 500. */
static bool is_refusal_with_500(void)
{
    static const char *const texts[] = {"\"election: no leader\"", "\"election: not leader\"",
                                        " field must be provided\"", "\"bcrypt: password length exceeds 72 bytes\""};

    for (size_t i = 0; i < countof(texts); i++)
        if (memmem(received.data, received.size, texts[i], strlen(texts[i])) != NULL)
            return true;
    return false;
}

static void post(int fd, struct choices *c)
{
    const struct method_paths *m = &methods[choose(c, countof(methods))];
    bool watches = m->response == etcd_watch_response;
    struct bytes request = {.limit = SIZE_MAX / 2};

    bytes_printf(&request, "POST /v3/%s HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n",
                 m->gateway, c->left);
    bytes_append(&request, c->at, c->left);
    CHECK(send(fd, request.data, request.size, MSG_NOSIGNAL) == (ssize_t)request.size);
    bytes_clear(&request);
    while (receive(fd) && !(watches && memmem(received.data, received.size, "}\n", 2) != NULL))
        ;
    CHECK(view_starts_with(bytes_view(&received), view_of_text("HTTP/1.1 ")));
    CHECK(!view_starts_with(bytes_view(&received), view_of_text("HTTP/1.1 500")) || is_refusal_with_500());
    /* Lines of the head and around chunks end with CR LF; each other one is a message. */
    for (struct view rest = bytes_view(&received); rest.size > 0 && memchr(rest.data, '\n', rest.size) != NULL;) {
        struct view line = text_cut(&rest, '\n');
        json_auto_t *message = json_loadb((const char *)line.data, line.size, JSON_REJECT_DUPLICATES, NULL);

        CHECK(json_is_object(message) || (line.size > 0 && line.data[line.size - 1] == '\r'));
    }
}

int LLVMFuzzerInitialize(int *argc, char ***argv);

/* The member's history grows with each input, after which libFuzzer would search the whole heap
 * for leaks. The search at the exit stays. */
int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static char option[] = "-detect_leaks=0", **arguments;

    arguments = xcalloc((size_t)*argc + 2, sizeof *arguments);
    *argv = memcpy(arguments, *argv, (size_t)*argc * sizeof *arguments);
    arguments[(*argc)++] = option;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const clients[])(int fd, struct choices *c) = {send_frames, make_calls, post};
    const struct timeval patience = {.tv_sec = PATIENCE_MS / 1000};
    const struct linger reset = {.l_onoff = 1}; /* so that the port is free at once */
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct choices c = {data, size};

    if (apis == NULL)
        start_member();
    empty_store();
    CHECK(fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof address) == 0);
    CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0);
    CHECK(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0);
    CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
    bytes_reset(&received);
    clients[choose(&c, 3)](fd, &c);
    close(fd);
    for (uint64_t until = clock_now_ms() + PATIENCE_MS; apis->http->clients > 0 || apis->http->in_flight > 0;
         usleep(50))
        CHECK(clock_now_ms() < until);
    CHECK(apis->etcd->held_bytes == 0);
    CHECK(apis->context->watches.count == 0);
    return 0;
}
