/* The page asks every member itself, so that it outlasts the one that served it. */
#include "api/page.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/handlers.h"
#include "api/routes.h"
#include "base/address.h"
#include "base/check.h"
#include "front/reply.h"

#define HTTP_PORT  80
#define HTTPS_PORT 443

void api_page_get(struct exchange *x)
{
    http_reply_header(x->request, "Content-Security-Policy", page_policy);
    http_reply_header(x->request, "X-Content-Type-Options", "nosniff");
    http_reply_header(x->request, "Vary", "Accept");
    answer_send(x->request, &(struct answer){.status = 200, .type = "text/html; charset=utf-8", .body = page_html});
}

static const char *host_of(const struct address *a)
{
    return strcmp(a->host, "127.0.0.1") == 0 ? "localhost" : a->host;
}

static bool has_served(const struct service_member *m, const struct address *page)
{
    struct address member;

    if (address_parse(m->client, &member) != 0)
        return false;
    return strcasecmp(host_of(&member), host_of(page)) == 0 && member.port == page->port && m->tls == page->tls;
}

static bool parse_origin(const char *origin, struct address *out)
{
    const bool is_https = strncmp(origin, "https", strlen("https")) == 0;

    if (strlen(origin) >= ADDRESS_MAX || strstr(origin, "://") == NULL)
        return false;
    return address_parse_url(origin, is_https ? HTTPS_PORT : HTTP_PORT, out) == 0;
}

static bool is_member(struct node *node, const char *origin)
{
    struct service_cluster *c;
    struct address page;
    bool found = false;

    if (!parse_origin(origin, &page))
        return false;
    c = xmalloc(sizeof *c);
    service_cluster(node, c);
    for (unsigned i = 0; i < c->count && !found; i++)
        found = has_served(&c->members[i], &page);
    free(c);
    return found;
}

void page_allow_origin(struct exchange *x)
{
    const char *origin = http_request_header(x->request, HEADER_ORIGIN);

    if (origin == NULL || x->port->routes != &raftd_routes)
        return;
    if (x->head->method != METHOD_GET && x->head->method != METHOD_OPTIONS)
        return;
    if (!is_member(x->api->node, origin))
        return;
    http_reply_header(x->request, "Access-Control-Allow-Origin", origin);
    http_reply_header(x->request, "Access-Control-Allow-Headers", "Authorization");
    http_reply_header(x->request, "Vary", "Origin");
}
