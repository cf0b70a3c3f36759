/* address.h -- network addresses of the form HOST:PORT, and a strict parser for them. The parser
 * does not resolve host names. */
#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"

#define HTTP_PORT        80
#define HTTPS_PORT       443
#define CLIENT_PORT      4001
#define PEER_PORT_OFFSET 10000 /* the default peer port is the client port plus this offset */

#define ADDRESS_IP_MAX        46 /* bytes of a numeric IP address, with the NUL */
#define ADDRESS_SCOPED_IP_MAX 64 /* the same with an interface, as in fe80::1%eth0 */

/* Numeric addresses to listen on. */
struct listen_hosts {
    unsigned count;
    char each[LISTEN_HOSTS_MAX][ADDRESS_SCOPED_IP_MAX];
};

/* The address of a member: a host (DNS name, IPv4, or IPv6 in brackets) and a port. */
struct address {
    char host[256]; /* without brackets */
    uint16_t port;
    bool tls; /* true for "https://"; set only by address_parse_url */
};
/* Parses "HOST:PORT", "[v6]:PORT", or ":PORT", which means localhost. A leading "http://" and a
 * trailing "/" are ignored. A host may contain only letters, digits, "-", "." and "_", so that it
 * can be copied into a header or a log line. Returns ERR_INVALID for bad syntax, and ERR_TOO_LONG
 * for a host over 255 bytes. */
enum err address_parse(const char *text, struct address *out);
/* Parses an address from user input like address_parse, but uses the port `otherwise` if the port
 * is missing or empty. Returns ERR_INVALID for a bare number, which could be a host or a port. */
enum err address_parse_input(const char *text, uint16_t otherwise, struct address *out);
/* Parses an address like address_parse_input, but also accepts a leading "https://", which means
 * that the port uses TLS. */
enum err address_parse_url(const char *text, uint16_t otherwise, struct address *out);
/* Formats the address into `out`, whose `size` must be at least ADDRESS_MAX. Returns `out`. */
const char *address_format(const struct address *a, char *out, size_t size);
/* Parses `text` with address_parse_input, and formats it into `out`, which may be `text` itself. */
enum err address_normalise(const char *text, uint16_t otherwise, char out[ADDRESS_MAX]);
/* Returns whether the host is "localhost", 127.x.y.z or ::1. */
bool address_is_loopback(const char *host);
/* Returns whether the host means every address: "", 0.0.0.0 or "::". */
bool address_is_unspecified(const char *host);
/* Chooses among a member's addresses, regardless of their order: replaces *chosen by *next if its
 * port is 0, if only *next can be reached from other machines, or else if *next sorts first. */
void address_choose(struct address *chosen, const struct address *next);
/* Compares two addresses HOST:PORT without a look-up. "localhost" matches its IP addresses. */
bool address_texts_match(const char *a, const char *b);

#endif
