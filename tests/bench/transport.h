/* transport.h -- a client connection for HTTP/2 on the loopback interface, with or without TLS.
 *
 * Only transport_open blocks. Any failure ends the program. */
#ifndef BENCH_TRANSPORT_H
#define BENCH_TRANSPORT_H

#include <openssl/types.h>

#include "base/bytes.h"

struct transport {
    int fd;
    SSL *tls; /* NULL for plaintext */
};

/* Applies to all later connections. The directory contains ca.crt, client.crt and client.key. */
void transport_use_tls(const char *directory);
struct transport transport_open(unsigned port);

/* Returns the number of bytes sent. The next call must start with the remaining bytes. */
size_t transport_send(const struct transport *t, struct view data);
/* The result may be empty, and is valid until the next call. */
struct view transport_receive(const struct transport *t);
/* Whether TLS has read ahead, so that there is input that poll does not report. */
bool transport_has_buffered(const struct transport *t);

#endif
