/* status_advice.h -- the advice of raftctl status about servers that are not running as members.
 * Members and servers are JSON objects, as described in status_table.h. */
#ifndef CTL_CLUSTER_STATUS_ADVICE_H
#define CTL_CLUSTER_STATUS_ADVICE_H

#include <jansson.h>

#include "base/bytes.h"

bool status_has_condition(const json_t *member, const char *code);
/* Returns why a member that responds adds no fault tolerance, or NULL if it does. */
const char *status_find_impediment(const json_t *member);
/* Appends to `verdict` why writes are impossible, for the case that none of the servers that
 * responded has joined a cluster. `joining` is the array of those servers. */
void status_advise_on_joining(struct bytes *verdict, const json_t *joining);
/* Appends to `verdict` advice on how to bring back `missing`, an element of `members` that does not
 * respond to the leader. Suggested raftctl commands begin with `invocation`. */
void status_advise_on_missing(struct bytes *verdict, const char *invocation, const json_t *members,
                              const json_t *missing);

/* Finds out whether the servers that the user has listed belong to one cluster. Zero it first. */
struct cluster_census {
    const char *first; /* the first server that has reported its cluster, or NULL */
    long cluster;      /* the ID of that cluster */
    const char *other; /* the first server of another cluster, or NULL */
};
/* `report` is the server's /status or /cluster/identity, or NULL. `server` must remain valid. */
void status_count_server(struct cluster_census *census, const char *server, const json_t *report);
void status_advise_on_clusters(struct bytes *out, const struct cluster_census *census);

#endif
