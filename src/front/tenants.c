#include "front/tenants.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "front/client.h"

static int compare(const void *left, const void *right)
{
    const struct tenant *a = left, *b = right;

    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    return strcmp(a->name, b->name);
}

static struct tenant *find_or_create(struct tenants *all, enum tenant_kind kind, const char *name)
{
    struct tenant wanted = {.kind = kind};

    CHECK(text_copy(wanted.name, sizeof wanted.name, view_of_text(name)) == 0);

    struct tenant *const *found = tfind(&wanted, &all->by_name, compare);
    if (found != NULL)
        return *found;

    struct tenant *t = xmalloc(sizeof *t);
    *t = wanted;
    TAILQ_INIT(&t->clients);
    TAILQ_INIT(&t->queue);
    CHECK_ALLOC(tsearch(t, &all->by_name, compare) != NULL);
    LIST_INSERT_HEAD(&all->all, t, link);
    return t;
}

void tenants_free_if_unused(struct tenants *all, struct tenant *t)
{
    if (t->kind == TENANT_ADMINISTRATION)
        return;
    if (t->references > 0 || t->workers > 0)
        return;
    CHECK(TAILQ_EMPTY(&t->queue));
    (void)tdelete(t, &all->by_name, compare);
    LIST_REMOVE(t, link);
    free(t);
}

void tenants_remove_client(struct tenants *all, struct client *c)
{
    struct tenant *t = c->tenant;

    if (c->socket.injection == NULL) {
        TAILQ_REMOVE(&t->clients, c, of_tenant);
        t->connections--;
    }
    t->references--;
    c->tenant = NULL;
    tenants_free_if_unused(all, t);
}

static bool is_named(const struct tenant *t, enum tenant_kind kind, const char *name)
{
    return t != NULL && t->kind == kind && strcmp(t->name, name) == 0;
}

void tenants_assign(struct tenants *all, struct client *c, const char *user)
{
    const enum tenant_kind kind = user[0] != '\0' ? TENANT_USER : TENANT_ADDRESS;
    const char *name = kind == TENANT_USER ? user : c->peer.ip;
    struct tenant *t = is_named(c->tenant, kind, name) ? c->tenant : find_or_create(all, kind, name);

    t->references++; /* first, so that the client's own tenant survives the removal */
    if (c->tenant != NULL)
        tenants_remove_client(all, c);
    if (c->socket.injection == NULL) {
        TAILQ_INSERT_TAIL(&t->clients, c, of_tenant);
        t->connections++;
    }
    c->tenant = t;
}

struct tenant *tenants_largest(const struct tenants *all)
{
    struct tenant *largest = LIST_FIRST(&all->all);

    for (struct tenant *t = largest; t != NULL; t = LIST_NEXT(t, link)) {
        if (t->connections > largest->connections)
            largest = t;
    }
    return largest;
}
