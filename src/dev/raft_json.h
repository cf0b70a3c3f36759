/* raft_json.h -- converts the state and the inputs of a Raft core to JSON, for the web page that
 * animates Raft. lesson/timeline.js describes the JSON objects. */
#ifndef DEV_RAFT_JSON_H
#define DEV_RAFT_JSON_H

#include <jansson.h>

#include "raft/input.h"

json_t *raft_json_state(const struct raft *r);
/* Passes the input to the core. Returns a JSON object with the input, the events that it caused,
 * and the core's new state. */
json_t *raft_json_apply(struct raft *r, const struct raft_input *in);

#endif
