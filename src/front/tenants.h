/* tenants.h -- private to src/front: the parties between which connections and workers are shared.
 *
 * A "tenant" is a user or, for a client without one, an IP address. Each connection belongs to the
 * tenant of its latest request. Only the event loop's thread calls these functions. */
#ifndef FRONT_TENANTS_H
#define FRONT_TENANTS_H

#include <sys/queue.h>

#include "net/limits.h"

struct client;

enum tenant_kind { TENANT_ADDRESS, TENANT_USER, TENANT_ADMINISTRATION };

struct tenant {
    enum tenant_kind kind;
    char name[CERTIFICATE_NAME_SIZE];
    unsigned references;                        /* clients, including forwarded requests */
    unsigned connections;                       /* those with a descriptor, in `clients` */
    TAILQ_HEAD(tenant_clients, client) clients; /* least recently used first */
    LIST_ENTRY(tenant) link;

    /* The fields of worker_queue.c. */
    bool is_administrator;
    unsigned workers; /* those that run its requests, even for clients that have gone */
    TAILQ_HEAD(tenant_queue, client) queue;
    TAILQ_ENTRY(tenant) turn; /* in worker_queue.turns, while `queue` is not empty */
};

/* A zeroed struct is empty. */
struct tenants {
    void *by_name; /* a tree of tsearch(3) */
    LIST_HEAD(tenant_list, tenant) all;
};

/* Makes the client the newest one of a tenant, which is created if necessary. `user` is empty for a
 * client without a user. */
void tenants_assign(struct tenants *all, struct client *c, const char *user);
void tenants_remove_client(struct tenants *all, struct client *c);
/* Frees the tenant if it has neither a client nor a worker. */
void tenants_free_if_unused(struct tenants *all, struct tenant *t);

/* Returns the tenant with the most connections, or NULL if there is none. */
struct tenant *tenants_largest(const struct tenants *all);

#endif
