#include "cmd/peer_names.h"

#include <stdlib.h>

#include "base/address.h"
#include "base/check.h"
#include "base/logger.h"
#include "cmd/limits.h"
#include "net/resolver.h"
#include "server/node.h"
#include "server/service/service.h"

_Static_assert(PEER_NAMES_POLL_MS < RESOLVER_KEEP_MS, "a member's addresses stay in the cache");

/* Of several names that fail, one without an address is reported. */
static void describe_failure(const char *host, struct why *why)
{
    const struct resolver_status status = resolver_status(host);

    if (status.unresolved_ms < PEER_NAMES_OVERDUE_MS || (why->text[0] != '\0' && status.has_addresses))
        return;
    why_set(why, 0, "the host name %.200s cannot be resolved (%s), so this member %s; check DNS", host,
            status.error != NULL ? status.error : "no response yet",
            status.has_addresses ? "uses its last known address" : "cannot connect to that peer");
}

void peer_names_refresh(struct node *node)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    struct service_stamp self;
    struct why failure = {""};

    service_stamp(node, &self);
    service_cluster(node, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        struct address peer;

        if (m->id == self.id || address_parse(m->peer, &peer) != 0)
            continue;
        resolver_keep(peer.host);
        describe_failure(peer.host, &failure);
    }
    free(c);
    if (node_set_condition(node, CONDITION_DNS_FAILS, failure.text))
        log_warn("%s", failure.text);
}
