/* The server's resolver (net/resolver.h) leaves threads running, which raftctl cannot afford
 * because it forks. So the look-up blocks, with a short timeout for each name server. */
#include "ctl/client/host_names.h"

#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "ctl/limits.h"

struct host_name {
    char address[ADDRESS_MAX]; /* HOST:PORT */
    struct bytes entry;        /* "HOST:PORT:IP,IP" and a NUL, or empty if the look-up has failed */
    uint64_t expires_ms;
};

static struct host_name cache[CLIENT_SERVERS_MAX];

/* Unlike the variable RES_OPTIONS, _res affects neither libcurl's look-ups nor the user's jobs. */
static int look_up_briefly(const char *host, struct addrinfo **out)
{
    if (res_init() != 0)
        return EAI_SYSTEM;
    const int timeout_s = _res.retrans;
    const int attempts = _res.retry;

    _res.retrans = CLIENT_NAME_SERVER_TIMEOUT_S;
    _res.retry = 1;
    const int error = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, out);
    _res.retrans = timeout_s;
    _res.retry = attempts;
    return error;
}

static void append_ip(struct host_name *name, const struct addrinfo *found)
{
    char ip[NI_MAXHOST];

    if (getnameinfo(found->ai_addr, found->ai_addrlen, ip, sizeof ip, NULL, 0, NI_NUMERICHOST) != 0)
        return;
    if (strchr(ip, '%') != NULL) /* an entry cannot have the zone of a link-local address */
        return;
    if (name->entry.size == 0)
        bytes_printf(&name->entry, "%s:", name->address);
    else
        bytes_append_char(&name->entry, ',');
    bytes_printf(&name->entry, found->ai_family == AF_INET6 ? "[%s]" : "%s", ip);
}

static void refresh(struct host_name *name, const char *host)
{
    const uint64_t began_ms = clock_now_ms();
    struct addrinfo *list = NULL;

    bytes_reset(&name->entry);
    if (look_up_briefly(host, &list) == 0) {
        for (const struct addrinfo *found = list; found != NULL; found = found->ai_next)
            append_ip(name, found);
        freeaddrinfo(list);
    }
    if (name->entry.size > 0)
        bytes_append_char(&name->entry, '\0');

    const uint64_t took_ms = clock_now_ms() - began_ms;
    name->expires_ms = began_ms + took_ms + MIN(CLIENT_NAME_REUSE_FACTOR * took_ms, CLIENT_NAME_REUSE_MAX_MS);
}

/* A new name replaces the one that expires first. */
static struct host_name *find_or_add(const char *address)
{
    struct host_name *oldest = cache;

    for (struct host_name *name = cache; name < cache + CLIENT_SERVERS_MAX; name++) {
        if (strcmp(name->address, address) == 0)
            return name;
        if (name->expires_ms < oldest->expires_ms)
            oldest = name;
    }
    bytes_clear(&oldest->entry);
    *oldest = (struct host_name){.entry.limit = BYTES_NO_LIMIT};
    snprintf(oldest->address, sizeof oldest->address, "%s", address);
    return oldest;
}

/* libcurl resolves IP addresses, localhost and its subdomains without a name server. */
static bool needs_name_server(const char *host)
{
    const char *last_dot = strrchr(host, '.');
    const char *last_label = last_dot != NULL ? last_dot + 1 : host;
    struct addrinfo *list = NULL;

    if (strcasecmp(last_label, "localhost") == 0)
        return false;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM}, &list) != 0)
        return true;
    freeaddrinfo(list);
    return false;
}

const char *host_names_resolve(const char *address)
{
    struct address parsed;

    if (address_parse(address, &parsed) != 0)
        return NULL;
    if (!needs_name_server(parsed.host))
        return NULL;

    struct host_name *name = find_or_add(address);
    if (clock_now_ms() >= name->expires_ms)
        refresh(name, parsed.host);
    return name->entry.size > 0 ? (const char *)name->entry.data : NULL;
}
