#include "base/site.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"

#define HOST_NAME_SIZE 256

bool site_is_same(struct site_headers h)
{
    const char *after_scheme;

    if (h.fetch_site != NULL) /* "none": the user has typed the address */
        return strcmp(h.fetch_site, "same-origin") == 0 || strcmp(h.fetch_site, "none") == 0;
    if (h.origin == NULL)
        return true;
    after_scheme = strstr(h.origin, "://");
    if (after_scheme == NULL || h.host == NULL)
        return false;
    return strcasecmp(after_scheme + strlen("://"), h.host) == 0;
}

bool site_is_public_name(const char *host)
{
    char name[HOST_NAME_SIZE];
    struct in_addr address;
    const char *last_label;

    if (host[0] == '[') /* an address of IPv6 */
        return false;
    if (text_copy(name, sizeof name, view_of(host, strcspn(host, ":"))) != 0)
        return true;
    if (inet_pton(AF_INET, name, &address) == 1)
        return false;
    last_label = strrchr(name, '.');
    return last_label != NULL && strcasecmp(last_label, ".localhost") != 0;
}
