/* client.h -- a server for tests of HTTP, which is the real one on loopback in front of
 * fake_service.h, and clients that send exact bytes. */
#ifndef TESTS_API_CLIENT_H
#define TESTS_API_CLIENT_H

#include <stddef.h>

#include "cmd/apis.h"
#include "fake_service.h"

#define MAX_VALUE 4096 /* -max-value-size of a world */

struct world {
    struct node *node;
    struct fake *fake;
    struct apis *apis;
    uint16_t port;
};

/* Those of a server on localhost, without its port. */
struct apis_options world_options(unsigned threads, const struct http_limits *limits);
extern struct options world_server; /* world_options resets it, and points to it */
/* For a limit that a test waits for, and that its other requests must not reach: longer than a busy
 * machine pauses a client between two sends. */
#define PAUSE_MAX_MS 3000

/* Starts a server with so many threads. */
struct world *start_world(unsigned threads, const struct http_limits *limits);
struct world *start_world_of(enum profile profile, unsigned threads, const struct http_limits *limits);
extern const struct http_limits patient; /* no client reaches these, however slow the machine is */
extern const struct http_limits quick;   /* for a request that stalls, so that a test can wait */
void end_world(struct world *w);

struct client {
    int fd;
    char *got; /* received and not consumed yet */
    size_t size;
};
struct client *connect_client(struct world *w);
struct client *connect_client_from(struct world *w, unsigned host); /* from 127.0.0.HOST */
void close_client(struct client *c);                                /* NULL is allowed */
void send_bytes(struct client *c, const void *data, size_t size);
void send_text(struct client *c, const char *text);
[[gnu::format(printf, 2, 3)]]
void send_format(struct client *c, const char *format, ...);

struct response {
    int status;  /* 0: the connection ended without a response */
    bool broken; /* the connection ended within the body */
    bool chunked;
    char head[4096]; /* with the status line */
    char *body;      /* NUL-terminated */
    size_t size;
};
/* The next response, valid until the next call. `to_head`: it answers a HEAD request, so it has no
 * body. */
const struct response *receive(struct client *c, bool to_head);
bool is_closed(struct client *c); /* the server has closed the connection, and sent nothing more */
/* The value of a header in the response, or "". Valid until the next call. */
const char *field(const struct response *a, const char *name);

/* Sends one request on a new connection. `headers`: lines with CR LF. `body`: NULL for none. */
const struct response *send_request(struct world *w, const char *method, const char *path, const char *headers,
                                    const char *body);
/* The same without headers and body; returns the status. */
int request_status(struct world *w, const char *method, const char *path);

uint64_t now_ms(void);
void wait_ms(unsigned ms);

#endif
