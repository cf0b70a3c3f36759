/* step.h -- the state and the inputs of a Raft core as JSON. lesson/timeline.js has the types. */
#ifndef DEV_STEP_H
#define DEV_STEP_H

#include <jansson.h>

#include "raft/input.h"

json_t *step_state(const struct raft *r);
/* Passes the input to the core, and returns the input, its events and the resulting state as
 * JSON. */
json_t *step_take(struct raft *r, const struct raft_input *in);

#endif
