/* etcd_test.h -- a real member in the process of the test, and a client of etcd's API that talks to
 * it through a socket.
 *
 * Requests and expected answers are formats of printf, in the JSON of etcd's gateway with two
 * abbreviations: 'text' stands for "text", and <text> for the base64 of that text, in quotes.
 *
 *     post("kv/put", "{'key':<colour>, 'value':<blue>}");
 *     post("kv/range", "{'key':<colour>}");
 *     expect("{'kvs':[{'key':<colour>, 'value':<blue>}], 'count':1}");
 *
 * A response must have exactly the expected fields, but a test may leave out the header, the fields
 * of the header, and the revisions and version of a key. An expected number also matches the string
 * that the gateway makes of it. As in etcd, fields that are 0, false or empty are not sent. */
#ifndef TESTS_ETCD_ETCD_TEST_H
#define TESTS_ETCD_ETCD_TEST_H

#include <check.h>
#include <jansson.h>

#include "../server/node_test.h"

#define VALUE_MAX (1u << 20) /* -max-value-size of the member */
#define ZERO_BYTE "'AA=='"   /* as a key: the first of all; as a range_end: no bound */

/* The statuses of gRPC that the handlers give. */
enum {
    UNKNOWN = 2,
    INVALID_ARGUMENT = 3,
    NOT_FOUND = 5,
    PERMISSION_DENIED = 7,
    RESOURCE_EXHAUSTED = 8,
    FAILED_PRECONDITION = 9,
    OUT_OF_RANGE = 11,
    UNIMPLEMENTED = 12,
    INTERNAL = 13,
    UNAVAILABLE = 14,
    UNAUTHENTICATED = 16
};

#define COMPACTED "mvcc: required revision has been compacted"
#define FUTURE    "mvcc: required revision is a future revision"

/* ---- the member ---- */

extern struct server *const member;
extern struct server *const leader; /* after start_follower */

void start_member(void); /* alone in its cluster */
/* As the second of two voters. Its leader has no event loop, so the test can take the requests that
 * are forwarded there, and answer them. */
void start_follower(void);
void start_joiner(void); /* no cluster has taken it yet */
/* For the next start: how long a stream that requires a leader lasts without one. */
void allow_leaderless_ms(unsigned ms);
/* Starts it again with its data and member->options. It then has no changes in memory. */
void restart_member(void);
void reject_new_requests(void); /* as at the end of a stop */
void stop_member(void);
/* Its user table, which lasts from the first use until stop_member. */
struct users *member_users(void);
void quarantine_store(void);

/* Waits until the member has so many watches in its feed. */
void await_watches(unsigned count);
/* The bytes of all responses so far, as /metrics has them. */
uint64_t counted_response_bytes(void);

/* ---- requests ---- */

int connect_to_member(void); /* a socket, for a test that speaks HTTP itself */
/* The token that later requests carry; NULL: none. */
void use_token(const char *text);
/* Later requests say that they are to fail while there is no leader. */
void require_leader(void);
/* So many incompressible letters, of which the first is x. They are valid until the next call. */
const char *letters(size_t count);

/* Posts to /v3/PATH. The first message of the response becomes the response to look at. */
[[gnu::format(printf, 2, 3)]]
void post(const char *path, const char *format, ...);
/* Both succeed, and return the store's revision. */
long put(const char *key, const char *value);
long erase(const char *key);
/* Sets the key as the HTTP API does, with a time to live of its own. Returns its revision. */
long put_with_ttl(const char *key, const char *value, unsigned ttl_ms);

/* The gateway takes one request for each call, so a stream with several needs gRPC. The client has
 * one such stream at a time. */
void open_stream(const char *grpc_path);
[[gnu::format(printf, 1, 2)]]
void send_message(const char *format, ...);
void send_protobuf(struct view message);
/* Runs of messages that are to arrive together: they leave with the next receive_message. */
void hold_messages(void);
void close_stream(void);

/* ---- responses ---- */

/* These wait for the next message or error, which becomes the response to look at. */
void receive_message(void); /* of the gRPC stream */
bool receive_line(void);    /* of the last post; false: its response has ended */

/* A field of the response, by a path such as "kvs.0.lease". Valid until the next response. */
json_t *field_at(const char *path); /* NULL: the response has none */
long number_at(const char *path);   /* 0: the response has none */

/* NULL if the response is as expected; else both, as a text. */
[[gnu::format(printf, 1, 2)]]
const char *difference(const char *format, ...);

/* A macro, so that a failure names the line of the test. */
#define expect(...)                                                                                                    \
    do {                                                                                                               \
        const char *differs = difference(__VA_ARGS__);                                                                 \
                                                                                                                       \
        ck_assert_msg(differs == NULL, "%s", differs);                                                                 \
    } while (0)
#define expect_error(status, text) expect("{'code':%d, 'message':'etcdserver: %s'}", status, text)
#define expect_message(...)                                                                                            \
    do {                                                                                                               \
        receive_message();                                                                                             \
        expect(__VA_ARGS__);                                                                                           \
    } while (0)

#endif
