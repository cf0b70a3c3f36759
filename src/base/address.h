/* address.h -- HOST:PORT as a value, and its strict parser. It resolves no name. */
#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

#define HTTP_PORT        80
#define HTTPS_PORT       443
#define CLIENT_PORT      4001
#define PEER_PORT_OFFSET 10000 /* the default peer port is so far above the client port */

#define ADDRESS_IP_MAX 46 /* an IP address in numbers, with the NUL */

/* The address of a member: a host (DNS name, IPv4, or IPv6 in brackets) and a port. */
struct address {
    char host[256]; /* without brackets */
    uint16_t port;
    bool tls; /* address_parse_url alone sets it */
};
/* "HOST:PORT", "[v6]:PORT", or ":PORT" (host localhost); a leading "http://" and a trailing "/" are
 * ignored. A host has only letters, digits, "-", "." and "_", so that it can be copied into a
 * header or a log line. ERR_INVALID; ERR_TOO_LONG for a host over 255 bytes. */
int address_parse(const char *text, struct address *out);
/* The same, but a missing or empty port is `otherwise`. ERR_INVALID for a number alone, which could
 * be either. */
int address_parse_typed(const char *text, uint16_t otherwise, struct address *out);
/* The same, but it also takes a leading "https://", which means that the port speaks TLS. */
int address_parse_url(const char *text, uint16_t otherwise, struct address *out);
/* Size at least ADDRESS_MAX. Returns `out`. */
const char *address_format(const struct address *a, char *out, size_t size);
/* address_parse_typed, then address_format; `out` may be `text`. */
int address_normalise(const char *text, uint16_t otherwise, char out[ADDRESS_MAX]);
/* "localhost", 127.x.y.z, ::1. */
bool address_is_loopback(const char *host);

#endif
