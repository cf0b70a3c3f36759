#include "base/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/text.h"

#define DIGITS     "0123456789"
#define NAME_CHARS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._"

/* The text between brackets: an IPv6 address, optionally with a zone ("fe80::1%eth0"). */
static bool is_ipv6(const char *host)
{
    struct in6_addr ignored;
    char bare[INET6_ADDRSTRLEN];
    size_t length = strcspn(host, "%");

    if (text_copy(bare, sizeof bare, view_of(host, length)) != 0)
        return false;
    if (inet_pton(AF_INET6, bare, &ignored) != 1)
        return false;
    return host[length] == '\0' || text_consists_of(host + length + 1, NAME_CHARS);
}

/* `text` begins with a bracket. */
static enum err parse_ipv6_host(struct view text, struct address *out)
{
    if (text.size < 3 || text.data[text.size - 1] != ']')
        return ERR_INVALID;
    if (text_copy(out->host, sizeof out->host, view_of(text.data + 1, text.size - 2)) != 0)
        return ERR_TOO_LONG;
    return is_ipv6(out->host) ? 0 : ERR_INVALID;
}

static enum err parse_host(struct view text, struct address *out)
{
    if (text.size == 0)
        text = view_of_text("localhost");
    if (text.data[0] == '[')
        return parse_ipv6_host(text, out);
    if (text_copy(out->host, sizeof out->host, text) != 0)
        return ERR_TOO_LONG;
    return text_consists_of(out->host, NAME_CHARS) ? 0 : ERR_INVALID;
}

enum err address_parse_input(const char *text, uint16_t otherwise, struct address *out)
{
    static const char scheme[] = "http://";
    struct address found = {};
    const char *colon;
    size_t length, port_length = 0;
    uint64_t number = otherwise;
    enum err err;

    if (strncmp(text, scheme, strlen(scheme)) == 0)
        text += strlen(scheme);
    length = strlen(text);
    if (length > 0 && text[length - 1] == '/')
        length--;
    colon = memrchr(text, ':', length);
    if (colon != NULL && text[length - 1] != ']') { /* else the colon is part of an IPv6 address */
        port_length = length - (size_t)(colon + 1 - text);
        length = (size_t)(colon - text);
    }
    if (port_length == 0 && strspn(text, DIGITS) >= length) /* empty, or only a port */
        return ERR_INVALID;
    if (port_length > 0 && text_digits(view_of(colon + 1, port_length), UINT16_MAX, &number) != 0)
        return ERR_INVALID;
    if (number == 0)
        return ERR_INVALID;
    err = parse_host(view_of(text, length), &found);
    if (err != 0)
        return err;
    found.port = (uint16_t)number;
    *out = found;
    return 0;
}

enum err address_parse(const char *text, struct address *out)
{
    return address_parse_input(text, 0, out);
}

const char *address_format(const struct address *a, char *out, size_t size)
{
    bool v6 = strchr(a->host, ':') != NULL;

    snprintf(out, size, "%s%s%s:%u", v6 ? "[" : "", a->host, v6 ? "]" : "", (unsigned)a->port);
    return out;
}

enum err address_normalise(const char *text, uint16_t otherwise, char out[ADDRESS_MAX])
{
    struct address address;
    enum err err = address_parse_input(text, otherwise, &address);

    if (err == 0)
        address_format(&address, out, ADDRESS_MAX);
    return err;
}

enum err address_parse_url(const char *text, uint16_t otherwise, struct address *out)
{
    static const char scheme[] = "https://";
    const bool tls = strncmp(text, scheme, strlen(scheme)) == 0;
    enum err err = address_parse_input(tls ? text + strlen(scheme) : text, otherwise, out);

    if (err == 0)
        out->tls = tls;
    return err;
}

bool address_is_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;

    if (strcasecmp(host, "localhost") == 0)
        return true;
    if (inet_pton(AF_INET, host, &v4) == 1)
        return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return inet_pton(AF_INET6, host, &v6) == 1 && memcmp(&v6, &in6addr_loopback, sizeof v6) == 0;
}

static bool is_localhost(const char *host)
{
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
}

bool address_texts_match(const char *a, const char *b)
{
    struct address first, second;

    if (address_parse(a, &first) != 0 || address_parse(b, &second) != 0)
        return false;
    if (first.port != second.port)
        return false;
    if (strcasecmp(first.host, second.host) == 0)
        return true;
    return is_localhost(first.host) && is_localhost(second.host);
}

bool address_is_unspecified(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static bool is_remote(const char *host)
{
    return !address_is_loopback(host) && !address_is_unspecified(host);
}

static bool is_preferred(const struct address *a, const struct address *b)
{
    const int order = strcasecmp(a->host, b->host);

    if (is_remote(a->host) != is_remote(b->host))
        return is_remote(a->host);
    return order != 0 ? order < 0 : a->port < b->port;
}

void address_choose(struct address *chosen, const struct address *next)
{
    if (chosen->port == 0 || is_preferred(next, chosen))
        *chosen = *next;
}
