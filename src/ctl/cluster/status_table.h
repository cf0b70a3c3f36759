/* status_table.h -- the table that the subcommand status prints. A member is an object of
 * /cluster, to which status.c has added its "status", or an "error" if it did not answer. */
#ifndef CTL_CLUSTER_STATUS_TABLE_H
#define CTL_CLUSTER_STATUS_TABLE_H

#include <jansson.h>

/* The member that gave the list. Only the leader knows how far each member is behind. */
enum status_source { STATUS_FROM_LEADER, STATUS_FROM_OTHER };

void status_table_print(const json_t *members, enum status_source source, const char *invocation);
/* The lines for the conditions in one member's /status, which may be NULL. */
void status_print_conditions(const json_t *status, const char *invocation);

#endif
