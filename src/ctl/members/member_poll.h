/* member_poll.h -- asks single members about themselves, at the addresses that the cluster lists.
 * Members are JSON objects, as described in cluster/status_table.h. */
#ifndef CTL_MEMBERS_MEMBER_POLL_H
#define CTL_MEMBERS_MEMBER_POLL_H

#include <jansson.h>
#include <stdint.h>

#include "ctl/client/client.h"

/* The "error" of a member that has not responded at all. */
#define MEMBER_POLL_NO_RESPONSE "no answer"

/* The result points into `member`. */
struct member_address member_poll_address(const json_t *member);
/* Returns the JSON of a 200, which the caller owns. Otherwise it returns NULL, and client->response
 * says why. */
json_t *member_poll_ask(struct client *client, const json_t *member, const char *path, uint64_t limit_ms);
/* Adds the field "status" or "error" to `member`, which is one of `members`. */
void member_poll_add_status(struct client *client, const json_t *members, json_t *member);
/* Returns whether this response to GET /cluster is the leader's. */
bool member_poll_is_from_leader(const json_t *cluster);

#endif
