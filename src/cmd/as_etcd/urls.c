#include "cmd/as_etcd/urls.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "net/socket.h"

struct view urls_of(const struct as_etcd *e, const char *flag, const char *otherwise)
{
    const char *value = flags_get(&e->flags, flag);

    return view_of_text(value != NULL ? value : otherwise);
}

bool urls_has_more(struct view list)
{
    return text_word(&list, URLS_SEPARATORS).size > 0;
}

/* Port 0 stands for a free port. The flags of one kind share it, so that an advertised URL with
 * port 0 leads to the listener. */
static uint16_t free_port_for(const char *flag)
{
    static struct {
        const char *word; /* in the name of the flag; the first match counts */
        uint16_t port;
    } kinds[] = {{"metrics", 0}, {"http", 0}, {"client", 0}, {"", 0}};
    size_t i = 0;

    while (strstr(flag, kinds[i].word) == NULL)
        i++;
    if (kinds[i].port == 0)
        kinds[i].port = socket_reserve_port();
    return kinds[i].port;
}

enum err urls_take(struct view *list, const char *flag, struct address *out, struct why *why)
{
    const struct view url = text_word(list, URLS_SEPARATORS);
    char text[sizeof "https://" + ADDRESS_MAX] = "";
    const bool is_url = text_copy(text, sizeof text, url) == 0 && strstr(text, "://") != NULL;
    char *port = strrchr(text, ':');
    const bool wants_free_port = is_url && (strcmp(port, ":0") == 0 || strcmp(port, ":0/") == 0);

    if (wants_free_port)
        port[1] = '\0';
    if (!is_url || address_parse_url(text, wants_free_port ? free_port_for(flag) : 0, out) != 0)
        return why_set(why, ERR_INVALID, "--%s: expected http://HOST:PORT or https://HOST:PORT, not \"%.*s\"", flag,
                       (int)url.size, (const char *)url.data);
    return 0;
}

void urls_set_host(struct address *a, const char *host)
{
    snprintf(a->host, sizeof a->host, "%s", host);
}

bool urls_are_same(const struct address *a, const struct address *b)
{
    return a->port == b->port && a->tls == b->tls && strcasecmp(a->host, b->host) == 0;
}

void urls_prefer_reachable(struct address *chosen, const struct address *next)
{
    if (chosen->port == 0 || (address_is_loopback(chosen->host) && !address_is_loopback(next->host)))
        *chosen = *next;
}
