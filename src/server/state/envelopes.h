/* envelopes.h -- builds the entry for each command that a member proposes, including its envelope:
 * the time, the user and the client address.
 *
 * Entries are built before the mutex is taken, so any thread may use this struct without the
 * mutex. */
#ifndef SERVER_STATE_ENVELOPES_H
#define SERVER_STATE_ENVELOPES_H

#include <stdatomic.h>
#include <stdint.h>

#include "wire/command.h"
#include "wire/entry.h"

struct envelopes {
    /* Reads the wall clock, in ms since 1970. It is set before a second thread starts. */
    uint64_t (*wall_ms)(const void *clock);
    const void *clock;
    atomic_bool compresses; /* true once the upgrade to FORMAT_COMPRESSED has been applied */
};

/* Encodes the command `c` as a log entry, with its values compressed, and with the current time in
 * its envelope. The caller sets the user and client, if any, in c->envelope.origin. shared_propose
 * corrects the time if a majority disagrees with this member's clock (clocks.h). */
struct entry *envelopes_entry(const struct envelopes *e, const struct command *c);

#endif
