#include "route_walk.h"

#include <stdcountof.h>
#include <stdio.h>

#include "api/routes.h"

static void visit_route(const struct route *route, route_visitor *visit, void *context)
{
    static const enum http_method methods[] = {METHOD_GET, METHOD_POST, METHOD_PUT, METHOD_PATCH, METHOD_DELETE};
    unsigned served = 0;
    char path[100];

    snprintf(path, sizeof path, "%s%s", route->path, route->match == PATH_AND_REST ? "2" : "");
    for (unsigned i = 0; i < ROUTE_ACTIONS_MAX; i++)
        served |= route->actions[i].methods;
    for (size_t i = 0; i < countof(methods); i++)
        if ((served & METHOD_BIT(methods[i])) != 0)
            visit(context, method_names[methods[i]], path);
}

void route_walk(const struct api_port *port, route_visitor *visit, void *context)
{
    for (const struct route_table *table = port->routes; table != NULL; table = table->more)
        for (size_t i = 0; i < table->count; i++)
            visit_route(&table->routes[i], visit, context);
}
