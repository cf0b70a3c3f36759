#include "net/own_addresses.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "net/resolver.h"
#include "net/socket.h"

#define SET_BIND "set -bind to the address to listen on, or to * for all addresses"

struct numeric {
    char text[ADDRESS_SCOPED_IP_MAX];
};

static struct numeric numeric_of(const union ip_address *a)
{
    struct numeric n;

    CHECK(getnameinfo(&a->any, sizeof *a, n.text, sizeof n.text, NULL, 0, NI_NUMERICHOST) == 0);
    return n;
}

static bool is_loopback(const union ip_address *a)
{
    return address_is_loopback(numeric_of(a).text);
}

/* RFC 1918, and RFC 6598, whose range VPNs also use. */
static bool is_private(const struct sockaddr_in *a)
{
    static const struct {
        uint32_t first, last;
    } ranges[] = {
        {0x0a000000, 0x0affffff}, {0x64400000, 0x647fffff}, {0xac100000, 0xac1fffff}, {0xc0a80000, 0xc0a8ffff}};
    const uint32_t number = ntohl(a->sin_addr.s_addr);

    for (size_t i = 0; i < countof(ranges); i++)
        if (number >= ranges[i].first && number <= ranges[i].last)
            return true;
    return false;
}

/* Returns whether the addresses of a name stand for an IPv4 address of this machine that they do
 * not include. Debian gives a machine's own name 127.0.1.1, and NAT gives it a public address.
 * A private address may instead belong to an interface that is not up yet, such as a VPN's. The
 * machine's other address is then the one that must stay closed. */
static bool stand_for_other_address(const struct ip_addresses *named)
{
    bool has_stand_in = false;

    for (const union ip_address *a = named->all; a < named->all + named->count; a++) {
        if (a->any.sa_family != AF_INET)
            continue;
        if (socket_can_bind(a) && !is_loopback(a))
            return false;
        has_stand_in |= !is_private(&a->v4);
    }
    return has_stand_in;
}

static bool is_connected_ipv4(const struct ifaddrs *i)
{
    if (i->ifa_addr == NULL || i->ifa_addr->sa_family != AF_INET)
        return false;
    return (i->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING;
}

/* Returns false unless the machine has exactly one IPv4 address apart from loopback. */
static bool find_only_address(union ip_address *out)
{
    struct ifaddrs *list = NULL;
    unsigned count = 0;

    if (getifaddrs(&list) != 0)
        return false;
    for (const struct ifaddrs *i = list; i != NULL; i = i->ifa_next) {
        if (!is_connected_ipv4(i))
            continue;
        memcpy(&out->v4, i->ifa_addr, sizeof out->v4);
        count++;
    }
    freeifaddrs(list);
    return count == 1;
}

/* Returns false if the list is full. */
static bool add(struct listen_hosts *list, const union ip_address *a)
{
    const struct numeric n = numeric_of(a);

    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->each[i], n.text) == 0)
            return true;
    if (list->count == countof(list->each))
        return false;
    memcpy(list->each[list->count++], n.text, sizeof n.text);
    return true;
}

enum scope { SCOPE_NETWORK, SCOPE_LOOPBACK };

/* Adds the addresses of that scope that belong to this machine. Returns false if the list is full.
 */
static bool add_own(struct listen_hosts *list, const struct ip_addresses *from, enum scope scope)
{
    for (const union ip_address *a = from->all; a < from->all + from->count; a++) {
        if (is_loopback(a) != (scope == SCOPE_LOOPBACK) || !socket_can_bind(a))
            continue;
        if (!add(list, a))
            return false;
    }
    return true;
}

enum err own_addresses_find(const char *host, struct listen_hosts *out, struct why *why)
{
    struct ip_addresses named, loopback, only = {.count = 1};
    struct listen_hosts list = {};

    if (resolver_query(host, 0, &named) != 0 || resolver_query("localhost", 0, &loopback) != 0)
        return why_set(why, ERR_RESOLVE, "-host %.99s cannot be resolved: correct the name, or " SET_BIND, host);
    if (stand_for_other_address(&named)) {
        if (!find_only_address(&only.all[0]))
            return why_set(why, ERR_RESOLVE,
                           "-host %.99s is %s here, which does not tell on which of this machine's addresses the "
                           "trusted network is: " SET_BIND,
                           host, numeric_of(&named.all[0]).text);
        CHECK(add(&list, &only.all[0]));
    }
    const bool fits = add_own(&list, &named, SCOPE_NETWORK);

    if (list.count == 0)
        return why_set(why, ERR_RESOLVE,
                       "-host %.99s is not an address of this machine: bring its interface up; behind NAT, " SET_BIND,
                       host);
    if (!fits || !add_own(&list, &named, SCOPE_LOOPBACK) || !add_own(&list, &loopback, SCOPE_LOOPBACK))
        return why_set(why, ERR_RESOLVE, "-host %.99s has too many addresses: " SET_BIND, host);
    *out = list;
    return 0;
}
