/* auth_step.h -- a step: what one log entry has changed in the users, roles, rate limits and the
 * authentication setting. The history has no users, so a member keeps its recent steps in memory
 * (store/kv/auth_mirror.h), a watch sends them, and an archive stores them. The encoding is
 * therefore a part of the archive format (raftd-protocol(7)).
 *
 * A sequence of steps may have gaps. Each step names the state that it starts from, which reveals
 * them. */
#ifndef WIRE_AUTH_AUTH_STEP_H
#define WIRE_AUTH_AUTH_STEP_H

#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* Returns a hash, never 0, of all that a backup has about the users. A cluster does not return to
 * an earlier state, except to the one without users, so two equal states enclose no change. */
uint64_t auth_state_of(const struct auth_metadata *auth);

struct auth_step {
    raft_index index;
    uint64_t time_ms;
    uint64_t previous_state;
    struct auth_metadata auth; /* after the step */
    struct view records;       /* for auth_step_take_record; they include AUTH_HOLDER */
};

/* A `take` function decodes the first item and advances *rest. It returns false if *rest is empty
 * or malformed. A record with the revision 0 was removed. */
void auth_step_append(struct bytes *list, const struct auth_step *step);
bool auth_step_take(struct view *rest, struct auth_step *out);
void auth_step_append_record(struct bytes *records, const struct record *r);
bool auth_step_take_record(struct view *rest, struct record *out);
/* Decodes one step from base64 into `buffer`, which must be empty. */
bool auth_step_parse(struct view text, struct bytes *buffer, struct auth_step *out);

#endif
