/* /ui: page.html, which asks every member itself, so that it outlasts the one that served it. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "front/routes.h"

void page_handle(struct exchange *x)
{
    exchange_send(x, &page_reply, NULL);
}

static const char *host_of(const struct address *a)
{
    return strcmp(a->host, "127.0.0.1") == 0 ? "localhost" : a->host;
}

bool page_may_read(const struct exchange *x)
{
    const char *origin = x->headers[HEADER_ORIGIN];
    struct service_cluster *c = NULL;
    struct address page, member;
    bool found = false;

    if (x->fault != NULL || x->listener->routes != &raftd_routes ||
        (x->method != METHOD_GET && x->method != METHOD_OPTIONS) ||
        !(view_equal(x->path, view_of_text("/status")) || view_equal(x->path, view_of_text("/cluster")) ||
          view_equal(x->path, view_of_text("/db/"))) ||
        strlen(origin) >= ADDRESS_MAX || strstr(origin, "://") == NULL ||
        address_parse_url(origin, strncmp(origin, "https", 5) == 0 ? 443 : 80, &page) != 0)
        return false;
    c = xmalloc(sizeof *c);
    service_cluster(x->http->node, c);
    for (unsigned i = 0; i < c->count && !found; i++)
        found = address_parse(c->members[i].client, &member) == 0 &&
                strcasecmp(host_of(&member), host_of(&page)) == 0 && member.port == page.port &&
                c->members[i].tls == page.tls;
    free(c);
    return found;
}
