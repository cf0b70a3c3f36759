/* node_test.h -- up to three whole nodes with their threads, in one process, on loopback; and
 * functions to use them. */
#ifndef NODE_TEST_H
#define NODE_TEST_H

#include <check.h>
#include <netinet/in.h>

#include "server/node.h"
#include "server/service/service.h"

/* So long that the leader stays although a busy machine does not schedule it for a moment. */
#define ELECTION_MS  1000
#define HEARTBEAT_MS 30
#define TIMEOUT_MS   60000 /* only a hang takes as long */

struct server {
    struct datadir *datadir;
    char path[512]; /* of datadir */
    struct node *node;
    char name[MEMBER_NAME_MAX];
    struct options options;
    struct secret secret;
};

extern struct server servers[3];
extern struct service_result result; /* of the last call */

void sleep_ms(unsigned ms);
/* Returns a socket that is bound to a free port of the loopback and does not listen. While it is
 * open, a member can listen there, and other tests cannot get the port. */
int reserve_port(struct sockaddr_in *at);
/* A temporary directory for all servers; the signal for news is blocked. */
void begin_test(void);
void end_test(void);
void open_node(struct server *s);
/* Server i (from 0) with a new identity and empty stores; not a member yet. */
struct server *new_server(unsigned i);
void bootstrap(struct server *s); /* bootstraps a cluster of one, and opens the node */
void close_server(struct server *s);
void reopen_at_new_port(struct server *s); /* a closed server, with another port for members */
enum service_code set(struct server *s, const char *key, const char *value);
/* Repeats the write until the server leads: a refused write was not applied. */
void set_until_accepted(struct server *s, const char *key, const char *value);
enum service_code get(struct server *s, const char *key, enum service_consistency c, char *out, size_t size);
uint64_t leader_of(struct server *s);
struct server *find_leader(void);
unsigned voters_of(struct server *s);
/* Opens it, has the leader add it, and saves its membership. */
void join(struct server *leader, struct server *s);
/* Starts three voters; server 0 leads. */
void start_three(void);
enum service_code remove_member(struct server *leader, const char *name_or_id);
enum service_code invite(struct server *s, uint64_t cluster, const char *leader, uint64_t *id);
enum node_news await_news(struct server *s);

#define ck_assert_value(server, key, expected)                                                                         \
    do {                                                                                                               \
        char found[64];                                                                                                \
                                                                                                                       \
        ck_assert_int_eq(get(server, key, SERVICE_LINEARIZABLE, found, sizeof found), SERVICE_OK);                     \
        ck_assert_str_eq(found, expected);                                                                             \
    } while (0)

#endif
