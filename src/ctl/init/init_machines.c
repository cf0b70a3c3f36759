#include "ctl/init/init_machines.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"

#define DNS_NAME_LENGTH 253 /* at most; RFC 1035 */
#define DNS_LABEL_SIZE  64  /* with a NUL */

/* ---- one host ---- */

bool machine_is_numeric(const char *host)
{
    struct in6_addr ignored;

    return inet_pton(AF_INET, host, &ignored) == 1 || inet_pton(AF_INET6, host, &ignored) == 1;
}

/* A last label of digits, as in 10.0.1 or 10.0.0.256, is an address with a mistake. */
static bool is_dns_name(const char *host)
{
    struct view rest = view_of_text(host);
    char label[DNS_LABEL_SIZE];

    if (rest.size > DNS_NAME_LENGTH || strchr(host, ':') != NULL || strstr(host, "..") != NULL)
        return false;
    do {
        if (text_copy(label, sizeof label, text_cut(&rest, '.')) != 0)
            return false;
        if (label[0] == '\0' || label[0] == '-')
            return false;
    } while (rest.size > 0);
    return !text_consists_of(label, "0123456789");
}

/* Members compare their addresses as text, and clients compare them with certificates. */
static void normalise_host(struct address *a)
{
    const size_t length = strlen(a->host);
    struct in6_addr v6;

    for (char *c = a->host; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    if (length > 1 && a->host[length - 1] == '.' && a->host[length - 2] != '.')
        a->host[length - 1] = '\0';
    if (inet_pton(AF_INET6, a->host, &v6) == 1)
        inet_ntop(AF_INET6, &v6, a->host, sizeof a->host);
}

static bool parse_address(struct view word, struct address *out)
{
    char text[ADDRESS_MAX];

    if (text_copy(text, sizeof text, word) != 0)
        return false;
    if (machine_is_numeric(text)) {
        *out = (struct address){.port = CLIENT_PORT};
        CHECK(text_copy(out->host, sizeof out->host, word) == 0);
    } else if (address_parse_url(text, CLIENT_PORT, out) != 0) {
        return false;
    }
    normalise_host(out);
    return machine_is_numeric(out->host) || is_dns_name(out->host);
}

/* A member's name has no colon, and is shorter than a host may be. */
static void name_machine(struct machine *m)
{
    const struct address *a = &m->address;
    const bool is_local = address_is_loopback(a->host);
    char name[ADDRESS_MAX];

    if (is_local)
        snprintf(name, sizeof name, "%s-%u", a->host, (unsigned)a->port);
    else
        snprintf(name, sizeof name, "%s", a->host);
    for (char *colon = strchr(name, ':'); colon != NULL; colon = strchr(colon, ':'))
        *colon = '_';
    if (strlen(name) >= sizeof m->name)
        name[strcspn(name, ".")] = '\0';
    CHECK(text_copy(m->name, sizeof m->name, view_of_text(name)) == 0);
    CHECK(member_name_valid(m->name));
    snprintf(m->directory, sizeof m->directory, "%s", is_local ? m->name : a->host);
}

enum err machine_parse(struct view word, struct machine *out, struct why *why)
{
    struct machine m = {.name = ""};

    if (!parse_address(word, &m.address))
        return why_set(why, ERR_INVALID,
                       "specify a host name or an IP address, such as alpha, 10.0.0.1:4002 or [fd00::1]:4002, without "
                       "a user or a zone");
    if (strcmp(m.address.host, "0.0.0.0") == 0 || strcmp(m.address.host, "::") == 0)
        return why_set(why, ERR_INVALID,
                       "other machines cannot connect to that address: specify the machine's own address");
    if (m.address.port > UINT16_MAX - PEER_PORT_OFFSET)
        return why_set(why, ERR_INVALID, "the port must be at most %d, because the peer port is %d higher",
                       UINT16_MAX - PEER_PORT_OFFSET, PEER_PORT_OFFSET);
    name_machine(&m);
    *out = m;
    return 0;
}

enum err machine_parse_alias(struct view word, struct address *out, struct why *why)
{
    const bool is_wildcard = text_skip(&word, "*.");
    struct address a;

    if (!parse_address(word, &a))
        return why_set(why, ERR_INVALID,
                       "specify a host name or an IP address, such as kv.example.org or *.example.org");
    /* OpenSSL takes no wildcard for "*.org". */
    if (is_wildcard && (machine_is_numeric(a.host) || strchr(a.host, '.') == NULL))
        return why_set(why, ERR_INVALID, "the wildcard must be followed by a name with a dot, as in *.example.org");
    *out = a;
    if (is_wildcard)
        snprintf(out->host, sizeof out->host, "*.%.*s", DNS_NAME_LENGTH, a.host);
    return 0;
}

/* ---- a cluster ---- */

static const char *listens_at(const struct address *local)
{
    return strcmp(local->host, "localhost") == 0 ? "127.0.0.1" : local->host;
}

static bool share_a_port(const struct address *a, const struct address *b)
{
    const int distance = abs(a->port - b->port);

    if (strcmp(listens_at(a), listens_at(b)) != 0)
        return false;
    return distance == 0 || distance == PEER_PORT_OFFSET;
}

static enum err check_pair(const struct machine *m, const struct machine *other, struct why *why)
{
    const bool is_local = address_is_loopback(m->address.host);

    if (is_local != address_is_loopback(other->address.host))
        return why_set(why, ERR_INVALID,
                       "it cannot be in a cluster with %s, since other machines do not reach a loopback address",
                       other->directory);
    if (is_local && share_a_port(&m->address, &other->address))
        return why_set(why, ERR_INVALID,
                       "%s already uses one of its ports: choose another port, as in localhost:4001 localhost:4002",
                       other->directory);
    if (strcmp(m->directory, other->directory) == 0)
        return why_set(why, ERR_INVALID,
                       "that machine is already in the cluster, and the package runs one member per machine; for "
                       "several local members, use localhost:4001 localhost:4002");
    if (strcmp(m->name, other->name) == 0)
        return why_set(why, ERR_INVALID, "its member name %s is already in use: use a shorter name", m->name);
    return 0;
}

enum err machines_add(struct machines *list, const struct machine *m, struct why *why)
{
    for (unsigned i = 0; i < list->count; i++)
        if (check_pair(m, &list->all[i], why) != 0)
            return ERR_INVALID;
    if (list->count == RAFT_MEMBERS_MAX)
        return why_set(why, ERR_INVALID, "a cluster has at most %u members", RAFT_MEMBERS_MAX);
    list->all[list->count++] = *m;
    return 0;
}

const struct machine *machines_find(const struct machines *list, const struct machine *m)
{
    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->all[i].directory, m->directory) == 0)
            return &list->all[i];
    return NULL;
}

bool machines_remove(struct machines *list, const struct machine *m)
{
    const struct machine *found = machines_find(list, m);
    size_t i = 0;

    if (found == NULL)
        return false;
    i = (size_t)(found - list->all);
    list->count--;
    memmove(list->all + i, list->all + i + 1, (list->count - i) * sizeof *m);
    return true;
}

bool machines_are_local(const struct machines *list)
{
    CHECK(list->count > 0);
    return address_is_loopback(list->all[0].address.host);
}

void machines_format(const struct machines *list, struct bytes *out)
{
    char address[ADDRESS_MAX];

    for (unsigned i = 0; i < list->count; i++)
        bytes_printf(out, "%shttps://%s", i > 0 ? "," : "",
                     address_format(&list->all[i].address, address, sizeof address));
}
