/* routes.h -- private to src/http: which handler answers which path. */
#ifndef FRONT_ROUTES_H
#define FRONT_ROUTES_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "front/exchange.h"

struct route {
    const char *path;
    bool more; /* matches paths that are longer: x->rest */
    unsigned methods;
    const char *allow;
    void (*handle)(struct exchange *x);
    /* Allowed parameters of GET and HEAD, and of the other methods, with commas between. Any other
     * parameter is refused. NULL: unknown parameters are ignored. */
    const char *reads, *changes;
    const char *deletes; /* those of DELETE and PATCH, if they are not `changes` */
    unsigned blocks;     /* methods with which the handler may wait, so that a worker runs it */
    /* With -users, GET and HEAD need a user, and other methods the right admin. Exceptions: */
    unsigned keys; /* methods that need a user, whose rights the handler checks */
    bool servers;  /* -secret counts as admin */
    bool open;     /* no token is needed, and x->user is not set */
};
struct route_table {
    const struct route *routes;
    size_t count;
    const struct route_table *more; /* searched after this one, or NULL */
};
extern const struct route_table raftd_routes, admin_routes;                      /* routes.c */
extern const struct route_table raftexample_routes, shaj13_routes, balsa_routes; /* profile_*.c */

const struct route_table *routes_of(enum profile profile);

/* ---- access.c: false means that the request is refused, and answered ---- */

#define NO_KEY view_of("", 0)                                   /* also the prefix of all keys */
bool exchange_admit(struct exchange *x, const struct route *r); /* sets x->user */
bool exchange_may(struct exchange *x, enum right right, struct view key);
bool exchange_forbid(struct exchange *x, enum right right, struct view key);
void exchange_log(const struct exchange *x, const char *event); /* with user, address and status */

/* ---- handlers, one for each family of paths ---- */

void kv_handle(struct exchange *x);
bool kv_may_wait(struct exchange *x); /* false, and answered: a reload has taken the right away */
void kv_list(struct exchange *x);
void bulk_handle(struct exchange *x); /* called by kv_list: POST or PUT without a key */
void txn_handle(struct exchange *x);
void txn_delete_prefix(struct exchange *x); /* called by kv_list */
/* A hint for a file of JSON lines that is written to one key by mistake; "": it is none. */
const char *bulk_hint(struct view path);
void cluster_handle(struct exchange *x);
void cluster_list_members(struct exchange *x); /* GET /cluster/members */
void cluster_members_handle(struct exchange *x);
void cluster_member_handle(struct exchange *x);
void cluster_leader_handle(struct exchange *x);
void cluster_identity_handle(struct exchange *x);
void cluster_invitation_handle(struct exchange *x);
void cluster_join_handle(struct exchange *x);
extern const struct reply page_reply; /* made by scripts/embed-page.sh */
void page_handle(struct exchange *x);
bool gateway_has(const struct exchange *x); /* whether its path is below /v3, /v3beta ... */
void gateway_handle(struct exchange *x);
void gateway_version(struct exchange *x);
void gateway_health(struct exchange *x);
void info_root(struct exchange *x);
void info_status(struct exchange *x);
void info_livez(struct exchange *x);
void info_readyz(struct exchange *x);
void info_leader(struct exchange *x);
void backup_handle(struct exchange *x);
void metrics_handle(struct exchange *x);

#endif
