/* Prints the route table of the client port as JSON Lines, one line per action and method. */
#include <jansson.h>
#include <stdio.h>

#include "api/routes.h"
#include "base/check.h"

static void print_action(const struct route *route, const struct action *action)
{
    for (unsigned method = 0; method < METHODS; method++) {
        json_t *line = NULL;

        if ((action->methods & METHOD_BIT(method)) == 0)
            continue;
        line = json_pack("{s:s+, s:s, s:s?, s:s?, s:b}", "path", route->path, route->match == PATH_AND_REST ? "{}" : "",
                         "method", method_names[method], "parameters", action->parameters, "repeated", action->repeated,
                         "ignores_unknown", action->ignores_unknown);
        CHECK(line != NULL);
        json_dumpf(line, stdout, JSON_COMPACT);
        putchar('\n');
        json_decref(line);
    }
}

int main(void)
{
    for (const struct route_table *table = &raftd_routes; table != NULL; table = table->more) {
        for (const struct route *route = table->routes; route < table->routes + table->count; route++) {
            for (unsigned i = 0; i < ROUTE_ACTIONS_MAX; i++)
                print_action(route, &route->actions[i]);
        }
    }
    return 0;
}
