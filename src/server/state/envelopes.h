/* envelopes.h -- makes the entry of each command that a member proposes, with its envelope.
 *
 * Entries are made before the lock is taken, so any thread may use this struct without it. */
#ifndef SERVER_STATE_ENVELOPES_H
#define SERVER_STATE_ENVELOPES_H

#include <stdint.h>

#include "wire/command.h"
#include "wire/entry.h"

struct envelopes {
    /* Reads the wall clock, in ms since 1970. It is set before a second thread starts. */
    uint64_t (*wall_ms)(const void *clock);
    const void *clock;
};

/* As command_entry. The caller sets user and client in c->envelope.origin, if there are any; the
 * time is added here, and shared_propose corrects it if the clock is outvoted (clocks.h). */
struct entry *envelopes_entry(const struct envelopes *e, const struct command *c);

#endif
