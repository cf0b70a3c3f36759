/* status_table.h -- prints the table of raftctl status. Each member is a JSON object from the
 * response to GET /cluster, with one added field. If the member responded to GET /status, the added
 * field is "status" and holds that response. Otherwise the added field is "error". */
#ifndef CTL_CLUSTER_STATUS_TABLE_H
#define CTL_CLUSTER_STATUS_TABLE_H

#include <jansson.h>

#include "ctl/args/arguments.h"

/* Whether the list of members came from the leader. Only the leader knows how far each member is
 * behind. */
enum status_source { STATUS_FROM_LEADER, STATUS_FROM_OTHER };

void status_table_print(const json_t *members, enum status_source source, const struct arguments *args);
/* Prints the servers that have not joined a cluster. Each has only "client" and "status". */
void status_print_joining(const json_t *servers, const char *invocation);
/* Prints the conditions in one member's /status response. `status` may be NULL. */
void status_print_conditions(const json_t *status, const char *invocation);

#endif
