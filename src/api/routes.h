/* routes.h -- the tables that say which handler answers which path and method, in which thread, and
 * for whom. dispatch.c follows them. */
#ifndef API_ROUTES_H
#define API_ROUTES_H

#include <stdbool.h>
#include <stddef.h>

#include "api/exchange/exchange.h"
#include "api/limits.h"
#include "api_common/request_begin.h"
#include "front/request.h"

#define METHOD_BIT(method) (1U << (method))
#define ON_READ            (METHOD_BIT(METHOD_GET) | METHOD_BIT(METHOD_HEAD))
#define ON_GET             METHOD_BIT(METHOD_GET)
#define ON_HEAD            METHOD_BIT(METHOD_HEAD)
#define ON_POST            METHOD_BIT(METHOD_POST)
#define ON_PUT             METHOD_BIT(METHOD_PUT)
#define ON_PATCH           METHOD_BIT(METHOD_PATCH)
#define ON_DELETE          METHOD_BIT(METHOD_DELETE)
#define ON_ANY             (METHOD_BIT(METHODS) - 1) /* also OPTIONS and unknown methods */

enum place {
    IN_LOOP,  /* the handler never blocks; a worker runs it only if its body is pending */
    IN_WORKER /* it may block */
};

struct action {
    unsigned methods;
    exchange_step *handle;
    enum audience access; /* with FOR_ANYBODY x->user is not set */
    enum place place;
    enum request_family type;
    /* The parameters that it takes, with commas between. Any other is refused, because a client
     * that sends another system's condition would believe that it was checked. NULL: unknown
     * parameters are ignored. */
    const char *parameters;
    const char *repeated;                      /* one that may come several times; NULL: none */
    bool (*applies)(const struct exchange *x); /* NULL: to all requests with those methods */
};

enum path_match {
    PATH_EXACTLY,
    PATH_AND_REST /* at least one more byte follows, in x->rest */
};

/* The requests that the console of another member may send to a route (page.c). */
enum page_access { PAGE_NEVER, PAGE_READS, PAGE_WRITES };

struct route {
    const char *path;
    enum path_match match;
    const char *allow;                        /* the header Allow, for OPTIONS and for 405 */
    struct action actions[ROUTE_ACTIONS_MAX]; /* the first that applies handles the request */
    enum page_access page;
};

struct route_table {
    const struct route *routes;
    size_t count;
    const struct route_table *more; /* searched after this one, or NULL */
};
extern const struct route_table raftd_routes, admin_routes;                      /* routes.c */
extern const struct route_table raftexample_routes, shaj13_routes, balsa_routes; /* profile_*.c */

#endif
