/* routes.h -- the route tables, which specify the handler for each path and method, the thread in
 * which it runs, and the clients that may call it. dispatch.c interprets the tables. */
#ifndef API_ROUTES_H
#define API_ROUTES_H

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
#define ON_ANY             (METHOD_BIT(METHODS) - 1) /* includes OPTIONS and unknown methods */

enum handler_thread {
    IN_LOOP,  /* the handler never blocks; it runs in a worker only if the body has not arrived */
    IN_WORKER /* the handler may block */
};

struct action {
    unsigned methods;
    exchange_callback *handle;
    /* The clients that may call the handler. With FOR_ANYBODY, x->user is not set. */
    enum audience access;
    enum handler_thread thread;
    enum request_family type;
    /* The comma-separated query parameters that the action accepts, or NULL for none. Any other
     * parameter is rejected. Otherwise a client could send a condition or a revision in another
     * system's syntax, and wrongly believe that it had an effect. */
    const char *parameters;
    const char *repeated;       /* a parameter that may occur several times, or NULL */
    bool ignores_unknown;       /* true if etcd has the route too, and ignores unknown parameters */
    bool is_polled;             /* true if clients poll the route, so its use is not logged */
    bool accepts_expired_login; /* see struct new_request */
    /* A predicate that selects the requests that this action handles. NULL selects all requests
     * that match `methods`. */
    bool (*applies)(const struct exchange *x);
};

enum path_match {
    PATH_EXACTLY,
    PATH_AND_REST /* at least one more byte follows the route's path; the remainder is in x->rest */
};

/* The cross-origin requests that a route accepts from the web console: none, GET or POST (page.c).
 * A browser loads the console from one member, so the console's requests to the other members are
 * cross-origin. */
enum page_access { PAGE_NEVER, PAGE_READS, PAGE_WRITES };

struct route {
    const char *path;
    enum path_match match;
    const char *allow; /* the Allow header, for OPTIONS and for status 405 */
    /* The handlers of this path. The first action that applies handles the request. */
    struct action actions[ROUTE_ACTIONS_MAX];
    enum page_access page;
};

struct route_table {
    const struct route *routes;
    size_t count;
    const struct route_table *more; /* the table to search after this one, or NULL */
};
extern const struct route_table raftd_routes, admin_routes;                      /* routes.c */
extern const struct route_table raftexample_routes, shaj13_routes, balsa_routes; /* profile_*.c */

#endif
