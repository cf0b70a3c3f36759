#include "node_test.h"

#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "../store/store_test.h"
#include "base/clock.h"
#include "base/logger.h"
#include "net/socket.h"

struct server servers[3];
struct service_result result;

void sleep_ms(unsigned ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L}, NULL);
}

int reserve_port(struct sockaddr_in *at)
{
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    socklen_t size = sizeof *at;

    *at = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)at, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)at, &size), 0);
    return fd;
}

/* The sockets that keep the peer ports of `servers`; -1: none. */
static int reserved_peer_ports[] = {-1, -1, -1};

static void release_peer_port(size_t i)
{
    if (reserved_peer_ports[i] >= 0)
        socket_close(reserved_peer_ports[i]);
    reserved_peer_ports[i] = -1;
}

/* Another than the server had before. */
static uint16_t new_peer_port(const struct server *s)
{
    const size_t i = (size_t)(s - servers);
    struct sockaddr_in at;
    const int fd = reserve_port(&at);

    release_peer_port(i);
    reserved_peer_ports[i] = fd;
    return ntohs(at.sin_port);
}

/* ---- start and stop ---- */

void begin_test(void)
{
    sigset_t news;

    sigemptyset(&news);
    sigaddset(&news, NODE_SIGNAL);
    pthread_sigmask(SIG_BLOCK, &news, NULL);
    logger_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "test");
    temp_make();
    memset(servers, 0, sizeof servers);
}

void end_test(void)
{
    for (size_t i = 0; i < countof(servers); i++)
        release_peer_port(i);
    temp_remove(temp_path(""));
}

void open_node(struct server *s)
{
    struct why why = {};

    ck_assert_msg(node_open(&s->options, s->datadir, &(struct node_setup){.secret = s->secret}, &s->node, &why) == 0,
                  "%s", why.text);
}

struct server *new_server(unsigned i)
{
    struct server *s = &servers[i];
    struct identity identity = {.id = 101 + i};
    struct why why = {};

    snprintf(s->name, sizeof s->name, "s%u", i);
    memcpy(identity.name, s->name, sizeof identity.name);
    snprintf(s->path, sizeof s->path, "%s", temp_path(s->name));
    ck_assert_int_eq(datadir_open(s->path, "test", &s->datadir, &why), 0);
    ck_assert_int_eq(datadir_save(s->datadir, &identity, &why), 0);
    s->options = (struct options){.datadir = s->path,
                                  .peer_port = new_peer_port(s),
                                  .election_ms = ELECTION_MS,
                                  .heartbeat_ms = HEARTBEAT_MS,
                                  /* So the peer port serves members by itself. */
                                  .profile = PROFILE_BALSA,
                                  .max_db_size = 64u << 20,
                                  .log_max_entries = 200000,
                                  .log_max_size = 64u << 20,
                                  .listen = "127.0.0.1"};
    snprintf(s->options.peer, ADDRESS_MAX, "127.0.0.1:%u", (unsigned)s->options.peer_port);
    snprintf(s->options.client, ADDRESS_MAX, "127.0.0.1:%u", 1001 + i); /* not used */
    return s;
}

void bootstrap(struct server *s)
{
    struct why why = {};

    ck_assert_int_eq(node_bootstrap(&s->options, "", s->datadir, &why), 0);
    open_node(s);
}

void close_server(struct server *s)
{
    node_close(s->node);
    s->node = NULL;
    datadir_close(s->datadir);
    s->datadir = NULL;
}

void reopen_at_new_port(struct server *s)
{
    struct why why = {};

    s->options.peer_port = new_peer_port(s);
    snprintf(s->options.peer, ADDRESS_MAX, "127.0.0.1:%u", (unsigned)s->options.peer_port);
    ck_assert_int_eq(datadir_open(temp_path(s->name), "test", &s->datadir, &why), 0);
    open_node(s);
}

/* ---- asking ---- */

enum service_code set(struct server *s, const char *key, const char *value)
{
    struct service_write w = {.op = SERVICE_SET, .key = view_of_text(key), .value = view_of_text(value)};

    service_write(s->node, &w, TIMEOUT_MS, &result);
    return result.code;
}

void set_until_accepted(struct server *s, const char *key, const char *value)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (set(s, key, value) == SERVICE_NO_LEADER && clock_now_ms() < until)
        sleep_ms(5);
    ck_assert_int_eq(result.code, SERVICE_OK);
}

enum service_code get(struct server *s, const char *key, enum service_consistency c, char *out, size_t size)
{
    struct bytes value;

    bytes_init(&value, size - 1);
    service_get(s->node, view_of_text(key), c, TIMEOUT_MS, &value, &result);
    memcpy(out, value.data != NULL ? (const char *)value.data : "", value.size);
    out[value.size] = '\0';
    bytes_clear(&value);
    return result.code;
}

uint64_t leader_of(struct server *s)
{
    struct service_status status;

    service_status(s->node, &status);
    return status.leader;
}

struct server *find_leader(void)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (clock_now_ms() < until) {
        for (unsigned i = 0; i < 3; i++)
            if (servers[i].node != NULL && leader_of(&servers[i]) == 101 + i)
                return &servers[i];
        sleep_ms(5);
    }
    ck_abort_msg("nobody leads");
    return NULL;
}

unsigned voters_of(struct server *s)
{
    struct service_cluster cluster;
    unsigned voters = 0;

    service_cluster(s->node, &cluster);
    for (unsigned i = 0; i < cluster.count; i++)
        voters += cluster.members[i].voter;
    return voters;
}

void join(struct server *leader, struct server *s)
{
    struct service_reconfig reconfig = {.id = datadir_identity(s->datadir)->id};
    struct why why = {};

    open_node(s);
    memcpy(reconfig.name, s->name, sizeof reconfig.name);
    memcpy(reconfig.client, s->options.client, sizeof reconfig.client);
    memcpy(reconfig.peer, s->options.peer, sizeof reconfig.peer);
    reconfig.profile = s->options.profile;
    service_reconfigure(leader->node, &reconfig, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    ck_assert_uint_eq(reconfig.id, datadir_identity(s->datadir)->id);
    ck_assert_int_eq(node_joined(s->node, reconfig.cluster, result.stamp.index, &why), 0);
}

void start_three(void)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;

    begin_test();
    bootstrap(new_server(0));
    set_until_accepted(&servers[0], "first", "1");
    for (unsigned i = 1; i < 3; i++)
        join(&servers[0], new_server(i));
    while (voters_of(&servers[0]) < 3 && clock_now_ms() < until)
        sleep_ms(5);
    ck_assert_uint_eq(voters_of(&servers[0]), 3);
}

enum service_code remove_member(struct server *leader, const char *name_or_id)
{
    struct service_reconfig how = {.kind = RECONFIG_REMOVE};

    snprintf(how.name, sizeof how.name, "%s", name_or_id);
    service_reconfigure(leader->node, &how, TIMEOUT_MS, &result);
    return result.code;
}

enum service_code invite(struct server *s, uint64_t cluster, const char *leader, uint64_t *id)
{
    struct service_invitation i = {.cluster = cluster};

    snprintf(i.leader, sizeof i.leader, "%s", leader);
    *id = service_invited(s->node, &i, &result);
    return result.code;
}

enum node_news await_news(struct server *s)
{
    uint64_t until = clock_now_ms() + TIMEOUT_MS;
    enum node_news news = NODE_NOTHING;
    struct service_invitation invitation;
    struct why failure;

    while (news == NODE_NOTHING && clock_now_ms() < until) {
        news = node_news(s->node, &failure, &invitation);
        sleep_ms(5);
    }
    return news;
}
